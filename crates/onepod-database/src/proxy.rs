//! The proxy between the programs of the pod and the database server. They connect to its Unix socket.
//!
//! It has four jobs:
//!
//! * It passes statements on only under the lease, and pauses oned while the lease is suspended (`pause`).
//! * It keeps failures of the server from oned (`fail_stop`).
//! * It answers oned's repeated lookups itself (`cache`).
//! * It encrypts. Neither oned nor `onedb` has options for TLS: `MySQL`'s library, with which the vendor's packages for Ubuntu are
//!   linked, then uses it if the server offers it, and never checks who the server is.
//!
//! A program that knows the password of the settings logs in to the proxy, and the proxy to the server (`wire`). So it can connect
//! again without the program, and the program needs no authentication plugin.
//!
//! ```text
//! program              proxy                server
//!    │ ◄── greeting ──── │ ◄── greeting ──── │    the program sees no offer of TLS
//!    │ ─── login ──────► │ ◄═══ TLS ═══════► │
//!    │                   │ ◄═══ login ═════► │
//!    │ ◄── OK ────────── │ ◄═══ settings ══► │
//! ```

use std::io::{self, ErrorKind};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use onepod_os::files::{self, FileError, failed};
use onepod_os::process::family::group_of;
use onepod_os::process::reaper::Reaper;
use onepod_settings::{Encryption, MySql};
use onepod_status::StatusBoard;
use rustix::process::Pid;
use tokio::net::{TcpListener, TcpStream, UnixListener, UnixStream};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time;

use crate::connection::{server, thread};
use crate::lease::{LeaseHandle, LeaseState};

mod announced;
mod author;
mod cache;
mod fail_stop;
mod insert;
mod link;
mod pause;
mod pool;
mod relay;
mod request;
mod serve;
mod socket;
mod statement;

pub use announced::Announcement;
use fail_stop::FailStop;
use pause::Pause;
use relay::Relay;

/// Where the client libraries connect when the server is [`MySql::SOCKET_HOST`], unless this variable names another socket.
pub const SOCKET_VARIABLE: &str = "MYSQL_UNIX_PORT";

const QUIET_TIME: Duration = Duration::from_millis(250);

/// Longer than the interval at which the supervisor looks at a starting oned, so that the supervisor misses no statement.
const IDLE_TIME: Duration = Duration::from_millis(1500);

/// What the proxy of a pod that runs oned needs to recognize it, to let it wait, and to kill it.
#[derive(Debug)]
pub struct Supervision {
    pub proof: LeaseHandle,
    /// Part of the released interface. The proxy follows the lease through `proof`.
    pub lease: watch::Receiver<LeaseState>,
    pub board: StatusBoard,
    pub reaper: Reaper,
}

/// Accepts connections until it is dropped, which also ends those that it has accepted.
#[derive(Debug)]
pub struct Proxy {
    socket: PathBuf,
    task: JoinHandle<()>,
    traffic: Traffic,
}

/// The statements of all clients of a proxy.
#[derive(Debug, Clone)]
pub struct Traffic(Arc<Relay>);

impl Traffic {
    /// Until the result is dropped, a failure of this statement is only reported to oned, because oneadmin has sent it.
    pub fn announce(&self, statement: &str) -> Announcement {
        self.0.announced.add(statement)
    }

    /// Whether no statement is in flight, and none was for a while: oned makes one change with several, and without a transaction.
    pub fn is_quiet(&self) -> bool {
        self.0.activity.is_quiet_for(QUIET_TIME)
    }

    /// Whether oned is not paused, and has lately neither sent a statement nor waited for a connection.
    pub fn is_oned_idle(&self) -> bool {
        self.0.lease_handle.as_ref().is_some_and(|lease| {
            let workload = &lease.workload;
            lease.is_readable()
                && workload.statements.is_quiet_for(IDLE_TIME)
                && workload.waits.is_quiet_for(IDLE_TIME)
        })
    }
}

impl Proxy {
    /// For one program, on a socket that only this user can use. One that writes while a front-end runs needs
    /// the `lease_handle` of its lease. `None` if there is nothing to encrypt, no lease to follow and one password to try.
    pub fn start(
        server: &MySql,
        socket: PathBuf,
        lease_handle: Option<LeaseHandle>,
    ) -> Result<Option<Self>, FileError> {
        let is_plain = matches!(server.encryption(), Encryption::Disabled);
        if is_plain && lease_handle.is_none() && server.with_bom().is_none() {
            return Ok(None);
        }
        let acceptor = Acceptor {
            listener: listen(&socket)?,
            port: None,
            relay: Arc::new(Relay::new(server, lease_handle)),
            oned: None,
        };
        Ok(Some(acceptor.spawn(socket)))
    }

