//! OneFlow and OneGate act on a service with the rights of its owner. The machines run on dummy drivers.

use serde_json::{Value, json};

use super::{DRIVER_TIMEOUT, Tenant, create_datastore, expect_refusal, text, wait_for};
use crate::prelude::*;

/// States of a service and of a role.
const DEPLOYING: u32 = 1;
const RUNNING: u32 = 2;
const UNDEPLOYING: u32 = 3;
const WARNING: u32 = 4;
const FAILED_UNDEPLOYING: u32 = 6;
const FAILED_DEPLOYING: u32 = 7;
const FAILED_SCALING: u32 = 9;

const SERVERADMIN: i64 = 1;
const SAME: i64 = -1;

const ONED: &str = "oned: {'VM_MAD[NAME=dummy]': {EXECUTABLE: one_vmm_dummy, TYPE: xml}, ONEGATE_ENDPOINT: 'http://127.0.0.1:5030'}";

/// With this interval, the autoscaler does not write a service while a test changes it.
const ONE_HOUR: u32 = 3600;

/// A cloud with a host, a template that everybody may use, and two tenants.
struct Cloud<'a> {
    bed: &'a TestBed,
    front_end: Container,
    datastore: i64,
    owner: Tenant,
    neighbour: Tenant,
}

impl<'a> Cloud<'a> {
    fn start(bed: &'a mut TestBed, autoscaler_seconds: u32) -> Result<Self> {
        bed.pod.set_config(&format!(
            "{ONED}\noneflow: {{autoscaler_interval: {autoscaler_seconds}, wait_timeout: 2}}"
        ))?;
        let front_end = bed.start_services()?;
        bed.call(
            "one.host.allocate",
            &[Text("dummy"), Text("dummy"), Text("dummy"), Int(-1)],
        )?;
        // The tests deploy the machines, so the scheduler must find no host.
        let template = "NAME=small CPU=1 MEMORY=64 SCHED_REQUIREMENTS=\"ID=9\" CONTEXT=[TOKEN=YES]";
        bed.call("one.template.allocate", &[Text(template)])?;
        front_end.run(&["onetemplate", "chmod", "0", "604"])?;
        Ok(Self {
            datastore: create_datastore(bed, "TYPE = SYSTEM_DS TM_MAD = dummy")?,
            owner: Tenant::create(bed)?,
            neighbour: Tenant::create(bed)?,
            bed,
            front_end,
        })
    }

    /// Runs a command line as oneadmin.
    fn shell(&self, line: &str) -> Result<String> {
        self.front_end.run(&["sh", "-c", line])
    }

    fn shell_of(&self, tenant: &Tenant, line: &str) -> Result<String> {
        let login = tenant.login();
        self.shell(&format!(
            "echo {login} >/tmp/login && export ONE_AUTH=/tmp/login && {line}"
        ))
    }

    /// Returns the id of a running service of the owner, and those of its machines.
    fn add_service<const N: usize>(&self) -> Result<(i64, [i64; N])> {
        let answer = self.shell_of(&self.owner, &instantiation(&service_of(N)))?;
        self.run_service(&answer)
    }

    fn run_service<const N: usize>(&self, instantiated: &str) -> Result<(i64, [i64; N])> {
        let id = instantiated.split_whitespace().last().context("no id")?.parse()?;
        let vms = self.wait_for_vms::<N>(id)?;
        vms.iter().try_for_each(|vm| self.deploy(*vm))?;
        self.wait_for_state(id, RUNNING)?;
        Ok((id, vms))
    }

    fn deploy(&self, vm: i64) -> Result<()> {
        until("the deployment", DRIVER_TIMEOUT, || {
            self.bed.call(
                "one.vm.deploy",
                &[Int(vm), Int(0), Bool(false), Int(self.datastore)],
            )
        })?;
        wait_for(self.bed, "vm", vm, ("LCM_STATE", "3")).map(drop)
    }

    fn read(&self, service: i64) -> Result<Value> {
        let xml = self.bed.call("one.document.info", &[Int(service)])?;
        Ok(serde_json::from_str(text(&xml, "BODY"))?)
    }

    /// OneFlow goes on writing a service after it has answered a request, which would undo the test's changes.
    fn restart_oneflow_after(&self, changes: impl FnOnce() -> Result<()>) -> Result<()> {
        let oneflow = self.front_end.service("oneflow")?;
        self.front_end.signal_service(&oneflow, Signal::STOP)?;
        changes()?;
        self.front_end.signal_service(&oneflow, Signal::KILL)?;
        self.front_end.wait_restarted(&oneflow)
    }

