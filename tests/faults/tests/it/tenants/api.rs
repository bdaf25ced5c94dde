//! Every call passes the filter: a tenant gets no secret and no further rights from oned's API, and does not stop oned.

use std::io::Write as _;
use std::net::TcpStream;

use support::opennebula::{API, call, text};

use super::{Tenant, create_datastore, expect_refusal, start_with_host};
use crate::prelude::*;

const NOT_AUTHENTICATED: &str = "couldn't be authenticated";

/// Runs a Ruby expression with the vendor's client of gRPC as `client`, and returns its value or the message of its error.
fn by_grpc(front_end: &Container, login: &str, expression: &str) -> Result<String> {
    let script = format!(
        "require 'load_opennebula_paths'; require 'opennebula'; require 'opennebula/lib/grpc_client'
         client = OpenNebula::GRPCClient.new(ENV['LOGIN'], 'localhost:2634')
         result = {expression}
         puts OpenNebula.is_error?(result) ? result.message : result"
    );
    front_end
        .exec(&[("LOGIN", login)], &["ruby", "-e", &script])?
        .success()
}

fn has_grpc(bed: &TestBed) -> bool {
    let has_grpc = bed
        .image
        .read("usr/lib/one/ruby/opennebula/grpc/shared_pb.rb")
        .is_ok();
    if !has_grpc {
        println!("skipped: calls by gRPC: the packages were built without it");
    }
    has_grpc
}

/// A tenant who administers a group of their own.
fn group_administrator(bed: &TestBed) -> Result<Tenant> {
    let tenant = Tenant::create(bed)?;
    let group = bed.call("one.group.allocate", &[Text(&word(8))])?.parse()?;
    bed.call("one.user.chgrp", &[Int(tenant.id), Int(group)])?;
    bed.call("one.group.addadmin", &[Int(group), Int(tenant.id)])?;
    Ok(tenant)
}

#[fault]
fn no_client_passes_the_filter_by(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_services()?;
    let zone = bed.call("one.zone.info", &[Int(0)])?;
    expect(&zone, &["http://localhost:2633/RPC2"])?;
    ensure!(!zone.contains("1263"), "Sunstone would call oned itself: {zone}");
    ensure!(
        TcpStream::connect("127.0.0.3:12633").is_err(),
        "oned listens on all addresses"
    );

    let idle = (0..100).map(|_| {
        let mut stream = TcpStream::connect(std::net::SocketAddr::from(API))?;
        stream.write_all(b"POST /RPC2 HTTP/1.1\r\n")?;
        Ok(stream)
    });
    let _idle: Vec<_> = idle.collect::<Result<_>>()?;
    let tenant = Tenant::create(bed)?;
    front_end.wait_output(&format!(
        "api: user=oneadmin method=one.user.allocate object={} outcome=ok",
        tenant.id
    ))?;
    expect_refusal(
        call(&format!("{}:wrong", tenant.name), "one.user.info", &[Int(-1)]),
        NOT_AUTHENTICATED,
    )?;
    front_end.wait_output(&format!(
        "api: user={} method=one.user.info outcome=login-refused",
        tenant.name
    ))
}

