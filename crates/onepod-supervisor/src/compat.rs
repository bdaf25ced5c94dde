//! Items that only callers of earlier releases use.

use crate::services::builtin::{Builtins, Call, Trigger};

impl Builtins {
    #[doc(hidden)]
    #[must_use]
    pub fn with(
        mut self,
        name: &'static str,
        function: impl Fn(Trigger) -> Call + Send + Sync + 'static,
    ) -> Self {
        self.add(name, function);
        self
    }
}
