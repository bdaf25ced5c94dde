//! Hosts that are declared before they have joined.

use super::*;

const ERROR: &str = "3";
const DISABLED: &str = "4";
const OFFLINE: &str = "8";

fn wait_for_state(bed: &TestBed, host: &str, is_wanted: impl Fn(&str) -> bool) -> Result<()> {
    until(host, Duration::from_secs(20), || {
        let state = bed.query(&format!(
            "SELECT state FROM opennebula.host_pool WHERE name = '{host}'"
        ))?;
        ensure!(is_wanted(&state), "state {state}");
        Ok(())
    })
}

/// The front-end's own sshd stands in for both hosts. They have not joined while their port is a closed one.
#[fault]
fn joined_ones_are_tried_at_once(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_with_data()?;
    let config = bed.pod.volume().join(".ssh/config");
    let packaged = fs::read_to_string(&config)?;
    let use_port = |port: u16| {
        fs::write(
            &config,
            format!("Host late resting\n  HostName 127.0.0.1\n  Port {port}\n{packaged}"),
        )
    };
    use_port(9)?;
    declare(
        bed,
        "cloud: {hosts: {late: {IM_MAD: lxc}, resting: {IM_MAD: lxc}}}",
    )?;
    let mut front_end = crate::backup_steps::restart(bed, front_end)?;
    for host in ["late", "resting"] {
        wait_for_state(bed, host, |state| state == ERROR)?;
    }
    bed.call("one.host.status", &[Int(id(bed, "host", "resting")?), Int(1)])?;
    use_port(2222)?;
    front_end.wait_output("late has joined, so OpenNebula tries it again now")?;
    wait_for_state(bed, "late", |state| ![ERROR, OFFLINE].contains(&state))?;
    wait_for_state(bed, "resting", |state| state == DISABLED)?;

    // As a kill between the two calls of the retry leaves a host. A running front-end could remove the note with a retry of its own.
    let late = id(bed, "host", "late")?;
    bed.call("one.host.status", &[Int(late), Int(2)])?;
    front_end.stop()?;
    let note = bed.pod.volume().join(".onepod/restarted-host");
    fs::write(&note, late.to_string())?;
    let mut front_end = bed.start_in_new_pod()?;
    wait_for_state(bed, "late", |state| state != OFFLINE)?;

    // An old note must not undo what an operator has done since.
    let resting = id(bed, "host", "resting")?;
    bed.call("one.host.status", &[Int(resting), Int(2)])?;
    front_end.stop()?;
    fs::write(&note, resting.to_string())?;
    fs::File::open(&note)?.set_modified(std::time::UNIX_EPOCH)?;
    let _front_end = bed.start_in_new_pod()?;
    until("the removal of the note", Duration::from_secs(20), || {
        ensure!(!note.exists(), "it is still there");
        Ok(())
    })?;
    wait_for_state(bed, "resting", |state| state == OFFLINE)
}
