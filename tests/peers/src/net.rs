//! The sockets of the peers. All that they send and receive is recorded.

use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};

use kit::Frame;

use crate::run::POLL;
use crate::{Result, Run};

/// Limits what a faulty program can make a peer hold: bytes of one frame, and open connections.
const MAX_INPUT: usize = 4 << 20;
const MAX_CONNECTIONS: usize = 64;

/// A connection between a peer and the program. A clone may write while another thread reads.
#[derive(Clone)]
pub struct Conn(Arc<Socket>);

struct Socket {
    run: Run,
    peer: String,
    stream: TcpStream,
    input: Mutex<Vec<u8>>,
    writing: Mutex<()>,
    is_closed: AtomicBool,
}

/// A peer's open port. Dropping it closes the port and all its connections, as a crash would.
pub struct Listener {
    port: u16,
    is_stopped: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Run {
    /// Plays the server `peer`. Each connection is served on a thread, and closed when `serve` returns.
    pub fn listen(
        &self,
        peer: &str,
        port: u16,
        serve: impl Fn(&Conn) + Send + Sync + 'static,
    ) -> Result<Listener> {
        let listener = self
            .wait_for("The test cannot open a port.", || Ok(TcpListener::bind(("127.0.0.1", port)).ok()))?;
        let is_stopped = Arc::new(AtomicBool::new(false));
        let (run, peer, serve, stop) =
            (self.clone(), peer.to_owned(), Arc::new(serve), Arc::clone(&is_stopped));
        let thread = thread::spawn(move || {
            let mut conns: Vec<Conn> = Vec::new();
            for stream in listener.incoming().take_while(|_| !stop.load(Ordering::SeqCst)).flatten() {
                conns.retain(|conn| !conn.is_closed());
                if conns.len() == MAX_CONNECTIONS {
                    run.fail(format!(
                        "Your program keeps more than {MAX_CONNECTIONS} connections to {peer} open."
                    ));
                    break;
                }
                let (conn, serve) = (Conn::new(&run, &peer, stream), Arc::clone(&serve));
                conns.push(conn.clone());
                thread::spawn(move || {
                    serve(&conn);
                    conn.close();
                });
            }
            drop(listener);
            conns.iter().for_each(Conn::close);
        });
        Ok(Listener { port, is_stopped, thread: Some(thread) })
    }

    /// Connects to the program as `peer`, as soon as the program listens.
    pub fn connect(&self, peer: &str, port: u16) -> Result<Conn> {
        let otherwise = "Your program does not accept connections on 127.0.0.1 at the port given by --port.";
        let stream = self.wait_for(otherwise, || Ok(TcpStream::connect(("127.0.0.1", port)).ok()))?;
        Ok(Conn::new(self, peer, stream))
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.is_stopped.store(true, Ordering::SeqCst);
        // A connection ends the thread's wait in `accept`.
        let _ = TcpStream::connect(("127.0.0.1", self.port));
        self.thread.take().map(JoinHandle::join);
    }
}

impl Conn {
    fn new(run: &Run, peer: &str, stream: TcpStream) -> Conn {
        // These fail only if the connection has been closed already.
        let _ = stream.set_nodelay(true);
        let _ = stream.set_read_timeout(Some(5 * POLL));
        let _ = stream.set_write_timeout(Some(run.program().timeout));
        let (input, writing, is_closed) = Default::default();
        Conn(Arc::new(Socket { run: run.clone(), peer: peer.into(), stream, input, writing, is_closed }))
    }

    /// Whether either side has closed the connection. The program's close is noticed only by reading.
    pub fn is_closed(&self) -> bool {
        self.0.is_closed.load(Ordering::SeqCst)
    }

    /// Whether more input arrived together with the last frame. Only the reading thread may ask.
    pub(crate) fn has_input(&self) -> bool {
        !self.0.input.lock().unwrap_or_else(PoisonError::into_inner).is_empty()
    }

    /// Closes the connection.
    pub fn close(&self) {
        self.0.is_closed.store(true, Ordering::SeqCst);
        let _ = self.0.stream.shutdown(Shutdown::Both);
    }

    /// Sends a frame.
    pub fn send(&self, frame: &Frame) {
        self.send_bytes(&frame.encode(), &show(frame));
    }

    /// Sends raw bytes, and records `label` for them. They go in two packets, because TCP may split anywhere.
    pub fn send_bytes(&self, bytes: &[u8], label: &str) {
        let _writing = self.0.writing.lock();
        if self.is_closed() {
            return;
        }
        self.0.run.record(&format!("{} → you: {label}", self.0.peer));
        for part in bytes.chunks(bytes.len() / 2 + 1) {
            if (&self.0.stream).write_all(part).is_err() {
                return self.close();
            }
        }
    }

    /// Waits for the program's next command, whose name is returned in upper case. `None` if the connection
    /// or the run ends.
    pub fn read_command(&self) -> Option<Vec<String>> {
        while !self.is_closed() && self.0.run.check().is_ok() {
            let Some(frame) = self.poll_frame().ok()? else { continue };
            let Ok(words) = frame.into_command() else {
                self.0
                    .run
                    .fail(format!("Your program sends {} something that is not a command.", self.0.peer));
                break;
            };
            let mut words =
                Vec::from_iter(words.iter().map(|word| String::from_utf8_lossy(word).into_owned()));
            words[0].make_ascii_uppercase();
            return Some(words);
        }
        None
    }

    /// Sends a command to the program, and waits for the reply.
    pub fn call(&self, command: &[&str]) -> Result<Frame> {
        self.send(&Frame::strings(command));
        self.read_frame(&format!("Your program does not reply to {}.", command[0]))
    }

    /// Waits for the program's next frame. If none comes, the run fails with the detail `otherwise`.
    pub fn read_frame(&self, otherwise: &str) -> Result<Frame> {
        self.0.run.wait_for(otherwise, || match self.poll_frame()? {
            None if self.is_closed() => Err(format!("{otherwise} It has closed the connection.")),
            frame => Ok(frame),
        })
    }

    /// Reads a frame, unless the input stops for a moment.
    fn poll_frame(&self) -> Result<Option<Frame>> {
        let Socket { run, peer, stream, input, .. } = &*self.0;
        let mut input = input.lock().unwrap_or_else(PoisonError::into_inner);
        loop {
            match Frame::decode(&input) {
                Ok(Some((frame, length))) if input[..length].ends_with(b"\r\n") => {
                    input.drain(..length);
                    run.record(&format!("you → {peer}: {}", show(&frame)));
                    return Ok(Some(frame));
                }
                Ok(None) if input.len() < MAX_INPUT => {}
                _ => {
                    run.record(&format!("you → {peer}: {}", input.escape_ascii()));
                    return Err(run.fail(format!("Your program sends {peer} bytes that are not valid RESP.")));
                }
            }
            let mut buffer = [0; 16 * 1024];
            match (&*stream).read(&mut buffer).map_err(|error| error.kind()) {
                Ok(count @ 1..) => input.extend_from_slice(&buffer[..count]),
                Err(ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted) => return Ok(None),
                Ok(0) | Err(_) => {
                    self.close();
                    return Ok(None);
                }
            }
        }
    }
}

/// A frame without its outer brackets, so that a command looks as it is typed.
pub(crate) fn show(frame: &Frame) -> String {
    match frame.elements() {
        [] => frame.to_string(),
        elements => Vec::from_iter(elements.iter().map(Frame::to_string)).join(" "),
    }
}
