//! Keeps oned from acknowledging a write that the database has not got.
//!
//! oned ignores the result of nearly every update of an object, and reports success to its client (7.4.0, `SharedAPI::update` and some
//! 360 other calls). After a lost connection, and after no other error, it connects again and retries the statement once
//! (`MySqlDB::exec_ext`). So the proxy lets oned see only the failure that it handles:
//!
//! | failure | what oned sees |
//! |---|---|
//! | the connection ends, or the server cannot execute a statement now | a lost connection, so it retries |
//! | the server is away, or accepts no writes | its new connection waits until the lease is renewed |
//! | the new connection or the retry fails | nothing: it is killed, and its clients get no answer |
//! | onepod is killed | its new connection waits until the kernel has killed it too |
//!
//! Out of scope: statements that the server never accepts, such as one that is too large. Any user could restart oned with them.

use std::convert::Infallible;
use std::io;
use std::sync::Arc;

use mysql_async::{Error, ServerError};
use rustix::io::{FdFlags, fcntl_setfd};
use rustix::process::{Pid, Signal};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader, BufWriter};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::Notify;

use super::packet::{read_header, server_error, write};
use super::{Relay, copy_requests, finish_login};
use crate::database::lock::Proof;
use crate::database::mysql::MySqlError;
use crate::process::reaper::Reaper;
use crate::status::{ServiceState, ServiceView, StatusBoard};

/// In bytes. Each of oned's 26 sessions has two buffers for answers.
const BUFFER_SIZE: usize = 4096;

/// A packet of this length continues in the next one.
const MAX_PACKET_LENGTH: usize = 0xff_ffff;

/// Errors that come from the state of the server, and not from the statement ("MariaDB Error Code Reference").
const TRANSIENT_ERRORS: [u16; 17] = [
    1021, // the disk is full
    1030, // the storage engine has failed
    1047, // a node of Galera has no quorum
    1053, // the server shuts down
    1114, // the table is full
    1152, // the connection was aborted
    1180, // the commit has failed
    1205, // lock wait timeout
    1213, // deadlock, or a conflict in Galera
    1290, // read_only, as on a former primary
    1317, // the query was killed
    1792, // transactions are read-only
    1836, // the storage engine is read-only
    1927, // the connection was killed
    3100, // MySQL: group replication has failed
    3101, // MySQL: group replication has rolled it back
    4031, // MySQL: the session was idle for too long
];

/// What the proxy needs to recognize oned, to let it wait, and to kill it.
#[derive(Debug, Clone)]
pub(crate) struct FailStop {
    pub(crate) proof: Proof,
    pub(crate) board: StatusBoard,
    pub(crate) reaper: Reaper,
}

impl FailStop {
    /// `None` unless the client is the main process of a service. monitord and commands in a shell get their errors.
    pub(super) fn session(&self, client: &UnixStream) -> Option<Session> {
        let pid = Pid::from_raw(client.peer_cred().ok()?.pid()?)?;
        Some(Session {
            is_starting: self.service(pid)?.state == ServiceState::Starting,
            context: self.clone(),
            pid,
        })
    }

    fn service(&self, pid: Pid) -> Option<ServiceView> {
        let pid = u32::try_from(pid.as_raw_nonzero().get()).ok()?;
        let mut services = self.board.services().into_iter();
        services.find(|service| service.pid == Some(pid))
    }
}

/// Lets the services inherit the socket. The kernel closes the files of a killed PID 1 before it kills the other processes, which is
/// enough time for oned to fail and to answer. A socket that oned holds itself does not refuse its new connection.
pub(super) fn share_with_children(listener: &UnixListener) -> io::Result<()> {
    Ok(fcntl_setfd(listener, FdFlags::empty())?)
}

/// One connection of oned.
pub(super) struct Session {
    context: FailStop,
    pid: Pid,
    /// After its start, oned only connects to retry a statement.
    is_starting: bool,
}

impl Session {
    pub(super) async fn serve(self, relay: Arc<Relay>, mut client: UnixStream) {
        let Err(error) = self.connect_and_copy(&relay, &mut client).await else {
            return;
        };
        if let Some(ServiceView { name, .. }) = self.context.service(self.pid) {
            self.context.reaper.signal(self.pid, Signal::KILL);
            let text = format!(
                "killed, so that it acknowledges no write that has failed: {}",
                error.describe(&relay.server)
            );
            tracing::error!("{name}: {text}");
            self.context.board.error(&name, &text);
        }
        // Its threads can run for a moment after the signal.
        discard(&mut client).await;
    }

    async fn connect_and_copy(&self, relay: &Relay, client: &mut UnixStream) -> Result<(), MySqlError> {
        let proof = &self.context.proof;
        if !self.is_starting && !proof.renewed().await {
            return Err(MySqlError::Other("this front-end has lost the lease".to_owned()));
        }
        let (server, greeting) = relay.open().await?;
        fail_with(server_error(&greeting.payload))?;
        let server = relay.begin_login(client, server, greeting, &mut 0).await?;
        copy(client, server, proof).await
    }
}

