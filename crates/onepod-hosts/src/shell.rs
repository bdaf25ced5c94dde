//! The one way to run a program on a host, with the key and the ssh configuration of the drivers, or on the front-end. It bounds the
//! time and the output, and logs none of it.

use std::collections::VecDeque;
use std::path::PathBuf;

use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Tool, Tools, pipe};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::unix::pipe::{Receiver, Sender};
use tokio::sync::Semaphore;
use tokio::time::{Duration, Instant, timeout_at};

use crate::guard::REAL_SSH;

/// That of [`SSH_OPTIONS`].
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// A shared connection would hide a path that is blocked now.
pub(crate) const SSH_OPTIONS: [&str; 6] = [
    "-oBatchMode=yes",
    "-oConnectTimeout=5",
    "-oControlMaster=no",
    "-oControlPath=none",
    "-oLogLevel=ERROR",
    "-oServerAliveInterval=15",
];

const PARALLEL_PROGRAMS: usize = 32;

const DEFAULT_OUTPUT_BYTES: u64 = 4 << 20;
/// `rbd` lists a whole pool in one line.
const MAX_LINE_BYTES: u64 = 128 << 20;
const MAX_TEXT_LENGTH: usize = 500;
const KEPT_ERROR_LINES: usize = 6;

/// A program that has failed, or has not answered completely.
#[derive(Debug, Default, thiserror::Error)]
#[error("{}", lines.back().map_or("its answer is incomplete", String::as_str))]
struct Failure {
    /// The end of its standard error.
    lines: VecDeque<String>,
}

/// An error of [`Shell`], with more than the program's last line.
pub(crate) fn whole_error(error: &BoxError) -> String {
    match error.downcast_ref::<Failure>() {
        Some(Failure { lines }) if !lines.is_empty() => Vec::from(lines.clone()).join("\n"),
        _ => error.to_string(),
    }
}

/// All its programs share one deadline.
pub struct Shell<'a> {
    tools: &'a Tools,
    timeout: Duration,
    deadline: Instant,
    slots: Semaphore,
    max_output_bytes: u64,
    options: &'a [&'a str],
    agent: Option<PathBuf>,
    is_guarded: bool,
}

impl<'a> Shell<'a> {
    pub fn new(tools: &'a Tools, timeout: Duration) -> Self {
        Self {
            tools,
            timeout,
            deadline: Instant::now() + timeout,
            slots: Semaphore::new(PARALLEL_PROGRAMS),
            max_output_bytes: DEFAULT_OUTPUT_BYTES,
            options: &[],
            agent: None,
            is_guarded: false,
        }
    }

    #[must_use]
    pub fn with_output_limit(self, max_output_bytes: u64) -> Self {
        Self {
            max_output_bytes,
            ..self
        }
    }

