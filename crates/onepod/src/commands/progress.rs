//! Shows what the pod logs about a timer while a command waits for that timer. The output of the vendor's programs stays in the log.

use std::io::{self, Write as _};
use std::path::PathBuf;
use std::time::Duration;

use hyper::Method;
use onepod_os::http::{self, Answer, HttpError};
use onepod_os::log::visible::visible;
use onepod_os::paths::Paths;

use super::{advice, body};

/// The time between two looks at the progress.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(500);

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// The command that waits says the same in its own words.
const REDUNDANT: [&str; 2] = ["run requested", "is complete after"];

type Reply = Result<Answer, HttpError>;

/// The messages of one timer. They are polled, because a followed log does not tell when the last one has arrived.
pub(super) struct Progress {
    timer: &'static str,
    socket: PathBuf,
    last_record: Option<String>,
}

impl Progress {
    /// Skips what is in the log already.
    pub(super) async fn begin(timer: &'static str, paths: &Paths) -> Self {
        let mut progress = Self {
            timer,
            socket: paths.control(),
            last_record: None,
        };
        progress.news().await;
        progress
    }

    /// Shows the messages until the pod has answered the request.
    pub(super) async fn show_during(mut self, request: impl Future<Output = Reply>) -> Reply {
        let mut request = std::pin::pin!(request);
        let answer = loop {
            tokio::select! {
                answer = &mut request => break answer,
                () = tokio::time::sleep(POLL_INTERVAL) => show(&self.news().await),
            }
        };
        show(&self.last_news(&answer).await);
        answer
    }

    /// The remaining messages, without the cause of a failure, which the answer has too.
    pub(super) async fn last_news(mut self, answer: &Reply) -> Vec<String> {
        let mut messages = self.news().await;
        messages.retain(|message| !answer.as_ref().is_ok_and(|answer| answer.body.contains(message)));
        messages
    }

    /// The messages since the last call. A pod that does not answer has none, and the command's own request reports that.
    pub(super) async fn news(&mut self) -> Vec<String> {
        let answer = http::through(&self.socket, Method::GET, "/logs/onepod", REQUEST_TIMEOUT).await;
        self.take(&body(answer).unwrap_or_default())
    }

    fn take(&mut self, log: &str) -> Vec<String> {
        let is_new = |record: &&str| Some(*record) != self.last_record.as_deref();
        let new: Vec<&str> = log.lines().rev().take_while(is_new).collect();
        if let Some(last) = new.first() {
            self.last_record = Some((*last).to_owned());
        }
        let own = |record: &&str| {
            let message = message(record)?;
            let text = message.strip_prefix(self.timer)?.strip_prefix(": ")?;
            (!REDUNDANT.iter().any(|words| text.contains(words))).then(|| text.to_owned())
        };
        new.iter().rev().filter_map(own).collect()
    }
}

/// Prints to standard error, because scripts read the result from standard output.
pub(super) fn show(messages: &[String]) {
    for message in messages {
        let _ = writeln!(io::stderr(), "{}", visible(&advice::for_reader(message)));
    }
}

/// The first line of a record's message, in either format of the log.
fn message(record: &str) -> Option<String> {
    match serde_json::from_str::<serde_json::Value>(record) {
        Ok(json) => Some(json["message"].as_str()?.lines().next()?.to_owned()),
        Err(_) => Some(record.split_once(" onepod  ")?.1.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_message_of_the_timer_is_shown_once_in_both_formats() {
        let mut progress = Progress {
            timer: "purge",
            socket: PathBuf::new(),
            last_record: None,
        };
        let first = "T1 INFO  onepod  purge: run requested through the control socket\nT2 INFO  onepod  purge: looking\n";
        assert_eq!(progress.take(first), ["looking"]);
        assert!(progress.take("").is_empty() && progress.take(first).is_empty());
        let more = "T3 WARN  onepod  oned: unready\nT4 INFO  onepod  purge: looking\n{\"message\":\"purge: deleted\"}\n";
        assert_eq!(progress.take(&format!("{first}{more}")), ["looking", "deleted"]);
    }
}
