//! The background tasks of a zone. Each returns at once on a front-end whose role does not need it.

mod bridge;
mod compare;
mod follow;
mod pod;

pub use bridge::bridge_grpc;
pub use compare::compare;
pub use follow::follow_logins;
pub use pod::Pod;
