//! A proxy that encrypts connections to the database server: programs of the pod connect to its Unix socket.
//!
//! The client libraries can use TLS too, but neither oned nor `onedb` has options for it: `MySQL`'s library, with which the
//! vendor's packages for Ubuntu are linked, then uses TLS if the server offers it, and never checks who the server is. The proxy
//! works with every library, also for `mysql` in a shell. It also keeps failures of the server from oned (`fail_stop`).
//!
//! It takes part in the login, because TLS begins in the middle of it, and copies everything after that. Source of the
//! protocol: "Connection Phase" in the `MySQL` Internals manual.
//!
//! ```text
//! program              proxy                server
//!    │ ◄── greeting 0 ── │ ◄── greeting 0 ── │    the program sees no offer of TLS
//!    │ ─── login 1 ────► │ ─── request 1 ──► │
//!    │                   │ ◄═══ handshake ═► │
//!    │                   │ ═══ login 2 ════► │    from here on, the server's numbers are one higher,
//!    │ ◄─── OK 2 ─────── │ ◄══── OK 3 ══════ │    until the login is accepted or rejected
//! ```

use std::io::{self, ErrorKind};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream, UnixListener};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::lock::Proof;
use super::mysql::{self, MySqlError, REQUEST_TIMEOUT};
use super::tls::{self, Configurations};
use crate::files::{self, FileError, failed};
use crate::settings::{MySql, Tls};

mod fail_stop;
mod packet;

pub(crate) use fail_stop::FailStop;
use packet::{
    ERROR, OK, Packet, error_packet, read, read_header, read_payload, request_tls, take_offer, write,
};

/// In bytes.
const REQUEST_BUFFER_SIZE: usize = 8192;

/// Where the client libraries connect when the server is [`SOCKET_HOST`], unless this variable names another socket.
pub(crate) const SOCKET_VARIABLE: &str = "MYSQL_UNIX_PORT";
const SOCKET_HOST: &str = "localhost";

/// The server to which programs connect: the proxy, if the connection is encrypted.
pub(crate) fn server(server: &MySql) -> &str {
    match server.tls() {
        Some(_) => SOCKET_HOST,
        None => server.host(),
    }
}

/// Accepts connections until it is dropped, which also ends those that it has accepted.
#[derive(Debug)]
pub(crate) struct TlsProxy {
    socket: PathBuf,
    task: JoinHandle<()>,
}

impl TlsProxy {
    /// Listens on a socket that only this user can use. `None` if the connection to the server is not encrypted. Programs that write
    /// while a front-end runs need the `proof` of its lease.
    pub(crate) fn start(
        server: &MySql,
        socket: PathBuf,
        proof: Option<Proof>,
    ) -> Result<Option<Self>, FileError> {
        Self::start_with(server, socket, None, proof, None)
    }

    /// The same, and on the server's port inside the pod: a client of `MariaDB` that gets a port as an argument, as from `onedb`, takes
    /// no socket (seen with 10.11). `fail_stop` is for a pod that runs oned.
    pub(crate) fn start_with_port(
        server: &MySql,
        socket: PathBuf,
        fail_stop: Option<FailStop>,
    ) -> Result<Option<Self>, FileError> {
        let proof = fail_stop.as_ref().map(|fail_stop| fail_stop.proof.clone());
        Self::start_with(server, socket, Some(server.port()), proof, fail_stop)
    }

    fn start_with(
        server: &MySql,
        socket: PathBuf,
        port: Option<u16>,
        proof: Option<Proof>,
        fail_stop: Option<FailStop>,
    ) -> Result<Option<Self>, FileError> {
        let Some(tls) = server.tls() else {
            return Ok(None);
        };
        let relay = Arc::new(Relay {
            proof,
            ..Relay::new(server, tls)
        });
        let listener = listen(&socket)?;
        if fail_stop.is_some() {
            fail_stop::share_with_children(&listener).map_err(failed("listen on", &socket))?;
        }
        // Another container of the pod may have the port. Then only `onedb backup` by hand does not work.
        let port = port.and_then(|port| listen_on_port(port).ok());
        let task = tokio::spawn(async move {
            let mut connections = JoinSet::new();
            loop {
                let accepted = tokio::select! {
                    accepted = listener.accept() => accepted.map(|(client, _)| {
                        match fail_stop.as_ref().and_then(|fail_stop| fail_stop.session(&client)) {
                            Some(session) => drop(connections.spawn(session.serve(Arc::clone(&relay), client))),
                            None => spawn(&mut connections, &relay, client),
                        }
                    }),
                    accepted = accept(port.as_ref()) => accepted.map(|client| spawn(&mut connections, &relay, client)),
                    Some(_) = connections.join_next() => Ok(()),
                };
                if accepted.is_err() {
                    // Too many open files: wait until there are fewer.
                    time::sleep(mysql::retry_delay(0)).await;
                }
            }
        });
        Ok(Some(Self { socket, task }))
    }

