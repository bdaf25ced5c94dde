//! "As declared" is true for the guests of a tenant.

use serde_json::json;

use super::meaning::{apply, texts, wait_for_vm, with_dummy_driver};
use super::*;

const TEAM: &str = "cloud:
  hosts: {kvm: {IM_MAD: dummy}}
  datastores: {d: {TYPE: SYSTEM_DS, TM_MAD: dummy}}
  groups: {team: {vdcs: [default]}}
  users: {alice: {groups: [team], password: {secretKeyRef: {name: logins, key: alice}}}}
";

/// Returns alice's session too.
fn start_with_team(bed: &mut TestBed) -> Result<(Container, String)> {
    with_dummy_driver(bed)?;
    let (front_end, password) = start(bed)?;
    apply(bed, &front_end, TEAM)?;
    Ok((front_end, format!("alice:{password}")))
}

fn with_network(permissions: &str, of_network: &str, of_range: &str) -> String {
    format!(
        "{TEAM}  securityGroups:
    own: &ssh {{group: team, permissions: '{permissions}', RULE: {{RULE_TYPE: inbound, PROTOCOL: TCP, RANGE: 22}}}}
    ssh: *ssh
    web: *ssh
  networks:
    lan: {{VN_MAD: fw, BRIDGE: br0, group: team, SECURITY_GROUPS: {of_network},
      AR: {{TYPE: IP4, IP: 192.0.2.100, SIZE: 10, SECURITY_GROUPS: {of_range}}}}}"
    )
}

fn create_guest(session: &str, groups: &str) -> Result<i64> {
    let template = format!("CPU = 0.1\nMEMORY = 32\nNIC = [NETWORK_ID = 0, SECURITY_GROUPS = \"{groups}\"]");
    Ok(call(session, "one.vm.allocate", &[Text(&template), Bool(true)])?.parse()?)
}

/// Starts a guest that is on hold. The scheduler would wait until OpenNebula has measured the host and the datastore.
fn deploy(bed: &TestBed, vm: i64) -> Result<()> {
    bed.call("one.vm.deploy", &[Int(vm), Int(0), Bool(false), Int(100)])?;
    wait_for_vm(bed, vm, "LCM_STATE", "3")
}

#[fault]
fn a_private_security_group(bed: &mut TestBed) -> Result<()> {
    let (front_end, alice) = start_with_team(bed)?;
    for (permissions, is_private) in [("600", true), ("640", false)] {
        let cloud = with_network(permissions, "[ssh]", "null").replace("br0,", "br0, permissions: '660',");
        let output = apply(bed, &front_end, &cloud)?;
        ensure!(
            output.contains("ssh, which the group team may not use") == is_private,
            "{output}"
        );
        if bed.has_real_packages_for("the rights of tenants") {
            ensure!(create_guest(&alice, "").is_err() == is_private);
        }
    }
    Ok(())
}

#[fault]
fn a_tightened_network(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the security groups of guests") {
        return Ok(());
    }
    let (front_end, alice) = start_with_team(bed)?;
    apply(bed, &front_end, &with_network("640", "null", "null"))?;
    let plain = create_guest(&alice, "")?;
    let with_own = create_guest(&alice, "100")?;
    for vm in [plain, with_own] {
        deploy(bed, vm)?;
    }
    call(&alice, "one.vm.action", &[Text("poweroff"), Int(with_own)])?;
    wait_for_vm(bed, with_own, "STATE", "8")?;
    let expect_rules = |vm, names: &[&str]| {
        let vm = call(&alice, "one.vm.info", &[Int(vm)])?;
        ensure!(texts(&vm, "SECURITY_GROUP_NAME") == names, "{vm}");
        Ok(())
    };

    let tight = with_network("640", "[ssh]", "[web]");
    let preview = by_hand(bed, &front_end, "plan", &tight, 2)?.output;
    expect(
        &preview,
        &["lan (virtual machine 0, NIC 0)", "\"default\" -> \"ssh, web\""],
    )?;
    for _ in 0..4 {
        calls::cloud(&front_end, "apply --file /cloud/other.yaml", Kill::AfterWrite)?;
    }
    apply(bed, &front_end, &tight)?;
    expect_rules(plain, &["ssh", "web"])?;
    let tighter = with_network("640", "[ssh]", "''").replace("web: *ssh", "web: {ensure: absent}");
    apply(bed, &front_end, &tighter)?;
    expect_rules(plain, &["ssh"])?;
    expect_rules(with_own, &["own", "ssh"])?;

    call(&alice, "one.vm.detachsg", &[plain, 0, 101].map(Int))?;
    create_guest(&alice, "0")?;
    let warnings = apply(bed, &front_end, &tighter)?;
    expect(&warnings, &["virtual machine 0, 2.", "members can add it"])
}

