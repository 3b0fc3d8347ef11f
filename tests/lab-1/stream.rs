//! 1.5 and 1.6: commands become the stream, and the stream becomes commands.

use bytes::BytesMut;
use core_types::{ArgsBuf, Broken, Offset, Rng, show_command, write_command};
use trace::Trace;

use super::lab::{Apply, StreamReader, StreamWriter};
use super::support::{later, random_bytes, random_offset, show_runs};

/// Like `show_command`, but abbreviates a large argument.
fn show_args<'a>(args: impl IntoIterator<Item = &'a [u8]>) -> String {
    let show = |arg: &[u8]| if arg.len() < 100 { show_command([arg]) } else { show_runs(arg) };
    args.into_iter().map(show).collect::<Vec<_>>().join(" ")
}

/// Formats stream bytes as commands (`SELECT 0 · SET a 1`), or as raw bytes if they do not parse.
fn show_stream(bytes: &[u8]) -> String {
    let mut rest = bytes;
    let mut shown = Vec::new();
    while !rest.is_empty() {
        let Some(command) = take_command(&mut rest) else { return format!("\"{}\"", show_runs(bytes)) };
        shown.push(show_args(command.iter().copied()));
    }
    if shown.is_empty() { "nothing".into() } else { shown.join(" · ") }
}

fn take_command<'a>(rest: &mut &'a [u8]) -> Option<Vec<&'a [u8]>> {
    let count = take_length(rest, b'*').filter(|&count| (1..=64).contains(&count))?;
    (0..count)
        .map(|_| {
            let length = take_length(rest, b'$')?;
            let part = rest.get(..length)?;
            *rest = rest.get(length..)?.strip_prefix(b"\r\n")?;
            Some(part)
        })
        .collect()
}

fn take_length(rest: &mut &[u8], kind: u8) -> Option<usize> {
    let line = rest.strip_prefix(&[kind])?;
    let end = line.windows(2).position(|pair| pair == b"\r\n")?;
    *rest = &line[end + 2..];
    std::str::from_utf8(&line[..end]).ok()?.parse().ok()
}

fn append(
    trace: &mut Trace,
    writer: &mut StreamWriter,
    out: &mut BytesMut,
    db: Option<usize>,
    command: &[impl AsRef<[u8]>],
) {
    let before = out.clone();
    let command = ArgsBuf::from_parts(command);
    writer.append(db, command.as_args(), out);
    let in_db = db.map_or("in no db".to_string(), |db| format!("in db {db}"));
    let added =
        out.strip_prefix(&before[..]).map_or("the older bytes in `out` have changed".into(), show_stream);
    trace.call(
        format!("append {in_db}: {}", show_args(command.as_args().iter())),
        format!("{added}; offset {}", writer.offset()),
    );
}

fn forget_db(trace: &mut Trace, writer: &mut StreamWriter) {
    writer.forget_db();
    let db = writer.db().map_or("the database is unknown".to_string(), |db| format!("db {db} is selected"));
    trace.call("forget_db", format!("{db}; offset {}", writer.offset()));
}

pub(super) fn stream_is_written(trace: &mut Trace) -> Result<(), Broken> {
    trace.title = "commands become the stream".into();
    trace.timeless = true;
    let mut writer = StreamWriter::new(Offset(1000));
    let mut out = BytesMut::new();
    append(trace, &mut writer, &mut out, Some(0), &["SET", "a", "1"]);
    append(trace, &mut writer, &mut out, Some(0), &["INCR", "a"]);
    append(trace, &mut writer, &mut out, None, &["PING"]);
    append(trace, &mut writer, &mut out, Some(0), &["DEL", "a"]);
    append(trace, &mut writer, &mut out, Some(12), &["SET", "b", "two words"]);
    append(trace, &mut writer, &mut out, None, &["REPLCONF", "GETACK", "*"]);
    append(trace, &mut writer, &mut out, Some(12), &["INCR", "c"]);
    forget_db(trace, &mut writer);
    append(trace, &mut writer, &mut out, None, &["PING"]);
    append(trace, &mut writer, &mut out, Some(12), &["INCR", "c"]);
    append(trace, &mut writer, &mut out, Some(0), &["INCR", "a"]);
    append(trace, &mut writer, &mut out, Some(0), &[&b"set"[..], b"", b"\xff\r\n\xc3\xa9"]);
    append(trace, &mut writer, &mut out, Some(300), &["DEL", "a", "b", "c", "d", "e", "f", "g", "h", "i"]);
    append(trace, &mut writer, &mut out, None, &["PING", "a message"]);
    append(trace, &mut writer, &mut out, Some(0), &["SET", "a", &"x".repeat(70_000)]);
    Ok(())
}

/// A command that a master propagates, and that its replicas run.
fn random_write(rng: &mut Rng) -> Vec<Vec<u8>> {
    let commands =
        [("SET", 2), ("set", 2), ("Del", 1), ("PUBLISH", 2), ("MULTI", 0), ("EXEC", 0), ("FLUSHALL", 0)];
    let (name, count) = *rng.pick(&commands).expect("it has elements");
    std::iter::once(name.into()).chain((0..count).map(|index| random_bytes(2 + 9 * index, rng))).collect()
}

/// A database's number. The directive `databases` can allow more than the default of 16.
fn random_db(rng: &mut Rng) -> usize {
    *rng.pick(&[0, 0, 0, 1, 1, 9, 15, 16, 256, 70_000]).expect("it has elements")
}

