//! Packets from versions after Redis 7.0: known parts are read, and the rest is skipped.
//!
//! The packets are built byte by byte in the layout of Redis 7.2 and Valkey, so the tests do not depend on
//! our encoder. The header is from a captured packet.

use std::assert_matches;

use bus::{Arrival, Body, Decoder, Extension, HEADER_LEN, Kind, Packet, PacketError};

const NAME: &str = "0123456789abcdef0123456789abcdef01234567";

/// A heartbeat of a real node without gossip and extensions.
fn bare_header() -> Vec<u8> {
    let mut packet = crate::redis::captured("ping");
    packet.truncate(HEADER_LEN);
    packet[14..16].fill(0);
    packet
}

/// Builds an extension: length, kind, two unused bytes, and the data, padded to a multiple of eight bytes.
fn extension(kind: u16, data: &[u8]) -> Vec<u8> {
    let length = 8 + data.len().next_multiple_of(8);
    let mut bytes = (length as u32).to_be_bytes().to_vec();
    bytes.extend(kind.to_be_bytes());
    bytes.extend([0, 0]);
    bytes.extend(data);
    bytes.resize(length, 0);
    bytes
}

/// The captured header, followed by these extensions.
fn heartbeat(extensions: &[Vec<u8>]) -> Vec<u8> {
    let mut packet = bare_header();
    packet[2214..2216].copy_from_slice(&(extensions.len() as u16).to_be_bytes());
    packet[2253] |= 4;
    extensions.iter().for_each(|bytes| packet.extend(bytes));
    let length = packet.len() as u32;
    packet[4..8].copy_from_slice(&length.to_be_bytes());
    packet
}

pub(crate) fn extensions(packet: &[u8]) -> Vec<Extension<'_>> {
    match Packet::parse(packet).expect("a good packet").body {
        Body::Beat(beat) => beat.extensions.iter().collect(),
        other => panic!("no heartbeat: {other:?}"),
    }
}

fn forgotten(seconds: u64) -> Vec<u8> {
    [NAME.as_bytes(), &seconds.to_be_bytes()].concat()
}

#[test]
fn redis_7_2_extensions_are_parsed() {
    let packet = heartbeat(&[
        extension(0, b"one.example.org\0"),
        extension(1, b"a name for people\0"),
        extension(2, &forgotten(60)),
        extension(3, NAME.as_bytes()),
    ]);
    let id = NAME.parse().expect("an id");
    let expected = [
        Extension::Hostname("one.example.org"),
        Extension::HumanName("a name for people"),
        Extension::ForgottenNode(id, 60),
        Extension::ShardId(id),
    ];
    assert_eq!(extensions(&packet), expected);
}

#[test]
fn parsing_continues_after_an_unknown_extension() {
    for kind in [4, 77, u16::MAX] {
        for data in [&[][..], &[0xff; 3], &[0; 4000]] {
            let packet = heartbeat(&[extension(kind, data), extension(0, b"one.example.org\0")]);
            assert_eq!(extensions(&packet), [Extension::Other(kind), Extension::Hostname("one.example.org")]);
        }
    }
}

#[test]
fn a_known_extension_with_malformed_data_is_skipped() {
    let bad = [
        extension(0, b""),
        extension(0, b"without its end."),
        extension(0, b"no \xff text\0"),
        extension(1, b""),
        extension(2, NAME.as_bytes()),
        extension(2, &[b'x'; 48]),
        extension(3, &NAME.as_bytes()[..32]),
        extension(3, &[0; 40]),
    ];
    for one in &bad {
        let packet = heartbeat(&[one.clone(), extension(3, NAME.as_bytes())]);
        let [first, second] = extensions(&packet)[..] else { panic!("two of them") };
        assert_matches!(first, Extension::Other(_));
        assert_eq!(second, Extension::ShardId(NAME.parse().expect("an id")));
    }
    // A future version may make an extension longer.
    let longer = heartbeat(&[extension(3, &[NAME.as_bytes(), &[7; 24]].concat())]);
    assert_eq!(extensions(&longer), [Extension::ShardId(NAME.parse().expect("an id"))]);
}

#[test]
fn decoding_continues_after_a_truncated_packet() {
    let whole = heartbeat(&[extension(2, &forgotten(1)), extension(3, NAME.as_bytes())]);
    for length in HEADER_LEN..whole.len() {
        let mut cut = whole[..length].to_vec();
        cut[4..8].copy_from_slice(&(length as u32).to_be_bytes());
        let why = Packet::parse(&cut).expect_err("a part is missing");
        assert_matches!(why, PacketError::ExtensionCut | PacketError::Length { .. }, "{length}: {why}");
        let mut decoder = Decoder::new(1000);
        decoder.feed(&[&cut[..], &whole].concat());
        assert_eq!(decoder.next(), Ok(Some(Arrival::Packet(cut.into()))), "its length is honest");
        assert_eq!(decoder.next(), Ok(Some(Arrival::Packet(whole.clone().into()))));
    }
}

/// Valkey marks a light header with the highest bit of the packet type, and sends it only to nodes that
/// support it (see `valkey.rs`). On a full-size packet, that bit makes the type unknown.
#[test]
fn the_light_header_bit_gives_an_unknown_packet_type() {
    let mut short = heartbeat(&[]);
    short[12] |= 0x80;
    let mut decoder = Decoder::new(1000);
    let whole = heartbeat(&[]);
    decoder.feed(&[&short[..], &whole].concat());
    let kind = Kind::Ping.number() | 0x8000;
    assert_eq!(decoder.next(), Ok(Some(Arrival::Dropped { kind, why: PacketError::Kind(kind) })));
    assert_eq!(decoder.next(), Ok(Some(Arrival::Packet(whole.into()))));
}
