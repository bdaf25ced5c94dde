//! An image registry, read and written through `crane`: tags, digests, labels. Credentials are those of `docker login`.
//!
//! Nothing is deleted. Which tags may be set is decided in `release::tags`.

mod local;
mod name;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display, Formatter};
use std::path::{Path, PathBuf};
use std::str::FromStr;

use anyhow::{Context as _, Error, Result, bail};
use serde_json::Value;

use crate::repo::Repo;
use crate::sh::{Cmd, cmd};
use crate::tools::CRANE;

pub(crate) use local::LocalRegistry;
pub(crate) use name::Name;

/// How crane reports what does not exist: error codes of the OCI distribution specification, or the status of a HEAD request.
const NOT_FOUND: [&str; 3] = ["MANIFEST_UNKNOWN", "NAME_UNKNOWN", "404 Not Found"];

/// A repository in a registry.
#[derive(Debug, Clone)]
pub(crate) struct Repository {
    /// Such as `docker.io/owner/name`.
    pub(crate) name: String,
    crane: PathBuf,
}

impl Repository {
    pub(crate) fn open(repo: &Repo, name: &str) -> Result<Self> {
        Ok(Self {
            name: name.to_owned(),
            crane: CRANE.install(repo)?,
        })
    }

    /// All tags. A repository that does not exist yet has none.
    pub(crate) fn tags(&self) -> Result<BTreeSet<String>> {
        let listed = if_found(self.crane("ls").arg(&self.name).read())?;
        Ok(listed.unwrap_or_default().lines().map(str::to_owned).collect())
    }

    /// All tags with their digests.
    pub(crate) fn digests(&self) -> Result<BTreeMap<String, Digest>> {
        let tags = self.tags()?.into_iter().map(|tag| {
            let digest = self.digest(&tag)?.with_context(|| format!("{tag} is gone"))?;
            Ok((tag, digest))
        });
        tags.collect()
    }

    /// The digest of a tag, if the tag exists.
    pub(crate) fn digest(&self, tag: &str) -> Result<Option<Digest>> {
        if_found(self.crane("digest").arg(self.tagged(tag)).read())?
            .map(|digest| digest.parse())
            .transpose()
    }

    /// The images of an index, or the one image of that digest.
    pub(crate) fn images(&self, digest: &Digest) -> Result<Vec<Image>> {
        let manifest = self.json("manifest", digest)?;
        let Some(children) = manifest["manifests"].as_array() else {
            return Ok(vec![self.image(digest.clone())?]);
        };
        children
            .iter()
            // Attestations of BuildKit are listed as images for the platform unknown/unknown.
            .filter(|child| child["platform"]["os"] != "unknown")
            .map(|child| self.image(child["digest"].as_str().unwrap_or_default().parse()?))
            .collect()
    }

    fn image(&self, digest: Digest) -> Result<Image> {
        let config = self.json("config", &digest)?;
        Ok(Image { digest, config })
    }

    /// Writes the files of an image to a tar archive.
    pub(crate) fn export(&self, digest: &Digest, to: &Path) -> Result<()> {
        self.crane("export")
            .arg(self.by_digest(digest))
            .arg(to)
            .read()
            .map(drop)
    }

    /// Pushes an index of images under a tag.
    pub(crate) fn push_index(&self, images: &[Digest], tag: &str) -> Result<Digest> {
        let mut append = self.crane("index").arg("append");
        for image in images {
            append = append.arg("--manifest").arg(self.by_digest(image));
        }
        append.arg("--tag").arg(self.tagged(tag)).read()?;
        self.digest(tag)?.with_context(|| {
            format!(
                "{} does not exist after its push: run this again",
                self.tagged(tag)
            )
        })
    }

    pub(crate) fn set_tag(&self, tag: &str, digest: &Digest) -> Result<()> {
        let command = self.crane("tag").arg(self.by_digest(digest)).arg(tag);
        command.read().map(drop)
    }

    /// `NAME@DIGEST`.
    pub(crate) fn by_digest(&self, digest: &Digest) -> String {
        format!("{}@{digest}", self.name)
    }

    fn tagged(&self, tag: &str) -> String {
        format!("{}:{tag}", self.name)
    }

    fn json(&self, what: &str, digest: &Digest) -> Result<Value> {
        let image = self.by_digest(digest);
        let text = self.crane(what).arg(&image).read()?;
        serde_json::from_str(&text).with_context(|| format!("the {what} of {image} is not valid JSON"))
    }

    fn crane(&self, command: &str) -> Cmd {
        cmd(&self.crane).arg(command)
    }
}

fn if_found(output: Result<String>) -> Result<Option<String>> {
    match output {
        Ok(text) => Ok(Some(text)),
        Err(error) if NOT_FOUND.iter().any(|code| error.to_string().contains(code)) => Ok(None),
        Err(error) => Err(error),
    }
}

/// The image of one platform.
#[derive(Debug)]
pub(crate) struct Image {
    pub(crate) digest: Digest,
    config: Value,
}

impl Image {
    /// Such as `linux/amd64`.
    pub(crate) fn platform(&self) -> String {
        let text = |key: &str| self.config[key].as_str().unwrap_or_default();
        format!("{}/{}", text("os"), text("architecture"))
    }

    /// User, command, ports and labels, in Docker's format.
    pub(crate) fn configuration(&self) -> &Value {
        &self.config["config"]
    }

    /// The value of a label, empty if the image does not have it.
    pub(crate) fn label(&self, name: &str) -> &str {
        self.configuration()["Labels"][name].as_str().unwrap_or_default()
    }
}

/// `sha256:` and 64 hexadecimal digits.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Digest(String);

impl FromStr for Digest {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let digits = text.strip_prefix("sha256:").unwrap_or_default();
        let hexadecimal = |byte: u8| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte);
        if digits.len() == 64 && digits.bytes().all(hexadecimal) {
            return Ok(Self(text.to_owned()));
        }
        bail!("\"{text}\" is not a valid digest: must be sha256: and 64 hexadecimal digits in lower case")
    }
}

impl Display for Digest {
    fn fmt(&self, to: &mut Formatter<'_>) -> fmt::Result {
        to.write_str(&self.0)
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::digest::sha256;

    /// The digest of a text.
    pub(crate) fn digest(text: &str) -> Digest {
        Digest(format!("sha256:{}", sha256(text.as_bytes())))
    }

    #[test]
    fn digests_are_sha256_in_lower_case() {
        let valid = digest("").to_string();
        assert!(valid.parse::<Digest>().is_ok());
        let upper = valid.to_uppercase();
        let long = format!("{valid}0");
        for text in ["", "sha256:", "sha512:00", &upper, &long] {
            assert!(text.parse::<Digest>().is_err(), "{text}");
        }
    }
}
