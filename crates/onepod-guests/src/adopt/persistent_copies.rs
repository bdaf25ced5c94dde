//! Settles the local copy of a persistent disk that is older than its image. Only the content decides: a copy whose data the image has
//! is detached, and any other gets an image of its own, so that neither file ever replaces the other.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use one_objects::xml::{Document, Edits};
use onepod_database::counters;
use onepod_hosts::shell::Shell;
use onepod_os::error::{BoxError, Explain as _};
use onepod_os::files;

use crate::FrontEnd;
use crate::guest::{Guest, Whereabouts};
use crate::vm::{Vm, disk};

const READ_TIMEOUT: Duration = Duration::from_hours(12);

/// Prints what the command `$1` says of the disk `$0`, and then of its snapshots.
const DIGESTS: &str = r#"echo; digest() { printf 'onepod:'; $command <"$1"; }; command=$1; digest "$0"
for file in "$0".snap/[0-9]*; do [ ! -f "$file" ] || [ "$file" -ef "$0" ] || digest "$file"; done"#;

/// A persistent disk that gets an image which the database does not have yet.
#[derive(Debug, Clone, Copy)]
pub(super) struct NewImage {
    pub(super) disk: u32,
    /// Whether the disk's `SOURCE` already has its data. Otherwise the image is a new file beside that one.
    pub(super) is_in_place: bool,
}

pub(super) async fn is_in_image(
    id: u32,
    vm: &Vm,
    guest: &Guest,
    front_end: FrontEnd<'_>,
) -> Result<bool, BoxError> {
    let (Some(disk), Some(datastore)) = (vm.disks.iter().find(|disk| disk.id == id), guest.datastore) else {
        return Ok(false);
    };
    // The image was lost with the front-end's volume.
    if !Path::new(&disk.source).exists() {
        return Ok(false);
    }
    let location = match &guest.place {
        Whereabouts::Aside(directory) => directory.clone(),
        _ => front_end.datastore_location()?,
    };
    let copy = format!("{location}/{datastore}/{}/disk.{id}", guest.id);
    tracing::info!(
        "recovery: reading disk {id} of VM {} and its image, {} MiB each",
        guest.id,
        disk.mebibytes
    );
    let shell = Shell::new(front_end.tools, READ_TIMEOUT);
    for command in ["wc -c", "sha256sum"] {
        let (copy, image) = tokio::try_join!(
            digests(&shell, guest.place.host(), &copy, command),
            digests(&shell, None, &disk.source, command)
        )?;
        if copy != image {
            return Ok(false);
        }
    }
    Ok(true)
}

async fn digests(
    shell: &Shell<'_>,
    host: Option<&str>,
    path: &str,
    command: &str,
) -> Result<Vec<String>, BoxError> {
    let mut digests = Vec::new();
    let read = |line: &str| {
        digests.extend(line.strip_prefix("onepod:").map(str::to_owned));
        !digests.is_empty()
    };
    shell
        .run(
            host,
            &["sh", "-ec", DIGESTS, path, command],
            || Ok(String::new()),
            read,
        )
        .await
        .explain(|error| format!("cannot read {path}: {error}"))?;
    Ok(digests)
}

/// Gives these disks the next ids of images, which `images` then registers. A new file is empty until a driver writes its disk back.
/// oned must not run.
pub(super) async fn with_new_images(
    text: &str,
    new_images: &[NewImage],
    front_end: FrontEnd<'_>,
) -> Result<String, BoxError> {
    let document = Document::parse(text)?;
    let mut edits = Edits::default();
    for new in new_images {
        let Some(disk) = disk::element(document.root(), new.disk) else {
            continue;
        };
        let allocate = "UPDATE pool_control SET last_oid = last_oid + 1 WHERE tablename = 'image_pool'";
        front_end.rows.commit(&[allocate.to_owned()]).await?;
        let id = counters::read(front_end.settings, front_end.paths)
            .await?
            .remove("image_pool")
            .ok_or("the database has no counter of images")?;
        let name = format!("recovered-{id}");
        edits.set(disk, "IMAGE_ID", &id);
        edits.set(disk, "IMAGE", &name);
        if !new.is_in_place {
            let source = create_file(Path::new(disk.string("SOURCE")).with_file_name(&name))?;
            edits.set(disk, "SOURCE", &source.display());
        }
    }
    Ok(edits.apply(&document))
}

/// An earlier adoption, which the database has forgotten, may have left an image under the wanted name.
fn create_file(mut path: PathBuf) -> Result<PathBuf, BoxError> {
    while path.symlink_metadata().is_ok() {
        path.as_mut_os_string().push("-new");
    }
    // A datastore gets its directory only with its first image.
    if let Some(directory) = path.parent() {
        fs::create_dir_all(directory)
            .explain(|error| format!("cannot create {}: {error}", directory.display()))?;
    }
    files::write(&path, b"", 0o660)?;
    Ok(path)
}

#[test]
fn a_new_image_replaces_no_file() {
    let datastore = tempfile::tempdir().unwrap();
    let earlier = datastore.path().join("recovered-7");
    fs::write(&earlier, "data").unwrap();
    assert!(create_file(earlier.clone()).unwrap().is_file());
    assert_eq!(fs::read(earlier).unwrap(), b"data");
}
