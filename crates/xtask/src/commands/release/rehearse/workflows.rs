//! Runs the release workflows through the life of a repository: first push, nights, a vulnerability, a new release of the vendor, a fork.
//! Each scene continues the one before.

mod expectations;

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::actions::Machine;
use super::github::GitHub;
use super::{BOTH, dependencies, newer_than, with_architectures};
use crate::commands::release::ignores::FILE as IGNORES;
use crate::files;
use crate::progress::Progress;
use crate::registry::{Image, LocalRegistry};
use crate::release::chart::checkout::follow;
use crate::release::chart::{self, RELEASED_IMAGE};
use crate::release::destination::UPSTREAM;
use crate::release::detect::detect;
use crate::release::gate::database;
use crate::release::local_vendor::LocalVendor;
use crate::repo::Repo;
use crate::sh::cmd;
use crate::versions::{Architecture, Version, Versions, packages_of};
use expectations::succeed;

const BUMP: &str = "bump/opennebula";
const CHART_IMAGE: &str = "chart/image";

type Scene<'a> = fn(&mut Stage<'a>) -> Result<()>;

struct Stage<'a> {
    repo: &'a Repo,
    dir: &'a Path,
    /// The real image, as NAME@DIGEST.
    image: &'a str,
    vendor: LocalVendor,
    github: GitHub,
}

