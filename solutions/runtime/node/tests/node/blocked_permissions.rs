//! A blocked command is checked against its user's permissions again before it takes an element.

use node::config::Config;

use crate::harness::{Disk, Process};

#[test]
fn a_blocked_client_that_has_lost_a_permission_leaves_the_element_to_the_next() {
    for (command, rules) in [
        ("BLPOP jobs 0", "db=0"),
        ("BLPOP jobs 0", "-blpop"),
        ("BLPOP jobs 0", "resetkeys %R~jobs"),
        ("BLPOP jobs other 0", "resetkeys ~jobs"),
        ("BLMOVE jobs other LEFT LEFT 0", "resetkeys ~jobs"),
        ("BLMPOP 0 1 jobs LEFT", "reset"),
    ] {
        let (mut process, denied) = Process::with_client("user ann on nopass +@all ~*");
        process.call(denied, &format!("AUTH ann any\r\nSELECT 1\r\n{command}\r\nAUTH default any"));
        let next = process.client();
        process.call(next, "SELECT 1\r\nBRPOP jobs 0");
        process.call_on_new_conn(&format!("ACL SETUSER ann {rules}\r\nSELECT 1\r\nRPUSH jobs one"));

        let replies = process.take(denied);
        assert!(replies.starts_with("-NOPERM") && replies.ends_with("+OK\r\n"), "{rules}: {replies}");
        assert_eq!(process.take(next), "*2\r\n$4\r\njobs\r\n$3\r\none\r\n", "{rules}");
        assert!(process.call_on_new_conn("ACL LOG").contains("user=ann"), "{rules}");
        assert!(process.call_on_new_conn("INFO commandstats").contains("rejected_calls=1"), "{rules}");
    }
}

#[test]
fn acl_load_applies_to_a_blocked_client_of_the_default_user() {
    let config = Config { aclfile: "users.acl".into(), ..Config::default() };
    let mut process = Process::start(config, Disk::default());
    let worker = process.client();
    process.call(worker, "BZPOPMIN jobs 0");

    process.disk.files.insert("users.acl".into(), b"user default on nopass ~* +@all -bzpopmin\n".into());
    assert_eq!(process.call_on_new_conn("ACL LOAD"), "+OK\r\n");
    assert_eq!(process.call_on_new_conn("ZADD jobs 1 one\r\nZCARD jobs"), ":1\r\n:1\r\n");
    assert!(process.take(worker).starts_with("-NOPERM"));
}
