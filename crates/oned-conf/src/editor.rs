//! The rules of the edits. They change only what the file says; `layout.rs` then writes the text once for all of them.

use std::collections::HashSet;
use std::fmt;

use crate::contents::Contents;
use crate::document::Document;
use crate::error::EditError;
use crate::layout;
use crate::value::check_value;

/// A series of edits, whose time grows with their number and not with its square.
///
/// Each method does what that of [`Document`] does, fails as it does, and sees the earlier edits. Only [`Self::finish`] finds
/// [`EditError::Interferes`]. A method that fails may have done a part of its work.
pub struct Editor<'a> {
    document: &'a Document,
    contents: Contents,
    /// What the last edit has changed, for an error.
    place: String,
}

impl<'a> Editor<'a> {
    /// Begins a series. The document stays as it is.
    #[must_use]
    pub fn new(document: &'a Document) -> Self {
        Self {
            document,
            contents: document.contents.clone(),
            place: String::new(),
        }
    }

    /// The document with all edits. An error names the place of the last edit.
    pub fn finish(self) -> Result<Document, EditError> {
        layout::write(self.document, &self.contents, &self.place)
    }

    /// See [`Document::contains`].
    #[must_use]
    pub fn contains(&self, name: &str) -> bool {
        self.contents.first(name).is_some()
    }

    /// The key `NAME` of each vector of this name. A selection is a key with the value that it must have.
    pub fn vector_names(
        &self,
        vector: &str,
        selection: Option<(&str, &str)>,
    ) -> impl Iterator<Item = Option<&str>> {
        let numbers = self.contents.vectors(vector, selection);
        numbers.map(|number| self.contents.keys(number)?.get("NAME"))
    }

