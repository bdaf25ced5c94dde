//! Functions of onepod that tasks and timers of services.toml call by name.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;

use onepod_os::error::BoxError;

/// The function behind `stop.wait_for_operations`. It fails if it cannot tell whether there are any.
pub const WAIT_FOR_OPERATIONS: &str = "wait-for-operations";

/// The function behind `stop.kill_when_idle`. It fails unless it knows that no statement is on its way to the database.
pub const EXPECT_NO_STATEMENTS: &str = "expect-no-statements";

/// The function that the watch for a hung start calls. It fails unless it knows that oned neither uses its database nor waits for it.
pub const EXPECT_NO_DATABASE_WORK: &str = "expect-no-database-work";

/// A running call. It is dropped when the unit has to stop.
type Running = Pin<Box<dyn Future<Output = Result<(), BoxError>> + Send>>;

#[doc(hidden)]
pub use crate::compat::Call;

/// Why a unit runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trigger {
    /// The start, the stop or its schedule.
    Automatic,
    /// Somebody has asked for it, and waits for the result.
    Request,
}

/// The functions by name.
#[derive(Clone, Default)]
pub struct Builtins(BTreeMap<&'static str, Arc<dyn Fn(Trigger) -> Running + Send + Sync>>);

impl Builtins {
    /// Adds a function; it is called once for each run.
    pub fn add<F, E>(&mut self, name: &'static str, function: impl Fn(Trigger) -> F + Send + Sync + 'static)
    where
        F: Future<Output = Result<(), E>> + Send + 'static,
        E: Into<BoxError> + 'static,
    {
        let start = move |trigger| -> Running {
            let call = Box::pin(function(trigger));
            Box::pin(async move { call.await.map_err(Into::into) })
        };
        self.0.insert(name, Arc::new(start));
    }

    /// False if there is no such function.
    pub(crate) async fn succeeds(&self, name: &str) -> bool {
        match self.call(name, Trigger::Automatic) {
            Some(call) => call.await.is_ok(),
            None => false,
        }
    }

    pub(crate) fn call(&self, name: &str, trigger: Trigger) -> Option<Running> {
        self.0.get(name).map(|function| function(trigger))
    }
}
