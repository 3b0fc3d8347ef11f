//! Errors while loading, and their log messages.

use keyspace::rdb::{RdbError, RdbErrorKind};

use crate::propagated::ApplyError;

/// Why a file cannot be loaded.
pub(super) enum LoadError {
    /// The file cannot be read. Holds the system's error message.
    Read(String),
    /// A part that the manifest lists does not exist.
    MissingPart,
    Manifest(&'static str),
    Rdb(RdbError),
    /// The command at byte `at` is malformed.
    Format {
        why: String,
        at: u64,
    },
    /// A line of the command or annotation at byte `at` does not end with CR LF.
    LineEnd {
        at: u64,
    },
    /// The command at byte `at` is incomplete, and announces `what`, which the directive `limit` rules out.
    Oversized {
        what: String,
        limit: &'static str,
        at: u64,
    },
    /// The command at byte `at` cannot be applied.
    Apply {
        error: ApplyError,
        at: u64,
    },
    /// A cluster node has found keys in this database, which is not 0.
    DatabaseInCluster(usize),
    /// The last part is truncated, and `aof-load-truncated` is off.
    Truncated,
    /// A part other than the last is truncated.
    TruncatedInTheMiddle,
    /// The single file of Redis 6 or older cannot become the base. Holds the system's error message.
    Upgrade(String),
}

impl From<RdbError> for LoadError {
    fn from(error: RdbError) -> LoadError {
        LoadError::Rdb(error)
    }
}

impl LoadError {
    /// The log line for this error in the file at `path`, with advice for the operator.
    pub(super) fn message(&self, path: &str) -> String {
        const FATAL: &str = "Fatal error loading the DB, check server logs. Exiting.";
        const CHECKER: &str = "The program redis-check-aof comes with Redis.";
        let name = file_name(path);
        match self {
            LoadError::Read(why) => format!("{FATAL} Can't open {path} for reading: {why}"),
            LoadError::MissingPart => format!(
                "Fatal error: can't open the append log file {path} for reading: No such file or directory"
            ),
            LoadError::Manifest(why) => format!("Error reading the AOF manifest file {path}: {why}"),
            LoadError::Rdb(error) => format!("{FATAL} {path}: {error}{}", rdb_advice(error)),
            LoadError::Format { why, at } => format!(
                "Bad file format reading the append only file {name}: make a backup of your AOF file, then \
                 use ./redis-check-aof --fix <filename.manifest> ({why}, at byte {at}). {CHECKER}"
            ),
            // Redis recommends `redis-check-aof --fix` here too, which would discard the converted commands.
            LoadError::LineEnd { at } => format!(
                "Bad file format reading the append only file {name}: a line does not end with CR LF, in the \
                 command at byte {at}. Git or an editor may have converted the line ends. Restore the \
                 original file, or make a backup and convert them back"
            ),
            LoadError::Oversized { what, limit, at } => format!(
                "Bad file format reading the append only file {name}: the command at byte {at} announces \
                 {what}, which is more than the file holds and than '{limit}' allows. Restore the file, \
                 or make a backup and correct that number. If the server ran with a higher limit and \
                 crashed during this write, start it with that limit"
            ),
            LoadError::Apply { error, at } => explain(error, name, *at),
            LoadError::DatabaseInCluster(db) => format!(
                "{FATAL} After {path} was read, database {db} has keys, but a cluster has only database 0. \
                 Start the server with 'cluster-enabled no', MOVE those keys to database 0 or delete them, \
                 run SHUTDOWN SAVE, and start again"
            ),
            LoadError::Truncated => format!(
                "Unexpected end of file reading the append only file {name}. You can: 1) Make a backup of \
                 your AOF file, then use ./redis-check-aof --fix <filename.manifest>. 2) Alternatively you \
                 can set the 'aof-load-truncated' configuration option to yes and restart the server. \
                 {CHECKER}"
            ),
            LoadError::TruncatedInTheMiddle => {
                format!("Fatal error: the truncated file {name} is not the last file")
            }
            LoadError::Upgrade(why) => {
                format!("Can't move the old-style AOF file {name} into the AOF directory: {why}")
            }
        }
    }
}

/// Strips the directory from a path, as Redis does in its messages about AOF commands.
pub(super) fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

fn rdb_advice(error: &RdbError) -> &'static str {
    match error.kind {
        RdbErrorKind::Unsupported { .. } => {
            ". Start the server that wrote this file, convert or delete the keys of that type, let it \
             save, and start again"
        }
        RdbErrorKind::CompressedFile(_) => {
            ". Start the server that wrote this file with 'rdbcompression yes', let it run SAVE \
             (BGREWRITEAOF for an append-only file), and start again"
        }
        RdbErrorKind::UnsupportedPart(_) | RdbErrorKind::NewerPart(_) => {
            ". Start the server that wrote this file, remove that part, let it save, and start again"
        }
        RdbErrorKind::HalfImported => {
            ". Start the server that wrote this file, end or cancel the migration, and let it save again"
        }
        _ => "",
    }
}

/// The log line for a command that cannot be applied, with what the operator can do.
fn explain(error: &ApplyError, name: &str, at: u64) -> String {
    let what = match error {
        ApplyError::UnknownCommand(command) => format!("Unknown command '{command}'"),
        ApplyError::Value { command, key, missing } => {
            let origin = if missing.is_newer { " (written by a newer server)" } else { "" };
            format!("Unknown type '{}' of key \"{key}\" in a command '{command}'{origin}", missing.name)
        }
        ApplyError::Unsupported { .. } | ApplyError::Failed { .. } | ApplyError::Database { .. } => {
            format!("Can't apply {error}")
        }
    };
    let advice = match error {
        ApplyError::Database { .. } => "Raise 'databases', and start again",
        _ => {
            "Start the server that wrote the file on this folder, delete the keys whose type does not exist here \
             (streams, for example), let it run BGREWRITEAOF, and start again"
        }
    };
    format!("{what} reading the append only file {name}, at byte {at}: data would be lost. {advice}")
}
