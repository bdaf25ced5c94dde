//! Reaches a `MariaDB` or `MySQL` server: its address, timeouts and retries. The proxy and the client build on it.

use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use onepod_os::format;
use onepod_settings::MySql;
use rustix::net::sockopt;
use sha2::{Digest as _, Sha256};
use tokio::net::{self, TcpStream};
use tokio::time;

use crate::connection::thread;

mod error;

pub(crate) use error::code;
pub use error::{MySqlError, REQUEST_TIMEOUT};

/// How long it may take to look at all rows.
pub(crate) const QUERY_TIMEOUT: Duration = Duration::from_mins(10);

/// How long data may be on its way to the server, and how long its machine may be silent. A server that stalls still acknowledges packets.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(10);
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);

const RESOLVER_TIMEOUT: Duration = Duration::from_millis(500);

const FIRST_RETRY_DELAY: Duration = Duration::from_millis(250);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(5);

/// The database with its server, as messages name it. The marker of a migration contains this text too.
pub fn describe(server: &MySql) -> String {
    format!(
        "database \"{}\" on {}:{}",
        server.name(),
        server.host(),
        server.port()
    )
}

/// Of the database's name.
pub(crate) fn digest(server: &MySql) -> String {
    let mut digest = format::hexadecimal(&Sha256::digest(server.name()));
    digest.truncate(12);
    digest
}

/// An expression for the name of a lock. A session that holds the one with its own number as `suffix` is marked: every user can ask for
/// a named lock, also behind a balancer that hides addresses.
pub(crate) fn session_mark(server: &MySql, suffix: &str) -> String {
    format!("CONCAT('onepod.{}.', {suffix})", digest(server))
}

/// The delay after a failed attempt, counted from 0. A fifth more or less keeps pods that wait for the same server apart.
pub fn retry_delay(attempt: u32) -> Duration {
    FIRST_RETRY_DELAY
        .saturating_mul(2_u32.saturating_pow(attempt))
        .min(MAX_RETRY_DELAY)
        .mul_f64(rand::random_range(0.8..1.2))
}

/// The same while writes wait.
pub fn reconnect_delay(attempt: u32) -> Duration {
    retry_delay(attempt.min(1))
}

/// The account to try after `rejected`. Either the Secret or the server gets a new password first.
pub(crate) async fn other_password(first: &MySql, rejected: &MySql) -> MySql {
    let account = first.clone();
    let reloaded = thread::read_files(move || account.with_reloaded_password()).await;
    reloaded
        .filter(|reloaded| reloaded.password() != rejected.password())
        .unwrap_or_else(|| first.clone())
}

/// The resolver waits 5 s for a lost packet, so the last answer is used before that.
async fn addresses(server: &MySql) -> Result<Vec<IpAddr>, MySqlError> {
    static KNOWN: Mutex<BTreeMap<String, Vec<IpAddr>>> = Mutex::new(BTreeMap::new());
    if let Some(address) = server.address() {
        return Ok(vec![address]);
    }
    let known = || KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    let last = known().get(server.host()).cloned();
    let host = server.host().to_owned();
    let port = server.port();
    // It goes on after the timeout, so that a slow resolver still updates the answer.
    let lookup = tokio::spawn(async move {
        let found: Vec<_> = net::lookup_host((host.as_str(), port))
            .await?
            .map(|address| address.ip())
            .collect();
        known().insert(host, found.clone());
        Ok(found)
    });
    let found = match last {
        Some(last) => time::timeout(RESOLVER_TIMEOUT, lookup)
            .await
            .unwrap_or(Ok(Ok(last))),
        None => lookup.await,
    };
    let found: io::Result<_> = found.unwrap_or_else(|error| Err(error.into()));
    found.map_err(|error| MySqlError::HostUnknown(error.to_string()))
}

/// A plain connection to the server, without a login.
pub(crate) async fn open(server: &MySql) -> Result<TcpStream, MySqlError> {
    let mut last = MySqlError::HostUnknown("it has no address".to_owned());
    for address in addresses(server).await? {
        match TcpStream::connect((address, server.port())).await {
            Ok(stream) => {
                // As the client libraries do.
                stream.set_nodelay(true)?;
                sockopt::set_socket_keepalive(&stream, true).map_err(io::Error::from)?;
                sockopt::set_tcp_keepidle(&stream, KEEPALIVE_INTERVAL).map_err(io::Error::from)?;
                sockopt::set_tcp_keepintvl(&stream, KEEPALIVE_INTERVAL).map_err(io::Error::from)?;
                let timeout = u32::try_from(DELIVERY_TIMEOUT.as_millis()).unwrap_or(u32::MAX);
                sockopt::set_tcp_user_timeout(&stream, timeout).map_err(io::Error::from)?;
                return Ok(stream);
            }
            Err(error) => last = error.into(),
        }
    }
    Err(last)
}

pub async fn within<T>(
    limit: Duration,
    work: impl Future<Output = Result<T, MySqlError>>,
) -> Result<T, MySqlError> {
    time::timeout(limit, work)
        .await
        .unwrap_or(Err(MySqlError::TimedOut(limit)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_delays_double_up_to_five_seconds_with_a_fifth_of_jitter() {
        for (attempt, seconds) in [0.25, 0.5, 1.0, 2.0, 4.0, 5.0, 5.0].into_iter().enumerate() {
            for _ in 0..100 {
                let delay = retry_delay(u32::try_from(attempt).unwrap()).as_secs_f64();
                assert!((0.8..1.2).contains(&(delay / seconds)), "{attempt}: {delay}");
            }
        }
        assert!(retry_delay(u32::MAX) <= MAX_RETRY_DELAY.mul_f64(1.2));
    }
}
