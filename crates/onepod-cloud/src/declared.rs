//! The declared cloud: its files, and the calls that `onepod-planner` plans for it.

use std::convert::Infallible;
use std::fs;
use std::io::{self, ErrorKind, Read as _};
use std::path::{Path, PathBuf};

use onepod_os::files::regular;
use onepod_planner::{Declaration, Invalid, Problem};
use onepod_settings::{table, text};

mod apply;
mod other_zones;
mod probe;
mod read;
pub mod report;
mod watch;

pub use apply::Apply;
pub use read::{export, plan};
pub use watch::{Pass, Watch, request_apply};

/// Several times what the vendor's largest installation needs.
const MAX_FILE_BYTES: u64 = 8 << 20;

/// What a Secret of Kubernetes holds.
const MAX_SECRET_BYTES: u64 = 1 << 20;

#[derive(Debug, thiserror::Error)]
pub enum DeclaredError {
    #[error(transparent)]
    Invalid(#[from] Invalid),
    /// The reason is a clause.
    #[error("nothing is applied, because {0}")]
    Paused(&'static str),
    #[error(transparent)]
    Api(#[from] one_xmlrpc::Error),
    #[error("{0}")]
    Other(String),
}

/// Where a cloud is declared.
#[derive(Debug, Clone, clap::Args)]
pub struct Source {
    /// YAML file with the key cloud, such as Helm's values; - is standard input
    #[arg(short, long, value_name = "FILE", env = "ONEPOD_CLOUD", hide_env_values = true, default_value = table::CLOUD_FILE)]
    #[arg(value_parser = |path: &str| or_default(path, table::CLOUD_FILE))]
    pub file: PathBuf,
    /// Directory with a file NAME/KEY for each secretKeyRef
    #[arg(long, value_name = "DIRECTORY", env = "ONEPOD_CLOUD_SECRETS", hide_env_values = true, default_value = table::CLOUD_SECRETS)]
    #[arg(value_parser = |path: &str| or_default(path, table::CLOUD_SECRETS))]
    pub secrets: PathBuf,
}

/// As for every setting, an empty variable is not set.
#[expect(clippy::unnecessary_wraps, reason = "a parser for clap")]
fn or_default(path: &str, default: &str) -> Result<PathBuf, Infallible> {
    Ok(Some(path.trim())
        .filter(|path| !path.is_empty())
        .unwrap_or(default)
        .into())
}

impl From<[PathBuf; 2]> for Source {
    fn from([file, secrets]: [PathBuf; 2]) -> Self {
        Self { file, secrets }
    }
}

impl Source {
    /// Whether nothing is declared: only the default file may be missing.
    pub fn is_empty(&self) -> bool {
        self.file == Path::new(table::CLOUD_FILE) && !self.file.exists()
    }

    pub fn load(&self) -> Result<Declaration, Invalid> {
        if self.is_empty() {
            return Ok(Declaration::default());
        }
        let bytes = if self.file == Path::new("-") {
            standard_input()
        } else {
            regular::read(&self.file, MAX_FILE_BYTES)
        };
        let yaml = bytes.and_then(|bytes| decode(&bytes)).map_err(|error| {
            let message = format!(
                "cannot read {} (ONEPOD_CLOUD, --file): {error}",
                self.file.display()
            );
            Invalid(vec![Problem::new("cloud", message)])
        })?;
        Declaration::parse(&yaml, &|name, key| self.secret(name, key))
    }

    /// The values of all mounted Secrets, also of those that the file no longer refers to.
    pub fn secret_values(&self) -> impl Iterator<Item = String> {
        let read = |path: PathBuf| decode(&regular::read(&path, MAX_SECRET_BYTES).ok()?).ok();
        self.secret_files()
            .into_iter()
            .filter_map(read)
            .map(|text| text.trim().to_owned())
    }

    fn secret_files(&self) -> Vec<PathBuf> {
        let entries = |directory: PathBuf| {
            let entries = fs::read_dir(directory).into_iter().flatten().flatten();
            // The kubelet's own entries.
            entries
                .filter(|entry| !entry.file_name().as_encoded_bytes().starts_with(b".."))
                .map(|entry| entry.path())
        };
        let mut files: Vec<_> = entries(self.secrets.clone()).flat_map(entries).collect();
        files.sort();
        files
    }

    fn secret(&self, name: &str, key: &str) -> Result<String, String> {
        let path = self.secrets.join(name).join(key);
        let text = regular::read(&path, MAX_SECRET_BYTES).and_then(|bytes| decode(&bytes));
        text.map_err(|error| match error.kind() {
            ErrorKind::NotFound => {
                format!("the Secret {name} with the key {key} is missing: create it; without Kubernetes, the file {}", path.display())
            }
            _ => format!("cannot read the key {key} of Secret {name} ({}): {error}", path.display()),
        })
    }
}

fn standard_input() -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if io::stdin().take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)? as u64 > MAX_FILE_BYTES {
        return Err(io::Error::other(format!(
            "it has more than {MAX_FILE_BYTES} bytes"
        )));
    }
    Ok(bytes)
}

fn decode(bytes: &[u8]) -> io::Result<String> {
    text::decode(bytes).ok_or_else(|| io::Error::other("it is not UTF-8 text"))
}
