//! What the filter takes from the settings and from the rendered `oned.conf`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use oned_conf::Document;
use onepod_database::local_files::{DEFAULT_LOCATION, LOCATION_KEY};
use onepod_os::error::{BoxError, Explain as _};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::api::{self, Port};
use onepod_settings::vendor::keys::{self, Key};
use onepod_settings::{Database, Settings};

use crate::rules::Release;

/// oned's defaults. The timeout is in seconds.
const MAX_CONN: usize = 15;
const KEEPALIVE_TIMEOUT: usize = 15;

/// In bytes: twice what MariaDB takes in a statement by default. oned's own default of 1 GiB would let one client fill the pod's memory.
const MAX_REQUEST_SIZE: usize = 32 << 20;

#[derive(Debug, Clone)]
pub struct Config {
    pub(crate) xmlrpc: Route,
    /// `None` if the release has no gRPC.
    pub(crate) grpc: Option<Route>,
    pub(crate) release: Release,
    /// How many calls oned serves at a time by XML-RPC.
    pub(crate) max_calls: usize,
    /// How long oned waits for the request of a new connection.
    pub(crate) idle_timeout: Duration,
    /// In bytes.
    pub(crate) max_request_size: usize,
    /// The attributes that a network passes on to the interfaces of VMs.
    pub(crate) inherited_by_nics: Vec<String>,
    /// The attributes of datastores that oned encrypts.
    pub(crate) secrets_of_datastores: Vec<String>,
    /// The folder with a folder for each datastore.
    pub(crate) datastores: PathBuf,
    /// `None` with a database server.
    pub(crate) sqlite_directory: Option<PathBuf>,
    pub(crate) paths: Paths,
}

#[derive(Debug, Clone)]
pub(crate) struct Route {
    /// A host name or an address, and the port for clients.
    pub(crate) public: (String, u16),
    pub(crate) oned: SocketAddr,
}

impl Config {
    /// For a front-end whose files are rendered.
    pub fn read(settings: &Settings, paths: &Paths) -> Result<Self, BoxError> {
        let path = paths.oned_conf();
        let text = files::read(&path)?.unwrap_or_default();
        let oned =
            Document::parse(text).explain(|error| format!("cannot parse {}: {error}", path.display()))?;
        let number = |key: Key| key.read(&oned)?.parse().ok().filter(|number| *number > 0);
        let list = |key: Key| oned.get_all(key.name).map(String::from).collect();
        let route = |port: Port| Route {
            public: (port.listen_address(settings), port.public),
            oned: port.of_oned(),
        };
        Ok(Self {
            xmlrpc: route(api::XMLRPC),
            grpc: keys::GRPC_PORT.read(&oned).map(|_| route(api::GRPC)),
            release: Release::parse(&files::read_text(&paths.release())?.unwrap_or_default()),
            max_calls: number(keys::API_MAX_CALLS).unwrap_or(MAX_CONN),
            idle_timeout: Duration::from_secs(
                number(keys::API_IDLE_TIMEOUT).unwrap_or(KEEPALIVE_TIMEOUT) as u64
            ),
            max_request_size: number(keys::API_MAX_REQUEST_SIZE).unwrap_or(MAX_REQUEST_SIZE),
            inherited_by_nics: list(keys::VNET_INHERITED),
            secrets_of_datastores: list(keys::DATASTORE_ENCRYPTED),
            datastores: (*oned.get(LOCATION_KEY).unwrap_or(DEFAULT_LOCATION.into())).into(),
            sqlite_directory: matches!(settings.database(), Database::Sqlite).then(|| paths.data()),
            paths: paths.clone(),
        })
    }
}
