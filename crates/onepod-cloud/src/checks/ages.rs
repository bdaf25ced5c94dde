//! For how long values have stayed the same. Pure. No clock of another machine is involved.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

pub(super) struct Ages<K, V>(BTreeMap<K, (V, Instant)>);

impl<K, V> Default for Ages<K, V> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K: Ord + Copy, V: PartialEq + Copy> Ages<K, V> {
    /// Returns the age of each value, and forgets the keys that are gone.
    pub(super) fn observe(
        &mut self,
        values: impl IntoIterator<Item = (K, V)>,
        now: Instant,
    ) -> BTreeMap<K, Duration> {
        let with_start = |(key, value)| {
            let unchanged = self.0.get(&key).filter(|(earlier, _)| *earlier == value);
            (key, unchanged.copied().unwrap_or((value, now)))
        };
        self.0 = values.into_iter().map(with_start).collect();
        self.0
            .iter()
            .map(|(key, (_, since))| (*key, now - *since))
            .collect()
    }
}
