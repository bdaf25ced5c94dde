//! Federations of real zones. The simulator has no replication, so these tests need real packages.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, ensure};
use support::opennebula::Value::{Bool, Empty, Int, Text};
use support::opennebula::call_at;
use support::random::word;
use support::testbed::TestBed;
use support::wait::{pause, until, until_every};

use self::zone::{TIMEOUT, Zone};
use crate::{backup_steps, fault, fault_within};

mod consoles;
mod grpc;
mod ids;
mod series;
mod tenants;
mod tls;
mod tokens;
mod zone;

/// Runs a test in a bed that is prepared for several zones.
fn with_zones<T: Copy>(test: T, body: impl FnOnce(&mut TestBed) -> Result<()>) -> Result<()> {
    fault_within(Duration::from_mins(25), test, |bed| {
        zone::prepare(bed)?;
        body(bed)
    })
}

fn expect_failure(zone: &Zone, arguments: &[&str], words: &str) -> Result<()> {
    let output = zone.onepod(arguments)?;
    ensure!(output.code != 0, "the command succeeded: {}", output.text());
    ensure!(output.stderr.contains(words), "no {words:?}: {}", output.text());
    Ok(())
}

/// Starts a new master and joins a new slave.
fn master_and_slave(bed: &TestBed) -> Result<(Zone, Zone)> {
    let mut main = Zone::new(bed, "main", 1)?;
    let mut edge = Zone::new(bed, "edge", 2)?;
    main.make_master();
    main.start(bed)?;
    edge.make_slave(&main.link(&edge)?)?;
    edge.start(bed)?;
    Ok((main, edge))
}

/// A running cloud becomes a master, and a running cloud without users becomes its slave and leaves again.
#[fault(with_zones)]
fn join_and_leave(bed: &mut TestBed) -> Result<()> {
    let admin = bed.session();
    let mut main = Zone::new(bed, "main", 1)?;
    let mut edge = Zone::new(bed, "edge", 2)?;
    edge.pod.set_secret("one-key", Some(&"ab".repeat(32)))?;
    for zone in [&mut main, &mut edge] {
        zone.start(bed)?;
    }
    main.add_user(&admin, "alice")?;
    let bob = edge.add_user(&admin, "bob")?;
    main.make_master();
    main.start(bed)?;
    let secret = main.link(&edge)?;
    ensure!(main.link(&edge)? == secret, "a repeated link differs");
    expect_failure(
        &main,
        &["zone", "link", "edge", "--address", "http://10.9.9.2:2633"],
        "can share a name",
    )?;

    edge.make_slave(&secret)?;
    edge.expect_refusal(bed, "has its own user bob")?;
    bed.database
        .query(&format!("DELETE FROM of_edge.user_pool WHERE oid = {bob}"))?;
    edge.make_slave(&secret.replace("link: \"100", "link: \"101"))?;
    edge.expect_refusal(bed, "the link is outdated")?;
    edge.make_slave(&secret)?;
    main.set_connected(false)?;
    edge.launch(bed)?
        .wait_unready(&["the master cannot be reached"])?;
    main.set_connected(true)?;
    edge.expect_running_vm("alice:alice")?;
    edge.expect_web_login("alice", "alice")?;
    edge.add_user(&admin, "carol")?;
    edge.expect_tables_of(&main, bed)?;
    main.expect_state("edge", &["in-sync"])?;

    let mut twin = Zone::new(bed, "twin", 3)?;
    twin.make_slave(&secret)?;
    twin.expect_refusal(bed, "is in use")?;
    edge.onepod(&["quiesce"])?.success()?;
    edge.make_master();
    edge.expect_refusal(bed, "cannot have a second master")?;
    edge.make_slave(&secret)?;
    edge.start(bed)?;
    edge.expect_running_vm("carol:carol")?;
    main.remove_role();
    main.expect_refusal(bed, "is the master of edge")?;
    main.make_master();
    main.start(bed)?;

    edge.onepod(&["zone", "leave"])?.success()?;
    edge.expect_running_vm("alice:alice")?;
    edge.add_user(&admin, "dave")?;
    // A master that was restored from an older backup gives the same id to a later zone.
    bed.database
        .query("UPDATE of_main.pool_control SET last_oid = 99 WHERE tablename = 'zone_pool'")?;
    ensure!(main.link(&edge)? == secret, "the later zone has another link");
    let oned = edge.container()?.service("oned")?;
    edge.onepod(&["zone", "leave"])?.success()?;
    edge.container()?.expect_not_restarted(&oned)?;
    main.call(&admin, "one.zone.delete", &[Int(100)])?;
    bed.database.query("DELETE FROM of_edge.zone_pool")?; // as after `onezone delete` on the master
    edge.onepod(&["zone", "leave"])?.success()?;
    edge.remove_role();
    edge.start(bed)?;
    edge.call(&admin, "one.zone.info", &[Int(100)])?;
    edge.expect_running_vm("dave:dave")?;
    ensure!(
        !main.call(&admin, "one.userpool.info", &[])?.contains("dave"),
        "the master has dave"
    );
    main.remove_role();
    main.start(bed)?;
    let zones = main.call(&admin, "one.zonepool.info", &[])?;
    ensure!(
        !zones.contains("10.9."),
        "an address of the federation is left: {zones}"
    );
    Ok(())
}

