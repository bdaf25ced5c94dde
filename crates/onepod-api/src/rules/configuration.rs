//! `one.system.config`, which shows `oned.conf` to every user.

use one_objects::xml::{self, attribute};
use one_xmlrpc::Call;

use super::HIDDEN;
use crate::call::{Failure, Parameters as _};
use crate::filter::Filter;

/// oned hides this one itself, exactly from those callers whom it does not count as administrators.
const HIDDEN_BY_ONED: &str = "DB/BACKEND";

/// The key, and the settings that can hold a login or tell where secrets are. The `ARGUMENTS` of drivers and hooks are hidden too.
const SECRET: [&str; 5] = [
    "ONE_KEY",
    "CONTEXT_RESTRICTED_DIRS",
    "CONTEXT_SAFE_DIRS",
    "FEDERATION/MASTER_ONED",
    "FEDERATION/MASTER_ONED_GRPC",
];

/// oned's answer, without the secrets unless an administrator asks.
pub(super) async fn read(filter: &Filter, call: &Call) -> Result<String, Failure> {
    let document = filter.oned.text(&call.method, call.session(), &[]).await?;
    without_secrets(&document).map_err(|error| Failure::unreadable_answer(&call.method, &error))
}

fn without_secrets(document: &str) -> Result<String, xml::Error> {
    xml::edit(document, |root, edits| {
        if root
            .find(HIDDEN_BY_ONED)
            .is_some_and(|value| value.text() != HIDDEN)
        {
            return;
        }
        let named = SECRET.iter().flat_map(|path| root.all(path));
        let arguments = root.children().flat_map(|vector| vector.all("ARGUMENTS"));
        for secret in named.chain(arguments).filter(|secret| !secret.text().is_empty()) {
            edits.swap(secret, attribute(secret.name(), HIDDEN));
        }
    })
}

#[test]
fn only_an_administrator_sees_the_key() {
    let configuration = |backend: &str, secret: &str| {
        format!(
            "<C><DB><BACKEND>{backend}</BACKEND></DB><ONE_KEY><![CDATA[{secret}]]></ONE_KEY>\
             <ONE_KEY><![CDATA[{secret}]]></ONE_KEY><PORT>1</PORT><FEDERATION><MASTER_ONED/></FEDERATION>\
             <VM_MAD><ARGUMENTS><![CDATA[{secret}]]></ARGUMENTS><NAME>kvm</NAME></VM_MAD></C>"
        )
    };
    assert_eq!(
        without_secrets(&configuration(HIDDEN, "key")).unwrap(),
        configuration(HIDDEN, HIDDEN)
    );
    assert_eq!(
        without_secrets(&configuration("mysql", "key")).unwrap(),
        configuration("mysql", "key")
    );
}
