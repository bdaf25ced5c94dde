//! The value of `REGISTRY`, as the name of an image and as values of the chart.

use std::str::FromStr;

use anyhow::{Error, Result, anyhow};

use crate::registry::{Digest, Name};
use crate::versions::Architecture;

#[derive(Debug, Clone)]
pub(super) struct Destination(Name);

impl FromStr for Destination {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let name = format!("{}/opennebula", text.trim_end_matches('/')).parse();
        name.map(Self).map_err(|_| {
            anyhow!(
                "must be HOST[:PORT][/PATH] in lower case, without a scheme or a tag, such as registry.example.org/me or docker.io/me"
            )
        })
    }
}

impl Destination {
    pub(super) fn image(&self, tag: &str) -> String {
        format!("{}:{tag}", self.0)
    }

    pub(super) fn is_loopback(&self) -> bool {
        matches!(self.0.host.split(':').next(), Some("localhost" | "127.0.0.1"))
    }

    /// The digest makes nodes pull a new build of the same tag. The tag tells the chart the release.
    pub(super) fn helm_install(&self, tag: &str, digest: &Digest, architecture: Architecture) -> String {
        let Name { host, path } = &self.0;
        format!(
            "helm install opennebula charts/opennebula --namespace opennebula --create-namespace --wait --timeout 10m \\\n  \
             --set image.registry={host} --set image.repository={path} --set image.tag={tag} \\\n  \
             --set image.digest={digest} \\\n  \
             --set 'nodeSelector.kubernetes\\.io/arch={architecture}' \\\n  \
             --set 'mariadb.nodeSelector.kubernetes\\.io/arch={architecture}'"
        )
    }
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
