//! The indexes of the monitoring history.

use crate::backup_steps::restart;
use crate::prelude::*;

fn wait_for_indexes(bed: &TestBed, tables: &str) -> Result<()> {
    let query =
        "SELECT table_name FROM information_schema.statistics WHERE index_name = 'onepod_expiry' ORDER BY 1";
    until("the indexes", Duration::from_secs(20), || {
        let found = bed.query(query)?;
        ensure!(found.split_whitespace().eq(tables.split_whitespace()), "{found}");
        Ok(())
    })
}

/// All other faults run with the indexes: those of backups, restores and migrations too.
#[fault]
fn the_expiry_gets_indexes_unless_they_are_turned_off(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_with_data()?;
    wait_for_indexes(bed, "host_monitoring vm_monitoring")?;
    let plan = bed.query(
        "USE opennebula; INSERT INTO vm_monitoring SELECT seq, UNIX_TIMESTAMP(), '' FROM seq_1000_to_3000;
         ANALYZE TABLE vm_monitoring; EXPLAIN DELETE FROM vm_monitoring WHERE last_poll < 1000",
    )?;
    ensure!(plan.contains("range\tonepod_expiry\tonepod_expiry"), "{plan}");

    bed.pod.set("DB_MONITORING_INDEXES", "no");
    let _front_end = restart(bed, front_end)?;
    wait_for_indexes(bed, "")
}
