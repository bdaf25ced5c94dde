//! Whether a host answers ssh, as the front-end and the other hosts of its cluster see it.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::{Stream, StreamExt as _, stream};
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use rand::seq::SliceRandom as _;
use tokio::time::{Instant, timeout_at};

use crate::pool::{Member, Members};
use crate::shell::{CONNECT_TIMEOUT, SSH_OPTIONS, Shell, printable, whole_error};

/// The witnesses of each look during the wait. The majority is asked before the power goes.
const SAMPLE: usize = 3;
const AT_A_TIME: usize = 64;
/// ssh's own timeout applies to each address of a name, and not to a resolver that has died with the host.
const TIMEOUT: Duration = Duration::from_mins(1);
/// With enough answers, a slower witness still has this long from the start to object.
const OBJECTION_TIME: Duration = CONNECT_TIMEOUT.saturating_add(Duration::from_secs(2));

/// Runs on a witness, with the arguments of its ssh.
const ASK: &str = r#"answer=$(LC_ALL=C timeout 40 ssh -n "$@" 'echo it logs in' 2>&1 | head -c 500 | tr -s '\r\n' ' '); printf '\nonepod:%s\n' "$answer""#;

/// The front-end's last contact with a host. The best witness comes first.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Contact {
    LoggedIn,
    #[default]
    Unknown,
    NoLogin,
    Silent,
    /// Silent, and its BMC says so.
    PoweredOff,
}

/// Why a host does not count as dead.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Doubt {
    #[error("it is not silent for {witness}: {answer}")]
    Heard { witness: String, answer: String },
    /// Without a majority, a front-end on the small side of a partition would power the large side off.
    #[error("the front-end reaches {reached} of the cluster's other hosts, and needs {needed}")]
    NoMajority { reached: usize, needed: usize },
    #[error("it was powered on again")]
    PoweredOn,
}

impl Doubt {
    pub(crate) fn heard(witness: &str, answer: &str) -> Self {
        Self::Heard {
            witness: witness.to_owned(),
            answer: printable(answer.lines().next_back().unwrap_or("its login hangs")),
        }
    }
}

/// A refused connection, a late greeting and a refused login come from a running kernel, whose guests run too.
pub(crate) fn is_silence(output_of_ssh: &str) -> bool {
    let last = output_of_ssh.trim().lines().next_back().unwrap_or_default();
    last.contains("ssh: connect to host ")
        && [": Connection timed out", ": No route to host"]
            .iter()
            .any(|end| last.ends_with(end))
}

pub(crate) struct Witnesses<'a> {
    name: &'a str,
    /// Those that may answer, the best first.
    candidates: Vec<&'a str>,
    majority: usize,
    paths: &'a Paths,
    tools: &'a Tools,
}

impl<'a> Witnesses<'a> {
    pub(crate) fn of(
        member: &'a Member,
        members: &'a Members,
        contacts: &BTreeMap<i32, Contact>,
        paths: &'a Paths,
        tools: &'a Tools,
    ) -> Self {
        let (candidates, majority) = electorate(member, members, contacts);
        Self {
            name: &member.host.name,
            candidates,
            majority,
            paths,
            tools,
        }
    }

    /// Asks a few, if a majority seems to be in reach.
    pub(crate) async fn sample(&self) -> Result<(), Doubt> {
        self.poll(SAMPLE, self.majority.min(SAMPLE - 1)).await
    }

    pub(crate) async fn confirm_silence(&self) -> Result<(), Doubt> {
        tokio::try_join!(self.confirm_own_silence(), self.poll(AT_A_TIME, self.majority)).map(drop)
    }

    pub(crate) async fn confirm_own_silence(&self) -> Result<(), Doubt> {
        let login = Shell::new(self.tools, TIMEOUT)
            .output(Some(self.name), &["true"], "")
            .await;
        let answer = login.map_or_else(|error| whole_error(&error), |_| "it logs in".to_owned());
        if is_silence(&answer) {
            Ok(())
        } else {
            Err(Doubt::heard("the front-end", &answer))
        }
    }

    /// A witness that never reaches the host proves nothing. Only the next host by name is asked, so that a check of all hosts tries
    /// each of them once as a witness and once as a target.
    pub(crate) async fn confirm_contact(&self) -> Result<(), BoxError> {
        let next = self
            .candidates
            .iter()
            .min_by_key(|name| (**name < self.name, **name));
        match self
            .ask(next.ok_or("its cluster has no other running host, which fencing needs as a witness")?)
            .await
        {
            (witness, None) => fail(format!(
                "the front-end cannot log in to its witness {witness}. Set a dead host offline"
            )),
            (witness, Some(answer))
                if answer.contains("connect to host ") || answer.contains("Could not resolve") =>
            {
                fail(format!("{witness} does not reach it: {answer}"))
            }
            _ => Ok(()),
        }
    }

