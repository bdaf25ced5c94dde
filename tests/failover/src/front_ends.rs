//! Two front-ends of the chart with `replicas: 2`: each in a network of its own, with the sidecar that labels the active one, on one
//! database.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use support::clock;
use support::container::{Container, Stdout};
use support::image::Image;
use support::pod::Pod;
use support::process::{self, Running};
use support::testbed::TestBed;
use support::wait::{pause, until};

use crate::clients::between;
use crate::dns::Dns;
use crate::faults::{Fault, OUTAGE};
use crate::galera::Galera;
use crate::kubernetes::Kubernetes;
use crate::stalls::{self, Surroundings};
use crate::system::System;

/// For a start, an end, or a change of the active front-end.
const TIMEOUT: Duration = Duration::from_mins(1);

const FROZEN_TIME: Duration = Duration::from_mins(1);

/// As while an operator changes the primary server. It is shorter than the deadline of the lease.
const READ_ONLY_TIME: Duration = Duration::from_secs(1);

const HEALTH: u16 = 8080;

/// The front-ends, which run, and what they need.
pub(crate) struct FrontEnds {
    bed: TestBed,
    /// The other server of the database, if that is a cluster.
    galera: Option<Galera>,
    kubernetes: Kubernetes,
    surroundings: Surroundings,
    /// The image of the first one, if that is of an earlier release.
    earlier: Option<Image>,
    /// The one with this index is a [`FrontEnd`] in all functions.
    all: [FrontEnd; 2],
}

/// One pod of the `StatefulSet`.
pub(crate) struct FrontEnd {
    pub(crate) pod: Pod,
    pub(crate) network: &'static str,
    pub(crate) address: Ipv4Addr,
    container: Option<Container>,
    sidecar: Option<Running>,
    /// How many pods of this name there were.
    generation: u32,
}

impl FrontEnds {
    /// Starts the database and both front-ends in the namespaces of this process.
    /// The clock of the second one is so many seconds ahead.
    pub(crate) fn start(
        mut bed: TestBed,
        galera: Option<Galera>,
        seconds: u32,
        earlier: Option<Image>,
        has_fuse: bool,
    ) -> Result<Self> {
        bed.pod.set("ONEPOD_STANDBY", "yes");
        // As the chart does: a stop then waits for operations, and not for an idle oned.
        bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
        let kubernetes = Kubernetes::start()?;
        let mut all = [
            FrontEnd::new(&bed, "first", 1)?,
            FrontEnd::new(&bed, "second", 2)?,
        ];
        if seconds > 0 {
            let ahead = format!("+{seconds}s");
            clock::replace(&bed.image, &mut all[1].pod, ("FAKETIME", &ahead))?;
        }
        all[1].pod.share_volume(&all[0].pod)?;
        for front_end in &all {
            Dns::serve(&front_end.pod, front_end.gateway())?;
        }
        let mut front_ends = Self {
            bed,
            galera,
            kubernetes,
            surroundings: Surroundings::new(has_fuse.then(|| all[0].pod.volume()).as_deref())?,
            earlier,
            all,
        };
        for index in 0..2 {
            front_ends.create_pod(index)?;
        }
        front_ends.wait_complete()?;
        Audit(&front_ends.bed).install()?;
        Ok(front_ends)
    }

    /// The index of the one that the Service selects.
    fn active(&self) -> Result<usize> {
        let service = self.kubernetes.service().context("no front-end is active")?;
        let is_active = |front_end: &FrontEnd| IpAddr::V4(front_end.address) == service.ip();
        self.all.iter().position(is_active).context("no such front-end")
    }

    /// Starts the pod as the `StatefulSet` creates it after the last one has gone: only its volume is the same.
    fn create_pod(&mut self, index: usize) -> Result<()> {
        let front_end = &mut self.all[index];
        front_end.generation += 1;
        let uid = format!("00000000-0000-0000-{index:04}-{:012}", front_end.generation);
        front_end.pod.set("ONEPOD_POD_UID", &uid);
        front_end.pod.replace_empty_dirs()?;
        self.kubernetes
            .put(&front_end.pod.hostname, front_end.address.into());
        self.start_sidecar(index)?;
        self.start_container(index)
    }

    /// Starts the container again, as the kubelet does after it has ended.
    fn start_container(&mut self, index: usize) -> Result<()> {
        let earlier = self.earlier.as_ref().filter(|_| index == 0);
        self.all[index].start(earlier.unwrap_or(&self.bed.image))
    }

