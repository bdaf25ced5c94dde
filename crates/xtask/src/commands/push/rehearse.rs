//! The test of `push`, with buildah, a local registry and Helm. The Dockerfile is a small one, because the real one needs Docker Hub.

use anyhow::{Context as _, Result, ensure};

use super::{Builder, Push};
use crate::commands::packages::Packages;
use crate::images::{self, Origin};
use crate::registry::{LocalRegistry, Repository};
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools::any_helm;
use crate::versions::Architecture;
use crate::{apt_repository, files};

const DOCKERFILE: &str = "FROM scratch\nARG ONE_VERSION\nCOPY key /\nLABEL release=$ONE_VERSION\n";

pub(crate) fn run(repo: &Repo, registry: &LocalRegistry) -> Result<()> {
    let dir = tempfile::tempdir()?;
    let root = dir.path();
    files::write(&root.join("image/Dockerfile"), DOCKERFILE)?;
    for empty in ["image/Dockerfile.dockerignore", "dists/stable/InRelease", "key"] {
        files::write(&root.join(empty), "")?;
    }
    let checkout = Repo {
        root: root.to_owned(),
        ..repo.clone()
    };
    let mirror = Origin::Repository(apt_repository::Repository {
        address: format!("file://{}", root.display()),
        key: root.join("key").display().to_string(),
    });
    let push = Push {
        registry: format!("{}/me", registry.address).parse()?,
        release: None,
        architecture: Architecture::Arm64,
        builder: Some(Builder::Buildah),
        packages: Packages::default(),
        options: Vec::new(),
    };
    let pushed = Repository::open(repo, &format!("{}/me/opennebula", registry.address))?;

    let refused = push.publish(&checkout, &Origin::Simulated);
    ensure!(
        refused.is_err_and(|error| error.to_string().contains("ONE_REPOSITORY")),
        "simulated packages must be refused"
    );
    ensure!(
        pushed.tags()?.is_empty(),
        "an image of simulated packages was pushed"
    );

    let command = push.publish(&checkout, &mirror);
    cmd("buildah")
        .args(["rmi", &push.registry.image(&repo.release)])
        .succeeds();
    let command = command?;
    let digest = pushed.digest(&repo.release)?.context("the tag was not pushed")?;
    ensure!(
        pushed
            .images(&digest)?
            .iter()
            .any(|image| image.label("release") == repo.release && image.platform() == "linux/arm64"),
        "the build did not get the release and the architecture"
    );

    let objects = cmd(any_helm(repo)?)
        .arg("template")
        .args(
            command
                .split_whitespace()
                .skip(2)
                .filter(|word| *word != "\\")
                .map(|word| word.trim_matches('\'')),
        )
        .args(["--kube-version", "1.35.0"])
        .dir(&repo.root)
        .read()?;
    ensure!(
        objects.contains(&pushed.by_digest(&digest)) && !objects.contains(&images::name(&repo.root)?),
        "this does not install the pushed image: {command}"
    );
    ensure!(
        objects.contains("kubernetes.io/arch: arm64") && !objects.contains("kubernetes.io/arch: amd64"),
        "this does not select nodes that can run the image: {command}"
    );
    Ok(())
}
