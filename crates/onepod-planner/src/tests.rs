//! The planner on documents in oned's form. tests/faults runs it against oned itself.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::json;

use super::*;

mod context;
mod earlier_values;
mod edits;
mod meaning;
mod random_edits;
mod security_groups;
mod zones;

const BUILT_IN: &str = "
    <GROUP><ID>0</ID><NAME>oneadmin</NAME></GROUP><GROUP><ID>1</ID><NAME>users</NAME></GROUP>
    <USER><ID>0</ID><GID>0</GID><NAME>oneadmin</NAME></USER><USER><ID>1</ID><GID>0</GID><NAME>serveradmin</NAME></USER>
    <USER><ID>2</ID><GID>1</GID><GROUPS><ID>1</ID></GROUPS><NAME>tenant</NAME><AUTH_DRIVER>core</AUTH_DRIVER></USER>
    <CLUSTER><ID>0</ID><NAME>default</NAME></CLUSTER>
    <DATASTORE><ID>1</ID><UID>0</UID><GID>0</GID><NAME>default</NAME><PERMISSIONS/><TOTAL_MB>9</TOTAL_MB></DATASTORE>";

fn state(objects: &str) -> State {
    let pool: one_xmlrpc::Element = format!("<POOL>{BUILT_IN}{objects}</POOL>").parse().unwrap();
    let mut state = State::default();
    pool.children.iter().for_each(|object| state.add(object));
    state
}

fn parse(yaml: &str) -> Result<Declaration, Invalid> {
    Declaration::parse(yaml, &|name, key| match (name, key) {
        ("logins", "blank") => Ok("two words".to_owned()),
        ("logins", _) => Ok("s3cret\n".to_owned()),
        _ => Err("it is missing".to_owned()),
    })
}

/// The plan of a pass that neither retries a download nor deletes again.
fn try_plan(cloud: &str, state: &State) -> Result<Plan, Invalid> {
    let declaration = parse(&format!("cloud: {cloud}")).unwrap();
    plan(&declaration, state, Options::default())
}

fn planned(cloud: &str, state: &State) -> Vec<Change> {
    let options = Options {
        retries_downloads: true,
        deletes_again: true,
    };
    plan(&parse(&format!("cloud: {cloud}")).unwrap(), state, options)
        .unwrap()
        .changes
}

/// Fails unless the plan has exactly one warning with these words.
#[track_caller]
fn expect_warning(plan: &Plan, words: &str) {
    let count = plan.warnings.iter().filter(|line| line.contains(words)).count();
    assert_eq!(count, 1, "{words}: {:?}", plan.warnings);
}

fn methods(changes: &[Change]) -> Vec<&str> {
    changes
        .iter()
        .flat_map(|change| &change.calls)
        .map(|call| call.method)
        .collect()
}

fn text(change: &Change, argument: usize) -> &str {
    match &change.calls[0].arguments[argument] {
        Argument::Text(text) => text,
        _ => panic!("argument {argument} is not a text"),
    }
}

fn reason(change: &Change) -> &str {
    change.hold.as_ref().unwrap().reason()
}

fn template(owner: i32, name: &str, attributes: &str) -> String {
    format!(
        "<VMTEMPLATE><ID>{owner}</ID><UID>{owner}</UID><GID>0</GID><NAME>{name}</NAME><PERMISSIONS/>{attributes}</VMTEMPLATE>"
    )
}

#[test]
fn bad_input_is_named_by_its_path() {
    #[derive(serde::Deserialize)]
    struct Case {
        cloud: String,
        error: String,
    }
    cases::check(include_str!("tests/bad_input.yaml"), |case: Case| {
        let error = parse(&format!("cloud: {}", case.cloud))
            .and_then(|declaration| declaration.check_as_helm_values())
            .expect_err("must be refused");
        assert_eq!(error.0.len(), 1, "{error}");
        assert!(error.to_string().contains(&case.error), "{error}");
    });
    assert!(parse("hosts: {}").is_err_and(|error| error.to_string().contains("must have this key")));
}

