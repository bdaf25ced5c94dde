//! Whether tenants may know the key with which OpenNebula encrypts attributes. They could ask oned for it in any cloud that has run without
//! onepod's filter of the API. A row says that this is not so, or that an operator has dealt with it.

use crate::connection::query::QueryError;
use crate::queries::rows::Rows;

const ROW: &str = "ONEPOD_KEY_SETTLED";

/// A deleted user may have been a tenant.
const HAS_HAD_TENANTS: &str =
    "tablename = 'user_pool' AND last_oid >= (SELECT COUNT(*) FROM user_pool WHERE gid = 0)";

/// Settles the question for a cloud that has had no tenant so far, because later ones cannot read the key.
pub async fn is_exposed(rows: Rows<'_>) -> Result<bool, QueryError> {
    let has_row = async |table: &str, condition: &str| {
        let found = rows.select(["0", "'yes'"], table, condition).await;
        found.map(|found| !found.is_empty())
    };
    if has_row("system_attributes", &format!("name = '{ROW}'")).await? {
        return Ok(false);
    }
    if has_row("pool_control", HAS_HAD_TENANTS).await? {
        return Ok(true);
    }
    settle(rows).await.map(|()| false)
}

pub async fn settle(rows: Rows<'_>) -> Result<(), QueryError> {
    // The vendor's tools expect XML in every body.
    let statement = format!("REPLACE INTO system_attributes (name, body) VALUES ('{ROW}', '<SETTLED/>')");
    rows.commit(&[statement]).await
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::connection::query;

    #[tokio::test]
    async fn only_a_cloud_with_earlier_tenants_is_exposed() {
        for (what, users, last_id, expected) in [
            ("no tenant", "(0, 0), (1, 0), (2, 0)", 2, false),
            ("a tenant", "(0, 0), (1, 0), (2, 1)", 2, true),
            ("a deleted user", "(0, 0), (1, 0)", 2, true),
        ] {
            let scratch = scratch::Scratch::new();
            let (settings, paths) = (&scratch::settings(&[]), &scratch.paths);
            fs::create_dir_all(paths.data()).unwrap();
            fs::write(paths.sqlite(), "").unwrap();
            let rows = Rows::new(settings, paths);
            let is_exposed_after = async |change: &str| {
                query::execute(&[change], settings, paths).await.unwrap();
                is_exposed(rows).await.unwrap()
            };
            let cloud = format!(
                "CREATE TABLE system_attributes (name PRIMARY KEY, body);
                 CREATE TABLE user_pool (oid, gid); INSERT INTO user_pool VALUES {users};
                 CREATE TABLE pool_control AS SELECT 'user_pool' AS tablename, {last_id} AS last_oid"
            );
            assert_eq!(is_exposed_after(&cloud).await, expected, "{what}");
            let later_tenant = "INSERT INTO user_pool VALUES (3, 1); UPDATE pool_control SET last_oid = 3";
            assert_eq!(is_exposed_after(later_tenant).await, expected, "{what}");
            settle(rows).await.unwrap();
            assert!(!is_exposed(rows).await.unwrap(), "{what}");
        }
    }
}
