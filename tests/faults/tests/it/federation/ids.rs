//! An id that one zone knows never stands for somebody or something else in another zone.

use std::net::TcpStream;

use anyhow::{Context as _, Result, ensure};
use support::opennebula::Value::{Bool, Int, Text};
use support::opennebula::call_at;
use support::testbed::TestBed;
use support::text::expect;
use support::wait::until;

use super::zone::{SHARED_TABLES, TIMEOUT, Zone};
use super::{master_and_slave, with_zones};
use crate::fault;
use crate::quiesce::PROLOG;

/// Numbers of `enum VmState`.
const HOLD: u32 = 2;
const ACTIVE: u32 = 3;

/// Creates a VM on hold as the user whose password is the name.
fn add_vm(zone: &Zone, user: &str) -> Result<i64> {
    let template = [Text("CPU = 0.1\nMEMORY = 64"), Bool(true)];
    Ok(zone
        .call(&format!("{user}:{user}"), "one.vm.allocate", &template)?
        .parse()?)
}

fn expect_no_vms(zone: &Zone, user: &str, of_other: i64) -> Result<()> {
    let session = format!("{user}:{user}");
    let listed = zone.call(&session, "one.vmpool.info", &[-2, -1, -1, -2].map(Int))?;
    ensure!(!listed.contains("<VM>"), "{user} lists {listed}");
    let shown = zone.call(&session, "one.vm.info", &[Int(of_other)]);
    expect(&format!("{shown:?}"), &["Not authorized"])
}

/// Takes a snapshot of a master's database, or returns to one.
fn copy_tables(bed: &TestBed, from: &str, to: &str) -> Result<()> {
    let mut tables = SHARED_TABLES
        .split(", ")
        .chain(["pool_control", "logdb", "user_quotas"]);
    tables.try_for_each(|table| {
        let statements = format!(
            "CREATE OR REPLACE TABLE {to}.{table} LIKE {from}.{table}; INSERT INTO {to}.{table} SELECT * FROM {from}.{table}"
        );
        bed.database.query(&statements).map(drop)
    })
}

/// Links a slave that does not run, and returns its zone id.
fn link_absent(main: &Zone, name: &str, options: &[&str]) -> Result<i64> {
    let address = format!("http://10.9.1.2:9/{name}");
    let command = [&["zone", "link", name, "--address", &address], options].concat();
    let secret = main.onepod(&command)?.success()?;
    let (_, link) = secret.split_once("link: \"").context("no link")?;
    Ok(link.split(' ').next().unwrap_or_default().parse()?)
}

/// Starts `onepod zone sync`, and sends it a signal as soon as it has printed these words. Returns its process id.
fn interrupt_sync(zone: &Zone, words: &str, signal: &str) -> Result<String> {
    let script = format!(
        "out=$(mktemp); onepod zone sync >$out 2>&1 & \
         until grep -q '{words}' $out; do kill -0 $! || {{ cat $out; exit 1; }}; sleep 0.01; done; kill -{signal} $!; echo $!"
    );
    zone.container()?.run(&["sh", "-c", &script])
}

/// The master loses everything twice, while the slave is cut off. Each time it creates a declared user at its start.
#[fault(with_zones)]
fn a_restored_master_skips_the_ids_of_lost_users(bed: &mut TestBed) -> Result<()> {
    let (mut main, edge) = master_and_slave(bed)?;
    let backup = main.back_up()?;
    let zoe = main.add_user(&bed.session(), "zoe")?;
    main.start(bed)?;
    ensure!(
        main.add_user(&bed.session(), "next")? == zoe + 1,
        "an ordinary restart has skipped ids"
    );
    main.pod.set("ONEPOD_CLOUD", "/etc/users.yaml");
    main.pod.set("ONEPOD_CLOUD_SECRETS", "/run/secrets");
    for (lost, new) in [("zoe", "adam"), ("adam", "eve")] {
        let vm = add_vm(&edge, lost)?;
        edge.set_connected(false)?;
        main.lose_everything(bed)?;
        main.pod.set_secret(new, Some(new))?;
        let cloud = format!(
            "cloud: {{users: {{{new}: {{password: {{secretKeyRef: {{name: opennebula, key: {new}}}}}}}}}}}"
        );
        bed.image.write("etc/users.yaml", &cloud, 0o644)?;
        main.restore(bed, &backup)?;
        main.call(&format!("{new}:{new}"), "one.user.info", &[Int(-1)])?;
        edge.set_connected(true)?;
        let synced = edge.onepod(&["zone", "sync"])?;
        expect_no_vms(&edge, new, vm)?;
        synced.expect_error(
            0,
            &[
                &format!("({lost}) does not exist on the master"),
                &format!("VM {vm}"),
            ],
        )?;
    }
    Ok(())
}

