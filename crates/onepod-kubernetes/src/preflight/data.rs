//! The invariant: an upgrade keeps the database, the front-end's volume and the keys. Pure.
//!
//! Nothing here knows a Helm value. [`moves`] compares where the installed pods have their data with where the new pods will look. The caller
//! looks into those new places, and [`judge`] accepts a move only to a copy, or on purpose.

use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;

use onepod_database::local_files::LocalFile;
use onepod_os::format;
use onepod_os::paths::BACKUP_IN_CLUSTER;

use super::objects::{Id, Object, ResourceKind};
use super::upgrade::Upgrade;
use super::workload::{Component, Side};
use super::{Finding, references};

mod address;
mod intent;
mod keys;
#[cfg(test)]
mod tests;
mod volumes;

pub(super) use address::Address;
pub(super) use intent::Handled;
use intent::Intent;
pub(super) use volumes::Search;

pub(super) const UNTRIED_PASSWORD: &str =
    "backups fail unless the repository has that password too, which `onepod status` shows after the upgrade";

/// A part of the cloud's data.
#[derive(PartialEq, Eq)]
enum Data {
    Database,
    EncryptionKey,
    /// Another key or a password, as messages call it.
    Key(&'static str),
    Files {
        path: PathBuf,
        /// Whether images or disks of guests are among them, or may be.
        has_images: bool,
        /// Those images and guests, as far as they are known.
        owners: Vec<String>,
    },
}

impl fmt::Display for Data {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Database => write!(f, "its database"),
            Self::EncryptionKey => write!(f, "its encryption key"),
            Self::Key(name) => write!(f, "{name}"),
            Self::Files { path, owners, .. } if !owners.is_empty() => write!(
                f,
                "the files of {}, with {},",
                path.display(),
                format::list(owners)
            ),
            Self::Files { path, .. } => write!(f, "the files of {}", path.display()),
        }
    }
}

/// Data that the new release expects in another place, or with another value.
pub(super) struct Move {
    data: Data,
    /// The installed place, as `upgrade.abandon` names it.
    from: String,
    to: String,
    pub(super) evidence: Evidence,
    /// Whether the cloud certainly needs the data.
    is_essential: bool,
}

impl Move {
    pub(super) fn is_of_files(&self) -> bool {
        matches!(self.data, Data::Files { .. })
    }
}

/// How to learn what the new place holds.
pub(super) enum Evidence {
    Known(Content),
    Volume(Box<Search>),
    /// A login to the backup repository shows it.
    Repository,
    /// A login with the new settings shows it.
    Database {
        if_unreachable: Option<Content>,
    },
}

impl Evidence {
    pub(super) fn or(&self, otherwise: Content) -> Content {
        match self {
            Self::Known(content) => content.clone(),
            Self::Repository => Content::Unknown(UNTRIED_PASSWORD.to_owned()),
            Self::Volume(_) | Self::Database { .. } => otherwise,
        }
    }
}

/// What the new place holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Content {
    Copy,
    /// A copy from before the running pod's start, such as the original that an earlier move has left behind.
    Stale,
    Empty,
    /// Nothing yet, so the Secrets Job would generate a key.
    Generated,
    /// Another key, or the database of another cloud.
    Other,
    /// A password that the backup repository rejects.
    Rejected,
    /// The reason why nobody can tell before the upgrade, as for a place that the release itself fills.
    Unknown(String),
    /// The reason why the look has failed.
    Unreadable(String),
}

/// `files` are the images and disks on the installed front-end, if they are known.
pub(super) fn moves(upgrade: &Upgrade<'_>, files: Option<&[LocalFile]>) -> Vec<Move> {
    let mut moves = Vec::from_iter(address::moved(upgrade));
    for (installed, new) in Component::ALL
        .into_iter()
        .filter_map(|component| upgrade.both(component))
    {
        moves.extend(volumes::moves(upgrade, installed, new, files));
        moves.extend(keys::moves(upgrade, installed, new));
    }
    moves
}

