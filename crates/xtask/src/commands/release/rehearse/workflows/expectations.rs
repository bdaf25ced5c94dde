//! What the scenes expect of runs, tags, signatures and the published chart.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, ensure};

use super::{CHART_IMAGE, Stage};
use crate::commands::Command;
use crate::commands::release::rehearse::github::{GitHub, Run};
use crate::files;
use crate::registry::Digest;
use crate::release::chart;
use crate::release::promote::SOURCE_LABEL;
use crate::sh::cmd;
use crate::tools::HELM;
use crate::versions::{Architecture, Version, Versions};

impl Stage<'_> {
    /// Fails unless each line gets a build of this number, the tags of releases move to it, and no other tag changes.
    pub(super) fn expect_build(
        &mut self,
        number: u32,
        act: impl FnOnce(&mut GitHub) -> Result<()>,
    ) -> Result<()> {
        let mut expected = self.release_tags()?;
        act(&mut self.github)?;
        let versions = self.versions()?;
        for (_, entry) in versions.lines() {
            let release = entry.version;
            let digest = self.expect_published(entry.version, number)?;
            let latest = (release == versions.default_release()?).then(|| "latest".to_owned());
            let moved = [format!("{release}-r{number}"), release.to_string()]
                .into_iter()
                .chain(latest);
            expected.extend(moved.map(|tag| (tag, digest.clone())));
        }
        let tags = self.release_tags()?;
        ensure!(
            tags == expected,
            "the tags must be {expected:#?}, and are {tags:#?}"
        );
        Ok(())
    }

    /// Fails unless a build exists, is of this repository, and was tested, signed and attested. Returns its digest.
    pub(super) fn expect_published(&self, release: Version, number: u32) -> Result<Digest> {
        let GitHub {
            name,
            images,
            machine,
            ..
        } = &self.github;
        let tag = format!("{release}-r{number}");
        let digest = images
            .digest(&tag)?
            .with_context(|| format!("{tag} was not published"))?;
        for image in images.images(&digest)? {
            let source = image.label(SOURCE_LABEL);
            ensure!(
                source == format!("https://github.com/{name}"),
                "{tag} has the source {source}"
            );
        }
        let image = images.by_digest(&digest);
        for tests in ["contracts", "scenarios"] {
            let calls = files::read(&machine.record(tests))?;
            let call = calls
                .lines()
                .find(|line| line.contains(&images.name) && line.contains(&digest.to_string()));
            let call = call.with_context(|| format!("{tag} is not among the tested {tests}"))?;
            Command::check(&call.split(' ').collect::<Vec<&str>>())?;
        }
        let signatures = files::read(&machine.record("signatures"))?;
        let kinds = signatures
            .lines()
            .filter(|line| line.contains(&image))
            .filter_map(|line| line.split(' ').next());
        let kinds: BTreeSet<&str> = kinds.collect();
        ensure!(
            kinds.len() == 4,
            "{tag} must have a signature and three attestations, not {kinds:?}"
        );
        Ok(digest)
    }

    /// Fails if any tag changes, even that of a candidate.
    pub(super) fn expect_no_tag<T>(&mut self, act: impl FnOnce(&mut GitHub) -> Result<T>) -> Result<T> {
        let before = self.github.images.digests()?;
        let result = act(&mut self.github)?;
        let after = self.github.images.digests()?;
        ensure!(
            after == before,
            "the tags must stay {before:#?}, and are {after:#?}"
        );
        Ok(result)
    }

    /// Merges the pull request with the newest image. Fails unless a new chart then installs that image, on nodes of this architecture.
    pub(super) fn publish_chart(&mut self, architecture: Option<Architecture>) -> Result<()> {
        let before = self.github.charts.tags()?;
        succeed(&self.github.merge(CHART_IMAGE)?, &["chart"])?;
        self.github.expect_site()?;
        let version = self.chart_version()?;
        ensure!(
            !before.contains(&version),
            "the chart {version} was published before"
        );
        let objects = cmd(HELM.path(self.repo))
            .args([
                "template",
                &format!("oci://{}", self.github.charts.name),
                "--version",
                &version,
            ])
            .args(["--plain-http", "--kube-version", "1.35.0"])
            .env("HELM_CONFIG_HOME", self.dir.join("helm"))
            .env("HELM_CACHE_HOME", self.dir.join("helm"))
            .read()?;
        let values = |key: &str| -> BTreeSet<&str> {
            let values = objects.lines().filter_map(|line| line.trim().strip_prefix(key));
            values.map(|value| value.trim_matches('"')).collect()
        };
        let latest = self
            .github
            .images
            .digest("latest")?
            .context("there is no latest")?;
        let is_latest = |image: &str| {
            image.starts_with(&self.github.images.name) && image.ends_with(&format!("@{latest}"))
        };
        let mut images = values("image: ");
        images.retain(|image| !image.starts_with("docker.io/library/mariadb:"));
        ensure!(
            !images.is_empty() && images.iter().all(|image| is_latest(image)),
            "the chart must install {}, not {images:?}",
            self.github.images.by_digest(&latest)
        );
        let selected = values("kubernetes.io/arch: ");
        ensure!(
            selected
                .iter()
                .copied()
                .eq(architecture.map(|architecture| architecture.to_string())),
            "the chart must select the architecture {architecture:?}, not {selected:?}"
        );
        Ok(())
    }

    pub(super) fn release_tags(&self) -> Result<BTreeMap<String, Digest>> {
        let mut tags = self.github.images.digests()?;
        tags.retain(|tag, _| !tag.starts_with("candidate-"));
        Ok(tags)
    }

    pub(super) fn versions(&self) -> Result<Versions> {
        Versions::read(&self.github.origin.join("versions.json"))
    }

    pub(super) fn chart_version(&self) -> Result<String> {
        let chart = files::read(&self.github.origin.join("charts/opennebula/Chart.yaml"))?;
        Ok(chart::version_of(&chart)?.to_string())
    }
}

/// Fails unless exactly these workflows ran, and no job failed.
pub(super) fn succeed(runs: &[Run], workflows: &[&str]) -> Result<()> {
    let started: Vec<&str> = runs.iter().map(|run| run.workflow).collect();
    ensure!(
        started == workflows,
        "the push must start {workflows:?}, not {started:?}"
    );
    runs.iter().try_for_each(|run| run.expect_failures(&[]))
}
