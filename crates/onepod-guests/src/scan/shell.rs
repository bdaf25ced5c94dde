//! Runs a program in a place: on a host with the key and the ssh configuration of the drivers, or on the front-end.

use onepod_os::error::{BoxError, fail};
use onepod_os::process::tool::{self, Tool, Tools, pipe};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::unix::pipe::{Receiver, Sender};
use tokio::sync::Semaphore;
use tokio::time::{Duration, Instant, timeout_at};

use crate::text::bounded;

const SSH_OPTIONS: [&str; 6] = [
    "-oBatchMode=yes",
    "-oConnectTimeout=5",
    "-oControlMaster=no",
    "-oControlPath=none",
    "-oLogLevel=ERROR",
    "-oServerAliveInterval=15",
];

const PARALLEL_PROGRAMS: usize = 32;

/// Enough for 100,000 folders of guests.
const MAX_OUTPUT_BYTES: u64 = 2 << 30;
/// `rbd` lists a whole pool in one line.
const MAX_LINE_BYTES: u64 = 128 << 20;

/// All its programs share one deadline.
pub(crate) struct Shell<'a> {
    tools: &'a Tools,
    timeout: Duration,
    deadline: Instant,
    slots: Semaphore,
}

impl<'a> Shell<'a> {
    pub(crate) fn new(tools: &'a Tools, timeout: Duration) -> Self {
        Self {
            tools,
            timeout,
            deadline: Instant::now() + timeout,
            slots: Semaphore::new(PARALLEL_PROGRAMS),
        }
    }

    /// `read` gets each line of the output, and says whether the answer is complete. `input` is called when the program starts.
    pub(crate) async fn run(
        &self,
        host: Option<&str>,
        words: &[&str],
        input: impl FnOnce() -> Result<String, BoxError>,
        read: impl FnMut(&str) -> bool,
    ) -> Result<(), BoxError> {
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
        let quoted: Vec<_> = words
            .iter()
            .map(|word| format!("'{}'", word.replace('\'', r"'\''")))
            .collect();
        let command = quoted.join(" ");
        let (program, arguments) = match host {
            Some(name) => (
                "/usr/bin/ssh",
                [&SSH_OPTIONS[..], &["--", name, &command]].concat(),
            ),
            None => ("/usr/bin/env", words.to_vec()),
        };
        Tool {
            arguments: arguments.into_iter().map(Into::into).collect(),
            ..Tool::new("scan", program, self.timeout)
        }
    }

    async fn execute(
        &self,
        mut tool: Tool,
        input: &str,
        mut read: impl FnMut(&str) -> bool,
    ) -> Result<(), BoxError> {
        let [(stdin, to_stdin), (from_stdout, stdout), (from_stderr, stderr)] = [pipe()?, pipe()?, pipe()?];
        (tool.stdin, tool.stdout, tool.stderr) = (Some(stdin), Some(stdout), Some(stderr));
        let mut to_stdin = Sender::from_owned_fd(to_stdin)?;
        let mut is_complete = false;
        let mut complaint = "its answer is incomplete".to_owned();
        // A program that does not take its input says why.
        let (ended, _, output, _) = tokio::join!(
            tool::run(self.tools, tool),
            async move { to_stdin.write_all(input.as_bytes()).await },
            lines(Receiver::from_owned_fd(from_stdout)?, |line| is_complete |=
                read(line)),
            lines(Receiver::from_owned_fd(from_stderr)?, |line| {
                // Ruby indents a backtrace below its message.
                if line.starts_with(|first: char| !first.is_whitespace()) {
                    complaint = bounded(line);
                }
            }),
        );
        output?;
        if ended?.success().is_ok() && is_complete {
            Ok(())
        } else {
            fail(complaint)
        }
    }
}

async fn lines(pipe: Receiver, mut visit: impl FnMut(&str)) -> Result<(), BoxError> {
    let mut output = BufReader::with_capacity(64 << 10, pipe.take(MAX_OUTPUT_BYTES));
    let mut line = Vec::new();
    while (&mut output)
        .take(MAX_LINE_BYTES)
        .read_until(b'\n', &mut line)
        .await?
        > 0
    {
        visit(String::from_utf8_lossy(&line).trim_end());
        line.clear();
    }
    Ok(())
}
