//! Users' passwords and tokens pass through all services, and none reaches the container's output.

use serde_json::{Value, json};

use super::{Tenant, create_datastore, start_with_host, wait_for};
use crate::prelude::*;

/// Short, because oned logs only the start of each argument.
const CANARY: &str = "c4n4ry";

#[fault]
fn users_secrets_stay_out_of_the_log(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the logs of the services") {
        return Ok(());
    }
    bed.pod.set("OPENNEBULA_ADVERTISED_ADDRESS", "192.0.2.1");
    bed.pod.set("ONEPOD_IMAGE_MIRRORS", "127.0.0.1");
    let mut front_end = start_with_host(bed)?;
    let tenant = Tenant::create(bed)?;
    let hook = "NAME = all TYPE = api CALL = one.vm.update COMMAND = /bin/echo ARGUMENTS = $API";
    bed.call("one.hook.allocate", &[Text(hook)])?;
    let mut tokens = vec![use_api(bed, &tenant)?, use_servers(&front_end, &tenant)?];
    tokens.push(use_sunstone(&tenant)?);
    for line in [
        "worker: user.passwd, (omitted)",
        "one.user.passwd result SUCCESS",
        "EXECUTE SUCCESS 0 0 (omitted)",
    ] {
        front_end.wait_output(line)?;
    }
    front_end.stop()?;
    let starts = tokens.iter().filter_map(|token| token.get(..12));
    let secrets: Vec<&str> = starts.chain([CANARY, &tenant.password]).collect();
    let output = front_end.output();
    let leaks: Vec<&str> = output
        .lines()
        .filter(|line| secrets.iter().any(|secret| line.contains(secret)))
        .collect();
    ensure!(secrets.len() == 5 && leaks.is_empty(), "{leaks:#?}");
    Ok(())
}

/// Returns a login token.
fn use_api(bed: &TestBed, tenant: &Tenant) -> Result<String> {
    let context = format!("CONTEXT = [TOKEN = YES, PASSWORD = {CANARY}]");
    allocate_vm(&tenant.login(), &format!("A = {CANARY}\n{context}"))?;
    let system = create_datastore(bed, "TYPE = SYSTEM_DS TM_MAD = dummy")?;
    bed.call("one.vm.deploy", &[Int(0), Int(0), Bool(false), Int(system)])?;
    wait_for(bed, "vm", 0, ("LCM_STATE", "3"))?;
    ensure!(allocate_vm(&tenant.login(), &format!("CONTEXT = [A = \"\n{CANARY} $B[\"]")).is_err());
    let image =
        format!("NAME = signed PATH = \"http://a:{CANARY}@127.0.0.1:8080/status?sig={CANARY}\" MD5 = 00");
    let datastore = create_datastore(bed, "DS_MAD = fs TM_MAD = shared")?;
    tenant.call("one.image.allocate", &[Text(&image), Int(datastore)])?;
    wait_for(bed, "image", 0, ("STATE", "5"))?;
    let login = |token, seconds| {
        tenant.call(
            "one.user.login",
            &[Text(&tenant.name), Text(token), Int(seconds), Int(-1)],
        )
    };
    ensure!(login(CANARY, 0).is_err());
    login("", 3600)
}

/// Returns the guest's token for OneGate.
fn use_servers(front_end: &Container, tenant: &Tenant) -> Result<String> {
    let curl = |options: &[&str], url: &str, body: &str| {
        front_end.run(
            &[
                &["curl", "-so", "/dev/null", "-w", "%{http_code}", "-d", body, url],
                options,
            ]
            .concat(),
        )
    };
    let flow = "http://127.0.0.1:2474/service_template";
    tenant.call(
        "one.template.allocate",
        &[Text("NAME = role CPU = 1 MEMORY = 64")],
    )?;
    let role = json!({"name": "a", "type": "vm", "template_id": 0});
    for (body, is_valid) in [
        (
            json!({"description": CANARY, "name": "a", "roles": [role]}).to_string(),
            true,
        ),
        (json!({"description": CANARY}).to_string(), false),
        (
            json!({"name": "b", "roles": [{"password": CANARY}]}).to_string(),
            false,
        ),
        (json!([CANARY]).to_string(), false),
        (format!("{{\n\"password\": {CANARY}}}"), false),
    ] {
        let status = curl(&["-u", &tenant.login()], flow, &body)?;
        ensure!(status.starts_with('2') == is_valid, "{status} for {body}");
    }
    ensure!(!curl(&["-u", &format!("{}:{CANARY}", tenant.name)], flow, "{}")?.starts_with('2'));
    let token = front_end
        .run(&["cat", "/var/lib/one/vms/0/token.txt"])?
        .trim()
        .to_owned();
    for (token, body, status) in [
        (token.as_str(), "A=", "200"),
        (&token, "A=[", "500"),
        (CANARY, "A=", "401"),
    ] {
        let options = [
            "-XPUT",
            "-HX-ONEGATE-VMID: 0",
            &format!("-HX-ONEGATE-TOKEN: {token}"),
        ];
        expect(
            &curl(&options, "http://127.0.0.1:5030/vm", &format!("{body}{CANARY}"))?,
            &[status],
        )?;
    }
    Ok(token)
}

/// Returns a login token.
fn use_sunstone(tenant: &Tenant) -> Result<String> {
    let update = |template: String| json!({"replace": 1, "template": template}).to_string();
    tenant
        .sunstone("PUT vm/update/0", &update(format!("A=1\nB={CANARY}")))?
        .success()?;
    for (request, body) in [
        (
            "PUT vm/update/0".to_owned(),
            update(format!("A=\"\u{1b}\"\nB={CANARY}")),
        ),
        ("POST auth".to_owned(), format!("{{\"token\": {CANARY}}}")),
        (
            "POST auth".to_owned(),
            json!({"user": tenant.name, "token": CANARY}).to_string(),
        ),
        (format!("GET marketapp/download/0?token={CANARY}"), String::new()),
    ] {
        ensure!(tenant.sunstone(&request, &body)?.status != 200, "{request}");
    }
    let login = json!({"user": tenant.name, "token": "", "expire": 3600, "gid": 1});
    let answer: Value = serde_json::from_str(
        &tenant
            .sunstone("POST user/login", &login.to_string())?
            .success()?,
    )?;
    let password = json!({"password": CANARY}).to_string();
    tenant
        .sunstone(&format!("PUT user/passwd/{}", tenant.id), &password)?
        .success()?;
    Ok(answer["data"]
        .as_str()
        .context("no token")?
        .trim_matches('"')
        .to_owned())
}
