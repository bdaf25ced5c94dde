//! A login to the machines of a cloud that another front-end still manages. It changes nothing there, and forwards no agent.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use onepod_os::elsewhere::REMOVE_HOST;
use onepod_os::process::tool::Tools;

use super::probe::Facts;
use super::verdict::{SshFailure, login};
use crate::shell::{Shell, whole_error};

const SCRIPT: &str = r#"fact() { printf '\nonepod\t%s\t0\t%s\n' "$@"; }
[ ! -e /usr/bin/oned ] || fact oned yes
for package in opennebula-node-lxc opennebula-node-kvm; do
  version=$(dpkg-query -Wf '${db:Status-Status} ${Version}' $package | grep ^installed || rpm -q --qf 'installed %{VERSION}' $package) &&
    fact version "${version#* }"
done 2>/dev/null; true"#;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Role {
    Hypervisor,
    /// Needs no package.
    Storage,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Obstacle {
    Unresolved,
    /// With the reason and the remedy.
    NoLogin(String),
    /// The packages of a machine share one release, so a new node package would replace this front-end.
    FrontEnd,
    /// The release of its node package, which is not that of the image.
    Package(String),
}

impl Obstacle {
    pub fn describe(&self, names: &[String]) -> String {
        let names = names.join(", ");
        match self {
            Self::Unresolved => format!("The pod cannot resolve {names}."),
            Self::NoLogin(reason) => format!("The pod cannot log in to {names}: {reason}."),
            Self::FrontEnd => format!(
                "The old front-end's machine is also a hypervisor: {names}. A new node package would \
                 replace that front-end, and a copy of its datastores would have the disks of running \
                 guests. Run {REMOVE_HOST}."
            ),
            Self::Package(version) => format!(
                "The node package of {names} is {version}, and the drivers need that of their own release. \
                 Run the script of `onepod host join-script --upgrade` there."
            ),
        }
    }
}

/// `targets` are destinations of ssh, which all share the timeout.
pub async fn visit(
    targets: &BTreeMap<String, Role>,
    release: &str,
    ssh_options: &[String],
    timeout: Duration,
    tools: &Tools,
) -> Vec<(String, Obstacle)> {
    let options: Vec<_> = ssh_options.iter().map(String::as_str).chain(["-a"]).collect();
    let shell = Shell::new(tools, timeout).with_options(&options);
    let outputs = join_all(
        targets
            .keys()
            .map(|name| shell.output(Some(name), &["sh", "-c", SCRIPT], "")),
    )
    .await;
    let obstacles = targets.iter().zip(outputs).filter_map(|((name, role), output)| {
        let obstacle = match output {
            Ok(_) if *role == Role::Storage => None,
            Ok(output) => of_hypervisor(&Facts::parse(&output), release),
            Err(error) => Some(of_failure(&whole_error(&error), name)),
        };
        Some((name.clone(), obstacle?))
    });
    obstacles.collect()
}

fn of_hypervisor(facts: &Facts, release: &str) -> Option<Obstacle> {
    if facts.get("oned").is_ok() {
        return Some(Obstacle::FrontEnd);
    }
    let version = facts.get("version").unwrap_or("missing").split('-').next()?;
    (version != release).then(|| Obstacle::Package(version.to_owned()))
}

fn of_failure(output: &str, name: &str) -> Obstacle {
    if matches!(SshFailure::of(output), SshFailure::Name) {
        return Obstacle::Unresolved;
    }
    let verdict = login(Some(output), name);
    Obstacle::NoLogin(format!(
        "{}. Remedy: {}",
        verdict.detail.trim_end_matches('.'),
        verdict.remedy.unwrap_or_default()
    ))
}
