//! The connections to oned, and the questions that the filter asks there before it passes a call on.

use std::net::SocketAddr;
use std::path::PathBuf;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::header::{CONNECTION, CONTENT_TYPE};
use hyper::{Request, Response};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::{Builder, Client};
use hyper_util::rt::TokioExecutor;
use one_objects::xml::Element;
use one_xmlrpc::{Answer, Call, Value};
use onepod_os::error::{BoxError, explained, with_causes};
use onepod_settings::auth;
use tokio::task::spawn_blocking;

use crate::call::{Failure, code};

/// Sends requests to one of oned's ports.
#[derive(Debug, Clone)]
pub(crate) struct Upstream {
    client: Client<HttpConnector, Full<Bytes>>,
    pub(crate) address: SocketAddr,
}

impl Upstream {
    pub(crate) fn new(address: SocketAddr, configure: impl FnOnce(&mut Builder) -> &mut Builder) -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        let client = configure(&mut Client::builder(TokioExecutor::new())).build(connector);
        Self { client, address }
    }

    pub(crate) fn post(&self, path: &str) -> hyper::http::request::Builder {
        Request::post(format!("http://{}{path}", self.address))
    }

    /// Returns when the head of the answer has arrived.
    pub(crate) async fn send(
        &self,
        head: hyper::http::request::Builder,
        body: Bytes,
    ) -> Result<Response<Incoming>, Failure> {
        let request = head.body(Full::new(body));
        let request = request.map_err(|error| Failure::NotExecuted(error.into()))?;
        self.client.request(request).await.map_err(|error| {
            let was_sent = !error.is_connect();
            let cause = explained(with_causes(&error), error);
            if was_sent {
                Failure::Unanswered(cause)
            } else {
                Failure::NotExecuted(cause)
            }
        })
    }
}

/// oned's XML-RPC API.
#[derive(Debug)]
pub(crate) struct Oned {
    upstream: Upstream,
    one_auth: PathBuf,
}

impl Oned {
    pub(crate) fn new(address: SocketAddr, one_auth: PathBuf) -> Self {
        Self {
            // A kept connection would take one of the few that oned serves.
            upstream: Upstream::new(address, |client| client.pool_max_idle_per_host(0)),
            one_auth,
        }
    }

    pub(crate) async fn send(&self, call: &Call) -> Result<Response<Incoming>, Failure> {
        let head = self.upstream.post("/RPC2");
        let head = head.header(CONTENT_TYPE, "text/xml").header(CONNECTION, "close");
        self.upstream.send(head, call.to_xml().into()).await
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
