//! Remembers which requests, to restore a backup or to start with an empty cloud, an installation has already
//! handled. This module has no side effects.
//!
//! A request often stays in the Helm values, is removed one value at a time, or comes back with a rollback.
//! To carry it out again would overwrite newer data. So each request counts only once, also if the word that
//! identifies it (`restore.token`) is removed later. Digests of handled requests are kept in the database, on
//! the volume, and in the tags of each backup.

use std::collections::BTreeSet;

use onepod_os::format;
use onepod_settings::Restore;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

#[doc(hidden)]
pub use crate::compat::Standing;

/// A handled request to restore or to start empty is stored as this many hex digits of its SHA-256 digest.
const LENGTH: usize = 16;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requests(BTreeSet<String>);

/// How the front-end has handled a request to restore a backup, when it started with that request before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestState {
    New,
    /// A front-end has started with this restore request, but restored nothing: the database was in use, and
    /// `restore.overwrite` did not permit replacing it.
    Seen,
    /// The requested backup could not be used, and the front-end continued with its existing database.
    Failed,
    Done,
}

impl Requests {
    pub fn state_of(&self, request: &Restore) -> RequestState {
        let settled = [RequestState::Done, RequestState::Failed, RequestState::Seen];
        settled
            .into_iter()
            .find(|state| self.has(request, *state))
            .unwrap_or(RequestState::New)
    }

    /// Whether an earlier start of the front-end has recorded the outcome `state` for this restore request.
    pub fn has(&self, request: &Restore, state: RequestState) -> bool {
        self.0.contains(&digest(&text(request, &request.token, state)))
    }

    /// The reason why a changed or new restore request would restore nothing, if there is one: the word that
    /// identifies the request (`restore.token`) was already used for another backup, or the request lacks the
    /// permission to overwrite the database `in_use`.
    pub fn objection(&self, request: &Restore, in_use: Option<&str>) -> Option<String> {
        if self.is_token_spent(request) && !self.has(request, RequestState::Failed) {
            return Some(spent_token(request));
        }
        let is_new = self.state_of(request) == RequestState::New && !request.is_volume_only;
        let name = in_use.filter(|name| is_new && request.overwrite.as_deref() != Some(name))?;
        Some(format!(
            "the database is in use. To replace it by the backup, set restore.overwrite={name}"
        ))
    }

    pub(crate) fn is_token_spent(&self, request: &Restore) -> bool {
        let has = |text: String| self.0.contains(&digest(&text));
        // Whether the word that identifies this restore request (`restore.token`) was used for the same
        // backup before. Older versions of onepod did not record which word went with which backup. For their
        // restores, it is enough that this backup was restored at some time.
        let is_same_backup = if has(pair(&request.token, "")) {
            has(pair(&request.token, &request.selected))
        } else {
            has(request.selected.clone())
        };
        self.has(request, RequestState::Done) && !is_same_backup
    }

    pub(crate) fn settle(&mut self, request: &Restore, state: RequestState) {
        for token in [&request.token, &request.selected] {
            self.0.insert(digest(&text(request, token, state)));
            if state == RequestState::Done {
                // Also record the word that identifies the restore request (`restore.token`) on its own,
                // without the prefix `volume`. Otherwise, removing `restore.volumeOnly` from a finished
                // request would look like a new request, and the database would be restored too.
                self.add_token(token);
            }
        }
        if state == RequestState::Done && request.token != request.selected {
            self.0
                .extend(["", &request.selected].map(|selected| digest(&pair(&request.token, selected))));
        }
    }

    /// Records a finished restore of which only the request's identifying word (`restore.token`) is known.
    pub(crate) fn add_token(&mut self, token: &str) {
        self.0.insert(digest(token));
    }

    /// Records the digest of a user's request for a restore or an empty cloud, cut to the stored length.
    pub(crate) fn add_digest(&mut self, digest: &str) {
        self.0.insert(digest.get(..LENGTH).unwrap_or(digest).to_owned());
    }

    pub fn has_started_empty(&self, word: &str) -> bool {
        self.0.contains(&digest(&format!("empty\n{word}")))
    }

    pub(crate) fn settle_empty_start(&mut self, word: &str) {
        self.0.insert(digest(&format!("empty\n{word}")));
    }

    pub(crate) fn extend(&mut self, other: &Self) {
        self.0.extend(other.0.iter().cloned());
    }

    pub(crate) fn digests(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }
}

fn text(request: &Restore, token: &str, state: RequestState) -> String {
    match state {
        RequestState::Done if request.is_volume_only => format!("volume\n{token}"),
        // A finished restore is recorded as the digest of the bare `restore.token`, as older versions of
        // onepod did in the table `onepod_restored`. With any other text, their restores would be repeated.
        RequestState::Done => token.to_owned(),
        // The digest of a failed restore request includes the selected backup. Otherwise the request would
        // still count as failed, and be ignored, after the user has corrected a mistyped backup id.
        RequestState::Failed => format!("failed\n{token}\n{}", request.selected),
        RequestState::Seen | RequestState::New => format!("seen\n{token}\n{}", request.selected),
    }
}

/// The text whose digest records that the restore request identified by `token` has restored the backup
/// `selected`. A second digest, with an empty `selected`, shows that such a pair exists for the token. Older
/// versions of onepod stored no pairs, so for their tokens a missing pair does not mean another backup.
fn pair(token: &str, selected: &str) -> String {
    format!("pair\n{token}\n{selected}")
}

pub(crate) fn spent_token(request: &Restore) -> String {
    format!(
        "the token {:?} has served for another backup than {}. To restore that one, set ONEPOD_RESTORE_TOKEN (Helm: restore.token) to a \
         new word",
        request.token, request.selected
    )
}

fn digest(text: &str) -> String {
    let mut digits = format::hexadecimal(&Sha256::digest(text));
    digits.truncate(LENGTH);
    digits
}
