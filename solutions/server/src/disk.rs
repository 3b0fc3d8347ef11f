//! File I/O on its own thread, so that a slow disk delays only the clients that wait for it.
//!
//! Effects go through one queue and run in order. The node relies on that when it replaces one file with
//! another. Results return through a channel to a task of the driver.
//!
//! Small writes that clients wait for must not queue behind a snapshot, so `Record` and `Overwrite` run on
//! the calling thread. One `write(2)` to the page cache is much cheaper than waking a thread. A `Record` is
//! queued only if an earlier effect on the same file is still in the queue.
//!
//! An append is all or nothing: after a partial write, the file is truncated to its old length. If truncation
//! fails too, it must succeed before the file can be opened again.
//!
//! Files are read in chunks, with only a few in flight. So a large file takes no more memory than a small
//! one, and the driver serves clients between chunks.
//!
//! All platforms follow the rules of Windows: a file is synced or truncated only through a handle with write
//! access, which append mode does not give. The system test `windows_rules` enforces this on Linux.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};

use node::{FileEffect, FileEvent, FileId};

use crate::cluster_lock::ClusterLock;
use crate::driver::Driver;
use crate::durable_rename::{rename, sync_folder_of};
use crate::{new_file, reason};

/// Bytes of a file that are read and loaded at a time.
const CHUNK_SIZE: usize = 64 * 1024;

/// How many chunks may wait to be loaded.
const READ_AHEAD: usize = 8;

/// How many names of failed files are remembered. Far fewer files can be waiting for a `Discard`.
const MAX_FAILED: usize = 64;

/// The driver's handle to the disk thread.
pub(crate) struct Disk {
    jobs: mpsc::Sender<Job>,
    /// How many effects were put in the queue.
    count: Cell<u64>,
    /// The sequence number of the last queued effect of each file.
    last: RefCell<BTreeMap<FileId, u64>>,
    shared: Arc<Shared>,
}

/// State shared by the disk thread and the driver.
#[derive(Default)]
struct Shared {
    /// How many effects of the queue are done.
    done: AtomicU64,
    open: Mutex<BTreeMap<FileId, Arc<Open>>>,
    /// The names of recently failed files, so that a `Discard` can still delete them.
    failed: Mutex<BTreeMap<FileId, String>>,
    /// Files whose truncation failed, by name, with their correct length.
    too_long: Mutex<BTreeMap<String, u64>>,
}

enum Job {
    Effect(FileEffect),
    /// Signals when all earlier jobs are done.
    Flush(tokio::sync::oneshot::Sender<()>),
}

/// Receives the results from the disk thread.
pub(crate) struct Answers {
    receiver: tokio::sync::mpsc::Receiver<(FileId, Answer)>,
}

/// An owned [`FileEvent`], which can be sent between threads.
enum Answer {
    Piece(Vec<u8>),
    Event(Event),
}

/// Any event except `FileEvent::Piece`.
type Event = FileEvent<'static>;

impl Disk {
    pub(crate) fn start(cluster_lock: Option<ClusterLock>) -> (Disk, Answers) {
        let (jobs, queue) = mpsc::channel();
        let (answers, receiver) = tokio::sync::mpsc::channel(READ_AHEAD);
        let shared = Arc::<Shared>::default();
        let worker = Worker { shared: Arc::clone(&shared), answers, cluster_lock: cluster_lock.into() };
        std::thread::spawn(move || worker.work(&queue));
        (Disk { jobs, count: Cell::default(), last: RefCell::default(), shared }, Answers { receiver })
    }

    /// Executes a small write at once and returns its result. Queues any other effect.
    pub(crate) fn submit(&self, effect: FileEffect) -> Option<(FileId, Event)> {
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

    /// True if the queue holds an effect that must precede the next write to this file.
    fn is_queued(&self, file: FileId) -> bool {
        let last = self.last.borrow().get(&file).copied();
        last.is_some_and(|number| number > self.shared.done.load(Ordering::Acquire))
    }

    /// Waits until all queued effects are done.
    pub(crate) async fn finish(&self) {
        let (done, finished) = tokio::sync::oneshot::channel();
        if self.jobs.send(Job::Flush(done)).is_ok() {
            let _ = finished.await;
        }
    }
}

/// Returns the file whose later writes must wait for this effect. Writes need not wait for a sync, because a
/// sync covers only earlier data.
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

