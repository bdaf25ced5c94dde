//! The passwords of a datastore, which oned shows to all its users: encrypted, or in clear if they are older than their entry in
//! `DATASTORE_ENCRYPTED_ATTR`. Encryption does not hide them from a tenant who has once read the cloud's key.

use one_objects::xml::{self, attribute};
use one_xmlrpc::{Call, Value};

use super::HIDDEN;
use crate::call::{Failure, Parameters as _};
use crate::caller::Caller;
use crate::filter::Filter;
use crate::template::Template;

/// oned's answer about one datastore or all, without the passwords unless an administrator asks.
pub(super) async fn read(filter: &Filter, call: &Call) -> Result<String, Failure> {
    let decrypts = call.parameters.get(2) == Some(&Value::Bool(true)) || call.int(2) != 0;
    // gRPC leaves the id 0 out. oned refuses an id of another type.
    let id = call
        .parameters
        .get(1)
        .filter(|id| **id != Value::Text(String::new()));
    let of_one = [id.cloned().unwrap_or(Value::Int(0)), Value::Bool(decrypts)];
    let parameters = if call.method == "one.datastore.info" {
        &of_one[..]
    } else {
        &[]
    };
    let answer = filter.oned.text(&call.method, call.session(), parameters).await?;
    let secrets = &filter.config.secrets_of_datastores;
    if !secrets
        .iter()
        .any(|name| answer.contains(name.rsplit('/').next().unwrap_or(name)))
        || Caller::ask(&filter.oned, call.session())
            .await?
            .is_administrator()
    {
        return Ok(answer);
    }
    let hidden = xml::edit(&answer, |root, edits| {
        for datastore in root.all("DATASTORE").into_iter().chain([root]) {
            for secret in secrets
                .iter()
                .flat_map(|name| datastore.all(&format!("TEMPLATE/{name}")))
            {
                edits.swap(secret, attribute(secret.name(), HIDDEN));
            }
        }
    });
    hidden.map_err(|error| Failure::unreadable_answer(&call.method, &error))
}

/// A client that sends back what it has read must not replace a password by its placeholder.
pub(super) fn check_update(filter: &Filter, call: &Call) -> Result<(), Failure> {
    let template = call.text(2);
    if !template.contains(HIDDEN) {
        return Ok(());
    }
    let is_hidden = |(name, value): &(String, String)| {
        value == HIDDEN && filter.config.secrets_of_datastores.contains(name)
    };
    match Template::read(template)?.singles.into_iter().find(is_hidden) {
        Some((name, _)) => Err(Failure::invalid(format!(
            "{name} is hidden from you, and would be lost. Send only your changes, with `onedatastore update --append`."
        ))),
        None => Ok(()),
    }
}