    /// Gives a service a state that OneFlow would leave at once, as after an interruption. OneFlow must not be running.
    fn interrupt(&self, service: i64, state: u32, change: impl FnOnce(&mut Value)) -> Result<()> {
        let mut body = self.read(service)?;
        body["state"] = state.into();
        body["roles"][0]["state"] = state.into();
        change(&mut body);
        let template = format!("<TEMPLATE><BODY><![CDATA[{body}]]></BODY></TEMPLATE>");
        self.bed
            .call("one.document.update", &[Int(service), Text(&template), Int(1)])
            .map(drop)
    }

    fn wait_for_vms<const N: usize>(&self, service: i64) -> Result<[i64; N]> {
        until("the machines of the service", DRIVER_TIMEOUT, || {
            let body = self.read(service)?;
            let nodes = body["roles"][0]["nodes"].as_array().context("no nodes")?;
            let ids: Vec<i64> = nodes
                .iter()
                .filter_map(|node| node["deploy_id"].as_i64())
                .collect();
            ids.try_into().map_err(|_| anyhow!("{body}"))
        })
    }

    fn wait_for_state(&self, service: i64, state: u32) -> Result<()> {
        until("the state of the service", DRIVER_TIMEOUT, || {
            let body = self.read(service)?;
            ensure!(body["state"] == state, "{body}");
            Ok(())
        })
    }

    fn wait_for_end(&self, service: i64) -> Result<()> {
        until("the end of the service", DRIVER_TIMEOUT, || {
            expect_refusal(self.read(service), "Error getting document")
        })
    }

    fn give(&self, vm: i64, user: i64) -> Result<()> {
        self.bed
            .call("one.vm.chown", &[Int(vm), Int(user), Int(SAME)])
            .map(drop)
    }

    fn expect_vm(&self, vm: i64, user: i64, state: &str) -> Result<()> {
        let xml = self.bed.call("one.vm.info", &[Int(vm)])?;
        let found = ["UID", "STATE"].map(|name| text(&xml, name));
        ensure!(
            found == [&user.to_string(), state],
            "VM {vm} has the owner and the state {found:?}"
        );
        Ok(())
    }

    fn expect_untouched(&self, vm: i64) -> Result<()> {
        self.expect_vm(vm, self.neighbour.id, "3")?;
        expect(&self.bed.call("one.vm.info", &[Int(vm)])?, &["<LCM_STATE>3<"])
    }

    fn wait_for_finding(&self, finding: &str) -> Result<()> {
        until("the status", DRIVER_TIMEOUT, || {
            expect(
                &self.front_end.exec(&[], &["onepod", "status"])?.text(),
                &[finding],
            )
        })
    }
}

fn service_of(vms: usize) -> Value {
    let role = json!({"name": "web", "type": "vm", "template_id": 0, "cardinality": vms, "cooldown": 0});
    json!({"name": word(8), "roles": [role]})
}

fn instantiation(service: &Value) -> String {
    let name = &service["name"];
    format!(
        "echo '{service}' >/tmp/shop && oneflow-template create /tmp/shop && oneflow-template instantiate {name}"
    )
}

