use onepod_status::ObjectKind;
use serde_json::json;

use super::*;
use crate::preflight::fixture::Fixture;
use crate::preflight::workload::Workload;

#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    Passes,
    Warns,
    Refuses,
}

/// `content` is that of every place into which the preflight looks.
fn verdict(fixture: &Fixture, content: &Content) -> Verdict {
    verdict_after(Handled::default(), fixture, content)
}

fn image(path: &str) -> LocalFile {
    LocalFile::new(ObjectKind::Image, 0, "debian", path)
}

fn verdict_after(handled: Handled, fixture: &Fixture, content: &Content) -> Verdict {
    verdict_with(
        Some(&[image("/var/lib/one/datastores/1/disk")]),
        handled,
        fixture,
        content,
    )
}

fn verdict_with(
    files: Option<&[LocalFile]>,
    handled: Handled,
    fixture: &Fixture,
    content: &Content,
) -> Verdict {
    let findings = fixture.with(|upgrade| {
        let found = moves(upgrade, files).into_iter().map(|moved| {
            let content = moved.evidence.or(content.clone());
            (moved, content)
        });
        judge(upgrade, &found.collect::<Vec<_>>(), handled)
    });
    match findings
        .iter()
        .find(|finding| matches!(finding, Finding::Refusal(_)))
    {
        Some(_) => Verdict::Refuses,
        None if findings.is_empty() => Verdict::Passes,
        None => Verdict::Warns,
    }
}

fn move_volume(fixture: &mut Fixture) {
    fixture.pod()["volumes"][0]["persistentVolumeClaim"]["claimName"] = json!("other");
}

#[test]
fn a_volume_moves_only_to_a_copy() {
    let mut fixture = Fixture::new();
    assert_eq!(verdict(&fixture, &Content::Empty), Verdict::Passes);
    move_volume(&mut fixture);
    assert_eq!(verdict(&fixture, &Content::Empty), Verdict::Refuses);
    assert_eq!(verdict(&fixture, &Content::Stale), Verdict::Refuses);
    assert_eq!(verdict(&fixture, &Content::Copy), Verdict::Warns);
    assert_eq!(
        verdict(&fixture, &Content::Unreadable("no room".to_owned())),
        Verdict::Refuses
    );
}

#[test]
fn only_the_named_place_is_abandoned() {
    let mut fixture = Fixture::new();
    move_volume(&mut fixture);
    for (place, expected) in [
        ("claim/data", Verdict::Warns),
        ("claim/earlier", Verdict::Refuses),
    ] {
        fixture.release["inventory"]["abandon"] = json!([place]);
        assert_eq!(verdict(&fixture, &Content::Empty), expected, "{place}");
    }
}

#[test]
fn a_claim_that_never_got_a_volume_may_be_replaced() {
    let mut fixture = Fixture::new();
    move_volume(&mut fixture);
    fixture.release["inventory"]["rendered"] = json!([]);
    assert_eq!(verdict(&fixture, &Content::Copy), Verdict::Refuses);
    fixture.objects[2]["status"]["phase"] = json!("Pending");
    assert_eq!(verdict(&fixture, &Content::Empty), Verdict::Passes);
}

#[test]
fn a_claim_in_use_leaves_the_release_only_if_helm_keeps_it() {
    let mut fixture = Fixture::new();
    fixture.release["inventory"]["rendered"] = json!([]);
    fixture.release["inventory"]["abandon"] = json!(["claim/data"]);
    assert_eq!(verdict(&fixture, &Content::Copy), Verdict::Refuses);
    fixture.objects[2]["metadata"]["annotations"]["helm.sh/resource-policy"] = json!("keep");
    assert_eq!(verdict(&fixture, &Content::Copy), Verdict::Passes);
}

#[test]
fn a_mount_must_not_hide_disk_images() {
    for (path, expected) in [
        ("/var/lib/one/datastores", Verdict::Refuses),
        ("/var/lib/one//datastores/1/", Verdict::Refuses),
        ("/var/lib/one/datastores/100", Verdict::Warns),
        ("/var/lib/one-backups", Verdict::Passes),
    ] {
        let mut fixture = Fixture::new();
        fixture.mount(path);
        assert_eq!(verdict(&fixture, &Content::Empty), expected, "{path} is added");
        fixture.install();
        fixture.release = Fixture::new().release;
        assert_eq!(
            verdict(&fixture, &Content::Empty),
            expected,
            "{path} is forgotten"
        );
    }
}

