//! The keys of a YAML file in its order and with their positions, which a `Value` does not keep.

use std::fmt;

use serde::de::{Deserialize as _, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, Visitor};
use serde_json::Value;
use serde_saphyr::Spanned;

#[derive(Debug)]
pub(super) struct Key {
    pub(super) name: String,
    /// From 1.
    pub(super) line: usize,
    pub(super) indent: usize,
    /// Empty unless the value is a map.
    pub(super) inner: Vec<Key>,
}

/// `parsed` is the same text as a value, and tells which keys have a map.
pub(super) fn read(text: &str, parsed: &Value) -> Result<Vec<Key>, serde_saphyr::Error> {
    serde_saphyr::with_deserializer_from_str(text, |deserializer| KeysOf(parsed).deserialize(deserializer))
}

struct KeysOf<'a>(&'a Value);

impl<'de> DeserializeSeed<'de> for KeysOf<'_> {
    type Value = Vec<Key>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Vec<Key>, D::Error> {
        if self.0.is_object() {
            deserializer.deserialize_map(self)
        } else {
            IgnoredAny::deserialize(deserializer).map(|_| Vec::new())
        }
    }
}

impl<'de> Visitor<'de> for KeysOf<'_> {
    type Value = Vec<Key>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Vec<Key>, A::Error> {
        let number = |position| usize::try_from(position).unwrap_or_default();
        let mut keys = Vec::new();
        while let Some(key) = map.next_key::<Spanned<String>>()? {
            keys.push(Key {
                inner: map.next_value_seed(KeysOf(&self.0[&key.value]))?,
                line: number(key.referenced.line()),
                indent: number(key.referenced.column()).saturating_sub(1),
                name: key.value,
            });
        }
        Ok(keys)
    }
}