/// The backup is older than the link of the slave.
#[fault(with_zones)]
fn a_forgotten_zone_keeps_its_id(bed: &mut TestBed) -> Result<()> {
    let mut main = Zone::new(bed, "main", 1)?;
    let edge = Zone::new(bed, "edge", 2)?;
    let far = Zone::new(bed, "far", 3)?;
    main.make_master();
    main.start(bed)?;
    let backup = main.back_up()?;
    let secret = main.link(&edge)?;
    main.lose_everything(bed)?;
    main.restore(bed, &backup)?;
    ensure!(!main.link(&far)?.contains("\"100 far"), "far has the id of edge");
    let as_new = main.onepod(&["zone", "link", "edge", "--address", &edge.address()])?;
    let advice = format!("`onepod zone link edge --address {} --id ", edge.address());
    as_new.expect_error(0, &[&advice])?;
    let deletion = as_new.stderr.split('`').nth(1).context("no command")?;
    main.container()?.run(&["sh", "-c", deletion])?;
    let link_as_100 =
        |name, address: &str| main.onepod(&["zone", "link", name, "--address", address, "--id", "100"]);
    ensure!(
        link_as_100("edge", &edge.address())?.success()? == secret,
        "edge has another link"
    );
    link_as_100("far", &far.address())?.expect_error(1, &["onezone delete"])?;
    link_as_100("new", "http://10.9.3.2:9")?.expect_error(1, &["can share an id"])
}

/// The administrator of the database server returns to a snapshot, of which onepod knows nothing.
#[fault(with_zones)]
fn a_master_notices_an_older_database(bed: &mut TestBed) -> Result<()> {
    let (mut main, edge) = master_and_slave(bed)?;
    copy_tables(bed, "of_main", "opennebula")?;
    let mut known = main.add_user(&bed.session(), "zoe")?;
    for is_connected in [true, false] {
        edge.onepod(&["zone", "sync"])?.success()?;
        main.stop()?;
        copy_tables(bed, "opennebula", "of_main")?;
        edge.set_connected(is_connected)?;
        main.start(bed)?;
        let new = main.add_user(&bed.session(), "adam")?;
        ensure!(new > known, "user {new} follows user {known}");
        known = new;
    }
    Ok(())
}

/// The snapshot is older than the only link, so the master has no slave to ask. The second round loses a link by `--id`.
#[fault(with_zones)]
fn a_master_notices_a_lost_link(bed: &mut TestBed) -> Result<()> {
    let mut main = Zone::new(bed, "main", 1)?;
    main.make_master();
    main.start(bed)?;
    for (user, options) in [("adam", &[][..]), ("eve", &["--id", "100"])] {
        copy_tables(bed, "of_main", "opennebula")?;
        link_absent(&main, "edge", options)?;
        let known = main.add_user(&bed.session(), "zoe")?;
        main.stop()?;
        copy_tables(bed, "opennebula", "of_main")?;
        main.start(bed)?;
        let new = main.add_user(&bed.session(), user)?;
        ensure!(new > known, "user {new} follows user {known}");
    }
    Ok(())
}

