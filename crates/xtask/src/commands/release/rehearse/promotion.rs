//! The rules for tags, and what can go wrong in a registry. The first image is the real one; later ones have one file.

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Context as _, Result, bail, ensure};

use super::{BOTH, IMAGE, newer_than, with_architectures};
use crate::progress::{self, Progress};
use crate::registry::{Digest, LocalRegistry, Repository};
use crate::release::destination::RawDestination;
use crate::release::promote::{OurImages, apply, newest_build, plan, push_candidate};
use crate::release::tags::Replaceable;
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools::CRANE;
use crate::versions::{Architecture, Entry, Version, Versions};

const NOTHING: &Replaceable = &Replaceable::new();

pub(super) fn rehearse(
    repo: &Repo,
    registry: &LocalRegistry,
    image: &Digest,
    progress: &mut Progress,
) -> Result<()> {
    let versions = with_architectures(&Versions::read(&repo.versions())?, Architecture::THIS_MACHINE);
    let newer = newer_than(versions.default_release()?)?;
    let entry = Entry {
        version: newer,
        architectures: BOTH.into(),
        ..versions.line(newer.line())?.clone()
    };
    let updated = versions.clone().with(newer.line(), entry);
    let stage = |name: &str, versions: &Versions| -> Result<Stage<'_>> {
        let ours = OurImages {
            repository: Repository::open(repo, &format!("{}/{name}", registry.address))?,
            source: RawDestination::default().resolve()?.source(),
        };
        Ok(Stage {
            repo,
            registry,
            ours,
            versions: versions.clone(),
        })
    };
    let before = stage(IMAGE, &versions)?;
    let after = stage(IMAGE, &updated)?;
    play(&before, &after, &stage("foreign", &updated)?, image, progress)
}

/// Publishes the real image and small ones, before and after the vendor's newer release.
fn play(
    before: &Stage<'_>,
    after: &Stage<'_>,
    foreign: &Stage<'_>,
    image: &Digest,
    progress: &mut Progress,
) -> Result<()> {
    let first = before.versions.default_release()?;
    let newer = after.versions.default_release()?;
    let mut releases = before.versions.lines().map(|(_, entry)| entry.version);
    let other = releases
        .find(|release| *release != first)
        .context("versions.json has only one line")?;
    let scenes: [(&str, &dyn Fn() -> Result<()>); 9] = [
        ("the first release gets all tags", &|| {
            let image = before.candidate(first, &[(Architecture::THIS_MACHINE, image.clone())])?;
            before.expect(&format!("{first}-r1 {first} latest"), || {
                before.promote(first, &image, NOTHING)
            })?;
            // The second time nothing changes.
            before.expect("", || before.promote(first, &image, NOTHING))
        }),
        ("a release of another line does not become latest", &|| {
            before.expect(&format!("{other}-r1 {other}"), || {
                before.release(other, &[Architecture::THIS_MACHINE], "1")
            })
        }),
        ("a newer release becomes latest", &|| {
            after.expect(&format!("{newer}-r1 {newer} latest"), || {
                after.release(newer, &BOTH, "1")
            })
        }),
        ("a rebuild moves the tag of its release", &|| {
            after.expect(&format!("{newer}-r2 {newer} latest"), || {
                after.release(newer, &BOTH, "2")
            })?;
            let newest = newest_build(&after.ours, newer)?.map(|(build, _)| build.number);
            ensure!(newest == Some(2), "the newest build must be r2, not {newest:?}");
            Ok(())
        }),
        ("a rebuild of an older release does not become latest", &|| {
            after.expect(&format!("{first}-r2 {first}"), || {
                after.release(first, &[Architecture::THIS_MACHINE], "2")
            })
        }),
        ("an interrupted promotion is completed", &|| {
            interrupted(after, newer)
        }),
        ("foreign images are only replaced on request", &|| {
            foreign_tags(foreign, newer)
        }),
        ("unsuitable images are refused", &|| {
            unsuitable_images(after, newer, other)
        }),
        ("registry errors leave the tags unchanged", &|| {
            registry_errors(after, newer)
        }),
    ];
    for (name, scene) in scenes {
        progress.check(name, scene);
    }
    Ok(())
}

