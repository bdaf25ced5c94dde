//! Makes a login ask for `utf8mb4` as `MySQL`'s library 8 does, with which the vendor links oned. `mysql_async` cannot choose the number.
//!
//! MariaDB 10.11 does not know that number, and gives the session its own default character set (seen with oned 7.4.0 and library 8.0.33).

use std::io;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{UnixListener, UnixStream};

const UTF8MB4_0900_AI_CI: u8 = 255;

/// Connects to `socket`, and returns the address of another socket that leads there, for one connection.
pub(super) async fn relay(socket: &str) -> io::Result<String> {
    let mut server = UnixStream::connect(socket).await?;
    let address = format!("\0onesim-{:032x}", rand::random::<u128>());
    let listener = UnixListener::bind(&address)?;
    tokio::spawn(async move {
        let (mut client, _) = listener.accept().await?;
        drop(listener);
        let ((mut from_client, mut to_client), (mut from_server, mut to_server)) =
            (client.split(), server.split());
        let requests = async {
            // The packet's header, the capabilities and the packet size come before the collation.
            let mut start = [0; 13];
            from_client.read_exact(&mut start).await?;
            start[12] = UTF8MB4_0900_AI_CI;
            to_server.write_all(&start).await?;
            tokio::io::copy(&mut from_client, &mut to_server).await
        };
        tokio::select! {
            ended = requests => ended,
            ended = tokio::io::copy(&mut from_server, &mut to_client) => ended,
        }
    });
    Ok(address)
}