pub(super) fn judge(upgrade: &Upgrade<'_>, moves: &[(Move, Content)], handled: Handled) -> Vec<Finding> {
    let intent = Intent::new(upgrade, moves, handled);
    let mut findings = Vec::from_iter(backups_end(upgrade));
    findings.extend(deletions(upgrade, &intent));
    let mut lost = BTreeSet::new();
    let mut may_abandon_all = true;
    for (moved, content) in moves {
        let Move { data, from, to, .. } = moved;
        let fate = match content {
            Content::Copy if matches!(moved.evidence, Evidence::Repository) => continue,
            Content::Copy => {
                findings.push(Finding::Warning(format!("the release takes {data} from {to}. If that is a copy, later changes in {from} are missing there.")));
                continue;
            }
            Content::Stale => format!("{to} has only a state from before the running pod's start"),
            Content::Unknown(reason) => {
                findings.push(Finding::Warning(format!("the release looks for {data} in {to} instead of {from}. That place was not checked: {reason}")));
                continue;
            }
            Content::Unreadable(reason) => format!("no copy could be seen in {to}: {reason}"),
            Content::Rejected => format!("{to} does not open the repository"),
            Content::Empty => format!("{to} has no copy"),
            Content::Generated => format!("{to} would get a new one"),
            Content::Other => format!("{to} would have another one"),
        };
        let may_be_repair = *content == Content::Other && upgrade.is_broken();
        // No front-end starts with an empty database or another key.
        let may_abandon = matches!(content, Content::Stale | Content::Unreadable(_))
            || !matches!(data, Data::Database | Data::EncryptionKey);
        let is_intended = may_abandon && intent.abandons(from) || intent.replaces(data);
        if moved.is_essential && !may_be_repair && !is_intended {
            findings.push(Finding::Refusal(format!(
                "The cloud would lose {data} in {from}: {fate}."
            )));
            lost.insert(from.as_str());
            may_abandon_all &= may_abandon;
        } else {
            findings.push(Finding::Warning(format!(
                "the release no longer uses {data} in {from}: {fate}."
            )));
        }
    }
    if !lost.is_empty() {
        if let Some((installed, new)) = upgrade
            .both(Component::FrontEnd)
            .filter(|(installed, new)| installed.name() != new.name())
        {
            let cause = format!(
                "The name changes from {} to {}: check fullnameOverride and nameOverride.",
                installed.name(),
                new.name()
            );
            findings.insert(0, Finding::Refusal(cause));
        }
        findings.extend(intent.spent(&lost).into_iter().map(Finding::Refusal));
        let on_purpose = if may_abandon_all {
            format!(
                "To go on without this data, add --set 'upgrade.abandon={{{}}}'",
                Vec::from_iter(lost).join(",")
            )
        } else {
            "To replace the cloud, set restore.snapshot or restore.startEmpty: see docs/restore.md".to_owned()
        };
        findings.push(Finding::Refusal(format!(
            "Keep the installed values (helm get values), or copy the data first. {on_purpose}."
        )));
    }
    findings
}

/// Refuses the deletion of a claim with the cloud's data, and of any object that the new pods still need.
fn deletions(upgrade: &Upgrade<'_>, intent: &Intent<'_>) -> Vec<Finding> {
    let has_data =
        |id: &Id| upgrade.objects.get(id).is_some_and(Object::is_bound) && !intent.may_delete(&id.place());
    let mut needed: BTreeSet<_> = upgrade.default_claims().into_iter().filter(has_data).collect();
    for workload in &upgrade.workloads {
        match workload.side {
            Side::Installed => needed.extend(volumes::claims(upgrade, workload).filter(has_data)),
            Side::New => {
                let required = references::of_pod(&workload.pod(0))
                    .into_iter()
                    .filter(|reference| !reference.is_optional);
                needed.extend(required.map(|reference| reference.id));
            }
        }
    }
    let refusal = |id: &Id| {
        let content = if id.kind == ResourceKind::PersistentVolumeClaim {
            " with its data"
        } else {
            ", which the new pod needs"
        };
        Finding::Refusal(format!(
            "Helm would delete {}{content}, because the new values no longer render it. To keep it, run first: kubectl --namespace {} annotate {} \
             helm.sh/resource-policy=keep argocd.argoproj.io/sync-options=Prune=false",
            id.place(),
            upgrade
                .objects
                .get(id)
                .and_then(|object| object.metadata().namespace.as_deref())
                .unwrap_or_default(),
            id.to_string().to_lowercase()
        ))
    };
    needed
        .iter()
        .filter(|id| upgrade.deletes(id))
        .map(refusal)
        .collect()
}

fn backups_end(upgrade: &Upgrade<'_>) -> Option<Finding> {
    let (installed, new) = upgrade.both(Component::FrontEnd)?;
    let repository = |side| upgrade.value(side, "ONEPOD_BACKUP_REPOSITORY");
    let is_in_cluster = |side| repository(side).as_deref() == Some(BACKUP_IN_CLUSTER);
    let has_backups = |side| upgrade.setting(side, "ONEPOD_BACKUP_REPOSITORY").is_some();
    let effect = match (has_backups(installed), has_backups(new)) {
        (true, false) if !is_in_cluster(installed) => "switches the backups off",
        (true, true) if !is_in_cluster(installed) && is_in_cluster(new) => {
            "moves the backups to a volume in the same cluster"
        }
        _ => return None,
    };
    Some(Finding::Warning(format!(
        "this upgrade {effect}, because its values have no backup.repository. If you have forgotten a file of values, upgrade again with it."
    )))
}
