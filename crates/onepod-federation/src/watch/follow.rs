//! Keeps a slave working when its master gets another password or address.

use std::sync::Arc;

use one_xmlrpc::Endpoint;
use onepod_os::error::BoxError;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::auth::{self, Login};
use tokio::time::sleep_until;

use super::pod::{Pod, SOURCE, log_in};
use crate::error::is_outage;
use crate::logins::{self, Current};
use crate::role;

/// On a slave: adopts the passwords that the master has set, as soon as they are in the slave's database, and the
/// master's address from a changed link.
pub async fn follow_logins(pod: Arc<impl Pod>) {
    let Some(link) = pod.initial_settings().zone_link() else {
        return;
    };
    let of_oned = auth::read(&pod.paths().one_auth()).ok().flatten();
    let mut follower = Follower {
        applied: None,
        of_oned,
        master: link.master.clone(),
    };
    if !pod.is_ready().await {
        return;
    }
    let mut reported = None;
    loop {
        match Box::pin(follower.follow(&*pod)).await {
            Ok(()) => reported = None,
            // The lease reports a database that is away. The probe and the comparison report an oned that does not answer.
            Err(error) if is_outage(&error) => tracing::debug!("{SOURCE}: {error}"),
            Err(error) => {
                let problem = format!("cannot adopt the master's passwords and address: {error}");
                if reported.as_ref() != Some(&problem) {
                    tracing::warn!("{SOURCE}: {problem}");
                    pod.board().error(SOURCE, &problem);
                    reported = Some(problem);
                }
            }
        }
        sleep_until(wakeups::next(BEAT)).await;
    }
}

struct Follower {
    /// The passwords with which the credentials were last reconciled.
    applied: Option<Current>,
    /// The login that oned has read at its start.
    of_oned: Option<Login>,
    /// The master's address that oned has read at its start.
    master: Endpoint,
}

impl Follower {
    async fn follow(&mut self, pod: &impl Pod) -> Result<(), BoxError> {
        let settings = pod.current_settings();
        let current = Current::read(&settings, pod.paths()).await?;
        if self.applied.as_ref().is_some_and(|applied| *applied != current) {
            pod.reconcile_credentials().await?;
        }
        let valid = &self.applied.insert(current).oneadmin;
        // oned logs in to the master with the password of its own start, for example to create an LDAP user.
        let in_file = auth::read(&pod.paths().one_auth())?;
        let link = settings.zone_link().ok_or("the link is gone")?;
        if link.master != self.master {
            // The link of another federation must not redirect oned.
            logins::connect(
                link,
                &logins::one_key(&settings, pod.paths())?,
                &settings,
                pod.paths(),
            )
            .await?;
        }
        let is_outdated = in_file != self.of_oned && in_file == *valid || link.master != self.master;
        if is_outdated && pod.is_idle(&log_in(pod)?).await? {
            role::expect_following(&settings, pod.paths()).await?;
            onepod_render::render(&settings, pod.paths())?;
            tracing::info!(
                "{SOURCE}: restarting oned, which needs the master's new address or oneadmin's new password"
            );
            pod.restart_oned().await?;
            self.of_oned = in_file;
            self.master = link.master.clone();
        }
        Ok(())
    }
}
