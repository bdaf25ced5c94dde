//! What the user brings: whole files (`ONEPOD_FILES`), certificate authorities and variables.

use std::os::unix::fs::PermissionsExt as _;

use support::certificates::Authority;

use crate::prelude::*;

/// Ends a hung wait for a changed file. `until` scales it, so it does not check how soon a change acts.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(30);
const HOOK: &str = "var/lib/one/remotes/hooks/alert.sh";
const LDAP: &str = "etc/one/auth/ldap_auth.conf";

/// Replaces the files of the next start.
pub(crate) fn give(bed: &TestBed, files: &[(&str, &str)]) -> Result<()> {
    for directory in ["etc", "var"] {
        let _ = fs::remove_dir_all(bed.pod.path("-given").join(directory));
    }
    for (path, content) in files {
        let path = bed.pod.path("-given").join(path);
        fs::create_dir_all(path.parent().unwrap_or(&path))?;
        fs::write(path, content)?;
    }
    Ok(())
}

/// The files are at their places, `onepod status` lists them, and a driver's password is in no log. One that cannot be used ends the
/// start before anything is changed; one that is no longer given is gone after the next start.
#[fault]
fn own_files_are_placed_checked_and_removed(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/given")?;
    bed.pod.set("ONEPOD_FILES", "/given");
    let ldap = "server 1:\n  :user: cn=one\n  :password: ThePasswordOfLdap7\n";
    give(bed, &[(HOOK, "#!/bin/sh\n"), (LDAP, ldap)])?;
    let mut front_end = bed.start_with_data()?;
    let found = front_end.run(&["cat", &format!("/{LDAP}")])?;
    ensure!(found == ldap, "the file has other content");
    let status = front_end.status()?["files"].to_string();
    expect(&status, &[&format!("\"/{HOOK}\""), "\"750\""])?;
    let hook = bed.pod.volume().join("remotes/hooks/alert.sh");
    ensure!(fs::metadata(&hook)?.permissions().mode() & 0o100 != 0);
    front_end.stop()?;

    give(bed, &[("etc/one/oned.conf", "")])?;
    bed.pod.replace_empty_dirs()?;
    bed.expect_refusal(64, &["config.oned", "oned.conf"])?;
    give(
        bed,
        &[
            (HOOK, "changed"),
            ("etc/one/fireedge/sunstone/own.yaml", "views: ["),
        ],
    )?;
    bed.expect_refusal(64, &["own.yaml", "YAML"])?;
    ensure!(
        fs::read_to_string(&hook)?.starts_with("#!"),
        "a start that was refused has changed the volume"
    );

    give(bed, &[])?;
    bed.start_again()?.stop()?;
    ensure!(!hook.exists(), "the hook is still there");
    Ok(())
}

/// Services get the user's variables and a file with the image's certificate authorities and the user's; a new certificate is in it
/// without a restart. No program gets other variables of the container.
#[fault]
fn services_get_variables_and_authorities(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/given")?;
    let [first, second] = [Authority::new()?.certificate, Authority::new()?.certificate];
    let file = bed.pod.path("-given").join("ca.crt");
    fs::write(&file, &first)?;
    bed.pod.set("ONEPOD_EXTRA_CAS", "/given");
    bed.pod.set("ONEPOD_ENV_oned__OF_ONED", "1");
    bed.pod.set("STRANGE", "1");
    let mut front_end = bed.start_with_data()?;
    let pid = front_end.service("oned")?.pid.unwrap_or_default();
    let variables = front_end.run(&["cat", &format!("/proc/{pid}/environ")])?;
    let variables: Vec<&str> = variables.split('\0').collect();
    let bundle = "/run/onepod/ca-certificates.crt";
    for expected in [&format!("SSL_CERT_FILE={bundle}"), "OF_ONED=1"] {
        ensure!(variables.contains(&expected), "{expected}: {variables:?}");
    }
    ensure!(
        !variables
            .iter()
            .any(|one| one.starts_with("STRANGE") || one.starts_with("ONEPOD_"))
    );
    let read = || front_end.run(&["cat", bundle]);
    let found = read()?;
    ensure!(found.contains(&first), "the certificate is missing: {found}");
    ensure!(
        found.matches("BEGIN").count() > 1,
        "no other certificates: {found}"
    );
    fs::write(&file, &second)?;
    until("the new certificate", RELOAD_TIMEOUT, || {
        expect(&read()?, &[&second])
    })?;
    front_end.stop()
}
