//! Decides before the transfer whether an upload gives a usable image. It refuses only a file of which OpenNebula would make no
//! image, or a dependent one. Each refusal and each warning has the step that prepares the file.

use std::path::Path;

use onepod_os::format::bytes;

use super::contents::{Contents, Payload};
use super::datastore::Datastore;
use super::packing::Packing;

/// 7.4.0, `PoolObjectSQL::name_is_valid`.
const REFUSED_IN_NAMES: &str = "&|:\\\";/'#{}$<>\t\n\x0b\x0c\r";
const MAX_NAME_BYTES: usize = 128;

const DISK_TYPES: [&str; 4] = ["OS", "CDROM", "DATABLOCK", "FILESYSTEM"];
const FILE_TYPES: [&str; 3] = ["KERNEL", "RAMDISK", "CONTEXT"];

pub(super) fn name(name: &str) -> Result<(), String> {
    let is_refused = |letter: char| REFUSED_IN_NAMES.contains(letter);
    match name.chars().find(|letter| is_refused(*letter)) {
        _ if name.is_empty() || name.len() > MAX_NAME_BYTES => Err(format!(
            "the name of an image must have 1 to {MAX_NAME_BYTES} bytes. Choose one with --name"
        )),
        Some(letter) => Err(format!(
            "the name of an image must not contain \"{letter}\". Choose another, as in: --name={}",
            quoted(&name.replace(is_refused, "_"))
        )),
        None => Ok(()),
    }
}

#[derive(Debug)]
pub(super) struct Upload<'a> {
    /// As the user has named it.
    pub(super) file: &'a Path,
    pub(super) size: u64,
    /// In upper case; empty for oned's default, which is a type of disk.
    pub(super) image_type: &'a str,
    pub(super) datastore: &'a Datastore,
}

