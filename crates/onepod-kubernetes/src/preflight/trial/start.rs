//! Pods that run the real programs, with their settings, limits and probes, on scratch data. Pure.
//!
//! A front-end's trial is a new, empty cloud on SQLite. It has neither the address nor the keys of the real database, the hypervisors, the
//! other zones or the backup repository, so it cannot reach them even where no NetworkPolicy is enforced.

use std::collections::BTreeSet;
use std::path::Path;

use k8s_openapi::api::core::v1::{
    Container, PodSpec, ResourceRequirements, SecretVolumeSource, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;

use super::placement::ignore_other_pods;
use crate::preflight::data::Address;
use crate::preflight::database::is_in_pod;
use crate::preflight::quantity::quantity;
use crate::preflight::references;
use crate::preflight::upgrade::Upgrade;
use crate::preflight::workload::{Component, Side, Storage, Workload, containers, scratch, storage};

/// The pod annotation with the names of containers that no trial starts, separated by commas.
pub(super) const SKIP_ANNOTATION: &str = "opennebula-skip-trial";

/// The init container in which the installed MariaDB makes the data directory.
pub(super) const INSTALLED_SERVER: &str = "installed-mariadb";

pub(super) const PASSWORD_KEY: &str = "oneadmin-password";
const PASSWORD_DIRECTORY: &str = "/run/secrets/trial";

/// The bounds of a front-end's requests in a trial.
const LEAST_MEMORY: &str = "512Mi";
const MOST_DISK: &str = "1Gi";

/// The charts' containers that every trial runs.
const OWN: [&str; 3] = ["opennebula", "layout", "mariadb"];

/// The charts' containers that serve only the real pod.
const LEFT_OUT: [&str; 3] = ["route", "discover", "reload-certificate"];

/// The front-end's volumes with the cloud's keys and its declaration.
const WITHHELD_VOLUMES: [&str; 4] = ["secrets", "database-secret", "backup-secret", "onepod-cloud"];

/// The beginnings of the settings that tie a front-end to the real cloud.
const WITHHELD_SETTINGS: [&str; 14] = [
    "DB_",
    "FIREEDGE_KEY",
    "ONE_KEY",
    "ONEADMIN_PASSWORD",
    "ONEPOD_BACKUP_",
    "ONEPOD_CLOUD",
    "ONEPOD_OWN_VOLUME",
    "ONEPOD_POD_UID",
    "ONEPOD_RESTORE_",
    "ONEPOD_STANDBY",
    "ONEPOD_ZONE_",
    "OPENNEBULA_SERVICE_URL",
    "SERVERADMIN_SECRET",
    "SSH_PRIVATE_KEY",
];

/// Runs the server of its arguments until the first start is complete. The mark is that of the chart's `start.sh`.
const INITIALIZE: &str = r#""$@" &
until healthcheck.sh --connect --innodb_initialized 2>/dev/null && [ ! -e /var/lib/mysql/.first-start ]; do
  kill -0 $! || exit
  sleep 0.5
done
kill $! && wait $!"#;

/// The names of the containers that values add to a pod.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Extras {
    /// All that may run, if one of them has changed. An unchanged set has proven itself, and may not be safe to run twice.
    pub(super) started: Vec<String>,
    /// Those that have changed, but could reach the real cloud.
    pub(super) withheld: Vec<String>,
}

pub(super) fn extra_containers(upgrade: &Upgrade<'_>, installed: &Workload, new: &Workload) -> Extras {
    let old_pod = installed.pod(0);
    let mut extras = Extras::default();
    let mut has_changed = false;
    for container in containers(&new.pod(0)) {
        let name = container.name.as_str();
        if OWN.contains(&name) || LEFT_OUT.contains(&name) || is_skipped(new, name) {
            continue;
        }
        let is_changed = !containers(&old_pod).any(|old| old == container);
        if !uses_real_cloud(upgrade, new, container) {
            has_changed |= is_changed;
            extras.started.push(name.to_owned());
        } else if is_changed {
            extras.withheld.push(name.to_owned());
        }
    }
    if !has_changed {
        extras.started.clear();
    }
    extras
}

pub(super) fn is_withheld(setting: &str) -> bool {
    WITHHELD_SETTINGS
        .iter()
        .any(|beginning| setting.starts_with(beginning))
}

fn is_skipped(workload: &Workload, container: &str) -> bool {
    workload
        .pod_annotation(SKIP_ANNOTATION)
        .unwrap_or_default()
        .split(',')
        .any(|name| name.trim() == container)
}

