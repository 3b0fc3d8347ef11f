//! The demos, which need no cluster.

use serde_json::{Value, json};

use crate::requests::{fresh, read};

fn servers(way: &str, count: u64) -> Value {
    json!({ "version": 1, "experiment": "servers", "way": way, "count": count })
}

fn ring(count: u64) -> Value {
    json!({ "version": 1, "experiment": "ring", "count": count })
}

fn reads(cut: usize) -> Value {
    json!({ "version": 1, "experiment": "reads", "cut": cut })
}

pub(crate) fn all() -> Vec<Value> {
    let servers =
        ["modulo", "ring", "slots"].into_iter().flat_map(|way| [2, 4, 9].map(|count| servers(way, count)));
    servers.chain([0, 1, 15, 100].map(reads)).chain([ring(3)]).collect()
}

#[test]
fn a_key_on_the_ring_belongs_to_the_next_point_clockwise() {
    for count in 2..=6 {
        let answer = read(&fresh(&ring(count)));
        for (scheme, owner) in [("ring", "after"), ("slots", "before")] {
            let [keys, points] =
                ["keys", "points"].map(|name| answer[scheme][name].as_array().expect("a list"));
            for key in keys {
                let next = points.iter().find(|point| point["at"].as_f64() >= key["at"].as_f64());
                assert_eq!(key[owner], next.unwrap_or(&points[0])["server"], "{scheme}: {key}");
            }
        }
    }
}

#[test]
fn only_modulo_hashing_moves_pages_between_existing_servers() {
    for (way, count) in [("modulo", 4), ("ring", 4), ("slots", 4), ("ring", 9)] {
        let answer = read(&fresh(&servers(way, count)));
        let [before, after] = ["before", "after"].map(|name| answer[name].as_array().expect("a list"));
        let moved: Vec<&Value> = before
            .iter()
            .zip(after)
            .filter(|(before, after)| before != after)
            .map(|(_, after)| after)
            .collect();
        if way == "modulo" {
            assert!(moved.len() * 10 > before.len() * 7, "{}", moved.len());
        } else {
            assert!(
                !moved.is_empty() && moved.iter().all(|server| **server == json!(count)),
                "{way}: {moved:?}"
            );
        }
    }
}

#[test]
fn a_split_command_shifts_all_later_replies_of_a_naive_server() {
    let whole = ["Ada", "Grace", "Edsger", "Ada", "Grace", "Edsger"];
    let command = read(&fresh(&reads(0)))["command"].as_str().expect("a text").len();
    for cut in 0..=command + 1 {
        let answer = read(&fresh(&reads(cut)));
        assert_eq!(answer["patient"], json!(whole), "{cut}");
        let hasty = answer["hasty"].as_array().expect("a list");
        match cut {
            _ if cut == 0 || cut >= command => assert_eq!(*hasty, whole, "{cut}"),
            _ => assert_eq!(hasty[3..], ["Edsger", "Ada", "Grace"], "{cut}"),
        }
    }
}
