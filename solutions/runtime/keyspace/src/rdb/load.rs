use core_types::{Millis, Offset, ReplId};

use super::input::Input;
use super::value_builder::Builder;
use super::{
    Aux, FIRST_CHECKSUM_VERSION, MissingType, RdbError, RdbErrorKind, VALKEY_VERSION, VERSION,
    is_unknown_version, kind, opcode,
};
use crate::access_stats::AccessStats;
use crate::value::Digits;
use crate::{Compact, Keyspace, Library, Str, Usage, Value, parse_i64};

/// The settings of a [`Loader`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// The longest string, in bytes (keys, values and fields).
    pub longest_string: u64,
    /// With `Some(now)`, keys that have expired by `now` are dropped, as on a master. With `None`, expired
    /// keys are loaded, as on a replica, which waits for its master's `DEL`.
    pub drop_expired: Option<Millis>,
    /// The size limits of the compact encodings: see [`Keyspace::compact`].
    pub compact: Compact,
    /// Which access statistics are tracked: see [`Keyspace::set_usage`].
    pub usage: Usage,
    /// The current time. Keys without a last access time in the file get this one.
    pub now: Millis,
}

impl Default for Options {
    /// Accepts strings of any length, and keeps expired keys.
    fn default() -> Options {
        Options {
            longest_string: u64::MAX,
            drop_expired: None,
            compact: Compact::default(),
            usage: Usage::default(),
            now: Millis::ZERO,
        }
    }
}

/// Builds a data set from an RDB file that arrives in pieces.
///
/// The loader is a state machine. Each state reads one item, and lasts until that item is complete.
pub struct Loader {
    input: Input,
    state: State,
    /// The file offset at which the current item starts.
    item_start: u64,
    keyspace: Keyspace,
    aux: Aux,
    options: Options,
    db: usize,
    /// The file's RDB version.
    version: u32,
    /// The expiry and access statistics of the next key.
    expire_at: Option<Millis>,
    stats: AccessStats,
    /// The next key is protected from eviction, a promise that this node could not keep.
    is_blessed: bool,
    loaded: u64,
    /// Empty collections: the first ten keys, and the total count.
    empty: (Vec<Vec<u8>>, u64),
    half_imported: bool,
    slot_states: String,
    failed: Option<RdbError>,
}

/// Loads a complete file. See [`Loader`].
pub fn load(
    bytes: &[u8],
    databases: usize,
    seed: u64,
    options: Options,
) -> Result<(Keyspace, Aux), RdbError> {
    let mut loader = Loader::new(databases, seed, options);
    loader.feed(bytes)?;
    loader.finish()
}

/// What comes next in the file.
enum State {
    Magic,
    Opcode,
    AuxName,
    AuxValue {
        name: Str,
    },
    SelectDb,
    ExpireMillis,
    ExpireSeconds,
    Idle,
    Frequency,
    Library,
    /// A hash template: its ID, the number of fields, and their names. It is skipped, so that the error can
    /// name the first key that uses a template.
    TemplateId,
    TemplateFieldCount,
    /// An unfinished slot import: its name, the number of slot ranges, and their bounds.
    ImportName,
    ImportRangeCount,
    /// This many lengths or strings are left of a record that we do not need.
    SkipLengths(u64),
    SkipStrings(u64),
    Key {
        kind: u8,
    },
    /// The key of a value with an unsupported type.
    Unsupported(MissingType),
    Value {
        key: Str,
        build: Builder,
    },
    Checksum,
    End,
}

impl State {
    fn skip_lengths(count: u64) -> State {
        if count == 0 { State::Opcode } else { State::SkipLengths(count) }
    }

    fn skip_strings(count: u64) -> State {
        if count == 0 { State::Opcode } else { State::SkipStrings(count) }
    }
}

/// Large input is processed in slices of this size, to avoid copying all of it at once.
const SLICE: usize = 64 * 1024;

impl Loader {
    /// Creates a loader with a new, empty keyspace: see [`Keyspace::new`].
    pub fn new(databases: usize, seed: u64, options: Options) -> Loader {
        let mut keyspace = Keyspace::new(databases, seed);
        keyspace.compact = options.compact;
        keyspace.set_usage(options.usage);
        Loader {
            input: Input::new(options.longest_string),
            state: State::Magic,
            item_start: 0,
            keyspace,
            aux: Aux::default(),
            options,
            db: 0,
            version: 0,
            expire_at: None,
            stats: AccessStats::default(),
            is_blessed: false,
            loaded: 0,
            empty: (Vec::new(), 0),
            half_imported: false,
            slot_states: String::new(),
            failed: None,
        }
    }

