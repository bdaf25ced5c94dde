//! Finds the backup that a user means by `latest`, by a time or by an id. If several backups could be meant,
//! the result is an error that lists them. This module has no side effects.

use std::collections::{BTreeMap, BTreeSet};

use onepod_settings::Selection;

use crate::installation::Installation;
use crate::repository::list::Entry;

#[doc(hidden)]
pub use crate::compat::Reader;

/// What is known about the front-end or command that asks for a backup. Unknown facts are `None`.
#[derive(Debug, Clone, Copy, Default)]
pub struct Requester<'a> {
    /// The id of the cloud for which a backup is sought, from [`crate::cloud_id`].
    pub cloud: Option<&'a str>,
    pub name: Option<&'a str>,
    pub installation: Option<&'a Installation>,
}

impl Requester<'_> {
    /// Whether the backup belongs to this cloud, or may belong to an earlier cloud that ran under the same
    /// `name`, such as the same namespace and Helm release. Older versions of onepod tagged backups with no
    /// name, so a cloud whose backups in `all` have no names may be such an earlier cloud too.
    pub(crate) fn recognizes(&self, backup: &Entry, all: &[Entry]) -> bool {
        let can_tell_by_name = self.name.is_some() || self.cloud.is_none();
        let is_nameless = || {
            all.iter()
                .all(|other| other.cloud != backup.cloud || other.name.is_none())
        };
        self.cloud == Some(&backup.cloud)
            || (can_tell_by_name && (self.name == backup.name.as_deref() || is_nameless()))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SelectError {
    #[error("{0}")]
    NotFound(String),
    #[error("{0}")]
    Ambiguous(String),
}

/// Finds the one backup that `selection` means. `entries` must be sorted oldest first.
pub fn select<'a>(
    entries: &'a [Entry],
    selection: &Selection,
    requester: Requester<'_>,
) -> Result<&'a Entry, SelectError> {
    let until = match selection {
        Selection::Id(id) => return by_id(entries, id),
        Selection::Latest => None,
        Selection::At(time) => Some(*time),
    };
    let backups = of_cloud(entries, requester)?;
    let last = |line: &Installation| {
        let is_meant = |entry: &&Entry| line.owns(entry) && until.is_none_or(|until| entry.time <= until);
        backups.iter().copied().rfind(is_meant)
    };
    let mut found: Vec<&Entry> = lines(&backups, requester.installation)
        .iter()
        .filter_map(last)
        .collect();
    found.sort_by_key(|entry| (entry.time, &entry.id));
    found.dedup();
    match found.as_slice() {
        [only] => Ok(only),
        [] => Err(SelectError::NotFound(format!(
            "the repository has no backup of this cloud from before {}",
            until.unwrap_or_default()
        ))),
        several => Err(SelectError::Ambiguous(format!(
            "several installations of this cloud have made backups, and one may be a copy. Give the id of one: {}",
            choices(several.iter().copied())
        ))),
    }
}

/// Chooses the backup for a test restore: the cloud's newest backup with `requester.name` in its tags, or
/// else its newest backup. Ambiguity is no error here, because testing the wrong backup does no harm.
pub fn for_drill<'a>(entries: &'a [Entry], requester: Requester<'_>) -> Result<&'a Entry, SelectError> {
    let rank = |entry: &&Entry| (entry.name.as_deref() == requester.name, entry.time);
    let backups = of_cloud(entries, requester)?.into_iter();
    backups.max_by_key(rank).ok_or_else(no_backup)
}

/// Lists the last backup of each database that has written backups, newest first, for an error message.
pub fn choices<'a>(entries: impl DoubleEndedIterator<Item = &'a Entry>) -> String {
    let mut seen = BTreeSet::new();
    let last = entries
        .rev()
        .filter(|entry| seen.insert((&entry.cloud, &entry.installation)));
    let described: Vec<String> = last.map(Entry::describe).collect();
    onepod_os::format::list(&described)
}

