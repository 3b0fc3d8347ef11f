//! The program among its peers, and the steps that the stages share.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use kit::Frame;

use super::audit::{Audit, Checks, require};
use super::model::{CHANNEL, ID, IP, Name, Peer, World, answer, is_sentinel};
use super::session::{lock, publish, serve};
use crate::{Conn, Listener, Process, Result, Run};

const PERIOD: Duration = Duration::from_millis(50);
/// A timer that does not expire during a stage.
pub(super) const NEVER: Duration = Duration::from_secs(3600);

#[derive(Clone, Copy)]
pub(super) struct Options {
    pub quorum: usize,
    pub down_after: Duration,
    pub failover_timeout: Duration,
    pub checks: Checks,
}

pub(super) const DEFAULTS: Options = Options {
    quorum: 2,
    down_after: Duration::from_millis(300),
    failover_timeout: Duration::from_millis(500),
    checks: Checks::Hello,
};

pub(super) struct Group {
    run: Run,
    args: Vec<String>,
    /// The running program, and a client's connection to it.
    program: Option<(Process, Conn)>,
    world: Arc<Mutex<World>>,
    listeners: BTreeMap<Name, Listener>,
}

impl Group {
    /// Starts a master, these further peers, and the program with a new state file.
    pub(super) fn start(run: &Run, names: &[Name], options: Options) -> Result<Group> {
        let Options { quorum, down_after, failover_timeout, checks } = options;
        let (port, master_port) = (run.free_port()?, run.free_port()?);
        let audit = Audit { checks, port, quorum, failover_timeout, ..Audit::default() };
        let world = Arc::new(Mutex::new(World { audit, ..World::default() }));
        let args = format!(
            "--port {port} --master {IP}:{master_port} --quorum {quorum} --period {} --down-after {} \
             --failover-timeout {} --name shop --id {ID} --state",
            PERIOD.as_millis(),
            down_after.as_millis(),
            failover_timeout.as_millis(),
        );
        let mut args = Vec::from_iter(args.split(' ').map(String::from));
        args.push(run.directory().join(format!("{port}.state")).display().to_string());
        let mut group = Group { run: run.clone(), args, program: None, world, listeners: BTreeMap::new() };
        group.listen("master", Peer { port: master_port, ..Peer::default() })?;
        names.iter().try_for_each(|name| group.add(name, "master"))?;
        if checks > Checks::None {
            hide_routine(run);
        }
        group.restart()?;
        Ok(group)
    }

    /// Starts a sentinel, or a replica of `master`.
    pub(super) fn add(&mut self, name: Name, master: Name) -> Result {
        let master_port = (!is_sentinel(name)).then(|| self.port(master));
        let port = self.run.free_port()?;
        self.listen(name, Peer { port, master_port, priority: 100, offset: 100, ..Peer::default() })
    }

    pub(super) fn listen(&mut self, name: Name, peer: Peer) -> Result {
        let (run, world, port) = (self.run.clone(), Arc::clone(&self.world), peer.port);
        let listener = self.run.listen(name, port, move |conn| {
            if let Err(detail) = serve(&world, name, conn) {
                run.fail(detail);
            }
        })?;
        self.listeners.insert(name, listener);
        self.world().peers.insert(name, peer);
        self.run.note(&format!("{name} starts on port {port}"));
        Ok(())
    }

    pub(super) fn restart(&mut self) -> Result {
        if self.program.take().is_some() {
            self.run.note("your program is killed");
        }
        let process = self.run.start(&Vec::from_iter(self.args.iter().map(String::as_str)))?;
        self.program = Some((process, self.connect("client")?));
        Ok(())
    }

    pub(super) fn kill(&mut self, name: Name) {
        self.run.note(&format!("{name} is killed"));
        self.listeners.remove(name);
        self.world().is_master_dead |= name == "master";
    }

    /// Kills the master, and lets all other sentinels agree that it is down.
    pub(super) fn fail_master(&mut self) {
        self.kill("master");
        let mut world = self.world();
        world.audit.agreed_at = Some(Instant::now());
        world.peers.values_mut().for_each(|peer| peer.sees_master_down = true);
    }

