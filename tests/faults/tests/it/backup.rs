//! Everything is lost but the backups, or a backup or restore breaks half-way.

use std::fs::Permissions;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::mpsc::Receiver;

use support::leaks::files_below;
use support::{http, relay};

use crate::backup_steps::{
    PASSWORD, STUCK_MYSQL, back_up, configure, configure_sftp, create_backed_up, drill,
    fail_on_an_unreadable_file, list, lose_everything, notes, restore_after_loss, set_secret, try_backup,
};
use crate::import::start_maintenance;
use crate::migration::OLDER;
use crate::prelude::*;
use crate::repository::{RESTIC, STOPPING_RESTIC, kill_half_way};
use crate::s3::{self, SECRET_ACCESS_KEY};

/// Replaces `onedb`: a migrator does not expect what is in a row.
const BROKEN_ONEDB: &str = "#!/bin/bash\nif [ \"$1\" = upgrade ]; then\n  echo \"undefined method 'text' for nil\" >&2\n  exit 255\nfi\n\
                            exec -a onedb \"$0.image\" \"$@\"\n";

/// The pod, its volume and its database are gone. A new pod with the same settings and a request for the last backup has all data,
/// passwords and files. Later starts do not restore again.
#[fault]
fn restored_after_total_loss(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    front_end.run(&["mkdir", "/var/lib/one/stale-1"])?;
    back_up(&front_end)?;
    let list = list(&front_end)?;
    ensure!(list.lines().count() == 2, "one backup in:\n{list}");
    front_end.run(&["onepod", "backup", "verify"])?;
    // As in a database that oned has begun again.
    bed.query("DROP TABLE opennebula.onepod_installation")?;
    try_backup(&front_end)?.expect_exit(1, &["emptied or replaced"])?;
    front_end.stop()?;

    let mut front_end = restore_after_loss(bed)?;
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

/// Both volumes are lost, so only the repository knows of the cloud and of its ids.
#[fault]
fn no_empty_cloud_starts_unasked_or_with_old_ids(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    bed.pod.set("OPENNEBULA_INSTALLATION_NAME", "site/opennebula");
    let mut front_end = bed.start_services()?;
    bed.query("REPLACE INTO opennebula.pool_control VALUES ('vm_pool', 4711)")?;
    back_up(&front_end)?;
    front_end.stop()?;

    lose_everything(bed)?;
    set_secret(
        bed,
        "ONEPOD_BACKUP_PASSWORD",
        "the-password-of-another-repository",
    )?;
    let mut front_end = bed.start()?;
    front_end.wait_unready(&["unknown whether the repository has backups", "ONEPOD_START_EMPTY"])?;
    front_end.stop()?;

    set_secret(bed, "ONEPOD_BACKUP_PASSWORD", PASSWORD)?;
    bed.pod.set("ONEPOD_START_EMPTY", "yes");
    let _front_end = bed.start_services()?;
    let id: i64 = bed
        .call("one.vm.allocate", &[Text("CPU=1 MEMORY=1"), Bool(true)])?
        .parse()?;
    ensure!(id > 4711, "the first VM has the id {id}");
    Ok(())
}

/// The settings still ask for a restore over the database, and somebody restores and repairs it by hand. The next start keeps the result.
#[fault]
fn a_restore_by_hand_is_not_overwritten(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    create_backed_up(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let mut maintenance = start_maintenance(bed)?;
    let refused = maintenance.exec(&[], &["onepod", "restore", "latest"])?;
    refused.expect_exit(1, &["--overwrite opennebula"])?;
    maintenance.run(&["onepod", "restore", "latest", "--overwrite", "opennebula"])?;
    maintenance.stop()?;
    bed.query("REPLACE INTO opennebula.pool_control VALUES ('host_pool', 4711)")?;

    let mut front_end = bed.start_again()?;
    let ids = bed.query("SELECT last_oid FROM opennebula.pool_control")?;
    ensure!(ids.contains("4711"), "the start has restored the backup again");
    front_end.stop()
}

/// The pod is killed while files or the database are restored: the next start begins again. Without the request it refuses to start on half
/// a database.
#[fault]
fn killed_restore_is_repeated(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    create_backed_up(bed)?;

    lose_everything(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    fs::write(bed.pod.path("tmp/stop-at"), "--target")?;
    for (program, script) in [(RESTIC, STOPPING_RESTIC), ("usr/bin/mysql", STUCK_MYSQL)] {
        bed.image.replace_program(program, script)?;
        let mut front_end = bed.start()?;
        kill_half_way(&bed.pod, &front_end)?;
        front_end.wait()?;
        bed.pod.replace_empty_dirs()?;
        bed.image.restore_program(program)?;
    }
    bed.query("CREATE TABLE opennebula.vm_pool (oid INTEGER PRIMARY KEY)")?;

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
    let mut front_end = bed.start_services()?;
    back_up(&front_end)?;
    bed.create_data()?;
    front_end.stop()?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    let mut front_end = bed.start_again()?;
    expect(&notes(&front_end)?, &["ONEPOD_RESTORE_OVERWRITE=opennebula"])?;
    front_end.stop()?;
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let mut front_end = bed.start_services()?;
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
        bed.query("SHOW TABLES IN opennebula")? == "onepod_lease",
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
    try_backup(&front_end)?.expect_error(1, &["Lost connection"])?;
    bed.image.restore_program("usr/bin/mysqldump")?;
    fail_on_an_unreadable_file(bed, &front_end)?;
    expect(&list(&front_end)?, &["no backups yet"])?;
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
    create_backed_up(bed)?;
    expect(&drill(bed, &["drill"], 0)?, &["oned works with it"])?;
    let (pack, content) = damage(&bed.pod.path("-backup/data"))?;
    expect(&drill(bed, &["drill"], 1)?, &["the drill has failed"])?;
    // Depending on what is damaged, a backup would fail too.
    fs::write(pack, content)?;

    lose_everything(bed)?;
    bed.pod.set("ONEPOD_START_EMPTY", "yes");
    let mut front_end = bed.start_services()?;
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
    let output = drill(bed, &["drill", "--rehearsal"], 0)?;
    expect(&output, &["STEP", "the upgrade works with the last backup"])?;
    bed.image.replace_program("usr/bin/onedb", BROKEN_ONEDB)?;
    let output = drill(bed, &["drill", "--rehearsal"], 1)?;
    expect(&output, &["the upgrade would fail, and nothing was changed"])?;
    expect(&output, &["undefined method"])
}

/// Without backups, the rehearsal takes a dump of the running database and the files of its volume. A row that the migration does not
/// expect is found while the front-end goes on.
#[fault]
fn rehearsal_with_a_copy(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/import")?;
    let mut front_end = bed.start_with_data()?;
    bed.database.set_schema(&bed.database.schema()?, OLDER)?;
    front_end.run(&["onepod", "dump", "/import/opennebula.sql"])?;
    bed.check_database()?;
    front_end.stop()?;
    let home = bed.pod.path("-import/var/lib");
    fs::create_dir_all(&home)?;
    process::run_line("cp -a", &[&bed.pod.volume(), &home.join("one")])?;
    let command = ["drill", "--rehearsal", "--from", "/import"];
    expect(&drill(bed, &command, 0)?, &["the upgrade works with a copy"])?;
    bed.image.replace_program("usr/bin/onedb", BROKEN_ONEDB)?;
    expect(&drill(bed, &command, 1)?, &["undefined method"])
}

/// Changes bytes in the largest file, which has most of the data. Returns its path and its content before.
fn damage(folder: &Path) -> Result<(PathBuf, Vec<u8>)> {
    let mut packs = Vec::new();
    for file in files_below(folder) {
        packs.push((fs::metadata(&file)?.len(), file));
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
    configure_sftp(bed)?;
    // The first start would wait for this server, which it starts only later.
    bed.pod.set("ONEPOD_START_EMPTY", "yes");
    let mut front_end = bed.start_services()?;
    // The start's own look at the repository must not use up a failure.
    crate::backup_report::wait_for_repository(&front_end, "read")?;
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
    let program = s3::install()?;
    fault(restored_from_s3, |bed| {
        // At most 6 MB/s, and 10 ms more for each answer.
        let slow = relay::delayed(s3::SERVER, Duration::from_millis(10))?;
        let _server = s3::start(bed, &program, slow)?;
        create_backed_up(bed)?;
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
fn serve_identity(port: u16) -> Result<Receiver<String>> {
    let server = TcpListener::bind(("127.0.0.1", port))?;
    let body = format!(
        r#"{{"AccessKeyId": "AKIDOFTHEPOD", "SecretAccessKey": "{SECRET_ACCESS_KEY}", "Token": "", "Expiration": "2100-01-01T00:00:00Z"}}"#
    );
    Ok(http::answer_all(server, "200 OK", &body))
}
