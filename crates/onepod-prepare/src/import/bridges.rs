//! Takes the old machine out of the `BRIDGE_LIST` of the datastores that are copied. Their drivers would create new images on that
//! machine, while the hosts ask the pod for them.

use one_objects::xml::{self, Document};
use onepod_os::error::BoxError;

use super::machine::Machine;
use super::tables::Tables;

pub(super) const ATTRIBUTE: &str = "BRIDGE_LIST";

/// With these transfer drivers, the hosts fetch images from the front-end itself.
pub(super) const FRONT_END_DRIVERS: [&str; 2] = ["local", "ssh"];

pub(super) async fn remove_old_machine(machine: &Machine, tables: &Tables) -> Result<(), BoxError> {
    let rows = tables.rows();
    let mut statements = Vec::new();
    for (id, body) in rows.bodies("datastore_pool", "TRUE").await? {
        if let Some(changed) = without_old_machine(&body, machine) {
            tracing::info!("import: the old machine is no longer in {ATTRIBUTE} of datastore {id}");
            statements.push(rows.compare_and_swap("datastore_pool", id, &body, &changed));
        }
    }
    Ok(rows.commit(&statements).await?)
}

/// `None` if the datastore stays as it is.
fn without_old_machine(body: &str, machine: &Machine) -> Option<String> {
    let document = Document::parse(body).ok()?;
    let datastore = document.root();
    let bridges = datastore.find("TEMPLATE")?.string(ATTRIBUTE).split_whitespace();
    let (old, others): (Vec<_>, Vec<_>) = bridges.partition(|name| machine.is_named(name));
    if old.is_empty() || !FRONT_END_DRIVERS.contains(&datastore.string("TM_MAD")) {
        return None;
    }
    let template = datastore.find("TEMPLATE")?;
    let mut edits = xml::Edits::default();
    if others.is_empty() {
        edits.remove(template.all(ATTRIBUTE));
    } else {
        edits.replace(template, ATTRIBUTE, xml::attribute(ATTRIBUTE, &others.join(" ")));
    }
    Some(edits.apply(&document))
}

#[test]
fn only_a_copied_datastore_loses_the_old_machine() {
    let machine = Machine {
        addresses: ["192.0.2.5".to_owned()].into(),
        ..Machine::default()
    };
    let datastore = |driver: &str, bridges: &str| {
        let list = if bridges.is_empty() {
            String::new()
        } else {
            xml::attribute(ATTRIBUTE, bridges)
        };
        format!("<DATASTORE><TM_MAD>{driver}</TM_MAD><TEMPLATE>{list}<A>b</A></TEMPLATE></DATASTORE>")
    };
    for (driver, before, after) in [
        ("local", "192.0.2.5", Some("")),
        ("ssh", "kvm-1 192.0.2.5", Some("kvm-1")),
        ("ssh", "192.0.2.50", None),
        ("ceph", "192.0.2.5", None),
    ] {
        assert_eq!(
            without_old_machine(&datastore(driver, before), &machine),
            after.map(|bridges| datastore(driver, bridges)),
            "{driver} with {before}"
        );
    }
}
