//! The datastores of a database, and which of them keep their files on the front-end.

use one_objects::xml::Document;
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::connection::query::{self, QueryError};

/// XML and id of each datastore.
pub(crate) async fn list(settings: &Settings, paths: &Paths) -> Result<Vec<(String, i64)>, QueryError> {
    let all = "SELECT body, CAST(oid AS CHAR) FROM datastore_pool";
    query::numbers(all, settings, paths).await
}

/// Whether the drivers of a datastore work on the front-end's own files, unless a virtual machine is involved. They do not if it
/// cannot be read.
pub(crate) fn is_local(datastore: &str) -> bool {
    let Ok(document) = Document::parse(datastore) else {
        return false;
    };
    let datastore = document.root();
    ["fs", "dummy", "-", ""].contains(&datastore.string("DS_MAD"))
        && ["local", "ssh", "shared", "qcow2", "dummy", "-", ""].contains(&datastore.string("TM_MAD"))
        && datastore.string("TEMPLATE/BRIDGE_LIST").is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_datastore_with_a_bridge_or_a_storage_driver_is_not_local() {
        struct Case<'a> {
            ds: &'a str,
            tm: &'a str,
            bridges: &'a str,
            expected: bool,
        }
        let cases = [
            Case {
                ds: "fs",
                tm: "local",
                bridges: "",
                expected: true,
            },
            Case {
                ds: "-",
                tm: "shared",
                bridges: "",
                expected: true,
            },
            Case {
                ds: "fs",
                tm: "qcow2",
                bridges: "kvm-1 kvm-2",
                expected: false,
            },
            Case {
                ds: "fs",
                tm: "fs_lvm_ssh",
                bridges: "",
                expected: false,
            },
            Case {
                ds: "restic",
                tm: "-",
                bridges: "",
                expected: false,
            },
            Case {
                ds: "-",
                tm: "ceph",
                bridges: "",
                expected: false,
            },
        ];
        for Case {
            ds,
            tm,
            bridges,
            expected,
        } in cases
        {
            let xml = format!(
                "<DATASTORE><DS_MAD><![CDATA[{ds}]]></DS_MAD><TM_MAD><![CDATA[{tm}]]></TM_MAD>\
                 <TEMPLATE><BRIDGE_LIST><![CDATA[{bridges}]]></BRIDGE_LIST></TEMPLATE></DATASTORE>"
            );
            assert_eq!(is_local(&xml), expected, "{xml}");
        }
    }
}
