//! Logs in as oned does, through the code of the proxy.

use mysql_async::{Conn, OptsBuilder};
use onepod_settings::MySql;
use tokio::net::UnixListener;
use tokio::time;

use crate::server::{MySqlError, REQUEST_TIMEOUT, within};
use crate::thread;
use crate::wire::relay::Relay;

/// Connects through a proxy that serves only this connection, on a socket that is not a file.
pub async fn connect(server: &MySql) -> Result<Conn, MySqlError> {
    let socket = format!("\0onepod-{:032x}", rand::random::<u128>());
    let listener = UnixListener::bind(&socket)?;
    let options = OptsBuilder::default()
        .socket(Some(socket))
        .user(Some(server.user()))
        .pass(Some(server.password().expose()))
        .stmt_cache_size(0);
    let relay = Relay::new(server, None);
    let serving = tokio::spawn(async move {
        let (client, _) = within(REQUEST_TIMEOUT, async { Ok(listener.accept().await?) }).await?;
        drop(listener);
        relay.serve(client).await
    });
    within(REQUEST_TIMEOUT, async {
        match Conn::new(options).await {
            Ok(connection) => Ok(connection),
            Err(error) => match serving.await {
                Ok(Err(cause)) => Err(cause),
                _ => Err(error.into()),
            },
        }
    })
    .await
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
