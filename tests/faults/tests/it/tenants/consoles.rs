//! The tokens of consoles.

use serde_json::Value;

use super::{Tenant, create_datastore, start_with_host, wait_for};
use crate::prelude::*;

pub(crate) const PASSWORD: &str = "ofvnc";
pub(crate) const GUEST: &str = "CPU = 0.1 MEMORY = 64 GRAPHICS = [TYPE = VNC, PASSWD = ofvnc]";
const REFUSED: &str = "refused";

/// Prints the token of its argument as it would be an hour later.
const AGE_TOKEN: &str = r#"
    const { decrypt, deriveKey, encrypt } = require("/usr/share/onepod/encryption.cjs");
    const key = deriveKey(fs.readFileSync("/var/lib/one/.one/sunstone_auth", "utf8").trim(), "onepod console");
    const claims = JSON.parse(decrypt(process.argv[1], key));
    encrypt(JSON.stringify({ ...claims, expires: claims.expires - 60 * 60 * 1000 }), key)"#;

/// The VNC password that the guacd of this front-end gets for a token, or "refused".
pub(crate) fn open(front_end: &Container, url: &str, token: &str) -> Result<String> {
    let script = include_str!("open_console.cjs");
    let shown = front_end.run(&["timeout", "120", "node", "-e", script, "--", url, token])?;
    Ok(shown.trim().to_owned())
}

/// The token in FireEdge's answer.
pub(crate) fn token_in(answer: &str) -> Result<String> {
    let answer: Value = serde_json::from_str(answer)?;
    Ok(answer["data"].as_str().context("no token")?.to_owned())
}

#[fault]
fn a_token_opens_only_a_console_that_its_user_has_now(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the consoles of FireEdge") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "guacd,oneflow,onegate");
    let mut front_end = start_with_host(bed)?;
    let (owner, other) = (Tenant::create(bed)?, Tenant::create(bed)?);
    let system = create_datastore(bed, "TYPE = SYSTEM_DS TM_MAD = dummy")?;
    for template in [GUEST, "CPU = 0.1 MEMORY = 64", GUEST] {
        owner.call("one.vm.allocate", &[Text(template), Bool(true)])?;
    }
    for id in [0, 1] {
        bed.call("one.vm.deploy", &[Int(id), Int(0), Bool(false), Int(system)])?;
        wait_for(bed, "vm", id, ("LCM_STATE", "3"))?;
    }
    let token_of = |id: i64| {
        let answer = owner.sunstone(&format!("GET vm/{id}/guacamole/vnc"), "")?;
        token_in(&answer.success()?)
    };
    let expect_shown = |case: &str, token: &str, expected: &str| {
        let shown = open(&front_end, "ws://127.0.0.1:2616/fireedge/guacamole", token)?;
        ensure!(shown == expected, "{case}: {shown}");
        Ok(())
    };

    let token = token_of(0)?;
    expect_shown("a running guest", &token, PASSWORD)?;
    expect_shown("a guest without graphics", &token_of(1)?, REFUSED)?;
    expect_shown("a machine on hold", &token_of(2)?, REFUSED)?;
    ensure!(token != token_of(0)?, "the encryption repeats itself");
    let old = front_end.run(&["node", "-p", AGE_TOKEN, "--", &token])?;
    expect_shown("an old token", old.trim(), REFUSED)?;
    expect_shown("a second connection", &token, PASSWORD)?;
    bed.call("one.vm.chown", &[0, other.id, -1].map(Int))?;
    expect_shown("a former owner", &token, REFUSED)?;
    front_end.wait_output("the token for the machine 0 has expired")
}
