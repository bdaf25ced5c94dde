//! Runs oned for a moment, without the supervisor and the filter of its API.

use std::path::Path;
use std::time::Duration;

use one_xmlrpc::{Client, Endpoint, UserRef};
use onepod_os::error::Explain as _;
use onepod_os::error::{BoxError, fail};
use onepod_os::files::regular;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Tool, Tools};
use onepod_settings::{Settings, api, auth};
use tokio::time;

/// oned reads all objects at its start.
const START_TIMEOUT: Duration = Duration::from_mins(10);

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The part of oned's log that explains why it does not answer, in bytes.
const LOG_TAIL: usize = 1000;

/// Starts oned until it answers a call as oneadmin, and then kills it.
pub(crate) async fn run_until_it_answers(paths: &Paths, tools: &Tools) -> Result<(), BoxError> {
    let login = auth::read(&paths.one_auth())?.ok_or("there is no login")?;
    let endpoint: Endpoint = format!("http://{}/RPC2", api::XMLRPC.of_oned()).parse()?;
    let client = Client::new(endpoint, login.credentials()?);
    let mut oned = Tool::new("oned", paths.root().join("usr/bin/oned"), START_TIMEOUT);
    oned.arguments = vec!["-f".into()];
    let answer = async {
        while client.user_info(UserRef::Caller).await.is_err() {
            time::sleep(POLL_INTERVAL).await;
        }
    };
    let reason = tokio::select! {
        ended = tool::run(tools, oned) => match ended.and_then(tool::Ended::success) {
            Ok(()) => "oned has stopped".to_owned(),
            Err(error) => error.to_string(),
        },
        () = answer => return Ok(()),
    };
    let log = last_lines(&paths.log().join("oned.log"));
    fail(format!("{reason}; the end of its log: {log}"))
}

fn last_lines(path: &Path) -> String {
    let text = regular::read_text(path, u64::MAX).unwrap_or_default();
    let start = text.ceil_char_boundary(text.len().saturating_sub(LOG_TAIL));
    text.get(start..).unwrap_or_default().trim().to_owned()
}

/// Lets oned fill an empty database. The credentials must exist.
pub(crate) async fn create_tables(settings: &Settings, paths: &Paths, tools: &Tools) -> Result<(), BoxError> {
    // oned refuses to create its tables in a federation.
    onepod_render::render(&settings.clone().with_zone(None, true), paths)?;
    let created = run_until_it_answers(paths, tools).await;
    created.explain(|error| format!("cannot create OpenNebula's tables: {error}"))?;
    crate::database::confirm_bootstrap(settings, paths).await?;
    Ok(onepod_render::render(settings, paths).map(drop)?)
}
