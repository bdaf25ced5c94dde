//! The guests whose context has another address for OneGate than this front-end. oned stores it when it creates a virtual machine.

use one_objects::{MERGE, xml};
use one_xmlrpc::{Argument, Client};
use onepod_database::rows::{LIVE_VMS, Rows};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_settings::vendor::keys;

/// What new guests get.
pub fn endpoint(paths: &Paths) -> Result<Option<String>, BoxError> {
    let oned = crate::configuration(&paths.oned_conf())?;
    Ok(keys::ONEGATE_ENDPOINT
        .read(&oned)
        .filter(|url| !url.is_empty())
        .map(Into::into))
}

pub async fn outdated(settings: &Settings, paths: &Paths) -> Result<Vec<i32>, BoxError> {
    let Some(endpoint) = endpoint(paths)? else {
        return Ok(Vec::new());
    };
    let rows = Rows::new(settings, paths);
    // Without a token, the address is the owner's own. oned sorts the attributes of a context.
    let condition = format!(
        "{LIVE_VMS} AND body LIKE '%<CONTEXT>%<ONEGATE_ENDPOINT>%<TOKEN><![CDATA[___]]>%</CONTEXT>%' AND INSTR(body, {}) = 0",
        rows.literal(&element(&endpoint))
    );
    Ok(rows
        .select(["oid", "''"], "vm_pool", &condition)
        .await?
        .into_keys()
        .collect())
}

/// A running guest gets a new context disk at once.
pub async fn update(vm: i32, endpoint: &str, client: &Client) -> Result<(), one_xmlrpc::Error> {
    let template = format!("<TEMPLATE><CONTEXT>{}</CONTEXT></TEMPLATE>", element(endpoint));
    client
        .execute(
            "one.vm.updateconf",
            &[Argument::Int(vm), Argument::Text(&template), Argument::Int(MERGE)],
        )
        .await
}

fn element(endpoint: &str) -> String {
    xml::attribute("ONEGATE_ENDPOINT", endpoint)
}
