//! What oned does on its own: it monitors new hosts, and places pending VMs.
//!
//! All periods come from oned.conf and are scaled like the fixed waits. A VM waits for `SCHED_MAX_WND_TIME`, then needs a
//! monitored host and a monitored shared system datastore; otherwise it is tried again after `SCHED_RETRY_TIME`. Capacity is not
//! simulated.
//!
//! A driver that no file configures does nothing: without `IM_MAD` a host stays in INIT, without `VM_MAD` a VM ends in
//! `BOOT_FAILURE` (7.0.2: `HostMonitorManager::start_host_monitor`, `VirtualMachineManager::trigger_deploy`).

use std::collections::HashMap;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use super::Oned;
use crate::clock;
use crate::config::Config;
use crate::db::DbError;
use crate::log::{Log, stamp};
use crate::objects::{self, DATASTORE, HOST, VM};
use crate::xml::Element;

/// From a host's creation to its first data, or to the failure of a host that cannot be reached.
const HOST_ANSWER_SECONDS: f64 = 1.0;
/// Until monitord looks again at a host without a driver (`MANAGER_TIMER`).
const MONITORD_INTERVAL_SECONDS: f64 = 15.0;
/// Between two rounds without known work (`MANAGER_TIMER` of oned.conf). They find the rows that other programs have written.
const IDLE_ROUND_SECONDS: f64 = 15.0;

/// The VM state ACTIVE, and states of its life cycle.
const ACTIVE: i64 = 3;
const BOOT: i64 = 2;
const RUNNING: i64 = 3;
const BOOT_FAILURE: i64 = 36;

struct Scheduler {
    /// When each pending VM is placed next.
    pending: HashMap<i64, Instant>,
    /// When each new host is monitored next.
    new_hosts: HashMap<i64, Instant>,
    /// The running logins to new hosts.
    logins: HashMap<i64, JoinHandle<bool>>,
    monitord_conf: Config,
    /// monitord's log; `None` when its lines are lost.
    monitor_log: Option<Log>,
    next_idle_round: Instant,
}

impl Scheduler {
    /// Whether a round has something to do. Like the real daemon, an idle one must leave the database and the processors alone.
    fn is_due(&self) -> bool {
        let now = Instant::now();
        let mut times = self.pending.values().chain(self.new_hosts.values());
        self.next_idle_round <= now || times.any(|due| *due <= now)
    }
}

/// Starts the loop in the background.
pub(crate) fn run(oned: &Arc<Oned>, finish_downloads: fn(&Oned) -> Result<(), DbError>) {
    let oned = Arc::clone(oned);
    std::thread::spawn(move || {
        let conf = Config::read(&oned.place.etc().join("monitord.conf")).unwrap_or_default();
        let log = || Log::file(&oned.place.log().join("monitor.log")).ok();
        let mut scheduler = Scheduler {
            pending: HashMap::new(),
            new_hosts: HashMap::new(),
            logins: HashMap::new(),
            monitor_log: conf.is("LOG", "SYSTEM", "file", "file").then(log).flatten(),
            monitord_conf: conf,
            next_idle_round: Instant::now(),
        };
        let tick = clock::scaled(0.5).max(Duration::from_millis(50));
        loop {
            clock::pause(tick);
            let _turn = oned.turn.lock();
            if oned.was_changed.swap(false, Ordering::Relaxed) || scheduler.is_due() {
                scheduler.next_idle_round = Instant::now() + clock::scaled(IDLE_ROUND_SECONDS);
                // After a failure of the database the next round tries again.
                let _ = monitor_hosts(&oned, &mut scheduler).and_then(|()| place(&oned, &mut scheduler));
            }
            let _ = finish_downloads(&oned);
        }
    });
}

