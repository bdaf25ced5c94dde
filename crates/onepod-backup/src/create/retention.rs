//! Decides which of its own old backups a front-end removes. This module has no side effects.
//!
//! restic's own retention only looks at the calendar. As soon as one day has a second backup, restic would
//! remove the first one, although an administrator may have made that backup before a risky change.

use std::collections::BTreeSet;

use jiff::{SignedDuration, ZonedDateTime};
use onepod_settings::backup::Period;

use crate::installation::Installation;
use crate::repository::list::Entry;

/// Every backup is kept at least this long, because a weekend can pass before somebody notices a mistake.
pub(crate) const RECENT: SignedDuration = SignedDuration::from_hours(72);

/// Manual backups, and the last backup before each upgrade of OpenNebula, are kept at least this long.
pub(crate) const PROTECTED: SignedDuration = SignedDuration::from_hours(90 * 24);

/// Selects the backups to remove. `backups` belong to one cloud and are sorted oldest first. The time zone of
/// `now` defines where days, weeks and months begin.
pub(crate) fn expired<'a>(
    backups: &'a [Entry],
    installation: &Installation,
    keep: &[(Period, u16)],
    now: &ZonedDateTime,
) -> Vec<&'a Entry> {
    let own: Vec<&Entry> = backups
        .iter()
        .rev()
        .filter(|entry| installation.owns(entry))
        .collect();
    let mut kept: BTreeSet<&str> = BTreeSet::new();
    for (period, count) in keep {
        let mut last = own.clone();
        last.dedup_by_key(|entry| bucket(entry, *period, now));
        // As in restic, the oldest backup is kept too while a retention rule, such as "keep 12 monthly
        // backups", finds fewer backups than it asks for.
        let last = last.iter().chain(own.last());
        kept.extend(last.take(usize::from(*count)).map(|entry| entry.id.as_str()));
    }
    let mut installations = BTreeSet::new();
    let mut releases = BTreeSet::new();
    let mut expired = own.clone();
    expired.retain(|entry| {
        let age = now.timestamp().duration_since(entry.time);
        // Always keep the last backup of each installation (a database until a restore or import replaces
        // it), because no other backup has that database's final changes.
        let is_last = installations.insert(&entry.installation);
        let is_last_of_release = releases.insert((&entry.installation, &entry.release));
        let is_protected = (entry.is_manual || is_last_of_release) && age < PROTECTED;
        !(age < RECENT || is_last || is_protected || kept.contains(entry.id.as_str()))
    });
    expired
}

/// A key that is equal for all backups made in the same `period`, such as the same hour or the same day.
fn bucket(entry: &Entry, period: Period, now: &ZonedDateTime) -> String {
    let format = match period {
        Period::Last => return entry.id.clone(),
        Period::Hourly => "%Y %j %H",
        Period::Daily => "%Y %j",
        Period::Weekly => "%G %V",
        Period::Monthly => "%Y %m",
        Period::Yearly => "%Y",
    };
    let local = entry.time.to_zoned_datetime(now.time_zone().clone());
    local.strftime(format).to_string()
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;
    use jiff::tz::TimeZone;

    use super::*;

    /// One backup for each of this many nights, beginning on 1 January.
    fn nightly(nights: i64) -> Vec<Entry> {
        let first: Timestamp = "2026-01-01T02:00:00Z".parse().unwrap();
        let entry = |night| {
            let time = first + SignedDuration::from_hours(24 * night);
            Entry {
                id: time.strftime("%m-%d").to_string(),
                time,
                installation: "own".to_owned(),
                ..Entry::default()
            }
        };
        (0..nights).map(entry).collect()
    }

    fn remaining(backups: &[Entry], keep: &[(Period, u16)]) -> String {
        let now = backups.last().unwrap().time.to_zoned_datetime(TimeZone::UTC);
        let mut installation = Installation {
            id: "own".to_owned(),
            ..Installation::default()
        };
        installation.adopt("adopted", now.timestamp());
        let expired = expired(backups, &installation, keep, &now);
        let remaining = backups.iter().filter(|entry| !expired.contains(entry));
        remaining
            .map(|entry| entry.id.as_str())
            .collect::<Vec<_>>()
            .join(" ")
    }

    #[test]
    fn keeps_the_last_backup_of_each_period() {
        let keep = [(Period::Daily, 4), (Period::Weekly, 3), (Period::Monthly, 12)];
        assert_eq!(
            remaining(&nightly(100), &keep),
            "01-01 01-31 02-28 03-29 03-31 04-05 04-07 04-08 04-09 04-10"
        );
    }

    #[test]
    fn keeps_what_somebody_may_need_whatever_the_numbers_say() {
        let mut backups = nightly(100);
        for night in [2, 50] {
            backups[night].is_manual = true;
        }
        for backup in &mut backups[61..] {
            "7.4.0".clone_into(&mut backup.release);
        }
        for (night, installation) in [(0, "adopted"), (1, "adopted"), (3, "other"), (4, "other")] {
            installation.clone_into(&mut backups[night].installation);
        }
        assert_eq!(
            remaining(&backups, &[(Period::Last, 1)]),
            "01-02 01-04 01-05 02-20 03-02 04-08 04-09 04-10"
        );
    }
}
