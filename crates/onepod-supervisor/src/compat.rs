//! Items that only callers of earlier releases use.

use std::pin::Pin;

use crate::services::builtin::{Builtins, Trigger};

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

pub type Call = Pin<Box<dyn Future<Output = Result<(), String>> + Send>>;
