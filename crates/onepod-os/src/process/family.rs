//! What `/proc` says about the threads and the children of a service.

use std::fs;
use std::path::{Path, PathBuf};

use super::stat::Stat;

/// Whether a thread of the process is in uninterruptible sleep (state D in `proc_pid_stat(5)`), as on NFS during a failover.
#[must_use]
pub fn waits_for_storage(pid: u32) -> bool {
    entries(Path::new(&format!("/proc/{pid}/task"))).any(|(_, stat)| stat.state == 'D')
}

/// The arguments of each process that the process `pid` has started and that still runs. `None` if the process `pid` has ended.
#[must_use]
pub fn children(pid: u32) -> Option<Vec<Vec<String>>> {
    Stat::read(Path::new(&format!("/proc/{pid}"))).filter(|stat| stat.state != 'Z')?;
    let is_child = |(_, stat): &(PathBuf, Stat)| u32::try_from(stat.parent) == Ok(pid) && stat.state != 'Z';
    let arguments = |(directory, _): (PathBuf, Stat)| {
        let line = fs::read(directory.join("cmdline")).unwrap_or_default();
        let line = String::from_utf8_lossy(&line);
        line.split_terminator('\0').map(str::to_owned).collect()
    };
    Some(
        entries(Path::new("/proc"))
            .filter(is_child)
            .map(arguments)
            .collect(),
    )
}

fn entries(directory: &Path) -> impl Iterator<Item = (PathBuf, Stat)> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries.filter_map(|entry| Some((entry.path(), Stat::read(&entry.path())?)))
}
