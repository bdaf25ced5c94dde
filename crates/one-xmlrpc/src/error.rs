//! Why a call failed, one variant for each step.

use std::fmt;

use one_objects::xml::shorten;

use crate::read_error::ReadError;
use crate::transport::TransportError;

/// Why a call gave no value.
///
/// The variants up to [`Error::Other`] are refusals by oned: HTTP 200 with a false boolean, a message and a code
/// (`enum ErrorCode` in OpenNebula 7.0.2's `include/Request.h`).
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// Code 0x100: oned could not check who calls.
    ///
    /// **A lost database looks the same.** oned looks the caller up in its database for every call, even for
    /// `one.system.version`; when that query fails it answers the same `User couldn't be authenticated`. After a call that
    /// once succeeded, this error means "the database is gone" at least as often as "the password changed".
    #[error("{0}")]
    Authentication(Refusal),
    /// Code 0x200: the caller is known and has no permission.
    #[error("{0}")]
    Authorization(Refusal),
    /// Code 0x400: the object does not exist.
    #[error("{0}")]
    NoExists(Refusal),
    /// Code 0x800: the object's state does not allow this.
    #[error("{0}")]
    Action(Refusal),
    /// Code 0x1000: a parameter is invalid.
    #[error("{0}")]
    Api(Refusal),
    /// Code 0x2000: oned failed; in a group of several, also while no leader is elected.
    #[error("{0}")]
    Internal(Refusal),
    /// Code 0x4000: the object could not be created.
    #[error("{0}")]
    Allocate(Refusal),
    /// Code 0x8000: the object is locked.
    #[error("{0}")]
    Locked(Refusal),
    /// Code 0x10000: a follower did not take the log entry.
    #[error("{0}")]
    Replication(Refusal),
    /// A code that 7.0.2 does not have.
    #[error("{0} (error code {1})")]
    Other(Refusal, i64),
    /// No HTTP answer with a body: the network, HTTP, or the time limit.
    #[error("{method}: no answer from {}: {source}", origin(authority))]
    Transport {
        /// The method that was called.
        method: &'static str,
        /// `host:port` of the endpoint, after `https://` if the endpoint has TLS.
        authority: String,
        /// The step that failed.
        source: TransportError,
    },
    /// The XML-RPC server refused the call before oned saw it, for example because of an unknown method.
    #[error("{refusal} (XML-RPC fault {code})")]
    Fault {
        /// The server's text.
        refusal: Refusal,
        /// XML-RPC's `faultCode`.
        code: i64,
    },
    /// The answer is not what oned sends: not XML, not XML-RPC, or without a required value.
    #[error("{method}: the answer cannot be read: {reason}")]
    Malformed {
        /// The method that was called.
        method: &'static str,
        /// Never quotes the answer itself, which may hold secrets.
        reason: String,
    },
    /// A slave of a federation has passed a change on to its master, and has not got it back in time.
    #[error(
        "the master has accepted the change, but has not replicated it to this zone: see `onepod status`"
    )]
    NotReplicated,
    /// One object of a pool cannot be read. oned sends each object as its database has it.
    #[error("{method}: the answer cannot be read: {object}: {reason}")]
    #[non_exhaustive]
    UnreadableObject {
        /// The method that was called.
        method: &'static str,
        /// The objects after it were not read either.
        object: ObjectName,
        /// As that of [`Error::Malformed`].
        reason: String,
    },
}

/// An object, such as `VM 7`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ObjectName {
    /// The root element of its document, such as `VM` or `VNET`.
    pub element: String,
    /// oned's number for it.
    pub id: i32,
}

impl ObjectName {
    pub(crate) fn new(element: &str, id: i32) -> Self {
        Self {
            element: shorten(element),
            id,
        }
    }
}

impl fmt::Display for ObjectName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.element, self.id)
    }
}

fn origin(authority: &str) -> String {
    let scheme = if authority.starts_with("https://") {
        ""
    } else {
        "http://"
    };
    format!("{scheme}{authority}")
}

/// A method that was refused, and the server's text without the method's name.
#[derive(Debug)]
pub struct Refusal {
    pub(crate) method: &'static str,
    pub(crate) message: String,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.method, self.message)
    }
}

impl Error {
    /// Whether nothing answered, so that a later call may succeed.
    #[must_use]
    pub fn is_transport(&self) -> bool {
        matches!(self, Self::Transport { .. })
    }

    pub(crate) fn malformed(method: &'static str, cause: impl Into<ReadError>) -> Self {
        match cause.into() {
            ReadError::InObject(object, cause) => Self::UnreadableObject {
                method,
                object,
                reason: cause.to_string(),
            },
            cause => Self::Malformed {
                method,
                reason: cause.to_string(),
            },
        }
    }

    /// The error for oned's `code` and `message`.
    pub(crate) fn refused(method: &'static str, message: &str, code: i64) -> Self {
        let prefix = format!("[{method}]");
        let message = message.trim();
        let message = message.strip_prefix(&prefix).unwrap_or(message).trim().to_owned();
        let refusal = Refusal { method, message };
        match code {
            0x100 => Self::Authentication(refusal),
            0x200 => Self::Authorization(refusal),
            0x400 => Self::NoExists(refusal),
            0x800 => Self::Action(refusal),
            0x1000 => Self::Api(refusal),
            0x2000 => Self::Internal(refusal),
            0x4000 => Self::Allocate(refusal),
            0x8000 => Self::Locked(refusal),
            0x10000 => Self::Replication(refusal),
            code => Self::Other(refusal, code),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn says_the_method_once_and_an_unknown_code() {
        let text = |message, code| Error::refused("one.user.info", message, code).to_string();
        assert_eq!(text("[one.user.info] no", 256), "one.user.info: no");
        assert_eq!(
            text("out of paper", 0x20000),
            "one.user.info: out of paper (error code 131072)"
        );
    }
}
