//! Files, on a thread of their own: a disk that is slow stops nobody but those who wait for it.
//!
//! Everything asked for goes through one queue and is done in order, which is what the node relies on when
//! it replaces one file by another. Answers come back through a channel to a task of the driver.
//!
//! What is small, and what clients wait for, does not queue behind a snapshot: a `Record` and an `Overwrite`
//! are written where they are asked for. That is one `write(2)` into the system's memory, much less
//! than to wake a thread for it. Only if something asked for the same file earlier is still in the queue do they join it.
//!
//! What is added to a file is there whole or not at all: if the disk takes only a part of it, that part is taken back. If not even
//! that can be done, the file cannot be opened again before it is.
//!
//! A file that is read comes in pieces. There are never more than a few on their way, so that a large file
//! takes no more memory than a small one, and the driver serves others between two pieces.
//!
//! Every operation keeps to the rules of Windows on all systems: a file is synced or truncated only through a handle with write
//! access, which append mode does not give. The system test `windows_rules` enforces this on Linux.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::time::Duration;

use node::{FileEffect, FileEvent, FileId};

use crate::driver::Driver;
use crate::{clock, reason};

/// Bytes of a file that are read and loaded at a time.
const PIECE: usize = 64 * 1024;

/// Pieces that may wait to be loaded.
const AHEAD: usize = 8;

/// So many names of files that have failed are kept: far more than can wait to be given up.
const FAILED: usize = 64;

/// Where effects go.
pub(crate) struct Disk {
    jobs: mpsc::Sender<Job>,
    /// How many effects were put in the queue.
    count: Cell<u64>,
    /// Files with effects in the queue, and which was the last.
    last: RefCell<BTreeMap<FileId, u64>>,
    shared: Arc<Shared>,
}

/// What the thread and the driver both know.
#[derive(Default)]
struct Shared {
    /// How many effects of the queue are done.
    done: AtomicU64,
    /// The files that are open.
    open: Mutex<BTreeMap<FileId, Arc<Open>>>,
    /// Where those are that have failed lately: whoever gives one up wants it deleted.
    failed: Mutex<BTreeMap<FileId, String>>,
    /// Files that are longer than they should be, by name, and how long they should be.
    too_long: Mutex<BTreeMap<String, u64>>,
}

enum Job {
    Effect(FileEffect),
    /// To be told that everything before is done.
    Flush(tokio::sync::oneshot::Sender<()>),
}

/// Where answers come from.
pub(crate) struct Answers {
    receiver: tokio::sync::mpsc::Receiver<(FileId, Answer)>,
}

/// A [`FileEvent`] that can go from thread to thread.
enum Answer {
    Piece(Vec<u8>),
    Event(Event),
}

/// Any event but a piece of a file.
type Event = FileEvent<'static>;

impl Disk {
    /// Starts the thread.
    pub(crate) fn start() -> (Disk, Answers) {
        let (jobs, queue) = mpsc::channel();
        let (answers, receiver) = tokio::sync::mpsc::channel(AHEAD);
        let shared = Arc::<Shared>::default();
        let worker = Worker { shared: Arc::clone(&shared), answers };
        std::thread::spawn(move || worker.work(&queue));
        (Disk { jobs, count: Cell::default(), last: RefCell::default(), shared }, Answers { receiver })
    }

    /// Carries out an effect that is done at once, and says what became of it. Any other goes to the end of the queue.
    pub(crate) fn ask(&self, effect: FileEffect) -> Option<(FileId, Event)> {
        match effect {
            FileEffect::Record { file, bytes } if !self.is_queued(file) => {
                let open = self.shared.open(file)?;
                let answer = self.shared.append(&open, &bytes, false);
                let answer = answer.unwrap_or_else(|error| self.shared.fail(file, &error));
                Some((file, answer))
            }
            FileEffect::Overwrite { file, name, bytes } => {
                Some((file, overwrite(&name, &bytes).unwrap_or_else(|error| failed(&error))))
            }
            effect => {
                self.queue(effect);
                None
            }
        }
    }

    fn queue(&self, effect: FileEffect) {
        self.count.set(self.count.get() + 1);
        if let Some(file) = must_precede(&effect) {
            let mut last = self.last.borrow_mut();
            let done = self.shared.done.load(Ordering::Acquire);
            last.retain(|_, number| *number > done);
            last.insert(file, self.count.get());
        }
        // The thread ends only with the process.
        let _ = self.jobs.send(Job::Effect(effect));
    }

    /// Something that must be done before the next write to this file still waits.
    fn is_queued(&self, file: FileId) -> bool {
        let last = self.last.borrow().get(&file).copied();
        last.is_some_and(|number| number > self.shared.done.load(Ordering::Acquire))
    }

