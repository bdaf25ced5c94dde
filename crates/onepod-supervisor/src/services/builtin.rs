//! Functions of onepod that tasks and timers of services.toml call by name.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;

/// The names that `builtin` accepts in services.toml.
pub(crate) const NAMES: [&str; 10] = [
    "backup",
    "backup-check",
    "bootstrap",
    "check-datastores",
    "clean-uploads",
    "credentials",
    "resume",
    "resume-after-deadline",
    "rotate-logs",
    "sync-hosts",
];

/// The function behind `stop.wait_for_operations`.
pub const WAIT_FOR_OPERATIONS: &str = "wait-for-operations";

/// A running call. It is dropped when the unit has to stop.
pub(crate) type Call = Pin<Box<dyn Future<Output = Result<(), String>> + Send>>;

/// The functions by name.
#[derive(Clone, Default)]
pub struct Builtins(BTreeMap<&'static str, Arc<dyn Fn() -> Call + Send + Sync>>);

impl Builtins {
    /// Adds a function; it is called once for each run.
    pub fn with<F>(mut self, name: &'static str, function: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<(), String>> + Send + 'static,
    {
        self.0.insert(name, Arc::new(move || Box::pin(function())));
        self
    }

    /// The same for a function that needs a state, which all its runs share.
    pub fn with_state<S, F>(self, name: &'static str, state: S, function: fn(Arc<S>) -> F) -> Self
    where
        S: Send + Sync + 'static,
        F: Future<Output = Result<(), String>> + Send + 'static,
    {
        let state = Arc::new(state);
        self.with(name, move || function(Arc::clone(&state)))
    }

    pub(crate) fn call(&self, name: &str) -> Option<Call> {
        self.0.get(name).map(|function| function())
    }
}
