//! Everything is lost but the backups, or a backup or restore breaks half-way.

use std::fs::{self, File, Permissions};
use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use support::container::Container;
use support::process::{self, Running};
use support::python;
use support::testbed::TestBed;
use support::wait::{pause, until};

use crate::fault;
use crate::import::start_maintenance;
use crate::migration::OLDER;
use crate::repository::{RESTIC, STOPPING_RESTIC, kill_half_way};

/// All printable characters of ASCII but for a blank.
const PASSWORD: &str =
    r##"!"#$%&'()*+,-./0123456789:;<=>?@ABCDEFGHIJKLMNOPQRSTUVWXYZ[\]^_`abcdefghijklmnopqrstuvwxyz{|}~"##;

/// An S3 server for tests.
const S3_REQUIREMENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/s3-requirements.txt");
const SECRET_ACCESS_KEY: &str = "TheSecretOfTheAccessKey5";

/// Replaces `mysql`: creates a file when it is called, and waits. It never restores anything.
pub(crate) const STUCK_MYSQL: &str = "#!/bin/bash\ntouch /tmp/half-way\nsleep 1000\n";

/// Replaces `onedb`: a migrator does not expect what is in a row.
const BROKEN_ONEDB: &str = "#!/bin/bash\nif [ \"$1\" = upgrade ]; then\n  echo \"undefined method 'text' for nil\" >&2\n  exit 255\nfi\n\
                            exec -a onedb \"$0.image\" \"$@\"\n";

