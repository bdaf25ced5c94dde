//! Recognizes a file that is no disk yet by its first bytes. To qemu-img, each of them is a raw disk.

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Packing {
    /// Completes "the file is".
    pub(super) description: &'static str,
    /// Unpacks `FILE`, and keeps it.
    pub(super) command: &'static str,
    /// The program with which OpenNebula's `downloader.sh` unpacks such a disk itself (7.0.2 to 7.4.0, `get_decompressor`).
    pub(super) decompressor: Option<&'static str>,
    offset: usize,
    magic: &'static [u8],
}

const fn packing(magic: &'static [u8], description: &'static str, command: &'static str) -> Packing {
    Packing {
        description,
        command,
        decompressor: None,
        offset: 0,
        magic,
    }
}

const TAR: &str = "a tar archive, such as an OVA";
const ZIP: &str = "a zip archive";
const ZSTD: &str = "compressed with zstd";

static PACKINGS: [Packing; 14] = [
    Packing {
        decompressor: Some("gzip"),
        ..packing(b"\x1f\x8b\x08", "compressed with gzip", "gzip -dk FILE")
    },
    Packing {
        decompressor: Some("bzip2"),
        ..packing(b"BZh", "compressed with bzip2", "bzip2 -dk FILE")
    },
    Packing {
        decompressor: Some("xz"),
        ..packing(b"\xfd7zXZ\0", "compressed with xz", "xz -dk FILE")
    },
    packing(b"\x28\xb5\x2f\xfd", ZSTD, "zstd -d FILE"),
    // pzstd begins with a skippable frame.
    packing(b"\x50\x2a\x4d\x18", ZSTD, "zstd -d FILE"),
    packing(b"\x04\x22\x4d\x18", "compressed with lz4", "lz4 -dm FILE"),
    packing(b"\x89LZO\0", "compressed with lzop", "lzop -d FILE"),
    packing(b"LZIP\x01", "compressed with lzip", "lzip -dk FILE"),
    // The format has no magic. These are its default properties, and the low bytes of every usual size of the dictionary.
    packing(b"\x5d\0\0", "compressed with lzma", "xz -dk FILE"),
    packing(b"PK\x03\x04", ZIP, "unzip FILE"),
    packing(b"7z\xbc\xaf\x27\x1c", "a 7-Zip archive", "7z x FILE"),
    packing(b"Rar!\x1a\x07", "a RAR archive", "unrar x FILE"),
    Packing {
        offset: 257,
        ..packing(b"ustar", TAR, "tar -xf FILE")
    },
    packing(
        b"VMA\0\0\0\0\x01",
        "a backup of Proxmox VE",
        "vma extract FILE disks",
    ),
];

impl Packing {
    /// Whether it has a single file, and is no archive.
    pub(super) fn is_compression(&self) -> bool {
        self.description.starts_with("compressed")
    }

    /// Whether `downloader.sh` turns it into a folder, of which the drivers make no image (`unarchive`).
    pub(super) fn becomes_folder(&self) -> bool {
        [TAR, ZIP].contains(&self.description)
    }

    pub(super) fn of(head: &[u8]) -> Option<&'static Self> {
        PACKINGS.iter().find(|packing| {
            head.get(packing.offset..)
                .is_some_and(|rest| rest.starts_with(packing.magic))
        })
    }
}

/// Whether the file is an OVF descriptor, or the error page of a failed download.
pub(super) fn is_markup(head: &[u8]) -> bool {
    let text = head
        .strip_prefix("\u{feff}".as_bytes())
        .unwrap_or(head)
        .trim_ascii_start();
    ["<?xml ", "<!doctype html", "<html"].iter().any(|start| {
        text.get(..start.len())
            .is_some_and(|found| found.eq_ignore_ascii_case(start.as_bytes()))
    })
}