    async fn poll(&self, at_a_time: usize, needed: usize) -> Result<(), Doubt> {
        if self.candidates.len() < self.majority {
            return Err(Doubt::NoMajority {
                reached: self.candidates.len(),
                needed: self.majority,
            });
        }
        let asked = self.candidates.iter().take((2 * needed).max(at_a_time));
        let questions: Vec<_> = asked.map(|witness| self.ask(witness)).collect();
        count(stream::iter(questions).buffer_unordered(at_a_time), needed).await
    }

    /// The witness with the output of its own ssh, unless the witness is out of reach or obeys another installation.
    async fn ask(&self, witness: &'a str) -> (&'a str, Option<String>) {
        let words = [&["sh", "-c", ASK, "sh"][..], &SSH_OPTIONS, &["--", self.name]].concat();
        let output = Shell::new(self.tools, TIMEOUT)
            .guarded()
            .with_agent(self.paths)
            .output(Some(witness), &words, "")
            .await
            .unwrap_or_default();
        (
            witness,
            output
                .lines()
                .rev()
                .find_map(|line| line.strip_prefix("onepod:"))
                .map(printable),
        )
    }
}

/// The candidates and the majority. Hosts that are offline or without power do not count.
fn electorate<'a>(
    member: &Member,
    members: &'a Members,
    contacts: &BTreeMap<i32, Contact>,
) -> (Vec<&'a str>, usize) {
    let mut others: Vec<_> = members
        .values()
        .filter(|other| {
            other.host.cluster == member.host.cluster && other.host.id != member.host.id && other.is_managed()
        })
        .map(|other| {
            (
                contacts.get(&other.host.id).copied().unwrap_or_default(),
                other.host.name.as_str(),
            )
        })
        .filter(|(contact, _)| *contact != Contact::PoweredOff)
        .collect();
    let majority = others.len() / 2 + 1;
    others.retain(|(contact, _)| *contact != Contact::Silent);
    others.shuffle(&mut rand::rng());
    others.sort_by_key(|(contact, _)| *contact);
    (others.into_iter().map(|(_, name)| name).collect(), majority)
}

async fn count(
    mut answers: impl Stream<Item = (&str, Option<String>)> + Unpin,
    needed: usize,
) -> Result<(), Doubt> {
    let deadline = Instant::now() + OBJECTION_TIME;
    let mut reached = 0;
    loop {
        let next = if reached < needed {
            answers.next().await
        } else {
            timeout_at(deadline, answers.next()).await.unwrap_or_default()
        };
        match next {
            Some((witness, Some(answer))) if !is_silence(&answer) => {
                return Err(Doubt::heard(witness, &answer));
            }
            Some((_, answer)) => reached += usize::from(answer.is_some()),
            None if reached < needed => return Err(Doubt::NoMajority { reached, needed }),
            None => return Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::HostState;

    const SILENCE: &str = "ssh: connect to host a port 22: Connection timed out";

    /// Each letter is another host: it confirms, hears the host, is unreachable, waits for ever, is offline, or is powered off.
    #[tokio::test(start_paused = true)]
    async fn fencing_needs_a_majority_and_no_objection() {
        for (others, expected) in [
            ("", "needs 1"),
            ("c", "confirmed"),
            ("cu", "needs 2"),
            ("co", "confirmed"),
            ("cp", "confirmed"),
            ("ccuu", "needs 3"),
            ("ccw", "confirmed"),
            ("ccch", "not silent"),
        ] {
            let (mut members, mut contacts) = (Members::new(), BTreeMap::new());
            for (id, kind) in (1..).zip(others.chars()) {
                let member = members.entry(id).or_insert(Member::example(id));
                member.host.name = kind.to_string();
                member.host.state = if kind == 'o' {
                    HostState::Offline
                } else {
                    HostState::Error
                };
                if kind == 'p' {
                    contacts.insert(id, Contact::PoweredOff);
                }
            }
            let (candidates, majority) = electorate(&Member::example(0), &members, &contacts);
            let answers = stream::iter(candidates).map(|name| async move {
                match name {
                    "c" => (name, Some(SILENCE.to_owned())),
                    "h" => (name, Some(SILENCE.replace("timed out", "refused"))),
                    "w" => std::future::pending().await,
                    _ => (name, None),
                }
            });
            let result = count(answers.buffer_unordered(AT_A_TIME), majority)
                .await
                .map_or_else(|doubt| doubt.to_string(), |()| "confirmed".to_owned());
            assert!(result.contains(expected), "{others}: {result}");
        }
    }

    #[test]
    fn any_sign_of_a_kernel_is_no_silence() {
        for answer in [
            "",
            "Connection timed out during banner exchange",
            "ssh: Could not resolve hostname a",
            &format!("{SILENCE} it logs in"),
        ] {
            assert!(!is_silence(answer), "{answer}");
        }
    }
}
