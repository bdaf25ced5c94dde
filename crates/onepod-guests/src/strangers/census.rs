//! Which places have been asked, and what they have. It is a row of the database, so that a start asks no host again.

use std::collections::{BTreeMap, BTreeSet};

use onepod_database::json_row::JsonRow;
use onepod_os::error::BoxError;
use onepod_os::files::versioned::Versioned;
use onepod_status::strangers::{StrangerKind, StrangerView};
use serde::{Deserialize, Serialize};

use super::inventory::Inventory;
use crate::FrontEnd;

const ROW: JsonRow = JsonRow::new("ONEPOD_STRANGERS", "STRANGERS");

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Census {
    /// The system datastores that existed when the hosts were asked.
    datastores: BTreeSet<i32>,
    /// The last answer of each host and of each pool of Ceph, by its name.
    hosts: BTreeMap<String, Vec<Finding>>,
    pools: BTreeMap<String, Vec<Finding>>,
}

/// Data that is no living VM's of this cloud.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Finding {
    /// The id of its guest.
    pub(super) id: i32,
    pub(super) kind: StrangerKind,
    /// Whether a living VM has the same id.
    pub(super) has_namesake: bool,
    pub(super) data: Data,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Data {
    /// A domain can lack a folder.
    Guest {
        datastore: Option<i32>,
        is_running: bool,
    },
    Volume(String),
}

/// The places to ask.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Due {
    pub(super) hosts: BTreeSet<String>,
    pub(super) pools: BTreeSet<String>,
    pub(super) has_new_datastore: bool,
}

/// What the places that have answered have.
#[derive(Debug, Default)]
pub(super) struct Answers {
    pub(super) hosts: BTreeMap<String, Vec<Finding>>,
    pub(super) pools: BTreeMap<String, Vec<Finding>>,
}

impl Versioned for Census {
    const NAME: &'static str = "the list of other clouds' guests";
    const VERSION: u32 = 1;
}

impl Due {
    pub(super) fn is_empty(&self) -> bool {
        self.hosts.is_empty() && self.pools.is_empty()
    }
}

impl Census {
    pub(super) async fn load(front_end: FrontEnd<'_>) -> Result<Self, BoxError> {
        Ok(ROW.load(front_end.rows).await?.unwrap_or_default())
    }

    pub(super) async fn store(&self, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
        Ok(front_end.rows.commit(&[ROW.replacement(self)?]).await?)
    }

    /// Makes all places due. What they have had stays known until they answer.
    pub(super) fn forget_answers(&mut self) {
        self.datastores.clear();
        self.pools.retain(|_, findings| !findings.is_empty());
    }

    /// Also forgets the places that have left the cloud, so that they are asked when they return.
    pub(super) fn due(&mut self, inventory: &Inventory) -> Due {
        let datastores: BTreeSet<i32> = inventory.system_datastores.keys().copied().collect();
        let has_new_datastore = !datastores.is_subset(&self.datastores);
        self.datastores = datastores;
        self.hosts.retain(|name, findings| {
            inventory.hosts.contains_key(name) && !(has_new_datastore && findings.is_empty())
        });
        self.pools
            .retain(|name, _| inventory.pools.values().any(|pool| pool == name));
        let is_due = |answer: Option<&Vec<Finding>>| answer.is_none_or(|findings| !findings.is_empty());
        Due {
            hosts: (inventory.hosts.keys())
                .filter(|name| is_due(self.hosts.get(*name)))
                .cloned()
                .collect(),
            pools: (inventory.pools.values())
                .filter(|name| is_due(self.pools.get(*name)))
                .cloned()
                .collect(),
            has_new_datastore,
        }
    }

    pub(super) fn note(&mut self, answers: Answers) {
        self.hosts.extend(answers.hosts);
        self.pools.extend(answers.pools);
    }

    pub(super) fn findings(&self) -> impl Iterator<Item = &Finding> {
        self.hosts.values().chain(self.pools.values()).flatten()
    }

    /// For `image/scheduler/avoid_strangers.rb`.
    pub(super) fn taken_ids(&self, inventory: &Inventory) -> String {
        let mut lines = Vec::new();
        for (name, findings) in &self.hosts {
            for Finding { id, data, .. } in findings.iter().filter(|finding| finding.has_namesake) {
                lines.extend(
                    inventory
                        .hosts
                        .get(name)
                        .map(|host| format!("{id} HOSTS {}\n", host.id)),
                );
                if let Data::Guest {
                    datastore: Some(datastore),
                    ..
                } = data
                    && inventory.system_datastores.get(datastore) == Some(&true)
                {
                    lines.push(format!("{id} DATASTORES {datastore}\n"));
                }
            }
        }
        for (datastore, pool) in &inventory.pools {
            let findings = self.pools.get(pool).into_iter().flatten();
            let namesakes = findings.filter(|finding| finding.has_namesake);
            lines.extend(namesakes.map(|finding| format!("{} DATASTORES {datastore}\n", finding.id)));
        }
        lines.concat()
    }

