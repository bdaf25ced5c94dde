//! One session of oned on its way to the server: it finds a connection for each statement, and sends the statement until its outcome is
//! known.

use std::io::{self, ErrorKind};
use std::time::Duration;

use onepod_os::format;
use onepod_settings::MySql;
use tokio::io::{AsyncWrite, AsyncWriteExt as _};
use tokio::task;
use tokio::time::{self, Instant};

use super::author::Author;
use super::fail_stop::{End, FailStop};
use super::insert;
use super::pool::{Connection, Profile};
use super::request::Request;
use super::statement::{Attempts, StatementKind, Verdict, is_passing};
use crate::connection::mysql::{self, MySqlError};
use crate::connection::server::session_mark;
use crate::connection::wire::error::{UpstreamError, from_server};
use crate::connection::wire::handshake::Login;
use crate::connection::wire::packet::{self, Answer, OK, Packet, QUERY, server_error};
use crate::connection::wire::session::Session;
use crate::connection::wire::upstream::{CHUNK_SIZE, Opened};
use crate::proxy::cache::{Access, Lookup};

/// How long a killed session may take to end. It is less than the timeout of the request.
const KILL_WAIT: Duration = Duration::from_secs(3);

/// The server's answer to an `INSERT` of one row: no generated id, autocommit, and no warnings.
const ONE_ROW_INSERTED: [u8; 7] = [OK, 1, 0, 2, 0, 0, 0];

pub(super) struct Link<'a> {
    shared: &'a FailStop,
    profile: Profile,
    account: MySql,
    /// The connection of a transaction, which no other session may use.
    pinned: Option<Connection>,
    has_transaction: bool,
    /// The name of the connection on which the present statement has failed last. The server may still have it.
    previous: Option<String>,
    /// That connection has fallen silent with a write that it may still execute.
    is_in_doubt: bool,
}

impl<'a> Link<'a> {
    pub(super) fn new(shared: &'a FailStop, login: Login, account: MySql) -> Self {
        Self {
            shared,
            profile: Profile {
                login,
                settings: Vec::new(),
            },
            account,
            pinned: None,
            has_transaction: false,
            previous: None,
            is_in_doubt: false,
        }
    }

    /// Opens the connection that each session adds to the pool. Returns the packet with which the server has accepted it.
    pub(super) async fn log_in(&mut self, opened: Opened) -> Result<Vec<u8>, End> {
        let connection = self.connect(Some(opened)).await?;
        let accepted = connection.session.accepted.clone();
        self.shared.pool.put(connection);
        Ok(accepted)
    }

    /// Writes the answer to `client`.
    pub(super) async fn execute(
        &mut self,
        request: &Request,
        client: &mut (impl AsyncWrite + Unpin),
    ) -> Result<(), End> {
        let kind = StatementKind::of(request.payload());
        let mut attempts = Attempts::new(kind, request.payload());
        let mut delay = 0;
        let cache = &self.shared.relay.cache;
        let access = Access::of(request.payload());
        let _change = cache.begin_change(access.changes());
        loop {
            // The cache answers only if the server could be asked instead: with the lease, and on a connection that is open.
            let mut connection = self.usable(kind).await?;
            let ticket = match self.look_up(access, request) {
                Some(Lookup::Hit(answer)) => {
                    self.give_back(connection);
                    return Ok(client.write_all(&answer).await?);
                }
                Some(Lookup::Miss(ticket)) => Some(ticket),
                None => None,
            };
            let mut sent = request.send(&mut connection.session, kind).await;
            let mut verdict = match sent.as_deref().map(error_in) {
                Ok(None) => Verdict::Report,
                Ok(Some(error)) => attempts.judge(Some(&error)),
                Err(_) => attempts.judge(None),
            };
            if verdict == Verdict::ReadBack {
                (verdict, sent) = read_back(request, &mut connection.session, sent).await;
            }
            if verdict == Verdict::Kill && self.shared.relay.announced.contains(attempts.statement()) {
                verdict = Verdict::Report;
            }
            let obstacle = match (verdict, sent) {
                (Verdict::Report, sent) => {
                    let packets = sent?;
                    if error_in(&packets).is_none() {
                        self.remember(kind, request, &mut connection);
                        if let Some(ticket) = ticket.filter(|_| kind.is_read_whole()) {
                            cache.insert(ticket, &packets);
                        }
                        if delay > 0 {
                            self.shared.report_success();
                        }
                    }
                    copy_answer(packets, &mut connection.session, client).await?;
                    self.give_back(connection);
                    return Ok(());
                }
                (_, Err(error)) => {
                    self.is_in_doubt = kind == StatementKind::Write
                        && attempts.author() == Author::Oned
                        && !is_closed_by_server(&error);
                    error.into()
                }
                (_, Ok(packets)) => {
                    error_in(&packets).map_or_else(|| packet::not_mysql().into(), from_server)
                }
            };
            if verdict == Verdict::Kill {
                return Err(End::Kill(obstacle.describe(&self.account)));
            }
            self.previous = Some(connection.name);
            drop(connection.session);
            time::sleep(self.shared.report(&obstacle, &mut delay)).await;
        }
    }

