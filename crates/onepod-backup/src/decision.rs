//! Whether a start goes on with the database, restores a backup, begins an empty cloud, or refuses. Pure.
//!
//! A database in use is replaced only by a request that is new and names it. An empty one is not filled with less than there was,
//! unless a request that is new says so.

use onepod_os::format;
use onepod_settings::{Restore, Selection};

use super::installation::Installation;
use super::list::Entry;
use super::requests::{Requests, Standing, spent_token};
use super::select::{self, Reader};

/// What the database has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Content {
    Nothing,
    /// The beginning of oned's first start.
    Bootstrap,
    /// A part of a backup or of an import.
    Unfinished,
    Cloud,
}

#[derive(Debug, Clone, Copy)]
pub struct Facts<'a> {
    pub content: Content,
    /// The name that permits to overwrite the database.
    pub database: &'a str,
    /// Its installation is the one that database or volume remember.
    pub reader: Reader<'a>,
    pub request: Option<&'a Restore>,
    pub start_empty: Option<&'a str>,
}

/// The backups, oldest first, or why the repository cannot be read.
pub(crate) type Listing<'a> = Result<&'a [Entry], &'a str>;

/// Texts are warnings or reasons, which follow the name of the database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// Go on with the database, and remember this of the request.
    Keep(Standing, Option<String>),
    Restore(Box<Plan>),
    Bootstrap(Option<String>),
    /// Stay not ready: there was a cloud.
    Wait(String),
    /// There is no cloud to go on with, and the request cannot be carried out.
    Fail(String),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    pub backup: Entry,
    pub(crate) is_clone: bool,
    /// What the cloud has backed up later.
    pub(crate) newer: Option<String>,
}

const AGAIN: &str = "ONEPOD_RESTORE_TOKEN (Helm: restore.token)";

impl Facts<'_> {
    /// Whether [`decide`] looks at the backups.
    pub fn needs_backups(&self) -> bool {
        match self.content {
            Content::Nothing | Content::Unfinished => true,
            Content::Bootstrap => self.request.is_some(),
            Content::Cloud => self
                .request
                .is_some_and(|request| self.without_backups(request).is_none()),
        }
    }

    fn requests(&self) -> Requests {
        let installation = self.reader.installation;
        installation.map(|own| own.requests.clone()).unwrap_or_default()
    }

    /// The decision about a database in use, where the request cannot change it.
    fn without_backups(&self, request: &Restore) -> Option<Decision> {
        let name = self.database;
        match self.requests().standing(request) {
            Standing::Done if self.requests().is_token_spent(request) => Some(Decision::Keep(
                Standing::Failed,
                Some(format!(
                    "stays as it is, and nothing was restored: {}",
                    spent_token(request)
                )),
            )),
            Standing::Done => Some(Decision::Keep(Standing::Done, None)),
            Standing::Failed => Some(failed("an earlier start could not restore this backup")),
            _ if request.is_volume_only || request.overwrite.as_deref() == Some(name) => None,
            _ => Some(Decision::Keep(
                Standing::Seen,
                Some(format!(
                    "is in use and stays as it is: nothing was restored. To replace it by the backup, set \
                     ONEPOD_RESTORE_OVERWRITE={name}, or give `onepod restore` the option --overwrite {name}. To restore only \
                     the files of the volume, set ONEPOD_RESTORE_VOLUME_ONLY=yes (--volume-only)"
                )),
            )),
        }
    }
}

pub fn decide(facts: &Facts<'_>, backups: Listing<'_>) -> Decision {
    // A restore of the volume alone is no answer to a lost database.
    let whole = facts.request.filter(|request| !request.is_volume_only);
    match (facts.content, facts.request, whole) {
        (Content::Cloud, None, _) => Decision::Keep(Standing::New, None),
        (Content::Cloud, Some(request), _) => facts.without_backups(request).unwrap_or_else(|| {
            plan(facts, request, backups).map_or_else(|reason| failed(&reason), Decision::Restore)
        }),
        (Content::Unfinished, _, Some(request)) => {
            plan(facts, request, backups).map_or_else(Decision::Fail, Decision::Restore)
        }
        (Content::Unfinished, _, None) => Decision::Fail("it has only a part of a backup".to_owned()),
        // An earlier start has decided that.
        (Content::Bootstrap, ..)
            if whole.is_none_or(|request| facts.requests().standing(request) != Standing::New) =>
        {
            Decision::Bootstrap(None)
        }
        (Content::Nothing | Content::Bootstrap, _, request) => fill(facts, request, backups),
    }
}

/// The front-end goes on, and no later start may rewind it because the request is still there.
pub fn failed(reason: &str) -> Decision {
    Decision::Keep(
        Standing::Failed,
        Some(format!(
            "stays as it is, and nothing was restored: {reason}. To try again, select another backup, or set {AGAIN} to a new word"
        )),
    )
}

