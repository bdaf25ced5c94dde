//! One look at a host: the front-end's login with its probes, and for a silent host the witnesses and the BMC.

use std::pin::pin;
use std::time::Duration;

use onepod_status::hosts::FencingState;
use tokio::time::{Instant, timeout};

use super::decide::{Drift, Observation};
use super::pod::Pod;
use super::report::HostReport;
use super::{Cloud, Shared};
use crate::check::lag::{Guests, Lag, Symptoms};
use crate::check::probe::{self, Facts};
use crate::check::{Check, FrontEnd, Outcome, verdict};
use crate::fencing::Fencer;
use crate::fencing::bmc::{self, Power};
use crate::fencing::knock::Answer;
use crate::fencing::witnesses::{Contact, Doubt, FRONT_END, Testimony, Witnesses};
use crate::monitor_log;
use crate::pool::Member;

/// A login that takes longer waits for its host, and gives its turn to the next one.
const TURN: Duration = Duration::from_secs(1);

pub(super) struct Look<'a> {
    pub(super) shared: &'a Shared,
    pub(super) pod: &'a dyn Pod,
    pub(super) cloud: &'a Cloud,
    pub(super) front_end: &'a FrontEnd,
    pub(super) member: &'a Member,
    /// For a host whose heartbeat or last look was silent, the time from which this look would count.
    pub(super) suspected: Option<Instant>,
    pub(super) has_heartbeat: bool,
    pub(super) last_contact: Contact,
}

/// The front-end has had no sign of life at any address of a host.
struct Unheard {
    /// Those of the front-end's ssh.
    words: String,
    testimony: Result<Testimony, Doubt>,
}

