//! The flat Protocol Buffers messages of oned's calls, in the frames of gRPC. This module has no side effects.

use one_xmlrpc::Argument;
use onepod_api::protobuf::{self, Wire, take_varint};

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
    // A message leaves out the fields that have these values.
    let defaults = kinds.iter().map(|kind| match kind {
        FieldType::Text => Field::Text(""),
        FieldType::Int | FieldType::Sint => Field::Int(0),
        FieldType::Bool => Field::Bool(false),
        FieldType::Ints => Field::Ints(Vec::new()),
    });
    let mut fields: Vec<Field<'_>> = defaults.collect();
    for field in protobuf::fields(frame)? {
        let (number, value) = field?;
        let index = usize::try_from(number).ok()?.checked_sub(1)?;
        *fields.get_mut(index)? = match (kinds.get(index)?, value) {
            (FieldType::Text, Wire::Bytes(bytes)) => Field::Text(str::from_utf8(bytes).ok()?),
            (FieldType::Int, Wire::Varint(value)) => Field::Int(int(value)?),
            (FieldType::Sint, Wire::Varint(zigzag)) => {
                let half = i32::try_from(zigzag / 2).ok()?;
                Field::Int(if zigzag % 2 == 0 { half } else { -half - 1 })
            }
            (FieldType::Bool, Wire::Varint(value)) => Field::Bool(value != 0),
            (FieldType::Ints, Wire::Bytes(mut packed)) => {
                let mut numbers = Vec::new();
                while !packed.is_empty() {
                    numbers.push(int(take_varint(&mut packed)?)?);
                }
                Field::Ints(numbers)
            }
            _ => return None,
        };
    }
    Some(fields)
}

fn int(varint: u64) -> Option<i32> {
    varint.cast_signed().try_into().ok()
}

#[cfg(test)]
mod tests {
    use onepod_api::protobuf::{with_id, with_text};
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
