//! Runs the front-end's restic so that its lock does not outlast it.
//!
//! A cancelled run is interrupted, and removes its lock. A killed one cannot, and a lock names only a host name and a process id.
//! The front-ends of other installations have the same host names, so each run is recorded for the next front-end.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Write as _};

use onepod_database::installation::{self as row, Detail};
use onepod_os::error::BoxError;
use onepod_os::files::{
    self,
    versioned::{self, Versioned},
};
use onepod_os::paths::Paths;
use onepod_os::process::reaper::Exit;
use onepod_os::process::tool::{self, Ended, Tool, ToolError, Tools};
use onepod_settings::{Database, MySql, Settings};
use serde::{Deserialize, Serialize};
use tokio::sync::{Mutex, oneshot};

use crate::BackupError;

/// Held until restic has exited.
static RUN: Mutex<()> = Mutex::const_new(());

/// Waits until a cancelled run has cleaned up.
pub async fn wait_for_exit() {
    drop(RUN.lock().await);
}

/// As a lock of restic names it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Process {
    pub(crate) hostname: String,
    pub(crate) pid: i32,
}

#[derive(Serialize, Deserialize)]
struct Record {
    /// The installation's name. A copy must not remove the lock of its original.
    name: Option<String>,
    /// `None` after a success.
    process: Option<Process>,
}

impl Versioned for Record {
    const NAME: &'static str = "the record of the repository's writer";
    const VERSION: u32 = 1;
}

#[derive(Debug, thiserror::Error)]
#[error("cannot write {}: {}", Record::NAME, .0)]
struct Unrecorded(#[source] BoxError);

/// Whether a run depends on its record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Recording {
    /// The run goes on without it: a database that refuses writes needs its backup most.
    BestEffort,
    /// The run starts only when it is recorded.
    Required,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Writer<'a> {
    pub(crate) settings: &'a Settings,
    pub(crate) paths: &'a Paths,
}

impl Writer<'_> {
    /// `needed` is dropped only when restic has exited.
    pub(crate) async fn run(
        &self,
        tools: &Tools,
        mut tool: Tool,
        recording: Recording,
        needed: impl Send + 'static,
    ) -> Result<Result<Ended, ToolError>, BackupError> {
        let gate = (recording == Recording::Required)
            .then(|| Gate::before(&mut tool))
            .transpose()?;
        let (announce, pid) = oneshot::channel();
        let (_cancel_on_drop, cancelled) = oneshot::channel::<()>();
        let (tools, turn) = (tools.clone(), RUN.lock().await);
        let task = tokio::spawn(async move {
            let _held = (turn, needed);
            let stop = |pid| async move {
                if announce.send(pid).is_ok() {
                    let _ = cancelled.await;
                }
            };
            tool::run_until(&tools, tool, stop).await
        });
        if let Ok(pid) = pid.await {
            let hostname = onepod_os::host::name();
            match (self.record(Some(Process { hostname, pid })).await, gate) {
                (Ok(()), Some(gate)) => gate.open()?,
                (Ok(()), None) => {}
                (Err(error), Some(_)) => return Err(BoxError::from(error).into()),
                (Err(error), None) => tracing::warn!("backup: {error}"),
            }
        }
        let ended = task.await?;
        if ended.as_ref().is_ok_and(|ended| ended.exit == Exit::Code(0))
            && let Err(error) = self.record(None).await
        {
            tracing::warn!("backup: {error}");
        }
        Ok(ended)
    }

    /// The last run of this installation, if it may have left a lock.
    pub(crate) async fn unfinished(&self) -> Option<Process> {
        wait_for_exit().await;
        let record = self
            .load()
            .await
            .inspect_err(|error| tracing::warn!("backup: cannot read {}: {error}", Record::NAME));
        record
            .ok()?
            .filter(|record| record.name.as_deref() == self.settings.installation_name())?
            .process
    }

    async fn record(&self, process: Option<Process>) -> Result<(), Unrecorded> {
        let name = self.settings.installation_name().map(str::to_owned);
        self.save(&Record { name, process }).await.map_err(Unrecorded)
    }

    async fn load(&self) -> Result<Option<Record>, BoxError> {
        let Some(server) = self.server() else {
            return Ok(versioned::load(&self.paths.backup_writer())?);
        };
        let text = row::read_detail(server, Detail::RepositoryWriter)
            .await
            .map_err(|error| error.with_server(server))?;
        Ok(text.map(|text| versioned::parse(text.as_bytes())).transpose()?)
    }

    async fn save(&self, record: &Record) -> Result<(), BoxError> {
        let Some(server) = self.server() else {
            let path = self.paths.backup_writer();
            files::directory(path.parent().unwrap_or(&path), 0o700)?;
            return Ok(versioned::save(&path, record, 0o600)?);
        };
        Ok(
            row::write_detail(server, Detail::RepositoryWriter, &versioned::to_json(record)?)
                .await
                .map_err(|error| error.with_server(server))?,
        )
    }

    /// The record is there if the next front-end may have another volume.
    fn server(&self) -> Option<&MySql> {
        match self.settings.database() {
            Database::MySql(server) if self.settings.has_standby() => Some(server),
            _ => None,
        }
    }
}

/// Holds a program back that has its process id already. If the gate is dropped or this process is killed, the program never runs.
struct Gate(File);

impl Gate {
    /// The gate takes the standard input of `tool`.
    fn before(tool: &mut Tool) -> io::Result<Self> {
        let (input, opener) = tool::pipe()?;
        let program = std::mem::replace(&mut tool.program, "/bin/sh".into());
        let shell: [OsString; 3] = [
            "-c".into(),
            r#"read -r _ && exec "$0" "$@""#.into(),
            program.into(),
        ];
        tool.arguments.splice(..0, shell);
        tool.stdin = Some(input);
        Ok(Self(opener.into()))
    }

    fn open(mut self) -> io::Result<()> {
        self.0.write_all(b"\n")
    }
}
