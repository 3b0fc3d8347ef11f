//! The server of `cargo book serve`, over real sockets.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::Command;
use std::time::Duration;

use book::serve::Site;

/// A site with a page, a style sheet and a 404 page. A file next to its folder must not be served.
fn site() -> (tempfile::TempDir, Site, SocketAddr) {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().join("book");
    std::fs::create_dir_all(root.join("css")).unwrap();
    std::fs::write(folder.path().join("secret.txt"), "secret").unwrap();
    std::fs::write(root.join("index.html"), "<html><body><p>Hello</p></body></html>").unwrap();
    std::fs::write(root.join("404.html"), "<html><body><p>Nowhere</p></body></html>").unwrap();
    std::fs::write(root.join("css/a.css"), "p { color: red }").unwrap();
    let site = Site::listen(root, "127.0.0.1", 0).unwrap().with_engine(fake_engine()).unwrap();
    let address = site.address().unwrap();
    site.start();
    (folder, site, address)
}

/// A fake engine that echoes each request.
fn fake_engine() -> Command {
    let mut engine = Command::new("sh");
    engine.args(["-c", "while read -r line; do echo \"{\\\"asked\\\":$line}\"; done"]);
    engine
}

/// Sends the request line and headers verbatim. A client library would normalise the path.
fn send(address: SocketAddr, line: &str, fields: &str, body: &str) -> String {
    let mut stream = TcpStream::connect(address).unwrap();
    let length = body.len();
    write!(stream, "{line} HTTP/1.1\r\n{fields}Content-Length: {length}\r\nConnection: close\r\n\r\n{body}")
        .unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer
}

fn request(address: SocketAddr, line: &str) -> String {
    send(address, line, "Host: localhost\r\n", "")
}

#[test]
fn pages_and_assets_have_their_content_types() {
    let (_folder, site, address) = site();
    let page = request(address, "GET /");
    assert!(page.starts_with("HTTP/1.0 200 "), "{page}");
    assert!(page.contains("Content-Type: text/html; charset=utf-8"), "{page}");
    assert!(page.contains("<p>Hello</p><script>"), "{page}");
    let style = request(address, "GET /css/a.css?version=1");
    assert!(style.starts_with("HTTP/1.0 200 ") && style.contains("Content-Type: text/css"), "{style}");
    assert!(style.ends_with("p { color: red }"), "{style}");
    let folder = request(address, "GET /css");
    assert!(folder.starts_with("HTTP/1.0 301 ") && folder.contains("Location: /css/"), "{folder}");
    site.stop();
}

#[test]
fn paths_outside_the_folder_get_the_404_page() {
    let (_folder, site, address) = site();
    for path in [
        "/none.html",
        "/../secret.txt",
        "/css/../../secret.txt",
        "/%2e%2e/secret.txt",
        "/..%2fsecret.txt",
        "//../secret.txt",
    ] {
        let answer = request(address, &format!("GET {path}"));
        assert!(answer.starts_with("HTTP/1.0 404 ") && answer.contains("Nowhere"), "{path}: {answer}");
    }
    site.stop();
}

#[test]
fn only_get_and_head_requests_are_allowed() {
    let (_folder, site, address) = site();
    assert!(request(address, "POST /").starts_with("HTTP/1.0 405 "));
    let head = request(address, "HEAD /");
    assert!(head.starts_with("HTTP/1.0 200 ") && !head.contains("Hello"), "{head}");
    site.stop();
}

#[test]
fn the_engine_rejects_cross_site_requests() {
    let (_folder, site, address) = site();
    let port = address.port();
    let ours = format!("Host: localhost:{port}\r\nOrigin: http://localhost:{port}\r\n");
    let answer = send(address, "POST /play/run", &ours, "{\"version\":1,\"scenes\":true}");
    assert!(answer.starts_with("HTTP/1.0 200 ") && answer.contains("{\"asked\":{\"version\":1,"), "{answer}");
    let lines = send(address, "POST /play/run", &ours, "{\n\"version\":2}");
    assert!(lines.contains("{\"asked\":{ \"version\":2}}"), "{lines}");
    assert!(send(address, "GET /play/run", &ours, "").starts_with("HTTP/1.0 405 "));
    // The engine's address is only inserted into pages that may use the engine.
    let page = |host: &str| send(address, "GET /", &format!("Host: {host}\r\n"), "");
    assert!(page(&address.to_string()).contains("playEngine"));
    assert!(!page("example.org").contains("playEngine"));
    for others in [
        format!("Host: localhost:{port}\r\n"),
        format!("Host: localhost:{port}\r\nOrigin: http://example.org\r\n"),
        format!("Host: localhost:{port}\r\nOrigin: null\r\n"),
        format!("Host: example.org:{port}\r\nOrigin: http://example.org:{port}\r\n"),
        format!(
            "Host: localhost:{port}\r\nOrigin: http://localhost:{port}\r\nOrigin: http://example.org\r\n"
        ),
    ] {
        let answer = send(address, "POST /play/run", &others, "{\"version\":1,\"scenes\":true}");
        assert!(answer.starts_with("HTTP/1.0 403 ") && !answer.contains("asked"), "{others}{answer}");
    }
    site.stop();
}

/// Reads a page as a browser does, and returns the connection if the response allows keep-alive.
fn read_as_browsers_do(stream: TcpStream) -> Option<TcpStream> {
    stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    let mut answer = Vec::new();
    let mut reader = BufReader::new(&stream);
    while !answer.ends_with(b"</html>") {
        let read = reader.read_until(b'>', &mut answer).expect("an answer");
        assert!(read > 0, "the page is cut off");
    }
    answer.starts_with(b"HTTP/1.1").then_some(stream)
}

#[test]
fn all_concurrent_connections_are_answered() {
    // Use a new server each time: connections only got stuck while the thread pool was still small.
    for _ in 0..200 {
        let (_folder, site, address) = site();
        let streams: Vec<TcpStream> = (0..12)
            .map(|_| {
                let mut stream = TcpStream::connect(address).unwrap();
                write!(stream, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
                stream
            })
            .collect();
        let open: Vec<_> = streams.into_iter().map(read_as_browsers_do).collect();
        drop(open);
        site.stop();
    }
}

#[test]
fn a_poll_with_an_old_version_is_answered_immediately() {
    let (_folder, site, address) = site();
    let answer = request(address, "GET /-live?12345");
    assert!(answer.contains("\"version\":0") && answer.contains("\"problems\":[]"), "{answer}");
    site.stop();
}
