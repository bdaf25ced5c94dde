//! Runs the commands of a page in docs/ as they stand there.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use support::process::{run, with_timeout};
use tempfile::TempDir;

use crate::release::Release;

/// Pages have loops that wait without a limit.
const BLOCK_TIMEOUT: Duration = Duration::from_mins(15);

/// Makes `kubectl` and `helm` of the commands use the namespace, the chart and the images of the scenario. Only the namespace of a
/// further zone stays. The plugin's own calls of kubectl pass through this script too.
const WRAPPER: &str = r#"#!/bin/bash
[[ "$*" == "create namespace "* ]] && exit
[[ $1 == opennebula ]] && exec "$TEST_PLUGIN" --namespace "$TEST_NAMESPACE" "${@:2}"
PATH=${PATH#*:} # or a plain `kubectl` would be this script again
arguments=()
for argument; do
  [[ $before == --namespace && $argument != "$ZONE" ]] && argument=$TEST_NAMESPACE
  [[ $argument == oci://* || $argument == charts/opennebula ]] && argument=$CHART
  arguments+=("$argument")
  before=$argument
done
[[ ($1 == install || $1 == upgrade) && $* != *reuse-values* ]] && arguments+=(--set image.tag=)
"#;

/// A directory in which the commands run.
pub(crate) struct Shell {
    pub(crate) directory: TempDir,
    pub(crate) namespace: String,
    pub(crate) chart: String,
    /// The variables that the reader of the page sets.
    pub(crate) variables: Vec<(&'static str, String)>,
    kubeconfig: String,
}

impl Shell {
    pub(crate) fn new(release: &Release) -> Result<Self> {
        let directory = tempfile::tempdir()?;
        let kubectl = std::env::var("TEST_KUBECTL").unwrap_or_else(|_| "kubectl".to_owned());
        let helm = release.helm.program.display().to_string();
        for (name, program) in [("kubectl", kubectl), ("helm", helm)] {
            let path = directory.path().join(name);
            fs::write(&path, format!("{WRAPPER}exec {program} \"${{arguments[@]}}\"\n"))?;
            fs::set_permissions(path, Permissions::from_mode(0o755))?;
        }
        Ok(Self {
            directory,
            variables: Vec::new(),
            namespace: release.cluster.namespace.clone(),
            chart: release.helm.chart.display().to_string(),
            kubeconfig: release.helm.kubeconfig.display().to_string(),
        })
    }

    pub(crate) fn run(&self, commands: &str) -> Result<String> {
        run(&mut self.command(commands)?)
    }

    /// Writes a file for the commands.
    pub(crate) fn write(&self, name: &str, text: &str) -> Result<()> {
        Ok(fs::write(self.directory.path().join(name), text)?)
    }

    pub(crate) fn command(&self, commands: &str) -> Result<Command> {
        let directory = self.directory.path();
        let path = format!("{}:{}", directory.display(), std::env::var("PATH")?);
        let mut bash = with_timeout(BLOCK_TIMEOUT, "bash");
        bash.args(["-e", "-o", "pipefail", "-c", commands])
            .current_dir(directory)
            .envs(self.variables.clone())
            .env("PATH", path)
            // Over WebSockets, a busy kubectl can get a message before it has set up its stream. It discards that message, and prints an error.
            .env("KUBECTL_REMOTE_COMMAND_WEBSOCKETS", "false")
            .env("KUBECONFIG", &self.kubeconfig)
            .env("TEST_NAMESPACE", &self.namespace)
            .env("TEST_PLUGIN", support::plugin::PROGRAM)
            .env("CHART", &self.chart);
        Ok(bash)
    }

    /// Writes the files and runs the commands of a section; returns their output.
    pub(crate) fn play(&self, page: &str, heading: &str) -> Result<String> {
        let mut outputs = Vec::new();
        for (language, text) in blocks(page, heading)? {
            match (
                language,
                text.lines().next().and_then(|line| line.strip_prefix("# ")),
            ) {
                ("yaml", Some(file)) => self.write(file, &text)?,
                ("", _) => outputs.push(self.run(&text).with_context(|| text.clone())?),
                _ => {}
            }
        }
        ensure!(!outputs.is_empty(), "{heading} has no commands");
        Ok(outputs.concat())
    }
}

/// The language and the text of each fenced block of a section.
pub(crate) fn blocks<'a>(page: &'a str, heading: &str) -> Result<Vec<(&'a str, String)>> {
    let (_, section) = page.split_once(heading).with_context(|| heading.to_owned())?;
    let section = section.split("\n## ").next().unwrap_or_default();
    let blocks = section.split("```").skip(1).step_by(2).map(|block| {
        let (language, text) = block.split_once('\n').unwrap_or_default();
        // A block in a list is indented like its closing fence.
        let indent = text.rsplit('\n').next().unwrap_or_default();
        let lines: Vec<&str> = text
            .lines()
            .map(|line| line.strip_prefix(indent).unwrap_or(line))
            .collect();
        (language, lines.join("\n"))
    });
    Ok(blocks.collect())
}
