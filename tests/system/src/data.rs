//! Data sets: written in a known order, read back in full.

use std::collections::BTreeMap;

use core_types::{Frame, Rng, show_bytes};

use crate::reply::{elements, ok};
use crate::{Client, Server, wait, words};

/// The databases that are written to.
const DATABASES: [usize; 4] = [0, 1, 7, 15];

/// All data of a server, by database and key. Binary keys are escaped.
pub type Contents = BTreeMap<(usize, String), Content>;

/// A value as clients see it.
#[derive(Debug, PartialEq, Eq)]
pub struct Content {
    /// The reply to `TYPE`.
    pub kind: String,
    /// The expiry time in Unix milliseconds, or -1 without a TTL.
    pub expires: i64,
    /// The value's elements, sorted if the type is unordered.
    pub parts: Vec<String>,
}

/// Writes `count` string keys to several databases, a third of them with a long TTL, and modifies some of
/// them. The commands depend only on `seed`.
pub fn write(client: &mut Client, seed: u64, count: usize) {
    let mut rng = Rng::new(seed);
    let per_database = count / DATABASES.len();
    for db in DATABASES {
        let mut commands = vec![words(&format!("SELECT {db}"))];
        for number in 0..per_database {
            let key = format!("key:{seed}:{number}");
            let mut set = vec![b"SET".to_vec(), key.clone().into_bytes(), value(&mut rng)];
            match rng.below(6) {
                0 => set.extend(words(&format!("EX {}", 10_000 + rng.below(1000)))),
                1 => set.extend(words(&format!("PX {}", 10_000_000 + rng.below(1000)))),
                _ => {}
            }
            commands.push(set);
            match rng.below(20) {
                0 => commands.push(words(&format!("APPEND {key} +"))),
                1 => commands.push(words(&format!("EXPIRE {key} 5000"))),
                2 => commands.push(words(&format!("PERSIST {key}"))),
                3 => commands.push(words(&format!("INCR counter:{seed}"))),
                4 => commands.push(words(&format!("DEL counter:{seed}"))),
                5 => commands.push(words(&format!("GETDEL absent:{seed}"))),
                6 => commands.push(words(&format!("SETRANGE {key} 3 changed"))),
                7 => commands.push(words(&format!("MSET {key}:a 1 {key}:b 2"))),
                _ => {}
            }
        }
        for reply in client.pipeline(&commands) {
            assert!(!matches!(reply, Frame::Error(_)), "{reply:?}");
        }
    }
}

/// A random value: empty, an integer, compressible text, or random bytes.
fn value(rng: &mut Rng) -> Vec<u8> {
    match rng.below(6) {
        0 => Vec::new(),
        1 => (rng.next_u64() as i64).to_string().into_bytes(),
        2 => (rng.below(300) as i64 - 150).to_string().into_bytes(),
        3 => b"abc".repeat(1 + rng.below(100) as usize),
        4 => (0..rng.below(40)).map(|_| rng.next_u64() as u8).collect(),
        _ => format!("value {}", rng.below(1_000_000)).into_bytes(),
    }
}

/// Reads everything by `SCAN` and the commands of each type, without `DUMP`.
pub fn read(server: &Server) -> Contents {
    read_through(server.client())
}

/// Like [`read`], on a connection that the caller has prepared, for example with `READONLY`.
pub fn read_through(mut client: Client) -> Contents {
    let mut contents = Contents::new();
    for db in 0..16 {
        // A cluster node has only database 0.
        if client.run(&format!("SELECT {db}")) != ok() && db > 0 {
            break;
        }
        let keys = scan(&mut client);
        let about = |command: &str, key: &Vec<u8>| {
            let mut command = words(command);
            command.insert(1, key.clone());
            command
        };
        let [kinds, times] = ["TYPE", "PEXPIRETIME"]
            .map(|command| client.pipeline(&keys.iter().map(|key| about(command, key)).collect::<Vec<_>>()));
        let kinds: Vec<String> = kinds.iter().map(shown).collect();
        let reads: Vec<_> =
            keys.iter().zip(&kinds).map(|(key, kind)| about(read_command(kind), key)).collect();
        for (nth, (kind, value)) in kinds.into_iter().zip(client.pipeline(&reads)).enumerate() {
            let Frame::Integer(expires) = times[nth] else { panic!("no time: {:?}", times[nth]) };
            let parts = parts(&kind, &value);
            // The key may have expired after the scan.
            if !parts.is_empty() {
                contents.insert((db, show_bytes(&keys[nth])), Content { kind, expires, parts });
            }
        }
    }
    contents
}