/// A federation that was set up by the vendor's procedure gets the roles, and its slave cannot become a master.
#[fault(with_zones)]
fn set_up_by_hand(bed: &mut TestBed) -> Result<()> {
    let mut main = Zone::new(bed, "main", 1)?;
    let mut edge = Zone::new(bed, "edge", 2)?;
    let admin = bed.session();
    let endpoint = |zone: &Zone| format!("ENDPOINT = \"{}\"", zone.address());
    for zone in [&mut main, &mut edge] {
        zone.start(bed)?;
    }
    let own = endpoint(&main);
    let other = format!("NAME = edge\n{}", endpoint(&edge));
    main.call(&admin, "one.zone.update", &[Int(0), Text(&own), Int(0)])?;
    main.configure("FEDERATION/MODE: MASTER,")?;
    main.start(bed)?;
    main.call(&admin, "one.zone.allocate", &[Text(&other)])?;
    edge.stop()?;
    for table in zone::SHARED_TABLES.split(", ").chain(["logdb"]) {
        bed.database.query(&format!(
            "REPLACE INTO of_edge.{table} SELECT * FROM of_main.{table}"
        ))?;
    }
    edge.configure(&format!(
        "FEDERATION: {{MODE: SLAVE, ZONE_ID: 100, MASTER_ONED: '{}'}},",
        main.address()
    ))?;
    edge.start(bed)?;
    edge.add_user(&admin, "alice")?;

    for zone in [&mut main, &mut edge] {
        zone.configure("")?;
        zone.make_master();
    }
    main.start(bed)?;
    let secret = main.link(&edge)?;
    edge.expect_running_vm("alice:alice")?;
    edge.expect_refusal(bed, "is a slave of the master")?;
    edge.make_slave(&secret.replace("link: \"100", "link: \"101"))?;
    edge.expect_refusal(bed, "does not have the zone of the link")?;
    edge.make_slave(&secret)?;
    edge.start(bed)?;
    ensure!(main.add_user(&admin, "bob")? == 4, "the adoption has skipped ids");
    edge.expect_web_login("bob", "bob")?;
    main.expect_state("edge", &["in-sync"]).map(drop)
}

