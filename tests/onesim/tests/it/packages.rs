//! The .debs and their signed repository.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::front_end::{PROGRAM, assert_contains, outcome};

const NAMES: [&str; 11] = [
    "opennebula",
    "opennebula-common",
    "opennebula-fireedge",
    "opennebula-flow",
    "opennebula-gate",
    "opennebula-guacd",
    "opennebula-libs",
    "opennebula-migration",
    "opennebula-node-kvm",
    "opennebula-rubygems",
    "opennebula-tools",
];

/// Commands of the vendor's units, files that the image needs, and files over which a user may mount its own, as `dpkg-deb -c` lists them.
const PACKAGED_PATHS: [&str; 27] = [
    "./usr/bin/oned -> /usr/lib/onesim/onesim",
    "./usr/bin/onedb -> /usr/lib/onesim/onesim",
    "./usr/bin/oneuser -> /usr/lib/onesim/onesim",
    "./usr/lib/one/onehem/onehem-server.rb",
    "./usr/lib/one/oneflow/oneflow-server.rb",
    "./usr/lib/one/onegate/onegate-server.rb",
    "./usr/lib/one/fireedge/dist/index.js",
    "./usr/share/one/guacd/sbin/guacd -> /usr/lib/onesim/onesim",
    "./usr/lib/one/sh/override/ssh",
    "./usr/lib/one/sh/ssh-socks-cleaner",
    "./usr/share/one/ssh/config",
    "./etc/one/oned.conf",
    "./etc/one/monitord.conf",
    "./etc/one/fireedge-server.conf",
    "./etc/one/guacd",
    "./var/lib/one/remotes/VERSION",
    "./usr/lib/onesim/time-scale",
    "./etc/one/auth/ldap_auth.conf",
    "./etc/one/auth/certificates/",
    "./etc/one/hm/hmrc",
    "./etc/one/vmm_exec/vmm_execrc",
    "./etc/one/cli/oneuser.yaml",
    "./etc/one/fireedge/sunstone/views/sunstone-views.yaml",
    "./etc/one/fireedge/sunstone/views/admin/vm-tab.yaml",
    "./var/lib/one/remotes/etc/vmm/kvm/kvmrc",
    "./var/lib/one/remotes/hooks/raft/vip.sh",
    "./var/lib/one/remotes/tm/ssh/clone",
];

fn run(program: &str, arguments: &[&str]) -> (i32, String) {
    outcome(Command::new(program).args(arguments))
}