/// A repository in the registry, and the versions.json that releases are planned with.
struct Stage<'a> {
    repo: &'a Repo,
    registry: &'a LocalRegistry,
    ours: OurImages,
    versions: Versions,
}

impl Stage<'_> {
    /// The published tags, without those of candidates and builds.
    fn tags(&self) -> Result<BTreeMap<String, Digest>> {
        let mut tags = self.ours.repository.digests()?;
        tags.retain(|tag, _| tag != "build" && !tag.starts_with("candidate-"));
        Ok(tags)
    }

    /// Fails unless these tags point to the returned image afterwards, and all others are unchanged.
    fn expect(&self, moved: &str, act: impl FnOnce() -> Result<Digest>) -> Result<()> {
        let mut expected = self.tags()?;
        let image = act()?;
        expected.extend(
            moved
                .split_whitespace()
                .map(|tag| (tag.to_owned(), image.clone())),
        );
        let tags = self.tags()?;
        ensure!(
            tags == expected,
            "the tags must be {expected:#?}, and are {tags:#?}"
        );
        Ok(())
    }

    /// Fails unless something fails with these words and leaves all tags unchanged.
    fn refuse(&self, what: &str, words: &str, act: impl FnOnce() -> Result<Digest>) -> Result<()> {
        let before = self.tags()?;
        let result = act();
        self.registry.inject_faults("")?;
        let Err(error) = result else {
            bail!("{what}: was accepted")
        };
        progress::aside(&format!("        {what}: {error:#}"));
        ensure!(
            format!("{error:#}").contains(words),
            "{what}: the error must contain \"{words}\""
        );
        ensure!(self.tags()? == before, "{what}: tags were changed");
        Ok(())
    }

    fn promote(&self, release: Version, image: &Digest, replaceable: &Replaceable) -> Result<Digest> {
        let changes = plan(&self.ours, image, release, &self.versions, replaceable)?;
        for change in &changes {
            progress::aside(&format!("        {change}"));
        }
        apply(&self.ours.repository, &changes, image)?;
        Ok(image.clone())
    }

    /// Publishes small images of a release.
    fn release(&self, release: Version, architectures: &[Architecture], text: &str) -> Result<Digest> {
        let image = self.candidate(release, &self.small_images(release, architectures, text)?)?;
        self.promote(release, &image, NOTHING)
    }

    fn candidate(&self, release: Version, images: &[(Architecture, Digest)]) -> Result<Digest> {
        push_candidate(&self.ours, images, release, &self.versions)
    }

    /// Pushes images with one file, which makes them differ from others, and with our labels.
    fn small_images(
        &self,
        release: Version,
        architectures: &[Architecture],
        text: &str,
    ) -> Result<Vec<(Architecture, Digest)>> {
        let labels = [
            format!("version={release}"),
            format!("source={}", self.ours.source),
        ];
        let images = architectures.iter().map(|architecture| {
            let digest = self.small_image(*architecture, &labels, text)?;
            Ok((*architecture, digest))
        });
        images.collect()
    }

    fn small_image(&self, architecture: Architecture, labels: &[String], text: &str) -> Result<Digest> {
        let dir = tempfile::tempdir()?;
        fs::write(dir.path().join("file"), text)?;
        let tar = ["--create", "--file=layer.tar", "--mtime=@0", "file"];
        cmd("tar").args(tar).dir(dir.path()).read()?;
        let tag = format!("{}:build", self.ours.repository.name);
        let crane = || cmd(CRANE.path(self.repo)).dir(dir.path());
        crane()
            .args(["append", "--new_layer=layer.tar", "--new_tag", &tag])
            .read()?;
        let platform = format!("--set-platform=linux/{architecture}");
        let labels = labels
            .iter()
            .map(|label| format!("--label=org.opencontainers.image.{label}"));
        let mutate = crane().args(["mutate", "--tag", &tag, &platform]).args(labels);
        let image = mutate.arg(&tag).read()?;
        image.rsplit('@').next().unwrap_or_default().parse()
    }
}

