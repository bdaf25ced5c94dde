//! The objects of one zone that the master's ACL rules and VDCs name by their ids.

use one_xmlrpc::{Client, Element, Error};
use onepod_database::counters::{self, Counters};
use onepod_database::ids;

use crate::pools::{CLUSTERS, DATASTORES, HOSTS, LOCAL_POOLS, NETWORKS};

/// The highest such id of each pool.
pub(super) async fn highest_ids(master: &Client, zone_id: i32) -> Result<Counters, Error> {
    let mut named = Vec::new();
    let add_rule = |rule: Element| named.extend(in_rule(rule.text_at("STRING"), zone_id).unwrap_or_default());
    master.each_acl_rule(add_rule).await?;
    // A VDC without groups has no rules yet.
    let add_vdc = |vdc: Element| named.extend(in_vdc(&vdc, zone_id));
    master.each_vdc(add_vdc).await?;
    let mut highest = Counters::new();
    // A negative id stands for all objects.
    for (pool, id) in named
        .into_iter()
        .filter(|(pool, id)| (0..=ids::limit(pool)).contains(id))
    {
        counters::include(&mut highest, pool, id);
    }
    Ok(highest)
}

/// `rule` has the form of `oneacl create`, such as `@100 NET+IMAGE/#5 USE #101`.
fn in_rule(rule: &str, zone_id: i32) -> Option<Vec<(&'static str, i32)>> {
    let resource = rule.strip_suffix(&format!(" #{zone_id}"))?.split(' ').nth(1)?;
    let (kinds, selector) = resource.split_once('/')?;
    if let Some(cluster) = selector.strip_prefix('%') {
        return Some(vec![(CLUSTERS, cluster.parse().ok()?)]);
    }
    let id = selector.strip_prefix('#')?.parse().ok()?;
    let pools = LOCAL_POOLS
        .iter()
        .filter(|pool| kinds.split('+').any(|kind| kind == pool.resource));
    Some(pools.map(|pool| (pool.table, id)).collect())
}

fn in_vdc(vdc: &Element, zone_id: i32) -> Vec<(&'static str, i32)> {
    let mut named = Vec::new();
    for (kind, pool) in [
        ("CLUSTER", CLUSTERS),
        ("HOST", HOSTS),
        ("DATASTORE", DATASTORES),
        ("VNET", NETWORKS),
    ] {
        for entry in vdc.children_at(&format!("{kind}S")) {
            if entry.text_at("ZONE_ID").parse() == Ok(zone_id) {
                named.extend(entry.text_at(&format!("{kind}_ID")).parse().map(|id| (pool, id)));
            }
        }
    }
    named
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_names_single_objects_and_clusters_of_its_zone() {
        for (rule, expected) in [
            (
                "@100 NET+IMAGE/#5 USE #101",
                vec![(NETWORKS, 5), ("image_pool", 5)],
            ),
            ("#7 VNTEMPLATE/#0 USE+MANAGE #101", vec![("vn_template_pool", 0)]),
            ("@100 HOST/%102 MANAGE #101", vec![(CLUSTERS, 102)]),
            ("@100 NET/#5 USE #1", vec![]),
            ("@100 NET/@5 USE #101", vec![]),
            ("@100 NET/* USE #101", vec![]),
            ("#7 GROUP/#100 MANAGE #101", vec![]),
        ] {
            assert_eq!(in_rule(rule, 101).unwrap_or_default(), expected, "{rule}");
        }
    }

    #[test]
    fn a_vdc_names_the_objects_of_each_zone_apart() {
        let network = |zone, id| format!("<VNET><ZONE_ID>{zone}</ZONE_ID><VNET_ID>{id}</VNET_ID></VNET>");
        let vdc = format!("<VDC><VNETS>{}{}</VNETS></VDC>", network(0, 9), network(101, 4));
        assert_eq!(in_vdc(&vdc.parse().unwrap(), 101), [(NETWORKS, 4)]);
    }
}
