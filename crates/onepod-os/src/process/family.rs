//! What `/proc` says about the threads and the children of a service.

use std::fs;
use std::path::Path;

use super::stat::Stat;

/// Whether a thread of the process is in uninterruptible sleep (state D in `proc_pid_stat(5)`), as on NFS during a failover.
#[must_use]
pub fn waits_for_storage(pid: u32) -> bool {
    Stat::list(Path::new(&format!("/proc/{pid}/task"))).any(|(.., stat)| stat.state == 'D')
}

/// The arguments of each process that the process `pid` has started and that still runs. `None` if the process `pid` has ended.
#[must_use]
pub fn children(pid: u32) -> Option<Vec<Vec<String>>> {
    Stat::read(Path::new(&format!("/proc/{pid}"))).filter(|stat| stat.state != 'Z')?;
    let children = Stat::list(Path::new("/proc"))
        .filter(|(.., stat)| u32::try_from(stat.parent) == Ok(pid) && stat.state != 'Z');
    let arguments = children.map(|(_, directory, _)| {
        let line = fs::read(directory.join("cmdline")).unwrap_or_default();
        let line = String::from_utf8_lossy(&line);
        line.split_terminator('\0').map(str::to_owned).collect()
    });
    Some(arguments.collect())
}