impl Upload<'_> {
    pub(super) fn check_type(&self) -> Result<(), String> {
        let is_for_files = self.datastore.is_for_files();
        let types = if is_for_files {
            &FILE_TYPES[..]
        } else {
            &DISK_TYPES
        };
        if types.contains(&self.image_type) || (self.image_type.is_empty() && !is_for_files) {
            return Ok(());
        }
        Err(format!(
            "the datastore {} takes only the types {}. Add one of them with --set TYPE=, or choose another --datastore",
            self.datastore.name(),
            types.join(", ")
        ))
    }

    /// Returns a warning for a file that OpenNebula stores, although guests cannot use it as a disk, or only with limits.
    pub(super) fn check_contents(&self, contents: &Contents) -> Result<Option<String>, String> {
        let Contents { compression, payload } = contents;
        let is_dependent = matches!((compression, payload), (None, Payload::Dependent(_)));
        if self.wants_any_bytes() && !is_dependent {
            self.check_capacity(self.size)?;
            let is_packed = compression.is_some() || matches!(payload, Payload::Packed(_));
            let warning =
                "the guest gets the packed bytes of this file. If it has a disk, unpack it, and upload that";
            return Ok((is_packed && self.image_type == "DATABLOCK").then(|| warning.to_owned()));
        }
        let datastore = self.datastore.name();
        let is_unpacked = self.datastore.has_known_driver() && self.datastore.decompresses();
        let convert = |problem: &str| format!("{problem}. {}", self.advice_to_convert(*compression));
        match (compression, payload) {
            (_, Payload::Dependent(reference)) => Err(convert(&format!("the disk has {reference}"))),
            (_, Payload::Markup) => Ok(Some(
                "the file is an XML or HTML document, from which no guest can boot. \
                 If you want the disk that it describes, upload that"
                    .to_owned(),
            )),
            (_, Payload::Packed(packing)) => {
                let problem = self.about_archive(*compression, packing);
                let is_seen = compression.is_none() || is_unpacked;
                if packing.becomes_folder() && is_seen && self.datastore.downloads_to_file() {
                    Err(problem)
                } else {
                    Ok(Some(problem))
                }
            }
            (_, Payload::Damaged(complaint)) => {
                let problem = format!("the file cannot be unpacked ({complaint}). Download it again");
                if is_unpacked {
                    Err(problem)
                } else {
                    Ok(Some(problem))
                }
            }
            _ if !self.datastore.has_known_driver() => Ok(None),
            (Some(packing), _) if !self.datastore.decompresses() => Ok(Some(format!(
                "the file is {}, and the datastore {datastore} unpacks nothing, \
                 so no guest can boot from it. {}",
                packing.description,
                self.advice_to_unpack(packing)
            ))),
            (_, Payload::Unmeasurable(complaint)) => Err(convert(&format!(
                "OpenNebula cannot import this kind of disk: \
                 it reads only the first 64 KiB for the size, which are too few ({complaint})"
            ))),
            (_, Payload::Foreign { .. }) if self.datastore.converts(self.image_type) => Ok(None),
            (_, Payload::Foreign { format, is_writable }) => {
                let problem = format!("the datastore {datastore} does not convert the format {format}");
                let consequence = if *is_writable && self.datastore.transfers_any_format() {
                    "and OpenNebula fully supports only raw and qcow2"
                } else {
                    "so no guest could use the disk"
                };
                Ok(Some(convert(&format!("{problem}, {consequence}"))))
            }
            (_, Payload::Qcow2 { virtual_bytes }) => self.check_capacity(*virtual_bytes).map(|()| None),
            (None, Payload::Raw) => self.check_capacity(self.size).map(|()| None),
            // Only the end of a compressed file shows its size.
            (Some(_), Payload::Raw) => Ok(None),
        }
    }

    /// Where nothing is unpacked, a data block is the way to hand an archive to a guest.
    fn wants_any_bytes(&self) -> bool {
        self.datastore.is_for_files()
            || self.image_type == "FILESYSTEM"
            || (self.image_type == "DATABLOCK" && !self.datastore.decompresses())
    }

    fn check_capacity(&self, size: u64) -> Result<(), String> {
        match self.datastore.capacity() {
            Some(capacity) if size > capacity => Err(format!(
                "the image has a size of {} in a guest, but the datastore {} has {} free. Enlarge the datastore, or choose another --datastore",
                bytes(size),
                self.datastore.name(),
                bytes(capacity)
            )),
            _ => Ok(()),
        }
    }

    fn about_archive(&self, compression: Option<&Packing>, archive: &Packing) -> String {
        let Some(outer) = compression else {
            return format!(
                "the file is {}, so no guest can boot from it. {}",
                archive.description,
                self.advice_to_unpack(archive)
            );
        };
        format!(
            "the file is {}, and its content is {}, so no guest can boot from it. Unpack it with `{} && {}`, and upload the disk",
            outer.description,
            archive.description,
            command(outer, &self.file_name()),
            command(archive, &self.unpacked_name())
        )
    }

    fn advice_to_unpack(&self, packing: &Packing) -> String {
        format!(
            "Unpack it with `{}`, and upload the disk",
            command(packing, &self.file_name())
        )
    }

    fn advice_to_convert(&self, compression: Option<&Packing>) -> String {
        let (unpack, source) = match compression {
            Some(packing) => (
                format!("{} && ", command(packing, &self.file_name())),
                self.unpacked_name(),
            ),
            None => (String::new(), self.file_name()),
        };
        let stem = Path::new(&source)
            .file_stem()
            .unwrap_or_default()
            .to_string_lossy();
        format!(
            "Convert it with `{unpack}qemu-img convert -O qcow2 {} {}`, and upload the result",
            quoted(&source),
            quoted(&format!("{stem}-converted.qcow2"))
        )
    }

    /// The name of a pipe is of no use in another command.
    fn file_name(&self) -> String {
        let is_pipe = ["-", "/dev/stdin", "/dev/fd", "/proc"]
            .iter()
            .any(|start| self.file.starts_with(start));
        if is_pipe {
            "FILE".to_owned()
        } else {
            self.file.display().to_string()
        }
    }

    /// The name that gzip, bzip2 and xz give their output.
    fn unpacked_name(&self) -> String {
        let name = self.file_name();
        if lacks_suffix(&name) {
            return format!("{name}.unpacked");
        }
        let file = Path::new(&name);
        let is_short_for_tar = file
            .extension()
            .is_some_and(|suffix| ["tgz", "tbz", "tbz2", "txz"].iter().any(|short| suffix == *short));
        file.with_extension(if is_short_for_tar { "tar" } else { "" })
            .display()
            .to_string()
    }
}

fn command(packing: &Packing, file: &str) -> String {
    let argument = if packing.is_compression() && lacks_suffix(file) {
        format!("<{} >{}", quoted(file), quoted(&format!("{file}.unpacked")))
    } else {
        quoted(file)
    };
    packing.command.replace("FILE", &argument)
}

/// A decompressor refuses a name from which it cannot derive that of its output, such as `disk.img`, but reads its input.
fn lacks_suffix(file: &str) -> bool {
    const SUFFIXES: [&str; 13] = [
        "gz", "tgz", "bz2", "tbz", "tbz2", "xz", "txz", "lzma", "zst", "tzst", "lz4", "lzo", "lz",
    ];
    file != "FILE"
        && !file
            .rsplit_once('.')
            .is_some_and(|(_, suffix)| SUFFIXES.contains(&suffix))
}

