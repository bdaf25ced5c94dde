//! A small pod that tries a new password on the backup repository, and only reads. Pure.

use std::path::Path;

use k8s_openapi::api::core::v1::PodSpec;

use super::placement::{NOT_FOUND, beside_installed, small};
use super::start::drop_unused_volumes;
use crate::preflight::references;
use crate::preflight::upgrade::Upgrade;
use crate::preflight::workload::{Storage, Workload, scratch, storage};

/// The pod ends with 0 if the password opens the repository, and with [`NOT_FOUND`] if it does not.
pub(super) fn login(upgrade: &Upgrade<'_>, installed: &Workload, new: &Workload, job: &PodSpec) -> PodSpec {
    let script = format!(
        r#"answer=$(timeout 30 env "$@" DB_BACKEND=sqlite onepod backup list 2>&1) && exit
case $answer in *"wrong password"*) exit {NOT_FOUND} ;; esac
exit 1"#
    );
    let mut container = small(&new.main, job, &["sh", "-c", &script, "login"]);
    // The other settings may name files that only the real pod has.
    let is_other = |name: &String| {
        let is_setting = name.ends_with("_FILE")
            || ["DB_", "ONEPOD_", "OPENNEBULA_"]
                .iter()
                .any(|prefix| name.starts_with(prefix));
        is_setting
            && !["ONEPOD_BACKUP_", "ONEPOD_EXTRA_CAS", "AWS_"]
                .iter()
                .any(|prefix| name.starts_with(prefix))
    };
    let others = upgrade.variables(new).into_keys().filter(is_other);
    container.args = Some(others.map(|name| format!("--unset={name}")).collect());
    container.env.clone_from(&new.main.env);
    container.env_from.clone_from(&new.main.env_from);
    container.volume_mounts.clone_from(&new.main.volume_mounts);
    // restic needs more memory for a key than the Job may use.
    container.resources.get_or_insert_default().limits =
        new.main.resources.clone().and_then(|resources| resources.limits);

    let directory = upgrade
        .value(new, "ONEPOD_BACKUP_REPOSITORY")
        .and_then(|path| new.locate(Path::new(&path)));
    let mut volumes = new.pod(0).volumes.unwrap_or_default();
    for volume in volumes
        .iter_mut()
        .filter(|volume| storage(volume) != Storage::Projected)
    {
        if directory
            .as_ref()
            .is_none_or(|directory| directory.volume != *volume)
        {
            *volume = scratch(&volume.name);
        } else if let Some(claim) = &mut volume.persistent_volume_claim {
            claim.read_only = Some(true);
        }
    }
    let mut spec = beside_installed(container, volumes, new, Some(installed));
    drop_unused_volumes(&mut spec);
    references::redirect(&mut spec, |id| upgrade.release.copy_of(id));
    spec
}
