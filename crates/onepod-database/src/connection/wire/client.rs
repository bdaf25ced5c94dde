//! The login of a program, for which the proxy is the server.

use std::io;

use super::auth::{CACHING_SHA2, FAST_SUCCESS};
use super::error::UpstreamError;
use super::handshake::{Greeting, Login};
use super::packet::{CONNECTION_ERROR, ERROR, OK, error_packet, read, write};
use super::session::Stream;
use super::upstream::Upstream;
use crate::connection::server::{self, MySqlError, REQUEST_TIMEOUT};

/// Whether the next holder of the lease must end a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Marking {
    UnderLease,
    WithoutLease,
}

/// Logs a program in, and returns its connection to the server. The error says why the login has failed; the program gets it too.
pub(crate) async fn log_in(
    client: &mut impl Stream,
    upstream: &Upstream,
    marking: Marking,
) -> Result<Box<dyn Stream>, MySqlError> {
    let mut number = 0;
    let error = match exchange_logins(client, upstream, marking, &mut number).await {
        Ok(server) => return Ok(server),
        Err(error) => error,
    };
    let payload = match &error {
        UpstreamError::Rejected(payload) => payload.clone(),
        UpstreamError::Failed(error) => {
            let state = (number > 0).then_some("HY000");
            error_packet(CONNECTION_ERROR, state, &error.describe(&upstream.server))
        }
    };
    let _ = write(client, number, &payload).await;
    Err(error.into())
}

/// `number` becomes that of the packet that the client expects next.
async fn exchange_logins(
    client: &mut impl Stream,
    upstream: &Upstream,
    marking: Marking,
    number: &mut u8,
) -> Result<Box<dyn Stream>, UpstreamError> {
    let opened = upstream.open().await?;
    let login = greet(client, &opened.greeting).await?;
    *number = 2;
    let Some(account) = upstream.account(&opened, &login).await else {
        let mut server = server::within(REQUEST_TIMEOUT, upstream.send_login(opened, &login)).await?;
        copy_login(client, &mut server, number).await?;
        return Ok(server);
    };
    let mut session = upstream.log_in(opened, &login, &account).await?;
    if marking == Marking::UnderLease {
        session.mark(&account).await?;
    }
    accept(client, &login, &session.accepted).await?;
    Ok(session.stream.into_inner())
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
