//! Turns the lines of `scan.sh` into guests. Whatever cannot be read becomes a remark.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use onepod_database::counters::{self, Counters};
use onepod_database::ids::{self, NETWORKS, SECURITY_GROUPS, VMS};
use onepod_os::error::{BoxError, fail};

use crate::guest::{Guest, Place, Vm, bounded};
use crate::xml::{self, Path as _};

pub(super) const MAX_DOCUMENT_BYTES: usize = 1 << 20;

/// The ids in a `vm.xml` that oned has set, with their pools.
const IDS: [(&str, &str); 8] = [
    ("UID", "user_pool"),
    ("GID", "group_pool"),
    ("HISTORY_RECORDS/HISTORY/HID", "host_pool"),
    ("HISTORY_RECORDS/HISTORY/CID", "cluster_pool"),
    ("TEMPLATE/DISK/IMAGE_ID", "image_pool"),
    ("TEMPLATE/NIC/NETWORK_ID", NETWORKS),
    ("TEMPLATE/NIC_ALIAS/NETWORK_ID", NETWORKS),
    ("TEMPLATE/SECURITY_GROUP_RULE/SECURITY_GROUP_ID", SECURITY_GROUPS),
];

/// What one place has.
#[derive(Debug, Default)]
pub(crate) struct Answer {
    place: Place,
    wanted: Vec<i32>,
    pub(crate) guests: Vec<Guest>,
    pub(crate) highest_ids: Counters,
    pub(crate) remarks: Vec<String>,
    /// The `vm.xml` of the wanted guests, by their datastores and ids.
    pub(crate) documents: BTreeMap<(i32, i32), String>,
}

impl Answer {
    pub(super) fn new(place: Place, wanted: &[i32]) -> Self {
        Self {
            place,
            wanted: wanted.to_vec(),
            ..Self::default()
        }
    }

    /// Folders must come before domains.
    pub(super) fn add(&mut self, line: &str) {
        let mut fields = line.split(' ');
        let [kind, first, second] = [(); 3].map(|()| fields.next().unwrap_or_default());
        if kind == "domain" {
            if let Err(error) = self.add_domain(first) {
                self.remarks
                    .push(bounded(&format!("a domain cannot be read: {error}")));
            }
            return;
        }
        let (first, disks) = first.split_once(',').unwrap_or((first, ""));
        let Some((Ok(datastore), Ok(id))) = first
            .split_once('/')
            .map(|(left, right)| (left.parse(), right.parse()))
        else {
            return;
        };
        self.include("datastore_pool", datastore);
        self.include(VMS, id);
        if kind == "folder" {
            let mut guest = self.read_vm(datastore, id, second).unwrap_or_else(|error| {
                self.remarks.push(bounded(&format!(
                    "{datastore}/{id}/vm.xml cannot be read: {error}"
                )));
                Guest {
                    disks: [format!("{datastore}/{id}/disk.*")].into(),
                    ..Guest::default()
                }
            });
            guest.last_disk = disks.split(',').filter_map(|number| number.parse().ok()).max();
            // A link out of the folder leads to an image that the guest uses in place.
            let links = fields.filter_map(|link| decode(link).ok());
            guest.disks.extend(
                links
                    .filter(|link| !link.contains(&format!("/{first}/")))
                    .map(|link| bounded(link.trim_end())),
            );
            self.guests.push(Guest {
                id,
                place: self.place.clone(),
                datastore: Some(datastore),
                is_running: false,
                ..guest
            });
        }
    }

    fn read_vm(&mut self, datastore: i32, id: i32, encoded: &str) -> Result<Guest, BoxError> {
        let text = decode(encoded)?;
        let document = xml::parse(&text)?;
        let root = document.root_element();
        let guest = Vm::read(root)?.guest;
        if guest.id != id {
            return fail(format!("it is that of VM {}", guest.id));
        }
        for (path, pool) in IDS {
            for id in root.all(path).iter().filter_map(|node| node.text()?.parse().ok()) {
                self.include(pool, id);
            }
        }
        if self.wanted.contains(&id) {
            self.documents.insert((datastore, id), text.clone());
        }
        Ok(guest)
    }

