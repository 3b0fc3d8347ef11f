//! `CONFIG REWRITE`: the node says what is to be in the file, and the driver reads and writes it.

use bytes::Bytes;
use core_types::{LogLevel, Reply};

use crate::effect::{ConnId, FileEffect, FileEvent, FileId};
use crate::node::Node;
use crate::node::conn::Conn;
use crate::reply::ReplyExt;

/// Who wants the file to be written anew.
pub(crate) enum RewriteFor {
    /// A client, who waits.
    Client(ConnId),
    /// The sentinel, with these lines of its own.
    Sentinel(Vec<String>),
}

/// A rewrite in progress.
pub(crate) struct Rewrite {
    wanted_by: RewriteFor,
    /// Every directive gets a line, not only those that are in the file or differ from the default.
    everything: bool,
    /// The file that is read, and then the one that is written.
    file: FileId,
    old: Vec<u8>,
    /// What is to be in the file, and how long it was.
    new: Bytes,
    old_length: usize,
    way: Way,
}

/// How the new text gets into the file.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Way {
    /// A new file takes the place of the old one, whole or not at all.
    Replace,
    /// The folder takes no new file, or the old one is mounted by itself, as into a container. A sentinel may not vote without its
    /// file, so it writes over the old text. First the file is made long enough, by blank lines: then a full disk cannot
    /// end it in the middle.
    Lengthen,
    Overwrite,
}

/// `CONFIG REWRITE`, and with `everything` `DEBUG CONFIG-REWRITE-FORCE-ALL`. The client waits until the file is on the disk.
pub(crate) fn rewrite(node: &mut Node, conn: &mut Conn, args: core_types::Args<'_>, everything: bool) {
    if node.config.file.is_empty() {
        return conn.encoder().error("ERR The server is running without a config file");
    }
    if node.rewrite.is_some() {
        return conn.encoder().error("ERR Rewriting config file: another rewrite is in progress");
    }
    node.rewrite_file(RewriteFor::Client(conn.id));
    if let Some(rewrite) = &mut node.rewrite {
        rewrite.everything = everything;
    }
    node.blocking.block_until_done(conn, args);
}

impl Node {
    /// Begins to write the file anew. False if there is none.
    pub(crate) fn rewrite_file(&mut self, wanted_by: RewriteFor) -> bool {
        if self.config.file.is_empty() {
            return false;
        }
        let file = self.persistence.new_file();
        self.rewrite = Some(Rewrite {
            wanted_by,
            everything: false,
            file,
            old: Vec::new(),
            new: Bytes::new(),
            old_length: 0,
            way: Way::Replace,
        });
        let name = self.config.file.clone();
        self.file(FileEffect::Read { file, name });
        true
    }

    /// True if the event was about the configuration file.
    pub(crate) fn rewrite_event(&mut self, file: FileId, event: &FileEvent<'_>) -> bool {
        let Some(rewrite) = self.rewrite.as_mut().filter(|rewrite| rewrite.file == file) else {
            return false;
        };
        match event {
            FileEvent::Piece(bytes) => rewrite.old.extend_from_slice(bytes),
            // A file that is not there any more is made anew.
            FileEvent::End | FileEvent::Missing => {
                let (old, everything) = (std::mem::take(&mut rewrite.old), rewrite.everything);
                let mut lines = match &rewrite.wanted_by {
                    RewriteFor::Client(_) => Vec::new(),
                    RewriteFor::Sentinel(lines) => {
                        lines.iter().map(|line| line.as_bytes().to_vec()).collect()
                    }
                };
                // Users of a file of their own are written there, by `ACL SAVE`.
                if self.config.aclfile.is_empty() {
                    lines.extend(self.acl.lines(self.config.requirepass.as_deref()));
                }
                let new = Bytes::from(self.config.rewrite_with(&old, &lines, everything));
                let file = self.persistence.new_file();
                if let Some(rewrite) = &mut self.rewrite {
                    (rewrite.file, rewrite.new, rewrite.old_length) = (file, new.clone(), old.len());
                }
                let name = self.config.file.clone();
                self.write_whole(file, &name, new);
            }
            FileEvent::Written(_) if rewrite.way == Way::Overwrite => {
                let name = self.config.file.clone();
                self.file(FileEffect::SyncNamed { file, name });
            }
            FileEvent::Written(_) => {}
            FileEvent::Committed if rewrite.way == Way::Lengthen => self.overwrite_file(),
            FileEvent::Committed | FileEvent::Synced => self.rewrite_ended(None),
            FileEvent::Failed(_)
                if rewrite.way == Way::Replace
                    && !rewrite.new.is_empty()
                    && matches!(rewrite.wanted_by, RewriteFor::Sentinel(_)) =>
            {
                self.lengthen_file();
            }
            FileEvent::Failed(why) => {
                let why = why.clone();
                self.rewrite_ended(Some(&why));
            }
        }
        true
    }

    fn lengthen_file(&mut self) {
        let file = self.persistence.new_file();
        let Some(rewrite) = &mut self.rewrite else { return };
        (rewrite.file, rewrite.way) = (file, Way::Lengthen);
        let blank = vec![b'\n'; rewrite.new.len().saturating_sub(rewrite.old_length)];
        let name = self.config.file.clone();
        self.file(FileEffect::Open { file, name });
        self.file(FileEffect::Append { file, bytes: blank.into(), sync: true });
        self.file(FileEffect::Commit { file, to: None });
    }

    fn overwrite_file(&mut self) {
        let file = self.persistence.new_file();
        let Some(rewrite) = &mut self.rewrite else { return };
        (rewrite.file, rewrite.way) = (file, Way::Overwrite);
        let mut bytes = rewrite.new.to_vec();
        bytes.resize(bytes.len().max(rewrite.old_length), b'\n');
        let name = self.config.file.clone();
        self.file(FileEffect::Overwrite { file, name, bytes: bytes.into() });
    }

    fn rewrite_ended(&mut self, failure: Option<&str>) {
        let Some(rewrite) = self.rewrite.take() else { return };
        let client = match rewrite.wanted_by {
            RewriteFor::Client(client) => client,
            RewriteFor::Sentinel(_) => return self.sentinel_saved(failure),
        };
        match failure {
            None => self.log(LogLevel::Notice, "CONFIG REWRITE executed with success."),
            Some(why) => self.log(LogLevel::Warning, format!("CONFIG REWRITE failed: {why}")),
        }
        let outcome = failure.map_or(Ok(()), |why| Err(format!("ERR Rewriting config file: {why}")));
        self.answer_waiting(client, |reply| reply.done(outcome));
    }
}
