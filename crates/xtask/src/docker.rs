//! The user's Docker: whether its engine answers, and the command that builds the front-end's image with it.

use std::time::Duration;

use anyhow::{Result, anyhow, ensure};

use crate::images::Source;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd, which};

const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// Succeeds if a Docker engine answers; a client alone is not enough. The error says what to do.
pub(crate) fn engine() -> Result<()> {
    ensure!(
        which("docker").is_some(),
        "Docker is not installed: see https://docs.docker.com/get-docker"
    );
    if cmd("docker").arg("info").succeeds_within(ANSWER_TIMEOUT) {
        return Ok(());
    }
    Err(anyhow!(
        "Docker is installed, but its engine does not answer: start Docker, and check that `docker info` works for this user"
    ))
}

/// `docker build` of `image/Dockerfile` with these packages, in the checkout. The caller adds the context.
pub(crate) fn build(repo: &Repo, source: &Source, image: &str) -> Result<Cmd> {
    ensure!(
        cmd("docker").args(["buildx", "version"]).succeeds(),
        "Docker has no buildx, which the Dockerfile needs: install the package docker-buildx or docker-buildx-plugin"
    );
    Ok(cmd("docker")
        .args(["build", "--file", "image/Dockerfile", "--tag", image])
        // A mirror can be on the engine's loopback.
        .args(["--network", "host"])
        .args(source.build_options(repo)?)
        .env("DOCKER_BUILDKIT", "1")
        // An attestation has the time of the build, so the containerd image store would give an unchanged image a new digest.
        .env("BUILDX_NO_DEFAULT_ATTESTATIONS", "1")
        .dir(&repo.root))
}
