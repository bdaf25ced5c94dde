//! The flat Protocol Buffers messages of oned's calls, in the frames of gRPC. This module has no side effects.

use one_xmlrpc::Argument;

const VARINT: u64 = 0;
const LENGTH_DELIMITED: u64 = 2;

/// The type of a field: `string`, `int32`, `sint32`, `bool` or `repeated int32`.
#[derive(Debug, Clone, Copy)]
pub(super) enum FieldType {
    Text,
    Int,
    Sint,
    Bool,
    Ints,
}

/// Outside of tests it has no `Debug`, because it can be a password.
#[cfg_attr(test, derive(Debug, PartialEq))]
pub(super) enum Field<'a> {
    Text(&'a str),
    Int(i32),
    Bool(bool),
    Ints(Vec<i32>),
}

impl Field<'_> {
    pub(super) fn argument(&self) -> Argument<'_> {
        match self {
            Self::Text(text) => Argument::Text(text),
            Self::Int(number) => Argument::Int(*number),
            Self::Bool(value) => Argument::Bool(*value),
            Self::Ints(numbers) => Argument::Ints(numbers),
        }
    }
}

/// Reads a request whose fields have these types. Returns `None` for any other request: to ignore the new field of
/// a later release could change the meaning of the call.
pub(super) fn read<'a>(frame: &'a [u8], kinds: &[FieldType]) -> Option<Vec<Field<'a>>> {
    let (length, mut rest) = frame.strip_prefix(&[0])?.split_first_chunk()?;
    if u32::try_from(rest.len()) != Ok(u32::from_be_bytes(*length)) {
        return None;
    }
    // A message leaves out the fields that have these values.
    let defaults = kinds.iter().map(|kind| match kind {
        FieldType::Text => Field::Text(""),
        FieldType::Int | FieldType::Sint => Field::Int(0),
        FieldType::Bool => Field::Bool(false),
        FieldType::Ints => Field::Ints(Vec::new()),
    });
    let mut fields: Vec<Field<'_>> = defaults.collect();
    while !rest.is_empty() {
        let tag = take_varint(&mut rest)?;
        let index = usize::try_from(tag >> 3).ok()?.checked_sub(1)?;
        *fields.get_mut(index)? = match (kinds.get(index)?, tag & 7) {
            (FieldType::Text, LENGTH_DELIMITED) => Field::Text(str::from_utf8(take_bytes(&mut rest)?).ok()?),
            (FieldType::Int, VARINT) => Field::Int(take_int(&mut rest)?),
            (FieldType::Sint, VARINT) => {
                let zigzag = take_varint(&mut rest)?;
                let half = i32::try_from(zigzag / 2).ok()?;
                Field::Int(if zigzag % 2 == 0 { half } else { -half - 1 })
            }
            (FieldType::Bool, VARINT) => Field::Bool(take_varint(&mut rest)? != 0),
            (FieldType::Ints, LENGTH_DELIMITED) => {
                let mut packed = take_bytes(&mut rest)?;
                let mut numbers = Vec::new();
                while !packed.is_empty() {
                    numbers.push(take_int(&mut packed)?);
                }
                Field::Ints(numbers)
            }
            _ => return None,
        };
    }
    Some(fields)
}

/// The response `ResponseID`.
pub(super) fn with_id(id: i32) -> Vec<u8> {
    with_first_field(VARINT, i64::from(id).cast_unsigned(), &[])
}

/// The response `ResponseXML`.
pub(super) fn with_text(text: &str) -> Vec<u8> {
    with_first_field(LENGTH_DELIMITED, text.len() as u64, text.as_bytes())
}

fn with_first_field(wire_type: u64, number: u64, bytes: &[u8]) -> Vec<u8> {
    let message = [&varint(1 << 3 | wire_type), &varint(number), bytes].concat();
    let length = u32::try_from(message.len()).unwrap_or(u32::MAX);
    [&[0][..], &length.to_be_bytes(), &message].concat()
}

fn varint(mut number: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    while number >= 0x80 {
        bytes.push(number.to_le_bytes()[0] | 0x80);
        number >>= 7;
    }
    bytes.push(number.to_le_bytes()[0]);
    bytes
}

fn take_varint(rest: &mut &[u8]) -> Option<u64> {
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

fn take_int(rest: &mut &[u8]) -> Option<i32> {
    take_varint(rest)?.cast_signed().try_into().ok()
}

fn take_bytes<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::try_from(take_varint(rest)?).ok()?;
    rest.split_off(..length)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    const KINDS: [FieldType; 5] = [
        FieldType::Text,
        FieldType::Int,
        FieldType::Sint,
        FieldType::Bool,
        FieldType::Ints,
    ];

    #[test]
    fn reads_each_type_and_refuses_an_unknown_field() {
        let frame = b"\0\0\0\0\x0e\x0a\x03a:b\x18\x01\x20\x01\x2a\x03\x01\xac\x02";
        let expected = [
            Field::Text("a:b"),
            Field::Int(0),
            Field::Int(-1),
            Field::Bool(true),
            Field::Ints(vec![1, 300]),
        ];
        assert_eq!(read(frame, &KINDS).unwrap(), expected);
        assert_eq!(read(frame, &KINDS[..4]), None);
        for length in 0..frame.len() {
            assert_eq!(read(&frame[..length], &KINDS), None, "the first {length} bytes");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn a_response_has_its_value_in_the_first_field(id in any::<i32>(), text in ".{0,200}") {
            assert_eq!(read(&with_id(id), &[FieldType::Int]).unwrap(), [Field::Int(id)]);
            assert_eq!(read(&with_text(&text), &[FieldType::Text]).unwrap(), [Field::Text(&text)]);
        }
    }
}
