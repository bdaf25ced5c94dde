//! The value of `REGISTRY`, as the name of an image and as values of the chart.

use std::str::FromStr;

use anyhow::{Error, Result, ensure};

use crate::registry::Digest;

#[derive(Debug, Clone)]
pub(super) struct Destination {
    /// `HOST` or `HOST:PORT`.
    registry: String,
    repository: String,
}

impl FromStr for Destination {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let name = format!("{}/opennebula", text.trim_end_matches('/'));
        let (registry, repository) = name.split_once('/').unwrap_or_default();
        let (host, port) = registry.split_once(':').unwrap_or((registry, "443"));
        // Docker would take any other first part as a user of Docker Hub, and push there.
        let has_host = registry.contains(['.', ':']) || registry == "localhost";
        ensure!(
            has_host && is_name(host) && port.parse::<u16>().is_ok() && repository.split('/').all(is_name),
            "must be HOST[:PORT][/PATH] in lower case, without a scheme or a tag, such as registry.example.org/me or docker.io/me"
        );
        Ok(Self {
            registry: registry.to_owned(),
            repository: repository.to_owned(),
        })
    }
}

impl Destination {
    pub(super) fn image(&self, tag: &str) -> String {
        format!("{}/{}:{tag}", self.registry, self.repository)
    }

    pub(super) fn is_loopback(&self) -> bool {
        matches!(self.registry.split(':').next(), Some("localhost" | "127.0.0.1"))
    }

    /// The digest makes nodes pull a new build of the same tag. The tag tells the chart the release.
    pub(super) fn helm_install(&self, tag: &str, digest: &Digest) -> String {
        let Self { registry, repository } = self;
        format!(
            "helm install opennebula charts/opennebula --namespace opennebula --create-namespace --wait --timeout 10m \\\n  \
             --set image.registry={registry} --set image.repository={repository} --set image.tag={tag} \\\n  \
             --set image.digest={digest}"
        )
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_a_host_with_port_and_path() {
        for (text, image, is_loopback) in [
            ("example.org/a/b/", "example.org/a/b/opennebula:1", false),
            ("localhost:5000", "localhost:5000/opennebula:1", true),
            (
                "localhost.example.org",
                "localhost.example.org/opennebula:1",
                false,
            ),
        ] {
            let destination: Destination = text.parse().unwrap();
            assert_eq!(destination.image("1"), image);
            assert_eq!(destination.is_loopback(), is_loopback, "{text}");
        }
    }

    #[test]
    fn rejects_everything_else() {
        for text in [
            "",
            "me",
            "https://a.test",
            "a.test/Me",
            "a.test/me:1",
            "a.test:x",
            "a.test/b;c",
            "-a.test",
        ] {
            assert!(text.parse::<Destination>().is_err(), "{text}");
        }
    }
}
