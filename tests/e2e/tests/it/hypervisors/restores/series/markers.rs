//! Markers stand for a tenant's data. The guest's QEMU writes them near the end of a disk, so that its bitmaps notice them. They are read
//! from the storage, because a running guest would not notice that its file was replaced.

use anyhow::{Context as _, Result, ensure};

use crate::hypervisors::Host;
use crate::release::Release;

/// Prints the marker's offset.
const WRITE: &str = r#"set -e
device=$(xmllint --xpath "string(//devices/disk[target/@dev='$target']/alias/@name)" /run/libvirt/qemu/$domain.xml)
case $device in virtio*) device=/machine/peripheral/$device/virtio-backend ;; esac
size=$(virsh domblkinfo $domain $target | awk '/^Capacity/ { print $2 }')
offset=$((${size:?} - 512 * number))
io="qemu-monitor-command $domain --hmp qemu-io -d $device"
virsh "$io '\"write -P $number $offset 512\"'; $io flush"
echo $offset"#;

/// A sector whose bytes all have the value `number`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Marker {
    number: u8,
    offset: u64,
}

/// `target` is the disk's name in the guest, such as `vda`.
pub(super) fn write(host: &Host, vm: i64, target: &str, number: u8) -> Result<Marker> {
    let output = host.run(&format!(
        "domain=one-{vm} target={target} number={number}\n{WRITE}"
    ))?;
    let offset = output.trim().parse().context(output)?;
    Ok(Marker { number, offset })
}

pub(super) fn expect(host: &Host, path: &str, markers: &[Marker]) -> Result<()> {
    expect_by(|script| host.run(script), path, markers)
}

pub(super) fn expect_on_front_end(release: &Release, path: &str, markers: &[Marker]) -> Result<()> {
    expect_by(|script| release.exec(&["sh", "-c", script]), path, markers)
}

fn expect_by(run: impl Fn(&str) -> Result<String>, path: &str, markers: &[Marker]) -> Result<()> {
    let read = |Marker { number, offset }: &Marker| format!(" -c 'read -q -P {number} {offset} 512'");
    let reads: String = markers.iter().map(read).collect();
    // QEMU would look for a backing file beside the link.
    let errors = run(&format!(
        "qemu-io -r -U {reads} -c quit $(realpath -eq {path} || echo {path}) 2>&1 || echo failed"
    ))?;
    ensure!(
        errors.trim().is_empty(),
        "{path} has lost one of {markers:?}: {errors}"
    );
    Ok(())
}