fn interrupted(stage: &Stage<'_>, release: Version) -> Result<()> {
    let image = stage.candidate(release, &stage.small_images(release, &BOTH, "3")?)?;
    stage.expect(&format!("{release}-r3 {release}"), || {
        stage.registry.inject_faults("PUT /manifests/latest 500")?;
        let result = stage.promote(release, &image, NOTHING);
        stage.registry.inject_faults("")?;
        ensure!(result.is_err(), "the promotion succeeded without setting latest");
        Ok(image.clone())
    })?;
    stage.expect("latest", || stage.promote(release, &image, NOTHING))
}

/// An earlier project has images under our tags.
fn foreign_tags(stage: &Stage<'_>, release: Version) -> Result<()> {
    let foreign = stage.small_image(Architecture::THIS_MACHINE, &["title=supervisord".to_owned()], "")?;
    let release_tag = release.to_string();
    let latest = "latest".to_owned();
    for tag in [&release_tag, "7.1.80", &latest] {
        stage.ours.repository.set_tag(tag, &foreign)?;
    }
    let image = stage.candidate(release, &stage.small_images(release, &BOTH, "1")?)?;
    stage.expect(&format!("{release}-r1"), || {
        stage.promote(release, &image, NOTHING)
    })?;
    let replaceable = [release_tag, latest].map(|tag| (tag, foreign.clone())).into();
    stage.expect(&format!("{release} latest"), || {
        stage.promote(release, &image, &replaceable)
    })
}

fn unsuitable_images(stage: &Stage<'_>, release: Version, other: Version) -> Result<()> {
    let good = stage.small_images(release, &BOTH, "good")?;
    let swapped = [(BOTH[0], good[1].1.clone()), (BOTH[1], good[0].1.clone())];
    let of_other = stage
        .ours
        .repository
        .digest(&other.to_string())?
        .context("the other line has no image")?;
    let foreign = stage.small_image(Architecture::THIS_MACHINE, &[format!("version={release}")], "")?;
    let absent: Digest = format!("sha256:{}", "0".repeat(64)).parse()?;
    for (what, image, words) in [
        ("an image of another release", &of_other, "is an image of"),
        ("a digest that does not exist", &absent, "MANIFEST_UNKNOWN"),
        (
            "an image without arm64",
            &good[0].1,
            "the image for arm64 is missing",
        ),
        ("an image without our label", &foreign, "is a foreign image"),
    ] {
        stage.refuse(what, words, || stage.promote(release, image, NOTHING))?;
    }
    for (what, release, images, words) in [
        (
            "a candidate without arm64",
            release,
            &good[..1],
            "the image for arm64 is missing",
        ),
        (
            "a candidate with swapped architectures",
            release,
            &swapped,
            "must be an image for amd64",
        ),
        (
            "a candidate of another release",
            other,
            &good[..1],
            "is an image of",
        ),
    ] {
        stage.refuse(what, words, || stage.candidate(release, images))?;
    }
    Ok(())
}

fn registry_errors(stage: &Stage<'_>, release: Version) -> Result<()> {
    let images = stage.small_images(release, &BOTH, "4")?;
    let image = stage.candidate(release, &images)?;
    // crane pushes nothing that the registry already has.
    let others = stage.small_images(release, &BOTH, "5")?;
    for (fault, words) in [
        ("GET /tags/list 500", "500 Internal Server Error"),
        ("GET /manifests/sha256 503", "503 Service Unavailable"),
        (
            &format!("PUT /manifests/{release}-r 429"),
            "429 Too Many Requests",
        ),
        (&format!("PUT /manifests/{release}-r 401"), "401 Unauthorized"),
        (&format!("PUT /manifests/{release}-r 403"), "403 Forbidden"),
    ] {
        stage.refuse(fault, words, || {
            stage.registry.inject_faults(fault)?;
            stage.promote(release, &image, NOTHING)
        })?;
    }
    let fault = "PUT /manifests/candidate 500";
    stage.refuse(fault, "500 Internal Server Error", || {
        stage.registry.inject_faults(fault)?;
        stage.candidate(release, &others)
    })?;
    stage.refuse("no registry", "connection refused", || {
        let tags = Repository::open(stage.repo, "127.0.0.1:1/opennebula")?.tags()?;
        bail!("there are tags: {tags:?}")
    })
}
