//! The wire format of Protocol Buffers, as far as oned's flat messages use it, in the frames of gRPC. This module has no side effects.

const VARINT: u64 = 0;
const LENGTH_DELIMITED: u64 = 2;

/// The first byte of a frame that is not compressed.
const UNCOMPRESSED: u8 = 0;

/// In bytes: that byte, and the length of the message.
const HEAD_SIZE: usize = 5;

/// It has no `Debug`, because it can be a password.
#[derive(Clone, Copy)]
pub enum Wire<'a> {
    Varint(u64),
    Bytes(&'a [u8]),
}

/// The fields of the one message in a frame, each with its number. `None` if the frame is compressed, incomplete or of another form.
pub fn fields(frame: &[u8]) -> Option<impl Iterator<Item = Option<(u64, Wire<'_>)>>> {
    let (length, mut rest) = frame.strip_prefix(&[UNCOMPRESSED])?.split_first_chunk()?;
    if u32::try_from(rest.len()) != Ok(u32::from_be_bytes(*length)) {
        return None;
    }
    Some(std::iter::from_fn(move || {
        (!rest.is_empty()).then(|| take_field(&mut rest))
    }))
}

fn take_field<'a>(rest: &mut &'a [u8]) -> Option<(u64, Wire<'a>)> {
    let tag = take_varint(rest)?;
    let value = match tag & 7 {
        VARINT => Wire::Varint(take_varint(rest)?),
        LENGTH_DELIMITED => {
            let length = usize::try_from(take_varint(rest)?).ok()?;
            Wire::Bytes(rest.split_off(..length)?)
        }
        _ => return None,
    };
    Some((tag >> 3, value))
}

pub fn take_varint(rest: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    for shift in (0..u64::BITS).step_by(7) {
        let byte = rest.split_off_first()?;
        number |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Some(number);
        }
    }
    None
}

/// The frame of a message with these fields.
pub(crate) fn frame<'a>(fields: impl IntoIterator<Item = (u64, Wire<'a>)>) -> Vec<u8> {
    let mut frame = vec![UNCOMPRESSED; HEAD_SIZE];
    for (number, value) in fields {
        let (wire_type, first, bytes) = match value {
            Wire::Varint(value) => (VARINT, value, &[][..]),
            Wire::Bytes(bytes) => (LENGTH_DELIMITED, bytes.len() as u64, bytes),
        };
        put_varint(&mut frame, number << 3 | wire_type);
        put_varint(&mut frame, first);
        frame.extend_from_slice(bytes);
    }
    let length = u32::try_from(frame.len() - HEAD_SIZE).unwrap_or(u32::MAX);
    frame[1..HEAD_SIZE].copy_from_slice(&length.to_be_bytes());
    frame
}

fn put_varint(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number.to_le_bytes()[0] | 0x80);
        number >>= 7;
    }
    bytes.push(number.to_le_bytes()[0]);
}

/// The response `ResponseID`.
pub fn with_id(id: i32) -> Vec<u8> {
    frame([(1, Wire::Varint(i64::from(id).cast_unsigned()))])
}

/// The response `ResponseXML`.
pub fn with_text(text: &str) -> Vec<u8> {
    frame([(1, Wire::Bytes(text.as_bytes()))])
}

/// The id in a `ResponseID`. A message leaves out the id 0.
pub(super) fn id_in(frame: &[u8]) -> Option<i64> {
    match fields(frame)?.next() {
        None => Some(0),
        Some(Some((1, Wire::Varint(id)))) => Some(id.cast_signed()),
        Some(_) => None,
    }
}
