use serde_json::Value;

use super::*;

fn json(body: &str) -> Value {
    serde_json::from_slice(
        &BASE64_STANDARD
            .decode(Document::parse(body).unwrap().root().text())
            .unwrap(),
    )
    .unwrap()
}

fn contains(whole: &Value, part: &Value) -> bool {
    match part {
        Value::Object(fields) => fields
            .iter()
            .all(|(name, part)| whole.get(name).is_some_and(|whole| contains(whole, part))),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .all(|(index, part)| contains(&whole[index], part)),
        _ => whole == part,
    }
}

/// That build reads the record again after a rollback.
#[test]
fn the_record_of_2931480f_is_read_and_written_with_all_its_fields() {
    let stored = include_str!("../../../onepod/tests/data/stored/2931480f/recovery/record.xml");
    let record = Record::decode(stored).unwrap();
    assert!(record.differences.len() >= 3 && !record.protections.vms.is_empty());
    let mut written = json(&record.encode().unwrap());
    written["version"] = Record::VERSION.into();
    assert!(contains(&written, &json(stored)), "{written}");
}

#[test]
fn the_records_of_4469da95_and_ec7167d7_are_read_and_written_with_all_their_fields() {
    for stored in [
        include_str!("../../../onepod/tests/data/stored/4469da95/recovery/record.xml"),
        include_str!("../../../onepod/tests/data/stored/4469da95/orders/record.xml"),
        include_str!("../../../onepod/tests/data/stored/ec7167d7/recovery/record.xml"),
    ] {
        let written = json(&Record::decode(stored).unwrap().encode().unwrap());
        assert!(contains(&written, &json(stored)), "{written}");
    }
}

#[test]
fn a_record_beyond_its_column_is_compressed() {
    const COLUMN_BYTES: usize = 16 << 20;
    let guest = |id| Guest {
        id,
        name: format!("{id:0>700}"),
        ..Guest::default()
    };
    let record = Record {
        sightings: (0..20_000).map(guest).collect(),
        ..Record::default()
    };
    let body = record.encode().unwrap();
    assert!(body.len() < COLUMN_BYTES);
    assert!(Record::decode(&body).unwrap() == record);
}

#[test]
fn a_host_counts_as_offline_in_the_backup_until_it_answers_or_is_enabled() {
    let mut record = Record {
        offline_in_backup: ["silent", "answered", "enabled", "deleted"]
            .map(String::from)
            .into(),
        examined: ["answered".to_owned()].into(),
        ..Record::default()
    };
    let hosts = ["silent", "answered", "enabled", "later"].map(|name| {
        let service = if name == "enabled" {
            Service::Online
        } else {
            Service::SwitchedOff
        };
        (
            name.to_owned(),
            Host {
                service,
                ..Host::default()
            },
        )
    });
    let hosts = record.qualify(hosts.into());
    assert_eq!(record.offline_in_backup, ["silent".to_owned()].into());
    let services = ["silent", "later"].map(|name| hosts[name].service);
    assert_eq!(services, [Service::OfflineInBackup, Service::SwitchedOff]);
}
