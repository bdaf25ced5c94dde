//! Changes a copy of a database so that oned acts on nothing outside of it: for clones and drills.
//!
//! Sources, 7.0.2 to 7.4.0: `include/Host.h`, `src/sam/ScheduledActionPool.cc`, `src/datastore_mad/one_datastore.rb`.

use one_objects::host;
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::connection::query;
use crate::queries::{datastores, federation};

/// Begins the name of a driver that does not exist. oned monitors a datastore in every state, and `dummy` would report success.
const NO_DRIVER: &str = "clone-of-";

/// Sets all hosts offline, removes the hooks, ends the scheduled actions, and takes the drivers from datastores on other machines.
/// The copy of a zone also forgets the other zones of its federation.
pub async fn disconnect(settings: &Settings, paths: &Paths) -> Result<(), String> {
    federation::detach(settings, paths).await?;
    let mut statements = vec![hosts_offline(), "DELETE FROM hook_pool".to_owned()];
    let tables = query::tables(settings, paths).await?;
    if tables.iter().any(|table| table == "schedaction_pool") {
        // oned runs those with `time > done`. Virtual machines refer to the rows, so they stay.
        statements.push("UPDATE schedaction_pool SET done = time".to_owned());
    }
    let mut body = "body".to_owned();
    for driver in ["DS_MAD", "TM_MAD"] {
        body = format!("REPLACE({body}, '<{driver}><![CDATA[', '<{driver}><![CDATA[{NO_DRIVER}')");
    }
    for (datastore, id) in datastores::list(settings, paths).await? {
        if !datastores::is_local(&datastore) && !datastore.contains(NO_DRIVER) {
            statements.push(format!(
                "UPDATE datastore_pool SET body = {body} WHERE oid = {id}"
            ));
        }
    }
    let statements: Vec<&str> = statements.iter().map(String::as_str).collect();
    Ok(query::execute(&statements, settings, paths).await?)
}

/// The statement that sets all hosts offline, unless a condition follows. oned neither monitors nor uses a host in this state, which
/// is in a column and in the XML.
pub fn hosts_offline() -> String {
    let offline = host::State::Offline.number();
    let mut body = "body".to_owned();
    for state in host::State::ALL.iter().map(|state| state.number()) {
        body = format!("REPLACE({body}, '<STATE>{state}</STATE>', '<STATE>{offline}</STATE>')");
    }
    format!("UPDATE host_pool SET state = {offline}, body = {body}")
}