    /// See [`Document::set`].
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), EditError> {
        let Some(number) = self.contents.first(name) else {
            return self.add(name, value);
        };
        self.place = name.to_ascii_uppercase();
        match self.contents.single(number) {
            None => return Err(EditError::IsVector(self.place.clone())),
            Some(old) if old == value => {}
            Some(_) => check(&self.place, value)?,
        }
        self.contents.set_single(number, value);
        Ok(())
    }

    /// See [`Document::set_all`].
    pub fn set_all(&mut self, name: &str, values: &[&str]) -> Result<(), EditError> {
        check_name(name)?;
        self.place = name.to_ascii_uppercase();
        if self.contents.vectors(name, None).next().is_some() {
            return Err(EditError::IsVector(self.place.clone()));
        }
        let mut missing: HashSet<&str> = values.iter().copied().collect();
        for number in self.contents.singles(name).collect::<Vec<_>>() {
            if !self
                .contents
                .single(number)
                .is_some_and(|value| missing.remove(value))
            {
                self.contents.remove(number);
            }
        }
        let mut new = values.iter().filter(|value| missing.remove(**value));
        new.try_for_each(|value| self.add(name, value))
    }

    /// See [`Document::add`].
    pub fn add(&mut self, name: &str, value: &str) -> Result<(), EditError> {
        check_name(name)?;
        self.place = name.to_ascii_uppercase();
        let first = self.contents.first(name);
        if first.is_some_and(|number| self.contents.keys(number).is_some()) {
            return Err(EditError::IsVector(self.place.clone()));
        }
        check(&self.place, value)?;
        self.contents.push_single(&self.place, value);
        Ok(())
    }

    /// See [`Document::add_vector`].
    pub fn add_vector(&mut self, name: &str, entries: &[(&str, &str)]) -> Result<(), EditError> {
        check_name(name)?;
        if self.contains(name) {
            return Err(EditError::Exists(name.to_ascii_uppercase()));
        }
        self.append_vector(name, entries)
    }

    /// See [`Document::put_vector`].
    pub fn put_vector(
        &mut self,
        name: &str,
        selector_key: &str,
        selector_value: &str,
        entries: &[(&str, &str)],
    ) -> Result<(), EditError> {
        check_name(name)?;
        check_name(selector_key)?;
        let mut all = vec![(selector_key, selector_value)];
        let mut known = HashSet::new();
        for (key, value) in entries {
            check_name(key)?;
            if !key.eq_ignore_ascii_case(selector_key) {
                if !known.insert(key.to_ascii_uppercase()) {
                    return Err(EditError::KeyTwice(place_of(name, key)));
                }
                all.push((key, value));
            } else if *value != selector_value {
                return Err(EditError::OtherSelector(place_of(name, key)));
            }
        }
        if let Some(number) = self.contents.selected(name, selector_key, selector_value) {
            let mut others = all.iter().skip(1);
            return others.try_for_each(|(key, value)| self.set_key(number, key, value));
        }
        if self.contents.singles(name).next().is_some() {
            return Err(EditError::IsSingle(name.to_ascii_uppercase()));
        }
        self.append_vector(name, &all)
    }

    /// See [`Document::set_in`].
    pub fn set_in(&mut self, vector: &str, key: &str, value: &str) -> Result<(), EditError> {
        match self.contents.first(vector) {
            None => Err(EditError::NoVector(vector.to_ascii_uppercase())),
            Some(number) => self.set_key(number, key, value),
        }
    }

    /// See [`Document::set_in_where`].
    pub fn set_in_where(
        &mut self,
        vector: &str,
        selector_key: &str,
        selector_value: &str,
        key: &str,
        value: &str,
    ) -> Result<(), EditError> {
        match self.contents.selected(vector, selector_key, selector_value) {
            None => Err(self.no_such_vector(vector, selector_key)),
            Some(number) => self.set_key(number, key, value),
        }
    }

    /// See [`Document::remove`].
    pub fn remove(&mut self, name: &str) -> bool {
        let numbers = self
            .contents
            .singles(name)
            .chain(self.contents.vectors(name, None));
        self.remove_attributes(name, &numbers.collect::<Vec<_>>())
    }

    /// See [`Document::remove_where`].
    pub fn remove_where(&mut self, vector: &str, selector_key: &str, selector_value: &str) -> bool {
        let numbers = self
            .contents
            .vectors(vector, Some((selector_key, selector_value)));
        self.remove_attributes(vector, &numbers.collect::<Vec<_>>())
    }

    fn remove_attributes(&mut self, name: &str, numbers: &[usize]) -> bool {
        self.place = name.to_ascii_uppercase();
        for number in numbers {
            self.contents.remove(*number);
        }
        !numbers.is_empty()
    }

    fn append_vector(&mut self, name: &str, entries: &[(&str, &str)]) -> Result<(), EditError> {
        for (key, value) in entries {
            check_name(key)?;
            check(&place_of(name, key), value)?;
        }
        self.place = name.to_ascii_uppercase();
        let entries = entries
            .iter()
            .map(|(key, value)| (key.to_ascii_uppercase(), (*value).to_owned()));
        self.contents.push_vector(&self.place, entries);
        Ok(())
    }

    fn set_key(&mut self, number: usize, key: &str, value: &str) -> Result<(), EditError> {
        check_name(key)?;
        let name = &self.contents.items[number].0;
        let Some(keys) = self.contents.keys(number) else {
            return Err(EditError::IsSingle(name.to_ascii_uppercase()));
        };
        self.place = place_of(name, key);
        if keys.get(key) != Some(value) {
            check(&self.place, value)?;
            self.contents.set_key(number, key, value);
        }
        Ok(())
    }

    fn no_such_vector(&self, vector: &str, key: &str) -> EditError {
        let names: Vec<&str> = self.vector_names(vector, None).flatten().collect();
        let present = if key.eq_ignore_ascii_case("NAME") && !names.is_empty() {
            format!(", only {}", names.join(", "))
        } else {
            String::new()
        };
        EditError::NoSuchVector {
            vector: vector.to_ascii_uppercase(),
            key: key.to_ascii_uppercase(),
            present,
        }
    }
}

/// Omits the values: one may be a database password.
impl fmt::Debug for Editor<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("Editor").field(self.document).finish()
    }
}

fn place_of(vector: &str, key: &str) -> String {
    format!("{vector}/{key}").to_ascii_uppercase()
}

fn check_name(name: &str) -> Result<(), EditError> {
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    if !name.is_empty() && name.bytes().all(is_valid) {
        Ok(())
    } else {
        Err(EditError::Name(name.to_owned()))
    }
}

fn check(place: &str, value: &str) -> Result<(), EditError> {
    check_value(value).map_err(|reason| EditError::Inexpressible(place.to_owned(), reason))
}
