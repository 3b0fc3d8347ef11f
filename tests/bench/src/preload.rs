//! Prepares the data for a test of `redis-benchmark`. Without it, pops would only hit missing keys.

use system::Server;

use crate::load::{numbered, run};

/// Elements in one command that fills a collection.
const BATCH_SIZE: u64 = 100;

/// Empties the collection that a test fills, or fills the one that it reads or pops, so that all `requests`
/// find an element. Other tests keep the data of earlier rounds.
pub(crate) fn prepare(server: &Server, test: &str, requests: u64, keys: u64, size: usize) {
    let (command, key, count) = match test {
        "lpush" | "rpush" => ("RPUSH", "mylist", 0),
        "lpop" | "rpop" => ("RPUSH", "mylist", requests),
        _ if test.starts_with("lrange_") => ("RPUSH", "mylist", 1000),
        "sadd" => ("SADD", "myset", 0),
        "spop" => ("SADD", "myset", requests),
        "hset" => ("HSET", "myhash", 0),
        "zadd" => ("ZADD", "myzset", 0),
        "zpopmin" => ("ZADD", "myzset", requests),
        "get" => return run(server, (0..keys.max(1)).map(|number| set(number, keys, size))),
        _ => return,
    };
    run(server, std::iter::once(vec![b"DEL".to_vec(), key.into()]));
    let fill = (0..count).step_by(BATCH_SIZE as usize).map(|first| {
        let mut args = vec![command.as_bytes().to_vec(), key.as_bytes().to_vec()];
        for number in first..(first + BATCH_SIZE).min(count) {
            match command {
                "RPUSH" => args.push(vec![b'x'; size]),
                "ZADD" => args.extend([number.to_string().into(), numbered("element:", number, 12)]),
                _ => args.push(numbered("element:", number, 12)),
            }
        }
        args
    });
    run(server, fill);
}

/// A `SET` with the key names of `redis-benchmark`, which without `-r` uses its placeholder as the key.
fn set(number: u64, keys: u64, size: usize) -> Vec<Vec<u8>> {
    let key = if keys == 0 { b"key:__rand_int__".to_vec() } else { numbered("key:", number, 12) };
    vec![b"SET".to_vec(), key, vec![b'x'; size]]
}
