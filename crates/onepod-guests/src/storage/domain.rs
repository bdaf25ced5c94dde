//! The devices that a running guest has now, from libvirt's XML.

use std::ops::Not;

use one_objects::xml::Node;
use serde::{Deserialize, Serialize};

use crate::text::{bounded, parse_mac};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Domain {
    pub(crate) drives: Vec<Drive>,
    pub(crate) interfaces: Vec<Interface>,
    /// The newest checkpoint of incremental backups. QEMU writes its bitmap to the disk only when the guest stops.
    pub(crate) checkpoint: Option<u32>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Drive {
    pub(crate) target: String,
    /// A path, or a volume of Ceph with its pool.
    pub(crate) source: String,
    pub(crate) format: String,
    pub(crate) is_read_only: bool,
    #[serde(skip_serializing_if = "Not::not")]
    pub(crate) is_shareable: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Interface {
    pub(crate) mac: u64,
    pub(crate) bridge: String,
    /// The host's device, `one-VM-NIC`.
    pub(crate) target: String,
    pub(crate) model: String,
}

impl Domain {
    pub(crate) fn read(domain: Node<'_>) -> Self {
        let drive = |disk| Drive {
            target: attribute(disk, "target", &["dev"]),
            source: attribute(disk, "source", &["file", "dev", "name"]),
            format: attribute(disk, "driver", &["type"]),
            is_read_only: disk.find("readonly").is_some(),
            is_shareable: disk.find("shareable").is_some(),
        };
        let interface = |nic| {
            Some(Interface {
                mac: parse_mac(&attribute(nic, "mac", &["address"]))?,
                bridge: attribute(nic, "source", &["bridge"]),
                target: attribute(nic, "target", &["dev"]),
                model: attribute(nic, "model", &["type"]),
            })
        };
        Self {
            drives: domain.all("devices/disk").into_iter().map(drive).collect(),
            interfaces: domain
                .all("devices/interface")
                .into_iter()
                .filter_map(interface)
                .collect(),
            checkpoint: None,
        }
    }

    pub(crate) fn has_interface(&self, mac: u64) -> bool {
        self.interfaces.iter().any(|interface| interface.mac == mac)
    }
}

/// The first of these attributes that a device's element has.
fn attribute(device: Node<'_>, element: &str, names: &[&str]) -> String {
    let value = device
        .find(element)
        .and_then(|node| names.iter().find_map(|name| node.tag_attribute(name)));
    bounded(&value.unwrap_or_default())
}
