//! A request of gRPC as the parameters of a call: field 1 is the first. The filter needs no schema for that, because the rules read only
//! texts and ids.

use one_xmlrpc::Value;

use super::protobuf::{self, Wire};
use super::status::{Code, Status};

/// The longest request of OpenNebula has 11 fields.
const MAX_FIELDS: u64 = 32;

/// The fields that are no text, which no rule changes, by their position.
pub(super) struct Message(Vec<Option<Opaque>>);

#[derive(Clone)]
enum Opaque {
    Varint(u64),
    /// A list of numbers.
    Bytes(Vec<u8>),
}

impl Message {
    /// A field must not occur twice: libraries send none twice, and its meaning would depend on the schema.
    pub(super) fn read(frame: &[u8]) -> Result<(Self, Vec<Value>), Status> {
        let unreadable =
            || Code::Internal.because("The request must be one uncompressed message, with each field once.");
        let mut fields: Vec<Option<Wire<'_>>> = Vec::new();
        for field in protobuf::fields(frame).ok_or_else(unreadable)? {
            let (number, value) = field
                .filter(|(number, _)| (1..=MAX_FIELDS).contains(number))
                .ok_or_else(unreadable)?;
            let position = usize::try_from(number - 1).map_err(|_| unreadable())?;
            fields.resize(fields.len().max(position + 1), None);
            if fields[position].replace(value).is_some() {
                return Err(unreadable());
            }
        }
        let (opaque, parameters) = fields.into_iter().map(parameter).unzip();
        Ok((Self(opaque), parameters))
    }

    /// The frame with the texts of `parameters`, and the other fields as they came.
    pub(super) fn write(&self, parameters: &[Value]) -> Vec<u8> {
        let fields = (1..)
            .zip(self.0.iter().zip(parameters))
            .filter_map(|(number, field)| match field {
                (_, Value::Text(text)) if !text.is_empty() => Some((number, Wire::Bytes(text.as_bytes()))),
                (Some(Opaque::Varint(value)), _) => Some((number, Wire::Varint(*value))),
                (Some(Opaque::Bytes(bytes)), _) => Some((number, Wire::Bytes(bytes))),
                (None, _) => None,
            });
        protobuf::frame(fields)
    }
}

fn parameter(field: Option<Wire<'_>>) -> (Option<Opaque>, Value) {
    let no_text = Value::Text(String::new());
    match field {
        None => (None, no_text),
        #[expect(
            clippy::cast_possible_truncation,
            reason = "Protocol Buffers reads an int32 so"
        )]
        Some(Wire::Varint(value)) => (Some(Opaque::Varint(value)), Value::Int((value as i32).into())),
        Some(Wire::Bytes(bytes)) => match str::from_utf8(bytes) {
            Ok(text) => (None, Value::Text(text.to_owned())),
            // oned refuses a string that is not UTF-8.
            Err(_) => (Some(Opaque::Bytes(bytes.to_vec())), no_text),
        },
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn a_field_that_occurs_twice_is_refused() {
        let frame = protobuf::frame([(4, Wire::Bytes(b"one")), (4, Wire::Varint(1))]);
        assert!(Message::read(&frame).is_err());
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn a_message_is_written_as_it_was_read(
            values in prop::collection::vec(prop::option::of((any::<u64>(), prop::collection::vec(any::<u8>(), 0..4))), 0..12)
        ) {
            let fields = (1..).zip(&values).filter_map(|(number, value)| {
                let (varint, bytes) = value.as_ref()?;
                Some((number, if bytes.is_empty() { Wire::Varint(*varint) } else { Wire::Bytes(bytes) }))
            });
            let frame = protobuf::frame(fields);
            let (message, parameters) = Message::read(&frame).unwrap();
            prop_assert_eq!(message.write(&parameters), frame);
        }
    }
}