#[test]
fn the_examples_are_valid_and_can_begin() {
    for yaml in [
        include_str!("../../../examples/demo.yaml"),
        include_str!("../../../examples/lab.yaml"),
        include_str!("../../../examples/production.yaml"),
    ] {
        let yaml = yaml.replace("opennebula-cloud", "logins");
        let plan = plan(&parse(&yaml).unwrap(), &state(""), Options::default()).unwrap();
        assert!(
            methods(&plan.changes)
                .iter()
                .any(|method| method.ends_with(".allocate")),
            "{yaml}"
        );
        assert!(
            matches!(plan.changes.last().unwrap().hold, Some(Hold::Dependency(_))),
            "the template waits"
        );
    }
}

#[test]
fn only_a_new_group_must_name_its_vdcs() {
    let vdc = state("<VDC><ID>0</ID><NAME>default</NAME></VDC>");
    let changes = planned("{groups: {team: {}}, users: {eve: {groups: [team]}}}", &vdc);
    assert_eq!(methods(&changes), [""; 0]);
    assert!(reason(&changes[0]).contains("vdcs: [default]"));
    for vdcs in ["[default]", "[]"] {
        let changes = planned(&format!("{{groups: {{team: {{vdcs: {vdcs}}}}}}}"), &vdc);
        assert_eq!(methods(&changes), ["one.group.allocate"]);
    }
    let existing = state("<GROUP><ID>100</ID><NAME>team</NAME><TEMPLATE><A>a</A></TEMPLATE></GROUP>");
    assert_eq!(
        methods(&planned("{groups: {team: {A: b}}}", &existing)),
        ["one.group.update"]
    );
}

#[test]
fn objects_and_values_lead_to_their_calls() {
    #[derive(serde::Deserialize)]
    struct Case {
        existing: String,
        cloud: String,
        calls: Vec<String>,
    }
    cases::check(include_str!("tests/calls.yaml"), |case: Case| {
        let changes = planned(&case.cloud, &state(&case.existing));
        assert_eq!(methods(&changes), case.calls);
    });
}

#[test]
fn a_map_keeps_other_keys_and_a_list_is_exact() {
    let existing = "<TEMPLATE><CPU>1</CPU><OLD>x</OLD><OS><ARCH>a</ARCH><BOOT>b</BOOT></OS><DISK><SIZE>1</SIZE></DISK></TEMPLATE>";
    let changes = planned(
        "{templates: {t: {CPU: 1.0, OLD: '', OS: {ARCH: c}, DISK: {TYPE: swap}}}}",
        &state(&template(0, "t", existing)),
    );
    assert_eq!(
        text(&changes[0], 1).replace("<![CDATA[", "").replace("]]>", ""),
        "<TEMPLATE><DISK><TYPE>swap</TYPE></DISK><OLD><_/></OLD><OS><ARCH>c</ARCH><BOOT>b</BOOT></OS></TEMPLATE>"
    );
}

#[test]
fn an_absent_name_does_not_mean_one_in_another_case() {
    let plan = try_plan(
        "{templates: {t: {ensure: absent}}}",
        &state(&template(0, "T", "")),
    )
    .unwrap();
    assert_eq!((plan.changes.len(), plan.deleted.len()), (0, 1));
}

#[test]
fn an_export_passes_its_own_check_and_names_what_it_cannot_carry() {
    let range = "<AR><TYPE>IP4</TYPE><IP>192.0.2.1</IP><SIZE>2</SIZE></AR>";
    let attributes = "<TEMPLATE><SCHED_REQUIREMENTS>CLUSTER_ID=100</SCHED_REQUIREMENTS><USER_INPUTS><KEY>O|text|Key</KEY></USER_INPUTS></TEMPLATE>";
    let objects = format!(
        "<USER><ID>3</ID><GID>1</GID><GROUPS><ID>1</ID></GROUPS><NAME>leaver</NAME><ENABLED>0</ENABLED></USER>\
         <HOST><ID>0</ID><NAME>kvm</NAME><STATE>8</STATE></HOST>\
         <VNET><ID>0</ID><UID>0</UID><NAME>n</NAME><PERMISSIONS/><AR_POOL>{range}{range}</AR_POOL></VNET>{}",
        template(0, "t", attributes)
    );
    let Export { yaml, warnings } = export(&state(&objects), &[].into());
    assert!(parse(&yaml).is_ok(), "{yaml}");
    assert!(yaml.contains("O|text|Key"), "{yaml}");
    let paths = [
        "users.leaver",
        "hosts.kvm",
        "networks.n.AR",
        "templates.t.SCHED_REQUIREMENTS",
    ];
    assert_eq!(warnings.len(), 4, "{warnings:?}");
    assert!(
        warnings.iter().zip(paths).all(|(line, path)| line.contains(path)),
        "{warnings:?}"
    );
}

