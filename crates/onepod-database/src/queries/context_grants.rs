//! The context files that each virtual machine may keep using (`image/drivers/granted_files.rb`).
//!
//! Grants are rows of `system_attributes`, so they are saved and restored together with their machines. The drivers read a copy in the
//! pod, because a quiesced oned answers no SQL.

use std::collections::BTreeMap;

use one_objects::xml;
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::connection::query::{self, QueryError};
use crate::queries::document;
use crate::queries::rows::{LIVE_VMS, Rows};

/// The holder follows in the name of a row. The row without a holder says that the database has grants.
const PREFIX: &str = "ONEPOD_GRANTS_";

/// Writes the drivers' copy. In a database that has no grants yet, machines and the owners of templates first get the files that they name.
pub async fn prepare(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    if !query::tables(settings, paths)
        .await?
        .iter()
        .any(|table| table == "vm_pool")
    {
        return Ok(());
    }
    let query = format!("SELECT name, body FROM system_attributes WHERE name LIKE '{PREFIX}%' ORDER BY name");
    let mut grants = query::pairs(&query, settings, paths).await?;
    if !grants.iter().any(|(name, _)| name == PREFIX) {
        grant_existing(Rows::new(settings, paths)).await?;
        grants = query::pairs(&query, settings, paths).await?;
    }
    let lines = grants.iter().filter_map(|(name, body)| {
        let holder = name.strip_prefix(PREFIX).filter(|holder| !holder.is_empty())?;
        let row = document::read("system_attributes", name, body)?;
        Some(format!("{holder} {}\n", on_one_line(row.root().text())))
    });
    Ok(files::write(
        &paths.context_grants(),
        lines.collect::<String>().as_bytes(),
        0o600,
    )?)
}

/// A tenant may have chosen these files, so they have holders of their own, for which the drivers still check the names.
async fn grant_existing(rows: Rows<'_>) -> Result<(), QueryError> {
    let mut holders = BTreeMap::from([(String::new(), Vec::new())]);
    for (kind, key, pool, condition) in [
        ("VM", "ID", "vm_pool", LIVE_VMS),
        ("USER", "UID", "template_pool", "TRUE"),
    ] {
        let condition = format!("{condition} AND body LIKE '%<FILES>%'");
        for (id, body) in rows.bodies(pool, &condition).await? {
            let Some(object) = document::read(pool, id, &body) else {
                continue;
            };
            let holder = format!("EARLIER_{kind}_{}", object.root().string(key));
            holders
                .entry(holder)
                .or_default()
                .push(on_one_line(object.root().string("TEMPLATE/CONTEXT/FILES")));
        }
    }
    let statements = holders.iter().map(|(holder, files)| {
        let name = rows.literal(&format!("{PREFIX}{holder}"));
        let body = rows.literal(&xml::attribute("FILES", &files.join(" ")));
        format!("REPLACE INTO system_attributes (name, body) VALUES ({name}, {body})")
    });
    rows.commit(&statements.collect::<Vec<_>>()).await
}

fn on_one_line(files: &str) -> String {
    files.split_ascii_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[tokio::test]
    async fn reads_the_grants_of_2931480f() {
        let scratch = scratch::Scratch::new();
        let (settings, paths) = (&scratch::settings(&[]), &scratch.paths);
        fs::create_dir_all(paths.data()).unwrap();
        fs::create_dir_all(paths.run_onepod()).unwrap();
        fs::write(paths.sqlite(), "").unwrap();
        // This machine would get its file if the database counted as one without grants.
        let tables = "CREATE TABLE system_attributes (name PRIMARY KEY, body);
            CREATE TABLE vm_pool AS SELECT 9 AS oid, 8 AS state, '<VM><ID>9</ID><TEMPLATE><CONTEXT><FILES>/a</FILES></CONTEXT></TEMPLATE></VM>' AS body";
        let rows = include_str!("../../../onepod/tests/data/stored/2931480f/grants.sql");
        query::execute(&[tables, rows], settings, paths).await.unwrap();
        prepare(settings, paths).await.unwrap();
        assert_eq!(
            fs::read_to_string(paths.context_grants()).unwrap(),
            "1 /srv/own/Schlüssel /srv/more/key\nEARLIER_USER_2 /srv/own/Schlüssel\nEARLIER_VM_0 /srv/own/Schlüssel\n\
             TEMPLATES /srv/more/key /srv/more/$UNAME\n"
        );
    }

    #[tokio::test]
    async fn only_the_first_start_grants_what_machines_name() {
        let scratch = scratch::Scratch::new();
        let (settings, paths) = (&scratch::settings(&[]), &scratch.paths);
        fs::create_dir_all(paths.data()).unwrap();
        fs::create_dir_all(paths.run_onepod()).unwrap();
        fs::write(paths.sqlite(), "").unwrap();
        let start_after = async |change: &str| {
            query::execute(&[change], settings, paths).await.unwrap();
            prepare(settings, paths).await.unwrap();
            fs::read_to_string(paths.context_grants()).unwrap()
        };

        let earlier = "CREATE TABLE system_attributes (name PRIMARY KEY, body); CREATE TABLE vm_pool (oid, state, body);
            INSERT INTO vm_pool VALUES (4, 8, '<VM><ID>4</ID><TEMPLATE><CONTEXT><FILES><![CDATA[/a\n/it''s]]></FILES></CONTEXT></TEMPLATE></VM>');
            INSERT INTO vm_pool SELECT 5, 6, REPLACE(body, '4', '5') FROM vm_pool;
            CREATE TABLE template_pool AS SELECT 0 AS oid, '<VMTEMPLATE><UID>2</UID><TEMPLATE><CONTEXT><FILES>/b</FILES></CONTEXT></TEMPLATE></VMTEMPLATE>' AS body";
        let both = "EARLIER_USER_2 /b\nEARLIER_VM_4 /a /it's\n";
        assert_eq!(start_after(earlier).await, both);
        assert_eq!(start_after("UPDATE vm_pool SET state = 3").await, both);
        assert_eq!(
            start_after("DELETE FROM system_attributes WHERE name = 'ONEPOD_GRANTS_EARLIER_VM_4'").await,
            "EARLIER_USER_2 /b\n"
        );
        let again = "UPDATE system_attributes SET name = 'ONEPOD_GRANTS_9', body = '<FILES>/c</FILES>' WHERE name = 'ONEPOD_GRANTS_'";
        assert_eq!(
            start_after(again).await,
            format!("9 /c\n{both}EARLIER_VM_5 /a /it's\n")
        );
    }
}
