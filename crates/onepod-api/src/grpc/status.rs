//! How a call of gRPC ends.

use std::fmt::Display;

use hyper::HeaderMap;
use hyper::header::HeaderValue;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use crate::call::{Failure, Outcome, code};

pub(super) const HEADER: &str = "grpc-status";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Code {
    Ok = 0,
    InvalidArgument = 3,
    NotFound = 5,
    AlreadyExists = 6,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    Unimplemented = 12,
    Internal = 13,
    Unavailable = 14,
    Unauthenticated = 16,
}

/// oned's error codes, and those that its gRPC server gives to them (`RequestGRPC::to_status_code`). All others are `Internal`.
const OF_ONED: [(i64, Code); 5] = [
    (code::AUTHENTICATION, Code::Unauthenticated),
    (code::AUTHORIZATION, Code::PermissionDenied),
    (code::LOCKED, Code::PermissionDenied),
    (code::NO_EXISTS, Code::NotFound),
    (code::INVALID, Code::InvalidArgument),
];

#[derive(Debug)]
pub struct Status {
    code: Code,
    message: String,
}

impl Code {
    pub fn because(self, reason: impl Display) -> Status {
        Status {
            code: self,
            message: format!("{reason}"),
        }
    }
}

impl Status {
    pub fn headers(&self) -> HeaderMap {
        let mut headers = HeaderMap::new();
        headers.insert(HEADER, (self.code as u16).into());
        let message = utf8_percent_encode(&self.message, NON_ALPHANUMERIC).to_string();
        if let Ok(message) = HeaderValue::try_from(message) {
            headers.insert("grpc-message", message);
        }
        headers
    }
}

impl From<Failure> for Status {
    fn from(failure: Failure) -> Self {
        let code = match &failure {
            Failure::Refused { code, .. } => {
                let known = OF_ONED.iter().find(|(of_oned, _)| of_oned == code);
                known.map_or(Code::Internal, |(_, code)| *code)
            }
            Failure::NotExecuted(_) | Failure::Unanswered(_) => Code::Unavailable,
        };
        code.because(failure)
    }
}

/// The outcome of an answer without a message.
pub(super) fn refusal_in(headers: &HeaderMap) -> Outcome {
    let number: Option<u16> = headers
        .get(HEADER)
        .and_then(|value| value.to_str().ok()?.parse().ok());
    if number == Some(Code::Unimplemented as u16) {
        return Outcome::Fault;
    }
    let known = OF_ONED.iter().find(|(_, code)| number == Some(*code as u16));
    Outcome::Refused(known.map_or(code::INTERNAL, |(of_oned, _)| *of_oned))
}
