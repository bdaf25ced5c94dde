//! Requests to restore stay in the settings, volumes are lost one by one, and the repository is not as on a good day.

use support::opennebula::new_host;

use crate::backup_steps::{
    STUCK_MYSQL, back_up, configure, create_backed_up, drill, lose_everything, notes, restart,
    restore_after_loss,
};
use crate::import::{import, start_maintenance};
use crate::pods::add_second_with_backups;
use crate::prelude::*;
use crate::repository::{RESTIC, kill_half_way};

/// After one restore over the database, nothing rewinds it: no mistyped id, removed token, refused import or earlier value.
#[fault]
fn a_request_counts_once(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let front_end = bed.start_with_data()?;
    let backup = back_up(&front_end)?;
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    bed.pod.set("ONEPOD_RESTORE_TOKEN", "first");
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "0badc0de");
    let front_end = restart(bed, front_end)?;
    let said = notes(&front_end)?;
    expect(&said, &["nothing was restored", "no backup 0badc0de"])?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    let front_end = restart(bed, front_end)?;
    expect(&notes(&front_end)?, &["the database that was replaced"])?;
    bed.pod.set("ONEPOD_RESTORE_TOKEN", "second");
    let front_end = restart(bed, front_end)?;
    expect(&notes(&front_end)?, &["the database that was replaced"])?;
    // `restart` fails without this from now on.
    bed.create_data()?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", &backup);
    let front_end = restart(bed, front_end)?;
    expect(&notes(&front_end)?, &["has served for another backup"])?;
    let mut front_end = restart(bed, front_end)?;
    ensure!(
        notes(&front_end)?.is_empty(),
        "a value that was left in warns at every start"
    );
    front_end.stop()?;

    let maintenance = start_maintenance(bed)?;
    fs::write(
        bed.pod.path("tmp/other.sql"),
        "-- MariaDB dump\nCREATE TABLE `posts` (`id` int);\n-- Dump completed\n",
    )?;
    let refused = import(&maintenance, "other.sql", &["--overwrite", "opennebula"])?;
    expect(&refused.text(), &["not of OpenNebula", "Nothing was changed"])?;
    let front_end = restart(bed, maintenance)?;
    bed.pod.environment.remove("ONEPOD_RESTORE_TOKEN");
    let mut front_end = restart(bed, front_end)?;
    front_end.stop()?;
    // The database remembers by itself.
    bed.pod.set("ONEPOD_RESTORE_TOKEN", "first");
    bed.pod.replace_volume()?;
    let mut front_end = bed.start_services()?;
    bed.check_database()?;
    front_end.stop()
}

/// An empty database gets no empty cloud and no old backup without a word.
#[fault]
fn a_loss_is_not_hidden(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let old = create_backed_up(bed)?;
    bed.database.clear()?;
    expect_wait(
        bed,
        &[&old, "ONEPOD_RESTORE_SNAPSHOT=latest", "ONEPOD_START_EMPTY=yes"],
    )?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", &old);
    let mut front_end = bed.start_again()?;
    bed.create_data()?;
    let new = back_up(&front_end)?;
    front_end.stop()?;

    lose_everything(bed)?;
    expect_wait(bed, &["left from an earlier time", &new])?;
    bed.pod.environment.remove("ONEPOD_RESTORE_SNAPSHOT");
    expect_wait(bed, &["the repository has backups", &new])?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    bed.start_again()?.stop()
}

/// Starts a front-end that must stay not ready with these words, and stops it.
pub(crate) fn expect_wait(bed: &mut TestBed, words: &[&str]) -> Result<()> {
    let mut front_end = bed.start()?;
    front_end.wait_unready(words)?;
    front_end.stop()?;
    bed.pod.replace_empty_dirs()
}