    fn add_domain(&mut self, encoded: &str) -> Result<(), BoxError> {
        let mut domain = match Guest::of_domain(xml::parse(&decode(encoded)?)?.root_element()) {
            Ok(domain) => domain,
            Err(name) => {
                self.remarks
                    .push(format!("the domain {name:?} is not OpenNebula's"));
                return Ok(());
            }
        };
        self.include(VMS, domain.id);
        let folders = self
            .guests
            .iter()
            .enumerate()
            .filter(|(_, folder)| folder.id == domain.id && !folder.is_running);
        // A live migration to another datastore can leave the old one in the domain's metadata.
        if let Some((index, _)) = folders.max_by_key(|(_, folder)| folder.datastore == domain.datastore) {
            let folder = self.guests.swap_remove(index);
            domain
                .nics
                .retain(|nic| folder.nics.iter().all(|known| known.mac != nic.mac));
            domain.nics.extend(folder.nics);
            domain
                .disks
                .extend(folder.disks.into_iter().filter(|disk| disk.starts_with('/')));
            domain.datastore = folder.datastore;
            domain.last_disk = folder.last_disk;
            domain.deployed = folder.deployed;
            domain.persistent_images = folder.persistent_images;
        }
        self.guests.push(Guest {
            place: self.place.clone(),
            is_running: true,
            ..domain
        });
        Ok(())
    }

    fn include(&mut self, pool: &str, id: i32) {
        if id <= ids::limit(pool) {
            counters::include(&mut self.highest_ids, pool, id);
        }
    }
}

fn decode(encoded: &str) -> Result<String, BoxError> {
    let bytes = BASE64_STANDARD.decode(encoded)?;
    match bytes.len() {
        0 => fail("it is missing or empty"),
        1..=MAX_DOCUMENT_BYTES => Ok(String::from_utf8(bytes)?),
        _ => fail("it is larger than 1 MiB"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(lines: &[(&str, &str)]) -> Answer {
        let mut answer = Answer::default();
        for (start, document) in lines {
            answer.add(&format!("{start} {}", BASE64_STANDARD.encode(document)));
        }
        answer
    }

    #[test]
    fn a_bad_document_is_named_and_its_id_still_counts() {
        for (document, words) in [
            ("", "missing"),
            ("<VM><ID>7", "cannot be read"),
            ("<VM><ID>8</ID></VM>", "that of VM 8"),
            (&"x".repeat(MAX_DOCUMENT_BYTES + 1), "larger than"),
        ] {
            let answer = answer(&[("folder 0/7", document), ("empty 0/99999999", "")]);
            assert!(
                answer.remarks[0].starts_with("0/7/vm.xml") && answer.remarks[0].contains(words),
                "{answer:?}"
            );
            assert_eq!((answer.guests.len(), answer.highest_ids[VMS]), (1, 7));
        }
    }

    #[test]
    fn a_domain_adds_what_was_attached_after_the_boot() {
        let nic = |last| format!("<interface><mac address='02:00:00:00:00:0{last}'/></interface>");
        let answer = answer(&[
            (
                "folder 0/7",
                "<VM><ID>7</ID><TEMPLATE><NIC><MAC>02:00:00:00:00:01</MAC><IP>192.0.2.1</IP></NIC></TEMPLATE></VM>",
            ),
            (
                "domain",
                &format!(
                    "<domain><name>one-7</name><devices>{}{}</devices></domain>",
                    nic(1),
                    nic(2)
                ),
            ),
            ("domain", "<domain><name>instance-1</name></domain>"),
        ]);
        let [guest] = &answer.guests[..] else {
            panic!("{answer:?}")
        };
        assert!(guest.is_running);
        assert_eq!(
            guest.nics.iter().map(ToString::to_string).collect::<Vec<_>>(),
            ["02:00:00:00:00:02", "192.0.2.1"]
        );
        assert_eq!(answer.remarks, ["the domain \"instance-1\" is not OpenNebula's"]);
    }
}
