use super::build::{Build, Means};
use super::crc64::crc64;
use super::input::Input;
use super::write::{kind_of, write_value};
use super::{Options, RdbErrorKind, VALKEYS, VERSION, WITH_META, kind, opcode};
use crate::{Keyspace, Value};

/// The version of the format and the checksum behind a value.
const FOOTER: usize = 2 + 8;

/// Why a payload cannot be restored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BadDump {
    /// It was damaged on its way.
    Footer,
    /// The checksum is right, and what was summed up is no value.
    Format(RdbErrorKind),
    /// It is a value of this type, which does not exist here.
    Unsupported(&'static str),
}

/// A single value as `DUMP` gives it: its type, the value as in a file, then the version of the format and a
/// checksum.
pub fn dump(value: &Value) -> Vec<u8> {
    let mut out = vec![kind_of(value)];
    write_value(value, &mut out);
    seal(out)
}

/// Adds the version of the format and a checksum, as they stand behind everything that is dumped.
pub fn seal(mut payload: Vec<u8>) -> Vec<u8> {
    payload.extend_from_slice(&(VERSION as u16).to_le_bytes());
    let sum = crc64(&payload);
    payload.extend_from_slice(&sum.to_le_bytes());
    payload
}

/// What [`seal`] was given, unless the checksum is wrong.
pub fn unseal(payload: &[u8]) -> Option<&[u8]> {
    let (body, _) = payload.split_at_checked(payload.len().checked_sub(FOOTER)?)?;
    sum_is_right(payload).then_some(body)
}

fn sum_is_right(payload: &[u8]) -> bool {
    let (summed, sum) = payload.split_at(payload.len() - 8);
    sum == crc64(summed).to_le_bytes()
}

/// The version of the format that a payload names; 0 if it is too short to name one.
fn version_of(payload: &[u8]) -> u32 {
    let footer = payload.len().checked_sub(FOOTER).map(|at| &payload[at..]);
    footer.map_or(0, |footer| u32::from(u16::from_le_bytes([footer[0], footer[1]])))
}

/// True if a payload is of a newer version than ours. Replicas and readers of an append-only file may be Redis 7.0, which
/// refuses it: they get what [`dump`] makes of the value.
pub fn is_newer(payload: &[u8]) -> bool {
    version_of(payload) > VERSION
}

/// The value in a payload that [`dump`], Redis or Valkey has made, for a key of `keyspace`. Its version is no reason to refuse
/// it: slots move between servers of all versions.
pub fn restore(payload: &[u8], keyspace: &Keyspace) -> Result<Value, BadDump> {
    let body = payload.len().checked_sub(FOOTER).map(|at| &payload[..at]).ok_or(BadDump::Footer)?;
    // Redis 8 leaves the sum out of what it tells its replicas.
    let is_unsummed = is_newer(payload) && payload.ends_with(&[0; 8]);
    if keyspace.checks_sums && !is_unsummed && !sum_is_right(payload) {
        return Err(BadDump::Footer);
    }
    let (&code, rest) = body.split_first().ok_or(BadDump::Format(RdbErrorKind::Truncated))?;
    let version = version_of(payload);
    if code == opcode::KEY_META && version < VALKEYS {
        return Err(BadDump::Unsupported(WITH_META));
    }
    if !kind::is_known(code, version) {
        return Err(match kind::name(code, version) {
            Some(name) => BadDump::Unsupported(name),
            None => BadDump::Format(RdbErrorKind::UnknownOpcode(code)),
        });
    }
    let means = Means::of(keyspace);
    let mut build = Build::new(code, &means).expect("the type is known");
    let mut input = Input::new(Options::default().longest_string);
    input.push(rest);
    let built = build.step(&mut input, &means);
    if let (Ok(Some(_)), Some(name)) = (&built, build.unsupported()) {
        return Err(BadDump::Unsupported(name));
    }
    match built {
        Ok(Some(value)) if value.is_empty_collection() => {
            let name = kind::name(code, version).unwrap_or("value");
            Err(BadDump::Format(RdbErrorKind::Value(name, "it has no elements")))
        }
        Ok(Some(value)) => Ok(value),
        Ok(None) => Err(BadDump::Format(RdbErrorKind::Truncated)),
        Err(why) => Err(BadDump::Format(why)),
    }
}
