//! The protocol of `MySQL`: logs a client in, logs in to the server for it, and passes their packets on. The proxy and onepod's own
//! connections both use it.

pub(crate) mod activity;
mod auth;
pub(crate) mod error;
pub(crate) mod handshake;
pub(crate) mod packet;
pub(crate) mod relay;
pub(crate) mod session;
mod session_charset;
pub(crate) mod upstream;
