//! Whether the pod can work with the hypervisors and storage servers of the old cloud.

use std::collections::BTreeMap;
use std::time::Duration;

use one_objects::host;
use one_xmlrpc::Element;
use onepod_hosts::check::visit::{Obstacle, Role, Visitor, visit};
use onepod_os::error::BoxError;
use onepod_os::files::secrets::SecretFiles;
use onepod_os::{files, format};
use onepod_settings::extra_files::Place;
use onepod_settings::ssh_key::KEY_FILES;
use serde_json::{Value, json};

use super::{Finding, Phase, Survey, Topic};
use crate::import::Plan;

const DRY_RUN_TIMEOUT: Duration = Duration::from_mins(2);
/// This time is a part of the outage.
const IMPORT_TIMEOUT: Duration = Duration::from_secs(10);

const UNKNOWN_ADDRESS: &str = "ADDRESS";

const SSH_DRIVERS: [&str; 3] = ["kvm", "qemu", "lxc"];

/// The attributes of a datastore with servers, each with that of their user.
const SERVERS: [[&str; 2]; 3] = [
    ["BRIDGE_LIST", ""],
    ["RESTIC_SFTP_SERVER", "RESTIC_SFTP_USER"],
    ["RSYNC_HOST", "RSYNC_USER"],
];

pub(super) async fn findings(survey: &Survey<'_>) -> Result<Vec<Finding>, BoxError> {
    let mut findings = Vec::new();
    let mut targets = targets(survey).await?;
    if survey.settings.advertised().ssh_address.is_none()
        && targets.values().any(|role| *role == Role::Hypervisor)
    {
        findings.push(Finding::fatal(
            "The front-end has no address for the hosts. Set service.hypervisors.type to LoadBalancer or \
             NodePort: see docs/hypervisors.md.",
        ));
    }
    let mut obstacles: BTreeMap<Obstacle, Vec<String>> = BTreeMap::new();
    for (name, _) in targets.extract_if(.., |name, role| {
        *role == Role::Hypervisor && survey.source.machine.is_named(name)
    }) {
        obstacles.entry(Obstacle::FrontEnd).or_default().push(name);
    }
    if !targets.is_empty() {
        tracing::info!(
            "import: logging in to {}",
            format::count(targets.len(), "machine", "machines")
        );
    }
    for (name, obstacle) in visit_all(&targets, survey).await? {
        obstacles.entry(obstacle).or_default().push(name);
    }
    findings.extend(
        obstacles
            .iter()
            .map(|(obstacle, names)| finding(obstacle, names, survey)),
    );
    findings.extend(offline(survey).await?);
    Ok(findings)
}

/// A check visits a machine whose name only the old machine knows by its address too, so that one run finds all that it needs.
async fn visit_all(
    targets: &BTreeMap<String, Role>,
    survey: &Survey<'_>,
) -> Result<Vec<(String, Obstacle)>, BoxError> {
    let secrets = SecretFiles::new(survey.paths)?;
    let options = ssh_options(survey, &secrets)?;
    let timeout = if survey.phase == Phase::Imported {
        IMPORT_TIMEOUT
    } else {
        DRY_RUN_TIMEOUT
    };
    let release = onepod_render::release(survey.paths);
    let mut found = visit(targets, &release, &options, timeout, survey.tools).await;
    if survey.phase != Phase::Check {
        return Ok(found);
    }
    let mut names = BTreeMap::new();
    for (login, _) in found
        .iter()
        .filter(|(_, obstacle)| *obstacle == Obstacle::Unresolved)
    {
        let name = without_user(login);
        if let Some(address) = survey.source.machine.hosts.get(&name.to_lowercase()) {
            names.insert(
                format!("{}{address}", &login[..login.len() - name.len()]),
                login.clone(),
            );
        }
    }
    let by_address = names
        .iter()
        .map(|(address, login)| (address.clone(), targets[login]))
        .collect();
    let mut more = visit(&by_address, &release, &options, timeout, survey.tools).await;
    // The settings of ssh for the name may not apply to the address.
    more.retain(|(_, obstacle)| !matches!(obstacle, Obstacle::NoLogin(_)));
    found.extend(
        more.into_iter()
            .map(|(address, obstacle)| (names[&address].clone(), obstacle)),
    );
    Ok(found)
}

fn finding(obstacle: &Obstacle, names: &[String], survey: &Survey<'_>) -> Finding {
    let text = obstacle.describe(names);
    match obstacle {
        Obstacle::Unresolved if survey.phase == Phase::Check => {
            let mut known = aliases(names, survey);
            known.retain(|alias| alias["ip"] != UNKNOWN_ADDRESS);
            let values = (!known.is_empty()).then(|| json!({"hostAliases": known}));
            Finding::blocking(
                Topic::Hosts,
                format!("{text} Add them to your DNS, or to hostAliases."),
            )
            .with_values(values.unwrap_or_default())
        }
        Obstacle::Unresolved => Finding::blocking(
            Topic::Hosts,
            format!(
                "{text} Add them to your DNS, or set hostAliases: {}",
                json!(aliases(names, survey))
            ),
        ),
        Obstacle::Package(version) if survey.phase == Phase::Check => Finding::automatic(format!(
            "The node package of {} is {version}. The move upgrades it and restarts libvirt, and no guest reboots.",
            names.join(", ")
        )),
        Obstacle::FrontEnd => Finding::fatal(text),
        _ => Finding::blocking(Topic::Hosts, text),
    }
}

