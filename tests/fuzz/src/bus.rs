//! Fuzzes the decoder of the cluster bus.

use ::bus::{Arrival, BadStream, Body, Decoder, Extension, Packet, encode};
use bytes::BytesMut;

use crate::{Chunking, bounded, in_all_chunkings};

/// The decoder's limit on packet size.
const MAX_PACKET: u64 = 4096;

/// Allowed bytes of memory per input byte: a packet is stored once and re-encoded once.
const FACTOR: usize = 64;

/// Decodes `data` as a bus stream and as a single packet. Each valid packet must survive a round trip.
///
/// # Panics
/// If a property is violated: see the crate documentation.
pub fn check(data: &[u8]) {
    bounded(data.len(), FACTOR, || {
        let (arrivals, _) = in_all_chunkings(data, decode);
        for arrival in &arrivals {
            if let Arrival::Packet(bytes) = arrival
                && let Ok(packet) = Packet::parse(bytes)
            {
                round_trip(&packet);
            }
        }
        if let Ok(packet) = Packet::parse(data) {
            round_trip(&packet);
        }
    });
}

/// Returns everything that was decoded, and the error that ended decoding.
fn decode(pieces: Chunking<'_>) -> (Vec<Arrival>, Option<BadStream>) {
    let (mut decoder, mut arrivals) = (Decoder::new(MAX_PACKET), Vec::new());
    for piece in pieces {
        decoder.feed(piece);
        loop {
            match decoder.next() {
                Ok(Some(arrival)) => arrivals.push(arrival),
                Ok(None) => break,
                Err(why) => return (arrivals, Some(why)),
            }
        }
    }
    (arrivals, None)
}

fn round_trip(packet: &Packet<'_>) {
    let mut out = BytesMut::new();
    let header = &packet.header;
    match packet.body {
        Body::Beat(beat) => {
            // Unknown extensions are not re-encoded.
            let known = beat.extensions.iter().filter(|one| !matches!(one, Extension::Other(_)));
            let extensions: Vec<Extension<'_>> = known.collect();
            encode::beat(&mut out, packet.kind, header, beat.gossip.iter(), &extensions);
            let again = Packet::parse(&out).expect("what was written is a packet");
            let Body::Beat(written) = again.body else { panic!("no heartbeat any more") };
            assert!(written.gossip.iter().eq(beat.gossip.iter()));
            assert!(written.extensions.iter().eq(extensions));
            assert_eq!((again.kind, again.header.sender), (packet.kind, header.sender));
            return;
        }
        Body::Fail(about) => encode::fail(&mut out, header, about),
        Body::Publish { channel, message } => {
            assert!(encode::publish(&mut out, packet.kind, header, channel, message));
        }
        Body::Update { config_epoch, node, slots } => {
            encode::update(&mut out, header, config_epoch, node, slots);
        }
        Body::Nothing => encode::plain(&mut out, packet.kind, header),
    }
    assert_eq!(Packet::parse(&out).as_ref(), Ok(packet));
}