#[test]
fn the_encryption_key_changes_only_to_repair_a_front_end() {
    for (key, ready, expected) in [
        ("\u{feff}ab\r\n", 1, Verdict::Passes),
        ("cd", 1, Verdict::Refuses),
        ("cd", 0, Verdict::Warns),
    ] {
        let mut fixture = Fixture::new();
        fixture.installed["status"]["readyReplicas"] = json!(ready);
        fixture
            .objects
            .push(json!({"kind": "Secret", "metadata": {"name": "mine"}, "stringData": {"one-key": key}}));
        fixture.pod()["volumes"][1]["secret"]["secretName"] = json!("mine");
        assert_eq!(
            verdict(&fixture, &Content::Empty),
            expected,
            "{key:?} with {ready} ready pods"
        );
    }
}

#[test]
fn only_a_new_request_to_restore_allows_an_empty_database() {
    let restore = json!({"name": "ONEPOD_RESTORE_SNAPSHOT", "value": "latest"});
    for (is_left_over, expected) in [(false, Verdict::Warns), (true, Verdict::Refuses)] {
        let mut fixture = Fixture::new();
        fixture.push("/containers/0/env", restore.clone());
        if is_left_over {
            fixture.install();
        }
        fixture.push("/containers/0/env", json!({"name": "DB_NAME", "value": "other"}));
        assert_eq!(verdict(&fixture, &Content::Empty), expected);
    }
}

#[test]
fn a_key_needs_a_secret_or_a_volume() {
    for (has_volume, expected) in [(true, Verdict::Passes), (false, Verdict::Refuses)] {
        let mut fixture = Fixture::new();
        if !has_volume {
            fixture.pod()["volumes"][0] = json!({"name": "data", "emptyDir": {}});
            fixture.install();
        }
        fixture.pod()["containers"][0]["env"] = json!([]);
        assert_eq!(verdict(&fixture, &Content::Empty), expected);
    }
}

#[test]
fn a_claim_is_protected_while_its_statefulset_is_deleted() {
    let mut fixture = Fixture::new();
    fixture.installed = json!({});
    fixture.objects[2]["metadata"]["name"] = json!("one-data");
    move_volume(&mut fixture);
    assert_eq!(verdict(&fixture, &Content::Copy), Verdict::Refuses);
}

#[test]
fn a_database_is_abandoned_only_for_one_on_which_the_cloud_starts() {
    let mut fixture = Fixture::new();
    fixture.push("/containers/0/env", json!({"name": "DB_NAME", "value": "other"}));
    fixture.release["inventory"]["abandon"] = json!(["database/db:3306/one"]);
    assert_eq!(verdict(&fixture, &Content::Empty), Verdict::Refuses);
    assert_eq!(verdict(&fixture, &Content::Stale), Verdict::Warns);
}

#[test]
fn an_abandoned_folder_leaves_its_claim_protected() {
    let mut fixture = Fixture::new();
    fixture.push("/volumes", json!({"name": "images", "emptyDir": {}}));
    fixture.push(
        "/containers/0/volumeMounts",
        json!({"name": "images", "mountPath": "/var/lib/one/datastores"}),
    );
    fixture.release["inventory"]["abandon"] = json!(["claim/data/datastores"]);
    assert_eq!(verdict(&fixture, &Content::Empty), Verdict::Warns);
    move_volume(&mut fixture);
    assert_eq!(verdict(&fixture, &Content::Empty), Verdict::Refuses);
}

fn set(fixture: &mut Fixture, variables: &[(&str, &str)]) {
    for (name, value) in variables {
        fixture.push("/containers/0/env", json!({"name": name, "value": value}));
    }
}

const RESTORE: (&str, &str) = ("ONEPOD_RESTORE_SNAPSHOT", "latest");
const VOLUME_ONLY: (&str, &str) = ("ONEPOD_RESTORE_VOLUME_ONLY", "yes");
const OVERWRITE: (&str, &str) = ("ONEPOD_RESTORE_OVERWRITE", "other");
const START_EMPTY: (&str, &str) = ("ONEPOD_START_EMPTY", "yes");
const OTHER_DATABASE: (&str, &str) = ("DB_NAME", "other");

