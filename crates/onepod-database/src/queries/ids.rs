//! Keeps a database that was set back from giving out an id again.
//!
//! Drivers name disks, domains and devices after ids, and other zones give rights by ids. A start therefore raises each counter
//! to the highest id of which it finds [`Evidence`]. If the evidence may be incomplete, it also leaves a gap. The volume and the
//! backup repository remember the result, so that a second restore of the same backup begins after the first.

use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::{Settings, federation};

use crate::connection::query;
use crate::queries::counters::table::{self as counters, Counters};
use crate::queries::federation::SHARED_TABLES;

pub mod high_water;

use high_water::HighWater;

pub const VMS: &str = "vm_pool";
pub const NETWORKS: &str = "network_pool";
pub const SECURITY_GROUPS: &str = "secgroup_pool";
pub const ZONES: &str = "zone_pool";

/// The pools that every zone has for itself.
const LOCAL_TABLES: [&str; 14] = [
    VMS,
    NETWORKS,
    SECURITY_GROUPS,
    "backupjob_pool",
    "cluster_pool",
    "datastore_pool",
    "document_pool",
    "host_pool",
    "image_pool",
    "schedaction_pool",
    "template_pool",
    "vmgroup_pool",
    "vn_template_pool",
    "vrouter_pool",
];

/// How many ids a pool skips in doubt. The ids of networks and security groups stay short: the name of a VXLAN device has at most
/// 15 characters, and the longest name of an ipset leaves seven digits for the ids of a virtual machine and a security group.
pub fn gap(pool: &str) -> i32 {
    match pool {
        NETWORKS | SECURITY_GROUPS | "cluster_pool" | "datastore_pool" | "host_pool" => 100,
        _ => 1000,
    }
}

/// Above this id, common uses of the drivers fail: a VXLAN id has 24 bits, and names have the lengths above. Evidence of a
/// higher id is ignored, so that one odd folder on a host cannot make a pool unusable.
pub fn limit(pool: &str) -> i32 {
    match pool {
        VMS => 9_999_999,
        NETWORKS => 16_000_000,
        SECURITY_GROUPS => 999_999,
        // After `i32::MAX`, oned would begin at 0 again.
        _ => 2_000_000_000,
    }
}

/// The pools whose ids this oned gives out. oned.conf must be rendered.
pub fn own_pools(paths: &Paths) -> Result<Vec<&'static str>, BoxError> {
    let mut pools = LOCAL_TABLES.to_vec();
    if !federation::follows_master(paths)? {
        pools.extend(SHARED_TABLES);
    }
    Ok(pools)
}

/// What a start has learned about the ids that are in use.
#[derive(Debug, Default)]
pub struct Evidence {
    known: Counters,
    /// Why more ids than the known ones may be in use.
    pub doubt: Option<String>,
}

impl Evidence {
    pub fn include(&mut self, pool: &str, id: i32) {
        if (0..=limit(pool)).contains(&id) {
            counters::include(&mut self.known, pool, id);
        }
    }

    pub fn add(&mut self, found: &Counters) {
        for (pool, id) in found {
            self.include(pool, *id);
        }
    }

    pub fn highest(&self, pool: &str) -> Option<i32> {
        self.known.get(pool).copied()
    }

    /// Whether one of the pools has used an id above its entry in `counters`.
    pub fn exceeds(&self, counters: &Counters, pools: &[&str]) -> bool {
        pools
            .iter()
            .any(|pool| self.known.get(*pool) > counters.get(*pool))
    }

    /// The counters that must rise, with their new values.
    fn raised(&self, own: &Counters, pools: &[&str]) -> Counters {
        let raise = |pool: &&str| {
            let own = own.get(*pool).copied().unwrap_or(-1);
            let last = self.highest(pool).map_or(own, |known| known.max(own));
            let last = last.checked_add(self.doubt.as_ref().map_or(0, |_| gap(pool)))?;
            (last > own).then(|| ((*pool).to_owned(), last))
        };
        pools.iter().filter_map(raise).collect()
    }
}

/// Raises the counters of these pools, all at once, and logs the reason.
pub async fn reserve(
    pools: &[&'static str],
    mut evidence: Evidence,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BoxError> {
    let own = counters::read(settings, paths).await?;
    let mut mark = HighWater::load(paths);
    evidence.add(mark.counters());
    let raised = evidence.raised(&own, pools);
    if raised.is_empty() {
        return Ok(());
    }
    mark.record_skip(&raised, paths)?;
    let rows: Vec<String> = raised
        .iter()
        .map(|(pool, last)| format!("('{pool}', {last})"))
        .collect();
    let replace = format!(
        "REPLACE INTO pool_control (tablename, last_oid) VALUES {}",
        rows.join(", ")
    );
    query::execute(&[&replace], settings, paths).await?;
    let described: Vec<String> = raised
        .iter()
        .map(|(pool, last)| format!("{last} in {pool}"))
        .collect();
    tracing::info!(
        "ids: new ids begin after {}, because {}",
        described.join(", "),
        evidence
            .doubt
            .as_deref()
            .unwrap_or("the lower ones have been used")
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_follows_the_highest_plausible_id_only_in_doubt() {
        for (pool, own, known, has_doubt, expected) in [
            (VMS, 5, 3, false, None),
            (VMS, 5, 7, false, Some(7)),
            (VMS, 5, 7, true, Some(1007)),
            (VMS, 5, 3, true, Some(1005)),
            (VMS, 5, 99_999_999, true, Some(1005)),
            (NETWORKS, 2, 31_481_297, true, Some(102)),
            ("user_pool", 2, 31_481_297, true, Some(31_482_297)),
            ("user_pool", i32::MAX, 0, true, None),
        ] {
            let mut evidence = Evidence {
                doubt: has_doubt.then(String::new),
                ..Evidence::default()
            };
            evidence.include(pool, known);
            let raised = evidence.raised(&[(pool.to_owned(), own)].into(), &[pool]);
            assert_eq!(
                raised.get(pool).copied(),
                expected,
                "{pool} at {own} with {evidence:?}"
            );
        }
    }

    #[test]
    fn the_longest_names_of_the_drivers_fit_after_eight_skips() {
        let [vm, group, network] = [VMS, SECURITY_GROUPS, NETWORKS].map(|pool| 100 + 8 * gap(pool));
        assert!(format!("one-{vm}-0-{group}-i-icmpv6-n-inet6").len() <= 31);
        assert!(format!("enp129s0f1.{}", network + 2).len() <= 15);
    }
}
