//! Runs the scenarios on a cluster that has the images. Only its kubeconfig is known here, so that all clusters get the same code.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::PathBuf;
use std::thread;

use anyhow::{Context as _, Result, anyhow, ensure};

use super::published_chart;
use crate::images::OLDER_TAG;
use crate::nextest::{Missing, Suite};
use crate::progress::{Counts, Progress};
use crate::registry::LocalRegistry;
use crate::repo::{Profile, Repo};
use crate::sh::which;
use crate::tools::{HELM, HELM3};
use crate::versions::Versions;

const LAST_RELEASE: &str = "test(=upgrade::last_release)";
/// The scenarios that `make test-system` has no time for.
const LONG: &str = "test(/^(dead_ends|failed_upgrade|full_volumes|moved|nodes)::/) | test(/::series_of_/) \
    | test(/::(canary_and_earlier_release|canary_with_migration|clone_and_reinstallation|documented_values|earlier_release|external_database|long_uploads|rollback_on_failure|valid_upgrades|ways_in)$/)";

#[derive(Debug, Default)]
pub(super) struct Target {
    pub(super) kubeconfig: PathBuf,
    /// A folder with kubectl, for machines that have none in `PATH`.
    pub(super) programs: Option<PathBuf>,
    /// What the cluster does not have, see `tests/e2e/tests/it/needs.rs`; everything else must work. By default the cluster is asked.
    pub(super) missing_features: Option<&'static str>,
    /// The folder of the test hosts, which attach only to the offline cluster.
    pub(super) hypervisors: Option<PathBuf>,
    /// The same for hosts that begin with an older release.
    pub(super) old_hypervisors: Option<PathBuf>,
    /// The state folder of the offline cluster, to which a scenario can add nodes.
    pub(super) workers: Option<PathBuf>,
    /// Whether the test hosts have real packages, and a guest to boot.
    pub(super) has_guest: bool,
    /// Whether the nodes have the image that mocks an older release.
    pub(super) has_older_image: bool,
}

/// Which scenarios run.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct Selection {
    /// The last published chart, which one scenario upgrades to this one
    #[arg(long, value_name = "CHART")]
    pub(super) from: Option<String>,
    /// Part of the name of a scenario, or options of the test program such as `--list`
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    pub(super) args: Vec<OsString>,
    /// A filterset of nextest.
    #[arg(skip)]
    only: Option<&'static str>,
}

impl Selection {
    pub(crate) fn only(filterset: &'static str) -> Self {
        Self {
            only: Some(filterset),
            ..Self::default()
        }
    }

    pub(super) fn includes_long(&self, repo: &Repo) -> bool {
        repo.profile == Profile::Published || !self.args.is_empty()
    }
}

pub(super) fn run(repo: &Repo, target: &Target, selection: &Selection, progress: &mut Progress) {
    let checks_published_chart = selection.args.is_empty() && selection.only.is_none();
    if let Err(error) = progress.step("tools of the scenarios", || {
        // Beside the scenarios, the compiler would use up their timeouts.
        if checks_published_chart {
            LocalRegistry::compile(repo)?;
        }
        HELM.install(repo).and_then(|_| HELM3.install(repo))
    }) {
        progress.test("scenarios", || Err(error));
        return;
    }
    thread::scope(|scope| {
        let check = || published_chart::check(repo, &target.kubeconfig);
        let published = checks_published_chart.then(|| scope.spawn(check));
        let others = selection.from.as_ref().map(|_| format!("not {LAST_RELEASE}"));
        progress.test("scenarios", || {
            test(
                repo,
                target,
                selection,
                "scenarios",
                selection.only.or(others.as_deref()),
            )
        });
        if let Some(published) = published {
            progress.check("the chart from a registry, beside them", || {
                published.join().map_err(|_| anyhow!("its thread panicked"))?
            });
        }
    });
    // It comes last, because its image takes the place of this one's on the nodes.
    if selection.from.is_some() {
        progress.test("upgrade from the last release", || {
            let selection = Selection {
                from: selection.from.clone(),
                ..Selection::default()
            };
            test(
                repo,
                target,
                &selection,
                "scenarios-last-release",
                Some(LAST_RELEASE),
            )
        });
    }
}