#[test]
fn a_database_is_left_only_for_a_request_that_will_replace_it() {
    let handled = Handled {
        restore: true,
        start_empty: true,
    };
    for (request, content, expected) in [
        (&[RESTORE][..], Content::Empty, Verdict::Warns),
        (&[RESTORE], Content::Stale, Verdict::Refuses),
        (&[RESTORE, OVERWRITE], Content::Stale, Verdict::Warns),
        (&[RESTORE, VOLUME_ONLY], Content::Empty, Verdict::Refuses),
        (&[START_EMPTY], Content::Empty, Verdict::Warns),
        (&[START_EMPTY], Content::Stale, Verdict::Refuses),
    ] {
        let mut fixture = Fixture::new();
        set(&mut fixture, &[request, &[OTHER_DATABASE]].concat());
        assert_eq!(verdict(&fixture, &content), expected, "{request:?}, {content:?}");
        assert_eq!(
            verdict_after(handled, &fixture, &content),
            Verdict::Refuses,
            "{request:?} again"
        );
    }
}

#[test]
fn disk_images_are_left_only_for_a_new_cloud_or_a_backup_that_has_them() {
    for (request, included, expected) in [
        (&[RESTORE, VOLUME_ONLY][..], "datastores", Verdict::Warns),
        (&[RESTORE, VOLUME_ONLY], "", Verdict::Refuses),
        (&[RESTORE, OVERWRITE], "", Verdict::Refuses),
        (&[START_EMPTY], "", Verdict::Refuses),
        (&[START_EMPTY, OTHER_DATABASE], "", Verdict::Warns),
    ] {
        let mut fixture = Fixture::new();
        fixture.objects[0]["data"]["ONEPOD_BACKUP_INCLUDE"] = json!(included);
        set(&mut fixture, request);
        move_volume(&mut fixture);
        assert_eq!(
            verdict(&fixture, &Content::Empty),
            expected,
            "{request:?} with {included:?}"
        );
    }
}

