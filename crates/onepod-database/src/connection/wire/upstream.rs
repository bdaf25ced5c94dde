//! The proxy as a client of the server: it connects, encrypts, logs in, and prepares the session.

use std::sync::{Arc, Once};

use onepod_settings::tls::Verification;
use onepod_settings::{Encryption, MySql, Tls};
use rustls::pki_types::ServerName;
use tokio::io::BufReader;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::auth::{Exchange, FAST_SUCCESS};
use super::error::UpstreamError;
use super::handshake::{Fields, Greeting, Login};
use super::packet::{EOF, ERROR, OK, Packet, not_mysql, read, write};
use super::session::{Session, Stream};
use super::session_charset::SessionCharset;
use crate::connection::server::{self, MySqlError, REQUEST_TIMEOUT};
use crate::connection::thread;
use crate::connection::tls::{self, Configurations};

/// In bytes, for each of some 40 sessions.
pub(crate) const BUFFER_SIZE: usize = 4096;

/// How many bytes of a long answer one system call moves. rustls alone would read 4 KiB at a time.
pub(crate) const CHUNK_SIZE: usize = 64 << 10;

/// No plugin needs as many packets.
const MAX_CHALLENGES: usize = 8;

#[derive(Debug)]
pub(crate) struct Upstream {
    pub(crate) server: MySql,
    tls: Option<Arc<Configurations>>,
    charset: SessionCharset,
}

/// A connection before its login.
pub(crate) struct Opened {
    stream: TcpStream,
    pub(crate) greeting: Greeting,
    /// `None`: the login and the session are not encrypted.
    tls: Option<Arc<Configurations>>,
}

impl Opened {
    fn exchange<'a>(&self, account: &'a MySql) -> Exchange<'a> {
        Exchange {
            plugin: self.greeting.plugin.to_owned(),
            nonce: self.greeting.nonce.clone(),
            password: account.password().expose().as_bytes(),
            is_encrypted: self.tls.is_some(),
        }
    }
}

impl Upstream {
    pub(crate) fn new(server: &MySql) -> Self {
        let tls = match server.encryption() {
            Encryption::Disabled => None,
            Encryption::Preferred => Some(Tls {
                verification: Verification::None,
                authorities: None,
                client: None,
            }),
            Encryption::Required(tls) => Some(Tls::clone(tls)),
        };
        Self {
            server: server.clone(),
            tls: tls.map(Configurations::new).map(Arc::new),
            charset: SessionCharset::default(),
        }
    }

    pub(crate) async fn open(&self) -> Result<Opened, UpstreamError> {
        let (stream, first) = server::within(REQUEST_TIMEOUT, async {
            let mut stream = server::open(&self.server).await?;
            let first = read(&mut stream).await?;
            Ok((stream, first))
        })
        .await?;
        let greeting = Greeting::parse(&unless_error(first.payload)?)?;
        if self.server.tls().is_some() && !greeting.offers_tls {
            let text = "the server does not offer TLS; configure a certificate on the server, or set DB_TLS=disabled";
            return Err(MySqlError::Tls(text.to_owned()).into());
        }
        let tls = self.tls.clone().filter(|_| greeting.offers_tls);
        Ok(Opened {
            stream,
            greeting,
            tls,
        })
    }

    /// The account of the settings, if the client has proven that it knows its password: the first one, or the present one.
    pub(crate) async fn account(&self, opened: &Opened, login: &Login) -> Option<MySql> {
        let fits = |account: &MySql| {
            let response = opened.exchange(account).first_response();
            login.user == account.user().as_bytes() && response.is_ok_and(|right| right == login.response)
        };
        if fits(&self.server) {
            return Some(self.server.clone());
        }
        Some(server::other_password(&self.server, &self.server).await).filter(fits)
    }

