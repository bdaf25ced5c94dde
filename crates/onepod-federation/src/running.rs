//! The role of a running oned. oned reads its role only at its start, so the settings can be ahead of it.

use one_xmlrpc::{Client, Error};

#[derive(Debug, Default)]
pub(crate) struct RunningRole {
    /// `FEDERATION/MODE`, in capitals.
    pub(crate) mode: String,
    /// `FEDERATION/MASTER_ONED`.
    pub(crate) master: String,
}

impl RunningRole {
    pub(crate) async fn read(client: &Client) -> Result<Self, Error> {
        let mut role = Self::default();
        let read = client.each_setting(|attribute| {
            if attribute.name == "FEDERATION" {
                role = Self {
                    mode: attribute.text_at("MODE").to_uppercase(),
                    master: attribute.text_at("MASTER_ONED").to_owned(),
                };
            }
        });
        read.await?;
        Ok(role)
    }

    pub(crate) fn is_slave(&self) -> bool {
        self.mode == "SLAVE"
    }
}