/// Datastores on a volume of their own come back, in a drill too. Then the front-end's volume alone is lost and restored.
#[fault]
fn mounted_datastores_and_a_lost_volume_are_restored(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let shared = [
        "/var/lib/one/datastores",
        "/var/lib/one/oneform",
        "/var/lib/one/oneks",
    ];
    shared.iter().try_for_each(|mount| bed.pod.add_volume(mount))?;
    let [image, state] =
        ["datastores/1/saved", "oneform/state"].map(|file| bed.pod.path(&format!("-var-lib-one-{file}")));
    let lose_shared = |bed: &TestBed| {
        let folders = shared.map(|mount| bed.pod.path(&mount.replace('/', "-")));
        process::run(
            Command::new("find")
                .args(folders)
                .args(["-mindepth", "1", "-delete"]),
        )
    };
    let mut front_end = bed.start_with_data()?;
    let absent = allocate_image(bed, &front_end)?;
    for file in [&image, &state] {
        fs::write(file, "saved")?;
    }
    let expect_files = || {
        for file in [&image, &state] {
            ensure!(fs::read(file)? == b"saved", "{file:?} has another content");
        }
        Ok(())
    };
    back_up(&front_end)?;
    front_end.stop()?;
    lose_shared(bed)?;
    drill(bed, &["drill"], 0)?;
    expect_files().context("after the drill")?;

    lose_everything(bed)?;
    lose_shared(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    let mut front_end = bed.start_services()?;
    expect_files()?;
    let loss = format!("the files of 1 image are absent: lost (id {absent})");
    expect(&notes(&front_end)?, &[&loss])?;
    let newer = bed.call("one.host.allocate", &new_host("newer.invalid"))?;
    front_end.stop()?;

    bed.pod.replace_volume()?;
    fs::write(&image, "newer")?;
    let mut front_end = bed.start_services()?;
    expect(&notes(&front_end)?, &["ONEPOD_RESTORE_VOLUME_ONLY"])?;
    front_end.stop()?;
    bed.pod.set("ONEPOD_RESTORE_VOLUME_ONLY", "yes");
    let mut front_end = bed.start_services()?;
    bed.login()?;
    bed.call("one.host.info", &[Int(newer.parse()?)])?;
    ensure!(
        bed.pod.volume().join("remotes/hooks/kept").exists(),
        "the volume was not restored"
    );
    ensure!(
        fs::read(&image)? == b"newer",
        "an image of the database was rewound"
    );
    front_end.stop()
}

/// Creates an image, and removes its file. Returns its id.
fn allocate_image(bed: &TestBed, front_end: &Container) -> Result<String> {
    fs::write(bed.pod.path("var-tmp/script"), "text")?;
    let template = [
        Text("NAME = lost\nTYPE = CONTEXT\nPATH = /var/tmp/script"),
        Int(2),
    ];
    // oned refuses until it has monitored the datastore.
    let id = until("an image", Duration::from_mins(1), || {
        bed.call("one.image.allocate", &template)
    })?;
    let source = until("its file", Duration::from_mins(1), || {
        let image = bed.call("one.image.info", &[Int(id.parse()?)])?;
        let source = image
            .split_once("<SOURCE><![CDATA[/")
            .and_then(|(_, rest)| rest.split_once("]]>"));
        Ok(format!("/{}", source.context("it has no source")?.0))
    })?;
    front_end.run(&["rm", "-f", &source])?;
    Ok(id)
}

/// A killed `restic check` has left its lock, and nobody can write to the repository. Afterwards the backups get another one.
#[fault]
fn a_locked_read_only_repository_is_restored_and_replaced(bed: &mut TestBed) -> Result<()> {
    const KILLED_CHECK: &str = r#"export RESTIC_REPOSITORY=/backup RESTIC_PASSWORD_FILE=$ONEPOD_BACKUP_PASSWORD_FILE
        until [[ $(ls /backup/locks | grep -v tmp) ]]; do
          "$0" --no-cache check --read-data >/dev/null &
          until [[ $(ls /backup/locks | grep -v tmp) ]] || ! kill -0 $!; do :; done
          kill -KILL $!; wait
        done; chmod -R a-w /backup/*"#;
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    back_up(&front_end)?;
    front_end.run(&["bash", "-c", KILLED_CHECK, &format!("/{RESTIC}")])?;
    front_end.stop()?;
    let mut front_end = restore_after_loss(bed)?;
    front_end.run(&["onepod", "backup", "verify"])?;

    bed.pod.add_volume("/second")?;
    for repository in ["/second/a", "/second/b"] {
        let folder = bed.pod.path(&repository.replacen('/', "-", 1));
        process::run_line("install -d -m 777", &[&folder])?;
        bed.pod.set("ONEPOD_BACKUP_REPOSITORY", repository);
        front_end = restart(bed, front_end)?;
        back_up(&front_end)?;
    }
    front_end.stop()?;
    bed.pod.add_volume("/third")?;
    bed.pod.set("ONEPOD_BACKUP_REPOSITORY", "/third");
    let output = drill(bed, &["drill", "--rehearsal"], 0)?;
    expect(&output, &["your data was not tried"])
}

/// One of two front-ends is killed while it restores. The other one restores, and the first one does not do it again.
#[fault]
fn two_front_ends_restore_once(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second_with_backups(bed)?;
    for pod in [&mut bed.pod, &mut second] {
        pod.set("ONEPOD_OWN_VOLUME", "yes");
    }
    create_backed_up(bed)?;
    for pod in [&mut bed.pod, &mut second] {
        pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    }
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    bed.image.replace_program("usr/bin/mysql", STUCK_MYSQL)?;
    let mut first = bed.start()?;
    kill_half_way(&bed.pod, &first)?;
    first.wait()?;
    bed.image.restore_program("usr/bin/mysql")?;
    bed.query("CREATE TABLE opennebula.vm_pool (oid INTEGER PRIMARY KEY)")?;

    let mut other = bed.start_other(&mut second)?;
    other.wait_started()?;
    bed.check_database()?;
    bed.create_data()?;
    bed.pod.replace_empty_dirs()?;
    let mut first = bed.start()?;
    first.wait_unready(&["is active"])?;
    other.signal(Signal::TERM)?;
    first.wait_started()?;
    bed.check_database()?;
    first.stop()
}
