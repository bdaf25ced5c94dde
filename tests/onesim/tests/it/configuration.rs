//! The dump of the configuration, compared with the real daemon's and with the product's own parser.

use std::fs;

use oned_conf::Document;

use crate::front_end::{DUMMY_HYPERVISOR, FrontEnd, assets};

/// The dump that `oned -i` writes for this oned.conf, with the vendor's paths.
fn dump(conf: &str) -> String {
    let front = FrontEnd::new();
    front.file("etc/oned.conf", conf);
    front.ok("oned -i");
    let text = front.read("var/config");
    text.replace(front.path("var").to_str().unwrap(), "/var/lib/one")
}

#[test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
fn the_dump_is_the_observed_one() {
    let conf = fixtures::require("7.0.2/oned.conf");
    let observed = fixtures::require("observed/var-lib-one-config");
    // The observed installation had changed these in the default file.
    let conf = conf
        .replace(
            "DB = [ BACKEND = \"sqlite\",\n       TIMEOUT = 2500 ]",
            "DB = [ BACKEND = \"mysql\", SERVER = \"127.0.0.1\", PORT = 1, USER = \"u\", PASSWD = \"p\", DB_NAME = \"d\", CONNECTIONS = 25, COMPARE_BINARY = \"no\" ]",
        )
        .replace("SYSTEM      = \"file\",", "SYSTEM = \"std\",")
        .replace("DEBUG_LEVEL = 3,\n  USE_VMS_LOCATION = \"NO\"\n", "DEBUG_LEVEL = 3\n");
    assert_eq!(dump(&format!("{conf}\n{DUMMY_HYPERVISOR}")), observed);
}

/// The texts of a configuration file.
type Files = fn(&str) -> Vec<String>;

fn simulated(name: &str) -> Vec<String> {
    vec![fs::read_to_string(assets().join("etc").join(name)).unwrap()]
}

fn of_the_vendor(name: &str) -> Vec<String> {
    let releases = fixtures::require_releases().into_iter();
    releases
        .map(|(_, folder)| fs::read_to_string(folder.join(name)).unwrap())
        .collect()
}

#[test]
fn the_simulated_files_have_the_values_and_drivers_that_the_product_reads() {
    assert_same_values(simulated);
    assert_drivers(simulated);
}

#[test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
fn the_vendors_files_have_the_values_and_drivers_that_the_product_reads() {
    assert_same_values(of_the_vendor);
    assert_drivers(of_the_vendor);
}

fn assert_same_values(files: Files) {
    for text in files("oned.conf") {
        let dumped = dump(&text);
        let document = Document::parse(&text).unwrap();
        for name in [
            "PORT",
            "LISTEN_ADDRESS",
            "MAC_PREFIX",
            "SCHED_RETRY_TIME",
            "VM_MANAGE_OPERATIONS",
            "DEFAULT_UMASK",
        ] {
            let line = format!("\n{name}={}\n", document.get(name).unwrap());
            assert!(dumped.contains(&line), "{line} in\n{dumped}");
        }
        for (vector, key) in [
            ("LOG", "DEBUG_LEVEL"),
            ("RAFT", "LOG_RETENTION"),
            ("VNC_PORTS", "RESERVED"),
            ("HM_MAD", "ARGUMENTS"),
        ] {
            let pair = format!("{key}={}", document.get_in(vector, key).unwrap());
            let line = dumped
                .lines()
                .find(|line| line.starts_with(&format!("{vector}=")))
                .unwrap();
            assert!(line.contains(&pair), "{pair} in {line}");
        }
    }
}

fn assert_drivers(files: Files) {
    for (file, vector) in [("oned.conf", "VM_MAD"), ("monitord.conf", "IM_MAD")] {
        for text in files(file) {
            let document = Document::parse(&text).unwrap();
            let mut names = vec!["kvm", "qemu", "lxc", "dummy"];
            names.retain(|name| {
                document
                    .get_in_where(vector, "NAME", name, "EXECUTABLE")
                    .is_some()
            });
            assert_eq!(names, ["kvm", "qemu", "lxc"], "{file}");
            assert!(
                text.contains("\"dummy\""),
                "the dummy driver of {file} is a comment"
            );
        }
    }
}
