//! Disks in Ceph. `scan/files.yaml` has the cases for files.

use serde_json::json;

use super::*;
use crate::storage::volumes::Volumes;

/// Each row is a volume, its snapshot or `-`, its MiB, and the volume and the snapshot that it was cloned from.
fn listing(rows: &str) -> Volumes {
    let row = |row: &str| {
        let words: Vec<_> = row.split(' ').collect();
        json!({
            "image": words[0], "snapshot": (words[1] != "-").then_some(words[1]), "size": words[2].parse::<u64>().unwrap() << 20,
            "parent": words.get(3).map(|image| json!({"image": image, "snapshot": words[4]})),
        })
    };
    volumes::of_pool(
        "a-1",
        &serde_json::from_value::<Vec<_>>(rows.split(", ").map(row).collect()).unwrap(),
    )
}

#[test]
fn each_change_of_a_volume_is_named() {
    let vm = Vm::parse(
        "<VM><ID>7</ID><TEMPLATE><DISK><DISK_ID>0</DISK_ID><DISK_TYPE>RBD</DISK_TYPE><SOURCE>a-1/one-3</SOURCE><CLONE>YES</CLONE><SIZE>64</SIZE></DISK></TEMPLATE>\
         <SNAPSHOTS><DISK_ID>0</DISK_ID><NEXT_SNAPSHOT>1</NEXT_SNAPSHOT><SNAPSHOT><ID>0</ID></SNAPSHOT></SNAPSHOTS>\
         <BACKUPS><BACKUP_CONFIG><MODE>INCREMENT</MODE><LAST_INCREMENT_ID>1</LAST_INCREMENT_ID></BACKUP_CONFIG></BACKUPS></VM>",
    ).unwrap();
    for (rows, expected) in [
        (
            "one-3-7-0 - 64 one-3 snap, one-3-7-0 0 64, one-3-7-0 one_backup_1 64, one-3 - 64",
            "",
        ),
        ("one-3-7-0 - 256, one-3-7-0 0 64", "disk 0 has 256 MiB"),
        ("one-3-7-0 - 64", "disk 0 has other snapshots"),
        (
            "one-3-7-0 - 64, one-3-7-0 0 64, one-3-7-0 1 64",
            "disk 0 has other snapshots",
        ),
        (
            "one-3-7-0 - 64 one-3-7-0-0 0, one-3-7-0-0 - 64, one-3-7-0-0 0 64",
            "disk 0 has other snapshots",
        ),
        (
            "one-3-7-0 - 64, one-3-7-0 0 64, one-3-7-0 one_backup_3 64",
            "disk 0 has an incremental backup that the database lacks",
        ),
        (
            "one-3-7-0 - 64, one-3-7-0 0 64, one-sys-7-2 - 1",
            "disk 2 was attached",
        ),
        ("one-4-7-0 - 64", "disk 0 was detached, disk 0 was attached"),
    ] {
        let record = Record {
            volumes: [(7, listing(rows))].into(),
            ..Record::default()
        };
        let found: Vec<_> = changes(&vm, &Guest::default(), &record)
            .iter()
            .map(ToString::to_string)
            .collect();
        assert_eq!(found.join(", "), expected, "{rows}");
    }
}

#[test]
fn the_branches_of_a_reverted_volume_are_one_tree() {
    let volumes =
        listing("one-3 - 8 one-3-0:1 0, one-3 2 8 one-3-0:1 0, one-3-0:1 - 8, one-3-0:1 0 4, one-3-0:1 1 8");
    let state = &volumes["a-1/one-3"];
    assert_eq!(
        (volumes.len(), state.active_snapshot, state.next_snapshot),
        (1, Some(0), 3)
    );
    assert_eq!(
        state
            .snapshots
            .values()
            .map(|snapshot| snapshot.parent)
            .collect::<Vec<_>>(),
        [None, None, Some(0)]
    );
}