fn by_id<'a>(entries: &'a [Entry], id: &str) -> Result<&'a Entry, SelectError> {
    let mut found = entries
        .iter()
        .filter(|entry| id.starts_with(&entry.id) || entry.id.starts_with(id));
    match (found.next(), found.next()) {
        (Some(entry), None) => Ok(entry),
        (None, _) if entries.is_empty() => Err(no_backup()),
        (None, _) => Err(SelectError::NotFound(format!(
            "the repository has no backup {id}. `onepod backup list` shows all; the last: {}",
            choices(entries.iter())
        ))),
        (Some(_), Some(_)) => Err(SelectError::Ambiguous(format!(
            "several backups begin with {id}: give more of its id"
        ))),
    }
}

fn no_backup() -> SelectError {
    SelectError::NotFound("the repository has no backup".to_owned())
}

/// The backups of the cloud that `requester` asks for. Fails if there are none, or if several clouds fit.
fn of_cloud<'a>(entries: &'a [Entry], requester: Requester<'_>) -> Result<Vec<&'a Entry>, SelectError> {
    let clouds = |wanted: &dyn Fn(&Entry) -> bool| -> Vec<&str> {
        let clouds = entries.iter().filter(|entry| wanted(entry));
        let clouds: BTreeSet<&str> = clouds.map(|entry| entry.cloud.as_str()).collect();
        clouds.into_iter().collect()
    };
    let all = clouds(&|_| true);
    let named = clouds(&|entry| requester.name.is_some() && entry.name.as_deref() == requester.name);
    let cloud = match (requester.cloud, all.as_slice(), named.as_slice()) {
        (_, [], _) => return Err(no_backup()),
        (Some(own), ..) if all.contains(&own) => own,
        (Some(own), ..) => {
            return Err(SelectError::NotFound(format!(
                "the repository has no backup of this cloud, {own}, but of {}: set ONE_KEY to the key of the cloud that you \
                 want to restore, or give the id of a backup: {}",
                all.join(", "),
                choices(entries.iter())
            )));
        }
        (None, [only], _) | (None, _, [only]) => only,
        (None, ..) => {
            return Err(SelectError::Ambiguous(format!(
                "the repository has backups of several clouds ({}): set ONE_KEY, or give the id of a backup: {}",
                all.join(", "),
                choices(entries.iter())
            )));
        }
    };
    Ok(entries.iter().filter(|entry| entry.cloud == cloud).collect())
}

