//! Sessions of every program but oned: after the login, requests and answers are copied as they are.

use std::io;
use std::sync::{Mutex, PoisonError};

use onepod_settings::MySql;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::time;

use super::activity::Activity;
use super::auth::{CACHING_SHA2, FAST_SUCCESS};
use super::error::UpstreamError;
use super::handshake::{Greeting, Login};
use super::packet::{CONNECTION_ERROR, ERROR, OK, error_packet, read, write};
use super::session::Stream;
use super::upstream::{BUFFER_SIZE, Upstream};
use crate::cache::{Access, Cache, Tables};
use crate::lease_handle::LeaseHandle;
use crate::server::{self, MySqlError, REQUEST_TIMEOUT};

/// Connects programs with a server.
#[derive(Debug)]
pub(crate) struct Relay {
    pub(crate) upstream: Upstream,
    pub(crate) activity: Activity,
    /// Only oned gets answers from it, and the statements of all programs empty it.
    pub(crate) cache: Cache,
    /// That of this front-end's lease, if programs may write.
    pub(crate) lease_handle: Option<LeaseHandle>,
}

impl Relay {
    pub(crate) fn new(server: &MySql, lease_handle: Option<LeaseHandle>) -> Self {
        Self {
            upstream: Upstream::new(server),
            activity: Activity::default(),
            cache: Cache::default(),
            lease_handle,
        }
    }

    /// Serves a program until one side closes the connection. The error says why the login has failed; the program gets it too.
    pub(crate) async fn serve(
        &self,
        mut client: impl AsyncRead + AsyncWrite + Unpin + Send,
    ) -> Result<(), MySqlError> {
        let mut number = 0;
        match self.log_in(&mut client, &mut number).await {
            Ok(server) => {
                // Either side may close the connection at any time.
                let _ = self.copy(client, server).await;
                Ok(())
            }
            Err(error) => {
                let payload = match &error {
                    UpstreamError::Rejected(payload) => payload.clone(),
                    UpstreamError::Failed(error) => {
                        let state = (number > 0).then_some("HY000");
                        error_packet(CONNECTION_ERROR, state, &error.describe(&self.upstream.server))
                    }
                };
                let _ = write(&mut client, number, &payload).await;
                Err(error.into())
            }
        }
    }

    /// `number` becomes that of the packet that the client expects next.
    async fn log_in(
        &self,
        client: &mut impl Stream,
        number: &mut u8,
    ) -> Result<Box<dyn Stream>, UpstreamError> {
        let opened = self.upstream.open().await?;
        let login = greet(client, &opened.greeting).await?;
        *number = 2;
        let Some(account) = self.upstream.account(&opened.greeting, &login).await else {
            let mut server =
                server::within(REQUEST_TIMEOUT, self.upstream.send_login(opened, &login)).await?;
            copy_login(client, &mut server, number).await?;
            return Ok(server);
        };
        let mut session = self.upstream.log_in(opened, &login, &account).await?;
        if self.lease_handle.is_some() {
            session.mark(&account).await?;
        }
        accept(client, &login, &session.accepted).await?;
        Ok(session.stream.into_inner())
    }

