//! Takes each action of Sunstone's user and cloud views through FireEdge's routes, with guests on libvirt: once with the image, and once
//! with plain FireEdge and drivers. The answers and the objects must be the same, unless `views.yaml` says why not.

use std::collections::BTreeSet;

use support::hypervisors::{GUEST, Hosts};
use support::opennebula;
use support::wait::until_every;

use super::Tenant;
use crate::prelude::*;

const NETWORKS: [u8; 2] = [21, 22];
const OPERATION_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct Action {
    #[serde(default)]
    send: String,
    differs: Option<String>,
}

fn long_fault<T: Copy>(test: T, body: impl FnOnce(&mut TestBed) -> Result<()>) -> Result<()> {
    crate::fault_within(Duration::from_mins(40), test, body)
}

#[fault(long_fault)]
fn each_action_works_as_with_the_packages(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the views of Sunstone") {
        return Ok(());
    }
    let actions = cases::load(include_str!("views.yaml"));
    let guarded = take_all(bed, &actions, NETWORKS[0])?;
    bed.query("DROP DATABASE opennebula")?;
    bed.pod.replace_volume()?;
    bed.pod.replace_empty_dirs()?;
    bed.image.remove_preloads()?;
    let plain = take_all(bed, &actions, NETWORKS[1])?;
    let mut unintended = Vec::new();
    for (((name, action), guarded), plain) in actions.iter().zip(guarded).zip(plain) {
        if guarded != plain {
            println!(
                "{name}: {:?}\nwith the image: {guarded:#?}\nwith the packages: {plain:#?}",
                action.differs
            );
        }
        if action.differs.is_some() == (guarded == plain) {
            unintended.push(name);
        }
    }
    ensure!(unintended.is_empty(), "views.yaml is wrong about {unintended:?}");
    Ok(())
}

/// Returns, for each action, the objects that it has changed or removed.
fn take_all(bed: &mut TestBed, actions: &[(String, Action)], network: u8) -> Result<Vec<Vec<String>>> {
    let (hosts, mut front_end) = Hosts::with_front_end(bed, network)?;
    hosts.second.join(&front_end)?;
    expect_all_named(&front_end, actions)?;
    front_end.run(&["sh", "-ec", include_str!("views.sh"), "sh", &hosts.second.address])?;
    let tenant = Tenant::create(bed)?;
    let oneadmin = Tenant {
        id: 0,
        name: "oneadmin".to_owned(),
        password: bed.oneadmin.clone(),
        session: opennebula::login("oneadmin", &bed.oneadmin)?,
    };
    let upload = tenant.upload(&front_end, "POST image/upload", "/var/tmp/disk")?;
    let variables = [
        ("$guest", GUEST),
        ("$token", tenant.token()?),
        ("$upload", upload["data"][0].as_str().context("no upload")?),
    ];
    let (mut outcomes, mut failures, mut objects) = (Vec::new(), Vec::new(), settle(bed)?);
    for (name, action) in actions {
        let mut changes = Vec::new();
        for line in action.send.lines() {
            let line = variables
                .iter()
                .fold(line.to_owned(), |line, (name, value)| line.replace(name, value));
            let (user, request) = line
                .strip_prefix("oneadmin ")
                .map_or((&tenant, &*line), |rest| (&oneadmin, rest));
            let sent = send(user, &with_newest_ids(request, &objects));

            failures.extend(sent.err().map(|error| format!("{name}: {line}: {error:#}")));
            // An app has no state for its deletion.
            if request.starts_with("DELETE marketapp") {
                until("the app's removal", OPERATION_TIMEOUT, || {
                    ensure!(settle(bed)?.len() < objects.len());
                    Ok(())
                })?;
            }
            let after = settle(bed).with_context(|| format!("{line}, after {failures:#?}"))?;
            let failed = after
                .difference(&objects)
                .filter(|object| object.contains("ERROR"));
            failures.extend(failed.map(|object| format!("{line}: {object}")));
            changes.extend(after.difference(&objects).cloned());
            changes.push(format!("{} objects", after.len()));
            objects = after;
        }
        outcomes.push(changes);
    }
    ensure!(failures.is_empty(), "these actions have failed: {failures:#?}");
    front_end.stop()?;
    Ok(outcomes)
}

fn expect_all_named(front_end: &Container, actions: &[(String, Action)]) -> Result<()> {
    let offered = front_end.run(&["ruby", "-e", include_str!("views.rb")])?;
    let is_named = |(tab, action): &(&str, &str)| {
        let mut lists = actions
            .iter()
            .filter_map(|(name, _)| name.strip_prefix(tab)?.strip_prefix(' '));
        lists.any(|list| list.split(' ').any(|word| word == *action))
    };
    let missing: Vec<_> = offered
        .lines()
        .filter_map(|line| line.split_once(' '))
        .filter(|pair| !is_named(pair))
        .collect();
    ensure!(
        missing.is_empty() && offered.contains("vm save_as_template"),
        "views.yaml lacks {missing:?}"
    );
    Ok(())
}

fn with_newest_ids(request: &str, objects: &BTreeSet<String>) -> String {
    let ids: BTreeSet<(i64, &str)> = objects
        .iter()
        .filter_map(|object| {
            let mut words = object.split(' ');
            let kind = words.next()?;
            Some((words.next()?.parse().ok()?, kind))
        })
        .collect();
    ids.iter().rev().fold(request.to_owned(), |request, (id, kind)| {
        request.replace(&format!("${kind}"), &id.to_string())
    })
}

fn send(user: &Tenant, request: &str) -> Result<()> {
    let (request, refusal) = request.split_once(" => ").unwrap_or((request, ""));
    let (route, body) = request.split_at(request.find(" {").unwrap_or(request.len()));
    let answer = user.sunstone(route, body)?;
    ensure!(
        (answer.status == 200) == refusal.is_empty() && answer.body.contains(refusal),
        "{}",
        answer.body
    );
    Ok(())
}

/// Waits until nothing is in an operation, and returns a line for each object.
fn settle(bed: &TestBed) -> Result<BTreeSet<String>> {
    let mut last = String::new();
    until_every(
        POLL_INTERVAL,
        "the end of all operations",
        OPERATION_TIMEOUT,
        || {
            let before = std::mem::replace(&mut last, bed.query(include_str!("views.sql"))?);
            ensure!(before == last && !last.contains("BUSY"), "{last}");
            Ok(last.lines().map(str::to_owned).collect())
        },
    )
}
