//! The server's CPU time for many blocked clients: blocking them, serving another client meanwhile, and
//! waking them. Each client needs a file descriptor.

use anyhow::{Context, Result, anyhow};
use clap::Args;
use system::{Client, Kind, Server, wait, words};

use crate::measure::{KINDS, cpu_time_nanos, in_turn, median};
use crate::report;

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Blocked clients. Another client sends as many requests meanwhile, one at a time.
    #[arg(long, default_value_t = 10_000)]
    clients: usize,
    /// Rounds. The medians are shown.
    #[arg(long, default_value_t = 3)]
    rounds: usize,
}

#[derive(Clone, Copy)]
enum Wake {
    /// Woken by this command, sent once for each client.
    Command(&'static str),
    /// Woken when a second replica connects.
    Replica,
    /// Woken by the clients' own timeouts.
    Timeout,
}

/// The blocking command, and what wakes its clients. `#` stands for the number of the client or request.
const CASES: [(&str, Wake); 8] = [
    ("BLPOP key:# 0", Wake::Command("RPUSH key:# x")),
    ("BLPOP key:# 600", Wake::Command("RPUSH key:# x")),
    ("BLPOP queue 0", Wake::Command("RPUSH queue x")),
    ("BZPOPMIN queue 600", Wake::Command("ZADD queue 1 x")),
    ("BLMOVE queue done LEFT LEFT 0", Wake::Command("RPUSH queue x")),
    ("BLPOP queue 1.#", Wake::Timeout),
    ("WAIT 2 0", Wake::Replica),
    ("WAIT 2 600000", Wake::Replica),
];

pub(crate) fn run(options: &Options) -> Result<String> {
    supervisor::open_files::raise_limit_to(options.clients as u64 + 100);
    let mut rows = Vec::new();
    for (block, wake) in CASES {
        let found = in_turn(options.rounds, KINDS, |kind| {
            eprint!("{block} on {kind:?}: ");
            measure(kind, block, wake, options.clients).inspect(|millis| eprintln!("{millis:.0} ms"))
        })?;
        rows.push((block, found.map(|runs| median(&runs, |millis| *millis))));
    }
    let Options { clients, rounds } = options;
    let title = format!("ms of CPU time for {clients} blocked clients, medians of {rounds} rounds");
    Ok(format!("{title}\n\n{}\nRatios below 1.00 are in favour of ha-server.", report::pairs(&rows, 0)))
}

/// Milliseconds of the server's CPU time, from the first blocking command to the last reply.
fn measure(kind: Kind, block: &str, wake: Wake, count: usize) -> Result<f64> {
    let server = Server::start(kind, &["--maxclients", &(count + 100).to_string()]);
    let replica = || Server::start_replica(kind, &server, &[]);
    let mut replicas = Vec::from_iter(matches!(wake, Wake::Replica).then(replica));
    let mut other = server.client();
    let connect = |_| {
        let mut client = Client::connect(server.port())?;
        client.try_call(&["PING"]).map(|_| client)
    };
    let clients: std::io::Result<Vec<Client>> = (0..count).map(connect).collect();
    let mut clients = clients.map_err(|error| anyhow!("{count} clients: {error}; see `ulimit -n`"))?;
    let numbered = |command: &str, number: usize| command.replace('#', &number.to_string());
    let cpu = || cpu_time_nanos(server.pid()).context("this system does not report CPU time");

    let before = cpu()?;
    for (number, client) in clients.iter_mut().enumerate() {
        client.send_command(&words(&numbered(block, number)))?;
    }
    if !matches!(wake, Wake::Timeout) {
        wait::until("all clients are blocked", || other.number("blocked_clients") == count as u64);
    }
    let mut repeat = |commands: &[&str]| {
        for (number, command) in (0..count).zip(commands.iter().cycle()) {
            other.run(&numbered(command, number));
        }
    };
    match wake {
        Wake::Replica => repeat(&["SET other #", "WAIT 1 0"]),
        Wake::Command(_) | Wake::Timeout => repeat(&["SET other #"]),
    }
    match wake {
        Wake::Command(command) => repeat(&[command]),
        Wake::Replica => replicas.push(replica()),
        Wake::Timeout => {}
    }
    for client in &mut clients {
        client.next_reply().with_context(|| block.to_owned())?;
    }
    Ok((cpu()? - before) as f64 / 1e6)
}
