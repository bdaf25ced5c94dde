//! One look at a host: the front-end's login with its probes, and for a silent host the witnesses and the BMC.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::OptionFuture;
use onepod_status::hosts::FencingState;
use tokio::time::{Instant, timeout};

use super::decide::{Drift, Observation};
use super::report::HostReport;
use super::{Cloud, Shared};
use crate::check::probe::{self, Facts};
use crate::check::{Check, FrontEnd, Outcome, verdict};
use crate::fencing::bmc::{self, Bmc, Power};
use crate::fencing::witnesses::{Contact, Doubt, Witnesses, is_silence};
use crate::pool::Member;

/// A login that takes longer waits for its host, and gives its turn to the next one.
const TURN: Duration = Duration::from_secs(1);

pub(super) struct Look<'a> {
    pub(super) shared: &'a Shared,
    pub(super) cloud: &'a Cloud,
    pub(super) front_end: &'a FrontEnd,
    pub(super) member: &'a Member,
    /// For a host whose heartbeat or last look was silent, the time from which this look would count.
    pub(super) suspected: Option<Instant>,
    pub(super) has_heartbeat: bool,
    pub(super) last_contact: Contact,
}

impl Look<'_> {
    pub(super) async fn take(&self) -> (Observation, HostReport) {
        let (member, contacts) = (self.member, self.shared.contacts());
        let witnesses = Witnesses::of(
            member,
            &self.cloud.members,
            &contacts,
            &self.shared.paths,
            &self.shared.tools,
        );
        // The witnesses of a suspect are asked at the same time, because each silent login takes its whole timeout.
        let ((since, facts), testimony) = tokio::join!(
            self.log_in(),
            OptionFuture::from(self.suspected.map(|_| witnesses.sample()))
        );
        let mut report = HostReport {
            request: self.cloud.requested.get(&member.host.id).copied(),
            verdicts: verdict::of_member(facts.as_ref().map_err(String::as_str), member, self.front_end),
            contact: Contact::NoLogin,
            ..HostReport::default()
        };
        report
            .verdicts
            .retain(|(_, verdict)| verdict.result == Outcome::Failed);
        let heard = |answer: &str| {
            (
                Observation::NoLogin,
                Doubt::heard("the front-end", answer).to_string(),
            )
        };
        let (observation, obstacle) = match facts {
            Ok(facts) => {
                report.contact = Contact::LoggedIn;
                return (Observation::LoggedIn(self.drift(&facts, &report)), report);
            }
            Err(output) if !is_silence(&output) => heard(&output),
            // A new rule of a firewall stops only new connections.
            Err(_) if self.has_heartbeat => heard("an earlier connection is open"),
            Err(_) if self.cloud.silence_of(member).is_none() => {
                report.contact = self.ask_bmc().await;
                (Observation::Unconfirmed, bmc::NO_ADDRESS.to_owned())
            }
            Err(_) => {
                let testimony = match testimony {
                    Some(testimony) => testimony,
                    None => witnesses.sample().await,
                };
                report.contact = match testimony {
                    Ok(()) if self.last_contact == Contact::PoweredOff => Contact::PoweredOff,
                    Err(Doubt::NoMajority { .. }) => self.ask_bmc().await,
                    _ => Contact::Silent,
                };
                let Err(doubt) = testimony else {
                    return (Observation::Silent { since }, report);
                };
                (Observation::Unconfirmed, doubt.to_string())
            }
        };
        if self.cloud.policy.silence.is_some()
            && member.host.state.is_enabled()
            && member.was_ever_monitored()
        {
            report.fencing = Some((FencingState::NotFenced, obstacle));
        }
        (observation, report)
    }

    /// With the time from which a silence would count.
    async fn log_in(&self) -> (Instant, Result<Facts, String>) {
        let mut login = pin!(probe::state(
            self.member,
            self.front_end,
            &self.shared.paths,
            &self.shared.tools
        ));
        if let Some(since) = self.suspected {
            return (since, login.await);
        }
        let turn = self.shared.logins.acquire().await;
        let since = Instant::now();
        if let Ok(facts) = timeout(TURN, &mut login).await {
            return (since, facts);
        }
        drop(turn);
        (since, login.await)
    }

    /// A silent host that is disabled, or was fenced before a restart, would otherwise count against the majority for good.
    async fn ask_bmc(&self) -> Contact {
        if self.cloud.policy.silence.is_some()
            && let Ok(mut bmc) = Bmc::of(
                self.member,
                &self.cloud.members,
                &self.shared.paths,
                &self.shared.tools,
            )
            && matches!(bmc.power().await, Ok(Power::Off))
        {
            return Contact::PoweredOff;
        }
        Contact::Silent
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
        }
    }
}
