//! New images. No file is kept, but a URL is really read: its beginning and size during the call, and its content afterwards, while the
//! image is locked. A download ends with oned, and its image stays locked.

use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::thread::JoinHandle;

use super::{Context, Failure, Outcome};
use crate::clock;
use crate::db::DbError;
use crate::objects::{self, DATASTORE, IMAGE};
use crate::oned::Oned;
use crate::xml::Element;

/// Of `enum ImageState`.
const READY: i64 = 1;
const LOCKED: i64 = 4;
const ERROR: i64 = 5;

/// By the ids of their images.
pub(crate) type Downloads = Mutex<Vec<(i64, JoinHandle<Result<(), String>>)>>;

pub(super) fn allocate(context: &Context<'_>) -> Outcome {
    let mut template = context.template(1)?;
    let datastore = context.object(DATASTORE, context.int(2)?)?;
    let name = template.take("NAME");
    let path = template.take("PATH");
    context.check_name(IMAGE, &name)?;
    let is_url = path.starts_with("http://");
    if is_url {
        read_beginning(&path);
        curl(&["--head", &path])
            .map_err(|error| Failure::internal(format!("Cannot parse image SIZE: {error}")))?;
    }
    let oid = context.store().next_id(IMAGE)?;
    let mut image = objects::image(oid, &context.caller, &name, &datastore, None, clock::now());
    let kind = template.take("TYPE");
    let kinds = ["OS", "CDROM", "DATABLOCK", "KERNEL", "RAMDISK", "CONTEXT"];
    image.set(
        "TYPE",
        kinds
            .iter()
            .position(|known| known.eq_ignore_ascii_case(&kind))
            .unwrap_or(0),
    );
    image.set(
        "PERSISTENT",
        i64::from(template.take("PERSISTENT").eq_ignore_ascii_case("YES")),
    );
    for name in ["SIZE", "FORMAT", "FS", "SOURCE"] {
        if template.get(name).is_some() {
            image.set(name, template.take(name));
        }
    }
    template.set(
        "DEV_PREFIX",
        template.get("DEV_PREFIX").unwrap_or("sd").to_owned(),
    );
    image.replace(template.to_xml("TEMPLATE"));
    image.set("PATH", &path);
    if is_url {
        image.set("STATE", LOCKED);
        image.set("SOURCE", "");
        let mut downloads = context
            .oned
            .downloads
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        downloads.push((oid, std::thread::spawn(move || curl(&[&path]))));
    }
    context.store().insert(IMAGE, &image)?;
    Ok(oid.into())
}

pub(crate) fn finish_downloads(oned: &Oned) -> Result<(), DbError> {
    let mut downloads = oned.downloads.lock().unwrap_or_else(PoisonError::into_inner);
    for (oid, download) in downloads.extract_if(.., |(_, download)| download.is_finished()) {
        let Some(mut image) = oned.store.get(IMAGE, oid)? else {
            continue;
        };
        if let Ok(Err(error)) = download.join() {
            let template = image.child("TEMPLATE").cloned().unwrap_or_default();
            image.replace(template.with(Element::cdata("ERROR", error)));
            image.set("STATE", ERROR);
        } else {
            image.set(
                "SOURCE",
                format!("/var/lib/one/datastores/{}/{oid}", image.text_at("DATASTORE_ID")),
            );
            image.set("STATE", READY);
        }
        oned.store.update(IMAGE, &image)?;
    }
    Ok(())
}

/// Waits for as much of a file as `get_type` of the real `downloader.sh` reads: 1024 lines, or the 7 MiB that `file` looks at.
#[expect(clippy::disallowed_methods, reason = "the simulator has no reaper")]
fn read_beginning(url: &str) {
    let script = r#"curl --fail --silent "$0" | head -n 1024 | head -c 7M >/dev/null"#;
    // The request for the size reports a failure.
    let _ = Command::new("sh").args(["-c", script, url]).status();
}

/// The error has the URL, as those of the real drivers do.
#[expect(clippy::disallowed_methods, reason = "the simulator has no reaper")]
fn curl(arguments: &[&str]) -> Result<(), String> {
    let output = Command::new("curl")
        .args(["--fail", "--silent", "--show-error", "--output", "/dev/null"])
        .args(arguments)
        .output();
    match output.map_err(|error| error.to_string())? {
        output if output.status.success() => Ok(()),
        output => Err(format!(
            "{}: {}",
            arguments.join(" "),
            String::from_utf8_lossy(&output.stderr).trim()
        )),
    }
}
