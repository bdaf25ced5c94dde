//! Whether OpenNebula keeps up with the guests of a host: their states agree with libvirt, and their monitoring data are fresh.
//! Only these results count, whatever the cause.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use jiff::Timestamp;
use oned_conf::Document;
use onepod_database::placements;
use onepod_os::error::BoxError;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use tokio::time::Instant;

use super::probe::Facts;
use super::{Check, FrontEnd};
use crate::pool::Member;

/// The probes and the way of a report.
const MARGIN: Duration = Duration::from_secs(15);
/// An agent reports an ended guest with its sixth probe (`times_missing` in `probe_db.conf`).
const PROBES_UNTIL_MISSING: u32 = 6;

/// How often the agents report.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Periods {
    states: Duration,
    /// Of all states, even if none has changed.
    all_states: Duration,
    /// `None` if monitord keeps the data for too short a time to tell their age.
    data: Option<Duration>,
}

impl Periods {
    pub(crate) fn of(monitord_conf: &Document) -> Self {
        let period = |key, default: u32| {
            let seconds = monitord_conf
                .get_in("PROBES_PERIOD", key)
                .and_then(|text| text.parse().ok());
            Duration::from_secs(seconds.unwrap_or(default).into())
        };
        let all = Self {
            states: period("STATE_VM", 5),
            all_states: period("SYNC_STATE_VM", 180),
            data: Some(period("MONITOR_VM", 30)),
        };
        let kept = crate::number(monitord_conf, "VM_MONITORING_EXPIRATION_TIME", i64::MAX);
        let keeps_data = all.data_lifetime() <= kept.try_into().ok().map(Duration::from_secs);
        Self {
            data: all.data.filter(|_| keeps_data),
            ..all
        }
    }

    /// One lost report is no lag.
    pub(crate) fn data_lifetime(self) -> Option<Duration> {
        self.data.map(|period| 2 * period + MARGIN)
    }

    /// A working agent reports states at least once in this time.
    pub(crate) fn longest_gap_of_states(self) -> Duration {
        self.all_states + self.states + MARGIN
    }

    /// The time in which a working agent ends this symptom.
    fn patience(self, symptom: Symptom) -> Duration {
        match symptom {
            Symptom::Ended | Symptom::Started => self.states * PROBES_UNTIL_MISSING + MARGIN,
            Symptom::OldData => self.data.unwrap_or_default() + MARGIN,
        }
    }
}

/// What the database has about the guests of a host that are in no operation.
#[derive(Debug, Default)]
pub(crate) struct Guests {
    pub(super) running: Vec<i32>,
    pub(super) not_running: Vec<i32>,
    with_old_data: BTreeSet<i32>,
}

impl Guests {
    /// Empty for a host that no agent of libvirt should report on now.
    pub(crate) async fn read(
        member: &Member,
        front_end: &FrontEnd,
        settings: &Settings,
        paths: &Paths,
    ) -> Result<Self, BoxError> {
        let host = &member.host;
        if !front_end.expects_agent(member)
            || host.driver().is_none()
            || !host.state.is_monitored()
            || member.skipped.contains(&Check::State)
        {
            return Ok(Self::default());
        }
        let placed = placements::on_host(host.id, settings, paths).await?;
        Ok(Self {
            with_old_data: with_old_data(Some(&placed.running), front_end.periods, settings, paths).await?,
            running: placed.running,
            not_running: placed.not_running,
        })
    }
}

