//! ACL users: rules, permissions, and disconnecting clients whose permissions are revoked.

use crate::harness::Process;

const DENIED_KEY: &str =
    "-NOPERM this user has no permissions to access one of the keys used as arguments\r\n";
const DENIED_CHANNEL: &str =
    "-NOPERM this user has no permissions to access one of the channels used as arguments\r\n";

fn denied(command: &str) -> String {
    format!("-NOPERM this user has no permissions to run the '{command}' command\r\n")
}

#[test]
fn acl_genpass_fails_without_a_secure_random_source() {
    assert_eq!(Process::with("").run("ACL GENPASS"), "-ERR the system has no source of random numbers\r\n");
}

#[test]
fn each_kind_of_permission_is_enforced() {
    let (mut process, admin) = Process::with_client("");
    let rules = "ACL SETUSER bob on >secret ~b:* %R~r:* &news:* +@string -incr +client|id +publish +subscribe +select|0";
    assert_eq!(process.send(admin, rules), "+OK\r\n");
    let bob = process.client();
    assert!(process.send(bob, "AUTH bob wrong").starts_with("-WRONGPASS"));
    assert_eq!(process.send(bob, "AUTH bob secret"), "+OK\r\n");
    let cases: [(&str, String); 13] = [
        ("SET b:1 x", "+OK\r\n".into()),
        ("SET c:1 x", DENIED_KEY.into()),
        ("MSET b:1 x c:1 x", DENIED_KEY.into()),
        ("GET r:1", "$-1\r\n".into()),
        ("SET r:1 x", DENIED_KEY.into()),
        ("INCR b:2", denied("incr")),
        ("HGET b:1 x", denied("hget")),
        ("CLIENT NO-EVICT on", denied("client|no-evict")),
        ("SELECT 0", "+OK\r\n".into()),
        ("SELECT 1", denied("select")),
        ("PUBLISH news:1 x", ":0\r\n".into()),
        ("PUBLISH other x", DENIED_CHANNEL.into()),
        ("ACL WHOAMI", denied("acl|whoami")),
    ];
    for (command, answer) in cases {
        assert_eq!(process.send(bob, command), answer, "{command}");
    }
}

#[test]
fn acl_list_prints_rules_that_recreate_the_user() {
    let (mut process, admin) = Process::with_client("");
    process.send(admin, "ACL SETUSER bob on >x ~a* %R~b &c +get +@hash -hget +script|kill (+set ~z)");
    let line = "user bob on #2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881 ~a* %R~b resetchannels &c \
                -@all +@hash +get -hget +script|kill (~z resetchannels -@all +set)";
    let list = process.send(admin, "ACL LIST");
    assert!(list.contains(line) && list.contains("user default on nopass ~* &* +@all\r\n"), "{list}");
    let again = format!("ACL SETUSER eve {}", &line["user bob ".len()..]);
    assert_eq!(process.send(admin, &again), "+OK\r\n");
    assert!(process.send(admin, "ACL LIST").contains(&line.replace("bob", "eve")));
}

#[test]
fn acl_setuser_with_an_invalid_rule_changes_nothing() {
    let (mut process, admin) = Process::with_client("");
    assert_eq!(
        process.send(admin, "ACL SETUSER bob on +nosuch"),
        "-ERR Error in ACL SETUSER modifier '+nosuch': Unknown command or category name in ACL\r\n"
    );
    assert_eq!(process.send(admin, "ACL USERS"), "*1\r\n$7\r\ndefault\r\n");
}

#[test]
fn deleting_a_user_or_revoking_a_channel_disconnects_the_client() {
    let (mut process, admin) = Process::with_client("");
    process.send(admin, "ACL SETUSER bob on nopass &news +@all");
    let (listens, other) = (process.client(), process.client());
    for conn in [listens, other] {
        assert_eq!(process.send(conn, "AUTH bob any"), "+OK\r\n");
    }
    process.send(listens, "SUBSCRIBE news");
    process.send(admin, "ACL SETUSER bob resetchannels");
    assert!(process.closed(listens));
    assert_eq!(process.send(other, "ACL WHOAMI"), "$3\r\nbob\r\n");
    assert_eq!(process.send(admin, "ACL DELUSER bob nobody"), ":1\r\n");
    assert!(process.closed(other));
    assert_eq!(process.send(admin, "ACL DELUSER default"), "-ERR The 'default' user cannot be removed\r\n");
}

