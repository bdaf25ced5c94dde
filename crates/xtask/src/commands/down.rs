//! `down`: stops the clusters of this checkout and removes its state, but not the cache.

use std::process::ExitCode;

use anyhow::Result;

use crate::devcluster::kind::{Content, Kind};
use crate::devcluster::offline::Cluster;
use crate::files;
use crate::lock::Lock;
use crate::progress::{self, Progress};
use crate::repo::Repo;

pub(crate) fn run(repo: &Repo) -> Result<ExitCode> {
    let _lock = Lock::take(repo, "cluster")?;
    let mut progress = Progress::start();
    let mut kinds = vec![Kind::new(repo), Kind::of_scenarios(repo, None, Content::Built)];
    kinds.retain(Kind::has_state);
    kinds.iter().try_for_each(Kind::require_engine)?;
    for cluster in [Cluster::of_up(repo), Cluster::of_scenarios(repo)] {
        if cluster.state.exists() {
            progress.step("cluster", || cluster.purge())?;
        }
    }
    for kind in kinds {
        progress.step("cluster (kind)", || kind.delete())?;
    }
    files::remove_folder(&repo.state)?;
    progress::say(&format!(
        "Removed everything except the packages that apt installed and {}, which makes the next start fast.",
        repo.cache.display()
    ));
    Ok(ExitCode::SUCCESS)
}
