//! A fake cluster node, through which a test sends arbitrary packets on the bus.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};

use bus::{Bitmap, Header, Kind, encode, node_flag};
use bytes::BytesMut;
use core_types::{Epoch, NodeId, Offset};

use crate::{Server, free_port, wait};

/// An empty slot bitmap.
pub const NO_SLOTS: Bitmap = [0; 2048];

/// A cluster peer that the test controls.
#[derive(Debug)]
pub struct FakePeer {
    /// The node ID.
    pub id: NodeId,
    listener: TcpListener,
    /// The link that the node opened to this peer.
    inbound: Option<TcpStream>,
    node_port: u16,
    /// The link that this peer opened to the node.
    outbound: TcpStream,
}

impl FakePeer {
    /// Connects to the bus as an unknown sender.
    ///
    /// # Panics
    /// If the node does not accept the connection.
    pub fn without_meeting(node: &Server, id: NodeId) -> FakePeer {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let node_port = node.bus_port();
        FakePeer { id, listener, inbound: None, node_port, outbound: connect(node_port) }
    }

    /// Joins the node's cluster through `CLUSTER MEET`. The peer's client port is one below its bus port.
    pub fn member(node: &Server, id: NodeId) -> FakePeer {
        let mut peer = FakePeer::without_meeting(node, id);
        let (port, bus_port) = peer.ports();
        node.ok(&format!("CLUSTER MEET 127.0.0.1 {port} {bus_port}"));
        peer.listener.set_nonblocking(true).expect("an option that is always there");
        let (mut inbound, _) = wait::find("the node to call", || peer.listener.accept().ok());
        inbound.set_nonblocking(false).expect("an option that is always there");
        inbound.set_read_timeout(Some(wait::TIMEOUT)).expect("a timeout");
        let greeting = read_packet(&mut inbound).expect("a first word");
        assert_eq!(greeting[12..14], [0, Kind::Meet as u8], "the first packet is a MEET");
        let pong = peer.packet(|header, out| encode::beat(out, Kind::Pong, header, [], &[]));
        inbound.write_all(&pong).expect("the node listens");
        peer.inbound = Some(inbound);
        let id = peer.id.to_string();
        wait::until("the handshake", || node.cluster_view().get(&id).is_some_and(|line| line.connected));
        // Identify the outbound link as that of a member.
        assert!(peer.settle());
        peer
    }

    /// The client port and the bus port.
    pub fn ports(&self) -> (u16, u16) {
        let bus_port = self.listener.local_addr().expect("its address").port();
        (bus_port - 1, bus_port)
    }

    /// The header of a master with these slots.
    pub fn header<'a>(&self, slots: &'a Bitmap) -> Header<'a> {
        header(self.id, self.ports(), slots)
    }

    /// Builds a packet with the header from [`FakePeer::header`].
    pub fn packet(&self, build: impl FnOnce(&Header<'_>, &mut BytesMut)) -> Vec<u8> {
        encoded(|out| build(&self.header(&NO_SLOTS), out))
    }

    /// Sends bytes. [`FakePeer::settle`] shows whether the node has closed the link.
    pub fn send(&mut self, bytes: &[u8]) {
        // The node may close the link in the middle of the write.
        let _ = self.outbound.write_all(bytes);
    }

    /// Sends a PING and waits for the PONG, so that all earlier packets have been processed. If the node has
    /// closed the link, reconnects and returns false.
    pub fn settle(&mut self) -> bool {
        let ping = self.packet(|header, out| encode::beat(out, Kind::Ping, header, [], &[]));
        self.send(&ping);
        let deadline = wait::Deadline::after(wait::TIMEOUT);
        let answered = loop {
            deadline.check("packets before the answer to a ping");
            match read_packet(&mut self.outbound) {
                Ok(packet) if packet[12..14] == [0, Kind::Pong as u8] => break true,
                Ok(_) => {}
                Err(_) => break false,
            }
        };
        if !answered {
            self.outbound = connect(self.node_port);
        }
        answered
    }

    /// Closes the link, and waits until the node has processed everything and closed it too.
    pub fn end(mut self) {
        let _ = self.outbound.shutdown(Shutdown::Write);
        let _ = self.outbound.read_to_end(&mut Vec::new());
    }

    /// Sends one packet, and waits until the node has counted it. No other peer may send meanwhile.
    pub fn deliver(&mut self, node: &Server, packet: &[u8]) {
        let received = || node.cluster_info("cluster_stats_messages_received");
        let before = received();
        self.send(packet);
        wait::until("a packet to be heard", || packet.is_empty() || received() != before);
    }
}

/// The header of a master in epoch 0, with this client port and bus port.
pub fn header(sender: NodeId, (port, bus_port): (u16, u16), slots: &Bitmap) -> Header<'_> {
    Header {
        sender,
        current_epoch: Epoch(0),
        config_epoch: Epoch(0),
        offset: Offset(0),
        slots,
        master: None,
        ip: "",
        port,
        plain_port: 0,
        bus_port,
        flags: node_flag::MASTER,
        down: false,
        message_flags: 0,
    }
}

/// The bytes that `encode` writes.
pub fn encoded(encode: impl FnOnce(&mut BytesMut)) -> Vec<u8> {
    let mut out = BytesMut::new();
    encode(&mut out);
    out.to_vec()
}

fn connect(bus_port: u16) -> TcpStream {
    let stream = TcpStream::connect(("127.0.0.1", bus_port)).expect("the bus port");
    stream.set_read_timeout(Some(wait::TIMEOUT)).expect("a timeout");
    stream
}

/// Records a packet in which `node` announces its present role, epoch and slots.
pub fn record_packet(node: &Server) -> Vec<u8> {
    let port = free_port();
    let listener = TcpListener::bind(("127.0.0.1", port)).expect("the port is free");
    node.ok(&format!("CLUSTER MEET 127.0.0.1 {} {port}", free_port()));
    read_packet(&mut listener.accept().expect("the node connects").0).expect("a MEET")
}

/// Sends a recorded packet to `node`, as if it had been delayed.
pub fn replay_packet(packet: &[u8], node: &Server) {
    connect(node.bus_port()).write_all(packet).expect("the node reads");
}

/// Reads one packet of whatever kind.
pub fn read_packet(stream: &mut TcpStream) -> std::io::Result<Vec<u8>> {
    let mut packet = vec![0; 8];
    stream.read_exact(&mut packet)?;
    let length = u32::from_be_bytes([packet[4], packet[5], packet[6], packet[7]]) as usize;
    packet.resize(length.max(16), 0);
    stream.read_exact(&mut packet[8..])?;
    Ok(packet)
}
