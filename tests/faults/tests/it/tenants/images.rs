//! The attributes and the contents of tenants' images.

use std::net::TcpStream;

use support::opennebula::call;

use super::{DRIVER_TIMEOUT, Tenant, create_datastore, expect_refusal, start_with_host, text, wait_for};
use crate::prelude::*;

const FOLDER: &str = "/var/tmp/web";
const WEB: &str = "http://127.0.0.1:8000";
const READY: (&str, &str) = ("STATE", "1");

/// The ids of the datastores.
const PLAIN: i64 = 100;
const TO_RAW: i64 = 101;
const TO_QCOW2: i64 = 102;
const BRIDGED: i64 = 103;
const BACKUPS: i64 = 104;
const DEVICES: i64 = 105;

#[derive(Debug, Clone, Copy)]
enum Way {
    File,
    Upload,
    Url,
    Marketplace,
}

struct Cloud<'a> {
    bed: &'a TestBed,
    front_end: Container,
    tenant: Tenant,
}

impl<'a> Cloud<'a> {
    fn start(bed: &'a mut TestBed) -> Result<Self> {
        bed.pod.set("ONEPOD_IMAGE_MIRRORS", "127.0.0.1");
        let front_end = start_with_host(bed)?;
        front_end.run(&["sh", "-c", include_str!("disks.sh")])?;
        until("the web server", DRIVER_TIMEOUT, || {
            Ok(TcpStream::connect("127.0.0.1:8000")?)
        })?;
        for more in [
            "",
            "DRIVER = raw",
            "DRIVER = qcow2",
            "DRIVER = raw BRIDGE_LIST = self STAGING_DIR = /var/tmp/staging",
        ] {
            create_datastore(bed, &format!("DS_MAD = fs TM_MAD = shared {more}"))?;
        }
        create_datastore(
            bed,
            "TYPE = BACKUP_DS DS_MAD = rsync TM_MAD = - RSYNC_HOST = self RSYNC_USER = oneadmin",
        )?;
        create_datastore(bed, "DS_MAD = dev TM_MAD = dev DISK_TYPE = BLOCK")?;
        let market = format!("NAME = own MARKET_MAD = http BASE_URL = {WEB} PUBLIC_DIR = {FOLDER}");
        bed.call("one.market.allocate", &[Text(&market)])?;
        Ok(Self {
            tenant: Tenant::create(bed)?,
            bed,
            front_end,
        })
    }

    /// Returns the XML of the image when it is ready.
    fn create_as(&self, login: &str, datastore: i64, attributes: &str) -> Result<String> {
        let template = format!("NAME = {}\n{attributes}\n", word(8));
        let id = call(login, "one.image.allocate", &[Text(&template), Int(datastore)])?;
        wait_for(self.bed, "image", id.parse()?, READY)
    }

    fn import(&self, way: Way, file: &str, datastore: i64, more: &str) -> Result<String> {
        let path = format!("PATH = \"{FOLDER}/{file}\"");
        let source = match way {
            Way::File => path,
            Way::Url => format!("PATH = \"{WEB}/{file}\""),
            Way::Upload => {
                let answer =
                    self.tenant
                        .upload(&self.front_end, "POST image/upload", &format!("{FOLDER}/{file}"))?;
                format!("PATH = {}", answer["data"][0])
            }
            Way::Marketplace => {
                let image = self.create_as(&self.bed.session(), PLAIN, &path)?;
                let app = format!("NAME = {} ORIGIN_ID = {}", word(8), text(&image, "ID"));
                let id = self
                    .bed
                    .call("one.marketapp.allocate", &[Text(&app), Int(100)])?
                    .parse()?;
                wait_for(self.bed, "marketapp", id, READY)?;
                format!("FROM_APP = {id}")
            }
        };
        self.create_as(&self.tenant.login(), datastore, &format!("{source}\n{more}"))
    }

    fn clone_to_raw(&self, image: &str) -> Result<String> {
        let arguments = [Int(text(image, "ID").parse()?), Text(&word(8)), Int(TO_RAW)];
        wait_for(
            self.bed,
            "image",
            self.tenant.call("one.image.clone", &arguments)?.parse()?,
            READY,
        )
    }

