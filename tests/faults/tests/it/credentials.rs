//! Secrets that change, lack a key, or belong to a volume or a database that is gone.

use support::container::Service;
use support::leaks::files_below;
use support::opennebula::{self, call};
use support::random::hexadecimal;

use crate::prelude::*;
use crate::restore::expect_wait;

pub(crate) const SLAVE: &str = "oned: {FEDERATION: {MODE: SLAVE, MASTER_ONED: 'http://127.0.0.1:9/RPC2'}}\n";

/// Ends a hung wait for a changed Secret. `until` scales it, so no test here checks how soon a change acts.
pub(crate) const ROTATION_TIMEOUT: Duration = Duration::from_secs(30);

/// Oneadmin's password changes in the Secret, first under a running front-end and then while it is down: the new one works without
/// a restart, the old one does not.
#[fault]
fn oneadmin_password_is_rotated(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let init = front_end.pid()?;
    let oned = front_end.service("oned")?;
    let old = rotate_oneadmin(bed)?;
    expect_only_new_password(bed, &old)?;
    wait_for_file(bed, "one_auth", &format!("oneadmin:{}", bed.oneadmin))?;
    expect_undisturbed(&mut front_end, init, &oned)?;
    bed.check_data()?;
    front_end.stop()?;

    let old = rotate_oneadmin(bed)?;
    bed.pod.replace_empty_dirs()?;
    let _front_end = bed.start_services()?;
    expect_only_new_password(bed, &old)?;
    bed.check_data()
}

/// Changes the Secret; returns the old password.
fn rotate_oneadmin(bed: &mut TestBed) -> Result<String> {
    let old = std::mem::replace(&mut bed.oneadmin, word(24));
    bed.pod.set_secret("oneadmin-password", Some(&bed.oneadmin))?;
    bed.learn_secrets();
    Ok(old)
}

fn expect_only_new_password(bed: &TestBed, old: &str) -> Result<()> {
    until("the new password", ROTATION_TIMEOUT, || {
        bed.call("one.userpool.info", &[])
    })?;
    let refused = call(&format!("oneadmin:{old}"), "one.userpool.info", &[]).is_err();
    ensure!(refused, "the old password still works");
    Ok(())
}

/// Waits until a file of `.one` has this line.
fn wait_for_file(bed: &TestBed, name: &str, line: &str) -> Result<()> {
    until(&format!("{name} with the new secret"), ROTATION_TIMEOUT, || {
        let text = fs::read_to_string(bed.pod.volume().join(".one").join(name))?;
        ensure!(text.trim_end() == line, "it has another one");
        Ok(())
    })
}

/// Fails unless the front-end is ready in the same container with the same oned.
pub(crate) fn expect_undisturbed(front_end: &mut Container, init: u32, oned: &Service) -> Result<()> {
    front_end.expect_running()?;
    ensure!(front_end.pid()? == init, "the container was restarted");
    front_end.expect_not_restarted(oned)?;
    front_end.wait_ready()
}

/// Oneadmin's password changes in OpenNebula and not in the Secret, under a running front-end and while it is down: not ready with
/// the setting and the next step, alive, and ready once the Secret has it.
#[fault]
fn oneadmin_password_changed_by_hand(bed: &mut TestBed) -> Result<()> {
    let reason = ["oned", "one_auth", "ONEADMIN_PASSWORD"];
    let mut front_end = bed.start_with_data()?;
    let init = front_end.pid()?;
    let oned = front_end.service("oned")?;
    change_by_hand(bed)?;
    front_end.wait_unready(&reason)?;
    front_end.expect_alive()?;
    bed.check_data()
        .context("the API must work with the new password")?;
    bed.pod.set_secret("oneadmin-password", Some(&bed.oneadmin))?;
    front_end.wait_ready()?;
    expect_undisturbed(&mut front_end, init, &oned)?;

    change_by_hand(bed)?;
    front_end.stop()?;
    let mut front_end = bed.start()?;
    front_end.wait_unready(&reason)?;
    bed.pod.set_secret("oneadmin-password", Some(&bed.oneadmin))?;
    front_end.wait_started()?;
    bed.check_data()?;
    let pending = bed.pod.volume().join(".one/one_auth.pending");
    ensure!(!pending.exists(), "one_auth.pending is still there");
    Ok(())
}