#[fault]
fn the_log_names_who_has_terminated_a_machine(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("Sunstone's calls") {
        return Ok(());
    }
    let mut front_end = bed.start_services()?;
    let tenant = Tenant::create(bed)?;
    let line = |vm| {
        format!(
            "api: user={} method=one.vm.action action=terminate object={vm} outcome=ok",
            tenant.name
        )
    };
    let vm = allocate_vm(&tenant.login(), "")?;
    tenant
        .sunstone(&format!("PUT vm/action/{vm}"), r#"{"action": "terminate"}"#)?
        .success()?;
    front_end.wait_output(&line(vm))?;
    if has_grpc(bed) {
        let vm = allocate_vm(&tenant.login(), "")?;
        by_grpc(
            &front_end,
            &tenant.login(),
            &format!("client.call('vm.action', 'terminate', {vm})"),
        )?;
        front_end.wait_output(&line(vm))?;
        by_grpc(&front_end, "nobody:wrong", "client.call('vm.info', 0, false)")?;
        front_end.wait_output("api: user=nobody method=one.vm.info outcome=login-refused")?;
    }
    Ok(())
}

#[fault]
fn only_an_administrator_reads_the_key(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("oned's configuration") {
        return Ok(());
    }
    let front_end = bed.start_services()?;
    let tenant = Tenant::create(bed)?;
    let key = fs::read_to_string(bed.pod.volume().join(".one/one_key"))?;
    expect(&bed.call("one.system.config", &[])?, &[key.trim()])?;
    let series = format!(
        "require 'xmlrpc/client'; p XMLRPC::Client.new2('http://127.0.0.1:2633/RPC2').multicall(['one.system.config', '{}'])",
        tenant.login()
    );
    let mut answers = vec![
        tenant.call("one.system.config", &[])?,
        tenant.sunstone("GET system/config", "")?.success()?,
        front_end.run(&["ruby", "-e", &series])?,
    ];
    if has_grpc(bed) {
        answers.push(by_grpc(
            &front_end,
            &tenant.login(),
            "client.call('system.config')",
        )?);
    }
    for (number, answer) in answers.iter().enumerate() {
        ensure!(
            answer.contains("DEFAULT_COST") && !answer.contains(key.trim()),
            "answer {number}"
        );
    }
    Ok(())
}

#[fault]
fn the_secret_of_a_datastore_is_encrypted(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("encrypted attributes") {
        return Ok(());
    }
    let _front_end = bed.start_services()?;
    let tenant = Tenant::create(bed)?;
    let secret = word(20);
    let template =
        format!("TYPE = BACKUP_DS DS_MAD = dummy TM_MAD = - RESTIC_S3_SECRET_ACCESS_KEY = {secret}");
    let datastore = [Int(create_datastore(bed, &template)?), Bool(true)];
    let seen = tenant.call("one.datastore.info", &datastore)?;
    ensure!(
        seen.contains("RESTIC_S3_SECRET_ACCESS_KEY") && !seen.contains(&secret),
        "{seen}"
    );
    expect(&bed.call("one.datastore.info", &datastore)?, &[&secret])
}

#[fault]
fn a_groups_administrator_gives_no_server_driver(bed: &mut TestBed) -> Result<()> {
    const REFUSAL: &str = "Only members of the group oneadmin";
    if !bed.has_real_packages_for("the drivers of users") {
        return Ok(());
    }
    let front_end = bed.start_services()?;
    let tenant = group_administrator(bed)?;
    let new_user = |name, driver| {
        [
            Text(name),
            Text("a-password"),
            Text(driver),
            support::opennebula::Value::Empty,
        ]
    };
    expect_refusal(
        tenant.call("one.user.allocate", &new_user("portal", "server_cipher")),
        REFUSAL,
    )?;
    let member = tenant
        .call("one.user.allocate", &new_user("member", "core"))?
        .parse()?;
    expect_refusal(
        tenant.call("one.user.chauth", &[Int(member), Text("server_x509"), Text("")]),
        REFUSAL,
    )?;
    let body = r#"{"username": "portal", "password": "a-password", "driver": "server_cipher", "group": []}"#;
    expect(&tenant.sunstone("POST user/allocate", body)?.body, &[REFUSAL])?;
    if has_grpc(bed) {
        let allocate = "client.call('user.allocate', 'portal', 'a-password', 'server_cipher', [])";
        expect(&by_grpc(&front_end, &tenant.login(), allocate)?, &[REFUSAL])?;
    }
    bed.call("one.user.allocate", &new_user("portal", "server_cipher"))
        .map(drop)
}

#[fault]
fn only_a_server_lends_a_group(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the sessions of servers") {
        return Ok(());
    }
    let front_end = bed.start_services()?;
    let tenant = Tenant::create(bed)?;
    let with_group = |secret: &str| format!("serveradmin:{}:0:{secret}", tenant.name);
    tenant.call("one.user.info", &[Int(-1)])?;
    expect_refusal(
        call(&with_group(&tenant.password), "one.acl.info", &[]),
        NOT_AUTHENTICATED,
    )?;

    let portal = format!(
        "require 'load_opennebula_paths'; require 'opennebula'; require 'opennebula/server_cipher_auth'
         puts OpenNebula::ServerCipherAuth.new_client(*File.read('/var/lib/one/.one/sunstone_auth').strip.split(':', 2))
                                          .login_token(Time.now.to_i + 600, '{}').split(':').last",
        tenant.name
    );
    let token = front_end.run(&["ruby", "-e", &portal])?;
    call(&with_group(token.trim()), "one.acl.info", &[]).map(drop)
}

