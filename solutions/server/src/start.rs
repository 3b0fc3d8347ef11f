//! Startup and shutdown of `ha-server`.

use std::hash::{BuildHasher, Hasher, RandomState};
use std::process::ExitCode;
use std::rc::Rc;
use std::time::Duration;

use core_types::LogLevel;
use node::Node;
use node::config::{Config, LoadError, Mode, NAME, VERSION};
use tokio::task::{LocalSet, spawn_local};

use crate::bind::Opened;
use crate::cluster_lock::ClusterLock;
use crate::disk::Disk;
use crate::driver::Driver;
use crate::listeners::Listeners;
use crate::log::Log;
use crate::meters::ProcessMeters;
use crate::process_settings::Process;
use crate::signals::Signals;
use crate::{allocator, bind, clock, daemon, files, limits, reason, title, unwritten};

/// If this variable is set, the process exits at the end of standard input.
pub(crate) const EXIT_WITH_PARENT: &str = "HA_EXIT_WITH_PARENT";

/// Runs `ha-server`. `args` excludes the program name.
pub fn main(args: &[String]) -> ExitCode {
    allocator::no_huge_pages();
    match args {
        [flag] if flag == "-v" || flag == "--version" => {
            println!("{NAME} v={VERSION} bits={}", usize::BITS);
            return ExitCode::SUCCESS;
        }
        [flag] if flag == "-h" || flag == "--help" => {
            println!("{USAGE}");
            return ExitCode::SUCCESS;
        }
        #[cfg(unix)]
        [flag] if flag == "--stop" => return crate::stop::main(),
        #[cfg(not(unix))]
        [flag] if flag == "--stop" => {
            eprintln!("`--stop` works on macOS and Linux. On this system, stop each server with Ctrl-C.");
            return ExitCode::FAILURE;
        }
        _ => {}
    }
    title::set_for_server(args);
    let mut config = match files::load_config(args) {
        Ok(config) => config,
        Err(error @ LoadError::Lines(_)) => {
            eprintln!("{error}");
            return ExitCode::FAILURE;
        }
        Err(error @ (LoadError::File { .. } | LoadError::Users(_))) => {
            let log = Log::at_startup("");
            log.line('C', LogLevel::Warning, &error.to_string());
            log.explain_failed_start(&format!("{NAME} could not start"));
            return ExitCode::FAILURE;
        }
    };
    let usable = files::enter_dir(&mut config)
        .and_then(|()| files::check_log(&config))
        .and_then(|()| files::check_programs(&config));
    if let Err(why) = usable {
        eprintln!("\n*** FATAL CONFIG FILE ERROR ({NAME} {VERSION}) ***\n{why:#}");
        return ExitCode::FAILURE;
    }
    let (log, port) = (Log::at_startup(&config.logfile), config.port);
    let code = run(config, args, &log);
    if code != ExitCode::SUCCESS {
        log.explain_failed_start(&format!("{NAME} could not start on port {port}"));
    }
    code
}

/// Starts the server, and serves until it exits.
fn run(mut config: Config, args: &[String], log: &Log) -> ExitCode {
    let is_replica = config.mode() == Mode::Standalone && config.replicaof.is_some();
    let mark = if is_replica { 'S' } else { config.mode().log_mark() };
    let mode = config.mode().word();
    if config.mode() == Mode::Sentinel
        && let Err(why) = files::check_sentinel_file(&config.file)
    {
        log.line(mark, LogLevel::Warning, &format!("{why:#}. Exiting..."));
        return ExitCode::FAILURE;
    }
    let in_background = match daemon::daemonize(&config) {
        Ok(in_background) => in_background,
        Err(error) => {
            eprintln!("Cannot daemonize: {}", reason(&error));
            return ExitCode::FAILURE;
        }
    };
    if in_background && config.pidfile.is_empty() {
        // `CONFIG_DEFAULT_PID_FILE` in Redis's `server.h`.
        config.pidfile = "/var/run/redis.pid".into();
    }
    announce(&config, log, args.is_empty());
    log.forget_warnings();
    match limits::allowed_clients(config.maxclients, 0, log, 'M') {
        Some(allowed) => config.maxclients = allowed,
        None => return ExitCode::FAILURE,
    }
    log.forget_warnings();
    let Some(opened) = bind::open_all(&config, log) else { return ExitCode::FAILURE };
    let lock = config.cluster_enabled.then(|| ClusterLock::acquire(&config.cluster_config_file));
    let lock = match lock.transpose() {
        Ok(lock) => lock,
        Err(why) => {
            log.line(mark, LogLevel::Warning, &format!("{why:#}"));
            return ExitCode::FAILURE;
        }
    };
    if config.always_show_logo {
        let pid = std::process::id();
        log.text(&format!("\n  {NAME} {VERSION}, {mode}\n  Port: {}\n  PID: {pid}\n\n", config.port));
    } else {
        log.line(mark, LogLevel::Notice, &format!("Running mode={mode}, port={}.", config.port));
    }
    // As in Redis, the server also runs without its PID file.
    let pid_file = files::write_pid_file(&config).unwrap_or_else(|why| {
        log.line(mark, LogLevel::Warning, &why.to_string());
        log.forget_warnings();
        None
    });
    let files = [pid_file, files::socket_path(&config)];
    let remove_files = move || files.iter().flatten().for_each(|path| drop(std::fs::remove_file(path)));
    unwritten::end_process_on_panic(remove_files.clone());
    // If the configuration came from standard input, that input is already at EOF.
    let from_stdin =
        args.first().is_some_and(|first| first == "-") || args.last().is_some_and(|last| last == "-");
    let watch_stdin = ends_with_parent() && !from_stdin && !in_background;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let code = match runtime {
        Ok(runtime) => {
            LocalSet::new().block_on(&runtime, serve(config, opened, lock, log.clone(), watch_stdin))
        }
        Err(error) => {
            log.line(mark, LogLevel::Warning, &format!("Cannot start: {error}"));
            1
        }
    };
    remove_files();
    ExitCode::from(u8::try_from(code).unwrap_or(1))
}