/// Only a NUL cannot be quoted, and no argument has one.
fn quoted(word: &str) -> String {
    shlex::try_quote(word).unwrap_or_default().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOCAL: &str = "<DS_MAD>fs</DS_MAD><TM_MAD>local</TM_MAD>";
    const SHARED: &str = "<DS_MAD>fs</DS_MAD><TM_MAD>shared</TM_MAD>";
    const CEPH: &str = "<DS_MAD>ceph</DS_MAD>";
    const LVM: &str = "<DS_MAD>lvm</DS_MAD>";
    const ADDON: &str = "<DS_MAD>linstor</DS_MAD>";
    const TO_RAW: &str = "<DRIVER>raw</DRIVER>";
    const GZIP: &[u8] = b"\x1f\x8b\x08";
    const ACCEPTED: &str = "accepted";

    #[test]
    fn the_type_and_the_name_change_the_answer() {
        let vmdk = || Payload::Foreign {
            format: "vmdk".to_owned(),
            is_writable: true,
        };
        let zstd = || Payload::Packed(Packing::of(b"\x28\xb5\x2f\xfd").unwrap());
        let zip = || Payload::Packed(Packing::of(b"PK\x03\x04").unwrap());
        for (drivers, image_type, compression, payload, expected) in [
            (
                LOCAL,
                "CDROM",
                &b""[..],
                vmdk(),
                "Ok(Some(\"the datastore d does not convert",
            ),
            (
                LVM,
                "DATABLOCK",
                b"",
                zip(),
                "Ok(Some(\"the guest gets the packed bytes",
            ),
            (LVM, "OS", b"", zip(), "`unzip a.img`"),
            (LOCAL, "DATABLOCK", b"", zip(), "Err(\"the file is a zip archive"),
            (
                LOCAL,
                "DATABLOCK",
                b"",
                Payload::Markup,
                "Ok(Some(\"the file is an XML",
            ),
            (LOCAL, "DATABLOCK", b"", zstd(), "Ok(Some("),
            (LOCAL, "OS", GZIP, Payload::Damaged(String::new()), "Err("),
            (LVM, "OS", GZIP, Payload::Damaged(String::new()), "Ok(Some("),
            (LVM, "OS", GZIP, Payload::Raw, "`gzip -dk <a.img >a.img.unpacked`"),
            (
                LOCAL,
                "OS",
                GZIP,
                Payload::Dependent(""),
                "qcow2 a.img.unpacked a.img-converted.qcow2`",
            ),
        ] {
            let xml = format!(
                "<DATASTORE><ID>1</ID><NAME>d</NAME>{drivers}<TEMPLATE>{TO_RAW}</TEMPLATE></DATASTORE>"
            );
            let upload = Upload {
                file: Path::new("a.img"),
                size: 1,
                image_type,
                datastore: &Datastore::new(xml.parse().unwrap(), true).unwrap(),
            };
            let contents = Contents {
                compression: Packing::of(compression),
                payload,
            };
            let answer = format!("{:?}", upload.check_contents(&contents));
            assert!(answer.contains(expected), "{drivers} {image_type}: {answer}");
        }
    }

    /// The fault `tenants::uploads` has real files, and the driver `fs`.
    #[test]
    fn the_datastore_decides_about_formats_and_sizes() {
        let vmdk = |is_writable| Payload::Foreign {
            format: "vmdk".to_owned(),
            is_writable,
        };
        let qcow2 = |mebibytes: u64| Payload::Qcow2 {
            virtual_bytes: mebibytes << 20,
        };
        let unchecked = "<DATASTORE_CAPACITY_CHECK>no</DATASTORE_CAPACITY_CHECK>";
        for (drivers, attributes, compression, payload, expected) in [
            (LOCAL, "", &b""[..], vmdk(true), "no guest could use"),
            (LOCAL, TO_RAW, b"", vmdk(false), ACCEPTED),
            (
                LOCAL,
                &format!("{TO_RAW}<CONVERT>no</CONVERT>"),
                b"",
                vmdk(true),
                "no guest could use",
            ),
            (
                SHARED,
                "",
                b"",
                vmdk(true),
                "warning: the datastore d does not convert",
            ),
            (SHARED, "", b"", vmdk(false), "no guest could use"),
            (CEPH, "", GZIP, vmdk(false), ACCEPTED),
            (LVM, TO_RAW, b"", vmdk(true), "no guest could use"),
            (LVM, TO_RAW, GZIP, qcow2(1), "unpacks nothing"),
            (ADDON, "", GZIP, Payload::Unmeasurable(String::new()), ACCEPTED),
            (LOCAL, "", GZIP, qcow2(70), ACCEPTED),
            (LOCAL, "", GZIP, qcow2(71), "has 70.0 MiB free"),
            (
                LOCAL,
                "<LIMIT_MB>40</LIMIT_MB>",
                b"",
                qcow2(11),
                "has 10.0 MiB free",
            ),
            (LOCAL, unchecked, b"", qcow2(71), ACCEPTED),
        ] {
            let xml = format!(
                "<DATASTORE><ID>1</ID><NAME>d</NAME><TYPE>0</TYPE>{drivers}<TOTAL_MB>100</TOTAL_MB><USED_MB>30</USED_MB>\
                 <FREE_MB>70</FREE_MB><TEMPLATE>{attributes}</TEMPLATE></DATASTORE>"
            );
            let upload = Upload {
                file: Path::new("disk"),
                size: 1,
                image_type: "",
                datastore: &Datastore::new(xml.parse().unwrap(), true).unwrap(),
            };
            let contents = Contents {
                compression: Packing::of(compression),
                payload,
            };
            let answer = match upload.check_contents(&contents) {
                Ok(None) => ACCEPTED.to_owned(),
                Ok(Some(warning)) => format!("warning: {warning}"),
                Err(refusal) => refusal,
            };
            assert!(
                answer.contains(expected),
                "{drivers} {attributes} {contents:?}: {answer}"
            );
        }
    }
}
