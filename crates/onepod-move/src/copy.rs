//! Fetches the datastores from the old machine with rsync.
//!
//! rsync makes a folder equal to the old machine's, so it would destroy any other file. It therefore writes only to the folders of
//! the record, which were empty when they were entered there, and only while the record keeps every front-end from starting.

use std::fs;
use std::io::ErrorKind;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use onepod_hosts::guard::REAL_SSH;
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::files::failed;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_os::process::reaper::Exit;
use onepod_os::process::tool::{self, Tool, pipe};
use onepod_prepare::move_record::{Record, Stage};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::net::unix::pipe::Receiver;
use tokio::time::Instant;

use crate::{Move, Pod};

const TIMEOUT: Duration = Duration::from_hours(7 * 24);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// The exit code of rsync when a file was deleted while it ran.
const VANISHED: Exit = Exit::Code(24);

/// A volume has it, and only root may look into it.
const LOST_AND_FOUND: &str = "lost+found";

/// With whole seconds, a disk that was written in the second of its first copy would count as unchanged.
const OPTIONS: [&str; 13] = [
    "--recursive",
    "--links",
    "--hard-links",
    "--times",
    "--omit-dir-times",
    "--modify-window=-1",
    "--executability",
    "--sparse",
    "--partial",
    "--delete",
    "--mkpath",
    "--no-inc-recursive",
    "--info=progress2",
];
const SSH_OPTIONS: &str = "-a -oBatchMode=yes -oControlPath=none -oStrictHostKeyChecking=accept-new -oServerAliveInterval=15 -oLogLevel=ERROR";

pub(crate) fn parse_folder(text: &str) -> Result<PathBuf, &'static str> {
    let path = Path::new(text);
    if !path.is_absolute() || path.components().any(|part| part == Component::ParentDir) {
        return Err("must be an absolute path without ..");
    }
    Ok(path.components().collect())
}

/// Enters folders into the record, unless one has files of somebody else.
pub(crate) fn claim<'a>(
    record: &mut Record,
    folders: impl Iterator<Item = &'a PathBuf>,
    paths: &Paths,
) -> Result<(), BoxError> {
    for folder in folders {
        if paths.move_record().starts_with(in_pod(folder, paths)) {
            return fail(format!("{} has the front-end's own files", folder.display()));
        }
        if !record.folders.contains(folder)
            && let Some(file) = any_file(&in_pod(folder, paths), paths)?
        {
            return fail(format!(
                "the pod has {}, which this move has not put there, and which a copy would delete. Use an empty volume",
                file.display()
            ));
        }
        record.folders.insert(folder.clone());
    }
    Ok(())
}

/// Those that the image has put on the volume do not count.
fn any_file(folder: &Path, paths: &Paths) -> Result<Option<PathBuf>, BoxError> {
    let entries = match fs::read_dir(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        entries => entries.map_err(failed("list", folder))?,
    };
    for entry in entries {
        let entry = entry.map_err(failed("list", folder))?;
        let path = entry.path();
        let is_of_image = path
            .strip_prefix(paths.data())
            .is_ok_and(|relative| paths.pristine_data().join(relative).exists());
        let found = match entry.file_type()?.is_dir() {
            true if entry.file_name() == LOST_AND_FOUND => None,
            true => any_file(&path, paths)?,
            false => (!is_of_image).then_some(path),
        };
        if found.is_some() {
            return Ok(found);
        }
    }
    Ok(None)
}

fn in_pod(folder: &Path, paths: &Paths) -> PathBuf {
    paths.root().join(folder.strip_prefix("/").unwrap_or(folder))
}

