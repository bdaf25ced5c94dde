//! Has the monitoring port in monitord's place. It passes the reports of this cloud's agents on, and answers the questions of other
//! front-ends. monitord has the same port on an address of the loopback interface, so this listens on each other address of the pod.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use onepod_database::lease::LeaseState;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::advertised::MONITORD_BEHIND_RELAY;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::question::{Purpose, Question, Reply};
use super::record::FrontEndId;
use super::reports::{Filter, ForeignAgent};
use super::{Shared, view};
use crate::check::lag::Periods;
use crate::sync::look_again;

/// A pod's addresses do not change, but those of a node or of a plain container can.
const ADDRESS_INTERVAL: Duration = BEAT.saturating_mul(4);

const MAX_DATAGRAM_BYTES: usize = 65_536;
/// The states of 1,000 guests take less than a tenth of it.
const MAX_MESSAGE_BYTES: u64 = 1 << 20;
/// On each address. monitord itself serves 8 by default.
const MAX_CONNECTIONS: usize = 64;
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// The host waits 3 s for the reply.
const LISTING_TIMEOUT: Duration = Duration::from_secs(1);

/// The port needs no login, so strangers must not fill the memory or the status.
const MAX_STRANGERS: usize = 32;

/// What has arrived at the port.
#[derive(Default)]
pub(super) struct Heard {
    /// `None` before the first listing.
    pub(super) filter: Option<Filter>,
    /// The time of the last report of each, and the address from which it came.
    pub(super) foreign_agents: BTreeMap<ForeignAgent, (Instant, IpAddr)>,
    /// For each front-end that stands back, when it has last asked for each host.
    pub(super) newcomers: BTreeMap<FrontEndId, BTreeMap<i32, Instant>>,
}

/// Not if the user has chosen monitord's address.
pub(super) fn is_in_front_of(monitord: SocketAddr, paths: &Paths) -> bool {
    monitord.ip() == MONITORD_BEHIND_RELAY && paths.drivers().join("onemonitord").exists()
}

pub(super) async fn run(shared: Arc<Shared>, monitord: SocketAddr) {
    let mut listeners = JoinSet::new();
    let (mut served, mut failed) = (BTreeSet::new(), BTreeSet::new());
    loop {
        for address in own_addresses(monitord) {
            if served.contains(&address) {
                continue;
            }
            match tokio::try_join!(TcpListener::bind(address), UdpSocket::bind(address)) {
                Ok((tcp, udp)) => {
                    served.insert(address);
                    listeners.spawn(accept(tcp, monitord, Arc::clone(&shared)));
                    listeners.spawn(receive(udp, monitord, Arc::clone(&shared)));
                }
                // An address of IPv6 cannot be used in its first seconds.
                Err(error) if failed.insert(address) => {
                    tracing::warn!("hosts: cannot listen for their reports on {address} yet: {error}");
                }
                Err(_) => {}
            }
        }
        report_overdue_states(&shared);
        let is_complete = failed.is_subset(&served);
        sleep_until(wakeups::next(if is_complete { ADDRESS_INTERVAL } else { BEAT })).await;
    }
}

/// Has the loop compare the guests of these hosts with libvirt.
fn report_overdue_states(shared: &Shared) {
    let Ok(configuration) = crate::configuration(&shared.paths.monitord_conf()) else {
        return;
    };
    let time = Periods::of(&configuration).longest_gap_of_states();
    let hosts = shared.with_filter(|filter| filter.take_overdue(time, Instant::now()));
    if let Some(hosts) = hosts.filter(|hosts| !hosts.is_empty()) {
        look_again(&hosts, &shared.paths);
    }
}

fn own_addresses(monitord: SocketAddr) -> Vec<SocketAddr> {
    let interfaces = if_addrs::get_if_addrs().unwrap_or_else(|error| {
        tracing::warn!("hosts: cannot list the pod's addresses for their reports: {error}");
        Vec::new()
    });
    let usable = interfaces
        .iter()
        .filter(|interface| !(interface.ip().is_ipv6() && interface.is_link_local()));
    let addresses = usable.map(|interface| SocketAddr::new(interface.ip(), monitord.port()));
    addresses.filter(|address| *address != monitord).collect()
}

async fn receive(socket: UdpSocket, monitord: SocketAddr, shared: Arc<Shared>) {
    let sender = match UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await {
        Ok(sender) => sender,
        Err(error) => return tracing::error!("hosts: cannot pass their reports on to monitord: {error}"),
    };
    while socket.readable().await.is_ok() {
        let mut message = Vec::with_capacity(MAX_DATAGRAM_BYTES);
        if let Ok((_, source)) = socket.try_recv_buf_from(&mut message)
            && is_own_report(&message, source.ip(), &shared).await
        {
            // A report is lost while monitord does not run, as without the relay.
            let _ = sender.send_to(&message, monitord).await;
        }
        tokio::task::coop::consume_budget().await;
    }
}