/// Finishes the login and copies until the session ends. After an error, oned must not see that end, because it may not retry.
async fn copy(
    client: impl AsyncRead + AsyncWrite,
    server: impl AsyncRead + AsyncWrite,
    proof: &Proof,
) -> Result<(), MySqlError> {
    let (mut from_client, mut to_client) = tokio::io::split(client);
    let (mut from_server, mut to_server) = tokio::io::split(server);
    let first_command = &Notify::new();
    let requests = async {
        let may_send = |is_first| async move {
            if is_first {
                first_command.notify_one();
                proof.renewed().await
            } else {
                proof.held().await
            }
        };
        // If the server has closed the connection, its last answer decides what follows.
        let _ = copy_requests(&mut from_client, &mut to_server, may_send).await;
        discard(&mut from_client).await;
    };
    let answers = async {
        let login = finish_login(&mut from_server, &mut to_client).await?;
        fail_with(server_error(&login.payload))?;
        write(&mut to_client, &login).await?;
        let mut has_answered = false;
        let Err(error) = copy_answers(from_server, &mut to_client, &mut has_answered).await;
        // Only the first command of a session can be a retry.
        if has_answered {
            return Ok(());
        }
        first_command.notified().await;
        Err(error)
    };
    tokio::select! {
        biased;
        () = requests => Ok(()),
        ended = answers => ended,
    }
}

/// Copies until the connection ends, or until a transient error, which the client does not get.
async fn copy_answers(
    server: impl AsyncRead + Unpin,
    client: impl AsyncWrite + Unpin,
    has_answered: &mut bool,
) -> Result<Infallible, MySqlError> {
    let mut server = BufReader::with_capacity(BUFFER_SIZE, server);
    let mut client = BufWriter::with_capacity(BUFFER_SIZE, client);
    let mut is_continuation = false;
    loop {
        let header = read_header(&mut server).await?;
        let mut payload = vec![0; header.length];
        server.read_exact(&mut payload).await?;
        if !is_continuation {
            fail_with(server_error(&payload).filter(|error| TRANSIENT_ERRORS.contains(&error.code)))?;
        }
        is_continuation = header.length == MAX_PACKET_LENGTH;
        client.write_all(&header.bytes()).await?;
        client.write_all(&payload).await?;
        if server.buffer().is_empty() {
            client.flush().await?;
            *has_answered = true;
        }
    }
}

fn fail_with(error: Option<ServerError>) -> Result<(), MySqlError> {
    error.map_or(Ok(()), |error| Err(Error::Server(error).into()))
}

/// Reads until the client has closed the connection.
async fn discard(client: &mut (impl AsyncRead + Unpin)) {
    let _ = tokio::io::copy(client, &mut tokio::io::sink()).await;
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::io::{DuplexStream, duplex};
    use tokio::sync::watch;
    use tokio::task::JoinHandle;
    use tokio::time::{self, Instant};

    use super::super::packet::{Packet, read};
    use super::*;

    const DONE: &[u8] = b"\0";
    const DENIED: &[u8] = b"\xff\x15\x04#28000Access denied";
    const DUPLICATE: &[u8] = b"\xff\x26\x04#23000Duplicate entry";
    const READ_ONLY: &[u8] = b"\xff\x0a\x05#HY000read-only";

    const DEADLINE: Duration = Duration::from_secs(4);

    fn packet(number: u8, payload: &[u8]) -> Packet {
        Packet {
            number,
            payload: payload.to_vec(),
        }
    }

    /// The ends of oned and of the server, and the proxy between them. The lease is renewed once.
    fn start() -> (DuplexStream, DuplexStream, JoinHandle<Result<(), MySqlError>>) {
        let ((oned, client), (server, database)) = (duplex(64), duplex(64));
        let (proof, mut asked) = Proof::new(watch::channel(Instant::now() + DEADLINE).1);
        tokio::spawn(async move { asked.recv().await.map(|renewed| renewed.send(())) });
        (
            oned,
            database,
            tokio::spawn(async move { copy(client, server, &proof).await }),
        )
    }

    /// The server answers the login and each command with one of `answers`, and closes the connection at the next command. Returns how
    /// many of them oned got, and whether it is killed.
    async fn session(answers: &[&[u8]]) -> (usize, bool) {
        let (mut oned, mut database, copying) = start();
        let mut received = 0;
        for answer in answers {
            write(&mut database, &packet(1, answer)).await.unwrap();
            let Ok(copied) = read(&mut oned).await else { break };
            assert_eq!(copied.payload, *answer);
            received += 1;
            write(&mut oned, &packet(0, b"\x03UPDATE")).await.unwrap();
            read(&mut database).await.unwrap();
        }
        drop(database);
        (received, copying.await.unwrap().is_err())
    }

    #[tokio::test(start_paused = true)]
    async fn a_first_failure_looks_like_a_lost_connection() {
        assert_eq!(session(&[DONE, DONE]).await, (2, false));
        assert_eq!(session(&[DONE, DONE, READ_ONLY]).await, (2, false));
    }

    #[tokio::test(start_paused = true)]
    async fn a_failed_retry_kills_oned() {
        assert_eq!(session(&[]).await, (0, true));
        assert_eq!(session(&[DENIED]).await, (0, true));
        assert_eq!(session(&[DONE]).await, (1, true));
        assert_eq!(session(&[DONE, READ_ONLY]).await, (1, true));
    }

    #[tokio::test(start_paused = true)]
    async fn no_command_passes_after_the_deadline_of_the_lease() {
        let (mut oned, mut database, _copying) = start();
        for passes in [true, false] {
            write(&mut database, &packet(1, DONE)).await.unwrap();
            write(&mut oned, &packet(0, b"\x03UPDATE")).await.unwrap();
            assert_eq!(read(&mut database).await.is_ok(), passes);
            time::advance(DEADLINE).await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn errors_of_a_statement_reach_oned() {
        assert_eq!(session(&[DONE, DUPLICATE, DONE]).await, (3, false));
    }
}
