use super::crc64::crc64;
use super::input::Input;
use super::value_builder::Builder;
use super::write::{kind_of, write_libraries, write_value};
use super::{MissingType, Options, RdbErrorKind, VALKEY_VERSION, VERSION, is_unknown_version, kind, opcode};
use crate::{Keyspace, Libraries, Library, Value};

/// The size of the footer: the RDB version and the checksum.
const FOOTER: usize = 2 + 8;

/// Why a payload cannot be restored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BadDump {
    /// The payload is too short, or its checksum is wrong.
    Footer,
    /// The checksum is correct, but the content is not a valid value.
    Format(RdbErrorKind),
    /// The value's type is not supported.
    Unsupported(MissingType),
}

/// Serializes a value for `DUMP`: its type, its RDB encoding, the RDB version and a checksum.
pub fn dump(value: &Value) -> Vec<u8> {
    let mut out = vec![kind_of(value)];
    write_value(value, &mut out);
    seal(out)
}

/// Serializes function libraries for `FUNCTION DUMP`.
pub fn dump_libraries(libraries: &Libraries) -> Vec<u8> {
    let mut out = Vec::new();
    write_libraries(libraries, &mut out);
    seal(out)
}

/// Deserializes the payload of `FUNCTION RESTORE`, of any version.
pub fn restore_libraries(payload: &[u8]) -> Result<Libraries, BadDump> {
    let invalid = |why| BadDump::Format(RdbErrorKind::Value("function library", why));
    let mut input = Input::new(Options::default().longest_string);
    input.push(body_of(payload, true)?);
    let mut libraries = Libraries::default();
    while let Some([code]) = input.bytes() {
        if code != opcode::FUNCTION2 {
            return Err(BadDump::Format(RdbErrorKind::UnknownOpcode(code)));
        }
        let code =
            input.string().map_err(BadDump::Format)?.ok_or(BadDump::Format(RdbErrorKind::Truncated))?;
        let library = Library::parse(&code.to_vec()).ok_or(invalid("its header is invalid"))?;
        if libraries.contains(library.name()) {
            return Err(invalid("its name appears twice"));
        }
        libraries.extend([library]);
    }
    Ok(libraries)
}

/// Appends the footer of a dump payload: the RDB version and a checksum.
pub fn seal(mut payload: Vec<u8>) -> Vec<u8> {
    payload.extend_from_slice(&(VERSION as u16).to_le_bytes());
    let sum = crc64(&payload);
    payload.extend_from_slice(&sum.to_le_bytes());
    payload
}

fn has_valid_checksum(payload: &[u8]) -> bool {
    let (summed, sum) = payload.split_at(payload.len() - 8);
    sum == crc64(summed).to_le_bytes()
}

/// The RDB version in a payload's footer, or 0 if the payload is too short.
fn version_of(payload: &[u8]) -> u32 {
    let footer = payload.len().checked_sub(FOOTER).map(|at| &payload[at..]);
    footer.map_or(0, |footer| u32::from(u16::from_le_bytes([footer[0], footer[1]])))
}

/// True if a payload's RDB version is newer than ours. Redis 7.0 would reject such a payload, so the value is
/// serialized again by [`dump`] for replicas and the append-only file.
pub fn is_newer(payload: &[u8]) -> bool {
    version_of(payload) > VERSION
}

/// Strips the footer of a payload of any version. Verifies the checksum if `checks_sum` is set.
fn body_of(payload: &[u8], checks_sum: bool) -> Result<&[u8], BadDump> {
    let body = payload.len().checked_sub(FOOTER).map(|at| &payload[..at]).ok_or(BadDump::Footer)?;
    // Redis 8 sends payloads to its replicas with a zero checksum.
    let has_no_checksum = is_newer(payload) && payload.ends_with(&[0; 8]);
    if checks_sum && !has_no_checksum && !has_valid_checksum(payload) {
        return Err(BadDump::Footer);
    }
    Ok(body)
}

/// Deserializes a payload from [`dump`], Redis or Valkey, using the settings of `keyspace`. Every version is
/// accepted, because slots migrate between servers of different versions.
pub fn restore(payload: &[u8], keyspace: &Keyspace) -> Result<Value, BadDump> {
    let body = body_of(payload, keyspace.checks_sums)?;
    let (&code, rest) = body.split_first().ok_or(BadDump::Format(RdbErrorKind::Truncated))?;
    let version = version_of(payload);
    if code == opcode::KEY_META && version < VALKEY_VERSION {
        return Err(BadDump::Unsupported(MissingType::new("value with metadata of a module", version)));
    }
    if !kind::is_known(code, version) {
        return Err(match MissingType::of_code(code, version) {
            Some(missing) => BadDump::Unsupported(missing),
            None => BadDump::Format(RdbErrorKind::UnknownOpcode(code)),
        });
    }
    let mut build = Builder::new(code, keyspace).expect("the type is known");
    let mut input = Input::new(Options::default().longest_string);
    input.push(rest);
    let built = build.step(&mut input);
    if let (Ok(Some(_)), Some(missing)) = (&built, build.unsupported(version)) {
        return Err(BadDump::Unsupported(missing));
    }
    match built {
        Ok(Some(value)) if value.is_empty_collection() => {
            let name = kind::name(code, version).unwrap_or("value");
            Err(BadDump::Format(RdbErrorKind::Value(name, "it has no elements")))
        }
        Ok(Some(value)) => Ok(value),
        Ok(None) | Err(_) if is_unknown_version(version) => {
            Err(BadDump::Unsupported(MissingType::new(kind::UNKNOWN_ENCODING, version)))
        }
        Ok(None) => Err(BadDump::Format(RdbErrorKind::Truncated)),
        Err(error) => Err(BadDump::Format(error)),
    }
}
