//! What some tests of the crates and charts need from the machine. Such a test fails without it, so it is skipped here instead.

use std::net::{Ipv6Addr, TcpListener};
use std::path::Path;

use crate::machine::abilities;
use crate::nextest::Missing;
use crate::repo::Repo;
use crate::tools::{HELM, HELM3, PROMTOOL};

const PODS: &str = "binary_id(onepod::it) & test(/^(ssh|prepare::mounts)::/)";
const OTHER_USER: &str = "binary_id(onepod::it) & test(refuses_a_volume_of_another_user)";
/// As root, these tests become another user.
const ORDINARY_USER: &str =
    "(binary_id(onepod::it) & test(/^prepare::program::/)) | (package(support) & test(/^mariadb::/))";
const NAMESPACES: &str = "(binary_id(onepod::it) & not test(/^(saml|prepare::(volume|database|import|lock))::/)) \
     | (package(xtask) & test(a_node_covers_a_file))";
const RECORDINGS: &str =
    "(package(one-xmlrpc) & test(/::recorded::/)) | (package(onesim) & test(/^answers::|observed/))";

/// Packages of the distribution, and the tests that need them.
const PACKAGES: [(&[&str], &str); 12] = [
    (
        &["git"],
        "package(xtask) & test(/^(release::(chart::checkout|report)|site::publish)::/)",
    ),
    (&["curl"], "package(xtask) & test(/^tools::installers::/)"),
    (
        &["mariadb-server"],
        "binary_id(onepod::it) & test(no_authentication_plugin)",
    ),
    (
        &["mariadb-server-core", "mariadb-client"],
        "(binary_id(onepod::it) & test(/^prepare::(database|import|lock|migrate)::/)) | (binary_id(onesim::it) & test(/^(database|migration)::/)) \
         | (package(support) & test(/^mariadb::/))",
    ),
    (
        &["sqlite3"],
        "binary_id(onepod::it) & test(/^prepare::migrate::/)",
    ),
    (
        &["ruby", "ruby-webrick", "nodejs"],
        "binary_id(onesim::it) & test(/^servers::/)",
    ),
    (&["ruby", "ruby-saml"], "binary_id(onepod::it) & test(/^saml::/)"),
    (
        &["ruby", "qemu-utils"],
        "package(onepod-guests) & test(/^scan::/)",
    ),
    (&["python3-venv"], "binary_id(onesim::it) & test(/^pyone::/)"),
    (
        &["openssh-server", "openssh-client", "rsync", "iproute2"],
        "(package(onepod) | package(onepod-prepare)) & test(/^ssh::/)",
    ),
    (
        &["dpkg", "apt-utils", "gnupg", "gpgv"],
        "(binary_id(onesim::it) & test(/^packages::/)) | (package(xtask) & test(/^release::(detect|report|repository)::|waits_for_another_apt/))",
    ),
    (
        &["chromium", "fonts-dejavu-core"],
        "binary_id(onepod::it) & test(/^browser::/)",
    ),
];

/// `fixtures` is the folder with the vendor's files.
pub(super) fn missing(repo: &Repo, fixtures: Option<&Path>) -> Vec<Missing> {
    let mut missing = Missing::packages(&PACKAGES);
    let mut need = |is_met: bool, what: &str, tests| {
        let what = what.to_owned();
        missing.extend((!is_met).then_some(Missing { what, tests }));
    };
    need(
        abilities::can_imitate_pods(),
        "root with CAP_SYS_ADMIN and CAP_NET_ADMIN: see \"Privileges\" in CONTRIBUTING.md",
        PODS,
    );
    need(
        abilities::can_act_for_other_users(),
        "root that can become another user: see \"Privileges\" in CONTRIBUTING.md",
        if abilities::is_root() {
            ORDINARY_USER
        } else {
            OTHER_USER
        },
    );
    need(
        abilities::can_create_namespaces(),
        "namespaces: allow user namespaces, or use root with CAP_SYS_ADMIN",
        NAMESPACES,
    );
    need(
        TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).is_ok(),
        "IPv6 on loopback",
        "package(one-xmlrpc) & test(with_its_ipv6_address)",
    );
    let [helm4, helm3] = [HELM, HELM3].map(|helm| helm.find(repo).is_some());
    need(
        helm4 || helm3,
        "Helm: install it, micromamba or Go",
        "package(chart-tests)",
    );
    need(
        helm4,
        "Helm 4: install it, micromamba or Go",
        "(package(chart-tests) & test(/^notes::/)) | (package(xtask) & test(/^release::chart::package::/))",
    );
    need(
        PROMTOOL.find(repo).is_some(),
        "promtool: apt-get install prometheus",
        "package(chart-tests) & test(promtool)",
    );
    let has_recordings = |folder: &Path| {
        ["xmlrpc", "observed", "7.0.2"]
            .iter()
            .all(|name| folder.join(name).is_dir())
    };
    need(
        fixtures.is_none_or(has_recordings),
        "recordings of a real front-end in OPENNEBULA_FIXTURES",
        RECORDINGS,
    );
    missing
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::apt::CRATES;

    #[test]
    fn root_installs_every_package_that_tests_need() {
        for package in PACKAGES.iter().flat_map(|(packages, _)| *packages) {
            assert!(CRATES.iter().any(|(_, name)| name == package), "{package}");
        }
    }
}
