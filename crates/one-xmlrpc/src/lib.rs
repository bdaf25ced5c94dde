//! The few OpenNebula XML-RPC calls that this product makes, typed.
//!
//! A [`Client`] holds an [`Endpoint`] and [`Credentials`] and turns each call into a value or into an [`Error`] that
//! says which step failed: the network, HTTP, XML, XML-RPC, or oned itself with its own error code.
//!
//! Out of scope: kept connections (oned closes after each answer), and retries (the caller knows for how long to try).

mod calls;
mod client;
mod compat;
mod credentials;
mod document;
mod endpoint;
mod error;
mod fields;
mod objects;
mod pools;
mod read_error;
mod shape;
mod stream;
mod tls;
mod transport;
mod wire;

pub use calls::UserRef;
pub use client::{Client, DEFAULT_RESPONSE_LIMIT, DEFAULT_TIMEOUT};
pub use compat::{HostState, HostStatus, RaftState};
pub use credentials::{Credentials, CredentialsError};
pub use document::{Host, RaftStatus, StoredPassword, User, Zone};
pub use endpoint::{Endpoint, EndpointError};
pub use error::{Error, ObjectName, Refusal};
pub use objects::{Object, Pool};
pub use one_objects::xml::Element;
pub use tls::TlsError;
pub use transport::TransportError;
pub use wire::{Answer, Argument, Call, Unreadable, Value};
