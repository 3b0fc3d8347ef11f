//! Plays random actions in every scene, with more seeds if `HA_BOOK_ALL` is set.

use book_engine::Engine;
use core_types::Rng;
use serde_json::{Value, json};

use crate::requests::{act, read, request, scenes, text};

const COMMANDS: [&str; 34] = [
    "INFO",
    "ROLE",
    "SET order:1 x",
    "DEL order:1 order:2",
    "GET order:3",
    "FLUSHALL",
    "KEYS *",
    "REPLICAOF NO ONE",
    "REPLICAOF redis-1 7000",
    "REPLICAOF redis-2 7000",
    "REPLICAOF nowhere 1",
    "CONFIG REWRITE",
    "CONFIG SET appendonly no",
    "CONFIG SET appendonly yes",
    "CONFIG SET cluster-node-timeout 1",
    "CONFIG SET maxmemory 1",
    "CONFIG SET port 1",
    "BGSAVE",
    "BGREWRITEAOF",
    "FAILOVER",
    "WAIT 1 0",
    "MULTI",
    "BLPOP queue 1",
    "CLIENT KILL TYPE normal",
    "CLIENT PAUSE 5000",
    "CLUSTER NODES",
    "CLUSTER FAILOVER TAKEOVER",
    "CLUSTER RESET HARD",
    "CLUSTER FLUSHSLOTS",
    "CLUSTER BUMPEPOCH",
    "SENTINEL FAILOVER shop",
    "SENTINEL REMOVE shop",
    "SENTINEL RESET *",
    "SET a \"",
];

/// A request with `acts` random acts before the time `until`.
pub(crate) fn reader(scene: &Value, seed: u64, acts: u64, until: u64) -> Value {
    let mut rng = Rng::new(seed);
    let names = |kind: &str| -> Vec<String> {
        let hosts = scene["hosts"].as_array().expect("a list").iter();
        let chosen = hosts.filter(|host| kind.is_empty() || text(host, "kind") == kind);
        chosen.map(|host| text(host, "name").to_string()).collect()
    };
    let (hosts, clients, nodes) = (names(""), names("client"), names("node"));
    let mut settings = json!({});
    for setting in scene["settings"].as_array().expect("a list") {
        settings[text(setting, "name")] =
            rng.pick(setting["values"].as_array().expect("a list")).expect("a value").clone();
    }
    let mut times: Vec<u64> = (0..acts).map(|_| rng.below(until)).collect();
    times.sort_unstable();
    let acts = times.into_iter().map(|at| {
        let host = json!({ "host": rng.pick(&hosts) });
        let (one, rest): (Vec<&String>, Vec<&String>) = hosts.iter().partition(|_| rng.chance(30));
        let sides = if one.is_empty() || rest.is_empty() {
            (hosts.iter().collect(), hosts.iter().collect())
        } else {
            (one, rest)
        };
        let between =
            json!({ "from": sides.0, "to": sides.1, "oneWay": rng.chance(30), "ms": 1 << rng.below(12) });
        match rng.below(16) {
            0 if rng.chance(50) => act(at, "kill", host),
            0 => {
                let how = rng.pick(&["stop", "lose-data", "new-address"]).expect("an act");
                act(at, how, json!({ "host": rng.pick(&nodes) }))
            }
            1 | 2 => act(at, "restart", host),
            3 => act(at, "pause", host),
            4 => act(at, "resume", host),
            5 => act(at, "cut", between),
            6 => act(at, "heal", between),
            7 => act(at, "slow", between),
            8 => act(at, "fast", between),
            9 => act(at, "heal-all", json!({})),
            10 => {
                act(at, "jump", json!({ "host": rng.pick(&hosts), "ms": rng.below(20_000) as i64 - 10_000 }))
            }
            11 => act(
                at,
                if rng.chance(50) { "fill-disk" } else { "free-disk" },
                json!({ "host": rng.pick(&nodes) }),
            ),
            12 | 13 if !clients.is_empty() => {
                act(at, "load", json!({ "client": rng.pick(&clients), "every": rng.below(5) * 100 }))
            }
            14 if !clients.is_empty() => act(at, "write", json!({ "client": rng.pick(&clients) })),
            _ => act(at, "ask", json!({ "host": rng.pick(&hosts), "command": rng.pick(&COMMANDS) })),
        }
    });
    request(text(scene, "name"), seed, settings, &acts.collect::<Vec<_>>(), until)
}

/// The number of random runs for each scene.
pub(crate) fn runs() -> u64 {
    if std::env::var_os("HA_BOOK_ALL").is_some() { 3 } else { 1 }
}

#[test]
fn random_actions_never_crash_the_simulation() {
    let runs = runs();
    for scene in scenes() {
        for seed in 0..runs {
            let request = reader(&scene, seed, 50, 60_000);
            let answer = Engine::new().run(&request.to_string());
            read(&answer);
            assert!(answer.len() < 1_000_000, "{} bytes for {request}", answer.len());
        }
        println!("{}: {runs} runs", scene["name"]);
    }
}