    fn start_sidecar(&mut self, index: usize) -> Result<()> {
        let names = self
            .all
            .each_ref()
            .map(|front_end| front_end.pod.hostname.clone());
        let front_end = &mut self.all[index];
        let folder = front_end.pod.path("route");
        fs::create_dir_all(&folder)?;
        let config = Kubernetes::configure(&folder, front_end.gateway().into())?;
        let mut command = Command::new("ip");
        command
            .args(["netns", "exec", front_end.network])
            .arg(self.bed.image.root().join("usr/local/bin/onepod"))
            .args([
                "route",
                "--pod",
                &front_end.pod.hostname,
                "--all",
                &names.join(","),
            ])
            .args(["--listen", &front_end.health().to_string()])
            .env("KUBECONFIG", config)
            .env_remove("KUBERNETES_SERVICE_HOST");
        front_end.sidecar = Some(Running::start_logged(&mut command, &folder.join("log"))?);
        Ok(())
    }

    /// Connects a front-end to the others, or cuts it off without a word to anybody.
    fn set_connected(&self, index: usize, is_connected: bool) -> Result<()> {
        let state = if is_connected { "up" } else { "down" };
        let link = ["link", "set", self.all[index].network, state];
        process::run(Command::new("ip").args(link)).map(drop)
    }

    /// Waits until one front-end is active, and the other one could take over. A container that has ended is started again.
    fn wait_complete(&mut self) -> Result<()> {
        until("an active front-end and a standby", TIMEOUT * 2, || {
            let active = self.active()?;
            for index in 0..self.all.len() {
                if self.all[index].has_ended()? {
                    self.start_container(index)?;
                }
                let front_end = &mut self.all[index];
                let container = front_end.container()?;
                let answer = container.get("/readyz?standbyok")?.success()?;
                let expected = if index == active { "ready" } else { "standby" };
                ensure!(answer.trim() == expected, "{}: {answer}", front_end.pod.hostname);
            }
            Ok(())
        })
    }
}

impl System for FrontEnds {
    type Service = Kubernetes;

    fn service(&self) -> Kubernetes {
        self.kubernetes.clone()
    }

    fn happen(&mut self, fault: Fault, answers: &dyn Fn() -> Result<()>) -> Result<()> {
        let active = self.active()?;
        let started = Instant::now();
        let rest = |of: Duration| pause(of.saturating_sub(started.elapsed()));
        match fault {
            Fault::Killed => {
                self.all[active].end(Signal::KILL)?;
                self.start_container(active)?;
            }
            Fault::Deleted => {
                self.all[active].end(Signal::TERM)?;
                self.create_pod(active)?;
            }
            Fault::NodeLost => {
                self.set_connected(active, false)?;
                self.all[active].end(Signal::KILL)?;
                answers()?;
                self.set_connected(active, true)?;
                self.create_pod(active)?;
            }
            Fault::NetworkLost => {
                self.set_connected(active, false)?;
                answers()?;
                rest(OUTAGE);
                self.set_connected(active, true)?;
            }
            Fault::Frozen => {
                self.all[active].container()?.freeze(true)?;
                answers()?;
                rest(FROZEN_TIME);
                self.all[active].container()?.freeze(false)?;
            }
            Fault::SessionsKilled => {
                self.bed.database.query("KILL USER oneadmin").map(drop)?;
            }
            Fault::ApiServerAway => {
                self.kubernetes.set_available(false);
                rest(OUTAGE);
                self.kubernetes.set_available(true);
            }
            Fault::DatabaseKilled => self.bed.database.restart()?,
            Fault::DatabaseReadOnly => {
                self.bed.database.query("SET GLOBAL read_only = ON")?;
                rest(READ_ONLY_TIME);
                self.bed.database.query("SET GLOBAL read_only = OFF")?;
            }
            Fault::DatabaseFailsOver => {
                let galera = self.galera.as_mut().context("it needs --galera")?;
                galera.fail_over(&mut self.bed.database)?;
                answers()?;
                galera.repair(&self.bed.database)?;
            }
            stall => stalls::happen(stall, &mut self.bed.database, &self.surroundings)?,
        }
        answers()?;
        self.wait_complete()
    }

    fn start_time(&mut self) -> Result<Option<Duration>> {
        let active = self.active()?;
        let metrics = self.all[active].container()?.get("/metrics")?.success()?;
        let seconds = between(&metrics, "onepod_service_start_seconds{service=\"oned\"} ", "\n")
            .context("no start of oned in the metrics")?;
        Ok(Some(Duration::from_secs_f64(seconds.parse()?)))
    }

