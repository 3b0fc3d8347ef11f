//! Command-line options.

use std::ffi::OsString;

use anyhow::Context;
use clap::error::{ContextKind, ContextValue};
use clap::{Arg, ArgAction, ArgGroup, ArgMatches, Args, CommandFactory, FromArgMatches, Parser};
use solution_0::split_inline;

use super::cluster::{ClusterArgs, reorder_args};
use super::diagnostics::Diagnostics;
use super::uri::Uri;

/// Connection and login options, shared by the client and `--cluster`.
#[derive(Args, Clone, Debug)]
pub(super) struct Login {
    /// Server host name or address
    #[arg(short = 'h', value_name = "host", default_value = "127.0.0.1", global = true)]
    pub(super) host: String,
    /// Server port
    #[arg(short = 'p', value_name = "port", default_value_t = 6379, global = true)]
    pub(super) port: u16,
    /// Server Unix socket (overrides host and port)
    #[arg(short = 's', value_name = "socket", global = true)]
    pub(super) socket: Option<String>,
    /// Password; the environment variable REDISCLI_AUTH is safer
    #[arg(short = 'a', long = "pass", value_name = "password", global = true)]
    pub(super) password: Option<String>,
    /// User to log in as, together with a password
    #[arg(long, value_name = "name", global = true)]
    pub(super) user: Option<String>,
    /// Server URI: redis://[[user:]password@]host[:port][/db]
    #[expect(rustdoc::broken_intra_doc_links, reason = "this is the text of --help")]
    #[arg(short = 'u', value_name = "uri", global = true)]
    pub(super) uri: Option<Uri>,
    /// Don't warn about a password on the command line
    #[arg(long, global = true)]
    pub(super) no_auth_warning: bool,
}

/// The `--until` option, shared by the client and `--cluster`.
#[derive(Args, Clone, Debug)]
pub(super) struct Wait {
    /// Repeat the command until its output contains this text; fail after a minute
    #[arg(long, value_name = "text", allow_hyphen_values = true, global = true)]
    pub(super) until: Option<String>,
}

impl Login {
    /// Merges the URI and `REDISCLI_AUTH` into the other options.
    pub(super) fn resolve(&mut self) -> Resolved {
        let mut db = None;
        if let Some(uri) = self.uri.take() {
            self.host = uri.host;
            self.port = uri.port.unwrap_or(self.port);
            self.password = uri.password.or(self.password.take());
            self.user = uri.user.or(self.user.take());
            db = uri.db;
        }
        let on_command_line = self.password.is_some();
        if self.password.is_none() {
            self.password = std::env::var("REDISCLI_AUTH").ok();
        }
        Resolved { db, warn: on_command_line && !self.no_auth_warning }
    }
}

/// The results of [`Login::resolve`] that are not login options.
#[derive(Clone, Copy, Debug)]
pub(super) struct Resolved {
    /// The database in the URI.
    pub(super) db: Option<u64>,
    /// A password is on the command line, and `--no-auth-warning` is not set.
    pub(super) warn: bool,
}