/// The passwords change on the master while the slave is connected, and while it is cut off. Then the master is lost.
#[fault(with_zones)]
fn passwords(bed: &mut TestBed) -> Result<()> {
    let (mut main, mut edge) = master_and_slave(bed)?;
    // The token of the link is revoked first.
    main.container()?
        .exec(&[], &["oneuser", "delete", "onepod-zones"])?
        .success()?;
    edge.make_slave(&main.link(&edge)?)?;
    for is_connected in [true, false] {
        let before = edge.container()?.service("oned")?;
        let password = word(24);
        edge.set_connected(is_connected)?;
        main.pod.set_secret("serveradmin-secret", Some(&word(40)))?;
        main.pod.set_secret("oneadmin-password", Some(&password))?;
        let admin = format!("oneadmin:{password}");
        let user = word(8);
        main.add_user(&admin, &user)?;
        edge.set_connected(true)?;
        until("a new oned", TIMEOUT, || {
            edge.container()?.wait_restarted(&before)
        })?;
        edge.expect_web_login(&user, &user)?;
        edge.expect_tables_of(&main, bed)?;
        // oned calls the master with its own login for this.
        edge.call(&admin, "one.zone.enable", &[Int(100), Bool(true)])?;
    }
    // The slave's Secret has the first password, and its volume is lost too.
    let admin = format!("oneadmin:{}", main.pod.secret()["oneadmin-password"]);
    main.add_user(&admin, "alice")?;
    edge.expect_tables_of(&main, bed)?;
    main.stop()?;
    edge.stop()?;
    edge.pod.replace_volume()?;
    edge.start(bed)?;
    edge.expect_running_vm("alice:alice")?;
    edge.expect_state("edge", &["unknown"])?;
    expect_failure(&edge, &["zone", "leave"], "add --force")?;
    edge.onepod(&["zone", "leave", "--force"])?.success()?;
    // A new password of the database renders oned.conf again, while the settings still have the role slave.
    let oned = edge.container()?.service("oned")?;
    edge.pod.set_database_password(&bed.rotate_database_password()?)?;
    edge.container()?.wait_restarted(&oned)?;
    edge.add_user(&admin, "bob")?;
    edge.expect_web_login("bob", "bob")
}

/// The slave cannot write oned's configuration when oneadmin's password changes.
#[fault(with_zones)]
fn failed_adoption_is_reported(bed: &mut TestBed) -> Result<()> {
    let (mut main, edge) = master_and_slave(bed)?;
    let slave = edge.container()?;
    let file = "/etc/one/oned.conf";
    let oned = slave.service("oned")?;
    slave.run(&["sh", "-c", &format!("mv {file} /tmp && mkdir {file}")])?;
    main.pod.set_secret("oneadmin-password", Some(&word(24)))?;
    until("a report of the failure", TIMEOUT, || {
        support::text::expect(&slave.status()?["errors"].to_string(), &["cannot adopt", file])
    })?;
    slave.run(&["sh", "-c", &format!("rmdir {file} && mv /tmp/oned.conf {file}")])?;
    slave.wait_restarted(&oned)
}

/// Neither a master that cannot list its zones, nor a slave whose oned has a wrong master, says `in-sync`.
#[fault(with_zones)]
fn failed_comparison(bed: &mut TestBed) -> Result<()> {
    let (main, edge) = master_and_slave(bed)?;
    main.expect_state("edge", &["in-sync"])?;
    for (from, to, state) in [("zone_pool", "away", "unknown"), ("away", "zone_pool", "in-sync")] {
        bed.database
            .query(&format!("USE of_main; RENAME TABLE {from} TO {to}"))?;
        main.expect_state("edge", &[state])?;
    }
    let script = "sed -i '/MASTER_ONED/s/2633/9/' /etc/one/oned.conf && onepod restart oned";
    edge.container()?.run(&["sh", "-c", script])?;
    until("a report of the old address", TIMEOUT, || {
        support::text::expect(&edge.container()?.status()?.to_string(), &["old address"])
    })
}

/// The standby of a slave takes over with an outdated password in its Secret. Secrets of another federation are refused.
#[fault(with_zones)]
fn standby(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_STANDBY", "yes");
    let (mut main, mut edge) = master_and_slave(bed)?;
    let standby = edge.start_standby(bed)?;
    let password = word(24);
    main.pod.set_secret("oneadmin-password", Some(&password))?;
    main.add_user(&format!("oneadmin:{password}"), "alice")?;
    edge.expect_tables_of(&main, bed)?;
    edge.kill(Some(standby));
    main.add_user(&format!("oneadmin:{password}"), "bob")?;
    edge.expect_web_login("bob", "bob")?;

    let mut far = Zone::new(bed, "far", 3)?;
    far.make_slave(&main.link(&far)?.replace("\"\n  one-key", "0\"\n  one-key"))?;
    far.expect_refusal(bed, "rejects the link")?;
    edge.pod.set_secret("one-key", Some(&"ab".repeat(32)))?;
    edge.expect_refusal(bed, "belong to another federation")
}

