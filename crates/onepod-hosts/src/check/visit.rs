//! A login to the machines of a cloud that another front-end still manages. It changes nothing there, and forwards no agent.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use onepod_os::elsewhere::REMOVE_HOST;
use onepod_os::error::BoxError;
use onepod_os::process::tool::Tools;

use super::probe::Facts;
use super::verdict::{SshFailure, login};
use crate::shell::{Shell, whole_error};

const SCRIPT: &str = r#"fact() { printf '\nonepod\t%s\t0\t%s\n' "$@"; }
[ ! -e /usr/bin/oned ] || fact oned yes
[ ! -r /etc/os-release ] || (. /etc/os-release; fact system "$PRETTY_NAME"; fact distribution "$VERSION_ID $ID $ID_LIKE")
for package in opennebula-node-lxc opennebula-node-kvm; do
  version=$(dpkg-query -Wf '${db:Status-Status} ${Version}' $package | grep ^installed || rpm -q --qf 'installed %{VERSION}' $package) &&
    fact version "${version#* }"
done 2>/dev/null; true"#;

/// Prints a line that tells a machine from others, whichever name and user have led there.
pub const IDENTITY: &str = r#"echo "identity $(uname -n) $(cat /etc/machine-id)""#;

/// The oldest major versions of Debian, Ubuntu and the RHEL family with packages of OpenNebula, from a release on
/// (`share/install_gems`, and the vendor's platform notes).
const OLDEST_SYSTEMS: [([u32; 2], [u32; 3]); 2] = [([7, 2], [12, 22, 9]), ([7, 0], [11, 22, 8])];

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
    /// The name of its operating system, for which the release of the image has no package.
    System(String),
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
            Self::System(system) => format!(
                "This release of OpenNebula does not support {system}, the operating system of {names}. Upgrade it before the move, \
                 or move the guests to other hosts and set these offline."
            ),
        }
    }
}

/// Logs in with keys that are not the front-end's yet.
pub struct Visitor<'a> {
    ssh_options: Vec<&'a str>,
    timeout: Duration,
    tools: &'a Tools,
}

impl<'a> Visitor<'a> {
    pub fn new(ssh_options: &'a [String], timeout: Duration, tools: &'a Tools) -> Self {
        Self {
            ssh_options: ssh_options.iter().map(String::as_str).chain(["-a"]).collect(),
            timeout,
            tools,
        }
    }

    /// The output of a script that succeeds.
    pub async fn run(&self, destination: &str, script: &str) -> Result<String, BoxError> {
        self.shell()
            .output(Some(destination), &["sh", "-c", script], "")
            .await
    }

    /// What [`IDENTITY`] prints at each destination that answers.
    pub async fn identities(&self, destinations: &[&str]) -> BTreeMap<String, String> {
        let outputs = self.run_everywhere(destinations, IDENTITY).await;
        let identity = |(name, output): (&&str, Result<String, _>)| {
            Some(((*name).to_owned(), output.ok()?.lines().next_back()?.to_owned()))
        };
        destinations.iter().zip(outputs).filter_map(identity).collect()
    }

    async fn run_everywhere(&self, destinations: &[&str], script: &str) -> Vec<Result<String, BoxError>> {
        let shell = self.shell();
        let command = ["sh", "-c", script];
        join_all(
            destinations
                .iter()
                .map(|name| shell.output(Some(name), &command, "")),
        )
        .await
    }

    fn shell(&self) -> Shell<'_> {
        Shell::new(self.tools, self.timeout).with_options(&self.ssh_options)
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
    let destinations: Vec<_> = targets.keys().map(String::as_str).collect();
    let outputs = Visitor::new(ssh_options, timeout, tools)
        .run_everywhere(&destinations, SCRIPT)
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
    if version == release {
        return None;
    }
    if is_too_old(facts.get("distribution").unwrap_or_default(), release) == Some(true) {
        return Some(Obstacle::System(
            facts.get("system").unwrap_or_default().to_owned(),
        ));
    }
    Some(Obstacle::Package(version.to_owned()))
}

/// `distribution` has `VERSION_ID`, `ID` and `ID_LIKE`. `None` for one whose versions mean nothing here.
fn is_too_old(distribution: &str, release: &str) -> Option<bool> {
    let mut numbers = release.split('.').map(|number| number.parse::<u32>().ok());
    let release = [numbers.next()??, numbers.next()??];
    let (_, [debian, ubuntu, rhel]) = OLDEST_SYSTEMS.into_iter().find(|(since, _)| release >= *since)?;
    let words: Vec<_> = distribution.split_whitespace().collect();
    let (version, names) = words.split_first()?;
    let oldest = match names {
        ["debian", ..] => debian,
        ["ubuntu", ..] => ubuntu,
        _ if names.contains(&"rhel") => rhel,
        _ => return None,
    };
    Some(version.split('.').next()?.parse::<u32>().ok()? < oldest)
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

#[test]
fn a_system_without_the_new_package_is_named() {
    for (distribution, package, release, expected) in [
        (
            "8.10 almalinux rhel centos fedora",
            "6.10.0",
            "7.4.0",
            Some("System"),
        ),
        ("8.10 rhel fedora", "7.0.1", "7.2.0", Some("System")),
        ("11 debian", "6.10.0", "7.4.0", Some("System")),
        ("20.04 ubuntu debian", "6.10.0", "7.0.2", Some("System")),
        ("11 debian", "6.10.0", "7.0.2", Some("Package")),
        ("9.4 almalinux rhel", "6.10.0", "7.4.0", Some("Package")),
        ("22.04 ubuntu debian", "6.10.0", "7.4.0", Some("Package")),
        ("15.6 opensuse-leap suse", "6.10.0", "7.4.0", Some("Package")),
        ("11 debian", "7.4.0-1", "7.4.0", None),
    ] {
        let facts = Facts::parse(&format!(
            "onepod\tdistribution\t0\t{distribution}\nonepod\tversion\t0\t{package}"
        ));
        let obstacle = of_hypervisor(&facts, release).map(|obstacle| format!("{obstacle:?}"));
        let kind = obstacle.as_deref().and_then(|text| text.split('(').next());
        assert_eq!(kind, expected, "{distribution} with {release}");
    }
}
