//! Lists the pools of Ceph and the watchers of volumes, each on one host that the drivers use for that pool.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use one_objects::xml::Node;
use onepod_hosts::shell::Shell;
use onepod_os::error::{BoxError, fail};
use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::FrontEnd;
use crate::storage::volumes::{self, Row, Volumes};
use crate::vm::disk::pool_or_default;

/// Without the timeouts, `rbd` waits for ever for a cluster that is down.
const COMMON_OPTIONS: [&str; 4] = [
    "--format=json",
    "--client-mount-timeout=15",
    "--rados-mon-op-timeout=15",
    "--rados-osd-op-timeout=15",
];

/// Runs the command that follows for each line of the input, and prints that line with the command's output.
const FOR_EACH_VOLUME: [&str; 8] = [
    "xargs",
    r"--delimiter=\n",
    "--max-args=1",
    "--max-procs=8",
    "sh",
    "-c",
    r#"for volume; do :; done; answer=$("$@") && printf 'onepod:%s\t%s\n' "$volume" "$answer""#,
    "sh",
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

/// The answer of `rbd status`. Each client that has a volume open for writing watches it, on whatever host.
#[derive(Deserialize)]
struct Status {
    watchers: Vec<IgnoredAny>,
}

/// What `rbd status` has said.
#[derive(Debug, Default)]
pub(crate) struct Watchers {
    /// Whether each volume has a watcher.
    pub(crate) watched: BTreeMap<String, bool>,
    /// By the pools' names.
    pub(crate) errors: BTreeMap<String, String>,
}

/// By the pools' names.
pub(crate) type Listings = BTreeMap<String, Result<Volumes, BoxError>>;

pub(super) async fn list(
    is_wanted: impl Fn(&str) -> bool,
    shell: &Shell<'_>,
    front_end: FrontEnd<'_>,
) -> Result<Listings, BoxError> {
    let mut pools = pools(front_end).await?;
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

pub(crate) async fn watchers(
    names: &BTreeSet<&str>,
    shell: &Shell<'_>,
    front_end: FrontEnd<'_>,
) -> Result<Watchers, BoxError> {
    let pools = pools(front_end).await?;
    let answers = join_all(
        pools
            .iter()
            .map(|(pool, bridges)| pool.watchers(names, bridges, shell)),
    )
    .await;
    let mut all = Watchers::default();
    for answer in answers {
        for (name, is_watched) in answer.watched {
            *all.watched.entry(name).or_default() |= is_watched;
        }
        all.errors.extend(answer.errors);
    }
    Ok(all)
}

/// Each with the hosts that reach it.
async fn pools(front_end: FrontEnd<'_>) -> Result<BTreeMap<Pool, BTreeSet<String>>, BoxError> {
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
                .filter(|(_, host)| host.is_awaited() && clusters.contains(&host.cluster));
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
    Ok(pools)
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

    fn command<'a>(&'a self, verb: &'a str) -> Vec<&'a str> {
        let mut words = vec!["rbd", verb];
        words.extend(COMMON_OPTIONS);
        words.extend(self.options.iter().map(String::as_str));
        words
    }

    /// What a host has answered before it failed still counts.
    async fn watchers(
        &self,
        names: &BTreeSet<&str>,
        bridges: &BTreeSet<String>,
        shell: &Shell<'_>,
    ) -> Watchers {
        let words = [&FOR_EACH_VOLUME[..], &self.command("status"), &["--"]].concat();
        let mut answer = Watchers::default();
        for bridge in bridges.iter().take(MAX_BRIDGES) {
            let is_left =
                |name: &&&str| volumes::pool(name) == self.name && !answer.watched.contains_key(**name);
            let input: String = names
                .iter()
                .filter(is_left)
                .flat_map(|name| [name, "\n"])
                .collect();
            if input.is_empty() {
                break;
            }
            let read = |line: &str| {
                let parts = line
                    .strip_prefix("onepod:")
                    .and_then(|line| line.split_once('\t'));
                if let Some((name, json)) = parts
                    && let Ok(Status { watchers }) = serde_json::from_str(json)
                {
                    answer.watched.insert(name.to_owned(), !watchers.is_empty());
                }
                parts.is_some()
            };
            match shell.run(Some(bridge), &words, || Ok(input), read).await {
                Ok(()) => answer.errors.clear(),
                Err(error) => {
                    let first = answer.errors.entry(self.name.clone());
                    first.or_insert(format!("{bridge}: {error}"));
                }
            }
        }
        answer
    }

    async fn list(&self, bridges: &BTreeSet<String>, shell: &Shell<'_>) -> Result<Volumes, BoxError> {
        let mut words = self.command("ls");
        words.extend(["--long", &self.name]);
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