/// Backups of a slave and of the master, a second master from a backup, a clone, and the order of an upgrade.
#[fault(with_zones)]
fn backups(bed: &mut TestBed) -> Result<()> {
    let (mut main, mut edge) = master_and_slave(bed)?;
    let admin = bed.session();
    let backup = backup_steps::back_up(main.container()?)?;
    let lost = main.add_user(&admin, "lost")?;
    edge.expect_running_vm("lost:lost")?;
    backup_steps::back_up(edge.container()?)?;

    main.pod.set("ONEPOD_RESTORE_SNAPSHOT", &backup);
    main.pod.set("ONEPOD_RESTORE_OVERWRITE", "of_main");
    main.start(bed)?;
    edge.expect_state("edge", &["diverged"])?;
    main.expect_state("edge", &["diverged"])?;
    let synced = edge.onepod(&["zone", "sync"])?;
    ensure!(synced.code == 0, "wrong exit code: {}", synced.text());
    ensure!(synced.stderr.contains("(lost)"), "no `(lost)`: {}", synced.text());
    println!("{}", synced.text());
    ensure!(
        main.add_user(&admin, "new")? > lost,
        "the new user owns the lost one's VM"
    );
    edge.expect_running_vm("new:new")?;
    main.expect_state("edge", &["in-sync"])?;

    let mut twin = main.with_backups(bed, "twin", 4)?;
    twin.make_master();
    twin.expect_refusal(bed, "a copy of the zone main, which still runs")?;
    twin.expect_refusal(bed, "a copy of the zone main")?;

    let mut clone = edge.with_backups(bed, "clone", 3)?;
    clone.pod.set("ONEPOD_RESTORE_CLONE", "yes");
    clone.start(bed)?;
    clone.add_user(&admin, "cloned")?;
    let zones = clone.call(&admin, "one.zonepool.info", &[])?;
    ensure!(
        !zones.contains("10.9."),
        "the clone knows an address of the federation: {zones}"
    );
    clone.stop()?;
    bed.database
        .query("DROP DATABASE of_clone; CREATE DATABASE of_clone CHARACTER SET utf8mb4")?;
    clone.pod.replace_volume()?;
    clone
        .pod
        .environment
        .retain(|name, _| !name.starts_with("ONEPOD_RESTORE_"));
    clone.pod.command = ["/usr/local/bin/onepod", "drill"].map(str::to_owned).to_vec();
    let drill = clone.launch(bed)?;
    ensure!(drill.wait()? == 0, "{}", drill.output());
    clone.kill(None);

    let make_older = |zone: &mut Zone| {
        zone.stop()?;
        let older = |table| {
            format!(
                "UPDATE of_{}.{table} SET version = '{}';",
                zone.name,
                crate::migration::OLDER
            )
        };
        bed.database
            .query(&(older("db_versioning") + &older("local_db_versioning")))
    };
    make_older(&mut main)?;
    main.expect_refusal(bed, "the zone edge still runs")?;
    make_older(&mut edge)?;
    edge.launch(bed)?
        .wait_unready(&["the master cannot be reached"])
        .map(drop)
}

/// Creates users on the master until `work` ends. Returns the names that the master has acknowledged.
fn with_writer(
    main: &mut Zone,
    admin: &str,
    work: impl FnOnce(&mut Zone) -> Result<()>,
) -> Result<Vec<String>> {
    let is_over = AtomicBool::new(false);
    let api = main.api;
    thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let mut names = Vec::new();
            while !is_over.load(Ordering::Relaxed) {
                let name = word(12);
                let user = [Text(&name), Text(&name), Text("core"), Empty];
                names.extend(call_at(api, admin, "one.user.allocate", &user).map(|_| name.clone()));
                pause(Duration::from_millis(200));
            }
            names
        });
        let outcome = work(main);
        is_over.store(true, Ordering::Relaxed);
        outcome.and(writer.join().map_err(|_| anyhow!("the writer has panicked")))
    })
}

