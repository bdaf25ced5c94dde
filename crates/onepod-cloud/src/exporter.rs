//! `/metrics/opennebula`: hosts, virtual machines, datastores, networks and services, with the names and labels of OpenNebula's own
//! exporter (7.4), so that its dashboards and alerts work.
//!
//! A task reads the pools at an interval, object by object, and writes the text that all scrapes get until the next one. No request
//! causes a call to oned. A pool that cannot be read keeps its values for one interval, and then has none.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::body::Bytes;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use one_xmlrpc::{Client, Endpoint};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::ObjectMetrics;
use onepod_settings::auth;
use onepod_status::{ServiceState, ServiceView, StatusBoard};
use tokio::time::sleep_until;

pub(crate) mod backups;
pub(crate) mod pools;
mod raft;
mod text;
pub(crate) mod vms;

use backups::{Backups, Jobs};
use pools::{Datastores, Hosts, Networks, PoolMetrics};
use text::{Gauge, float};
use vms::VirtualMachines;

pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

/// For an answer of oned, from the call to the last byte.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The last text, in pieces. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct CloudMetrics(Arc<Mutex<Vec<Bytes>>>);

impl CloudMetrics {
    /// Empty before the first reading, and without an exporter.
    pub fn text(&self) -> Vec<Bytes> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn set(&self, text: Vec<Bytes>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = text;
    }
}

/// Reads the pools at an interval until it is dropped.
pub struct Exporter {
    pub oned: Endpoint,
    pub paths: Paths,
    pub board: StatusBoard,
    /// The label of services.
    pub hostname: String,
    pub settings: ObjectMetrics,
    pub metrics: CloudMetrics,
}

impl Exporter {
    pub async fn run(self) {
        let pools = ["hosts", "datastores", "networks", "vms", "backups", "zones"];
        let mut readings = pools.map(|pool| Reading::new(pool, self.settings.interval));
        loop {
            // While oned starts or fails, its own state says so.
            let is_ready = state(&self.board.services(), "oned") == Some(ServiceState::Ready);
            let client = if is_ready {
                let client = auth::log_in(&self.oned, None, &self.paths).await;
                let warn = |error| tracing::warn!("metrics: cannot log in to oned: {error}");
                client.map_err(warn).ok()
            } else {
                None
            };
            if let Some(client) = client {
                self.read(&client.with_timeout(TIMEOUT), &mut readings).await;
            } else {
                readings.iter_mut().for_each(Reading::fail);
            }
            self.metrics.set(self.text(&readings));
            sleep_until(wakeups::next(if is_ready {
                self.settings.interval
            } else {
                BEAT
            }))
            .await;
        }
    }

    /// Reads one pool after the other: at any time, oned has one call to answer.
    async fn read(&self, client: &Client, readings: &mut [Reading; 6]) {
        let [hosts, datastores, networks, vms, backups, zones] = readings;
        hosts.update(read(client, Hosts::default()).await.map(Hosts::end));
        networks.update(read(client, Networks::default()).await.map(Networks::end));
        let found = read(client, Datastores::default()).await;
        // Without a place for backups, there are none to look for.
        let has_backups = found.as_ref().ok().map(Datastores::has_backups);
        datastores.update(found.map(Datastores::end));
        let expected = (has_backups == Some(true)).then(|| Backups::new(TimeZone::system()));
        let found = read(client, VirtualMachines::new(&self.settings.vm_labels, expected)).await;
        let (metrics, expected) = match found.map(VirtualMachines::end) {
            Ok((metrics, expected)) => (Ok(metrics), expected),
            Err(error) => (Err(error), None),
        };
        vms.update(metrics);
        backups.update(match (has_backups, expected) {
            (Some(false), _) => Ok(Vec::new()),
            (_, Some(expected)) => read_backups(client, expected).await,
            _ => Err("datastores and virtual machines are needed first".into()),
        });
        let found = raft::metrics(client, &self.hostname).await;
        zones.update(found.map_err(Into::into));
    }

