//! A file operation that failed: the path, the cause, and what to do about it.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use super::{mounts, parent};
use crate::elsewhere::LAYOUT;

/// The bit of a mode that lets the group write.
const GROUP_WRITE: u32 = 0o020;

/// A file or directory that could not be read or changed.
#[derive(Debug, thiserror::Error)]
#[error("cannot {action} {}: {source}{advice}", path.display())]
pub struct FileError {
    action: &'static str,
    path: PathBuf,
    #[source]
    source: io::Error,
    advice: String,
}

impl FileError {
    pub fn kind(&self) -> ErrorKind {
        self.source.kind()
    }
}

/// For `map_err`: adds the failed action, the path and advice to an I/O error.
pub fn failed(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> FileError {
    move |source| FileError {
        action,
        path: path.to_owned(),
        advice: advice(path, &source).map_or_else(String::new, |advice| format!(". {advice}")),
        source,
    }
}

fn advice(path: &Path, error: &io::Error) -> Option<String> {
    let shown = path.display();
    Some(match error.kind() {
        ErrorKind::PermissionDenied => return ownership_advice(path),
        ErrorKind::InvalidInput => "Replace it with a regular file, or remove it".to_owned(),
        ErrorKind::ResourceBusy if mounts::is_mount_point(path) => {
            format!("{shown} is a mount point, and a mounted file cannot be replaced: remove that mount")
        }
        ErrorKind::IsADirectory if mounts::is_mount_point(path) => {
            format!("A directory is mounted at {shown}: does the volume have the file that subPath names?")
        }
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
            "The file system is full: enlarge the volume, or delete files on it".to_owned()
        }
        ErrorKind::ReadOnlyFilesystem => {
            "The file system is read-only: mount a volume there, or an emptyDir (Docker: --tmpfs)".to_owned()
        }
        _ => return None,
    })
}

/// Says who owns the nearest existing part of the path, and how to get access to it.
fn ownership_advice(path: &Path) -> Option<String> {
    let (found, owner) = path
        .ancestors()
        .find_map(|path| Some((path, fs::symlink_metadata(path).ok()?)))?;
    let uid = rustix::process::geteuid().as_raw();
    let gid = rustix::process::getegid().as_raw();
    let directory = if found.is_dir() { found } else { parent(found) };
    let shown = directory.display();
    let advice = match mounts::below(directory).first() {
        Some(mount) if mounts::is_inside_mount(directory) => format!(
            "the container runtime created it as root for the mount at {}. Run {LAYOUT} that \
             has the same volumes without this mount (the chart does so for extraVolumeMounts), or mount all of {shown} \
             instead",
            mount.display()
        ),
        // fsGroup applies to the root of a volume, not to directories below it.
        _ if mounts::is_writable(parent(directory)) => {
            format!("make onepod's user the owner: `chown -R {uid}:{gid} {shown}`")
        }
        _ if is_in_kubernetes() => {
            format!("set fsGroup: {gid} in the pod's securityContext, or make {uid}:{gid} the volume's owner")
        }
        // runc gives a tmpfs the mode of the image's directory, and root as its owner and group.
        _ if owner.gid() != gid && owner.mode() & GROUP_WRITE != 0 => format!(
            "start the container with `--group-add {}` (Compose: group_add), or make {uid}:{gid} the owner",
            owner.gid()
        ),
        _ => format!("on the host, run `chown -R {uid}:{gid}` for the directory that is mounted at {shown}"),
    };
    Some(format!(
        "{} belongs to {}:{} with mode {:04o}, and onepod runs as {uid}:{gid}: {advice}",
        found.display(),
        owner.uid(),
        owner.gid(),
        owner.mode() & 0o7777,
    ))
}

/// The kubelet sets this variable in every container.
fn is_in_kubernetes() -> bool {
    std::env::var_os("KUBERNETES_SERVICE_HOST").is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_and_a_read_only_file_system_come_with_advice() {
        let path = Path::new("/var/lib/one/.one/one_auth");
        for (kind, advice) in [
            (ErrorKind::StorageFull, "enlarge the volume"),
            (ErrorKind::ReadOnlyFilesystem, "emptyDir"),
        ] {
            let text = failed("write", path)(kind.into()).to_string();
            assert!(
                text.starts_with("cannot write /var/lib/one/.one/one_auth: "),
                "{text}"
            );
            assert!(text.contains(advice), "{text}");
        }
    }
}
