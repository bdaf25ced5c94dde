//! Runs the backup program restic: builds its options, reads its output, and adds advice to its errors. Other
//! modules decide what a backup contains.
//!
//! restic is in the container image because OpenNebula's package installs it for backups of virtual machines.

use std::ffi::OsString;
use std::io::{self, Read as _, Seek as _};
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use onepod_os::error::explained;
use onepod_os::files::secrets::SecretFiles;
use onepod_os::paths::Paths;
use onepod_os::process::reaper::Exit;
use onepod_os::process::tool::{self, Tool, Tools, pipe};
use onepod_settings::Backup;
use serde::Deserialize;
use tokio::io::{AsyncBufRead, AsyncBufReadExt as _, BufReader};
use tokio::net::unix::pipe::Receiver;
use tokio::time;

use crate::BackupError;
use crate::repository::directory;
use crate::repository::writer::{Recording, Writer};

mod locks;

/// The time limit for one run of restic. The scheduled tasks that make and check backups have shorter limits.
const TIMEOUT: Duration = Duration::from_hours(24);

/// The most bytes that are read of restic's output, which is enough for a list of 100,000 snapshots.
const MAX_OUTPUT: u64 = 64 * 1024 * 1024;

/// The most bytes that are read of an error message of restic.
const MAX_MESSAGE: u64 = 2000;

const NO_LOCK: &str = "--no-lock";

/// Environment variables that limit restic, so that OpenNebula keeps enough processor time and memory.
const LIMITS: [(&str, &str); 3] = [
    ("GOMAXPROCS", "1"),
    ("GOMEMLIMIT", "200MiB"),
    // How many progress messages restic prints per second.
    ("RESTIC_PROGRESS_FPS", "0.2"),
];

/// Parts of restic's error messages, each with the advice that is added to such a message.
const ADVICE: [(&str, &str); 8] = [
    ("wrong password", "Check ONEPOD_BACKUP_PASSWORD"),
    (
        "Is there a repository",
        "Check ONEPOD_BACKUP_REPOSITORY. If it was deleted, `onepod backup init` creates a new one",
    ),
    (
        "already locked",
        "Another process uses the repository: try again when it has finished. The lock of a killed one is removed after at most 30 minutes",
    ),
    ("Access Denied", "Check the access key and its rights"),
    ("(403)", "Check the login and its rights"),
    (
        "connection refused",
        "Check the address of the repository, and that network policies allow the connection",
    ),
    ("Permission denied", "Check the rights of the user"),
    (
        "no space left",
        "The repository is full: enlarge it. A lower ONEPOD_BACKUP_KEEP frees space only after a backup has succeeded",
    ),
];

/// A callback that receives the number of bytes that restic has read so far.
pub(crate) type Progress<'a> = &'a (dyn Fn(u64) + Sync);

/// Runs restic commands on one repository.
#[derive(Debug)]
pub struct Restic<'a> {
    tools: &'a Tools,
    program: PathBuf,
    /// Temporary files that pass the repository's password and other secrets to restic.
    files: Arc<SecretFiles>,
    environment: Vec<(&'static str, OsString)>,
    options: Vec<OsString>,
    /// The repository, unless it is on a server.
    directory: Option<PathBuf>,
    /// `None` outside of the front-end's timers.
    writer: Option<Writer<'a>>,
}

/// A snapshot in the output of `restic snapshots`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct Snapshot {
    pub(crate) id: String,
    pub(crate) time: Timestamp,
    #[serde(default)]
    pub(crate) tags: Vec<String>,
    /// The directories that were saved.
    #[serde(default)]
    pub(crate) paths: Vec<PathBuf>,
    #[serde(default)]
    pub(crate) summary: Statistics,
}

/// What restic has stored in a snapshot since 0.17.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Statistics {
    pub(crate) backup_end: Option<Timestamp>,
    pub(crate) data_added_packed: u64,
    pub(crate) total_bytes_processed: u64,
}

/// One line of the JSON output of `restic backup`.
#[derive(Debug, Deserialize)]
#[serde(tag = "message_type", rename_all = "snake_case")]
enum Message {
    Status {
        #[serde(default)]
        bytes_done: u64,
    },
    Summary(Summary),
    #[serde(other)]
    Other,
}