#[test]
fn aliases_and_lists_keep_their_meaning() {
    let hosts: Vec<_> = (1..2000).map(|number| format!("h{number}: *host")).collect();
    let cloud = format!(
        "{{hosts: {{kvm: &host {{IM_MAD: kvm}}, {}}}, networks: {{n: {{DNS: [a, b]}}}}}}",
        hosts.join(", ")
    );
    let changes = planned(&cloud, &state(""));
    assert_eq!(changes.len(), 2001);
    assert!(text(&changes[2000], 0).contains("[a b]"));
}

#[test]
fn what_contradicts_the_cloud_is_refused() {
    let state =
        state("<CLUSTER><ID>1</ID><NAME>old</NAME></CLUSTER><QUOTA_VM_ATTRIBUTE>VCPU</QUOTA_VM_ATTRIBUTE>");
    for (cloud, path) in [
        (
            "{groups: {g: {VM_QUOTA: {MEMROY: 1, VCPU: 1}}}}",
            "cloud.groups.g.VM_QUOTA.MEMROY",
        ),
        (
            "{clusters: {default: {renamedFrom: old}}}",
            "cloud.clusters.default.renamedFrom",
        ),
        (
            "{networks: {n: {held: [192.0.2.9], AR: {TYPE: IP4, IP: 192.0.2.1, SIZE: 8}}}}",
            "cloud.networks.n.held[0]",
        ),
        (
            "{networks: {n: {SECURITY_GROUPS: [999]}}}",
            "cloud.networks.n.SECURITY_GROUPS",
        ),
    ] {
        let Err(Invalid(problems)) = try_plan(cloud, &state) else {
            panic!("{cloud} is accepted");
        };
        let paths: Vec<_> = problems.iter().map(|problem| problem.path.as_str()).collect();
        assert_eq!(paths, [path], "{cloud}");
    }
}

#[test]
fn a_system_datastore_that_does_not_fit_old_images_is_a_warning() {
    let datastore = |id: u8, name: &str, kind: &str, driver: &str, more: &str| {
        format!(
            "<DATASTORE><ID>{id}</ID><NAME>{name}</NAME><CLUSTERS><ID>0</ID></CLUSTERS>\
             <TEMPLATE><TYPE>{kind}_DS</TYPE><TM_MAD>{driver}</TM_MAD>{more}</TEMPLATE></DATASTORE>\n"
        )
    };
    for (declared, attributes, count) in [
        ("rbd", "", 1),
        ("old", "", 1),
        ("disks", "", 0),
        ("rbd", "<COMPATIBLE_SYS_DS>100</COMPATIBLE_SYS_DS>", 0),
        ("rbd", "<CLONE_TARGET_CEPH>SELF</CLONE_TARGET_CEPH>", 0),
    ] {
        let datastores = [
            datastore(100, "disks", "SYSTEM", "local", ""),
            datastore(101, "old", "IMAGE", "local", attributes),
            datastore(102, "rbd", "SYSTEM", "ceph", ""),
        ];
        let cloud = format!("{{datastores: {{{declared}: {{}}}}}}");
        let warnings = try_plan(&cloud, &state(&datastores.concat())).unwrap().warnings;
        assert_eq!(warnings.len(), count, "{declared} {attributes}: {warnings:?}");
        for warning in warnings {
            assert!(warning.contains("old does not work with rbd"), "{warning}");
            assert!(warning.ends_with("`COMPATIBLE_SYS_DS: disks`"), "{warning}");
        }
    }
}

