//! Looks at one host, carries out what `decide` says, and reports.

use std::pin::pin;
use std::time::Duration;

use onepod_os::error::BoxError;
use onepod_os::wakeups::BEAT;
use onepod_status::ServiceState;
use onepod_status::hosts::FencingState;
use tokio::time::{Instant, sleep, timeout};

use super::decide::{Action, Drift, Memory, Observation, Repair, Situation, decide};
use super::heartbeat::Heartbeat;
use super::report::Report;
use super::{Cloud, Shared};
use crate::check::probe::{self, Facts};
use crate::check::{Check, FrontEnd, Outcome, verdict};
use crate::fencing::bmc::{Bmc, Power};
use crate::fencing::policy::Silence;
use crate::fencing::witnesses::{self, Contact, Doubt, Witnesses};
use crate::fencing::{Attempt, Fencer, Resumed};
use crate::pool::Member;
use crate::sync::{Pod, look_again};
use crate::{HostState, repair};

/// A login that takes longer waits for its host, and gives its turn to the next one.
const TURN: Duration = Duration::from_secs(1);

/// Switching this timer off also stops the repairs.
const TIMER: &str = "sync-hosts";

struct Worker<'a> {
    shared: &'a Shared,
    pod: &'a dyn Pod,
    memory: Memory,
    report: Report,
    heartbeat_lost: Option<Instant>,
    has_heartbeat: bool,
    resumed: Resumed,
}

/// What must not change unnoticed during a pause.
#[derive(PartialEq, Eq)]
struct Key {
    name: String,
    state: HostState,
    silence: Option<Silence>,
    request: Option<u64>,
}

impl Key {
    fn of(id: i32, cloud: &Cloud) -> Option<Self> {
        let member = cloud.members.get(&id).filter(|member| member.is_managed())?;
        Some(Self {
            name: member.host.name.clone(),
            state: member.host.state,
            silence: cloud
                .policy
                .silence
                .filter(|_| member.bmc.is_some() && member.host.state.is_enabled()),
            request: cloud.requested.get(&id).copied(),
        })
    }
}

