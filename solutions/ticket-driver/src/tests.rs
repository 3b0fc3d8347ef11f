//! What a client cannot observe. The other tests, in `tests/`, use real processes.

use super::*;

/// A design that answers nothing.
struct Silent;

impl Actor<LosslessFailover> for Silent {
    fn call(&mut self, _place: Place, _call: Call<'_, Incr>) -> Vec<Effect<Answer>> {
        Vec::new()
    }
}

#[tokio::test]
async fn only_requests_that_have_timed_out_are_forgotten() {
    let mut server = Server {
        options: Options { member: 0, port: 1, no_fsync: true, trace: false, pidfile: None },
        design: Box::new(Silent),
        fingerprint: [0; 8],
        peer_fingerprints: [[0; 8]; MEMBERS],
        socket: UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap(),
        file: StateFile::new::<()>(PathBuf::new(), false),
        started: (Instant::now(), Duration::ZERO),
        alarm: None,
        waiting: BTreeMap::new(),
        cut_ports: Vec::new(),
        timeline: None,
    };
    let (sender, requests) = mpsc::channel(8);
    let ask = |command: &str| {
        let (reply_to, reply) = oneshot::channel();
        sender.try_send((ArgsBuf::from_parts(command.split(' ')), reply_to)).unwrap();
        reply
    };

    // A timeout drops the receiver.
    drop(ask("INCR tickets"));
    let _still_waiting = ask("INCR tickets");
    tokio::select! {
        Err(error) = server.handle_events(requests) => panic!("{error}"),
        pong = ask("PING") => assert_eq!(pong.unwrap(), b"+PONG\r\n"),
    }
    assert_eq!(server.waiting.len(), 1);
}

/// On Windows, every UDP socket reports a closed port. Elsewhere the test needs a connected one.
#[tokio::test]
async fn a_member_that_is_down_does_not_fail_the_next_receive() {
    let peer_address = SocketAddr::from((Ipv4Addr::LOCALHOST, system::free_port()));
    let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    socket.connect(peer_address).await.unwrap();
    socket.send(b"lost").await.unwrap();

    let peer = UdpSocket::bind(peer_address).await.unwrap();
    peer.send_to(b"back", socket.local_addr().unwrap()).await.unwrap();
    assert_eq!(next_datagram(&socket, &mut [0; 8]).await.unwrap(), (4, peer_address));
}
