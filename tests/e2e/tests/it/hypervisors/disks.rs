//! The guest of the series, and what is on the disks. They are read past OpenNebula, whose database cannot be trusted here.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};

use crate::hypervisors::Hosts;
use crate::release::Release;

/// A whole guest in a boot sector, because an emulated Linux needs half a minute for each boot. At its first boot, it writes the
/// processor's clock to byte 64 of its disk. That is its marker: a fresh disk gets another one, and a foreign disk has one already.
const PROGRAM: [&[u8]; 11] = [
    b"\x31\xc0\x8e\xd8\x8e\xc0", // ds = es = 0
    b"\xbb\x00\x7c",             // mov bx, 0x7c00
    b"\x66\x83\x7f\x40\x00",     // cmp dword [bx + 64], 0
    b"\x75\x12",                 // jne halt
    b"\x52\x0f\x31\x5a",         // rdtsc, keeping the drive's number in dl
    b"\x66\x89\x47\x40",         // mov [bx + 64], eax
    b"\xb8\x01\x03",             // mov ax, 0x0301: write one sector
    b"\xb9\x01\x00\x30\xf6",     // the first sector of the first head
    b"\xcd\x13",                 // int 0x13
    b"\xf4",                     // halt: hlt
    b"\xeb\xfd",                 // jmp halt
];

pub(super) const NO_MARKER: &str = "00000000";

/// Prints the guest's id and the marker for each local disk.
const READ_FILES: &str = r#"set -e
show() { qemu-img dd -U bs=512 count=1 "if=$2" of=/tmp/sector; echo "$1" $(od -An -j64 -N4 -tx4 /tmp/sector); }
for disk in /var/lib/one/datastores/0/*/disk.0; do
  [ ! -e "$disk" ] || show "$(basename "${disk%/*}")" "$disk"
done
"#;

const READ_CEPH: &str = r#"for volume in $(rbd ls one | grep 'one-.*-.*-0'); do show "$(echo "$volume" | cut -d- -f3)" "rbd:one/$volume"; done"#;

pub(super) fn boot_sector() -> Vec<u8> {
    let mut sector = PROGRAM.concat();
    sector.resize(510, 0);
    sector.extend([0x55, 0xaa]);
    sector
}

/// Writes the guest's image on the front-end, and returns its path.
pub(super) fn write_image(release: &Release) -> Result<&'static str> {
    const PATH: &str = "/var/tmp/guest.raw";
    let octal: String = boot_sector().iter().map(|byte| format!("\\{byte:03o}")).collect();
    release.exec(&[
        "sh",
        "-c",
        &format!("printf '{octal}' >{PATH} && truncate --size=2M {PATH}"),
    ])?;
    Ok(PATH)
}

/// The markers of the local disks on the machine on which `run` runs a script, by the id in the disk's name.
pub(super) fn local_markers(run: impl FnOnce(&str) -> Result<String>) -> Result<BTreeMap<i64, String>> {
    run(READ_FILES)?.lines().map(id_and_marker).collect()
}

fn id_and_marker(line: &str) -> Result<(i64, String)> {
    let (id, marker) = line.split_once(' ').context(line.to_owned())?;
    Ok((id.parse()?, marker.to_owned()))
}

/// The markers of all disks, by the id in the disk's name.
pub(super) fn markers(release: &Release, hosts: &Hosts) -> Result<BTreeMap<i64, Vec<String>>> {
    let outputs = [
        release.exec(&["sh", "-c", READ_FILES])?,
        hosts.first.run(READ_FILES)?,
        hosts.second.run(&format!("{READ_FILES}{READ_CEPH}"))?,
    ];
    let mut markers: BTreeMap<i64, Vec<String>> = BTreeMap::new();
    for line in outputs.iter().flat_map(|output| output.lines()) {
        let (id, marker) = id_and_marker(line)?;
        markers.entry(id).or_default().push(marker);
    }
    Ok(markers)
}