    /// Builds the slot index of database 0 while loading. Call this before feeding any bytes.
    pub fn index_slots(&mut self, slot_of: crate::SlotOf) {
        self.keyspace.index_slots(slot_of);
    }

    /// Consumes the next bytes of a plain RDB file. Bytes after its end are an error. After an error, every
    /// later call returns the same error.
    pub fn feed(&mut self, bytes: &[u8]) -> Result<(), RdbError> {
        match self.feed_until_end(bytes)? {
            taken if taken < bytes.len() => Err(self.fail(RdbErrorKind::Trailing)),
            _ => Ok(()),
        }
    }

    /// Consumes bytes up to the end of the RDB data, and returns how many were used. The caller handles the
    /// rest, such as the commands of an append-only file.
    pub fn feed_until_end(&mut self, bytes: &[u8]) -> Result<usize, RdbError> {
        if let Some(error) = &self.failed {
            return Err(error.clone());
        }
        for (index, slice) in bytes.chunks(SLICE).enumerate() {
            if self.is_complete() {
                return Ok(index * SLICE);
            }
            self.input.push(slice);
            while self.input.has_more() {
                if self.is_complete() {
                    return Ok(index * SLICE + slice.len() - self.input.take_rest());
                }
                match self.step() {
                    Ok(true) => self.item_start = self.input.position(),
                    Ok(false) => break,
                    Err(kind) => {
                        let kind = self.newer_encoding(&kind).unwrap_or(kind);
                        return Err(self.fail(kind));
                    }
                }
            }
        }
        Ok(bytes.len())
    }

    /// The error to report instead of `error`, if the bytes may be valid in a format that we do not know.
    fn newer_encoding(&self, error: &RdbErrorKind) -> Option<RdbErrorKind> {
        if !matches!(error, RdbErrorKind::Length(_) | RdbErrorKind::Compression(_) | RdbErrorKind::Value(..))
        {
            return None;
        }
        match &self.state {
            State::Unsupported(missing) if missing.is_newer => {
                Some(RdbErrorKind::NewerPart(format!("a {}", missing.name)))
            }
            _ if !is_unknown_version(self.version) => None,
            State::Value { key, .. } => {
                let missing = MissingType::new(kind::UNKNOWN_ENCODING, self.version);
                Some(RdbErrorKind::Unsupported { missing, db: self.db, key: key.to_vec() })
            }
            _ => Some(RdbErrorKind::NewerPart("a record in an unknown encoding".into())),
        }
    }

    fn fail(&mut self, kind: RdbErrorKind) -> RdbError {
        let error = RdbError { position: self.item_start, kind };
        self.failed = Some(error.clone());
        error
    }

    /// True if the whole file has been loaded.
    pub fn is_complete(&self) -> bool {
        matches!(self.state, State::End) && self.failed.is_none()
    }

    /// How many keys have been loaded so far.
    pub fn keys_loaded(&self) -> u64 {
        self.loaded
    }

    /// The empty collections that were dropped so far: the first ten keys, and the total count.
    pub fn empty_keys(&self) -> (&[Vec<u8>], u64) {
        (&self.empty.0, self.empty.1)
    }

    /// How many bytes have been consumed so far.
    pub fn position(&self) -> u64 {
        self.input.position()
    }

    /// True if the file was written during a slot import, so that some keys of those slots are missing.
    pub fn is_half_imported(&self) -> bool {
        self.half_imported
    }

    /// The open slot migrations that Valkey lists in a snapshot for a replica. Empty if there are none.
    pub fn slot_states(&self) -> &str {
        &self.slot_states
    }

    /// Returns the data set, or an error if the file is invalid or incomplete.
    pub fn finish(self) -> Result<(Keyspace, Aux), RdbError> {
        match (self.failed, self.state) {
            (Some(error), _) => Err(error),
            (None, State::End) => Ok((self.keyspace, self.aux)),
            (None, _) => Err(RdbError { position: self.input.position(), kind: RdbErrorKind::Truncated }),
        }
    }

    /// Abandons an incomplete file, and returns the keys loaded so far.
    pub fn give_up(self) -> Keyspace {
        self.keyspace
    }

