//! The images of the development cluster: the stand-ins for official images, and the front-end's image from `image/Dockerfile`
//! with a compiled onepod. Every part is built again only when its inputs change.

mod front_end;
mod https;
mod hypervisor;
mod layers;
mod packages;
mod store;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};

pub(crate) use front_end::{name, onepod, program, repository, simulator};
pub(crate) use layers::Layer;
pub(crate) use packages::{Origin, Source};
pub(crate) use store::{EPOCH, Image, Unpacked};

use crate::lock::Lock;
use crate::progress::Progress;
use crate::repo::Repo;
use crate::vendor::VENDOR;
use store::Store;

/// The tag of the image that mocks an older release.
pub(crate) const OLDER_TAG: &str = "older";

/// What the offline cluster runs.
#[derive(Debug)]
pub(crate) struct Images {
    store: Store,
    pub(crate) mariadb: Image,
    pub(crate) haproxy: Image,
    pub(crate) front_end: Image,
    pub(crate) origin: Origin,
    /// The store keeps one image of a name, so nobody else may build one until this one is loaded.
    _lock: Lock,
}

impl Images {
    /// Builds the image that mocks an older release, if this line has one.
    pub(crate) fn older(&self) -> Result<Option<Image>> {
        self.store.older(&self.front_end)
    }

    /// Writes one of the images to an archive in the checkout's state unless that exists, and returns the file.
    pub(crate) fn export(&self, repo: &Repo, image: &Image) -> Result<PathBuf> {
        let folder = repo.state.join("images");
        fs::create_dir_all(&folder).context(".state/images")?;
        let tar = folder.join(format!("{}.tar", image.number));
        if !tar.exists() {
            let partial = tar.with_extension("partial");
            // buildah refuses to overwrite the archive of an interrupted run.
            let _ = fs::remove_file(&partial);
            image.write(&self.store, &partial)?;
            fs::rename(&partial, &tar).with_context(|| tar.display().to_string())?;
        }
        Ok(tar)
    }

    /// Prepares test hosts for the packages of these images, and returns their folder.
    pub(crate) fn hypervisors(&self, repo: &Repo) -> Result<PathBuf> {
        hypervisor::prepare(repo, &self.origin, None)
    }

    /// The same for hosts that begin with an older release, if real packages of both can be had.
    pub(crate) fn old_hypervisors(&self, repo: &Repo) -> Result<Option<PathBuf>> {
        let old = (self.origin != Origin::Simulated)
            .then(packages::old_repository)
            .flatten();
        old.map(|old| hypervisor::prepare(repo, &self.origin, Some(&old)))
            .transpose()
    }
}

/// Prepares test hosts without the other images, and returns their folder.
pub(crate) fn hypervisors(repo: &Repo, origin: &Origin) -> Result<PathBuf> {
    let _lock = lock(repo)?;
    hypervisor::prepare(repo, origin, None)
}

/// Builds the images of the cluster, with the vendor's packages where they can be reached.
pub(crate) fn build(repo: &Repo, progress: &mut Progress) -> Result<Images> {
    let lock = lock(repo)?;
    let origin = Origin::choose(repo);
    let store = Store::open(repo);
    let ((mariadb, haproxy), front_end) = progress.beside(
        "images of MariaDB and HAProxy",
        || Ok((store.mariadb()?, store.haproxy()?)),
        |progress| {
            let parts = Parts::prepare(repo, &origin, progress)?;
            progress.step("front-end image", || parts.front_end())
        },
    )?;
    Ok(Images {
        store,
        mariadb,
        haproxy,
        front_end,
        origin,
        _lock: lock,
    })
}

/// Builds and unpacks the front-end's image, with the packages of `--repository` or the simulated ones.
pub(crate) fn unpacked(repo: &Repo, progress: &mut Progress) -> Result<Unpacked> {
    let _lock = lock(repo)?;
    Parts::prepare(repo, &named_or_simulated(repo), progress)?.unpacked(repo, progress)
}

