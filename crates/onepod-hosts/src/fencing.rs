//! Powers a dead host off, and has its guests started elsewhere.
//!
//! An attempt reads everything again from oned, the witnesses and the BMC, so it can follow one that was cut off at any point. No guest
//! moves unless, in the same attempt, a majority has confirmed the silence and the BMC has reported the power as off.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use jiff::Timestamp;
use one_xmlrpc::Client;
use onepod_os::error::{BoxError, fail};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_status::{InterruptedView, OperationView};
use tokio::time::{Instant, sleep_until};

use crate::pool::{self, Member, Members};
use crate::shell::CONNECT_TIMEOUT;

pub(crate) mod bmc;
pub(crate) mod boots;
pub mod commands;
mod evacuate;
mod guests;
pub mod hooks;
pub(crate) mod knock;
pub(crate) mod policy;
mod reports;
mod requirements;
pub(crate) mod witnesses;

use bmc::{Bmc, Power};
use guests::Guests;
pub(crate) use guests::NONE_LEFT;
use witnesses::{Contact, Doubt, Questions, Witnesses};

/// The interrupted moves that were continued, by the start of that oned and the guest. Their state does not show it.
pub(crate) type Resumed = BTreeSet<(Timestamp, i32)>;

/// The operations that an earlier oned has left unfinished, and that were not continued yet.
pub(crate) struct Unfinished {
    /// The start of the present oned.
    since: Timestamp,
    operations: Vec<OperationView>,
}

impl Unfinished {
    pub(crate) fn of(view: Option<InterruptedView>, resumed: &Resumed) -> Self {
        let (since, mut operations) = view.map_or_default(|view| (view.since, view.operations));
        operations.retain(|operation| !resumed.contains(&(since, operation.id)));
        Self { since, operations }
    }
}

pub(crate) struct Fencer<'a> {
    pub(crate) paths: &'a Paths,
    pub(crate) tools: &'a Tools,
    /// The last news of each host.
    pub(crate) contacts: BTreeMap<i32, Contact>,
    pub(crate) questions: &'a Questions,
}

pub(crate) struct Attempt<'a> {
    pub(crate) host: i32,
    pub(crate) silent_since: Instant,
    /// The end of the required silence.
    pub(crate) not_before: Instant,
    /// Whether the BMC has last reported the power as off.
    pub(crate) was_off: bool,
    pub(crate) unfinished: Unfinished,
    pub(crate) is_in_charge: &'a (dyn Fn() -> bool + Sync),
    /// Called when nothing can keep the power on any more.
    pub(crate) announce_power_off: &'a (dyn Fn() + Sync),
}

impl Fencer<'_> {
    /// Says what becomes of the guests, or why the host is not fenced. After a [`Doubt`], the silence must begin again.
    pub(crate) async fn fence(
        &self,
        attempt: &Attempt<'_>,
        resumed: &mut Resumed,
        client: &Client,
    ) -> Result<String, BoxError> {
        let members = pool::members(client).await?;
        let member = members.get(&attempt.host).ok_or("it was deleted")?;
        let mut bmc = Bmc::of(member, &members, self.paths, self.tools)?;
        let guests = Guests::read(member, &attempt.unfinished.operations, client, self.paths).await?;
        let targets = self.targets(member, &members);
        let power = bmc.power().await;
        let is_off = matches!(power, Ok(Power::Off));
        if is_off && !guests.need_action() {
            return Ok(guests.summary(&targets));
        }
        // A host without power is fenced even while no action is permitted, as after a restore.
        match self.expect_permission(member, client).await {
            Err(reason) if is_off => return Ok(not_moved(&reason)),
            permission => permission?,
        }
        let power = power?;
        match power {
            Power::On if attempt.was_off => return fail(Doubt::PoweredOn),
            Power::On => guests.expect_movable(&targets)?,
            Power::Off => {}
        }

        let witnesses = Witnesses::of(member, &members, self);
        sleep_until(attempt.not_before - CONNECT_TIMEOUT).await;
        match witnesses.confirm_silence().await {
            Err(doubt) if is_off && !doubt.is_sign_of_life() => return Ok(not_moved(&doubt)),
            silence => silence?,
        }
        // "No route to host" can come at once.
        if Instant::now() < attempt.not_before {
            sleep_until(attempt.not_before).await;
            witnesses.confirm_own_silence().await?;
        }
        self.expect_permission(member, client).await?;
        reports::expect_none(attempt, &guests, client).await?;
        if !(attempt.is_in_charge)() {
            return fail("this front-end is not ready");
        }
        if power == Power::On {
            (attempt.announce_power_off)();
        }
        bmc.power_off().await?;
        if !attempt.was_off {
            tracing::warn!("fencing: {} is powered off", member.host.name);
        }
        let mut moved = evacuate::run(member, &guests, client, self.paths).await;
        for guest in &guests.interrupted {
            let result = evacuate::resume(guest, client, self.tools).await;
            if result.is_ok() {
                resumed.insert((attempt.unfinished.since, guest.id));
            }
            moved = moved.and(result);
        }
        Ok(match moved {
            Ok(()) => guests.summary(&targets),
            Err(error) => not_moved(&error),
        })
    }

    /// What [`Self::fence`] would say of a host without power, while an obstacle prevents an attempt.
    pub(crate) async fn describe_fenced(
        &self,
        member: &Member,
        members: &Members,
        unfinished: &Unfinished,
        obstacle: &str,
        client: &Client,
    ) -> Result<String, BoxError> {
        let guests = Guests::read(member, &unfinished.operations, client, self.paths).await?;
        Ok(if guests.need_action() {
            not_moved(&obstacle)
        } else {
            guests.summary(&self.targets(member, members))
        })
    }

    /// After a restore, the guests of a host may run elsewhere already, and would be started a second time.
    fn expect_examined(&self, member: &Member) -> Result<(), BoxError> {
        let unexamined = files::read_text(&self.paths.unexamined_hosts())?.unwrap_or_default();
        if unexamined.lines().any(|name| name == member.host.name) {
            return fail("it has not been examined since the restore. Run `onepod recover`");
        }
        Ok(())
    }

    async fn expect_permission(&self, member: &Member, client: &Client) -> Result<(), BoxError> {
        self.expect_examined(member)?;
        expect_enabled_zone(client).await?;
        if !pool::state(client, member.host.id).await?.is_enabled() {
            return fail("an operator has taken it out of service");
        }
        Ok(())
    }

    /// The hosts that could take guests.
    fn targets<'a>(&self, dead: &Member, members: &'a Members) -> Vec<&'a Member> {
        let is_usable = |other: &&Member| {
            let contact = self.contacts.get(&other.host.id).copied().unwrap_or_default();
            other.host.id != dead.host.id
                && other.host.state == crate::HostState::Monitored
                && contact <= Contact::Unknown
        };
        members.values().filter(is_usable).collect()
    }
}

async fn expect_enabled_zone(client: &Client) -> Result<(), BoxError> {
    if client.own_zone().await?.is_enabled {
        Ok(())
    } else {
        fail("no guest can start while the zone is quiesced or disabled")
    }
}

fn not_moved(reason: &dyn Display) -> String {
    format!("its guests cannot be moved yet: {reason}")
}
