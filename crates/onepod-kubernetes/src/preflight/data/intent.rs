//! Which data an upgrade gives up on purpose. A value counts once, because it is often left in, or comes back with a rollback.

use std::collections::BTreeSet;
use std::path::Path;

use super::{Content, Data, Move};
use crate::preflight::objects::entry;
use crate::preflight::upgrade::Upgrade;
use crate::preflight::workload::{Component, Side};

/// The annotation in which the front-end's StatefulSet has the value `upgrade.abandon`, as JSON.
const ABANDONED: &str = "opennebula-abandoned";

/// Which requests of the new settings the database has recorded as handled.
#[derive(Clone, Copy, Default)]
pub(in crate::preflight) struct Handled {
    pub(in crate::preflight) restore: bool,
    pub(in crate::preflight) start_empty: bool,
}

/// What the new front-end will do at its start.
#[derive(Clone, Copy)]
enum Request {
    Restore,
    RestoreVolume,
    StartEmpty,
}

pub(super) struct Intent<'a> {
    upgrade: &'a Upgrade<'a>,
    moves: &'a [(Move, Content)],
    handled: Handled,
    /// The entries of `upgrade.abandon` that the installed release has too.
    left_in: BTreeSet<String>,
}

impl<'a> Intent<'a> {
    pub(super) fn new(upgrade: &'a Upgrade<'a>, moves: &'a [(Move, Content)], handled: Handled) -> Self {
        let installed: BTreeSet<String> = upgrade
            .workload(Side::Installed, Component::FrontEnd)
            .and_then(|installed| entry(installed.set.metadata.annotations.as_ref(), ABANDONED))
            .and_then(|places| serde_json::from_str(places).ok())
            .unwrap_or_default();
        Self {
            upgrade,
            moves,
            handled,
            left_in: &installed & &upgrade.release.inventory.abandon,
        }
    }

    pub(super) fn abandons(&self, place: &str) -> bool {
        self.upgrade.release.inventory.abandon.contains(place) && !self.left_in.contains(place)
    }

    /// An original stays as long as nobody has seen its copy.
    pub(super) fn may_delete(&self, claim: &str) -> bool {
        let is_unchecked = |(moved, content): &(Move, Content)| {
            let is_in_claim = Path::new(&moved.from).starts_with(claim) || moved.data == Data::Database;
            is_in_claim && matches!(content, Content::Unknown(_) | Content::Unreadable(_))
        };
        self.abandons(claim) && !self.moves.iter().any(is_unchecked)
    }

    /// Whether a backup or a new cloud takes the place of this data.
    pub(super) fn replaces(&self, data: &Data) -> bool {
        match (self.request(), data) {
            (None, _)
            | (Some(Request::RestoreVolume), Data::Database | Data::EncryptionKey | Data::Key(_)) => false,
            (Some(Request::Restore | Request::RestoreVolume), Data::Files { has_images: true, .. }) => self
                .value(Side::Installed, "ONEPOD_BACKUP_INCLUDE")
                .is_some_and(|included| included.contains("datastores")),
            (Some(_), _) => true,
        }
    }

    /// Explains why values that seem to allow the loss of these places do not.
    pub(super) fn spent(&self, lost: &BTreeSet<&str>) -> Vec<String> {
        let places = lost.iter().filter(|place| self.left_in.contains(**place));
        let mut reasons: Vec<_> = places
            .map(|place| format!("upgrade.abandon has {place} from an earlier upgrade. An entry counts once, so remove it in an upgrade of its own first."))
            .collect();
        for (is_handled, value) in [
            (self.handled.restore, "restore.token"),
            (self.handled.start_empty, "restore.startEmpty"),
        ] {
            if is_handled {
                reasons.push( format!("The request in the value restore was handled before. Another one needs a new word in {value}."));
            }
        }
        reasons
    }

    fn request(&self) -> Option<Request> {
        let token = |side| {
            self.value(side, "ONEPOD_RESTORE_TOKEN")
                .or_else(|| self.value(side, "ONEPOD_RESTORE_SNAPSHOT"))
        };
        let word = |side| self.value(side, "ONEPOD_START_EMPTY");
        let has = |name| self.value(Side::New, name).is_some();
        let restores = has("ONEPOD_RESTORE_SNAPSHOT")
            && token(Side::New) != token(Side::Installed)
            && !self.handled.restore;
        let starts_empty = has("ONEPOD_START_EMPTY")
            && word(Side::New) != word(Side::Installed)
            && !self.handled.start_empty;
        if restores && has("ONEPOD_RESTORE_VOLUME_ONLY") {
            Some(Request::RestoreVolume)
        } else if restores && (has("ONEPOD_RESTORE_OVERWRITE") || self.may_find_empty_database()) {
            Some(Request::Restore)
        } else {
            (starts_empty && self.may_find_empty_database()).then_some(Request::StartEmpty)
        }
    }

    /// A front-end keeps a database that has a cloud, unless it may overwrite it.
    fn may_find_empty_database(&self) -> bool {
        match self.moves.iter().find(|(moved, _)| moved.data == Data::Database) {
            Some((_, content)) => matches!(
                content,
                Content::Empty | Content::Unknown(_) | Content::Unreadable(_)
            ),
            // SQLite's file moves with the volume.
            None => {
                !self.upgrade.is_serving() || self.value(Side::New, "DB_BACKEND").as_deref() == Some("sqlite")
            }
        }
    }

    fn value(&self, side: Side, name: &str) -> Option<String> {
        self.upgrade
            .value(self.upgrade.workload(side, Component::FrontEnd)?, name)
    }
}
