//! `ACL LOAD` and `ACL SAVE`: reading and writing the ACL file (`aclfile`).

use core_types::{Args, Reply};
use keyspace::ErrorReply;

use crate::acl::{DEFAULT, Users, Wording, read_users};
use crate::effect::{ConnId, FileEffect, FileEvent, FileId};
use crate::host::Node;
use crate::host::conn::Conn;

/// A read or write of the ACL file.
pub(crate) struct FileJob {
    file: FileId,
    /// The bytes read so far; `None` for a write.
    read: Option<Vec<u8>>,
}

impl Node {
    /// Starts `ACL LOAD` or `ACL SAVE`. The node is blocked until the file is read, or is durable.
    pub(crate) fn begin_acl_file(&mut self, conn: &mut Conn, args: Args<'_>) {
        let name = self.config.aclfile.clone();
        if name.is_empty() {
            return conn.encoder().error(NO_FILE);
        }
        let file = self.files.ids.allocate();
        let loads = args.is(1, "load");
        self.files.users = Some(FileJob { file, read: loads.then(Vec::new) });
        if loads {
            self.file(FileEffect::Read { file, name });
        } else {
            let mut text = self.acl.all_lines(Wording::AsGiven).join(&b'\n');
            text.push(b'\n');
            self.replace_file(file, &name, text.into());
        }
        self.block_node(conn);
    }

    /// Handles an event of the ACL file. Returns false if the event is for another file.
    pub(crate) fn acl_file_event(&mut self, file: FileId, event: &FileEvent<'_>) -> bool {
        let Some(job) = self.files.users.as_mut().filter(|job| job.file == file) else { return false };
        let name = &self.config.aclfile;
        match (event, &mut job.read) {
            (FileEvent::Piece(bytes), Some(read)) => read.extend_from_slice(bytes),
            (FileEvent::End, Some(read)) => {
                let users = read_users(name, read, self.config.acl_opens_channels);
                self.users_loaded(users.map_err(|wrong| format!("ERR {wrong}").into()));
            }
            (FileEvent::Missing, Some(_)) => self.acl_file_unreadable("No such file or directory"),
            (FileEvent::Failed(why), Some(_)) => self.acl_file_unreadable(why),
            (FileEvent::Committed, None) => self.acl_file_ended(Ok(())),
            (FileEvent::Failed(why), None) => {
                self.warn_about(|config| &config.aclfile, format!("Writing ACL file for ACL SAVE: {why}"));
                self.acl_file_ended(Err("ERR There was an error trying to save the ACLs. Please check the server logs for more information".into(),
                ));
            }
            _ => {}
        }
        true
    }

    /// The reply is Redis's, so only the log has the full path.
    fn acl_file_unreadable(&mut self, why: &str) {
        let text = format!("Error loading ACLs, opening file '{}': {why}", self.config.aclfile);
        self.warn_about(|config| &config.aclfile, &text);
        self.acl_file_ended(Err(format!("ERR {text}").into()));
    }

    /// Installs the loaded users, and disconnects all clients of users other than `default`.
    fn users_loaded(&mut self, users: Result<Users, ErrorReply>) {
        match users {
            Err(why) => self.acl_file_ended(Err(why)),
            Ok(users) => {
                let default = self.acl.find(DEFAULT).unwrap_or_default();
                let gone = self.conns.iter().filter(|conn| conn.is_client() && conn.user != default);
                let gone: Vec<ConnId> = gone.map(|conn| conn.id).collect();
                self.acl.replace_all(users, self.config.requirepass.as_deref());
                self.acl_file_ended(Ok(()));
                gone.into_iter().for_each(|id| self.close(id));
            }
        }
    }

    fn acl_file_ended(&mut self, result: Result<(), ErrorReply>) {
        self.files.users = None;
        self.unblock_node(result);
    }
}

const NO_FILE: &str = "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the \
                       ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file \
                       set) in order to store users in the Redis configuration.";
