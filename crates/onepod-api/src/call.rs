//! A call and its possible ends, whichever protocol has carried it. The fields of a gRPC request have the order of XML-RPC's parameters.

use std::error::Error;
use std::fmt::Display;

use one_xmlrpc::{Answer, Call, Value};
use onepod_os::error::{BoxError, explained, with_causes};

/// oned's error codes (`enum ErrorCode` in `include/Request.h`).
pub(crate) mod code {
    pub(crate) const AUTHENTICATION: i64 = 0x100;
    pub(crate) const AUTHORIZATION: i64 = 0x200;
    pub(crate) const NO_EXISTS: i64 = 0x400;
    pub(crate) const ACTION: i64 = 0x800;
    pub(crate) const INVALID: i64 = 0x1000;
    pub(crate) const INTERNAL: i64 = 0x2000;
    pub(crate) const LOCKED: i64 = 0x8000;
}

/// The last words of the methods that change nothing. The method of a later release counts as a change until it is listed.
const READS: [&str; 10] = [
    "info",
    "infoextended",
    "infoset",
    "monitoring",
    "accounting",
    "showback",
    "version",
    "config",
    "sqlquery",
    "raftstatus",
];

/// Calls between oned's of Raft or of a federation. They only repeat changes that were made, and logged, elsewhere.
const REPLICATION: [&str; 3] = [
    "one.zone.replicate",
    "one.zone.fedreplicate",
    "one.zone.voterequest",
];

/// The parameters of a call by their position, of which 0 is the session. One that is missing or has another type reads as empty or 0:
/// gRPC leaves those values out, and XML-RPC refuses such a call later.
pub(crate) trait Parameters {
    fn text(&self, position: usize) -> &str;

    fn int(&self, position: usize) -> i64;

    fn session(&self) -> &str {
        self.text(0)
    }

    /// The texts after the session.
    fn texts(&self) -> impl Iterator<Item = &str>;

    /// Replaces a text that the call has.
    fn set_text(&mut self, position: usize, text: String);

    /// The last word of the method, such as `allocate`.
    fn verb(&self) -> &str;

    /// Whether a user asks for a change.
    fn is_change(&self) -> bool;
}

impl Parameters for Call {
    fn text(&self, position: usize) -> &str {
        match self.parameters.get(position) {
            Some(Value::Text(text)) => text,
            _ => "",
        }
    }

    fn int(&self, position: usize) -> i64 {
        match self.parameters.get(position) {
            Some(Value::Int(number)) => *number,
            _ => 0,
        }
    }

    fn texts(&self) -> impl Iterator<Item = &str> {
        (1..self.parameters.len()).map(|position| self.text(position))
    }

    fn set_text(&mut self, position: usize, text: String) {
        if let Some(parameter) = self.parameters.get_mut(position) {
            *parameter = Value::Text(text);
        }
    }

    fn verb(&self) -> &str {
        self.method.rsplit('.').next().unwrap_or_default()
    }

    fn is_change(&self) -> bool {
        self.method.starts_with("one.")
            && !READS.contains(&self.verb())
            && !REPLICATION.contains(&&*self.method)
    }
}

/// What oned has made of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// With the id in the answer, if it has one.
    Done(Option<i64>),
    Refused(i64),
    /// The server knows no such method, or the parameters do not fit. oned has not seen the call.
    Fault,
}

impl From<&Answer> for Outcome {
    fn from(answer: &Answer) -> Self {
        match answer {
            Answer::Done(Value::Int(id)) => Self::Done(Some(*id)),
            Answer::Done(_) => Self::Done(None),
            Answer::Refused { code, .. } => Self::Refused(*code),
            Answer::Fault { .. } => Self::Fault,
        }
    }
}

/// What the client gets. `R` is an answer of oned in the client's protocol.
pub(crate) enum Reply<R> {
    OfOned(R),
    /// A successful answer that a rule has changed.
    Text(String),
}

/// Why a call has no answer of oned.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    /// The client gets it in the form of oned's own refusals.
    #[error("{message}")]
    Refused { code: i64, message: String },
    #[error("OpenNebula is not available: {0}. This call was not executed, and can be repeated.")]
    NotExecuted(#[source] BoxError),
    #[error("OpenNebula has not answered: {0}. This call may have been executed.")]
    Unanswered(#[source] BoxError),
}

impl Failure {
    pub(crate) fn unanswered(error: impl Error + Send + Sync + 'static) -> Self {
        Self::Unanswered(explained(with_causes(&error), error))
    }

    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::Refused {
            code: code::INVALID,
            message: message.into(),
        }
    }

    pub(crate) fn forbidden(message: impl Into<String>) -> Self {
        Self::Refused {
            code: code::AUTHORIZATION,
            message: message.into(),
        }
    }

    pub(crate) fn unreadable_answer(method: &str, reason: &dyn Display) -> Self {
        Self::Refused {
            code: code::INTERNAL,
            message: format!("oned's answer to {method} cannot be read: {reason}."),
        }
    }

    /// With oned's words, which clients such as Sunstone look for.
    pub(crate) fn unauthenticated() -> Self {
        Self::Refused {
            code: code::AUTHENTICATION,
            message: "User couldn't be authenticated, aborting call.".to_owned(),
        }
    }
}
