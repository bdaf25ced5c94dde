//! Finds out what an upload contains from its first bytes, with the programs that OpenNebula's drivers use after the transfer.

use std::fs::{self, File};
use std::process::Command;

use onepod_os::error::{BoxError, Explain as _};
use onepod_os::process::reaper::Reaper;
use serde::Deserialize;

use super::packing::{self, Packing};
use crate::image_files::references;

/// bzip2 unpacks nothing before the end of its first block, which has up to 900 kB.
pub(super) const HEAD_BYTES: u64 = 2 << 20;
/// The drivers measure a disk by running `qemu-img info` on this much of it (7.0.2 to 7.4.0, `fs_size` in `libfs.sh`).
const MEASURED_BYTES: usize = 64 << 10;

/// Bit 16 of the flags of a VMDK file. QEMU cannot overwrite the compressed clusters of such a file, which every OVA has.
const VMDK_IS_COMPRESSED: (usize, u8) = (10, 1);

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Contents {
    /// A compression that OpenNebula can undo.
    pub(super) compression: Option<&'static Packing>,
    /// What is inside of that compression.
    pub(super) payload: Payload,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Payload {
    /// Also ISO and LUKS.
    Raw,
    Qcow2 {
        virtual_bytes: u64,
    },
    /// A disk in another format that QEMU reads.
    Foreign {
        format: String,
        is_writable: bool,
    },
    /// A disk whose size the drivers cannot find out, with the words of qemu-img.
    Unmeasurable(String),
    /// A disk that refers to other files.
    Dependent(&'static str),
    Packed(&'static Packing),
    Markup,
    /// The decompressor has written nothing, and has said this.
    Damaged(String),
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Info {
    format: String,
    virtual_size: u64,
}

impl Contents {
    pub(super) async fn of(head: &[u8]) -> Result<Self, BoxError> {
        let reaper = Reaper::start()?;
        let compression = Packing::of(head).filter(|packing| packing.decompressor.is_some());
        let payload = match compression.and_then(|packing| packing.decompressor) {
            None => payload(&reaper, head.get(..MEASURED_BYTES).unwrap_or(head)).await?,
            Some(program) => {
                let script = format!("{program} -dc <file | head -c {MEASURED_BYTES}");
                // The decompressor also complains about an intact file, because only its start has arrived.
                match run_on(&reaper, head, &script).await? {
                    (unpacked, complaint) if unpacked.is_empty() => Payload::Damaged(complaint),
                    (unpacked, _) => payload(&reaper, &unpacked).await?,
                }
            }
        };
        Ok(Self { compression, payload })
    }
}

async fn payload(reaper: &Reaper, head: &[u8]) -> Result<Payload, BoxError> {
    // This check comes first, because qemu-img would open the other files.
    if let Some(reference) = references::in_header(head) {
        return Ok(Payload::Dependent(reference));
    }
    if let Some(packing) = Packing::of(head) {
        return Ok(Payload::Packed(packing));
    }
    if packing::is_markup(head) {
        return Ok(Payload::Markup);
    }
    if head.starts_with(b"LUKS\xba\xbe") {
        return Ok(Payload::Raw);
    }
    let foreign = |format: &str| {
        let (offset, bit) = VMDK_IS_COMPRESSED;
        Payload::Foreign {
            format: format.to_owned(),
            is_writable: format != "vmdk" || head.get(offset).is_some_and(|flags| flags & bit == 0),
        }
    };
    let (json, complaint) = run_on(reaper, head, "qemu-img info --output=json file").await?;
    Ok(match serde_json::from_slice::<Info>(&json) {
        Ok(info) if info.format == "raw" => Payload::Raw,
        Ok(info) if info.format == "qcow2" => Payload::Qcow2 {
            virtual_bytes: info.virtual_size,
        },
        Ok(info) => foreign(&info.format),
        // Only a VMDK file gets this answer, after which the drivers read more of it.
        Err(_) if complaint.contains("expecting at least") => foreign("vmdk"),
        Err(_) => Payload::Unmeasurable(complaint.replace("qemu-img: Could not open 'file': ", "")),
    })
}

/// Runs a script beside a file named `file` with this content. Returns its output and the first line of its errors.
async fn run_on(reaper: &Reaper, content: &[u8], script: &str) -> Result<(Vec<u8>, String), BoxError> {
    let run = async {
        let folder = tempfile::tempdir()?;
        let [file, output, errors] = ["file", "output", "errors"].map(|name| folder.path().join(name));
        fs::write(file, content)?;
        let mut shell = Command::new("sh");
        shell.args(["-c", script]).env("LC_ALL", "C").current_dir(&folder);
        shell
            .stdout(File::create(&output)?)
            .stderr(File::create(&errors)?);
        reaper.spawn(&mut shell)?.exit.await?;
        let errors = String::from_utf8_lossy(&fs::read(errors)?).into_owned();
        Ok::<_, BoxError>((
            fs::read(output)?,
            errors.trim().lines().next().unwrap_or_default().to_owned(),
        ))
    };
    run.await
        .explain(|error| format!("cannot inspect the file: {error}"))
}
