//! What a file says, apart from its layout, with indexes: no lookup or change passes over the other attributes.

use std::collections::hash_map::Entry;
use std::collections::{BTreeSet, HashMap};

/// Attributes by their numbers. Those of a parsed file are numbered in its order, and a removal changes no number.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Contents {
    /// Each name as it is written, with its value.
    pub(crate) items: Vec<(String, Held)>,
    /// By the name in upper case.
    names: HashMap<String, Numbers>,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Held {
    Single(String),
    Vector(Keys),
    Removed,
}

#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Keys {
    /// Each key as it is written, with its value.
    pub(crate) entries: Vec<(String, String)>,
    /// The first entry of each key in upper case, which is the one that takes effect.
    positions: HashMap<String, usize>,
}

/// The attributes that share a name.
#[derive(Clone, Default, PartialEq, Eq)]
struct Numbers {
    singles: BTreeSet<usize>,
    vectors: BTreeSet<usize>,
    /// The vectors in which a key in upper case has a value.
    selections: HashMap<(String, String), BTreeSet<usize>>,
}

impl Contents {
    pub(crate) fn first(&self, name: &str) -> Option<usize> {
        let singles = self.singles(name).take(1);
        singles.chain(self.vectors(name, None).take(1)).min()
    }

    pub(crate) fn last(&self, name: &str) -> Option<usize> {
        let numbers = self.numbers(name)?;
        numbers.singles.last().max(numbers.vectors.last()).copied()
    }

    pub(crate) fn singles(&self, name: &str) -> impl Iterator<Item = usize> + use<'_> {
        let numbers = self.numbers(name).map(|numbers| &numbers.singles);
        numbers.into_iter().flatten().copied()
    }

    /// The vectors of a name; with a selection, only those in which its key has its value.
    pub(crate) fn vectors(
        &self,
        name: &str,
        selection: Option<(&str, &str)>,
    ) -> impl Iterator<Item = usize> + use<'_> {
        let numbers = self.numbers(name).and_then(|numbers| match selection {
            Some((key, value)) => numbers.selections.get(&selection_of(key, value)),
            None => Some(&numbers.vectors),
        });
        numbers.into_iter().flatten().copied()
    }

    pub(crate) fn selected(&self, name: &str, key: &str, value: &str) -> Option<usize> {
        self.vectors(name, Some((key, value))).next()
    }

    pub(crate) fn single(&self, number: usize) -> Option<&str> {
        match &self.items[number].1 {
            Held::Single(value) => Some(value),
            _ => None,
        }
    }

    pub(crate) fn keys(&self, number: usize) -> Option<&Keys> {
        match &self.items[number].1 {
            Held::Vector(keys) => Some(keys),
            _ => None,
        }
    }

    pub(crate) fn push_single(&mut self, name: &str, value: &str) {
        let numbers = self.names.entry(name.to_ascii_uppercase()).or_default();
        numbers.singles.insert(self.items.len());
        self.items.push((name.to_owned(), Held::Single(value.to_owned())));
    }

    pub(crate) fn push_vector(&mut self, name: &str, entries: impl IntoIterator<Item = (String, String)>) {
        let number = self.items.len();
        let numbers = self.names.entry(name.to_ascii_uppercase()).or_default();
        numbers.vectors.insert(number);
        let mut keys = Keys::default();
        for (key, value) in entries {
            if let Entry::Vacant(position) = keys.positions.entry(key.to_ascii_uppercase()) {
                position.insert(keys.entries.len());
                numbers.selecting(&key, &value).insert(number);
            }
            keys.entries.push((key, value));
        }
        self.items.push((name.to_owned(), Held::Vector(keys)));
    }

    pub(crate) fn set_single(&mut self, number: usize, value: &str) {
        if let Held::Single(old) = &mut self.items[number].1 {
            value.clone_into(old);
        }
    }

    /// A new key goes behind the last one.
    pub(crate) fn set_key(&mut self, number: usize, key: &str, value: &str) {
        let (name, Held::Vector(keys)) = &mut self.items[number] else {
            return;
        };
        let numbers = self.names.entry(name.to_ascii_uppercase()).or_default();
        if let Some(position) = keys.position(key) {
            let old = std::mem::replace(&mut keys.entries[position].1, value.to_owned());
            numbers.selecting(key, &old).remove(&number);
        } else {
            keys.positions
                .insert(key.to_ascii_uppercase(), keys.entries.len());
            keys.entries.push((key.to_ascii_uppercase(), value.to_owned()));
        }
        numbers.selecting(key, value).insert(number);
    }

    pub(crate) fn remove(&mut self, number: usize) {
        let (name, held) = &mut self.items[number];
        let numbers = self.names.entry(name.to_ascii_uppercase()).or_default();
        numbers.singles.remove(&number);
        numbers.vectors.remove(&number);
        if let Held::Vector(keys) = std::mem::replace(held, Held::Removed) {
            for (key, value) in &keys.entries {
                numbers.selecting(key, value).remove(&number);
            }
        }
    }

    fn numbers(&self, name: &str) -> Option<&Numbers> {
        self.names.get(&name.to_ascii_uppercase())
    }
}

impl Keys {
    pub(crate) fn position(&self, key: &str) -> Option<usize> {
        self.positions.get(&key.to_ascii_uppercase()).copied()
    }

    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        Some(&self.entries[self.position(key)?].1)
    }
}

impl Numbers {
    fn selecting(&mut self, key: &str, value: &str) -> &mut BTreeSet<usize> {
        self.selections.entry(selection_of(key, value)).or_default()
    }
}

fn selection_of(key: &str, value: &str) -> (String, String) {
    (key.to_ascii_uppercase(), value.to_owned())
}