fn announce(config: &Config, log: &Log, without_arguments: bool) {
    let pid = std::process::id();
    let lines = [
        format!("oO0OoO0OoO0Oo {NAME} is starting oO0OoO0OoO0Oo"),
        format!("{NAME} version={VERSION}, bits={}, pid={pid}, just started", usize::BITS),
        match without_arguments {
            true => format!(
                "Warning: no config file specified, using the default config. In order to specify a config file use {NAME} /path/to/redis.conf"
            ),
            false => "Configuration loaded".to_owned(),
        },
    ];
    for line in lines.into_iter().chain(config.notes()) {
        log.line('C', LogLevel::Warning, &line);
    }
}

/// Serves until the node asks to exit, and returns the exit code.
async fn serve(
    config: Config,
    opened: Opened,
    lock: Option<ClusterLock>,
    log: Log,
    watch_stdin: bool,
) -> i32 {
    let signals = Signals::new();
    let listeners = Rc::<Listeners>::default();
    if let Err(error) = listeners.open(opened) {
        log.line(config.mode().log_mark(), LogLevel::Warning, &format!("Cannot listen: {error}"));
        return 1;
    }
    let seed = RandomState::new().build_hasher().finish();
    let mut node = Node::with_files(config, seed, clock::now());
    node.set_aof_files(files::names_in(&node.config().appenddirname));
    node.defer_files();
    node.defer_feeding();
    node.set_process_id(std::process::id());
    node.set_meters(Box::new(ProcessMeters::new()));
    node.set_host(Box::new(Process { listeners: Rc::clone(&listeners), log: log.clone(), oom_score: None }));
    let (disk, answers) = Disk::start(lock);
    let driver = Driver::new(node, log.clone(), disk, listeners);
    driver.settle();
    spawn_local(answers.deliver(Rc::clone(&driver)));
    spawn_local(Rc::clone(&driver).flush_files());
    spawn_local(stop_on_signal(Rc::clone(&driver), signals));
    driver.wait_for_load().await;
    spawn_local(Rc::clone(&driver).accept_all());
    spawn_local(Rc::clone(&driver).write_all());
    spawn_local(Rc::clone(&driver).run_timer());
    spawn_local(notify_when_ready(Rc::clone(&driver), log));
    if watch_stdin {
        spawn_local(stop_with_parent(Rc::clone(&driver)));
    }
    loop {
        if let Some(code) = driver.exit_code() {
            daemon::notify_supervisor(driver.node.borrow().config(), "STOPPING=1\n");
            // Finish the queued disk writes first. A forced exit waits for only a second.
            let timeout = if code == 0 { Duration::MAX } else { Duration::from_secs(1) };
            let _ = tokio::time::timeout(timeout, driver.disk.finish()).await;
            return code;
        }
        driver.exited.notified().await;
    }
}

async fn stop_on_signal(driver: Rc<Driver>, mut signals: Signals) {
    loop {
        let name = signals.next().await;
        driver.event(|node, now| node.terminate(now, name));
    }
}

/// Ends the startup once the data is loaded. Also notifies systemd, which then starts dependent services.
async fn notify_when_ready(driver: Rc<Driver>, log: Log) {
    while driver.node.borrow().is_loading() {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    if driver.exit_code().is_none() {
        log.end_startup();
    }
    daemon::notify_supervisor(driver.node.borrow().config(), "STATUS=Ready to accept connections\nREADY=1\n");
}

/// True if the process should exit when its parent closes standard input.
pub(crate) fn ends_with_parent() -> bool {
    std::env::var(EXIT_WITH_PARENT).is_ok_and(|value| value == "1")
}

async fn stop_with_parent(driver: Rc<Driver>) {
    end_of_input().await;
    loop {
        if !driver.node.borrow().is_leaving() {
            driver.event(|node, now| node.terminate(now, "the end of standard input,"));
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Waits for the end of standard input, which means that the parent has exited.
pub(crate) async fn end_of_input() {
    let (ended, end) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        let _ = std::io::copy(&mut std::io::stdin().lock(), &mut std::io::sink());
        let _ = ended.send(());
    });
    let _ = end.await;
}

const USAGE: &str = "\
Usage: ha-server [/path/to/redis.conf] [options] [-]
       ha-server - (read config from stdin)
       ha-server -v or --version
       ha-server -h or --help
       ha-server --stop (stop the servers that are jobs of this shell)

Examples:
       ha-server (run the server with default conf)
       echo 'maxclients 128' | ha-server -
       ha-server /etc/redis/6379.conf
       ha-server --port 7777
       ha-server --port 7777 --replicaof 127.0.0.1 8888
       ha-server /etc/myredis.conf --loglevel verbose -

Sentinel mode:
       ha-server /etc/sentinel.conf --sentinel
       ha-server /etc/sentinel.conf --sentinel monitor shop 127.0.0.1 6379 2

Environment:
       HA_EXIT_WITH_PARENT=1   exit when standard input is closed";
