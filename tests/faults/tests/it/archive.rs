//! Second backups, restores and copies share a repository: each installation removes only what it wrote, and a clone leaves its
//! original alone.

use crate::backup_steps::{
    back_up, configure, list, lose_everything, restart, restore_after_loss, set_secret,
};
use crate::keys::generate;
use crate::prelude::*;
use crate::repository::{give, restic};
use crate::{declared, purge};

/// Replaces `ssh`: notes whom it was to reach.
const RECORDING_SSH: &str = "#!/bin/bash\necho \"$*\" >>/tmp/ssh-calls\nexit 255\n";

/// `keep` says one backup. Those of today stay nevertheless, also after an older one was restored, and so do those of others.
#[fault]
fn only_own_expired_backups_are_removed(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    bed.pod.set("ONEPOD_BACKUP_KEEP", "last=1");
    let front_end = bed.start_with_data()?;
    // With this in the backup, a restored front-end would make up for the runs since then.
    let runs = bed.pod.volume().join(".onepod/timers/backup");
    fs::write(&runs, "2020-01-01T00:00:00Z run\n")?;
    let first = back_up(&front_end)?;
    fs::remove_file(runs)?;
    let own = installation(&front_end)?;
    let expired = plant(bed, &front_end, &own, "2020-01-01")?;
    let foreign = [
        plant(bed, &front_end, "0123abcd", "2020-01-02")?,
        plant(bed, &front_end, "0123abcd", "2020-01-03")?,
    ];
    let second = back_up(&front_end)?;

    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", &first);
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let mut front_end = restart(bed, front_end)?;
    front_end.wait_output(&format!("1 newer backup than {first}; the last is {second}"))?;
    let status = front_end.status()?;
    let mut timers = status["timers"].as_array().into_iter().flatten();
    let timer = timers
        .find(|timer| timer["name"] == "backup")
        .context("no timer")?;
    ensure!(timer["runs"] == 0, "a backup was made up for: {timer}");
    let third = back_up(&front_end)?;
    let list = list(&front_end)?;
    for id in [&first, &second, &third].into_iter().chain(&foreign) {
        ensure!(list.contains(id), "{id} was removed:\n{list}");
    }
    ensure!(!list.contains(&expired), "the expired backup is kept: {list}");
    ensure!(
        list.matches("manual").count() == 3,
        "not three manual backups: {list}"
    );
    front_end.stop()
}

/// A second installation is restored with the values of the first. `latest` is ambiguous until it has adopted the backups of the first.
#[fault]
fn a_successor_adopts_backups(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    let original = installation(&front_end)?;
    let first = back_up(&front_end)?;
    front_end.stop()?;

    let mut front_end = restore_after_loss(bed)?;
    front_end.wait_output("as the replacement of the original")?;
    let second = back_up(&front_end)?;
    front_end.stop()?;

    lose_everything(bed)?;
    bed.expect_refusal(1, &["several installations", &first, &second])?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", &second);
    let mut front_end = bed.start_again()?;
    let row = row(&front_end, |row| row.starts_with(&second))?;
    let between = row.split_whitespace().rev().nth(2).context("no installation")?;
    let unknown = front_end.exec(&[], &["onepod", "backup", "adopt", "nobody"])?;
    unknown.expect_error(64, &[&original])?;
    for other in [original.as_str(), between] {
        front_end.run(&["onepod", "backup", "adopt", other])?;
    }
    let third = back_up(&front_end)?;
    front_end.stop()?;

    let mut front_end = restore_after_loss(bed)?;
    expect_restored_from(&front_end, &third)?;
    front_end.stop()
}

/// The values of the original name its database, and still have the permission of an earlier restore.
#[fault]
fn a_clone_refuses_the_originals_data(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    bed.pod
        .set("OPENNEBULA_INSTALLATION_NAME", "production/opennebula");
    let mut original = bed.start_with_data()?;
    back_up(&original)?;
    let mut clone = bed.pod.sibling("clone")?;
    clone.set("OPENNEBULA_INSTALLATION_NAME", "test/opennebula");
    clone.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    clone.set("ONEPOD_RESTORE_CLONE", "yes");
    clone.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let mut expect_refusal = || {
        clone.replace_empty_dirs()?;
        let mut refused = bed.start_other(&mut clone)?;
        ensure!(refused.wait()? == 1, "{}", refused.output());
        expect(&refused.output(), &["at production/opennebula"])
    };
    expect_refusal()?;
    original.stop()?;
    expect_refusal()?;
    bed.start_in_new_pod()?.stop()
}

