//! Support for the tests of the charts in `tests/charts`: Helm, the rendered objects, the restricted Pod Security Standard,
//! NetworkPolicies with the table of flows, promtool, and a reader of `PromQL`.
//!
//! Nothing here needs a cluster; `tests/e2e` does.

mod compat;
pub mod examples;
pub mod flows;
pub mod helm;
pub mod object;
pub mod promql;
pub mod promtool;
pub mod released;
pub mod restricted;