#[test]
fn a_place_is_abandoned_once() {
    let mut fixture = Fixture::new();
    move_volume(&mut fixture);
    fixture.release["inventory"]["abandon"] = json!(["claim/data"]);
    fixture.installed["metadata"]["annotations"] = json!({"opennebula-abandoned": r#"["claim/data"]"#});
    assert_eq!(verdict(&fixture, &Content::Empty), Verdict::Refuses);
}

#[test]
fn an_original_is_not_deleted_while_its_copy_is_unchecked() {
    let mut fixture = Fixture::new();
    move_volume(&mut fixture);
    fixture.release["inventory"]["rendered"] = json!([]);
    fixture.release["inventory"]["abandon"] = json!(["claim/data"]);
    assert_eq!(verdict(&fixture, &Content::Copy), Verdict::Warns);
    assert_eq!(
        verdict(&fixture, &Content::Unreadable("no room".to_owned())),
        Verdict::Refuses
    );
}

#[test]
fn another_folder_of_the_claim_in_use_may_have_a_copy() {
    let mut fixture = Fixture::new();
    fixture.pod()["containers"][0]["volumeMounts"][0]["subPath"] = json!("copy");
    assert_eq!(verdict(&fixture, &Content::Copy), Verdict::Warns);
    assert_eq!(verdict(&fixture, &Content::Empty), Verdict::Refuses);
}

fn server(volume: &serde_json::Value) -> serde_json::Value {
    let main = json!({"name": "mariadb", "image": "mariadb:11", "volumeMounts": [{"name": "data", "mountPath": "/var/lib/mysql"}]});
    let pod = json!({"containers": [main], "volumes": [volume]});
    json!({"kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {"selector": {}, "template": {"spec": pod}}})
}

#[test]
fn the_claim_of_a_server_whose_statefulset_was_deleted_is_searched() {
    let mut fixture = Fixture::new();
    fixture.installed["spec"]["replicas"] = json!(0);
    fixture.installed["status"]["readyReplicas"] = json!(0);
    fixture.release["database"] =
        server(&json!({"name": "data", "persistentVolumeClaim": {"claimName": "other"}}));
    assert_eq!(verdict(&fixture, &Content::Copy), Verdict::Warns);
    assert_eq!(verdict(&fixture, &Content::Empty), Verdict::Refuses);
}

#[test]
fn without_a_dry_run_only_a_changed_field_proves_a_replacement() {
    let workload = |set| {
        Workload::new(
            Component::Database,
            Side::New,
            serde_json::from_value(set).unwrap(),
        )
        .unwrap()
    };
    let rendered = server(&json!({"name": "data", "emptyDir": {}}));
    let new = Workload {
        lacks_defaults: true,
        ..workload(rendered.clone())
    };
    for (field, may_equal) in [("imagePullPolicy", true), ("image", false)] {
        let mut installed = rendered.clone();
        installed["spec"]["template"]["spec"]["containers"][0][field] = json!("other");
        assert_eq!(new.may_equal(&workload(installed)), may_equal, "{field}");
    }
}

#[test]
fn without_a_dry_run_another_spelling_of_a_quantity_proves_no_replacement() {
    for (requests, may_equal) in [
        (json!({"cpu": 0.5}), true),
        (json!({"memory": "1024Mi"}), true),
        (json!({"cpu": "501m"}), false),
        (json!({"memory": "1G"}), false),
    ] {
        let mut fixture = Fixture::new();
        fixture.pod()["containers"][0]["resources"]["requests"] = requests.clone();
        fixture.with(|upgrade| {
            let (installed, new) = upgrade.both(Component::FrontEnd).unwrap();
            let mut rendered = Workload::new(new.component, Side::New, new.set.clone()).unwrap();
            rendered.lacks_defaults = true;
            assert_eq!(rendered.may_equal(installed), may_equal, "{requests}");
        });
    }
}

fn verdict_for(files: Option<&[LocalFile]>, fixture: &Fixture) -> Verdict {
    verdict_with(files, Handled::default(), fixture, &Content::Empty)
}

fn guest() -> [LocalFile; 1] {
    [LocalFile::new(
        ObjectKind::Vm,
        7,
        "web",
        "/var/lib/one/datastores/0/7/disk.0",
    )]
}

#[test]
fn a_mount_must_not_hide_a_guest_or_unknown_files() {
    let mut fixture = Fixture::new();
    assert_eq!(verdict_for(None, &fixture), Verdict::Passes);
    fixture.mount("/var/lib/one/datastores/0");
    assert_eq!(verdict_for(Some(&[]), &fixture), Verdict::Warns);
    assert_eq!(verdict_for(Some(&guest()), &fixture), Verdict::Refuses);
    assert_eq!(verdict_for(None, &fixture), Verdict::Refuses);
}

#[test]
fn a_backup_without_datastores_does_not_replace_unknown_files() {
    let mut fixture = Fixture::new();
    set(&mut fixture, &[RESTORE, OTHER_DATABASE]);
    move_volume(&mut fixture);
    assert_eq!(verdict_for(Some(&[]), &fixture), Verdict::Warns);
    assert_eq!(verdict_for(None, &fixture), Verdict::Refuses);
}

#[test]
fn the_datastores_move_only_to_lasting_storage_and_with_their_guests() {
    let mut fixture = Fixture::new();
    fixture.configure("oned: {DATASTORE_LOCATION: /srv/datastores}");
    assert_eq!(verdict_for(Some(&[]), &fixture), Verdict::Refuses);
    let without_mount = fixture.release.clone();
    fixture.mount("/srv");
    assert_eq!(verdict(&fixture, &Content::Empty), Verdict::Warns);
    assert_eq!(verdict_for(Some(&guest()), &fixture), Verdict::Refuses);

    fixture.install();
    assert_eq!(verdict_for(None, &fixture), Verdict::Passes);
    fixture.release = without_mount;
    assert_eq!(verdict_for(Some(&[]), &fixture), Verdict::Refuses);
    fixture.release = Fixture::new().release;
    assert_eq!(verdict_for(Some(&[]), &fixture), Verdict::Warns);
    assert_eq!(
        verdict_for(Some(&[image("/srv/datastores/1/disk")]), &fixture),
        Verdict::Refuses
    );
}

#[test]
fn an_empty_datastore_must_not_become_temporary() {
    for (folder, expected) in [("0", Verdict::Refuses), (".isofiles", Verdict::Warns)] {
        let mut fixture = Fixture::new();
        fixture.push("/volumes", json!({"name": "own", "emptyDir": {}}));
        fixture.push(
            "/containers/0/volumeMounts",
            json!({"name": "own", "mountPath": format!("/var/lib/one/datastores/{folder}")}),
        );
        assert_eq!(verdict_for(Some(&[]), &fixture), expected, "{folder}");
    }
}
