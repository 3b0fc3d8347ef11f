//! The program with its master and one client, and the steps that the stages share.

use std::sync::{Arc, Mutex, MutexGuard};

use kit::Frame;

use super::history::History;
use super::master::{self, Master, Plan};
use crate::{Conn, Listener, Process, Result, Run};

pub(super) struct Scene {
    // The program is dropped first, because in the early stages it need not survive its master.
    _process: Process,
    listener: Option<Listener>,
    run: Run,
    master: Arc<Mutex<Master>>,
    master_port: u16,
    client: Option<Conn>,
    marker: usize,
}

fn listen(run: &Run, port: u16, master: &Arc<Mutex<Master>>) -> Result<Listener> {
    let (shared_run, master) = (run.clone(), Arc::clone(master));
    run.listen("master", port, move |conn| master::serve(&shared_run, &master, conn))
}

impl Scene {
    /// Starts the master and the program, and waits for the handshake.
    pub(super) fn start(run: &Run, period: &str, history: History, plan: Plan) -> Result<Scene> {
        let (port, master_port) = (run.free_port()?, run.free_port()?);
        let mut master = Master::default();
        (master.history, master.plan, master.replica.port) = (history, plan, port);
        let master = Arc::new(Mutex::new(master));
        let listener = Some(listen(run, master_port, &master)?);
        let address = format!("127.0.0.1:{master_port}");
        let _process = run.start(&["--port", &port.to_string(), "--master", &address, "--period", period])?;
        run.wait_until("Your replica does not send PSYNC to the master.", || {
            master::lock(&master).replica.psync_count > 0
        })?;
        Ok(Scene { _process, listener, run: run.clone(), master, master_port, client: None, marker: 0 })
    }

    pub(super) fn master(&self) -> MutexGuard<'_, Master> {
        master::lock(&self.master)
    }

    pub(super) fn connect(&self, name: &str) -> Result<Conn> {
        let port = self.master().replica.port;
        self.run.connect(name, port)
    }

    /// Sends a client's command to the program.
    pub(super) fn call(&mut self, command: &[&str]) -> Result<Frame> {
        match &self.client {
            Some(client) => client.call(command),
            None => self.client.insert(self.connect("client")?).call(command),
        }
    }

    /// Executes commands on the master, and sends them to the program.
    pub(super) fn write(&self, commands: &[&str]) {
        let mut master = self.master();
        master.history.write(commands);
        master.send_stream(&self.run);
    }

    fn value(&self, key: &str) -> Frame {
        self.master().history.keys.get(key).map_or(Frame::Null, Frame::bulk)
    }

    /// Whether the program has the master's value of `key`.
    pub(super) fn agrees_on(&mut self, key: &str) -> Result<bool> {
        Ok(self.call(&["GET", key])? == self.value(key))
    }

    pub(super) fn compare(&mut self, key: &str, otherwise: &str) -> Result {
        if self.agrees_on(key)? {
            return Ok(());
        }
        self.run.note(&format!("on the master, GET {key} returns {}", self.value(key)));
        Err(self.run.fail(otherwise))
    }

    /// Writes `commands`, and waits until the program has applied them, which a further write shows.
    pub(super) fn replicate(&mut self, commands: &[&str], what: &str) -> Result {
        self.marker += 1;
        self.write(&[commands, &[&format!("SET step {}", self.marker)]].concat());
        self.run.clone().wait_for(&format!("Your replica does not apply the stream after {what}."), || {
            if self.master().replica.has_closed_link {
                return Err(self.run.fail(format!("Your replica closes the link after {what}.")));
            }
            Ok(self.agrees_on("step")?.then_some(()))
        })
    }

    /// Waits until a periodic `ACK` covers the whole stream.
    pub(super) fn await_ack(&self) -> Result {
        self.run.wait_until("Your replica does not acknowledge the whole stream in every period.", || {
            let master = self.master();
            master.replica.acked == master.history.offset()
        })
    }

    /// Waits for a few of the program's periods, in which it can read what has been sent.
    pub(super) fn await_heartbeats(&self) -> Result {
        let count = self.master().replica.ack_count + 3;
        self.run
            .wait_until("Your replica stops sending REPLCONF ACK while its offset stays the same.", || {
                self.master().replica.ack_count >= count
            })
    }

    /// Breaks the link, lets `change` happen on the master, and waits for the next link.
    pub(super) fn reconnect(&self, note: &str, change: impl FnOnce(&mut Master)) -> Result {
        let mut master = self.master();
        self.run.note(note);
        master.break_link();
        master.plan.expects_resume = true;
        change(&mut master);
        drop(master);
        self.await_link()
    }

    pub(super) fn stop_master(&mut self) {
        self.run.note("the master shuts down");
        self.master().break_link();
        self.listener = None;
    }

    pub(super) fn restart_master(&mut self) -> Result {
        self.run.note("the master restarts with its data");
        self.master().plan.refusals = 2;
        self.listener = Some(listen(&self.run, self.master_port, &self.master)?);
        self.await_link()
    }

    fn await_link(&self) -> Result {
        self.run
            .wait_until("Your replica does not connect again and send PSYNC.", || self.master().has_link())
    }
}