/// Returns the id when the host is deleted or set offline.
pub(super) async fn run(id: i32, shared: &Shared, pod: &dyn Pod) -> i32 {
    let mut worker = Worker {
        shared,
        pod,
        memory: Memory::default(),
        report: Report::default(),
        heartbeat_lost: None,
        has_heartbeat: false,
        resumed: Resumed::new(),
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
            pause = Box::pin(worker.look(member, &key, &cloud, front_end)) => pause,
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

impl<'a> Worker<'a> {
    /// Returns the pause before the next look.
    async fn look(&mut self, member: &Member, key: &Key, cloud: &Cloud, front_end: &FrontEnd) -> Duration {
        let before = self.report.clone();
        let observation = self.observe(member, key, cloud, front_end).await;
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
            hosts: cloud.members.len().try_into().unwrap_or(u32::MAX),
        };
        drop(status);
        let (action, pause, memory) = decide(&situation, self.memory, Instant::now());
        self.memory = memory;
        match action {
            Action::Repair(repairs) => self.repair(&repairs, member, front_end).await,
            Action::Wait => {
                self.report.fencing = key
                    .silence
                    .map(|silence| (FencingState::Waiting, silence.to_string()));
            }
            Action::Fence { not_before } => self.fence(member, not_before, before.contact).await,
        }
        // Drivers that still differ after a copy may have been edited on the volume since the last listing.
        if matches!(observation, Observation::LoggedIn(drift) if drift.has_other_drivers) && before.has_copied
        {
            look_again(&[], &self.shared.paths);
        }
        self.report.log_fencing(&before, &key.name);
        pause
    }

    /// Begins a new report.
    async fn observe(
        &mut self,
        member: &Member,
        key: &Key,
        cloud: &Cloud,
        front_end: &FrontEnd,
    ) -> Observation {
        let Shared { paths, tools, .. } = self.shared;
        let is_suspect = self.heartbeat_lost.is_some() || self.memory.silent_since.is_some();
        let turn = if is_suspect {
            None
        } else {
            self.shared.logins.acquire().await.ok()
        };
        let since = self.heartbeat_lost.take().unwrap_or_else(Instant::now);
        let fencer = self.fencer();
        let witnesses = Witnesses::of(member, &cloud.members, &fencer.contacts, paths, tools);
        let login = async {
            let mut login = pin!(probe::state(member, front_end, paths, tools));
            if let Ok(facts) = timeout(TURN, &mut login).await {
                return facts;
            }
            drop(turn);
            login.await
        };
        let (facts, early) = tokio::join!(login, async {
            if is_suspect {
                Some(witnesses.sample().await)
            } else {
                None
            }
        });
        let mut verdicts = verdict::of_member(facts.as_ref().map_err(String::as_str), member, front_end);
        verdicts.retain(|(_, verdict)| verdict.result == Outcome::Failed);
        let was_off = self.report.contact == Contact::PoweredOff;
        self.report = Report {
            request: key.request,
            verdicts,
            ..Report::default()
        };
        let (contact, observation, obstacle) = match facts {
            Ok(facts) => (
                Contact::LoggedIn,
                Observation::LoggedIn(self.drift(&facts, member, cloud, front_end)),
                None,
            ),
            Err(output) if !witnesses::is_silence(&output) => (
                Contact::NoLogin,
                Observation::NoLogin,
                Some(Doubt::heard("the front-end", &output).to_string()),
            ),
            // A new rule of a firewall stops only new connections.
            Err(_) if self.has_heartbeat => (
                Contact::NoLogin,
                Observation::NoLogin,
                Some(Doubt::heard("the front-end", "an earlier connection is open").to_string()),
            ),
            Err(_) if key.silence.is_none() => (
                self.ask_bmc(member, cloud).await,
                Observation::Unconfirmed,
                Some(crate::fencing::bmc::NO_ADDRESS.to_owned()),
            ),
            Err(_) => match if let Some(answer) = early {
                answer
            } else {
                witnesses.sample().await
            } {
                Ok(()) => (
                    if was_off {
                        Contact::PoweredOff
                    } else {
                        Contact::Silent
                    },
                    Observation::Silent { since },
                    None,
                ),
                Err(doubt) => (
                    if matches!(doubt, Doubt::NoMajority { .. }) {
                        self.ask_bmc(member, cloud).await
                    } else {
                        Contact::Silent
                    },
                    Observation::Unconfirmed,
                    Some(doubt.to_string()),
                ),
            },
        };
        self.report.contact = contact;
        let is_expected =
            cloud.policy.silence.is_some() && key.state.is_enabled() && member.was_ever_monitored();
        self.report.fencing = obstacle
            .filter(|_| is_expected)
            .map(|reason| (FencingState::NotFenced, reason));
        observation
    }

    /// A silent host that is disabled, or was fenced before a restart, would otherwise count against the majority for good.
    async fn ask_bmc(&self, member: &Member, cloud: &Cloud) -> Contact {
        if cloud.policy.silence.is_some()
            && let Ok(mut bmc) = Bmc::of(member, &cloud.members, &self.shared.paths, &self.shared.tools)
            && matches!(bmc.power().await, Ok(Power::Off))
        {
            return Contact::PoweredOff;
        }
        Contact::Silent
    }

    fn drift(&self, facts: &Facts, member: &Member, cloud: &Cloud, front_end: &FrontEnd) -> Drift {
        let has_wrong_route = front_end.ssh.as_ref().is_some_and(|(address, port)| {
            // The address of a former node can still lead here, until that node goes.
            facts.failure("ssh-to-front-end").is_some()
                || facts
                    .get("route")
                    .is_ok_and(|route| route != format!("{address} {port}"))
        });
        let counts = |check| !member.skipped.contains(&check);
        Drift {
            is_package_too_old: facts.is_package_too_old(),
            is_libvirt_down: member.host.driver().is_some() && facts.failure("libvirt").is_some(),
            has_other_drivers: counts(Check::Remotes) && facts.failure("drivers").is_some(),
            has_extra_files: counts(Check::Remotes) && facts.get("drivers") == Ok("extra"),
            has_wrong_route: counts(Check::SshToFrontEnd) && has_wrong_route,
            is_agent_exempt: !counts(Check::State),
            has_wrong_agent: facts.failure("agent").is_some(),
            lacks_data: cloud.without_data.contains(&member.host.id),
            has_failed_check: !self.report.verdicts.is_empty(),
        }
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
                Repair::RequestData => (Check::State, "was asked for monitoring data"),
                Repair::SetRoute => (
                    Check::SshToFrontEnd,
                    "has the front-end's address and host key now",
                ),
            };
            match self.apply(*repair, member, front_end).await {
                Ok(()) => {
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

    async fn apply(&self, repair: Repair, member: &Member, front_end: &FrontEnd) -> Result<(), BoxError> {
        let Shared { paths, tools, .. } = self.shared;
        let (host, directory) = (&member.host, front_end.directories.drivers());
        match repair {
            Repair::CopyDrivers => {
                repair::copy_drivers(&host.name.parse()?, directory, paths, tools).await?;
                repair::stop_old_agents(host, directory, tools).await
            }
            Repair::RestartAgent => {
                repair::stop_old_agents(host, directory, tools).await?;
                let _restart = self.shared.restart.acquire().await;
                repair::restart_agent(host.id, &self.shared.log_in().await?, paths).await
            }
            Repair::RequestData => repair::request_data(member, front_end, tools).await,
            Repair::SetRoute => repair::set_route(host, front_end, paths, tools).await,
        }
    }

    async fn fence(&mut self, member: &Member, not_before: Instant, before: Contact) {
        let (shared, pod) = (self.shared, self.pod);
        let attempt = Attempt {
            host: member.host.id,
            not_before,
            was_off: before == Contact::PoweredOff,
            silent_since: self.memory.silent_since.unwrap_or(not_before),
            interrupted: shared.board.status().interrupted,
            is_in_charge: &|| shared.leads(pod),
        };
        let outcome = async {
            self.fencer()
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

    fn fencer(&self) -> Fencer<'a> {
        let contacts = self
            .shared
            .reports
            .borrow()
            .iter()
            .map(|(id, report)| (*id, report.contact))
            .collect();
        Fencer {
            paths: &self.shared.paths,
            tools: &self.shared.tools,
            contacts,
        }
    }
}
