//! Collects the findings of the step `check`: those about the old cloud, and those about this release and the operator's logins.

use std::path::PathBuf;
use std::time::Duration;

use onepod_os::error::{BoxError, fail};
use onepod_prepare::import::{self, Finding, Inquiry};
use tokio::time::{Instant, sleep};

use crate::instruction::Kind;
use crate::report::Report;
use crate::session::{self, Reply};
use crate::{Move, Pod, copy, logins};

/// The chart's database starts together with this pod.
const DATABASE_TIMEOUT: Duration = Duration::from_mins(3);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

impl<P: Pod> Move<'_, P> {
    pub(crate) async fn assess(&mut self, archive: &Reply) -> Result<(), BoxError> {
        let facts = self.facts()?;
        let mut inquiry = Inquiry::default();
        inquiry.options.repairs_text = self.order.repair_text;
        inquiry.values.clone_from(&self.session.values);
        inquiry.extra_folders.clone_from(&self.order.extra_folders);
        inquiry.trial_template = self.trial_template().cloned();
        inquiry.old_machine.identity.clone_from(&facts.identity);
        // The operator's name for it may be only an alias of ssh, so the addresses come first.
        let name = self.order.old.rsplit('@').next().map(str::to_owned);
        for address in facts.addresses.iter().chain(&name) {
            if !inquiry.old_machine.addresses.contains(address) {
                inquiry.old_machine.addresses.push(address.clone());
            }
        }
        let home = session::old_home(self.paths);
        let assessment = import::assess(
            archive.path(),
            &home,
            &inquiry,
            &self.settings,
            self.paths,
            self.tools,
        )
        .await?;
        self.session.logins = logins::plan(&assessment, &self.order.old, facts);
        self.session.assessment = assessment;
        Ok(())
    }

    /// Returns the last instruction if anything blocks the move.
    pub(crate) async fn report(&mut self) -> Result<Option<Kind>, BoxError> {
        let mut findings = self.about_old_machine()?;
        findings.extend(self.about_release().await?);
        findings.extend(self.about_keys()?);
        findings.extend(logins::findings(&self.session.logins));
        let assessment = &mut self.session.assessment;
        assessment.findings.extend(findings);
        let report = Report::new(assessment, &self.order.ignore, &self.session.values)?;
        self.pod.say(&report.text);
        Ok(report.is_blocked.then_some(Kind::Blocked(report.values)))
    }

    pub(crate) fn planned_folders(&self) -> impl Iterator<Item = &PathBuf> {
        self.session
            .assessment
            .plan
            .folders
            .iter()
            .chain(&self.order.extra_folders)
    }

    fn about_old_machine(&self) -> Result<Vec<Finding>, BoxError> {
        let facts = self.facts()?;
        let mut findings = Vec::new();
        if !facts.has_rsync {
            findings.push(Finding::fatal(
                "The old machine lacks rsync, which copies the datastores. Install it there.",
            ));
        }
        if let Some(problem) = facts.lost_leadership() {
            findings.push(Finding::fatal(format!(
                "{} is a follower, and {problem}.",
                self.order.old
            )));
        }
        Ok(findings)
    }

    async fn about_release(&self) -> Result<Vec<Finding>, BoxError> {
        let mut findings = Vec::new();
        match self.has_cloud().await {
            Ok(true) if self.record.is_none() => findings.push(Finding::fatal(
                "The database of this release has a cloud already, which a move does not replace. Use another namespace or database.",
            )),
            Ok(_) => {}
            Err(error) => findings.push(Finding::fatal(format!("The database of this release cannot be used: {error}."))),
        }
        let mut record = self.record.clone().unwrap_or_default();
        if let Err(error) = copy::claim(&mut record, self.planned_folders(), self.paths) {
            findings.push(Finding::fatal(format!(
                "The datastores cannot be copied, because {error}."
            )));
        }
        if !self.chart.has_network_policy {
            findings.push(Finding::later(
                "networkPolicy.enabled is false, so only their DNS name keeps the tenants out before the step finish.",
            ));
        }
        Ok(findings)
    }

    async fn has_cloud(&self) -> Result<bool, BoxError> {
        let start = Instant::now();
        let mut has_waited = false;
        loop {
            match import::has_cloud(&self.settings, self.paths).await {
                Ok(answer) => return Ok(answer),
                Err(error) if start.elapsed() > DATABASE_TIMEOUT => return fail(error),
                Err(error) if !has_waited => self.pod.say(&format!("Waiting for the database: {error}")),
                Err(_) => {}
            }
            has_waited = true;
            sleep(POLL_INTERVAL).await;
        }
    }
}