/// A command-line client for ha-server and Redis, with the output of redis-cli.
///
/// Runs the given command and exits. Without one, reads commands from standard input or from a prompt.
#[derive(Parser, Clone, Debug)]
#[command(name = "ha-cli", version, disable_help_flag = true, arg_required_else_help = false)]
#[command(group = ArgGroup::new("tallies").args(["tally", "delete_tally"]))]
#[command(after_help = "Clusters: `ha-cli --cluster help`. At the prompt: `help`, and Tab.")]
#[command(mut_arg("until", |until| until.requires("command").conflicts_with_all(["stdin_is_last", "stdin_tag", "askpass"])))]
pub(super) struct ClientArgs {
    #[command(flatten)]
    pub(super) login: Login,
    #[command(flatten)]
    pub(super) wait: Wait,
    /// Read the password from the terminal or from standard input
    #[arg(long)]
    pub(super) askpass: bool,
    /// Database number
    #[arg(short = 'n', value_name = "db", default_value_t = 0)]
    pub(super) db: u64,
    /// Use RESP2
    #[arg(short = '2', overrides_with = "resp3")]
    pub(super) resp2: bool,
    /// Use RESP3, which has maps, sets, doubles and booleans
    #[arg(short = '3', overrides_with = "resp2")]
    pub(super) resp3: bool,
    /// Cluster mode: follow MOVED and ASK redirections, and cache the slot table
    #[arg(short = 'c')]
    pub(super) cluster_mode: bool,
    /// Run the command this many times (-1: forever)
    #[arg(short = 'r', value_name = "times", default_value_t = 1, allow_negative_numbers = true)]
    pub(super) repeat: i64,
    /// Seconds between lines (-r, --stat, --latency), writes (--tally), batches (--scan), or every 100
    /// batches (--bigkeys)
    #[arg(short = 'i', value_name = "seconds", default_value_t = 0.0)]
    pub(super) interval: f64,
    /// Read the last argument from standard input
    #[arg(short = 'x', conflicts_with = "stdin_tag")]
    pub(super) stdin_is_last: bool,
    /// Replace the argument equal to this word with standard input
    #[arg(short = 'X', value_name = "word")]
    pub(super) stdin_tag: Option<String>,
    /// Parse each argument as a quoted string, with escapes such as \x00
    #[arg(long)]
    pub(super) quoted_input: bool,
    /// Exit with a failure code if the server replies with an error
    #[arg(short = 'e')]
    pub(super) error_is_failure: bool,
    /// Raw output (the default if standard output is not a terminal)
    #[arg(long, overrides_with_all = ["no_raw", "csv", "json", "quoted_json"])]
    pub(super) raw: bool,
    /// Formatted output with types, quotes and indices (the default on a terminal)
    #[arg(long, overrides_with_all = ["raw", "csv", "json", "quoted_json"])]
    pub(super) no_raw: bool,
    /// Values separated by commas
    #[arg(long, overrides_with_all = ["raw", "no_raw", "json", "quoted_json"])]
    pub(super) csv: bool,
    /// JSON output (uses RESP3 unless -2 is given)
    #[arg(long, overrides_with_all = ["raw", "no_raw", "csv", "quoted_json"])]
    pub(super) json: bool,
    /// JSON whose strings are plain ASCII
    #[arg(long, overrides_with_all = ["raw", "no_raw", "csv", "json"])]
    pub(super) quoted_json: bool,
    /// Delimiter between the values of a reply in raw output
    #[arg(short = 'd', value_name = "text", default_value = "\n", hide_default_value = true)]
    pub(super) value_delimiter: String,
    /// Delimiter after each reply in raw output
    #[arg(short = 'D', value_name = "text", default_value = "\n", hide_default_value = true)]
    pub(super) reply_delimiter: String,
    /// Print RESP3 pushes: yes or no (the default is yes on a terminal)
    #[arg(long, value_name = "yn")]
    pub(super) show_pushes: Option<Choice>,
    /// Mass insertion: send the commands on standard input, as fast as the server accepts them
    #[arg(long)]
    pub(super) pipe: bool,
    /// With --pipe: give up if no reply comes for this many seconds after the last byte (0: never)
    #[arg(long, value_name = "seconds", default_value_t = 30)]
    pub(super) pipe_timeout: u64,
    /// With --scan, --bigkeys, --memkeys or --hotkeys: only keys that match
    #[arg(long, value_name = "pattern")]
    pub(super) pattern: Option<String>,
    /// Like --pattern, as a quoted string with escapes
    #[arg(long, value_name = "pattern", value_parser = unquote_text, overrides_with = "pattern")]
    pub(super) quoted_pattern: Option<String>,
    #[command(flatten)]
    pub(super) diagnostics: Diagnostics,
    /// With --tally or --delete-tally: ask the sentinel at -h and -p for the master with this name
    #[arg(long, value_name = "name", requires = "tallies", conflicts_with = "cluster_mode")]
    pub(super) sentinel: Option<String>,
    /// Manage a cluster: create, check, reshard, … (see `--cluster help`)
    #[arg(long, value_name = "command")]
    cluster: Option<String>,
    /// Accepted for compatibility with redis-cli; has no effect
    #[arg(long)]
    verbose: bool,
    /// Print this help
    #[arg(long, action = ArgAction::HelpShort)]
    help: Option<bool>,
    /// The command
    #[arg(trailing_var_arg = true, value_name = "command")]
    pub(super) command: Vec<OsString>,
}

