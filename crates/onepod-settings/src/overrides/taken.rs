//! The places of a section that have a value, indexed so that a new place is not compared with each of them.

use std::collections::HashMap;

use super::place::{Operation, Place};

#[derive(Default)]
pub(super) struct Taken {
    operations: HashMap<Place, Vec<Operation>>,
    /// For each vector or map, the first place inside of it.
    inside: HashMap<Place, Place>,
}

impl Taken {
    pub(super) fn add(&mut self, place: &Place, operation: Operation) {
        self.operations.entry(place.clone()).or_default().push(operation);
        for parent in place.parents() {
            self.inside.entry(parent).or_insert_with(|| place.clone());
        }
    }

    /// A place whose value excludes this one: the same place, one inside of it, or one that it is inside of.
    pub(super) fn overlap(&self, place: &Place, operation: Operation) -> Option<Place> {
        let mut earlier = self.operations.get(place).into_iter().flatten();
        if earlier.any(|earlier| !operation.complements(*earlier)) {
            return Some(place.clone());
        }
        let parent = place
            .parents()
            .find(|parent| self.operations.contains_key(parent));
        parent.or_else(|| self.inside.get(place).cloned())
    }
}
