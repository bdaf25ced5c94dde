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
        let has = |standing: &Standing| {
            self.0
                .contains(&digest(&text(request, &request.token, *standing)))
        };
        let settled = [Standing::Done, Standing::Failed, Standing::Seen];
        settled.into_iter().find(has).unwrap_or(Standing::New)
    }

    pub(crate) fn settle(&mut self, request: &Restore, standing: Standing) {
        for token in [&request.token, &request.selected] {
            self.0.insert(digest(&text(request, token, standing)));
            if standing == Standing::Done {
                // It must not become a restore of the database when `volume_only` is removed.
                self.add_token(token);
            }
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

fn digest(text: &str) -> String {
    let mut digits = format::hexadecimal(&Sha256::digest(text));
    digits.truncate(LENGTH);
    digits
}
