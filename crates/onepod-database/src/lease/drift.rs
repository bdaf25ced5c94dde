//! Tells a standby which of its settings differ from the settings of the active front-end. For this
//! comparison, the active front-end writes digests of its settings to the database.
//!
//! A difference does not prevent a takeover, because a rolling update brings new settings into effect that
//! way.

use std::collections::{BTreeMap, BTreeSet};

use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Error};
use onepod_os::files::versioned::{self, FormatError, Versioned};
use onepod_os::format;
use onepod_settings::MySql;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::connection::mysql::code;
use crate::tables::SETTINGS;

/// The digest of each setting's value, by the name of the setting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
struct Digests(BTreeMap<String, String>);

/// Format version 1 has no version field in its JSON: earlier releases of onepod would take it for a setting.
impl Versioned for Digests {
    const NAME: &'static str = "the table onepod_settings";
    const VERSION: u32 = 1;
}

#[derive(Debug)]
pub struct SettingsDrift {
    /// The name of the settings table for SQL statements, with the quoted name of its database.
    table: String,
    own: Digests,
    /// The cached result of the last comparison of this front-end's settings with a lease holder's: the token
    /// of that holder, and the names of the settings that differed.
    compared: Option<(String, Vec<String>)>,
}

impl SettingsDrift {
    /// `values` are the names and values of settings. They must include no secrets, because a reader of the
    /// database could guess a secret from its digest.
    pub fn new(server: &MySql, values: impl IntoIterator<Item = (String, String)>) -> Self {
        let digest = |(name, value)| (name, format::hexadecimal(&Sha256::digest(value)));
        Self {
            table: format!("`{}`.{SETTINGS}", server.name()),
            own: Digests(values.into_iter().map(digest).collect()),
            compared: None,
        }
    }

    /// Writes the digests of this front-end's settings to the database, with the `token` of its lease.
    pub(super) async fn publish(&self, connection: &mut Conn, token: &str) -> Result<(), Error> {
        let table = &self.table;
        let digests = format::hexadecimal(serde_json::json!(self.own).to_string().as_bytes());
        let replace = format!("REPLACE INTO {table} VALUES (1, '{token}', x'{digests}')");
        match connection.query_drop(&replace).await {
            // Create the table only when it is missing, because Galera stops all writes during a schema
            // change.
            Err(Error::Server(error)) if error.code == code::NO_SUCH_TABLE => {
                let create = format!(
                    "CREATE TABLE {table} (id INTEGER PRIMARY KEY, token VARCHAR(32), digests MEDIUMBLOB)"
                );
                connection.query_drop(create).await?;
                connection.query_drop(replace).await
            }
            result => result,
        }
    }

    /// The names of the settings that differ between this front-end and the lease holder with this `token`.
    /// The list is empty until that holder has published its settings.
    pub(super) async fn compare(&mut self, connection: &mut Conn, token: &str) -> Vec<String> {
        if let Some((holder, names)) = &self.compared
            && holder == token
        {
            return names.clone();
        }
        let names = match self.read(connection, token).await {
            None => return Vec::new(),
            Some(Ok(published)) => differences(&self.own, &published),
            Some(Err(error)) => {
                tracing::warn!(
                    "standby: settings are not compared with those of the active front-end: {error}"
                );
                Vec::new()
            }
        };
        if !names.is_empty() {
            tracing::warn!(
                "standby: this front-end differs from the active one in {}, and applies its own settings when it takes over. \
                 Unless an update is in progress, compare the output of `onepod check` on both",
                format::list(&names)
            );
        }
        self.compared = Some((token.to_owned(), names.clone()));
        names
    }

    async fn read(&self, connection: &mut Conn, token: &str) -> Option<Result<Digests, FormatError>> {
        let query = format!("SELECT token, digests FROM {} WHERE id = 1", self.table);
        let row = connection.query_first(query).await.ok()??;
        let (holder, digests): (String, Vec<u8>) = mysql_async::from_row_opt(row).ok()?;
        (holder == token).then(|| versioned::parse(&digests))
    }
}

fn differences(Digests(own): &Digests, Digests(other): &Digests) -> Vec<String> {
    let names: BTreeSet<&String> = own.keys().chain(other.keys()).collect();
    names
        .into_iter()
        .filter(|name| own.get(*name) != other.get(*name))
        .cloned()
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_digests_of_earlier_releases_and_refuses_newer_ones_by_name() {
        for dump in [
            include_str!("../../../onepod/tests/data/stored/53ab896/database.sql"),
            include_str!("../../../onepod/tests/data/stored/99c1c87/database.sql"),
            include_str!("../../../onepod/tests/data/stored/6114b33/database.sql"),
            include_str!("../../../onepod/tests/data/stored/eb2bac68/database.sql"),
            include_str!("../../../onepod/tests/data/stored/2931480f/database.sql"),
            include_str!("../../../onepod/tests/data/stored/4469da95/database.sql"),
            include_str!("../../../onepod/tests/data/stored/ec7167d7/database.sql"),
        ] {
            let row = &dump[dump.find("INSERT INTO `onepod_settings`").unwrap()..];
            let text = row[row.find('{').unwrap()..=row.find('}').unwrap()].replace('\\', "");
            let published: Digests = versioned::parse(text.as_bytes()).unwrap();
            let mut own = published.clone();
            let release = own.0.get_mut("the release of OpenNebula").unwrap();
            assert_eq!(*release, format::hexadecimal(&Sha256::digest("7.0.0")));
            release.clear();
            assert_eq!(differences(&own, &published), ["the release of OpenNebula"]);
        }
        let error = versioned::parse::<Digests>(br#"{"version": 2}"#).unwrap_err();
        assert!(
            error.to_string().contains("onepod_settings has format version 2"),
            "{error}"
        );
    }
}
