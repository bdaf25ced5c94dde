//! Which requests to restore or to start empty an installation has dealt with. Pure.
//!
//! Values stay in files, are removed one by one, and come back with a rollback. So a request counts once, and what remains of it when
//! its token is removed counts with it. The digests are in the database, on the volume and in the tags of each backup.

use std::collections::BTreeSet;

use onepod_os::format;
use onepod_settings::Restore;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// Hexadecimal digits of a digest.
const LENGTH: usize = 16;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requests(BTreeSet<String>);

/// What has become of a request to restore.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    New,
    /// A front-end ran with it, and it lacked the permission to overwrite.
    Seen,
    /// Its backup could not be used, and the front-end went on without it.
    Failed,
    Done,
}

impl Requests {
    pub fn standing(&self, request: &Restore) -> Standing {
        let settled = [Standing::Done, Standing::Failed, Standing::Seen];
        settled
            .into_iter()
            .find(|standing| self.has(request, *standing))
            .unwrap_or(Standing::New)
    }

    /// Whether an earlier start has come to this result.
    pub fn has(&self, request: &Restore, standing: Standing) -> bool {
        self.0.contains(&digest(&text(request, &request.token, standing)))
    }

    /// Why a request restores nothing although no start has dealt with it: its token has served for another backup, or it may not
    /// replace the database that is `in_use`.
    pub fn objection(&self, request: &Restore, in_use: Option<&str>) -> Option<String> {
        if self.is_token_spent(request) && !self.has(request, Standing::Failed) {
            return Some(spent_token(request));
        }
        let is_new = self.standing(request) == Standing::New && !request.is_volume_only;
        let name = in_use.filter(|name| is_new && request.overwrite.as_deref() != Some(name))?;
        Some(format!(
            "the database is in use. To replace it by the backup, set restore.overwrite={name}"
        ))
    }

    pub(crate) fn is_token_spent(&self, request: &Restore) -> bool {
        let has = |text: String| self.0.contains(&digest(&text));
        // Earlier releases recorded token and selection apart.
        let is_same_backup = if has(pair(&request.token, "")) {
            has(pair(&request.token, &request.selected))
        } else {
            has(request.selected.clone())
        };
        self.has(request, Standing::Done) && !is_same_backup
    }

    pub(crate) fn settle(&mut self, request: &Restore, standing: Standing) {
        for token in [&request.token, &request.selected] {
            self.0.insert(digest(&text(request, token, standing)));
            if standing == Standing::Done {
                // It must not become a restore of the database when `volume_only` is removed.
                self.add_token(token);
            }
        }
        if standing == Standing::Done && request.token != request.selected {
            self.0
                .extend(["", &request.selected].map(|selected| digest(&pair(&request.token, selected))));
        }
    }

    /// Adds a restore that is known only by its token.
    pub(crate) fn add_token(&mut self, token: &str) {
        self.0.insert(digest(token));
    }

    /// Adds a digest, or a whole SHA-256 of a token.
    pub(crate) fn add_digest(&mut self, digest: &str) {
        self.0.insert(digest.get(..LENGTH).unwrap_or(digest).to_owned());
    }

    pub(crate) fn has_started_empty(&self, word: &str) -> bool {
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

fn text(request: &Restore, token: &str, standing: Standing) -> String {
    match standing {
        Standing::Done if request.is_volume_only => format!("volume\n{token}"),
        // As in the table `onepod_restored`.
        Standing::Done => token.to_owned(),
        // The same token with a corrected id is a new request.
        Standing::Failed => format!("failed\n{token}\n{}", request.selected),
        Standing::Seen | Standing::New => format!("seen\n{token}\n{}", request.selected),
    }
}

/// Says that a token has served for a selection; with an empty one, that the token's selections are recorded.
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
