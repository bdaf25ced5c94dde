//! The proxy's cache spares the server most lookups, and no client can tell that it exists.

use support::opennebula::{call, new_user};

use crate::backup_steps::restart;
use crate::prelude::*;

fn log_in(secret: &str) -> Result<String> {
    call(&format!("alice:{secret}"), "one.user.info", &[Int(-1)])
}

/// The statements that reach the server for a hundred calls.
fn statements(bed: &TestBed, call: impl Fn() -> Result<String>) -> Result<u32> {
    let count = || -> Result<u32> {
        let row = bed.query("SHOW GLOBAL STATUS LIKE 'Com_select'")?;
        Ok(row.trim_start_matches("Com_select").trim().parse()?)
    };
    let before = count()?;
    (0..100).try_for_each(|_| call().map(drop))?;
    Ok(count()? - before)
}

#[fault]
fn changes_of_a_login_count_at_the_next_call(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_with_data()?;
    let id = bed.call("one.user.allocate", &new_user("alice", "0"))?.parse()?;
    for round in 0..20 {
        let old = round.to_string();
        let new = (round + 1).to_string();
        log_in(&old)?;
        bed.call("one.user.passwd", &[Int(id), Text(&new)])?;
        ensure!(log_in(&old).is_err(), "the old password works");
    }
    if bed.has_real_packages_for("a revoked token and a disabled user") {
        let token = |token, seconds| {
            call(
                "alice:20",
                "one.user.login",
                &[Text("alice"), Text(token), Int(seconds), Int(-1)],
            )
        };
        let issued = token("", 600)?;
        log_in(&issued)?;
        token(&issued, 0)?;
        ensure!(log_in(&issued).is_err(), "the revoked token works");
        log_in("20")?;
        bed.call("one.user.enable", &[Int(id), Bool(false)])?;
        ensure!(log_in("20").is_err(), "the disabled user is let in");
        bed.call("one.user.enable", &[Int(id), Bool(true)])?;
    }

    let rename = |old: &str, new: &str| {
        format!("UPDATE opennebula.user_pool SET body = REPLACE(body, '{old}', '{new}') WHERE oid = {id}")
    };
    let through_proxy = r#"printf '[client]\npassword="%s"\n' "$(cat "$DB_PASSWORD_FILE")" >/tmp/login.cnf &&
        mysql --defaults-file=/tmp/login.cnf --socket /run/mysqld/mysqld.sock --user oneadmin --execute "$0" && rm /tmp/login.cnf"#;
    log_in("20")?;
    let statement = rename("<GNAME>users", "<GNAME>inside");
    front_end.run(&["sh", "-c", through_proxy, &statement])?;
    ensure!(
        log_in("20")?.contains("inside"),
        "a statement of another program in the pod is missed"
    );
    if bed.has_real_packages_for("a login that writes the user's row back") {
        for (old, new) in [("inside", "changed"), ("changed", "inside")] {
            log_in("20")?;
            front_end.run(&["sh", "-c", through_proxy, &rename(old, new)])?;
            call(
                "alice:20",
                "one.user.login",
                &[Text("alice"), Text(""), Int(60), Int(-1)],
            )?;
            expect(&log_in("20")?, &[new])?;
        }
    }
    bed.query(&rename("inside", "outside"))?;
    until("the change of an outside writer", Duration::from_secs(1), || {
        expect(&log_in("20")?, &["outside"])
    })?;

    let cached = statements(bed, || log_in("20"))?;
    bed.pod.set("DB_CACHE", "no");
    let _front_end = restart(bed, front_end)?;
    let uncached = statements(bed, || log_in("20"))?;
    ensure!(
        cached * 2 < uncached,
        "{cached} statements with the cache, {uncached} without"
    );
    Ok(())
}

#[fault]
fn a_machine_is_read_once_and_never_stale(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("oned's repeated reads of a virtual machine") {
        return Ok(());
    }
    let _front_end = bed.start_services()?;
    let template = [Text("CPU = 1\nMEMORY = 64"), Bool(true)];
    let vm = bed.call("one.vm.allocate", &template)?.parse()?;
    let read = || bed.call("one.vm.info", &[Int(vm)]);
    for _ in 0..100 {
        let value = word(12);
        let attribute = format!("VALUE = {value}");
        bed.call("one.vm.update", &[Int(vm), Text(&attribute), Int(1)])?;
        expect(&read()?, &[&value])?;
    }

    // oned reads the machine twice, and its monitoring data once.
    let statements = statements(bed, read)?;
    ensure!(statements < 280, "{statements} statements for a hundred calls");
    Ok(())
}
