//! The parts of fencing that commands and tasks run outside of the loop.

use std::collections::BTreeMap;

use futures_util::{StreamExt as _, stream};
use one_xmlrpc::Client;
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;

pub use super::bmc::check_logins;
use super::bmc::{Bmc, Power};
pub use super::reports::gap_between_reports;
use super::witnesses::{Contact, Doubt, Questions, Witnesses};
use super::{Fencer, hooks};
use crate::pool::{self, Member, Members};

const CONCURRENT_CHECKS: usize = 8;

/// Calls `visit` with each host's name, and its power state or why it could not be fenced. Changes nothing.
pub async fn check(
    client: &Client,
    paths: &Paths,
    tools: &Tools,
    mut visit: impl FnMut(&str, Result<&str, BoxError>),
) -> Result<(), BoxError> {
    let members = &pool::members(client).await?;
    let powers = powers(members, paths, tools).await;
    let fencer = &Fencer {
        paths,
        tools,
        contacts: without_power(members, &powers),
        questions: &Questions::default(),
    };
    let checks = members.values().zip(powers).map(|(member, power)| async move {
        let result = match power {
            Ok(Power::On) => rehearse(member, members, fencer).await.map(|()| "on"),
            other => other.map(|_| "off"),
        };
        (member, result)
    });
    let mut checks = stream::iter(checks).buffered(CONCURRENT_CHECKS);
    while let Some((member, result)) = checks.next().await {
        visit(&member.host.name, result);
    }
    Ok(())
}

/// In the order of the hosts.
async fn powers(members: &Members, paths: &Paths, tools: &Tools) -> Vec<Result<Power, BoxError>> {
    let ask = |member| async move { Bmc::of(member, members, paths, tools)?.power().await };
    stream::iter(members.values().map(ask))
        .buffered(CONCURRENT_CHECKS)
        .collect()
        .await
}

fn without_power(members: &Members, powers: &[Result<Power, BoxError>]) -> BTreeMap<i32, Contact> {
    let off = members
        .keys()
        .zip(powers)
        .filter(|(_, power)| matches!(power, Ok(Power::Off)));
    off.map(|(id, _)| (*id, Contact::PoweredOff)).collect()
}

async fn rehearse(member: &Member, members: &Members, fencer: &Fencer<'_>) -> Result<(), BoxError> {
    let warnings = Witnesses::of(member, members, fencer).rehearse().await?;
    if let Some(warning) = warnings.first() {
        tracing::warn!("fencing: {}: {warning}", member.host.name);
    }
    Ok(())
}

/// Powers a silent host off for a hook, which has waited, has decided that, and deals with the guests.
pub async fn power_off(name: &str, client: &Client, paths: &Paths, tools: &Tools) -> Result<(), BoxError> {
    let mut fencer = Fencer {
        paths,
        tools,
        contacts: BTreeMap::new(),
        questions: &Questions::default(),
    };
    let members = pool::members(client).await?;
    let member = members
        .values()
        .find(|member| member.host.name == name)
        .ok_or("there is no such host: see `onehost list`")?;
    fencer.expect_examined(member)?;
    let mut bmc = Bmc::of(member, &members, paths, tools)?;
    let mut silence = Witnesses::of(member, &members, &fencer).confirm_silence().await;
    // As in the loop, hosts without power do not count. Asking all BMCs takes long in a large cloud, and is rarely needed.
    if matches!(silence, Err(Doubt::NoMajority { .. })) {
        fencer.contacts = without_power(&members, &powers(&members, paths, tools).await);
        silence = Witnesses::of(member, &members, &fencer).confirm_silence().await;
    }
    silence?;
    bmc.power_off().await
}

/// Fails if the loop does the work of the hook `onepod-fencing`.
pub async fn expect_hook_in_charge(client: &Client) -> Result<(), BoxError> {
    if hooks::for_failed_hosts(client)
        .await?
        .iter()
        .any(hooks::Hook::is_customized)
    {
        return Ok(());
    }
    fail(
        "the front-end itself fences this host, and this hook stays only for a rollback: see `onepod status`",
    )
}
