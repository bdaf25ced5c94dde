//! Compares a declared cloud with OpenNebula's objects, and plans the calls that lead from one to the other.
//!
//! Pure: it reads no file and makes no call. A plan has only the calls that can be made now, and a new object gets nothing but its
//! `allocate`; the caller reads the objects again and plans again until no call is left. An interrupted run therefore needs no record.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

mod access;
mod acl;
mod attributes;
mod compat;
mod declaration;
mod declared;
mod export;
mod ids;
mod kind;
mod overlaps;
mod plan;
mod quotas;
mod ranges;
mod secrets;
mod state;
#[cfg(test)]
mod tests;
mod zone_quotas;

pub use declaration::{Declaration, Invalid, Problem};
pub use export::{Export, export};
pub use kind::Kind;
pub use plan::{
    Action, Argument, Call, Change, Difference, Hold, Needs, Options, Plan, deletions, needs, plan,
};
pub use state::State;
pub use zone_quotas::unlimited_in_slave;