fn test(
    repo: &Repo,
    target: &Target,
    selection: &Selection,
    log: &str,
    only: Option<&str>,
) -> Result<Counts> {
    ensure!(
        target.programs.is_some() || which("kubectl").is_some(),
        "the scenarios need kubectl in PATH: see https://kubernetes.io/docs/tasks/tools"
    );
    let path = env::var_os("PATH").unwrap_or_default();
    let path = env::join_paths(env::split_paths(&path).chain(target.programs.clone())).context("PATH")?;
    let helm = HELM.path(repo);
    let helm3 = HELM3.path(repo);
    let logs = repo.logs();
    let earlier_tag = env::var_os("TEST_EARLIER_TAG");
    let mut environment = vec![
        ("PATH", path.as_os_str()),
        ("TEST_CLUSTER", target.kubeconfig.as_os_str()),
        ("TEST_HELM", helm.as_os_str()),
        ("TEST_HELM3", helm3.as_os_str()),
        ("TEST_PICTURES", logs.as_os_str()),
        // Helm and kubectl end before a garbage collection would pay off.
        ("GOGC", OsStr::new("800")),
    ];
    environment.extend(
        target
            .missing_features
            .map(|list| ("TEST_CLUSTER_LACKS", OsStr::new(list))),
    );
    environment.extend(pinned_tag(repo)?.map(|tag| ("TEST_LAST_TAG", OsStr::new(tag))));
    let mut missing = Vec::new();
    for need in needs(repo, target, selection, earlier_tag.as_deref()) {
        match need.value {
            Some(value) => environment.push((need.variable, value)),
            None => missing.push(Missing {
                what: need.what.to_owned(),
                tests: need.tests,
            }),
        }
    }
    let suite = Suite {
        profile: "e2e",
        log,
        environment: &environment,
        only,
        missing: &missing,
        args: &selection.args,
        ..Suite::default()
    };
    suite.run(repo)
}

/// Something that only some scenarios need. They are skipped if `value` is `None`.
struct Need<'a> {
    /// The environment variable that passes `value` to the scenarios.
    variable: &'static str,
    value: Option<&'a OsStr>,
    what: &'static str,
    /// A filterset of nextest.
    tests: &'static str,
}

fn needs<'a>(
    repo: &Repo,
    target: &'a Target,
    selection: &'a Selection,
    earlier_tag: Option<&'a OsStr>,
) -> Vec<Need<'a>> {
    vec![
        Need {
            variable: "TEST_HYPERVISORS",
            value: target.hypervisors.as_deref().map(AsRef::as_ref),
            what: "test hosts, which only the offline cluster has",
            tests: "test(/^hypervisors::joining::/) | test(=hypervisors::tutorial::tutorial) | test(/^hypervisors::(ordinary_work|ownership|production|restores|tenants|upgrades)::/)",
        },
        Need {
            variable: "TEST_OLD_HYPERVISORS",
            value: target.old_hypervisors.as_deref().map(AsRef::as_ref),
            what: "real packages of two releases: set ONE_REPOSITORY and ONE_OLD_REPOSITORY",
            tests: "test(/^hypervisors::moves::/)",
        },
        Need {
            variable: "TEST_WORKERS",
            value: target.workers.as_deref().map(AsRef::as_ref),
            what: "worker nodes, which only the offline cluster has",
            tests: "test(/^nodes::/) | test(=canary::series_of_controllers)",
        },
        Need {
            variable: "TEST_REAL_PACKAGES",
            value: target.has_guest.then_some(OsStr::new("1")),
            what: "real packages on test hosts: set ONE_REPOSITORY",
            tests: "test(=hypervisors::tutorial::tutorial) | test(/^hypervisors::(ordinary_work|ownership|production|restores|tenants|upgrades)::/) | test(/^(federation|nodes::api_proxy)::/)",
        },
        Need {
            variable: "TEST_OLDER_TAG",
            value: target.has_older_image.then_some(OsStr::new(OLDER_TAG)),
            what: "an image of an older release, which only the offline cluster has, since the line 7.2",
            tests: "test(/^failed_upgrade::/) | test(=canary::canary_with_migration)",
        },
        Need {
            variable: "TEST_LONG",
            value: selection.includes_long(repo).then_some(OsStr::new("1")),
            what: "time: `make test-all` runs it, and so does its name",
            tests: LONG,
        },
        Need {
            variable: "TEST_EARLIER_TAG",
            value: earlier_tag,
            what: "an earlier chart, and its image on the nodes: set TEST_EARLIER_CHART and TEST_EARLIER_TAG",
            tests: "test(=rollback::earlier_release) | test(=canary::canary_and_earlier_release)",
        },
        Need {
            variable: "TEST_LAST_RELEASE",
            value: selection.from.as_deref().map(OsStr::new),
            what: "a published chart: set --from",
            tests: LAST_RELEASE,
        },
    ]
}

/// The `image.tag` of users who stay on this line. From the published chart's own image, an older line would be a downgrade.
fn pinned_tag(repo: &Repo) -> Result<Option<&str>> {
    let default = Versions::read(&repo.versions())?.default_release()?;
    Ok((repo.release != default.to_string()).then_some(&repo.release))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_older_line_upgrades_from_its_own_published_image() {
        let repo = Repo::find().unwrap();
        assert_eq!(pinned_tag(&repo).unwrap(), None);
        assert_eq!(pinned_tag(&repo.of_release("7.0.0")).unwrap(), Some("7.0.0"));
    }
}
