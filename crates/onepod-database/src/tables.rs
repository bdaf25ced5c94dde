//! The tables that onepod keeps in OpenNebula's database.

/// How far oned's first start has come.
pub(crate) const BOOTSTRAP: &str = "onepod_bootstrap";

/// Who may write to the database, and until when.
pub const LEASE: &str = "onepod_lease";

/// Its first row has the token of a lease, and the digests of its holder as JSON. `lease::canary` has the others.
pub(crate) const SETTINGS: &str = "onepod_settings";

/// Messages between a holder of the lease that cannot serve and its standbys.
pub(crate) const HANDOVER: &str = "onepod_handover";

/// Dumps do not contain it, and loading one leaves it alone: it is about this database, and not about its copies.
pub const INSTALLATION: &str = "onepod_installation";

/// A migration that is not confirmed yet.
pub const MIGRATION: &str = "onepod_migration";

/// Which restore has made the content. Dumps do not contain it.
pub(crate) const RESTORED: &str = "onepod_restored";

/// The row of `system_attributes` with the zone's id and role. That table is not shared, and is part of every backup.
pub(crate) const MEMBERSHIP: &str = "ONEPOD_ZONE";

/// The statement that creates [`HANDOVER`] as `table`. The primary key includes `holds` (whether the row's writer
/// holds the lease), because a deleted pod may still run and hold the lease while its replacement of the same
/// name is a standby. The two would otherwise overwrite each other's row.
pub(crate) fn create_handover(table: &str) -> String {
    format!(
        "CREATE TABLE IF NOT EXISTS {table} (pod VARCHAR(64) NOT NULL, holds BOOLEAN NOT NULL, lease VARBINARY(128) NOT NULL, \
         obstacle VARCHAR(32) NOT NULL, written DATETIME(6) NOT NULL, PRIMARY KEY (pod, holds)) ENGINE=InnoDB"
    )
}

/// Whether this release has made the table. It is not part of OpenNebula's schema.
pub(crate) fn is_own_table(name: &str) -> bool {
    [
        BOOTSTRAP,
        LEASE,
        SETTINGS,
        HANDOVER,
        INSTALLATION,
        MIGRATION,
        RESTORED,
    ]
    .contains(&name)
}

/// Whether onepod of any release has made the table. It describes the database that it is in, and not a copy of it.
pub fn is_onepods(table: &str) -> bool {
    table.starts_with("onepod_")
}
