//! The datastore of an upload, and what its drivers do with a file (7.0.2 to 7.4.0, `cp` of each driver).

use one_objects::datastore::Type;
use one_xmlrpc::{Client, Element};
use onepod_os::error::BoxError;

const CAPACITY_CHECK: &str = "DATASTORE_CAPACITY_CHECK";

#[derive(Debug)]
pub(super) struct Datastore {
    pub(super) id: i32,
    element: Element,
    /// oned's default.
    checks_capacity: bool,
}

impl Datastore {
    pub(super) async fn find(client: &Client, name_or_id: &str) -> Result<Self, BoxError> {
        let (mut found, mut names) = (None, Vec::new());
        let visit = |datastore: Element| {
            if matches!(datastore.number("TYPE"), Some(Type::Image | Type::File)) {
                names.push(datastore.text_at("NAME").to_owned());
                if [datastore.text_at("NAME"), datastore.text_at("ID")].contains(&name_or_id) {
                    found = Some(datastore);
                }
            }
        };
        client.elements("one.datastorepool.info", &[], visit).await?;
        let element = found.ok_or_else(|| {
            format!(
                "--datastore is {name_or_id:?}, and must be one of: {}",
                names.join(", ")
            )
        })?;
        let mut checks_capacity = false;
        let visit = |attribute: Element| {
            checks_capacity |= attribute.name == CAPACITY_CHECK && is_yes(&attribute.text);
        };
        client.each_setting(visit).await?;
        Self::new(element, checks_capacity)
    }

    pub(super) fn new(element: Element, checks_capacity: bool) -> Result<Self, BoxError> {
        Ok(Self {
            id: element.text_at("ID").parse()?,
            element,
            checks_capacity,
        })
    }

    pub(super) fn name(&self) -> &str {
        self.element.text_at("NAME")
    }

    /// Whether it is for kernels, ramdisks and context files, which it stores as they are.
    pub(super) fn is_for_files(&self) -> bool {
        self.element.number("TYPE") == Some(Type::File)
    }

    /// Nothing is known about the formats that the driver of an addon takes.
    pub(super) fn has_known_driver(&self) -> bool {
        ["fs", "ceph", "lvm"].contains(&self.driver())
    }

    pub(super) fn decompresses(&self) -> bool {
        !is_yes(self.attribute("NO_DECOMPRESS")) && self.driver() != "lvm"
    }

    /// Only then does `downloader.sh` unpack an archive. Through a bridge, the file is a stream.
    pub(super) fn downloads_to_file(&self) -> bool {
        self.driver() == "fs" && self.attribute("BRIDGE_LIST").is_empty()
    }

    /// Whether it turns a disk of any format into raw or qcow2. `fs` leaves a CD-ROM as it is.
    pub(super) fn converts(&self, image_type: &str) -> bool {
        let may_convert = self.attribute("CONVERT").is_empty() || is_yes(self.attribute("CONVERT"));
        let has_format = ["raw", "qcow2"].contains(&self.attribute("DRIVER"));
        self.driver() == "ceph"
            || (self.driver() == "fs" && may_convert && has_format && image_type != "CDROM")
    }

    /// Whether a guest can get a disk that is neither raw nor qcow2. `local`, the default, copies no other format (`tm/local/clone`).
    pub(super) fn transfers_any_format(&self) -> bool {
        self.driver() == "fs" && self.element.text_at("TM_MAD") != "local"
    }

    /// The size above which oned refuses an image (`Datastore::get_avail_mb`). It is unknown until the datastore has been monitored.
    pub(super) fn capacity(&self) -> Option<u64> {
        let is_checked = match self.attribute(CAPACITY_CHECK) {
            "" => self.checks_capacity,
            own => is_yes(own),
        };
        let bytes = |text: &str| {
            text.parse::<u64>()
                .ok()
                .map(|mebibytes| mebibytes.saturating_mul(1 << 20))
        };
        let [total, used, free] =
            ["TOTAL_MB", "USED_MB", "FREE_MB"].map(|name| bytes(self.element.text_at(name)));
        if !is_checked || total? == 0 {
            return None;
        }
        match bytes(self.attribute("LIMIT_MB")) {
            Some(limit) => Some(limit.saturating_sub(used?)),
            None => free,
        }
    }

    fn driver(&self) -> &str {
        self.element.text_at("DS_MAD")
    }

    fn attribute(&self, name: &str) -> &str {
        self.element.text_at(&format!("TEMPLATE/{name}"))
    }
}

fn is_yes(text: &str) -> bool {
    text.trim().eq_ignore_ascii_case("yes")
}