/// Parses one word as the prompt does, with its quotes and escapes.
pub(super) fn unquote(word: &[u8]) -> anyhow::Result<Vec<u8>> {
    let words = split_inline(word).ok().filter(|words| words.as_args().iter().count() == 1);
    let word = words.and_then(|words| words.as_args().iter().next().map(<[u8]>::to_vec));
    word.context("Invalid quoted string")
}

fn unquote_text(word: &str) -> anyhow::Result<String> {
    String::from_utf8(unquote(word.as_bytes())?).context("only UTF-8 is supported")
}

/// `yes` or `no`. Only the first letter is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Choice(pub(super) bool);

impl std::str::FromStr for Choice {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Choice, &'static str> {
        match text.chars().next().map(|first| first.to_ascii_lowercase()) {
            Some('y') => Ok(Choice(true)),
            Some('n') => Ok(Choice(false)),
            _ => Err("expected yes or no"),
        }
    }
}

/// The mode that the command line selects.
pub(super) enum Invocation {
    Client(Box<ClientArgs>),
    Cluster(Box<ClusterArgs>),
}

impl Invocation {
    /// The text that `--until` waits for.
    pub(super) fn until(&self) -> Option<&str> {
        match self {
            Invocation::Client(args) => args.wait.until.as_deref(),
            Invocation::Cluster(args) => args.wait.until.as_deref(),
        }
    }

    /// Whether this is a `--cluster` command that could leave a change half done if it were interrupted.
    pub(super) fn changes_cluster(&self) -> bool {
        matches!(self, Invocation::Cluster(args) if args.changes_cluster())
    }
}

/// Parses the arguments, without the program name. The client's options end at the first non-option, where
/// the command starts. A `--cluster` before that selects the cluster manager, which takes options anywhere.
pub(super) fn parse(args: &[OsString]) -> Result<Invocation, clap::Error> {
    parse_unmasked(args).map_err(|mut error| {
        // A URI may hold a password, so the error must not repeat it.
        if error.get(ContextKind::InvalidArg).is_some_and(|arg| arg.to_string().starts_with("-u ")) {
            error.insert(ContextKind::InvalidValue, ContextValue::String("…".into()));
        }
        error
    })
}

fn parse_unmasked(args: &[OsString]) -> Result<Invocation, clap::Error> {
    let named = |args: &[OsString]| [&["ha-cli".into()], args].concat();
    let Some(sorted) = reorder_args::sort(args) else {
        let args = if args == ["-h"] { named(&["--help".into()]) } else { named(args) };
        let matches = client_parser().try_get_matches_from(args)?;
        let mut client = ClientArgs::from_arg_matches(&matches)?;
        override_uri(&mut client.login, &matches);
        return Ok(Invocation::Client(Box::new(client)));
    };
    let cluster = ClusterArgs::try_parse_from(named(&sorted.args))?;
    for option in sorted.ignored {
        errln!("Warning: {option} has no effect on this command.");
    }
    Ok(Invocation::Cluster(Box::new(cluster)))
}

