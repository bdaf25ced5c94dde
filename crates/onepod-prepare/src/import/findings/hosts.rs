//! Whether the pod can work with the hypervisors and storage servers of the old cloud.

use std::collections::BTreeMap;
use std::time::Duration;

use one_objects::host;
use onepod_hosts::check::visit::{Obstacle, Role, visit};
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::files::secrets::SecretFiles;
use onepod_settings::extra_files::Place;
use onepod_settings::ssh_key::KEY_FILES;
use serde_json::json;

use super::{Phase, Survey};

const DRY_RUN_TIMEOUT: Duration = Duration::from_mins(2);
/// This time is a part of the outage.
const IMPORT_TIMEOUT: Duration = Duration::from_secs(10);

const SSH_DRIVERS: [&str; 3] = ["kvm", "qemu", "lxc"];

/// The attributes of a datastore with servers, each with that of their user.
const SERVERS: [[&str; 2]; 3] = [
    ["BRIDGE_LIST", ""],
    ["RESTIC_SFTP_SERVER", "RESTIC_SFTP_USER"],
    ["RSYNC_HOST", "RSYNC_USER"],
];

pub(super) async fn findings(survey: &Survey<'_>) -> Result<Vec<String>, BoxError> {
    let mut findings = Vec::new();
    let mut targets = targets(survey).await?;
    if survey.settings.advertised().ssh_address.is_none()
        && targets.values().any(|role| *role == Role::Hypervisor)
    {
        findings.push(
            "The front-end has no address for the hosts. Set service.hypervisors.type to LoadBalancer or \
             NodePort: see docs/hypervisors.md."
                .to_owned(),
        );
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
            onepod_os::format::count(targets.len(), "machine", "machines")
        );
        let secrets = SecretFiles::new(survey.paths)?;
        let timeout = if survey.phase == Phase::DryRun {
            DRY_RUN_TIMEOUT
        } else {
            IMPORT_TIMEOUT
        };
        let release = onepod_render::release(survey.paths);
        for (name, obstacle) in visit(
            &targets,
            &release,
            &ssh_options(survey, &secrets)?,
            timeout,
            survey.tools,
        )
        .await
        {
            obstacles.entry(obstacle).or_default().push(name);
        }
    }
    findings.extend(obstacles.iter().map(|(obstacle, names)| match obstacle {
        Obstacle::Unresolved => format!(
            "{} Add them to your DNS, or set hostAliases: {}",
            obstacle.describe(names),
            aliases(names, survey)
        ),
        _ => obstacle.describe(names),
    }));
    Ok(findings)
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
            if SSH_DRIVERS.contains(&host.text_at("VM_MAD"))
                && host.number("STATE") != Some(host::State::Offline)
            {
                targets.insert(host.text_at("NAME").to_owned(), Role::Hypervisor);
            }
        })
        .await?;
    Ok(targets)
}

/// Gives ssh copies of the keys, settings and known hosts that the front-end will have, so that it changes none of them.
fn ssh_options(survey: &Survey<'_>, secrets: &SecretFiles) -> Result<Vec<String>, BoxError> {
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
        if let Some(key) = given.map(|key| key.pem().expose().to_owned()).or(read(name)?) {
            options.push(option("-i", name, &key)?);
        }
    }
    Ok(options)
}

fn aliases(logins: &[String], survey: &Survey<'_>) -> serde_json::Value {
    let names = logins
        .iter()
        .filter_map(|login| login.rsplit('@').next())
        .map(str::to_lowercase);
    names.map(|name| json!({"ip": survey.source.machine.hosts.get(&name).map_or("ADDRESS".to_owned(), ToString::to_string), "hostnames": [name]})).collect()
}