/// The summary that `restic backup` prints as its last line.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct Summary {
    pub(crate) snapshot_id: String,
    /// The number of bytes that this snapshot has added to the repository.
    #[serde(rename = "data_added_packed")]
    pub(crate) data_added: u64,
    pub(crate) total_bytes_processed: u64,
}

impl<'a> Restic<'a> {
    /// Prepares the environment and the secret files for restic, without connecting to the repository.
    pub fn new(backup: &Backup, paths: &Paths, tools: &'a Tools) -> Result<Self, BackupError> {
        if let Some(path) = backup.repository.directory() {
            directory::check_mounted(path)?;
        }
        let mut restic = Self {
            tools,
            program: paths.restic(),
            files: Arc::new(SecretFiles::new(paths)?),
            environment: LIMITS.map(|(name, value)| (name, value.into())).to_vec(),
            options: Vec::new(),
            directory: backup.repository.directory().map(Path::to_owned),
            writer: None,
        };
        let identity = backup.identity.iter();
        restic
            .environment
            .extend(identity.map(|(name, value)| (*name, value.into())));
        let repository = backup.repository.expose();
        let file = restic.files.write("repository", repository)?;
        restic.set("RESTIC_REPOSITORY_FILE", file);
        let file = restic.files.write("password", backup.password.expose())?;
        restic.set("RESTIC_PASSWORD_FILE", file);
        restic.set("RESTIC_CACHE_DIR", paths.restic_cache());
        if let Some((id, secret)) = &backup.access_key {
            let profile = format!(
                "[default]\naws_access_key_id = {id}\naws_secret_access_key = {}\n",
                secret.expose()
            );
            let file = restic.files.write("access-key", &profile)?;
            restic.set("AWS_SHARED_CREDENTIALS_FILE", file);
        }
        if let (Some(key), Some(host)) = (&backup.ssh_key, repository.strip_prefix("sftp:")) {
            let file = restic.files.write("ssh-key", key.pem().expose())?;
            restic.options = vec![
                "-o".into(),
                sftp_command(host, &file, &paths.backup_known_hosts()).into(),
            ];
        }
        Ok(restic)
    }

    pub(crate) fn with_writer(self, writer: Writer<'a>) -> Self {
        Self {
            writer: Some(writer),
            ..self
        }
    }

    fn set(&mut self, name: &'static str, value: PathBuf) {
        self.environment.push((name, value.into_os_string()));
    }

    fn tool(&self, arguments: &[&str]) -> Tool {
        let mut tool = Tool::new("restic", "/usr/bin/nice", TIMEOUT);
        tool.arguments = ["-n", "10"].map(OsString::from).to_vec();
        tool.arguments.push(self.program.clone().into_os_string());
        tool.arguments.extend(self.options.iter().cloned());
        tool.arguments.extend(arguments.iter().map(OsString::from));
        tool.environment.clone_from(&self.environment);
        // Kill restic when an upload has failed for good, because restic 0.18.1 may then hang forever.
        tool.is_fatal = Some(|line| line.starts_with("Save(<data/") && line.contains(">) failed: "));
        tool
    }

    /// A restic command that only reads, and takes no lock. Taking a lock would need write access to the
    /// repository, and would wait for a lock that a killed process has left behind.
    fn reader(&self, arguments: &[&str]) -> Tool {
        self.tool(&[&[NO_LOCK], arguments].concat())
    }

    /// Runs a restic command and returns its standard output.
    async fn run(&self, mut tool: Tool) -> Result<String, BackupError> {
        let mut output = tempfile::tempfile_in(self.files.path())?;
        tool.stdout = Some(output.try_clone()?.into());
        self.execute(tool, None).await?;
        output.rewind()?;
        let mut text = String::new();
        output.take(MAX_OUTPUT).read_to_string(&mut text)?;
        Ok(text)
    }