    /// For the pod, also on the server's port: a client of `MariaDB` that gets a port as an argument, as from `onedb`, takes no socket
    /// (seen with 10.11).
    pub fn start_for_pod(
        server: &MySql,
        socket: PathBuf,
        supervision: Option<Supervision>,
    ) -> Result<Self, FileError> {
        let runtime = supervision
            .as_ref()
            .map_or_else(Handle::current, |_| thread::runtime());
        let _entered = runtime.enter();
        let listener = listen(&socket)?;
        if supervision.is_some() {
            fail_stop::share_with_children(&listener).map_err(failed("listen on", &socket))?;
        }
        let lease_handle = supervision.as_ref().map(|supervision| supervision.proof.clone());
        let relay = Arc::new(Relay::new(server, lease_handle));
        let acceptor = Acceptor {
            listener,
            // Another container of the pod may have the port. Then only `onedb backup` by hand does not work.
            port: listen_on_port(server).ok(),
            oned: supervision.map(|supervision| Oned::new(supervision, &relay)),
            relay,
        };
        Ok(acceptor.spawn(socket))
    }

    pub fn traffic(&self) -> Traffic {
        self.traffic.clone()
    }

    pub fn socket(&self) -> &Path {
        &self.socket
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.task.abort();
        let _ = std::fs::remove_file(&self.socket);
    }
}

struct Acceptor {
    listener: UnixListener,
    port: Option<TcpListener>,
    relay: Arc<Relay>,
    oned: Option<Oned>,
}

impl Acceptor {
    /// Runs in the runtime that the caller has entered.
    fn spawn(self, socket: PathBuf) -> Proxy {
        Proxy {
            socket,
            traffic: Traffic(Arc::clone(&self.relay)),
            task: tokio::spawn(self.run()),
        }
    }

    async fn run(mut self) {
        let mut sessions = JoinSet::new();
        loop {
            let relay = Arc::clone(&self.relay);
            let accepted = tokio::select! {
                accepted = self.listener.accept() => accepted.map(|(client, _)| {
                    match self.oned.as_mut().and_then(|oned| oned.recognize(&client)) {
                        Some((fail_stop, pid)) => sessions.spawn(fail_stop.serve(pid, client)),
                        None => sessions.spawn(async move { drop(relay.serve(client).await) }),
                    };
                }),
                accepted = accept(self.port.as_ref()) => accepted.map(|client| {
                    sessions.spawn(async move { drop(relay.serve(client).await) });
                }),
                Some(()) = async { self.oned.as_mut()?.follow_lease().await } => Ok(()),
                Some(_) = sessions.join_next() => Ok(()),
            };
            if accepted.is_err() {
                // Too many open files: wait until there are fewer.
                time::sleep(server::retry_delay(0)).await;
            }
        }
    }
}

struct Oned {
    fail_stop: Arc<FailStop>,
    pause: Pause,
}

impl Oned {
    fn new(supervision: Supervision, relay: &Arc<Relay>) -> Self {
        Self {
            pause: Pause::new(supervision.reaper.clone()),
            fail_stop: Arc::new(FailStop::new(Arc::clone(relay), supervision)),
        }
    }

    /// `None` unless the client is oned itself. monitord, which is in its process group, is paused too, but
    /// gets its errors.
    fn recognize(&mut self, client: &UnixStream) -> Option<(Arc<FailStop>, Pid)> {
        let pid = Pid::from_raw(client.peer_cred().ok()?.pid()?)?;
        let group = group_of(pid)?;
        if !self.fail_stop.reaper.has_name(group, fail_stop::SERVICE) {
            return None;
        }
        self.pause.add(group, pid);
        (pid == group).then(|| (Arc::clone(&self.fail_stop), pid))
    }

    /// Waits for one change.
    async fn follow_lease(&mut self) -> Option<()> {
        let lease_handle = &self.fail_stop.lease_handle;
        let is_paused = self.pause.is_on();
        if is_paused {
            lease_handle.readable().await.then_some(())?;
        } else {
            lease_handle.unreadable().await;
        }
        self.pause.set(!is_paused);
        Some(())
    }
}

fn listen_on_port(server: &MySql) -> io::Result<TcpListener> {
    // It is the server's own, also while that restarts.
    if [MySql::SOCKET_HOST, "127.0.0.1"].contains(&server.host()) {
        return Err(ErrorKind::AddrInUse.into());
    }
    let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, server.port()))?;
    listener.set_nonblocking(true)?;
    TcpListener::from_std(listener)
}

/// Waits forever without a listener.
async fn accept(listener: Option<&TcpListener>) -> io::Result<TcpStream> {
    match listener {
        Some(listener) => Ok(listener.accept().await?.0),
        None => std::future::pending().await,
    }
}

/// Replaces the socket that a killed process has left behind.
fn listen(socket: &Path) -> Result<UnixListener, FileError> {
    match std::fs::remove_file(socket) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(failed("replace", socket)(error)),
        _ => {}
    }
    let listener = UnixListener::bind(socket).map_err(failed("listen on", socket))?;
    files::close(socket, 0o600)?;
    Ok(listener)
}
