use std::net::Shutdown;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use socket2::Socket;

use super::client::Client;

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
        let _ = ctrlc::set_handler(move || {
            let stream = me.waits_on.lock().unwrap_or_else(PoisonError::into_inner).take();
            match stream {
                Some(stream) => {
                    me.pressed.store(true, Ordering::SeqCst);
                    // The socket may already be closed.
                    let _ = stream.shutdown(Shutdown::Both);
                }
                None => std::process::exit(130),
            }
        });
    }

    /// Until the guard is dropped, Ctrl-C closes this connection.
    pub(super) fn guard(&self, client: &Client) -> Guard {
        self.pressed.store(false, Ordering::SeqCst);
        self.set(client.stream().try_clone().ok());
        Guard(self.clone())
    }

    /// Returns whether Ctrl-C was pressed, and clears the flag.
    pub(super) fn take(&self) -> bool {
        self.pressed.swap(false, Ordering::SeqCst)
    }

    fn set(&self, stream: Option<Socket>) {
        *self.waits_on.lock().unwrap_or_else(PoisonError::into_inner) = stream;
    }
}

pub(super) struct Guard(Interrupt);

impl Drop for Guard {
    fn drop(&mut self) {
        self.0.set(None);
    }
}
