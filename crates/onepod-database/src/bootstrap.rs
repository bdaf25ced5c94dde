//! Whether oned's first start on a database, its bootstrap, is complete.
//!
//! The bootstrap is neither repeatable nor atomic: it fails for good when an index exists already, and each pool fills
//! itself only while its last id is -1 (7.0.2, `src/sql/LogDB.cc`, `src/datastore/DatastorePool.cc`). So a mark in the
//! database records that a bootstrap has begun on an empty database, and later that everything it creates was seen. Only
//! a database with this mark is ever emptied, and only while it contains no object of a user.

use crate::contents::Contents;

pub use crate::bootstrap_mark::Mark;

/// Objects that a bootstrap creates (7.0.2), by table. Users may delete some of them later.
const OBJECTS: [(&str, &[i64]); 9] = [
    ("user_pool", &[0, 1]),
    ("group_pool", &[0, 1]),
    ("cluster_pool", &[0]),
    ("datastore_pool", &[0, 1, 2]),
    ("zone_pool", &[0]),
    ("vdc_pool", &[0]),
    ("secgroup_pool", &[0]),
    ("marketplace_pool", &[0]),
    ("acl", &[0, 1, 2, 3, 4, 5]),
];

/// Objects that no user can delete, in any release.
const PERMANENT_OBJECTS: [(&str, &[i64]); 3] =
    [("user_pool", &[0]), ("group_pool", &[0]), ("cluster_pool", &[0])];

/// Pools that reserve their first 100 ids; their bootstrap records it as its last step.
const RESERVING_POOLS: [&str; 7] = [
    "group_pool",
    "cluster_pool",
    "datastore_pool",
    "zone_pool",
    "vdc_pool",
    "secgroup_pool",
    "marketplace_pool",
];

const LAST_RESERVED_ID: i64 = 99;

fn missing_objects(contents: &Contents, objects: &[(&str, &[i64])]) -> Vec<String> {
    objects
        .iter()
        .filter_map(|(table, expected)| {
            let missing: Vec<String> = expected
                .iter()
                .filter(|id| !contents.ids(table).any(|there| there == **id))
                .map(i64::to_string)
                .collect();
            (!missing.is_empty())
                .then(|| format!("{} {}", table.trim_end_matches("_pool"), missing.join(", ")))
        })
        .collect()
}

/// What a complete bootstrap has created and this database lacks.
pub fn missing(contents: &Contents) -> Vec<String> {
    let mut missing = missing_objects(contents, &OBJECTS);
    let lacks = |table: &'static str| move |id: &i64| !contents.ids(table).any(|there| there == *id);
    missing.extend(
        (0..2)
            .filter(lacks("group_quotas"))
            .map(|group| format!("quotas of group {group}")),
    );
    missing.extend(
        (0..3)
            .filter(lacks("cluster_datastore_relation"))
            .map(|datastore| format!("datastore {datastore} in cluster 0")),
    );
    missing.extend(
        RESERVING_POOLS
            .iter()
            .filter(|pool| contents.last_id(pool).is_none_or(|last| last < LAST_RESERVED_ID))
            .map(|pool| format!("last id of {pool}")),
    );
    missing
}

/// What every database in use has and this one lacks.
pub(super) fn missing_permanent(contents: &Contents) -> Vec<String> {
    let mut missing = missing_objects(contents, &PERMANENT_OBJECTS);
    if contents.ids("zone_pool").next().is_none() {
        missing.push("zone".to_owned());
    }
    missing
}

/// The first object that no bootstrap creates, so that it must be a user's.
pub(super) fn user_object(contents: &Contents) -> Option<String> {
    contents.pools().find_map(|pool| {
        let last_own = match pool {
            "user_pool" | "group_pool" => 1,
            pool if RESERVING_POOLS.contains(&pool) => LAST_RESERVED_ID,
            _ => -1,
        };
        let id = contents.ids(pool).find(|id| *id > last_own)?;
        Some(format!("{} {id}", pool.trim_end_matches("_pool")))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(ids: &[i64]) -> Vec<(String, i64)> {
        ids.iter().map(|id| (String::new(), *id)).collect()
    }

    /// What a complete bootstrap of 7.0.2 leaves, but for one table.
    fn complete_but(table: &str, changed: Vec<(String, i64)>) -> Contents {
        let mut contents = Contents::default();
        for (table, ids) in OBJECTS {
            contents.add(table, rows(ids));
        }
        contents.add("group_quotas", rows(&[0, 1]));
        contents.add("cluster_datastore_relation", rows(&[0, 1, 2]));
        contents.add(
            "pool_control",
            RESERVING_POOLS.map(|pool| (pool.to_owned(), 99)).to_vec(),
        );
        contents.add(table, changed);
        contents
    }

    #[test]
    fn notices_every_part_that_a_bootstrap_lacks() {
        assert_eq!(missing(&complete_but("vm_pool", vec![])), Vec::<String>::new());
        for (table, ids) in OBJECTS {
            for id in ids {
                let left: Vec<i64> = ids.iter().copied().filter(|other| other != id).collect();
                let missing = missing(&complete_but(table, rows(&left)));
                assert_eq!(missing.len(), 1, "{table} {id}: {missing:?}");
            }
        }
        for pool in RESERVING_POOLS {
            let last_ids =
                RESERVING_POOLS.map(|other| (other.to_owned(), if other == pool { 1 } else { 99 }));
            let missing = missing(&complete_but("pool_control", last_ids.to_vec()));
            assert_eq!(missing, [format!("last id of {pool}")]);
        }
        for (table, ids, expected) in [
            ("group_quotas", &[0][..], "quotas of group 1"),
            ("cluster_datastore_relation", &[0, 2], "datastore 1 in cluster 0"),
        ] {
            assert_eq!(missing(&complete_but(table, rows(ids))), [expected]);
        }
    }

    #[test]
    fn tells_objects_of_users_from_those_of_the_bootstrap() {
        for (table, id, expected) in [
            ("user_pool", 1, None),
            ("vm_pool", 0, Some("vm 0")),
            ("host_pool", 0, Some("host 0")),
            ("user_pool", 2, Some("user 2")),
            ("group_pool", 100, Some("group 100")),
            ("datastore_pool", 100, Some("datastore 100")),
            ("marketplace_pool", 3, None),
            ("something_new_pool", 0, Some("something_new 0")),
        ] {
            let contents = complete_but(table, rows(&[id]));
            assert_eq!(user_object(&contents).as_deref(), expected, "{table} {id}");
        }
    }

    #[test]
    fn a_database_in_use_may_lack_what_users_can_delete() {
        let mut contents = complete_but("datastore_pool", rows(&[0, 104]));
        contents.add("acl", rows(&[7]));
        assert_eq!(missing_permanent(&contents), Vec::<String>::new());
        contents.add("zone_pool", Vec::new());
        contents.add("cluster_pool", rows(&[100]));
        assert_eq!(missing_permanent(&contents), ["cluster 0", "zone"]);
    }
}
