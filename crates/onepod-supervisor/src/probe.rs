//! Probes a service while it runs, at its own interval however many clients ask for the pod's health.

use std::fs;
use std::io;
use std::net::SocketAddr;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use hyper::Method;
use one_xmlrpc::{Client, Endpoint, Error, UserRef};
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::http::{self, Ask};
use onepod_os::wakeups;
use onepod_settings::auth;
use rustix::process::Pid;
use tokio::net::{TcpStream, UnixDatagram};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::services::Readiness;

/// Interval until the service is ready for the first time.
const STARTUP_INTERVAL: Duration = Duration::from_millis(50);

/// After this time a service that is not ready is probed at the recovery interval.
const STARTUP_TIME: Duration = Duration::from_secs(30);

/// Interval while a service is unready that was ready before.
const RECOVERY_INTERVAL: Duration = Duration::from_millis(500);

/// Interval while an essential service is ready: 4.1 s.
const INTERVAL: Duration = wakeups::BEAT;

/// Interval while another service is ready: 16.4 s. Nothing waits for the result, and an idle pod should sleep.
const IDLE_INTERVAL: Duration = wakeups::BEAT.saturating_mul(4);

const TIMEOUT: Duration = Duration::from_secs(3);

/// The probe of one run of a service.
#[derive(Debug)]
pub(crate) struct Probe {
    readiness: Readiness,
    pid: Pid,
    /// Receives `READY=1`, for [`Readiness::Notify`].
    notify: Option<UnixDatagram>,
    /// The login for [`Readiness::XmlRpc`].
    auth_file: PathBuf,
    /// Interval while the service is ready.
    interval: Duration,
}

impl Probe {
    pub(crate) fn new(
        readiness: Readiness,
        pid: Pid,
        notify: Option<UnixDatagram>,
        auth_file: PathBuf,
        essential: bool,
    ) -> Self {
        Self {
            readiness,
            pid,
            notify,
            auth_file,
            interval: if essential { INTERVAL } else { IDLE_INTERVAL },
        }
    }

    /// Probes until it is dropped. Reports each result that differs from the one before, and records the duration of each
    /// probe.
    pub(crate) async fn run(self, report: impl Fn(Result<(), String>), record: impl Fn(Duration, bool)) {
        let notifies = matches!(self.readiness, Readiness::Notify);
        let started = Instant::now();
        let mut last_result = None;
        let mut was_ready = false;
        loop {
            let probe_started = Instant::now();
            let result = match timeout(TIMEOUT, self.check()).await {
                Ok(result) => result.map_err(|error| error.to_string()),
                Err(_) if notifies => Err("has not sent READY=1 yet".to_owned()),
                Err(_) => Err(format!("no answer within {} s", TIMEOUT.as_secs())),
            };
            let ready = result.is_ok();
            if !notifies {
                record(probe_started.elapsed(), ready);
            }
            if last_result.as_ref() != Some(&result) {
                report(result.clone());
                last_result = Some(result);
            }
            was_ready |= ready;
            if notifies {
                // A service sends READY=1 once, and stays ready until it exits.
                if ready {
                    return;
                }
            } else if ready {
                sleep_until(wakeups::next(self.interval)).await;
            } else if was_ready || started.elapsed() > STARTUP_TIME {
                sleep(RECOVERY_INTERVAL).await;
            } else {
                sleep(STARTUP_INTERVAL).await;
            }
        }
    }

    /// Probes once.
    async fn check(&self) -> Result<(), BoxError> {
        let listens_or_is_connected = |result: io::Result<bool>, otherwise: String| {
            let is_so = result.explain(|error| format!("cannot read its connections: {error}"))?;
            if is_so { Ok(()) } else { fail(otherwise) }
        };
        match &self.readiness {
            Readiness::Notify => match &self.notify {
                Some(socket) => Ok(notified(socket).await?),
                None => std::future::pending().await,
            },
            Readiness::Http(url) => answers(Method::GET, url).await,
            Readiness::Trace(url) => answers(Method::TRACE, url).await,
            Readiness::Tcp(address) => TcpStream::connect(address)
                .await
                .map(drop)
                .explain(|error| format!("cannot connect to {address}: {error}")),
            Readiness::XmlRpc(endpoint) => login(endpoint, &self.auth_file).await,
            Readiness::File(path) => fs::metadata(path)
                .map(drop)
                .explain(|error| format!("{}: {error}", path.display())),
            Readiness::Connected(address) => listens_or_is_connected(
                is_connected(self.pid, *address),
                format!("is not connected to {address}"),
            ),
            Readiness::Listening(port) => listens_or_is_connected(
                listens(self.pid, port.get()),
                format!("does not listen on port {port}"),
            ),
        }
    }
}

/// Any status is an answer.
pub(crate) async fn answers(method: Method, url: &str) -> Result<(), BoxError> {
    http::status(url, Ask::new(method), TIMEOUT).await?;
    Ok(())
}

