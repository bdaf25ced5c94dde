//! An active front-end that renews its lease and cannot serve gives way, but only to a standby that can. The scenarios on several nodes
//! have the cases that Kubernetes causes.

use support::pod::Pod;
use support::process::Running;
use support::relay::Gate;

use crate::lease::{AFTER_A_LOSS, expect_holder, start_standby};
use crate::pods::add_second;
use crate::prelude::*;
use crate::writes::update;

/// The times of docs/failover.md.
const WITHOUT_CONNECTIONS: Duration = Duration::from_secs(20);
pub(crate) const HUNG: Duration = Duration::from_secs(45);

fn behind_gate(pod: &mut Pod) -> Result<Gate> {
    let gate = Gate::to(([127, 0, 0, 1], 3306).into())?;
    pod.set("DB_PORT", &gate.address.port().to_string());
    Ok(gate)
}

/// The connection of the lease selects no database, and lives on.
fn kill_sessions_of_oned(bed: &TestBed) -> Result<()> {
    let kills = bed.query(
        "SELECT CONCAT('KILL ', id, ';') FROM information_schema.processlist WHERE db = 'opennebula'",
    )?;
    bed.query(&kills).map(drop)
}

/// First neither front-end gets a new connection, and nothing changes hands. Then the standby does.
#[fault]
fn a_holder_without_new_connections_gives_way(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second(bed)?;
    let gates = [behind_gate(&mut bed.pod)?, behind_gate(&mut second)?];
    let mut first = bed.start_with_data()?;
    let mut standby = start_standby(bed, &mut second)?;

    gates.iter().for_each(Gate::close);
    kill_sessions_of_oned(bed)?;
    standby.wait_output("does not serve, because it cannot open new connections")?;
    pause(Duration::from_secs(8));
    first.expect_running()?;
    expect_holder(bed, &bed.pod, Duration::ZERO)?;

    gates[1].open();
    expect_holder(bed, &second, WITHOUT_CONNECTIONS)?;
    bed.expect_exit(
        &mut first,
        1,
        &["gives way to pod second", "cannot open new connections"],
    )?;
    standby.wait_started()?;
    bed.check_database()?;
    let lease = standby.status()?["lease"].take();
    let downtime = lease["takeover"]["downtime_seconds"].as_u64();
    ensure!(
        downtime >= Some(12),
        "the time before the takeover is not counted: {lease}"
    );
    Ok(())
}

/// A standby takes the lease on its old connection, and its start gets no other.
#[fault]
fn a_start_without_new_connections_gives_way(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second(bed)?;
    let gate = behind_gate(&mut second)?;
    let mut first = bed.start_with_data()?;
    let mut shut_out = start_standby(bed, &mut second)?;
    gate.close();
    first.stop()?;
    expect_holder(bed, &second, AFTER_A_LOSS)?;

    let mut first = bed.start()?;
    first.wait_output("is active; this front-end takes over")?;
    expect_holder(bed, &bed.pod, WITHOUT_CONNECTIONS)?;
    ensure!(shut_out.wait()? == 1);
    ensure!(shut_out.output().contains("gives way to pod"));
    first.wait_started()?;
    bed.check_data()
}

#[fault]
fn a_hung_oned_gives_way(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second(bed)?;
    let mut first = bed.start_with_data()?;
    let mut standby = start_standby(bed, &mut second)?;
    first.signal_service(&first.service("oned")?, Signal::STOP)?;
    expect_holder(bed, &second, HUNG)?;
    bed.expect_exit(&mut first, 1, &["oned neither answers nor uses the database"])?;
    standby.wait_started()?;
    bed.check_database()
}

/// A dashboard keeps a pool of connections, which oned's user can see. Neither a takeover nor a later start waits for it, and no log speaks
/// of corruption.
#[fault]
fn a_pool_of_readers_delays_no_takeover(bed: &mut TestBed) -> Result<()> {
    const READERS: usize = 5;
    let mut second = add_second(bed)?;
    let mut first = bed.start_with_data()?;
    let mut standby = start_standby(bed, &mut second)?;
    bed.query(
        "GRANT PROCESS ON *.* TO oneadmin; CREATE USER reader@localhost; GRANT SELECT ON opennebula.* TO reader@localhost; KILL USER oneadmin",
    )?;
    let mut reader = bed.database.client("reader");
    reader.arg("--execute=DO SLEEP(600)");
    let _pool = (0..READERS)
        .map(|_| Running::start(&mut reader))
        .collect::<Result<Vec<_>>>()?;
    until("the readers", Duration::from_secs(10), || {
        let count = bed.query("SELECT COUNT(*) FROM information_schema.processlist WHERE user = 'reader'")?;
        ensure!(count == READERS.to_string(), "{count}");
        update(&bed.session(), "before")
    })?;

    first.kill()?;
    standby.wait_started()?;
    ensure!(!standby.output().contains("corrupt"), "{}", standby.output());
    standby.stop()?;
    bed.start_again().map(drop)
}
