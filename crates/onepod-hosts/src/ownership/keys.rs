//! The keys with which the hosts sign their reports, and which hosts do so. A row of the database has both, so a restart, a standby and
//! a restore know them before they have reached any host.

use std::collections::BTreeSet;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use onepod_database::json_row::JsonRow;
use onepod_database::rows::Rows;
use onepod_os::error::BoxError;
use onepod_os::files::versioned::Versioned;
use onepod_os::format::hexadecimal;
use ring::hmac::{self, HMAC_SHA256};
use serde::{Deserialize, Serialize};

const ROW: JsonRow = JsonRow::new("ONEPOD_REPORT_KEYS", "KEYS");

const SECRET_BYTES: usize = 32;

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Keys {
    /// No host gets it, so no host can compute another one's key.
    secret: String,
    /// The hosts whose agents have signed. Their unsigned reports do not count.
    pub(super) signing_hosts: BTreeSet<i32>,
}

impl Versioned for Keys {
    const NAME: &'static str = "the record of the hosts that sign their reports";
    const VERSION: u32 = 1;
}

impl Keys {
    pub(super) fn generate() -> Self {
        Self {
            secret: hexadecimal(&rand::random::<[u8; SECRET_BYTES]>()),
            signing_hosts: BTreeSet::new(),
        }
    }

    /// Generates new keys if the database has none that this release can read. Each start gives the hosts their keys again.
    pub(super) async fn load(rows: Rows<'_>) -> Result<Self, BoxError> {
        let Some(body) = ROW.body(rows).await? else {
            return Ok(Self::generate());
        };
        Ok(JsonRow::parse(&body).unwrap_or_else(|error| {
            tracing::warn!(
                "hosts: they get new keys for their reports, because the stored ones cannot be read: {error}"
            );
            Self::generate()
        }))
    }

    pub(super) async fn store(&self, rows: Rows<'_>) -> Result<(), BoxError> {
        Ok(rows.commit(&[ROW.replacement(self)?]).await?)
    }

    pub(super) fn of_host(&self, host: i32) -> String {
        let secret = hmac::Key::new(HMAC_SHA256, self.secret.as_bytes());
        hexadecimal(hmac::sign(&secret, host.to_string().as_bytes()).as_ref())
    }

    /// `signature` is the report's HMAC in Base64.
    pub(super) fn is_signed_by(&self, host: i32, report: &str, signature: &str) -> bool {
        let key = hmac::Key::new(HMAC_SHA256, self.of_host(host).as_bytes());
        BASE64_STANDARD
            .decode(signature)
            .is_ok_and(|tag| hmac::verify(&key, report.as_bytes(), &tag).is_ok())
    }
}
