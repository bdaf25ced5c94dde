//! The example with what it needs: two worker nodes, three hosts, a database with TLS, and a server for backups.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};
use std::path::PathBuf;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{Secret, Service};
use serde_json::{Value, json};
use support::certificates::Authority;

use super::guests::poll;
use crate::backup::{self, Storage};
use crate::external_database::{self, SERVER};
use crate::hypervisors::{Host, Hosts, address, disks, node, shared_folder};
use crate::nodes::create_volume;
use crate::nodes::failure::Nodes;
use crate::release::{Release, merge};
use crate::shell::Shell;

const EXAMPLE: &str = include_str!("../../../../../../examples/production.yaml");
const NETWORK: u8 = 8;
const ONEADMIN: u32 = 9869;

/// The port of the API's Service on every node.
pub(super) const API: u16 = 30783;
pub(super) const TENANT_PASSWORD: &str = "ThePasswordOfATenant4";

/// What the guide asks of the hosts. The test's Ceph checks no key.
const PREPARE_HOST: &str = r#"set -e
uuid=6f0b3c1e-5a7d-4e29-9c44-0d8a2b7e1f35
echo "<secret><uuid>$uuid</uuid><usage type='ceph'><name>libvirt</name></usage></secret>" >/tmp/secret
virsh secret-define /tmp/secret
virsh secret-set-value $uuid "$(ceph-authtool --gen-print-key)""#;

pub(super) struct Site<'a> {
    pub(super) shell: Shell,
    pub(super) hosts: Hosts,
    pub(super) nodes: Nodes,
    pub(super) backups: &'a Storage,
    /// The folder of `persistence.shared`.
    volume: PathBuf,
}

impl<'a> Site<'a> {
    pub(super) fn install(release: &mut Release, backups: &'a Storage) -> Result<Self> {
        let nodes = Nodes::new()?;
        let site = Self {
            shell: Shell::new(release)?,
            hosts: Hosts::start_three(node(release)?, NETWORK)?,
            volume: create_volume(release, &nodes, "nfs")?,
            nodes,
            backups,
        };
        release.step("two workers", |_| site.nodes.start())?;
        release.step("what the example needs", |release| site.prepare(release))?;
        release.step("install", |release| site.install_example(release))?;
        release.step("the hosts join", |release| {
            site.hosts
                .run(&release.exec(&["onepod", "host", "join-script"])?)?;
            site.hosts.run(PREPARE_HOST)?;
            poll("healthy hosts", || {
                site.shell.run("kubectl opennebula host check")
            })
            .map(drop)
        })?;
        Ok(site)
    }

    fn prepare(&self, release: &Release) -> Result<()> {
        let authority = Authority::new()?;
        for (name, host) in [("database-tls", SERVER), ("cloud-tls", "cloud.example.org")] {
            let issued = authority.issue(host)?;
            let keys = json!({"ca.crt": authority.certificate, "tls.crt": issued.certificate, "tls.key": issued.key});
            release
                .cluster
                .create::<Secret>(json!({"metadata": {"name": name}, "stringData": keys}))?;
        }
        let tenants = json!({"alice": TENANT_PASSWORD, "bob": TENANT_PASSWORD});
        release
            .cluster
            .create::<Secret>(json!({"metadata": {"name": "opennebula-cloud"}, "stringData": tenants}))?;
        release.cluster.create::<Secret>(self.backups.keys.clone())?;
        external_database::start_server(release, "--set tls.existingSecret=database-tls")?;

        for _ in 0..2 {
            create_volume(release, &self.nodes, "block")?;
        }
        // As docs/datastores.md asks for NFS.
        fs::write(self.volume.join("of-root"), "")?;
        chown(&self.volume, Some(ONEADMIN), Some(ONEADMIN))?;
        fs::set_permissions(&self.volume, Permissions::from_mode(0o2775))?;

        let mut disk = disks::boot_sector();
        disk.resize(2 << 20, 0);
        let shared = self.hosts.folder.path().join("shared");
        fs::write(shared.join("guest.raw"), disk)?;
        self.hosts.second.run(
            "cd /srv/shared && qemu-img convert -O qcow2 guest.raw guest.qcow2 && systemd-run busybox httpd -f -h /srv/shared",
        )?;
        fs::copy(
            shared.join("guest.qcow2"),
            self.shell.directory.path().join("guest.qcow2"),
        )?;
        self.hosts.start_ceph()
    }

