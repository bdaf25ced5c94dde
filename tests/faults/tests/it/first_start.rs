//! The first start on an empty database is interrupted. oned's bootstrap is not atomic and cannot be repeated, so the next start
//! must begin with an empty database again.

use anyhow::bail;
use support::wait::{INTERVAL, until_every};

use crate::prelude::*;
use crate::{TIMEOUT, fault_within};

/// How many first starts are interrupted, unless `FAULTS_FIRST_STARTS` has another number.
const ROUNDS: u32 = 6;
/// Some more than a bootstrap has.
const MAX_STATEMENTS: u64 = 260;
const READY_TIMEOUT: Duration = Duration::from_mins(1);
const MAX_STARTS: u32 = 4;

/// What every complete bootstrap has created, as one line.
const CONTENTS: &str = "SELECT CONCAT_WS(' ', (SELECT COUNT(*) FROM opennebula.user_pool WHERE oid IN (0, 1)), \
    (SELECT COUNT(*) FROM opennebula.group_pool WHERE oid IN (0, 1)), (SELECT COUNT(*) FROM opennebula.group_quotas), \
    (SELECT COUNT(*) FROM opennebula.cluster_pool WHERE oid = 0), \
    (SELECT COUNT(*) FROM opennebula.datastore_pool WHERE oid IN (0, 1, 2)), \
    (SELECT COUNT(*) FROM opennebula.cluster_datastore_relation WHERE cid = 0), \
    (SELECT COUNT(*) FROM opennebula.zone_pool WHERE oid = 0), (SELECT COUNT(*) FROM opennebula.vdc_pool WHERE oid = 0), \
    (SELECT COUNT(*) FROM opennebula.acl WHERE oid < 6), \
    (SELECT COUNT(*) FROM opennebula.pool_control WHERE last_oid >= 99 AND tablename IN ('cluster_pool', 'datastore_pool', \
    'group_pool', 'marketplace_pool', 'secgroup_pool', 'vdc_pool', 'zone_pool')), \
    (SELECT state FROM opennebula.onepod_bootstrap))";
const COMPLETE: &str = "2 2 2 1 3 3 1 1 6 7 complete";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Victim {
    Container,
    Oned,
    Database,
}

/// Container, oned and database are killed in turn after a random number of statements: the cloud is complete afterwards.
#[fault]
fn interrupted_bootstrap_is_repeated() -> Result<()> {
    let rounds = std::env::var("FAULTS_FIRST_STARTS")
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(ROUNDS);
    fault_within(
        TIMEOUT * rounds.div_ceil(ROUNDS),
        interrupted_bootstrap_is_repeated,
        |bed| {
            for round in 0..rounds {
                let victim = [Victim::Container, Victim::Oned, Victim::Database][round as usize % 3];
                let statements = rand::random_range(1..MAX_STATEMENTS);
                let mut front_end = interrupt(bed, victim, statements)?;
                wait_ready(bed, &mut front_end)?;
                let contents = bed.query(CONTENTS)?;
                ensure!(
                    contents == COMPLETE,
                    "{victim:?} killed after {statements} statements: the cloud has {contents}, a complete one {COMPLETE}"
                );
                front_end.stop()?;
                bed.database.clear()?;
                bed.pod.set("ONEPOD_START_EMPTY", &format!("round-{round}"));
            }
            Ok(())
        },
    )
}

/// Starts a front-end, and kills the victim when the server has processed this many statements more.
fn interrupt(bed: &mut TestBed, victim: Victim, statements: u64) -> Result<Container> {
    let before = processed(bed)?;
    let mut front_end = bed.start()?;
    until_every(INTERVAL, "the bootstrap", READY_TIMEOUT, || {
        let ready = front_end.get("/readyz").is_ok_and(|answer| answer.status == 200);
        let reached = processed(bed)?.saturating_sub(before) >= statements;
        ensure!(reached || ready, "fewer than {statements} statements");
        ensure!(
            victim != Victim::Oned || front_end.service("oned")?.pid.is_some(),
            "oned is not running"
        );
        Ok(())
    })?;
    match victim {
        Victim::Container => {
            front_end.kill()?;
            front_end = bed.start()?;
        }
        Victim::Oned => front_end.signal_service(&front_end.service("oned")?, Signal::KILL)?,
        Victim::Database => {
            bed.database.restart()?;
        }
    }
    Ok(front_end)
}

/// How many statements the server has processed since its start.
fn processed(bed: &TestBed) -> Result<u64> {
    let status = bed.query("SHOW GLOBAL STATUS LIKE 'Queries'")?;
    Ok(status
        .split_whitespace()
        .last()
        .and_then(|number| number.parse().ok())
        .unwrap_or_default())
}

/// Waits until the front-end is ready, and starts a new container when one exits, as Kubernetes does.
fn wait_ready(bed: &mut TestBed, front_end: &mut Container) -> Result<()> {
    for _ in 0..MAX_STARTS {
        if front_end.exit_code()?.is_some() {
            *front_end = bed.start()?;
        }
        let ready = until("the front-end ready or exited", READY_TIMEOUT, || {
            let ready = front_end.get("/readyz").is_ok_and(|answer| answer.status == 200);
            ensure!(ready || front_end.exit_code()?.is_some(), "not ready");
            Ok(ready)
        })?;
        if ready {
            return Ok(());
        }
    }
    bail!("it exited {MAX_STARTS} times")
}