/// A third zone joins, is killed meanwhile and is cut off for five minutes, and the master fails over, all under a writer.
#[fault(with_zones)]
fn partition(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_STANDBY", "yes");
    let (mut main, edge) = master_and_slave(bed)?;
    let admin = bed.session();
    let mut far = Zone::new(bed, "far", 3)?;
    let standby = main.start_standby(bed)?;
    let acknowledged = with_writer(&mut main, &admin, |main| {
        far.make_slave(&main.link(&far)?)?;
        far.launch(bed)?.wait_output("rows of user_pool")?;
        far.kill(None);
        far.start(bed)?;
        far.set_connected(false)?;
        let began = Instant::now();
        main.expect_state("far", &["unknown"])?;
        far.expect_running_vm(&admin)?;
        main.kill(Some(standby));
        main.add_user(&admin, "after")?;
        pause(Duration::from_mins(5).saturating_sub(began.elapsed()));
        Ok(())
    })?;
    // Without a later change, a master that has just started sends nothing by itself.
    main.onepod(&["restart", "oned"])?.success()?;
    far.set_connected(true)?;
    let began = Instant::now();
    for zone in [&edge, &far] {
        let last = acknowledged.last().map_or("", String::as_str);
        zone.expect_running_vm(&format!("{last}:{last}"))?;
        println!("{} has caught up after {:.0?}", zone.name, began.elapsed());
        // The kill may have come between a change and its record in the log.
        if zone.shared_tables(bed)? != main.shared_tables(bed)? {
            println!("{}", main.expect_state(zone.name, &["diverged"])?);
            zone.onepod(&["zone", "sync"])?.success()?;
        }
        zone.expect_tables_of(&main, bed)?;
        let users = zone.call(&admin, "one.userpool.info", &[])?;
        ensure!(
            acknowledged.iter().all(|name| users.contains(name)),
            "{} lacks a user",
            zone.name
        );
    }
    println!(
        "{} users were acknowledged, and are in all zones",
        acknowledged.len()
    );
    Ok(())
}

/// The master is killed between a change and its record, the slave has applied a record without noting it, and the slave is restored.
#[fault(with_zones)]
fn kills(bed: &mut TestBed) -> Result<()> {
    let (mut main, mut edge) = master_and_slave(bed)?;
    let admin = bed.session();
    let api = main.api;
    let database = &bed.database;
    let wait_for_row = |query| {
        until(query, TIMEOUT, || {
            database.query(query)?.chars().next().context("no row")
        })
    };
    thread::scope(|scope| {
        scope.spawn(|| database.query("LOCK TABLES of_main.logdb WRITE; DO SLEEP(10)"));
        wait_for_row("SHOW OPEN TABLES FROM of_main WHERE `Table` = 'logdb' AND In_use > 0")?;
        scope.spawn(|| {
            call_at(
                api,
                &admin,
                "one.user.update",
                &[Int(0), Text("LOST = yes"), Int(1)],
            )
        });
        wait_for_row("SELECT oid FROM of_main.user_pool WHERE body LIKE '%<LOST>%'").map(|_| main.kill(None))
    })?;
    main.start(bed)?;
    main.expect_state("edge", &["diverged"])?;
    edge.onepod(&["zone", "sync"])?.success()?;
    edge.expect_tables_of(&main, bed)?;

    let backup = backup_steps::back_up(edge.container()?)?;
    edge.stop()?;
    let id = main.add_user(&admin, "twice")?;
    database.query(&format!(
        "INSERT INTO of_edge.user_pool SELECT * FROM of_main.user_pool WHERE oid = {id}"
    ))?;
    edge.start(bed)?;
    until("a report of the stalled slave", TIMEOUT, || {
        let report = edge.expect_state("edge", &["behind"])?.to_string();
        support::text::expect(&report, &["applies no changes"])
    })?;
    edge.onepod(&["zone", "sync"])?.success()?;
    edge.expect_tables_of(&main, bed)?;

    edge.pod.set("ONEPOD_RESTORE_SNAPSHOT", &backup);
    edge.pod.set("ONEPOD_RESTORE_OVERWRITE", "of_edge");
    edge.start(bed)?;
    edge.expect_tables_of(&main, bed)
}