    /// Any other failure says nothing about the password.
    pub(crate) async fn rejects_password(&self) -> Result<bool, BackupError> {
        // A repository that the first backup has yet to create is no error for the log.
        let (_, text) = self.run_unlogged(self.reader(&["cat", "config"])).await?;
        Ok(text.contains("wrong password"))
    }

    /// Returns the exit and the start of the output.
    async fn run_unlogged(&self, mut tool: Tool) -> Result<(Exit, String), BackupError> {
        let mut output = tempfile::tempfile_in(self.files.path())?;
        tool.stdout = Some(output.try_clone()?.into());
        tool.stderr = Some(output.try_clone()?.into());
        let exit = tool::run(self.tools, tool).await?.exit;
        output.rewind()?;
        let mut text = String::new();
        output.take(MAX_MESSAGE).read_to_string(&mut text)?;
        Ok((exit, text))
    }

    /// Runs `restic backup`. If a file cannot be read, restic still saves the other files. This function then
    /// removes the incomplete snapshot and fails.
    async fn save(&self, mut tool: Tool, progress: Progress<'_>) -> Result<Summary, BackupError> {
        // Wait for the repository's lock, which another front-end may have while it removes old backups.
        tool.arguments.push("--retry-lock=1m".into());
        let (output, input) = pipe()?;
        tool.stdout = Some(input);
        let lines = BufReader::new(Receiver::from_owned_fd(output.try_clone()?)?);
        let (result, summary) = tokio::join!(self.execute(tool, Some(output)), follow(lines, progress));
        let summary = summary?;
        if let (Err(_), Some(incomplete)) = (&result, &summary) {
            self.discard(&incomplete.snapshot_id).await?;
        }
        result?;
        summary.ok_or_else(|| BackupError::new("restic backup has printed no summary"))
    }

    /// Creates the repository, and for S3 its bucket, if missing. Returns whether a repository was created.
    pub async fn create_if_missing(&self) -> Result<bool, BackupError> {
        let mut attempts = 0;
        loop {
            // Keep the output out of the log, because restic reports an existing repository as an error. To
            // check for the repository first would take 15 minutes if the bucket is missing (restic 0.18.1).
            let (exit, text) = self.run_unlogged(self.tool(&["init"])).await?;
            if exit == Exit::Code(0) {
                tracing::info!("backup: created the repository");
                return Ok(true);
            }
            if ["already exists", "already initialized", "already contains"]
                .iter()
                .any(|part| text.contains(part))
            {
                return Ok(false);
            }
            if !waits_to_reconnect(&text, &mut attempts).await {
                let problem = format!("restic cannot open the repository: {}", text.trim());
                return Err(BackupError::new(with_advice(&problem)));
            }
        }
    }

    /// The snapshots that have one of these tags, oldest first.
    pub(crate) async fn snapshots(&self, tags: &[&str]) -> Result<Vec<Snapshot>, BackupError> {
        let mut tool = self.reader(&["snapshots", "--json"]);
        tool.arguments
            .extend(tags.iter().map(|tag| format!("--tag={tag}").into()));
        let text = self.run(tool).await?;
        let mut snapshots: Vec<Snapshot> = serde_json::from_str(&text)?;
        snapshots.sort_by_key(|snapshot| snapshot.time);
        Ok(snapshots)
    }

    /// The snapshots with this tag, oldest first, or `None` if there is no repository. Makes one attempt, and keeps restic's output
    /// out of the log, where a repository that the first backup has yet to create would be an error.
    pub(crate) async fn try_snapshots(
        &self,
        tag: &str,
        limit: Duration,
    ) -> Result<Option<Vec<Snapshot>>, BackupError> {
        let mut tool = self.reader(&["snapshots", "--json", &format!("--tag={tag}")]);
        let mut output = tempfile::tempfile_in(self.files.path())?;
        let mut errors = tempfile::tempfile_in(self.files.path())?;
        tool.stdout = Some(output.try_clone()?.into());
        tool.stderr = Some(errors.try_clone()?.into());
        let ended = time::timeout(limit, tool::run(self.tools, tool))
            .await
            .ok()
            .transpose()?;
        if ended.is_some_and(|ended| ended.exit == Exit::Code(0)) {
            output.rewind()?;
            let mut snapshots: Vec<Snapshot> =
                serde_json::from_reader(io::BufReader::new(output.take(MAX_OUTPUT)))?;
            snapshots.sort_by_key(|snapshot| snapshot.time);
            return Ok(Some(snapshots));
        }
        errors.rewind()?;
        let mut text = Vec::new();
        errors.take(MAX_MESSAGE).read_to_end(&mut text)?;
        match String::from_utf8_lossy(&text).trim() {
            text if says_missing(text) => Ok(None),
            "" => Err(BackupError::new("the repository does not answer")),
            text => Err(BackupError::new(with_advice(text))),
        }
    }

