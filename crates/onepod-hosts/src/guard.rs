//! The `ssh` of the image, through which the drivers, hooks and commands reach other machines. It asks process 1 about the destination,
//! and puts `guard/prologue.sh` before a command for a host. The host itself then refuses a front-end that no longer manages it, so a
//! takeover is in force at once, also for a front-end that knows nothing of it.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt as _, OsStringExt as _};

use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use serde::{Deserialize, Serialize};

use crate::ownership::requests::{self, Request};
use crate::with_variables;

/// OpenSSH's own client.
pub const REAL_SSH: &str = "/usr/bin/ssh";

/// The options of OpenSSH 9.6 that take a value.
const OPTIONS_WITH_VALUE: &str = "BbcDEeFIiJLlmOoPpQRSWw";
/// With these, the words after the destination are not a command for a shell.
const OPTIONS_WITHOUT_COMMAND: &str = "GNOQsVW";

/// The vendor's script that starts the monitoring agent.
const STARTS_AGENT: &str = "/im/run_monitord_client ";

/// What a host says when its route leads to another front-end.
pub(crate) const OTHER_FRONT_END: &str = "the name of the front-end leads to another one";

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Admission {
    /// The destination is not a host.
    Unguarded,
    Guarded(Terms),
    Refused(String),
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Terms {
    /// The runs whose record permits the command. `None` for a host that obeys everybody.
    pub(crate) accepted_runs: Option<Vec<String>>,
    pub(crate) run: String,
    /// The name by which the host reaches this front-end.
    pub(crate) front_end: String,
}

/// The arguments for [`REAL_SSH`] in the place of these. Fails if another installation manages the destination.
pub fn guarded_arguments(mut arguments: Vec<OsString>, paths: &Paths) -> Result<Vec<OsString>, BoxError> {
    let Some((destination, position)) = find_command(&arguments) else {
        return Ok(arguments);
    };
    match requests::send(&Request::Admit(destination), paths)? {
        None | Some(Admission::Unguarded) => Ok(arguments),
        Some(Admission::Refused(reason)) => fail(reason),
        Some(Admission::Guarded(terms)) => {
            // ssh joins the words of a command in the same way.
            let command = arguments.split_off(position).join(OsStr::new(" "));
            arguments.push(with_prologue(&command, &terms));
            Ok(arguments)
        }
    }
}

/// A command for a front-end's ssh server that fails unless that front-end has this run. Copies of a cloud have the same host key.
pub(crate) fn expect_run(run: &str) -> String {
    let file = Paths::new("/").run_id();
    format!(
        "grep -qsx {run} {} || {{ echo {OTHER_FRONT_END} >&2; exit 255; }};",
        file.display()
    )
}

/// The name of the destination, and the position of the command's first word. ssh also takes options after the destination.
fn find_command(arguments: &[OsString]) -> Option<(String, usize)> {
    let mut destination = None;
    let mut takes_options = true;
    let mut words = arguments.iter().map(|word| word.to_string_lossy()).enumerate();
    while let Some((position, word)) = words.next() {
        match (
            word.strip_prefix('-').filter(|_| takes_options),
            destination.take(),
        ) {
            (Some("-"), found) => (takes_options, destination) = (false, found),
            (Some(letters), found) => {
                destination = found;
                for (index, letter) in letters.char_indices() {
                    if OPTIONS_WITHOUT_COMMAND.contains(letter) {
                        return None;
                    }
                    if OPTIONS_WITH_VALUE.contains(letter) {
                        if index + 1 == letters.len() {
                            words.next();
                        }
                        break;
                    }
                }
            }
            (None, None) => destination = word.rsplit('@').next().map(str::to_owned),
            (None, Some(found)) => return Some((found, position)),
        }
    }
    None
}

/// oneadmin's login shell may be another one than bash, which the drivers need anyway.
fn with_prologue(command: &OsStr, terms: &Terms) -> OsString {
    let starts_agent = command.to_string_lossy().contains(STARTS_AGENT);
    let options: String = OPTIONS_WITH_VALUE
        .chars()
        .flat_map(|letter| [letter, ':'])
        .collect();
    let prologue = with_variables(
        include_str!("guard/prologue.sh"),
        &[
            (
                "onepod_runs",
                &terms.accepted_runs.as_ref().map_or_default(|runs| runs.join(" ")),
            ),
            (
                "onepod_agent",
                if starts_agent {
                    include_str!("guard/agent.rb")
                } else {
                    ""
                },
            ),
            ("ONEPOD_FRONT_END", &terms.front_end),
            ("ONEPOD_EXPECT_RUN", &expect_run(&terms.run)),
            ("ONEPOD_SSH_OPTIONS", &options),
        ],
    );
    // The list of the host's processes shows the whole script.
    let code = prologue
        .lines()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.starts_with('#'));
    let mut script = code
        .flat_map(|line| [line, "\n"])
        .collect::<String>()
        .into_bytes();
    script.extend(command.as_bytes());
    let quoted = script
        .split(|byte| *byte == b'\'')
        .collect::<Vec<_>>()
        .join(br"'\''".as_slice());
    OsString::from_vec([b"exec bash --norc -c '".as_slice(), &quoted, b"'"].concat())
}

#[cfg(test)]
mod tests;
