//! The work on the front-end that has started in the cluster.

use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use jiff::Timestamp;
use onepod_hosts::check::{self, FrontEnd, Outcome, Row, Target};
use onepod_hosts::{self as hosts, HostState, onegate, sync};
use onepod_os::error::{BoxError, fail};
use onepod_os::format;
use onepod_prepare::import::Topic;
use onepod_prepare::move_record::Stage;
use onepod_settings::{Secret, auth, federation};
use tokio::time::{Instant, sleep};

use crate::{Move, Pod, Step};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// The front-end gives the hosts their drivers and agents within a minute.
const HOSTS_TIMEOUT: Duration = Duration::from_mins(3);
const HOSTS_INTERVAL: Duration = Duration::from_secs(3);
/// With more, logins between hosts exceed the 10 at a time that sshd accepts by default.
const CONCURRENT_HOSTS: usize = 2;

impl<P: Pod> Move<'_, P> {
    /// It has no limit, because the migration of a large database has none. A start that fails ends the container, and this call.
    pub(crate) async fn await_start(&self) -> Result<(), BoxError> {
        let mut shown = Instant::now();
        while let Some(reason) = self.reason_to_wait().await? {
            if shown.elapsed() >= PROGRESS_INTERVAL {
                self.pod.say(&format!("Waiting for OpenNebula: {reason}"));
                shown = Instant::now();
            }
            sleep(POLL_INTERVAL).await;
        }
        let record = self.record()?;
        if let Some(stopped) = record.stopped_at
            && matches!(record.stage, Stage::Imported | Stage::Started)
        {
            let outage = format::span(Timestamp::now().duration_since(stopped));
            self.pod
                .say(&format!("OpenNebula is ready, {outage} after the stop"));
        }
        Ok(())
    }

    /// A pod is ready before it accepts changes, which the actions after the start need.
    async fn reason_to_wait(&self) -> Result<Option<String>, BoxError> {
        if let Err(reason) = self.pod.expect_ready().await {
            return Ok(Some(reason.to_string()));
        }
        let reason = "after a migration, it accepts changes only when its Service leads to this pod";
        Ok(self.pod.is_provisional().await?.then(|| reason.to_owned()))
    }

    pub(crate) async fn await_hosts(&self) -> Result<(), BoxError> {
        self.pod.say("Checking the hosts");
        let is_lenient = self.order.ignores(Topic::Hosts);
        let start = Instant::now();
        loop {
            let hosts = self.check_hosts().await?;
            let is_good = |rows: &Vec<Row>| rows.iter().all(|row| row.verdict.result != Outcome::Failed);
            if hosts.iter().all(is_good) {
                return Ok(());
            }
            let is_late = start.elapsed() > HOSTS_TIMEOUT;
            if is_late || (is_lenient && hosts.iter().any(is_good)) {
                let failed = hosts
                    .iter()
                    .flatten()
                    .filter(|row| row.verdict.result == Outcome::Failed);
                for Row { host, check, verdict } in failed {
                    let remedy = verdict.remedy.as_deref().unwrap_or_default();
                    self.pod.say(&format!(
                        "{host} fails {}: {}. Remedy: {remedy}",
                        check.name(),
                        verdict.detail
                    ));
                }
                if is_lenient {
                    return Ok(());
                }
                return fail(format!(
                    "not all hosts work with the new front-end. Correct that and run the command again, accept it with --ignore \
                     hosts, or run {}",
                    self.order.command(Step::Back)
                ));
            }
            sleep(HOSTS_INTERVAL).await;
        }
    }

    /// The rows of `onepod host check` for each host.
    async fn check_hosts(&self) -> Result<Vec<Vec<Row>>, BoxError> {
        let (settings, paths, tools) = (&self.settings, self.paths, self.tools);
        let client = self.pod.log_in().await?;
        let all = hosts::registered(&client).await?;
        let mut front_end = FrontEnd::read(onepod_render::release(paths), settings, paths).await?;
        front_end
            .compare_registered(&client, settings, paths, tools)
            .await?;
        let in_service = all.iter().filter(|host| host.state != HostState::Offline);
        let targets = in_service.filter_map(|host| {
            Some(Target::new(
                host.name.parse().ok()?,
                host.driver()?,
                host.cluster,
                &all,
            ))
        });
        let targets: Vec<_> = targets.collect();
        let checks = stream::iter(&targets).map(|target| check::run(target, &[], &front_end, paths, tools));
        Ok(checks.buffered(CONCURRENT_HOSTS).collect().await)
    }

    pub(crate) async fn rotate_serveradmin(&self) -> Result<(), BoxError> {
        if federation::follows_master(self.paths)? {
            return Ok(());
        }
        match self.settings.serveradmin_secret() {
            None => self.pod.rotate_serveradmin().await?,
            // The task has failed for as long as oned refused changes, and its next attempt can be half a minute away.
            Some(secret) if !self.is_in_effect(secret)? => {
                self.pod.reconcile_credentials().await?;
                if !self.is_in_effect(secret)? {
                    return fail(
                        "serveradmin still has its old secret: see `onepod status`, and run the command again",
                    );
                }
            }
            Some(_) => {}
        }
        self.pod.say("serveradmin has a new secret");
        Ok(())
    }

    /// The task `credentials` writes this file after it has given OpenNebula the secret.
    fn is_in_effect(&self, secret: &Secret) -> Result<bool, BoxError> {
        let login = auth::read(&self.paths.auth_dir().join("sunstone_auth"))?;
        Ok(login.is_some_and(|login| login.password() == secret))
    }

    /// A guest that cannot get the address now is no failure of the move.
    pub(crate) async fn update_onegate(&mut self) -> Result<(), BoxError> {
        let Some(endpoint) = onegate::endpoint(self.paths)? else {
            return Ok(());
        };
        let client = self.pod.log_in().await?;
        for id in onegate::outdated(&self.settings, self.paths).await? {
            match onegate::update(id, &endpoint, &client).await {
                Ok(()) => self.pod.say(&format!("VM {id} has OneGate's new address")),
                Err(_) => self.session.with_old_onegate.push(format!("VM {id}")),
            }
        }
        sync::look_again(&[], self.paths);
        Ok(())
    }
}