/// The command that reads all of a value, without its key.
fn read_command(kind: &str) -> &'static str {
    match kind {
        "list" => "LRANGE 0 -1",
        "hash" => "HGETALL",
        "set" => "SMEMBERS",
        "zset" => "ZRANGE 0 -1 WITHSCORES",
        _ => "GET",
    }
}

fn parts(kind: &str, value: &Frame) -> Vec<String> {
    let mut parts: Vec<String> = match value {
        Frame::Null => Vec::new(),
        Frame::Array(all) if kind == "hash" => {
            all.chunks(2).map(|pair| format!("{:?}: {}", shown(&pair[0]), shown(&pair[1]))).collect()
        }
        Frame::Array(all) => all.iter().map(shown).collect(),
        string => vec![shown(string)],
    };
    if matches!(kind, "hash" | "set") {
        parts.sort();
    }
    parts
}

fn shown(reply: &Frame) -> String {
    show_bytes(reply.as_bytes().unwrap_or_else(|| panic!("no text: {reply:?}")))
}

fn scan(client: &mut Client) -> Vec<Vec<u8>> {
    let mut keys = std::collections::BTreeSet::new();
    let mut cursor = b"0".to_vec();
    let deadline = wait::Deadline::after(wait::TIMEOUT);
    loop {
        deadline.check("cursors of SCAN");
        let reply = client.call(&[b"SCAN".as_slice(), &cursor, b"COUNT", b"1000"]);
        let [next, Frame::Array(found)] = elements(&reply) else { panic!("{reply:?}") };
        keys.extend(found.iter().filter_map(|key| key.as_bytes()).map(<[u8]>::to_vec));
        cursor = next.as_bytes().unwrap_or_default().to_vec();
        if cursor == b"0" {
            return keys.into_iter().collect();
        }
    }
}

/// Compares two servers' contents.
///
/// # Panics
/// If they differ. The message shows the first few differences.
pub fn assert_equal(left: &Contents, right: &Contents) {
    let keys: std::collections::BTreeSet<_> = left.keys().chain(right.keys()).collect();
    let differing: Vec<_> = keys.into_iter().filter(|key| left.get(*key) != right.get(*key)).collect();
    if differing.is_empty() {
        return;
    }
    let mut text = format!("{} keys differ ({} and {} in all):", differing.len(), left.len(), right.len());
    for at in differing.into_iter().take(5) {
        let [left, right] = [left, right].map(|side| format!("{:?}", side.get(at)));
        text += &format!("\n  {at:?}\n    {left:.600}\n    {right:.600}");
    }
    panic!("{text}");
}

/// Writes `count` keys to `master`, and `count` more while `attach` starts a replica, so that writes overlap
/// the full sync.
pub fn write_around(master: &Server, count: usize, attach: impl FnOnce() -> Server) -> Server {
    write(&mut master.client(), 1, count);
    std::thread::scope(|scope| {
        scope.spawn(|| write(&mut master.client(), 2, count));
        attach()
    })
}

/// Waits until a replica has caught up, and checks that it has its master's data: at least `keys` keys.
pub fn assert_copy(master: &Server, replica: &Server, keys: usize) {
    replica.wait_for_offset_of(master);
    let contents = read(master);
    assert!(contents.len() >= keys, "{} keys", contents.len());
    assert_equal(&contents, &read(replica));
}
