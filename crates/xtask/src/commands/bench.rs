//! `bench`: compares onepod with plain oned and other peers on this machine, and rewrites docs/maintainers/benchmarks.md.
//!
//! Other load on the machine distorts the numbers, so nothing here fails because of one.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Result, bail, ensure};

use crate::devcluster::DevCluster;
use crate::images;
use crate::lock::Lock;
use crate::machine::apt;
use crate::progress::{self, Progress};
use crate::repo::Repo;
use crate::sh::cmd;

/// The profile of the image: without its optimisation, the numbers would mean nothing.
const PROFILE: &str = "image";

const REPORT: &str = "docs/maintainers/benchmarks.md";

/// The sections that `bench upgrade` writes.
const CLUSTER_SECTIONS: [&str; 2] = ["upgrade", "declared-change"];

/// `with_packages` has the repository of real OpenNebula, if there is one.
pub(crate) fn run(repo: &Repo, with_packages: &Repo, args: &[OsString]) -> Result<ExitCode> {
    let mut progress = Progress::start();
    progress.step("packages of the system", || {
        apt::install_for_system_tests(repo)?;
        apt::install(repo, &[apt::BENCH])
    })?;
    let image = images::unpacked(&repo.optimized(), &mut progress)?;
    let mut real = Vec::<OsString>::new();
    let mut hypervisors = PathBuf::new();
    if with_packages.repository.is_some() {
        hypervisors = progress.step("test hosts", || {
            images::hypervisors(with_packages, &images::named_or_simulated(with_packages))
        })?;
        real = vec![
            "--real-rootfs".into(),
            images::unpacked(&with_packages.optimized(), &mut progress)?
                .rootfs
                .into(),
        ];
    }
    let build = cmd("cargo").args(["build", "--locked", "--profile", PROFILE, "--package", "bench"]);
    progress.step("benchmark program", || repo.run("bench-build", build))?;
    let python = progress.step("Python packages of the peers", || python(repo))?;
    let programs = repo.target().join(PROFILE);
    let status = cmd(programs.join("bench"))
        .arg("run")
        .arg("--onepod")
        .arg(programs.join("onepod"))
        .arg("--rootfs")
        .arg(image.rootfs)
        .args(real)
        .env("TEST_HYPERVISORS", hypervisors)
        .arg("--python")
        .arg(python)
        .arg("--report")
        .arg(repo.root.join(REPORT))
        .args(args)
        .dir(&repo.root)
        .tee(&repo.log("bench"))?;
    if !status.success() {
        bail!("the benchmarks ended with {status}");
    }
    let sections = cluster_sections(args);
    if !sections.is_empty() {
        upgrade(&with_packages.optimized(), &sections)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Those of [`CLUSTER_SECTIONS`] that `--only` names, or all without that option.
fn cluster_sections(args: &[OsString]) -> Vec<&'static str> {
    let line = args.join(" ".as_ref());
    let line = line.to_string_lossy();
    let mut words = line.split([' ', '=']).skip_while(|word| *word != "--only");
    let only = words.nth(1);
    let is_chosen = |section: &&str| only.is_none_or(|only| only.split(',').any(|name| name == *section));
    CLUSTER_SECTIONS.into_iter().filter(is_chosen).collect()
}

/// The measurements that need a cluster. They use that of `make up`, and leave the release there alone.
fn upgrade(repo: &Repo, sections: &[&str]) -> Result<()> {
    let _lock = Lock::take(repo, "cluster")?;
    let cluster = DevCluster::choose(repo)?.start(repo, &mut Progress::start())?;
    let status = cmd(repo.target().join(PROFILE).join("bench"))
        .args(["upgrade", "--report", REPORT, "--image-tag", &cluster.tag])
        .args(["--only", &sections.join(",")])
        .arg("--kubeconfig")
        .arg(&cluster.kubeconfig)
        .args(["--kubectl", &cluster.kubectl.shown()])
        .arg("--helm")
        .arg(&cluster.helm)
        .dir(&repo.root)
        .tee(&repo.log("bench-upgrade"))?;
    progress::say(
        "The cluster of `make up` is running, and would disturb another run. `make down` deletes it.",
    );
    ensure!(status.success(), "the benchmark of upgrades ended with {status}");
    Ok(())
}

/// A Python with the packages of the exporter that onepod's metrics are compared with.
fn python(repo: &Repo) -> Result<PathBuf> {
    let folder = repo.state.join("bench-python");
    let python = folder.join("bin/python");
    let log = repo.log("bench-python");
    if !python.exists() {
        cmd("python3").args(["-m", "venv"]).arg(&folder).run(&log)?;
    }
    cmd(&python)
        .args(["-m", "pip", "install", "--quiet", "--requirement"])
        .arg(repo.root.join("tests/bench/exporter/requirements.txt"))
        .run(&log)?;
    Ok(python)
}

#[test]
fn the_cluster_starts_only_for_its_sections() {
    for (line, sections) in [
        ("--vms 5", &CLUSTER_SECTIONS[..]),
        ("--only sunstone,declared-change", &["declared-change"]),
        ("--only=upgrade --vms 5", &["upgrade"]),
        ("--only declared", &[]),
    ] {
        let args: Vec<_> = line.split(' ').map(OsString::from).collect();
        assert_eq!(cluster_sections(&args), sections, "{line}");
    }
}
