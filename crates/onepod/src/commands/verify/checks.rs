//! The checks of `onepod verify`, and explanations of their failures. No message contains a password or a token.
//!
//! Out of scope: retries and output.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use one_objects::host;
use one_xmlrpc::{Client, Error, Object, Pool, UserRef};
use onepod_cloud::declared::{self, Source, report};
use onepod_database::zone;
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::format;
use onepod_os::http::{self, Ask};
use onepod_os::paths::Paths;
use onepod_planner::Options;
use onepod_settings::Secret;
use onepod_status::declared::DeclaredObjectView;
use serde_json::{Value, json};

/// For one request, including name resolution.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

const HOSTS: Pool = Pool::hosts(&["STATE"]);

pub(super) struct Context {
    pub(super) client: Client,
    pub(super) user: String,
    pub(super) password: Secret,
    /// Where the password came from, for messages.
    pub(super) password_origin: String,
    pub(super) cloud: Source,
}

#[derive(Clone, Copy)]
pub(super) enum Check {
    Version,
    Login,
    Hosts,
    /// Plans by itself, because the front-end may not have the new values yet.
    Declared,
    OneFlow,
    /// Expects a request for a token, which only VMs have.
    OneGate,
    FireEdgePage,
    /// Also proves that FireEdge reaches oned and has serveradmin's secret.
    FireEdgeLogin,
}

impl Check {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Version => "API version",
            Self::Login => "API login",
            Self::Hosts => "API hosts",
            Self::Declared => "Declared cloud",
            Self::OneFlow => "OneFlow",
            Self::OneGate => "OneGate",
            Self::FireEdgePage => "FireEdge page",
            Self::FireEdgeLogin => "FireEdge login",
        }
    }

    /// One attempt: the finding, or the reason of the failure.
    pub(super) async fn attempt(self, url: &str, context: &Context) -> Result<String, BoxError> {
        let api_reason = |error: &Error| api_reason(error, context);
        match self {
            Self::Version => context.client.system_version().await.explain(api_reason),
            Self::Login => {
                let user = context.client.user_info(UserRef::Caller).await;
                let user = user.explain(api_reason)?;
                Ok(format!("{} is user {}", user.name, user.id))
            }
            Self::Hosts => {
                let mut hosts = 0;
                let mut monitored = 0;
                let add = |host: &Object| {
                    hosts += 1;
                    monitored += usize::from(host.parse(0) == Some(host::State::Monitored));
                };
                context.client.objects(&HOSTS, add).await.explain(api_reason)?;
                let count = format::count(hosts, "host", "hosts");
                Ok(format!("{count}, {monitored} monitored"))
            }
            Self::Declared => as_declared(context).await,
            Self::OneFlow => oneflow(url, context).await,
            Self::OneGate => match status(url, Ask::get()).await? {
                401 => Ok("HTTP 401, token required".to_owned()),
                403 => fail(refused_host_name("OneGate", url)),
                status => fail(format!(
                    "HTTP {status} instead of 401; see the log of onegate (`onepod logs onegate`)"
                )),
            },
            Self::FireEdgePage => match status(url, Ask::get()).await? {
                200 => Ok("HTTP 200".to_owned()),
                status => fail(format!("HTTP {status} instead of Sunstone's page")),
            },
            Self::FireEdgeLogin => fireedge_login(url, context).await,
        }
    }
}

async fn as_declared(context: &Context) -> Result<String, BoxError> {
    let zone = context.client.own_zone().await;
    if zone.is_ok_and(|zone| zone.attribute(zone::CLONE).is_some()) {
        return Ok("not compared, because a clone applies nothing".to_owned());
    }
    let declaration = context.cloud.load()?;
    let plan = declared::plan(
        &context.client,
        &declaration,
        Options::default(),
        &Paths::new("/"),
    )
    .await;
    let view = report::view(&plan);
    if view.objects.is_empty() {
        return Ok(format::count(declaration.count(), "object", "objects"));
    }
    let line = |object: &DeclaredObjectView| {
        format!(
            "\n  - {}: {}",
            object.path,
            object.reason.as_deref().unwrap_or_default()
        )
    };
    let lines: String = view.objects.iter().map(line).collect();
    fail(format!(
        "{} not as declared; `onepod status` shows what the front-end has tried{lines}",
        view.differing
    ))
}

async fn status(url: &str, ask: Ask) -> Result<u16, BoxError> {
    Ok(http::status(url, ask, REQUEST_TIMEOUT).await?)
}

async fn oneflow(url: &str, context: &Context) -> Result<String, BoxError> {
    let basic = STANDARD.encode(format!("{}:{}", context.user, context.password.expose()));
    match status(url, Ask::get_as(format!("Basic {basic}"))).await? {
        200 => Ok("HTTP 200".to_owned()),
        401 => fail(format!(
            "HTTP 401: {}, or serveradmin's secret in oneflow_auth does not match the database",
            refused_password(context)
        )),
        403 => fail(refused_host_name("OneFlow", url)),
        status => fail(format!(
            "HTTP {status}; see the log of oneflow (`onepod logs oneflow`)"
        )),
    }
}

/// Sinatra rejects unknown host names (`Rack::Protection::HostAuthorization`).
fn refused_host_name(server: &str, url: &str) -> String {
    format!(
        "HTTP 403: {server} rejects the host name in {url}. In the environment \"development\", Sinatra accepts only localhost \
         and IP addresses: start {server} with APP_ENV=production, like the image's services.toml"
    )
}

async fn fireedge_login(url: &str, context: &Context) -> Result<String, BoxError> {
    let ask = Ask::post_json(&json!({"user": context.user, "token": context.password.expose()}));
    let reply = http::send(url, ask, REQUEST_TIMEOUT).await?;
    match reply.status {
        200 => {
            // The session is in the body until 7.2, and in a cookie since 7.4. It is never printed.
            let parsed: Option<Value> = serde_json::from_str(&reply.body).ok();
            let token = parsed
                .as_ref()
                .and_then(|answer| answer.pointer("/data/token"))
                .and_then(Value::as_str);
            let in_body = token.is_some_and(|token| !token.is_empty());
            if in_body || reply.cookies.iter().any(|name| name == "FireedgeToken") {
                Ok("HTTP 200, session created".to_owned())
            } else {
                fail("HTTP 200, but no session: neither data.token nor the cookie FireedgeToken is set")
            }
        }
        401 => fail(format!("HTTP 401: {}", refused_password(context))),
        500 => fail(
            "HTTP 500: serveradmin's secret in sunstone_auth does not match the database, or FireEdge cannot \
                    reach oned; see the log of fireedge (`onepod logs fireedge`)",
        ),
        status => fail(format!(
            "HTTP {status}; see the log of fireedge (`onepod logs fireedge`)"
        )),
    }
}

fn refused_password(context: &Context) -> String {
    format!(
        "the password from {} is not valid for {}",
        context.password_origin, context.user
    )
}

/// Explains errors of the XML-RPC API whose text is misleading.
fn api_reason(error: &Error, context: &Context) -> String {
    match error {
        Error::Authentication { .. } => format!(
            "oned rejects the login of {user}. Either {refused} (was it changed with `oneuser passwd`?), or oned lost its \
             database connection, which it reports with the same text: see /readyz of the pod",
            user = context.user,
            refused = refused_password(context)
        ),
        other => other.to_string(),
    }
}
