//! The engine of `TEST_DOCKER`, as a user at its machine has it.

use std::fs::{self, File};
use std::os::fd::AsFd as _;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use support::opennebula;
use support::process::{self, Output, with_timeout};
use support::wait::{self, until};

use crate::pages::Commands;

/// The Rust stage takes most of this time on two cores.
const COMMAND_TIMEOUT: Duration = Duration::from_mins(25);
pub(crate) const TIMEOUT: Duration = Duration::from_mins(3);

/// Removes what the commands of the pages create, except images.
const RESET: &str = "docker ps --all --quiet | xargs --no-run-if-empty docker rm --force
docker volume prune --all --force
rm -rf secrets .env ../config/config.json";

pub(crate) struct Engine {
    pub(crate) state: PathBuf,
    /// The release of OpenNebula that is tested.
    pub(crate) release: String,
}

/// Runs a test in the engine's network, and without containers and volumes of earlier tests. An error has the logs of the containers.
pub(crate) fn docker<T>(_: T, body: impl FnOnce(&Engine) -> Result<()>) -> Result<()> {
    let state = PathBuf::from(std::env::var_os("TEST_DOCKER").context("TEST_DOCKER is not set")?);
    let pid = fs::read_to_string(state.join("pid"))?;
    let network = File::open(format!("/proc/{}/ns/net", pid.trim()))?;
    move_into_link_name_space(network.as_fd(), Some(LinkNameSpaceType::Network))?;
    wait::back_off();
    let release = std::env::var("TEST_RELEASE").context("TEST_RELEASE is not set")?;
    let engine = Engine { state, release };
    engine.sh(RESET)?;
    let result = body(&engine).map_err(|error| {
        let logs = engine.sh("docker ps --all --quiet | xargs -r -n 1 docker logs --tail 40 2>&1");
        error.context(logs.unwrap_or_default())
    });
    engine.sh(RESET)?;
    result
}

impl Engine {
    /// Runs commands of a page, all of which must succeed, and returns their standard output.
    pub(crate) fn run(&self, commands: Commands) -> Result<String> {
        self.sh(&commands.text()?)
    }

    pub(crate) fn sh(&self, script: &str) -> Result<String> {
        self.output(script)?.success().with_context(|| script.to_owned())
    }

    /// Runs commands that must fail, and checks that they print these words. Returns all that they print.
    pub(crate) fn refused(&self, script: &str, words: &[&str]) -> Result<String> {
        let output = self.output(script)?;
        let text = output.text();
        ensure!(
            output.code != 0,
            "the command succeeded: `{script}` must fail with {words:?}, and ended with {}: {text}",
            output.code
        );
        ensure!(
            words.iter().all(|word| text.contains(word)),
            "the words are missing: `{script}` must fail with {words:?}, and ended with {}: {text}",
            output.code
        );
        Ok(text)
    }

    fn output(&self, script: &str) -> Result<Output> {
        process::output(&mut self.command(script))
    }

    pub(crate) fn command(&self, script: &str) -> Command {
        let mut command = with_timeout(
            COMMAND_TIMEOUT,
            concat!(env!("CARGO_MANIFEST_DIR"), "/engine/engine"),
        );
        command
            .args(["exec", "bash", "-e", "-o", "pipefail", "-c", script])
            .env("ENGINE_STATE", &self.state);
        command
    }

    /// Builds `localhost/opennebula` with the first command of "Run it". Only the first build takes time.
    pub(crate) fn build(&self) -> Result<()> {
        let commands = crate::pages::RUN_IT.text()?;
        self.sh(commands.lines().next().unwrap_or_default()).map(drop)
    }

    /// Waits until the container has logged these words.
    pub(crate) fn wait_for_log(&self, container: &str, words: &str) -> Result<()> {
        until(words, TIMEOUT, || {
            ensure!(self.sh(&format!("docker logs {container} 2>&1"))?.contains(words));
            Ok(())
        })
    }
}

/// Logs in to Sunstone with what `onepod status --credentials` has printed, and returns `user:password`.
pub(crate) fn log_in(printed: &str) -> Result<String> {
    let value = |name: &str| {
        let line = printed.lines().rev().find_map(|line| line.strip_prefix(name));
        line.map(str::trim)
            .with_context(|| format!("no {name} in: {printed}"))
    };
    let user = value("user ")?;
    let password = value("password ")?;
    opennebula::login(user, password)?;
    Ok(format!("{user}:{password}"))
}
