//! Carries out what `decide` chooses. An action that needs the plugin begins in one call, and gets its reply in the next.

use jiff::{SignedDuration, Timestamp};
use onepod_hosts::join;
use onepod_os::error::{BoxError, fail};
use onepod_os::format;
use onepod_prepare::import::{self, Topic};
use onepod_prepare::move_record::{Record, Stage};

use crate::decide::{Action, Next, Situation, decide};
use crate::instruction::{self, Instruction, Kind};
use crate::old_machine::{self, Facts};
use crate::session::Reply;
use crate::{Move, Pod, Step, logins};

/// How long the stop waits for the tenants' operations.
const OPERATIONS_TIMEOUT: SignedDuration = SignedDuration::from_mins(10);

/// What an action needs after its reply.
#[derive(PartialEq, Eq)]
enum Progress {
    Done,
    AnotherRound,
}

impl<P: Pod> Move<'_, P> {
    pub(crate) async fn run(&mut self, reply: &Reply) -> Result<Instruction, BoxError> {
        if let Some(record) = &self.record
            && record.installation.as_deref() != self.settings.installation_name()
        {
            let owner = record.installation.as_deref().unwrap_or("another installation");
            return fail(format!(
                "this volume is a copy, and its move belongs to {owner}: run the command there"
            ));
        }
        if let Some(action) = self.session.awaited.take()
            && self.receive(action, reply).await? == Progress::Done
        {
            self.session.done.insert(action);
        }
        loop {
            let is_ready = self.pod.expect_ready().await.is_ok();
            // A start changes it.
            self.record = Record::load(self.paths)?;
            let action = match decide(&self.situation(is_ready)) {
                Next::Do(action) => action,
                Next::Refuse(refusal) => return fail(self.refusal(refusal)),
                Next::End => {
                    self.pod.say(&self.conclusion());
                    return Ok(Instruction(Kind::Done));
                }
            };
            if let Some(kind) = Box::pin(self.begin(action)).await? {
                self.session.awaited = Some(action);
                return Ok(Instruction(kind));
            }
            self.session.done.insert(action);
        }
    }

    fn situation(&self, is_ready: bool) -> Situation<'_> {
        let record = self.record.as_ref();
        Situation {
            step: self.order.step,
            phase: self.chart.phase,
            stage: record.map(|record| record.stage),
            old: self
                .session
                .old
                .as_ref()
                .map(|facts| old_machine::judge(facts.as_ref().ok(), record)),
            is_ready,
            waives_trial: self.order.ignores(Topic::Trial),
            done: &self.session.done,
        }
    }

    /// Returns the instruction for the plugin, or `None` if the action is done.
    async fn begin(&mut self, action: Action) -> Result<Option<Kind>, BoxError> {
        match action {
            Action::LookAtOldMachine | Action::LookAtStoppedMachine | Action::AwaitOperations => {
                return Ok(Some(Kind::Ask {
                    machines: vec![self.order.old.clone()],
                    script: old_machine::facts_script(),
                }));
            }
            Action::ReadValues => return Ok(Some(Kind::Values)),
            Action::Assess => return Ok(Some(self.fetch_archive("Checking the old cloud"))),
            Action::Import => return Ok(Some(self.fetch_archive("Importing the database"))),
            Action::CompareEarly | Action::Compare => {
                return Ok(Some(self.fetch_archive(
                    "Comparing the guests and images with those of the old machine",
                )));
            }
            Action::TryLogins => return Ok(logins::next_question(&self.session.logins)),
            Action::Report => return self.report().await,
            Action::TakeKeys => return self.take_keys().await,
            Action::JoinHosts => return self.join_hosts(),
            Action::Confirm => return Ok((!self.order.yes).then(|| Kind::Confirm(self.question()))),
            Action::CloseOld => return self.close_old(),
            Action::StopOld => return self.stop_old().map(Some),
            Action::StartOld => return self.start_old().map(Some),
            Action::ReturnHosts => return self.return_hosts().map(Some),
            Action::SetPhase(phase) => {
                self.pod.say(Self::change_of_phase(phase));
                return Ok(Some(Kind::SetPhase(phase)));
            }
            Action::Begin => self.write_record()?,
            Action::Copy => self.copy_beside_old_cloud().await?,
            Action::CopyRest => {
                self.copy_rest().await?;
                let old_start = self.facts()?.last_start.clone();
                self.update(|record| (record.stage, record.old_start) = (Stage::Imported, old_start))?;
            }
            Action::DiscardImport => self.update(|record| record.stage = Stage::Preparing)?,
            Action::AwaitStart => self.await_start().await?,
            Action::TryGuest => {
                self.await_hosts().await?;
                self.try_guest().await?;
                self.update(|record| record.stage = Stage::Tried)?;
            }
            Action::CloseWayBack => self.update(|record| record.stage = Stage::Finished)?,
            Action::RotateServeradmin => self.rotate_serveradmin().await?,
            Action::UpdateOnegate => self.update_onegate().await?,
            Action::RemoveTrialGuest => self.remove_trial_guest().await?,
        }
        Ok(None)
    }

    async fn receive(&mut self, action: Action, reply: &Reply) -> Result<Progress, BoxError> {
        let (settings, paths, tools) = (&self.settings, self.paths, self.tools);
        let needs_archive = matches!(
            action,
            Action::Assess | Action::Import | Action::CompareEarly | Action::Compare
        );
        if needs_archive && reply.path().metadata()?.len() == 0 {
            return fail(format!(
                "{} has sent no archive. Correct the cause above, and run the command again",
                self.order.old
            ));
        }
        match action {
            Action::LookAtOldMachine => self.read_facts(reply)?,
            Action::LookAtStoppedMachine => {
                self.read_facts(reply)?;
                if self.facts()?.is_running {
                    return fail(format!(
                        "oned runs again on {}: find out what starts it, and run the command again",
                        self.order.old
                    ));
                }
            }
            Action::AwaitOperations => {
                self.read_facts(reply)?;
                return self.await_operations();
            }
            Action::ReadValues => self.session.values = crate::report::read_values(&reply.text()?)?,
            Action::Assess => Box::pin(self.assess(reply)).await?,
            Action::TryLogins => {
                logins::receive(&mut self.session.logins, &instruction::answers(&reply.text()?));
                return Ok(Progress::AnotherRound);
            }
            Action::TakeKeys => return Ok(Progress::AnotherRound),
            Action::Import => Box::pin(self.import(reply)).await?,
            Action::CompareEarly => {
                let changes = Box::pin(import::compare_while_running(
                    reply.path(),
                    settings,
                    paths,
                    tools,
                ))
                .await?;
                self.expect_unchanged(&changes)?;
            }
            Action::Compare => {
                let changes = Box::pin(import::compare(reply.path(), settings, paths, tools)).await?;
                self.expect_unchanged(&changes)?;
                self.update(|record| record.stage = Stage::Returning)?;
                self.pod.say("No guest and no image has changed");
            }
            Action::StartOld => self.update(|record| record.stopped_at = None)?,
            Action::ReturnHosts => self.update(|record| record.stage = Stage::Preparing)?,
            // The annotation must show it. A chart that ignores the value would otherwise be upgraded for ever.
            Action::SetPhase(phase) if self.chart.phase != phase => {
                return fail(format!(
                    "the release is not in the phase {}: use the chart of this image",
                    phase.name()
                ));
            }
            _ => {}
        }
        Ok(Progress::Done)
    }

    fn read_facts(&mut self, reply: &Reply) -> Result<(), BoxError> {
        let answer = instruction::answers(&reply.text()?).remove(&self.order.old);
        let answer = answer.unwrap_or_else(|| Err("its answer is incomplete".to_owned()));
        self.session.old = Some(answer.map(|output| Facts::parse(&output)));
        Ok(())
    }

    fn fetch_archive(&self, purpose: &str) -> Kind {
        self.pod.say(purpose);
        Kind::Fetch {
            machine: self.order.old.clone(),
            script: import::ARCHIVE_SCRIPT.to_owned(),
        }
    }

    fn write_record(&mut self) -> Result<(), BoxError> {
        let assessment = &self.session.assessment;
        let mut record = self.record.clone().unwrap_or_default();
        if record.id.is_empty() {
            record.id = format::hexadecimal(&rand::random::<[u8; 4]>());
        }
        record.installation = self.settings.installation_name().map(str::to_owned);
        record.old_machine.clone_from(&self.facts()?.identity);
        record.address = assessment.address.clone().unwrap_or_default();
        record.servers = logins::of_servers(&self.session.logins);
        record.extra_folders.clone_from(&self.order.extra_folders);
        record.trial_template = self.trial_template().cloned();
        record.repairs_text = self.order.repair_text;
        record.later = crate::report::later(&assessment.findings);
        crate::copy::claim(&mut record, self.planned_folders(), self.paths)?;
        record.save(self.paths)
    }

    fn join_hosts(&self) -> Result<Option<Kind>, BoxError> {
        let machines = logins::of_hosts(&self.session.logins);
        if machines.is_empty() {
            return Ok(None);
        }
        self.pod.say(&format!(
            "Joining {}",
            format::count(machines.len(), "host", "hosts")
        ));
        onepod_prepare::ssh::create_host_key(&self.settings, self.paths)?;
        let release = onepod_render::release(self.paths);
        let script = join::script_for_move(
            &self.order.package,
            &release,
            &self.public_keys()?,
            &self.settings,
            self.paths,
        )?;
        Ok(Some(Kind::Run { machines, script }))
    }

    fn close_old(&self) -> Result<Option<Kind>, BoxError> {
        if !self.facts()?.is_running || self.order.ignores(Topic::Operations) {
            return Ok(None);
        }
        Ok(Some(Kind::Run {
            machines: vec![self.order.old.clone()],
            script: old_machine::close_script(self.record()?),
        }))
    }

    fn await_operations(&mut self) -> Result<Progress, BoxError> {
        let facts = self.facts()?;
        if let Some(problem) = facts.lost_leadership() {
            return fail(problem);
        }
        if facts.busy.is_empty() || self.order.ignores(Topic::Operations) {
            return Ok(Progress::Done);
        }
        let busy = format::list(&facts.busy);
        let since = *self.session.busy_since.get_or_insert_with(Timestamp::now);
        if Timestamp::now().duration_since(since) > OPERATIONS_TIMEOUT {
            return fail(format!(
                "the old cloud still runs and refuses changes, because it is busy with {busy}. Run the command again when that has \
                 ended, cut it off with --ignore operations, or open the old cloud with {}",
                self.order.command(Step::Back)
            ));
        }
        self.pod.say(&format!("Waiting for {busy}"));
        Ok(Progress::AnotherRound)
    }

    fn stop_old(&mut self) -> Result<Kind, BoxError> {
        self.update(|record| record.stopped_at = record.stopped_at.or_else(|| Some(Timestamp::now())))?;
        self.pod.say("Stopping the old front-end");
        Ok(Kind::Run {
            machines: self.old_servers()?,
            script: old_machine::stop_script(self.record()?),
        })
    }

    fn start_old(&self) -> Result<Kind, BoxError> {
        Ok(Kind::Run {
            machines: self.old_servers()?,
            script: old_machine::start_script(self.record()?),
        })
    }

    fn return_hosts(&self) -> Result<Kind, BoxError> {
        self.pod.say("Giving the hosts their old drivers and agents");
        Ok(Kind::Run {
            machines: vec![self.order.old.clone()],
            script: old_machine::hosts_script(self.record()?),
        })
    }

    /// The leader is the last, so that no other server can follow it and take writes.
    fn old_servers(&self) -> Result<Vec<String>, BoxError> {
        Ok([&self.record()?.servers[..], std::slice::from_ref(&self.order.old)].concat())
    }

    async fn import(&mut self, archive: &Reply) -> Result<(), BoxError> {
        let mut record = self.record()?.clone();
        // A run that resumes the outage skips the check, so it must import what was checked.
        let mut options = import::Options::default();
        options.repairs_text = record.repairs_text;
        let plan =
            import::run_for_move(archive.path(), &options, &self.settings, self.paths, self.tools).await?;
        let (disabled, enabled): (Vec<_>, Vec<_>) = plan.hosts.iter().partition(|host| host.is_disabled);
        record.enabled_hosts = enabled.iter().map(|host| host.id).collect();
        record.disabled_hosts = disabled.iter().map(|host| host.id).collect();
        // A datastore can be newer than the check.
        self.session.folders = [plan.folders, record.extra_folders.clone()].concat();
        crate::copy::claim(&mut record, self.session.folders.iter(), self.paths)?;
        record.save(self.paths)
    }

    fn expect_unchanged(&self, changes: &[String]) -> Result<(), BoxError> {
        if changes.is_empty() {
            return Ok(());
        }
        fail(format!(
            "there is no way back, because the old front-end would overwrite disks or give addresses out twice: {}. Go on with {}",
            format::list(changes),
            self.order.command(Step::Move)
        ))
    }

    pub(crate) fn facts(&self) -> Result<&Facts, BoxError> {
        match &self.session.old {
            Some(Ok(facts)) => Ok(facts),
            Some(Err(error)) => fail(format!(
                "cannot run a script as root on {}: {error}",
                self.order.old
            )),
            None => fail("the old machine has not been asked"),
        }
    }

    pub(crate) fn record(&self) -> Result<&Record, BoxError> {
        self.record
            .as_ref()
            .ok_or_else(|| format!("{} is gone", self.paths.move_record().display()).into())
    }

    fn update(&mut self, change: impl FnOnce(&mut Record)) -> Result<(), BoxError> {
        let mut record = self.record()?.clone();
        change(&mut record);
        record.save(self.paths)?;
        self.record = Some(record);
        Ok(())
    }
}