    /// Reads one item. Returns `Ok(false)` if more bytes are needed.
    fn step(&mut self) -> Result<bool, RdbErrorKind> {
        let next = match &mut self.state {
            State::Magic => match self.input.bytes() {
                Some(bytes) => {
                    self.version = version_of(bytes)?;
                    Some(State::Opcode)
                }
                None => None,
            },
            State::Opcode => self.input.bytes().map(|[code]| self.after_opcode(code)).transpose()?,
            State::AuxName => self.input.string()?.map(|name| State::AuxValue { name }),
            State::AuxValue { name } => self.input.string()?.map(|value| {
                store_aux(&mut self.aux, name, &value);
                // Since Redis 8.4, this field names the slot import in progress, if any.
                self.half_imported |= name.to_vec() == b"cluster-asm-task" && !value.to_vec().is_empty();
                if name.to_vec() == b"cluster-slot-states" {
                    self.slot_states = String::from_utf8_lossy(&value.to_vec()).into_owned();
                }
                State::Opcode
            }),
            State::SelectDb => self.input.length()?.map(|db| self.select(db)).transpose()?,
            State::Idle => self.input.length()?.map(|seconds| {
                self.stats.idle = Some(seconds);
                State::Opcode
            }),
            State::Frequency => self.input.bytes().map(|[count]| {
                self.stats.frequency = Some(count);
                State::Opcode
            }),
            State::ExpireMillis => self.input.bytes().map(|bytes| {
                self.expire_at = Some(Millis(i64::from_le_bytes(bytes).max(0) as u64));
                State::Opcode
            }),
            State::ExpireSeconds => self.input.bytes().map(|bytes| {
                self.expire_at = Some(Millis::from_secs(i32::from_le_bytes(bytes).max(0) as u64));
                State::Opcode
            }),
            State::Library => self.input.string()?.map(|code| self.add_library(&code)).transpose()?,
            State::TemplateId => self.input.length()?.map(|_| State::TemplateFieldCount),
            State::TemplateFieldCount => self.input.length()?.map(State::skip_strings),
            State::ImportName => self.input.string()?.map(|_| {
                self.half_imported = true;
                State::ImportRangeCount
            }),
            State::ImportRangeCount => {
                self.input.length()?.map(|ranges| State::skip_lengths(ranges.saturating_mul(2)))
            }
            State::SkipLengths(left) => self.input.length()?.map(|_| State::skip_lengths(*left - 1)),
            State::SkipStrings(left) => self.input.string()?.map(|_| State::skip_strings(*left - 1)),
            State::Key { kind } => self.input.string()?.map(|key| {
                let build = Builder::new(*kind, &self.keyspace).expect("the type was checked");
                State::Value { key, build }
            }),
            State::Unsupported(missing) => match self.input.string()? {
                Some(key) => {
                    let missing = missing.clone();
                    return Err(RdbErrorKind::Unsupported { missing, db: self.db, key: key.to_vec() });
                }
                None => None,
            },
            State::Value { key, build } => match build.step(&mut self.input)? {
                Some(value) => {
                    let key = std::mem::replace(key, Str::Int(0));
                    if let Some(missing) = build.unsupported(self.version) {
                        return Err(RdbErrorKind::Unsupported { missing, db: self.db, key: key.to_vec() });
                    }
                    self.insert(&key, value)?;
                    Some(State::Opcode)
                }
                None => None,
            },
            State::Checksum => {
                let computed = self.input.sum();
                self.input
                    .bytes()
                    .map(|bytes| verify_checksum(u64::from_le_bytes(bytes), computed))
                    .transpose()?
            }
            State::End => return Ok(false),
        };
        match next {
            Some(state) => self.state = state,
            None => return Ok(false),
        }
        Ok(true)
    }

    fn after_opcode(&mut self, code: u8) -> Result<State, RdbErrorKind> {
        let version = self.version;
        let is_newer = version > VERSION;
        let is_valkey = version >= VALKEY_VERSION;
        Ok(match code {
            opcode::AUX => State::AuxName,
            opcode::SELECT_DB => State::SelectDb,
            // Size hints, which our tables do not need: the numbers of keys and of expiries. A slot's hint
            // begins with the slot.
            opcode::RESIZE_DB => State::SkipLengths(2),
            opcode::SLOT_INFO => State::SkipLengths(3),
            opcode::EXPIRE_MILLIS => State::ExpireMillis,
            opcode::EXPIRE_SECONDS => State::ExpireSeconds,
            opcode::IDLE => State::Idle,
            opcode::FREQ => State::Frequency,
            opcode::FUNCTION2 => State::Library,
            opcode::FUNCTION_PRE_GA => {
                return Err(RdbErrorKind::UnsupportedPart(
                    "a function library of a release candidate of Redis 7.0",
                ));
            }
            opcode::MODULE_AUX => return Err(RdbErrorKind::UnsupportedPart("the data of a module")),
            opcode::SLOT_IMPORT if is_valkey => State::ImportName,
            opcode::KEY_META if is_newer => {
                return Err(RdbErrorKind::NewerPart("a module's metadata for a key".into()));
            }
            opcode::HASH_TEMPLATE if is_newer && !is_valkey => State::TemplateId,
            opcode::NO_EVICT if is_newer && !is_valkey => {
                self.is_blessed = true;
                State::Opcode
            }
            opcode::END if version < FIRST_CHECKSUM_VERSION => State::End,
            opcode::END => State::Checksum,
            kind::LIMIT.. if is_newer => {
                return Err(RdbErrorKind::NewerPart(format!("a record with RDB opcode {code}")));
            }
            _ if !kind::is_known(code, version) => State::Unsupported(
                MissingType::of_code(code, version).ok_or(RdbErrorKind::UnknownOpcode(code))?,
            ),
            _ if self.is_blessed => {
                State::Unsupported(MissingType::new("value that BLESS protects", version))
            }
            _ => State::Key { kind: code },
        })
    }

