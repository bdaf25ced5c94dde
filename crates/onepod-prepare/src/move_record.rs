//! How far a move of an old cloud has come, as far as the cluster knows it.
//!
//! The record lies beside the datastores, because it says whose their files are: until a front-end starts, they are copies that the
//! old machine's files may replace. So a start is refused while the cloud is at the old machine, and otherwise notes itself first.

use std::collections::BTreeSet;
use std::path::PathBuf;

use jiff::Timestamp;
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::files;
use onepod_os::paths::Paths;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Stage {
    /// The old machine has the cloud, although it may be stopped.
    #[default]
    Preparing,
    /// The cluster has all that the stopped old machine has.
    Imported,
    /// A front-end has begun to start, so the cluster may have newer disks.
    Started,
    /// A trial guest has run.
    Tried,
    /// Tenants may have come in.
    Finished,
    /// No guest and no image has changed, and the old front-end is getting its hosts back.
    Returning,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Record {
    /// The old machine keeps it while this move has stopped it.
    pub id: String,
    /// The namespace and the release. A copy of the volume has the same id, and must not start the old front-end.
    pub installation: Option<String>,
    pub stage: Stage,
    /// The identity of the old machine.
    pub old_machine: String,
    /// Where the pod reaches it.
    pub address: String,
    /// The time of the old oned's last start before the import, by that machine's clock.
    pub old_start: String,
    pub stopped_at: Option<Timestamp>,
    /// They were empty when the move took them, so all their files are its copies.
    pub folders: BTreeSet<PathBuf>,
    /// The last `--template`, which a later run need not repeat.
    pub trial_template: Option<String>,
    /// The options `--copy` and `--repair-text` at the last check.
    pub extra_folders: Vec<PathBuf>,
    pub repairs_text: bool,
    /// The other servers of a Raft cluster, as the operator's ssh reaches them.
    pub servers: Vec<String>,
    /// The ids of the hosts at the import, without those that were offline.
    pub enabled_hosts: Vec<i32>,
    pub disabled_hosts: Vec<i32>,
    /// What the check has left for after the move.
    pub later: Vec<String>,
}

impl Record {
    pub fn load(paths: &Paths) -> Result<Option<Self>, BoxError> {
        let path = paths.move_record();
        let parse = |text: Vec<u8>| {
            serde_json::from_slice(&text).explain(|error| format!("{} is damaged: {error}", path.display()))
        };
        files::read(&path)?.map(parse).transpose()
    }

    /// Whether the old machine could still get its cloud back.
    pub fn has_way_back(&self) -> bool {
        self.stage != Stage::Finished
    }

    pub fn save(&self, paths: &Paths) -> Result<(), BoxError> {
        files::directory(&paths.backups(), 0o700)?;
        Ok(files::write(
            &paths.move_record(),
            &serde_json::to_vec_pretty(self)?,
            0o600,
        )?)
    }
}

/// The caller holds the volume or the lease, and has not changed the database yet.
pub(crate) fn admit_start(paths: &Paths) -> Result<(), BoxError> {
    let Some(mut record) = Record::load(paths)? else {
        return Ok(());
    };
    match record.stage {
        Stage::Preparing | Stage::Returning => fail(format!(
            "the cloud is at the old machine {}, and two front-ends must not manage its hosts. Set the Helm value move.phase to \
             import, and go on with the move. To give the move up, uninstall the release and delete its volumes",
            record.address
        )),
        Stage::Imported => {
            record.stage = Stage::Started;
            record.save(paths)
        }
        Stage::Started | Stage::Tried | Stage::Finished => Ok(()),
    }
}

/// An import by hand takes the place of an unfinished move, which from then on neither copies nor refuses a start.
pub(crate) fn forget(paths: &Paths) -> Result<(), BoxError> {
    Ok(files::remove(&paths.move_record())?)
}

#[test]
fn a_start_continues_the_move_of_ec7167d7_and_keeps_its_fields() {
    use serde_json::Value;

    let stored = include_str!("../../onepod/tests/data/stored/ec7167d7/move/move.json");
    let root = tempfile::tempdir().unwrap();
    let paths = Paths::new(root.path());
    std::fs::create_dir_all(paths.backups()).unwrap();
    std::fs::write(paths.move_record(), stored).unwrap();
    admit_start(&paths).unwrap();
    let written: Value = serde_json::from_slice(&std::fs::read(paths.move_record()).unwrap()).unwrap();
    let expected: Value = serde_json::from_str(&stored.replace("imported", "started")).unwrap();
    for (field, value) in expected.as_object().unwrap() {
        assert_eq!(written[field], *value, "{field}");
    }
}
