//! Packages the chart, and pushes the package to a registry.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use super::checkout::{FOLDER, texts};
use super::{Image, fork};
use crate::images::EPOCH;
use crate::registry::Repository;
use crate::release::destination::Destination;
use crate::repo::Repo;
use crate::sh::cmd;
use crate::{files, images};

/// Packages the chart with Helm 4 and returns the archive. Helm 4 keeps the times of files: with a fixed time the archive is
/// reproducible.
pub(crate) fn package(
    destination: &Destination,
    root: &Path,
    helm: &Path,
    out: &Path,
    image: Option<&Image>,
) -> Result<PathBuf> {
    let dir = tempfile::tempdir()?;
    let texts = texts(root)?;
    let chart = dir.path().join("opennebula");
    cmd("cp")
        .arg("--recursive")
        .arg(root.join(FOLDER))
        .arg(&chart)
        .read()?;
    for (name, text) in texts.packaged(image)? {
        fs::write(chart.join(name), text).context(name)?;
    }
    let ours = images::repository(root)?.parse()?;
    let listed = cmd("find").arg(&chart).args(["-type", "f"]).read()?;
    for file in listed.lines().map(Path::new) {
        let text = files::read(file)?;
        files::write(
            file,
            fork::rename(file.strip_prefix(&chart)?, &text, &ours, destination),
        )?;
    }
    let touch = ["-exec", "touch", &format!("--date=@{EPOCH}"), "{}", "+"];
    cmd("find").arg(&chart).args(touch).read()?;
    cmd(helm)
        .arg("package")
        .arg(&chart)
        .arg("--destination")
        .arg(out)
        .read()?;
    Ok(out.join(format!("opennebula-{}.tgz", texts.version()?)))
}

/// Pushes `DIR/opennebula-VERSION.tgz` and returns its name with the digest. An existing version is returned without a push, so
/// that a workflow that failed later can be repeated.
pub(crate) fn push(repo: &Repo, helm: &Path, dir: &Path, target: &str) -> Result<String> {
    let registry = target
        .strip_prefix("oci://")
        .with_context(|| format!("\"{target}\" must be such as oci://ghcr.io/owner/charts"))?;
    let version = texts(&repo.root)?.version()?.to_string();
    let repository = Repository::open(repo, &format!("{registry}/opennebula"))?;
    if let Some(digest) = repository.digest(&version)? {
        return Ok(repository.by_digest(&digest));
    }
    // crane does not use TLS for a local registry either.
    let plain = registry.starts_with("127.0.0.1:").then_some("--plain-http");
    cmd(helm)
        .arg("push")
        .args(plain)
        .arg(dir.join(format!("opennebula-{version}.tgz")))
        .arg(target)
        .run(&repo.log("chart-push"))?;
    let digest = repository.digest(&version)?;
    Ok(repository.by_digest(&digest.with_context(|| format!("{target} has no {version} after the push"))?))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use tempfile::TempDir;

    use super::*;
    use crate::release::destination::RawDestination;
    use crate::release::destination::tests::destination;
    use crate::tools::HELM;

    #[test]
    fn a_fork_moves_only_its_own_image() {
        let repo = Repo::find().unwrap();
        let helm = HELM.path(&repo);
        let dir = TempDir::new().unwrap();
        let fork = destination("Me/cloud", "a.test:5000/me/one", "").unwrap();
        let image: Image = format!("{}-r1@sha256:{}", repo.release, "0".repeat(64))
            .parse()
            .unwrap();
        let archive = package(&fork, &repo.root, &helm, dir.path(), Some(&image)).unwrap();
        let template = cmd(&helm).args(["template", "--kube-version=1.35.0"]);
        let objects = template.arg(archive).read().unwrap();
        let names: BTreeSet<_> = objects
            .lines()
            .filter_map(|line| line.trim().strip_prefix("image: "))
            .filter_map(|image| image.trim_matches('"').split('@').next())
            .map(|image| image.rsplit_once(':').unwrap().0)
            .collect();
        assert_eq!(names, ["a.test:5000/me/one", "docker.io/library/mariadb"].into());
    }

    #[test]
    fn packages_are_reproducible() {
        let repo = Repo::find().unwrap();
        let helm = HELM.find(&repo);
        let helm = helm.expect("this test needs Helm 4: `make test` installs it");
        let dir = TempDir::new().unwrap();
        let release = &repo.release;
        let image: Image = format!("{release}-r1@sha256:{}", "0".repeat(64)).parse().unwrap();
        let upstream = RawDestination::default().resolve().unwrap();
        let pack =
            |out: &str| package(&upstream, &repo.root, &helm, &dir.path().join(out), Some(&image)).unwrap();
        let archive = pack("one");
        assert!(fs::read(&archive).unwrap() == fs::read(pack("two")).unwrap());
        let shown = cmd(&helm).args(["show", "chart"]).arg(archive).read().unwrap();
        assert_eq!(shown.matches(&image.to_string()).count(), 2, "{shown}");
    }
}