/// Whether an extra container has the database's address or one of the cloud's keys, or may be the database's proxy.
fn uses_real_cloud(upgrade: &Upgrade<'_>, workload: &Workload, container: &Container) -> bool {
    let front_end = upgrade.workload(workload.side, Component::FrontEnd);
    let Some(Address::Server { host, .. }) = front_end.and_then(|front_end| Address::of(upgrade, front_end))
    else {
        return false;
    };
    let volumes = workload.pod(0).volumes.unwrap_or_default();
    let withheld = volumes.iter().filter(|volume| {
        // The containers beside MariaDB use its passwords for the server in their own pod.
        workload.component == Component::FrontEnd && WITHHELD_VOLUMES.contains(&volume.name.as_str())
    });
    let mut secrets: BTreeSet<_> = withheld
        .flat_map(references::of_volume)
        .map(|reference| reference.id)
        .collect();
    secrets.extend(
        upgrade
            .setting(workload, "DB_HOST")
            .and_then(|host| host.origin)
            .map(|(object, _)| object),
    );
    let mut alone = PodSpec {
        containers: vec![container.clone()],
        volumes: Some(volumes),
        ..PodSpec::default()
    };
    drop_unused_volumes(&mut alone);
    let values = container
        .env
        .iter()
        .flatten()
        .filter_map(|variable| variable.value.as_ref());
    let texts = container
        .command
        .iter()
        .chain(&container.args)
        .flatten()
        .chain(values);
    let mut words = texts.flat_map(|text| text.split(|c: char| !c.is_alphanumeric() && !"-.".contains(c)));
    is_in_pod(&host)
        || words.any(|word| word == host || word.starts_with(&format!("{host}.")))
        || references::of_pod(&alone)
            .iter()
            .any(|reference| secrets.contains(&reference.id))
}

pub(super) struct Start<'a> {
    pub(super) upgrade: &'a Upgrade<'a>,
    pub(super) workload: &'a Workload,
    /// The extra containers that run too.
    pub(super) extras: &'a [String],
}