impl Look<'_> {
    pub(super) async fn take(&self, symptoms: &mut Symptoms) -> (Observation, HostReport) {
        let fencer = self.shared.fencer();
        let can_be_fenced = self.cloud.silence_of(self.member).is_some();
        if let Some(since) = self.suspected.filter(|_| can_be_fenced)
            && let Ok(unheard) = self.listen(&fencer).await
        {
            *symptoms = Symptoms::default();
            return self.of_silence(since, unheard, &fencer).await;
        }
        let (since, login) = self.log_in().await;
        let output = match login {
            Ok((facts, guests)) => return self.of_login(&facts, &guests, symptoms),
            Err(output) => output,
        };
        *symptoms = Symptoms::default();
        if let Answer::Life(words) = Answer::of(&output) {
            return self.of_answer(&output, &words);
        }
        // A new rule of a firewall stops only new connections.
        if self.has_heartbeat {
            return self.of_answer(&output, "an earlier connection is open");
        }
        if !can_be_fenced {
            // A silent host that is disabled would otherwise count against the majority for good.
            let contact = match self.power(&fencer).await {
                Some(Power::Off) => Contact::PoweredOff,
                _ => Contact::Silent,
            };
            return (
                Observation::Unconfirmed,
                self.unfenced(&output, contact, bmc::NO_ADDRESS),
            );
        }
        match self.listen(&fencer).await {
            Ok(unheard) => self.of_silence(since, unheard, &fencer).await,
            Err(words) => self.of_answer(&words, &words),
        }
    }

    /// Without them, the look only misses a lag. The probes report a database that does not answer.
    async fn guests(&self) -> Guests {
        let guests = Guests::read(
            self.member,
            self.front_end,
            &self.pod.settings(),
            &self.shared.paths,
        )
        .await;
        guests
            .inspect_err(|error| tracing::debug!("hosts: cannot read the guests of a host: {error}"))
            .unwrap_or_default()
    }

    /// With the time from which a silence would count.
    async fn log_in(&self) -> (Instant, Result<(Facts, Guests), String>) {
        let Shared { paths, tools, .. } = self.shared;
        let mut login = pin!(async {
            // In its turn, which also bounds the connections to the database.
            let guests = self.guests().await;
            let facts = probe::state(self.member, &guests, self.front_end, paths, tools).await?;
            Ok((facts, guests))
        });
        let _open = self.shared.open_logins.acquire().await;
        let turn = self.shared.logins.acquire().await;
        let since = Instant::now();
        if let Ok(facts) = timeout(TURN, &mut login).await {
            return (since, facts);
        }
        drop(turn);
        (since, login.await)
    }

    /// Fails with the front-end's own sign of life. The witnesses are asked at the same time, because each silent login takes its
    /// whole timeout.
    async fn listen(&self, fencer: &Fencer<'_>) -> Result<Unheard, String> {
        let witnesses = Witnesses::of(self.member, &self.cloud.members, fencer);
        // No question is cut short: sshd logs an unfinished login, and fail2ban can count it.
        match tokio::join!(witnesses.own_answer(), witnesses.sample()) {
            (Answer::Life(words), _) => Err(words),
            (Answer::Silence(words) | Answer::Untried(words), testimony) => Ok(Unheard { words, testimony }),
        }
    }

    /// `None` if it is not known now. After a gap in the network, no look waits for the BMCs of other hosts.
    async fn power(&self, fencer: &Fencer<'_>) -> Option<Power> {
        self.cloud.policy.silence?;
        let _turn = self.shared.bmc_queries.try_acquire().ok()?;
        fencer.power(self.member, &self.cloud.members).await.ok()
    }

    fn of_login(&self, facts: &Facts, guests: &Guests, symptoms: &mut Symptoms) -> (Observation, HostReport) {
        let mut report = self.report(Ok(facts), Contact::LoggedIn);
        let seen = Lag::of(guests, facts);
        let lasting = symptoms.lasting(&seen, self.front_end.periods, Instant::now());
        if !lasting.is_empty() && report.verdicts.iter().all(|(check, _)| *check != Check::State) {
            let host = &self.member.host;
            let complaint = monitor_log::complaint(host.id, &self.shared.paths);
            report
                .verdicts
                .push((Check::State, verdict::of_lag(&lasting, complaint, host)));
        }
        let drift = Drift {
            may_lag: !seen.is_empty(),
            has_wrong_states: lasting.has_wrong_states(),
            has_old_data: lasting.has_old_data(),
            ..self.drift(facts, &report)
        };
        (Observation::LoggedIn(drift), report)
    }

    fn of_answer(&self, output: &str, sign_of_life: &str) -> (Observation, HostReport) {
        let obstacle = Doubt::heard(FRONT_END, sign_of_life).to_string();
        (
            Observation::NoLogin,
            self.unfenced(output, Contact::NoLogin, &obstacle),
        )
    }

    async fn of_silence(
        &self,
        since: Instant,
        unheard: Unheard,
        fencer: &Fencer<'_>,
    ) -> (Observation, HostReport) {
        let Unheard { words, mut testimony } = unheard;
        let was_off = self.last_contact == Contact::PoweredOff;
        // An earlier front-end may have fenced it. And a host without power must not count against the majority.
        let may_be_off = was_off
            || self.last_contact == Contact::Unknown
            || matches!(testimony, Err(Doubt::NoMajority { .. }));
        let power = if may_be_off {
            self.power(fencer).await
        } else {
            None
        };
        if was_off && power == Some(Power::On) {
            testimony = Err(Doubt::PoweredOn);
        }
        let is_off = power.map_or(was_off, |power| power == Power::Off)
            && !testimony.as_ref().is_err_and(Doubt::is_sign_of_life);
        let contact = if is_off {
            Contact::PoweredOff
        } else {
            Contact::Silent
        };
        match testimony {
            Ok(Testimony { abstention }) => {
                let report = HostReport {
                    abstention,
                    ..self.report(Err(&words), contact)
                };
                (Observation::Silent { since }, report)
            }
            Err(doubt) => (
                Observation::Unconfirmed,
                self.unfenced(&words, contact, &doubt.to_string()),
            ),
        }
    }

    fn unfenced(&self, output: &str, contact: Contact, obstacle: &str) -> HostReport {
        let concerns_fencing = self.cloud.policy.silence.is_some()
            && self.member.host.state.is_enabled()
            && self.member.was_ever_monitored();
        HostReport {
            fencing: concerns_fencing.then(|| (FencingState::NotFenced, obstacle.to_owned())),
            ..self.report(Err(output), contact)
        }
    }

    fn report(&self, facts: Result<&Facts, &str>, contact: Contact) -> HostReport {
        let mut verdicts = verdict::of_member(facts, self.member, self.front_end);
        verdicts.retain(|(_, verdict)| verdict.result == Outcome::Failed);
        HostReport {
            request: self.cloud.requested.get(&self.member.host.id).copied(),
            verdicts,
            contact,
            ..HostReport::default()
        }
    }

    fn drift(&self, facts: &Facts, report: &HostReport) -> Drift {
        let fails = |probe| facts.failure(probe).is_some();
        let counts = |check| !self.member.skipped.contains(&check);
        // The address of a former node can still lead here, until that node goes.
        let has_wrong_route = self.front_end.ssh.as_ref().is_some_and(|(address, port)| {
            fails("ssh-to-front-end")
                || facts
                    .get("route")
                    .is_ok_and(|route| route != format!("{address} {port}"))
        });
        Drift {
            is_package_too_old: facts.is_package_too_old(),
            is_libvirt_down: self.member.host.driver().is_some() && fails("libvirt"),
            has_other_drivers: counts(Check::Remotes) && fails("drivers"),
            has_extra_files: counts(Check::Remotes) && facts.get("drivers") == Ok("extra"),
            has_wrong_route: counts(Check::SshToFrontEnd) && has_wrong_route,
            is_agent_exempt: !counts(Check::State),
            has_wrong_agent: fails("agent"),
            lacks_data: self.cloud.without_data.contains(&self.member.host.id),
            has_failed_check: !report.verdicts.is_empty(),
            cannot_run_drivers: fails("remotes") || fails("use"),
            ..Drift::default()
        }
    }
}
