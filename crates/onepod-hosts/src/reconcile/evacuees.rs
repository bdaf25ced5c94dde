//! Repeats the boots that have failed after a fencing, when no lock is left on the guests' disks. It finds these guests in oned's
//! records, so it also continues the work of an earlier front-end, and does not depend on the state of their former host.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use one_objects::vm::LcmState;
use one_xmlrpc::Client;
use onepod_database::activity;
use onepod_os::error::BoxError;
use onepod_os::wakeups::{self, BEAT};
use tokio::time::{Instant, sleep_until};

use super::pod::Pod;
use super::{CONCURRENT_LOGINS, Shared};
use crate::fencing::Fencer;
use crate::fencing::bmc::Power;
use crate::fencing::boots::Evacuee;
use crate::fencing::witnesses::Contact;
use crate::pool::Members;

/// Between two searches while no host is without power, and no guest waits.
const IDLE_INTERVAL: Duration = Duration::from_mins(1);

/// After the repeats of a boot for whose failure no lock was seen. The lock may have ended just before the look, or be of another kind.
const PAUSES: [Duration; 2] = [Duration::from_secs(30), Duration::from_mins(2)];

/// By the id of their former host and by their own, what keeps guests from running. Each text follows "VM 7".
pub(super) type Remarks = BTreeMap<i32, BTreeMap<i32, String>>;

#[derive(Default)]
struct Evacuees {
    boots: BTreeMap<i32, Boot>,
    /// The failed guests that are not fencing's.
    others: BTreeSet<i32>,
}

struct Boot {
    source: i32,
    remark: String,
    /// Whether a lock or its former host without power was seen.
    follows_fencing: bool,
    /// The number of repeats since the last lock, and the time of the last one.
    repeats: Option<(usize, Instant)>,
}

pub(super) async fn run(shared: &Shared, pod: &dyn Pod) {
    let mut evacuees = Evacuees::default();
    let mut searched: Option<Instant> = None;
    loop {
        let fences = shared.cloud.borrow().policy.silence.is_some();
        let is_urgent = !evacuees.boots.is_empty()
            || shared
                .reports
                .borrow()
                .values()
                .any(|report| report.contact == Contact::PoweredOff);
        if !fences || !shared.leads(pod) {
            (evacuees, searched) = (Evacuees::default(), None);
        } else if is_urgent || searched.is_none_or(|time| time.elapsed() >= IDLE_INTERVAL) {
            match Box::pin(evacuees.update(shared, pod)).await {
                Ok(()) => searched = Some(Instant::now()),
                // The probes report an oned or a database that does not answer.
                Err(error) => tracing::debug!("fencing: cannot look for failed boots: {error}"),
            }
        }
        shared.evacuees.send_replace(evacuees.remarks());
        sleep_until(wakeups::next(BEAT)).await;
    }
}

impl Evacuees {
    async fn update(&mut self, shared: &Shared, pod: &dyn Pod) -> Result<(), BoxError> {
        let states = activity::states_of_unsettled_vms(&pod.settings(), &shared.paths).await?;
        let has_failed = |id: &i32| states.get(id) == Some(&LcmState::BootFailure);
        self.boots
            .retain(|id, _| has_failed(id) || states.get(id) == Some(&LcmState::Boot));
        self.others.retain(has_failed);
        let mut ids: Vec<i32> = states.keys().copied().filter(has_failed).collect();
        ids.retain(|id| !self.others.contains(id));
        if ids.is_empty() {
            return Ok(());
        }

        let client = shared.log_in().await?;
        let members = shared.cloud.borrow().members.clone();
        let has_bmc = |host| members.get(&host).is_some_and(|member| member.bmc.is_some());
        let mut failed = Vec::new();
        for id in ids {
            match Evacuee::read(id, &client).await? {
                Some(evacuee) if has_bmc(evacuee.source) => failed.push(evacuee),
                _ => self.forget(id),
            }
        }
        let fencer = shared.fencer();
        let mut round = Round {
            locks: find_locks(&failed, &fencer).await,
            powers: BTreeMap::new(),
            fencer: &fencer,
            members: &members,
            client: &client,
        };
        for evacuee in &failed {
            let boot = self.boots.entry(evacuee.id).or_insert(Boot {
                source: evacuee.source,
                remark: String::new(),
                follows_fencing: false,
                repeats: None,
            });
            if !shared.leads(pod) {
                break;
            }
            match round.advance(evacuee, boot).await {
                Ok(Some(remark)) => boot.set_remark(evacuee.id, remark),
                Ok(None) => self.forget(evacuee.id),
                Err(error) => boot.set_remark(
                    evacuee.id,
                    format!("cannot boot again on {} yet: {error}", evacuee.destination),
                ),
            }
        }
        Ok(())
    }