/// A trigger refuses to raise the counter of zones again, which leaves the database as a killed link does.
#[fault(with_zones)]
fn an_interrupted_link_frees_no_zone_id(bed: &mut TestBed) -> Result<()> {
    let mut main = Zone::new(bed, "main", 1)?;
    main.make_master();
    main.start(bed)?;
    let interrupt = |main: &Zone| {
        bed.database.query(
            "USE of_main;\nDELIMITER //\nCREATE TRIGGER refuse BEFORE UPDATE ON pool_control FOR EACH ROW \
             IF OLD.tablename = 'zone_pool' AND NEW.last_oid > OLD.last_oid THEN SIGNAL SQLSTATE '45000'; END IF //",
        )?;
        ensure!(
            link_absent(main, "edge", &["--id", "100"]).is_err(),
            "the link has ended"
        );
        bed.database.query("DROP TRIGGER of_main.refuse")?;
        main.call(&bed.session(), "one.zone.delete", &[Int(100)])
    };
    bed.database
        .query("UPDATE of_main.pool_control SET last_oid = 500 WHERE tablename = 'zone_pool'")?;
    interrupt(&main)?;
    let far = link_absent(&main, "far", &[])?;
    ensure!(far > 500, "far has the forgotten id {far}");
    main.call(&bed.session(), "one.zone.delete", &[Int(far)])?;

    interrupt(&main)?;
    main.stop()?;
    main.pod.replace_volume()?;
    main.start(bed)?;
    let template = [Text("NAME = manual\nENDPOINT = \"http://10.9.1.2:9/RPC2\"")];
    let manual: i64 = main
        .call(&bed.session(), "one.zone.allocate", &template)?
        .parse()?;
    ensure!(manual > far, "zone {manual} follows zone {far}");
    Ok(())
}

/// The master's rules still give a tenant the template that the slave has lost.
#[fault(with_zones)]
fn a_restored_slave_skips_the_ids_in_rights(bed: &mut TestBed) -> Result<()> {
    let (main, mut edge) = master_and_slave(bed)?;
    let admin = bed.session();
    edge.expect_running_vm(&admin)?;
    let backup = edge.back_up()?;
    let alice = main.add_user(&admin, "alice")?;
    let add_template = |edge: &Zone| -> Result<i64> {
        Ok(edge
            .call(&admin, "one.template.allocate", &[Text("NAME = private")])?
            .parse()?)
    };
    let mut granted = add_template(&edge)?;
    for is_connected in [true, false] {
        main.container()?.run(&[
            "oneacl",
            "create",
            &format!("#{alice} TEMPLATE/#{granted} USE #100"),
        ])?;
        edge.set_connected(is_connected)?;
        edge.lose_everything(bed)?;
        edge.restore(bed, &backup)?;
        let new = add_template(&edge)?;
        ensure!(new > granted, "alice may use the new template {new}");
        ensure!(new <= granted + 1001, "{new} is higher than needed");
        granted = new;
    }
    edge.expect_running_vm(&admin)
}

/// Both zones have given one id to different users, as when an image without federations has run the slave.
#[fault(with_zones)]
fn a_sync_gives_no_object_to_another_owner(bed: &mut TestBed) -> Result<()> {
    let (main, mut edge) = master_and_slave(bed)?;
    let admin = bed.session();
    let rename_record = |from, to| {
        bed.database.query(&format!(
            "UPDATE of_edge.system_attributes SET name = '{to}' WHERE name = '{from}'"
        ))
    };
    edge.stop()?;
    rename_record("ONEPOD_ZONE", "HIDDEN")?;
    edge.remove_role();
    edge.start(bed)?;
    let id = edge.add_user(&admin, "zoe")?;
    let vm = add_vm(&edge, "zoe")?;
    edge.stop()?;
    rename_record("HIDDEN", "ONEPOD_ZONE")?;
    ensure!(
        main.add_user(&admin, "adam")? == id,
        "the users have different ids"
    );
    edge.make_slave(&main.link(&edge)?)?;
    edge.start(bed)?;
    edge.call("zoe:zoe", "one.vm.info", &[Int(vm)])?;

    let synced = edge.onepod(&["zone", "sync"])?;
    let with_her_password = call_at(edge.api, "adam:zoe", "one.user.info", &[Int(-1)]);
    ensure!(with_her_password.is_err(), "zoe can log in as adam");
    expect_no_vms(&edge, "adam", vm)?;
    synced.expect_error(
        0,
        &[&format!("user {id} was zoe and is now adam"), &format!("VM {vm}")],
    )?;
    let again = main.add_user(&admin, "zoe")?;
    until("zoe in the slave", TIMEOUT, || {
        edge.call(&admin, "one.user.info", &[Int(again)])
    })?;
    edge.container()?
        .run(&["onevm", "chown", &vm.to_string(), "zoe"])?;
    edge.call("zoe:zoe", "one.vm.action", &[Text("terminate-hard"), Int(vm)])
        .map(drop)
}

