use std::fmt::Write;
use std::path::Path;

use core_types::show_bytes;
use solution_0::split_inline;

use super::error::ValueError;
use super::newer_versions::{BUS_PROTECTION, SENTINEL_TLS_OPTION};
use super::{Config, LoadError, Mode, WrongLine, table, values};

/// An input that the driver must read, because this crate does no I/O.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Source<'a> {
    /// The configuration file with this path.
    File(&'a str),
    /// Standard input, to its end.
    Stdin,
}

/// Reads a source, or returns the system's error message. A path with wildcards yields all matching files
/// concatenated, and may match none.
type Read<'r> = &'r mut dyn FnMut(Source<'_>) -> Result<Vec<u8>, String>;

/// The maximum depth of includes. Redis has no limit, and crashes with a stack overflow.
const MAX_DEPTH: usize = 16;

/// The maximum total number of includes. Even without a loop, each level can multiply their number.
const MAX_INCLUDES: usize = 10_000;

/// Parsing stops after this many invalid lines, because the file is probably not a configuration.
const MAX_WRONG_LINES: usize = 20;

impl Config {
    /// Reads a command line: `[file.conf] [--directive value …] [-]`, without the program's name.
    ///
    /// `read` is called for the file, for each `include` in it, and for standard input if the first or last
    /// argument is `-`. Later sources override earlier ones: file, standard input, flags.
    ///
    /// A flag takes all arguments up to the next one that starts with `--`, but the first argument after a
    /// flag is always its value. `"--port 7000"` also works as one argument. This matches Redis 7.0,
    /// including its exceptions for `--save` and `--sentinel` without a value.
    ///
    /// `--sentinel` selects Sentinel mode. With values, it is also a `sentinel …` line.
    pub fn from_args<A: AsRef<str>>(args: &[A], read: Read<'_>) -> Result<Config, LoadError> {
        Ok(Config::default().load(args, read)?.0)
    }

    /// Like [`from_args`](Config::from_args), for a real server. It has Redis's save points, and with a
    /// configuration file also Redis's `bind`, so that other machines can connect.
    pub fn for_server<A: AsRef<str>>(args: &[A], read: Read<'_>) -> Result<Config, LoadError> {
        Config::default().load_for_server(args, read)
    }

    /// Like [`for_server`](Config::for_server), for a program that is a sentinel even without `--sentinel`,
    /// as `redis-sentinel` is.
    pub fn for_sentinel_server<A: AsRef<str>>(args: &[A], read: Read<'_>) -> Result<Config, LoadError> {
        Config::for_sentinel().load_for_server(args, read)
    }

    fn load_for_server<A: AsRef<str>>(self, args: &[A], read: Read<'_>) -> Result<Config, LoadError> {
        let (mut config, given) = self.load(args, read)?;
        config.defaults_of_redis = true;
        let defaults = config.defaults();
        if !given.contains(&"save") {
            config.save = defaults.save;
        }
        if !given.contains(&"bind") && !config.file.is_empty() {
            config.bind = defaults.bind;
        }
        Ok(config)
    }

    /// The default configuration for this process.
    pub(super) fn defaults(&self) -> Config {
        let (defaults, save) = match self.mode() {
            Mode::Sentinel => (Config::for_sentinel(), Vec::new()),
            Mode::Standalone | Mode::Cluster => {
                (Config::default(), vec![(3600, 1), (300, 100), (60, 10_000)])
            }
        };
        match self.defaults_of_redis {
            true => Config { bind: vec!["*".into(), "-::*".into()], save, ..defaults },
            false => defaults,
        }
    }

    /// Applies a command line to these defaults. Also returns the names of the directives that were given.
    fn load<A: AsRef<str>>(
        self,
        args: &[A],
        read: Read<'_>,
    ) -> Result<(Config, Vec<&'static str>), LoadError> {
        let args: Vec<&str> = args.iter().map(AsRef::as_ref).collect();
        let (file, rest) = match args.split_first() {
            Some((&first, rest)) if !first.starts_with('-') => (Some(first), rest),
            _ => (None, &args[..]),
        };
        let sentinel = rest.iter().any(|argument| argument.eq_ignore_ascii_case("--sentinel"));
        let (flags, stdin) = match rest {
            [flags @ .., "-"] => (flags, true),
            ["-", flags @ ..] if file.is_none() => (flags, true),
            flags => (flags, false),
        };
        let mut text = Vec::new();
        if let Some(path) = file {
            text = read_file(read, path)?;
        }
        if stdin {
            let more = read(Source::Stdin).map_err(|why| LoadError::File { path: "-".into(), why })?;
            text.push(b'\n');
            text.extend_from_slice(strip_bom(&more));
        }
        if !flags.is_empty() {
            text.push(b'\n');
            text.extend_from_slice(flags_as_lines(flags).as_bytes());
        }
        let config = if sentinel { Config::for_sentinel() } else { self };
        let (mut config, given) = Loader::new(config, read).load(&text)?;
        config.file = file.unwrap_or_default().to_owned();
        let is_flag =
            flags_as_lines(flags).lines().any(|line| line.to_ascii_lowercase().starts_with("requirepass "));
        config.requirepass_flag = is_flag.then(|| config.requirepass.clone().unwrap_or_default());
        Ok((config, given))
    }

    /// A sentinel's defaults: its own port, and no protected mode, because other sentinels must reach it
    /// (`initSentinelConfig` in Redis's `sentinel.c`).
    pub fn for_sentinel() -> Config {
        Config { port: 26379, protected_mode: false, sentinel: Some(Vec::new()), ..Config::default() }
    }

    /// Parses a configuration from text, without flags. `include` always fails.
    pub fn from_text(text: &str) -> Result<Config, LoadError> {
        let mut nothing = |_: Source<'_>| Err("No such file or directory".into());
        Ok(Loader::new(Config::default(), &mut nothing).load(text.as_bytes())?.0)
    }
}

/// The state of a configuration that is being parsed.
struct Loader<'r> {
    config: Config,
    /// A scratch configuration for validating the directives that do not apply in this mode.
    unused: Config,
    read: Read<'r>,
    /// The directives that were given.
    given: Vec<&'static str>,
    wrong: Vec<WrongLine>,
    /// How many `include` lines were followed.
    includes: usize,
    /// Lines that can only be validated at the end: the `sentinel` lines, and the last line of two directives
    /// that a cluster node restricts.
    sentinel: Vec<WrongLine>,
    replicaof: Option<WrongLine>,
    bus_protection: Option<WrongLine>,
}

