//! Authentication and ACL checks, which come before all other checks of a command.

use core_types::Args;
use keyspace::{ErrorReply, Flags};

use crate::acl::{Context, Denial, Denied, Reason};
use crate::host::Node;
use crate::host::conn::Conn;
use crate::table::Call;

impl Node {
    /// Checks that the client is authenticated, if required, and that its user may run this command.
    #[inline]
    pub(crate) fn authorize(&mut self, conn: &Conn, call: Call, args: Args<'_>) -> Result<(), ErrorReply> {
        if !conn.authenticated && !call.spec.flags.contains(Flags::NO_AUTH) && !self.acl.is_open() {
            return Err("NOAUTH Authentication required.".into());
        }
        self.acl.check(conn.user, call, args, conn.db).map_err(|denied| {
            self.note_denied(conn, call, args, denied, context_of(conn));
            match denied {
                Denied::Database => "NOPERM this user has no permissions to access this database".into(),
                Denied::Command => {
                    format!("NOPERM this user has no permissions to run the '{}' command", call.spec.name)
                        .into()
                }
                Denied::Key(_) => {
                    "NOPERM this user has no permissions to access one of the keys used as arguments".into()
                }
                Denied::Channel(_) => {
                    "NOPERM this user has no permissions to access one of the channels used as arguments"
                        .into()
                }
                Denied::Pattern(option, _) => {
                    format!("ERR {option} option of SORT denied due to insufficient ACL permissions.").into()
                }
            }
        })
    }

    /// Checks a queued command again at `EXEC`, because the ACL rules may have changed.
    pub(crate) fn authorize_queued(
        &mut self,
        conn: &Conn,
        call: Call,
        args: Args<'_>,
    ) -> Result<(), ErrorReply> {
        self.acl.check(conn.user, call, args, conn.db).map_err(|denied| {
            self.note_denied(conn, call, args, denied, Context::Transaction);
            let why = match denied {
                Denied::Database => "no permission to access the database",
                Denied::Command => "no permission to execute the command or subcommand",
                Denied::Key(_) | Denied::Pattern(..) => "no permission to touch the specified keys",
                Denied::Channel(_) => "no permission to access one of the channels used as arguments",
            };
            format!(
                "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This \
                 command is no longer allowed for the following reason: {why}").into()
        })
    }

    #[cold]
    fn note_denied(&mut self, conn: &Conn, call: Call, args: Args<'_>, denied: Denied, context: Context) {
        let (reason, object) = match denied {
            Denied::Database => (Reason::Database, call.spec.name.as_bytes()),
            Denied::Command => (Reason::Command, call.spec.name.as_bytes()),
            Denied::Key(index) | Denied::Pattern(_, index) => (Reason::Key, &args[index]),
            Denied::Channel(index) => (Reason::Channel, &args[index]),
        };
        let user = self.acl.name_of(conn.user).to_vec();
        self.log_denial(conn, reason, context, object, user);
    }

    /// Adds a failed login to the ACL log.
    pub(crate) fn note_failed_login(&mut self, conn: &Conn, command: &[u8], user: &[u8]) {
        self.log_denial(conn, Reason::Login, context_of(conn), command, user.to_vec());
    }

    fn log_denial(&mut self, conn: &Conn, reason: Reason, context: Context, object: &[u8], user: Vec<u8>) {
        let client = crate::host::commands::describe_client(self, conn).trim_end().to_owned();
        let denial =
            Denial { count: 0, reason, context, object: object.to_vec(), user, at: self.now, client };
        self.acl.acl_log.add(denial, self.config.acllog_max_len);
    }
}

fn context_of(conn: &Conn) -> Context {
    if conn.transaction.is_some() { Context::Transaction } else { Context::TopLevel }
}
