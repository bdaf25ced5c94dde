//! Three front-ends that replicate their databases by OpenNebula's own Raft, which this project does not offer: each has a database beside
//! it, and a router connects them.
//!
//! Clients use the leader alone. The other servers may answer with old values, which is not a fault.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use std::{fs, thread};

use anyhow::{Context as _, Result, bail, ensure};
use clap::ValueEnum as _;
use rustix::process::Signal;
use support::image::{self, Image};
use support::mariadb::Database;
use support::opennebula::{Value, call_at, call_within, new_user};
use support::process;
use support::random::word;
use support::testbed::TestBed;
use support::wait::{pause, until};

use crate::clients::{Service, between};
use crate::faults::{Fault, OUTAGE};
use crate::front_ends::FrontEnd;
use crate::kubernetes::API;
use crate::lock;
use crate::system::System;

const NAMES: [&str; 3] = ["first", "second", "third"];

/// The faults that can happen to it.
pub(crate) const FAULTS: [Fault; 2] = [Fault::Killed, Fault::NetworkLost];

/// For an election, and until a server that comes back has all changes.
const TIMEOUT: Duration = Duration::from_mins(1);

/// Between two questions to a server who leads.
const INTERVAL: Duration = Duration::from_millis(100);

/// The clients need none of them.
const DISABLED: &str = "onehem,oneflow,onegate,oneform,guacd,fireedge";

pub(crate) struct Raft {
    image: Image,
    servers: Vec<Server>,
    zone: Zone,
}

struct Server {
    front_end: FrontEnd,
    database: Database,
}

/// What the servers say about themselves.
#[derive(Clone)]
pub(crate) struct Zone {
    session: String,
    servers: Arc<Vec<(SocketAddr, Mutex<Option<Status>>)>>,
}

/// The answer to `one.zone.raftstatus`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Status {
    term: u64,
    state: u64,
    /// The last change that most servers have.
    commit: u64,
    /// The last change that this server has.
    last: u64,
}

/// Values of [`Status::state`].
const FOLLOWER: u64 = 2;
const LEADER: u64 = 3;

/// Fails for other faults than [`FAULTS`].
pub(crate) fn check(faults: &[Fault]) -> Result<()> {
    let names = FAULTS.iter().filter_map(Fault::to_possible_value);
    let names: Vec<String> = names.map(|value| value.get_name().to_owned()).collect();
    ensure!(
        faults.iter().all(|fault| FAULTS.contains(fault)),
        "with --raft, the only possible faults are {}",
        names.join(" and ")
    );
    Ok(())
}

impl Raft {
    /// The steps are those of the vendor's manual: a first server adds all of them to the zone while it is alone, and each gets a copy of its
    /// database.
    pub(crate) fn start(mut bed: TestBed) -> Result<Self> {
        ensure!(
            !image::is_simulated(bed.image.root()),
            "the simulated OpenNebula has no Raft: --raft needs an image with the vendor's packages"
        );
        bed.pod.set("ONEPOD_DISABLE", DISABLED);
        fs::write("/proc/sys/net/ipv4/ip_forward", "1")?;
        let mut front_ends = Vec::new();
        for (name, number) in NAMES.into_iter().zip(1..) {
            let front_end = FrontEnd::new(&bed, name, number)?;
            let router = front_end.gateway();
            process::run_line(&format!("ip -n {name} route add default via {router}"), &[])?;
            front_ends.push(front_end);
        }
        let addresses: Vec<SocketAddr> = front_ends
            .iter()
            .map(|front_end| SocketAddr::new(front_end.address.into(), API))
            .collect();
        create_zone(&mut bed, &mut front_ends[0], &addresses)?;
        let mut servers = Vec::new();
        for (id, mut front_end) in front_ends.into_iter().enumerate() {
            let mut database = bed.database.copy_to(&front_end.pod.path("mariadb"))?;
            database.move_to(&front_end.gateway().to_string())?;
            front_end
                .pod
                .set_config(&format!("oned: {{FEDERATION/SERVER_ID: {id}}}\n"))?;
            servers.push(Server { front_end, database });
        }
        let mut all = Self {
            zone: Zone::watch(bed.session(), &addresses),
            image: bed.image,
            servers,
        };
        for server in &mut all.servers {
            server.front_end.start(&all.image)?;
        }
        all.zone.wait_complete()?;
        Ok(all)
    }

    /// Connects a server to the other servers, or cuts it off from them. Its database and the clients still reach it.
    fn set_connected(&self, index: usize, is_connected: bool) -> Result<()> {
        // Without it, the router silently drops what comes from there and is not for this machine.
        let forwarding = format!(
            "/proc/sys/net/ipv4/conf/{}/forwarding",
            self.servers[index].front_end.network
        );
        fs::write(&forwarding, if is_connected { "1" } else { "0" }).context(forwarding)
    }
}

impl System for Raft {
    type Service = Zone;

    fn service(&self) -> Zone {
        self.zone.clone()
    }

    fn happen(&mut self, fault: Fault, answers: &dyn Fn() -> Result<()>) -> Result<()> {
        let leader = leader(&self.zone.statuses()).context("no server leads")?;
        let started = Instant::now();
        match fault {
            Fault::Killed => {
                self.servers[leader].front_end.end(Signal::KILL)?;
                self.servers[leader].front_end.start(&self.image)?;
            }
            Fault::NetworkLost => {
                self.set_connected(leader, false)?;
                answers()?;
                pause(OUTAGE.saturating_sub(started.elapsed()));
                self.set_connected(leader, true)?;
            }
            _ => bail!("it is not one of raft::FAULTS"),
        }
        answers()?;
        self.zone.wait_complete()
    }