    /// Waits until everything that was asked for is done.
    pub(crate) async fn finish(&self) {
        let (done, finished) = tokio::sync::oneshot::channel();
        if self.jobs.send(Job::Flush(done)).is_ok() {
            let _ = finished.await;
        }
    }
}

/// The file that this is about, unless a later write may overtake it: a sync promises nothing of what comes later.
fn must_precede(effect: &FileEffect) -> Option<FileId> {
    match effect {
        FileEffect::Read { file, .. }
        | FileEffect::Create { file, .. }
        | FileEffect::Open { file, .. }
        | FileEffect::Append { file, .. }
        | FileEffect::Record { file, .. }
        | FileEffect::Overwrite { file, .. }
        | FileEffect::Commit { file, .. }
        | FileEffect::Discard { file } => Some(*file),
        FileEffect::Sync { .. }
        | FileEffect::SyncNamed { .. }
        | FileEffect::Truncate { .. }
        | FileEffect::Remove { .. } => None,
    }
}

impl Shared {
    fn open(&self, file: FileId) -> Option<Arc<Open>> {
        lock(&self.open).get(&file).cloned()
    }

    /// Adds all of it, or nothing.
    fn append(&self, open: &Open, bytes: &[u8], sync: bool) -> io::Result<Event> {
        let mut written = 0;
        let mut outcome = Ok(());
        while written < bytes.len() && outcome.is_ok() {
            match (&open.file).write(&bytes[written..]) {
                Ok(0) => outcome = Err(ErrorKind::WriteZero.into()),
                Ok(count) => written += count,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => outcome = Err(error),
            }
        }
        if sync && outcome.is_ok() {
            outcome = open.file.sync_data();
        }
        if outcome.is_err() && written > 0 {
            let length = open.file.metadata()?.len().saturating_sub(written as u64);
            self.shorten(&open.file, &open.name, length);
        }
        outcome.map(|()| FileEvent::Written(bytes.len()))
    }

    /// Cuts a file off, now or before it is opened again.
    fn shorten(&self, file: &File, name: &str, length: u64) {
        if file.set_len(length).and_then(|()| file.sync_data()).is_err() {
            lock(&self.too_long).insert(name.to_owned(), length);
        }
    }

    /// The file is closed, and deaf from then on.
    fn fail(&self, file: FileId, error: &io::Error) -> Event {
        if let Some(open) = lock(&self.open).remove(&file) {
            let mut failed = lock(&self.failed);
            failed.insert(file, open.name.clone());
            // Many are never given up, since there is nothing to delete.
            if failed.len() > FAILED {
                failed.pop_first();
            }
        }
        failed(error)
    }

    /// Takes the name of a file that is given up, and closes it if it is open.
    fn give_up(&self, file: FileId) -> Option<String> {
        let open = lock(&self.open).remove(&file).map(|open| open.name.clone());
        open.or_else(|| lock(&self.failed).remove(&file))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // A panic ends the process; see `unwritten`.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn failed(error: &io::Error) -> Event {
    FileEvent::Failed(reason(error))
}

impl Answers {
    /// Tells the node what became of what it asked for, for ever.
    pub(crate) async fn deliver(mut self, driver: Rc<Driver>) {
        while let Some((file, answer)) = self.receiver.recv().await {
            match answer {
                Answer::Event(event) => driver.event(|node, now| node.file_event(now, file, event)),
                Answer::Piece(bytes) => {
                    driver.event(|node, now| node.file_event(now, file, FileEvent::Piece(&bytes)));
                    tokio::task::yield_now().await;
                }
            }
        }
    }
}

struct Worker {
    shared: Arc<Shared>,
    answers: tokio::sync::mpsc::Sender<(FileId, Answer)>,
}

struct Open {
    file: File,
    name: String,
}

impl Worker {
    fn work(&self, queue: &mpsc::Receiver<Job>) {
        while let Ok(asked) = queue.recv() {
            match asked {
                Job::Effect(effect) => {
                    self.carry_out(effect);
                    self.shared.done.fetch_add(1, Ordering::Release);
                }
                Job::Flush(done) => drop(done.send(())),
            }
        }
    }