/// Among these running guests, or among all.
pub(crate) async fn with_old_data(
    guests: Option<&[i32]>,
    periods: Periods,
    settings: &Settings,
    paths: &Paths,
) -> Result<BTreeSet<i32>, BoxError> {
    let Some(lifetime) = periods.data_lifetime() else {
        return Ok(BTreeSet::new());
    };
    let since = Timestamp::now().checked_sub(lifetime)?.as_second();
    Ok(placements::unreported_since(since, guests, settings, paths).await?)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Symptom {
    Ended,
    Started,
    OldData,
}

/// The guests that OpenNebula is behind.
#[derive(Debug, Default)]
pub(crate) struct Lag(BTreeSet<(Symptom, i32)>);

impl Lag {
    /// In one look, which can also have met a change that is about to be reported.
    pub(crate) fn of(guests: &Guests, facts: &Facts) -> Self {
        let mut lag = BTreeSet::new();
        for (symptom, probe) in [(Symptom::Ended, "ended"), (Symptom::Started, "started")] {
            let ids = facts.get(probe).unwrap_or_default().split(' ');
            lag.extend(ids.filter_map(|id| Some((symptom, id.parse::<i32>().ok()?))));
        }
        lag.extend(guests.with_old_data.iter().map(|id| (Symptom::OldData, *id)));
        Self(lag)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn has_wrong_states(&self) -> bool {
        self.0.iter().any(|(symptom, _)| *symptom != Symptom::OldData)
    }

    pub(crate) fn has_old_data(&self) -> bool {
        self.0.iter().any(|(symptom, _)| *symptom == Symptom::OldData)
    }
}

impl fmt::Display for Lag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut groups: BTreeMap<Symptom, Vec<String>> = BTreeMap::new();
        for (symptom, id) in &self.0 {
            groups.entry(*symptom).or_default().push(id.to_string());
        }
        let describe = |(symptom, ids): (&Symptom, &Vec<String>)| {
            let ids = format::list(ids);
            match symptom {
                Symptom::Ended => format!("OpenNebula has missed the end of VM {ids}"),
                Symptom::Started => format!("OpenNebula has missed that libvirt runs VM {ids}"),
                Symptom::OldData => format!("the monitoring data of VM {ids} have stopped"),
            }
        };
        f.write_str(&groups.iter().map(describe).collect::<Vec<_>>().join(", and "))
    }
}

/// Since when each look at a host has shown each symptom.
#[derive(Debug, Default)]
pub(crate) struct Symptoms(BTreeMap<(Symptom, i32), Instant>);

impl Symptoms {
    /// The part of this look's lag that a working agent would have ended by now.
    pub(crate) fn lasting(&mut self, seen: &Lag, periods: Periods, now: Instant) -> Lag {
        self.0.retain(|key, _| seen.0.contains(key));
        let lasts =
            |key: &(Symptom, i32)| now >= *self.0.entry(*key).or_insert(now) + periods.patience(key.0);
        Lag(seen.0.iter().copied().filter(lasts).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn periods(text: &str) -> Periods {
        Periods::of(&Document::parse(text.as_bytes()).unwrap())
    }

    #[test]
    fn only_the_same_symptom_of_the_same_guest_lasts() {
        let (mut symptoms, start) = (Symptoms::default(), Instant::now());
        for (seconds, ended, expected) in [
            (0, "1 2", ""),
            (30, "1 3", ""),
            (45, "1 2 3", "OpenNebula has missed the end of VM 1"),
            (80, "2 3", "OpenNebula has missed the end of VM 3"),
            (90, "", ""),
            (200, "3", ""),
        ] {
            let seen = Lag::of(
                &Guests::default(),
                &Facts::parse(&format!("onepod\tended\t0\t{ended}")),
            );
            let lasting = symptoms.lasting(&seen, periods(""), start + Duration::from_secs(seconds));
            assert_eq!(lasting.to_string(), expected, "after {seconds} s");
        }
    }

    #[test]
    fn data_that_monitord_does_not_keep_are_never_old() {
        for (text, seconds) in [
            ("", Some(75)),
            ("PROBES_PERIOD = [ MONITOR_VM = 600 ]", Some(1215)),
            ("VM_MONITORING_EXPIRATION_TIME = 0", None),
            ("VM_MONITORING_EXPIRATION_TIME = -1", None),
            ("VM_MONITORING_EXPIRATION_TIME = 60", None),
        ] {
            assert_eq!(
                periods(text).data_lifetime(),
                seconds.map(Duration::from_secs),
                "{text}"
            );
        }
    }
}
