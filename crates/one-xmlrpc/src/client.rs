//! The client, which makes any call; `calls` has the typed ones. Every call opens its own connection and carries the credentials.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use hyper::body::Incoming;

use crate::error::Refusal;
use crate::read_error::ReadError;
use crate::stream::{self, Events, Streamed};
use crate::transport::{self, TransportError};
use crate::wire::{self, Answer, Argument, Value};
use crate::{Credentials, Element, Endpoint, Error, Object, Pool};

/// Unless [`Client::with_timeout`] sets another.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(5);

/// In bytes, unless [`Client::with_response_limit`] sets another. Pools are read while they arrive, and have no limit.
pub const DEFAULT_RESPONSE_LIMIT: usize = 64 * 1024 * 1024;

/// Objects of all users, in calls for pools.
const ALL: i32 = -2;

/// Objects in a page. The short form of a virtual machine takes 1 to 3 KiB.
const PAGE: i32 = 500;
const LARGE_PAGE: i32 = 2500;

/// Objects that two pages have in common, because deleted ones move others to the page before.
const OVERLAP: i32 = 50;

/// Calls oned at one endpoint as one user. Cheap to make; no connection is kept.
#[derive(Clone)]
pub struct Client {
    endpoint: Endpoint,
    credentials: Credentials,
    timeout: Duration,
    connect_timeout: Duration,
    connect_retry: Duration,
    response_limit: usize,
    page: i32,
}

impl Client {
    /// A client with a time limit of 5 s and a size limit of 64 MiB.
    #[must_use]
    pub fn new(endpoint: Endpoint, credentials: Credentials) -> Self {
        Self {
            endpoint,
            credentials,
            timeout: DEFAULT_TIMEOUT,
            connect_timeout: Duration::MAX,
            connect_retry: Duration::ZERO,
            response_limit: DEFAULT_RESPONSE_LIMIT,
            page: PAGE,
        }
    }