#[fault]
fn a_step_continues_with_the_rights_of_the_owner(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("services of OneFlow") {
        return Ok(());
    }
    let cloud = Cloud::start(bed, ONE_HOUR)?;
    let owner = cloud.owner.id;
    let (refused, [given_away]) = cloud.add_service()?;
    let (ending, [own, of_earlier_image]) = cloud.add_service()?;
    let (growing, [_]) = cloud.add_service()?;
    let (without_template, [_]) = cloud.add_service()?;
    cloud.give(given_away, cloud.neighbour.id)?;
    cloud.give(of_earlier_image, SERVERADMIN)?;
    cloud.shell("onetemplate clone 0 private")?;
    cloud.restart_oneflow_after(|| {
        cloud.interrupt(refused, UNDEPLOYING, |_| ())?;
        cloud.interrupt(ending, UNDEPLOYING, |_| ())?;
        cloud.interrupt(growing, DEPLOYING, |body| {
            body["roles"][0]["cardinality"] = 2.into();
        })?;
        cloud.interrupt(without_template, DEPLOYING, |body| {
            body["roles"][0]["cardinality"] = 2.into();
            body["roles"][0]["template_id"] = 1.into();
        })
    })?;

    cloud.wait_for_end(ending)?;
    cloud.expect_untouched(given_away)?;
    cloud.expect_vm(own, owner, "6")?;
    cloud.expect_vm(of_earlier_image, SERVERADMIN, "6")?;
    let [_, added] = cloud.wait_for_vms(growing)?;
    cloud.expect_vm(added, owner, "1")?;
    cloud.wait_for_state(refused, FAILED_UNDEPLOYING)?;
    cloud.wait_for_state(without_template, FAILED_DEPLOYING)?;
    cloud.wait_for_finding(&format!(
        "2 OneFlow services failed: ID {refused}, {without_template}."
    ))?;
    expect(
        &cloud.shell(&format!("oneflow show {refused}"))?,
        &["Refused with the rights of the service's owner"],
    )?;

    cloud.shell(&format!(
        "onetemplate chmod 1 604 && oneflow recover {without_template}"
    ))?;
    let [_, added] = cloud.wait_for_vms(without_template)?;
    cloud.expect_vm(added, owner, "1")?;
    cloud.shell(&format!("oneflow recover --delete {refused}"))?;
    cloud.wait_for_end(refused)?;
    cloud.expect_untouched(given_away)
}

#[fault]
fn an_administrator_reaches_only_what_belongs_to_the_service(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("services of OneFlow") {
        return Ok(());
    }
    let cloud = Cloud::start(bed, ONE_HOUR)?;
    let (service, [own, given_away]) = cloud.add_service()?;
    cloud.give(given_away, cloud.neighbour.id)?;
    expect_refusal(
        cloud.shell(&format!("oneflow chown {service} 0")),
        "Not authorized",
    )?;
    cloud.expect_vm(own, cloud.owner.id, "3")?;
    cloud.expect_untouched(given_away)?;

    // The right to read a service gives nobody its owner's rights.
    cloud.shell(&format!("oneflow chmod {service} 604"))?;
    let scale = format!("oneflow scale {service} web 3");
    expect_refusal(cloud.shell_of(&cloud.neighbour, &scale), "Not authorized")?;
    cloud.wait_for_vms::<2>(service)?;

    let wait = |body: &mut Value| body["onepod_waiting"] = true.into();
    cloud.restart_oneflow_after(|| cloud.interrupt(service, FAILED_UNDEPLOYING, wait))?;
    let release = format!("onepod recover release service-{service}");
    expect_refusal(cloud.shell(&release), "Not authorized")?;
    wait_for(cloud.bed, "vm", own, ("STATE", "6"))?;
    cloud.expect_untouched(given_away)?;
    cloud.shell(&format!("onepod recover discard service-{service}"))?;

    let (service, [vm]) = cloud.add_service()?;
    cloud.shell(&format!("onevm poweroff {vm}"))?;
    cloud.wait_for_state(service, WARNING)?;
    cloud.shell(&format!("oneflow chown {service} {}", cloud.neighbour.id))?;
    cloud.shell(&format!("oneflow delete {service}"))?;
    cloud.wait_for_end(service)?;
    cloud.expect_vm(vm, cloud.neighbour.id, "6")
}

