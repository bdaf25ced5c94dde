//! A newer image on the database and volume of an older release, from the outside: what users notice, and how long.

use std::time::Instant;

use crate::backup_steps::lose_everything;
use crate::prelude::*;

/// The schema of each line of releases that the image can migrate; that of the image itself comes last.
const LINES: [&str; 4] = ["6.10.0", "7.0.0", "7.2.0", "7.4.0"];

/// A driver that the user has changed, below the volume.
const DRIVER: &str = "remotes/etc/vnm/OpenNebulaNetwork.conf";

/// From every older line, with MariaDB and with sqlite: data, passwords and changed drivers are there. The table has the seconds
/// without changes, from the request to stop the old pod.
#[fault]
fn upgrades_from_every_line(bed: &mut TestBed) -> Result<()> {
    let with_server = bed.pod.environment.clone();
    println!("database  from    to      seconds without changes");
    for backend in ["mysql", "sqlite"] {
        if backend == "sqlite" {
            bed.pod.use_sqlite();
        }
        for from in LINES {
            let mut front_end = bed.start_with_data()?;
            let version = schema(&front_end, backend, bed)?;
            if from == version {
                front_end.stop()?;
                lose_everything(bed)?;
                break;
            }
            let driver = bed.pod.volume().join(DRIVER);
            let changed = fs::read_to_string(&driver)? + "\n# mine\n";
            fs::write(&driver, &changed)?;
            set_schema(&front_end, backend, bed, &version, from)?;
            let seconds = replace_pod(bed, front_end)?;
            ensure!(
                fs::read_to_string(&driver)? == changed,
                "{from}: a changed driver was replaced"
            );
            println!("{backend:<9} {from:<7} {version:<7} {seconds:.1}");
            lose_everything(bed)?;
        }
        bed.pod.environment.clone_from(&with_server);
    }
    Ok(())
}

/// Stops the pod and starts a new one; returns the seconds until changes are accepted again.
fn replace_pod(bed: &mut TestBed, mut front_end: Container) -> Result<f64> {
    let start = Instant::now();
    front_end.stop()?;
    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start()?;
    until("changes are accepted", Duration::from_mins(1), || {
        front_end.expect_running()?;
        bed.check_writable()
    })?;
    let seconds = start.elapsed().as_secs_f64();
    front_end.wait_started()?;
    bed.check_data()?;
    front_end.stop()?;
    Ok(seconds)
}

const QUERY: &str = "SELECT version FROM local_db_versioning ORDER BY oid DESC LIMIT 1";

fn schema(front_end: &Container, backend: &str, bed: &TestBed) -> Result<String> {
    if backend == "mysql" {
        return bed.database.schema();
    }
    Ok(sqlite(front_end, QUERY)?.trim().to_owned())
}

fn set_schema(front_end: &Container, backend: &str, bed: &TestBed, from: &str, to: &str) -> Result<()> {
    if backend == "mysql" {
        return bed.database.set_schema(from, to);
    }
    let statements = ["local_db_versioning", "db_versioning"]
        .map(|table| format!("UPDATE {table} SET version = '{to}' WHERE version = '{from}';"));
    sqlite(front_end, &statements.concat()).map(drop)
}

/// Waits for the lock of the file, because oned writes to it too.
fn sqlite(front_end: &Container, sql: &str) -> Result<String> {
    let command = ["sqlite3", "-cmd", ".timeout 10000", "/var/lib/one/one.db", sql];
    front_end.run(&command)
}
