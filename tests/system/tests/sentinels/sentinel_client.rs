//! A third-party client, redis-rs, finds the master through a mixed quorum, before and after a failover.

use core_types::Frame;
use redis::sentinel::{SentinelClient, SentinelServerType};
use redis::{Commands, Connection, RedisResult};
use system::{Kind, Sentinel, WATCHED, wait, with_redis};

use crate::Group;

use Kind::{Ours, Redis};

/// Writes consecutive numbers to the current master, and counts the acknowledged ones.
struct Writer {
    sentinels: SentinelClient,
    connection: Option<Connection>,
    acknowledged: u64,
}

impl Writer {
    fn new(sentinels: &[Sentinel]) -> Writer {
        let urls: Vec<String> =
            sentinels.iter().map(|sentinel| format!("redis://127.0.0.1:{}", sentinel.port())).collect();
        let client = SentinelClient::build(urls, WATCHED.to_owned(), None, SentinelServerType::Master);
        Writer { sentinels: client.expect("these are addresses"), connection: None, acknowledged: 0 }
    }

    /// Writes the next number. After a failure, it first reconnects through the sentinels.
    fn write(&mut self) -> RedisResult<()> {
        if self.connection.is_none() {
            self.connection = Some(self.sentinels.get_connection()?);
        }
        let Some(connection) = &mut self.connection else { return Ok(()) };
        let next = self.acknowledged + 1;
        let written: RedisResult<()> = connection.set(format!("number:{next}"), next);
        match written {
            Ok(()) => self.acknowledged = next,
            Err(_) => self.connection = None,
        }
        written
    }
}

fn keeps_writing(kinds: [Kind; 3]) {
    let Group { mut master, preferred, other: _other, sentinels } =
        Group::start(kinds, [Ours, Redis, Ours], &[], "");
    let mut writer = Writer::new(&sentinels);
    wait::until("some writes", || writer.write().is_ok() && writer.acknowledged >= 20);
    let before = writer.acknowledged;
    assert_eq!(master.run(&format!("GET number:{before}")), Frame::Bulk(before.to_string().into()));
    // All writes so far must survive, because both replicas have them.
    assert_eq!(writer.connection.as_mut().map(|it| redis::cmd("WAIT").arg(2).arg(0).query(it)), Some(Ok(2)));

    master.kill();
    wait::until("writes at the new master", || writer.write().is_ok() && writer.acknowledged >= before + 20);
    let mut new = preferred.client();
    let last = writer.acknowledged;
    assert_eq!(new.info("role"), "master");
    for number in [1, before, last] {
        assert_eq!(new.run(&format!("GET number:{number}")), Frame::Bulk(number.to_string().into()));
    }
}

#[test]
fn a_client_follows_a_failover_with_two_of_our_sentinels() {
    with_redis(|| keeps_writing([Ours, Ours, Redis]));
}

#[test]
fn a_client_follows_a_failover_with_one_of_our_sentinels() {
    with_redis(|| keeps_writing([Redis, Ours, Redis]));
}