    /// `location` is the hosts' `DATASTORE_LOCATION`. A shared host has other clouds' guests on purpose.
    pub(super) fn views(&self, inventory: &Inventory, location: &str) -> Vec<StrangerView> {
        let is_shared = |name: &String| inventory.hosts.get(name).is_some_and(|host| host.is_shared);
        let hosts = self.hosts.iter().filter(|(name, _)| !is_shared(name));
        let hosts = hosts.map(|(name, findings)| (name.clone(), findings));
        let pools = self
            .pools
            .iter()
            .map(|(name, findings)| (format!("Ceph's pool {name}"), findings));
        let views = hosts.chain(pools).flat_map(|(place, findings)| {
            findings.iter().map(move |finding| StrangerView {
                id: finding.id,
                kind: finding.kind,
                place: place.clone(),
                has_namesake: finding.has_namesake,
                removal: finding.removal(location),
            })
        });
        views.collect()
    }
}

impl Finding {
    pub(super) fn is_volume(&self, name: &str) -> bool {
        matches!(&self.data, Data::Volume(own) if own == name)
    }

    fn removal(&self, location: &str) -> String {
        let id = self.id;
        match &self.data {
            Data::Volume(name) => format!("rbd rm {name}"),
            Data::Guest {
                datastore,
                is_running,
            } => {
                let stop = is_running.then(|| format!("virsh -c qemu:///system destroy one-{id}"));
                let delete = datastore.map(|datastore| format!("rm -r {location}/{datastore}/{id}"));
                Vec::from_iter(stop.into_iter().chain(delete)).join("; ")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::Host;

    fn inventory(hosts: &[&str], datastores: &[(i32, bool)]) -> Inventory {
        let host = |(id, name): (i32, &&str)| {
            (
                (*name).to_owned(),
                Host {
                    id,
                    ..Host::default()
                },
            )
        };
        Inventory {
            hosts: (0..).zip(hosts).map(host).collect(),
            system_datastores: datastores.iter().copied().collect(),
            ..Inventory::default()
        }
    }

    fn stranger(id: i32, datastore: i32) -> Finding {
        Finding {
            id,
            kind: StrangerKind::Foreign,
            has_namesake: true,
            data: Data::Guest {
                datastore: Some(datastore),
                is_running: id == 7,
            },
        }
    }

    #[test]
    fn a_host_is_asked_when_it_or_a_datastore_comes_and_while_it_has_something() {
        let mut census = Census::default();
        let mut ask = |inventory: &Inventory, findings_of_b: Vec<Finding>| {
            let due = census.due(inventory).hosts;
            let answer = |name: &String| {
                (
                    name.clone(),
                    if name == "b" {
                        findings_of_b.clone()
                    } else {
                        Vec::new()
                    },
                )
            };
            census.note(Answers {
                hosts: due.iter().map(answer).collect(),
                ..Answers::default()
            });
            Vec::from_iter(due).concat()
        };
        let (one, two) = (
            inventory(&["a"], &[(0, false)]),
            inventory(&["a", "b"], &[(0, false)]),
        );
        assert_eq!([ask(&one, vec![]), ask(&one, vec![])], ["a", ""]);
        assert_eq!(
            [
                ask(&two, vec![stranger(7, 0)]),
                ask(&two, vec![]),
                ask(&two, vec![])
            ],
            ["b", "b", ""]
        );
        assert_eq!([ask(&one, vec![]), ask(&two, vec![])], ["", "b"]);
        assert_eq!(
            ask(&inventory(&["a", "b"], &[(0, false), (100, true)]), vec![]),
            "ab"
        );
    }

    #[test]
    fn a_namesake_avoids_the_host_and_a_shared_datastore() {
        let inventory = inventory(&["a", "b"], &[(0, false), (100, true)]);
        let census = Census {
            hosts: [("b".to_owned(), vec![stranger(7, 0), stranger(8, 100)])].into(),
            ..Census::default()
        };
        assert_eq!(
            census.taken_ids(&inventory),
            "7 HOSTS 1\n8 HOSTS 1\n8 DATASTORES 100\n"
        );
        let removals = census
            .views(&inventory, "/ds")
            .into_iter()
            .map(|view| view.removal);
        assert_eq!(
            Vec::from_iter(removals),
            [
                "virsh -c qemu:///system destroy one-7; rm -r /ds/0/7",
                "rm -r /ds/100/8"
            ]
        );
    }
}