/// `oneuser passwd 0`, by an operator who forgets the Secret.
fn change_by_hand(bed: &mut TestBed) -> Result<()> {
    let new = word(24);
    bed.call("one.user.passwd", &[Int(0), Text(&new)])?;
    bed.oneadmin = new;
    bed.secrets.add("oneadmin's password", &bed.oneadmin);
    bed.learn_secrets();
    Ok(())
}

/// As under Compose and `docker run`. The second start leaves a secret in oned's form, as a cloud of the packages has it.
#[fault]
fn only_an_existing_cloud_keeps_a_secret_of_oned(bed: &mut TestBed) -> Result<()> {
    const ADVICE: &str = "rotate serveradmin";
    let page = include_str!("../../../../docs/credentials.md");
    let command = page
        .lines()
        .find(|line| line.ends_with(ADVICE))
        .context("the page has no such command")?;
    let rotate = ["sh", "-c", &command.replace("kubectl opennebula", "onepod")];
    let folder = bed.pod.volume().join(".one");
    let read = |name| fs::read_to_string(folder.join(name));
    let is_advised = |front_end: &Container| {
        anyhow::Ok(
            front_end
                .exec(&[], &["onepod", "status"])?
                .text()
                .contains(ADVICE),
        )
    };
    bed.pod.environment.remove("ONE_KEY_FILE");
    let setting = bed.pod.environment.remove_entry("SERVERADMIN_SECRET_FILE");
    let mut front_end = bed.start_with_data()?;
    ensure!(!is_advised(&front_end)? && read("sunstone_auth")?.contains(char::is_uppercase));
    let key = read("one_key")?;
    front_end.stop()?;

    bed.pod.environment.extend(setting);
    let mut front_end = bed.start_services()?;
    front_end
        .exec(&[], &rotate)?
        .expect_error(1, &["SERVERADMIN_SECRET"])?;
    ensure!(!is_advised(&front_end)?);
    let weak = read("sunstone_auth")?;
    front_end.stop()?;

    bed.pod.environment.remove("SERVERADMIN_SECRET_FILE");
    let mut front_end = bed.start_services()?;
    ensure!(is_advised(&front_end)? && read("sunstone_auth")? == weak);
    bed.login()?;
    expect(&front_end.run(&rotate)?, &["serveradmin has a new secret"])?;
    bed.login()?;
    front_end.wait_started()?;
    ensure!(!is_advised(&front_end)? && read("oneflow_auth")? != weak && read("one_key")? == key);
    ensure!(opennebula::session_status(&opennebula::login("oneadmin", &bed.oneadmin)?)? == 200);
    bed.check_data()
}

/// Serveradmin's secret changes under a running front-end: all services log in with the new one, and oned keeps running.
#[fault]
fn serveradmin_secret_is_rotated(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let init = front_end.pid()?;
    let oned = front_end.service("oned")?;
    let fireedge = front_end.service("fireedge")?;
    let new = hexadecimal(64);
    bed.pod.set_secret("serveradmin-secret", Some(&new))?;
    bed.learn_secrets();
    let line = format!("serveradmin:{new}");
    wait_for_file(bed, "sunstone_auth", &line)?;
    front_end.wait_restarted(&fireedge)?;
    bed.login()?;
    for name in ["oneflow_auth", "onegate_auth"] {
        let text = fs::read_to_string(bed.pod.volume().join(".one").join(name))?;
        ensure!(text.trim_end() == line, "{name} has another secret");
    }
    expect_undisturbed(&mut front_end, init, &oned)?;
    front_end.wait_started()?;
    bed.check_data()
}

