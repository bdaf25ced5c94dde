//! Tells the reports of this cloud's agents from those of another cloud's agents at the same address. Pure.
//!
//! A report names its host only by an id, which both clouds have. The agents that a front-end starts therefore add the host's name as
//! a second line (`guard/agent.rb`), which monitord does not read (7.0.2 to 7.4.0, `Message::parse_from`).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

use super::record::word;

/// For so long after a signed beacon, which comes every 30 s by default, a report without a name is from another agent.
const SIGNED_TIME: Duration = Duration::from_secs(100);

#[derive(Debug, Default)]
pub(super) struct Filter {
    hosts: BTreeMap<i32, Host>,
}

#[derive(Debug, Default)]
struct Host {
    /// An agent keeps the name that its host had at its start.
    names: BTreeSet<String>,
    last_signed_beacon: Option<Instant>,
    /// The time of its last report of states, or of its first other report.
    awaits_states_since: Option<Instant>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ForeignAgent {
    /// The id under which it reports.
    pub(super) host: i32,
    /// `None` for the agent of an earlier release.
    pub(super) name: Option<String>,
}

impl Filter {
    pub(super) fn learn<'a>(&mut self, hosts: impl Iterator<Item = (i32, &'a str)>) {
        for (id, name) in hosts {
            self.hosts
                .entry(id)
                .or_default()
                .names
                .insert(word(name).to_ascii_lowercase());
        }
    }

    /// `None` if monitord may have the message, which includes everything that is not a report of a known host.
    pub(super) fn foreign_agent(&mut self, message: &[u8], now: Instant) -> Option<ForeignAgent> {
        let text = str::from_utf8(message).ok()?;
        let (report, signature) = text.split_once('\n').unwrap_or((text, ""));
        let mut words = report.split(' ');
        let (kind, id) = (words.next()?, words.nth(1)?.parse().ok()?);
        let host = self.hosts.get_mut(&id)?;
        if signature.is_empty() {
            let signs = host
                .last_signed_beacon
                .is_some_and(|time| now < time + SIGNED_TIME);
            if !signs {
                host.note_report(kind, now);
            }
            return signs.then_some(ForeignAgent { host: id, name: None });
        }
        let name = word(signature).to_ascii_lowercase();
        if !host.names.contains(&name) {
            return Some(ForeignAgent {
                host: id,
                name: Some(name),
            });
        }
        // The front-end also has single reports sent by hosts whose agent does not sign.
        if kind == "BEACON_HOST" {
            host.last_signed_beacon = Some(now);
        }
        host.note_report(kind, now);
        None
    }

    /// The hosts whose agents report, but no states within that time. States alone come by TCP, and leave no trace in the database.
    pub(super) fn take_overdue(&mut self, time: Duration, now: Instant) -> Vec<i32> {
        let mut ids = Vec::new();
        for (id, host) in &mut self.hosts {
            if host
                .awaits_states_since
                .take_if(|since| now >= *since + time)
                .is_some()
            {
                ids.push(*id);
            }
        }
        ids
    }
}

impl Host {
    fn note_report(&mut self, kind: &str, now: Instant) {
        if kind == "STATE_VM" || self.awaits_states_since.is_none() {
            self.awaits_states_since = Some(now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STATE: &str = "STATE_VM SUCCESS 0 1799000000 eNoDAAAAAAE=";
    const BEACON: &str = "BEACON_HOST SUCCESS 0 1799000000 eNoDAAAAAAE=";

    #[test]
    fn states_that_stop_are_named_once_in_each_period() {
        let (mut filter, start) = (Filter::default(), Instant::now());
        filter.learn([(0, "kvm-1"), (1, "without-agent")].into_iter());
        for (seconds, message, overdue) in [
            (0, BEACON, &[][..]),
            (180, STATE, &[]),
            (360, BEACON, &[]),
            (390, BEACON, &[0]),
            (420, BEACON, &[]),
            (630, BEACON, &[0]),
        ] {
            let now = start + Duration::from_secs(seconds);
            assert_eq!(filter.foreign_agent(message.as_bytes(), now), None);
            assert_eq!(
                filter.take_overdue(Duration::from_secs(195), now),
                overdue,
                "after {seconds} s"
            );
        }
    }

    #[test]
    fn only_the_agent_of_the_own_host_is_heard() {
        let mut filter = Filter::default();
        filter.learn([(0, "KVM-1")].into_iter());
        filter.learn([(0, "renamed")].into_iter());
        let start = Instant::now();
        let foreign = |name: Option<&str>| {
            Some(ForeignAgent {
                host: 0,
                name: name.map(str::to_owned),
            })
        };
        for (what, seconds, message, expected) in [
            ("an agent of an earlier release", 0, STATE.to_owned(), None),
            (
                "a requested report",
                0,
                "MONITOR_HOST SUCCESS 0 1 eA==\nkvm-1".to_owned(),
                None,
            ),
            ("the same agent afterwards", 0, STATE.to_owned(), None),
            (
                "another host",
                0,
                format!("{STATE}\nlab-1"),
                foreign(Some("lab-1")),
            ),
            (
                "a name for the terminal",
                0,
                format!("{STATE}\n\x1b[2J `a`"),
                foreign(Some("__2j__a_")),
            ),
            ("the own agent", 1, format!("{BEACON}\nkvm-1"), None),
            (
                "the own agent after a rename",
                1,
                format!("{STATE}\nrenamed"),
                None,
            ),
            ("an old agent beside it", 2, STATE.to_owned(), foreign(None)),
            ("an old agent in its place", 200, STATE.to_owned(), None),
            (
                "an unknown host",
                2,
                "STATE_VM SUCCESS 9 1 eA==\nlab-1".to_owned(),
                None,
            ),
            (
                "a message of `host check`",
                2,
                "onepod-check-1-udp\n".to_owned(),
                None,
            ),
        ] {
            let now = start + Duration::from_secs(seconds);
            assert_eq!(filter.foreign_agent(message.as_bytes(), now), expected, "{what}");
        }
    }
}
