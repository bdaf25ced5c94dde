//! Finds out whether a service and its descendants only wait. This module sends no signals.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};

use rustix::process::Pid;

use super::stat::Stat;

/// Whether every thread of `service` and of its descendants sleeps, and each descendant is a program in the directory `helpers`.
/// Any other one is work that a helper waits for.
pub async fn is_idle(service: Pid, helpers: PathBuf) -> bool {
    let service = service.as_raw_nonzero().get();
    let scan = move || is_idle_in(Path::new("/proc"), service, &helpers);
    tokio::task::spawn_blocking(scan).await.unwrap_or(false)
}

fn is_idle_in(proc: &Path, service: i32, helpers: &Path) -> bool {
    let mut children: HashMap<i32, Vec<i32>> = HashMap::new();
    for (pid, _, stat) in Stat::list(proc) {
        if stat.state != 'Z' {
            children.entry(stat.parent).or_default().push(pid);
        }
    }
    let mut pending = vec![service];
    while let Some(pid) = pending.pop() {
        let directory = proc.join(pid.to_string());
        let sleeps = Stat::list(&directory.join("task")).all(|(.., thread)| thread.state == 'S');
        if !sleeps || (pid != service && !is_helper(&directory, helpers)) {
            return false;
        }
        pending.extend(children.remove(&pid).unwrap_or_default());
    }
    true
}

/// A script is the first argument of its interpreter.
fn is_helper(process: &Path, helpers: &Path) -> bool {
    let command = fs::read_to_string(process.join("cmdline")).unwrap_or_default();
    let mut programs = command.split('\0').take(2);
    programs.any(|program| Path::new(program).starts_with(helpers))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Id, parent, states of the threads, command.
    fn is_idle(processes: &[(i32, i32, &str, &str)]) -> bool {
        let proc = tempfile::tempdir().unwrap();
        for (pid, parent, states, command) in processes {
            let directory = proc.path().join(pid.to_string());
            let stat = |state| format!("{pid} (a b) {state} {parent} 7 7 0");
            for (thread, state) in states.chars().enumerate() {
                fs::create_dir_all(directory.join(format!("task/{thread}"))).unwrap();
                fs::write(directory.join(format!("task/{thread}/stat")), stat(state)).unwrap();
            }
            fs::write(directory.join("stat"), stat(states.chars().next().unwrap())).unwrap();
            fs::write(directory.join("cmdline"), command.replace(' ', "\0")).unwrap();
        }
        is_idle_in(proc.path(), 7, Path::new("/mads"))
    }

    #[test]
    fn work_anywhere_below_the_service_counts() {
        let waiting = [
            (7, 1, "SS", "oned -f"),
            (8, 7, "S", "/mads/onemonitord -c monitord.conf"),
            (9, 8, "SS", "ruby /mads/one_im_exec.rb kvm"),
            (10, 7, "Z", ""),
            (11, 1, "R", "ssh: shared connection"),
        ];
        assert!(is_idle(&waiting));
        for work in [
            (12, 9, "S", "ssh host /mads/script"),
            (12, 7, "S", "/opt/own-driver"),
            (12, 7, "SR", "ruby /mads/one_tm.rb"),
            (7, 1, "SD", "oned -f"),
            (7, 1, "TT", "oned -f"),
        ] {
            assert!(!is_idle(&[&waiting[..], &[work]].concat()), "{work:?}");
        }
    }
}
