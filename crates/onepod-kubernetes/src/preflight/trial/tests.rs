//! The pure parts. `tests/e2e` runs trials with a real scheduler and kubelet.

use onepod_database::local_files::LocalFile;
use onepod_status::ObjectKind;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use super::observation::{Obstacle, Room};
use super::*;
use crate::preflight::data::{self, Evidence};
use crate::preflight::fixture::Fixture;
use crate::preflight::resources::amount;

fn start(fixture: &Fixture) -> Result<PodSpec, String> {
    fixture.with(|upgrade| {
        let (installed, workload) = upgrade.both(Component::FrontEnd).unwrap();
        let extras = start::extra_containers(upgrade, installed, workload).started;
        let start = Start {
            upgrade,
            workload,
            extras: &extras,
        };
        start
            .objection()
            .map_or_else(|| Ok(start.front_end(workload.pod(0), "password")), Err)
    })
}

fn placement<T>(fixture: &Fixture, read: impl FnOnce(&Placement<'_>) -> T) -> T {
    let job = json!({"nodeName": "b", "containers": [{"name": "job", "resources": {"requests": {"cpu": "50m"}, "limits": {"cpu": "100m"}}}]});
    fixture.with(|upgrade| {
        let (installed, new) = upgrade.both(Component::FrontEnd).unwrap();
        let spec = PodSpec {
            node_name: Some("a".to_owned()),
            ..installed.pod(0)
        };
        let running = Pod {
            spec: Some(spec),
            ..Pod::default()
        };
        let replacement = Replacement {
            installed,
            new,
            running: BTreeMap::new(),
            admitted: None,
            release: upgrade.release,
        };
        read(&Placement::new(
            upgrade,
            &replacement,
            0,
            &running,
            &serde_json::from_value(job).unwrap(),
        ))
    })
}

fn obstacle(status: &Value, events: Value) -> Option<Obstacle> {
    let pod = serde_json::from_value(json!({"status": status})).unwrap();
    Observation {
        pod,
        events: serde_json::from_value(events).unwrap(),
    }
    .obstacle()
}

#[test]
fn a_start_has_the_new_settings_and_nothing_of_the_real_cloud() {
    let mut fixture = Fixture::new();
    let mut copy = fixture.objects[0].clone();
    copy["metadata"]["name"] = json!("copy");
    fixture.objects.push(copy);
    fixture.release["inventory"]["copies"] = json!({"ConfigMap/one": "copy"});
    let spec = start(&fixture).unwrap();
    let used: Vec<_> = references::of_pod(&spec)
        .iter()
        .map(|reference| reference.id.place())
        .collect();
    assert_eq!(used, ["configmap/copy", "secret/password"]);
    let command = spec.containers[0].command.as_ref().unwrap();
    let unset: Vec<_> = command
        .iter()
        .filter_map(|word| word.strip_prefix("--unset="))
        .collect();
    assert_eq!(
        unset,
        [
            "DB_BACKEND",
            "DB_HOST",
            "DB_NAME",
            "DB_PORT",
            "ONEPOD_BACKUP_REPOSITORY",
            "ONEPOD_ZONE_ROLE",
            "ONE_KEY_FILE"
        ]
    );
}

#[test]
fn a_start_requests_the_memory_that_it_may_use() {
    for (resources, expected) in [
        (json!({}), "512Mi"),
        (
            json!({"requests": {"memory": "1Mi"}, "limits": {"memory": "64Mi"}}),
            "64Mi",
        ),
        (json!({"requests": {"memory": "2Gi"}}), "2Gi"),
    ] {
        let mut fixture = Fixture::new();
        fixture.pod()["containers"][0]["resources"] = resources;
        let spec = serde_json::to_value(start(&fixture).unwrap()).unwrap();
        assert_eq!(spec["containers"][0]["resources"]["requests"]["memory"], expected);
    }
}

#[test]
fn a_sidecar_runs_only_if_it_has_changed_and_cannot_reach_the_cloud() {
    for (mut sidecar, runs) in [
        (json!({"args": ["--dbus"]}), true),
        (json!({"args": ["--host=db:3306"]}), false),
        (json!({"envFrom": [{"configMapRef": {"name": "one"}}]}), false),
        (
            json!({"volumeMounts": [{"name": "secrets", "mountPath": "/keys"}]}),
            false,
        ),
    ] {
        let mut fixture = Fixture::new();
        sidecar["name"] = json!("side");
        fixture.push("/containers", sidecar.clone());
        assert_eq!(start(&fixture).unwrap().containers.len() == 2, runs, "{sidecar}");
        fixture.install();
        assert_eq!(start(&fixture).unwrap().containers.len(), 1, "{sidecar}");
    }
}

#[test]
fn a_sidecar_reads_a_key_that_the_same_upgrade_adds() {
    let mut fixture = Fixture::new();
    fixture.objects.extend([
        json!({"kind": "ConfigMap", "metadata": {"name": "mine"}, "data": {"old": "1"}}),
        json!({"kind": "ConfigMap", "metadata": {"name": "copy"}, "data": {"old": "1", "new": "2"}}),
    ]);
    fixture.release["inventory"]["copies"] = json!({"ConfigMap/mine": "copy"});
    let env = |map| json!([{"name": "NEW", "valueFrom": {"configMapKeyRef": {"name": map, "key": "new"}}}]);
    fixture.push("/containers", json!({"name": "side", "env": env("mine")}));
    assert_eq!(json!(start(&fixture).unwrap().containers[1].env), env("copy"));
}

#[test]
fn a_configuration_that_names_real_servers_is_not_started() {
    for (mount, expected) in [
        (
            json!({"name": "mine", "mountPath": "/etc/one/oned.conf", "subPath": "oned.conf"}),
            "real database",
        ),
        (json!({"name": "mine", "mountPath": "/etc/onepod"}), "other zones"),
    ] {
        let mut fixture = Fixture::new();
        let files = json!({"config.yaml": "oned:\n  FEDERATION/MODE: SLAVE"});
        fixture
            .objects
            .push(json!({"kind": "ConfigMap", "metadata": {"name": "mine"}, "data": files}));
        fixture.push("/volumes", json!({"name": "mine", "configMap": {"name": "mine"}}));
        fixture.push(
            "/containers/0/env",
            json!({"name": "ONEPOD_CONFIG", "value": "/etc/onepod/config.yaml"}),
        );
        fixture.push("/containers/0/volumeMounts", mount);
        let objection = start(&fixture).unwrap_err();
        assert!(objection.contains(expected), "{objection}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), cases: 64, ..ProptestConfig::default() })]

    #[test]
    fn a_placement_requests_the_growth_and_at_least_what_the_job_does(millis in 400_u32..800) {
        let mut fixture = Fixture::new();
        fixture.pod()["containers"][0]["resources"]["requests"]["cpu"] = json!(f64::from(millis) / 1000.0);
        placement(&fixture, |placement| {
            assert_eq!(placement.has_changed(), millis > 500);
            let spec = placement.on_same_node();
            let expected = f64::from(millis.saturating_sub(500).max(50)) / 1000.0;
            assert!((amount(&spec, "cpu") - expected).abs() < 1e-6, "{spec:?}");
            assert!(amount(&spec, "limits.cpu") >= amount(&spec, "cpu"), "{spec:?}");
            assert_eq!(spec.containers[0].volume_mounts, Some(Vec::new()));
            assert_eq!(placement.lacks_room_only_for_trial("1 Insufficient cpu"), millis < 550);
        });
    }
}

#[test]
fn a_scout_tells_free_room_from_room_after_evictions() {
    let fits = "0/1 nodes are available: 1 node(s) didn't match pod affinity rules.";
    let full = "0/1 nodes are available: 1 Insufficient cpu.";
    assert_eq!(
        Room::of(&format!(
            "{fits} preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling."
        )),
        Room::Free
    );
    assert_eq!(Room::of(&format!("{full} preemption: {fits}")), Room::ByEviction);
    assert_eq!(Room::of(&format!("{full} preemption: {full}")), Room::None);
}

#[test]
fn a_coming_claim_or_node_is_no_reason_to_refuse() {
    let waits = |message| json!({"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}]});
    assert_eq!(
        obstacle(
            &waits("pod has unbound immediate PersistentVolumeClaims"),
            json!([])
        ),
        None
    );
    let full = waits("Insufficient cpu");
    assert_eq!(
        obstacle(&full, json!([])),
        Some(Obstacle::Unschedulable("Insufficient cpu".to_owned()))
    );
    let announced = obstacle(&full, json!([{"reason": "TriggeredScaleUp", "message": "1->2"}]));
    assert!(
        matches!(announced, Some(Obstacle::Final(Outcome::Undecided(_)))),
        "{announced:?}"
    );
}

#[test]
fn a_failed_mount_counts_only_until_it_has_succeeded() {
    let failed = json!({"reason": "FailedMount", "message": "driver not found"});
    assert_eq!(
        obstacle(&json!({}), json!([failed])),
        Some(Obstacle::Repeated("driver not found".to_owned()))
    );
    assert_eq!(
        obstacle(
            &json!({}),
            json!([failed, {"reason": "Pulling", "message": "image"}])
        ),
        None
    );
}

#[test]
fn no_trial_has_an_anti_affinity_for_which_a_pod_could_be_evicted() {
    let mut fixture = Fixture::new();
    let term =
        json!({"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "batch"}}});
    fixture.pod()["affinity"] =
        json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}});
    placement(&fixture, |placement| {
        assert!(placement.has_new_anti_affinity());
        for spec in [
            placement.on_same_node(),
            placement.on_any_node(),
            start(&fixture).unwrap(),
        ] {
            assert_eq!(spec.affinity.unwrap().pod_anti_affinity, None);
        }
    });
    fixture.install();
    placement(&fixture, |placement| assert!(!placement.has_new_anti_affinity()));
}

#[test]
fn a_trial_knows_which_storage_it_lacks() {
    let missing = |fixture: &Fixture| {
        fixture.with(|upgrade| {
            let (installed, new) = upgrade.both(Component::FrontEnd).unwrap();
            gaps::missing_storage(upgrade, installed, new, "opennebula")
        })
    };
    let mut fixture = Fixture::new();
    fixture.mount("/backup");
    fixture.push(
        "/containers/0/env",
        json!({"name": "ONEPOD_BACKUP_REPOSITORY", "value": "/backup"}),
    );
    assert_eq!(missing(&fixture), None);
    fixture.configure("oned: {VM_MAD: {EXECUTABLE: /var/lib/one/driver}}");
    assert_eq!(missing(&fixture).unwrap(), "/var/lib/one/driver");
    fixture.install();
    assert_eq!(missing(&fixture), None);
    fixture.push("/volumes", json!({"name": "ca", "csi": {"driver": "store"}}));
    fixture.push(
        "/containers/0/volumeMounts",
        json!({"name": "ca", "mountPath": "/ca"}),
    );
    assert_eq!(missing(&fixture).unwrap(), "the volume ca");
}

#[test]
fn an_image_needs_no_program_true() {
    for (message, is_obstacle) in [
        ("executable file `true` not found in $PATH", false),
        (r#"exec: \"true\": executable file not found in $PATH"#, false),
        ("cannot load the seccomp profile", true),
    ] {
        let state = json!({"waiting": {"reason": "CreateContainerError", "message": message}});
        let status = json!({"containerStatuses": [{"name": "side", "state": state}]});
        assert_eq!(obstacle(&status, json!([])).is_some(), is_obstacle, "{message}");
    }
}

#[test]
fn a_copy_needs_a_file_of_each_datastore() {
    let mut fixture = Fixture::new();
    fixture.mount("/var/lib/one/datastores");
    let files = [
        (ObjectKind::Image, "1/gone"),
        (ObjectKind::Image, "1/my image"),
        (ObjectKind::Vm, "0/7/disk.0"),
    ]
    .map(|(kind, path)| LocalFile::new(kind, 7, "a", format!("/var/lib/one/datastores/{path}")));
    let container = fixture.with(|upgrade| {
        let Evidence::Volume(search) = data::moves(upgrade, Some(&files)).remove(0).evidence else {
            panic!("no search");
        };
        let new = upgrade.workload(Side::New, Component::FrontEnd).unwrap();
        placement::search(&search, None, new, None, &PodSpec::default())
            .containers
            .remove(0)
    });
    assert_eq!(container.args.unwrap(), ["0/7/disk.0", "1/gone:1/my image"]);
}

#[test]
fn a_post_renderer_shows_in_the_image_of_the_job() {
    for (image, is_replaced) in [("one:7", false), ("mirror/one:7", true)] {
        let job =
            serde_json::from_value(json!({"spec": {"containers": [{"name": "preflight", "image": image}]}}))
                .unwrap();
        assert_eq!(
            Fixture::new()
                .with(|upgrade| gaps::replaced_image(upgrade, &job))
                .is_some(),
            is_replaced
        );
    }
}

#[test]
fn only_a_kill_by_the_kernel_suggests_the_memory_limit() {
    assert!(is_killed(
        "fireedge fails again and again (killed by SIGKILL after 3.1 s)"
    ));
    assert!(!is_killed(
        "hangs at its start, without progress for 20 s; killed by SIGKILL after 28.3 s"
    ));
}
