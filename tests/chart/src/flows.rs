//! Which connections a release may have: `flows.yaml`, and the evaluation of NetworkPolicies against it.
//!
//! `tests/e2e` tries the same table with real connections.

pub mod cluster;
pub mod place;
pub mod policy;
mod table;

use serde_json::Value;

pub use place::Place;
pub use policy::{Protocol, Verdict};
pub use table::{Error, variants};

/// Values of the chart, and the flows that they allow and refuse.
#[derive(Debug, Clone, PartialEq)]
pub struct Variant {
    /// The name in messages.
    pub title: String,
    /// The chart's values.
    pub values: Value,
    /// The connections to evaluate.
    pub flows: Vec<Flow>,
}

/// One connection, and what the policies must decide about it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Flow {
    /// The client.
    pub from: Place,
    /// The server.
    pub to: Place,
    /// TCP or UDP.
    pub protocol: Protocol,
    /// The port of the server's pod, not of a Service in front of it.
    pub port: u16,
    /// The expected decision.
    pub verdict: Verdict,
}
