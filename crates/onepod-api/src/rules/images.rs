//! oned asks its driver for the size of a new image without naming the owner. This tells the driver which requests are an administrator's,
//! whose URL may lead to any server (`image/drivers/administrators_imports.rb`).

use std::path::PathBuf;

use one_xmlrpc::Call;
use onepod_os::{files, token};

use crate::call::{Failure, Parameters as _};
use crate::caller::Caller;
use crate::filter::Filter;

/// A file with the template of an administrator's call. It is removed when this is dropped.
pub(super) struct Import(PathBuf);

impl Import {
    pub(super) async fn announce(filter: &Filter, call: &Call) -> Result<Option<Self>, Failure> {
        if !Caller::ask(&filter.oned, call.session())
            .await?
            .is_administrator()
        {
            return Ok(None);
        }
        let folder = &filter.config.imports;
        let import = Self(folder.join(token::generate()));
        let written = files::directory(folder, 0o700)
            .and_then(|()| files::write(&import.0, call.text(1).as_bytes(), 0o600));
        if let Err(error) = written {
            tracing::warn!("api: the driver takes an administrator's new image for a tenant's: {error}");
        }
        Ok(Some(import))
    }
}

impl Drop for Import {
    fn drop(&mut self) {
        if let Err(error) = files::remove(&self.0) {
            tracing::warn!("api: {error}");
        }
    }
}