    /// `None` unless the cache may have the answer. A transaction sees changes that other sessions do not.
    fn look_up(&self, access: Access, request: &Request) -> Option<Lookup> {
        let Access::Lookup(table, source) = access else {
            return None;
        };
        if self.has_transaction || !self.account.has_cache() {
            return None;
        }
        // The settings of a session choose the database and the character set of an answer.
        let mut key = self.profile.settings.join(&0);
        key.extend(request.payload());
        Some(self.shared.relay.cache.look_up(table, source, key))
    }

    fn remember(&mut self, kind: StatementKind, request: &Request, connection: &mut Connection) {
        self.has_transaction |= kind == StatementKind::Transaction;
        if kind == StatementKind::Setting {
            let settings = &mut self.profile.settings;
            settings.retain(|setting| setting != request.payload());
            settings.push(request.payload().to_vec());
            connection.profile = self.profile.clone();
        }
    }

    fn take(&mut self) -> Option<Connection> {
        if self.has_transaction {
            self.pinned.take()
        } else {
            self.shared.pool.take(&self.profile)
        }
    }

    fn give_back(&mut self, connection: Connection) {
        if self.has_transaction {
            self.pinned = Some(connection);
        } else {
            self.shared.pool.put(connection);
        }
    }

    /// A connection on which a statement of this kind may be sent now.
    async fn usable(&mut self, kind: StatementKind) -> Result<Connection, End> {
        let lease_handle = &self.shared.lease_handle;
        loop {
            // Other sessions may read while a write waits, so it waits without a connection.
            let is_allowed = !kind.writes() || lease_handle.held().await;
            End::unless_lease(is_allowed)?;
            // After a failure, the idle connections may lead to the same former primary.
            let idle = self.previous.is_none().then(|| self.take()).flatten();
            let mut connection = match idle {
                Some(connection) => connection,
                None if self.has_transaction => {
                    return Err(End::Kill("the connection of a transaction is lost".to_owned()));
                }
                None => self.connect(None).await?,
            };
            // A write needs a renewal after the login, for the reason that `relay` gives.
            let is_allowed = if kind.writes() {
                lease_handle.renewed_since(connection.marked_at).await
            } else {
                lease_handle.readable().await
            };
            End::unless_lease(is_allowed)?;
            if !connection.session.has_ended() {
                return Ok(connection);
            }
        }
    }

    /// Tries until the server accepts a new connection, or another session leaves one idle. An attempt is never cut short, because the
    /// server blocks a host after some interrupted logins.
    async fn connect(&mut self, mut opened: Option<Opened>) -> Result<Connection, End> {
        let shared = self.shared;
        let mut attempt = 0;
        let _waiting = shared.lease_handle.workload.waits.begin();
        let mut idle = None;
        loop {
            End::unless_lease(shared.lease_handle.readable().await)?;
            // A login is a large future, which each session seldom needs.
            let error = match Box::pin(self.resume(idle.take(), opened.take())).await {
                Ok(_) if self.is_in_doubt => {
                    let text = "the connection of a write has timed out, and the server that answers now does not know it";
                    return Err(End::Kill(text.to_owned()));
                }
                Ok(connection) => {
                    if attempt > 0 {
                        shared.report_success();
                    }
                    return Ok(connection);
                }
                Err(error) => MySqlError::from(error),
            };
            if error == MySqlError::LoginRejected {
                self.account = mysql::other_password(&shared.relay.upstream.server, &self.account).await;
            }
            idle = shared.pool.take(&self.profile);
            if idle.is_none() {
                let delay = shared.report(&error, &mut attempt);
                idle = time::timeout(delay, shared.pool.next(&self.profile)).await.ok();
            }
        }
    }

