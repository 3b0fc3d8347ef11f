//! What each command propagates to replicas. A command that changed nothing is not propagated. If a replica
//! could compute a different result, the result is propagated in place of the command.

use crate::support::{Shell, strings};

#[test]
fn string_commands_are_propagated_in_deterministic_form() {
    Shell::new().check_propagated(&[
        ("SET k v", &["SET k v"]),
        ("SET k v NX", &[]),
        ("SET k v EX 10", &["SET k v PXAT 1010000"]),
        ("set k v exat 2000", &["SET k v PXAT 2000000"]),
        ("SET k v get XX", &["SET k v XX"]),
        ("SETEX k 5 v", &["SET k v PXAT 1005000"]),
        ("PSETEX k 5 v", &["SET k v PXAT 1000005"]),
        ("GETEX k", &[]),
        ("GETEX k EX 10", &["PEXPIREAT k 1010000"]),
        ("GETEX k PERSIST", &["PERSIST k"]),
        ("GETEX k PERSIST", &[]),
        ("GETEX k PXAT 5", &["DEL k"]),
        ("GETSET k v", &["SET k v"]),
        ("GETDEL k", &["DEL k"]),
        ("GETDEL k", &[]),
        ("INCRBYFLOAT f 0.5", &["SET f 0.5 KEEPTTL"]),
        ("INCR f", &[]),
        ("SETRANGE f 0 \"\"", &[]),
        ("APPEND f \"\"", &["APPEND f \"\""]),
        ("GET f", &[]),
        ("SETBIT c 3 0", &["SETBIT c 3 0"]),
        ("SETBIT c 3 0", &[]),
        ("SETBIT c 3 1", &["SETBIT c 3 1"]),
    ]);
}

#[test]
fn expiries_are_propagated_as_absolute_times() {
    Shell::new().check_propagated(&[
        ("SET k v", &["SET k v"]),
        ("EXPIRE k 10", &["PEXPIREAT k 1010000"]),
        ("EXPIRE k 20 GT", &["PEXPIREAT k 1020000 GT"]),
        ("PEXPIRE k 5", &["PEXPIREAT k 1000005"]),
        ("EXPIREAT k 2000", &["PEXPIREAT k 2000000"]),
        ("pexpireat k 2000001", &["pexpireat k 2000001"]),
        ("EXPIRE k 10 NX", &[]),
        ("EXPIRE k -1", &["DEL k"]),
        ("FLUSHALL", &["FLUSHALL"]),
        ("FLUSHDB", &["FLUSHDB"]),
        ("DEL none", &[]),
        ("RENAME none x", &[]),
    ]);
}

#[test]
fn hincrbyfloat_is_propagated_as_hset() {
    Shell::new().check_propagated(&[
        ("HSET h a 1", &["HSET h a 1"]),
        ("HSETNX h a 1", &[]),
        ("HINCRBYFLOAT h a 0.5", &["HSET h a 1.5"]),
        ("HDEL h b", &[]),
        ("HDEL h a", &["HDEL h a"]),
    ]);
}

#[test]
fn blocking_list_commands_are_propagated_in_non_blocking_form() {
    Shell::new().check_propagated(&[
        ("RPUSH l a b c d e f g h", &["RPUSH l a b c d e f g h"]),
        ("LPOP l 0", &[]),
        ("LTRIM l 0 -1", &[]),
        ("BLPOP x l 0", &["LPOP l"]),
        ("BRPOP l 0", &["RPOP l"]),
        ("BLMOVE l m LEFT RIGHT 0", &["LMOVE l m LEFT RIGHT"]),
        ("BRPOPLPUSH l m 0", &["RPOPLPUSH l m"]),
        ("LMPOP 2 x l RIGHT COUNT 2", &["RPOP l 2"]),
        ("BLMPOP 0 1 l LEFT COUNT 9", &["LPOP l 2"]),
        ("LREM m 0 nothing", &[]),
        ("LPUSH m z", &["LPUSH m z"]),
    ]);
}

#[test]
fn sort_is_propagated_only_with_the_store_option() {
    Shell::new().check_propagated(&[
        ("RPUSH l 2 1", &["RPUSH l 2 1"]),
        ("SORT l", &[]),
        ("SORT l STORE to", &["SORT l STORE to"]),
        ("SORT missing STORE none", &[]),
    ]);
}

#[test]
fn sorted_set_commands_are_propagated_only_if_they_change_data() {
    Shell::new().check_propagated(&[
        ("ZADD z 1 a", &["ZADD z 1 a"]),
        ("ZADD z 1 a", &[]),
        ("ZADD z XX 2 b", &[]),
        ("ZADD z INCR 0 a", &[]),
        ("ZREM z b", &[]),
        ("ZREMRANGEBYSCORE z 5 6", &[]),
        ("ZUNIONSTORE none 1 missing", &[]),
        ("ZRANGESTORE z missing 0 -1", &["ZRANGESTORE z missing 0 -1"]),
        ("ZADD z 1 a 2 b 3 c 4 d", &["ZADD z 1 a 2 b 3 c 4 d"]),
        ("ZPOPMIN z", &["ZPOPMIN z"]),
        ("ZMPOP 1 z MAX COUNT 2", &["ZPOPMAX z 2"]),
        ("BZPOPMAX none z 0", &["ZPOPMAX z"]),
        ("BZMPOP 0 1 z MIN", &[]),
    ]);
}

#[test]
fn spop_is_propagated_as_srem_or_del() {
    let mut shell = Shell::new();
    shell.run("SADD s 1 2 3 4 5 6 7 8");
    for command in ["SPOP s", "SPOP s 3"] {
        let members = strings(&shell.run(command));
        let removals: Vec<String> = members.iter().map(|member| format!("SREM s {member}")).collect();
        assert_eq!(shell.propagated, removals);
    }
    assert_eq!(shell.run("SCARD s"), "4");
    shell.check_propagated(&[
        ("SRANDMEMBER s -30", &[]),
        ("SPOP s 100", &["DEL s"]),
        ("SADD s last", &["SADD s last"]),
        ("SPOP s", &["SREM s last"]),
        ("SPOP s", &[]),
    ]);
}
