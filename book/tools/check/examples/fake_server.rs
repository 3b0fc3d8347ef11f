//! A fake `ha-server` and `ha-cli` for the tests of the session runner. The server can be started, queried
//! and killed, but speaks only enough RESP to identify itself. The program is also the preprocessor of the
//! test books. It is an example because `cargo test` builds examples.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match arguments.as_slice() {
        ["preprocess", "supports", _] => {}
        ["preprocess"] => book_preprocessor::preprocess(std::io::stdin(), std::io::stdout()).expect("a book"),
        ["server", "--port", port] => serve(port, "ha-server"),
        ["server", "--port", port, "--as", name] => serve(port, name),
        ["server", file] => {
            let config = std::fs::read_to_string(file).expect("the file");
            serve(config.trim_start_matches("port ").trim(), "ha-server");
        }
        ["server", rest @ ..] => {
            println!("*** FATAL CONFIG *** {rest:?}");
            std::process::exit(1);
        }
        ["cli", "-p", port, "hang"] => {
            println!("before");
            ask(port, &["SET", "hang", "runs"]);
            loop {
                std::thread::park();
            }
        }
        ["cli", "-p", port] => {
            for line in std::io::stdin().lines() {
                let line = line.expect("text");
                println!("{}", ask(port, &line.split_whitespace().collect::<Vec<_>>()));
            }
        }
        ["cli", "-p", port, args @ ..] | ["cli", "--raw", "-p", port, args @ ..] => {
            println!("{}", ask(port, args));
        }
        other => panic!("{other:?}"),
    }
}

fn serve(port: &str, name: &str) {
    let listener = TcpListener::bind(format!("127.0.0.1:{port}")).expect("a free port");
    let pid = std::process::id();
    println!("{pid}:M 21 Nov 2026 10:00:00.{:03} * Server initialized", pid % 1000);
    println!("{pid}:M 21 Nov 2026 10:00:00.{:03} * Ready on {port}", pid % 1000);
    std::io::stdout().flush().expect("somebody reads it");
    let mut data = BTreeMap::new();
    let mut asked = 0;
    for stream in listener.incoming() {
        let mut stream = stream.expect("a connection");
        let mut line = String::new();
        let mut reader = BufReader::new(&stream);
        let _ = reader.read_line(&mut line);
        if line == "PING\r\n" {
            let _ = (&stream).write_all(b"+PONG\r\n");
            line.clear();
            let _ = reader.read_line(&mut line);
        }
        let args: Vec<&str> = line.split_whitespace().collect();
        let reply = match args.as_slice() {
            ["SET", key, value] => {
                data.insert(key.to_string(), value.to_string());
                "OK".to_string()
            }
            ["GET", key] => data.get(*key).cloned().unwrap_or("(nil)".into()),
            ["INFO"] => format!("# Replication\r\nport:{port}\r\nid:{pid:040x}\r\nlag:{}\r\n", pid % 10),
            ["INFO", "server"] => {
                let info = format!("server_name:{name}");
                format!("${}\r\n{info}\r\n", info.len())
            }
            ["ID"] => format!("\"{pid:040x}\""),
            ["OWN", id] => if *id == format!("{pid:040x}") { "mine" } else { "not mine" }.to_string(),
            ["REFUSE"] => "(error) ERR refused".to_string(),
            ["COUNT"] => {
                asked += 1;
                format!("(integer) {asked}")
            }
            // Lets a test learn the server's actual port.
            ["TELL", path] => {
                std::fs::write(path, port).expect("a file");
                "OK".to_string()
            }
            _ => continue,
        };
        let _ = write!(stream, "{reply}");
    }
}

fn ask(port: &str, args: &[&str]) -> String {
    let Ok(mut stream) = TcpStream::connect(format!("127.0.0.1:{port}")) else {
        println!("Could not connect to Redis at 127.0.0.1:{port}: Connection refused");
        std::process::exit(1);
    };
    writeln!(stream, "{}", args.join(" ")).expect("it listens");
    stream.shutdown(Shutdown::Write).expect("it is open");
    let mut reply = String::new();
    stream.read_to_string(&mut reply).expect("a reply");
    reply
}