    fn text(&self, readings: &[Reading]) -> Vec<Bytes> {
        let mut own = services(&self.board, &self.hostname);
        let mut success = Gauge::new(
            "onepod_pool_success",
            "1 if the last reading of the pool succeeded",
        );
        let mut read_at = Gauge::new(
            "onepod_pool_read_timestamp_seconds",
            "When the pool was read, in seconds since 1970",
        );
        for reading in readings {
            let labels = format!("pool=\"{}\"", reading.pool);
            if let Some(time) = reading.read_at {
                read_at.add(&*labels, float(time.as_second()));
            }
            success.add(labels, f64::from(reading.is_current));
        }
        own.extend([success, read_at]);
        let pools = readings.iter().flat_map(|reading| reading.text.iter().cloned());
        texts(own).chain(pools).collect()
    }
}

/// The last values of a pool.
struct Reading {
    pool: &'static str,
    /// In pieces.
    text: Vec<Bytes>,
    read_at: Option<Timestamp>,
    is_current: bool,
    /// Whether the log says why it is not.
    is_reported: bool,
    /// How old values may be: older than one interval, and younger than two.
    lifetime: Duration,
}

impl Reading {
    fn new(pool: &'static str, interval: Duration) -> Self {
        Self {
            pool,
            text: Vec::new(),
            read_at: None,
            is_current: false,
            is_reported: false,
            lifetime: interval * 3 / 2,
        }
    }

    fn update(&mut self, result: Result<Vec<Gauge>, BoxError>) {
        match result {
            Ok(metrics) => {
                self.text = texts(metrics).collect();
                self.read_at = Some(Timestamp::now());
                self.is_current = true;
                self.is_reported = false;
            }
            Err(error) => {
                if !self.is_reported {
                    tracing::warn!("metrics: cannot read the {}: {error}", self.pool);
                    self.is_reported = true;
                }
                self.fail();
            }
        }
    }

    /// Keeps the values for one interval: a failed call does not cause gaps in graphs.
    fn fail(&mut self) {
        self.is_current = false;
        let age = self.read_at.map(|time| Timestamp::now().duration_since(time));
        if age.is_none_or(|age| age.unsigned_abs() > self.lifetime) {
            self.text = Vec::new();
        }
    }
}

/// The text of each metric, whose values are dropped after it.
fn texts(metrics: Vec<Gauge>) -> impl Iterator<Item = Bytes> {
    let texts = metrics.into_iter().map(|gauge| gauge.text());
    texts.filter(|text| !text.is_empty()).map(Bytes::from)
}

pub(crate) async fn read<M: PoolMetrics>(client: &Client, mut metrics: M) -> Result<M, BoxError> {
    client.objects(&M::POOL, |object| metrics.add(object)).await?;
    Ok(metrics)
}

async fn read_backups(client: &Client, expected: Backups) -> Result<Vec<Gauge>, BoxError> {
    let Jobs(backups) = read(client, Jobs(read(client, expected).await?)).await?;
    Ok(backups.end())
}

/// Whether each service works. oned schedules since OpenNebula 7.0.
fn services(board: &StatusBoard, hostname: &str) -> Vec<Gauge> {
    const STATES: [(&str, &str, &str); 6] = [
        (
            "oned",
            "opennebula_oned_state",
            "OpenNebula oned service state 0:down 1:up",
        ),
        (
            "oned",
            "opennebula_scheduler_state",
            "OpenNebula scheduler service state 0:down 1:up",
        ),
        (
            "oneflow",
            "opennebula_flow_state",
            "OpenNebula Flow service state 0:down 1:up",
        ),
        (
            "onehem",
            "opennebula_hem_state",
            "OpenNebula hook manager service state 0:down 1:up",
        ),
        (
            "onegate",
            "opennebula_gate_state",
            "OpenNebula Gate service state 0:down 1:up",
        ),
        (
            "fireedge",
            "opennebula_fireedge_state",
            "OpenNebula FireEdge service state 0:down 1:up",
        ),
    ];
    let services = board.services();
    let mut gauges = Vec::new();
    for (service, name, help) in STATES {
        // A disabled service is not down.
        if let Some(state) = state(&services, service)
            .filter(|state| !matches!(state, ServiceState::Off | ServiceState::Absent))
        {
            let labels = format!("one_server_fqdn=\"{hostname}\"");
            let is_ready = f64::from(state == ServiceState::Ready);
            gauges.push(Gauge::single(name, help, &labels, is_ready));
        }
    }
    gauges
}

fn state(services: &[ServiceView], service: &str) -> Option<ServiceState> {
    let found = services.iter().find(|found| found.name == service);
    found.map(|found| found.state)
}

#[cfg(test)]
mod tests;
