//! The protocol of `MySQL`: logs a client in, and logs in to the server for it. The proxy and onepod's own
//! connections both use it.

pub(crate) mod activity;
mod auth;
pub(crate) mod client;
pub(crate) mod encoded_twice;
pub(crate) mod error;
pub(crate) mod handshake;
pub(crate) mod packet;
pub(crate) mod session;
mod session_charset;
pub(crate) mod upstream;