/// Users that reach the master's database without a record in its log are found and copied. The test also prints how long a new
/// user takes to reach the slave, which docs/federation-reference.md reports.
#[fault(with_zones)]
fn lost_changes(bed: &mut TestBed) -> Result<()> {
    let (mut main, edge) = master_and_slave(bed)?;
    let admin = bed.session();
    main.add_user(&admin, "model")?;
    for (first, last) in [(1_000, 1_099), (2_000, 11_899)] {
        bed.database.query(&format!(
            "USE of_main; SET group_concat_max_len = 1000000;
             INSERT INTO user_pool SELECT seq, CONCAT('u', seq), REPLACE(REPLACE(body, '>model<', CONCAT('>u', seq, '<')),
               CONCAT('<USER><ID>', oid), CONCAT('<USER><ID>', seq)), uid, gid, owner_u, group_u, other_u
               FROM user_pool, seq_{first}_to_{last} WHERE name = 'model';
             UPDATE group_pool SET body = REPLACE(body, '</USERS>',
               (SELECT CONCAT(GROUP_CONCAT('<ID>', seq, '</ID>' SEPARATOR ''), '</USERS>') FROM seq_{first}_to_{last})) WHERE oid = 1;
             UPDATE pool_control SET last_oid = {last} WHERE tablename = 'user_pool'"
        ))?;
        let report = edge.expect_state("edge", &["diverged"])?.to_string();
        ensure!(report.contains("user_pool, group_pool"), "{report}");
        let oned = edge.container()?.service("oned")?;
        let began = Instant::now();
        let sync = |_: &mut Zone| edge.onepod(&["zone", "sync"])?.success().map(drop);
        with_writer(&mut main, &admin, sync)?;
        let took = began.elapsed();
        edge.container()?.expect_not_restarted(&oned)?;
        edge.expect_tables_of(&main, bed)?;
        edge.expect_state("edge", &["in-sync"])?;
        let mut delays = Vec::new();
        for _ in 0..21 {
            let id = main.add_user(&admin, &word(12))?;
            let began = Instant::now();
            let arrived = || call_at(edge.api, &admin, "one.user.info", &[Int(id)]);
            until_every(Duration::from_millis(2), "the new user", TIMEOUT, arrived)?;
            delays.push(began.elapsed());
        }
        delays.sort();
        println!(
            "up to user {last}: sync {took:.1?}; delay {:.0?}, at most {:.0?}",
            delays[10], delays[20]
        );
    }
    Ok(())
}

/// The master's log is purged while the slave is away, and the master is restored from a backup without the link.
#[fault(with_zones)]
fn forgetful_master(bed: &mut TestBed) -> Result<()> {
    let mut main = Zone::new(bed, "main", 1)?;
    let mut edge = Zone::new(bed, "edge", 2)?;
    main.make_master();
    main.configure("RAFT/LOG_RETENTION: 5, RAFT/LOG_PURGE_TIMEOUT: 1,")?;
    main.start(bed)?;
    let admin = bed.session();
    let backup = backup_steps::back_up(main.container()?)?;
    edge.make_slave(&main.link(&edge)?)?;
    edge.start(bed)?;
    // A host whose first report is lost in a restart of oned stays in INIT for minutes, also with the plain packages.
    edge.expect_running_vm(&admin)?;
    edge.stop()?;
    (0..5).try_for_each(|_| main.add_user(&admin, &word(8)).map(drop))?;
    until("the purge", TIMEOUT, || {
        support::text::expect(&main.container()?.output(), &["Missing federation record"])
    })?;
    edge.start(bed)?;
    for user in ["alice", "bob"] {
        edge.make_slave(&main.link(&edge)?)?;
        edge.expect_state("edge", &["diverged"])?;
        edge.onepod(&["zone", "sync"])?.success()?;
        main.add_user(&admin, user)?;
        edge.expect_running_vm(&format!("{user}:{user}"))?;
        main.pod.set("ONEPOD_RESTORE_SNAPSHOT", &backup);
        main.pod.set("ONEPOD_RESTORE_OVERWRITE", "of_main");
        main.start(bed)?;
    }
    edge.expect_tables_of(&main, bed)
}