impl<'r> Loader<'r> {
    fn new(config: Config, read: Read<'r>) -> Loader<'r> {
        Loader {
            config,
            unused: Config::default(),
            read,
            given: Vec::new(),
            wrong: Vec::new(),
            includes: 0,
            sentinel: Vec::new(),
            replicaof: None,
            bus_protection: None,
        }
    }

    fn load(mut self, text: &[u8]) -> Result<(Config, Vec<&'static str>), LoadError> {
        self.take_text(text, "", 0)?;
        let defaults = Config::default();
        let changed =
            |directive: &&table::Directive| directive.show(&self.unused) != directive.show(&defaults);
        self.config.unused = table::all().filter(changed).map(|directive| directive.name).collect();
        self.config.included.sort_unstable();
        self.config.included.dedup();
        self.check_all();
        self.take_users()?;
        if !self.wrong.is_empty() {
            return Err(LoadError::Lines(self.wrong));
        }
        self.config.check_users().map_err(|error| LoadError::Users(error.to_string()))?;
        Ok((self.config, self.given))
    }

    fn take_text(&mut self, text: &[u8], file: &str, depth: usize) -> Result<(), LoadError> {
        for (index, line) in strip_bom(text).split(|byte| *byte == b'\n').enumerate() {
            // Redis treats a line as a C string that ends at NUL. Some editors and crashes leave trailing
            // NULs.
            let line = line.split(|byte| *byte == 0).next().unwrap_or_default().trim_ascii();
            // A comment may be in any encoding.
            if line.is_empty() || line[0] == b'#' {
                continue;
            }
            let text = String::from_utf8_lossy(line).into_owned();
            let location = WrongLine { file: file.to_owned(), number: index + 1, text, why: String::new() };
            if let Err(why) = self.take_line(line, &location, depth)? {
                if line.iter().any(|byte| byte.is_ascii_control() && !byte.is_ascii_whitespace()) {
                    return Err(
                        self.stop_at(&location, "This is binary data, not a configuration file".into())
                    );
                }
                if self.wrong.len() + 1 == MAX_WRONG_LINES {
                    return Err(
                        self.stop_at(&location, format!("{why}. Too many errors: the rest was not read"))
                    );
                }
                self.wrong.push(WrongLine { why: why.to_string(), ..location });
            }
        }
        Ok(())
    }

    /// Stops parsing at this line. The error includes the earlier invalid lines.
    fn stop_at(&mut self, line: &WrongLine, why: String) -> LoadError {
        self.wrong.push(WrongLine { why, ..line.clone() });
        LoadError::Lines(std::mem::take(&mut self.wrong))
    }

    /// The outer error stops parsing. The inner error concerns only this line.
    fn take_line(
        &mut self,
        line: &[u8],
        location: &WrongLine,
        depth: usize,
    ) -> Result<Result<(), ValueError>, LoadError> {
        let Ok(words) = split_inline(line) else {
            return Ok(Err("Unbalanced quotes in configuration line".into()));
        };
        let words = words.as_args();
        let is_role = words.is(0, "role");
        if (is_role || words.is(0, "user")) && words.len() > 1 {
            // User names, patterns and passwords need not be UTF-8, as in `ACL SETUSER`.
            let rules = words.iter().skip(2).map(<[u8]>::to_vec).collect();
            let added = if is_role {
                self.config.add_role(&words[1], rules)
            } else {
                self.config.add_user(&words[1], rules, depth > 0)
            };
            return Ok(added.map_err(ValueError::User));
        }
        let words: Result<Vec<&str>, _> = words.iter().map(std::str::from_utf8).collect();
        let Ok(words) = words else { return Ok(Err("argument must be UTF-8 text".into())) };
        let [name, values @ ..] = &words[..] else { return Ok(Ok(())) };
        let name = name.to_ascii_lowercase();
        match (&*name, values) {
            ("include", [path]) if depth == MAX_DEPTH => {
                Err(self.stop_at(location, format!("Files include each other without end: '{path}'")))
            }
            ("include", [_]) if self.includes == MAX_INCLUDES => {
                Err(self.stop_at(location, format!("More than {MAX_INCLUDES} files are included")))
            }
            ("include", [path]) => {
                self.includes += 1;
                let path = join(&self.config.dir, path);
                let text = read_file(self.read, &path)?;
                let before = self.given.len();
                self.take_text(&text, &path, depth + 1)?;
                if depth == 0 {
                    self.config.included.extend(&self.given[before..]);
                }
                Ok(Ok(()))
            }
            // This is the line of a plain `--sentinel`, which has already selected the mode.
            ("sentinel", []) => Ok(Ok(())),
            ("sentinel", [option, value])
                if self.config.mode() == Mode::Sentinel
                    && option.eq_ignore_ascii_case(SENTINEL_TLS_OPTION) =>
            {
                Ok(values::yes_or_no(value).map(drop))
            }
            ("sentinel", values) => {
                let Some(lines) = &mut self.config.sentinel else {
                    return Ok(Err("sentinel directive while not in sentinel mode".into()));
                };
                lines.push(values.iter().map(|word| (*word).to_owned()).collect());
                self.sentinel.push(location.clone());
                Ok(Ok(()))
            }
            _ => {
                match &*name {
                    "replicaof" | "slaveof" => self.replicaof = Some(location.clone()),
                    BUS_PROTECTION => self.bus_protection = Some(location.clone()),
                    _ => {}
                }
                Ok(self.take_directive(&name, values))
            }
        }
    }

    fn take_directive(&mut self, name: &str, values: &[&str]) -> Result<(), ValueError> {
        let Some(directive) = table::find(name) else { return self.config.take_other(name, values) };
        self.given.push(directive.name);
        // A single argument may contain all the words.
        let split = match values {
            [one] if directive.takes_words() && !one.is_empty() => Some(split_inline(one.as_bytes())),
            _ => None,
        };
        let split = split.transpose().map_err(|_| "Unbalanced quotes in configuration line")?;
        let split = split.as_ref().map(|words| words.as_args().iter().map(std::str::from_utf8).collect());
        let split: Option<Result<Vec<&str>, _>> = split;
        let split = split.transpose().map_err(|_| "argument must be UTF-8 text")?;
        let values = split.as_deref().unwrap_or(values);
        let config = if self.config.mode().has(directive) { &mut self.config } else { &mut self.unused };
        match directive.name {
            // Unlike `CONFIG SET`, each `save` line adds save points. Without values it does nothing.
            "save" if values.is_empty() => {}
            "save" if values == [""] => config.save.clear(),
            "save" => config.save.extend(values::save_points(values)?),
            // Redis changes directory immediately, so later paths are relative to the new `dir`.
            "dir" => {
                let so_far = config.dir.clone();
                directive.set(config, values)?;
                config.dir = join(&so_far, &config.dir);
            }
            _ => directive.set(config, values)?,
        }
        Ok(())
    }

    /// Runs the checks that need all lines.
    fn check_all(&mut self) {
        if let Some(lines) = &self.config.sentinel
            && let Err((index, why)) = crate::sentinel::Sentinel::check(lines)
            && let Some(line) = self.sentinel.get(index)
        {
            self.wrong.push(WrongLine { why: why.into(), ..line.clone() });
        }
        // In a cluster, `nodes.conf` determines the master.
        if self.config.cluster_enabled
            && self.config.replicaof.is_some()
            && let Some(line) = self.replicaof.take()
        {
            self.wrong
                .push(WrongLine { why: "replicaof directive not allowed in cluster mode".into(), ..line });
        }
        // The operator asks for an authenticated cluster bus, which needs TLS.
        if self.config.cluster_enabled
            && self.config.ignored.get(BUS_PROTECTION).is_some_and(|value| value == "yes")
            && let Some(line) = self.bus_protection.take()
        {
            self.wrong.push(WrongLine { why: ValueError::newer(BUS_PROTECTION, "yes").to_string(), ..line });
        }
    }
}

impl Loader<'_> {
    /// Reads the ACL file, if there is one.
    fn take_users(&mut self) -> Result<(), LoadError> {
        let Config { aclfile, dir, users, roles, acl_file, acl_opens_channels, .. } = &mut self.config;
        if aclfile.is_empty() {
            return Ok(());
        }
        if !users.is_empty() || !roles.is_empty() {
            let why =
                "define users either in the file of users or in the configuration file, but not in both";
            return Err(LoadError::Users(why.into()));
        }
        let path = join(dir, aclfile);
        let text = (self.read)(Source::File(&path));
        let text = text
            .map_err(|why| LoadError::Users(format!("Error loading ACLs, opening file '{path}': {why}")))?;
        crate::acl::read_users(&path, &text, *acl_opens_channels)
            .map_err(|error| LoadError::Users(error.to_string()))?;
        *acl_file = Some(text);
        Ok(())
    }
}

