//! A record of onepod in oned's table `system_attributes`, so that a standby and a backup have it together with the cloud.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use one_objects::xml::Document;
use onepod_os::error::BoxError;
use onepod_os::files::versioned::{self, Versioned};

use crate::queries::rows::Rows;

/// The vendor's tools expect XML in every body, so the JSON is the text of an element, in Base64.
#[derive(Debug, Clone, Copy)]
pub struct JsonRow {
    name: &'static str,
    element: &'static str,
}

impl JsonRow {
    pub const fn new(name: &'static str, element: &'static str) -> Self {
        Self { name, element }
    }

    pub async fn load<T: Versioned>(self, rows: Rows<'_>) -> Result<Option<T>, BoxError> {
        self.body(rows).await?.map(|body| Self::parse(&body)).transpose()
    }

    pub async fn body(self, rows: Rows<'_>) -> Result<Option<String>, BoxError> {
        let condition = format!("name = '{}'", self.name);
        let found = rows
            .select(["0", "body"], "system_attributes", &condition)
            .await?;
        Ok(found.into_values().next())
    }

    pub fn parse<T: Versioned>(body: &str) -> Result<T, BoxError> {
        let json = BASE64_STANDARD.decode(Document::parse(body)?.root().text())?;
        Ok(versioned::parse(&json)?)
    }

    /// The statement that stores `value`.
    pub fn replacement(self, value: &impl Versioned) -> Result<String, BoxError> {
        let Self { name, element } = self;
        let text = BASE64_STANDARD.encode(versioned::to_json(value)?);
        Ok(format!(
            "REPLACE INTO system_attributes (name, body) VALUES ('{name}', '<{element}>{text}</{element}>')"
        ))
    }

    pub fn deletion(self) -> String {
        format!("DELETE FROM system_attributes WHERE name = '{}'", self.name)
    }
}
