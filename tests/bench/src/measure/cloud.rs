//! A cloud of dummy hosts and virtual machines in real oned. The vendor's dummy monitoring is a Ruby process for each host, so the
//! hosts' messages to monitord are sent from here.

use std::fmt::Write as _;
use std::io::Write as _;
use std::net::{TcpStream, UdpSocket};
use std::ops::Range;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Result, ensure};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::Compression;
use flate2::write::ZlibEncoder;
use support::opennebula::Value::{Bool, Int, Text};
use support::opennebula::call;
use support::testbed::TestBed;
use support::wait::{GiveUp, pause, until_every};

use crate::load::{self, CLIENTS};
use crate::table::print;

/// As in the vendor's own test.
pub(super) const VMS_PER_HOST: u32 = 16;

pub(super) const VMS_PER_NETWORK: u32 = 250;

/// monitord must not try to start agents on hosts that are silent between two reports.
pub(super) const DUMMY_DRIVERS: &str = "
oned:
  VM_MAD[NAME=dummy]: {EXECUTABLE: one_vmm_dummy, TYPE: xml}
monitord:
  MONITORING_INTERVAL_HOST: 86400
";

/// Virtual machines that are created before the drivers must have finished with them.
const BATCH: u32 = 500;
const TIMEOUT: Duration = Duration::from_mins(5);

const MONITORD: &str = "127.0.0.1:4124";
/// `PROBES_PERIOD` of monitord.conf: hosts report their guests in each period, and themselves in every fourth.
pub(super) const PERIOD: Duration = Duration::from_secs(30);

const SYSTEM: &str =
    "HYPERVISOR=dummy\nARCH=x86_64\nTOTALCPU=6400\nTOTALMEMORY=268435456\nCPUSPEED=2400\nVERSION=7\n";
const HOST_USAGE: &str = "USEDMEMORY=134217728\nFREEMEMORY=134217728\nFREECPU=3200\nUSEDCPU=3200\nNETRX=123456789012\nNETTX=123456789012\n";
/// What the KVM probes report of a guest.
const VM_USAGE: &str = "CPU=12.5\nMEMORY=1048576\nNETRX=12345678901\nNETTX=12345678901\nNETRX_BW=1234\nNETTX_BW=1234\n\
                        DISKRDBYTES=12345678901\nDISKWRBYTES=12345678901\nDISKRDIOPS=1234567\nDISKWRIOPS=1234567\n\
                        DISKRDBYTES_BW=1234\nDISKWRBYTES_BW=1234\nDISKRDIOPS_BW=12\nDISKWRIOPS_BW=12\n";

pub(super) fn vm_template(network: u32) -> String {
    format!(
        "CPU = 1\nMEMORY = 1024\nDISK = [TYPE = fs, SIZE = 1, FORMAT = raw]\nGRAPHICS = [TYPE = VNC]\n\
         CONTEXT = [NETWORK = YES, SET_HOSTNAME = \"$NAME\"]\nNIC = [NETWORK_ID = {network}]\n"
    )
}

#[derive(Debug)]
pub(super) struct Cloud {
    hosts: u32,
    vms: u32,
    /// The session that creates the virtual machines.
    owner: String,
    pub(super) datastore: i64,
}

impl Cloud {
    pub(super) fn new(bed: &TestBed) -> Result<Self> {
        let datastore = "NAME = dummy\nTYPE = SYSTEM_DS\nTM_MAD = dummy";
        let datastore = bed
            .call("one.datastore.allocate", &[Text(datastore), Int(-1)])?
            .parse()?;
        Ok(Self {
            hosts: 0,
            vms: 0,
            owner: bed.session(),
            datastore,
        })
    }

    pub(super) fn with_owner(self, session: &str) -> Self {
        let owner = session.to_owned();
        Self { owner, ..self }
    }

