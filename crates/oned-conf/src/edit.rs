//! Edits: one value is replaced or added, and everything around it stays as it was.
//!
//! `placement.rs` finds where new text goes; `splice.rs` checks every edit before it counts.

use std::borrow::Cow;
use std::collections::HashSet;
use std::ops::Range;

use crate::document::{Content, Document};
use crate::error::EditError;
use crate::placement;
use crate::splice::Splice;
use crate::syntax::{Form, Scalar, Value};
use crate::value::{encode, ends_bare, usual_form};

impl Document {
    /// Gives a single attribute a value: the first one of that name, which wins, or a new one.
    ///
    /// A new one goes below the commented-out sample of that name, or to the end.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), EditError> {
        let Some((index, attribute)) = self.first(name) else {
            return self.add(name, value);
        };
        let place = name.to_ascii_uppercase();
        let Value::Single(scalar) = &attribute.value else {
            return Err(EditError::IsVector(place));
        };
        let splice = self.replacement(scalar, value, &place)?;
        let mut expected = self.readings();
        expected[index].1 = Content::Single(value.into());
        *self = self.checked(vec![splice], &expected, &place)?;
        Ok(())
    }

    /// Sets the values of a single attribute that is meant to be repeated (`VM_RESTRICTED_ATTR`): missing ones are added
    /// behind the last one of its name, others are removed, and the rest stays in its place.
    ///
    /// Either all of it is done or nothing.
    pub fn set_all(&mut self, name: &str, values: &[&str]) -> Result<(), EditError> {
        check_name(name)?;
        let mut edited = self.clone();
        let mut present: HashSet<Cow<'_, str>> = self.get_all(name).collect();
        let missing: Vec<&str> = values
            .iter()
            .copied()
            .filter(|value| present.insert((*value).into()))
            .collect();
        if !missing.is_empty() {
            edited.add_all(name, &missing)?;
        }
        let mut wanted: HashSet<&str> = values.iter().copied().collect();
        let mut removals = Vec::new();
        let mut expected = edited.readings();
        for (index, attribute) in edited.named(name) {
            let Value::Single(scalar) = &attribute.value else {
                return Err(EditError::IsVector(name.to_ascii_uppercase()));
            };
            if !wanted.remove(&*edited.read(scalar)) {
                expected.remove(index - removals.len());
                removals.push(edited.removal(attribute.name.start..attribute.end()));
            }
        }
        *self = edited.checked(removals, &expected, &name.to_ascii_uppercase())?;
        Ok(())
    }

    /// Adds a vector that the file does not have.
    ///
    /// OpenNebula then uses none of its default vector of that name: keys that are not given here take the values
    /// that are compiled into it.
    pub fn add_vector(&mut self, name: &str, entries: &[(&str, &str)]) -> Result<(), EditError> {
        check_name(name)?;
        if self.contains(name) {
            return Err(EditError::Exists(name.to_ascii_uppercase()));
        }
        self.append_vector(name, entries)
    }

    /// Defines or completes one of the vectors that share a name: the first one whose `selector_key` has the value
    /// `selector_value` gets these keys and keeps its others. If there is none, a new vector of `selector_key` and
    /// these keys follows the last one of that name.
    ///
    /// Either all keys are written or none. `entries` may repeat the selector, with the same value only.
    pub fn put_vector(
        &mut self,
        name: &str,
        selector_key: &str,
        selector_value: &str,
        entries: &[(&str, &str)],
    ) -> Result<(), EditError> {
        check_name(name)?;
        check_name(selector_key)?;
        let place = |key: &str| format!("{name}/{key}").to_ascii_uppercase();
        let mut all = vec![(selector_key, selector_value)];
        for (key, value) in entries {
            check_name(key)?;
            if !key.eq_ignore_ascii_case(selector_key) {
                if all.iter().any(|(known, _)| known.eq_ignore_ascii_case(key)) {
                    return Err(EditError::KeyTwice(place(key)));
                }
                all.push((key, value));
            } else if *value != selector_value {
                return Err(EditError::OtherSelector(place(key)));
            }
        }
        if let Some((index, _)) = self.selected(name, selector_key, selector_value) {
            let mut edited = self.clone();
            for (key, value) in all.iter().skip(1) {
                edited.set_key(index, key, value)?;
            }
            *self = edited;
            return Ok(());
        }
        if self.get_all(name).next().is_some() {
            return Err(EditError::IsSingle(name.to_ascii_uppercase()));
        }
        self.append_vector(name, &all)
    }

    /// Gives a key of a vector a value; a new key goes behind the last one.
    ///
    /// Fails when there is no such vector.
    pub fn set_in(&mut self, vector: &str, key: &str, value: &str) -> Result<(), EditError> {
        match self.first(vector).map(|(index, _)| index) {
            None => Err(EditError::NoVector(vector.to_ascii_uppercase())),
            Some(index) => self.set_key(index, key, value),
        }
    }

    /// The same for the first of the repeated vectors whose `selector_key` has the value `selector_value`, such as
    /// the `IM_MAD` whose `NAME` is `kvm`.
    pub fn set_in_where(
        &mut self,
        vector: &str,
        selector_key: &str,
        selector_value: &str,
        key: &str,
        value: &str,
    ) -> Result<(), EditError> {
        match self.selected(vector, selector_key, selector_value) {
            None => Err(self.no_such_vector(vector, selector_key)),
            Some((index, _)) => self.set_key(index, key, value),
        }
    }

    /// Adds a single attribute behind the last one of its name, for names that are meant to be repeated.
    pub fn add(&mut self, name: &str, value: &str) -> Result<(), EditError> {
        self.add_all(name, &[value])
    }

    /// Adds all values in one edit, so that the time is linear in their number.
    fn add_all(&mut self, name: &str, values: &[&str]) -> Result<(), EditError> {
        check_name(name)?;
        let name = name.to_ascii_uppercase();
        if self
            .first(&name)
            .is_some_and(|(_, attribute)| matches!(attribute.value, Value::Vector(_)))
        {
            return Err(EditError::IsVector(name));
        }
        let new = values.iter().map(|value| {
            Ok((
                written(&name, value, usual_form(value))?,
                Content::Single((*value).into()),
            ))
        });
        self.insert(&name, new.collect::<Result<_, EditError>>()?)
    }

    fn append_vector(&mut self, name: &str, entries: &[(&str, &str)]) -> Result<(), EditError> {
        let name = name.to_ascii_uppercase();
        let width = entries.iter().map(|(key, _)| key.len()).max().unwrap_or(0);
        let mut lines = Vec::new();
        let mut keys = Vec::new();
        for (key, value) in entries {
            check_name(key)?;
            let key = key.to_ascii_uppercase();
            let written = written(&format!("{name}/{key}"), value, usual_form(value))?;
            lines.push(format!("    {key:width$} = {written}"));
            keys.push(key);
        }
        let content = keys
            .iter()
            .zip(entries)
            .map(|(key, (_, value))| (key.as_str(), (*value).into()));
        let written = format!("[\n{}\n]", lines.join(",\n"));
        self.insert(&name, vec![(written, Content::Vector(content.collect()))])
    }

    fn insert(&mut self, name: &str, new: Vec<(String, Content<'_>)>) -> Result<(), EditError> {
        let lines: Vec<String> = new
            .iter()
            .map(|(written, _)| format!("{name} = {written}"))
            .collect();
        let splice = placement::attribute(self, name, &lines.join("\n"));
        let mut expected = self.readings();
        let starts = self.attributes.iter().map(|attribute| attribute.name.start);
        let before = starts.take_while(|start| *start < splice.range.start).count();
        expected.splice(
            before..before,
            new.into_iter().map(|(_, content)| (name, content)),
        );
        *self = self.checked(vec![splice], &expected, name)?;
        Ok(())
    }

    fn set_key(&mut self, index: usize, key: &str, value: &str) -> Result<(), EditError> {
        check_name(key)?;
        let attribute = &self.attributes[index];
        let name = self.name(attribute).to_ascii_uppercase();
        let key = key.to_ascii_uppercase();
        let place = format!("{name}/{key}");
        let mut expected = self.readings();
        let (Value::Vector(vector), Content::Vector(keys)) = (&attribute.value, &mut expected[index].1)
        else {
            return Err(EditError::IsSingle(name));
        };
        let splices = if let Some(entry) = self.key_index(vector, &key) {
            keys[entry].1 = value.into();
            vec![self.replacement(&vector.entries[entry].value, value, &place)?]
        } else {
            keys.push((&key, value.into()));
            placement::key(self, vector, &key, &written(&place, value, usual_form(value))?)
        };
        *self = self.checked(splices, &expected, &place)?;
        Ok(())
    }

    fn no_such_vector(&self, vector: &str, key: &str) -> EditError {
        let names: Vec<Cow<'_, str>> = self
            .vectors(vector)
            .filter_map(|(_, found)| self.read_key(found, "NAME"))
            .collect();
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

    /// The splice that replaces a value, in the same form where that can carry the new one.
    fn replacement(&self, scalar: &Scalar, value: &str, place: &str) -> Result<Splice, EditError> {
        let Range { start, end } = scalar.span;
        if self.read(scalar) == value {
            return Ok(Splice::insert(start, String::new()));
        }
        let form = if scalar.form == Form::Empty {
            usual_form(value)
        } else {
            scalar.form
        };
        let mut text = written(place, value, form)?;
        if scalar.form == Form::Empty && self.text[..start].ends_with('=') {
            text.insert(0, ' ');
        }
        // Text that follows without a blank would be read as a part of the value.
        if self
            .text
            .as_bytes()
            .get(end)
            .is_some_and(|byte| !ends_bare(*byte))
        {
            text.push(' ');
        }
        Ok(Splice {
            range: start..end,
            text,
        })
    }
}

fn check_name(name: &str) -> Result<(), EditError> {
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    if !name.is_empty() && name.bytes().all(is_valid) {
        Ok(())
    } else {
        Err(EditError::Name(name.to_owned()))
    }
}

fn written(place: &str, value: &str, form: Form) -> Result<String, EditError> {
    encode(value, form).map_err(|reason| EditError::Inexpressible(place.to_owned(), reason))
}
