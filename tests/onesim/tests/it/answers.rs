//! The answers' elements, their order and their CDATA sections, compared with recorded answers.

use crate::front_end::{CREATE_HOST, CREATE_VM, FrontEnd, PASSWORD, until};
use crate::scheduler::{RUNNING, create_shared_datastore};

/// Tags and CDATA marks in their order, without texts.
fn shape(xml: &str) -> Vec<&str> {
    let marks = xml.split('<').skip(1);
    marks
        .map(|mark| {
            if mark.starts_with("![CDATA[") {
                "CDATA"
            } else {
                mark.split('>').next().unwrap_or_default()
            }
        })
        .collect()
}

/// The text between two marks.
fn part<'a>(xml: &'a str, from: &str, to: &str) -> &'a str {
    let (_, rest) = xml.split_once(from).unwrap_or_else(|| panic!("{from} in {xml}"));
    rest.split_once(to).unwrap_or_else(|| panic!("{to} in {xml}")).0
}

/// Compares an answer of this method with the recorded one, from one text to another.
fn assert_recorded(front: &FrontEnd, name: &str, parameters: &[&str], (from, to): (&str, &str)) {
    let recorded = fixtures::require(&format!("xmlrpc/{name}.txt"));
    let recorded = recorded.lines().nth(1).unwrap();
    let method = format!("one.{}", name.split('-').next().unwrap());
    let answer = front.call(&method, &format!("oneadmin:{PASSWORD}"), parameters);
    let answer = answer
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&amp;", "&");
    let shape = |xml| shape(part(xml, from, to));
    assert_eq!(shape(&answer), shape(recorded), "{name}");
}

#[test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
fn pools_have_the_recorded_elements_in_the_recorded_order() {
    let front = FrontEnd::with_dummy_drivers();
    let _oned = front.up();
    front.ok(CREATE_HOST);
    for (name, parameters, part) in [
        ("user.info-0", &["<i4>0</i4>"][..], ("<USER>", "</USER>")),
        ("userpool.info", &[], ("<USER_POOL>", "</USER_POOL>")),
        // The observed installation had changed the other datastores.
        ("datastorepool.info", &[], ("<ID>2</ID>", "</DATASTORE>")),
        ("clusterpool.info", &[], ("<CLUSTER_POOL>", "</CLUSTER_POOL>")),
        ("zonepool.info", &[], ("<ZONE_POOL>", "</ZONE_POOL>")),
        ("zone.raftstatus-solo", &[], ("<RAFT>", "</RAFT>")),
    ] {
        assert_recorded(&front, name, parameters, part);
    }
    create_shared_datastore(&front);
    front.ok(CREATE_VM);
    until("the VM runs", || front.ok("onevm list -x").contains(RUNNING));
    let all = ["<i4>-2</i4>", "<i4>-1</i4>", "<i4>-1</i4>", "<i4>-1</i4>"];
    assert_recorded(&front, "vmpool.info-all", &all, ("<VM>", "</VM>"));
}
