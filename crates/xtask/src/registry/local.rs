//! A registry on 127.0.0.1 for tests: the reference implementation, compiled once from `tests/registry`.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use crate::repo::Repo;
use crate::sh::{Service, cmd};
use crate::{files, tools};

/// Runs until the value is dropped.
#[derive(Debug)]
pub(crate) struct LocalRegistry {
    pub(crate) address: SocketAddr,
    data: PathBuf,
    _service: Service,
}

impl LocalRegistry {
    /// Returns the program. The first call on a machine takes a minute or two.
    pub(crate) fn compile(repo: &Repo) -> Result<PathBuf> {
        tools::compile(repo, "registry", "tests/registry", tools::UNOPTIMIZED)
    }

    pub(crate) fn start(repo: &Repo, data: &Path) -> Result<Self> {
        fs::create_dir_all(data).with_context(|| data.display().to_string())?;
        let log = repo.log("registry");
        let service = cmd(Self::compile(repo)?).arg(data).serve(&log)?;
        let address = service.first_line.parse();
        Ok(Self {
            address: address.with_context(|| format!("the registry did not start, see {}", log.display()))?,
            data: data.to_owned(),
            _service: service,
        })
    }

    /// Makes requests fail from now on: `METHOD PATH STATUS`, one per line. An empty text ends that.
    pub(crate) fn inject_faults(&self, faults: &str) -> Result<()> {
        files::write(&self.data.join("faults"), faults)
    }
}
