//! The operator's logins as root to the hosts, and to the other servers of a Raft cluster.
//!
//! A name can lead the operator's ssh to another machine than the old front-end's, so a login counts only at the right machine.

use std::collections::BTreeMap;

use onepod_prepare::import::{Assessment, Finding, Peer, Topic};
use serde::{Deserialize, Serialize};

use crate::instruction::Kind;
use crate::old_machine::{self, Facts};

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Login {
    name: String,
    expected: Expected,
    /// The destinations of ssh that are left to try.
    candidates: Vec<String>,
    failures: Vec<String>,
    /// The destination that has worked.
    found: Option<String>,
}

#[derive(Debug, Serialize, Deserialize)]
enum Expected {
    /// With the identity that the pod has seen.
    Host(String),
    /// With the digest of the cloud's key.
    Server(Option<String>),
}

/// Leaves out the hosts that the pod cannot log in to, which the assessment names. `old` is the operator's `USER@OLD`.
pub(crate) fn plan(assessment: &Assessment, old: &str, facts: &Facts) -> Vec<Login> {
    let user = old
        .rsplit_once('@')
        .map_or_default(|(user, _)| format!("{user}@"));
    let login = |peer: &Peer, expected| {
        // A name that the old machine has in /etc/hosts is seldom in the DNS.
        let places = peer
            .address
            .map(|address| address.to_string())
            .into_iter()
            .chain([peer.name.clone()]);
        Login {
            name: peer.name.clone(),
            expected,
            candidates: places
                .filter(|place| is_one_word(place))
                .map(|place| format!("{user}{place}"))
                .collect(),
            failures: Vec::new(),
            found: None,
        }
    };
    let hosts = assessment.plan.hosts.iter().filter_map(|host| {
        let identity = assessment.identities.get(&host.machine.name)?;
        Some(login(&host.machine, Expected::Host(identity.clone())))
    });
    let servers = assessment.plan.servers.iter();
    hosts
        .chain(servers.map(|server| login(server, Expected::Server(facts.cloud.clone()))))
        .collect()
}

/// The name comes from the old database, and becomes an argument of the operator's ssh.
fn is_one_word(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || "-._:".contains(letter))
}

pub(crate) fn next_question(logins: &[Login]) -> Option<Kind> {
    let machines: Vec<_> = logins
        .iter()
        .filter_map(|login| login.candidates.first().cloned())
        .collect();
    (!machines.is_empty()).then(|| Kind::Ask {
        machines,
        script: old_machine::facts_script(),
    })
}

pub(crate) fn receive(logins: &mut [Login], answers: &BTreeMap<String, Result<String, String>>) {
    for login in logins.iter_mut().filter(|login| !login.candidates.is_empty()) {
        let destination = login.candidates.remove(0);
        match answers.get(&destination) {
            Some(Ok(output)) if login.expected.is(&Facts::parse(output)) => {
                login.candidates.clear();
                login.found = Some(destination);
            }
            Some(Ok(_)) => login.failures.push(format!("{destination} is another machine")),
            Some(Err(error)) => login.failures.push(format!("{destination}: {error}")),
            None => login.failures.push(format!("{destination}: no answer")),
        }
    }
}

pub(crate) fn findings(logins: &[Login]) -> Vec<Finding> {
    let finding = |login: &Login| {
        let (name, failures) = (&login.name, login.failures.join("; "));
        match login.expected {
            Expected::Host(_) => Finding::blocking(
                Topic::Hosts,
                format!(
                    "Your ssh cannot run a script as root on host {name} ({failures}). Add it to your ssh configuration, or join it \
                     yourself later, with the script of `onepod host join-script --upgrade`."
                ),
            ),
            Expected::Server(_) => Finding::fatal(format!(
                "Your ssh cannot stop the Raft server {name} ({failures}). Add it to your ssh configuration. If it is gone for \
                 good, delete it from the old zone."
            )),
        }
    };
    logins
        .iter()
        .filter(|login| login.found.is_none())
        .map(finding)
        .collect()
}

pub(crate) fn of_hosts(logins: &[Login]) -> Vec<String> {
    let hosts = logins
        .iter()
        .filter(|login| matches!(login.expected, Expected::Host(_)));
    hosts.filter_map(|login| login.found.clone()).collect()
}

pub(crate) fn of_servers(logins: &[Login]) -> Vec<String> {
    let servers = logins
        .iter()
        .filter(|login| matches!(login.expected, Expected::Server(_)));
    servers.filter_map(|login| login.found.clone()).collect()
}

impl Expected {
    fn is(&self, facts: &Facts) -> bool {
        match self {
            Self::Host(identity) => facts.identity == *identity,
            Self::Server(cloud) => facts.cloud == *cloud,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn logins(name: &str) -> Vec<Login> {
        let assessment = json!({
            "summary": "", "findings": [], "identities": {name: "identity kvm-1 a"},
            "plan": {"folders": [], "servers": [], "hosts": [{"id": 0, "is_disabled": false, "machine": {"name": name, "address": "192.0.2.11"}}]},
        });
        plan(
            &serde_json::from_value(assessment).unwrap(),
            "admin@old",
            &Facts::default(),
        )
    }

    fn answer(logins: &mut [Login], destination: &str, identity: &str) {
        receive(
            logins,
            &[(destination.to_owned(), Ok(identity.to_owned()))].into(),
        );
    }

    #[test]
    fn a_host_is_joined_only_where_the_pod_has_seen_it() {
        let mut logins = logins("kvm-1");
        answer(&mut logins, "admin@192.0.2.11", "identity kvm-1 b");
        assert!(
            findings(&logins)[0]
                .text
                .contains("admin@192.0.2.11 is another machine")
        );
        answer(&mut logins, "admin@kvm-1", "identity kvm-1 a");
        assert_eq!(of_hosts(&logins), ["admin@kvm-1"]);
        assert!(findings(&logins).is_empty() && next_question(&logins).is_none());
    }

    #[test]
    fn a_name_is_never_an_option_of_ssh() {
        for name in ["-oProxyCommand=x", "a b", "a;b"] {
            assert_eq!(logins(name)[0].candidates, ["admin@192.0.2.11"]);
        }
    }
}