    /// Adds monitored hosts until there are so many.
    pub(super) fn add_hosts(&mut self, bed: &TestBed, hosts: u32) -> Result<()> {
        for host in self.hosts..hosts {
            let name = format!("host-{host}");
            bed.call(
                "one.host.allocate",
                &[Text(&name), Text("dummy"), Text("dummy"), Int(-1)],
            )?;
        }
        let query = format!(
            "SELECT oid FROM opennebula.host_pool WHERE oid >= {} AND state <> 2",
            self.hosts
        );
        self.hosts = hosts;
        // monitord learns of a host a moment after oned has answered, and drops earlier reports. So a host keeps reporting, as a real one does.
        until_every(Duration::from_secs(1), "monitored hosts", TIMEOUT, || {
            let unmonitored = bed.database.query(&query)?;
            for host in unmonitored.lines() {
                // By TCP, because these come all at once.
                for (kind, text) in [("SYSTEM_HOST", SYSTEM), ("BEACON_HOST", "1")] {
                    TcpStream::connect(MONITORD)?
                        .write_all(message(kind, host.parse()?, text)?.as_bytes())?;
                }
            }
            ensure!(
                unmonitored.is_empty(),
                "{} are missing",
                unmonitored.lines().count()
            );
            Ok(())
        })
    }

    pub(super) fn grow(&mut self, bed: &TestBed, vms: u32) -> Result<()> {
        let session = bed.session();
        self.add_hosts(bed, vms.div_ceil(VMS_PER_HOST))?;
        add_networks(
            bed,
            self.vms.div_ceil(VMS_PER_NETWORK)..vms.div_ceil(VMS_PER_NETWORK),
        )?;
        while self.vms < vms {
            let end = vms.min(self.vms + BATCH);
            load::each_client(|client| {
                let mut numbers = (self.vms + client..end).step_by(CLIENTS as usize);
                numbers.try_for_each(|number| self.deploy(&session, number))
            })?;
            wait_for(bed, "vm_pool WHERE state = 3 AND lcm_state = 3", end)?;
            self.vms = end;
            print(&format!("  {end} of {vms} virtual machines run"));
        }
        Ok(())
    }

    fn deploy(&self, session: &str, number: u32) -> Result<()> {
        let template = vm_template(number / VMS_PER_NETWORK);
        let id = call(&self.owner, "one.vm.allocate", &[Text(&template), Bool(true)])?.parse()?;
        let host = Int((number / VMS_PER_HOST).into());
        call(
            session,
            "one.vm.deploy",
            &[Int(id), host, Bool(false), Int(self.datastore), Text("")],
        )
        .map(drop)
    }

    /// Sends what the hosts report in one period, as they do: by UDP, and each at its own time.
    pub(super) fn report(&self) -> Result<()> {
        let socket = UdpSocket::bind("127.0.0.1:0")?;
        let usage = BASE64_STANDARD.encode(VM_USAGE);
        let start = Instant::now();
        for host in 0..self.hosts {
            let mut vms = String::new();
            for id in host * VMS_PER_HOST..self.vms.min((host + 1) * VMS_PER_HOST) {
                writeln!(
                    vms,
                    "VM = [ID = {id}, DEPLOY_ID = one-{id}, MONITOR = \"{usage}\"]"
                )?;
            }
            let own = (host % 4 == 0).then_some(("MONITOR_HOST", HOST_USAGE));
            for (kind, text) in [("BEACON_HOST", "1"), ("MONITOR_VM", &vms)]
                .into_iter()
                .chain(own)
            {
                socket.send_to(message(kind, host, text)?.as_bytes(), MONITORD)?;
            }
            pause((PERIOD * (host + 1) / self.hosts).saturating_sub(start.elapsed()));
        }
        Ok(())
    }
}

/// The addresses of each network begin at 10.ID.0.1.
pub(super) fn add_networks(bed: &TestBed, ids: Range<u32>) -> Result<()> {
    for network in ids.clone() {
        let template = format!(
            "NAME = net-{network}\nVN_MAD = dummy\nBRIDGE = br0\nAR = [TYPE = IP4, IP = 10.{network}.0.1, SIZE = {VMS_PER_NETWORK}]"
        );
        bed.call("one.vn.allocate", &[Text(&template), Int(-1)])?;
    }
    wait_for_networks(bed, ids.end)
}

/// The format of `MonitorClient` (7.4.0, `src/im_mad/remotes/lib/monitord_client.rb`).
fn message(kind: &str, host: u32, text: &str) -> Result<String> {
    let mut packed = ZlibEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(text.as_bytes())?;
    let payload = BASE64_STANDARD.encode(packed.finish()?);
    let now = SystemTime::UNIX_EPOCH.elapsed()?;
    Ok(format!("{kind} SUCCESS {host} {} {payload}", now.as_secs()))
}

