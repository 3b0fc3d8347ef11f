//! `REPLCONF`: a replica's handshake options, and its acknowledgements.

use core_types::{Args, Offset};

use crate::address::ip_of;
use crate::effect::ConnId;
use crate::layers::wire::{parse_integer, split_inline};

pub(super) const NO_INTEGER: &str = "ERR value is not an integer or out of range";

/// The options that a client has set by `REPLCONF`.
#[derive(Debug, Default, Clone)]
pub struct Hello {
    pub(crate) port: u16,
    ip: Option<String>,
    /// The replica supports snapshots with an EOF delimiter.
    pub(super) eof: bool,
    pub(super) psync2: bool,
    /// The replica wants a snapshot and no stream.
    pub(super) rdb_only: bool,
    /// The replica wants a snapshot without keys.
    pub(super) filtered: bool,
    /// That snapshot should have the function libraries.
    pub(super) wants_libraries: bool,
}

/// The outcome of a `REPLCONF`.
#[derive(Debug, PartialEq, Eq)]
pub enum Replconf {
    /// The command set options. The reply is `OK`.
    Options,
    /// `ACK`, with its offset if valid. It gets no reply, since a replica reads only the stream.
    Ack(Option<Offset>),
    /// `GETACK`, which is valid only in a master's stream. A client gets no reply.
    GetAck,
    /// An unknown option.
    Unknown(String),
}

impl Hello {
    /// `REPLCONF option value …`
    ///
    /// # Errors
    /// The reply to a malformed value.
    pub fn replconf(&mut self, args: Args<'_>) -> Result<Replconf, String> {
        if args.len().is_multiple_of(2) {
            return Err("ERR syntax error".into());
        }
        for index in (1..args.len()).step_by(2) {
            let value = &args[index + 1];
            match args[index].to_ascii_lowercase().as_slice() {
                b"listening-port" => {
                    self.port = u16::try_from(parse_integer(value).ok_or(NO_INTEGER)?).unwrap_or(0);
                }
                // The limit is the longest DNS name (`replconfCommand` in Redis's `replication.c`).
                b"ip-address" if value.len() > 255 => {
                    let length = value.len();
                    return Err(format!(
                        "ERR REPLCONF ip-address provided by replica instance is too long: {length} bytes"
                    ));
                }
                b"ip-address" => self.ip = Some(String::from_utf8_lossy(value).into_owned()),
                b"capa" => {
                    self.eof |= args.is(index + 1, "eof");
                    self.psync2 |= args.is(index + 1, "psync2");
                }
                b"ack" => {
                    return Ok(Replconf::Ack(
                        parse_integer(value).map(|offset| Offset(offset.max(0) as u64)),
                    ));
                }
                b"getack" => return Ok(Replconf::GetAck),
                b"rdb-only" => match parse_integer(value).ok_or(NO_INTEGER)? {
                    flag @ 0..=1 => self.rdb_only = flag == 1,
                    _ => return Err("ERR value is out of range, value must between 0 and 1".into()),
                },
                b"rdb-filter-only" => self.filter(value)?,
                _ => return Ok(Replconf::Unknown(String::from_utf8_lossy(&args[index]).into_owned())),
            }
        }
        Ok(Replconf::Options)
    }

    fn filter(&mut self, value: &[u8]) -> Result<(), String> {
        let parts = split_inline(value).map_err(|_| "ERR Missing rdb-filter-only values")?;
        self.filtered = true;
        self.wants_libraries = !parts.as_args().is_empty();
        match parts.as_args().iter().find(|part| !part.eq_ignore_ascii_case(b"functions")) {
            Some(part) => {
                Err(format!("ERR Unsupported rdb-filter-only option: {}", String::from_utf8_lossy(part)))
            }
            None => Ok(()),
        }
    }
}

/// A client that requests the replication stream.
#[derive(Debug, Clone)]
pub struct Client {
    /// The client's connection.
    pub conn: ConnId,
    /// What `CLIENT ID` shows.
    pub id: u64,
    /// The client's source address and port.
    pub addr: String,
    /// The options that the client has set with `REPLCONF`.
    pub hello: Hello,
    /// Whether replies to the client's earlier commands are still unsent.
    pub has_output: bool,
}

impl Client {
    /// The IP address that the client has announced, or else its source address.
    pub(super) fn ip(&self) -> &str {
        self.hello.ip.as_deref().unwrap_or_else(|| ip_of(&self.addr))
    }

    /// The replica's name in the log, in Redis's format.
    pub(super) fn name(&self) -> String {
        match (self.ip(), self.hello.port) {
            (_, 0) => self.addr.clone(),
            (ip, port) if ip.contains(':') => format!("[{ip}]:{port}"),
            (ip, port) => format!("{ip}:{port}"),
        }
    }
}
