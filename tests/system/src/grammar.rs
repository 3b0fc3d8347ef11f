//! Generates random commands from patterns, one for each form of a command.
//!
//! In a pattern, `{…}` is a random value, `(a|b)` is a choice, a leading `+` repeats a word one to three
//! times, and words between `[` and `]` are optional.

use std::sync::LazyLock;

use core_types::Rng;

use crate::cases;

/// How a reply is compared.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Compare {
    /// Byte for byte.
    Exactly,
    /// The elements may be in any order.
    Sorted,
    /// Not compared: the reply is random or depends on the time.
    Nothing,
}

/// Every form of every command that is generated, from `scripts/grammar.txt`.
pub static PATTERNS: LazyLock<Vec<(Compare, &str)>> = LazyLock::new(|| {
    let parse = |line: &'static str| match line.split_once(": ") {
        None => (Compare::Exactly, line),
        Some(("sorted", pattern)) => (Compare::Sorted, pattern),
        Some(("nothing", pattern)) => (Compare::Nothing, pattern),
        Some((other, _)) => panic!("unknown comparison `{other}` in grammar.txt"),
    };
    cases(include_str!("../scripts/grammar.txt"), "patterns").into_iter().map(parse).collect()
});

/// Generates a command from `pattern`.
pub fn make(pattern: &str, rng: &mut Rng) -> Vec<Vec<u8>> {
    let mut words = Vec::new();
    // The nesting depth inside an omitted optional part.
    let mut skipped = 0;
    for word in pattern.split(' ') {
        match word {
            "[" if skipped > 0 || !rng.chance(40) => skipped += 1,
            "]" if skipped > 0 => skipped -= 1,
            "[" | "]" => {}
            _ if skipped > 0 => {}
            _ => match word.strip_prefix('+') {
                Some(word) => (0..rng.between(1, 3)).for_each(|_| words.push(draw(word, rng))),
                None => words.push(draw(word, rng)),
            },
        }
    }
    words
}

fn draw(word: &str, rng: &mut Rng) -> Vec<u8> {
    if let Some(choice) = word.strip_circumfix('(', ')') {
        let words: Vec<&str> = choice.split('|').collect();
        return rng.pick(&words).expect("at least one word").as_bytes().to_vec();
    }
    let pick = |rng: &mut Rng, words: &[&str]| (*rng.pick(words).expect("words")).to_owned();
    let text = match word {
        "{s}" | "{l}" | "{h}" | "{t}" | "{z}" => {
            // Sometimes use a key of the wrong type.
            let prefix =
                if rng.chance(6) { pick(rng, &["s", "l", "h", "t", "z"]) } else { word[1..2].into() };
            format!("{prefix}{}", rng.below(4))
        }
        // Sorted sets whose scores are all equal. Lexicographic ranges are defined only for those.
        "{y}" => format!("y{}", rng.below(2)),
        "{k}" => format!("{}{}", pick(rng, &["s", "l", "h", "t", "z"]), rng.below(4)),
        "{v}" => match rng.below(6) {
            0 => {
                pick(rng, &["", "1.5", "9223372036854775807", "-1", "0", "007", " 1", "a b", "\r\n", "\x01x"])
            }
            1 => "long ".repeat(rng.between(5, 40) as usize),
            2 => format!("v{}", rng.below(5)),
            _ => rng.below(20).to_string(),
        },
        "{m}" => match rng.below(4) {
            0 => rng.below(12).to_string(),
            1 if rng.chance(10) => "m".repeat(100),
            _ => format!("m{}", rng.below(12)),
        },
        "{i}" if rng.chance(4) => pick(rng, &["x", "", "1.0", "99999999999999999999"]),
        "{i}" => (rng.below(12) as i64 - 4).to_string(),
        "{n}" if rng.chance(10) => pick(rng, &["9223372036854775807", "-9223372036854775808", "x", "1.5"]),
        "{n}" => (rng.below(2000) as i64 - 1000).to_string(),
        "{f}" if rng.chance(10) => pick(rng, &["inf", "nan", "x", "1e400", "3.0e3", " 1"]),
        "{f}" => format!("{}.{}", rng.below(20) as i64 - 10, rng.below(100)),
        "{sc}" if rng.chance(12) => pick(rng, &["inf", "-inf", "nan", "x", "1e300", "0.1"]),
        "{sc}" => (rng.below(20) as i64 - 5).to_string(),
        "{min}" => pick(rng, &["-inf", "+inf", "0", "(0", "3", "(3", "7.5", "10", "x", "(inf"]),
        "{lex}" => pick(rng, &["-", "+", "[m1", "(m1", "[m5", "(m5", "[", "x", "[3"]),
        // These TTLs are so large, in any unit, that no key expires during the test.
        "{ttl}" => pick(rng, &["9999999999999", "8888888888888", "7777777777777"]),
        other => other.to_owned(),
    };
    text.into_bytes()
}