    fn carry_out(&self, effect: FileEffect) {
        match effect {
            FileEffect::Read { file, name } => {
                let read = self.read(file, &name);
                self.answer(file, read);
            }
            FileEffect::Create { file, name } => {
                self.open(file, name, File::options().write(true).create(true).truncate(true));
            }
            FileEffect::Open { file, name } => self.open(file, name, File::options().write(true)),
            FileEffect::Append { file, bytes, sync } => {
                self.with(file, |open| self.shared.append(open, &bytes, sync));
            }
            FileEffect::Record { file, bytes } => {
                self.with(file, |open| self.shared.append(open, &bytes, false));
            }
            FileEffect::Sync { file } => {
                self.with(file, |open| open.file.sync_data().map(|()| FileEvent::Synced));
            }
            FileEffect::Overwrite { file, name, bytes } => {
                self.answer(file, overwrite(&name, &bytes).unwrap_or_else(|error| failed(&error)));
            }
            FileEffect::SyncNamed { file, name } => {
                let synced = File::options().write(true).open(name).and_then(|file| file.sync_data());
                self.answer(file, synced.map_or_else(|error| failed(&error), |()| FileEvent::Synced));
            }
            FileEffect::Commit { file, to } => {
                self.with(file, |open| commit(open, to.as_deref()).map(|()| FileEvent::Committed));
                lock(&self.shared.open).remove(&file);
            }
            FileEffect::Discard { file } => {
                if let Some(name) = self.shared.give_up(file) {
                    let _ = fs::remove_file(name);
                }
            }
            FileEffect::Truncate { name, length } => match File::options().write(true).open(&name) {
                Ok(file) => self.shared.shorten(&file, &name, length),
                Err(_) => drop(lock(&self.shared.too_long).insert(name, length)),
            },
            FileEffect::Remove { name } => drop(fs::remove_file(name)),
        }
    }

    fn answer(&self, file: FileId, event: Event) {
        let _ = self.answers.blocking_send((file, Answer::Event(event)));
    }

    fn open(&self, file: FileId, name: String, options: &OpenOptions) {
        let folder = Path::new(&name).parent().filter(|folder| !folder.as_os_str().is_empty());
        let opened = folder.map_or(Ok(()), fs::create_dir_all).and_then(|()| options.open(&name));
        let too_long = lock(&self.shared.too_long).remove(&name);
        let opened = opened.and_then(|mut file| {
            if let Some(length) = too_long
                && file.metadata()?.len() > length
            {
                file.set_len(length)?;
            }
            file.seek(SeekFrom::End(0))?;
            Ok(file)
        });
        match opened {
            Ok(opened) => {
                lock(&self.shared.open).insert(file, Arc::new(Open { file: opened, name }));
            }
            Err(error) => {
                lock(&self.shared.too_long).extend(too_long.map(|length| (name, length)));
                self.answer(file, failed(&error));
            }
        }
    }

    /// Does something with a file that is open. If it fails, the file is closed, and deaf from then on.
    fn with(&self, file: FileId, act: impl FnOnce(&Open) -> io::Result<Event>) {
        let Some(open) = self.shared.open(file) else { return };
        let answer = act(&open).unwrap_or_else(|error| self.shared.fail(file, &error));
        self.answer(file, answer);
    }

    fn read(&self, file: FileId, name: &str) -> Event {
        let mut opened = match File::open(name) {
            Ok(opened) => opened,
            Err(error) if error.kind() == ErrorKind::NotFound => return FileEvent::Missing,
            Err(error) => return failed(&error),
        };
        loop {
            let mut piece = vec![0; PIECE];
            match opened.read(&mut piece) {
                Ok(0) => return FileEvent::End,
                Ok(count) => {
                    piece.truncate(count);
                    let _ = self.answers.blocking_send((file, Answer::Piece(piece)));
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return failed(&error),
            }
        }
    }
}

/// As much as fits a block of the disk is there whole or not at all, whatever happens meanwhile.
fn overwrite(name: &str, bytes: &[u8]) -> io::Result<Event> {
    let mut file = File::options().write(true).create(true).truncate(false).open(name)?;
    file.write_all(bytes)?;
    Ok(FileEvent::Written(bytes.len()))
}

fn commit(open: &Open, to: Option<&str>) -> io::Result<()> {
    open.file.sync_all()?;
    let Some(to) = to else { return Ok(()) };
    rename(&open.name, to)?;
    // A new name is on the disk once its folder is.
    #[cfg(unix)]
    {
        let folder = Path::new(to).parent().filter(|folder| !folder.as_os_str().is_empty());
        File::open(folder.unwrap_or(Path::new(".")))?.sync_all()?;
    }
    Ok(())
}

/// Windows refuses a rename while another program, such as a virus scanner, has one of the files open. That passes quickly, so
/// the rename is tried again for up to a second.
fn rename(from: &str, to: &str) -> io::Result<()> {
    const ERROR_ACCESS_DENIED: i32 = 5;
    const ERROR_SHARING_VIOLATION: i32 = 32;
    let in_use = |error: &io::Error| {
        cfg!(windows) && matches!(error.raw_os_error(), Some(ERROR_ACCESS_DENIED | ERROR_SHARING_VIOLATION))
    };
    for _ in 0..50 {
        match fs::rename(from, to) {
            Err(error) if in_use(&error) => clock::pause(Duration::from_millis(20)),
            outcome => return outcome,
        }
    }
    fs::rename(from, to)
}
