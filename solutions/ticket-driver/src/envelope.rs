//! The envelope of a file or a datagram: a header, the payload, and a checksum of both.

use crc::{CRC_64_XZ, Crc};

/// Tells the reader how the payload is encoded.
pub(crate) type Header = [u8; 8];

/// Adds the header and the checksum. Without the checksum, damaged bytes could decode as wrong values.
pub(crate) fn pack(header: Header, payload: &[u8]) -> Vec<u8> {
    let mut bytes = [&header, payload].concat();
    bytes.extend(checksum(&bytes));
    bytes
}

/// Returns the header and the payload, or `None` if the bytes are truncated or corrupt.
pub(crate) fn unpack(bytes: &[u8]) -> Option<(Header, &[u8])> {
    let (body, stored) = bytes.split_last_chunk()?;
    let (header, payload) = body.split_first_chunk()?;
    (*stored == checksum(body)).then_some((*header, payload))
}

pub(crate) fn checksum(bytes: &[u8]) -> [u8; 8] {
    // Redis's CRC-64 would accept a file of zeros, which a power failure can leave after `--no-fsync`.
    static CRC: Crc<u64> = Crc::<u64>::new(&CRC_64_XZ);
    CRC.checksum(bytes).to_be_bytes()
}
