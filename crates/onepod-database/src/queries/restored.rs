//! Which restore has made the content of a database on a server, for releases that know no installations: before an upgrade, and after
//! a rollback.

use jiff::Timestamp;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};
use sha2::{Digest as _, Sha256};

use crate::connection::query;
use crate::tables::RESTORED;

/// Notes that the restore with this token is complete.
pub async fn record(token: &str, settings: &Settings, paths: &Paths) -> Result<(), String> {
    if matches!(settings.database(), Database::Sqlite) {
        return Ok(());
    }
    let statements = [
        format!(
            "CREATE TABLE IF NOT EXISTS {RESTORED} (id INTEGER PRIMARY KEY, token VARCHAR(64), time VARCHAR(40))"
        ),
        format!(
            "REPLACE INTO {RESTORED} VALUES (1, '{}', '{:.0}')",
            digest(token),
            Timestamp::now()
        ),
    ];
    Ok(query::execute(&statements.each_ref().map(String::as_str), settings, paths).await?)
}

/// The SHA-256 of the token of the restore that has made the content, if one has.
pub async fn digests(settings: &Settings, paths: &Paths) -> Result<Vec<String>, String> {
    if matches!(settings.database(), Database::Sqlite) {
        return Ok(Vec::new());
    }
    let rows = query::pairs(&format!("SELECT token, time FROM {RESTORED}"), settings, paths).await?;
    Ok(rows.into_iter().map(|(digest, _)| digest).collect())
}

/// A token can be any text.
fn digest(token: &str) -> String {
    format::hexadecimal(&Sha256::digest(token))
}