    fn select(&mut self, db: u64) -> Result<State, RdbErrorKind> {
        match usize::try_from(db) {
            Ok(index) if index < self.keyspace.databases() => self.db = index,
            _ => return Err(RdbErrorKind::Database(db, self.keyspace.databases())),
        }
        Ok(State::Opcode)
    }

    fn insert(&mut self, key: &Str, value: Value) -> Result<(), RdbErrorKind> {
        let stats = std::mem::take(&mut self.stats);
        let mut entry = self.keyspace.db(self.db).entry_with_stats(value, stats, self.options.now);
        entry.set_expire_at(self.expire_at.take());
        // Old Redis versions could write empty collections. Such keys are dropped.
        if entry.value.is_empty_collection() {
            self.empty.1 += 1;
            if self.empty.0.len() < 10 {
                self.empty.0.push(key.to_vec());
            }
            return Ok(());
        }
        if self.options.drop_expired.is_some_and(|now| entry.is_expired(now)) {
            return Ok(());
        }
        let mut digits = Digits::default();
        let key = key.as_bytes(&mut digits);
        let db = self.keyspace.db_mut(self.db);
        if db.find(key).is_some() {
            return Err(RdbErrorKind::DuplicateKey);
        }
        db.insert_entry(key, entry);
        self.loaded += 1;
        Ok(())
    }

    fn add_library(&mut self, code: &Str) -> Result<State, RdbErrorKind> {
        let library = Library::parse(&code.to_vec())
            .ok_or(RdbErrorKind::UnsupportedPart("a function library without a valid header"))?;
        self.keyspace.libraries.extend([library]);
        Ok(State::Opcode)
    }
}

/// Parses the RDB version from the file's signature.
fn version_of(bytes: [u8; 9]) -> Result<u32, RdbErrorKind> {
    let number = |digits: &[u8]| {
        let all = digits.iter().all(u8::is_ascii_digit);
        all.then(|| digits.iter().fold(0, |sum, digit| sum * 10 + u32::from(digit - b'0')))
    };
    // Valkey begins a compressed file with `VCS`, the version of that header, and the codec.
    if let [b'V', b'C', b'S', _, codec, ..] = bytes {
        return Err(RdbErrorKind::CompressedFile(match codec {
            1 => "LZ4",
            2 => "Zstd",
            _ => "an unknown codec",
        }));
    }
    let digits = bytes.strip_prefix(b"REDIS").or(bytes.strip_prefix(b"VALKEY"));
    match digits.and_then(number).ok_or(RdbErrorKind::Magic)? {
        0 => Err(RdbErrorKind::Version(0)),
        version => Ok(version),
    }
}

/// A stored checksum of zero means that checksums were disabled.
fn verify_checksum(stored: u64, computed: u64) -> Result<State, RdbErrorKind> {
    if stored != 0 && stored != computed {
        return Err(RdbErrorKind::Checksum(stored, computed));
    }
    Ok(State::End)
}

/// Stores a known auxiliary field. Unknown fields are ignored, as the format requires.
fn store_aux(aux: &mut Aux, name: &Str, value: &Str) {
    let text = value.to_vec();
    let number = || parse_i64(&text);
    let unsigned = || number().and_then(|number| u64::try_from(number).ok());
    match name.to_vec().as_slice() {
        b"redis-ver" => aux.redis_ver = String::from_utf8_lossy(&text).into_owned(),
        b"ctime" => aux.ctime = unsigned(),
        b"used-mem" => aux.used_mem = unsigned(),
        b"ha-started-empty" => aux.started_empty = number() == Some(1),
        b"repl-stream-db" => aux.repl_stream_db = number(),
        b"repl-id" => aux.repl_id = ReplId::parse(&text).ok(),
        b"aof-base" => aux.aof_base = number() == Some(1),
        b"repl-offset" => aux.repl_offset = unsigned().map(Offset).filter(|offset| *offset <= Offset::MAX),
        _ => {}
    }
}
