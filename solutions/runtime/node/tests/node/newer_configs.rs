//! Configuration files and ACL files with the settings of Redis 8.12 and Valkey 9.2.

use node::config::{Config, LoadError, Source};

use crate::harness::{Disk, Process};

const CONFIG_FILE: &str = "node.conf";
const ACL_FILE: &str = "users.acl";

/// Loads a configuration file that may name `ACL_FILE`, which holds `users`.
fn load(text: &str, users: &str, flags: &[&str]) -> Result<Config, LoadError> {
    let read = &mut |source: Source<'_>| match source {
        Source::File(ACL_FILE) => Ok(users.into()),
        _ => Ok(text.into()),
    };
    Config::from_args(&[&[CONFIG_FILE], flags].concat(), read)
}

fn error_of(text: &str) -> String {
    load(text, "", &[]).expect_err(text).to_string()
}

fn start(text: &str, users: &str) -> Process {
    let mut disk = Disk::default();
    disk.files.insert(CONFIG_FILE.into(), text.into());
    disk.files.insert(ACL_FILE.into(), users.into());
    Process::start(load(text, users, &[]).expect(text), disk)
}

#[test]
fn harmless_newer_settings_are_accepted_and_survive_a_rewrite() {
    for line in [
        "backupdirname backupdir",
        "cluster-bus-port-protected-mode no",
        "cluster-bus-port-protected-mode yes",
        "cluster-replica-priority 0",
        "cluster-slot-stats-enabled \"cpu net\"",
        "hash-min-template-entries 4",
        "io-threads 200",
        "loglevel nothing",
        "notify-keyspace-events KEgabp",
        "off-cpu-tracking no",
        "preload-file \"\"",
        "rdbcompression lz4",
        "repl-compression 3",
        "repl-compression zstd",
        "repl-diskless-load flush-before-load",
        "repl-diskless-load flushdb",
    ] {
        let text = format!("{line}\n");
        let config = load(&text, "", &[]).expect(line);
        assert_eq!(String::from_utf8_lossy(&config.rewrite(text.as_bytes())), text);
    }
    assert!(load("io-threads-client-types normal replica", "", &[]).is_ok());
}

#[test]
fn a_newer_value_acts_as_an_older_one_until_it_is_replaced() {
    let text = "notify-keyspace-events Ega";
    let config = load(text, "", &[]).expect(text);
    assert_eq!(config.notify_keyspace_events.to_string(), "gE");
    assert!(config.notes()[0].ends_with("the closest older one: notify-keyspace-events"));

    let mut process = start(text, "");
    assert!(process.call_on_new_conn("CONFIG GET notify-keyspace-events").ends_with("\nEga\r\n"));
    process.call_on_new_conn("CONFIG SET notify-keyspace-events Kl");
    assert!(process.call_on_new_conn("CONFIG GET notify-keyspace-events").ends_with("\nlK\r\n"));
}

#[test]
fn a_newer_setting_that_changes_behaviour_is_refused_by_name() {
    for line in [
        "cluster-announce-client-ipv4 127.0.0.2",
        "cluster-databases 4",
        "cluster-replica-no-failover if-empty",
        "cluster-replica-priority 5",
        "import-mode yes",
        "maxclients-reserved 10",
        "maxmemory-policy allkeys-lrm",
        "notify-keyspace-events KEAo",
        "preload-file rdb:/backup.rdb",
        "shutdown-on-sigterm nosave failover",
    ] {
        let error = error_of(line);
        assert!(error.contains(&format!("\n'{line}' is a setting of a newer server")), "{error}");
    }
    assert!(error_of("notify-keyspace-events KEoy").contains("Invalid event class character"));
    assert!(error_of("rdbcompression lz5").ends_with("argument must be 'yes' or 'no'"));
}

#[test]
fn a_cluster_node_cannot_promise_a_protected_bus() {
    let with_flag = |value| load("cluster-enabled yes", "", &["--cluster-bus-port-protected-mode", value]);
    assert!(with_flag("no").is_ok());
    assert!(with_flag("yes").unwrap_err().to_string().contains("is a setting of a newer server"));
}

#[test]
fn a_sentinel_keeps_the_tls_option_of_a_newer_sentinel() {
    let text = "sentinel tls-verify-hostnames yes\n";
    let config = load(text, "", &["--sentinel"]).expect(text);
    assert_eq!(config.rewrite(text.as_bytes()), text.as_bytes());
}

#[test]
fn a_newer_command_can_be_renamed() {
    assert!(load("rename-command HGETDEL \"\"", "", &[]).is_ok());
}

#[test]
fn newer_acl_rules_are_saved_as_they_were_given() {
    let users = "role reader ~* resetchannels -@all +@read -hpttl\n\
                 user app on nopass resetchannels db=0,2 -@all +client|setinfo +json.get role=reader\n\
                 user default on nopass sanitize-payload ~* &* +@all -bitconvert -@pathhash\n\
                 user lister on nopass resetchannels -@all +discard +exec +multi +watch\n\
                 user other off resetchannels resetdbs -@all (~a resetchannels db=1 -@all +backup|start)\n";

    let mut process = start("aclfile users.acl", users);
    assert_eq!(process.call_on_new_conn("ACL LOAD"), "+OK\r\n");
    process.disk.files.remove(ACL_FILE);
    assert_eq!(process.call_on_new_conn("ACL SAVE"), "+OK\r\n");
    assert_eq!(process.disk.text(ACL_FILE), users);

    let mut process = start(users, "");
    assert_eq!(process.call_on_new_conn("CONFIG REWRITE"), "+OK\r\n");
    assert_eq!(process.disk.text(CONFIG_FILE), users);
}

#[test]
fn a_misspelt_acl_rule_stops_the_start() {
    for rule in ["-flushal", "-config.set", "-client|setinf", "-@dangerus", "db=", "db=0,x", "role=nosuch"] {
        let line = format!("user app on +@all {rule}");
        assert!(load(&line, "", &[]).is_err(), "{rule}");
        assert!(load("aclfile users.acl", &line, &[]).is_err(), "{rule}");
    }
}

/// Otherwise the line would be dropped, and `default` would need no password.
#[test]
fn a_user_line_that_a_later_directive_invalidates_stops_the_start() {
    let error = error_of("user default on >secret &news +@all\nacl-pubsub-default allchannels");
    assert!(error.contains("Error in user declaration '&news'"), "{error}");
}
