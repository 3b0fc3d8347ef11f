//! HTTP where RESP should be: a browser that talks to this node, and a web server that answers in place of another node.

use core_types::{Args, Millis, NotRedis};

use crate::node::Node;
use crate::node::conn::Conn;

/// The other side may try again each second, and once a minute is enough to read it.
const SELDOM: Millis = Millis::from_secs(60);

/// When the log last warned of each of the two.
#[derive(Default)]
pub(super) struct HttpWarnings {
    browser: Option<Millis>,
    web_server: Option<Millis>,
}

fn is_due(last: &mut Option<Millis>, now: Millis) -> bool {
    let due = last.is_none_or(|then| now.since(then) > SELDOM);
    if due {
        *last = Some(now);
    }
    due
}

/// The first or the second line of a request of HTTP.
pub(super) fn is_http(args: Args<'_>) -> bool {
    args.is(0, "post") || args.is(0, "host:")
}

impl Node {
    /// A page in a browser can make it send anything to this port, as the body of a request. So its first lines end the
    /// connection, before the body is read.
    #[cold]
    pub(super) fn hang_up_on_http(&mut self, conn: &mut Conn) {
        if is_due(&mut self.http_warnings.browser, self.now) {
            self.warn(format!(
                "Possible SECURITY ATTACK detected: {} sends POST or Host: as a command, as a browser does that is made to \
                 talk to this port. Connection aborted.",
                conn.addr
            ));
        }
        self.drop_taken(conn);
    }

    /// The first bytes have come on a connection that we have opened. The log says so if they are a web server's: what else it
    /// says of them then is hard to understand.
    #[cold]
    pub(super) fn first_heard(&mut self, conn: &Conn, data: &[u8]) {
        let Some(target) = &conn.target else { return };
        let Some(found) = NotRedis::of(data, target.port) else { return };
        if is_due(&mut self.http_warnings.web_server, self.now) {
            self.warn(format!("At {}, {found}. {}.", target.host, found.advice()));
        }
    }
}