    /// Sends a login as it is, encrypted if the settings and the server allow it.
    pub(crate) async fn send_login(
        &self,
        opened: Opened,
        login: &Login,
    ) -> Result<Box<dyn Stream>, MySqlError> {
        let mut plain = BufReader::with_capacity(CHUNK_SIZE, opened.stream);
        let Some(configurations) = &opened.tls else {
            write(&mut plain, 1, &login.payload(false)).await?;
            return Ok(Box::new(plain));
        };
        let files = Arc::clone(configurations);
        let config = thread::read_files(move || files.current()).await;
        let config = config.unwrap_or_else(|| configurations.last());
        let name = ServerName::try_from(self.server.host().to_owned())
            .map_err(|error| MySqlError::Tls(format!("DB_HOST cannot be in a certificate: {error}")))?;
        write(&mut plain, 1, &login.header(true)).await?;
        let config = config.map_err(|error| MySqlError::Tls(error.to_string()))?;
        let mut encrypted = TlsConnector::from(config)
            .connect(name, plain)
            .await
            .map_err(|error| MySqlError::Tls(tls::describe(&error, &self.server)))?;
        write(&mut encrypted, 2, &login.payload(true)).await?;
        Ok(Box::new(encrypted))
    }

    /// Logs in to `account`, with the database and the character set that the client wants.
    pub(crate) async fn log_in(
        &self,
        opened: Opened,
        login: &Login,
        account: &MySql,
    ) -> Result<Session, UpstreamError> {
        match (
            self.log_in_or_fall_back(opened, login, account).await,
            account.with_bom(),
        ) {
            (Err(error), Some(other)) if error.is_wrong_password() => {
                Box::pin(async { self.log_in_or_fall_back(self.open().await?, login, &other).await }).await
            }
            (outcome, _) => outcome,
        }
    }

    /// Old servers offer only releases of TLS or ciphers that rustls lacks. Where TLS is merely preferred, they count as servers without it.
    async fn log_in_or_fall_back(
        &self,
        opened: Opened,
        login: &Login,
        account: &MySql,
    ) -> Result<Session, UpstreamError> {
        static WARNING: Once = Once::new();
        let is_optional = opened.tls.is_some() && self.server.tls().is_none();
        match self.log_in_as(opened, login, account).await {
            Err(UpstreamError::Failed(MySqlError::Tls(reason))) if is_optional => {
                let plain = Opened {
                    tls: None,
                    ..self.open().await?
                };
                let session = Box::pin(self.log_in_as(plain, login, account)).await?;
                WARNING.call_once(|| {
                    tracing::warn!("database: a connection is not encrypted (DB_TLS=prefer): {reason}");
                });
                Ok(session)
            }
            outcome => outcome,
        }
    }

    async fn log_in_as(
        &self,
        opened: Opened,
        login: &Login,
        account: &MySql,
    ) -> Result<Session, UpstreamError> {
        let mut exchange = opened.exchange(account);
        let mut login = login.clone();
        login.user = account.user().into();
        login.plugin = exchange.plugin.clone();
        login.response = exchange.first_response()?;
        let (stream, result) = server::within(REQUEST_TIMEOUT, async {
            let mut stream = self.send_login(opened, &login).await?;
            let result = authenticate(&mut stream, &mut exchange).await?;
            Ok((stream, result))
        })
        .await?;
        let mut session = Session {
            stream: BufReader::with_capacity(BUFFER_SIZE, stream),
            accepted: unless_error(result)?,
            max_request: usize::MAX,
        };
        let granted = session.adjust().await?;
        self.charset
            .correct(&mut session, &login, &granted, account)
            .await?;
        Ok(session)
    }
}

/// Returns the packet that accepts or rejects the login.
async fn authenticate(stream: &mut impl Stream, exchange: &mut Exchange<'_>) -> Result<Vec<u8>, MySqlError> {
    for _ in 0..MAX_CHALLENGES {
        let Packet { number, payload } = read(stream).await?;
        let response = match payload.as_slice() {
            [OK | ERROR, ..] => return Ok(payload),
            [EOF, switch @ ..] => {
                let mut fields = Fields(switch);
                exchange.plugin = String::from_utf8_lossy(fields.text()?).into_owned();
                exchange.nonce = fields.0.to_vec();
                exchange.first_response()?
            }
            challenge if challenge == FAST_SUCCESS => continue,
            challenge => exchange.next_response(challenge)?,
        };
        write(stream, number.wrapping_add(1), &response).await?;
    }
    Err(not_mysql().into())
}

fn unless_error(payload: Vec<u8>) -> Result<Vec<u8>, UpstreamError> {
    if payload.first() == Some(&ERROR) {
        Err(UpstreamError::Rejected(payload))
    } else {
        Ok(payload)
    }
}
