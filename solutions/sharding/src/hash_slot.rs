//! From a key to its slot.

use core_types::Slot;
use crc16::{State, XMODEM};

/// The polynomial of CRC16/XMODEM: x¹⁶ + x¹² + x⁵ + 1, without its highest term.
pub const POLYNOMIAL: u16 = 0x1021;

/// CRC16/XMODEM of `bytes`, one bit at a time and without a table.
///
/// Begin with a register of 16 bits that is 0. For each byte, in order:
///
/// 1. Add it (XOR) to the upper half of the register.
/// 2. Eight times, shift the register left by one. If the bit that was shifted out was a 1, add (XOR) [`POLYNOMIAL`].
///
/// After the last byte, the register is the checksum. That of `123456789` is `0x31c3`.
pub fn crc16_by_hand(bytes: &[u8]) -> u16 {
    // <exercise 6.4>
    let mut register: u16 = 0;
    for &byte in bytes {
        register ^= u16::from(byte) << 8;
        for _ in 0..8 {
            let fell_out = register & 0x8000 != 0;
            register <<= 1;
            if fell_out {
                register ^= POLYNOMIAL;
            }
        }
    }
    register
    // </exercise>
}

/// The characters around a hash tag in Redis Cluster. The operator of a proxy may choose others.
pub const BRACES: [u8; 2] = *b"{}";

/// The part of `key` that is hashed. The chapter has the rule, under "Hash tags".
///
/// `open` and `close` are [`BRACES`] in a cluster. A proxy's operator may choose other characters, or the
/// same one twice.
pub fn hash_tag(key: &[u8], [open, close]: [u8; 2]) -> &[u8] {
    // <exercise 6.5 hash_tag>
    let Some(from) = key.iter().position(|&byte| byte == open) else { return key };
    let behind = &key[from + 1..];
    match behind.iter().position(|&byte| byte == close) {
        None | Some(0) => key,
        Some(to) => &behind[..to],
    }
    // </exercise>
}

/// The slot of `key` in a cluster. Every key has a slot, even the empty one.
///
/// Nodes call this for each command. So take the checksum from the crate, which has a table
/// (`State::<XMODEM>::calculate`), and not from [`crc16_by_hand`].
pub fn key_slot(key: &[u8]) -> Slot {
    // <exercise 6.5 key_slot>
    let checksum = State::<XMODEM>::calculate(hash_tag(key, BRACES));
    Slot::new(checksum % Slot::COUNT).expect("a remainder is below the divisor")
    // </exercise>
}
