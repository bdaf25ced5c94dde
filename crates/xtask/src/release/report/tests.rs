use super::super::local_vendor::LocalVendor;
use super::*;

/// Publishes one package of a release with some files, and returns the name of its file.
fn publish(vendor: &LocalVendor, name: &str, release: &str, libc: &str, files: &[(&str, &str)]) -> String {
    let version = format!("{release}-1");
    let fields = format!("Architecture: amd64\nDepends: opennebula-common (= {version}), libc6 (>= {libc})");
    let list = vendor
        .package(name, ["opennebula", &version], &fields, files)
        .unwrap();
    vendor.publish(name, &[("amd64", &list)]).unwrap();
    list.lines()
        .find_map(|line| line.strip_prefix("Filename: "))
        .unwrap()
        .to_owned()
}

#[test]
fn reports_changed_files_without_comments() {
    let vendor = LocalVendor::new().unwrap();
    let old = [
        ("etc/one/oned.conf", "# one\nPORT = 2633\n\nDB = x\n"),
        ("etc/one/same.conf", "# one\nA = 1\n"),
        ("usr/lib/one/a.rb", "1\n"),
    ];
    let new = [
        (
            "etc/one/oned.conf",
            "# two\nPORT = 2633\nGRPC_PORT = 2634\n\nDB = x\n",
        ),
        ("etc/one/same.conf", "# two\nA = 1\n"),
        ("usr/lib/one/a.rb", "2\n"),
        (
            "lib/systemd/system/opennebula-x.service",
            "[Service]\nExecStart=/usr/bin/x\n",
        ),
    ];
    publish(&vendor, "7.0.1", "7.0.1", "2.35", &old);
    // The newer one is only in the repository of its line.
    let deb = publish(&vendor, "7.0", "7.0.1.1", "2.39", &new);
    let report = |old: &str, new: &str| {
        let repositories = Repositories::open(&vendor.options)?;
        report(&repositories, "Ubuntu/24.04", [old.parse()?, new.parse()?])
    };

    let text = report("7.0.1", "7.0.1.1").unwrap();
    for part in [
        "- [ ] image/services.toml: command, user, order and environment (opennebula-x.service)\n",
        "- [ ] crates/onepod-settings/src/vendor/keys.rs: new keys that onepod must guard; the build fails for renamed ones (oned.conf)\n",
        "- [ ] crates/onepod-hosts/src/repair.rs: ",
        "- [ ] image/packages: what a new dependency brings, and whether a part of it can be removed (opennebula)\n",
        " 5 files changed",
        "\n+GRPC_PORT = 2634\n",
        "\n-  libc6 (>= 2.35)\n+  libc6 (>= 2.39)\n",
        "\n+ExecStart=/usr/bin/x\n",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(!text.contains("same.conf"), "{text}");

    let error = report("7.0.1", "7.0.2").unwrap_err().to_string();
    assert_eq!(error, "the vendor has no packages of 7.0.2 in 7.0.2 and 7.0");
    let error = report("7.0.1", "7.0.1").unwrap_err().to_string();
    assert_eq!(error, "7.0.1 must be older than 7.0.1");
    // A package that is not the one in the signed index.
    fs::write(vendor.repository("7.0").join(deb), "x").unwrap();
    let error = report("7.0.1", "7.0.1.1").unwrap_err().to_string();
    assert!(error.contains("apt-get download"), "{error}");
}

#[test]
fn dependent_files_exist() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    for Dependent { file, .. } in DEPENDENTS {
        assert!(root.join(file).is_file(), "{file}");
    }
}
