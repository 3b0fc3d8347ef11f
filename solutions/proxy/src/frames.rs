//! Decoding and encoding of replies, needed only to join the parts of a split command.

use bytes::{Bytes, BytesMut};
use core_types::{Frame, Protocol, Reply};
use node::layers::wire::{Encoder, FrameDecoder};

/// Decodes a complete reply, as found by the [`Scanner`](crate::reply::Scanner).
pub(crate) fn read(reply: &[u8]) -> Frame {
    let mut bytes = BytesMut::from(reply);
    match FrameDecoder::new().decode(&mut bytes) {
        Ok(Some(frame)) => frame,
        // The scanner checks only lengths, so a reply can still contain an invalid number.
        Ok(None) | Err(_) => Frame::Error("ERR the server sent no reply".to_owned()),
    }
}

/// Encodes a reply.
pub(crate) fn write(frame: &Frame, protocol: Protocol) -> Bytes {
    let mut out = BytesMut::new();
    append(frame, &mut Encoder::new(&mut out, protocol));
    out.freeze()
}

fn append(frame: &Frame, out: &mut Encoder<'_>) {
    match frame {
        Frame::Simple(text) => out.simple(text),
        Frame::Error(text) => out.error(text),
        Frame::Integer(number) => out.integer(*number),
        Frame::Bulk(bytes) => out.bulk(bytes),
        Frame::Null => out.null(),
        Frame::Array(elements) | Frame::Push(elements) => {
            out.array(elements.len());
            elements.iter().for_each(|element| append(element, out));
        }
        Frame::Set(elements) => {
            out.set(elements.len());
            elements.iter().for_each(|element| append(element, out));
        }
        Frame::Map(pairs) => {
            out.map(pairs.len());
            for (key, value) in pairs {
                append(key, out);
                append(value, out);
            }
        }
        Frame::Double(number) => out.double(*number),
        Frame::Boolean(value) => out.boolean(*value),
        Frame::BigNumber(digits) => out.big_number(digits),
        Frame::Verbatim(format, text) => out.verbatim(format, text),
    }
}
