//! The lists of the old cloud, and their speed if the buffer pool holds all data. Plain oned's full scans cost least then.

use anyhow::{Context as _, Result, ensure};
use support::opennebula::Value::{self, Int, Text};
use support::opennebula::call;
use support::testbed::TestBed;

use super::{ROUNDS, TENANT};
use crate::measure::calls::rate;
use crate::measure::cloud;
use crate::measure::front_end::{Figures, Setup};
use crate::table::Table;

/// oned's filter for all objects that the caller may see.
pub(super) const ALL_VISIBLE: i64 = -2;
pub(super) const NO_BOUND: i64 = -1;
const ANY_STATE_BUT_DONE: i64 = -1;
/// As Sunstone asks.
const PAGE_SIZE: i64 = 200;

pub(super) const TENANTS_VMS: usize = 40;
const BUFFER_POOL_MIB: u32 = 2048;
const CALLS_PER_TURN: u32 = 10;

struct List {
    title: &'static str,
    method: &'static str,
    is_tenants: bool,
    is_paged: bool,
    vms: usize,
}

const LISTS: [List; 4] = [
    List {
        title: "a tenant's page",
        method: "The first page of 200, which has the tenant's 40 machines.",
        is_tenants: true,
        is_paged: true,
        vms: TENANTS_VMS,
    },
    List {
        title: "a tenant's whole list",
        method: "The same machines in one call without pages.",
        is_tenants: true,
        is_paged: false,
        vms: TENANTS_VMS,
    },
    List {
        title: "an administrator's page",
        method: "The first 200 of all running machines.",
        is_tenants: false,
        is_paged: true,
        vms: 200,
    },
    List {
        title: "an administrator's whole list",
        method: "All 2,000 running machines in one call.",
        is_tenants: false,
        is_paged: false,
        vms: 2000,
    },
];

pub(super) fn tasks() -> [&'static str; LISTS.len()] {
    LISTS.map(|list| list.title)
}

pub(super) fn tables(figures: &Figures) -> [Table; LISTS.len()] {
    LISTS.map(|list| Table {
        title: format!("An old cloud in the buffer pool: {}", list.title),
        method: format!(
            "{} The buffer pool has {BUFFER_POOL_MIB} MiB, and holds all data. Median of {ROUNDS} turns of {CALLS_PER_TURN} calls.",
            list.method
        ),
        unit: "1/s",
        goal: None,
        lines: Setup::lines(figures, list.title),
    })
}

/// Calls per second of the list with this title.
pub(super) fn rate_from_memory(bed: &TestBed, title: &str) -> Result<f64> {
    let list = LISTS
        .iter()
        .find(|list| list.title == title)
        .context("no such list")?;
    let session = if list.is_tenants {
        TENANT.to_owned()
    } else {
        bed.session()
    };
    let whole = [
        Int(ALL_VISIBLE),
        Int(NO_BOUND),
        Int(NO_BOUND),
        Int(ANY_STATE_BUT_DONE),
        Text(""),
    ];
    let arguments = if list.is_paged { page(0, "") } else { whole };
    let read_list = |_| read(&session, "info", &arguments, list.vms);
    cloud::set_buffer_pool(bed, BUFFER_POOL_MIB)?;
    // The first call fills the buffer pool.
    read_list(0)?;
    let calls_per_second = rate(CALLS_PER_TURN, read_list)?;
    let free_pages = bed.query(
        "SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'innodb_buffer_pool_pages_free'",
    )?;
    ensure!(
        free_pages.trim().parse::<u32>()? > 0,
        "the buffer pool does not hold all data"
    );
    Ok(calls_per_second)
}

/// The arguments of `one.vmpool.info` for a page. oned takes a negative end of the range for the size of a page.
pub(super) fn page(number: i64, filter: &str) -> [Value<'_>; 5] {
    [
        Int(ALL_VISIBLE),
        Int(number * PAGE_SIZE),
        Int(-PAGE_SIZE),
        Int(ANY_STATE_BUT_DONE),
        Text(filter),
    ]
}

pub(super) fn read(session: &str, list: &str, arguments: &[Value<'_>], at_least: usize) -> Result<()> {
    let found = call(session, &format!("one.vmpool.{list}"), arguments)?
        .matches("<VM>")
        .count();
    ensure!(found >= at_least, "{list} has only {found} machines");
    Ok(())
}
