//! Refuses a disk image that refers to another file, which qemu-img or a hypervisor would read in its place.
//!
//! The check reads only the header, because `qemu-img info` already opens data files and extents. QEMU follows references in qcow, QED
//! and VMDK, and not those of VDI, VHD and VHDX (`block/*.c` of QEMU 8.2).

use std::io::Read as _;
use std::path::Path;

use onepod_os::error::{BoxError, fail};
use onepod_os::files::failed;
use onepod_os::files::regular::{self, Links};

/// QEMU looks for the parent of a VMDK file in the 20 sectors after the first. `image/drivers/guard_disks.sh` passes on more.
const HEADER_BYTES: usize = 21 * 512;

const BACKING_FILE: &str = "a backing file";
const EXTENTS: &str = "extents in other files";

/// Bits of the incompatible features of qcow2.
const DATA_FILE: u64 = 1 << 2;
const KNOWN_FEATURES: u64 = (1 << 5) - 1;

/// Fails with a message for the image's owner, unless the file is self-contained. The start of a file suffices.
pub fn refuse(path: &Path) -> Result<(), BoxError> {
    let mut header = Vec::new();
    regular::open(path, Links::Follow)
        .and_then(|file| file.take(HEADER_BYTES as u64).read_to_end(&mut header))
        .map_err(failed("read", path))?;
    match in_header(&header) {
        Some(reference) => fail(format!(
            "the disk image at PATH has {reference}. Make it self-contained with `qemu-img convert`, and import the result."
        )),
        None => Ok(()),
    }
}

/// What a disk with these first bytes refers to, as in "a backing file".
pub(crate) fn in_header(start: &[u8]) -> Option<&'static str> {
    let mut header = start.to_vec();
    // QEMU reads zeros after the end of a file.
    header.resize(HEADER_BYTES, 0);
    reference(&header)
}

fn reference(header: &[u8]) -> Option<&'static str> {
    let field = |offset: usize| header.get(offset..)?.first_chunk::<8>().copied();
    match header.first_chunk::<8>()? {
        [b'Q', b'F', b'I', 0xfb, version @ ..] => {
            let has_features = u32::from_be_bytes(*version) >= 3;
            let features = if has_features {
                u64::from_be_bytes(field(72)?)
            } else {
                0
            };
            // The estimate of a size accepts a backing file, which `qemu-img info` does not open.
            if features & DATA_FILE != 0 {
                Some("an external data file")
            } else if field(8)? != [0; 8] {
                Some(BACKING_FILE)
            } else {
                (features & !KNOWN_FEATURES != 0).then_some("an unknown feature of qcow2")
            }
        }
        [b'Q', b'E', b'D', 0, ..] => (u64::from_le_bytes(field(16)?) & 1 != 0).then_some(BACKING_FILE),
        // Without a capacity of its own, the file is only a descriptor.
        [b'K', b'D', b'M', b'V', ..] if field(12)? == [0; 8] => Some(EXTENTS),
        [b'K', b'D', b'M', b'V', ..] | [b'C', b'O', b'W', b'D', ..] => String::from_utf8_lossy(header)
            .contains("parentFileNameHint")
            .then_some(BACKING_FILE),
        _ => is_vmdk_descriptor(header).then_some(EXTENTS),
    }
}

/// Only comments and blank lines precede the version.
fn is_vmdk_descriptor(header: &[u8]) -> bool {
    let mut lines = header.split(|byte| *byte == b'\n');
    lines
        .find(|line| !line.starts_with(b"#") && !is_spaces(line))
        .is_some_and(|line| matches!(line.trim_ascii_end(), b"version=1" | b"version=2" | b"version=3"))
}

/// QEMU does not skip an empty line, so an ordinary script with one before its `version=1` is no descriptor.
fn is_spaces(line: &[u8]) -> bool {
    line.starts_with(b" ") && line.trim_ascii().is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Offsets with their bytes.
    type Parts<'a> = &'a [(usize, &'a [u8])];

    /// The faults have the files that qemu-img can write.
    #[test]
    fn finds_the_references_of_unusual_and_cut_headers() {
        let cases: [(Parts<'_>, Option<&str>); 12] = [
            (&[], None),
            (&[(0, b"QFI\xfb\0\0\0\x01"), (8, b"\x01")], Some(BACKING_FILE)),
            (&[(0, b"QFI\xfb\0\0\0\x02"), (79, b"\xff")], None),
            (&[(0, b"QFI\xfb\0\0\0\x03"), (79, b"\x1b")], None),
            (
                &[(0, b"QFI\xfb\0\0\0\x03"), (8, b"\x01"), (79, b"\x04")],
                Some("external data"),
            ),
            (
                &[(0, b"QFI\xfb\0\0\0\x03"), (72, b"\x01")],
                Some("unknown feature"),
            ),
            (&[(0, b"QED\0"), (16, b"\x01")], Some(BACKING_FILE)),
            (&[(0, b"KDMV")], Some(EXTENTS)),
            (
                &[(0, b"COWD"), (10_700, b"parentFileNameHint")],
                Some(BACKING_FILE),
            ),
            (&[(0, b"#\0\xff\n  \r\nversion=3\r\n")], Some(EXTENTS)),
            (&[(0, b"#!/bin/sh\n\nversion=1\n")], None),
            (&[(512, b"\nversion=1\nparentFileNameHint")], None),
        ];
        for (parts, expected) in cases {
            let mut content = Vec::new();
            for (offset, bytes) in parts {
                content.resize(*offset, 0);
                content.extend(*bytes);
            }
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&file, content).unwrap();
            let answer =
                refuse(file.path()).map_or_else(|error| error.to_string(), |()| "accepted".to_owned());
            assert!(
                answer.contains(expected.unwrap_or("accepted")),
                "{parts:?}: {answer}"
            );
        }
    }
}