#[test]
fn exec_checks_acl_permissions_again() {
    let (mut process, admin) = Process::with_client("");
    process.send(admin, "ACL SETUSER bob on nopass ~* +@all");
    let bob = process.client();
    process.send(bob, "AUTH bob any\r\nMULTI\r\nINCR n");
    process.send(admin, "ACL SETUSER bob -incr");
    let answer = process.send(bob, "EXEC");
    assert!(answer.starts_with("*1\r\n-NOPERM ACLs rules changed between"), "{answer}");
    let log = process.send(admin, "ACL LOG");
    assert!(log.contains("multi") && log.contains("incr") && log.contains("bob"), "{log}");
}

#[test]
fn a_disabled_default_user_requires_authentication() {
    let (mut process, admin) = Process::with_client("");
    process.send(admin, "ACL SETUSER root on >secret ~* &* +@all");
    process.send(admin, "ACL SETUSER default off");
    let new = process.client();
    assert_eq!(process.send(new, "PING"), "-NOAUTH Authentication required.\r\n");
    assert_eq!(process.send(new, "AUTH root secret"), "+OK\r\n");
    assert_eq!(process.send(new, "CLIENT KILL USER default SKIPME no"), ":1\r\n");
    assert!(process.closed(admin));
}

#[test]
fn users_in_the_configuration_file_exist_at_startup() {
    let text = "requirepass old\nuser default on >new ~* &* +@all -flushdb\nuser sentinel on >secret allchannels +ping\n";
    let (mut process, conn) = Process::with_client(text);
    assert!(process.send(conn, "AUTH old").starts_with("-WRONGPASS"));
    assert_eq!(process.send(conn, "AUTH new"), "+OK\r\n");
    assert_eq!(process.send(conn, "FLUSHDB"), denied("flushdb"));
    // Setting `requirepass` changes the password of the default user.
    assert_eq!(process.send(conn, "CONFIG SET requirepass newer"), "+OK\r\n");
    assert_eq!(process.send(conn, "AUTH newer"), "+OK\r\n");
    assert_eq!(process.send(conn, "AUTH sentinel secret\r\nPING"), "+OK\r\n+PONG\r\n");
    assert_eq!(process.send(conn, "GET k"), denied("get"));
}

#[test]
fn read_and_write_key_permissions_are_separate() {
    let (mut process, admin) = Process::with_client("");
    process.send(admin, "ACL SETUSER bob +@all %R~read* %W~write* %RW~rw*");
    let mut may =
        |command: &str| process.send(admin, &format!("ACL DRYRUN bob {command}")).starts_with("+OK");
    let allowed = [
        "GET read",
        "SET write x",
        "COPY read write",
        "SORT read STORE write",
        "LPUSH write x",
        "LMOVE rw write LEFT LEFT",
        "SINTERCARD 2 read read",
        "SUNIONSTORE write read read",
        "MIGRATE host 1 \"\" 0 50 AUTH KEYS KEYS rw",
        // These commands do not reveal the value, so either permission is enough.
        "EXISTS write",
        "STRLEN write",
        "TYPE read",
    ];
    let refused = [
        "GET write",
        "SET read x",
        "SET write x GET",
        "GETDEL write",
        "COPY write read",
        "SORT read STORE read",
        "SORT read BY read*",
        "LPOP write",
        "SINTERCARD 2 read write",
        "MIGRATE host 1 read 0 50",
        "TYPE other",
    ];
    assert_eq!(allowed.iter().find(|command| !may(command)), None);
    assert_eq!(refused.iter().find(|command| may(command)), None);
}
