//! 0.9: HELLO.

use core_types::{ArgsBuf, Broken, Protocol, Rng, show_command};
use trace::Trace;

use super::lab;
use super::support::{NOT_NUMBERS, is_refused_by_parse_integer, quoted};

fn hello_row(trace: &mut Trace, words: &[impl AsRef<[u8]>]) {
    let command = ArgsBuf::from_parts(words);
    let args = command.as_args();
    let shown = match lab::parse_hello(args) {
        Err(error) => format!("-{error}"),
        Ok(hello) => {
            let protocol = match hello.protocol {
                None => "same protocol",
                Some(Protocol::Resp2) => "RESP2",
                Some(Protocol::Resp3) => "RESP3",
            };
            let mut parts = vec![protocol.to_string()];
            if let Some((user, password)) = hello.auth {
                parts.push(format!("user {}, password {}", quoted(user), quoted(password)));
            }
            if let Some(name) = hello.name {
                parts.push(format!("name {}", quoted(name)));
            }
            parts.join(", ")
        }
    };
    trace.call(show_command(args.iter()), shown);
}

pub(super) fn hellos(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("HELLO");
    for line in [
        "HELLO",
        "HELLO 2",
        "HELLO 3",
        "HELLO 1",
        "HELLO 4",
        "HELLO -3",
        "HELLO three",
        "HELLO AUTH default secret",
        "HELLO 3 AUTH default secret",
        "HELLO 3 SETNAME worker-1",
        "HELLO 3 AUTH default secret SETNAME worker-1",
        "HELLO 3 setname worker-1 Auth default secret",
        "HELLO 3 AUTH default",
        "HELLO 3 AUTH",
        "HELLO 3 SETNAME",
        "HELLO 3 COLOUR blue",
        "HELLO 4 COLOUR blue",
        "HELLO 3 AUTH AUTH SETNAME",
        "HELLO 3 SETNAME AUTH",
        "HELLO 3 SETNAME a SETNAME b",
        "HELLO 3 AUTH a b c",
        "HELLO 0",
        "HELLO 30",
        "HELLO 4294967299",
        "hello 2 AUTH a b AUTH Admin Secret SETNAME !Worker~",
        "HELLO 3 AUTHOR a b",
        "HELLO 3 SETNAMES a",
    ] {
        hello_row(trace, &line.split(' ').collect::<Vec<_>>());
    }
    hello_row(trace, &["HELLO", "3", "SETNAME", "two words"]);
    hello_row(trace, &["HELLO", "3", "SETNAME", "line\nbreak"]);
    hello_row(trace, &["HELLO", "3", "SETNAME", "caf\u{e9}"]);
    hello_row(trace, &["HELLO", "3", "SETNAME", ""]);
    hello_row(trace, &["HELLO", "3", "AUTH", "default", "any bytes \u{e9}\n"]);
    hello_row(trace, &["HELLO", "3", "AUTH", "", ""]);
    hello_row(trace, &[&b"HELLO"[..], b"3", b"AUTH", b"\xfe", b"\xff\0"]);
    for name in [b"\0", b"\x1f", b"\x7f", b"\xff"] {
        hello_row(trace, &[&b"HELLO"[..], b"3", b"SETNAME", name]);
    }
    for version in NOT_NUMBERS {
        let words = [b"HELLO", version];
        if is_refused_by_parse_integer(version) {
            hello_row(trace, &words);
        } else {
            trace.call(show_command(words), format!("-{}", lab::HelloError::NotANumber));
        }
    }
    // A `String` cannot hold this option as it was written, so the error's text is not compared.
    let words = [&b"HELLO"[..], b"3", b"\xff"];
    let shown = match lab::parse_hello(ArgsBuf::from_parts(words).as_args()) {
        Err(lab::HelloError::Syntax(_)) => "a syntax error".into(),
        Err(error) => format!("-{error}"),
        Ok(_) => "accepted".into(),
    };
    trace.call(show_command(words), shown);
    Ok(())
}

pub(super) fn random_hellos(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("HELLO");
    let mut rng = Rng::new(seed);
    for _ in 0..20 {
        let mut words = vec!["HELLO"];
        words.extend(rng.pick(&["2", "3", "3", "3", "4"]));
        for _ in 0..rng.below(6) {
            words.extend(rng.pick(&["AUTH", "auth", "SETNAME", "SetName", "a", "B", "a b", ""]));
        }
        hello_row(trace, &words);
    }
    // Together, the seeds put every printable character into a name.
    let name = format!("a{}", char::from(b'!' + (seed % 94) as u8));
    let earlier = ["a", "a b", ""][rng.below(3) as usize];
    hello_row(trace, &["HELLO", "3", "SETNAME", &name]);
    hello_row(trace, &["HELLO", "3", "SETNAME", earlier, "SETNAME", if rng.chance(50) { &name } else { "" }]);
    Ok(())
}
