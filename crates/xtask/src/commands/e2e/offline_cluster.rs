//! The offline cluster of the scenarios, from its start to the check that it leaves nothing on the machine.

use anyhow::bail;

use super::scenarios::{self, Selection, Target};
use crate::devcluster::conformance;
use crate::devcluster::leftovers::Traces;
use crate::devcluster::offline::{self, Cluster};
use crate::images::{Images, Origin};
use crate::lock::Lock;
use crate::progress::Progress;
use crate::repo::Repo;

#[derive(Debug)]
#[must_use = "only `test` removes the cluster"]
pub(crate) struct OfflineCluster<'a> {
    repo: &'a Repo,
    selection: &'a Selection,
    cluster: Cluster,
    /// `None` if it did not start.
    target: Option<Target>,
    before: Option<Traces>,
    _lock: Option<Lock>,
}

impl<'a> OfflineCluster<'a> {
    /// Starts it, loads the images, and checks its features.
    pub(crate) fn start(
        repo: &'a Repo,
        images: &Images,
        selection: &'a Selection,
        progress: &mut Progress,
    ) -> Self {
        let cluster = Cluster::of_scenarios(repo);
        let (mut hypervisors, mut old_hypervisors) = (None, None);
        progress.check("test hosts", || {
            hypervisors = Some(images.hypervisors(repo)?);
            old_hypervisors = images.old_hypervisors(repo)?;
            Ok(())
        });
        let mut before = None;
        let mut lock = None;
        let mut has_older_image = false;
        let is_up = progress.check("cluster", || {
            lock = Some(Lock::take(repo, "scenarios")?);
            cluster.purge()?; // left by an interrupted run
            before = Some(Traces::read(&cluster));
            cluster.up_with(images)?;
            // Only long scenarios use it, and with real packages it takes over a minute to load.
            if selection.includes_long(repo)
                && let Some(older) = images.older()?
            {
                cluster.load_image(images, &older)?;
                has_older_image = true;
            }
            Ok(())
        });
        if is_up {
            progress.test("features of the cluster", || conformance::check(repo, &cluster));
        }
        let target = is_up.then(|| Target {
            kubeconfig: cluster.kubeconfig(),
            programs: offline::programs(repo).ok(),
            missing_features: Some(""),
            hypervisors,
            old_hypervisors,
            workers: Some(cluster.state.clone()),
            has_guest: images.origin != Origin::Simulated,
            has_older_image,
        });
        Self {
            repo,
            selection,
            cluster,
            target,
            before,
            _lock: lock,
        }
    }

    /// Runs the scenarios, and removes the cluster.
    pub(crate) fn test(self, progress: &mut Progress) {
        match &self.target {
            Some(target) => scenarios::run(self.repo, target, self.selection, progress),
            None => progress.not_tried("scenarios", "the cluster did not start"),
        }
        progress.check("nothing left of the cluster", || {
            self.cluster.purge()?;
            let Some(before) = &self.before else {
                bail!("the step \"cluster\" did not start")
            };
            before.expect_no_more(&self.cluster)
        });
    }
}