#[test]
fn what_is_declared_and_of_no_use_is_a_warning() {
    let cloud = "{hosts: {kvm: {}, lxc: {}}, datastores: {d: {}}, templates: {t: {}}}";
    let state = state(include_str!("tests/of_no_use.xml"));
    let warnings = try_plan(cloud, &state).unwrap().warnings;
    let words = [
        "kvm has never been monitored, and gets no guests. `onepod host check kvm`",
        "lxc has never been monitored, and gets no guests. Its errors are in",
        "d has no system datastore",
        "not its image i",
    ];
    for (index, words) in words.iter().enumerate() {
        assert!(warnings[index].contains(words), "{warnings:?}");
    }
}

#[test]
fn numbers_of_a_file_keep_their_digits() {
    let plan = try_plan("{networks: {n: {VLAN_ID: 0100, VENDOR: 8086}}}", &state("")).unwrap();
    let sent = text(&plan.changes[0], 0);
    assert!(sent.contains("[0100]"), "{sent}");
    assert!(sent.contains("[8086]"), "{sent}");
    assert!(plan.warnings[0].starts_with("cloud.networks.n.VLAN_ID: Helm reads"));
}

#[test]
fn a_deletion_is_remembered_until_its_object_is_declared_again() {
    let run = |cloud: &str, state: &State| try_plan(cloud, state).unwrap();
    let absent = "{templates: {t: {ensure: absent}}}";
    let mut recreated = state(&template(0, "t", ""));
    recreated.deleted = run(absent, &state("")).deleted;
    recreated.deleted = run("{groups: {other: {}}}", &recreated).deleted;
    assert_eq!(methods(&run(absent, &recreated).changes), [""; 0]);
    recreated.deleted = run("{templates: {t: {}}}", &recreated).deleted;
    assert_eq!(methods(&run(absent, &recreated).changes), ["one.template.delete"]);
}

#[test]
fn a_slave_changes_no_user() {
    let mut state = state("");
    state.follows_master = true;
    let changes = planned("{users: {new: {}, tenant: {}}, clusters: {own: {}}}", &state);
    assert_eq!(methods(&changes), ["one.cluster.allocate"]);
    assert_eq!(changes.len(), 2);
    assert!(reason(&changes[0]).contains("master"));
}

#[test]
fn the_name_of_the_link_user_is_only_reserved_in_a_federation() {
    for (attributes, is_accepted) in [("", true), ("<ONEPOD_LOGINS>a</ONEPOD_LOGINS>", false)] {
        let user =
            format!("<USER><ID>9</ID><NAME>onepod-zones</NAME><TEMPLATE>{attributes}</TEMPLATE></USER>");
        for declared in ["{}", "{ensure: absent}"] {
            let result = try_plan(&format!("{{users: {{onepod-zones: {declared}}}}}"), &state(&user));
            assert_eq!(result.is_ok(), is_accepted, "{declared} with {attributes}");
        }
    }
}

#[test]
fn an_image_comes_from_the_app_of_its_marketplace() {
    let app = |id: i32, marketplace: &str| {
        format!(
            "<MARKETPLACEAPP><ID>{id}</ID><NAME>Alpine</NAME><TYPE>1</TYPE><MARKETPLACE>{marketplace}</MARKETPLACE>\
             <APPTEMPLATE64>VFlQRT0i\nT1MiCg==</APPTEMPLATE64></MARKETPLACEAPP>"
        )
    };
    let state = state(&(app(4, "public") + &app(5, "own")));
    let changes = planned("{images: {i: {app: Alpine, marketplace: own}}}", &state);
    assert_eq!(
        text(&changes[0], 0),
        "NAME = \"i\"\nFROM_APP = \"5\"\nTYPE=\"OS\"\n\n"
    );
    let changes = planned("{images: {i: {app: Alpine}}}", &state);
    assert!(reason(&changes[0]).contains("several apps"));
}