    /// The example with the test's addresses, drivers and sizes.
    fn example(&self) -> Result<Value> {
        let image = format!("PATH: http://{}/guest.qcow2", self.hosts.second.address);
        let mut example = EXAMPLE.to_owned();
        for (old, new) in [
            ("kvm-1.example.org", address(NETWORK, 11).as_str()),
            ("kvm-2.example.org", &address(NETWORK, 12)),
            ("kvm-3.example.org", &address(NETWORK, 13)),
            ("app: Ubuntu 24.04", &image),
            ("marketplace: OpenNebula Public", "DEV_PREFIX: vd"),
            (": kvm,", ": qemu,"),
            (
                "802.1Q\n      PHYDEV: bond0\n      VLAN_ID: ",
                "fw\n      BRIDGE: vlan",
            ),
            ("access-key-id", "''"),
            ("secret-access-key", "''"),
            ("RESERVED_CPU: 200", "RESERVED_CPU: 20"),
            ("SIZE: 10240", "SIZE: 1"),
            ("SIZE: 20480", "SIZE: 4"),
            ("CPU: 1\n", "CPU: 0.1\n"),
            ("MEMORY: 2048", "MEMORY: 64"),
        ] {
            ensure!(example.contains(old), "the example has no {old}");
            example = example.replace(old, new);
        }
        Ok(serde_saphyr::from_str(&example)?)
    }

    fn install_example(&self, release: &mut Release) -> Result<()> {
        release.values = self.example()?;
        release.values = release.values_with(&self.backups.values);
        release.values = release.values_with(&json!({
            "externalDatabase": {"host": SERVER, "existingSecret": SERVER, "tls": {"caSecret": "database-tls"}},
            "service": {"api": {"type": "NodePort", "nodePort": API}},
            // The test's tenants call the API by that node port, and there is no ingress controller.
            "networkPolicy": {"clients": []},
            "persistence": {"storageClass": "block"},
            "nodeSelector": {"worker": "yes"},
            "tolerations": [{"key": "worker", "operator": "Exists"}],
            "extraObjects": shared_folder::objects(release, &self.hosts),
            "hypervisors": {"drivers": ["qemu"]},
            // This probe would keep the processors busy.
            "config": {"monitord": {"PROBES_PERIOD": {"EXEC_VM": 600}}},
        }));
        release.helm.install(&release.values)?;
        // kube-proxy on the hosts' gateway does the load balancer's work.
        let balancer = json!({"status": {"loadBalancer": {"ingress": [{"ip": address(100 + NETWORK, 1)}]}}});
        release
            .cluster
            .patch_status::<Service>("opennebula-hypervisors", &balancer)?;
        backup::start_server(self.backups, &release.cluster)?;
        release.wait_ready()?;
        release.learn_secrets();
        Ok(())
    }

    /// Runs a section with the test's addresses and the example's cluster. `variables` are assignments of the shell.
    pub(super) fn play(&self, page: &str, heading: &str, variables: &str) -> Result<String> {
        let page = page
            .replace("192.0.2.", address(NETWORK, 0).trim_end_matches('0'))
            .replace("clusters: [default]", "clusters: [production]")
            .replace("\n\n```\n", &format!("\n\n```\n{variables}\n"));
        self.shell.play(&page, heading)
    }

    /// Writes the installed values with these changes to `values.yaml`.
    pub(super) fn write_values(&self, changes: &Value) -> Result<()> {
        let installed = self
            .shell
            .run("helm get values opennebula --namespace opennebula --output json")?;
        let mut values = serde_json::from_str(&installed)?;
        merge(&mut values, changes);
        self.shell.write("values.yaml", &values.to_string())
    }

    /// The folder of the first host's BMC.
    pub(super) fn bmc(&self) -> PathBuf {
        self.hosts.folder.path().join("bmc-1")
    }

    pub(super) fn is_fenced(&self) -> bool {
        self.bmc().join("off").exists()
    }

    pub(super) fn live_hosts(&self) -> impl Iterator<Item = Host> {
        self.hosts.all().skip(self.is_fenced().into())
    }

    /// On NFS with `root_squash`, a mount fails if the kubelet applies `fsGroup` to the files.
    pub(super) fn expect_untouched_volume(&self) -> Result<()> {
        ensure!(
            self.volume.join("datastores/1").is_dir(),
            "the volume is not used"
        );
        ensure!(fs::metadata(self.volume.join("of-root"))?.gid() == 0);
        Ok(())
    }
}