/// The pod, its volume and its database are gone. A new pod with the same settings and a request for the last backup has all data,
/// passwords and files. Later starts do not restore again.
#[fault]
fn restored_after_total_loss(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    front_end
        .exec(&[], &["mkdir", "/var/lib/one/stale-1"])?
        .success()?;
    back_up(&front_end)?;
    let list = front_end.exec(&[], &["onepod", "backup", "list"])?.success()?;
    ensure!(list.lines().count() == 2, "one backup in:\n{list}");
    front_end.exec(&[], &["onepod", "backup", "verify"])?.success()?;
    // As in a database that oned has begun again.
    bed.database.query("DROP TABLE opennebula.onepod_installation")?;
    let refused = front_end.exec(&[], &["onepod", "backup", "now"])?;
    ensure!(
        refused.code == 1 && refused.text().contains("emptied or replaced"),
        "{}",
        refused.text()
    );
    front_end.stop()?;

    lose_everything(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    let mut front_end = bed.start_again()?;
    let notes = notes(&front_end)?;
    ensure!(notes.is_empty(), "{notes}");
    ensure!(
        !bed.pod.volume().join("stale-1").exists(),
        "replaced files were backed up"
    );
    // What is created afterwards stays.
    bed.create_data()?;
    front_end.stop()?;
    bed.start_again()?.stop()
}

/// The settings still ask for a restore over the database, and somebody restores and repairs it by hand. The next start keeps the result.
#[fault]
fn a_restore_by_hand_is_not_overwritten(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    back_up(&front_end)?;
    front_end.stop()?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let mut maintenance = start_maintenance(bed)?;
    let refused = maintenance.exec(&[], &["onepod", "restore", "latest"])?;
    ensure!(
        refused.code == 1 && refused.text().contains("--overwrite opennebula"),
        "{}",
        refused.text()
    );
    maintenance
        .exec(&[], &["onepod", "restore", "latest", "--overwrite", "opennebula"])?
        .success()?;
    maintenance.stop()?;
    bed.database
        .query("REPLACE INTO opennebula.pool_control VALUES ('host_pool', 4711)")?;

    let mut front_end = bed.start_again()?;
    let ids = bed
        .database
        .query("SELECT last_oid FROM opennebula.pool_control")?;
    ensure!(ids.contains("4711"), "the start has restored the backup again");
    front_end.stop()
}

/// The pod is killed while files or the database are restored: the next start begins again. Without the request it refuses to start on half
/// a database.
#[fault]
fn killed_restore_is_repeated(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    back_up(&front_end)?;
    front_end.stop()?;

    lose_everything(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    fs::write(bed.pod.path("tmp/stop-at"), "--target")?;
    for (program, script) in [(RESTIC, STOPPING_RESTIC), ("usr/bin/mysql", STUCK_MYSQL)] {
        bed.image.replace_program(program, script)?;
        let mut front_end = bed.start()?;
        kill_half_way(&bed.pod, &front_end)?;
        front_end.wait()?;
        drop(front_end);
        bed.pod.replace_empty_dirs()?;
        bed.image.restore_program(program)?;
    }
    bed.database
        .query("CREATE TABLE opennebula.vm_pool (oid INTEGER PRIMARY KEY)")?;

    bed.pod.environment.remove("ONEPOD_RESTORE_SNAPSHOT");
    bed.expect_refusal(1, &["restore", "was interrupted", "ONEPOD_RESTORE_SNAPSHOT"])?;
    bed.pod.replace_empty_dirs()?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    bed.start_again()?.stop()
}

/// What must not be restored: into a database in use, with another password or key, or by an older image.
#[fault]
fn restore_that_would_lose_data_is_refused(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start()?;
    front_end.wait_started()?;
    back_up(&front_end)?;
    bed.create_data()?;
    front_end.stop()?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    let mut front_end = bed.start_again()?;
    let notes = notes(&front_end)?;
    ensure!(notes.contains("ONEPOD_RESTORE_OVERWRITE=opennebula"), "{notes}");
    front_end.stop()?;
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let mut front_end = bed.start()?;
    front_end.wait_started()?;
    bed.check_writable()?;
    ensure!(
        bed.check_database().is_err(),
        "what is newer than the backup is still there"
    );
    let kept = fs::read_dir(bed.pod.volume().join("backups/db"))?.count();
    ensure!(kept == 1, "the replaced database was not kept");
    front_end.stop()?;

    lose_everything(bed)?;
    set_secret(bed, "ONEPOD_BACKUP_PASSWORD", "another-password")?;
    bed.expect_refusal(1, &["wrong password", "ONEPOD_BACKUP_PASSWORD"])?;
    set_secret(bed, "ONEPOD_BACKUP_PASSWORD", PASSWORD)?;
    let one_key = bed.pod.secret().get("one-key").cloned();
    bed.pod.set_secret("one-key", Some(&"0".repeat(64)))?;
    bed.expect_refusal(1, &["no backup of this cloud", "ONE_KEY"])?;
    bed.pod.set_secret("one-key", one_key.as_deref())?;
    let schema = "usr/lib/one/ruby/onedb/database_schema.rb";
    let older = bed.image.read(schema)?.replace("'7.", "'6.");
    bed.image.write(schema, &older, 0o644)?;
    bed.expect_refusal(1, &["is newer than", "Use an image of that release"])?;
    ensure!(
        bed.database.query("SHOW TABLES IN opennebula")?.trim() == "onepod_lease",
        "the database was changed"
    );
    Ok(())
}

/// An incomplete backup does not count, and the next one removes its leftovers.
#[fault]
fn failed_backup_leaves_nothing(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    bed.image.replace_program(
        "usr/bin/mysqldump",
        "#!/bin/bash\n/usr/bin/mysqldump.image \"$@\" | head -c 5000\necho 'Lost connection' >&2\nexit 2\n",
    )?;
    let failed = front_end.exec(&[], &["onepod", "backup", "now"])?;
    ensure!(
        failed.code == 1 && failed.stderr.contains("Lost connection"),
        "{}",
        failed.text()
    );
    bed.image.restore_program("usr/bin/mysqldump")?;
    let unreadable = bed.pod.volume().join("remotes/unreadable");
    fs::write(&unreadable, "")?;
    fs::set_permissions(&unreadable, Permissions::from_mode(0o600))?;
    let failed = front_end.exec(&[], &["onepod", "backup", "now"])?;
    ensure!(
        failed.code == 1 && failed.stderr.contains("could not be read"),
        "{}",
        failed.text()
    );
    fs::remove_file(unreadable)?;
    let list = front_end.exec(&[], &["onepod", "backup", "list"])?.success()?;
    ensure!(list.contains("no backups yet"), "{list}");
    back_up(&front_end)?;
    let snapshots = fs::read_dir(bed.pod.path("-backup/snapshots"))?.count();
    ensure!(
        snapshots == 2,
        "{snapshots} snapshots: a dump and the files are one backup"
    );
    front_end.stop()
}

/// A drill restores the backup and starts oned on it. When the repository is damaged, it fails, and the front-end reports that.
#[fault]
fn drill_notices_a_damaged_backup(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    back_up(&front_end)?;
    front_end.stop()?;
    drop(front_end);
    let output = drill(bed, &["drill"], 0)?;
    ensure!(output.contains("oned works with it"), "{output}");
    let (pack, content) = damage(&bed.pod.path("-backup/data"))?;
    let output = drill(bed, &["drill"], 1)?;
    ensure!(output.contains("the drill has failed"), "{output}");
    // Depending on what is damaged, a backup would fail too.
    fs::write(pack, content)?;

    lose_everything(bed)?;
    bed.pod.set("ONEPOD_START_EMPTY", "yes");
    let mut front_end = bed.start()?;
    front_end.wait_started()?;
    back_up(&front_end)?;
    let status = front_end.status()?;
    let problem = &status["backup"]["last_drill"]["problem"];
    ensure!(problem.is_string(), "{}", status["backup"]);
    front_end.stop()
}

/// The rehearsal of an upgrade migrates a copy of the database, and tells how long it takes, or why it fails.
#[fault]
fn rehearsal_finds_a_broken_migration(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    bed.database.set_schema(&bed.database.schema()?, OLDER)?;
    back_up(&front_end)?;
    front_end.stop()?;
    drop(front_end);
    let output = drill(bed, &["drill", "--rehearsal"], 0)?;
    ensure!(
        output.contains("STEP") && output.contains("the upgrade works with the last backup"),
        "{output}"
    );
    bed.image.replace_program("usr/bin/onedb", BROKEN_ONEDB)?;
    let output = drill(bed, &["drill", "--rehearsal"], 1)?;
    ensure!(
        output.contains("the upgrade would fail, and nothing was changed")
            && output.contains("undefined method"),
        "{output}"
    );
    Ok(())
}

/// Without backups, the rehearsal takes a dump of the running database and the files of its volume. A row that the migration does not
/// expect is found while the front-end goes on.
#[fault]
fn rehearsal_with_a_copy(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/import")?;
    let mut front_end = bed.start_with_data()?;
    bed.database.set_schema(&bed.database.schema()?, OLDER)?;
    front_end
        .exec(&[], &["onepod", "dump", "/import/opennebula.sql"])?
        .success()?;
    bed.check_database()?;
    front_end.stop()?;
    drop(front_end);
    let home = bed.pod.path("-import/var/lib");
    fs::create_dir_all(&home)?;
    process::run(
        Command::new("cp")
            .arg("-a")
            .arg(bed.pod.volume())
            .arg(home.join("one")),
    )?;
    let command = ["drill", "--rehearsal", "--from", "/import"];
    let output = drill(bed, &command, 0)?;
    ensure!(output.contains("the upgrade works with a copy"), "{output}");
    bed.image.replace_program("usr/bin/onedb", BROKEN_ONEDB)?;
    let output = drill(bed, &command, 1)?;
    ensure!(output.contains("undefined method"), "{output}");
    Ok(())
}

/// Runs a command of onepod in a pod with an empty database and volume; returns its output.
pub(crate) fn drill(bed: &mut TestBed, command: &[&str], expected: i32) -> Result<String> {
    lose_everything(bed)?;
    let command = ["/usr/local/bin/onepod"].iter().chain(command);
    let run = std::mem::replace(
        &mut bed.pod.command,
        command.map(|word| (*word).to_owned()).collect(),
    );
    let mut container = bed.start()?;
    let code = container.wait()?;
    bed.pod.command = run;
    let output = container.output();
    ensure!(code == expected, "exit code {code}: {output}");
    Ok(output)
}

/// Changes bytes in the largest file, which has most of the data. Returns its path and its content before.
fn damage(folder: &Path) -> Result<(PathBuf, Vec<u8>)> {
    let mut packs = Vec::new();
    for folder in fs::read_dir(folder)? {
        for file in fs::read_dir(folder?.path())? {
            let file = file?;
            packs.push((file.metadata()?.len(), file.path()));
        }
    }
    let (length, path) = packs.into_iter().max().context("the repository is empty")?;
    let before = fs::read(&path)?;
    let mut content = before.clone();
    let middle = usize::try_from(length / 2)?;
    content[middle..middle + 64].fill(0);
    fs::set_permissions(&path, Permissions::from_mode(0o600))?;
    fs::write(&path, content)?;
    Ok((path, before))
}

/// The repository is on an SFTP server, here the front-end's own.
#[fault]
fn backs_up_by_sftp(bed: &mut TestBed) -> Result<()> {
    const RESET: &str = "kex_exchange_identification: read: Connection reset by peer";
    configure(bed)?;
    let repository = "sftp://oneadmin@127.0.0.1:2222//backup/by-sftp";
    bed.pod.set("ONEPOD_BACKUP_REPOSITORY", repository);
    let key = bed.pod.path("key");
    process::run(
        Command::new("ssh-keygen")
            .args(["-q", "-t", "ed25519", "-N", "", "-f"])
            .arg(&key),
    )?;
    // The front-end's server accepts the front-end's key.
    for setting in ["SSH_PRIVATE_KEY", "ONEPOD_BACKUP_SSH_KEY"] {
        set_secret(bed, setting, &fs::read_to_string(&key)?)?;
    }
    let mut front_end = bed.start()?;
    front_end.wait_started()?;
    // The first login to create the repository fails, and so does the first one after that.
    let unreliable = format!(
        "#!/bin/sh\necho >> /tmp/logins\ncase $(wc -l < /tmp/logins) in 1|3) echo '{RESET}' >&2; exit 255; esac\nexec /usr/bin/ssh \"$@\"\n"
    );
    bed.image.write("usr/local/bin/ssh", &unreliable, 0o755)?;
    let repetitions = || {
        front_end
            .output()
            .matches("repository has failed; trying again")
            .count()
    };
    let before = repetitions();
    back_up(&front_end)?;
    ensure!(repetitions() == before + 2, "not two failed logins");
    ensure!(bed.pod.path("-backup/by-sftp/config").exists(), "no repository");
    front_end.stop()
}

/// The repository is in S3 behind a slow connection, and is all that remains. The first backup creates the bucket.
#[fault]
fn restored_from_s3() -> Result<()> {
    let programs = python::environment(
        &python::cache(env!("CARGO_TARGET_TMPDIR")).join("s3"),
        Path::new(S3_REQUIREMENTS),
    )?;
    fault(restored_from_s3, |bed| {
        let mut server = Command::new(programs.join("moto_server"));
        server.args(["-H", "127.0.0.1", "-p", "9000"]);
        let log = File::create(bed.pod.path("s3.log"))?;
        let _server = Running::start(server.stdout(log.try_clone()?).stderr(log))?;
        until("the S3 server", Duration::from_mins(1), || {
            Ok(TcpStream::connect(("127.0.0.1", 9000)).map(drop)?)
        })?;
        configure(bed)?;
        slow_connection(9001, 9000)?;
        bed.pod
            .set("ONEPOD_BACKUP_REPOSITORY", "s3:http://127.0.0.1:9001/opennebula");
        bed.pod.set("ONEPOD_BACKUP_ACCESS_KEY_ID", "AKIDOFTHETEST");
        set_secret(bed, "ONEPOD_BACKUP_SECRET_ACCESS_KEY", SECRET_ACCESS_KEY)?;
        let mut front_end = bed.start_with_data()?;
        back_up(&front_end)?;
        front_end.stop()?;
        lose_everything(bed)?;
        bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
        // The restore has no access key, but the identity of the pod.
        let asked = serve_identity(9002)?;
        bed.pod.environment.retain(|name, _| !name.contains("ACCESS_KEY"));
        bed.pod.set(
            "AWS_CONTAINER_CREDENTIALS_FULL_URI",
            "http://127.0.0.1:9002/credentials",
        );
        bed.start_again()?.stop()?;
        ensure!(
            asked.try_recv().is_ok(),
            "restic has not asked for the pod's identity"
        );
        Ok(())
    })
}

/// Answers as the agent of EKS Pod Identity does, and reports each request.
fn serve_identity(port: u16) -> Result<mpsc::Receiver<()>> {
    let server = TcpListener::bind(("127.0.0.1", port))?;
    let (report, asked) = mpsc::channel();
    let body = format!(
        r#"{{"AccessKeyId": "AKIDOFTHEPOD", "SecretAccessKey": "{SECRET_ACCESS_KEY}", "Token": "", "Expiration": "2100-01-01T00:00:00Z"}}"#
    );
    thread::spawn(move || {
        for mut client in server.incoming().flatten() {
            let _ = client.read(&mut [0; 4096]);
            let _ = write!(
                client,
                "HTTP/1.1 200 OK\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{body}",
                body.len()
            );
            let _ = report.send(());
        }
    });
    Ok(asked)
}

/// Forwards a port of this machine to another one, at most 6 MB/s, and with 10 ms more for each answer.
fn slow_connection(from: u16, to: u16) -> Result<()> {
    let server = TcpListener::bind(("127.0.0.1", from))?;
    let copy = |mut from: TcpStream, mut to: TcpStream| {
        let mut block = vec![0; 64 << 10];
        while let Ok(length @ 1..) = from.read(&mut block) {
            pause(Duration::from_millis(10));
            if to.write_all(&block[..length]).is_err() {
                break;
            }
        }
        let _ = to.shutdown(Shutdown::Write);
    };
    thread::spawn(move || {
        for client in server.incoming().flatten() {
            let Ok(upstream) = TcpStream::connect(("127.0.0.1", to)) else {
                continue;
            };
            if let (Ok(requests), Ok(answers)) = (client.try_clone(), upstream.try_clone()) {
                thread::spawn(move || copy(requests, upstream));
                thread::spawn(move || copy(answers, client));
            }
        }
    });
    Ok(())
}

/// Adds a repository on a volume of its own.
pub(crate) fn configure(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/backup")?;
    bed.pod.set("ONEPOD_BACKUP_REPOSITORY", "/backup");
    bed.pod.set("ONEPOD_BACKUP_INCLUDE", "datastores");
    set_secret(bed, "ONEPOD_BACKUP_PASSWORD", PASSWORD)
}

/// Gives a setting as a file, and watches whether its value gets anywhere else.
pub(crate) fn set_secret(bed: &mut TestBed, setting: &str, value: &str) -> Result<()> {
    bed.pod.set_secret(setting, Some(value))?;
    let file = format!("/run/secrets/opennebula/{setting}");
    bed.pod.set(&format!("{setting}_FILE"), &file);
    bed.learn_secrets();
    Ok(())
}

/// Returns the id of the backup.
pub(crate) fn back_up(front_end: &Container) -> Result<String> {
    let output = front_end.exec(&[], &["onepod", "backup", "now"])?.success()?;
    let summary = output.lines().find(|line| line.contains("is complete after"));
    let id = summary.and_then(|line| line.strip_prefix("backup ")?.get(..8));
    Ok(id.with_context(|| output.clone())?.to_owned())
}

/// Replaces the pod by one with the settings of now, which must have all data.
pub(crate) fn restart(bed: &mut TestBed, mut front_end: Container) -> Result<Container> {
    front_end.stop()?;
    drop(front_end);
    bed.pod.replace_empty_dirs()?;
    bed.start_again()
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
