//! Runs restic: its options, its output, and the advice for its errors. What a backup consists of is decided elsewhere.
//!
//! The vendor's package brings the program for its own backups of virtual machines.

use std::ffi::OsString;
use std::io::{self, Read as _, Seek as _};
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use onepod_os::files::secrets::SecretFiles;
use onepod_os::paths::Paths;
use onepod_os::process::reaper::Exit;
use onepod_os::process::tool::{self, Tool, Tools, pipe};
use onepod_settings::Backup;
use serde::Deserialize;
use tokio::io::{AsyncBufRead, AsyncBufReadExt as _, BufReader};
use tokio::net::unix::pipe::Receiver;
use tokio::time::{self, Instant};

use super::BackupError;

/// The limit for one call. The timers have a lower one.
const TIMEOUT: Duration = Duration::from_hours(24);

/// The longest output that is read, in bytes: a list of 100,000 snapshots.
const MAX_OUTPUT: u64 = 64 * 1024 * 1024;

/// The longest message that is read, in bytes.
const MAX_MESSAGE: u64 = 2000;

/// The age of a lock that nobody renews any more.
const ABANDONED_LOCK: SignedDuration = SignedDuration::from_mins(15);

/// How long another process may lock the repository, as one that removes data does.
const LOCK_TIMEOUT: Duration = Duration::from_hours(4);

const LOCK_POLL_INTERVAL: Duration = Duration::from_secs(10);

/// Variables for every call: restic must not take processor time and memory from OpenNebula.
const LIMITS: [(&str, &str); 3] = [
    ("GOMAXPROCS", "1"),
    ("GOMEMLIMIT", "200MiB"),
    // Messages about progress per second.
    ("RESTIC_PROGRESS_FPS", "0.2"),
];

