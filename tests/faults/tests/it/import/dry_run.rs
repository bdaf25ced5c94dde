//! The archive's script, and the commands that only read its result.

use super::*;

pub(super) const SCRIPT: &str = "onepod import --archive-script | HOME=/tmp ONE_AUTH=/var/lib/one/.one/one_auth sh > \
                      /tmp/opennebula.tar.gz";

#[fault]
fn a_running_front_end_is_tried_but_not_imported(bed: &mut TestBed) -> Result<()> {
    // The test bed's first password has characters with which `onedb` cannot log in.
    bed.rotate_database_password()?;
    let mut front_end = bed.start_with_data()?;
    front_end.run(&["sh", "-ec", SCRIPT])?;
    let archive = bed.pod.path(ARCHIVE);
    fs::copy(bed.pod.path("tmp").join(ARCHIVE), &archive)?;
    front_end.stop()?;

    // Another replica is still active when this pod is in maintenance mode.
    let mut second = bed.pod.sibling("second")?;
    let mut other = bed.start_other(&mut second)?;
    other.wait_started()?;
    let mut maintenance_pod = start_with_archive(bed, &archive)?;
    let command = format!("onepod import --compare /tmp/{ARCHIVE} </dev/null >/tmp/compared 2>&1 &");
    maintenance_pod.run(&["sh", "-c", &command])?;
    let wait_for = |text: &str| {
        until("the comparison", Duration::from_mins(1), || {
            expect(&fs::read_to_string(bed.pod.path("tmp/compared"))?, &[text])
        })
    };
    wait_for(&second.hostname)?;
    let later = bed.call("one.vm.allocate", &[Text("CPU=1 MEMORY=1"), Bool(true)])?;
    other.stop()?;
    wait_for(&format!("VM {later} is new"))?;
    maintenance_pod.stop()?;

    lose_everything(bed)?;
    let maintenance_pod = start_with_archive(bed, &archive)?;
    import(&maintenance_pod, ARCHIVE, &["--dry-run"])?
        .expect_error(0, &["Nothing was changed. The source has"])?;
    ensure!(
        bed.query("SELECT table_name FROM information_schema.tables WHERE table_schema = 'opennebula'")?
            .is_empty()
    );
    import(&maintenance_pod, ARCHIVE, &[])?.expect_error(1, &["while the old front-end ran"])
}

#[fault]
fn hosts_can_join_before_the_import(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    fs::remove_file(bed.pod.volume().join(".ssh/ssh_host_ed25519_key"))?;
    let archive = leave_machine(bed)?;
    lose_everything(bed)?;
    bed.pod.set("OPENNEBULA_ADVERTISED_ADDRESS", "192.0.2.1");
    let mut maintenance_pod = start_with_archive(bed, &archive)?;
    maintenance_pod.run(&[
        "tar",
        "-xf",
        &format!("/tmp/{ARCHIVE}"),
        "-C",
        "/",
        "var/lib/one/.ssh",
    ])?;
    let script = ["onepod", "host", "join-script"];
    let early = maintenance_pod.run(&script)?;
    import(&maintenance_pod, ARCHIVE, &[])?.success()?;
    maintenance_pod.stop()?;
    bed.pod.replace_empty_dirs()?;
    ensure!(
        bed.start_services()?.run(&script)? == early,
        "the hosts have other keys than the front-end"
    );
    Ok(())
}
