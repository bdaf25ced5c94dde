//! `onepod upload` gives a usable disk, or names the command that prepares the file before the transfer. It refuses only a file of
//! which OpenNebula would make no image.

use support::opennebula::text;

use super::{DRIVER_TIMEOUT, create_datastore, expect_refusal};
use crate::prelude::*;

const FOLDER: &str = "/var/tmp/files";
/// A refusal gets only this much of its file. A command that waits for more reports a broken connection instead.
const SENT_BEFORE_REFUSAL: &str = "2M";

struct Uploader<'a> {
    bed: &'a TestBed,
    front_end: Container,
}

impl Uploader<'_> {
    fn shell(&self, script: &str, file: &str) -> Result<String> {
        self.front_end
            .run(&["sh", "-ec", &format!("cd {FOLDER}; {script}"), file])
    }

    fn expect_disk(&self, file: &str, options: &str) -> Result<()> {
        let upload = format!(
            r#"onepod upload "$0" --size $(wc -c <"$0") --name {} {options} <"$0""#,
            word(8)
        );
        let answer = self.shell(&upload, file)?;
        let id = answer.trim().trim_start_matches("ID: ").parse()?;
        let image = self.bed.call("one.image.info", &[Int(id)])?;
        let format = text(&image, "FORMAT");
        ensure!(["raw", "qcow2"].contains(&format), "the format is {format}");
        self.shell(
            &format!(r#"qemu-img compare -f {format} "$0" disk.raw"#),
            text(&image, "SOURCE"),
        )
        .map(drop)
    }

    /// Returns the message.
    fn refuse(&self, file: &str, options: &str) -> Result<String> {
        let upload = format!(
            r#"! head --bytes {SENT_BEFORE_REFUSAL} "$0" | onepod upload "$0" --size $(wc -c <"$0") {options} 2>&1"#
        );
        self.shell(&upload, file)
    }

    /// Returns the warning about a file that becomes a ready image.
    fn expect_warning(&self, file: &str, options: &str) -> Result<String> {
        let answer = self.shell(
            &format!(r#"onepod upload "$0" --name {} {options} 2>&1"#, word(8)),
            file,
        )?;
        expect(&answer, &["warning: ", "ID: "])?;
        Ok(answer)
    }

    /// Runs the command of a message in a folder that has only the file.
    fn follow_advice(&self, message: &str, file: &str, result: &str) -> Result<()> {
        let command = message.split('`').nth(1).with_context(|| message.to_owned())?;
        self.shell(
            &format!(r#"rm -rf own; mkdir own; cp "$0" own; cd own; {command}"#),
            file,
        )?;
        self.expect_disk(&format!("own/{result}"), "")
    }
}

#[fault]
fn a_file_gives_a_disk_or_an_early_refusal(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the drivers of datastores") {
        return Ok(());
    }
    let front_end = bed.start_services()?;
    front_end.run(&["sh", "-c", include_str!("uploads.sh")])?;
    let datastore = |attributes: &str| {
        anyhow::Ok(format!(
            "-d {}",
            create_datastore(bed, &format!("DS_MAD = fs TM_MAD = shared {attributes}"))?
        ))
    };
    let (converting, packed) = (datastore("DRIVER = qcow2")?, datastore("NO_DECOMPRESS = yes")?);
    until("the monitoring of the datastores", DRIVER_TIMEOUT, || {
        for id in [1, 2] {
            ensure!(text(&bed.call("one.datastore.info", &[Int(id)])?, "FREE_MB") != "0");
        }
        Ok(())
    })?;
    let uploader = Uploader { bed, front_end };

    for (file, options) in [
        ("disk.raw", ""),
        ("disk.raw.bz2", ""),
        ("disk.qcow2.gz", ""),
        ("disk.qcow2.xz", ""),
        ("Anna's disk.qcow2", ""),
        ("stream.vmdk", &converting),
        ("disk.vdi", &converting),
    ] {
        uploader.expect_disk(file, options).context(file)?;
    }
    for (file, options, result) in [
        ("Anna's disk.vhdx", "", "Anna's disk-converted.qcow2"),
        ("disk.vhdx.gz", &converting, "disk-converted.qcow2"),
        ("disk.vhd", "", "disk-converted.qcow2"),
        ("disk.qed", "", "disk-converted.qcow2"),
        ("disk.tar.xz", "", "disk.raw"),
        ("disk.zip", "", "disk.qcow2"),
        ("bitmap.qcow2", "", "bitmap-converted.qcow2"),
        ("overlay.qcow2", "", "overlay-converted.qcow2"),
        ("overlay.qcow2.bz2", "", "overlay-converted.qcow2"),
    ] {
        let refusal = uploader.refuse(file, &format!("--name new {options}"))?;
        uploader.follow_advice(&refusal, file, result).context(file)?;
    }
    for (file, options, result) in [
        ("disk.vmdk", "", "disk-converted.qcow2"),
        ("disk.vdi", "", "disk-converted.qcow2"),
        ("stream.vmdk", &packed, "stream-converted.qcow2"),
        ("disk.tar.xz", &packed, "disk.raw"),
        ("disk.qcow2.lzma", "", "disk.qcow2"),
        ("disk.raw.gz", &packed, "disk.raw"),
    ] {
        let warning = uploader.expect_warning(file, options).context(file)?;
        uploader.follow_advice(&warning, file, result).context(file)?;
    }
    for (file, words) in [
        ("disk.qcow2.zst", "`zstd -d disk.qcow2.zst`"),
        ("appliance.ovf", "no guest can boot"),
    ] {
        let answer = uploader
            .expect_warning(file, "--set TYPE=DATABLOCK")
            .context(file)?;
        expect(&answer, &[words])?;
        let id = answer.rsplit("ID: ").next().unwrap_or_default().trim().parse()?;
        let image = uploader.bed.call("one.image.info", &[Int(id)])?;
        uploader.shell(&format!(r#"cmp "$0" {}"#, text(&image, "SOURCE")), file)?;
    }
    for (file, options, words) in [
        ("Anna's disk.qcow2", "", "--name='Anna_s disk.qcow2'"),
        ("appliance.ova", "", "`tar -xf appliance.ova`"),
        ("damaged.xz", "", "cannot be unpacked"),
        ("huge.qcow2", "", "512000.0 GiB in a guest"),
        ("disk.raw", "-d files", "KERNEL, RAMDISK, CONTEXT"),
        ("disk.raw", "--set TYPE=kernel", "OS, CDROM"),
    ] {
        expect(&uploader.refuse(file, options)?, &[words]).context(file)?;
    }
    expect_refusal(
        uploader.shell("cat disk.raw | onepod upload $0", "/dev/stdin"),
        "add --size",
    )?;

    // These images are meant to have the bytes of an archive.
    for options in [
        "-d files --set TYPE=CONTEXT".to_owned(),
        format!("{packed} --set TYPE=DATABLOCK"),
    ] {
        uploader.shell(
            &format!("onepod upload $0 --name {} {options}", word(8)),
            "disk.qcow2.zst",
        )?;
    }
    Ok(())
}
