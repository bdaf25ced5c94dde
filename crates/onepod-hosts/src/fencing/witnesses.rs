//! Whether a host answers ssh, as the front-end and the other hosts of its cluster see it.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::{Stream, StreamExt as _, stream};
use rand::seq::SliceRandom as _;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout_at};

use super::Fencer;
use super::knock::{self, Answer, Knock};
use crate::guard::REAL_SSH;
use crate::pool::{Member, Members};
use crate::shell::{CONNECT_TIMEOUT, SSH_OPTIONS, Shell};

pub(crate) const FRONT_END: &str = "the front-end";

/// The witnesses of each look during the wait. The majority is asked before the power goes.
const SAMPLE: usize = 3;
const AT_A_TIME: usize = 64;
/// In a check, each host has this many witnesses, and is a witness as often. All pairs of a large cluster would take hours.
const REHEARSING: usize = 8;
/// Longer than `knock.sh` waits for a resolver and for a login.
const TIMEOUT: Duration = Duration::from_mins(1);
/// With enough answers, a slower witness still has this long from the start to object.
const OBJECTION_TIME: Duration = CONNECT_TIMEOUT.saturating_add(Duration::from_secs(2));

/// Bounds the questions about all hosts together, each of which is an ssh client. A gap in the network makes all hosts suspect at once.
pub(crate) struct Questions(Semaphore);

impl Default for Questions {
    /// The largest poll leaves room for the looks at other hosts.
    fn default() -> Self {
        Self(Semaphore::new(AT_A_TIME + 4 * (SAMPLE + 1)))
    }
}

impl Questions {
    /// A poll waits for all its turns before it begins, so that each witness has the same time to object.
    async fn turns(&self, count: usize) -> Option<SemaphorePermit<'_>> {
        self.0.acquire_many(count.try_into().ok()?).await.ok()
    }
}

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
    /// Each witness has abstained.
    #[error("no witness confirms its silence: {0}")]
    NoConfirmation(String),
    #[error("it was powered on again")]
    PoweredOn,
}

impl Doubt {
    pub(crate) fn heard(witness: &str, answer: &str) -> Self {
        Self::Heard {
            witness: witness.to_owned(),
            answer: answer.to_owned(),
        }
    }

    pub(crate) fn is_sign_of_life(&self) -> bool {
        matches!(self, Self::Heard { .. } | Self::PoweredOn)
    }
}

/// A silence that is confirmed.
#[derive(Debug, Default)]
pub(crate) struct Testimony {
    /// Names the first witness that could not try, with the remedy.
    pub(crate) abstention: Option<String>,
}

pub(crate) struct Witnesses<'a> {
    name: &'a str,
    /// Those that may answer, the best first.
    candidates: Vec<&'a str>,
    majority: usize,
    fencer: &'a Fencer<'a>,
}

impl<'a> Witnesses<'a> {
    pub(crate) fn of(member: &'a Member, members: &'a Members, fencer: &'a Fencer<'a>) -> Self {
        let (candidates, majority) = electorate(member, members, &fencer.contacts);
        Self {
            name: &member.host.name,
            candidates,
            majority,
            fencer,
        }
    }

    /// Asks a few, if a majority seems to be in reach.
    pub(crate) async fn sample(&self) -> Result<Testimony, Doubt> {
        self.poll(SAMPLE, self.majority.min(SAMPLE - 1)).await
    }

    pub(crate) async fn confirm_silence(&self) -> Result<(), Doubt> {
        tokio::try_join!(self.confirm_own_silence(), self.poll(AT_A_TIME, self.majority)).map(drop)
    }

    /// Like a witness, a front-end that cannot try has no objection.
    pub(crate) async fn confirm_own_silence(&self) -> Result<(), Doubt> {
        match self.own_answer().await {
            Answer::Life(words) => Err(Doubt::heard(FRONT_END, &words)),
            Answer::Silence(_) | Answer::Untried(_) => Ok(()),
        }
    }

    pub(crate) async fn own_answer(&self) -> Answer {
        let _turn = self.fencer.questions.turns(1).await;
        let knock = self.knock(None).await;
        knock.map_or_else(|| Answer::of(""), |knock| knock.answer())
    }

