//! Keeps oned from acknowledging a write that the database has not got.
//!
//! oned ignores the result of nearly every update of an object, and reports success to its client (7.4.0, `SharedAPI::update` and some
//! 360 other calls). After a lost connection it tries once more, and then does the same (`MySqlDB::exec_ext`). So a session of oned
//! outlives the proxy's connections to the server:
//!
//! | failure | what oned sees |
//! |---|---|
//! | the server is away, is full, or accepts no writes; the lease is suspended | a slow statement |
//! | the statement itself is wrong | its error |
//! | a write keeps failing for another reason, or its outcome cannot be known | nothing: it is killed, and its clients get no answer |
//! | onepod is killed | its new connection waits until the kernel has killed it too |
//!
//! `statement` decides which is which.

use std::io::{self, ErrorKind};
use std::sync::atomic::{AtomicI32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use onepod_os::format;
use onepod_os::process::reaper::Reaper;
use onepod_settings::MySql;
use onepod_status::StatusBoard;
use rustix::io::{FdFlags, fcntl_setfd};
use rustix::process::{Pid, Signal};
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWrite, AsyncWriteExt as _, BufReader, BufWriter};
use tokio::net::{UnixListener, UnixStream};
use tokio::time;

use super::socket::Socket;
use super::statement::{Attempts, Failure, Kind, Verdict};
use crate::lock::Proof;
use crate::mysql::{self, MySqlError, code};
use crate::server::session_mark;
use crate::wire::handshake::Login;
use crate::wire::packet::{self, Answer, Packet, QUIT, error_packet, read, server_error};
use crate::wire::relay::{Relay, accept, greet};
use crate::wire::upstream::{BUFFER_SIZE, Opened, Session, UpstreamError, from_server};

/// The service whose sessions these are.
pub(super) const SERVICE: &str = "oned";

/// How long a killed session may take to end. It is less than the timeout of the request.
const KILL_WAIT: Duration = Duration::from_secs(3);

/// What all sessions of oned share.
#[derive(Debug)]
pub(super) struct FailStop {
    pub(super) relay: Arc<Relay>,
    pub(super) proof: Proof,
    pub(super) board: StatusBoard,
    pub(super) reaper: Reaper,
    /// Why statements wait, so that 25 sessions log it once.
    pub(super) obstacle: Mutex<Option<String>>,
    /// The process that was killed last, for the same reason.
    pub(super) killed: AtomicI32,
}

/// Lets the services inherit the socket. The kernel closes the files of a killed PID 1 before it kills the other processes, which is
/// enough time for oned to fail and to answer. A socket that oned holds itself does not refuse its new connection.
pub(super) fn share_with_children(listener: &UnixListener) -> io::Result<()> {
    Ok(fcntl_setfd(listener, FdFlags::empty())?)
}

/// Why a session ends.
#[derive(Debug)]
enum End {
    /// oned has closed it, or may see that it is closed.
    Closed,
    Kill(String),
}

impl From<io::Error> for End {
    fn from(_: io::Error) -> Self {
        Self::Closed
    }
}

impl FailStop {
    pub(super) async fn serve(self: Arc<Self>, pid: Pid, client: UnixStream) {
        let Ok(mut client) = Socket::new(client) else {
            return;
        };
        let Err(End::Kill(reason)) = self.run(&mut client).await else {
            return;
        };
        self.reaper.signal(pid, Signal::KILL);
        let text = format!("killed, so that it acknowledges no write that has failed: {reason}");
        if self.killed.swap(pid.as_raw_nonzero().get(), Ordering::Relaxed) != pid.as_raw_nonzero().get() {
            tracing::error!("{SERVICE}: {text}");
            self.board.error(SERVICE, &text);
        }
        // Its threads can run for a moment after the signal.
        let _ = tokio::io::copy(&mut client, &mut tokio::io::sink()).await;
    }