#[fault]
fn units_and_numbers(bed: &mut TestBed) -> Result<()> {
    let (front_end, alice) = start_with_team(bed)?;
    let cloud = "cloud: {groups: {team: {vdcs: [default], VM_QUOTA: {MEMORY: 3Gi}}}, templates: {small: {CPU: 500m, MEMORY: 2Gi, permissions: '644'}}}";
    apply(bed, &front_end, cloud)?;
    by_hand(bed, &front_end, "plan", cloud, 0)?;
    for doubtful in [
        &cloud.replace("2Gi", "2G"),
        "cloud: {datastores: {system: {STATE: DISABLED}}}",
    ] {
        by_hand(bed, &front_end, "plan", doubtful, 2)?;
    }

    apply(
        bed,
        &front_end,
        r#"{"cloud":{"templates":{"nic":{"PCI":{"VENDOR":8086}}}}}"#,
    )?;
    expect_info(bed, "template", "nic", &["<VENDOR><![CDATA[8086]]>"])?;
    write(bed, "other.yaml", "cloud: {networks: {lan: {VLAN_ID: 0100}}}")?;
    let in_pod = [("KUBERNETES_SERVICE_HOST", "127.0.0.1")];
    for preview in [
        front_end.exec(
            &in_pod,
            &["onepod", "cloud", "plan", "--file", "/cloud/other.yaml"],
        )?,
        front_end.exec(&[("ONEPOD_CLOUD", "/cloud/other.yaml")], &["onepod", "check"])?,
    ] {
        expect(&preview.stdout, &["Warning", "lan.VLAN_ID: Helm reads"])?;
    }

    if !bed.has_real_packages_for("the quota of a tenant") {
        return Ok(());
    }
    let instantiate = || {
        call(
            &alice,
            "one.template.instantiate",
            &[Int(0), Text(""), Bool(true), Text("")],
        )
    };
    deploy(bed, instantiate()?.parse()?)?;
    expect(&format!("{:?}", instantiate()), &["Err(", "quota"])
}

#[fault]
fn ipv6_beside_ipv4(bed: &mut TestBed) -> Result<()> {
    let (front_end, _) = start(bed)?;
    let cloud = "cloud: {networks: {
        four: {VN_MAD: dummy, BRIDGE: br0, AR: {TYPE: IP4, IP: 192.0.2.100, SIZE: 10}},
        six: {VN_MAD: dummy, BRIDGE: br0, AR: {TYPE: IP6_STATIC, IP6: '2001:db8::2', PREFIX_LENGTH: 64, MAC: '02:00:60:00:00:01'}},
        slaac: {VN_MAD: dummy, BRIDGE: br0, AR: {TYPE: IP6, GLOBAL_PREFIX: '2001:db8:1::', SIZE: 9, MAC: '02:00:70:00:00:01'}}}}";
    let applied = apply(bed, &front_end, cloud)?;
    let export = front_end.run(&["onepod", "cloud", "export"])?;
    expect(&export, &["192.0.2.100", "2001:db8::2", "2001:db8:1::"])?;
    let output = applied + &by_hand(bed, &front_end, "plan", &export, 0)?.output;
    ensure!(!output.contains("overlaps"), "unexpected `overlaps`: {output}");
    ensure!(!output.contains("no effect"), "unexpected `no effect`: {output}");
    Ok(())
}

