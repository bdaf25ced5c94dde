//! The row that says which zone of a federation a database is.

use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::connection::query::{self, QueryError};
use crate::queries::document;
use crate::tables::MEMBERSHIP;

/// Which zone a database is. VDCs and ACL rules name zones by id, so a database keeps its id for good: under
/// another id, the rights that were given for another zone would apply to this one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Membership {
    pub zone_id: i32,
    pub is_slave: bool,
}

impl Membership {
    /// `None` if onepod has never given the database a role.
    pub async fn read(settings: &Settings, paths: &Paths) -> Result<Option<Self>, QueryError> {
        if !query::tables(settings, paths)
            .await?
            .iter()
            .any(|table| table == "system_attributes")
        {
            return Ok(None);
        }
        let query = format!("SELECT name, body FROM system_attributes WHERE name = '{MEMBERSHIP}'");
        Ok(query::pairs(&query, settings, paths)
            .await?
            .pop()
            .and_then(|(_, body)| {
                let row = document::read("system_attributes", MEMBERSHIP, &body)?;
                Some(Self {
                    zone_id: row.root().number("ID")?,
                    is_slave: row.root().string("ROLE") == "slave",
                })
            }))
    }

    pub async fn write(self, settings: &Settings, paths: &Paths) -> Result<(), QueryError> {
        query::execute(&[&self.statement()], settings, paths).await
    }

    /// The statement that stores the membership.
    pub fn statement(self) -> String {
        let id = self.zone_id;
        let role = if self.is_slave { "slave" } else { "master" };
        format!(
            "REPLACE INTO system_attributes (name, body) VALUES ('{MEMBERSHIP}', '<ZONE><ID>{id}</ID><ROLE>{role}\
             </ROLE></ZONE>')"
        )
    }
}
