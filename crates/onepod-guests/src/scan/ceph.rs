//! Lists the pools of Ceph, each on one host that the drivers use for it.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use one_objects::xml::Node;
use onepod_hosts::shell::Shell;
use onepod_os::error::{BoxError, fail};

use crate::FrontEnd;
use crate::storage::volumes::{self, Row, Volumes};
use crate::vm::disk::pool_or_default;

/// Without the timeouts, `rbd` waits for ever for a cluster that is down.
const LIST: [&str; 7] = [
    "rbd",
    "ls",
    "--long",
    "--format=json",
    "--client-mount-timeout=15",
    "--rados-mon-op-timeout=15",
    "--rados-osd-op-timeout=15",
];

/// If this many hosts fail, Ceph is down, and each further one would only wait for its timeout.
const MAX_BRIDGES: usize = 5;

const OPTIONS: [(&str, &str); 3] = [
    ("CEPH_USER", "--id"),
    ("CEPH_CONF", "--conf"),
    ("CEPH_KEY", "--keyfile"),
];

/// Two clusters of Ceph can have pools of the same name.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Pool {
    name: String,
    monitors: String,
    options: Vec<String>,
}

/// By the pools' names.
pub(crate) type Listings = BTreeMap<String, Result<Volumes, BoxError>>;

pub(super) async fn list(
    is_wanted: impl Fn(&str) -> bool,
    shell: &Shell<'_>,
    front_end: FrontEnd<'_>,
) -> Result<Listings, BoxError> {
    let hosts = front_end.hosts().await?;
    let read = |datastore: Node<'_>| {
        let template = datastore
            .find("TEMPLATE")
            .filter(|_| datastore.string("TM_MAD") == "ceph")?;
        let mut bridges: Vec<String> = template
            .string("BRIDGE_LIST")
            .split_whitespace()
            .map(str::to_owned)
            .collect();
        if bridges.is_empty() {
            let clusters: Vec<i32> = datastore.numbers("CLUSTERS/ID");
            let members = hosts
                .iter()
                .filter(|(_, host)| !host.is_offline && clusters.contains(&host.cluster));
            bridges.extend(members.map(|(name, _)| name.clone()));
        }
        Some((Pool::read(template), bridges))
    };
    let mut pools: BTreeMap<Pool, BTreeSet<String>> = BTreeMap::new();
    for (pool, bridges) in front_end
        .read("datastore_pool", "TRUE", read)
        .await?
        .into_values()
    {
        pools.entry(pool).or_default().extend(bridges);
    }
    pools.retain(|pool, _| is_wanted(&pool.name));
    let answers = join_all(pools.iter().map(|(pool, bridges)| pool.list(bridges, shell))).await;
    let mut listings = Listings::new();
    for (pool, answer) in pools.into_keys().zip(answers) {
        let earlier = listings.remove(&pool.name).unwrap_or(Ok(Volumes::new()));
        listings.insert(
            pool.name,
            earlier.and_then(|earlier| Ok(earlier.into_iter().chain(answer?).collect())),
        );
    }
    Ok(listings)
}

impl Pool {
    fn read(template: Node<'_>) -> Self {
        let options = OPTIONS.map(|(attribute, option)| [option, template.string(attribute)]);
        Self {
            name: pool_or_default(template.string("POOL_NAME")).to_owned(),
            monitors: template.string("CEPH_HOST").to_owned(),
            options: options
                .into_iter()
                .filter(|[_, value]| !value.is_empty())
                .flatten()
                .map(str::to_owned)
                .collect(),
        }
    }

    async fn list(&self, bridges: &BTreeSet<String>, shell: &Shell<'_>) -> Result<Volumes, BoxError> {
        let mut words = Vec::from(LIST);
        words.extend(self.options.iter().chain([&self.name]).map(String::as_str));
        let mut first_error = None;
        for bridge in bridges.iter().take(MAX_BRIDGES) {
            let mut rows: Vec<Row> = Vec::new();
            let read = |line: &str| serde_json::from_str(line).map(|all| rows = all).is_ok();
            match shell.run(Some(bridge), &words, || Ok(String::new()), read).await {
                Ok(()) => return Ok(volumes::of_pool(&self.name, &rows)),
                Err(error) => _ = first_error.get_or_insert(format!("{bridge}: {error}")),
            }
        }
        fail(first_error.unwrap_or("its datastore has no BRIDGE_LIST".to_owned()))
    }
}
