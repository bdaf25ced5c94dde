//! Logs in as oned does, through the code of the proxy.

use mysql_async::{Conn, OptsBuilder};
use onepod_settings::MySql;
use tokio::io::{self, AsyncWriteExt as _};
use tokio::net::UnixListener;
use tokio::time;

use crate::connection::server::{MySqlError, REQUEST_TIMEOUT, within};
use crate::connection::thread;
use crate::connection::wire::client::{self, Marking};
use crate::connection::wire::session::Stream;
use crate::connection::wire::upstream::Upstream;

/// Connects through a proxy that serves only this connection, on a socket that is not a file.
pub async fn connect(server: &MySql) -> Result<Conn, MySqlError> {
    let socket = format!("\0onepod-{:032x}", rand::random::<u128>());
    let listener = UnixListener::bind(&socket)?;
    let options = OptsBuilder::default()
        .socket(Some(socket))
        .user(Some(server.user()))
        .pass(Some(server.password().expose()))
        .stmt_cache_size(0);
    let upstream = Upstream::new(server);
    let serving = tokio::spawn(async move {
        let (mut client, _) = within(REQUEST_TIMEOUT, async { Ok(listener.accept().await?) }).await?;
        drop(listener);
        let server = client::log_in(&mut client, &upstream, Marking::WithoutLease).await?;
        copy_until_closed(client, server).await;
        Ok::<_, MySqlError>(())
    });
    within(REQUEST_TIMEOUT, async {
        match Conn::new(options).await {
            Ok(connection) => Ok(connection),
            // The client sees only a closed socket, and the proxy knows why.
            Err(error) => match serving.await {
                Ok(Err(cause)) => Err(cause),
                _ => Err(error.into()),
            },
        }
    })
    .await
}

async fn copy_until_closed(client: impl Stream, server: impl Stream) {
    let (mut from_client, mut to_client) = io::split(client);
    let (mut from_server, mut to_server) = io::split(server);
    let requests = async {
        io::copy(&mut from_client, &mut to_server).await?;
        to_server.shutdown().await
    };
    // The client learns of an error by the end of its connection.
    tokio::select! {
        _ = requests => {}
        _ = io::copy(&mut from_server, &mut to_client) => {}
    }
}

/// A connection that works while the caller's thread is blocked.
pub async fn connect_for_lease(server: &MySql) -> Result<Conn, MySqlError> {
    let server = server.clone();
    let connected = thread::runtime().spawn(async move { connect(&server).await });
    connected
        .await
        .map_err(|error| MySqlError::Other(error.to_string()))?
}

/// Does `work` on a connection of its own.
pub async fn with_connection<T>(
    server: &MySql,
    work: impl AsyncFnOnce(&mut Conn) -> Result<T, MySqlError>,
) -> Result<T, MySqlError> {
    let mut connection = connect(server).await?;
    let result = work(&mut connection).await;
    // The server ends the session in any case; this only spares it a warning.
    let _ = time::timeout(REQUEST_TIMEOUT, connection.disconnect()).await;
    result
}
