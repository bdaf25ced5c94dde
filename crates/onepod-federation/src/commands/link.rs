//! On the master: registers a slave, and makes the Secret with which the slave joins.

use one_xmlrpc::{Client, Endpoint};
use onepod_database::rollback_guard;
use onepod_database::schema::Schema;
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::federation::Link;
use onepod_settings::{Settings, auth};
use serde_json::json;

use super::front_end::FrontEnd;
use crate::{addresses, ids, logins, registry};

/// A zone as the master's list is to have it.
#[derive(Debug, Clone, Copy)]
pub struct Entry<'a> {
    name: &'a str,
    address: &'a Endpoint,
}

impl<'a> Entry<'a> {
    pub fn new(name: &'a str, address: &'a Endpoint) -> Self {
        Self { name, address }
    }
}

/// `former_id` is the id of a slave that a restored master has forgotten. Without it, the slave is asked.
pub async fn link(
    client: &Client,
    own: Entry<'_>,
    slave: Entry<'_>,
    former_id: Option<i32>,
    front_end: &impl FrontEnd,
) -> Result<Link, BoxError> {
    let settings = front_end.settings();
    let paths = front_end.paths();
    registry::check_master(client, &Schema::installed(paths)?.local).await?;
    for warning in addresses::check(own.address, slave.address).await? {
        front_end.warn(&warning);
    }
    let own_id = client.own_zone().await?.id;
    registry::describe_master(client, own_id, own.name, own.address).await?;
    let former_id = match former_id {
        Some(id) => Some(id),
        None => registry::running_slave(client, slave.address).await,
    };
    // A link with a former id lowers the counter from which another link would take its id.
    let _lock = files::wait_for_lock(&paths.run_onepod().join("link.lock"))?;
    let zone_id = match former_id {
        Some(id) => registry::register_as(id, client, own_id, slave.name, slave.address).await?,
        None => register_new(client, own_id, slave, front_end).await?,
    };
    ids::remember_zones(settings, paths).await?;
    rollback_guard::update(settings, paths).await;
    Ok(Link {
        token: logins::publish(client, settings, paths).await?,
        zone_id,
        zone_name: slave.name.to_owned(),
        zone_address: slave.address.clone(),
        master: own.address.clone(),
    })
}

/// A master cannot tell a new zone from a forgotten slave that does not answer.
async fn register_new(
    master: &Client,
    own_id: i32,
    Entry { name, address }: Entry<'_>,
    front_end: &impl FrontEnd,
) -> Result<i32, BoxError> {
    let known = registry::zones(master).await?;
    let id = registry::register(master, own_id, name, address).await?;
    if ids::follows_skip(id) && known.iter().all(|zone| zone.id != id) {
        front_end.warn(&format!(
            "{name} is linked as the new zone {id}. If it is a slave that this master has forgotten in a \
             restore, run `onezone delete {id}` and `onepod zone link {name} --address {address} --id FORMER_ID`. \
             Such a slave refuses this Secret, and its message has the former id"
        ));
    }
    Ok(id)
}

/// The Secret as YAML. Its values are quoted as in JSON.
pub fn manifest(name: &str, link: &Link, settings: &Settings, paths: &Paths) -> Result<String, BoxError> {
    let login = auth::read(&paths.one_auth())?.ok_or("oneadmin's password is unknown")?;
    let link = json!(link.to_secret().expose());
    let key = json!(logins::one_key(settings, paths)?.expose());
    let password = json!(login.password().expose());
    Ok(format!(
        "apiVersion: v1\nkind: Secret\nmetadata:\n  name: {}\nstringData:\n  link: {link}\n  one-key: {key}\n  \
         oneadmin-password: {password}\n",
        json!(name)
    ))
}
