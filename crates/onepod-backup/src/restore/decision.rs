//! Decides whether a starting front-end keeps the database, restores a backup, creates an empty cloud, or
//! refuses to continue. This module has no side effects.
//!
//! A database in use is replaced only by a new restore request whose `restore.overwrite` names that database.
//! If a cloud's database was lost, only a new request restores an outdated backup or creates an empty cloud.

use onepod_os::error::BoxError;
use onepod_os::format;
use onepod_settings::{Restore, Selection};

use crate::installation::Installation;
use crate::installation::requests::{RequestState, Requests, spent_token};
use crate::repository::list::Entry;
use crate::repository::select::{self, Requester};

/// What the database contains when the front-end starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Content {
    Nothing,
    /// The database has incomplete tables: oned began to create a new cloud in it, and was interrupted.
    Bootstrap,
    /// The database may be half-loaded: a restore, or a run of `onepod import`, was interrupted.
    Unfinished,
    Cloud,
}

#[derive(Debug, Clone, Copy)]
pub struct Facts<'a> {
    pub content: Content,
    /// The name of the database. A restore replaces a database in use only if the user has set
    /// `restore.overwrite` to this name.
    pub database: &'a str,
    /// What tells this front-end's backups from others in the repository: the id of its cloud, the name of
    /// the place where it runs (such as namespace and Helm release), and the stored identity of its database.
    pub reader: Requester<'a>,
    pub request: Option<&'a Restore>,
    pub start_empty: Option<&'a str>,
}

/// The backups, oldest first, or the reason why the repository cannot be read.
pub(crate) type Listing<'a> = Result<&'a [Entry], &'a str>;

/// What a starting front-end does with the database. Each text is a warning or a reason, and is written to
/// continue a sentence that begins with the name of the database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// Continue with the existing database, and record this state for the restore request.
    Keep(RequestState, Option<String>),
    Restore(Box<Plan>),
    /// Create the first cloud, or continue with that.
    Bootstrap,
    /// Create an empty cloud on request, although there may have been one, whose guests still run.
    StartEmpty(String),
    /// Nothing but the repository could tell of an earlier cloud, and it cannot be read.
    AskAgain(String),
    /// Keep the pod unready, because the database is empty although a cloud has existed. An administrator
    /// must choose between a restore and an empty cloud.
    Wait(String),
    /// The front-end fails to start: the database has no usable cloud, and no requested backup is restorable.
    Fail(String),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    pub backup: Entry,
    pub(crate) is_clone: bool,
    /// A warning that the cloud has backups which are newer than the selected backup, if there are any.
    pub(crate) newer: Option<String>,
}

const AGAIN: &str = "ONEPOD_RESTORE_TOKEN (Helm: restore.token)";

