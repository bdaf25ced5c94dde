//! Reads a table. Unknown fields are refused here, so that no type of a case can forget `deny_unknown_fields`.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{Deserialize, Deserializer, Error, MapAccess, Visitor};

pub(crate) struct Table<Case> {
    pub(crate) cases: Vec<(String, Case)>,
}

impl<'de, Case: Deserialize<'de>> Deserialize<'de> for Table<Case> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(TableVisitor(PhantomData))
    }
}

struct TableVisitor<Case>(PhantomData<Case>);

impl<'de, Case: Deserialize<'de>> Visitor<'de> for TableVisitor<Case> {
    type Value = Table<Case>;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a map from the names of cases to their fields")
    }

    fn visit_map<Map: MapAccess<'de>>(self, mut map: Map) -> Result<Self::Value, Map::Error> {
        let mut cases = Vec::new();
        while let Some((name, entry)) = map.next_entry::<String, Entry<Case>>()? {
            if let Some(field) = entry.unknown_fields.first() {
                return Err(Error::custom(format!(
                    "case \"{name}\" has the unknown field {field}"
                )));
            }
            cases.push((name, entry.case));
        }
        if cases.is_empty() {
            return Err(Error::custom("the file has no cases"));
        }
        Ok(Table { cases })
    }
}

struct Entry<Case> {
    case: Case,
    unknown_fields: Vec<String>,
}

impl<'de, Case: Deserialize<'de>> Deserialize<'de> for Entry<Case> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut unknown_fields = Vec::new();
        let case = serde_ignored::deserialize(deserializer, |path| unknown_fields.push(path.to_string()))?;
        Ok(Self { case, unknown_fields })
    }
}