    async fn run(&self, client: &mut Socket) -> Result<(), End> {
        let upstream = &self.relay.upstream;
        let opened = unless_closed(client, self.open()).await?;
        let login = greet(client, &opened.greeting).await?;
        let account = upstream.account(&opened.greeting, &login).await;
        let mut link = Link {
            shared: self,
            account: account.unwrap_or_else(|| upstream.server.clone()),
            name: session_mark(
                &upstream.server,
                &format!("'s{}'", format::hexadecimal(&rand::random::<[u8; 12]>())),
            ),
            login,
            settings: Vec::new(),
            has_transaction: false,
            is_in_doubt: false,
        };
        let session = unless_closed(client, link.connect(Some(opened))).await?;
        accept(client, &link.login, &session.accepted).await?;

        let mut session = Some(session);
        let (from_client, to_client) = tokio::io::split(client);
        let mut from_client = BufReader::with_capacity(BUFFER_SIZE, from_client);
        let mut to_client = BufWriter::with_capacity(BUFFER_SIZE, to_client);
        loop {
            let request = Request::read(&mut from_client).await?;
            if request.payload() == [QUIT] {
                if let Some(session) = &mut session {
                    packet::write(&mut session.stream, 0, &[QUIT]).await?;
                }
                return Ok(());
            }
            let _in_flight = self.relay.activity.begin();
            let is_answered = tokio::select! {
                // The statement of an oned that has ended must not be sent any more. One that lives sends nothing before its answer.
                biased;
                _ = from_client.fill_buf() => return Ok(()),
                answered = link.execute(&mut session, &request, &mut to_client) => answered,
            };
            is_answered?;
            to_client.flush().await?;
        }
    }

    async fn open(&self) -> Result<Opened, End> {
        let mut attempt = 0;
        loop {
            self.wait_for_lease().await?;
            match self.relay.upstream.open().await {
                Ok(opened) => return Ok(opened),
                Err(error) => self.wait(&error.into(), &mut attempt).await,
            }
        }
    }

    async fn wait_for_lease(&self) -> Result<(), End> {
        self.proof.held().await.then_some(()).ok_or_else(lease_is_lost)
    }

    /// Reports an obstacle, and waits until the next attempt.
    async fn wait(&self, obstacle: &MySqlError, attempt: &mut u32) {
        let text = obstacle.describe(&self.relay.upstream.server);
        if self.replace_obstacle(Some(text.clone())).as_ref() != Some(&text) {
            tracing::warn!("{SERVICE}: statements wait: {text}");
            self.board
                .error("database", &format!("statements of {SERVICE} wait: {text}"));
        }
        time::sleep(mysql::reconnect_delay(*attempt)).await;
        *attempt = attempt.saturating_add(1);
    }

    fn replace_obstacle(&self, next: Option<String>) -> Option<String> {
        let mut obstacle = self.obstacle.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::replace(&mut obstacle, next)
    }
}

fn lease_is_lost() -> End {
    End::Kill("this front-end has lost the lease".to_owned())
}

/// For work during which oned sends nothing.
async fn unless_closed<T>(client: &mut Socket, work: impl Future<Output = Result<T, End>>) -> Result<T, End> {
    tokio::select! {
        _ = read(client) => Err(End::Closed),
        done = work => done,
    }
}

/// All packets of a command, as they are sent.
struct Request {
    bytes: Vec<u8>,
    /// That of the first packet of the answer.
    next_number: u8,
}

impl Request {
    async fn read(client: &mut (impl AsyncRead + Unpin)) -> io::Result<Self> {
        let mut bytes = Vec::new();
        loop {
            let packet = read(client).await?;
            bytes.append(&mut packet::encode(packet.number, &packet.payload));
            if !packet.continues() {
                let next_number = packet.number.wrapping_add(1);
                return Ok(Self { bytes, next_number });
            }
        }
    }

    fn payload(&self) -> &[u8] {
        self.bytes.get(4..).unwrap_or_default()
    }

    /// Returns the first packet of the answer.
    async fn send(&self, session: &mut Session) -> io::Result<Packet> {
        session.stream.write_all(&self.bytes).await?;
        session.stream.flush().await?;
        read(&mut session.stream).await
    }
}

/// What a new connection needs to continue a session of oned.
struct Link<'a> {
    shared: &'a FailStop,
    login: Login,
    account: MySql,
    /// An expression for a named lock that each connection of this session holds.
    name: String,
    /// Commands that have changed the session.
    settings: Vec<Vec<u8>>,
    has_transaction: bool,
    /// The last connection has fallen silent with a write that it may still execute.
    is_in_doubt: bool,
}

