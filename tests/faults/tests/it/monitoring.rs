//! What keeps a cloud with a long past fast: onepod's indexes, and showback by months.

use crate::backup_steps::restart;
use crate::prelude::*;

fn wait_for_indexes(bed: &TestBed, tables: &str) -> Result<()> {
    let query = "SELECT DISTINCT table_name FROM information_schema.statistics WHERE index_name LIKE 'onepod%' ORDER BY 1";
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
    wait_for_indexes(bed, "history host_monitoring vm_monitoring vm_pool vm_showback")?;
    let plan = bed.query(
        "USE opennebula; INSERT INTO vm_monitoring SELECT seq, UNIX_TIMESTAMP(), '' FROM seq_1000_to_3000;
         ANALYZE TABLE vm_monitoring; EXPLAIN DELETE FROM vm_monitoring WHERE last_poll < 1000",
    )?;
    ensure!(plan.contains("range\tonepod_expiry\tonepod_expiry"), "{plan}");
    bed.query(
        "USE opennebula; INSERT INTO vm_pool (oid, uid, gid, state, lcm_state, resched, group_u, other_u)
         SELECT seq, seq MOD 50, 1, IF(seq MOD 25, 6, 8), 0, 0, 0, 0 FROM seq_1000_to_9000; ANALYZE TABLE vm_pool",
    )?;
    for (condition, index) in [
        (
            "state = 1 OR ((state = 8 OR lcm_state = 3 OR lcm_state = 16) AND resched = 1)",
            "onepod_resched",
        ),
        (
            "(uid = 2 OR other_u = 1 OR (gid = 1 AND group_u = 1)) AND (state <> 6) ORDER BY oid DESC LIMIT 0,200",
            "onepod_owner",
        ),
    ] {
        expect(
            &bed.query(&format!(
                "EXPLAIN SELECT short_body FROM opennebula.vm_pool WHERE {condition}"
            ))?,
            &["index_merge", index],
        )?;
    }
    bed.query("DELETE FROM opennebula.vm_pool WHERE oid >= 1000")?;

    bed.pod.set("DB_MONITORING_INDEXES", "no");
    let _front_end = restart(bed, front_end)?;
    wait_for_indexes(bed, "")
}

#[fault]
fn showback_by_months_equals_that_of_the_whole_history(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the calculation of costs") {
        return Ok(());
    }
    let front_end = bed.start_services()?;
    bed.query(
        "USE opennebula; INSERT INTO history SELECT seq, 0, CONCAT('<HISTORY><OID>', seq, '</OID><STIME>', @start := UNIX_TIMESTAMP() - seq * 2000000,
         '</STIME><ETIME>', @start + 5000000, '</ETIME><RSTIME>', @start + 900, '</RSTIME><RETIME>', @start + 4000000, '</RETIME><VM><NAME>größe</NAME>
         <TEMPLATE><CPU>1</CPU><CPU_COST>2</CPU_COST><MEMORY>64</MEMORY><MEMORY_COST>0.1</MEMORY_COST><DISK_COST>0.3</DISK_COST>
         <DISK><SIZE>7</SIZE></DISK></TEMPLATE></VM></HISTORY>'),
         @start, @start + 5000000 FROM seq_3_to_20",
    )?;
    let costs = || bed.query("SELECT body FROM opennebula.vm_showback ORDER BY vmid, year, month");
    front_end.run(&["oneshowback", "calculate"])?;
    let expected = costs()?;
    ensure!(expected.lines().count() > 36, "{expected}");
    for change in [
        "DELETE FROM vm_showback",
        "UPDATE vm_showback SET body = 'at another price'",
    ] {
        bed.query(&format!("USE opennebula; {change}"))?;
        front_end.run(&["onepod", "restart", "showback"])?;
        until("the same costs", Duration::from_secs(30), || {
            ensure!(costs()? == expected);
            Ok(())
        })?;
    }
    // oned reads only so many records. These put those above beyond that limit, in each of their months.
    bed.query(
        "USE opennebula; DELETE FROM vm_showback; INSERT INTO history SELECT 0, seq, '<HISTORY><OID>0</OID></HISTORY>',
         UNIX_TIMESTAMP() - 20 * 2000000, 0 FROM seq_1_to_10000",
    )?;
    front_end.run(&["oneshowback", "calculate"])?;
    ensure!(costs()?.is_empty(), "this oned has another limit");
    front_end.run(&["onepod", "restart", "showback"])?;
    let found = costs()?;
    ensure!(found == expected, "{found}\n{expected}");
    Ok(())
}

#[fault]
fn showback_uses_the_login_and_the_url_of_its_variables(bed: &mut TestBed) -> Result<()> {
    const LOGIN_FILE: &str = "/var/lib/one/billing_auth";
    if !bed.has_real_packages_for("the calculation of costs") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_ENV_showback__ONE_AUTH", LOGIN_FILE);
    bed.pod.set("ONEPOD_ENV_showback__RUBYOPT", "-W0");
    let mut front_end = bed.start_services()?;
    expect(
        &front_end.output(),
        &["ONEPOD_ENV_showback__RUBYOPT has no effect"],
    )?;
    bed.query(
        "USE opennebula; INSERT INTO history SELECT 3, 0, CONCAT('<HISTORY><OID>3</OID><STIME>', @start := UNIX_TIMESTAMP() - 5,
         '</STIME></HISTORY>'), @start, 0",
    )?;
    let failure_of = |front_end: &Container| front_end.run(&["sh", "-c", "! onepod restart showback 2>&1"]);
    // Without the file, the timer logs in as oneadmin.
    front_end.run(&["onepod", "restart", "showback"])?;
    front_end.run(&["sh", "-c", &format!("echo billing:its-password >{LOGIN_FILE}")])?;
    expect(&failure_of(&front_end)?, &["authenticated"])?;
    front_end.run(&["oneuser", "create", "billing", "its-password", "--group", "0"])?;
    front_end.run(&["onepod", "restart", "showback"])?;

    bed.pod
        .set("ONEPOD_ENV_showback__ONE_XMLRPC", "http://127.0.0.1:2699/RPC2");
    front_end.stop()?;
    let front_end = bed.start_services()?;
    expect(&failure_of(&front_end)?, &["127.0.0.1:2699"])
}
