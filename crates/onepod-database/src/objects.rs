//! The objects of a database, without oned: their numbers, to compare a restored database with the original, and where their files are.

use std::collections::BTreeMap;

use mysql_async::prelude::Queryable as _;
use onepod_os::paths::Paths;
use onepod_settings::{MySql, Settings};

use super::mysql::{self, MySqlError};
use super::query::{self, QueryError};

/// Rows by table, such as `vm_pool`. Deleted virtual machines count too.
pub type Objects = BTreeMap<String, i64>;

/// How many objects each pool has.
pub async fn count(settings: &Settings, paths: &Paths) -> Result<Objects, String> {
    let tables = query::tables(settings, paths).await?;
    let counts: Vec<String> = tables
        .iter()
        .filter(|table| table.ends_with("_pool"))
        .map(|pool| format!("SELECT '{pool}', CAST(COUNT(*) AS CHAR) FROM {pool}"))
        .collect();
    if counts.is_empty() {
        return Ok(Objects::new());
    }
    let rows = query::numbers(&counts.join(" UNION ALL "), settings, paths).await?;
    Ok(rows.into_iter().collect())
}

/// Each pair of `STATE` and `LCM_STATE` that a virtual machine in one of the two states has.
pub async fn vm_states(server: &MySql, [one, other]: [i32; 2]) -> Result<Vec<(i32, usize)>, MySqlError> {
    let name = server.name();
    let query =
        format!("SELECT DISTINCT state, lcm_state FROM `{name}`.vm_pool WHERE state IN ({one}, {other})");
    mysql::with_connection(server, async |connection| Ok(connection.query(query).await?)).await
}

/// An image whose file is on the front-end.
#[derive(Debug)]
pub struct LocalImage {
    pub id: String,
    pub name: String,
    pub source: String,
}

/// Part of the released interface. [`crate::local_files::list`] also has the disks of guests.
pub async fn local_images(settings: &Settings, paths: &Paths) -> Result<Vec<LocalImage>, String> {
    let images = crate::local_files::images(settings, paths).await?.into_iter();
    Ok(images
        .map(|file| LocalImage {
            id: file.id.to_string(),
            name: file.name,
            source: file.path.display().to_string(),
        })
        .collect())
}

/// XML and id of each datastore.
pub(super) async fn datastores(settings: &Settings, paths: &Paths) -> Result<Vec<(String, i64)>, QueryError> {
    let all = "SELECT body, CAST(oid AS CHAR) FROM datastore_pool";
    query::numbers(all, settings, paths).await
}

/// Whether the drivers of a datastore work on the front-end's own files, unless a virtual machine is involved.
pub(super) fn is_local(datastore: &str) -> bool {
    let is_among = |name: &str, drivers: &[&str]| {
        element(datastore, name).is_none_or(|driver| drivers.contains(&driver))
    };
    is_among("DS_MAD", &["fs", "dummy", "-", ""])
        && is_among("TM_MAD", &["local", "ssh", "shared", "qcow2", "dummy", "-", ""])
        && is_among("BRIDGE_LIST", &[""])
}

/// The text of the first element with this name. oned writes its own elements before those of the template.
pub(super) fn element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = xml.split_once(&format!("<{name}>"))?;
    let (text, _) = rest.split_once(&format!("</{name}>"))?;
    Some(text.trim_start_matches("<![CDATA[").trim_end_matches("]]>"))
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