    pub(crate) fn socket(&self) -> &Path {
        &self.socket
    }
}

impl Drop for TlsProxy {
    fn drop(&mut self) {
        self.task.abort();
        let _ = std::fs::remove_file(&self.socket);
    }
}

/// Serves a program in a task of its own.
fn spawn(
    connections: &mut JoinSet<()>,
    relay: &Arc<Relay>,
    client: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) {
    let relay = Arc::clone(relay);
    connections.spawn(async move { drop(relay.serve(client).await) });
}

fn listen_on_port(port: u16) -> io::Result<TcpListener> {
    let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
    listener.set_nonblocking(true)?;
    TcpListener::from_std(listener)
}

/// Waits forever without a listener.
async fn accept(listener: Option<&TcpListener>) -> io::Result<TcpStream> {
    match listener {
        Some(listener) => Ok(listener.accept().await?.0),
        None => std::future::pending().await,
    }
}

/// Replaces the socket that a killed process has left behind.
pub(super) fn listen(socket: &Path) -> Result<UnixListener, FileError> {
    match std::fs::remove_file(socket) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(failed("replace", socket)(error)),
        _ => {}
    }
    let listener = UnixListener::bind(socket).map_err(failed("listen on", socket))?;
    files::close(socket, 0o600)?;
    Ok(listener)
}

/// Connects programs with a server.
#[derive(Debug)]
pub(super) struct Relay {
    server: MySql,
    configurations: Configurations,
    /// That of this front-end's lease, if programs may write.
    proof: Option<Proof>,
}

impl Relay {
    pub(super) fn new(server: &MySql, tls: &Tls) -> Self {
        Self {
            server: server.clone(),
            configurations: Configurations::new(tls.clone()),
            proof: None,
        }
    }

    /// Serves a program until one side closes the connection. The error says why there is no encrypted connection; the program
    /// gets it too.
    pub(super) async fn serve(
        &self,
        mut client: impl AsyncRead + AsyncWrite + Unpin,
    ) -> Result<(), MySqlError> {
        let mut number = 0;
        let login = async {
            let (server, greeting) = self.open().await?;
            if greeting.payload.first() == Some(&ERROR) {
                write(&mut client, &greeting).await?;
                return Ok(None);
            }
            self.begin_login(&mut client, server, greeting, &mut number)
                .await
                .map(Some)
        };
        match login.await {
            Ok(Some(server)) => {
                // Either side may close the connection at any time.
                let _ = copy(client, server, self.proof.as_ref()).await;
                Ok(())
            }
            Ok(None) => Ok(()),
            Err(error) => {
                let payload = error_packet(&error.describe(&self.server), number > 0);
                let _ = write(&mut client, &Packet { number, payload }).await;
                Err(error)
            }
        }
    }

    /// Connects to the server, and reads its greeting, which can be an error.
    async fn open(&self) -> Result<(TcpStream, Packet), MySqlError> {
        mysql::within(REQUEST_TIMEOUT, async {
            let mut server = mysql::open(&self.server).await?;
            let greeting = read(&mut server).await?;
            Ok((server, greeting))
        })
        .await
    }

    /// Passes the greeting on, and sends the client's login encrypted. `number` becomes that of the packet that the client expects next.
    async fn begin_login(
        &self,
        client: &mut (impl AsyncRead + AsyncWrite + Unpin),
        mut server: TcpStream,
        mut greeting: Packet,
        number: &mut u8,
    ) -> Result<TlsStream<TcpStream>, MySqlError> {
        if !take_offer(&mut greeting.payload)? {
            return Err(MySqlError::Tls(
                "the server does not offer TLS; configure a certificate on the server, or set DB_TLS=disabled"
                    .to_owned(),
            ));
        }
        write(client, &greeting).await?;
        let mut login = read(client).await?;
        *number = login.number.wrapping_add(1);
        let request = Packet {
            number: login.number,
            payload: request_tls(&mut login.payload)?,
        };
        write(&mut server, &request).await?;
        let mut server = mysql::within(REQUEST_TIMEOUT, self.encrypt(server)).await?;
        login.number = *number;
        write(&mut server, &login).await?;
        Ok(server)
    }