    fn expect_content(&self, image: &str, file: &str) -> Result<()> {
        let original = format!("{FOLDER}/{file}");
        let compare = [
            "qemu-img",
            "compare",
            "-f",
            text(image, "FORMAT"),
            text(image, "SOURCE"),
            &original,
        ];
        self.front_end.run(&compare).map(drop)
    }

    fn expect_only_files_of_images(&self) -> Result<()> {
        let images = self.bed.call("one.imagepool.info", &[-2, -1, -1].map(Int))?;
        let files = [
            "find",
            "/var/lib/one/datastores",
            "/var/tmp/staging",
            "-type",
            "f",
            "-printf",
            "%f\n",
        ];
        for name in self.front_end.run(&files)?.lines() {
            ensure!(images.contains(name) || name == ".monitor", "{name} is left");
        }
        Ok(())
    }
}

#[fault]
fn ordinary_imports_work(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the drivers of datastores") {
        return Ok(());
    }
    let cloud = Cloud::start(bed)?;
    let sum = |program: &str| {
        let line = cloud.front_end.run(&[program, &format!("{FOLDER}/disk.qcow2")])?;
        anyhow::Ok(line.split(' ').take(1).collect::<String>())
    };
    let md5 = format!("MD5 = {}", sum("md5sum")?);
    let sha1 = format!("SHA1 = {}", sum("sha1sum")?);
    let [upper_md5, upper_sha1] = [&md5, &sha1].map(|sum| sum.to_uppercase());
    for (way, file, datastore, more) in [
        (Way::Upload, "disk.raw", PLAIN, ""),
        (Way::Upload, "disk.qcow2", TO_RAW, &upper_md5),
        (Way::Upload, "disk.vmdk", TO_QCOW2, ""),
        (Way::Upload, "disk.iso", TO_QCOW2, "TYPE = CDROM"),
        (Way::Upload, "disk.raw.gz", BRIDGED, ""),
        (Way::Upload, "disk.raw.bz2", PLAIN, ""),
        (Way::Upload, "disk.raw.xz", TO_QCOW2, ""),
        (Way::File, "Größe 1 (neu).qcow2", PLAIN, &sha1),
        (Way::File, "Größe 1 (neu).qcow2", BRIDGED, ""),
        (Way::Url, "disk.raw", BRIDGED, ""),
        (Way::Url, "disk.qcow2", BRIDGED, &upper_sha1),
        (
            Way::Url,
            "disk.qcow2?X-Amz-Credential=a%2Fb&X-Amz-SignedHeaders=host;range&sig=~c+d_$*=",
            PLAIN,
            &md5,
        ),
        (Way::Url, "Gr%C3%B6%C3%9Fe%201%20(neu).qcow2", TO_QCOW2, ""),
        (Way::Url, "old.qcow2", TO_RAW, ""),
        (Way::Url, "stream.vmdk", TO_RAW, ""),
        (Way::Url, "disk.vdi", TO_QCOW2, ""),
        (Way::Url, "disk.iso", PLAIN, "TYPE = CDROM"),
        (Way::Url, "disk.qcow2.gz", PLAIN, ""),
        (Way::Url, "disk.qcow2.xz", TO_RAW, ""),
        (Way::Marketplace, "disk.qcow2", TO_RAW, &md5),
        (Way::Marketplace, "disk.raw", BRIDGED, ""),
        (Way::Marketplace, "stream.vmdk", TO_QCOW2, ""),
    ] {
        let original = if file == "disk.iso" { file } else { "disk.raw" };
        cloud
            .import(way, file, datastore, more)
            .and_then(|image| cloud.expect_content(&image, original))
            .with_context(|| format!("{way:?} of {file} to {datastore}"))?;
    }
    let empty = cloud.create_as(
        &cloud.tenant.login(),
        PLAIN,
        "TYPE = DATABLOCK SIZE = 8 FS = ext4",
    )?;
    cloud.clone_to_raw(&empty)?;

    // An administrator's overlay, and a tenant's copy of it.
    let administrator = Tenant::create(cloud.bed)?;
    cloud
        .bed
        .call("one.user.addgroup", &[Int(administrator.id), Int(0)])?;
    let overlay = cloud.create_as(
        &administrator.login(),
        PLAIN,
        &format!("PATH = {WEB}/overlay.qcow2"),
    )?;
    let id = text(&overlay, "ID").parse()?;
    cloud
        .bed
        .call("one.image.chmod", &[id, 1, 1, 0, 1, 0, 0, 1, 0, 0].map(Int))?;
    cloud.expect_content(&cloud.clone_to_raw(&overlay)?, "disk.raw")
}

