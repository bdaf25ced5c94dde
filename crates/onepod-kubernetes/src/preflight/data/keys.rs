//! Keys and passwords that the new release would generate again, or take from another Secret.

use super::{Address, Content, Data, Evidence, Move, volumes};
use crate::preflight::upgrade::{Input, Upgrade};
use crate::preflight::workload::{Component, Workload};

/// What it means if the user gives a key another value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Rotation {
    Supported,
    /// Something outside of the release must know the new key.
    NeedsPreparation,
    Impossible,
}

/// The settings, their data, and whether they can be rotated.
const KEYS: [(&str, Data, Rotation); 8] = [
    ("ONE_KEY", Data::EncryptionKey, Rotation::Impossible),
    (
        "SSH_PRIVATE_KEY",
        Data::Key("the SSH key that the hypervisors know"),
        Rotation::NeedsPreparation,
    ),
    (
        "ONEPOD_BACKUP_PASSWORD",
        Data::Key("the password of its backups"),
        Rotation::NeedsPreparation,
    ),
    (
        "ONEADMIN_PASSWORD",
        Data::Key("oneadmin's password"),
        Rotation::Supported,
    ),
    (
        "SERVERADMIN_SECRET",
        Data::Key("serveradmin's secret"),
        Rotation::Supported,
    ),
    ("FIREEDGE_KEY", Data::Key("FireEdge's key"), Rotation::Supported),
    (
        "DB_PASSWORD",
        Data::Key("the database's password"),
        Rotation::Supported,
    ),
    (
        "MARIADB_ROOT_PASSWORD",
        Data::Key("MariaDB's root password"),
        Rotation::NeedsPreparation,
    ),
];

pub(super) fn moves(upgrade: &Upgrade<'_>, installed: &Workload, new: &Workload) -> Vec<Move> {
    // A zone that joins a federation takes the master's key. `zone::check` and the start allow that only for an unused cloud.
    let is_slave = |side| upgrade.value(side, "ONEPOD_ZONE_ROLE").as_deref() == Some("slave");
    let joins = is_slave(new) && !is_slave(installed);
    let moved = |(name, data, rotation): (&str, Data, Rotation)| {
        let after = upgrade.setting(new, name);
        // Without the setting, a front-end uses the key that it keeps on its volume, or else generates one.
        let is_forgotten = after.is_none()
            && ["ONE_KEY", "SSH_PRIVATE_KEY"].contains(&name)
            && !volumes::has_lasting_root(new);
        let after = after.or_else(|| {
            upgrade
                .setting(installed, name)
                .filter(|_| is_forgotten)
                .map(|_| Input::default())
        })?;
        let before = upgrade.setting(installed, name);
        let old_value = before.as_ref().and_then(|before| before.value.as_deref());
        // The Secrets Job reports an installed key that is missing.
        if before.is_some() && old_value.is_none() || is_for_something_else(upgrade, name) {
            return None;
        }
        let is_generated = after
            .origin
            .as_ref()
            .is_some_and(|(secret, key)| upgrade.release.generates(secret, key));
        let content = match (old_value, &after.value) {
            (_, None) if is_generated || is_forgotten => Content::Generated,
            _ if rotation == Rotation::Supported => return None,
            (Some(old), Some(new)) if words(old).eq(words(new)) => return None,
            (Some(_), Some(_)) => Content::Other,
            (None, _) => Content::Unknown("the preflight cannot read the installed key".to_owned()),
            (_, None) => Content::Unknown("the key is not there yet".to_owned()),
        };
        let is_tried = content == Content::Other && name == "ONEPOD_BACKUP_PASSWORD";
        Some(Move {
            data,
            from: before.map_or_else(|| format!("volume/{name}"), |before| place(&before, name)),
            to: place(&after, name),
            is_essential: is_tried
                || content == Content::Generated
                || rotation == Rotation::Impossible && !joins,
            evidence: if is_tried {
                Evidence::Repository
            } else {
                Evidence::Known(content)
            },
        })
    };
    KEYS.into_iter().filter_map(moved).collect()
}

/// Whether the new key opens another server or repository than the installed one, so that the two need not match.
fn is_for_something_else(upgrade: &Upgrade<'_>, name: &str) -> bool {
    let Some((installed, new)) = upgrade.both(Component::FrontEnd) else {
        return false;
    };
    match name {
        "DB_PASSWORD" => Address::of(upgrade, installed) != Address::of(upgrade, new),
        "ONEPOD_BACKUP_PASSWORD" => {
            let repository = |side| {
                upgrade
                    .setting(side, "ONEPOD_BACKUP_REPOSITORY")
                    .map(|input| input.value)
            };
            repository(installed) != repository(new)
        }
        _ => false,
    }
}

/// The front-end ignores line ends and a byte order mark.
fn words(key: &str) -> impl Iterator<Item = &str> {
    key.trim_start_matches('\u{feff}').split_whitespace()
}

fn place(input: &Input, name: &str) -> String {
    input.origin.as_ref().map_or_else(
        || format!("variable/{name}"),
        |(object, key)| format!("{}/{key}", object.place()),
    )
}
