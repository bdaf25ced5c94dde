//! One declared object: its options, attributes and address ranges.

use std::collections::BTreeMap;

use crate::attributes::{self, Attributes, Item, Vector, merged};

/// What the values say about an object. An option that is `None` or empty leaves the object as it is.
#[derive(Default)]
pub(crate) struct Declared {
    pub(crate) is_absent: bool,
    pub(crate) attributes: BTreeMap<String, Wanted>,
    pub(crate) ranges: Vec<Range>,
    /// The object's clusters, a user's groups with the primary one first, a group's VDCs, or an image's datastore.
    pub(crate) parents: Option<Vec<String>>,
    /// The other options that are lists, by their keys.
    pub(crate) lists: BTreeMap<String, Vec<String>>,
    pub(crate) renamed_from: Option<String>,
    pub(crate) id: Option<i32>,
    pub(crate) owner: Option<String>,
    pub(crate) group: Option<String>,
    pub(crate) permissions: Option<String>,
    pub(crate) app: Option<String>,
    pub(crate) marketplace: Option<String>,
    pub(crate) password: Option<String>,
    pub(crate) driver: Option<String>,
    /// The mistake for which a quota is not applied.
    pub(crate) invalid_quota: Option<String>,
    /// Why a template is not applied: its guests would not get the value of a Secret, or oned's error would show that value.
    pub(crate) altered_secret: Option<String>,
}

/// The declared value of an attribute.
pub(crate) enum Wanted {
    /// These items and no others.
    Exactly(Vec<Item>),
    /// These keys of a vector, whose other keys stay.
    Keys(Vector),
}

/// An entry in the `AR` of a network.
pub(crate) struct Range {
    pub(crate) is_absent: bool,
    pub(crate) keys: Vector,
}

impl Declared {
    pub(crate) fn text(&self, attribute: &str) -> &str {
        match self.attributes.get(attribute) {
            Some(Wanted::Exactly(items)) => match items.as_slice() {
                [Item::Text(text), ..] => text,
                _ => "",
            },
            _ => "",
        }
    }

    /// Whether an attribute is declared as `""`.
    pub(crate) fn is_removed(&self, attribute: &str) -> bool {
        matches!(self.attributes.get(attribute), Some(Wanted::Exactly(items)) if items.is_empty())
    }

    /// The declared attributes as they should be on an object that has `existing`.
    pub(crate) fn over(&self, existing: &Attributes) -> Attributes {
        let wanted = self.attributes.iter();
        Attributes(
            wanted
                .map(|(name, wanted)| (name.clone(), wanted.over(existing.items(name))))
                .collect(),
        )
    }

    /// All texts of the object's attributes and ranges by their paths.
    pub(crate) fn texts(&self) -> Vec<(String, &str)> {
        let mut texts = Vec::new();
        let mut of_vectors = Vec::new();
        for (index, range) in self.ranges.iter().enumerate() {
            of_vectors.extend(attributes::flat_keys(&format!("AR[{index}]"), &range.keys));
        }
        for (name, wanted) in &self.attributes {
            match wanted {
                Wanted::Exactly(items) => texts.extend(attributes::flat(name, items, items.len() > 1)),
                Wanted::Keys(keys) => of_vectors.extend(attributes::flat_keys(name, keys)),
            }
        }
        texts.extend(of_vectors);
        texts
    }
}

impl Wanted {
    fn over(&self, existing: &[Item]) -> Vec<Item> {
        let (first, rest) = match existing {
            [Item::Vector(first), rest @ ..] => (first, rest),
            _ => (&Vector::new(), &[][..]),
        };
        let mut items = match self {
            Self::Exactly(items) => items.clone(),
            Self::Keys(keys) => [&[Item::Vector(merged(first, keys))], rest].concat(),
        };
        items.retain(|item| !matches!(item, Item::Vector(vector) if vector.is_empty()));
        items
    }
}
