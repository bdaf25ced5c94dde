//! Errors that are only passed up and shown. A caller that decides by the kind of an error needs an enum.
//!
//! The message of an error of onepod includes the message of its cause, often in the middle of advice.
//! `source()` still returns the cause, so that code can find the cause by its type.

use std::error::Error;

/// Any error, with its type and its causes. `?` converts other errors and plain messages to this type.
pub type BoxError = Box<dyn Error + Send + Sync>;

#[derive(Debug, thiserror::Error)]
#[error("{message}")]
struct Explained {
    message: String,
    source: BoxError,
}

/// An error with this message, which keeps `source` as its cause.
pub fn explained(message: String, source: impl Into<BoxError>) -> BoxError {
    let source = source.into();
    Box::new(Explained { message, source })
}

/// Fails with a message that has no other error as its cause.
pub fn fail<T>(message: impl Into<BoxError>) -> Result<T, BoxError> {
    Err(message.into())
}

pub trait Explain<T, E> {
    /// Like `map_err` with a new message, but keeps the original error as the cause.
    fn explain(self, message: impl FnOnce(&E) -> String) -> Result<T, BoxError>;
}

impl<T, E: Into<BoxError>> Explain<T, E> for Result<T, E> {
    fn explain(self, message: impl FnOnce(&E) -> String) -> Result<T, BoxError> {
        self.map_err(|error| explained(message(&error), error))
    }
}

/// The first error of type `E` among `error` and its causes.
pub fn find_cause<E: Error + 'static>(error: &BoxError) -> Option<&E> {
    let outermost: &(dyn Error + 'static) = &**error;
    std::iter::successors(Some(outermost), |&error| error.source()).find_map(<dyn Error>::downcast_ref)
}

/// The message of an error, followed by each cause that the message leaves out, as libraries often do.
pub fn with_causes(error: &dyn Error) -> String {
    let mut message = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let text = cause.to_string();
        if !message.contains(&text) {
            message = format!("{message}: {text}");
        }
        source = cause.source();
    }
    message
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cause_keeps_its_type_and_is_shown_once() {
        let full = Err::<(), _>(std::io::Error::other("disk full"));
        let error = full.explain(|cause| format!("{cause}: free space")).unwrap_err();
        assert!(error.source().unwrap().is::<std::io::Error>());
        let error = explained("cannot dump".to_owned(), error);
        assert_eq!(
            find_cause::<std::io::Error>(&error).unwrap().to_string(),
            "disk full"
        );
        assert_eq!(find_cause::<std::fmt::Error>(&error), None);
        assert_eq!(with_causes(&*error), "cannot dump: disk full: free space");
    }
}
