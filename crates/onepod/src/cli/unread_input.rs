//! If a command leaves a full pipe behind, `kubectl exec --stdin` can lose its exit code, and with containerd it can hang.

use std::ffi::OsString;
use std::io;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{FileType, fstat};

/// How long a refusal waits for the end of its input.
const PATIENCE: Duration = Duration::from_secs(2);
/// A sender that pauses so long may have nothing to send.
const PAUSE: Timespec = Timespec {
    tv_sec: 0,
    tv_nsec: 500_000_000,
};
/// kubectl needs only a moment after the command's end. The limit ends a sender that would go on for ever.
const LINGER_SECONDS: &str = "5";

/// For a longer input, it leaves a process that reads on. The input of commands that take none stays, because it may be a script's.
pub(super) fn discard(arguments: impl IntoIterator<Item = OsString>) {
    let is_pipe = fstat(io::stdin()).is_ok_and(|input| {
        matches!(
            FileType::from_raw_mode(input.st_mode),
            FileType::Fifo | FileType::Socket
        )
    });
    if is_pipe
        && arguments
            .into_iter()
            .any(|word| word.to_str().is_some_and(takes_input))
        && !reaches_end()
    {
        #[expect(
            clippy::disallowed_methods,
            reason = "the process must outlive this one, so nobody here waits for it"
        )]
        let _ = Command::new("timeout")
            .args([LINGER_SECONDS, "cat"])
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
    }
}

fn reaches_end() -> bool {
    let (input, start) = (io::stdin(), Instant::now());
    let mut buffer = vec![0; 1 << 16];
    while start.elapsed() < PATIENCE && poll(&mut [PollFd::new(&input, PollFlags::IN)], Some(&PAUSE)) != Ok(0)
    {
        if rustix::io::read(&input, &mut buffer[..]) == Ok(0) {
            return true;
        }
    }
    false
}

/// The arguments are not parsed, because a mistake in them must not hang either.
fn takes_input(word: &str) -> bool {
    let value = word
        .strip_prefix("--file=")
        .or_else(|| word.strip_prefix("-f"))
        .unwrap_or(word);
    ["import", "move", "upload", "-", "/dev/stdin"].contains(&value)
}