    async fn encrypt(&self, server: TcpStream) -> Result<TlsStream<TcpStream>, MySqlError> {
        let config = self.configurations.current().map_err(MySqlError::Tls)?;
        let name = ServerName::try_from(self.server.host().to_owned())
            .map_err(|error| MySqlError::Tls(format!("DB_HOST cannot be in a certificate: {error}")))?;
        TlsConnector::from(config)
            .connect(name, server)
            .await
            .map_err(|error| MySqlError::Tls(tls::describe(&error, &self.server)))
    }
}

/// Finishes the login, and copies everything after it. With a `proof`, the first command waits until the lease was renewed after the
/// login: the next front-end ends every session that it finds, so that none of an old holder can write later. Later commands
/// only pass while the lease is held.
async fn copy(
    client: impl AsyncRead + AsyncWrite,
    server: impl AsyncRead + AsyncWrite,
    proof: Option<&Proof>,
) -> io::Result<()> {
    let (mut from_client, mut to_client) = tokio::io::split(client);
    let (mut from_server, mut to_server) = tokio::io::split(server);
    let may_send = |is_first| async move {
        match proof {
            None => true,
            Some(proof) if is_first => proof.renewed().await,
            // Not for ever: this session may have locked the table of the lease, as a dump does.
            Some(proof) => time::timeout(REQUEST_TIMEOUT, proof.held()).await == Ok(true),
        }
    };
    let answers = async {
        let result = finish_login(&mut from_server, &mut to_client).await?;
        write(&mut to_client, &result).await?;
        tokio::io::copy(&mut from_server, &mut to_client).await.map(drop)
    };
    tokio::select! {
        ended = copy_requests(&mut from_client, &mut to_server, may_send) => ended,
        ended = answers => ended,
    }
}

/// Copies the rest of the client's login, and then its commands. `may_send` decides about each part of them, and learns whether it is the
/// first one.
async fn copy_requests<F: Future<Output = bool>>(
    client: &mut (impl AsyncRead + Unpin),
    server: &mut (impl AsyncWrite + Unpin),
    may_send: impl Fn(bool) -> F,
) -> io::Result<()> {
    let first_command = loop {
        let header = read_header(client).await?;
        if header.number == 0 {
            break header;
        }
        let mut packet = read_payload(client, header).await?;
        packet.number = packet.number.wrapping_add(1);
        write(server, &packet).await?;
    };
    if !may_send(true).await {
        return Ok(());
    }
    server.write_all(&first_command.bytes()).await?;
    let mut buffer = Vec::with_capacity(REQUEST_BUFFER_SIZE);
    while client.read_buf(&mut buffer).await? > 0 && may_send(false).await {
        server.write_all(&buffer).await?;
        server.flush().await?;
        buffer.clear();
    }
    server.shutdown().await
}

/// Copies the server's part of the login. Returns the packet that accepts or rejects it, which the client has not got.
async fn finish_login(
    server: &mut (impl AsyncRead + Unpin),
    client: &mut (impl AsyncWrite + Unpin),
) -> io::Result<Packet> {
    loop {
        let mut packet = read(server).await?;
        packet.number = packet.number.wrapping_sub(1);
        if matches!(packet.payload.first(), Some(&OK | &ERROR)) {
            return Ok(packet);
        }
        write(client, &packet).await?;
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::duplex;
    use tokio::sync::watch;

    use super::*;

    /// The server accepts the login, but gets no command of a front-end that has lost the lease.
    #[tokio::test(start_paused = true)]
    async fn commands_need_the_lease() {
        for has_lease in [true, false] {
            let ((mut program, client), (server, mut database)) = (duplex(64), duplex(64));
            let (proof, mut asked) = Proof::new(watch::channel(time::Instant::now() + REQUEST_TIMEOUT).1);
            let copying = tokio::spawn(async move { copy(client, server, Some(&proof)).await });
            let ok = |number| Packet {
                number,
                payload: vec![OK],
            };
            write(&mut database, &ok(3)).await.unwrap();
            assert_eq!(read(&mut program).await.unwrap().number, 2);
            let command = Packet {
                number: 0,
                payload: b"\x03DELETE".to_vec(),
            };
            write(&mut program, &command).await.unwrap();
            let renewed = asked.recv().await.unwrap();
            if has_lease {
                renewed.send(()).unwrap();
                assert_eq!(read(&mut database).await.unwrap().payload, command.payload);
            } else {
                drop((renewed, asked));
                copying.await.unwrap().unwrap();
                let mut received = Vec::new();
                database.read_to_end(&mut received).await.unwrap();
                assert_eq!(received, b"");
            }
        }
    }
}
