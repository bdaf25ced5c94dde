//! What a zone's own database says about its federation.

use one_xmlrpc::Endpoint;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_settings::federation::LINK_USER;

#[doc(hidden)]
pub use crate::compat::attribute;
use crate::connection::query::{self, QueryError};
pub use crate::queries::membership::Membership;
use crate::queries::{document, zone};

/// The tables that the master replicates to its slaves (7.0.2 to 7.4.0, `FEDERATED_TABLES` of `onedb`). The list
/// of `onedb` also has `db_versioning`, which each zone's own migration keeps up to date.
pub const SHARED_TABLES: [&str; 7] = [
    "user_pool",
    "group_pool",
    "acl",
    "zone_pool",
    "vdc_pool",
    "marketplace_pool",
    "marketplaceapp_pool",
];

/// The row of `system_attributes` with the id of the installation that has last run as this zone. A restore or a
/// move begins a new installation, so another id in this row shows that the database is a copy.
const HOLDER: &str = "ONEPOD_ZONE_HOLDER";

/// The value of `logdb.fed_index` for a record that is not replicated to other zones.
pub const NOT_SHARED: u64 = u64::MAX;

/// A zone in the database's copy of the zone pool.
#[derive(Debug)]
pub struct KnownZone {
    pub id: i32,
    pub name: String,
    pub address: String,
}

impl KnownZone {
    pub fn has_address(&self, address: &Endpoint) -> bool {
        is_same_address(&self.address, address)
    }
}

/// An administrator may have written the same URL with or without its default port.
pub fn is_same_address(written: &str, address: &Endpoint) -> bool {
    written.parse().is_ok_and(|parsed: Endpoint| parsed == *address)
}

/// All zones, in the order of their ids.
pub async fn zones(settings: &Settings, paths: &Paths) -> Result<Vec<KnownZone>, QueryError> {
    let rows = query::pairs("SELECT name, body FROM zone_pool ORDER BY oid", settings, paths).await?;
    let zone = |(name, body): (String, String)| {
        let zone = document::read("zone_pool", &name, &body)?;
        Some(KnownZone {
            id: zone.root().number("ID")?,
            name,
            address: zone.root().string("TEMPLATE/ENDPOINT").to_owned(),
        })
    };
    Ok(rows.into_iter().filter_map(zone).collect())
}

pub async fn holder(settings: &Settings, paths: &Paths) -> Result<Option<String>, QueryError> {
    let query = format!("SELECT name, body FROM system_attributes WHERE name = '{HOLDER}'");
    let row = query::pairs(&query, settings, paths).await?.pop();
    let installation = |(_, body): (String, String)| {
        let row = document::read("system_attributes", HOLDER, &body)?;
        Some(row.root().string("INSTALLATION").to_owned())
    };
    Ok(row.and_then(installation))
}

pub async fn set_holder(installation: &str, settings: &Settings, paths: &Paths) -> Result<(), QueryError> {
    let id: String = installation.chars().filter(char::is_ascii_alphanumeric).collect();
    let replace = format!(
        "REPLACE INTO system_attributes (name, body) VALUES ('{HOLDER}', '<ZONE><INSTALLATION>{id}</INSTALLATION></ZONE>')"
    );
    query::execute(&[&replace], settings, paths).await
}

/// Whether a shared record in oned's log has come from a master. A master numbers its own shared records with their
/// index in its log (7.0.2 to 7.4.0, `LogDB::insert_log_record`). In a slave, the two numbers are only equal by chance.
pub async fn has_applied_log(settings: &Settings, paths: &Paths) -> Result<bool, QueryError> {
    let query = format!("SELECT '', '' FROM logdb WHERE fed_index NOT IN (log_index, {NOT_SHARED}) LIMIT 1");
    Ok(!query::pairs(&query, settings, paths).await?.is_empty())
}

/// The condition for the link user's row. A user with the same name outside the group oneadmin is a tenant's.
pub fn is_link_user() -> String {
    format!("(name = '{LINK_USER}' AND gid = 0)")
}

/// Whether a tenant has a user with the name of the link user.
pub async fn is_link_user_taken(settings: &Settings, paths: &Paths) -> Result<bool, QueryError> {
    let query = format!(
        "SELECT name, name FROM user_pool WHERE name = '{LINK_USER}' AND NOT {}",
        is_link_user()
    );
    Ok(!query::pairs(&query, settings, paths).await?.is_empty())
}

/// The shared objects that neither oned nor onepod has created, such as `user alice`; at most ten.
pub async fn own_objects(settings: &Settings, paths: &Paths) -> Result<Vec<String>, QueryError> {
    let kinds = [
        ("user", 1),
        ("group", 99),
        ("vdc", 99),
        ("zone", 99),
        ("marketplace", 99),
    ];
    let selects = kinds.map(|(kind, last)| {
        format!(
            "SELECT '{kind}', name FROM {kind}_pool WHERE oid > {last} AND NOT {}",
            is_link_user()
        )
    });
    let rows = query::pairs(&(selects.join(" UNION ALL ") + " LIMIT 10"), settings, paths).await?;
    Ok(rows
        .into_iter()
        .map(|(kind, name)| format!("{kind} {name}"))
        .collect())
}

/// The documents of oneadmin, serveradmin and the link user. A missing user's document is empty.
pub async fn system_users(settings: &Settings, paths: &Paths) -> Result<[String; 3], QueryError> {
    let query = format!(
        "SELECT CAST(LEAST(oid, 2) AS CHAR), body FROM user_pool WHERE oid < 2 OR {}",
        is_link_user()
    );
    let rows = query::pairs(&query, settings, paths).await?;
    Ok(["0", "1", "2"].map(|wanted| {
        let row = rows.iter().find(|(number, _)| number == wanted);
        row.map_or_default(|(_, body)| body.clone())
    }))
}

/// Replaces oneadmin's document, unless the replication has changed it from `old` meanwhile.
pub async fn replace_oneadmin(
    old: &str,
    new: &str,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), QueryError> {
    let [old, new] = [old, new].map(|body| format::hexadecimal(body.as_bytes()));
    let update =
        format!("UPDATE user_pool SET body = _utf8mb4 X'{new}' WHERE oid = 0 AND BINARY body = X'{old}'");
    query::execute(&[&update], settings, paths).await
}

/// Makes a zone's database that of a cloud of its own, which knows no other zone.
/// A database without a membership stays as it is.
pub async fn detach(settings: &Settings, paths: &Paths) -> Result<(), QueryError> {
    let Some(Membership { zone_id, .. }) = Membership::read(settings, paths).await? else {
        return Ok(());
    };
    let alone = Membership {
        zone_id,
        is_slave: false,
    };
    let statements = [
        "BEGIN",
        &format!("DELETE FROM zone_pool WHERE oid <> {zone_id}"),
        // If the master has deleted this zone, the replication has deleted its row here too.
        &format!(
            "INSERT IGNORE INTO zone_pool VALUES ({zone_id}, 'zone-{zone_id}', '<ZONE><ID>{zone_id}</ID><NAME>zone-{zone_id}\
             </NAME><STATE>{}</STATE><TEMPLATE></TEMPLATE><SERVER_POOL></SERVER_POOL></ZONE>', 0, 0, 1, 1, 0)",
            one_objects::zone::State::Enabled.number()
        ),
        &alone.statement(),
        "COMMIT",
    ];
    query::execute(&statements, settings, paths).await?;
    // Clients that switch to the zone connect to this address, which for a clone would be its original's.
    zone::update(
        "ENDPOINT",
        |_| "http://localhost:2633/RPC2".to_owned(),
        settings,
        paths,
    )
    .await
}
