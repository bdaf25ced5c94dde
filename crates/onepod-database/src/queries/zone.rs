//! The state of the zone in the database, for the time in which oned does not run. oned reads it at its start (7.4.0,
//! `src/nebula/Nebula.cc`; the document is that of `src/zone/Zone.cc`).

use one_objects::xml::{self, Document, Edits, Node};
use one_objects::zone::State;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::connection::query::{self, QueryError};
use crate::queries::document;
use crate::queries::membership::Membership;

mod mark;

pub use mark::{MARK, Until};

/// The attribute with the record of each `ensure: absent` that was carried out. In the database, it reaches a standby and a backup.
pub const DELETED: &str = "ONEPOD_DELETED";

/// The attribute with the record of what has been declared.
pub const DECLARED: &str = "ONEPOD_DECLARED";

/// The attribute by which a client of the API can tell a clone.
pub const CLONE: &str = "ONEPOD_CLONE";

/// Disables the zone, and sets an attribute that says why. Returns whether the zone is disabled: those of a federation are not changed.
pub async fn disable(
    attribute: &str,
    value: &str,
    settings: &Settings,
    paths: &Paths,
) -> Result<bool, String> {
    let body = only_zone(settings, paths).await?;
    let Some(body) = body.and_then(|body| disabled(&body, attribute, value)) else {
        return Ok(false);
    };
    store(&body, "TRUE", settings, paths).await?;
    Ok(true)
}

/// Changes an attribute of this zone, or of all zones if the database does not say which one it is. `change` gets
/// the attribute's value, and an empty text stands for none.
pub async fn update(
    attribute: &str,
    change: impl Fn(&str) -> String,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), QueryError> {
    if !query::tables(settings, paths)
        .await?
        .iter()
        .any(|table| table == "zone_pool")
    {
        return Ok(());
    }
    let own = Membership::read(settings, paths).await?;
    let condition = own.map_or("TRUE".to_owned(), |own| format!("oid = {}", own.zone_id));
    let zones = format!("SELECT CAST(oid AS CHAR), body FROM zone_pool WHERE {condition}");
    for (id, body) in query::pairs(&zones, settings, paths).await? {
        let Some(document) = document::read("zone_pool", &id, &body) else {
            continue;
        };
        let Some(template) = document.root().find("TEMPLATE") else {
            continue;
        };
        let old = template.string(attribute);
        let new = change(old);
        if new != old {
            let mut edits = Edits::default();
            set_attribute(template, attribute, &new, &mut edits);
            store(&edits.apply(&document), &format!("oid = {id}"), settings, paths).await?;
        }
    }
    Ok(())
}

async fn store(body: &str, condition: &str, settings: &Settings, paths: &Paths) -> Result<(), QueryError> {
    // The one form of a literal that needs no escapes, which differ between the servers.
    let body = format::hexadecimal(body.as_bytes());
    let update = format!("UPDATE zone_pool SET body = CAST(X'{body}' AS CHAR) WHERE {condition}");
    query::execute(&[&update], settings, paths).await
}

pub async fn is_disabled(settings: &Settings, paths: &Paths) -> Result<bool, String> {
    let body = only_zone(settings, paths).await?;
    let document = body.as_deref().and_then(|body| Document::parse(body).ok());
    Ok(document.is_some_and(|zone| zone.root().number("STATE") == Some(State::Disabled)))
}

async fn only_zone(settings: &Settings, paths: &Paths) -> Result<Option<String>, QueryError> {
    let mut zones = query::pairs("SELECT name, body FROM zone_pool", settings, paths).await?;
    Ok(zones.pop().filter(|_| zones.is_empty()).map(|(_, body)| body))
}

/// `None` for a document of another form. A zone that is disabled without the attribute does not get it.
fn disabled(body: &str, attribute: &str, value: &str) -> Option<String> {
    let document = Document::parse(body).ok()?;
    let zone = document.root();
    let template = zone.find("TEMPLATE")?;
    if zone.number::<State>("STATE")? == State::Disabled && template.string(attribute).is_empty() {
        return Some(body.to_owned());
    }
    let mut edits = Edits::default();
    edits.set(zone, "STATE", &State::Disabled.number());
    set_attribute(template, attribute, value, &mut edits);
    Some(edits.apply(&document))
}

fn set_attribute(template: Node<'_>, name: &str, value: &str, edits: &mut Edits) {
    edits.remove(template.all(name));
    edits.prepend(template, xml::attribute(name, value));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_the_zone_unless_an_administrator_has_disabled_it() {
        let zone = |state: u8, template: &str| {
            format!("<ZONE><ID>0</ID><STATE>{state}</STATE><TEMPLATE>{template}</TEMPLATE></ZONE>")
        };
        let marked = zone(1, "<M><![CDATA[new]]></M><A>é</A>");
        let of_administrator = zone(1, "<A>é</A><M><![CDATA[]]></M>");
        for (body, expected) in [
            (zone(0, "<A>é</A>"), Some(&marked)),
            (zone(0, "<A>é</A><M><![CDATA[]]></M>"), Some(&marked)),
            (zone(1, "<A>é</A><M><![CDATA[old]]></M>"), Some(&marked)),
            (of_administrator.clone(), Some(&of_administrator)),
            ("<ZONE><TEMPLATE></TEMPLATE></ZONE>".to_owned(), None),
            (String::new(), None),
        ] {
            assert_eq!(disabled(&body, "M", "new").as_ref(), expected, "{body}");
        }
    }
}
