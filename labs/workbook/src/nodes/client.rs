//! A minimal client that asks a node for its state.

mod reply;

use std::io::{BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::Result;
pub(super) use reply::{ErrorReply, Reply};

const TIMEOUT: Duration = Duration::from_millis(500);

/// The timeout of [`request`]. It is long, because a command such as `INCR` cannot be sent again.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Sends one inline command, and returns the text of its reply. An error reply fails with an [`ErrorReply`].
pub(super) fn ask(port: u16, command: &str) -> Result<String> {
    Reply::read(&mut send(port, command)?)?.into_text()
}

/// Sends inline commands together and returns their replies' texts.
pub(super) fn ask_all<const N: usize>(port: u16, commands: [&str; N]) -> Result<[String; N]> {
    let mut reader = send(port, &commands.join("\r\n"))?;
    let mut texts = [const { String::new() }; N];
    for text in &mut texts {
        *text = Reply::read(&mut reader)?.into_text()?;
    }
    Ok(texts)
}

/// Sends one inline command and returns its reply, a flat list.
pub(super) fn ask_list(port: u16, command: &str) -> Result<Vec<String>> {
    Reply::read(&mut send(port, command)?)?.into_list()
}

/// Like [`ask_list`], but sends `READONLY` first, so that a cluster replica does not redirect the read.
pub(super) fn ask_list_read_only(port: u16, command: &str) -> Result<Vec<String>> {
    let mut reader = send(port, &format!("READONLY\r\n{command}"))?;
    Reply::read(&mut reader)?.into_text()?;
    Reply::read(&mut reader)?.into_list()
}

/// Sends commands as RESP arrays, which lab 12's programs also understand. Returns the last reply.
pub(super) fn request(port: u16, commands: &[&str]) -> Result<Reply> {
    let mut lines = Vec::new();
    for command in commands {
        lines.push(format!("*{}", command.split(' ').count()));
        lines.extend(command.split(' ').map(|word| format!("${}\r\n{word}", word.len())));
    }
    let mut reader = send_with_timeout(port, &lines.join("\r\n"), REQUEST_TIMEOUT)?;
    commands.iter().try_fold(Reply::Nil, |_, _| Reply::read(&mut reader))
}

fn send(port: u16, command: &str) -> Result<BufReader<TcpStream>> {
    send_with_timeout(port, command, TIMEOUT)
}

fn send_with_timeout(port: u16, command: &str, timeout: Duration) -> Result<BufReader<TcpStream>> {
    let address = SocketAddr::from(([127, 0, 0, 1], port));
    let mut stream = TcpStream::connect_timeout(&address, timeout)?;
    stream.set_read_timeout(Some(timeout))?;
    stream.set_write_timeout(Some(timeout))?;
    stream.write_all(format!("{command}\r\n").as_bytes())?;
    Ok(BufReader::new(stream))
}

/// Whether the node has answered with an error, which shows that it is running.
pub(super) fn is_error_reply(error: &anyhow::Error) -> bool {
    error.is::<ErrorReply>()
}

/// Looks up a value in a flat list of names and values.
pub(super) fn value<'a>(list: &'a [String], name: &str) -> Option<&'a str> {
    list.chunks(2).find(|pair| pair[0] == name)?.get(1).map(String::as_str)
}

pub(super) fn field<'a>(info: &'a str, name: &str) -> Option<&'a str> {
    info.lines().find_map(|line| line.trim_end().strip_prefix(name)?.strip_prefix(':'))
}

/// The number of keys in all databases, from `INFO keyspace`.
pub(super) fn keys(info: &str) -> u64 {
    let count = |line: &str| line.split_once(":keys=")?.1.split(',').next()?.parse::<u64>().ok();
    info.lines().filter(|line| line.starts_with("db")).filter_map(count).sum()
}

/// The ports of the connected replicas, from their master's `INFO`.
pub(super) fn replicas(info: &str) -> impl Iterator<Item = u16> {
    let port = |line: &str| line.split_once(",port=")?.1.split(',').next()?.parse().ok();
    info.lines().filter(|line| line.starts_with("slave")).filter_map(port)
}

/// The seconds since the last acknowledgement of the replica on this port, from its master's `INFO`.
pub(super) fn lag(info: &str, replica: u16) -> Option<&str> {
    let port = format!(",port={replica},");
    let row = info.lines().find(|line| line.starts_with("slave") && line.contains(&port))?;
    row.trim_end().split(',').find_map(|pair| pair.strip_prefix("lag="))
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::net::TcpListener;

    use super::*;

    /// Starts a server that answers each connection with this text, and returns its port.
    fn answering(text: &'static str) -> u16 {
        let listener = TcpListener::bind(("127.0.0.1", 0)).expect("a port");
        let port = listener.local_addr().expect("an address").port();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let (mut reader, mut writer) = (&stream, &stream);
                let _ = reader.read(&mut [0; 64]);
                let _ = writer.write_all(text.as_bytes());
            }
        });
        port
    }

    #[test]
    fn a_web_server_is_not_mistaken_for_a_node() {
        let port = answering("HTTP/1.1 403 Forbidden\r\nServer: AirTunes/1\r\n\r\n");
        assert_eq!(ask(port, "INFO").unwrap_err().to_string(), "invalid reply: HTTP/1.1 403 Forbidden");
    }

    #[test]
    fn info_fields_are_matched_by_their_full_name() {
        let info = "# Server\r\nprocess_id:17\r\nrole:master\r\n";
        assert_eq!(field(info, "process_id"), Some("17"));
        assert_eq!(field(info, "process"), None);
    }
}
