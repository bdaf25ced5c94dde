//! Gives an image its tags in a registry, if it is ours and complete. Builds and copies nothing.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};

use super::destination::Destination;
use super::tags::{Action, Build, Change, LATEST, Published, Replaceable, Target, changes};
use crate::registry::{Digest, Image, Repository};
use crate::repo::Repo;
use crate::versions::{Architecture, Version, Versions};

/// Labels of the OCI image specification.
pub(crate) const SOURCE_LABEL: &str = "org.opencontainers.image.source";
pub(crate) const VERSION_LABEL: &str = "org.opencontainers.image.version";

/// The repository of our images.
#[derive(Debug)]
pub(crate) struct OurImages {
    pub(crate) repository: Repository,
    /// An image with another value of [`SOURCE_LABEL`] is foreign.
    pub(crate) source: String,
}

impl OurImages {
    pub(crate) fn open(repo: &Repo, destination: &Destination) -> Result<Self> {
        Ok(Self {
            repository: Repository::open(repo, &destination.image.to_string())?,
            source: destination.source(),
        })
    }
}

/// The newest build of a release and its digest. Fails if a foreign image has its tag.
pub(crate) fn newest_build(ours: &OurImages, release: Version) -> Result<Option<(Build, Digest)>> {
    let Some((number, digest)) = builds(&ours.repository, release)?.pop_last() else {
        return Ok(None);
    };
    check_release(ours, &digest, release)?;
    Ok(Some((Build { release, number }, digest)))
}

fn builds(repository: &Repository, release: Version) -> Result<BTreeMap<u32, Digest>> {
    let mut builds = BTreeMap::new();
    for tag in repository.tags()? {
        if let Ok(build) = tag.parse::<Build>()
            && build.release == release
            && let Some(digest) = repository.digest(&tag)?
        {
            builds.insert(build.number, digest);
        }
    }
    Ok(builds)
}

/// Fails unless all images of a digest are ours and of the release. Returns their platforms.
pub(crate) fn check_release(ours: &OurImages, digest: &Digest, release: Version) -> Result<Vec<String>> {
    let repository = &ours.repository;
    let images = repository.images(digest)?;
    for image in &images {
        let name = format!("{} ({})", repository.by_digest(digest), image.platform());
        let [source, version] = [SOURCE_LABEL, VERSION_LABEL].map(|label| image.label(label));
        ensure!(
            source == ours.source,
            "{name} is a foreign image: its label {SOURCE_LABEL} must be {}, not \"{source}\"",
            ours.source
        );
        ensure!(
            version == release.to_string(),
            "{name} is an image of {version}, not of {release}, by its label {VERSION_LABEL}"
        );
    }
    Ok(images.iter().map(Image::platform).collect())
}

/// Pushes an index of the images of all architectures under the candidate tag.
pub(crate) fn push_candidate(
    ours: &OurImages,
    images: &[(Architecture, Digest)],
    release: Version,
    versions: &Versions,
) -> Result<Digest> {
    let repository = &ours.repository;
    let mut platforms = Vec::new();
    for (architecture, digest) in images {
        let found = check_release(ours, digest, release)?;
        ensure!(
            found == [format!("linux/{architecture}")],
            "{} must be an image for {architecture}, not for {}",
            repository.by_digest(digest),
            found.join(", ")
        );
        platforms.extend(found);
    }
    check_platforms(&platforms, release, versions)?;
    let digests: Vec<Digest> = images.iter().map(|(_, digest)| digest.clone()).collect();
    repository.push_index(&digests, &candidate_tag(release))
}

/// The tag of an image that is being tested. The next candidate of the release replaces it.
pub(crate) fn candidate_tag(release: Version) -> String {
    format!("candidate-{release}")
}

fn check_platforms(platforms: &[String], release: Version, versions: &Versions) -> Result<()> {
    for architecture in versions.architectures_of(release)? {
        ensure!(
            platforms.contains(&format!("linux/{architecture}")),
            "the image for {architecture} is missing, and versions.json lists it for {release}"
        );
    }
    Ok(())
}

/// The changes that give an image its tags. Running them again completes an interrupted promotion.
pub(crate) fn plan(
    ours: &OurImages,
    image: &Digest,
    release: Version,
    versions: &Versions,
    replaceable: &Replaceable,
) -> Result<Vec<Change>> {
    let repository = &ours.repository;
    let platforms = check_release(ours, image, release)?;
    let target = |tag: &str| -> Result<Option<Target>> {
        let Some(digest) = repository.digest(tag)? else {
            return Ok(None);
        };
        let release = release_of(ours, &digest)?;
        Ok(Some(Target { digest, release }))
    };
    let published = Published {
        builds: builds(repository, release)?,
        release: target(&release.to_string())?,
        latest: target(LATEST)?,
    };
    // An older build may lack an architecture that the vendor added since.
    if !published.builds.values().any(|digest| digest == image) {
        check_platforms(&platforms, release, versions)?;
    }
    changes(
        release,
        image,
        versions.default_release()?,
        &published,
        replaceable,
    )
}

/// The release of an image, none for a foreign image.
fn release_of(ours: &OurImages, digest: &Digest) -> Result<Option<Version>> {
    let images = ours.repository.images(digest)?;
    let image = images
        .first()
        .filter(|image| image.label(SOURCE_LABEL) == ours.source);
    Ok(image.and_then(|image| image.label(VERSION_LABEL).parse().ok()))
}

/// Sets the tags, each only if it still points to what it pointed to when the changes were planned.
pub(crate) fn apply(repository: &Repository, changes: &[Change], image: &Digest) -> Result<()> {
    for change in changes.iter().filter(|change| change.action == Action::Set) {
        let tag = &change.tag;
        ensure!(
            repository.digest(tag)? == change.before,
            "{tag} was changed by somebody else in the meantime: run this again"
        );
        let set = repository.set_tag(tag, image);
        set.with_context(|| format!("cannot set {tag}: run this again, it continues here"))?;
    }
    Ok(())
}
