//! The `ACL` command: users and their permissions.

use core_types::{Args, Millis, Reply};

use crate::acl::{self, Acl, Denied, Selector, User, UserId, Wording, is_word, rules_of};
use crate::host::Node;
use crate::host::conn::Conn;
use crate::host::pubsub::Space;
use crate::layers::wire::parse_integer;
use crate::reply::ReplyExt;
use crate::table::{self, CATEGORIES, has_category, help};

/// `ACL CAT [category]`
fn cat(conn: &mut Conn, args: Args<'_>) {
    let Some(wanted) = args.get(2) else {
        return conn.encoder().list(&CATEGORIES);
    };
    let Some(category) = CATEGORIES.iter().find(|category| category.as_bytes().eq_ignore_ascii_case(wanted))
    else {
        let wanted = String::from_utf8_lossy(wanted).into_owned();
        return conn.encoder().error(&format!("ERR Unknown category '{wanted}'"));
    };
    let names: Vec<&str> =
        table::specs().filter(|spec| has_category(spec, category)).map(|spec| spec.name).collect();
    conn.encoder().list(&names);
}

/// `ACL subcommand …`
pub(crate) fn acl(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    match args[1].to_ascii_lowercase().as_slice() {
        b"setuser" => set_user(node, conn, args),
        b"deluser" => delete_users(node, conn, args),
        b"getuser" => show_user(&node.acl, conn, args),
        b"whoami" => {
            let name = node.acl.name_of(conn.user);
            conn.encoder().bulk(name);
        }
        b"users" => conn.encoder().list(&node.acl.all().map(|(name, _)| name).collect::<Vec<_>>()),
        b"list" => conn.encoder().list(&node.acl.all_lines(Wording::Summary)),
        b"cat" if args.len() > 3 => super::wrong_arguments(conn, &args[1], "ACL"),
        b"cat" => cat(conn, args),
        b"genpass" => make_password(node, conn, args),
        b"log" if args.len() > 3 => super::wrong_arguments(conn, &args[1], "ACL"),
        b"log" => show_log(&mut node.acl, node.now, conn, args),
        b"dryrun" => dry_run(node, conn, args),
        b"load" | b"save" => node.begin_acl_file(conn, args),
        _ => help::answer(&mut conn.encoder(), "ACL"),
    }
}

/// `ACL SETUSER name rule …`: applies all rules or none.
fn set_user(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let name = &args[2];
    if !is_word(name) {
        return conn.encoder().error("ERR Usernames can't contain spaces or null characters");
    }
    let rules = match rules_of(args.iter().skip(3)) {
        Ok(rules) => rules,
        Err(why) => return conn.encoder().error(&format!("ERR {why}")),
    };
    let all_channels = node.config.acl_opens_channels;
    let known = node.acl.find(name).and_then(|id| node.acl.user(id)).cloned();
    let mut user = known.clone().unwrap_or_else(|| User::new(all_channels));
    for rule in rules {
        if let Err(error) = user.apply(&rule, all_channels) {
            let rule = String::from_utf8_lossy(&rule).into_owned();
            let text = format!("ERR Error in ACL SETUSER modifier '{rule}': {error}");
            return conn.encoder().error(&text);
        }
    }
    if let Err(why) = user.check_roles(&node.acl.roles) {
        return conn.encoder().error(&format!("ERR {why}"));
    }
    let selectors: Vec<Selector> = node.acl.selectors_of(&user).cloned().collect();
    let id = node.acl.put(name, user);
    conn.encoder().simple("OK");

    let keeps_channels = known.is_none_or(|before| {
        node.acl.selectors_of(&before).all(|selector| selector.channels_are_within(&selectors))
    });
    if keeps_channels || node.listeners.is_empty() {
        return;
    }

    // Disconnect clients that subscribe to channels they may no longer access.
    let has_forbidden_channel = |other: &Conn| {
        let may_subscribe = |space, name: &[u8]| {
            selectors.iter().any(|selector| selector.allows_channel(name, space == Space::Pattern))
        };
        other.user == id && !other.subscriptions.iter().all(|(space, name)| may_subscribe(space, name))
    };
    end_connections(node, conn, has_forbidden_channel);
}

/// `ACL DELUSER name …`
fn delete_users(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    if args.iter().skip(2).any(|name| name == acl::DEFAULT) {
        return conn.encoder().error("ERR The 'default' user cannot be removed");
    }
    let gone: Vec<UserId> = args.iter().skip(2).filter_map(|name| node.acl.remove(name)).collect();
    conn.encoder().integer(gone.len() as i64);
    if !gone.is_empty() {
        end_connections(node, conn, |other| gone.contains(&other.user));
    }
}

/// Closes the matching clients and replicas. The calling client still gets its reply.
fn end_connections(node: &mut Node, conn: &mut Conn, fits: impl Fn(&Conn) -> bool) {
    let others = node.conns.iter().filter(|other| other.is_client() && fits(other));
    for id in others.map(|other| other.id).collect::<Vec<_>>() {
        node.drop_now(id);
    }
    if fits(conn) {
        node.close_taken(conn);
    }
}