/// The database's password changes under a running front-end: the new one is used without a new container, also after the
/// database has restarted.
#[fault]
fn database_password_is_rotated(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let init = front_end.pid()?;
    let new = bed.rotate_database_password()?;
    bed.secrets.add("new database password", &new);
    until("oned.conf with the new password", ROTATION_TIMEOUT, || {
        let text = fs::read_to_string(bed.pod.path("etc/oned.conf"))?;
        ensure!(text.contains(&new), "it has the old one");
        Ok(())
    })?;
    // Open connections would hide an old password.
    bed.database.restart()?;
    front_end.wait_started()?;
    until("the API", ROTATION_TIMEOUT, || bed.check_database())?;
    front_end.wait_ready()?;
    front_end.expect_running()?;
    ensure!(front_end.pid()? == init, "the container was restarted");
    bed.check_data()
}

/// A key disappears from the Secret: a running front-end continues, and a start is refused with the setting and the file.
#[fault]
fn missing_key_is_named(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    bed.pod.set_secret("oneadmin-password", None)?;
    front_end.wait_output("the mounted values are ignored")?;
    bed.check_data().context("without the key")?;
    front_end.wait_ready()?;
    front_end.stop()?;
    bed.pod.replace_empty_dirs()?;
    bed.expect_refusal(
        64,
        &[
            "ONEADMIN_PASSWORD_FILE",
            "/run/secrets/opennebula/oneadmin-password",
        ],
    )?;
    bed.pod.set_secret("oneadmin-password", Some(&bed.oneadmin))?;
    bed.start_again().map(drop)
}

/// The volume is lost and the database is the old one: the credentials are restored, and all services log in.
#[fault]
fn lost_volume(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    bed.learn_secrets();
    bed.pod.replace_volume()?;
    bed.pod.replace_empty_dirs()?;
    for _ in 0..2 {
        let mut front_end = bed.start_services()?;
        bed.check_database()?;
        bed.login()?;
        front_end.stop()?;
    }
    Ok(())
}

/// The database is lost and the volume is the old one: the front-end waits. On request there is a new database, once; stale credentials are moved aside and named, and the files
/// of the user stay.
#[fault]
fn lost_database(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    bed.learn_secrets();
    bed.database.clear()?;
    bed.pod.replace_empty_dirs()?;
    expect_wait(
        bed,
        &[
            "this volume was in use before",
            "ONEPOD_RESTORE_SNAPSHOT",
            "ONEPOD_START_EMPTY=yes",
        ],
    )?;
    bed.pod.set("ONEPOD_START_EMPTY", "yes");
    let mut front_end = bed.start_services()?;
    bed.check_writable()?;
    bed.login()?;
    bed.check_files()?;
    let folder = bed.pod.volume().join(".one");
    let files = files_below(&folder);
    let names = files
        .iter()
        .filter_map(|path| Some(path.strip_prefix(&folder).ok()?.display().to_string()));
    let in_use = |name: &str| !name.contains('/') && (name.ends_with("_auth") || name.ends_with("_key"));
    let stale: Vec<_> = names
        .filter(|name| name.contains("_auth") && !in_use(name))
        .collect();
    ensure!(!stale.is_empty(), "the stale credentials were not moved aside");
    let output = front_end.output();
    for name in stale {
        ensure!(
            name.split('/').all(|part| output.contains(part)),
            "the log does not name {name}"
        );
    }
    front_end.stop()?;
    bed.database.clear()?;
    expect_wait(bed, &["to a new word"])
}

/// A slave would forward a change of these users to its master. This one's master is a closed port of the test's network.
#[fault]
fn a_federation_slave_changes_no_user(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    bed.pod.set_config(SLAVE)?;
    bed.pod.replace_empty_dirs()?;
    for key in ["oneadmin-password", "serveradmin-secret"] {
        bed.pod.set_secret(key, Some(&word(32)))?;
    }
    let mut front_end = bed.start()?;
    front_end.wait_output("SERVERADMIN_SECRET is ignored")?;
    front_end.wait_output("ONEADMIN_PASSWORD is ignored")?;
    bed.call("one.userpool.info", &[])?;
    ensure!(
        !front_end.output().contains("one.user.passwd"),
        "a password was sent"
    );
    Ok(())
}