#[fault]
fn malformed_attributes_and_references_are_refused(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the drivers of datastores") {
        return Ok(());
    }
    let cloud = Cloud::start(bed)?;
    for (attribute, attributes) in [
        ("MD5", format!("PATH = {WEB}/disk.raw MD5 = \"not hexadecimal\"")),
        ("SHA1", format!("PATH = {WEB}/disk.raw SHA1 = \"ab\ncd\"")),
        ("PATH", format!("PATH = \"{WEB}/it's\"")),
        ("PATH", format!("PATH = \"{WEB}/a\\b\"")),
        ("PATH", format!("PATH = \"{FOLDER}/two\nlines\"")),
        ("PATH", "PATH = --help".to_owned()),
        ("PATH", "PATH = unknown://self/disk".to_owned()),
        (
            "PATH",
            format!("PATH = unknown://self/disk FROM_BACKUP_DS = {DEVICES}"),
        ),
        (
            "PATH",
            format!("PATH = rsync://no/backup FROM_BACKUP_DS = {BACKUPS}"),
        ),
        (
            "BACKUP_JOB_ID",
            format!("PATH = {WEB}/disk.raw BACKUP_JOB_ID = \"1<!-- -->\""),
        ),
        ("FS", "TYPE = DATABLOCK SIZE = 1 FS = \"two words\"".to_owned()),
        (
            "FORMAT",
            "TYPE = DATABLOCK SIZE = 1 FORMAT = \"two words\"".to_owned(),
        ),
    ] {
        let image = cloud.create_as(&cloud.tenant.login(), PLAIN, &attributes);
        expect_refusal(image, &format!("{attribute} must be")).context(attributes)?;
    }
    cloud.tenant.call("one.image.delete", &[Int(0)])?;

    let uncounted = cloud.import(Way::Url, "disk.raw?malformed-length", PLAIN, "");
    expect_refusal(uncounted, "Cannot parse image SIZE")?;

    let backing = "PATH has a backing file";
    for (way, file, datastore, words) in [
        (Way::Url, "overlay.qcow2", TO_RAW, backing),
        (Way::Upload, "overlay.qcow2", PLAIN, backing),
        (Way::Url, "overlay.qcow2.gz", BRIDGED, backing),
        (Way::Upload, "overlay.qcow2.xz", TO_QCOW2, backing),
        (Way::Marketplace, "overlay.qcow2", TO_RAW, backing),
        (Way::Marketplace, "overlay.vmdk", BRIDGED, backing),
        (Way::Url, "overlay.vmdk", TO_RAW, backing),
        (Way::Url, "nested.qcow2", TO_RAW, backing),
        (
            Way::Url,
            "external.qcow2",
            PLAIN,
            "PATH has an external data file",
        ),
        (Way::Upload, "flat.vmdk", TO_RAW, "PATH has extents"),
    ] {
        expect_refusal(cloud.import(way, file, datastore, ""), words)
            .with_context(|| format!("{way:?} of {file} to {datastore}"))?;
    }
    // The vendor's estimate of the size fails for this file, so no import reaches the check.
    let qed = ["onepod", "inspect-image", &format!("{FOLDER}/overlay.qed")];
    expect_refusal(cloud.front_end.run(&qed), backing)?;
    // A guest can write anything to its raw disk.
    let raw = cloud.import(Way::Url, "disk.raw", PLAIN, "")?;
    cloud
        .front_end
        .run(&["cp", &format!("{FOLDER}/overlay.qcow2"), text(&raw, "SOURCE")])?;
    expect_refusal(cloud.clone_to_raw(&raw), backing)?;
    cloud.expect_only_files_of_images()
}
