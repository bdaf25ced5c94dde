//! The operator of a move, who has one file of values, and runs the page's commands, or kills them.

use std::fs;
use std::os::unix::fs::symlink;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::{Value, json};
use support::process::{Output, Running, output};
use support::wait::{GiveUp, until_every};

use crate::hypervisors::{Hosts, address};
use crate::release::{Release, merge};
use crate::shell::{Shell, blocks};

const PAGE: &str = include_str!("../../../../../../docs/migrate-from-packages.md");
pub(super) const CHECK: &str = "## 1.";
pub(super) const MOVE: &str = "## 2.";
pub(super) const FINISH: &str = "## 3.";
pub(super) const BACK: &str = "## Going back";

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TIMEOUT: Duration = Duration::from_mins(10);

pub(super) struct Operator {
    pub(super) shell: Shell,
    pub(super) uses_gitops: bool,
}

/// A command in the background.
pub(super) struct Run {
    process: Running,
    log: PathBuf,
}

impl Operator {
    /// The third machine is the old one.
    pub(super) fn new(release: &Release, hosts: &Hosts, mut values: Value) -> Result<Self> {
        let mut shell = Shell::new(release)?;
        symlink(&hosts.first.ssh, shell.directory.path().join("ssh"))?;
        symlink(
            concat!(env!("CARGO_MANIFEST_DIR"), "/scripts"),
            shell.directory.path().join("scripts"),
        )?;
        shell.variables = vec![
            ("OLD", address(hosts.network, 13)),
            ("TEMPLATE", "guest".to_owned()),
        ];
        // Scenarios share the node's ports.
        let port = 30_030 + 10 * u16::from(hosts.network);
        let resources = json!({"requests": {"cpu": "50m"}});
        let of_test = json!({
            "service": {"hypervisors": {"type": "NodePort"}},
            "hypervisors": {"nodePorts": {"ssh": port, "monitord": port + 1, "onegate": port + 2}},
            "mariadb": {"resources": resources},
            "resources": resources,
            // This probe would keep the processors busy.
            "config": {"monitord": {"PROBES_PERIOD/EXEC_VM": 600}},
        });
        merge(&mut values, &of_test);
        let lines = values
            .as_object()
            .into_iter()
            .flatten()
            .map(|(name, value)| format!("{name}: {value}\n"));
        shell.write("values.yaml", &lines.collect::<String>())?;
        Ok(Self {
            shell,
            uses_gitops: false,
        })
    }

    /// Puts the check's values into the file as they are, in place of the same keys.
    pub(super) fn paste(&self, printed: &str) -> Result<()> {
        let keys: Value = serde_saphyr::from_str(printed)?;
        let before = fs::read_to_string(self.shell.directory.path().join("values.yaml"))?;
        let is_kept = |line: &&str| keys.get(line.split(':').next().unwrap_or_default()).is_none();
        let kept: String = before.split_inclusive('\n').filter(is_kept).collect();
        self.shell.write("values.yaml", &(kept + printed))
    }

    pub(super) fn play(&self, heading: &str, answer: &str) -> Result<Output> {
        let output = output(&mut self.command(heading, answer)?)?;
        println!("{}{}", output.stderr, output.stdout);
        Ok(output)
    }

    pub(super) fn start(&self, heading: &str) -> Result<Run> {
        let log = self.shell.directory.path().join("log");
        fs::write(&log, "")?;
        let process = Running::start_logged(self.command(heading, "yes")?.process_group(0), &log)?;
        Ok(Run { process, log })
    }

    pub(super) fn kill_at(&self, heading: &str, line: &str) -> Result<()> {
        let mut run = self.start(heading)?;
        run.wait_for(line)?;
        run.kill()
    }

    /// Kills the command while the Helm that follows this line has a pending revision.
    pub(super) fn kill_in_helm(&self, heading: &str, line: &str) -> Result<()> {
        let mut run = self.start(heading)?;
        run.wait_for(line)?;
        let pending = "kubectl --namespace x get secrets --selector 'status in (pending-install,pending-upgrade)' --output name";
        until_every(
            POLL_INTERVAL,
            "a pending revision",
            Duration::from_mins(1),
            || {
                ensure!(!self.shell.run(pending)?.is_empty());
                Ok(())
            },
        )?;
        run.kill()
    }

    fn command(&self, heading: &str, answer: &str) -> Result<Command> {
        let blocks = blocks(PAGE, heading)?;
        let (_, text) = blocks
            .iter()
            .find(|(language, _)| language.is_empty())
            .context("the section has no command")?;
        let text = if self.uses_gitops {
            text.replace("--chart $CHART", "--gitops")
        } else {
            text.clone()
        };
        self.shell.command(&format!("exec <<<'{answer}'\n{text}"))
    }
}

impl Run {
    pub(super) fn wait_for(&mut self, line: &str) -> Result<()> {
        until_every(POLL_INTERVAL, line, TIMEOUT, || {
            let code = self.process.exit_code()?;
            let log = fs::read_to_string(&self.log)?;
            if !log.contains(line) && code.is_some() {
                bail!(GiveUp(format!("exit code {code:?}: {log}")));
            }
            ensure!(log.contains(line), "{log}");
            Ok(())
        })
    }

    pub(super) fn success(mut self) -> Result<String> {
        let code = self.process.wait()?;
        let log = fs::read_to_string(&self.log)?;
        ensure!(code == 0, "exit code {code}: {log}");
        println!("{log}");
        Ok(log)
    }

    /// With its ssh, Helm and kubectl, as when the operator's machine is lost.
    fn kill(mut self) -> Result<()> {
        support::process::run_line(&format!("kill -KILL -- -{}", self.process.pid()), &[])?;
        self.process.wait()?;
        println!("{}(killed)", fs::read_to_string(&self.log)?);
        Ok(())
    }
}
