//! The name of a repository in a registry, without a tag.

use std::fmt::{self, Display, Formatter};
use std::str::FromStr;

use anyhow::{Error, Result, ensure};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Name {
    /// `HOST` or `HOST:PORT`.
    pub(crate) host: String,
    pub(crate) path: String,
}

impl FromStr for Name {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let (host, path) = text.split_once('/').unwrap_or_default();
        let (domain, port) = host.split_once(':').unwrap_or((host, "443"));
        // Docker would take any other first part as a user of Docker Hub, and push there.
        let has_host = host.contains(['.', ':']) || host == "localhost";
        ensure!(
            has_host && is_name(domain) && port.parse::<u16>().is_ok() && path.split('/').all(is_name),
            "\"{text}\" must be HOST[:PORT]/PATH in lower case, without a scheme or a tag"
        );
        Ok(Self {
            host: host.to_owned(),
            path: path.to_owned(),
        })
    }
}

impl Display for Name {
    fn fmt(&self, to: &mut Formatter<'_>) -> fmt::Result {
        write!(to, "{}/{}", self.host, self.path)
    }
}

fn is_name(part: &str) -> bool {
    let is_plain = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit();
    part.starts_with(is_plain)
        && part.ends_with(is_plain)
        && part
            .chars()
            .all(|letter| is_plain(letter) || "._-".contains(letter))
}