impl Config {
    /// Appends the full path of a file to a log line about it. A relative name alone does not tell an
    /// operator which folder to repair. The path comes last, because tools match the start of Redis's lines.
    pub(crate) fn with_path(&self, name: &str, line: impl AsRef<str>) -> String {
        format!("{} (file {})", line.as_ref(), join(&self.dir, name))
    }
}

fn join(dir: &str, path: &str) -> String {
    Path::new(dir).join(path).to_string_lossy().into_owned()
}

/// Strips the UTF-8 byte order mark that some editors add.
fn strip_bom(text: &[u8]) -> &[u8] {
    text.strip_prefix(b"\xef\xbb\xbf").unwrap_or(text)
}

fn read_file(read: Read<'_>, path: &str) -> Result<Vec<u8>, LoadError> {
    let wrong = |why: String| LoadError::File { path: path.to_owned(), why };
    let text = read(Source::File(path)).map_err(wrong)?;
    if text.starts_with(b"\xff\xfe") || text.starts_with(b"\xfe\xff") {
        return Err(wrong("it is saved as UTF-16; save it as UTF-8".into()));
    }
    Ok(text)
}

/// Converts flags to configuration lines as Redis does, with each value quoted.
fn flags_as_lines(flags: &[&str]) -> String {
    let mut text = String::new();
    // True directly after a flag that has no value yet.
    let mut needs_value = false;
    for (index, argument) in flags.iter().enumerate() {
        let Some(flag) = argument.strip_prefix("--").filter(|_| !needs_value) else {
            let _ = write!(text, " \"{}\"", show_bytes(argument.as_bytes()));
            needs_value = false;
            continue;
        };
        if index > 0 {
            text.push('\n');
        }
        text.push_str(flag);
        needs_value = !flag.trim().contains(' ');
        let next_is_flag = flags.get(index + 1).is_none_or(|next| next.starts_with("--"));
        if flag.trim().eq_ignore_ascii_case("save") && next_is_flag {
            text.push_str(" \"\"");
            needs_value = false;
        }
        if flag.eq_ignore_ascii_case("sentinel") && next_is_flag {
            needs_value = false;
        }
    }
    text
}
