//! Runs a sentinel's notification and reconfiguration scripts.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::process::{ExitStatus, Stdio};
use std::rc::Rc;

use node::ProgramEnd;
use tokio::process::Command;
use tokio::sync::oneshot;

use crate::driver::Driver;

/// The running scripts, by the ID that the node gave them.
#[derive(Default)]
pub(crate) struct SentinelScripts {
    running: RefCell<BTreeMap<u64, oneshot::Sender<()>>>,
}

impl SentinelScripts {
    pub(crate) fn end(&self, id: u64) {
        if let Some(end) = self.running.borrow_mut().remove(&id) {
            let _ = end.send(());
        }
    }
}

/// Runs a script, and reports its exit status to the node.
pub(crate) async fn run(driver: Rc<Driver>, id: u64, path: String, args: Vec<String>) {
    let (end, ended) = oneshot::channel();
    driver.programs.running.borrow_mut().insert(id, end);
    let started = Command::new(path).args(args).stdin(Stdio::null()).kill_on_drop(true).spawn();
    let how = match started {
        // The script could not start. As in Redis, exit code 2 means that it is not retried.
        Err(_) => ProgramEnd::Code(2),
        Ok(mut child) => tokio::select! {
            status = child.wait() => status.map_or(ProgramEnd::Code(2), end_of),
            _ = ended => {
                let _ = child.kill().await;
                ProgramEnd::Signal(KILL)
            }
        },
    };
    driver.programs.running.borrow_mut().remove(&id);
    driver.event(|node, now| node.run_ended(now, id, how));
}

/// The number of SIGKILL.
const KILL: i32 = 9;

fn end_of(status: ExitStatus) -> ProgramEnd {
    let signal = cfg_select! {
        unix => std::os::unix::process::ExitStatusExt::signal(&status).unwrap_or(KILL),
        _ => KILL,
    };
    status.code().map_or(ProgramEnd::Signal(signal), ProgramEnd::Code)
}