/// What an empty database gets.
fn fill(facts: &Facts<'_>, request: Option<&Restore>, backups: Listing<'_>) -> Decision {
    let reader = facts.reader;
    let all = backups.unwrap_or_default();
    let own: Vec<&Entry> = all.iter().filter(|entry| reader.recognizes(entry, all)).collect();
    let mut requests = facts.requests();
    // The tags tell what was in the values before both volumes were lost.
    for backup in own.iter().filter(|backup| !backup.is_clone) {
        requests.extend(&backup.requests);
    }
    let may_start_empty = facts
        .start_empty
        .is_some_and(|word| !requests.has_started_empty(word));
    let is_left_over = |request: &Restore| requests.standing(request) != Standing::New;
    if let Some(request) = request.filter(|request| !(may_start_empty && is_left_over(request))) {
        return match plan(facts, request, backups) {
            Err(reason) => Decision::Fail(reason),
            Ok(plan) => match &plan.newer {
                Some(newer)
                    if is_left_over(request) && !plan.is_clone && request.snapshot != Selection::Latest =>
                {
                    Decision::Wait(format!(
                        "is empty, and ONEPOD_RESTORE_SNAPSHOT={} (Helm: restore.snapshot) is left from an earlier time: {newer}. \
                         Select that one or latest; or, to restore the older one nevertheless, set {AGAIN} to a new word",
                        request.selected
                    ))
                }
                _ => Decision::Restore(plan),
            },
        };
    }
    let evidence = match (own.as_slice(), reader.installation, backups) {
        ([], None, Ok(_)) => return Decision::Bootstrap(None),
        ([], None, Err(reason)) => {
            return Decision::Bootstrap(Some(format!(
                "is empty and gets a new cloud. It is unknown whether the repository has backups of an earlier one: {reason}"
            )));
        }
        ([], Some(_), _) => "this volume was in use before".to_owned(),
        (own, ..) => format!(
            "the repository has backups: {}",
            select::choices(own.iter().copied())
        ),
    };
    if may_start_empty {
        return Decision::Bootstrap(Some(format!(
            "is empty, although {evidence}. It gets a new cloud because of ONEPOD_START_EMPTY"
        )));
    }
    // The chart's Job has generated keys for a new cloud, and replaces them only if it is told so.
    let has_other_keys = reader
        .cloud
        .is_some_and(|cloud| !own.is_empty() && own.iter().all(|entry| entry.cloud != cloud));
    let overwrite = has_other_keys.then(|| format!(" and restore.overwrite={}", facts.database));
    // `latest` replaces keys only by those of a backup that names this installation.
    let nameless = own.last().filter(|last| has_other_keys && last.name.is_none());
    let snapshot = nameless.map_or("latest", |last| &last.id);
    Decision::Wait(format!(
        "is empty, although {evidence}. If the database was not lost, check DB_HOST and DB_NAME. To restore a backup, set \
         ONEPOD_RESTORE_SNAPSHOT={snapshot} (Helm: restore.snapshot={snapshot}{}). To start with an empty cloud, set ONEPOD_START_EMPTY{}",
        overwrite.unwrap_or_default(),
        match facts.start_empty {
            None => "=yes (Helm: restore.startEmpty=true)",
            Some(_) => " (Helm: restore.startEmpty) to a new word: each counts once",
        }
    ))
}

fn plan(facts: &Facts<'_>, request: &Restore, backups: Listing<'_>) -> Result<Box<Plan>, String> {
    let backups = backups?;
    let backup =
        select::select(backups, &request.snapshot, facts.reader).map_err(|error| error.to_string())?;
    let is_newer =
        |other: &&Entry| other.cloud == backup.cloud && other.time > backup.time && !other.is_clone;
    let newer: Vec<&Entry> = backups.iter().filter(is_newer).collect();
    let clone = facts.reader.installation.filter(|own| own.is_clone);
    let is_clone = if request.is_volume_only {
        clone.is_some()
    } else {
        // A clone does not become the original because a value was removed.
        request.is_clone
            || backup.is_clone
            || clone.is_some_and(|own| own.requests.standing(request) != Standing::New)
    };
    Ok(Box::new(Plan {
        is_clone,
        newer: newer.last().map(|last| {
            format!(
                "the repository has {} than {}; the last is {}",
                format::count(newer.len(), "newer backup", "newer backups"),
                backup.id,
                last.describe()
            )
        }),
        backup: backup.clone(),
    }))
}

/// The installation after [`Decision::Bootstrap`]: a new one, unless an interrupted start has stored that already.
pub fn of_empty_cloud(facts: &Facts<'_>, id: String) -> Installation {
    let is_stored = |known: &Installation| {
        facts
            .start_empty
            .is_none_or(|word| known.requests.has_started_empty(word))
    };
    match facts.reader.installation {
        Some(known) if facts.content == Content::Bootstrap && is_stored(known) => known.clone(),
        Some(known) => known.afresh(id),
        None => Installation {
            id,
            name: facts.reader.name.map(str::to_owned),
            ..Installation::default()
        },
    }
}

/// Makes the installation remember what is in the settings now, so that none of it counts later.
pub fn settle(installation: &mut Installation, facts: &Facts<'_>, standing: Standing) {
    if let Some(request) = facts.request.filter(|_| standing != Standing::New) {
        installation.requests.settle(request, standing);
    }
    if let Some(word) = facts.start_empty {
        installation.requests.settle_empty_start(word);
    }
}