    fn writers(&self) -> Result<Vec<String>> {
        Audit(&self.bed).writers()
    }

    fn copy_logs(&self, to: &Path) -> Result<()> {
        let _ = fs::remove_dir_all(to);
        fs::create_dir_all(to)?;
        fs::write(to.join("mariadb.log"), self.bed.database.log())?;
        for front_end in &self.all {
            front_end.copy_logs(to)?;
        }
        Ok(())
    }
}

impl FrontEnd {
    pub(crate) fn new(bed: &TestBed, name: &'static str, number: u8) -> Result<Self> {
        let mut front_end = Self {
            pod: bed.pod.sibling(name)?,
            network: name,
            address: Ipv4Addr::new(10, 9, number, 6),
            container: None,
            sidecar: None,
            generation: 0,
        };
        let own = front_end.address.to_string();
        let gateway = front_end.gateway().to_string();
        let listen = front_end.health().to_string();
        front_end.pod.join_network(name, &own, &gateway)?;
        front_end.pod.write_hosts(&own, &gateway)?;
        front_end.pod.set("ONEPOD_LISTEN", &listen);
        Ok(front_end)
    }

    /// The address of the database, of Kubernetes and of the clients in this front-end's network.
    pub(crate) fn gateway(&self) -> Ipv4Addr {
        let [a, b, c, _] = self.address.octets();
        Ipv4Addr::new(a, b, c, 1)
    }

    fn health(&self) -> SocketAddr {
        SocketAddr::new(self.address.into(), HEALTH)
    }

    pub(crate) fn start(&mut self, image: &Image) -> Result<()> {
        ensure!(self.container.is_none(), "it has a container");
        self.container = Some(Container::start(image, &mut self.pod, Stdout::File)?);
        Ok(())
    }

    pub(crate) fn container(&mut self) -> Result<&mut Container> {
        self.container.as_mut().context("the front-end has no container")
    }

    /// Copies the output of each container that it has had.
    pub(crate) fn copy_logs(&self, to: &Path) -> Result<()> {
        for number in 1..=self.pod.containers {
            let log = self.pod.path(&format!("container-{number}/output"));
            fs::copy(log, to.join(format!("{}-{number:03}.log", self.pod.hostname)))?;
        }
        Ok(())
    }

    /// Ends the container with a signal, and forgets it.
    pub(crate) fn end(&mut self, signal: Signal) -> Result<()> {
        let mut container = self.container.take().context("the front-end has no container")?;
        container.signal(signal)?;
        container.wait().map(drop)
    }

    /// Returns whether the container has ended, and forgets it then.
    fn has_ended(&mut self) -> Result<bool> {
        if let Some(container) = &mut self.container
            && container.exit_code()?.is_none()
        {
            return Ok(false);
        }
        self.container = None;
        Ok(true)
    }
}

/// Records in the database who changes users, by a trigger: the address of the session, and the generation of the lease at its first
/// write. That also tells two containers of one pod apart.
pub(crate) struct Audit<'a>(pub(crate) &'a TestBed);

impl Audit<'_> {
    pub(crate) fn install(&self) -> Result<()> {
        let trigger = |event: &str| {
            format!(
                "CREATE TRIGGER opennebula.audit_{event} AFTER {event} ON opennebula.user_pool FOR EACH ROW INSERT INTO audit.writes \
                 (writer) VALUES (@writer := COALESCE(@writer, CONCAT(USER(), ' ', (SELECT generation FROM opennebula.onepod_lease))));"
            )
        };
        let table = "CREATE DATABASE audit; CREATE TABLE audit.writes (id BIGINT AUTO_INCREMENT PRIMARY KEY, writer VARCHAR(128));";
        let statements = format!("{table} {}{}", trigger("INSERT"), trigger("UPDATE"));
        self.0.query(&statements).map(drop)
    }

    /// Those who wrote since the last call, in order, each as often as it began.
    pub(crate) fn writers(&self) -> Result<Vec<String>> {
        let rows = self.0.database.query(
            "SELECT writer FROM (SELECT id, writer, LAG(writer) OVER (ORDER BY id) AS former FROM audit.writes) AS w WHERE \
             former IS NULL OR former <> writer ORDER BY id; TRUNCATE audit.writes",
        )?;
        Ok(rows.lines().map(str::to_owned).collect())
    }
}