impl Link<'_> {
    /// Writes the answer to `client`. The caller flushes its end.
    async fn execute(
        &mut self,
        current: &mut Option<Session>,
        request: &Request,
        client: &mut (impl AsyncWrite + Unpin),
    ) -> Result<(), End> {
        let kind = Kind::of(request.payload());
        let (mut attempts, mut delay) = (Attempts::new(kind), 0);
        loop {
            let mut session = self.usable(current.take()).await?;
            let sent = if request.payload().len() < session.max_request {
                request.send(&mut session).await
            } else {
                // The server would close the connection, possibly before its error can be read.
                let text = "Got a packet bigger than 'max_allowed_packet' bytes";
                Ok(Packet {
                    number: request.next_number,
                    payload: error_packet(code::PACKET_TOO_LARGE, Some("08S01"), text),
                })
            };
            let error = sent.as_ref().ok().and_then(|first| server_error(&first.payload));
            let verdict = match (&sent, &error) {
                (Ok(_), None) => Verdict::Report,
                (Ok(_), Some(error)) => attempts.judge(Failure::Error(error)),
                (Err(_), _) => attempts.judge(Failure::NoAnswer),
            };
            let obstacle = match (verdict, sent) {
                (Verdict::Report, sent) => {
                    if error.is_none() {
                        self.remember(kind, request);
                    }
                    return Ok(copy_answer(sent?, current.insert(session), client).await?);
                }
                (_, Err(error)) => {
                    self.is_in_doubt = kind == Kind::Write && !is_closed_by_server(&error);
                    error.into()
                }
                (_, Ok(first)) => {
                    error.map_or_else(|| UpstreamError::Rejected(first.payload).into(), from_server)
                }
            };
            if verdict == Verdict::Kill {
                return Err(End::Kill(obstacle.describe(&self.account)));
            }
            drop(session);
            self.shared.wait(&obstacle, &mut delay).await;
        }
    }

    fn remember(&mut self, kind: Kind, request: &Request) {
        self.has_transaction |= kind == Kind::Transaction;
        if kind == Kind::Setting {
            self.settings.retain(|setting| setting != request.payload());
            self.settings.push(request.payload().to_vec());
        }
        if self.shared.replace_obstacle(None).is_some() {
            tracing::info!("{SERVICE}: statements continue");
        }
    }

    /// A connection on which a statement may be sent now.
    async fn usable(&mut self, mut current: Option<Session>) -> Result<Session, End> {
        loop {
            self.shared.wait_for_lease().await?;
            if let Some(mut session) = current
                && !session.has_ended()
            {
                return Ok(session);
            }
            if self.has_transaction {
                return Err(End::Kill("the connection of a transaction is lost".to_owned()));
            }
            current = Some(self.connect(None).await?);
        }
    }

    /// Tries until it works. The lease is renewed after the login, for the reason that `relay` gives.
    async fn connect(&mut self, mut opened: Option<Opened>) -> Result<Session, End> {
        let (shared, mut attempt) = (self.shared, 0);
        let session = loop {
            let opened = match opened.take() {
                Some(opened) => opened,
                None => shared.open().await?,
            };
            match self.resume(opened).await.map_err(MySqlError::from) {
                Ok(session) => break session,
                Err(error) => {
                    if error == MySqlError::LoginRejected {
                        self.account =
                            mysql::other_password(&shared.relay.upstream.server, &self.account).await;
                    }
                    shared.wait(&error, &mut attempt).await;
                }
            }
        };
        if self.is_in_doubt {
            let text =
                "the connection of a write has timed out, and the server that answers now does not know it";
            return Err(End::Kill(text.to_owned()));
        }
        shared
            .proof
            .renewed()
            .await
            .then_some(session)
            .ok_or_else(lease_is_lost)
    }

    async fn resume(&mut self, opened: Opened) -> Result<Session, UpstreamError> {
        let upstream = &self.shared.relay.upstream;
        let mut session = upstream.log_in(opened, &self.login, &self.account).await?;
        session.mark(&self.account).await?;
        let name = &self.name;
        // After a partition, the server still has the last connection.
        if let Some(previous) = session.lock(&format!("IS_USED_LOCK({name})")).await? {
            // It may just have ended.
            let _ = session.query(&format!("KILL {previous}")).await;
            let wait = KILL_WAIT.as_secs();
            if session.lock(&format!("GET_LOCK({name}, {wait})")).await? != Some(1) {
                return Err(
                    MySqlError::Other(format!("the killed session {previous} has not ended yet")).into(),
                );
            }
            self.is_in_doubt = false;
        } else {
            session.lock(&format!("GET_LOCK({name}, 0)")).await?;
        }
        for setting in &self.settings {
            session.command(setting).await?;
        }
        Ok(session)
    }
}

fn is_closed_by_server(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset | ErrorKind::BrokenPipe
    )
}

/// A result set that breaks off ends the session: oned's read fails, as it would without the proxy.
async fn copy_answer(
    mut packet: Packet,
    session: &mut Session,
    client: &mut (impl AsyncWrite + Unpin),
) -> io::Result<()> {
    let mut answer = Answer::default();
    loop {
        answer.next(&packet.payload);
        client
            .write_all(&packet::encode(packet.number, &packet.payload))
            .await?;
        if answer.is_complete() {
            return Ok(());
        }
        packet = read(&mut session.stream).await?;
    }
}
