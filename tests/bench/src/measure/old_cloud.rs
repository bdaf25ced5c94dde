//! A cloud in its third year, with 2,000 running and 48,000 terminated virtual machines, beside plain oned.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use support::container::Container;
use support::opennebula::Value::{Bool, Int, Text};
use support::opennebula::{call, new_user};
use support::process;
use support::testbed::TestBed;
use support::wait::pause;

use self::lists::{ALL_VISIBLE, NO_BOUND, TENANTS_VMS, page, read};
use super::Bench;
use super::calls::rate;
use super::cloud::{self, Cloud};
use super::front_end::{Args, FrontEnd, Setup, figure};
use super::pair::{Turns, take_turns_in_phases};
use crate::table::{Line, Table, print};
use crate::usage::{cpu_seconds, family, peak_kb};

mod lists;

const ROUNDS: usize = 5;
const TENANT: &str = "tenant:tenant-password";
const IDLE_TIME: Duration = Duration::from_secs(16);

/// Spreads the terminated machines over three years. Each has run for a day.
const AGE_HISTORY: &str = "USE opennebula; UPDATE history SET stime = stime - 86400 - (50000 - vid) * 1890, etime = stime + 86400, \
    body = REGEXP_REPLACE(REGEXP_REPLACE(body, '<STIME>[0-9]+', CONCAT('<STIME>', stime)), '<ETIME>[0-9]+', CONCAT('<ETIME>', etime)) \
    WHERE vid MOD 25; ANALYZE TABLE history";

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the old cloud, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = take_turns_in_phases(
        "old-cloud",
        rootfs,
        bench,
        &[
            (&["list", "search", "accounting", "idle", "writes"], ROUNDS),
            // The long lists would raise oned's largest memory.
            (&["showback"], 1),
            (&lists::tasks(), ROUNDS),
        ],
    )?;
    let table = |name, title: &str, unit, goal: Option<&str>, method: &str| Table {
        title: format!("An old cloud: {title}"),
        method: method.to_owned(),
        unit,
        goal: goal.map(str::to_owned),
        lines: Setup::lines(&figures, name),
    };
    let server = process::run(Command::new("mariadbd").args(["--no-defaults", "--version"]))?;
    let version = server
        .split([' ', '-'])
        .skip_while(|word| *word != "Ver")
        .nth(1)
        .unwrap_or_default();
    let cloud = format!(
        "Real OpenNebula with 2,000 running and 48,000 terminated machines of 50 users, copied from two real ones. Both servers are MariaDB {version} with a buffer \
         pool of 128 MiB and their files in memory, and only onepod's has TLS. Median of {ROUNDS} turns. Five pages of 200, as Sunstone asks, for a \
         tenant with 40 machines."
    );
    let mut tables = vec![
        table("list", "a tenant's list", "1/s", Some("≥ 5 ×"), &cloud),
        table(
            "search",
            "a tenant's search",
            "1/s",
            None,
            "One page of the same list, with a filter on the name.",
        ),
        table(
            "accounting",
            "a tenant's accounting",
            "1/s",
            None,
            "The records of the last 30 days.",
        ),
        table(
            "idle",
            "the idle database",
            "ms/s",
            Some("≤ 0.1 ×"),
            "MariaDB's processor time.",
        ),
        Table {
            lines: ["without", "with"]
                .map(|word| Line::of_sample(&format!("onepod {word} its indexes"), figures.get(word)))
                .into(),
            ..table(
                "",
                "writes",
                "1/s",
                Some("≥ 0.95 ×"),
                "The tenant creates a machine on hold, changes it and terminates it; five times 40 machines in each turn.",
            )
        },
        table(
            "showback",
            "oned's memory for showback",
            "MiB",
            None,
            "oned's largest resident memory during the first calculation; one run.",
        ),
        table(
            "billed",
            "machines with costs",
            "machines",
            None,
            "After the same calculation.",
        ),
    ];
    tables.extend(lists::tables(&figures));
    Ok(tables)
}