/// `ACL GETUSER name`
fn show_user(acl: &Acl, conn: &mut Conn, args: Args<'_>) {
    let Some(user) = acl.find(&args[2]).and_then(|id| acl.user(id)).cloned() else {
        return conn.encoder().null();
    };
    let (own, more) = user.selectors.split_first().expect("every user has permissions of its own");
    let has_roles = !user.roles.is_empty();
    let own_fields = selector_fields(own);
    let mut reply = conn.encoder();
    reply.map(3 + own_fields.len() + usize::from(has_roles));
    reply.bulk(b"flags");
    let flags = user.flags();
    reply.set(flags.len());
    flags.iter().for_each(|flag| reply.bulk(flag.as_bytes()));
    reply.bulk(b"passwords");
    reply.list(&user.passwords);
    own_fields.iter().for_each(|(name, value)| reply.field(name, value));
    reply.bulk(b"selectors");
    reply.array(more.len());
    for selector in more {
        let fields = selector_fields(selector);
        reply.map(fields.len());
        fields.iter().for_each(|(name, value)| reply.field(name, value));
    }
    if has_roles {
        reply.bulk(b"roles");
        reply.list(&user.roles);
    }
}

/// The fields that describe a selector. Redis has no field `databases`, so it appears only if they are
/// restricted.
fn selector_fields(selector: &Selector) -> Vec<(&'static str, Vec<u8>)> {
    let mut fields = vec![
        ("commands", selector.commands_text(Wording::Summary)),
        ("keys", selector.keys_text()),
        ("channels", selector.channels_text()),
    ];
    if let Some(databases) = selector.databases_text() {
        fields.push(("databases", databases.into_bytes()));
    }
    fields
}

/// `ACL GENPASS [bits]`
fn make_password(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    const MAX_BITS: i64 = 4096;
    let bits = args.get(2).map_or(Some(256), parse_integer);
    let Some(bits) = bits else {
        return conn.encoder().error("ERR value is not an integer or out of range");
    };
    if !(1..=MAX_BITS).contains(&bits) {
        let text = format!(
            "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to {MAX_BITS}"
        );
        return conn.encoder().error(&text);
    }
    let digits = (bits as usize).div_ceil(4);
    let mut bytes = vec![0; digits.div_ceil(2)];
    if !node.resource_usage.meters.fill_with_secrets(&mut bytes) {
        // Never fall back to the node's seeded generator. Its other outputs, such as the run ID, would let an
        // attacker compute the password.
        return conn.encoder().error("ERR the system has no source of random numbers");
    }
    let password: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    conn.encoder().bulk(&password.as_bytes()[..digits]);
}

/// `ACL LOG [count | RESET]`
fn show_log(acl: &mut Acl, now: Millis, conn: &mut Conn, args: Args<'_>) {
    if args.is(2, "reset") {
        acl.acl_log.entries.clear();
        return conn.encoder().simple("OK");
    }
    let Some(count) = args.get(2).map_or(Some(10), parse_integer) else {
        return conn.encoder().error("ERR value is not an integer or out of range");
    };
    let count = usize::try_from(count).unwrap_or(0);
    let entries: Vec<_> = acl.acl_log.entries.iter().take(count).cloned().collect();
    let mut reply = conn.encoder();
    reply.array(entries.len());
    for entry in entries {
        reply.map(7);
        reply.number_field("count", entry.count as i64);
        reply.field("reason", entry.reason.word());
        reply.field("context", entry.context.word());
        reply.field("object", &entry.object);
        reply.field("username", &entry.user);
        reply.bulk(b"age-seconds");
        reply.double(now.since(entry.at).0 as f64 / 1000.0);
        reply.field("client-info", &entry.client);
    }
}

/// `ACL DRYRUN name command …`: checks the permissions without running the command.
fn dry_run(node: &Node, conn: &mut Conn, args: Args<'_>) {
    let acl = &node.acl;
    let text = |index: usize| String::from_utf8_lossy(&args[index]).into_owned();
    let Some(id) = acl.find(&args[2]) else {
        return conn.encoder().error(&format!("ERR User '{}' not found", text(2)));
    };
    let called = args.from(3);
    let (commands, is_sentinel) = (&node.config.commands, node.sentinel.is_some());
    let call = match commands.resolve(called, is_sentinel) {
        Ok(call) => call,
        // If the command exists, the error must be a wrong number of arguments.
        Err(why) if commands.find(called, is_sentinel).is_ok() => return conn.encoder().error(&why),
        Err(_) => return conn.encoder().error(&format!("ERR Command '{}' not found", text(3))),
    };
    let why = match acl.check(id, call, called, conn.db) {
        Ok(()) => return conn.encoder().simple("OK"),
        Err(Denied::Database) => "access this database".to_owned(),
        Err(Denied::Command) => format!("run the '{}' command", call.spec.name),
        Err(Denied::Key(index)) => format!("access the '{}' key", text(3 + index)),
        Err(Denied::Channel(index)) => format!("access the '{}' channel", text(3 + index)),
        Err(Denied::Pattern(option, _)) => format!("use the {option} option of SORT"),
    };
    conn.encoder().bulk(format!("This user has no permissions to {why}").as_bytes());
}
