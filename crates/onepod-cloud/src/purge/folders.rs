//! Removes the files of purged virtual machines, which `onedb` leaves: the folder `vms/ID` with the context, and the log.

use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::{fs, io};

use jiff::Timestamp;
use onepod_os::files::{self, FileError, failed};
use onepod_os::paths::Paths;

/// The ids of the virtual machines in the database, around one purge.
pub(super) struct Purge {
    pub(super) before: BTreeSet<u32>,
    pub(super) after: BTreeSet<u32>,
    /// The highest id that the database has given out.
    pub(super) last_id: Option<u32>,
    pub(super) cutoff: Timestamp,
}

impl Purge {
    /// Returns the number of removed folders. After a failure it goes on with the others, and returns the first error.
    pub(super) fn remove_folders(&self, paths: &Paths) -> Result<usize, FileError> {
        let mut count = 0;
        let mut outcome = Ok(());
        for name in files::names(&paths.vms())? {
            let folder = paths.vms().join(&name);
            let id = name.parse().ok().filter(|id: &u32| id.to_string() == name);
            if id.is_some_and(|id| self.covers(id, &folder)) && folder.is_dir() {
                outcome = outcome
                    .and(fs::remove_dir_all(&folder).map_err(failed("remove", &folder)))
                    .and(files::remove(&paths.log().join(format!("{name}.log"))));
                count += 1;
            }
        }
        outcome.map(|()| count)
    }

    /// A folder without a machine may also be left from an earlier purge, or its machine may be newer than a restored database and
    /// still run. So such a folder goes only if this database has given out its id, and if it is as old as a purged machine.
    fn covers(&self, id: u32, folder: &Path) -> bool {
        let is_old = || last_change(folder).is_ok_and(|time| time < self.cutoff.as_second());
        let was_given_out = self.last_id.is_some_and(|last| id <= last);
        !self.after.contains(&id) && (self.before.contains(&id) || (was_given_out && is_old()))
    }
}

/// Of the folder or a file in it, in seconds since 1970.
fn last_change(folder: &Path) -> io::Result<i64> {
    fs::read_dir(folder)?.try_fold(folder.metadata()?.mtime(), |last, entry| {
        Ok(last.max(entry?.metadata()?.mtime()))
    })
}

#[test]
fn only_folders_of_purged_machines_go() {
    let root = tempfile::tempdir().unwrap();
    let paths = Paths::new(root.path());
    for name in ["01", "1", "2", "3", "4", "provisions"] {
        fs::create_dir_all(paths.vms().join(name)).unwrap();
        fs::write(paths.vms().join(name).join("context.sh"), "").unwrap();
    }
    for (cutoff, remaining) in [
        (Timestamp::UNIX_EPOCH, "01 2 3 4 provisions"),
        (Timestamp::MAX, "01 2 4 provisions"),
    ] {
        let purge = Purge {
            before: [1, 2].into(),
            after: [2].into(),
            last_id: Some(3),
            cutoff,
        };
        assert_eq!(purge.remove_folders(&paths).unwrap(), 1);
        let mut names = files::names(&paths.vms()).unwrap();
        names.sort();
        assert_eq!(names.join(" "), remaining);
    }
}
