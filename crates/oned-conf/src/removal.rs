//! Edits that remove attributes and keys. Each returns whether there was one. Comments stay.

use std::ops::Range;

use crate::document::{Content, Document};
use crate::error::EditError;
use crate::splice::Splice;
use crate::syntax::Value;

impl Document {
    /// Removes every attribute of a name, so that OpenNebula's default applies.
    pub fn remove(&mut self, name: &str) -> Result<bool, EditError> {
        self.edit(|editor| Ok(editor.remove(name)))
    }

    /// Removes all of the repeated vectors whose `selector_key` has the value `selector_value`.
    pub fn remove_where(
        &mut self,
        vector: &str,
        selector_key: &str,
        selector_value: &str,
    ) -> Result<bool, EditError> {
        self.edit(|editor| Ok(editor.remove_where(vector, selector_key, selector_value)))
    }

    /// Removes a key from the vector that takes effect.
    pub fn remove_in(&mut self, vector: &str, key: &str) -> Result<bool, EditError> {
        let index = self.contents.first(vector);
        index.map_or(Ok(false), |index| self.remove_key(index, key))
    }

    /// The same for the first of the repeated vectors whose `selector_key` has the value `selector_value`.
    pub fn remove_in_where(
        &mut self,
        vector: &str,
        selector_key: &str,
        selector_value: &str,
        key: &str,
    ) -> Result<bool, EditError> {
        let index = self.contents.selected(vector, selector_key, selector_value);
        index.map_or(Ok(false), |index| self.remove_key(index, key))
    }

    /// A repetition of the key would take effect in its place, so all are removed.
    fn remove_key(&mut self, index: usize, key: &str) -> Result<bool, EditError> {
        let attribute = &self.attributes[index];
        let name = self.name(attribute).to_ascii_uppercase();
        let mut expected = self.readings();
        let (Value::Vector(vector), Content::Vector(keys)) = (&attribute.value, &mut expected[index].1)
        else {
            return Err(EditError::IsSingle(name));
        };
        let Some(position) = self.contents.keys(index).and_then(|keys| keys.position(key)) else {
            return Ok(false);
        };
        keys.remove(position);
        let entry = &vector.entries[position];
        // The comma behind it, or before the last entry.
        let before_comma = vector
            .entries
            .len()
            .checked_sub(2)
            .map(|last| &vector.entries[position.min(last)]);
        let comma = before_comma.and_then(|entry| self.comma(entry.value.span.end..vector.close));
        let start = entry.key.start;
        let end = entry.value.span.end;
        let splices = match comma {
            None => vec![self.removal(start..end)],
            Some(comma) if comma == end => vec![self.removal(start..end + 1)],
            Some(comma) => vec![
                self.removal(start..end),
                Splice {
                    range: comma..comma + 1,
                    text: String::new(),
                },
            ],
        };
        let mut edited = self.checked(
            splices,
            &expected,
            &format!("{name}/{}", key.to_ascii_uppercase()),
        )?;
        edited.remove_key(index, key)?;
        *self = edited;
        Ok(true)
    }

    /// The offset of the first comma that is not in a comment.
    fn comma(&self, range: Range<usize>) -> Option<usize> {
        let mut offset = range.start;
        self.text[range].split_inclusive('\n').find_map(|line| {
            let found = line.split('#').next()?.find(',').map(|column| offset + column);
            offset += line.len();
            found
        })
    }
}