#[test]
fn secrets_are_in_no_plan_and_no_export() {
    let cloud = "{templates: {t: {A: {secretKeyRef: {name: logins, key: a}}, DB_PASS: n3w, URL: 'https://me:n3w@host/'}}}";
    let existing = "<TEMPLATE><A>0ld</A><B>s3cret</B><DB_PASS>0ld</DB_PASS><CONTEXT><TOKEN>YES</TOKEN></CONTEXT></TEMPLATE>";
    let state = state(&template(0, "t", existing));
    let shown = serde_json::to_string(&planned(cloud, &state)).unwrap();
    for secret in ["s3cret", "n3w", "0ld"] {
        assert!(!shown.contains(secret), "{shown}");
    }
    let Export { yaml, warnings } = export(&state, &["s3cret".to_owned()].into());
    assert!(!yaml.contains("s3cret"), "{yaml}");
    assert!(!yaml.contains("DB_PASS"), "{yaml}");
    assert!(yaml.contains("TOKEN"), "{yaml}");
    assert_eq!(warnings.len(), 2, "{warnings:?}");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, rng_seed: RngSeed::Fixed(37), failure_persistence: None, ..ProptestConfig::default() })]

    /// Through the declaration, the call, oned's document, the export and the declaration again.
    #[test]
    fn a_text_stays_that_text(value in r#"[-a-z0-9"'\\\n\t #:=,\[\]<&ñ€\u{85}\u{2028}.]{1,12}|y|No|null|~|010|1\.10|1e3|0x1f"#) {
        let stored = value.trim_ascii();
        prop_assume!(!stored.is_empty());
        let cloud = json!({"templates": {"t": {"A": value, "V": {"K": value}}}}).to_string();
        let cloud = cloud.replace('\u{85}', "\\u0085").replace('\u{2028}', "\\u2028");
        let changes = planned(&cloud, &state(""));
        let sent: one_xmlrpc::Element = text(&changes[0], 0).parse().unwrap();
        prop_assert_eq!([sent.text_at("A"), sent.text_at("V/K")], [stored; 2]);
        let state = state(&template(0, "t", text(&changes[0], 0)));
        prop_assert!(planned(&cloud, &state).is_empty());
        let exported = export(&state, &[].into()).yaml;
        let again = parse(&exported).unwrap();
        prop_assert_eq!(again.get(Kind::Template, "t").unwrap().text("A"), stored);
        prop_assert!(plan(&again, &state, Options::default()).unwrap().changes.is_empty(), "{}", exported);
    }

    #[test]
    fn ranges_are_never_removed_by_omission_and_never_added_over_another(
        existing in prop::collection::btree_set(0_u8..8, 0..4),
        declared in prop::collection::vec((0_u8..80, 1_u8..12), 0..4),
    ) {
        let range = |first: &u8| format!("<AR><AR_ID>{first}</AR_ID><TYPE>IP4</TYPE><IP>192.0.2.{}</IP><SIZE>10</SIZE></AR>", first * 10);
        let ranges: String = existing.iter().map(range).collect();
        let state = state(&format!("<VNET><ID>0</ID><UID>0</UID><NAME>n</NAME><STATE>1</STATE><AR_POOL>{ranges}</AR_POOL></VNET>"));
        let ranges: Vec<_> = declared.iter().map(|(first, size)| json!({"TYPE": "IP4", "IP": format!("192.0.2.{first}"), "SIZE": size})).collect();
        let plan = parse(&json!({"cloud": {"networks": {"n": {"AR": ranges}}}}).to_string())
            .and_then(|declaration| plan(&declaration, &state, Options::default()));

        let kept = existing.iter().map(|first| (first * 10, 10)).filter(|(first, _)| declared.iter().all(|(other, _)| other != first));
        let mut addresses: Vec<u8> = kept.chain(declared.iter().copied()).flat_map(|(first, size)| first..first + size).collect();
        addresses.sort_unstable();
        prop_assert_eq!(plan.is_ok(), addresses.windows(2).all(|pair| pair[0] != pair[1]));
        if let Ok(plan) = plan {
            let new = declared.iter().filter(|(first, _)| first % 10 != 0 || !existing.contains(&(first / 10))).count();
            let calls = methods(&plan.changes);
            prop_assert_eq!(calls.iter().filter(|method| **method != "one.vn.update_ar").collect::<Vec<_>>(), vec![&"one.vn.add_ar"; new]);
        }
    }
}
