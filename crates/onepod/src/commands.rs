//! One file for each command of the command line, and the helpers that they share.

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use hyper::Method;
use onepod_os::error::{BoxError, Explain as _};
use onepod_os::http::{self, Answer, HttpError};
use onepod_os::log::visible::visible;
use onepod_settings::helm;
use onepod_status::view::Status;

pub(crate) mod advice;
pub(crate) mod backup;
pub(crate) mod check;
pub(crate) mod cloud;
pub(crate) mod discover;
pub(crate) mod drill;
pub(crate) mod dump;
mod front_end;
pub(crate) mod guard_image;
pub(crate) mod host;
pub(crate) mod import;
pub(crate) mod inspect_image;
pub(crate) mod layout;
pub(crate) mod logs;
pub(crate) mod move_in;
pub(crate) mod preflight;
pub(crate) mod probe;
mod progress;
pub(crate) mod proxy;
pub(crate) mod quiesce;
pub(crate) mod recover;
pub(crate) mod refresh;
pub(crate) mod render;
pub(crate) mod restart;
pub(crate) mod restore;
pub(crate) mod room;
pub(crate) mod rotate;
pub(crate) mod route;
pub(crate) mod run;
pub(crate) mod secrets;
pub(crate) mod ssh;
pub(crate) mod ssh_key;
pub(crate) mod status;
pub(crate) mod table;
pub(crate) mod terminal;
mod tools;
pub(crate) mod upload;
pub(crate) mod verify;
pub(crate) mod zone;

/// Exit code for invalid settings or arguments (`EX_USAGE` of sysexits.h).
pub(crate) const EXIT_USAGE: u8 = 64;

/// The end of a command. A failure is printed to standard error.
pub(crate) type CommandResult = Result<ExitCode, Failure>;

#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) code: u8,
    pub(crate) error: BoxError,
}

impl Failure {
    fn into_error(self) -> BoxError {
        self.error
    }
}

impl<E: Into<BoxError>> From<E> for Failure {
    fn from(error: E) -> Self {
        Self {
            code: 1,
            error: error.into(),
        }
    }
}

/// A failure because of invalid settings or arguments.
fn usage(error: impl Into<BoxError>) -> Failure {
    Failure {
        code: EXIT_USAGE,
        error: error.into(),
    }
}

/// Prints a message to standard error with its control characters replaced. Ignores a closed standard error.
pub(crate) fn print_error(message: &str) {
    let _ = writeln!(
        std::io::stderr().lock(),
        "onepod: {}",
        visible(&advice::for_reader(&helm::annotate(message)))
    );
}

/// Prints a message to standard output, with its commands as the reader types them.
pub(crate) fn print(text: &str) {
    print_verbatim(&advice::for_reader(text));
}

/// Prints data, such as JSON, a script or a log, to standard output. Ignores a closed standard output.
pub(crate) fn print_verbatim(text: &str) {
    let _ = std::io::stdout().lock().write_all(text.as_bytes());
}

/// The running pod's status, if it answers in time.
async fn pod_status(socket: &Path) -> Option<Status> {
    const TIMEOUT: Duration = Duration::from_secs(5);
    let answer = http::through(socket, Method::GET, "/status", TIMEOUT).await;
    serde_json::from_str(&body(answer).ok()?).ok()
}

/// The body of the running pod's response. Its status is 404 for the name of an unknown service.
fn body(answer: Result<Answer, HttpError>) -> Result<String, Failure> {
    let answer = answer.explain(|error| {
        format!("{error}; is onepod running in this container? In maintenance mode, it is not")
    })?;
    match answer.status {
        200 => Ok(answer.body),
        404 => Err(usage(answer.body.trim_end())),
        _ => Err(answer.body.trim_end().into()),
    }
}
