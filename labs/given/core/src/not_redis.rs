//! Recognises replies from programs that are not Redis servers.

use std::fmt;

/// A web server that answers on a port where a Redis server was expected.
///
/// On a Mac, AirPlay listens on port 7000 on all addresses. A node on 127.0.0.1 takes precedence, but when
/// the node crashes, AirPlay gets its connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotRedis {
    port: u16,
    is_airplay: bool,
}

impl NotRedis {
    /// Recognises a web server by the first bytes of its reply. `None`: the reply may be from Redis.
    pub fn of(answer: &[u8], port: u16) -> Option<NotRedis> {
        // Some servers answer an invalid request with only an HTML page, without a status line.
        let begins = [&b"HTTP/"[..], b"RTSP/", b"<!DOCTYPE", b"<html"];
        let begins_with =
            |word: &&[u8]| answer.get(..word.len()).is_some_and(|head| head.eq_ignore_ascii_case(word));
        begins.iter().find(|word| begins_with(word))?;
        let is_airplay =
            airplay_listens_on(port) || answer.windows(8).any(|word| word.eq_ignore_ascii_case(b"AirTunes"));
        Some(NotRedis { port, is_airplay })
    }

    /// "AirPlay", or "a web server".
    pub fn name(&self) -> &'static str {
        if self.is_airplay { "AirPlay" } else { "a web server" }
    }

    /// Whether the server is a Mac's AirPlay, which still lets a node listen on this port of 127.0.0.1.
    pub fn is_airplay(&self) -> bool {
        self.is_airplay
    }

    /// Advice for the user.
    pub fn advice(&self) -> &'static str {
        match self.is_airplay {
            true => "Start the node again, or turn off AirPlay Receiver in the Mac's settings",
            false => "Is this the right port? If so, stop the web server and start the node",
        }
    }
}

impl fmt::Display for NotRedis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} answers on port {} while no node does", self.name(), self.port)
    }
}

/// Whether this is a Mac, and its AirPlay Receiver listens on `port` on all addresses.
pub fn airplay_listens_on(port: u16) -> bool {
    cfg!(target_os = "macos") && [5000, 7000].contains(&port)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn web_servers_and_airplay_are_recognised_by_their_replies() {
        let describe = |answer: &str| NotRedis::of(answer.as_bytes(), 7001).map(|found| found.to_string());
        let airplay = "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nServer: AirTunes/595.13.1\r\n\r\n";
        assert_eq!(describe(airplay).as_deref(), Some("AirPlay answers on port 7001 while no node does"));
        for web in ["HTTP/1.1 400 Bad Request\r\n", "<!doctype html>", "<HTML>"] {
            assert_eq!(
                describe(web).as_deref(),
                Some("a web server answers on port 7001 while no node does"),
                "{web}"
            );
        }
        for redis in ["+PONG\r\n", "-ERR unknown command 'HTTP/'\r\n", "$5\r\nHTTP/\r\n", "HTT", ""] {
            assert_eq!(describe(redis), None, "{redis}");
        }
    }
}