/// Parts of restic's messages, and what to do about them.
const ADVICE: [(&str, &str); 8] = [
    ("wrong password", "Check ONEPOD_BACKUP_PASSWORD"),
    (
        "Is there a repository",
        "Check ONEPOD_BACKUP_REPOSITORY. If it was deleted, `onepod backup init` creates a new one",
    ),
    (
        "already locked",
        "Another process uses the repository: try again when it has finished. The lock of a killed one is removed after 15 minutes",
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

/// Is told how many bytes were read.
pub(super) type Progress<'a> = &'a (dyn Fn(u64) + Sync);

/// An open repository.
#[derive(Debug)]
pub struct Restic<'a> {
    tools: &'a Tools,
    program: PathBuf,
    /// The password and other secrets.
    files: SecretFiles,
    environment: Vec<(&'static str, OsString)>,
    options: Vec<OsString>,
}

/// A snapshot in the output of `restic snapshots`.
#[derive(Debug, Clone, Deserialize)]
pub(super) struct Snapshot {
    pub(super) id: String,
    pub(super) time: Timestamp,
    #[serde(default)]
    pub(super) tags: Vec<String>,
}

/// The content of a lock.
#[derive(Debug, Clone, Deserialize)]
struct Lock {
    /// It is renewed every 5 minutes.
    time: Timestamp,
    /// Nobody else may use the repository.
    exclusive: bool,
    hostname: String,
    #[serde(default)]
    username: String,
}

impl Lock {
    fn is_abandoned(&self, now: Timestamp) -> bool {
        now.duration_since(self.time) > ABANDONED_LOCK
    }
}

/// A line of `restic backup`.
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

/// The last line of `restic backup`.
#[derive(Debug, Clone, Deserialize)]
pub(super) struct Summary {
    pub(super) snapshot_id: String,
    /// Bytes that the repository has become larger by.
    #[serde(rename = "data_added_packed")]
    pub(super) data_added: u64,
    pub(super) total_bytes_processed: u64,
}

impl<'a> Restic<'a> {
    /// Prepares the calls. Nothing connects to the repository yet.
    pub fn new(backup: &Backup, paths: &Paths, tools: &'a Tools) -> Result<Self, BackupError> {
        if let Some(directory) = backup.repository.directory() {
            super::directory::check_mounted(directory)?;
        }
        let mut restic = Self {
            tools,
            program: paths.restic(),
            files: SecretFiles::new(paths)?,
            environment: LIMITS.map(|(name, value)| (name, value.into())).to_vec(),
            options: Vec::new(),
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
        // If one of its last uploads fails for good, restic 0.18.1 can wait for ever to queue the next.
        tool.is_fatal = Some(|line| line.starts_with("Save(<data/") && line.contains(">) failed: "));
        tool
    }

    /// A command that only reads. A lock would need a repository that can be written, and would wait for that of a killed process.
    fn reader(&self, arguments: &[&str]) -> Tool {
        self.tool(&[&["--no-lock"], arguments].concat())
    }

    /// Runs a command and returns its standard output.
    async fn run(&self, mut tool: Tool) -> Result<String, BackupError> {
        let mut output = tempfile::tempfile_in(self.files.path())?;
        tool.stdout = Some(output.try_clone()?.into());
        execute(self.tools, tool).await?;
        output.rewind()?;
        let mut text = String::new();
        output.take(MAX_OUTPUT).read_to_string(&mut text)?;
        Ok(text)
    }

    /// Runs `restic backup`. If a file cannot be read, restic saves the others; that snapshot is removed.
    async fn save(&self, mut tool: Tool, progress: Progress<'_>) -> Result<Summary, BackupError> {
        // Another front-end can be removing old backups.
        tool.arguments.push("--retry-lock=1m".into());
        let (output, input) = pipe()?;
        tool.stdout = Some(input);
        let output = BufReader::new(Receiver::from_owned_fd(output)?);
        let (result, summary) = tokio::join!(execute(self.tools, tool), follow(output, progress));
        let summary = summary?;
        if let (Err(_), Some(incomplete)) = (&result, &summary) {
            self.forget(std::slice::from_ref(&incomplete.snapshot_id)).await?;
        }
        result?;
        summary.ok_or_else(|| BackupError::new("restic backup has printed no summary"))
    }

    /// Creates the repository, and for S3 its bucket, if it does not exist. Returns whether it was created.
    pub async fn create_if_missing(&self) -> Result<bool, BackupError> {
        let mut attempts = 0;
        loop {
            let mut output = tempfile::tempfile_in(self.files.path())?;
            let mut tool = self.tool(&["init"]);
            // Not into the log, because it is an error if the repository exists. To ask first would take 15 minutes if the bucket does
            // not exist (restic 0.18.1).
            tool.stdout = Some(output.try_clone()?.into());
            tool.stderr = Some(output.try_clone()?.into());
            if tool::run(self.tools, tool).await?.exit == Exit::Code(0) {
                tracing::info!("backup: created the repository");
                return Ok(true);
            }
            output.rewind()?;
            let mut text = String::new();
            output.take(MAX_MESSAGE).read_to_string(&mut text)?;
            if ["already exists", "already initialized", "already contains"]
                .iter()
                .any(|part| text.contains(part))
            {
                return Ok(false);
            }
            if !waits_to_reconnect(&text, &mut attempts).await {
                return Err(with_advice(&format!(
                    "restic cannot open the repository: {}",
                    text.trim()
                )));
            }
        }
    }

    /// Waits while another process removes data, and removes the locks of processes that no longer run.
    ///
    /// `restic unlock` alone could damage the backups of another cluster: it removes a lock with this pod's host name if this pod
    /// has no process with its number, and the front-end of the other cluster has the same host name. So it only runs when
    /// all locks are abandoned.
    pub async fn unlock(&self) -> Result<(), BackupError> {
        let deadline = Instant::now() + LOCK_TIMEOUT;
        loop {
            let ids = self.run(self.reader(&["list", "locks"])).await?;
            let mut locks = Vec::new();
            for id in ids.lines() {
                // It is missing if the process has ended in the meantime.
                if let Ok(text) = self.run(self.reader(&["cat", "lock", id])).await {
                    locks.push(serde_json::from_str::<Lock>(&text)?);
                }
            }
            let now = Timestamp::now();
            let in_use: Vec<&Lock> = locks.iter().filter(|lock| !lock.is_abandoned(now)).collect();
            if in_use.is_empty() {
                if !locks.is_empty() {
                    self.run(self.tool(&["unlock"])).await?;
                }
                return Ok(());
            }
            let Some(other) = in_use.iter().find(|lock| lock.exclusive) else {
                return Ok(());
            };
            if Instant::now() > deadline {
                return Err(BackupError::new(format!(
                    "{} on {} has locked the repository since {:.0}",
                    other.username, other.hostname, other.time
                )));
            }
            time::sleep(LOCK_POLL_INTERVAL).await;
        }
    }

    /// The snapshots that have one of these tags, oldest first.
    pub(super) async fn snapshots(&self, tags: &[&str]) -> Result<Vec<Snapshot>, BackupError> {
        let mut tool = self.reader(&["snapshots", "--json"]);
        tool.arguments
            .extend(tags.iter().map(|tag| format!("--tag={tag}").into()));
        let text = self.run(tool).await?;
        let mut snapshots: Vec<Snapshot> = serde_json::from_str(&text)?;
        snapshots.sort_by_key(|snapshot| snapshot.time);
        Ok(snapshots)
    }

    /// Saves what `input` has, as one file.
    pub(super) async fn save_stream(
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
            "--stdin",
            "--stdin-filename",
            name,
        ]);
        tool.stdin = Some(input);
        self.save(tool, progress).await
    }

    /// Saves a directory, whose content is at the top of the snapshot.
    pub(super) async fn save_directory(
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

    /// The content of a small file of a snapshot.
    pub(super) async fn read(&self, snapshot: &str, path: &str) -> Result<String, BackupError> {
        self.run(self.reader(&["dump", snapshot, path])).await
    }

    /// Writes a file of a snapshot into `output`.
    pub(super) async fn read_into(
        &self,
        snapshot: &str,
        path: &str,
        output: OwnedFd,
    ) -> Result<(), BackupError> {
        let mut tool = self.reader(&["dump", snapshot, path]);
        tool.stdout = Some(output);
        execute(self.tools, tool).await
    }

    /// Which of these paths a snapshot has.
    pub(super) async fn existing(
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
        // restic lists the content of a directory that it is given, which can be much.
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

    /// Writes files of a snapshot, or of `SNAPSHOT:DIRECTORY`, into a directory. `filter` is `--include` or `--exclude`.
    pub(super) async fn restore(
        &self,
        snapshot: &str,
        directory: &Path,
        filter: &str,
        paths: &[String],
    ) -> Result<(), BackupError> {
        let mut tool = self.reader(&["restore", snapshot]);
        for path in paths {
            tool.arguments.extend([filter.into(), path.into()]);
        }
        tool.arguments.extend(["--target".into(), directory.into()]);
        self.run(tool).await.map(drop)
    }

    /// Forgets these snapshots. Their data stays until [`Restic::prune`].
    pub(super) async fn forget(&self, ids: &[String]) -> Result<(), BackupError> {
        if ids.is_empty() {
            return Ok(());
        }
        let mut tool = self.tool(&["forget"]);
        tool.arguments.extend(ids.iter().map(OsString::from));
        self.run(tool).await.map(drop)
    }

    /// Reads all data and compares it with its checksums.
    pub async fn verify(&self) -> Result<(), BackupError> {
        self.run(self.reader(&["check", "--read-data"])).await.map(drop)
    }

    pub(super) async fn prune(&self) -> Result<(), BackupError> {
        self.run(self.tool(&["prune"])).await.map(drop)
    }

    /// Checks the structure of the repository, and reads this part of the data, such as `5%`.
    pub(super) async fn check(&self, part: &str) -> Result<(), BackupError> {
        let part = format!("--read-data-subset={part}");
        self.run(self.tool(&["check", &part])).await.map(drop)
    }
}

/// Runs restic to its end, and adds advice to its error.
async fn execute(tools: &Tools, tool: Tool) -> Result<(), BackupError> {
    let mut attempts = 0;
    loop {
        let Err(error) = tool::run(tools, tool.try_clone()?)
            .await
            .and_then(tool::Ended::success)
        else {
            return Ok(());
        };
        if !waits_to_reconnect(&error.to_string(), &mut attempts).await {
            return Err(with_advice(&error.to_string()));
        }
    }
}

/// restic repeats requests to object stores, but not the login by ssh. Before that, it has read and written nothing.
async fn waits_to_reconnect(error: &str, attempts: &mut u32) -> bool {
    *attempts += 1;
    // ssh's own message is not always in the error.
    let is_passing =
        error.contains("unable to start the sftp session") && !error.contains("Permission denied");
    if !is_passing || *attempts >= 3 {
        return false;
    }
    tracing::warn!("backup: the connection to the repository has failed; trying again");
    time::sleep(Duration::from_secs(2)).await;
    true
}

fn with_advice(text: &str) -> BackupError {
    let advice = ADVICE.iter().find(|(part, _)| text.contains(part));
    BackupError::new(match advice {
        Some((_, advice)) => format!("{text}\n{advice}"),
        None => text.to_owned(),
    })
}

/// Reads the output of `restic backup` to its end, and reports how many bytes were saved.
async fn follow(output: impl AsyncBufRead + Unpin, progress: Progress<'_>) -> io::Result<Option<Summary>> {
    let mut lines = output.lines();
    let mut summary = None;
    while let Some(line) = lines.next_line().await? {
        match serde_json::from_str(&line) {
            Ok(Message::Status { bytes_done }) => progress(bytes_done),
            Ok(Message::Summary(last)) => summary = Some(last),
            // Errors are on standard error too.
            _ => {}
        }
    }
    Ok(summary)
}

/// The option of restic for a login with this key. `host` is `USER@HOST:PATH` or `//USER@HOST[:PORT]/PATH`.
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
            assert!(
                command.ends_with(expected) && command.contains("-i /run/key "),
                "{command}"
            );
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
