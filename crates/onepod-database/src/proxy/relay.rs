//! Sessions of every program but oned: after the login, requests and answers are copied as they are.

use std::io;
use std::sync::{Mutex, PoisonError};

use onepod_settings::MySql;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time;

use crate::connection::server::{MySqlError, REQUEST_TIMEOUT};
use crate::connection::wire::activity::Activity;
use crate::connection::wire::client::{self, Marking};
use crate::connection::wire::session::Stream;
use crate::connection::wire::upstream::{BUFFER_SIZE, Upstream};
use crate::lease::handle::LeaseHandle;
use crate::proxy::announced::Announced;
use crate::proxy::cache::{Access, Cache, Tables};

/// Connects programs with a server.
#[derive(Debug)]
pub(crate) struct Relay {
    pub(crate) upstream: Upstream,
    pub(crate) activity: Activity,
    pub(super) announced: Announced,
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
            announced: Announced::default(),
            cache: Cache::default(),
            lease_handle,
        }
    }

    /// Serves a program until one side closes the connection. The error says why the login has failed; the program gets it too.
    pub(crate) async fn serve(&self, mut client: impl Stream) -> Result<(), MySqlError> {
        let marking = if self.lease_handle.is_some() {
            Marking::UnderLease
        } else {
            Marking::WithoutLease
        };
        let server = client::log_in(&mut client, &self.upstream, marking).await?;
        // Either side may close the connection at any time.
        let _ = self.copy(client, server).await;
        Ok(())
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

#[cfg(test)]
mod tests {
    use tokio::io::duplex;
    use tokio::sync::watch;

    use super::*;
    use crate::connection::tls::tests::mysql;
    use crate::connection::wire::packet::{read, write};
    use crate::lease::handle::Permit;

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
