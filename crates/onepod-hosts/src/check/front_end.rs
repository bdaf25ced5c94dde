//! What hypervisors must reach and match.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::os::unix::fs::MetadataExt as _;

use hyper::Uri;
use one_xmlrpc::Client;
use onepod_database::activity;
use onepod_database::local_files::{DEFAULT_LOCATION, LOCATION_KEY};
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::Settings;
use onepod_settings::advertised::ONEGATE_PROXY_ADDRESS;
use onepod_settings::vendor::keys;
use tokio::net::UdpSocket;

use super::lag::{Guests, Periods};
use super::manifest;
use crate::directories::Directories;
use crate::ownership::take_over;
use crate::pool::{self, Member, Members};
use crate::{configuration, monitor_log};

/// The monitoring drivers that start the vendor's agent on a host.
const AGENT_DRIVERS: [&str; 3] = ["kvm", "qemu", "lxc"];

/// The node packages have had this Ruby library since 7.0.
const NODE_LIBRARY: &str = "load_opennebula_paths";

/// With a shorter `HOST_MONITORING_EXPIRATION_TIME`, a missing record says nothing about a host.
const MIN_KEPT_SECONDS: i64 = 600;

#[derive(Debug)]
pub struct FrontEnd {
    pub(super) release: String,
    pub(super) uid: u32,
    pub(crate) directories: Directories,
    /// `DATASTORE_LOCATION`.
    pub(super) datastores: String,
    pub(crate) hostname: String,
    /// The id of its present run.
    pub(super) run: String,
    /// Address and port of its ssh server; `None` without an address for hypervisors.
    pub(crate) ssh: Option<(String, u16)>,
    pub(crate) monitor_address: String,
    pub(crate) monitor_port: u16,
    /// Whether monitord's log shows the messages that arrive, which depends on its level.
    pub(super) logs_messages: bool,
    pub(crate) periods: Periods,
    pub(super) onegate: Option<Uri>,
    pub(super) remotes: Remotes,
    pub(super) members: Members,
    pub(super) without_data: BTreeSet<i32>,
    /// For the guests of a registered host, which must be read just before its probes.
    pub(super) settings: Option<Settings>,
    /// The other installation of each host on which it stands back.
    pub(super) other_managers: BTreeMap<i32, String>,
}

/// The default compares nothing, as for a host that is about to be added.
#[derive(Debug, Default)]
pub(super) struct Remotes {
    pub(super) manifest: String,
    /// Whether they have an agent that reports to monitord.
    pub(super) has_agent: bool,
    /// What they need of the node package.
    pub(super) library: Option<&'static str>,
}

impl FrontEnd {
    /// Reads the configuration that oned and monitord run with.
    pub async fn read(release: String, settings: &Settings, paths: &Paths) -> Result<Self, String> {
        let mut front_end = Self::of_files(release, settings, paths).map_err(|error| error.to_string())?;
        front_end.logs_messages = logs_messages(front_end.monitor_port, paths).await;
        Ok(front_end)
    }

    /// Makes the checks of registered hosts also compare their drivers, their agent and their monitoring data.
    pub async fn compare_registered(
        &mut self,
        client: &Client,
        settings: &Settings,
        paths: &Paths,
        tools: &Tools,
    ) -> Result<(), BoxError> {
        self.remotes = Remotes::read(paths, tools).await?;
        self.members = pool::members(client).await?;
        self.without_data = hosts_without_data(settings, paths).await?;
        self.settings = Some(settings.clone());
        self.other_managers = take_over::managers(settings, paths).await?;
        Ok(())
    }

    pub(crate) async fn for_loop(
        settings: &Settings,
        paths: &Paths,
        tools: &Tools,
    ) -> Result<Self, BoxError> {
        let release = files::read_text(&paths.release())?.unwrap_or_default();
        Ok(Self {
            remotes: Remotes::read(paths, tools).await?,
            ..Self::of_files(release.trim().to_owned(), settings, paths)?
        })
    }

    pub(crate) fn expects_agent(&self, member: &Member) -> bool {
        self.remotes.has_agent
            && member.is_managed()
            && AGENT_DRIVERS.contains(&member.monitoring_driver.as_str())
    }

    pub(super) async fn guests_of(&self, member: Option<&Member>, paths: &Paths) -> Result<Guests, BoxError> {
        match member.zip(self.settings.as_ref()) {
            Some((member, settings)) => Guests::read(member, self, settings, paths).await,
            None => Ok(Guests::default()),
        }
    }

    fn of_files(release: String, settings: &Settings, paths: &Paths) -> Result<Self, BoxError> {
        let oned = configuration(&paths.oned_conf())?;
        let advertised = settings.advertised();
        let onegate = match keys::ONEGATE_ENDPOINT.read(&oned) {
            // Only guests have this address. The proxy itself connects to the front-end.
            Some(url) if url.contains(ONEGATE_PROXY_ADDRESS) => advertised.onegate_url(),
            url => url.map(Into::into),
        };
        let is_web = |url: &Uri| matches!(url.scheme_str(), Some("http" | "https"));
        Ok(Self {
            release,
            uid: rustix::process::geteuid().as_raw(),
            directories: Directories::read(paths)?,
            datastores: oned
                .get(LOCATION_KEY)
                .map_or_else(|| DEFAULT_LOCATION.to_owned(), Into::into),
            hostname: settings.hostname().to_owned(),
            run: files::read_text(&paths.run_id())?
                .unwrap_or_default()
                .trim()
                .to_owned(),
            ssh: advertised
                .ssh_address
                .clone()
                .map(|address| (address, advertised.ssh_port)),
            monitor_address: settings.monitor_address().to_owned(),
            monitor_port: crate::monitord::address(paths)?.port(),
            logs_messages: false,
            periods: Periods::of(&configuration(&paths.monitord_conf())?),
            onegate: onegate.and_then(|url| url.parse().ok()).filter(is_web),
            remotes: Remotes::default(),
            members: Members::new(),
            without_data: BTreeSet::new(),
            settings: None,
            other_managers: BTreeMap::new(),
        })
    }
}

impl Remotes {
    async fn read(paths: &Paths, tools: &Tools) -> Result<Self, BoxError> {
        let agent =
            files::read_text(&paths.remotes().join("im/kvm.d/monitord-client.rb"))?.unwrap_or_default();
        Ok(Self {
            manifest: manifest::read(paths, tools).await?,
            has_agent: agent.contains("MONITOR_ADDRESS"),
            library: agent.contains(NODE_LIBRARY).then_some(NODE_LIBRARY),
        })
    }
}

/// The hosts that count as monitored, although this oned has received nothing from them.
pub(crate) async fn hosts_without_data(
    settings: &Settings,
    paths: &Paths,
) -> Result<BTreeSet<i32>, BoxError> {
    let kept = crate::number(
        &configuration(&paths.monitord_conf())?,
        "HOST_MONITORING_EXPIRATION_TIME",
        i64::MAX,
    );
    let started = paths
        .running_oned_conf()
        .metadata()
        .map_or(0, |file| file.mtime());
    let mut times = activity::last_monitored(settings, paths).await?;
    times.retain(|_, time| *time < started && kept >= MIN_KEPT_SECONDS);
    Ok(times.into_keys().collect())
}

async fn logs_messages(port: u16, paths: &Paths) -> bool {
    let message = monitor_log::unique_message();
    let send = async {
        let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        socket
            .send_to(format!("{message}\n").as_bytes(), (Ipv4Addr::LOCALHOST, port))
            .await
    };
    send.await.is_ok() && monitor_log::has_received(&message, paths).await
}