pub(super) fn stream_is_written_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    trace.timeless = true;
    let mut writer = StreamWriter::new(random_offset(&mut rng));
    let mut out = BytesMut::new();
    for _ in 0..20 {
        match rng.below(10) {
            0 => forget_db(trace, &mut writer),
            1 => append(trace, &mut writer, &mut out, None, &["PING"]),
            2 => out.clear(),
            3 => append(trace, &mut writer, &mut out, None, &["REPLCONF", "GETACK", "*"]),
            _ => append(trace, &mut writer, &mut out, Some(random_db(&mut rng)), &random_write(&mut rng)),
        }
    }
    Ok(())
}

fn apply(trace: &mut Trace, reader: &mut StreamReader, command: &[impl AsRef<[u8]>]) {
    let mut bytes = BytesMut::new();
    let command = ArgsBuf::from_parts(command);
    write_command(&mut bytes, command.as_args().iter());
    let at = later(trace);
    let shown = show_args(command.as_args().iter());
    trace.message(at, "master", "replica", &shown);
    let before = reader.offset();
    let action = match score::with_input(&shown, || reader.apply(command.as_args(), bytes.len())) {
        Apply::Run { db } => format!("runs it in db {db}"),
        Apply::Nothing => "nothing to run".into(),
        Apply::Ack(offset) => {
            trace.message(at, "replica", "master", format!("REPLCONF ACK {offset}"));
            "answers".into()
        }
    };
    trace.state(at, "replica", format!("offset {before} ⇨ {}: {action}", reader.offset()));
}

pub(super) fn stream_is_read(trace: &mut Trace) -> Result<(), Broken> {
    trace.title = "the stream becomes commands".into();
    trace.host("master");
    trace.host("replica");
    let mut reader = StreamReader::new(Offset(100));
    let mut group = |commands: &[&[&str]], reason| {
        score::why(trace, reason);
        commands.iter().for_each(|command| apply(trace, &mut reader, command));
    };
    let getack: &[&str] = &["REPLCONF", "GETACK", "*"];
    let getack_reason = "The ACK reports the offset before the GETACK, as in Redis, but the GETACK's own \
        bytes still count, or the offset would fall behind the master's.";
    group(&[getack], getack_reason);
    group(
        &[&["SELECT", "0"]],
        "SELECT only sets the database for later commands, but the master has counted its bytes, so the \
         replica must count them too.",
    );
    group(
        &[&["SET", "a", "1"]],
        "A write runs in the selected database, and the offset grows by `bytes`, its size on the wire, as \
         it did on the master.",
    );
    group(
        &[&["PING"]],
        "PING needs no action, but its bytes count; otherwise, after a reconnection, the replica would ask \
         for writes that it has already applied.",
    );
    group(&[getack, getack], getack_reason);
    group(&[&["ping"]], "Command names are case-insensitive, and Redis sends its heartbeat as `ping`.");
    group(
        &[&["SELECT", "12"], &["set", "b", "2"]],
        "SELECT's argument is a decimal number that may have several digits, and it must be stored, or \
         later writes would go to the wrong database.",
    );
    group(
        &[&["DEL", "select"], &["INCR", "a"]],
        "Only the first word names the command, and the database stays selected until the next SELECT, \
         because the master does not repeat it.",
    );
    group(
        &[&["SELECT", "0"], &["INCR", "a"]],
        "Each SELECT replaces the database, even with 0, or later writes would go to the previous one.",
    );
    group(
        &[&["DEL", "getack"]],
        "Only `REPLCONF GETACK` asks for an ACK; here `getack` is a key, and skipping the write would make \
         the replica diverge.",
    );
    group(
        &[&["PING", "a message"]],
        "A PING changes no data, whatever its arguments, but all of its bytes count.",
    );
    group(
        &[&["SET", "a", &"x".repeat(70_000)]],
        "The offset grows by `bytes`, however large the command is, or it would no longer match the \
         master's.",
    );

    score::why(
        trace,
        "Keys and values may be any bytes, so a replica that expects UTF-8 would crash on a valid write, or \
         skip it.",
    );
    apply(trace, &mut reader, &[&b"SET"[..], b"\xff", b"\xfe\r\n"]);

    score::why(
        trace,
        "Every name is case-insensitive, including SELECT and both words of REPLCONF GETACK; otherwise the \
         replica would take these commands for writes.",
    );
    apply(trace, &mut reader, &["select", "3"]);
    apply(trace, &mut reader, &["replconf", "getack", "*"]);

    score::why(
        trace,
        "Everything but SELECT, PING and REPLCONF must run, even without arguments; otherwise the replica \
         would break up transactions, or miss a FLUSHALL.",
    );
    for name in ["MULTI", "FLUSHALL", "EXEC"] {
        apply(trace, &mut reader, &[name]);
    }
    Ok(())
}

pub(super) fn stream_is_read_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let mut reader = StreamReader::new(random_offset(&mut rng));
    for _ in 0..15 {
        let db = random_db(&mut rng).to_string();
        let [select, ping, replconf, getack] = if rng.chance(70) {
            ["SELECT", "PING", "REPLCONF", "GETACK"]
        } else {
            ["Select", "Ping", "ReplConf", "GetAck"]
        };
        match rng.below(6) {
            0 => apply(trace, &mut reader, &[select, &db]),
            1 => apply(trace, &mut reader, &[ping]),
            2 => apply(trace, &mut reader, &[replconf, getack, "*"]),
            _ => apply(trace, &mut reader, &random_write(&mut rng)),
        }
    }
    Ok(())
}