    /// Saves everything that can be read from `input` as a snapshot with the single file `name`.
    pub(crate) async fn save_stream(
        &self,
        name: &str,
        tags: &str,
        input: OwnedFd,
        progress: Progress<'_>,
    ) -> Result<Summary, BackupError> {
        let mut tool = self.tool(&[
            "backup",
            "--json",
            "--tag",
            tags,
            // A stream has no use for a parent, and the search for one reads every snapshot.
            "--force",
            "--stdin",
            "--stdin-filename",
            name,
        ]);
        tool.stdin = Some(input);
        self.save(tool, progress).await
    }

    /// Saves a directory as a snapshot. The content of the directory becomes the root of the snapshot.
    pub(crate) async fn save_directory(
        &self,
        directory: &Path,
        excluded: &[PathBuf],
        tags: &str,
        progress: Progress<'_>,
    ) -> Result<Summary, BackupError> {
        let mut tool = self.tool(&["backup", "--json", "--exclude-caches", "--tag", tags]);
        for path in excluded {
            tool.arguments.extend(["--exclude".into(), path.into()]);
        }
        tool.arguments.push(".".into());
        tool.directory = Some(directory.to_owned());
        self.save(tool, progress).await
    }

    /// Saves directories under their absolute paths, without the hidden entries at their tops. Only the files that differ from
    /// the snapshot `parent` are read.
    pub(crate) async fn save_directories(
        &self,
        directories: &[PathBuf],
        parent: Option<&str>,
        tags: &str,
        progress: Progress<'_>,
    ) -> Result<Summary, BackupError> {
        let mut tool = self.tool(&["backup", "--json", "--tag", tags]);
        tool.arguments
            .extend(parent.map(|id| format!("--parent={id}").into()));
        for directory in directories {
            tool.arguments
                .extend(["--exclude".into(), directory.join(".*").into(), directory.into()]);
        }
        self.save(tool, progress).await
    }

    /// Reads a small file from a snapshot, as text.
    pub(crate) async fn read(&self, snapshot: &str, path: &str) -> Result<String, BackupError> {
        self.run(self.reader(&["dump", snapshot, path])).await
    }

    /// Writes a file of a snapshot into `output`.
    pub(crate) async fn read_into(
        &self,
        snapshot: &str,
        path: &str,
        output: OwnedFd,
    ) -> Result<(), BackupError> {
        let mut tool = self.reader(&["dump", snapshot, path]);
        tool.stdout = Some(output);
        self.execute(tool, None).await
    }

    /// Returns the subset of `paths` that exists in the snapshot.
    pub(crate) async fn existing(
        &self,
        snapshot: &str,
        paths: &[String],
    ) -> Result<Vec<String>, BackupError> {
        #[derive(Deserialize)]
        struct Node {
            path: String,
        }
        if paths.is_empty() {
            return Ok(Vec::new());
        }
        // List the parent of each path. Given the path itself, restic would list its possibly large content.
        let mut tool = self.reader(&["ls", "--json", snapshot]);
        tool.arguments.extend(
            paths
                .iter()
                .filter_map(|path| Some(Path::new(path).parent()?.into())),
        );
        let text = self.run(tool).await?;
        let nodes = text
            .lines()
            .filter_map(|line| serde_json::from_str::<Node>(line).ok());
        Ok(nodes
            .map(|node| node.path)
            .filter(|path| paths.contains(path))
            .collect())
    }