async fn offline(survey: &Survey<'_>) -> Result<Option<Finding>, BoxError> {
    let mut names = Vec::new();
    let add = |_, host: &Element| {
        if is_reached_with_ssh(host) && host.number("STATE") == Some(host::State::Offline) {
            names.push(host.text_at("NAME").to_owned());
        }
    };
    survey.tables.each("host_pool", add).await?;
    Ok((!names.is_empty()).then(|| {
        Finding::later(format!(
            "Offline hosts are neither checked nor joined: {}. Before you enable one, run the script of \
             `onepod host join-script --upgrade` there.",
            names.join(", ")
        ))
    }))
}

/// The identity of each host that lets the pod in, by the host's name.
pub(in crate::import) async fn identities(
    plan: &Plan,
    survey: &Survey<'_>,
) -> Result<BTreeMap<String, String>, BoxError> {
    let secrets = SecretFiles::new(survey.paths)?;
    let options = ssh_options(survey, &secrets)?;
    let names: Vec<_> = plan.hosts.iter().map(|host| host.machine.name.as_str()).collect();
    Ok(Visitor::new(&options, DRY_RUN_TIMEOUT, survey.tools)
        .identities(&names)
        .await)
}

pub(in crate::import) fn is_reached_with_ssh(host: &Element) -> bool {
    SSH_DRIVERS.contains(&host.text_at("VM_MAD"))
}

/// By their names for ssh.
async fn targets(survey: &Survey<'_>) -> Result<BTreeMap<String, Role>, BoxError> {
    let mut targets = BTreeMap::new();
    survey
        .tables
        .each("datastore_pool", |_, datastore| {
            for attributes in SERVERS {
                let [names, user] = attributes.map(|name| datastore.text_at(&format!("TEMPLATE/{name}")));
                let login = if user.is_empty() {
                    String::new()
                } else {
                    format!("{user}@")
                };
                let names = names
                    .split_whitespace()
                    .filter(|name| !survey.source.machine.is_named(name));
                targets.extend(names.map(|name| (format!("{login}{name}"), Role::Storage)));
            }
        })
        .await?;
    survey
        .tables
        .each("host_pool", |_, host| {
            if is_reached_with_ssh(host) && host.number("STATE") != Some(host::State::Offline) {
                targets.insert(host.text_at("NAME").to_owned(), Role::Hypervisor);
            }
        })
        .await?;
    Ok(targets)
}

/// Gives ssh copies of the keys, settings and known hosts that the front-end will have, so that it changes none of them.
pub(super) fn ssh_options(survey: &Survey<'_>, secrets: &SecretFiles) -> Result<Vec<String>, BoxError> {
    let imported = survey.home.join(".ssh");
    let directory = if imported.is_dir() {
        imported
    } else {
        survey.paths.ssh_dir()
    };
    let read = |name: &str| files::read_text(&directory.join(name));
    let option = |option: &str, name: &str, text: &str| {
        secrets
            .write(name, text)
            .map(|path| format!("{option}{}", path.display()))
    };
    let given = survey
        .settings
        .extra_files()
        .iter()
        .find(|file| file.place == Place::SshClient);
    let config = given
        .map(|file| String::from_utf8_lossy(&file.content).into_owned())
        .or(read("config")?);
    let known = format!(
        "{}\n{}",
        survey.settings.known_hosts().unwrap_or_default(),
        read("known_hosts")?.unwrap_or_default()
    );
    let mut options = vec![
        option(
            "-F",
            "config",
            config.as_deref().unwrap_or("StrictHostKeyChecking accept-new\n"),
        )?,
        option("-oUserKnownHostsFile=", "known_hosts", &known)?,
    ];
    for name in KEY_FILES {
        let given = survey.settings.ssh_key().filter(|key| key.file_name() == name);
        let given = given.map(|key| key.pem().expose().to_owned());
        // A move puts the old key into the Secret, whereas a start after an import replaces it with the Secret's.
        let key = if survey.phase == Phase::Check {
            read(name)?.or(given)
        } else {
            given.or(read(name)?)
        };
        if let Some(key) = key {
            options.push(option("-i", name, &key)?);
        }
    }
    Ok(options)
}

fn aliases(logins: &[String], survey: &Survey<'_>) -> Vec<Value> {
    let alias = |login: &String| {
        let name = without_user(login).to_lowercase();
        let address = survey.source.machine.hosts.get(&name);
        json!({"ip": address.map_or(UNKNOWN_ADDRESS.to_owned(), ToString::to_string), "hostnames": [name]})
    };
    logins.iter().map(alias).collect()
}

fn without_user(login: &str) -> &str {
    login.rsplit('@').next().unwrap_or(login)
}