async fn accept(listener: TcpListener, monitord: SocketAddr, shared: Arc<Shared>) {
    let mut connections = JoinSet::new();
    loop {
        while connections.try_join_next().is_some() {}
        if connections.len() >= MAX_CONNECTIONS {
            connections.join_next().await;
        }
        let Ok((stream, source)) = listener.accept().await else {
            // The process has no free file descriptor.
            sleep(BEAT).await;
            continue;
        };
        let shared = Arc::clone(&shared);
        connections.spawn(async move {
            // An agent does not learn of a failure, with or without the relay.
            let _ = timeout(CONNECTION_TIMEOUT, serve(stream, source.ip(), monitord, &shared)).await;
        });
    }
}

async fn serve(
    stream: TcpStream,
    source: IpAddr,
    monitord: SocketAddr,
    shared: &Shared,
) -> Result<(), BoxError> {
    let mut stream = BufReader::new(stream).take(MAX_MESSAGE_BYTES);
    let mut message = Vec::new();
    stream.read_until(b'\n', &mut message).await?;
    if let Some(question) = str::from_utf8(&message).ok().and_then(Question::parse) {
        if let Some(reply) = reply(question, shared).await {
            stream.get_mut().write_all(reply.line().as_bytes()).await?;
        }
        return Ok(());
    }
    stream.read_to_end(&mut message).await?;
    if !message.is_empty() && stream.limit() > 0 && is_own_report(&message, source, shared).await {
        TcpStream::connect(monitord).await?.write_all(&message).await?;
    }
    Ok(())
}

async fn is_own_report(message: &[u8], source: IpAddr, shared: &Shared) -> bool {
    // Until the first listing, it is not known which hosts sign. Before the services start, no monitord waits for the report.
    let awaits_listing = shared.heard.borrow().filter.is_none() && shared.state.borrow().listed_at.is_some();
    if awaits_listing {
        shared.list_again(LISTING_TIMEOUT).await;
    }
    let verdict = shared.with_filter(|filter| filter.judge(message, Instant::now()));
    let verdict = verdict.unwrap_or_default();
    if verdict.wants_listing {
        shared.wants_listing.notify_one();
    }
    if let Some(host) = verdict.doubted_host {
        tracing::info!("hosts: ignoring reports from {source} that lack the signature of host {host}");
        shared.doubt(host);
    }
    if let Some(agent) = verdict.foreign_agent {
        note_foreign_agent(agent, source, shared);
    }
    verdict.passes
}

fn note_foreign_agent(agent: ForeignAgent, source: IpAddr, shared: &Shared) {
    let now = Instant::now();
    let is_news = shared.heard.send_if_modified(|heard| {
        let has_room =
            heard.foreign_agents.len() < MAX_STRANGERS || heard.foreign_agents.contains_key(&agent);
        has_room && heard.foreign_agents.insert(agent, (now, source)).is_none()
    });
    if is_news {
        view::publish(shared);
    }
}

/// `None` without the lease: a standby may have taken over, and must not take this pod for another installation.
async fn reply(question: Question, shared: &Shared) -> Option<Reply> {
    let Question {
        host,
        purpose,
        run,
        sender,
    } = question;
    if shared
        .lease
        .as_ref()
        .is_some_and(|lease| *lease.borrow() != LeaseState::Held)
    {
        return None;
    }
    // A host that was deleted a moment ago is free for another cloud.
    let is_stale = shared
        .state
        .borrow()
        .listed_at
        .is_some_and(|time| time.elapsed() > LISTING_TIMEOUT);
    if is_stale && purpose == Purpose::Looks && sender.installation != shared.me.id.installation {
        shared.list_again(LISTING_TIMEOUT).await;
    }
    let wants_host = {
        let state = shared.state.borrow();
        state.yielded.is_none() || state.hosts.get(&host).is_some_and(|host| !host.is_shared)
    };
    match purpose {
        // A front-end that has restarted finds its own address in the records.
        _ if run == shared.me.run => {}
        Purpose::HasTaken => shared.doubt(host),
        Purpose::StandsBack if shared.state.borrow().hosts.contains_key(&host) => {
            note_newcomer(sender, host, shared);
        }
        Purpose::StandsBack | Purpose::Looks => {}
    }
    Some(Reply {
        run: shared.me.run.clone(),
        wants_host,
        front_end: shared.me.id.clone(),
    })
}

fn note_newcomer(newcomer: FrontEndId, host: i32, shared: &Shared) {
    let is_news = shared.heard.send_if_modified(|heard| {
        let has_room = heard.newcomers.len() < MAX_STRANGERS || heard.newcomers.contains_key(&newcomer);
        has_room
            && heard
                .newcomers
                .entry(newcomer)
                .or_default()
                .insert(host, Instant::now())
                .is_none()
    });
    if is_news {
        view::publish(shared);
    }
}
