//! Builds and pushes of the image.

use anyhow::{Context as _, Result, ensure};
use attributes::docker;

use crate::engine::Engine;
use crate::{docker, pages};

const LOG_IN: &str = "echo secret | docker login --username me --password-stdin registry.example.org";

/// The packages that the engine serves in the vendor's place, as a folder.
fn local_packages(Engine { state, release }: &Engine) -> String {
    let vendor = state.join("vendor/repo");
    let vendor = vendor.display();
    format!(
        "export ONE_REPOSITORY='file://{vendor}/{release}/Ubuntu/24.04' ONE_REPOSITORY_KEY='{vendor}/repo2.key'"
    )
}

#[docker]
fn push_local_packages(engine: &Engine) -> Result<()> {
    let push = format!("{}\n{}", local_packages(engine), pages::PUSH.text()?);
    let installed = "docker image ls --quiet registry.example.org/me/opennebula | xargs docker inspect --format '{{.RootFS.Layers}}'";
    engine.refused(&push, &["cannot push", "docker login"])?;
    let first = engine.sh(installed)?;

    engine.sh(LOG_IN)?;
    let printed = engine.sh(&push)?;
    // Layers have the times of their files, so only layers from the cache are equal.
    ensure!(
        engine.sh(installed)? == first,
        "the second build has not used the cache"
    );
    let digest = printed
        .split("image.digest=")
        .nth(1)
        .and_then(|rest| rest.split(' ').next());
    let digest = digest.with_context(|| printed.clone())?;
    engine.sh(&format!(
        "docker pull registry.example.org/me/opennebula@{digest}"
    ))?;

    let up = pages::COMPOSE_UP.text()?;
    engine.sh(up.lines().next().unwrap_or_default())?;
    engine.sh(&pages::COMPOSE_PUSHED.text()?.replace("X.Y.Z", &engine.release))?;
    let running = engine.sh("docker inspect --format '{{.Image}}' opennebula-opennebula-1 | xargs docker inspect --format '{{.RootFS.Layers}}'")?;
    ensure!(running == first, "Compose runs another image than the pushed one");
    Ok(())
}

#[docker]
fn push_names_what_is_missing(engine: &Engine) -> Result<()> {
    let push = "cargo xtask push --registry registry.example.org/me --builder docker";
    engine.refused(
        &format!("DOCKER_HOST=unix:///run/stopped.sock {push}"),
        &["start Docker"],
    )?;
    // A plugin that fails hides those of the machine.
    let without_buildx =
        "mkdir -p ../bare/cli-plugins && ln -sf /bin/false ../bare/cli-plugins/docker-buildx";
    engine.refused(
        &format!("{without_buildx} && DOCKER_CONFIG=../bare {push}"),
        &["install the package docker-buildx"],
    )?;
    let folder = "docker build --file image/Dockerfile --build-arg ONE_REPOSITORY=file:///srv/one .";
    engine.refused(folder, &["file:///srv/one, which a build cannot read"])?;
    Ok(())
}

#[docker]
fn the_command_in_the_dockerfile(engine: &Engine) -> Result<()> {
    engine.run(pages::BUILDX)?;
    engine.sh("docker run --rm opennebula check --image").map(drop)
}

#[docker]
fn a_candidate_by_hand(engine: &Engine) -> Result<()> {
    engine.sh(LOG_IN)?;
    let name = "registry.example.org/me/candidates";
    let commands = pages::CANDIDATE.text()?.replace("NAME", name);
    engine.sh(&commands.replace("--release 7.4.0", &format!("--release {}", engine.release)))?;
    let digest = engine.sh(r#"sed -n 's/.*"containerimage.digest": "\([^"]*\)".*/\1/p' built.json"#)?;
    engine.sh(&format!("docker pull {name}@{digest}")).map(drop)
}

mod other_release {
    use super::*;

    fn release(engine: &Engine, image: &str) -> Result<String> {
        engine.sh(&format!(
            "docker run --rm --pull never --entrypoint cat {image} /usr/share/onepod/release"
        ))
    }

    #[docker]
    fn bake_on_the_default_builder(engine: &Engine) -> Result<()> {
        engine.run(pages::BAKE)?;
        let image = engine.sh("docker image ls --format '{{.Repository}}:{{.Tag}}' '*/opennebula:7.0.*'")?;
        ensure!(release(engine, image.trim())?.starts_with("7.0."));
        Ok(())
    }

    #[docker]
    fn the_enterprise_repository(engine: &Engine) -> Result<()> {
        engine.sh("grep '^machine ' docs/addons.md >auth.conf")?;
        engine.run(pages::ENTERPRISE)?;
        ensure!(release(engine, "localhost/opennebula")?.trim() == "7.0.2");
        Ok(())
    }
}
