//! `CONFIG REWRITE`: the node produces the new text, and the driver reads and writes the file.

use bytes::Bytes;
use core_types::{LogLevel, Reply};

use crate::acl::Acl;
use crate::config::Config;
use crate::effect::{FileEffect, FileEvent, FileId};
use crate::host::Node;
use crate::host::conn::Conn;

/// Who requested the rewrite.
pub(crate) enum RewriteFor {
    /// A client. The node is blocked until the rewrite ends.
    Client,
    /// The sentinel, with the `sentinel` lines to add to the file.
    Sentinel(Vec<String>),
}

/// A rewrite in progress.
pub(crate) struct Rewrite {
    wanted_by: RewriteFor,
    /// Write every directive, not only those that are in the file or differ from the default.
    everything: bool,
    /// The file that is being read, and later the one that is being written.
    file: FileId,
    old: Vec<u8>,
    /// The new contents, and the length of the old ones.
    new: Bytes,
    old_length: usize,
    method: Method,
}

/// How the new text gets into the file.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Method {
    /// Replace the file atomically with a new one.
    Replace,
    /// Overwrite the file in place, if the directory is read-only or the file is a bind mount, as in a
    /// container. A sentinel needs this fallback, because it must save its votes. The file is first padded
    /// with blank lines, so that a full disk cannot interrupt the overwrite.
    Lengthen,
    Overwrite,
}

/// `CONFIG REWRITE`; with `everything`, `DEBUG CONFIG-REWRITE-FORCE-ALL`. Blocks the node.
pub(crate) fn rewrite(node: &mut Node, conn: &mut Conn, everything: bool) {
    if node.config.file.is_empty() {
        return conn.encoder().error("ERR The server is running without a config file");
    }
    node.rewrite_file(RewriteFor::Client);
    if let Some(rewrite) = &mut node.files.rewrite {
        rewrite.everything = everything;
    }
    node.block_node(conn);
}

/// The users that the next start would have if the file had no `user` line.
fn implied_users(config: &Config) -> Acl {
    let password = config.requirepass_flag.as_deref().or(config.requirepass.as_deref());
    let password = password.filter(|password| !password.is_empty());
    Acl::with_users(password, &config.included_users, config.acl_opens_channels)
}

impl Node {
    /// Starts rewriting the configuration file. Returns false if there is none.
    pub(crate) fn rewrite_file(&mut self, wanted_by: RewriteFor) -> bool {
        if self.config.file.is_empty() {
            return false;
        }
        let file = self.files.ids.allocate();
        self.files.rewrite = Some(Rewrite {
            wanted_by,
            everything: false,
            file,
            old: Vec::new(),
            new: Bytes::new(),
            old_length: 0,
            method: Method::Replace,
        });
        let name = self.config.file.clone();
        self.file(FileEffect::Read { file, name });
        true
    }

    /// Handles an event of the configuration file. Returns false if the event is for another file.
    pub(crate) fn rewrite_event(&mut self, file: FileId, event: &FileEvent<'_>) -> bool {
        let Some(rewrite) = self.files.rewrite.as_mut().filter(|rewrite| rewrite.file == file) else {
            return false;
        };
        match event {
            FileEvent::Piece(bytes) => rewrite.old.extend_from_slice(bytes),
            // A missing file is created again.
            FileEvent::End | FileEvent::Missing => {
                let (old, everything) = (std::mem::take(&mut rewrite.old), rewrite.everything);
                let mut lines = match &rewrite.wanted_by {
                    RewriteFor::Client => Vec::new(),
                    RewriteFor::Sentinel(lines) => {
                        lines.iter().map(|line| line.as_bytes().to_vec()).collect()
                    }
                };
                // If there is an ACL file, users are not written here: `ACL SAVE` stores them.
                if self.config.aclfile.is_empty() {
                    lines.extend(self.acl.lines(&implied_users(&self.config)));
                }
                let new = Bytes::from(self.config.rewrite_with(&old, &lines, everything));
                let file = self.files.ids.allocate();
                if let Some(rewrite) = &mut self.files.rewrite {
                    (rewrite.file, rewrite.new, rewrite.old_length) = (file, new.clone(), old.len());
                }
                let name = self.config.file.clone();
                self.replace_file(file, &name, new);
            }
            FileEvent::Written(_) if rewrite.method == Method::Overwrite => {
                let name = self.config.file.clone();
                self.file(FileEffect::SyncNamed { file, name });
            }
            FileEvent::Written(_) => {}
            FileEvent::Committed if rewrite.method == Method::Lengthen => self.overwrite_file(),
            FileEvent::Committed | FileEvent::Synced => self.rewrite_ended(None),
            FileEvent::Failed(_)
                if rewrite.method == Method::Replace
                    && !rewrite.new.is_empty()
                    && matches!(rewrite.wanted_by, RewriteFor::Sentinel(_)) =>
            {
                self.lengthen_file();
            }
            FileEvent::Failed(why) => self.rewrite_ended(Some(why)),
        }
        true
    }

    fn lengthen_file(&mut self) {
        let file = self.files.ids.allocate();
        let Some(rewrite) = &mut self.files.rewrite else { return };
        (rewrite.file, rewrite.method) = (file, Method::Lengthen);
        let blank = vec![b'\n'; rewrite.new.len().saturating_sub(rewrite.old_length)];
        let name = self.config.file.clone();
        self.file(FileEffect::Open { file, name });
        self.file(FileEffect::Append { file, bytes: blank.into(), sync: true });
        self.file(FileEffect::Commit { file, to: None });
    }

    fn overwrite_file(&mut self) {
        let file = self.files.ids.allocate();
        let Some(rewrite) = &mut self.files.rewrite else { return };
        (rewrite.file, rewrite.method) = (file, Method::Overwrite);
        let mut bytes = rewrite.new.to_vec();
        bytes.resize(bytes.len().max(rewrite.old_length), b'\n');
        let name = self.config.file.clone();
        self.file(FileEffect::Overwrite { file, name, bytes: bytes.into() });
    }

    fn rewrite_ended(&mut self, failure: Option<&str>) {
        let Some(rewrite) = self.files.rewrite.take() else { return };
        if let RewriteFor::Sentinel(_) = rewrite.wanted_by {
            return self.sentinel_saved(failure);
        }
        match failure {
            None => self.log(LogLevel::Notice, "CONFIG REWRITE executed with success."),
            Some(why) => self.warn_about(|config| &config.file, format!("CONFIG REWRITE failed: {why}")),
        }
        let outcome = failure.map_or(Ok(()), |why| Err(format!("ERR Rewriting config file: {why}")));
        self.unblock_node(outcome);
    }
}