    /// Restores the files of a snapshot, or of `SNAPSHOT:DIRECTORY`, into `directory`. `filter` is
    /// `--include` or `--exclude`, and applies to `paths`.
    pub(crate) async fn restore(
        &self,
        snapshot: &str,
        directory: &Path,
        filter: &str,
        paths: &[String],
    ) -> Result<(), BackupError> {
        let mut tool = self.reader(&["restore", "--sparse", snapshot]);
        for path in paths {
            tool.arguments.extend([filter.into(), path.into()]);
        }
        tool.arguments.extend(["--target".into(), directory.into()]);
        self.run(tool).await.map(drop)
    }

    /// Removes the snapshots with these ids. Their data takes up space until [`Restic::prune`] runs.
    pub(crate) async fn forget(&self, ids: &[String]) -> Result<(), BackupError> {
        if ids.is_empty() {
            return Ok(());
        }
        let mut tool = self.tool(&["forget"]);
        tool.arguments.extend(ids.iter().map(OsString::from));
        self.run(tool).await.map(drop)
    }

    /// Removes an incomplete snapshot. It could pass for a backup, so this does not depend on the record of the run.
    pub(crate) async fn discard(&self, id: &str) -> Result<(), BackupError> {
        self.execute_with(
            Some(Recording::BestEffort),
            self.tool(&["forget", "--quiet", id]),
            None,
        )
        .await
    }

    /// Reads all data in the repository, and fails if any data does not match its checksum.
    pub async fn verify(&self) -> Result<(), BackupError> {
        self.run(self.reader(&["check", "--read-data"])).await.map(drop)
    }

    pub(crate) async fn prune(&self) -> Result<(), BackupError> {
        self.run(self.tool(&["prune"])).await.map(drop)
    }

    /// Checks the structure of the repository, and verifies the given `part` of the data, such as `5%`.
    pub(crate) async fn check(&self, part: &str) -> Result<(), BackupError> {
        let part = format!("--read-data-subset={part}");
        self.run(self.tool(&["check", &part])).await.map(drop)
    }

    /// Runs restic until it exits, and retries a failed SFTP login. An error gets advice for the administrator.
    /// `reader` is the other end of the tool's output, if that is a pipe.
    async fn execute(&self, tool: Tool, reader: Option<OwnedFd>) -> Result<(), BackupError> {
        let recording = recording(&tool.arguments);
        self.execute_with(recording, tool, reader).await
    }

    async fn execute_with(
        &self,
        recording: Option<Recording>,
        tool: Tool,
        reader: Option<OwnedFd>,
    ) -> Result<(), BackupError> {
        let mut attempts = 0;
        loop {
            let ended = match self.writer.zip(recording) {
                Some((writer, recording)) => {
                    // To remove its lock, restic reads the access key again, and must not get SIGPIPE.
                    let reader = reader.as_ref().map(OwnedFd::try_clone).transpose()?;
                    let needed = (Arc::clone(&self.files), reader);
                    Box::pin(writer.run(self.tools, tool.try_clone()?, recording, needed)).await?
                }
                None => tool::run(self.tools, tool.try_clone()?).await,
            };
            let Err(error) = ended.and_then(tool::Ended::success) else {
                return Ok(());
            };
            if !waits_to_reconnect(&error.to_string(), &mut attempts).await {
                return Err(explained(with_advice(&error.to_string()), error).into());
            }
        }
    }
}

/// `None` for a command that takes no lock. An exclusive lock that the next front-end does not recognize would stop all backups for
/// 30 minutes, and a shared one stops none.
fn recording(arguments: &[OsString]) -> Option<Recording> {
    let has = |words: &[&str]| {
        arguments
            .iter()
            .any(|given| words.iter().any(|word| given == word))
    };
    if has(&[NO_LOCK, "unlock"]) {
        None
    } else if has(&["check", "forget", "prune"]) {
        Some(Recording::Required)
    } else {
        Some(Recording::BestEffort)
    }
}