/// oneadmin gives a service away without its group, which remains that of the administrators.
#[fault]
fn a_service_scales_with_the_rights_of_its_new_owner(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("services of OneFlow") {
        return Ok(());
    }
    let cloud = Cloud::start(bed, 1)?;
    // The vendor's autoscaler ends if it evaluates a policy while no machine has monitoring data.
    let vm = allocate_vm(&cloud.bed.session(), "")?;
    cloud.bed.query(&format!(
        "INSERT INTO opennebula.vm_monitoring VALUES ({vm}, UNIX_TIMESTAMP(), '<MONITORING><ID>{vm}</ID></MONITORING>')"
    ))?;
    let network = "NAME=own VN_MAD=dummy BRIDGE=br0 AR=[TYPE=IP4, IP=192.0.2.1, SIZE=4]";
    cloud.bed.call("one.vntemplate.allocate", &[Text(network)])?;
    let policy = |expression, adjust| json!({"type": "CHANGE", "adjust": adjust, "expression": expression, "period": 1, "period_number": 1});
    let mut definition = service_of(1);
    definition["networks"] = json!({"own": "M|network|||template_id:0"});
    definition["roles"][0]["min_vms"] = 1.into();
    definition["roles"][0]["max_vms"] = 2.into();
    definition["roles"][0]["elasticity_policies"] = json!([policy("LOAD > 8", 1), policy("LOAD < 2", -1)]);
    let values = json!({"networks_values": [{"own": {"template_id": "0"}}]});
    let line = format!(
        "echo '{values}' >/tmp/values && {} /tmp/values",
        instantiation(&definition)
    );
    let (service, [first]) = cloud.run_service(&cloud.shell(&line)?)?;
    cloud.shell(&format!("oneflow chown {service} {}", cloud.owner.id))?;
    let report = |vm, load| cloud.bed.call("one.vm.update", &[Int(vm), Text(load), Int(1)]);

    report(first, "LOAD = 9")?;
    let [_, second] = cloud.wait_for_vms(service)?;
    let owner = format!("<UID>{}</UID><GID>1</GID>", cloud.owner.id);
    expect(&cloud.bed.call("one.vm.info", &[Int(second)])?, &[&owner])?;
    cloud.deploy(second)?;
    cloud.wait_for_state(service, RUNNING)?;

    cloud.give(first, cloud.neighbour.id)?;
    report(first, "LOAD = 1")?;
    cloud.wait_for_state(service, FAILED_SCALING)?;
    cloud.expect_untouched(first)?;
    cloud.wait_for_finding(&format!("1 OneFlow service failed: ID {service}."))?;

    cloud.give(first, cloud.owner.id)?;
    cloud.shell(&format!("oneflow recover {service}"))?;
    cloud.wait_for_vms::<1>(service)?;
    cloud.wait_for_state(service, RUNNING)?;
    cloud.bed.call("one.vn.info", &[Int(0)])?;
    cloud.shell(&format!("oneflow delete {service}"))?;
    cloud.wait_for_end(service)?;
    until("the end of the service's network", DRIVER_TIMEOUT, || {
        expect_refusal(
            cloud.bed.call("one.vn.info", &[Int(0)]),
            "Error getting virtual network",
        )
    })
}

#[fault]
fn a_guest_of_another_user_reaches_only_the_machines_of_its_service(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("OneGate") {
        return Ok(());
    }
    let cloud = Cloud::start(bed, ONE_HOUR)?;
    let (_, [own, of_earlier_image, unmarked]) = cloud.add_service()?;
    let ask = |guest: i64, path: &str| {
        cloud.shell(&format!(
            "curl -s -H 'X-ONEGATE-VMID: {guest}' -H \"X-ONEGATE-TOKEN: $(cat /var/lib/one/vms/{guest}/token.txt)\" 'http://127.0.0.1:5030/{path}'"
        ))
    };
    cloud.give(of_earlier_image, SERVERADMIN)?;
    expect(&ask(of_earlier_image, "service?extended=true")?, &["\"SERVICE\""])?;

    cloud
        .bed
        .call("one.vm.update", &[Int(unmarked), Text("LABELS = other"), Int(0)])?;
    expect(&ask(own, &format!("vms/{unmarked}"))?, &["\"VM\""])?;
    expect(&ask(of_earlier_image, &format!("vms/{own}"))?, &["\"VM\""])?;
    for path in [&format!("vms/{unmarked}"), "service?extended=true"] {
        expect(&ask(of_earlier_image, path)?, &["does not belong to service"])?;
    }
    Ok(())
}

#[fault]
fn a_router_follows_its_service(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("services of OneFlow") {
        return Ok(());
    }
    let cloud = Cloud::start(bed, ONE_HOUR)?;
    cloud
        .bed
        .call("one.template.update", &[Int(0), Text("VROUTER = YES"), Int(1)])?;
    let role = json!({"name": "edge", "type": "vr", "template_id": 0, "cardinality": 1});
    let definition = json!({"name": "routed", "roles": [role]});
    let (service, [vm]) = cloud.run_service(&cloud.shell(&instantiation(&definition))?)?;
    cloud.shell(&format!("oneflow chown {service} {}", cloud.owner.id))?;
    cloud.restart_oneflow_after(|| cloud.interrupt(service, UNDEPLOYING, |_| ()))?;
    cloud.wait_for_end(service)?;
    cloud.expect_vm(vm, cloud.owner.id, "6")
}
