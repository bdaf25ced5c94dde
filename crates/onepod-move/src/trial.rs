//! Runs a guest of oneadmin on the moved cloud, and removes it. Its name has the id of the move, so that a later run finds it.

use std::time::Duration;

use one_objects::vm::{LcmState, Recovery, State};
use one_xmlrpc::Argument::{Bool, Int, Text};
use one_xmlrpc::{Client, Element};
use onepod_os::error::{BoxError, fail};
use onepod_prepare::import::{self, Topic};
use tokio::time::{Instant, sleep};

use crate::{Move, Pod, Step};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
const SCHEDULER_TIMEOUT: Duration = Duration::from_mins(3);
/// For the copy of its disks, and for its removal.
const DRIVER_TIMEOUT: Duration = Duration::from_mins(30);

/// The arguments of `one.vmpool.info` for all guests of the caller that are not terminated.
const OWN_GUESTS: [i32; 4] = [-3, -1, -1, -1];

impl<P: Pod> Move<'_, P> {
    pub(crate) async fn try_guest(&self) -> Result<(), BoxError> {
        self.remove_trial_guest().await?;
        if self.order.ignores(Topic::Trial) || self.record()?.enabled_hosts.is_empty() {
            self.pod.say("No guest is tried");
            return Ok(());
        }
        let client = self.pod.log_in().await?;
        let name = self.trial_name()?;
        let id = if let Some(template) = self.trial_template() {
            self.pod
                .say(&format!("Trying a guest of the template {template}"));
            let template = import::trial_template(template, &self.settings, self.paths).await?;
            let arguments = [Int(template), Text(&name), Bool(false), Text(""), Bool(false)];
            client.call_for_id("one.template.instantiate", &arguments).await?
        } else {
            self.pod
                .say("Trying a guest without disks and networks. With --template, it would try those too");
            let template = format!("NAME={name}\nCPU=0.1\nMEMORY=128");
            client
                .call_for_id("one.vm.allocate", &[Text(&template), Bool(false)])
                .await?
        };
        match await_running(id, &client).await? {
            Ok(host) => self.pod.say(&format!(
                "The trial guest, VM {id}, runs on {host}, and is removed"
            )),
            Err(reason) => {
                return fail(format!(
                    "the trial guest does not run: {reason}. See `onevm show {id}`, correct the cause, and run the command again. Or \
                     run {}",
                    self.order.command(Step::Back)
                ));
            }
        }
        remove(id, &client).await
    }

    pub(crate) async fn remove_trial_guest(&self) -> Result<(), BoxError> {
        let client = self.pod.log_in().await?;
        let name = self.trial_name()?;
        let mut ids = Vec::new();
        let find = |guest: Element| {
            if guest.text_at("NAME") == name {
                ids.extend(guest.number::<i32>("ID"));
            }
        };
        client
            .elements("one.vmpool.info", &OWN_GUESTS.map(Int), find)
            .await?;
        for id in ids {
            self.pod
                .say(&format!("Removing the earlier trial guest, VM {id}"));
            remove(id, &client).await?;
        }
        Ok(())
    }

    pub(crate) fn trial_template(&self) -> Option<&String> {
        self.order
            .template
            .as_ref()
            .or_else(|| self.record.as_ref()?.trial_template.as_ref())
    }

    fn trial_name(&self) -> Result<String, BoxError> {
        Ok(format!("move-trial-{}", self.record()?.id))
    }
}

/// The guest's host, or why it does not run.
async fn await_running(id: i32, client: &Client) -> Result<Result<String, String>, BoxError> {
    let start = Instant::now();
    loop {
        let guest = client.vm_document(id).await?;
        let lcm_state = guest.number::<LcmState>("LCM_STATE");
        if lcm_state == Some(LcmState::Running) {
            return Ok(Ok(guest.text_at("HISTORY_RECORDS/HISTORY/HOSTNAME").to_owned()));
        }
        let error = guest.text_at("USER_TEMPLATE/ERROR");
        if !error.is_empty() || lcm_state.is_some_and(LcmState::is_failure) {
            return Ok(Err(format!("it has failed, with {error:?}")));
        }
        if guest.number("STATE") == Some(State::Pending) && start.elapsed() > SCHEDULER_TIMEOUT {
            return Ok(Err(format!(
                "no host takes it, with {:?}",
                guest.text_at("USER_TEMPLATE/SCHED_MESSAGE")
            )));
        }
        if start.elapsed() > DRIVER_TIMEOUT {
            return Ok(Err(format!(
                "it has not booted within {} minutes",
                DRIVER_TIMEOUT.as_secs() / 60
            )));
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Only a termination waits for the host, so it comes first. oned refuses it during an operation.
async fn remove(id: i32, client: &Client) -> Result<(), BoxError> {
    let start = Instant::now();
    let mut is_terminating = false;
    loop {
        let guest = client.vm_document(id).await?;
        if guest.number("STATE") == Some(State::Done) {
            return Ok(());
        }
        let has_failed = guest.number("LCM_STATE").is_some_and(LcmState::is_failure);
        if has_failed {
            client.vm_recover(id, Recovery::Delete).await?;
        } else if !is_terminating {
            is_terminating = client
                .execute("one.vm.action", &[Text("terminate-hard"), Int(id)])
                .await
                .is_ok();
        }
        if start.elapsed() > DRIVER_TIMEOUT {
            return fail(format!(
                "the trial guest does not end: run `onevm recover --delete {id}`, and the command again"
            ));
        }
        sleep(POLL_INTERVAL).await;
    }
}
