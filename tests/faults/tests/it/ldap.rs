//! Logins by LDAP (section `auth` of `ONEPOD_CONFIG`) with a real server.

use support::ldap::{BASE, Directory, READER, USER};
use support::process::Output;

use crate::prelude::*;

/// Ends a hung wait for a changed Secret. `until` scales it, so it does not check how soon a change acts.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(30);

/// Asks OpenNebula's driver for a user, as oned does. The password is in a file, because arguments are visible to everyone.
fn driver(bed: &TestBed, front_end: &Container, user: &str, password: &str) -> Result<Output> {
    let request = format!("<AUTHN><USERNAME>{user}</USERNAME><SECRET>{password}</SECRET></AUTHN>");
    fs::write(bed.pod.path("-directory").join("request"), request)?;
    front_end.exec(
        &[("LANG", "C.UTF-8")],
        &[
            "sh",
            "-c",
            "/var/lib/one/remotes/auth/ldap/authenticate < /directory/request",
        ],
    )
}

/// Users log in over a verified connection although the first server is away. Wrong passwords and patterns are refused, and so is a
/// server with the certificate of a stranger. A changed password of the reader needs no restart.
#[fault]
fn users_log_in_by_ldap(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/directory")?;
    let volume = bed.pod.path("-directory");
    let mut password = word(16);
    bed.secrets.add("password of the LDAP reader", &password);
    let mut directory = Directory::start(&bed.pod.path("ldap"), &password)?;
    bed.secrets.add("password of the LDAP user", &directory.password);
    fs::write(volume.join("password"), &password)?;
    fs::copy(directory.ca(), volume.join("ca.pem"))?;
    // The server's own certificate did not issue itself.
    fs::copy(
        directory.ca().with_file_name("server.pem"),
        volume.join("stranger.pem"),
    )?;
    let configure = |ca: &str| {
        let server = |host: &str| {
            format!(
                "{{host: {host}, encryption: simple_tls, ca_file: /directory/{ca}, base: '{BASE}', user_field: uid, \
                     user: '{READER}', password_file: /directory/password}}"
            )
        };
        let servers = format!("{{away: {}, main: {}}}", server("127.0.0.9"), server("localhost"));
        fs::write(
            volume.join("config.yaml"),
            format!("auth: {{ldap: {{order: [[away, main]], servers: {servers}}}}}"),
        )
    };
    configure("ca.pem")?;
    bed.pod.set("ONEPOD_CONFIG", "/directory/config.yaml");

    let mut front_end = bed.start_with_data()?;
    let accepted = driver(bed, &front_end, USER, &directory.password)?.success()?;
    ensure!(accepted.starts_with("ldap "), "{accepted}");
    for (user, given) in [(USER, "wrong"), ("*", directory.password.as_str()), ("j*", "")] {
        let refused = driver(bed, &front_end, user, given)?;
        ensure!(refused.code != 0, "{user}: {}", refused.text());
    }
    password = word(16);
    bed.secrets.add("new password of the LDAP reader", &password);
    directory.set_reader_password(&password)?;
    fs::write(volume.join("password"), &password)?;
    until("a login with the new password", RELOAD_TIMEOUT, || {
        driver(bed, &front_end, USER, &directory.password)?.success()
    })?;
    front_end.stop()?;

    configure("stranger.pem")?;
    let mut front_end = bed.start_in_new_pod()?;
    let refused = driver(bed, &front_end, USER, &directory.password)?;
    ensure!(refused.code != 0, "{refused:?}");
    expect(&refused.text(), &["certificate verify failed"])?;
    front_end.stop()
}
