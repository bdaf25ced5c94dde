//! Single edits: one value is replaced or added, and everything around it stays as it was.
//!
//! Each reads the whole text again, so many edits belong into one [`Editor`].

use crate::document::Document;
use crate::editor::Editor;
use crate::error::EditError;

impl Document {
    /// Gives a single attribute a value: the first one of that name, which wins, or a new one.
    ///
    /// A new one goes below the commented-out sample of that name, or to the end.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), EditError> {
        self.edit(|editor| editor.set(name, value))
    }

    /// Sets the values of a single attribute that is meant to be repeated (`VM_RESTRICTED_ATTR`): missing ones are added
    /// behind the last one of its name, others are removed, and the rest stays in its place.
    ///
    /// Either all of it is done or nothing.
    pub fn set_all(&mut self, name: &str, values: &[&str]) -> Result<(), EditError> {
        self.edit(|editor| editor.set_all(name, values))
    }

    /// Adds a vector that the file does not have.
    ///
    /// OpenNebula then uses none of its default vector of that name: keys that are not given here take the values
    /// that are compiled into it.
    pub fn add_vector(&mut self, name: &str, entries: &[(&str, &str)]) -> Result<(), EditError> {
        self.edit(|editor| editor.add_vector(name, entries))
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
        self.edit(|editor| editor.put_vector(name, selector_key, selector_value, entries))
    }

    /// Gives a key of a vector a value; a new key goes behind the last one.
    ///
    /// Fails when there is no such vector.
    pub fn set_in(&mut self, vector: &str, key: &str, value: &str) -> Result<(), EditError> {
        self.edit(|editor| editor.set_in(vector, key, value))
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
        self.edit(|editor| editor.set_in_where(vector, selector_key, selector_value, key, value))
    }

    /// Adds a single attribute behind the last one of its name, for names that are meant to be repeated.
    pub fn add(&mut self, name: &str, value: &str) -> Result<(), EditError> {
        self.edit(|editor| editor.add(name, value))
    }

    /// Keeps the document as it is if the edit fails.
    pub(crate) fn edit<T>(
        &mut self,
        edit: impl FnOnce(&mut Editor<'_>) -> Result<T, EditError>,
    ) -> Result<T, EditError> {
        let mut editor = Editor::new(self);
        let result = edit(&mut editor)?;
        *self = editor.finish()?;
        Ok(result)
    }
}