/// The databases among whose backups `latest` or a time chooses. Normally that is `own`, the requester's
/// database. If other databases have replaced `own` and inherited its backups, it is those instead. If `own`
/// is `None` or has no backups, it is every database whose backups no successor has inherited.
fn lines(backups: &[&Entry], own: Option<&Installation>) -> Vec<Installation> {
    let last: BTreeMap<&str, &Entry> = backups
        .iter()
        .map(|entry| (entry.installation.as_str(), *entry))
        .collect();
    let is_adopted = |entry: &Entry| {
        last.values()
            .any(|other| other.time >= entry.time && entry.is_in(&other.adopted))
    };
    let mut heads: Vec<&Entry> = last
        .values()
        .copied()
        .filter(|entry| !is_adopted(entry))
        .collect();
    if let Some(own) = own
        && let Some(newest) = backups.iter().rfind(|entry| own.owns(entry))
    {
        // `own` is the requester's database, as this front-end's volume remembers it. A restore on another
        // front-end may have replaced that database since. So prefer the successor, which lists the backups
        // of `own` as inherited.
        heads.retain(|head| head.adopted.contains_key(&own.id) && newest.is_in(&head.adopted));
        if heads.is_empty() {
            return vec![own.clone()];
        }
    }
    if heads.iter().any(|head| !head.is_clone) {
        heads.retain(|head| !head.is_clone);
    }
    let line = |head: &Entry| Installation {
        id: head.installation.clone(),
        adopted: head.adopted.clone(),
        ..Installation::default()
    };
    heads.into_iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(id: &str, day: u8, cloud: &str, installation: &str) -> Entry {
        Entry {
            id: id.to_owned(),
            time: format!("2026-12-{day:02}T02:00:00Z").parse().unwrap(),
            cloud: cloud.to_owned(),
            installation: installation.to_owned(),
            ..Entry::default()
        }
    }

    fn at(time: &str) -> Selection {
        Selection::At(time.parse().unwrap())
    }

    fn chosen(entries: &[Entry], selection: &Selection, requester: Requester<'_>) -> String {
        select(entries, selection, requester).map_or_else(|error| error.to_string(), |entry| entry.id.clone())
    }

    #[test]
    fn selects_the_newest_backup_of_the_cloud() {
        let entries = [
            entry("aaaaaaaa", 1, "one", "a"),
            entry("aaaabbbb", 2, "one", "a"),
            entry("cccccccc", 3, "two", "b"),
        ];
        let id = |id: &str| Selection::Id(id.to_owned());
        for (selection, cloud, expected) in [
            (Selection::Latest, Some("one"), "aaaabbbb"),
            (Selection::Latest, Some("two"), "cccccccc"),
            (at("2026-12-01T12:00:00Z"), Some("one"), "aaaaaaaa"),
            (id("cccc"), Some("one"), "cccccccc"),
            (id("aaaabbbbccccdddd"), None, "aaaabbbb"),
            (
                Selection::Latest,
                None,
                "the repository has backups of several clouds (one, two)",
            ),
            (
                Selection::Latest,
                Some("three"),
                "the repository has no backup of this cloud, three",
            ),
            (
                at("2026-11-30T00:00:00Z"),
                Some("one"),
                "the repository has no backup of this cloud from before 2026-11-30",
            ),
            (id("aaaa"), None, "several backups begin with aaaa"),
            (id("ffff"), None, "the repository has no backup ffff"),
        ] {
            let found = chosen(
                &entries,
                &selection,
                Requester {
                    cloud,
                    ..Requester::default()
                },
            );
            assert!(found.starts_with(expected), "{found}");
        }
    }

    #[test]
    fn a_second_installation_makes_latest_ambiguous_until_it_adopts_the_first() {
        let mut entries = vec![entry("original", 1, "one", "a"), entry("restored", 3, "one", "b")];
        let latest = |entries: &[Entry]| chosen(entries, &Selection::Latest, Requester::default());
        let error = latest(&entries);
        assert!(error.contains("restored of 2026-12-03"), "{error}");
        assert!(error.contains("original of 2026-12-01"), "{error}");
        assert_eq!(
            chosen(&entries, &at("2026-12-02T00:00:00Z"), Requester::default()),
            "original"
        );
        let own = Installation {
            id: "a".to_owned(),
            ..Installation::default()
        };
        let requester = Requester {
            installation: Some(&own),
            ..Requester::default()
        };
        assert_eq!(chosen(&entries, &Selection::Latest, requester), "original");

        let adoption = entries[1].time.as_second() - 60;
        entries[1].adopted.insert("a".to_owned(), adoption);
        assert_eq!(latest(&entries), "restored");
        assert_eq!(chosen(&entries, &Selection::Latest, requester), "restored");
        // A restored database has replaced the database with the id `a`, and counts the backups of `a` as its
        // own. Now `a` makes another backup, so both are in use, and `latest` is ambiguous.
        entries.push(entry("survivor", 4, "one", "a"));
        assert!(latest(&entries).starts_with("several installations"));
    }

    #[test]
    fn a_backup_that_names_no_place_may_be_of_this_one() {
        let mut entries = [entry("nameless", 1, "old", "a"), entry("upgraded", 2, "old", "b")];
        let requester = Requester {
            cloud: Some("new"),
            name: Some("here/one"),
            installation: None,
        };
        assert!(requester.recognizes(&entries[0], &entries));
        entries[1].name = Some("there/one".to_owned());
        assert!(!requester.recognizes(&entries[0], &entries));
    }

    #[test]
    fn a_clone_is_never_the_latest_of_others() {
        let mut entries = [entry("original", 1, "one", "a"), entry("theclone", 2, "one", "b")];
        entries[1].is_clone = true;
        entries[0].name = Some("production/one".to_owned());
        entries[1].name = Some("test/one".to_owned());
        for (name, drilled) in [("production/one", "original"), ("test/one", "theclone")] {
            let requester = Requester {
                name: Some(name),
                ..Requester::default()
            };
            assert_eq!(chosen(&entries, &Selection::Latest, requester), "original");
            assert_eq!(for_drill(&entries, requester).unwrap().id, drilled);
        }
    }
}
