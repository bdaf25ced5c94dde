//! Stage layout: directories, oned's stale lock file, and `/etc/one` as the image ships it.
//!
//! `/etc/one` is filled from the image at every start, so that an upgrade inherits no old configuration. Files on the volume
//! stay as they are; the stage remotes updates those of the packages. In a pod the volume's root and other mount points belong to
//! root: neither their mode nor their times are changed.

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;

use onepod_os::files::secrets::SecretFiles;
use onepod_os::files::{self, FileError, copy, failed, mounts};
use onepod_os::paths::Paths;
use onepod_status::Stage;

pub(crate) async fn create(paths: &Paths, stage: &Stage) -> Result<(), FileError> {
    create_runtime_directories(paths)?;
    SecretFiles::remove_leftovers(paths)?;
    if clear_stale_lock(paths)? {
        stage.remark(&format!(
            "removed {}, which a killed oned had left behind",
            paths.lock_file().display()
        ));
    }
    create_on_volumes(paths, stage).await
}

/// Creates what belongs on the volume and in `/etc/one`. It also runs alone, in an init container without the pod's other
/// mounts: otherwise the container runtime would create the directories around those mounts as root.
pub async fn create_on_volumes(paths: &Paths, stage: &Stage) -> Result<(), FileError> {
    for path in [paths.etc_one(), paths.data()] {
        files::directory(&path, 0o750)?;
        files::writable(&path)?;
    }
    for (path, mode) in volume_directories(paths)? {
        if let Some(aside) = files::own_directory(&path, mode)? {
            stage.note_event(&format!(
                "{} belonged to root, left by a container runtime for a mount that is gone: moved to {}",
                path.display(),
                aside.display()
            ));
        }
    }
    files::writable(&paths.vms())?;
    for path in [paths.auth_dir(), paths.ssh_dir(), paths.own_data()] {
        files::private_directory(&path)?;
    }
    fill_configuration(paths, stage).await?;
    fill_volume(paths).await?;
    copy::directories(&paths.pristine_data().join("remotes"), &paths.remotes()).await
}

/// Directories that are lost with the pod, with the modes of the packages' tmpfiles.d (7.0.2).
fn create_runtime_directories(paths: &Paths) -> Result<(), FileError> {
    for (path, mode) in [
        (paths.log(), 0o750),
        (paths.lock(), 0o755),
        (paths.run_one(), 0o750),
        (paths.run_onepod(), 0o755),
    ] {
        files::directory(&path, mode)?;
        files::writable(&path)?;
    }
    // Drivers unpack and upload files there.
    for path in paths.temporary() {
        if path.exists() {
            files::writable(&path)?;
        }
    }
    create_temporary_directory(paths)?;
    files::private_directory(&paths.ssh_socks())
}

/// Creates [`onepod_os::process::RUBY_TEMPORARY`], if the container has a writable `/tmp`.
pub fn create_temporary_directory(paths: &Paths) -> Result<(), FileError> {
    let path = paths.ruby_temporary();
    if path.parent().is_some_and(mounts::is_writable) {
        files::private_directory(&path)?;
    }
    Ok(())
}

/// Directories of the volume with their modes (the packages' install.sh, 7.0.2), and datastores that belong to root: a mount
/// that is gone leaves such a directory behind, and its datastore cannot use it.
fn volume_directories(paths: &Paths) -> Result<Vec<(PathBuf, u32)>, FileError> {
    let datastores = paths.datastores();
    let mut directories = vec![
        (datastores.clone(), 0o755),
        (datastores.join("0"), 0o755),
        (datastores.join("1"), 0o755),
        (datastores.join("2"), 0o755),
        (paths.vms(), 0o750),
        (paths.auth_dir(), 0o700),
        (paths.ssh_dir(), 0o700),
        (paths.own_data(), 0o700),
        (paths.remotes(), 0o755),
        (paths.backups(), 0o700),
        (paths.dumps(), 0o700),
    ];
    if datastores.is_dir() && !mounts::is_leftover(&datastores) {
        for name in files::names(&datastores)? {
            let path = datastores.join(name);
            if mounts::is_leftover(&path) && !directories.iter().any(|(known, _)| *known == path) {
                directories.push((path, 0o755));
            }
        }
    }
    // OneForm (since 7.2) does not start without it.
    if paths.pristine_etc().join("oneform-server.conf").exists() {
        directories.push((paths.oneform(), 0o750));
    }
    Ok(directories)
}

/// Removes the lock file that a killed oned has left behind, and returns whether there was one. The file is empty and names no
/// process, so the next oned would refuse to start. Call it only while no oned runs.
pub fn clear_stale_lock(paths: &Paths) -> Result<bool, FileError> {
    let lock = paths.lock_file();
    match fs::remove_file(&lock) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        Err(error) => Err(failed("remove the stale lock", &lock)(error)),
    }
}

/// Creates what belongs in `/etc/one`, which no other pod shares.
pub async fn fill_configuration(paths: &Paths, stage: &Stage) -> Result<(), FileError> {
    let mounts = copy::empty(&paths.etc_one())?;
    for mount in &mounts {
        stage.remark(&format!("{} is mounted and stays as it is", mount.display()));
    }
    copy::tree(&paths.pristine_etc(), &paths.etc_one(), &mounts).await?;
    Ok(())
}

/// Copies the packages' files for `/var/lib/one`, except for the remotes, to places that are empty and writable.
async fn fill_volume(paths: &Paths) -> Result<(), FileError> {
    let mounts = mounts::below(&paths.data()).into_iter();
    let mut skipped: BTreeSet<_> = mounts.filter(|mount| !mounts::is_writable(mount)).collect();
    skipped.insert(paths.remotes());
    let written = copy::tree(&paths.pristine_data(), &paths.data(), &skipped).await?;
    if written > 0 {
        tracing::info!(
            "layout: {written} files of this release written to {}",
            paths.data().display()
        );
    }
    Ok(())
}
