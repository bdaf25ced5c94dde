//! Calls against a loopback server that answers recorded bytes.
#![expect(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a test ends where something is not as prepared"
)]

mod exchanges {
    pub(crate) mod answers;
    pub(crate) mod failures;
    pub(crate) mod pools;
    pub(crate) mod recorded;
    pub(crate) mod retries;
    pub(crate) mod server;
}
