//! Decides whether the services reach the database through onepod's proxy, and starts that proxy.

use std::os::unix::net::UnixStream;

use onepod_database::proxy::{Proxy, Supervision};
use onepod_os::error::Explain as _;
use onepod_os::files::{self, mounts};
use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

use crate::admit::DatabaseError;

/// Turns the database proxy on in the settings, if oned can be made to use the proxy. If not, a single
/// front-end connects directly with a warning, and one of several front-ends fails to start.
pub(crate) fn with_proxy(settings: &Settings, paths: &Paths) -> Result<Settings, DatabaseError> {
    if !matches!(settings.database(), Database::MySql(server) if !server.is_proxied()) {
        return Ok(settings.clone());
    }
    let directory = paths.run_mysqld();
    let obstacle = if onepod_render::is_fixed(&paths.etc_one().join("oned.conf"), &paths.etc_one()) {
        "oned.conf is mounted".to_owned()
    } else if mounts::is_mount_point(&directory) {
        // A database server in another container of the pod may create its own socket in that directory
        // later.
        format!("{} is mounted", directory.display())
    } else if files::directory(&directory, 0o755).is_err() || !mounts::is_writable(&directory) {
        format!("{} cannot be written", directory.display())
    } else if UnixStream::connect(paths.database_socket()).is_ok() {
        format!("another program listens on {}", paths.database_socket().display())
    } else {
        return Ok(settings.clone().with_proxy());
    };
    if settings.has_standby() {
        return Err(DatabaseError::new(format!(
            "{obstacle}, so oned would connect without onepod's proxy, which keeps a former active front-end from writing. Remove \
             that obstacle, or run only one front-end (ONEPOD_STANDBY)"
        )));
    }
    tracing::warn!(
        "database: {obstacle}, so oned connects without onepod's proxy: it can acknowledge writes that have failed, and is killed when \
         the lease cannot be renewed"
    );
    Ok(settings.clone())
}

/// Starts the database proxy for the services and for shell commands, if the settings use a proxy.
pub fn start_proxy(
    settings: &Settings,
    paths: &Paths,
    supervision: Option<Supervision>,
) -> Result<Option<Proxy>, DatabaseError> {
    let server = match settings.database() {
        Database::MySql(server) if server.is_proxied() => server,
        _ => return Ok(None),
    };
    if server.tls().is_some() {
        tracing::info!("database: all connections are encrypted (DB_TLS)");
    }
    files::directory(&paths.run_mysqld(), 0o755)
        .and_then(|()| Proxy::start_for_pod(server, paths.database_socket(), supervision))
        .map(Some)
        .explain(|error| format!("cannot start the proxy of the database: {error}"))
        .map_err(DatabaseError::new)
}