    /// These options of ssh override the usual ones.
    pub(crate) fn with_options(self, options: &'a [&'a str]) -> Self {
        Self { options, ..self }
    }

    /// Lets the host log in to other machines, as it does for the drivers.
    pub(crate) fn with_agent(self, paths: &Paths) -> Self {
        Self {
            agent: Some(paths.run_one().join("ssh-agent.sock")),
            ..self
        }
    }

    /// Runs nothing on a host that another installation manages. For all that changes a host, or leads to a change.
    pub(crate) fn guarded(self) -> Self {
        Self {
            is_guarded: true,
            ..self
        }
    }

    /// `read` gets each line of the output, and says whether the answer is complete. `input` is called when the program starts.
    pub async fn run(
        &self,
        host: Option<&str>,
        words: &[&str],
        input: impl FnOnce() -> Result<String, BoxError>,
        mut read: impl FnMut(&str) -> bool + Send,
    ) -> Result<(), BoxError> {
        let mut is_complete = false;
        let remarks = self
            .in_turn(host, words, input, &mut |line| is_complete |= read(line))
            .await?;
        if is_complete { Ok(()) } else { fail(remarks) }
    }

    /// The whole output of a program that succeeds.
    pub(crate) async fn output(
        &self,
        host: Option<&str>,
        words: &[&str],
        input: &str,
    ) -> Result<String, BoxError> {
        let mut output = String::new();
        self.in_turn(host, words, || Ok(input.to_owned()), &mut |line| {
            output.extend([line, "\n"]);
        })
        .await?;
        Ok(output)
    }

    async fn in_turn(
        &self,
        host: Option<&str>,
        words: &[&str],
        input: impl FnOnce() -> Result<String, BoxError>,
        read: &mut (dyn FnMut(&str) + Send),
    ) -> Result<Failure, BoxError> {
        let late = || fail(format!("no complete answer within {} s", self.timeout.as_secs()));
        let work = async {
            let _slot = self.slots.acquire().await?;
            if Instant::now() >= self.deadline {
                return late();
            }
            Box::pin(self.execute(self.tool(host, words), &input()?, read)).await
        };
        timeout_at(self.deadline, work).await.unwrap_or_else(|_| late())
    }

    fn tool(&self, host: Option<&str>, words: &[&str]) -> Tool {
        let command = words
            .iter()
            .map(|word| quoted(word))
            .collect::<Vec<_>>()
            .join(" ");
        let forward = self.agent.as_ref().map(|_| "-A");
        let login = |name| {
            [
                self.options,
                &SSH_OPTIONS,
                forward.as_slice(),
                &["--", name, &command],
            ]
            .concat()
        };
        let (program, arguments) = match host {
            // The guard is the first ssh in PATH.
            Some(name) if self.is_guarded => ("/usr/bin/env", [vec!["ssh"], login(name)].concat()),
            Some(name) => (REAL_SSH, login(name)),
            None => ("/usr/bin/env", words.to_vec()),
        };
        Tool {
            arguments: arguments.into_iter().map(Into::into).collect(),
            environment: self
                .agent
                .iter()
                .map(|socket| ("SSH_AUTH_SOCK", socket.into()))
                .collect(),
            ..Tool::new("shell", program, self.timeout)
        }
    }

    /// Returns the standard error of a program that succeeds.
    async fn execute(
        &self,
        mut tool: Tool,
        input: &str,
        read: &mut (dyn FnMut(&str) + Send),
    ) -> Result<Failure, BoxError> {
        let [(stdin, to_stdin), (from_stdout, stdout), (from_stderr, stderr)] = [pipe()?, pipe()?, pipe()?];
        (tool.stdin, tool.stdout, tool.stderr) = (Some(stdin), Some(stdout), Some(stderr));
        let mut to_stdin = Sender::from_owned_fd(to_stdin)?;
        let mut failure = Failure::default();
        let keep = |line: &str| {
            // Ruby indents a backtrace below its message.
            if line.starts_with(|first: char| !first.is_whitespace()) {
                failure.lines.push_back(printable(line));
                failure
                    .lines
                    .drain(..failure.lines.len().saturating_sub(KEPT_ERROR_LINES));
            }
        };
        let (ended, ..) = tokio::try_join!(
            async { Ok(tool::run(self.tools, tool).await?) },
            // A program that does not take its input says why.
            async move { Ok(to_stdin.write_all(input.as_bytes()).await) },
            lines(Receiver::from_owned_fd(from_stdout)?, self.max_output_bytes, read),
            lines(Receiver::from_owned_fd(from_stderr)?, DEFAULT_OUTPUT_BYTES, keep),
        )?;
        if ended.success().is_ok() {
            Ok(failure)
        } else {
            fail(failure)
        }
    }
}

async fn lines(pipe: Receiver, limit: u64, mut visit: impl FnMut(&str)) -> Result<(), BoxError> {
    let mut output = BufReader::new(pipe.take(limit));
    let mut line = Vec::new();
    while (&mut output)
        .take(MAX_LINE_BYTES)
        .read_until(b'\n', &mut line)
        .await?
        > 0
    {
        visit(String::from_utf8_lossy(&line).trim_end());
        line.clear();
        // A flood of short lines must not keep the pod's other work waiting.
        tokio::task::coop::consume_budget().await;
    }
    if output.get_ref().limit() == 0 {
        return fail(format!("its answer is longer than {} MiB", limit >> 20));
    }
    Ok(())
}

/// Text from a host, made short and safe for a log, a terminal and the status.
pub(crate) fn printable(text: &str) -> String {
    text.chars()
        .take(MAX_TEXT_LENGTH)
        .map(|letter| if letter.is_control() { ' ' } else { letter })
        .collect()
}

/// Any text as one word of a shell.
pub fn quoted(word: &str) -> String {
    format!("'{}'", word.replace('\'', r"'\''"))
}
