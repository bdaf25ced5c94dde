//! oned asks its driver for the size of a new image without naming the owner. This tells the driver which requests are an administrator's,
//! whose URL may lead to any server (`image/drivers/administrators_imports.rb`).

use std::path::{Path, PathBuf};

use one_xmlrpc::Call;
use onepod_os::error::BoxError;
use onepod_os::files::{self, FileError};
use onepod_os::token;
use tokio::task::spawn_blocking;

use crate::call::{Failure, Parameters as _};
use crate::caller::Caller;
use crate::filter::Filter;

/// A file with the template of an administrator's call. It is removed when this is dropped.
pub(crate) struct Import(PathBuf);

impl Import {
    pub(super) async fn announce(filter: &Filter, call: &Call) -> Result<Option<Self>, Failure> {
        if !Caller::ask(&filter.oned, call.session())
            .await?
            .is_administrator()
        {
            return Ok(None);
        }
        let import = Self(
            filter
                .config
                .paths
                .administrators_imports()
                .join(token::generate()),
        );
        let (path, template) = (import.0.clone(), call.text(1).to_owned());
        let write = spawn_blocking(move || files::write(&path, template.as_bytes(), 0o600));
        if let Err(error) = async { Ok::<_, BoxError>(write.await??) }.await {
            tracing::warn!("api: the driver takes an administrator's new image for a tenant's: {error}");
        }
        Ok(Some(import))
    }

    /// Creates the folder, without the files of a front-end that was killed during a call.
    pub(crate) fn prepare(folder: &Path) -> Result<(), FileError> {
        files::directory(folder, 0o700)?;
        let names = files::names(folder)?;
        names
            .iter()
            .try_for_each(|name| files::remove(&folder.join(name)))
    }
}

impl Drop for Import {
    fn drop(&mut self) {
        if let Err(error) = files::remove(&self.0) {
            tracing::warn!("api: {error}");
        }
    }
}
