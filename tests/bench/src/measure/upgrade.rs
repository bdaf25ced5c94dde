//! Upgrades that restart nothing, beside the same with the chart of an earlier release. They are a verb of their own, because their
//! cluster would disturb the other measurements.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use support::process::run;
use support::wait::until_every;

use crate::page;
use crate::table::{Line, Table, print};

const CHART: &str = "charts/opennebula";
const RELEASE: &str = "opennebula";
const RUNS: usize = 5;

struct Case {
    section: &'static str,
    title: &'static str,
    method: &'static str,
    goal: &'static str,
    /// The commit of the peer.
    earlier: &'static str,
    /// Gets the number of the run.
    work: fn(&Release<'_>, usize) -> Result<()>,
}

const CASES: [Case; 2] = [
    Case {
        section: "upgrade",
        title: "An upgrade that changes nothing",
        method: "`helm upgrade --wait`",
        goal: "≤ 0.5 ×",
        earlier: "6114b33",
        work: |release, _| run(&mut release.upgrade()).map(drop),
    },
    Case {
        section: "declared-change",
        title: "An upgrade that declares one more group",
        method: "Until `helm upgrade --wait` has ended and the front-end has created the group,",
        goal: "≤ 0.33 ×",
        earlier: "eb2bac68",
        work: add_group,
    },
];

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The cluster
    #[arg(long)]
    kubeconfig: PathBuf,
    /// The program Helm
    #[arg(long)]
    helm: PathBuf,
    /// The tag of the front-end's image in the cluster
    #[arg(long)]
    image_tag: String,
    /// The words that run kubectl for this cluster
    #[arg(long, default_value = "kubectl", value_delimiter = ' ')]
    kubectl: Vec<String>,
    /// Only the measurements of these sections, separated by commas
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// Also replaces the sections in this file
    #[arg(long)]
    report: Option<PathBuf>,
}

/// A release in a namespace of its own, which is uninstalled with its volumes when it is dropped.
struct Release<'a> {
    args: &'a Args,
    chart: PathBuf,
    namespace: String,
}

impl Release<'_> {
    fn helm(&self, verb: &str) -> Command {
        let mut helm = Command::new(&self.args.helm);
        helm.env("KUBECONFIG", &self.args.kubeconfig).args([
            verb,
            RELEASE,
            "--namespace",
            &self.namespace,
            "--wait",
            "--timeout=10m",
        ]);
        helm
    }

    fn upgrade(&self) -> Command {
        let mut helm = self.helm("upgrade");
        helm.arg(&self.chart)
            .args(["--install", "--create-namespace", "--values=examples/demo.yaml"])
            .arg("--set=image.pullPolicy=Never")
            .arg(format!("--set-string=image.tag={}", self.args.image_tag));
        for chart in ["", "mariadb."] {
            // The image was built for this machine, whatever the published one has.
            helm.arg(format!(r"--set={chart}nodeSelector.kubernetes\.io/arch=null"))
                .arg(format!("--set={chart}persistence.retain=false"));
        }
        helm
    }
}

impl Drop for Release<'_> {
    fn drop(&mut self) {
        if let Err(error) = run(&mut self.helm("uninstall")) {
            print(&format!("bench: namespace {}: {error:#}", self.namespace));
        }
    }
}

fn add_group(release: &Release<'_>, number: usize) -> Result<()> {
    let groups = (0..=number).map(|group| format!("--set=cloud.groups.added-{group}.vdcs={{default}}"));
    run(release.upgrade().args(groups))?;
    until_every(
        Duration::from_millis(500),
        "the group",
        Duration::from_mins(5),
        || {
            let log = run(Command::new("env")
                .args(&release.args.kubectl)
                .env("KUBECONFIG", &release.args.kubeconfig)
                .args([
                    "logs",
                    "opennebula-0",
                    "--since=1m",
                    "--namespace",
                    &release.namespace,
                ]))?;
            ensure!(
                log.contains(&format!("cloud.groups.added-{number}: created")),
                "it is not in the log"
            );
            Ok(())
        },
    )
}

/// Runs in the root of the checkout.
pub(crate) fn compare(args: &Args) -> Result<()> {
    let is_chosen = |case: &&Case| args.only.is_empty() || args.only.iter().any(|only| only == case.section);
    CASES
        .iter()
        .filter(is_chosen)
        .try_for_each(|case| measure(case, args))
}

fn measure(case: &Case, args: &Args) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let charts = [
        (
            earlier_chart(case.earlier, folder.path())?,
            format!("bench-{}-earlier", case.section),
        ),
        (CHART.into(), format!("bench-{}", case.section)),
    ];
    let releases = charts.map(|(chart, namespace)| Release {
        args,
        chart,
        namespace,
    });
    for release in &releases {
        run(&mut release.upgrade())?;
    }
    let mut samples = [Vec::new(), Vec::new()];
    for number in 0..RUNS {
        for (release, sample) in releases.iter().zip(&mut samples) {
            let start = Instant::now();
            (case.work)(release, number)?;
            sample.push(start.elapsed().as_secs_f64());
            print(&format!("  {} {:.1?}", release.namespace, start.elapsed()));
        }
    }
    let [earlier, current] = &samples;
    let table = Table {
        title: case.title.to_owned(),
        method: format!(
            "{} with `examples/demo.yaml`, for two releases with the same image on one node; median of {RUNS} runs in turn.",
            case.method
        ),
        unit: "s",
        goal: Some(case.goal.to_owned()),
        lines: vec![
            Line::of_sample(&format!("the chart of {}", case.earlier), Some(earlier)),
            Line::of_sample("this chart", Some(current)),
        ],
    };
    print(&format!("\n{table}"));
    if let Some(file) = &args.report {
        page::write_section(file, case.section, &[table])?;
    }
    Ok(())
}

fn earlier_chart(commit: &str, folder: &Path) -> Result<PathBuf> {
    let archive = folder.join("chart.tar");
    run(Command::new("git")
        .args(["archive", "--output"])
        .arg(&archive)
        .args([commit, CHART]))
    .with_context(|| format!("the checkout needs the commit {commit}: run `git fetch --unshallow`"))?;
    run(Command::new("tar").arg("-xf").arg(&archive).current_dir(folder))?;
    Ok(folder.join(CHART))
}
