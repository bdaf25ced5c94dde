//! Decides whether the services reach the database through onepod's proxy, and starts it.

use std::os::unix::net::UnixStream;

use onepod_database::proxy::{Proxy, Supervision};
use onepod_os::files::{self, mounts};
use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

use crate::admit::DatabaseError;

/// The settings of a pod that runs oned. Without encryption, a single front-end has no proxy if oned cannot be pointed to one.
pub(crate) fn with_proxy(settings: &Settings, paths: &Paths) -> Result<Settings, DatabaseError> {
    if !matches!(settings.database(), Database::MySql(server) if !server.is_proxied()) {
        return Ok(settings.clone());
    }
    let directory = paths.run_mysqld();
    let obstacle = if onepod_render::is_fixed(&paths.etc_one().join("oned.conf"), &paths.etc_one()) {
        "oned.conf is mounted".to_owned()
    } else if mounts::is_mount_point(&directory) {
        // A server beside the pod's container may put its own socket there later.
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

/// Starts the proxy for services and shells, if they use one.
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
        .map_err(|error| DatabaseError::new(format!("cannot start the proxy of the database: {error}")))
}