    fn forget(&mut self, id: i32) {
        self.boots.remove(&id);
        self.others.insert(id);
    }

    fn remarks(&self) -> Remarks {
        let mut remarks = Remarks::new();
        for (id, boot) in &self.boots {
            remarks
                .entry(boot.source)
                .or_default()
                .insert(*id, boot.remark.clone());
        }
        remarks
    }
}

impl Boot {
    fn set_remark(&mut self, id: i32, remark: String) {
        if remark != self.remark {
            tracing::warn!("fencing: VM {id} {remark}");
        }
        self.remark = remark;
    }
}

/// Each new host and each BMC is asked once, whatever the number of guests.
struct Round<'a> {
    /// By the name of the new host.
    locks: BTreeMap<String, Result<BTreeSet<i32>, String>>,
    /// By the id of the former host.
    powers: BTreeMap<i32, Result<Power, String>>,
    fencer: &'a Fencer<'a>,
    members: &'a Members,
    client: &'a Client,
}

impl Round<'_> {
    /// Repeats the boot if it is due. Returns the guest's remark, or `None` if its failure is not fencing's.
    async fn advance(&mut self, evacuee: &Evacuee, boot: &mut Boot) -> Result<Option<String>, BoxError> {
        let destination = &evacuee.destination;
        let locks = self
            .locks
            .get(destination)
            .cloned()
            .unwrap_or(Ok(BTreeSet::new()));
        if locks?.contains(&evacuee.id) {
            (boot.follows_fencing, boot.repeats) = (true, None);
            return Ok(Some(format!(
                "will boot on {destination} when the file server ends the dead host's lock on its disk"
            )));
        }
        let again = format!("boots again on {destination}");
        let repeats = match boot.repeats {
            None => 0,
            Some((repeats, last)) => match PAUSES.get(repeats - 1) {
                Some(pause) if last.elapsed() >= *pause => repeats,
                Some(_) => return Ok(Some(again)),
                None => {
                    return Ok(Some(format!(
                        "does not boot on {destination}, although its disks are free: see its log, and run `onevm recover --retry {}`",
                        evacuee.id
                    )));
                }
            },
        };
        let source = self
            .members
            .get(&evacuee.source)
            .ok_or("its former host was deleted")?;
        let power = match self.powers.entry(evacuee.source) {
            Entry::Occupied(known) => known.get().clone(),
            Entry::Vacant(new) => {
                let power = self.fencer.power(source, self.members).await;
                new.insert(power.map_err(|error| error.to_string())).clone()
            }
        }?;
        boot.follows_fencing |= power == Power::Off;
        if !boot.follows_fencing {
            return Ok(None);
        }
        if evacuee.is_locked {
            return Ok(Some(format!(
                "will boot on {destination} after `onevm unlock {}`",
                evacuee.id
            )));
        }
        self.fencer
            .repeat_boot(evacuee, source, power, self.client)
            .await?;
        boot.repeats = Some((repeats + 1, Instant::now()));
        Ok(Some(again))
    }
}

async fn find_locks(
    evacuees: &[Evacuee],
    fencer: &Fencer<'_>,
) -> BTreeMap<String, Result<BTreeSet<i32>, String>> {
    let mut by_host: BTreeMap<&str, Vec<&Evacuee>> = BTreeMap::new();
    for evacuee in evacuees {
        by_host.entry(&evacuee.destination).or_default().push(evacuee);
    }
    let mut questions = Vec::new();
    for (name, guests) in &by_host {
        questions.push(async move {
            let locks = fencer.find_locks(name, guests).await;
            (
                (*name).to_owned(),
                locks.map_err(|error| format!("its locks cannot be read: {error}")),
            )
        });
    }
    stream::iter(questions)
        .buffer_unordered(CONCURRENT_LOGINS)
        .collect()
        .await
}