/// Waits and returns true if restic has failed to connect by ssh, and should run again. restic retries
/// requests to object stores by itself, but not this login. A new run is safe, as nothing was transferred.
async fn waits_to_reconnect(error: &str, attempts: &mut u32) -> bool {
    *attempts += 1;
    // ssh's own reason is not always in the error, so retry unless the login was clearly refused.
    let is_passing =
        error.contains("unable to start the sftp session") && !error.contains("Permission denied");
    if !is_passing || *attempts >= 3 {
        return false;
    }
    tracing::warn!("backup: the connection to the repository has failed; trying again");
    time::sleep(Duration::from_secs(2)).await;
    true
}

/// Whether restic has reached the storage and found no repository. It asks "Is there a repository" after any other failure too, and
/// keeps retrying if the bucket is missing (restic 0.18.1).
fn says_missing(error: &str) -> bool {
    ["repository does not exist", "bucket does not exist"]
        .iter()
        .any(|part| error.contains(part))
}

fn with_advice(text: &str) -> String {
    let advice = ADVICE.iter().find(|(part, _)| text.contains(part));
    match advice {
        Some((_, advice)) => format!("{text}\n{advice}"),
        None => text.to_owned(),
    }
}

/// Reads the output of `restic backup` to its end, reports the progress in bytes, and returns the summary.
async fn follow(output: impl AsyncBufRead + Unpin, progress: Progress<'_>) -> io::Result<Option<Summary>> {
    let mut lines = output.lines();
    let mut summary = None;
    while let Some(line) = lines.next_line().await? {
        match serde_json::from_str(&line) {
            Ok(Message::Status { bytes_done }) => progress(bytes_done),
            Ok(Message::Summary(last)) => summary = Some(last),
            // Ignore other lines. restic also prints its errors to standard error, where they are read.
            _ => {}
        }
    }
    Ok(summary)
}

/// The restic option that makes ssh log in to an SFTP repository with this `key`. `host` has the form
/// `USER@HOST:PATH` or `//USER@HOST[:PORT]/PATH`.
fn sftp_command(host: &str, key: &Path, known_hosts: &Path) -> String {
    let (host, port) = match host.strip_prefix("//") {
        Some(url) => {
            let authority = url.split('/').next().unwrap_or_default();
            authority.rsplit_once(':').unwrap_or((authority, "22"))
        }
        None => (host.split(':').next().unwrap_or_default(), "22"),
    };
    format!(
        "sftp.command=ssh -i {} -o IdentitiesOnly=yes -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile={} -p {port} {host} -s sftp",
        key.display(),
        known_hosts.display()
    )
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    #[test]
    fn the_ssh_command_has_host_and_port_of_the_repository() {
        for (host, expected) in [
            ("me@backup:/srv/one", "-p 22 me@backup -s sftp"),
            ("//me@backup:2222//srv/one", "-p 2222 me@backup -s sftp"),
            ("//me@backup/srv/one", "-p 22 me@backup -s sftp"),
        ] {
            let command = sftp_command(host, Path::new("/run/key"), Path::new("/hosts"));
            assert!(command.ends_with(expected), "{command}");
            assert!(command.contains("-i /run/key "), "{command}");
        }
    }

    #[tokio::test]
    async fn reads_progress_and_the_summary_of_a_backup() {
        let output = "{\"message_type\":\"status\",\"percent_done\":0}\nanything\n\
                      {\"message_type\":\"status\",\"percent_done\":0.5,\"bytes_done\":300}\n\
                      {\"message_type\":\"error\",\"error\":{}}\n{\"message_type\":\"summary\",\"files_new\":1,\
                      \"data_added_packed\":711,\"total_bytes_processed\":2,\"snapshot_id\":\"3192be2d\"}\n";
        let reported = AtomicU64::new(0);
        let summary = follow(output.as_bytes(), &|bytes| {
            reported.store(bytes, Ordering::Relaxed);
        })
        .await;
        let summary = summary.unwrap().unwrap();
        assert_eq!(
            (summary.snapshot_id.as_str(), summary.data_added),
            ("3192be2d", 711)
        );
        assert_eq!(reported.into_inner(), 300);
        assert!(follow(&b""[..], &|_| {}).await.unwrap().is_none());
    }
}