    /// Asks about a living host as about a dead one. Returns the warnings, or why its death would not be seen.
    pub(crate) async fn rehearse(&self) -> Result<Vec<String>, String> {
        let mut witnesses = self.candidates.clone();
        if witnesses.is_empty() {
            return Err("its cluster has no other running host, which fencing needs as a witness".to_owned());
        }
        witnesses.sort_by_key(|name| (*name < self.name, *name));
        witnesses.truncate(REHEARSING);
        let (mut warnings, mut problems) = (Vec::new(), Vec::new());
        // One after the other, because sshd drops logins when more than ten are in progress.
        for witness in [None].into_iter().chain(witnesses.into_iter().map(Some)) {
            let asker = witness.unwrap_or(FRONT_END);
            match self.knock(witness).await.map(|knock| knock.expect_contact(asker)) {
                Some(Ok(warning)) => warnings.extend(warning),
                Some(Err(problem)) => problems.push(problem),
                None => problems.push(format!(
                    "the front-end cannot log in to its witness {asker}. Set a dead host offline"
                )),
            }
        }
        if problems.is_empty() {
            Ok(warnings)
        } else {
            Err(problems.join("; "))
        }
    }

    async fn poll(&self, at_a_time: usize, needed: usize) -> Result<Testimony, Doubt> {
        if self.candidates.len() < self.majority {
            return Err(Doubt::NoMajority {
                reached: self.candidates.len(),
                needed: self.majority,
            });
        }
        let asked = self.candidates.iter().take((2 * needed).max(at_a_time));
        let questions: Vec<_> = asked.map(|witness| self.ask(witness)).collect();
        let _turns = self.fencer.questions.turns(at_a_time.min(questions.len())).await;
        count(stream::iter(questions).buffer_unordered(at_a_time), needed).await
    }

    async fn ask(&self, witness: &'a str) -> (&'a str, Option<Answer>) {
        let knock = self.knock(Some(witness)).await;
        (witness, knock.map(|knock| knock.answer()))
    }

    /// On the front-end, or on a witness. `None` if that is out of reach, or obeys another installation.
    async fn knock(&self, witness: Option<&str>) -> Option<Knock> {
        let ssh = witness.map_or(REAL_SSH, |_| "ssh");
        let words = [
            &["sh", "-c", knock::SCRIPT, "sh", ssh, self.name][..],
            &SSH_OPTIONS,
        ]
        .concat();
        let shell = Shell::new(self.fencer.tools, TIMEOUT)
            .guarded()
            .with_agent(self.fencer.paths);
        Knock::parse(&shell.output(witness, &words, "").await.ok()?)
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

/// The majority shows on which side of a partition the front-end is, so a witness that abstains counts for it too.
async fn count(
    mut answers: impl Stream<Item = (&str, Option<Answer>)> + Unpin,
    needed: usize,
) -> Result<Testimony, Doubt> {
    let deadline = Instant::now() + OBJECTION_TIME;
    let (mut reached, mut is_confirmed, mut abstention) = (0, false, None);
    loop {
        let next = if reached < needed || !is_confirmed {
            answers.next().await
        } else {
            timeout_at(deadline, answers.next()).await.unwrap_or_default()
        };
        match next {
            Some((_, None)) => continue,
            Some((witness, Some(Answer::Life(words)))) => return Err(Doubt::heard(witness, &words)),
            Some((_, Some(Answer::Silence(_)))) => is_confirmed = true,
            Some((witness, Some(Answer::Untried(words)))) => {
                abstention.get_or_insert_with(|| knock::abstention(witness, &words));
            }
            None if reached < needed => return Err(Doubt::NoMajority { reached, needed }),
            None if is_confirmed => return Ok(Testimony { abstention }),
            None => return Err(Doubt::NoConfirmation(abstention.unwrap_or_default())),
        }
        reached += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::HostState;

    /// Each letter is another host: it confirms, abstains, hears the host, is unreachable, waits for ever, is offline, or is powered off.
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
            ("ca", "confirmed"),
            ("caa", "confirmed"),
            ("aa", "no witness confirms"),
            ("cauu", "needs 3"),
            ("cah", "not silent"),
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
                    "c" => (name, Some(Answer::Silence(String::new()))),
                    "a" => (name, Some(Answer::Untried(String::new()))),
                    "h" => (name, Some(Answer::Life(String::new()))),
                    "w" => std::future::pending().await,
                    _ => (name, None),
                }
            });
            let result = count(answers.buffer_unordered(AT_A_TIME), majority)
                .await
                .map_or_else(|doubt| doubt.to_string(), |_| "confirmed".to_owned());
            assert!(result.contains(expected), "{others}: {result}");
        }
    }
}
