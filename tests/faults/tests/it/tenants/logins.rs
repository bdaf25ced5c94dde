//! The tokens of serveradmin, with which Sunstone, OneFlow and portals act for their users.

use support::opennebula::{call, new_user};
use support::random::hexadecimal;

use super::{DRIVER_TIMEOUT, Tenant, expect_refusal, text};
use crate::prelude::*;

#[fault]
fn no_session_has_a_token_of_serveradmin(bed: &mut TestBed) -> Result<()> {
    const RESPONSE: &str =
        r#"<Response><Assertion><Subject><NameID Format="a">anna</NameID></Subject></Assertion></Response>"#;
    if !bed.has_real_packages_for("the sessions of FireEdge") {
        return Ok(());
    }
    let front_end = bed.start_services()?;
    let password = process::feed(Command::new("base64").arg("--wrap=0"), RESPONSE)?;
    bed.call("one.user.allocate", &new_user("anna", &password))?;
    front_end
        .run(&["node", "-e", include_str!("sessions.cjs"), "anna", &password])
        .map(drop)
}

#[fault]
fn the_status_follows_a_new_format_of_tokens(bed: &mut TestBed) -> Result<()> {
    const LIBRARY: &str = "usr/lib/one/ruby/opennebula/server_cipher_auth.rb";
    if !bed.has_real_packages_for("the driver of serveradmin") {
        return Ok(());
    }
    let original = bed.image.read(LIBRARY)?;
    let changed = original.replace("aes-256-cbc", "aes-256-ctr");
    ensure!(changed != original);
    bed.image.write(LIBRARY, &changed, 0o644)?;
    let front_end = bed.start_services()?;
    let expect_login = |expected: &str| {
        until("the status's login", DRIVER_TIMEOUT, || {
            front_end.exec(&[], &["onepod", "status"])?;
            let found = front_end.status()?["inventory"]["counts"]["service_login"].take();
            ensure!(found == expected, "{found}");
            Ok(())
        })
    };
    expect_login("works")?;
    front_end.run(&[
        "sh",
        "-c",
        "echo 'exit 1' >remotes/auth/server_cipher/authenticate",
    ])?;
    expect_login("rejected")
}

#[fault]
fn only_administrators_act_for_others_with_whole_tokens(bed: &mut TestBed) -> Result<()> {
    const TOKEN: &str = "require 'load_opennebula_paths'; require 'opennebula/server_cipher_auth'
        print OpenNebula::ServerCipherAuth.new('portal', 'secret').login_token(ARGV[0], 'oneadmin')";
    if !bed.has_real_packages_for("the server drivers") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "fireedge,oneflow,onegate");
    let front_end = bed.start_services()?;
    front_end.run(&[
        "oneuser",
        "create",
        "portal",
        "secret",
        "--sha256",
        "--driver",
        "server_cipher",
    ])?;
    // oned remembers a token that it has accepted, so each login has another end.
    let log_in = |end: &str| {
        let session = front_end.run(&["ruby", "-I/usr/lib/one/ruby", "-e", TOKEN, end])?;
        call(&session, "one.user.info", &[Int(-1)])
    };
    let refusal = "couldn't be authenticated";
    expect_refusal(log_in("4000000001"), refusal)?;
    front_end.run(&["oneuser", "addgroup", "portal", "oneadmin"])?;
    ensure!(text(&log_in("4000000002")?, "NAME") == "oneadmin");
    for end in ["4000000003 ", "4000000004x", "a:b:4000000005", "1"] {
        expect_refusal(log_in(end), refusal).context(end)?;
    }
    front_end.run(&["oneuser", "delgroup", "portal", "oneadmin"])?;
    expect_refusal(log_in("4000000006"), refusal)
}

#[fault]
fn oneflow_acts_only_in_the_groups_of_its_user(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the logins of OneFlow") {
        return Ok(());
    }
    let front_end = bed.start_services()?;
    let tenant = Tenant::create(bed)?;
    let status = |secret: &str| {
        let login = format!("{}:{secret}", tenant.name);
        let url = "http://127.0.0.1:2474/service_template";
        front_end.run(&[
            "curl",
            "-so",
            "/dev/null",
            "-w",
            "%{http_code}",
            "-u",
            &login,
            url,
        ])
    };
    let token = |group| {
        let arguments = [Text(&tenant.name), Text(""), Int(3600), Int(group)];
        tenant.call("one.user.login", &arguments)
    };
    for secret in [tenant.password.clone(), token(-1)?, token(1)?] {
        expect(&status(&secret)?, &["200"])?;
    }
    let other = bed.call("one.group.allocate", &[Text("other")])?;
    let secret = hexadecimal(16);
    bed.call("one.user.passwd", &[Int(tenant.id), Text(&secret)])?;
    let attribute = format!("LOGIN_TOKEN = [TOKEN = {secret}, EGID = {other}]");
    bed.call("one.user.update", &[Int(tenant.id), Text(&attribute), Int(1)])?;
    expect(&status(&secret)?, &["401"])
}