    /// There is no common database.
    fn writers(&self) -> Result<Vec<String>> {
        Ok(Vec::new())
    }

    fn copy_logs(&self, to: &Path) -> Result<()> {
        let _ = fs::remove_dir_all(to);
        fs::create_dir_all(to)?;
        for Server { front_end, database } in &self.servers {
            front_end.copy_logs(to)?;
            let log = format!("{}-mariadb.log", front_end.pod.hostname);
            fs::write(to.join(log), database.log())?;
        }
        Ok(())
    }
}

/// Creates a database that knows all servers, and stops it.
fn create_zone(bed: &mut TestBed, first: &mut FrontEnd, servers: &[SocketAddr]) -> Result<()> {
    bed.database.move_to(&first.gateway().to_string())?;
    let mut container = bed.start_other(&mut first.pod)?;
    container.wait_started()?;
    // oned numbers them from 0.
    for (address, name) in servers.iter().zip(NAMES) {
        let server = format!("SERVER = [ NAME = \"{name}\", ENDPOINT = \"http://{address}/RPC2\" ]");
        let arguments = [Value::Int(0), Value::Text(&server)];
        call_at(servers[0], &bed.session(), "one.zone.addserver", &arguments)?;
    }
    container.stop()?;
    bed.database.kill();
    Ok(())
}

impl Zone {
    /// Asks all servers again and again as long as this process runs.
    fn watch(session: String, addresses: &[SocketAddr]) -> Self {
        let servers = addresses.iter().map(|address| (*address, Mutex::default()));
        let zone = Self {
            session,
            servers: Arc::new(servers.collect()),
        };
        for index in 0..addresses.len() {
            let zone = zone.clone();
            thread::spawn(move || {
                let (address, status) = &zone.servers[index];
                loop {
                    let found = Status::ask(*address, &zone.session).ok();
                    *lock(status) = found;
                    pause(INTERVAL);
                }
            });
        }
        zone
    }

    fn statuses(&self) -> Vec<Option<Status>> {
        let servers = self.servers.iter();
        servers.map(|(_, status)| *lock(status)).collect()
    }

    /// Waits until one server leads, and the others follow it and have all changes of before.
    fn wait_complete(&self) -> Result<()> {
        let mut goal = None;
        until("a leader and its followers", TIMEOUT, || {
            let statuses = self.statuses();
            let leader = leader(&statuses).and_then(|index| statuses[index]);
            let leader = leader.with_context(|| format!("{statuses:?}"))?;
            let goal = *goal.get_or_insert(leader.last);
            let follows = |status: &&Status| {
                status.state == FOLLOWER && status.term == leader.term && status.commit >= goal
            };
            let followers = statuses.iter().flatten().filter(follows).count();
            ensure!(followers == NAMES.len() - 1, "{goal}: {statuses:?}");
            Ok(())
        })
    }
}

impl Service for Zone {
    fn address(&self) -> Option<SocketAddr> {
        leader(&self.statuses()).map(|index| self.servers[index].0)
    }

    /// Servers execute all changes in one order. Once each has a last one, nothing is on its way any more.
    fn settled(&self) -> Result<Vec<SocketAddr>> {
        let last = until("a last change", TIMEOUT, || {
            let name = word(16);
            let password = word(16);
            let user = new_user(&name, &password);
            let address = self.address().context("no server leads")?;
            call_at(address, &self.session, "one.user.allocate", &user)?;
            Ok(name)
        })?;
        let addresses = self.servers.iter().map(|(address, _)| *address);
        for address in addresses.clone() {
            until("the last change on every server", TIMEOUT, || {
                let users = call_at(address, &self.session, "one.userpool.info", &[])?;
                ensure!(users.contains(&last), "{address} does not have it");
                Ok(())
            })?;
        }
        Ok(addresses.collect())
    }
}

impl Status {
    fn ask(address: SocketAddr, session: &str) -> Result<Self> {
        let timeout = Duration::from_secs(1);
        let answer = call_within(timeout, address, session, "one.zone.raftstatus", &[])?;
        let number = |name: &str| {
            let text = between(&answer, &format!("<{name}>"), &format!("</{name}>"));
            text.and_then(|text| text.parse().ok())
                .with_context(|| format!("{name} in {answer}"))
        };
        Ok(Self {
            term: number("TERM")?,
            state: number("STATE")?,
            commit: number("COMMIT")?,
            last: number("LOG_INDEX")?,
        })
    }
}

/// The leader of the latest term: one that is cut off still says that it leads.
fn leader(statuses: &[Option<Status>]) -> Option<usize> {
    let leads = |status: &Status| status.state == LEADER;
    let terms = statuses
        .iter()
        .map(|status| status.filter(leads).map(|status| status.term));
    let (term, index) = terms.zip(0..).max()?;
    term.map(|_| index)
}

#[test]
fn the_latest_term_has_the_leader() {
    let status = |term, state| {
        Some(Status {
            term,
            state,
            commit: 0,
            last: 0,
        })
    };
    assert_eq!(leader(&[status(4, LEADER), status(5, FOLLOWER), None]), Some(0));
    assert_eq!(
        leader(&[status(4, LEADER), status(5, LEADER), status(5, FOLLOWER)]),
        Some(1)
    );
    assert_eq!(leader(&[None, status(5, FOLLOWER)]), None);
}
