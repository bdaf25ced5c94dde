//! The cycle of one host: observe, decide, act, report and wait.

use std::time::Duration;

use onepod_os::error::BoxError;
use onepod_os::wakeups::BEAT;
use onepod_status::ServiceState;
use onepod_status::hosts::FencingState;
use tokio::time::{Instant, sleep};

use super::decide::{Action, Memory, Observation, Repair, Situation, decide};
use super::heartbeat::Heartbeat;
use super::observe::Look;
use super::pod::Pod;
use super::report::HostReport;
use super::requests::look_again;
use super::{Cloud, Shared};
use crate::HostState;
use crate::check::lag::Symptoms;
use crate::check::{Check, FrontEnd};
use crate::fencing::policy::Silence;
use crate::fencing::witnesses::{Contact, Doubt};
use crate::fencing::{Attempt, Resumed, Unfinished};
use crate::pool::Member;
use crate::repair::{self, Repaired};

/// Switching this timer off also stops the repairs.
const TIMER: &str = "sync-hosts";

struct Worker<'a> {
    shared: &'a Shared,
    pod: &'a dyn Pod,
    memory: Memory,
    report: HostReport,
    heartbeat_lost: Option<Instant>,
    has_heartbeat: bool,
    resumed: Resumed,
    symptoms: Symptoms,
}

/// What must not change unnoticed during a pause.
#[derive(PartialEq, Eq)]
struct Key {
    name: String,
    state: HostState,
    silence: Option<Silence>,
    request: Option<u64>,
    /// Only for a host whose agent is starting, because a restart of oned interrupts that.
    oned_restarts: Option<u32>,
}

impl Key {
    fn of(id: i32, cloud: &Cloud) -> Option<Self> {
        let member = cloud.members.get(&id).filter(|member| member.is_managed())?;
        Some(Self {
            name: member.host.name.clone(),
            state: member.host.state,
            silence: cloud.silence_of(member),
            request: cloud.requested.get(&id).copied(),
            oned_restarts: (member.host.state == HostState::Init).then_some(cloud.oned_restarts),
        })
    }
}

/// Returns the id when the host is deleted or set offline.
pub(super) async fn run(id: i32, shared: &Shared, pod: &dyn Pod) -> i32 {
    let mut worker = Worker {
        shared,
        pod,
        memory: Memory::default(),
        report: HostReport::default(),
        heartbeat_lost: None,
        has_heartbeat: false,
        resumed: Resumed::new(),
        symptoms: Symptoms::default(),
    };
    let mut listings = shared.cloud.subscribe();
    let mut heartbeat = Heartbeat::default();
    loop {
        let cloud = listings.borrow().clone();
        let (Some(key), Some(member), Some(front_end)) =
            (Key::of(id, &cloud), cloud.members.get(&id), &cloud.front_end)
        else {
            shared.reports.send_modify(|reports| drop(reports.remove(&id)));
            return id;
        };
        if !shared.leads(pod) {
            (worker.memory.silent_since, worker.heartbeat_lost) = (None, None);
            heartbeat.stop();
            sleep(BEAT).await;
            continue;
        }
        worker.has_heartbeat = heartbeat.is_connected();
        let pause = tokio::select! {
            pause = Box::pin(worker.step(member, &key, &cloud, front_end)) => pause,
            Some(since) = heartbeat.lost() => {
                worker.heartbeat_lost = Some(since);
                continue;
            }
        };
        drop(cloud);
        shared
            .reports
            .send_modify(|reports| drop(reports.insert(id, worker.report.clone())));
        if key.silence.is_none_or(|silence| silence.needs_error) {
            heartbeat.stop();
        } else if worker.report.contact == Contact::LoggedIn {
            heartbeat.start(&key.name, &shared.tools);
        }
        tokio::select! {
            // The hosts of a large cloud must not all come due at once.
            () = sleep(pause.mul_f64(rand::random_range(1.0..1.2))) => {}
            _ = listings.wait_for(|cloud| Key::of(id, cloud).as_ref() != Some(&key)) => {}
            since = heartbeat.lost() => worker.heartbeat_lost = since,
        }
    }
}

