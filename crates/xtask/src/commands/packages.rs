//! The options that choose the packages of an image.

use anyhow::{Result, bail};

use crate::apt_repository::Repository;
use crate::repo::Repo;
use crate::vendor::vendor_key;

/// The options of every command that builds an image.
#[derive(Debug, Clone, Default, PartialEq, Eq, clap::Args)]
pub(crate) struct Packages {
    /// Build the image with the packages of this apt repository (suite stable, component opennebula): http://, https:// or
    /// file://. Its newest release is built
    #[arg(long, env = "ONE_REPOSITORY", value_name = "ADDRESS", value_parser = address)]
    repository: Option<String>,
    /// The path or address of the key that signs the repository; the vendor's by default
    #[arg(
        long,
        env = "ONE_REPOSITORY_KEY",
        value_name = "ADDRESS",
        requires = "repository"
    )]
    repository_key: Option<String>,
}

/// Checks the address of a repository. Empty means that the variable is not set.
fn address(text: &str) -> Result<String, String> {
    let known = ["http://", "https://", "file:///"];
    if text.is_empty() || known.iter().any(|scheme| text.starts_with(scheme)) {
        return Ok(text.trim_end_matches('/').to_owned());
    }
    Err(format!("must begin with {}", known.join(", ")))
}

impl Packages {
    /// Reads only the environment, for `cargo xtask image` without a subcommand.
    pub(crate) fn of_environment() -> Self {
        let read = |name| std::env::var(name).ok();
        Self {
            repository: read("ONE_REPOSITORY"),
            repository_key: read("ONE_REPOSITORY_KEY"),
        }
    }

    pub(crate) fn of(&self, repo: &Repo) -> Result<Repo> {
        repo.with_repository(self.named()?)
    }

    fn named(&self) -> Result<Option<Repository>> {
        let given = |value: &Option<String>| value.clone().filter(|value| !value.is_empty());
        let Some(address) = given(&self.repository) else {
            return Ok(None);
        };
        let key = match given(&self.repository_key) {
            Some(key) => key,
            None if address.starts_with("file://") => bail!(
                "--repository {address} is a folder and needs the key that signs it: set --repository-key or ONE_REPOSITORY_KEY"
            ),
            None => vendor_key(),
        };
        Ok(Some(Repository { address, key }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn packages(repository: &str, key: Option<&str>) -> Packages {
        Packages {
            repository: Some(repository.to_owned()),
            repository_key: key.map(str::to_owned),
        }
    }

    #[test]
    fn only_a_folder_needs_a_key() {
        let error = packages("file:///srv/one", None).named().unwrap_err().to_string();
        assert!(error.contains("file:///srv/one"), "{error}");
        assert!(error.contains("ONE_REPOSITORY_KEY"), "{error}");
        let mirror = packages("http://mirror/one", Some("")).named().unwrap().unwrap();
        assert_eq!(mirror.key, "https://downloads.opennebula.io/repo/repo2.key");
        assert_eq!(Packages::default().named().unwrap(), None);
        assert_eq!(
            packages("", None).named().unwrap(),
            None,
            "an empty variable is not set"
        );
    }
}