fn monitor_hosts(oned: &Oned, scheduler: &mut Scheduler) -> Result<(), DbError> {
    let fresh = oned.store.ids_in_state(HOST, 0)?;
    scheduler.new_hosts.retain(|oid, _| fresh.contains(oid));
    for oid in fresh {
        let now = Instant::now();
        let answers = || now + clock::scaled(HOST_ANSWER_SECONDS);
        let due = scheduler.new_hosts.entry(oid).or_insert_with(answers);
        if now < *due {
            continue;
        }
        let Some(mut host) = oned.store.get(HOST, oid)? else {
            continue;
        };
        let driver = host.text_at("IM_MAD");
        if scheduler.monitord_conf.named("IM_MAD", driver, "NAME").is_none() {
            *due = now + clock::scaled(MONITORD_INTERVAL_SECONDS);
            if let Some(log) = &scheduler.monitor_log {
                log.error("HMM", &format!("start_monitor: Cannot find driver {driver}"));
            }
            continue;
        }
        if driver == "dummy" {
            objects::monitored_dummy(&mut host);
            oned.store.update(HOST, &host)?;
            continue;
        }
        let login = scheduler
            .logins
            .remove(&oid)
            .unwrap_or_else(|| log_in(oned, host.text_at("NAME")));
        if !login.is_finished() {
            scheduler.logins.insert(oid, login);
            continue;
        }
        if login.join().unwrap_or(false) {
            objects::monitored_dummy(&mut host);
            objects::monitored_server(&mut host);
        } else {
            host.set("PREV_STATE", 0);
            host.set("STATE", 3);
            oned.log
                .error("HMM", &format!("Unable to monitor host id: {oid}"));
        }
        oned.store.update(HOST, &host)?;
    }
    Ok(())
}

/// Whether ssh reaches a host. That is enough to be monitored, because the first data come through it; no probe runs here. Without
/// oneadmin's ssh configuration, no new host key is accepted (both seen with 7.4.0). As the real driver does, it copies the remotes.
#[expect(clippy::disallowed_methods, reason = "the simulator has no reaper")]
fn log_in(oned: &Oned, host: &str) -> JoinHandle<bool> {
    let is_configured = oned.place.var().join(".ssh/config").exists();
    let mut ssh = Command::new("ssh");
    ssh.args(["-oBatchMode=yes", "-oConnectTimeout=5", "--", host, "true"])
        .stdin(Stdio::null());
    let mut rsync = Command::new("rsync");
    rsync
        .args(["-La", "--delete", "--"])
        .arg(oned.place.var().join("remotes/"))
        .arg(format!("{host}:/var/tmp/one/"))
        .stdin(Stdio::null());
    std::thread::spawn(move || {
        is_configured && ssh.output().is_ok_and(|output| output.status.success()) && rsync.output().is_ok()
    })
}

/// Asks a new datastore for its space in MB. The real daemon repeats it.
pub(crate) fn monitor_datastore(oned: &Oned, mut datastore: Element) -> Result<(), DbError> {
    // Hosts report the space of system datastores that are not shared.
    if datastore.text_at("TYPE") == "1" && datastore.text_at("TEMPLATE/SHARED") != "YES" {
        return Ok(());
    }
    set_space(&mut datastore);
    oned.store.update(DATASTORE, &datastore)?;
    let oid = datastore.text_at("ID");
    let name = datastore.text_at("NAME");
    oned.log.info(
        "ImM",
        &format!("Datastore {name} ({oid}) successfully monitored."),
    );
    Ok(())
}

/// As the dummy driver reports it.
pub(crate) fn set_space(datastore: &mut Element) {
    datastore.set("TOTAL_MB", 4_796_800);
    datastore.set("FREE_MB", 3_333_260);
    datastore.set("USED_MB", 1_429_920);
}

fn place(oned: &Oned, scheduler: &mut Scheduler) -> Result<(), DbError> {
    let pending = oned.store.ids_in_state(VM, 1)?;
    scheduler.pending.retain(|oid, _| pending.contains(oid));
    for oid in pending {
        let now = Instant::now();
        let after = |name, default| now + clock::scaled(oned.config.number(name, default));
        let first = || after("SCHED_MAX_WND_TIME", 30.0);
        let due = scheduler.pending.entry(oid).or_insert_with(first);
        if now < *due {
            continue;
        }
        *due = after("SCHED_RETRY_TIME", 60.0);
        let Some(vm) = oned.store.get(VM, oid)? else {
            continue;
        };
        match choose(oned, &vm)? {
            Placement::Found { host, datastore } => {
                let name = host.text_at("NAME").to_owned();
                let lcm = deploy(oned, vm, host, &datastore)?;
                let text = format!("[VM {oid}] New state is ACTIVE, LCM state {lcm}, on {name}");
                oned.log.info("VM", &text);
            }
            Placement::Refused(why) => refuse(oned, vm, why)?,
        }
    }
    Ok(())
}