/// Repeats each row of the monitoring history for every period of the hours before it.
pub(super) fn fill_history(bed: &TestBed, hours: u32) -> Result<()> {
    struct History {
        table: &'static str,
        id: &'static str,
        time: &'static str,
        period: u32,
    }
    const OBJECTS_AT_ONCE: u32 = 100;
    let histories = [
        History {
            table: "vm_monitoring",
            id: "vmid",
            time: "last_poll",
            period: 30,
        },
        History {
            table: "host_monitoring",
            id: "hid",
            time: "last_mon_time",
            period: 120,
        },
    ];
    for History {
        table,
        id,
        time,
        period,
    } in histories
    {
        let objects: u32 = bed
            .database
            .query(&format!("SELECT MAX({id}) + 1 FROM opennebula.{table}"))?
            .trim()
            .parse()?;
        let periods = hours * 3600 / period - 1;
        for first in (0..objects).step_by(OBJECTS_AT_ONCE as usize) {
            bed.database.query(&format!(
                "USE opennebula; INSERT IGNORE INTO {table} SELECT {id}, {time} - seq * {period}, body FROM {table} \
                 STRAIGHT_JOIN seq_{periods}_to_1 WHERE {id} >= {first} AND {id} < {first} + {OBJECTS_AT_ONCE}"
            ))?;
        }
        print(&format!("  {table} has {} rows", count(bed, table)?));
    }
    Ok(())
}

/// Adds copies of the machine `model` and of its history. `ids` is a table of MariaDB's sequences with a condition, and `owner` an
/// expression of its column `seq`. oned would need an hour to create so many.
pub(super) fn copy_vm(bed: &TestBed, model: u32, ids: &str, owner: &str) -> Result<()> {
    let renumbered =
        |column: &str, tag: &str| format!("REPLACE({column}, '{tag}{model}<', CONCAT('{tag}', seq_id, '<'))");
    let numbers = format!("(SELECT seq AS seq_id, {owner} AS seq_owner FROM {ids}) AS numbers");
    bed.database.query(&format!(
        "USE opennebula; INSERT INTO vm_pool SELECT seq_id, name, {}, seq_owner, gid, state, lcm_state, resched, owner_u, group_u, other_u, {}, \
         body_json FROM vm_pool JOIN {numbers} WHERE oid = {model}; \
         INSERT INTO history SELECT seq_id, seq, {}, stime, etime FROM history JOIN {numbers} WHERE vid = {model}; \
         UPDATE pool_control SET last_oid = (SELECT MAX(oid) FROM vm_pool) WHERE tablename = 'vm_pool'; ANALYZE TABLE vm_pool, history",
        renumbered("body", "<VM><ID>"),
        renumbered("short_body", "<VM><ID>"),
        renumbered("body", "<OID>"),
    )).map(drop)
}

/// The chart's size. The tests' database is smaller, and would read each list from its files.
pub(super) fn enlarge_buffer_pool(bed: &TestBed) -> Result<()> {
    set_buffer_pool(bed, 128)
}

pub(super) fn set_buffer_pool(bed: &TestBed, mebibytes: u32) -> Result<()> {
    bed.query(&format!(
        "SET GLOBAL innodb_buffer_pool_size = {mebibytes} * 1024 * 1024"
    ))?;
    // Above innodb_buffer_pool_size_max, MariaDB only warns.
    let size = bed.query("SELECT @@innodb_buffer_pool_size DIV (1024 * 1024)")?;
    ensure!(
        size.trim() == mebibytes.to_string(),
        "the buffer pool has {size} MiB, and not {mebibytes}"
    );
    Ok(())
}

pub(super) fn clear_history(bed: &TestBed) -> Result<()> {
    bed.database
        .query("USE opennebula; TRUNCATE vm_monitoring; TRUNCATE host_monitoring")
        .map(drop)
}

pub(super) fn count(bed: &TestBed, rows: &str) -> Result<u32> {
    let count = bed
        .database
        .query(&format!("SELECT COUNT(*) FROM opennebula.{rows}"))?;
    Ok(count.trim().parse()?)
}

pub(super) fn wait_for_networks(bed: &TestBed, expected: u32) -> Result<()> {
    wait_for(bed, "network_pool WHERE body RLIKE '<STATE>[^0-9]*1'", expected)
}

pub(super) fn wait_for(bed: &TestBed, rows: &str, expected: u32) -> Result<()> {
    until_every(Duration::from_millis(250), rows, TIMEOUT, || {
        let found = count(bed, rows).map_err(|error| GiveUp(error.to_string()))?;
        ensure!(found >= expected, "{found} of {expected}");
        Ok(())
    })
}