    pub(super) fn world(&self) -> MutexGuard<'_, World> {
        lock(&self.world)
    }

    pub(super) fn port(&self, name: Name) -> u16 {
        self.world()[name].port
    }

    pub(super) fn wait(&self, otherwise: &str, holds: impl Fn(&World) -> bool) -> Result {
        self.run.wait_until(otherwise, || holds(&self.world()))
    }

    /// Waits until each of these peers has received a command `count` more times.
    pub(super) fn rounds(&self, names: &[Name], command: &str, count: usize, otherwise: &str) -> Result {
        let goals =
            Vec::from_iter(names.iter().map(|name| (*name, self.world()[*name].count(command) + count)));
        self.wait(otherwise, |world| goals.iter().all(|&(name, goal)| world[name].count(command) >= goal))
    }

    pub(super) fn hello(&self, sender: Name, epoch: i64, master: Name, config_epoch: i64) -> String {
        let world = self.world();
        let (sender, master) = (&world[sender], &world[master]);
        format!("{IP},{},{},{epoch},shop,{IP},{},{config_epoch}", sender.port, sender.id(), master.port)
    }

    /// Publishes hellos on a node in every period, until they have had their effect.
    pub(super) fn publish_until(
        &self,
        node: Name,
        hellos: &[String],
        otherwise: &str,
        holds: impl Fn(&World) -> bool,
    ) -> Result {
        let mut next = Instant::now();
        self.run.wait_until(otherwise, || {
            if Instant::now() >= next {
                hellos.iter().for_each(|hello| publish(&self.world, node, hello));
                next = Instant::now() + PERIOD;
            }
            holds(&self.world())
        })
    }

    /// Sends a hello to the program's own port.
    pub(super) fn send_hello(&self, hello: &str) -> Result {
        let reply = self.call(&["PUBLISH", CHANNEL, hello])?;
        require(
            reply == Frame::Integer(1),
            "Your program does not reply :1 to a hello that is sent to its port.",
        )
    }

    /// Waits until the program knows every peer, and the other sentinels' current epoch.
    pub(super) fn meet(&self, epoch: i64) -> Result {
        let sentinels = self.listeners.keys().filter(|name| is_sentinel(name));
        let hellos = Vec::from_iter(sentinels.map(|name| self.hello(name, epoch, "master", 0)));
        self.publish_until(
            "master",
            &hellos,
            "Your hello does not reach every node and sentinel.",
            |world| world.peers.values().all(|peer| peer.count("PUBLISH") > 0),
        )?;
        self.wait_for_epoch(epoch)
    }

    pub(super) fn wait_for_epoch(&self, epoch: i64) -> Result {
        self.wait(
            "Your hello does not adopt the greater current epoch of another sentinel's hello.",
            |world| world.audit.announced_epoch >= epoch,
        )
    }

    /// Returns the epoch of the program's first attempt.
    pub(super) fn wait_for_candidacy(&self) -> Result<i64> {
        let otherwise = "A quorum considers the master down, but your program does not ask for votes.";
        self.run.wait_for(otherwise, || Ok(self.world().audit.attempts.keys().next().copied()))
    }

    pub(super) fn connect(&self, name: &str) -> Result<Conn> {
        let port = self.world().audit.port;
        self.run.connect(name, port)
    }

    pub(super) fn call(&self, command: &[&str]) -> Result<Frame> {
        self.program.as_ref().expect("the program has been started").1.call(command)
    }

    /// Whether the program tells clients that the master has this port.
    pub(super) fn names_master(&self, port: u16) -> Result<bool> {
        let reply = self.call(&["SENTINEL", "get-master-addr-by-name", "shop"])?;
        Ok(reply == Frame::strings(&[IP, &port.to_string()]))
    }

    /// Asks the program about a node. Returns its opinion, and the candidate and epoch of its vote.
    pub(super) fn ask(&self, node: Name, epoch: i64, candidate: &str) -> Result<(bool, String, i64)> {
        let (port, epoch) = (self.port(node).to_string(), epoch.to_string());
        match self.call(&["SENTINEL", "is-master-down-by-addr", IP, &port, &epoch, candidate])?.elements() {
            [Frame::Integer(down @ 0..=1), Frame::Bulk(leader), Frame::Integer(epoch)] => {
                Ok((*down == 1, String::from_utf8_lossy(leader).into(), *epoch))
            }
            _ => Err(format!(
                "Your reply to is-master-down-by-addr is not [integer, bulk string, integer], as in {}.",
                answer(false, "*", 0)
            )),
        }
    }

    pub(super) fn is_down(&self, node: Name) -> Result<bool> {
        Ok(self.ask(node, 0, "*")?.0)
    }

    pub(super) fn wait_for_opinion(&self, node: Name, is_down: bool, otherwise: &str) -> Result {
        self.run.wait_for(otherwise, || Ok((self.is_down(node)? == is_down).then_some(())))
    }
}

/// Records each routine message only once, because a single round of them would fill the verdict.
fn hide_routine(run: &Run) {
    run.note("repeated pings, INFO requests and hellos are not shown");
    let mut seen = BTreeSet::<String>::new();
    run.filter_messages(move |line| {
        let is_routine =
            ["PING", "+PONG", "INFO", CHANNEL, "(receivers)"].iter().any(|word| line.contains(word));
        !is_routine || seen.insert(line.into())
    });
}
