//! Decides which messages at the monitoring port reach monitord. Pure.
//!
//! A report names its host only by an id. The agents that a front-end starts add a second line (`guard/agent.rb`), which monitord does
//! not read (7.0.2 to 7.4.0, `Message::parse_from`): the host's name, and the first line's HMAC once the host has its key. After a host's
//! first signed beacon, only its signed reports count. Until then, the name tells its agent from that of another cloud.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

use super::keys::Keys;
use super::record::word;
use crate::monitor_log::MESSAGE_PREFIX;

/// Anybody can send a report, so reports cause a login to a host, or a listing of the hosts, at most this often.
const SURVEY_PAUSE: Duration = Duration::from_mins(1);
const LISTING_PAUSE: Duration = Duration::from_secs(4);

/// monitord itself drops these reports if their host does not exist.
const REPORTS_OF_HOST: [&str; 3] = ["BEACON_HOST", "MONITOR_HOST", "SYSTEM_HOST"];

pub(super) struct Filter {
    pub(super) keys: Keys,
    hosts: BTreeMap<i32, Host>,
    last_listing_request: Option<Instant>,
}

#[derive(Default)]
struct Host {
    /// An agent keeps the name that its host had at its start.
    names: BTreeSet<String>,
    may_require_signature: bool,
    last_survey_request: Option<Instant>,
    /// The time of its last report of states, or of its first other report.
    awaits_states_since: Option<Instant>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ForeignAgent {
    /// The id under which it reports.
    pub(super) host: i32,
    /// `None` for an agent that adds no name.
    pub(super) name: Option<String>,
}

/// What follows from a message. The default only drops it.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Verdict {
    pub(super) passes: bool,
    pub(super) foreign_agent: Option<ForeignAgent>,
    /// A host that has signed before. A survey finds out whether it still can.
    pub(super) doubted_host: Option<i32>,
    /// The host may be new, or has begun to sign, which the next listing stores.
    pub(super) wants_listing: bool,
}

struct Report<'a> {
    line: &'a str,
    kind: &'a str,
    host: i32,
    name: Option<String>,
    signature: &'a str,
}

impl Filter {
    pub(super) fn new(keys: Keys) -> Self {
        Self {
            keys,
            hosts: BTreeMap::new(),
            last_listing_request: None,
        }
    }

    /// `names` has all hosts of the database.
    pub(super) fn learn(
        &mut self,
        names: &BTreeMap<i32, String>,
        may_require_signature: impl Fn(i32) -> bool,
    ) {
        self.hosts.retain(|id, _| names.contains_key(id));
        self.keys
            .signing_hosts
            .retain(|id| names.contains_key(id) && may_require_signature(*id));
        for (id, name) in names {
            let host = self.hosts.entry(*id).or_default();
            host.names.insert(word(name).to_ascii_lowercase());
            host.may_require_signature = may_require_signature(*id);
        }
    }

    pub(super) fn judge(&mut self, message: &[u8], now: Instant) -> Verdict {
        let mut verdict = Verdict::default();
        let Some(report) = Report::parse(message) else {
            verdict.passes = message.starts_with(MESSAGE_PREFIX.as_bytes());
            return verdict;
        };
        let id = report.host;
        let Some(host) = self.hosts.get_mut(&id) else {
            verdict.passes = REPORTS_OF_HOST.contains(&report.kind);
            verdict.wants_listing = take_turn(&mut self.last_listing_request, LISTING_PAUSE, now);
            return verdict;
        };
        let foreign_agent = ForeignAgent {
            host: id,
            name: report.name,
        };
        if self.keys.is_signed_by(id, report.line, report.signature) {
            verdict.passes = true;
            // The front-end also has single reports sent by hosts whose agent does not sign.
            verdict.wants_listing = report.kind == "BEACON_HOST"
                && host.may_require_signature
                && self.keys.signing_hosts.insert(id);
        } else if (foreign_agent.name.as_ref()).is_some_and(|name| !host.names.contains(name)) {
            verdict.foreign_agent = Some(foreign_agent);
        } else if self.keys.signing_hosts.contains(&id) {
            verdict.doubted_host = take_turn(&mut host.last_survey_request, SURVEY_PAUSE, now).then_some(id);
            verdict.foreign_agent = foreign_agent.name.is_none().then_some(foreign_agent);
        } else {
            verdict.passes = true;
        }
        if verdict.passes && (report.kind == "STATE_VM" || host.awaits_states_since.is_none()) {
            host.awaits_states_since = Some(now);
        }
        verdict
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

impl<'a> Report<'a> {
    /// Accepts only the agents' own spelling. monitord is more lenient, and must not find another host in a message than this does.
    fn parse(message: &'a [u8]) -> Option<Self> {
        let text = str::from_utf8(message).ok()?;
        let (line, addition) = text.split_once('\n').unwrap_or((text, ""));
        let mut words = line.split(' ');
        let mut next = |is_valid: fn(u8) -> bool| {
            words
                .next()
                .filter(|word| !word.is_empty() && word.bytes().all(is_valid))
        };
        let kind = next(|byte| byte.is_ascii_uppercase() || byte == b'_')?;
        let _outcome = next(|byte| byte.is_ascii_uppercase())?;
        let host = next(|byte| byte.is_ascii_digit())?.parse().ok()?;
        let (name, signature) = addition.split_once(' ').unwrap_or((addition, ""));
        Some(Self {
            line,
            kind,
            host,
            name: (!name.is_empty()).then(|| word(name).to_ascii_lowercase()),
            signature,
        })
    }
}

/// Whether the pause after the `last` turn is over. If so, the next one begins.
fn take_turn(last: &mut Option<Instant>, pause: Duration, now: Instant) -> bool {
    let is_due = last.is_none_or(|last| now >= last + pause);
    if is_due {
        *last = Some(now);
    }
    is_due
}

#[cfg(test)]
mod tests;