/// A clone with the original's values and ssh key reaches no host, runs nothing by itself, and its backups are nobody's `latest`.
#[fault]
fn a_clone_leaves_its_original_alone(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let key = generate(&bed.pod.path("key"))?;
    set_secret(bed, "SSH_PRIVATE_KEY", &key)?;
    bed.image.replace_program("usr/bin/ssh", RECORDING_SSH)?;
    let mut front_end = bed.start_with_data()?;
    let remote = "NAME = remote\nDS_MAD = fs\nTM_MAD = shared\nBRIDGE_LIST = storage.invalid";
    let remote = bed.call("one.datastore.allocate", &[Text(remote), Int(-1)])?;
    let is_real = bed.has_real_packages_for("a clone runs no scheduled action");
    let vm = add_hook_and_action(bed, is_real)?;
    let public = fs::read_to_string(bed.pod.volume().join(".ssh/id_ed25519.pub"))?;
    let original = back_up(&front_end)?;
    let calls = bed.pod.path("tmp/ssh-calls");
    until("the original to call ssh", Duration::from_mins(1), || {
        Ok(fs::metadata(&calls)?)
    })?;
    front_end.stop()?;

    lose_everything(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    bed.pod.set("ONEPOD_RESTORE_CLONE", "yes");
    declared::declare(bed, "cloud: {hosts: {new-host: {}}}")?;
    let front_end = bed.start_again()?;
    declared::wait_for(&front_end, "paused")?;
    let refusal = front_end.exec(&[], &["onepod", "cloud", "apply"])?;
    refusal.expect_error(1, &["is a clone"])?;
    // It stays a clone without the setting.
    bed.pod.environment.remove("ONEPOD_RESTORE_CLONE");
    bed.pod.set("ONEPOD_PURGE_AFTER_DAYS", "1");
    bed.pod.set("ONEPOD_PURGE_SCHEDULE", support::schedule::distant());
    ensure!(!calls.exists(), "{}", fs::read_to_string(&calls)?);
    let mut front_end = restart(bed, front_end)?;
    let status = front_end.run(&["onepod", "status"])?;
    expect(&status, &[&format!("a clone from backup {original}")])?;
    purge::add_finished(bed, "sought", &purge::days_ago(9))?;
    purge::purge(&front_end)?;
    ensure!(purge::finished(bed)? == "sought", "a clone has purged");
    let left = bed.query(
            "USE opennebula; SELECT (SELECT COUNT(*) FROM host_pool WHERE state <> 8) + (SELECT COUNT(*) FROM hook_pool) + \
             (SELECT COUNT(*) FROM schedaction_pool WHERE time > done)",
        )?;
    ensure!(left == "0", "{left} hosts, hooks and actions are left");
    for (id, driver) in [(remote.parse()?, "clone-of-fs"), (1, "fs")] {
        let datastore = bed.call("one.datastore.info", &[Int(id)])?;
        expect(&datastore, &[&format!("<DS_MAD><![CDATA[{driver}]]>")])?;
    }
    ensure!(
        fs::read_to_string(bed.pod.volume().join(".ssh/id_ed25519.pub"))? != public,
        "it has the original's key"
    );
    back_up(&front_end)?;
    if is_real {
        // oned has come to the datastore, and an action that is added now has run while the original's has not.
        front_end.wait_output("Datastore driver 'clone-of-fs' not available")?;
        let witness = allocate_vm(&bed.session(), "NAME = witness")?;
        schedule_release(bed, witness, 1_000_000_000)?;
        until("the scheduler of actions", Duration::from_mins(1), || {
            ensure!(!is_on_hold(bed, witness)?, "it has not run");
            Ok(())
        })?;
        ensure!(is_on_hold(bed, vm)?, "the action of the original has run");
    }
    ensure!(!calls.exists(), "{}", fs::read_to_string(&calls)?);
    front_end.stop()?;

    lose_everything(bed)?;
    let mut front_end = bed.start_again()?;
    let installation = &front_end.status()?["installation"];
    ensure!(
        installation["restored_from"] == original,
        "restored from another installation: {installation}"
    );
    ensure!(installation["clone"] == false, "it is a clone: {installation}");
    front_end.stop()
}

/// Adds a hook, and an action that is due in the restored database. Returns its virtual machine. The simulator has no calls for them.
fn add_hook_and_action(bed: &TestBed, is_real: bool) -> Result<i64> {
    let vm = allocate_vm(&bed.session(), "NAME = scheduled")?;
    if is_real {
        let hook = "NAME = hook\nTYPE = api\nCALL = \"one.vm.allocate\"\nCOMMAND = \"/usr/bin/ssh\"\nARGUMENTS = hook.invalid";
        bed.call("one.hook.allocate", &[Text(hook)])?;
        schedule_release(bed, vm, 2_000_000_000)?;
        // The dump of the backup makes it due, so that the original does not run it.
        let dump = "#!/bin/bash\nset -o pipefail\n\"$0.image\" \"$@\" | sed s/2000000000/1000000000/g\n";
        bed.image.replace_program("usr/bin/mysqldump", dump)?;
    } else {
        bed.query(
            "USE opennebula; INSERT INTO hook_pool (oid, name) VALUES (0, 'hook'); \
             CREATE TABLE IF NOT EXISTS schedaction_pool (oid INTEGER PRIMARY KEY, time INTEGER, done INTEGER); \
             INSERT INTO schedaction_pool (oid, time, done) VALUES (0, 1000000000, -1)",
        )?;
    }
    Ok(vm)
}

fn schedule_release(bed: &TestBed, vm: i64, time: u32) -> Result<()> {
    let action = format!("SCHED_ACTION = [ACTION = release, TIME = {time}]");
    bed.call("one.vm.schedadd", &[Int(vm), Text(&action)]).map(drop)
}

fn is_on_hold(bed: &TestBed, vm: i64) -> Result<bool> {
    Ok(bed
        .call("one.vm.info", &[Int(vm), Bool(false)])?
        .contains("<STATE>2</STATE>"))
}

/// A backup whose tags name no installation is restored, and after an upgrade it counts among those of the installation. With
/// `TEST_EARLIER_RELEASE`, a folder with `onepod` and `services.toml`, that release makes it.
#[fault]
fn a_backup_of_an_earlier_release_is_restored(bed: &mut TestBed) -> Result<()> {
    const RELEASE: [(&str, &str); 2] = [
        ("onepod", "usr/local/bin/onepod"),
        ("services.toml", "usr/share/onepod/services.toml"),
    ];
    configure(bed)?;
    let earlier = std::env::var_os("TEST_EARLIER_RELEASE").map(PathBuf::from);
    let install = |bed: &TestBed, from: &Path| {
        RELEASE
            .iter()
            .try_for_each(|(name, place)| bed.image.replace(place, &from.join(name)))
    };
    if let Some(earlier) = &earlier {
        for (name, place) in RELEASE {
            fs::copy(bed.image.root().join(place), bed.pod.path(name))?;
        }
        install(bed, earlier)?;
    }
    let mut front_end = bed.start_with_data()?;
    back_up(&front_end)?;
    if earlier.is_none() {
        let own = format!("installation={},manual", installation(&front_end)?);
        restic(bed, &["tag", "--tag", "opennebula", "--remove", &own])?;
        fs::remove_file(bed.pod.volume().join(".onepod/installation.json"))?;
        bed.query("DROP TABLE opennebula.onepod_installation")?;
    }
    front_end.stop()?;
    if earlier.is_some() {
        install(bed, &bed.pod.path(""))?;
    }
    let mut front_end = bed.start_again()?;
    let upgraded = back_up(&front_end)?;
    let row = row(&front_end, |row| row.contains("earlier"))?;
    let old = row.split_whitespace().next().context("no id")?;
    front_end.stop()?;
    for (selection, expected) in [(old, old), ("latest", &upgraded)] {
        lose_everything(bed)?;
        bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", selection);
        // What an interrupted restore of that release has left.
        let left = bed.pod.volume().join(".onepod/restored");
        fs::create_dir_all(&left)?;
        give(&bed.pod.volume().join(".onepod"))?;
        let mut front_end = bed.start_again()?;
        ensure!(
            !left.exists(),
            "the files of an interrupted restore stay on the volume"
        );
        expect_restored_from(&front_end, expected)?;
        front_end.stop()?;
    }
    Ok(())
}

fn installation(front_end: &Container) -> Result<String> {
    let status = front_end.status()?;
    Ok(status["installation"]["id"]
        .as_str()
        .context("no installation")?
        .to_owned())
}

fn expect_restored_from(front_end: &Container, backup: &str) -> Result<()> {
    let installation = &front_end.status()?["installation"];
    ensure!(installation["restored_from"] == backup, "{installation}");
    Ok(())
}

/// The first row in the list of backups that fulfils a condition.
fn row(front_end: &Container, is_sought: impl Fn(&str) -> bool) -> Result<String> {
    let backups = list(front_end)?;
    let row = backups.lines().find(|row| is_sought(row));
    Ok(row
        .with_context(|| format!("no such row in {backups}"))?
        .to_owned())
}

/// Adds what looks like a scheduled backup of this cloud from that day. Returns its id.
fn plant(bed: &TestBed, front_end: &Container, installation: &str, day: &str) -> Result<String> {
    let manifest = fs::read_to_string(bed.pod.volume().join(".onepod/backup/manifest.json"))?;
    let manifest: serde_json::Value = serde_json::from_str(&manifest)?;
    let text = |name: &str| manifest[name].as_str().unwrap_or_default();
    let tags = format!(
        "opennebula,cloud={},release={},dump=none,installation={installation}",
        text("cloud"),
        text("release")
    );
    let file = bed.pod.path("hosts").display().to_string();
    let time = format!("{day} 12:00:00");
    restic(bed, &["backup", "--time", &time, "--tag", &tags, &file])?;
    let row = row(front_end, |row| row.contains(day))?;
    Ok(row.split_whitespace().next().unwrap_or_default().to_owned())
}