/// Builds the front-end's image with the simulated packages, pushes it to a registry on this machine, and returns its digest
/// there.
pub(crate) fn pushed(repo: &Repo, to: &str, progress: &mut Progress) -> Result<String> {
    let _lock = lock(repo)?;
    let parts = Parts::prepare(repo, &Origin::Simulated, progress)?;
    progress.step(&format!("front-end image {}, pushed", repo.release), || {
        parts.front_end()?.push(&parts.store, to)
    })
}

/// The same as [`unpacked`], with the layers that a published image has.
pub(crate) fn unpacked_with_layers(repo: &Repo, progress: &mut Progress) -> Result<(Unpacked, Vec<Layer>)> {
    let _lock = lock(repo)?;
    let parts = Parts::prepare(repo, &named_or_simulated(repo), progress)?;
    let image = parts.unpacked(repo, progress)?;
    Ok((image, progress.step("layers of the image", || parts.layers())?))
}

/// Builds the same image twice without a cache, and returns the layers of both.
pub(crate) fn built_twice(repo: &Repo, progress: &mut Progress) -> Result<[Vec<Layer>; 2]> {
    let _lock = lock(repo)?;
    let parts = Parts::prepare(repo, &named_or_simulated(repo), progress)?;
    progress.step("the same image built twice", || {
        Ok([parts.layers()?, parts.layers()?])
    })
}

/// Writes the stand-in for MariaDB's image to an archive.
pub(crate) fn export_mariadb(repo: &Repo, to: &Path) -> Result<()> {
    let _lock = lock(repo)?;
    let store = Store::open(repo);
    store.mariadb()?.write(&store, to)
}

/// Writes `localhost/compiler` to an archive: the base image with a C compiler.
pub(crate) fn export_compiler(repo: &Repo, to: &Path) -> Result<()> {
    let _lock = lock(repo)?;
    let store = Store::open(repo);
    let stored = store.recipe("compiler", &store.base()?, &[])?;
    store.archive(&stored, "localhost/compiler:latest", to)
}

fn lock(repo: &Repo) -> Result<Lock> {
    Lock::take_in_cache(repo, "images")
}

/// The same checkout with the packages of `--repository`, or else the vendor's. It never falls back to the simulated ones.
pub(crate) fn with_real_packages(repo: &Repo) -> Result<Repo> {
    let Origin::Repository(repository) = Origin::choose(repo) else {
        bail!("cannot reach {VENDOR}: set ONE_REPOSITORY to a mirror");
    };
    repo.with_repository(Some(repository))
}

pub(crate) fn named_or_simulated(repo: &Repo) -> Origin {
    repo.repository
        .clone()
        .map_or(Origin::Simulated, Origin::Repository)
}

/// What the front-end's image is made of.
struct Parts {
    store: Store,
    base: String,
    onepod: PathBuf,
    source: Source,
}

impl Parts {
    fn prepare(repo: &Repo, origin: &Origin, progress: &mut Progress) -> Result<Self> {
        let store = Store::open(repo);
        let packages = match origin {
            Origin::Simulated => "simulated packages".to_owned(),
            Origin::Repository(repository) => format!("packages of {}", repository.address),
        };
        let (base, (onepod, source)) = progress.beside(
            "base image",
            || store.base(),
            |progress| {
                let onepod = progress.step("onepod", || onepod(repo))?;
                Ok((
                    onepod,
                    progress.step(&packages, || Source::prepare(repo, origin))?,
                ))
            },
        )?;
        Ok(Self {
            store,
            base,
            onepod,
            source,
        })
    }

    fn front_end(&self) -> Result<Image> {
        self.store.front_end(&self.base, &self.onepod, &self.source)
    }

    fn layers(&self) -> Result<Vec<Layer>> {
        self.store
            .build_without_cache(&self.base, &self.onepod, &self.source)
    }

    fn unpacked(&self, repo: &Repo, progress: &mut Progress) -> Result<Unpacked> {
        progress.step(&format!("front-end image {}, unpacked", repo.release), || {
            self.front_end()?.unpack(&self.store)
        })
    }
}