    /// With a `lease_handle`, the first request waits until the lease was renewed after the login: the next
    /// front-end ends every session that it finds, so that none of an old holder can write later. Later requests
    /// only pass while the lease is held.
    async fn copy(&self, client: impl Stream, server: impl Stream) -> io::Result<()> {
        let (mut from_client, mut to_client) = tokio::io::split(client);
        let (mut from_server, mut to_server) = tokio::io::split(server);
        // The tables that the last request may change, and what marks the request as in flight until its answer begins.
        let last_request = Mutex::new((Tables::NONE, None));
        let last_request = || last_request.lock().unwrap_or_else(PoisonError::into_inner);
        let requests = async {
            let mut buffer = Vec::with_capacity(2 * BUFFER_SIZE);
            let mut is_first = true;
            while from_client.read_buf(&mut buffer).await? > 0 {
                {
                    let (tables, unanswered) = &mut *last_request();
                    // What follows an unanswered part may continue that part, whatever it looks like.
                    *tables = if unanswered.is_none() {
                        Access::of_bytes(&buffer).changes()
                    } else {
                        Tables::ALL
                    };
                    *unanswered = Some((self.activity.begin(), self.cache.begin_change(*tables)));
                }
                let may_send = match &self.lease_handle {
                    None => true,
                    Some(lease_handle) if is_first => lease_handle.renewed().await,
                    // Not for ever: this session may have locked the table of the lease, as a dump does.
                    Some(lease_handle) => {
                        time::timeout(REQUEST_TIMEOUT, lease_handle.held()).await == Ok(true)
                    }
                };
                if !may_send {
                    break;
                }
                to_server.write_all(&buffer).await?;
                to_server.flush().await?;
                buffer.clear();
                is_first = false;
            }
            to_server.shutdown().await
        };
        let answers = async {
            let mut buffer = Vec::with_capacity(2 * BUFFER_SIZE);
            while from_server.read_buf(&mut buffer).await? > 0 {
                {
                    let (tables, unanswered) = &mut *last_request();
                    // A request with several results still runs after the first one.
                    self.cache.clear(*tables);
                    *unanswered = None;
                }
                to_client.write_all(&buffer).await?;
                to_client.flush().await?;
                buffer.clear();
            }
            Ok(())
        };
        tokio::select! {
            ended = requests => ended,
            ended = answers => ended,
        }
    }
}

pub(crate) async fn greet(client: &mut impl Stream, greeting: &Greeting) -> io::Result<Login> {
    write(client, 0, &greeting.for_client).await?;
    Login::parse(&read(client).await?.payload)
}

/// Ends a client's login with the server's OK packet.
pub(crate) async fn accept(client: &mut impl Stream, login: &Login, accepted: &[u8]) -> io::Result<()> {
    if login.plugin == CACHING_SHA2 && !login.response.is_empty() {
        write(client, 2, &FAST_SUCCESS).await?;
        return write(client, 3, accepted).await;
    }
    write(client, 2, accepted).await
}

/// The login of another account is between the client and the server. With TLS, the server's numbers are one higher.
async fn copy_login(
    client: &mut impl Stream,
    server: &mut impl Stream,
    number: &mut u8,
) -> Result<(), UpstreamError> {
    loop {
        let challenge = read(server).await?;
        if challenge.payload.first() == Some(&ERROR) {
            return Err(UpstreamError::Rejected(challenge.payload));
        }
        write(client, *number, &challenge.payload).await?;
        *number = number.wrapping_add(1);
        if challenge.payload.first() == Some(&OK) {
            return Ok(());
        }
        if challenge.payload != FAST_SUCCESS {
            let response = read(client).await?;
            *number = number.wrapping_add(1);
            write(server, challenge.number.wrapping_add(1), &response.payload).await?;
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::duplex;
    use tokio::sync::watch;

    use super::*;
    use crate::lease_handle::Permit;
    use crate::tls::tests::mysql;

    #[tokio::test(start_paused = true)]
    async fn commands_need_the_lease() {
        for has_lease in [true, false] {
            let (mut program, client) = duplex(64);
            let (server, mut database) = duplex(64);
            let now = time::Instant::now();
            let end = time::Instant::now() + REQUEST_TIMEOUT;
            let (permit, receiver) = watch::channel(Permit {
                renewed_at: now,
                write_until: end,
                read_until: end,
            });
            let lease_handle = LeaseHandle::new(receiver);
            let wanted = std::sync::Arc::clone(&lease_handle.wanted);
            let relay = Relay::new(&mysql("db", &[]), Some(lease_handle));
            let copying = tokio::spawn(async move { relay.copy(client, server).await });
            write(&mut program, 0, b"\x03DELETE").await.unwrap();
            wanted.notified().await;
            if has_lease {
                permit.send_modify(|permit| permit.renewed_at = end);
                assert_eq!(read(&mut database).await.unwrap().payload, b"\x03DELETE");
            } else {
                drop(permit);
                copying.await.unwrap().unwrap();
                let mut received = Vec::new();
                database.read_to_end(&mut received).await.unwrap();
                assert_eq!(received, b"");
            }
        }
    }
}