impl<P: Pod> Move<'_, P> {
    pub(crate) async fn copy_beside_old_cloud(&self) -> Result<(), BoxError> {
        for folder in self.planned_folders() {
            self.pod.say(&format!("Copying {}", folder.display()));
            let ended = self.rsync(folder).await?;
            if ended.exit != VANISHED {
                ended.success().explain(|error| copy_failed(folder, error))?;
            }
        }
        Ok(())
    }

    pub(crate) async fn copy_rest(&self) -> Result<(), BoxError> {
        self.pod.say("Copying what has changed in the datastores");
        for folder in &self.session.folders {
            self.rsync(folder)
                .await?
                .success()
                .explain(|error| copy_failed(folder, error))?;
        }
        Ok(())
    }

    async fn rsync(&self, folder: &Path) -> Result<tool::Ended, BoxError> {
        let record = self.record()?;
        if record.stage != Stage::Preparing || !record.folders.contains(folder) {
            return fail(format!(
                "{} may have newer disks than the old machine",
                folder.display()
            ));
        }
        let (progress, output) = pipe()?;
        let mut rsync = Tool::new("rsync", "/usr/bin/rsync", TIMEOUT);
        rsync.stdout = Some(output);
        rsync.arguments = OPTIONS.map(Into::into).into();
        rsync.arguments.extend([
            format!("--exclude=/{LOST_AND_FOUND}").into(),
            format!("--rsh={REAL_SSH} {SSH_OPTIONS}").into(),
            format!("oneadmin@[{}]:{}/", record.address, folder.display()).into(),
            in_pod(folder, self.paths).join("").into(),
        ]);
        let show = async {
            let mut reports = BufReader::new(Receiver::from_owned_fd(progress)?).split(b'\r');
            let mut shown = Instant::now();
            while let Some(report) = reports.next_segment().await? {
                if shown.elapsed() >= PROGRESS_INTERVAL
                    && let Some(line) = progress_line(&String::from_utf8_lossy(&report))
                {
                    self.pod.say(&line);
                    shown = Instant::now();
                }
            }
            Ok::<_, BoxError>(())
        };
        let (ended, ()) = tokio::try_join!(async { Ok(tool::run(self.tools, rsync).await?) }, show)?;
        Ok(ended)
    }
}

fn copy_failed(folder: &Path, error: impl std::fmt::Display) -> String {
    format!(
        "cannot copy {}: {error}. Run the command again to go on",
        folder.display()
    )
}

fn progress_line(report: &str) -> Option<String> {
    let [bytes, percent, speed, ..] = report.split_whitespace().collect::<Vec<_>>()[..] else {
        return None;
    };
    let bytes = format::bytes(bytes.replace(',', "").parse().ok()?);
    Some(format!("  {bytes} ({percent}), at {speed}"))
}

#[cfg(test)]
mod tests {
    use scratch::Scratch;

    use super::*;

    #[test]
    fn a_folder_is_taken_only_while_it_has_no_file() {
        let scratch = Scratch::new();
        let paths = &scratch.paths;
        let [first, second] = ["/var/lib/one/datastores/0", "/var/lib/one/datastores/1"].map(PathBuf::from);
        let mut record = Record::default();
        fs::create_dir_all(in_pod(&first, paths).join("7")).unwrap();
        claim(&mut record, [&first].into_iter(), paths).unwrap();
        for folder in [&first, &second] {
            fs::create_dir_all(in_pod(folder, paths).join("7")).unwrap();
            fs::write(in_pod(folder, paths).join("7/disk.0"), "").unwrap();
        }
        let refusal = claim(&mut record, [&first, &second].into_iter(), paths).unwrap_err();
        assert!(refusal.to_string().contains("datastores/1/7/disk.0"), "{refusal}");
        claim(&mut record, [&"/var/lib/one/backups".into()].into_iter(), paths).unwrap_err();
        assert_eq!(record.folders, [first].into());
    }

    #[test]
    fn progress_is_in_the_units_of_other_messages() {
        let line = progress_line("  1,073,741,824  10%  250.10MB/s    0:00:04 (xfr#1, to-chk=9/11)");
        assert_eq!(line.as_deref(), Some("  1.0 GiB (10%), at 250.10MB/s"));
    }
}
