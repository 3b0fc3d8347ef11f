//! Ctrl-C. As in `redis-cli`, all other signals keep their default action.

use std::mem::DropGuard;
use std::net::Shutdown;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::{io, thread};

use socket2::Socket;

use super::client::Client;

/// The exit code that shells report after Ctrl-C.
pub(super) const EXIT_CODE: i32 = 130;

/// From now on, calls `handler` on another thread at each Ctrl-C.
///
/// The `ctrlc` crate does not fit. Other programs of the workspace enable its `termination` feature, with
/// which it would also catch SIGTERM and SIGHUP, even under `nohup`.
pub(super) fn on_ctrl_c(mut handler: impl FnMut() + Send + 'static) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let _context = runtime.enter();
    #[cfg(unix)]
    let mut presses = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::interrupt())?;
    #[cfg(windows)]
    let mut presses = tokio::signal::windows::ctrl_c()?;
    thread::spawn(move || {
        while runtime.block_on(presses.recv()).is_some() {
            handler();
        }
    });
    Ok(())
}

/// Makes Ctrl-C cancel the running command instead of exiting the program.
///
/// A command may block forever (`BLPOP`, `SUBSCRIBE`, `MONITOR`), and its connection is unusable meanwhile.
/// So Ctrl-C shuts the connection down, which wakes the reading thread.
#[derive(Clone, Debug, Default)]
pub(super) struct Interrupt {
    waits_on: Arc<Mutex<Option<Socket>>>,
    pressed: Arc<AtomicBool>,
}

impl Interrupt {
    /// Installs the Ctrl-C handler. It closes the [guarded](Interrupt::guard) connection, or exits if there
    /// is none.
    pub(super) fn listen(&self) {
        let me = self.clone();
        // If this fails, Ctrl-C exits the program, which is acceptable.
        let _ = on_ctrl_c(move || {
            let stream = me.waits_on.lock().unwrap_or_else(PoisonError::into_inner).take();
            match stream {
                Some(stream) => {
                    me.pressed.store(true, Ordering::SeqCst);
                    // The socket may already be closed.
                    let _ = stream.shutdown(Shutdown::Both);
                }
                None => std::process::exit(EXIT_CODE),
            }
        });
    }

    /// Until the guard is dropped, Ctrl-C closes this connection.
    pub(super) fn guard(&self, client: &Client) -> DropGuard<Interrupt, fn(Interrupt)> {
        self.pressed.store(false, Ordering::SeqCst);
        self.set(client.stream().try_clone().ok());
        DropGuard::new(self.clone(), |interrupt| interrupt.set(None))
    }

    /// Returns whether Ctrl-C was pressed, and clears the flag.
    pub(super) fn take(&self) -> bool {
        self.pressed.swap(false, Ordering::SeqCst)
    }

    fn set(&self, stream: Option<Socket>) {
        *self.waits_on.lock().unwrap_or_else(PoisonError::into_inner) = stream;
    }
}