/// The slave keeps its position, and has zoe under adam's id. One sync is killed while an operation runs, and another
/// one between the restart of oned and the commit.
#[fault(with_zones)]
fn a_killed_sync_opens_no_other_account(bed: &mut TestBed) -> Result<()> {
    let (main, edge) = master_and_slave(bed)?;
    let id = main.add_user(&bed.session(), "adam")?;
    edge.expect_tables_of(&main, bed)?;
    bed.database.query(&format!(
        "UPDATE of_edge.user_pool SET name = 'zoe', body = REPLACE(REPLACE(body, '>adam<', '>zoe<'), \
         SHA2('adam', 256), SHA2('zoe', 256)) WHERE oid = {id}"
    ))?;
    let vm = add_vm(&edge, "zoe")?;
    let set_state = |state: u32, lcm_state: u32| {
        bed.database.query(&format!(
            "UPDATE of_edge.vm_pool SET state = {state}, lcm_state = {lcm_state}, short_body = REGEXP_REPLACE(\
             REGEXP_REPLACE(short_body, '<STATE>[0-9]+', '<STATE>{state}'), '<LCM_STATE>[0-9]+', '<LCM_STATE>{lcm_state}')"
        ))
    };
    let expect_closed = || {
        let with_her_password = call_at(edge.api, "adam:zoe", "one.user.info", &[Int(-1)]);
        ensure!(with_her_password.is_err(), "zoe can log in as adam");
        Ok(())
    };
    set_state(ACTIVE, PROLOG)?;
    interrupt_sync(&edge, "waiting for", "KILL")?;
    expect_closed()?;
    set_state(HOLD, 0)?;

    // The trigger keeps the copy from ending before the signal arrives.
    bed.database
        .query("CREATE TRIGGER of_edge.slow BEFORE DELETE ON of_edge.zone_pool FOR EACH ROW DO SLEEP(2)")?;
    let sync = interrupt_sync(&edge, "oned: stopped", "STOP")?;
    until("an oned that waits for the sync", TIMEOUT, || {
        edge.container()?.run(&["grep", "-e", "-> FLOCK", "/proc/locks"])
    })?;
    ensure!(
        TcpStream::connect(edge.api).is_err(),
        "oned serves before the commit"
    );
    edge.container()?
        .run(&["sh", "-c", &format!("kill -KILL {sync}")])?;
    bed.database.query("DROP TRIGGER of_edge.slow")?;
    edge.call("zoe:zoe", "one.vm.info", &[Int(vm)])?;

    edge.onepod(&["zone", "sync"])?
        .expect_error(0, &["was zoe and is now adam"])?;
    expect_closed()?;
    expect_no_vms(&edge, "adam", vm)
}

/// A cloud must delete its users before it can join, but their objects stay.
#[fault(with_zones)]
fn a_join_gives_no_object_to_another_owner(bed: &mut TestBed) -> Result<()> {
    let mut main = Zone::new(bed, "main", 1)?;
    let mut edge = Zone::new(bed, "edge", 2)?;
    let admin = bed.session();
    main.make_master();
    main.start(bed)?;
    edge.start(bed)?;
    let mut vm = 0;
    for user in ["first", "second", "third"] {
        let id = edge.add_user(&admin, user)?;
        vm = add_vm(&edge, user)?;
        edge.call(&admin, "one.user.delete", &[Int(id)])?;
    }
    main.add_user(&admin, "before")?;
    edge.make_slave(&main.link(&edge)?)?;
    edge.start(bed)?;
    main.add_user(&admin, "after")?;
    ["before", "after"]
        .iter()
        .try_for_each(|user| expect_no_vms(&edge, user, vm))
}