enum Placement {
    Found { host: Element, datastore: Element },
    Refused(&'static str),
}

/// A system datastore and a monitored host in one of its clusters, or which of them is missing. Of the requirements only `ID=N` for the
/// datastore is simulated.
fn choose(oned: &Oned, vm: &Element) -> Result<Placement, DbError> {
    let required = vm.text_at("USER_TEMPLATE/SCHED_DS_REQUIREMENTS");
    let required = required.strip_prefix("ID=");
    let datastore = oned.store.all(DATASTORE)?.into_iter().find(|datastore| {
        datastore.text_at("TYPE") == "1"
            && datastore.text_at("TEMPLATE/SHARED") == "YES"
            && datastore.number_at("TOTAL_MB").unwrap_or(0) > 0
            && required.is_none_or(|id| datastore.text_at("ID") == id)
    });
    let Some(datastore) = datastore else {
        return Ok(Placement::Refused(
            "Cannot dispatch VM: No system datastores found",
        ));
    };
    let mut hosts = oned.store.all(HOST)?.into_iter();
    let clusters = datastore.items("CLUSTERS");
    let is_near = |host: &Element| clusters.iter().any(|id| id.text == host.text_at("CLUSTER_ID"));
    let host = hosts.find(|host| host.text_at("STATE") == "2" && is_near(host));
    Ok(match host {
        Some(host) => Placement::Found { host, datastore },
        None => Placement::Refused("Cannot dispatch VM: No hosts found"),
    })
}

fn refuse(oned: &Oned, mut vm: Element, why: &str) -> Result<(), DbError> {
    oned.log.info("SCM", &format!("VM {}: {why}", vm.text_at("ID")));
    if let Some(template) = vm.child_mut("USER_TEMPLATE") {
        template.replace(Element::cdata("SCHED_MESSAGE", format!("{}: {why}", stamp())));
    }
    oned.store.update(VM, &vm)
}

/// Puts a VM on a host; with the dummy drivers prolog, boot and running follow at once. Returns the last LCM state.
pub(crate) fn deploy(
    oned: &Oned,
    mut vm: Element,
    mut host: Element,
    datastore: &Element,
) -> Result<i64, DbError> {
    let store = &oned.store;
    let oid = vm.number_at("ID").unwrap_or(-1);
    let vmm = host.text_at("VM_MAD").to_owned();
    let now = clock::now();
    let record = objects::history(oid, &host, datastore, now);
    store.db.run(
        "REPLACE INTO history (vid, seq, body, stime, etime) VALUES (?, 0, ?, ?, 0)",
        &[&oid.to_string(), &record.render(), &now.to_string()],
    )?;
    if let Some(records) = vm.child_mut("HISTORY_RECORDS") {
        records.children = vec![record];
    }
    if let Some(template) = vm.child_mut("USER_TEMPLATE") {
        template.children.retain(|c| c.name != "SCHED_MESSAGE");
    }
    let last = if oned.config.named("VM_MAD", &vmm, "NAME").is_some() {
        vm.set(
            "DEPLOY_ID",
            format!("{}:{}:{vmm}", host.text_at("NAME"), vm.text_at("NAME")),
        );
        RUNNING
    } else {
        let text = format!("[VM {oid}] deploy_action, error getting driver {vmm}");
        oned.log.error("VMM", &text);
        BOOT_FAILURE
    };
    if let Some(vms) = host.child_mut("VMS") {
        vms.children.push(Element::leaf("ID", oid));
    }
    store.update(HOST, &host)?;
    vm.set("STATE", ACTIVE);
    vm.set("PREV_STATE", ACTIVE);
    vm.set("LCM_STATE", last);
    vm.set("PREV_LCM_STATE", BOOT);
    store.update(VM, &vm)?;
    Ok(last)
}