/// The parser for [`ClientArgs`], with the conventions of `redis-cli`: an option may be repeated, as happens
/// with a shell alias, and its value may begin with a hyphen.
fn client_parser() -> clap::Command {
    let parser = ClientArgs::command();
    let version = Arg::new("version").short('v').short_alias('V').long("version").action(ArgAction::Version);
    // The tools exclude each other, except for `--memkeys` and `--memkeys-samples`.
    let diagnostics = parser.get_groups().filter(|group| group.get_id() == "Diagnostics");
    let tools: Vec<_> = diagnostics.flat_map(ArgGroup::get_args).cloned().collect();
    let tools_but = |name: &'static str| tools.iter().filter(move |tool| *tool != name);
    parser
        .args_override_self(true)
        .disable_version_flag(true)
        .arg(version.help("Print the version"))
        .mut_args(|arg| {
            let has_value = !arg.is_positional() && arg.get_action().takes_values();
            arg.allow_hyphen_values(has_value)
        })
        .mut_group("Diagnostics", |_| ArgGroup::new("Diagnostics").args(tools_but("memkeys_samples")))
        .group(ArgGroup::new("samples").args(tools_but("memkeys")))
}

/// Lets each option that follows `-u` override its part of the URI.
fn override_uri(login: &mut Login, matches: &ArgMatches) {
    let Some(uri) = &mut login.uri else { return };
    let follows = |id: &str| {
        matches.value_source(id) == Some(clap::parser::ValueSource::CommandLine)
            && matches.index_of(id) > matches.index_of("uri")
    };
    if follows("host") {
        uri.host.clone_from(&login.host);
    }
    uri.port.take_if(|_| follows("port"));
    uri.user.take_if(|_| follows("user"));
    uri.password.take_if(|_| follows("password"));
    uri.db.take_if(|_| follows("db"));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn client(line: &str) -> ClientArgs {
        let args: Vec<OsString> = line.split_whitespace().map(OsString::from).collect();
        match parse(&args) {
            Ok(Invocation::Client(client)) => *client,
            Ok(Invocation::Cluster(_)) => panic!("{line} is for the client"),
            Err(error) => panic!("{error}"),
        }
    }

    #[test]
    fn clap_definitions_are_valid() {
        client_parser().debug_assert();
        ClusterArgs::command().debug_assert();
    }

    #[test]
    fn arguments_of_the_command_are_not_parsed_as_options() {
        let args = client("-p 7000 -r -1 SET k -1 -n 3 --cluster create");
        assert_eq!((args.login.port, args.repeat, args.db), (7000, -1, 0));
        assert_eq!(args.command, ["SET", "k", "-1", "-n", "3", "--cluster", "create"]);
        assert_eq!(client("-h ::1 -n 3 --no-raw --raw").command, [""; 0]);
    }

    #[test]
    fn until_works_among_other_options_and_knows_what_it_must_not_interrupt() {
        for (line, changes_cluster) in [
            ("-p 7101 --until up ROLE", false),
            ("--until up -p 7101 ROLE", false),
            ("--cluster check 127.0.0.1:7101 --until up", false),
            ("--until up --cluster fix 127.0.0.1:7101", true),
        ] {
            let invocation = parse(&Vec::from_iter(line.split(' ').map(OsString::from))).unwrap();
            assert_eq!((invocation.until(), invocation.changes_cluster()), (Some("up"), changes_cluster));
        }
    }

    #[test]
    fn a_uri_sets_address_login_and_database() {
        let mut args = client("-p 1 -u redis://me:s%20t@example.net:7002/4");
        let resolved = args.login.resolve();
        let login = args.login;
        assert_eq!((login.host.as_str(), login.port, resolved.db), ("example.net", 7002, Some(4)));
        assert_eq!((login.user.as_deref(), login.password.as_deref()), (Some("me"), Some("s t")));
        assert!(resolved.warn);
    }

    #[test]
    fn unknown_options_are_refused() {
        for line in [
            "--nosuch",
            "-p",
            "-p x",
            "-p 70000",
            "-u ftp://h",
            "--show-pushes perhaps",
            "--sentinel shop",
            "--tally --stat",
            "--tally --delete-tally",
            "--sentinel shop --stat",
            "--memkeys-samples 0 --stat",
            "--until PONG",
            "--until OK -x SET a",
        ] {
            let args: Vec<OsString> = line.split_whitespace().map(OsString::from).collect();
            assert!(parse(&args).is_err(), "{line}");
        }
    }
}
