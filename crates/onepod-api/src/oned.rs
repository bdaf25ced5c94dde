//! oned's XML-RPC API, and the questions that the filter asks there before it passes a call on.

use std::path::PathBuf;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper::header::{CONNECTION, CONTENT_TYPE, HOST};
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use one_objects::xml::Element;
use one_xmlrpc::{Answer, Call, Value};
use onepod_os::error::BoxError;
use onepod_settings::auth;
use tokio::task::{spawn_blocking, yield_now};

use crate::call::{Failure, code};
use crate::config::Config;
use crate::connector::Connector;

/// In bytes. A larger buffer would get fresh pages from the kernel for each piece of an answer (`MALLOC_MMAP_THRESHOLD_` in the Dockerfile).
const READ_SIZE: usize = 96 << 10;

#[derive(Debug)]
pub(crate) struct Oned {
    connector: Connector,
    one_auth: PathBuf,
}

impl Oned {
    pub(crate) fn new(config: &Config) -> Self {
        Self {
            connector: Connector::new(config.xmlrpc.oned, config.idle_timeout),
            one_auth: config.paths.one_auth(),
        }
    }

    /// Returns when the head of the answer has arrived.
    pub(crate) async fn send(&self, call: &Call) -> Result<Response<Incoming>, Failure> {
        let prepared = async {
            let request = Request::post("/RPC2")
                .header(HOST, "localhost")
                .header(CONTENT_TYPE, "text/xml")
                .header(CONNECTION, "close")
                .body(Full::new(Bytes::from(call.to_xml())))?;
            let stream = TokioIo::new(self.connector.connect().await?);
            let (sender, connection) = http1::Builder::new()
                .read_buf_exact_size(Some(READ_SIZE))
                .handshake(stream)
                .await?;
            // A shutdown would forestall the reset with which `Connector` ends a connection.
            tokio::spawn(connection.without_shutdown());
            Ok((request, sender))
        };
        let (request, mut sender) = prepared.await.map_err(Failure::NotExecuted)?;
        let open_spare = async {
            // The request leaves first, and oned then works on both.
            yield_now().await;
            self.connector.open_spare().await;
        };
        let (response, ()) = tokio::join!(sender.send_request(request), open_spare);
        response.map_err(Failure::unanswered)
    }

    /// Makes a call of the filter's own. Its failure is that of the client's call, which has not been sent.
    pub(crate) async fn ask(
        &self,
        method: &str,
        session: &str,
        parameters: &[Value],
    ) -> Result<Value, Failure> {
        let call = Call {
            method: method.to_owned(),
            parameters: [&[Value::Text(session.to_owned())], parameters].concat(),
        };
        let response = self.send(&call).await.map_err(|failure| match failure {
            Failure::Unanswered(cause) => Failure::NotExecuted(cause),
            other => other,
        })?;
        let answer = async {
            let body = response.into_body().collect().await?.to_bytes();
            Ok::<_, BoxError>(Answer::read(str::from_utf8(&body)?)?)
        };
        match answer.await.map_err(Failure::NotExecuted)? {
            Answer::Done(value) => Ok(value),
            Answer::Refused { message, code } => Err(Failure::Refused {
                code,
                message: message.trim_start_matches(&format!("[{method}] ")).to_owned(),
            }),
            Answer::Fault { message, .. } => Err(Failure::invalid(message)),
        }
    }

    /// The same for a call that answers with a text.
    pub(crate) async fn text(
        &self,
        method: &str,
        session: &str,
        parameters: &[Value],
    ) -> Result<String, Failure> {
        match self.ask(method, session, parameters).await? {
            Value::Text(text) => Ok(text),
            _ => Err(Failure::unreadable_answer(method, &"it is not a text")),
        }
    }

    /// The document of an object, as this session sees it.
    pub(crate) async fn info(&self, kind: &str, session: &str, id: i64) -> Result<Element, Failure> {
        let method = format!("one.{kind}.info");
        let document = self.text(&method, session, &[Value::Int(id)]).await?;
        Element::parse(&document).map_err(|error| Failure::unreadable_answer(&method, &error))
    }

    /// The document of an object with all that a tenant would not see.
    pub(crate) async fn info_for_oneadmin(&self, kind: &str, id: i64) -> Result<Element, Failure> {
        match self.info(kind, &self.session_of_oneadmin().await?, id).await {
            // That is no refusal of the caller's login.
            Err(Failure::Refused {
                code: code::AUTHENTICATION,
                ..
            }) => Err(Failure::NotExecuted(
                "the front-end does not know oneadmin's current password".into(),
            )),
            other => other,
        }
    }

    /// Read at each use, because the password can be rotated.
    pub(crate) async fn session_of_oneadmin(&self) -> Result<String, Failure> {
        let path = self.one_auth.clone();
        let session = async {
            let login = spawn_blocking(move || auth::read(&path)).await??;
            let login = login.ok_or("oneadmin's password is unknown")?;
            Ok::<_, BoxError>(format!("{}:{}", login.name(), login.password().expose()))
        };
        session.await.map_err(Failure::NotExecuted)
    }
}
