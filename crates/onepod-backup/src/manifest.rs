//! The manifest describes a backup. A restore reads the manifest to refuse an unusable backup before anything
//! is changed, and to check the restored database afterwards.

use std::collections::BTreeMap;

use jiff::Timestamp;
use onepod_database::objects::Objects;
use onepod_os::files::versioned::Versioned;
use serde::{Deserialize, Serialize};

/// Where a backup's description is stored, relative to the root of the snapshot and of the volume.
pub(super) const PATH: &str = ".onepod/backup/manifest.json";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Manifest {
    /// The release of OpenNebula that was running when the backup was made.
    pub(super) release: String,
    /// Version of the database's schema.
    pub(super) schema: String,
    /// The kind of database, `mysql` or `sqlite`. Neither kind can load a dump of the other kind.
    pub(super) backend: String,
    /// The id of the cloud that was backed up, from [`crate::cloud_id`].
    pub(super) cloud: String,
    /// The id of the restic snapshot that contains the database dump.
    pub(super) dump: String,
    pub(super) started: Timestamp,
    /// The lowest and highest expected number of objects in each table, counted before and after the dump.
    pub(super) objects: BTreeMap<String, (i64, i64)>,
}

impl Versioned for Manifest {
    const NAME: &'static str = "the manifest of the backup";
    const VERSION: u32 = 1;
}

/// Orders each table's counts from before and after the dump into a range. oned writes during the dump, so
/// the dump may have any number of objects in that range.
pub(super) fn ranges(before: &Objects, after: &Objects) -> BTreeMap<String, (i64, i64)> {
    let range = |(pool, before): (&String, &i64)| {
        let after = after.get(pool).unwrap_or(before);
        (pool.clone(), (*before.min(after), *before.max(after)))
    };
    before.iter().map(range).collect()
}

impl Manifest {
    /// Describes each table of the restored database whose number of objects is outside the expected range.
    pub(super) fn differences(&self, found: &Objects) -> Vec<String> {
        let pools = self.objects.iter();
        pools
            .filter_map(|(pool, (least, most))| {
                let number = found.get(pool).copied().unwrap_or(0);
                let name = pool.trim_end_matches("_pool");
                let expected = if least == most {
                    least.to_string()
                } else {
                    format!("{least} to {most}")
                };
                (number < *least || number > *most).then(|| format!("{name}: {number} instead of {expected}"))
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repository::restic::Snapshot;

    fn objects(numbers: &[(&str, i64)]) -> Objects {
        numbers
            .iter()
            .map(|(pool, number)| ((*pool).to_owned(), *number))
            .collect()
    }

    #[test]
    fn reads_the_backup_of_6114b33() {
        reads_the_backup(
            include_bytes!("../../onepod/tests/data/stored/6114b33/backup/manifest.json"),
            include_str!("../../onepod/tests/data/stored/6114b33/backup/snapshots.json"),
        );
    }

    #[test]
    fn reads_the_backup_of_eb2bac68() {
        reads_the_backup(
            include_bytes!("../../onepod/tests/data/stored/eb2bac68/backup/manifest.json"),
            include_str!("../../onepod/tests/data/stored/eb2bac68/backup/snapshots.json"),
        );
    }

    #[test]
    fn reads_the_backup_of_2931480f() {
        reads_the_backup(
            include_bytes!("../../onepod/tests/data/stored/2931480f/backup/manifest.json"),
            include_str!("../../onepod/tests/data/stored/2931480f/backup/snapshots.json"),
        );
    }

    #[test]
    fn reads_the_backup_of_4469da95() {
        reads_the_backup(
            include_bytes!("../../onepod/tests/data/stored/4469da95/backup/manifest.json"),
            include_str!("../../onepod/tests/data/stored/4469da95/backup/snapshots.json"),
        );
    }

    #[test]
    fn reads_the_backup_of_ec7167d7() {
        reads_the_backup(
            include_bytes!("../../onepod/tests/data/stored/ec7167d7/backup/manifest.json"),
            include_str!("../../onepod/tests/data/stored/ec7167d7/backup/snapshots.json"),
        );
    }

    fn reads_the_backup(manifest: &[u8], snapshots: &str) {
        let manifest: Manifest = onepod_os::files::versioned::parse(manifest).unwrap();
        let snapshots: Vec<Snapshot> = serde_json::from_str(snapshots).unwrap();
        let entry = snapshots.iter().find_map(Snapshot::entry).unwrap();
        assert_eq!(manifest.objects["user_pool"], (2, 2));
        assert!(entry.is_manual);
        assert!(manifest.dump.starts_with(&entry.dump));
        assert_eq!(entry.name.as_deref(), Some("opennebula/opennebula"));
        assert_eq!((entry.cloud, entry.release), (manifest.cloud, manifest.release));
    }

    #[test]
    fn names_pools_with_missing_or_additional_objects() {
        let manifest = Manifest {
            release: "7.4.0".to_owned(),
            schema: "7.4.0".to_owned(),
            backend: "mysql".to_owned(),
            cloud: "3192be2d".to_owned(),
            dump: "ec982ed8".to_owned(),
            started: Timestamp::UNIX_EPOCH,
            objects: ranges(
                &objects(&[("vm_pool", 7), ("host_pool", 2), ("user_pool", 3)]),
                &objects(&[("vm_pool", 5), ("host_pool", 2), ("user_pool", 3)]),
            ),
        };
        let found = objects(&[("vm_pool", 6), ("host_pool", 2), ("user_pool", 3)]);
        assert_eq!(manifest.differences(&found), Vec::<String>::new());
        assert_eq!(
            manifest.differences(&objects(&[("vm_pool", 4), ("host_pool", 3)])),
            [
                "host: 3 instead of 2",
                "user: 0 instead of 3",
                "vm: 4 instead of 5 to 7"
            ]
        );
    }
}