impl Facts<'_> {
    /// Whether [`decide`] needs the list of backups. If not, the start need not contact the repository.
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
        installation.map_or_default(|own| own.requests.clone())
    }

    /// The decision to keep a database in use, if the restore request was handled at an earlier start or
    /// lacks the permission to overwrite. `None` if the decision needs the list of backups in the repository.
    fn without_backups(&self, request: &Restore) -> Option<Decision> {
        let name = self.database;
        match self.requests().state_of(request) {
            RequestState::Done if self.requests().is_token_spent(request) => Some(Decision::Keep(
                RequestState::Failed,
                Some(format!(
                    "stays as it is, and nothing was restored: {}",
                    spent_token(request)
                )),
            )),
            RequestState::Done => Some(Decision::Keep(RequestState::Done, None)),
            RequestState::Failed => Some(failed("an earlier start could not restore this backup")),
            _ if request.is_volume_only || request.overwrite.as_deref() == Some(name) => None,
            _ => Some(Decision::Keep(
                RequestState::Seen,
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
    // A request to restore only the volume cannot fill an empty database, so ignore such a request there.
    let whole = facts.request.filter(|request| !request.is_volume_only);
    match (facts.content, facts.request, whole) {
        (Content::Cloud, None, _) => Decision::Keep(RequestState::New, None),
        (Content::Cloud, Some(request), _) => facts.without_backups(request).unwrap_or_else(|| {
            plan(facts, request, backups).map_or_else(|reason| failed(&reason.to_string()), Decision::Restore)
        }),
        (Content::Unfinished, _, Some(request)) => plan(facts, request, backups)
            .map_or_else(|reason| Decision::Fail(reason.to_string()), Decision::Restore),
        (Content::Unfinished, _, None) => Decision::Fail("it has only a part of a backup".to_owned()),
        // An earlier start began to create a new cloud. Continue, unless a restore has been requested since.
        (Content::Bootstrap, ..)
            if whole.is_none_or(|request| facts.requests().state_of(request) != RequestState::New) =>
        {
            Decision::Bootstrap
        }
        (Content::Nothing | Content::Bootstrap, _, request) => fill(facts, request, backups),
    }
}

/// The decision after a failed restore: keep the database, and record the request as failed. Otherwise a
/// later start could carry out the leftover request, and discard all changes made in between.
pub fn failed(reason: &str) -> Decision {
    Decision::Keep(
        RequestState::Failed,
        Some(format!(
            "stays as it is, and nothing was restored: {reason}. To try again, select another backup, or set {AGAIN} to a new word"
        )),
    )
}

/// Decides whether an empty database gets a backup or a new cloud, or whether the start waits or fails.
fn fill(facts: &Facts<'_>, request: Option<&Restore>, backups: Listing<'_>) -> Decision {
    let reader = facts.reader;
    let all = backups.unwrap_or_default();
    let own: Vec<&Entry> = all.iter().filter(|entry| reader.recognizes(entry, all)).collect();
    let mut requests = facts.requests();
    // If both database and volume were lost, only the tags of the backups show which requests to restore or
    // to start empty are already handled. Without them, a request left in the Helm values would look new.
    for backup in own.iter().filter(|backup| !backup.is_clone) {
        requests.extend(&backup.requests);
    }
    let may_start_empty = facts
        .start_empty
        .is_some_and(|word| !requests.has_started_empty(word));
    let is_left_over = |request: &Restore| requests.state_of(request) != RequestState::New;
    if let Some(request) = request.filter(|request| !(may_start_empty && is_left_over(request))) {
        return match plan(facts, request, backups) {
            Err(reason) => Decision::Fail(reason.to_string()),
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
        ([], None, Ok(_)) => return Decision::Bootstrap,
        ([], None, Err(reason)) if may_start_empty => format!("the repository may have backups ({reason})"),
        ([], None, Err(reason)) => {
            return Decision::AskAgain(format!(
                "is empty, and it is unknown whether the repository has backups of an earlier cloud: {reason}. To start with an empty \
                 cloud anyway, set ONEPOD_START_EMPTY=yes (Helm: restore.startEmpty=true)"
            ));
        }
        ([], Some(_), _) => "this volume was in use before".to_owned(),
        (own, ..) => format!(
            "the repository has backups: {}",
            select::choices(own.iter().copied())
        ),
    };
    if may_start_empty {
        return Decision::StartEmpty(format!(
            "is empty, although {evidence}. It gets a new cloud because of ONEPOD_START_EMPTY"
        ));
    }
    // The Helm chart's Job that fills the Kubernetes Secret may have generated an encryption key that fits no
    // backup. That Job replaces the key only with `restore.overwrite`, so the message names that setting.
    let has_other_keys = reader
        .cloud
        .is_some_and(|cloud| !own.is_empty() && own.iter().all(|entry| entry.cloud != cloud));
    let overwrite = has_other_keys.then(|| format!(" and restore.overwrite={}", facts.database));
    // With `restore.snapshot=latest`, the chart's Job that fills the Kubernetes Secret copies a backup's
    // encryption key only if the backup's tag `name` matches this namespace and Helm release. So if the last
    // backup has no such tag, advise selecting it by its id.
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

fn plan(facts: &Facts<'_>, request: &Restore, backups: Listing<'_>) -> Result<Box<Plan>, BoxError> {
    let backups = backups?;
    let backup = select::select(backups, &request.snapshot, facts.reader)?;
    let is_newer =
        |other: &&Entry| other.cloud == backup.cloud && other.time > backup.time && !other.is_clone;
    let newer: Vec<&Entry> = backups.iter().filter(is_newer).collect();
    let clone = facts.reader.installation.filter(|own| own.is_clone);
    let is_clone = if request.is_volume_only {
        clone.is_some()
    } else {
        // A clone (a copy of a cloud that runs beside the original) must stay a clone if somebody only
        // removes the Helm value `restore.clone` from a restore request that is already handled.
        request.is_clone
            || backup.is_clone
            || clone.is_some_and(|own| own.requests.state_of(request) != RequestState::New)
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

/// The identity (`Installation`) with which the backups of a new, empty cloud are tagged. It gets the new
/// `id`, unless an interrupted start of the front-end has already stored an identity for this cloud.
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

/// Records the settings' requests to restore or to start empty as handled, so that no restart repeats them.
pub fn settle(installation: &mut Installation, facts: &Facts<'_>, state: RequestState) {
    if let Some(request) = facts.request.filter(|_| state != RequestState::New) {
        installation.requests.settle(request, state);
    }
    if let Some(word) = facts.start_empty {
        installation.requests.settle_empty_start(word);
    }
}