    /// Continues on the idle connection, or on a new one, after the previous connection has ended at the server too.
    async fn resume(
        &mut self,
        idle: Option<Connection>,
        opened: Option<Opened>,
    ) -> Result<Connection, UpstreamError> {
        let mut connection = match idle {
            Some(connection) => connection,
            None => self.open(opened).await?,
        };
        let session = &mut connection.session;
        if let Some(name) = &self.previous
            && let Some(previous) = kill(session, name).await?
        {
            let wait = KILL_WAIT.as_secs();
            if session.lock(&format!("GET_LOCK({name}, {wait})")).await? != Some(1) {
                let text = format!("the killed session {previous} has not ended yet");
                return Err(MySqlError::Other(text).into());
            }
            self.is_in_doubt = false;
            session.lock(&format!("RELEASE_LOCK({name})")).await?;
        }
        self.previous = None;
        for name in self.shared.pool.take_ended() {
            kill(session, &name).await?;
        }
        Ok(connection)
    }

    async fn open(&mut self, opened: Option<Opened>) -> Result<Connection, UpstreamError> {
        let upstream = &self.shared.relay.upstream;
        let opened = match opened {
            Some(opened) => opened,
            None => upstream.open().await?,
        };
        let mut session = upstream
            .log_in(opened, &self.profile.login, &self.account)
            .await?;
        session.mark(&self.account).await?;
        let marked_at = Instant::now();
        let suffix = format!("'s{}'", format::hexadecimal(&rand::random::<[u8; 12]>()));
        let name = session_mark(&upstream.server, &suffix);
        session.lock(&format!("GET_LOCK({name}, 0)")).await?;
        for setting in &self.profile.settings {
            session.command(setting).await?;
        }
        Ok(Connection {
            session,
            profile: self.profile.clone(),
            name,
            marked_at,
        })
    }
}

impl Drop for Link<'_> {
    /// Closes one connection, so that the pool never has more than oned has sessions.
    fn drop(&mut self) {
        if let Some(connection) = self.take() {
            tokio::spawn(connection.session.quit());
        }
    }
}

/// Kills the connection with this name, and returns its number if the server still had it.
async fn kill(session: &mut Session, name: &str) -> Result<Option<u64>, UpstreamError> {
    let found = session.lock(&format!("IS_USED_LOCK({name})")).await?;
    if let Some(id) = found {
        // It may just have ended.
        let _ = session.query(&format!("KILL {id}")).await;
    }
    Ok(found)
}

/// Decides about an `INSERT` whose repetition has found a row. If the row is its own, the answer is the one that was lost.
async fn read_back(
    request: &Request,
    session: &mut Session,
    duplicate: io::Result<Vec<Packet>>,
) -> (Verdict, io::Result<Vec<Packet>>) {
    let Some(query) = request.payload().get(1..).and_then(insert::count_own_rows) else {
        return (Verdict::Kill, duplicate);
    };
    match session.command(&[&[QUERY], &query[..]].concat()).await {
        Ok(count) if count == ["0"] => (Verdict::Report, duplicate),
        Ok(_) => (Verdict::Report, Ok(request.answer(ONE_ROW_INSERTED.to_vec()))),
        Err(UpstreamError::Rejected(payload)) if !server_error(&payload).as_ref().is_some_and(is_passing) => {
            (Verdict::Kill, duplicate)
        }
        Err(_) => (Verdict::Repeat, duplicate),
    }
}

fn error_in(packets: &[Packet]) -> Option<mysql_async::ServerError> {
    server_error(&packets.last()?.payload)
}

fn is_closed_by_server(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset | ErrorKind::BrokenPipe
    )
}

/// Passes on the packets that were read, and the rest of the answer. A list that breaks off ends the session: oned's read fails, as it
/// would without the proxy.
async fn copy_answer(
    packets: Vec<Packet>,
    session: &mut Session,
    client: &mut (impl AsyncWrite + Unpin),
) -> io::Result<()> {
    let mut answer = Answer::default();
    let mut chunk = Vec::new();
    for packet in packets {
        answer.next(&packet.payload);
        chunk.append(&mut packet::encode(packet.number, &packet.payload));
    }
    while !answer.is_complete() {
        answer.next(packet::read_onto(&mut session.stream, &mut chunk).await?);
        if chunk.len() >= CHUNK_SIZE {
            client.write_all(&chunk).await?;
            chunk.clear();
            // All sessions share one thread, and their small statements must not wait for the end of a list.
            task::yield_now().await;
        }
    }
    client.write_all(&chunk).await
}