pub(super) fn rehearse<'a>(
    repo: &'a Repo,
    dir: &'a Path,
    registry: &LocalRegistry,
    image: &'a str,
    progress: &mut Progress,
) -> Result<()> {
    let mut stage = progress.step("a repository and a vendor", || {
        Stage::prepare(repo, dir, registry, image)
    })?;
    let scenes: [(&str, Scene<'a>); 9] = [
        ("the first push publishes images and the chart", Stage::first_push),
        ("an unchanged night publishes nothing", Stage::unchanged_night),
        (
            "a night with a new package publishes, if the contract and the scenarios pass",
            Stage::changed_night,
        ),
        (
            "a HIGH finding publishes nothing until it is accepted",
            Stage::vulnerability,
        ),
        (
            "a new release with arm64 gives a pull request",
            Stage::new_release,
        ),
        ("the pull request passes make test", Stage::check_bump),
        (
            "merging it publishes both architectures, and then the chart",
            Stage::merge_bump,
        ),
        (
            "an unchanged night with two architectures publishes nothing",
            Stage::unchanged_night,
        ),
        ("a fork publishes where its variables say", Stage::fork),
    ];
    let mut passed = true;
    for (name, scene) in scenes {
        if passed {
            passed = progress.check(name, || scene(&mut stage));
        } else {
            progress.not_tried(name, "an earlier scene failed");
        }
    }
    Ok(())
}

impl<'a> Stage<'a> {
    fn prepare(repo: &'a Repo, dir: &'a Path, registry: &LocalRegistry, image: &'a str) -> Result<Self> {
        let vendor = LocalVendor::new()?;
        let machine = Machine::new(repo, &dir.join("upstream"), &vendor.options, image);
        dependencies::reuse(&repo.root, &repo.target(), &machine.target())?;
        database::write(&machine.trivy_cache(), "not-installed")?;
        let github = GitHub::create(repo, UPSTREAM, (registry, "upstream"), "DOCKERHUB", machine)?;
        github.copy_from(&repo.root)?;
        // Whatever this checkout has seen: nothing is published, and the vendor has only amd64.
        let versions = with_architectures(&Versions::read(&repo.versions())?, Architecture::Amd64);
        for (_, entry) in versions.lines() {
            publish(&vendor, entry.version, &[Architecture::Amd64])?;
        }
        detect(&vendor.options, &versions)?
            .versions
            .write(&github.origin.join("versions.json"))?;
        follow(&github.origin, &["A rehearsal".to_owned()])?;
        if github.origin.join(RELEASED_IMAGE).exists() {
            fs::remove_file(github.origin.join(RELEASED_IMAGE))?;
        }
        Ok(Self {
            repo,
            dir,
            image,
            vendor,
            github,
        })
    }

    fn first_push(&mut self) -> Result<()> {
        self.expect_build(1, |github| succeed(&github.push()?, &["chart", "image"]))?;
        ensure!(
            self.github.charts.tags()?.is_empty(),
            "the chart was published before it had an image"
        );
        self.publish_chart(Some(Architecture::Amd64))
    }

    fn unchanged_night(&mut self) -> Result<()> {
        self.expect_no_tag(|github| {
            github.schedule("watch")?.expect_failures(&[])?;
            github.schedule("image")?.expect_failures(&[])
        })?;
        let open = self.github.pull_requests()?;
        ensure!(open.is_empty(), "there are pull requests: {open:?}");
        Ok(())
    }

    fn changed_night(&mut self) -> Result<()> {
        let package = "usr/lib/one/node_modules/updated/package.json";
        files::write(
            &self.dir.join(package),
            r#"{"name": "updated", "version": "2.0.0"}"#,
        )?;
        cmd("tar")
            .args(["--create", "--file=update.tar", package])
            .dir(self.dir)
            .read()?;
        self.github.machine.layers.push(self.dir.join("update.tar"));

        let before = self.release_tags()?;
        for (tests, job) in [("contracts", "line/contract"), ("scenarios", "line/e2e")] {
            let failing = self.github.machine.record(&format!("failing-{tests}"));
            files::write(&failing, "all")?;
            self.github.schedule("image")?.expect_failures(&[job])?;
            ensure!(
                self.release_tags()? == before,
                "an image was published after {job} failed"
            );
            files::write(&failing, "")?;
        }

        self.expect_build(2, |github| github.schedule("image")?.expect_failures(&[]))?;
        self.publish_chart(Some(Architecture::Amd64))
    }

    fn vulnerability(&mut self) -> Result<()> {
        database::write(&self.github.machine.trivy_cache(), "bash")?;
        let issues = self.github.machine.record("issues");
        files::write(&issues, "")?;
        let run = self.expect_no_tag(|github| github.schedule("image"))?;
        run.expect_failures(&["line/scan"])?;
        ensure!(
            files::read(&issues)? == "image failed\n",
            "the failure was not reported in an issue"
        );

        let (_, printed) = run
            .report
            .log
            .split_once("\nvulnerabilities:\n")
            .context("the log has no entries")?;
        let entries: String = printed
            .split_inclusive('\n')
            .take_while(|line| line.starts_with(' '))
            .collect();
        let entries = entries.replace("\"\"", "There is no fix, and no service runs it");
        let accepted = self.github.origin.join(IGNORES);
        files::write(&accepted, files::read(&accepted)? + &entries)?;
        self.expect_build(3, |github| succeed(&github.push()?, &["image"]))?;
        self.publish_chart(Some(Architecture::Amd64))
    }

    fn new_release(&mut self) -> Result<()> {
        publish(
            &self.vendor,
            newer_than(self.versions()?.default_release()?)?,
            &BOTH,
        )?;
        self.github.schedule("watch")?.expect_failures(&[])?;
        let open = self.github.pull_requests()?;
        ensure!(open == [BUMP], "the pull requests must be {BUMP}, not {open:?}");
        Ok(())
    }

    fn check_bump(&mut self) -> Result<()> {
        let machine = &self.github.machine;
        machine.check_out(BUMP, &["--tags"])?;
        cmd("make")
            .arg("test")
            .env("CARGO_TARGET_DIR", machine.target())
            .dir(machine.workspace())
            .run(&self.repo.log("rehearsal-tests"))
    }

    fn merge_bump(&mut self) -> Result<()> {
        let newer = newer_than(self.versions()?.default_release()?)?;
        let charts = self.github.charts.tags()?;
        succeed(&self.github.merge(BUMP)?, &["chart", "image"])?;
        ensure!(
            self.github.charts.tags()? == charts,
            "the chart was published before its image"
        );
        let latest = self.expect_published(newer, 1)?;
        ensure!(
            self.release_tags()?.get("latest") == Some(&latest),
            "latest must be {newer}"
        );
        let platforms: Vec<String> = self
            .github
            .images
            .images(&latest)?
            .iter()
            .map(Image::platform)
            .collect();
        ensure!(
            platforms == ["linux/amd64", "linux/arm64"],
            "{newer} has the platforms {platforms:?}"
        );
        let changelog = files::read(&self.github.origin.join(chart::CHANGELOG))?;
        let section = changelog
            .split("\n## ")
            .find(|section| section.contains(&format!("- OpenNebula {newer}.\n")));
        let version = self.chart_version()?;
        ensure!(
            section.is_some_and(|section| section
                .lines()
                .next()
                .is_some_and(|heading| heading.contains(&version))),
            "the changelog's section {version} must name {newer}"
        );
        self.publish_chart(None)
    }

    /// The fork has another owner, another registry and the general names for the credentials.
    fn fork(&mut self) -> Result<()> {
        let registry = LocalRegistry::start(self.repo, &self.dir.join("other-registry"))?;
        let machine = Machine::new(
            self.repo,
            &self.dir.join("fork"),
            &self.vendor.options,
            self.image,
        );
        database::write(&machine.trivy_cache(), "not-installed")?;
        let fork = GitHub::create(
            self.repo,
            "Some-One/cloud",
            (&registry, "fork"),
            "REGISTRY",
            machine,
        )?;
        fork.copy_from(&self.github.origin)?;
        let upstream = std::mem::replace(&mut self.github, fork);
        let before = (upstream.images.digests()?, upstream.charts.digests()?);
        self.expect_build(1, |github| succeed(&github.push()?, &["chart", "image"]))?;
        self.publish_chart(None)?;
        ensure!(
            (upstream.images.digests()?, upstream.charts.digests()?) == before,
            "the fork changed tags of the original"
        );
        Ok(())
    }
}

/// Publishes empty packages of a release, in its own repository and in that of its line.
fn publish(vendor: &LocalVendor, release: Version, architectures: &[Architecture]) -> Result<()> {
    for repository in [release.to_string(), release.line().to_string()] {
        let mut lists = Vec::new();
        for architecture in architectures {
            let version = format!("{release}-1");
            let fields = format!("Architecture: {architecture}");
            let packages = packages_of(release.line()).into_iter();
            let list = packages.map(|(name, _)| vendor.package(&repository, [name, &version], &fields, &[]));
            lists.push((architecture.to_string(), list.collect::<Result<String>>()?));
        }
        let lists: Vec<(&str, &str)> = lists
            .iter()
            .map(|(name, list)| (name.as_str(), list.as_str()))
            .collect();
        vendor.publish(&repository, &lists)?;
    }
    Ok(())
}