impl Start<'_> {
    /// Why the pod must not be started.
    pub(super) fn objection(&self) -> Option<String> {
        let Self {
            upgrade, workload, ..
        } = self;
        if is_skipped(workload, &workload.main.name) {
            return Some(format!(
                "the annotation {SKIP_ANNOTATION} names its main container"
            ));
        }
        let own_file = workload.locate(Path::new("/etc/one/oned.conf"));
        if own_file.is_some_and(|file| storage(&file.volume) != Storage::Scratch) {
            return Some("its mounted oned.conf could lead a trial to the real database".to_owned());
        }
        let overrides = upgrade
            .file(workload, Path::new(&upgrade.value(workload, "ONEPOD_CONFIG")?))?
            .value?;
        let is_federated = overrides.lines().any(|line| {
            line.trim_start_matches([' ', '"', '\''])
                .to_uppercase()
                .starts_with("FEDERATION")
        });
        is_federated.then(|| "FEDERATION in config.oned could lead a trial to other zones".to_owned())
    }

    /// `secret` has the trial's own password for oneadmin.
    pub(super) fn front_end(&self, pod: PodSpec, secret: &str) -> PodSpec {
        let mut spec = self.on_scratch_data(pod);
        // Only `env` can take away a variable that comes from `envFrom`, and it does so in earlier images too.
        let mut command = vec!["env".to_owned()];
        let mut assignments = vec![
            format!("ONEADMIN_PASSWORD_FILE={PASSWORD_DIRECTORY}/{PASSWORD_KEY}"),
            "DB_BACKEND=sqlite".to_owned(),
        ];
        for (name, input) in self.upgrade.variables(self.workload) {
            let is_discovered = input
                .value
                .is_some_and(|path| path.starts_with("/run/discovered/"));
            if is_discovered {
                // RFC 5737 reserves this address for examples.
                assignments.push(format!("{}=192.0.2.1", name.trim_end_matches("_FILE")));
            }
            if is_discovered || is_withheld(&name) {
                command.push(format!("--unset={name}"));
            }
        }
        command.extend(assignments);
        command.extend(["/usr/local/bin/onepod", "run"].map(str::to_owned));
        let name = "trial-password".to_owned();
        if let Some(main) = spec.containers.first_mut() {
            main.command = Some(command);
            fit_requests(main.resources.get_or_insert_default());
            main.env
                .get_or_insert_default()
                .retain(|variable| !is_withheld(&variable.name));
            let mounts = main.volume_mounts.get_or_insert_default();
            mounts.retain(|mount| {
                !WITHHELD_VOLUMES.contains(&mount.name.as_str())
                    && !mount.mount_path.starts_with("/run/secrets/cloud/")
            });
            mounts.push(VolumeMount {
                name: name.clone(),
                mount_path: PASSWORD_DIRECTORY.to_owned(),
                ..VolumeMount::default()
            });
        }
        let source = SecretVolumeSource {
            secret_name: Some(secret.to_owned()),
            ..SecretVolumeSource::default()
        };
        spec.volumes.get_or_insert_default().push(Volume {
            name,
            secret: Some(source),
            ..Volume::default()
        });
        drop_unused_volumes(&mut spec);
        spec
    }

    /// The new server starts on a directory that the installed server has made, because some options must match the existing files.
    pub(super) fn server(&self, pod: PodSpec, installed: &Workload) -> PodSpec {
        let mut spec = self.on_scratch_data(pod);
        let mut first = Container {
            name: INSTALLED_SERVER.to_owned(),
            startup_probe: None,
            readiness_probe: None,
            liveness_probe: None,
            ports: None,
            ..installed.main.clone()
        };
        let wrapper = ["bash", "-c", INITIALIZE, "initialize"].map(str::to_owned);
        let command = first
            .command
            .take()
            .unwrap_or_else(|| vec!["docker-entrypoint.sh".to_owned()]);
        first.command = Some(wrapper.into_iter().chain(command).collect());
        let volumes = spec.volumes.get_or_insert_default();
        for (index, mut volume) in installed.pod(0).volumes.into_iter().flatten().enumerate() {
            if storage(&volume) == Storage::Projected {
                let name = format!("installed-{index}");
                for mount in first
                    .volume_mounts
                    .iter_mut()
                    .flatten()
                    .filter(|mount| mount.name == volume.name)
                {
                    mount.name.clone_from(&name);
                }
                volume.name = name;
                volumes.push(volume);
            } else if volumes.iter().all(|new| new.name != volume.name) {
                volumes.push(scratch(&volume.name));
            }
        }
        spec.init_containers.get_or_insert_default().insert(0, first);
        drop_unused_volumes(&mut spec);
        spec
    }

    fn on_scratch_data(&self, mut spec: PodSpec) -> PodSpec {
        let runs = |container: &Container| {
            OWN.contains(&container.name.as_str())
                || self.extras.contains(&container.name)
                    && !uses_real_cloud(self.upgrade, self.workload, container)
        };
        spec.containers.retain(runs);
        spec.init_containers.get_or_insert_default().retain(runs);
        for container in spec
            .containers
            .iter_mut()
            .chain(spec.init_containers.iter_mut().flatten())
        {
            // The running pod has the ports of its node.
            for port in container.ports.iter_mut().flatten() {
                port.host_port = None;
            }
        }
        for volume in spec.volumes.iter_mut().flatten() {
            if matches!(storage(volume), Storage::Ephemeral | Storage::Lasting) {
                *volume = scratch(&volume.name);
            }
        }
        if self.workload.side == Side::New {
            references::redirect(&mut spec, |id| self.upgrade.release.copy_of(id));
        }
        ignore_other_pods(&mut spec);
        spec
    }
}

/// A trial gets no uploads, for which a front-end requests disk space. It must not take memory from its neighbours by requesting too little.
fn fit_requests(resources: &mut ResourceRequirements) {
    let size = |amount: &Quantity| quantity(&amount.0);
    let requests = resources.requests.get_or_insert_default();
    if requests.get("ephemeral-storage").and_then(size) > quantity(MOST_DISK) {
        requests.insert("ephemeral-storage".to_owned(), Quantity(MOST_DISK.to_owned()));
    }
    let limit = resources.limits.as_ref().and_then(|limits| limits.get("memory"));
    if requests.get("memory").or(limit).and_then(size) < quantity(LEAST_MEMORY) {
        let lower_limit = limit.filter(|limit| size(limit) < quantity(LEAST_MEMORY));
        requests.insert(
            "memory".to_owned(),
            lower_limit.cloned().unwrap_or(Quantity(LEAST_MEMORY.to_owned())),
        );
    }
}

pub(super) fn drop_unused_volumes(spec: &mut PodSpec) {
    let mounts = containers(spec).flat_map(|container| container.volume_mounts.iter().flatten());
    let used: BTreeSet<_> = mounts.map(|mount| mount.name.clone()).collect();
    spec.volumes
        .get_or_insert_default()
        .retain(|volume| used.contains(&volume.name));
}