/// Runs in the namespaces of one setup, and records figures.
pub(crate) fn serve(args: &Args) -> Result<()> {
    let turns = Turns::connect(args)?;
    let mut front_end = FrontEnd::new(args)?;
    populate(&mut front_end.bed, args.setup)?;
    let container = front_end.start_as(args.setup)?;
    let bed = &front_end.bed;
    let record = |name: &str, value| figure(&args.setup.figure_name(name), value);
    let month_ago = bed
        .query("SELECT UNIX_TIMESTAMP() - 30 * 86400")?
        .trim()
        .parse()?;
    turns.serve(|task| {
        match task {
            "list" => record(
                task,
                rate(1, |_| {
                    (0..5).try_for_each(|number| {
                        read(
                            TENANT,
                            "info",
                            &page(number, ""),
                            if number == 0 { TENANTS_VMS } else { 0 },
                        )
                    })
                })?,
            ),
            "search" => record(
                task,
                rate(1, |_| read(TENANT, "info", &page(0, "VM.NAME=one"), TENANTS_VMS))?,
            ),
            "accounting" => record(
                task,
                rate(1, |_| {
                    read(
                        TENANT,
                        "accounting",
                        &[ALL_VISIBLE, month_ago, NO_BOUND].map(Int),
                        TENANTS_VMS,
                    )
                })?,
            ),
            "idle" => {
                let before = cpu_seconds(bed.database.pid()?);
                pause(IDLE_TIME);
                record(
                    task,
                    (cpu_seconds(bed.database.pid()?) - before) * 1e3 / IDLE_TIME.as_secs_f64(),
                );
            }
            "writes" if args.setup == Setup::Onepod => compare_writes(bed)?,
            "writes" => {}
            "showback" => {
                record(task, showback(&container, args.setup)?);
                let billed = bed.query("SELECT COUNT(DISTINCT vmid) FROM opennebula.vm_showback")?;
                record("billed", billed.trim().parse()?);
            }
            _ => record(task, lists::rate_from_memory(bed, task)?),
        }
        Ok(())
    })
}

fn populate(bed: &mut TestBed, setup: Setup) -> Result<()> {
    bed.pod.set_config(cloud::DUMMY_DRIVERS)?;
    if setup == Setup::Plain {
        bed.pod.set("DB_MONITORING_INDEXES", "no");
    } else {
        bed.encrypt_database()?;
    }
    cloud::enlarge_buffer_pool(bed)?;
    let mut container = bed.start_services()?;
    bed.call("one.user.allocate", &new_user("tenant", "tenant-password"))?;
    Cloud::new(bed)?.with_owner(TENANT).grow(bed, 2)?;
    call(TENANT, "one.vm.action", &[Text("terminate-hard"), Int(1)])?;
    cloud::wait_for(bed, "vm_pool WHERE state = 6", 1)?;
    container.stop()?;
    for (model, ids) in [(0, "NOT seq MOD 25"), (1, "seq MOD 25")] {
        cloud::copy_vm(
            bed,
            model,
            &format!("seq_2_to_49999 WHERE {ids}"),
            "2 + seq DIV 25 MOD 50",
        )?;
    }
    bed.database.query(AGE_HISTORY).map(drop)
}

/// Drops the indexes of the machines for one half of the turn.
fn compare_writes(bed: &TestBed) -> Result<()> {
    let statement = |clause: &str| {
        let clauses = bed.query(&format!(
            "SELECT {clause} FROM information_schema.statistics WHERE table_name = 'vm_pool' AND index_name LIKE 'onepod%' GROUP BY index_name"
        ))?;
        anyhow::Ok(format!(
            "ALTER TABLE opennebula.vm_pool {}",
            clauses.trim().replace('\n', ", ")
        ))
    };
    let add = statement(
        "CONCAT('ADD INDEX ', index_name, ' (', GROUP_CONCAT(column_name ORDER BY seq_in_index), ')')",
    )?;
    let live = |_| {
        let id = call(
            TENANT,
            "one.vm.allocate",
            &[Text(&cloud::vm_template(0)), Bool(true)],
        )?
        .parse()?;
        call(TENANT, "one.vm.update", &[Int(id), Text("VALUE = 1"), Int(1)])?;
        call(TENANT, "one.vm.action", &[Text("terminate-hard"), Int(id)]).map(drop)
    };
    for (name, change) in [
        ("without", statement("CONCAT('DROP INDEX ', index_name)")?),
        ("with", add),
    ] {
        bed.database.query(&change)?;
        for _ in 0..5 {
            figure(name, rate(40, live)?);
        }
    }
    Ok(())
}

/// In MiB.
fn showback(container: &Container, setup: Setup) -> Result<f64> {
    let is_oned = |pid: &u32| process::name(*pid).is_some_and(|name| name == "oned");
    let oned = family(container.pid()?)
        .into_iter()
        .find(is_oned)
        .context("oned does not run")?;
    match setup {
        Setup::Plain => container.run(&["oneshowback", "calculate"])?,
        _ => container.run(&["onepod", "restart", "showback", "--timeout=1200"])?,
    };
    Ok(peak_kb(oned) / 1024.0)
}