/// oned takes each `$word` in a context for an attribute of the guest.
#[fault]
fn a_dollar_in_a_context_changes_nothing_silently(bed: &mut TestBed) -> Result<()> {
    let (front_end, _) = start(bed)?;
    let password = format!("{}${}", word(10), word(10));
    password
        .split('$')
        .for_each(|part| bed.secrets.add("desktop", part));
    write(bed, "secrets/logins/desktop", &password)?;
    let template = |context: &str| {
        format!("cloud: {{templates: {{desktop: {{CPU: 1, MEMORY: 64, CONTEXT: {{{context}}}}}}}}}")
    };

    let secret = "PASSWORD: {secretKeyRef: {name: logins, key: desktop}}";
    expect(
        &by_hand(bed, &front_end, "apply", &template(secret), 1)?.output,
        &["PASSWORD_BASE64"],
    )?;
    ensure!(id(bed, "template", "desktop").is_err(), "the template exists");

    let script = "SET_HOSTNAME: $NAME, START_SCRIPT: 'cp $f /saved', ESCAPED: 'a\\$b'";
    let output = apply(bed, &front_end, &template(script))?;
    expect(
        &output,
        &["has $f, which OpenNebula removes", "START_SCRIPT_BASE64"],
    )?;
    ensure!(
        !output.contains("$NAME") && !output.contains("ESCAPED_BASE64"),
        "{output}"
    );
    if !bed.has_real_packages_for("the variables of a context") {
        return Ok(());
    }
    let guest = guest_of_desktop(bed)?;
    let context = ["SET_HOSTNAME", "START_SCRIPT", "ESCAPED"].map(|name| texts(&guest, name).concat());
    ensure!(context == ["guest", "cp  /saved", "a\\$b"], "{context:?}");
    Ok(())
}

/// The plan warns about exactly those texts that the guest does not get as they are, apart from its name.
#[fault]
fn the_warnings_about_a_context_agree_with_oned(bed: &mut TestBed) -> Result<()> {
    const TEXTS: [&str; 14] = [
        "rm /srv/$NAME\n/bin/true",
        "echo $NAME\nls",
        "echo \"$NAME\"\nls",
        "$NAME, hello",
        "[ $NAME = web ]",
        "[ \"$NAME\" = web ]",
        "$NAME$NAME-1",
        "$NAME[0]",
        "$NAME\\$a",
        "$NAME\\",
        "a\\",
        "a\\\\",
        "a@^_^@b",
        "a@^_b",
    ];
    if !bed.has_real_packages_for("the variables of a context") {
        return Ok(());
    }
    let (front_end, _) = start(bed)?;
    for text in TEXTS {
        let template = json!({"CPU": 1, "MEMORY": 64, "CONTEXT": {"VALUE": text}});
        let declaration = json!({"cloud": {"templates": {"desktop": template}}});
        let has_warning = apply(bed, &front_end, &declaration.to_string())?.contains("CONTEXT.VALUE ");
        let received = guest_of_desktop(bed).map(|guest| texts(&guest, "VALUE").concat());
        let arrives = received
            .as_ref()
            .is_ok_and(|value| *value == text.replace("$NAME", "guest"));
        ensure!(
            has_warning != arrives,
            "{text:?}: warning: {has_warning}, oned: {received:?}"
        );
    }
    Ok(())
}

/// Instantiates the template `desktop` on hold, and returns the XML of that guest, whose name is `guest`.
fn guest_of_desktop(bed: &TestBed) -> Result<String> {
    let on_hold = [
        Int(id(bed, "template", "desktop")?),
        Text("guest"),
        Bool(true),
        Text(""),
        Bool(false),
    ];
    let vm = bed.call("one.template.instantiate", &on_hold)?.parse()?;
    bed.call("one.vm.info", &[Int(vm)])
}