    /// The same client for another oned of the cloud.
    #[must_use]
    pub fn at(&self, endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            ..self.clone()
        }
    }

    /// Limits each call, from resolving the name to the answer's last byte.
    #[must_use]
    pub fn with_timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Limits resolving the name and connecting, so that an endpoint that is cut off fails sooner than a slow one.
    #[must_use]
    pub fn with_connect_timeout(mut self, timeout: Duration) -> Self {
        self.connect_timeout = timeout;
        self
    }

    /// Reads large pools faster, for more of oned's memory. For each page, the database passes over all earlier objects.
    #[must_use]
    pub fn with_large_pages(mut self) -> Self {
        self.page = LARGE_PAGE;
        self
    }

    /// Retries a call for `period` while it cannot resolve the name or connect. Each attempt has the whole timeout. A request that
    /// was sent is never repeated.
    #[must_use]
    pub fn with_connect_retry(mut self, period: Duration) -> Self {
        self.connect_retry = period;
        self
    }

    /// Limits an answer's body, in bytes, except those of [`Client::objects`].
    #[must_use]
    pub fn with_response_limit(mut self, limit: usize) -> Self {
        self.response_limit = limit;
        self
    }

    /// The endpoint that this client calls.
    #[must_use]
    pub fn endpoint(&self) -> &Endpoint {
        &self.endpoint
    }

    /// Calls `visit` once for each object of a pool, of all users, while they arrive. Of a pool with pages, the objects change between
    /// two calls; one that exists all the time is not missed, unless more than 50 others are deleted between two pages.
    pub async fn objects(&self, pool: &Pool, mut visit: impl FnMut(&Object)) -> Result<(), Error> {
        let mut seen = BTreeSet::new();
        let mut offset = 0;
        loop {
            let mut arguments = Vec::new();
            if pool.has_pages {
                arguments.extend([ALL, offset, -self.page].map(Argument::Int));
            }
            arguments.extend(pool.state.map(Argument::Int));
            let visit_new = |object: &Object| {
                if !pool.has_pages || seen.insert(object.get(0).map(str::to_owned)) {
                    visit(object);
                }
            };
            let count = self.page(pool, &arguments, visit_new).await?;
            if !pool.has_pages || i32::try_from(count).is_ok_and(|count| count < self.page) {
                return Ok(());
            }
            offset += self.page - OVERLAP;
        }
    }

    /// Calls `visit` for the object of a pool with pages that has this number, unless it is gone or in another state.
    pub async fn object(&self, pool: &Pool, id: i32, visit: impl FnMut(&Object)) -> Result<(), Error> {
        let range = [ALL, id, id].into_iter().chain(pool.state);
        let arguments: Vec<_> = range.map(Argument::Int).collect();
        self.page(pool, &arguments, visit).await.map(drop)
    }

    /// Reads one answer with objects, and returns how many there are.
    async fn page(
        &self,
        pool: &Pool,
        arguments: &[Argument<'_>],
        visit: impl FnMut(&Object),
    ) -> Result<usize, Error> {
        let read = async |document| pool.read(document, visit).await;
        self.stream(pool.method, arguments, read).await
    }

    /// Makes any call that answers with a document, and calls `visit` for each child of its root while they arrive.
    pub async fn elements(
        &self,
        method: &'static str,
        arguments: &[Argument<'_>],
        visit: impl FnMut(Element),
    ) -> Result<(), Error> {
        let read = async |document: Events| document.children(visit).await;
        self.stream(method, arguments, read).await
    }

    /// Makes any call, and ignores the value of its answer.
    pub async fn execute(&self, method: &'static str, arguments: &[Argument<'_>]) -> Result<(), Error> {
        self.call(method, arguments).await.map(drop)
    }

    /// Makes any call that answers with the number of an object.
    pub async fn call_for_id(&self, method: &'static str, arguments: &[Argument<'_>]) -> Result<i32, Error> {
        let id = match self.call(method, arguments).await? {
            Value::Int(id) => i32::try_from(id).ok(),
            _ => None,
        };
        id.ok_or_else(|| Error::malformed(method, "the value is not the object's number"))
    }

    /// Makes any call that answers with a text.
    pub async fn call_for_text(
        &self,
        method: &'static str,
        arguments: &[Argument<'_>],
    ) -> Result<String, Error> {
        self.call_for(method, arguments, |text| Ok(text.to_owned())).await
    }

    /// Makes a call that answers with a document, and reads that while it arrives.
    async fn stream<T>(
        &self,
        method: &'static str,
        arguments: &[Argument<'_>],
        read: impl AsyncFnOnce(Events) -> Result<T, ReadError>,
    ) -> Result<T, Error> {
        let read = async |body| stream::document(body, read).await;
        let answer = self.post(method, arguments, read).await?;
        let malformed = |cause: ReadError| Error::malformed(method, cause);
        match answer {
            Streamed::Document(value) => Ok(value),
            Streamed::Malformed(cause) => Err(malformed(cause)),
            Streamed::Other(text) => match value_of(method, &text)? {
                Value::Text(_) => Err(malformed("the document is not in a <string>".into())),
                _ => Err(malformed("the value is not a string".into())),
            },
        }
    }

    /// Makes a call that changes an object, and answers with its number.
    pub(crate) async fn change(
        &self,
        method: &'static str,
        object: i32,
        arguments: &[Argument<'_>],
    ) -> Result<(), Error> {
        let arguments = [&[Argument::Int(object)], arguments].concat();
        match self.call(method, &arguments).await? {
            Value::Int(changed) if changed == i64::from(object) => Ok(()),
            _ => Err(Error::malformed(method, "the value is not the object's number")),
        }
    }

    /// Makes a call that answers with a text, and reads that.
    pub(crate) async fn call_for<T>(
        &self,
        method: &'static str,
        arguments: &[Argument<'_>],
        read: fn(&str) -> Result<T, ReadError>,
    ) -> Result<T, Error> {
        match self.call(method, arguments).await? {
            Value::Text(text) => read(&text),
            _ => Err("the value is not a string".into()),
        }
        .map_err(|cause| Error::malformed(method, cause))
    }

    async fn call(&self, method: &'static str, arguments: &[Argument<'_>]) -> Result<Value, Error> {
        let read = async |body| transport::whole(body, self.response_limit).await;
        let body = self.post(method, arguments, read).await?;
        let xml = std::str::from_utf8(&body).map_err(|_| Error::malformed(method, "it is not UTF-8"))?;
        value_of(method, xml)
    }

    /// Makes a call, and reads the body of the answer with `read`.
    async fn post<T>(
        &self,
        method: &'static str,
        arguments: &[Argument<'_>],
        read: impl AsyncFnOnce(Incoming) -> Result<T, TransportError>,
    ) -> Result<T, Error> {
        let session = self.credentials.session();
        let mut all = vec![Argument::Text(&session)];
        all.extend_from_slice(arguments);
        let request = wire::request(method, &all);
        let limits = transport::Limits {
            call: self.timeout,
            connect: self.connect_timeout.min(self.timeout),
            retry_period: self.connect_retry,
        };
        let answer = transport::post(&self.endpoint, request, limits, read).await;
        let scheme = if self.endpoint.has_tls() { "https://" } else { "" };
        answer.map_err(|source| Error::Transport {
            method,
            authority: format!("{scheme}{}", self.endpoint.authority()),
            source,
        })
    }
}

/// The value in an answer, if oned did what was asked.
fn value_of(method: &'static str, xml: &str) -> Result<Value, Error> {
    match wire::answer(xml).map_err(|cause| Error::malformed(method, cause))? {
        Answer::Done(value) => Ok(value),
        Answer::Refused { message, code } => Err(Error::refused(method, &message, code)),
        Answer::Fault { message, code } => Err(Error::Fault {
            refusal: Refusal { method, message },
            code,
        }),
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Client({}, {:?})", self.endpoint, self.credentials)
    }
}