/// Binds the socket that a service sends `READY=1` to.
pub(crate) fn notify_socket(path: &Path) -> io::Result<UnixDatagram> {
    fs::create_dir_all(path.parent().unwrap_or(path))?;
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => UnixDatagram::bind(path),
    }
}

/// Waits for `READY=1` on a line of its own, see `sd_notify(3)`.
async fn notified(socket: &UnixDatagram) -> io::Result<()> {
    let mut message = [0; 4096];
    loop {
        let length = socket.recv(&mut message).await?;
        let message = message.get(..length).unwrap_or_default();
        if message
            .split(|byte| *byte == b'\n')
            .any(|line| line == b"READY=1")
        {
            return Ok(());
        }
    }
}

/// Logs in to oned with the current credentials. During a change of the password several are possible, and any that oned
/// accepts shows that it works.
async fn login(endpoint: &Endpoint, auth_file: &Path) -> Result<(), BoxError> {
    let auth_file_name = auth_file.display();
    let mut refusal = format!("{auth_file_name} does not exist or has no line NAME:PASSWORD");
    for candidate in auth::candidates(auth_file)? {
        let credentials = candidate
            .credentials()
            .explain(|error| format!("{auth_file_name}: {error}"))?;
        let client = Client::new(endpoint.clone(), credentials).with_timeout(TIMEOUT);
        match client.user_info(UserRef::Caller).await {
            Ok(_) => return Ok(()),
            Err(error @ Error::Authentication { .. }) => {
                refusal = format!(
                    "{error} oned has lost its database, or the password of oneadmin is not the one in {auth_file_name}: \
                     set ONEADMIN_PASSWORD to it"
                );
            }
            Err(error) => return Err(error.into()),
        }
    }
    fail(refusal)
}

/// Whether a process has a TCP connection to an address.
fn is_connected(pid: Pid, address: SocketAddr) -> io::Result<bool> {
    let table = if address.is_ipv4() { "tcp" } else { "tcp6" };
    let remote = hexadecimal(address);
    has_socket(pid, table, |socket| {
        socket.remote == remote && socket.state == ESTABLISHED
    })
}

/// Whether a process listens on a TCP port, on any address.
fn listens(pid: Pid, port: u16) -> io::Result<bool> {
    let port = format!(":{port:04X}");
    let matches = |socket: &Socket<'_>| socket.local.ends_with(&port) && socket.state == LISTEN;
    // Without IPv6 there is no second table.
    Ok(has_socket(pid, "tcp", matches)? || has_socket(pid, "tcp6", matches).unwrap_or(false))
}

/// States in `/proc/net/tcp`, see `include/net/tcp_states.h` of Linux.
const ESTABLISHED: &str = "01";
const LISTEN: &str = "0A";

/// A row of `/proc/net/tcp`.
struct Socket<'a> {
    local: &'a str,
    remote: &'a str,
    state: &'a str,
    inode: u64,
}

impl<'a> Socket<'a> {
    /// The columns are number, local address, remote address, state, queues, timer, retransmissions, uid, timeout and inode,
    /// see `proc_pid_net(5)`.
    fn parse(row: &'a str) -> Option<Self> {
        let mut fields = row.split_ascii_whitespace().skip(1);
        Some(Self {
            local: fields.next()?,
            remote: fields.next()?,
            state: fields.next()?,
            inode: fields.nth(5)?.parse().ok()?,
        })
    }
}

/// Whether a process has a matching socket. The table has all sockets of its network namespace, `/proc/PID/fd` the inodes of
/// its own.
fn has_socket(pid: Pid, table: &str, matches: impl Fn(&Socket<'_>) -> bool) -> io::Result<bool> {
    let process = PathBuf::from(format!("/proc/{}", pid.as_raw_nonzero()));
    let table = fs::read_to_string(process.join("net").join(table))?;
    let inodes: Vec<u64> = table
        .lines()
        .skip(1)
        .filter_map(Socket::parse)
        .filter(|socket| matches(socket))
        .map(|socket| socket.inode)
        .collect();
    if inodes.is_empty() {
        return Ok(false);
    }
    Ok(fs::read_dir(process.join("fd"))?
        .filter_map(Result::ok)
        .filter_map(|descriptor| fs::metadata(descriptor.path()).ok())
        .any(|file| inodes.contains(&file.ino())))
}

/// An address as `/proc/net/tcp` has it: each group of four bytes as a number in the byte order of this machine, then the
/// port.
fn hexadecimal(address: SocketAddr) -> String {
    let bytes = match address {
        SocketAddr::V4(address) => address.ip().octets().to_vec(),
        SocketAddr::V6(address) => address.ip().octets().to_vec(),
    };
    let (words, _) = bytes.as_chunks();
    let words: String = words
        .iter()
        .map(|word| format!("{:08X}", u32::from_ne_bytes(*word)))
        .collect();
    format!("{words}:{:04X}", address.port())
}

#[cfg(test)]
mod tests;
