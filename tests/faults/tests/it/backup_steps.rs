//! The steps that tests with backups share: making a backup, losing the data, and starting again.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;

use support::process::Output;

use crate::keys::generate;
use crate::prelude::*;

/// All printable characters of ASCII but for a blank.
pub(crate) const PASSWORD: &str =
    r##"!"#$%&'()*+,-./0123456789:;<=>?@ABCDEFGHIJKLMNOPQRSTUVWXYZ[\]^_`abcdefghijklmnopqrstuvwxyz{|}~"##;

/// Replaces `mysql`: creates a file when it is called, and waits. It never restores anything.
pub(crate) const STUCK_MYSQL: &str = "#!/bin/bash\ntouch /tmp/half-way\nsleep 1000\n";

/// Adds a repository on a volume of its own.
pub(crate) fn configure(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/backup")?;
    bed.pod.set("ONEPOD_BACKUP_REPOSITORY", "/backup");
    bed.pod.set("ONEPOD_BACKUP_INCLUDE", "datastores");
    set_secret(bed, "ONEPOD_BACKUP_PASSWORD", PASSWORD)
}

/// The same in the folder `by-sftp`, through the front-end's own server.
pub(crate) fn configure_sftp(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let repository = "sftp://oneadmin@127.0.0.1:2222//backup/by-sftp";
    bed.pod.set("ONEPOD_BACKUP_REPOSITORY", repository);
    let key = generate(&bed.pod.path("key"))?;
    // The front-end's server accepts the front-end's key.
    for setting in ["SSH_PRIVATE_KEY", "ONEPOD_BACKUP_SSH_KEY"] {
        set_secret(bed, setting, &key)?;
    }
    Ok(())
}

/// Gives a setting as a file, and watches whether its value gets anywhere else.
pub(crate) fn set_secret(bed: &mut TestBed, setting: &str, value: &str) -> Result<()> {
    bed.pod.set_secret(setting, Some(value))?;
    let file = format!("/run/secrets/opennebula/{setting}");
    bed.pod.set(&format!("{setting}_FILE"), &file);
    bed.learn_secrets();
    Ok(())
}

pub(crate) fn try_backup(front_end: &Container) -> Result<Output> {
    front_end.exec(&[], &["onepod", "backup", "now"])
}

/// restic then saves the other files, which is no backup.
pub(crate) fn fail_on_an_unreadable_file(bed: &TestBed, front_end: &Container) -> Result<()> {
    let unreadable = bed.pod.volume().join("remotes/unreadable");
    fs::write(&unreadable, "")?;
    fs::set_permissions(&unreadable, Permissions::from_mode(0o600))?;
    try_backup(front_end)?.expect_error(1, &["could not be read"])?;
    Ok(fs::remove_file(unreadable)?)
}

pub(crate) fn list(front_end: &Container) -> Result<String> {
    front_end.run(&["onepod", "backup", "list"])
}

/// Returns the id of the backup.
pub(crate) fn back_up(front_end: &Container) -> Result<String> {
    let output = try_backup(front_end)?.success()?;
    let summary = output.lines().find(|line| line.contains("is complete after"));
    let id = summary.and_then(|line| line.strip_prefix("backup ")?.get(..8));
    Ok(id.with_context(|| output.clone())?.to_owned())
}

/// Creates data and a backup of them, and stops the front-end. Returns the id of the backup.
pub(crate) fn create_backed_up(bed: &mut TestBed) -> Result<String> {
    let mut front_end = bed.start_with_data()?;
    let id = back_up(&front_end)?;
    front_end.stop()?;
    Ok(id)
}

/// Loses everything, and starts a front-end that must have all data from the last backup.
pub(crate) fn restore_after_loss(bed: &mut TestBed) -> Result<Container> {
    lose_everything(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    bed.start_again()
}

/// Replaces the pod by one with the settings of now, which must have all data.
pub(crate) fn restart(bed: &mut TestBed, mut front_end: Container) -> Result<Container> {
    front_end.stop()?;
    bed.start_in_new_pod()
}

/// Volume, database and pod as in a new namespace. The repository remains.
pub(crate) fn lose_everything(bed: &mut TestBed) -> Result<()> {
    bed.database.clear()?;
    bed.pod.replace_volume()?;
    bed.pod.replace_empty_dirs()
}

/// The notes of the stage restore.
pub(crate) fn notes(front_end: &Container) -> Result<String> {
    let status = front_end.status()?;
    let stages = status["stages"].as_array().into_iter().flatten();
    let restore = stages.filter(|stage| stage["name"] == "restore");
    Ok(restore
        .filter_map(|stage| Some(stage.get("notes")?.to_string()))
        .collect())
}

/// Runs a command of onepod in a pod with an empty database and volume; returns its output.
pub(crate) fn drill(bed: &mut TestBed, command: &[&str], expected: i32) -> Result<String> {
    lose_everything(bed)?;
    let mut container = bed.start_command(&[&["/usr/local/bin/onepod"], command].concat())?;
    let code = container.wait()?;
    let output = container.output();
    ensure!(code == expected, "exit code {code}: {output}");
    Ok(output)
}
