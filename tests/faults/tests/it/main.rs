//! What breaks in real life, broken on purpose. After each fault the API works and has the same data, or the front-end has
//! refused to start and named the cause.
//!
//! `cargo xtask faults` prepares the image and runs all. One alone, as root:
//!
//! ```text
//! TEST_IMAGE=$PWD/.state/unpacked/7.2.0 cargo test -p faults stale_lock
//! ```
//!
//! With `TEST_REPLACE=usr/local/bin/onepod=$PWD/target/debug/onepod` a file of the image is replaced, and with `TEST_KEEP_FILES=1`
//! volume, database and logs stay in `target/tmp`.
//!
//! Real are the image, onepod, MariaDB, runc and the kernel. OpenNebula is real where the image has the vendor's packages. The
//! kubelet's part (mounts, Secrets that change, containers that are restarted) is played by `support::pod`; there are no seccomp
//! profiles and no limits of memory.

mod advice;
mod archive;
mod backup;
mod backup_disks;
mod backup_handover;
mod backup_report;
mod backup_steps;
mod bytecode;
mod cache;
mod clock;
mod credentials;
mod dashboards;
mod database;
mod database_image;
mod declared;
mod disks;
mod drivers;
mod encryption;
mod federation;
mod files;
mod first_start;
mod handover;
mod hosts;
mod hung_start;
mod hypervisor;
mod hypervisor_drivers;
mod import;
mod keys;
mod kills;
mod ldap;
mod lease;
mod logs;
mod metrics;
mod migration;
mod monitoring;
mod mysql;
mod network;
mod operations;
mod outcomes;
mod pods;
mod prelude;
mod protected_paths;
mod purge;
mod quiesce;
mod recover;
mod repository;
mod restore;
mod rollback;
mod rollout;
mod s3;
mod services;
mod setback;
mod stalls;
mod status_quotations;
mod status_summary;
mod stops;
mod stored_recovery;
mod sunstone;
mod tenants;
mod text;
mod unfinished;
mod unsteady;
mod upgrade;
mod uploads;
mod vocabulary;
mod volume;
mod writes;
mod zone_roles;

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use attributes::fault;
use support::testbed::TestBed;
use support::{image, mariadb, namespaces, wait};

/// Only ends a test that hangs: each wait has a deadline of its own, and a busy machine needs several times as long for a whole test.
const TIMEOUT: Duration = Duration::from_mins(5);

/// Runs a test on a front-end of its own, in namespaces of its own. `test` is the test function, which names them.
fn fault<T: Copy>(test: T, body: impl FnOnce(&mut TestBed) -> Result<()>) -> Result<()> {
    fault_within(TIMEOUT, test, body)
}

fn fault_within<T: Copy>(
    timeout: Duration,
    test: T,
    body: impl FnOnce(&mut TestBed) -> Result<()>,
) -> Result<()> {
    let rootfs = image::from_environment()?;
    wait::scale_timeouts(image::timeout_factor(&rootfs) * wait::LOAD_FACTOR);
    wait::back_off();
    let folder = env!("CARGO_TARGET_TMPDIR");
    let template = Path::new(folder).join("mariadb");
    mariadb::template(&template)?;
    namespaces::isolated(test, folder, timeout, |dir| {
        let mut bed = TestBed::new(&rootfs, dir, &template)?;
        bed.image.scale_time("0.1")?;
        for replacement in std::env::var("TEST_REPLACE")
            .iter()
            .flat_map(|all| all.split(','))
        {
            bed.image.replace_by_option(replacement)?;
        }
        bed.run(body)
    })
}
