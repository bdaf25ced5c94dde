//! The parts of fencing that commands and tasks run outside of the loop.

use std::collections::BTreeMap;

use futures_util::{StreamExt as _, stream};
use one_xmlrpc::Client;
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;

pub use super::bmc::check_logins;
use super::bmc::{Bmc, Power};
use super::guests::Guests;
pub use super::reports::gap_between_reports;
use super::witnesses::{Contact, Witnesses};
use super::{Fencer, hooks};
use crate::pool;

const CONCURRENT_CHECKS: usize = 8;

/// Calls `visit` with each host's name, and its power state or why it could not be fenced. Changes nothing.
pub async fn check(
    client: &Client,
    paths: &Paths,
    tools: &Tools,
    mut visit: impl FnMut(&str, Result<&str, BoxError>),
) -> Result<(), BoxError> {
    let members = &pool::members(client).await?;
    let ask = |member| async move { Bmc::of(member, members, paths, tools)?.power().await };
    let powers: Vec<_> = stream::iter(members.values().map(ask))
        .buffered(CONCURRENT_CHECKS)
        .collect()
        .await;
    let without_power = members
        .keys()
        .zip(&powers)
        .filter(|(_, power)| matches!(power, Ok(Power::Off)));
    let contacts = &without_power.map(|(id, _)| (*id, Contact::PoweredOff)).collect();
    let checks = members.values().zip(powers).map(|(member, power)| async move {
        let result = match power {
            Ok(Power::On) => Witnesses::of(member, members, contacts, paths, tools)
                .confirm_contact()
                .await
                .map(|()| "on"),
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

/// Powers a silent host off for a hook, which has waited and which deals with the guests.
pub async fn power_off(name: &str, client: &Client, paths: &Paths, tools: &Tools) -> Result<(), BoxError> {
    let fencer = Fencer {
        paths,
        tools,
        contacts: BTreeMap::new(),
    };
    let members = pool::members(client).await?;
    let member = members
        .values()
        .find(|member| member.host.name == name)
        .ok_or("there is no such host: see `onehost list`")?;
    fencer.expect_permission(member, client).await?;
    let mut bmc = Bmc::of(member, &members, paths, tools)?;
    if !hooks::for_failed_hosts(client)
        .await?
        .iter()
        .any(hooks::Hook::needs_no_disks)
    {
        Guests::read(member, &[], client, paths)
            .await?
            .expect_movable(&fencer.targets(member, &members))?;
    }
    Witnesses::of(member, &members, &fencer.contacts, paths, tools)
        .confirm_silence()
        .await?;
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