#[fault]
fn new_tokens_are_not_those_of_oned(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("oned's secrets") {
        return Ok(());
    }
    let front_end = bed.start_services()?;
    let tenant = Tenant::create(bed)?;
    let user = tenant.call("one.user.info", &[Int(-1)])?;
    let mut secrets = vec![
        text(&user, "TOKEN_PASSWORD")
            .trim_start_matches("<![CDATA[")
            .trim_end_matches("]]>")
            .to_owned(),
    ];
    let mut tokens = vec![tenant.call(
        "one.user.login",
        &[Text(&tenant.name), Text(""), Int(600), Int(-1)],
    )?];
    let body = format!(
        r#"{{"user": "{}", "token": "", "expire": 600, "gid": -1}}"#,
        tenant.name
    );
    let answer: serde_json::Value =
        serde_json::from_str(&tenant.sunstone("POST user/login", &body)?.success()?)?;
    tokens.push(answer["data"].as_str().context("no token")?.to_owned());
    if has_grpc(bed) {
        let login = format!("client.call('user.login', '{}', '', 600, -1)", tenant.name);
        tokens.push(by_grpc(&front_end, &tenant.login(), &login)?.trim().to_owned());
    }
    for token in &tokens {
        call(&format!("{}:{token}", tenant.name), "one.user.info", &[Int(-1)])?;
    }
    secrets.extend(tokens);
    for secret in secrets {
        ensure!(
            secret.len() == 64 && !secret.bytes().all(|byte| byte.is_ascii_hexdigit()),
            "{secret}"
        );
    }
    Ok(())
}

#[fault]
fn oned_gets_only_what_it_can_process(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("what oned can process") {
        return Ok(());
    }
    let front_end = start_with_host(bed)?;
    let oned = front_end.service("oned")?;
    let tenant = Tenant::create(bed)?;
    let vm = allocate_vm(&tenant.login(), "NAME = web")?;
    let search = |terms| {
        tenant.call(
            "one.vmpool.info",
            &[Int(-2), Int(-1), Int(-1), Int(-1), Text(terms)],
        )
    };
    expect(&search("VM.NAME=web")?, &["<NAME>web<"])?;
    expect_refusal(search("="), "Each term of a search")?;
    expect(
        &tenant.sunstone("GET vmpool/info?filterByKey=%3D", "")?.body,
        &["Each term of a search"],
    )?;
    let update = |template| tenant.call("one.vm.update", &[Int(vm), Text(template), Int(1)]);
    expect_refusal(update("<TEMPLATE><A:B>1</A:B></TEMPLATE>"), "The attribute A:B")?;
    expect_refusal(
        update("<TEMPLATE><A>]]&gt;&lt;![CDATA[</A></TEMPLATE>"),
        "cannot store a text",
    )?;

    let network = "NAME = own VN_MAD = dummy BRIDGE = br0 AR = [TYPE = IP4, IP = 192.0.2.1, SIZE = 4, DNS = 192.0.2.53]";
    let network = bed.call("one.vn.allocate", &[Text(network), Int(-1)])?.parse()?;
    super::wait_for(bed, "vn", network, ("STATE", "1"))?;
    bed.call("one.vn.chown", &[Int(network), Int(tenant.id), Int(-1)])?;
    let change = |method, template| tenant.call(method, &[Int(network), Text(template)]);
    change("one.vn.hold", "LEASES = [IP = 192.0.2.2]")?;
    let with_gateway = "AR = [AR_ID = 0, DNS = 192.0.2.53, GATEWAY = 192.0.2.254]";
    expect_refusal(change("one.vn.update_ar", with_gateway), "has a lease on hold")?;
    change("one.vn.update_ar", "AR = [AR_ID = 0, DNS = 192.0.2.53, SIZE = 8]")?;
    change("one.vn.release", "LEASES = [IP = 192.0.2.2]")?;
    change("one.vn.update_ar", with_gateway)?;
    let network = tenant.call("one.vn.info", &[Int(network)])?;
    expect(&network, &["<SIZE><![CDATA[8]]>", "192.0.2.254"])?;
    front_end.expect_not_restarted(&oned)
}