fn output(program: &str, arguments: &[&str]) -> String {
    let (code, text) = run(program, arguments);
    assert_eq!(code, 0, "{program} {arguments:?}: {text}");
    text
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

/// Makes the packages of a release below a folder and returns the root of their repository.
fn make(to: &Path, release: &str) -> PathBuf {
    let arguments = [
        "package",
        "--release",
        release,
        "--out",
        text(to),
        "--time-scale",
        "0.5",
    ];
    output(PROGRAM, &arguments);
    to.join("repo").join(release).join("Ubuntu/24.04")
}

fn deb(root: &Path, name: &str, release: &str) -> String {
    let deb = root.join(format!("pool/opennebula/{name}_{release}-1_amd64.deb"));
    text(&deb).to_owned()
}

#[test]
fn the_repository_is_signed_and_has_the_vendors_names_and_paths() {
    let folder = tempfile::tempdir().unwrap();
    let root = make(folder.path(), "7.0.0");
    let dist = root.join("dists/stable");

    // The published key made the signature, which covers the index.
    let keyring = folder.path().join("keyring");
    let key = folder.path().join("repo/repo2.key");
    output("gpg", &["--dearmor", "--output", text(&keyring), text(&key)]);
    let verify = |file: &Path| run("gpgv", &["--keyring", text(&keyring), text(file)]).0 == 0;
    let signed = dist.join("InRelease");
    assert!(verify(&signed));
    let release = fs::read_to_string(&signed).unwrap();
    assert!(release.contains("Components: opennebula"));
    assert!(release.contains("Suite: stable"));
    let changed = folder.path().join("changed");
    fs::write(&changed, release.replace("Suite: stable", "Suite: other")).unwrap();
    assert!(!verify(&changed));

    let index = fs::read_to_string(dist.join("opennebula/binary-amd64/Packages")).unwrap();
    let mut all = String::new();
    for name in NAMES {
        let file = format!("Filename: pool/opennebula/{name}_7.0.0-1_amd64.deb\n");
        assert_contains(&index, &[&format!("Package: {name}\n"), &file]);
        all += &output("dpkg-deb", &["-c", &deb(&root, name, "7.0.0")]);
    }
    assert_eq!(index.matches("Version: 7.0.0-1\n").count(), NAMES.len());
    let depends = index.lines().filter(|line| line.starts_with("Depends: "));
    assert!(!depends.collect::<String>().contains("opennebula-migration"));

    for path in PACKAGED_PATHS {
        let count = all.lines().filter(|entry| entry.ends_with(path)).count();
        assert_eq!(count, 1, "{path:?} in\n{all}");
    }
    assert!(!all.contains("/.one/"), "no credentials in a package");
    let migrators = |name| {
        output("dpkg-deb", &["-c", &deb(&root, name, "7.0.0")])
            .matches("_to_7.0.0.rb")
            .count()
    };
    assert_eq!(
        (migrators("opennebula-migration"), migrators("opennebula")),
        (2, 0)
    );

    // dpkg cannot configure a package whose configuration files include a folder.
    let conffiles = output(
        "dpkg-deb",
        &["-I", &deb(&root, "opennebula", "7.0.0"), "conffiles"],
    );
    assert!(conffiles.contains("/etc/one/auth/ldap_auth.conf\n"));
    assert!(!conffiles.contains("/etc/one/auth/certificates"));
}

#[test]
fn packages_are_reproducible() {
    let folder = tempfile::tempdir().unwrap();
    let [first, second] = ["a", "b"].map(|name| {
        let pool = make(&folder.path().join(name), "7.0.0").join("pool/opennebula");
        let debs = fs::read_dir(pool).unwrap().map(|entry| entry.unwrap().path());
        let debs = debs.map(|path| (path.file_name().unwrap().to_owned(), fs::read(path).unwrap()));
        debs.collect::<BTreeMap<_, _>>()
    });
    assert!(first.keys().eq(second.keys()));
    for (name, bytes) in &first {
        assert!(second[name] == *bytes, "{name:?} differs");
    }
}

#[test]
fn a_later_release_has_its_own_configuration() {
    let folder = tempfile::tempdir().unwrap();
    let root = make(folder.path(), "7.4.0");
    for package in [
        "opennebula",
        "opennebula-gate",
        "opennebula-form",
        "opennebula-ks",
    ] {
        output(
            "dpkg-deb",
            &["-x", &deb(&root, package, "7.4.0"), text(folder.path())],
        );
    }
    for (file, part) in [
        ("etc/one/oned.conf", "\nGRPC_PORT = 2634\n"),
        (
            "etc/one/onegate-server.conf",
            "\n:server:\n  :bind: 127.0.0.1\n  :port: 5030\n",
        ),
        ("etc/one/oneform-server.conf", "\n:port: 13013\n"),
        ("etc/one/oneks-server.conf", "\n  :port: 10780\n"),
        ("usr/lib/one/oneform/oneform-server.rb", ""),
        ("usr/lib/one/oneks/oneks-server.rb", ""),
    ] {
        let content = fs::read_to_string(folder.path().join(file)).unwrap();
        assert!(content.contains(part), "{file}");
        assert!(!content.contains("\n:host: 127.0.0.1\n:port: 5030"), "{file}");
    }
}

#[test]
fn a_release_that_is_not_simulated_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let (code, message) = run(
        PROGRAM,
        &["package", "--release", "6.8.0", "--out", text(folder.path())],
    );
    assert!(code == 1, "{message}");
    assert!(message.contains("release 6.8.0 is not simulated"), "{message}");
}
