//! What a cloud has from a time without onepod's guards: tokens of oned's generator, server drivers, and a key that tenants could read.

use support::random::hexadecimal;

use super::*;

const RUNNING: (&str, &str) = ("LCM_STATE", "3");
const POWERED_OFF: (&str, &str) = ("STATE", "8");

/// The first check runs beside the start.
fn findings(front_end: &Container) -> Result<String> {
    front_end.run_timer("check-accounts")?.success()?;
    Ok(front_end.exec(&[], &["onepod", "status"])?.text())
}

fn expect_no_finding(front_end: &Container) -> Result<()> {
    let findings = findings(front_end)?;
    let is_named = |words: &&str| findings.contains(words);
    ensure!(
        !["one_key", "guessed", "server driver"].iter().any(is_named),
        "{findings}"
    );
    Ok(())
}

fn token_password(bed: &TestBed, user: i64) -> Result<String> {
    Ok(text(&bed.call("one.user.info", &[Int(user)])?, "TOKEN_PASSWORD").to_owned())
}

/// Gives the user one in the form of oned's, and returns it.
fn weaken_token_password(bed: &TestBed, user: i64) -> Result<String> {
    let weak = hexadecimal(64);
    bed.call(
        "one.user.update",
        &[Int(user), Text(&format!("TOKEN_PASSWORD = {weak}")), Int(1)],
    )?;
    Ok(weak)
}

#[fault]
fn only_a_cloud_with_a_past_has_findings(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_services()?;
    let user = bed.call("one.user.allocate", &opennebula::new_user("alice", &word(16)))?;
    expect_no_finding(&front_end)?;
    for id in [0, 1, user.parse()?] {
        let password = token_password(bed, id)?;
        ensure!(
            password.contains(char::is_uppercase),
            "user {id} has oned's TOKEN_PASSWORD"
        );
    }

    bed.query(&format!(
        "USE opennebula; DELETE FROM system_attributes WHERE name = 'ONEPOD_KEY_SETTLED';
         UPDATE user_pool SET body = REPLACE(body, '[core]', '[server_cipher]') WHERE oid = {user}"
    ))?;
    let driver = format!("1 user outside the group oneadmin with a server driver: ID {user}.");
    expect(
        &findings(&front_end)?,
        &[&driver, "could read one_key", "rotate one-key --settled"],
    )?;
    bed.call("one.user.delete", &[Int(user.parse()?)])?;
    expect(&findings(&front_end)?, &["could read one_key"])?;
    front_end.run(&["onepod", "rotate", "one-key", "--settled"])?;
    expect_no_finding(&front_end)
}

#[fault]
fn tokens_of_oned_go_without_harm_to_guests(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("login tokens and OneGate") {
        return Ok(());
    }
    let with_onegate = DUMMY_HYPERVISOR.replacen('{', "{ONEGATE_ENDPOINT: 'http://127.0.0.1:5030', ", 1);
    bed.pod.set_config(&with_onegate)?;
    let front_end = bed.start_services()?;
    let dummy = Text("dummy");
    bed.call("one.host.allocate", &[Text("self"), dummy, dummy, Int(-1)])?;
    expect_no_finding(&front_end)?;
    bed.call("one.datastore.update", &[Int(0), Text("TM_MAD = dummy"), Int(1)])?;
    wait_for(bed, "host", 0, ("STATE", "2"))?;
    let tenant = Tenant::create(bed)?;
    let weak = weaken_token_password(bed, tenant.id)?;
    let guest = "CPU = 0.1 MEMORY = 64 CONTEXT = [TOKEN = yes, CREATED_BY = 77]";
    tenant.call("one.vm.allocate", &[Text(guest), Bool(true)])?;
    bed.call("one.vm.deploy", &[Int(0), Int(0), Bool(false), Int(0)])?;
    wait_for(bed, "vm", 0, RUNNING)?;
    let ask_onegate = || {
        let request = "curl -sf -H 'X-ONEGATE-VMID: 0' -H \"X-ONEGATE-TOKEN: $(cat ~/vms/0/token.txt)\" http://127.0.0.1:5030/vm";
        front_end.run(&["sh", "-c", request])
    };
    let of_guests = format!("tokens for OneGate may be guessed: ID {}.", tenant.id);
    expect(&findings(&front_end)?, &[&of_guests])?;
    ask_onegate()?;

    tenant.call("one.vm.action", &[Text("poweroff-hard"), Int(0)])?;
    wait_for(bed, "vm", 0, POWERED_OFF)?;
    expect_no_finding(&front_end)?;
    ensure!(
        token_password(bed, tenant.id)? != weak,
        "TOKEN_PASSWORD has stayed"
    );
    ensure!(ask_onegate().is_err(), "the old token works");
    tenant.call("one.vm.action", &[Text("resume"), Int(0)])?;
    wait_for(bed, "vm", 0, RUNNING)?;
    ask_onegate()?;

    let tokens = [hexadecimal(64), word(64)];
    for token in &tokens {
        tenant.call(
            "one.user.login",
            &[Text(&tenant.name), Text(token), Int(-1), Int(-1)],
        )?;
    }
    let works = |token: &String| {
        opennebula::call(&format!("{}:{token}", tenant.name), "one.user.info", &[Int(-1)]).is_ok()
    };
    weaken_token_password(bed, tenant.id)?;
    let of_login = format!("a login token that may be guessed: ID {}.", tenant.id);
    expect(&findings(&front_end)?, &[&of_login, &of_guests])?;
    ensure!(tokens.iter().all(works), "the check has revoked a token");
    expect(
        &front_end.run(&["onepod", "rotate", "tokens", &tenant.id.to_string()])?,
        &["revoked 1 login token, and replaced TOKEN_PASSWORD"],
    )?;
    ensure!(
        tokens.each_ref().map(works) == [false, true],
        "the wrong tokens work"
    );
    expect_no_finding(&front_end)
}