impl Worker<'_> {
    /// Returns the pause before the next look.
    async fn step(&mut self, member: &Member, key: &Key, cloud: &Cloud, front_end: &FrontEnd) -> Duration {
        let look = Look {
            shared: self.shared,
            pod: self.pod,
            cloud,
            front_end,
            member,
            suspected: self
                .heartbeat_lost
                .take()
                .or(self.memory.silent_since.map(|_| Instant::now())),
            has_heartbeat: self.has_heartbeat,
            last_contact: self.report.contact,
        };
        let (observation, report) = look.take(&mut self.symptoms).await;
        let before = std::mem::replace(&mut self.report, report);
        self.report.log_verdicts(&before, &key.name);
        let status = self.shared.board.status();
        let is_switched_off = status
            .timers
            .iter()
            .any(|timer| timer.name == TIMER && timer.state == ServiceState::Off);
        let situation = Situation {
            state: key.state,
            was_ever_monitored: member.was_ever_monitored(),
            observation,
            may_repair: status.quiesced.is_none() && !is_switched_off && self.shared.leads(self.pod),
            silence: key.silence,
            data_lifetime: front_end.periods.data_lifetime().unwrap_or_default(),
            hosts: cloud.members.len().try_into().unwrap_or(u32::MAX),
            oned_restarts: cloud.oned_restarts,
        };
        drop(status);
        let (action, pause, memory) = decide(&situation, self.memory, Instant::now());
        self.memory = memory;
        let is_attempt = matches!(action, Action::Fence { .. });
        match action {
            Action::Repair(repairs) => self.repair(&repairs, member, front_end).await,
            Action::Wait => {
                self.report.fencing = key
                    .silence
                    .map(|silence| (FencingState::Waiting, silence.to_string()));
            }
            Action::Fence { not_before } => self.fence(member, not_before, before.contact).await,
        }
        if !is_attempt && self.report.contact == Contact::PoweredOff && key.silence.is_some() {
            self.report_fenced(member, cloud).await;
        }
        // Drivers that still differ after a copy may have been edited on the volume since the last listing.
        if matches!(observation, Observation::LoggedIn(drift) if drift.has_other_drivers) && before.has_copied
        {
            look_again(&[], &self.shared.paths);
        }
        self.report.log_fencing(&before, &key.name);
        pause
    }

    async fn repair(&mut self, repairs: &[Repair], member: &Member, front_end: &FrontEnd) {
        let name = &member.host.name;
        for repair in repairs {
            let (check, result) = match repair {
                Repair::CopyDrivers => (Check::Remotes, "has the front-end's drivers now"),
                Repair::RestartAgent if !member.was_ever_monitored() => {
                    (Check::State, "has joined, so OpenNebula tries it again now")
                }
                Repair::RestartAgent => (Check::State, "gets a new monitoring agent"),
                Repair::ForgetStates => (Check::State, "was asked for the states of all its guests"),
                Repair::RequestData => (Check::State, "was asked for monitoring data"),
                Repair::SetRoute => (
                    Check::SshToFrontEnd,
                    "has the front-end's address and host key now",
                ),
            };
            match self.apply(*repair, member, front_end).await {
                Ok(Repaired::Obsolete) => {
                    tracing::info!(
                        "hosts: {name} has changed its state, so its monitoring agent is not restarted"
                    );
                    self.report.changes_state = true;
                }
                Ok(Repaired::Done) => {
                    tracing::info!("hosts: {name} {result}");
                    self.report.changes_state |= matches!(repair, Repair::RestartAgent | Repair::RequestData);
                    self.report.has_copied |= *repair == Repair::CopyDrivers;
                }
                Err(error) => {
                    let failed = self
                        .report
                        .verdicts
                        .iter_mut()
                        .find(|(failed, _)| *failed == check);
                    if let Some((_, verdict)) = failed {
                        verdict.detail = format!("{}; its repair fails: {error}", verdict.detail);
                    } else {
                        tracing::warn!("hosts: cannot repair {} of {name}: {error}", check.name());
                    }
                }
            }
        }
    }

    async fn apply(
        &self,
        repair: Repair,
        member: &Member,
        front_end: &FrontEnd,
    ) -> Result<Repaired, BoxError> {
        let Shared { paths, tools, .. } = self.shared;
        let (host, directory) = (&member.host, front_end.directories.drivers());
        match repair {
            Repair::CopyDrivers => {
                repair::copy_drivers(&host.name.parse()?, directory, paths, tools).await?;
                repair::stop_old_agents(host, directory, tools).await?;
            }
            Repair::RestartAgent => {
                repair::stop_old_agents(host, directory, tools).await?;
                let _restart = self.shared.restart.acquire().await;
                return repair::restart_agent(host, &self.shared.log_in().await?, paths).await;
            }
            Repair::ForgetStates => repair::forget_states(host, directory, tools).await?,
            Repair::RequestData => repair::request_data(member, front_end, tools).await?,
            Repair::SetRoute => repair::set_route(host, front_end, paths, tools).await?,
        }
        Ok(Repaired::Done)
    }

    fn unfinished(&self) -> Unfinished {
        Unfinished::of(self.shared.board.status().interrupted, &self.resumed)
    }

    /// A host without power is fenced, whatever would keep an attempt from beginning.
    async fn report_fenced(&mut self, member: &Member, cloud: &Cloud) {
        let (_, obstacle) = self.report.fencing.take().unzip();
        let obstacle = obstacle.unwrap_or_else(|| "its silence is not confirmed".to_owned());
        let (fencer, unfinished) = (self.shared.fencer(), self.unfinished());
        let guests = async {
            let client = self.shared.log_in().await?;
            fencer
                .describe_fenced(member, &cloud.members, &unfinished, &obstacle, &client)
                .await
        };
        let reason = guests
            .await
            .unwrap_or_else(|error| format!("its guests cannot be read: {error}"));
        self.report.fencing = Some((FencingState::Fenced, reason));
    }

    async fn fence(&mut self, member: &Member, not_before: Instant, before: Contact) {
        let (shared, pod) = (self.shared, self.pod);
        // A BMC that shares the host's network port can take half a minute to confirm.
        let powering_off = HostReport {
            fencing: Some((
                FencingState::PoweringOff,
                "its BMC has the command, and has not confirmed it yet".to_owned(),
            )),
            ..self.report.clone()
        };
        let attempt = Attempt {
            host: member.host.id,
            not_before,
            was_off: before == Contact::PoweredOff,
            silent_since: self.memory.silent_since.unwrap_or(not_before),
            unfinished: self.unfinished(),
            is_in_charge: &|| shared.leads(pod),
            announce_power_off: &|| {
                shared
                    .reports
                    .send_modify(|reports| drop(reports.insert(member.host.id, powering_off.clone())));
            },
        };
        let fencer = shared.fencer();
        let outcome = async {
            fencer
                .fence(&attempt, &mut self.resumed, &shared.log_in().await?)
                .await
        }
        .await;
        self.report.fencing = Some(match outcome {
            Ok(summary) => {
                self.report.contact = Contact::PoweredOff;
                self.report.changes_state = !attempt.was_off;
                (FencingState::Fenced, summary)
            }
            Err(error) => {
                if error.is::<Doubt>() {
                    self.memory.silent_since = None;
                    self.report.contact = Contact::Silent;
                }
                (FencingState::NotFenced, error.to_string())
            }
        });
    }
}
