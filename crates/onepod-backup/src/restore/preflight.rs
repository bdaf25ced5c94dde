//! Decides whether a Helm upgrade that requests a restore may continue. The chart's Job that fills the
//! Kubernetes Secret asks before the running pod is replaced. This module has no side effects.
//!
//! The Job can read neither the database nor the volume. If the Job cannot tell a new request from one that
//! was left in the values, the upgrade continues. That is safe, because the front-end can tell the
//! difference, and keeps its database if a request fails.

use onepod_settings::{Restore, Selection};

use crate::installation::requests::{RequestState, Requests};
use crate::repository::list::{EARLIER, Entry};
use crate::repository::select::{self, Requester, SelectError};

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Verdict<'a> {
    GoOn,
    /// The backup is to replace the cloud, and its passwords and keys differ from those in the Kubernetes
    /// Secret. The chart's Job that generates the Secret writes the backup's values into the Secret.
    TakeKeys(&'a Entry),
    Refuse(String),
}

pub(crate) fn validate<'a>(request: &Restore, requester: Requester<'_>, backups: &'a [Entry]) -> Verdict<'a> {
    let is_own = |entry: &&Entry| match requester.cloud {
        Some(cloud) => entry.cloud == cloud,
        None => entry.name.is_none() || entry.name.as_deref() == requester.name,
    };
    let own: Vec<&Entry> = backups.iter().filter(is_own).collect();
    let mut requests = Requests::default();
    for backup in &own {
        requests.extend(&backup.requests);
    }
    let replaces = request.overwrite.is_some() || request.is_volume_only;
    match requests.state_of(request) {
        RequestState::Done | RequestState::Failed => return Verdict::GoOn,
        RequestState::Seen if !replaces => return Verdict::GoOn,
        RequestState::Seen | RequestState::New => {}
    }
    let is_reinstalled = requester.cloud.is_some() && own.is_empty() && !backups.is_empty();
    let without_key = Requester {
        cloud: None,
        ..requester
    };
    let selected = select::select(
        backups,
        &request.snapshot,
        if is_reinstalled { without_key } else { requester },
    );
    // Whether the restore request is certainly new, and not left in the Helm values from an earlier restore.
    // No backup's tags list it as handled, but that proves nothing if older versions of onepod, which wrote
    // no such tags, made all backups.
    let is_new = is_reinstalled || own.iter().any(|entry| entry.installation != EARLIER);
    let backup = match selected {
        Ok(backup) if requester.cloud.is_none_or(|cloud| cloud == backup.cloud) => return Verdict::GoOn,
        Ok(backup) => backup,
        // Several backups fit. Leave the choice to the front-end, which knows which of them it has written.
        Err(SelectError::Ambiguous(_))
            if !is_reinstalled && !matches!(request.snapshot, Selection::Id(_)) =>
        {
            return Verdict::GoOn;
        }
        Err(error) if is_new => return Verdict::Refuse(error.to_string()),
        Err(_) => return Verdict::GoOn,
    };
    let is_meant = matches!(request.snapshot, Selection::Id(_))
        || (requester.name.is_some() && backup.name.as_deref() == requester.name);
    if is_meant && request.overwrite.is_some() && !request.is_volume_only {
        return Verdict::TakeKeys(backup);
    }
    Verdict::Refuse(format!(
        "backup {} is of another cloud than the keys in the Secret. To replace this cloud and its keys, set restore.snapshot={}, \
         and restore.overwrite to the name of the database. The keys of now stay in the Secret under other names",
        backup.describe(),
        backup.id
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn backup(id: &str, cloud: &str, installation: &str) -> Entry {
        Entry {
            id: id.to_owned(),
            cloud: cloud.to_owned(),
            installation: installation.to_owned(),
            name: (installation != EARLIER).then(|| "here/one".to_owned()),
            ..Entry::default()
        }
    }

    fn request(snapshot: &str, overwrite: Option<&str>) -> Restore {
        Restore {
            overwrite: overwrite.map(str::to_owned),
            ..Restore::new(snapshot, None).unwrap()
        }
    }

    fn verdict(request: &Restore, cloud: &str, backups: &[Entry]) -> String {
        let requester = Requester {
            cloud: Some(cloud),
            name: Some("here/one"),
            installation: None,
        };
        match validate(request, requester, backups) {
            Verdict::GoOn => "go on".to_owned(),
            Verdict::TakeKeys(backup) => format!("keys of {}", backup.id),
            Verdict::Refuse(reason) => reason,
        }
    }

    #[test]
    fn refuses_a_mistyped_id_but_not_one_that_was_left_in_the_values() {
        let mut backups = [backup("aaaaaaaa", "one", "a")];
        let gone = request("bbbbbbbb", Some("opennebula"));
        assert!(verdict(&gone, "one", &backups).contains("no backup bbbbbbbb"));
        assert_eq!(
            verdict(&request("aaaaaaaa", Some("opennebula")), "one", &backups),
            "go on"
        );
        backups[0].requests.settle(&gone, RequestState::Done);
        assert_eq!(verdict(&gone, "one", &backups), "go on");
        assert_eq!(
            verdict(&gone, "one", &[backup("aaaaaaaa", "one", EARLIER)]),
            "go on"
        );
        assert_eq!(verdict(&gone, "one", &[]), "go on");
    }

    #[test]
    fn takes_the_keys_of_another_cloud_only_if_it_is_to_replace_this_one() {
        struct Case<'a> {
            snapshot: &'a str,
            overwrite: Option<&'a str>,
            backups: &'a [Entry],
            expected: &'a str,
        }
        let named = [backup("aaaaaaaa", "old", "a")];
        let nameless = [backup("aaaaaaaa", "old", EARLIER)];
        let cases = [
            Case {
                snapshot: "latest",
                overwrite: Some("opennebula"),
                backups: &named,
                expected: "keys of aaaaaaaa",
            },
            Case {
                snapshot: "aaaa",
                overwrite: Some("opennebula"),
                backups: &nameless,
                expected: "keys of aaaaaaaa",
            },
            Case {
                snapshot: "latest",
                overwrite: None,
                backups: &named,
                expected: "restore.overwrite",
            },
            Case {
                snapshot: "latest",
                overwrite: Some("opennebula"),
                backups: &nameless,
                expected: "restore.snapshot=aaaaaaaa",
            },
        ];
        for Case {
            snapshot,
            overwrite,
            backups,
            expected,
        } in cases
        {
            let found = verdict(&request(snapshot, overwrite), "new", backups);
            assert!(found.contains(expected), "{expected:?} is not in {found}");
        }
    }
}