    /// Appends all of `bytes`, or nothing.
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
            self.truncate(&open.file, &open.name, length);
        }
        outcome.map(|()| FileEvent::Written(bytes.len()))
    }

    /// Truncates a file. On failure, the truncation is retried when the file is next opened.
    fn truncate(&self, file: &File, name: &str, length: u64) {
        if file.set_len(length).and_then(|()| file.sync_data()).is_err() {
            lock(&self.too_long).insert(name.to_owned(), length);
        }
    }

    /// Closes a file after an error. Later writes to it are ignored.
    fn fail(&self, file: FileId, error: &io::Error) -> Event {
        if let Some(open) = lock(&self.open).remove(&file) {
            let mut failed = lock(&self.failed);
            failed.insert(file, open.name.clone());
            // Bound the map: many failed files are never discarded.
            if failed.len() > MAX_FAILED {
                failed.pop_first();
            }
        }
        failed(error)
    }

    /// Closes a discarded file if it is open, and returns its name.
    fn discard(&self, file: FileId) -> Option<String> {
        let open = lock(&self.open).remove(&file).map(|open| open.name.clone());
        open.or_else(|| lock(&self.failed).remove(&file))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // Poisoning cannot matter, because a panic ends the process (see `unwritten`).
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn failed(error: &io::Error) -> Event {
    FileEvent::Failed(reason(error))
}

impl Answers {
    /// Delivers the results to the node. Runs forever.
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
    cluster_lock: RefCell<Option<ClusterLock>>,
}

struct Open {
    file: File,
    name: String,
}

impl Worker {
    fn work(&self, queue: &mpsc::Receiver<Job>) {
        while let Ok(job) = queue.recv() {
            match job {
                Job::Effect(effect) => {
                    self.execute(effect);
                    self.shared.done.fetch_add(1, Ordering::Release);
                }
                Job::Flush(done) => drop(done.send(())),
            }
        }
    }

    fn execute(&self, effect: FileEffect) {
        match effect {
            FileEffect::Read { file, name } => {
                let read = self.read(file, &name);
                self.answer(file, read);
            }
            FileEffect::Create { file, name, like, is_temporary } => self.open(file, name, |name| {
                if is_temporary {
                    new_file::create_temporary(name, &like)
                } else {
                    new_file::create(name, &like)
                }
            }),
            FileEffect::Open { file, name } => {
                self.open(file, name, |name| File::options().write(true).open(name));
            }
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
                self.with(file, |open| self.commit(open, to.as_deref()).map(|()| FileEvent::Committed));
                lock(&self.shared.open).remove(&file);
            }
            FileEffect::Discard { file } => {
                if let Some(name) = self.shared.discard(file) {
                    let _ = fs::remove_file(name);
                }
            }
            FileEffect::Truncate { name, length } => match File::options().write(true).open(&name) {
                Ok(file) => self.shared.truncate(&file, &name, length),
                Err(_) => drop(lock(&self.shared.too_long).insert(name, length)),
            },
            FileEffect::Remove { name } => drop(fs::remove_file(name)),
        }
    }

    fn answer(&self, file: FileId, event: Event) {
        let _ = self.answers.blocking_send((file, Answer::Event(event)));
    }

    /// Opens a file with `open`, which may change its name.
    fn open(&self, file: FileId, mut name: String, open: impl FnOnce(&mut String) -> io::Result<File>) {
        let folder = Path::new(&name).parent().filter(|folder| !folder.as_os_str().is_empty());
        let opened = folder.map_or(Ok(()), fs::create_dir_all).and_then(|()| open(&mut name));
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

    /// Runs an operation on an open file. After an error the file is closed, and later operations are
    /// ignored.
    fn with(&self, file: FileId, act: impl FnOnce(&Open) -> io::Result<Event>) {
        let Some(open) = self.shared.open(file) else { return };
        let answer = act(&open).unwrap_or_else(|error| self.shared.fail(file, &error));
        self.answer(file, answer);
    }

    fn commit(&self, open: &Open, to: Option<&str>) -> io::Result<()> {
        open.file.sync_all()?;
        let Some(to) = to else { return Ok(()) };
        match &mut *self.cluster_lock.borrow_mut() {
            Some(lock) => lock.across_rename(&open.file, to, || rename(&open.name, to))?,
            None => rename(&open.name, to)?,
        }
        sync_folder_of(to)
    }

    fn read(&self, file: FileId, name: &str) -> Event {
        let mut opened = match File::open(name) {
            Ok(opened) => opened,
            Err(error) if error.kind() == ErrorKind::NotFound => return FileEvent::Missing,
            Err(error) => return failed(&error),
        };
        loop {
            let mut chunk = vec![0; CHUNK_SIZE];
            match opened.read(&mut chunk) {
                Ok(0) => return FileEvent::End,
                Ok(count) => {
                    chunk.truncate(count);
                    let _ = self.answers.blocking_send((file, Answer::Piece(chunk)));
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return failed(&error),
            }
        }
    }
}

/// Overwrites the start of a file. The write is atomic if it fits in one disk block.
fn overwrite(name: &str, bytes: &[u8]) -> io::Result<Event> {
    let mut file = File::options().write(true).create(true).truncate(false).open(name)?;
    file.write_all(bytes)?;
    Ok(FileEvent::Written(bytes.len()))
}
