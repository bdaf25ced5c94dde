//! `kubectl opennebula` as users install it, with two releases in one namespace.

use std::fs;
use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use serde_json::json;
use support::process::{Output, Running, output};
use support::{http, leaks, ports, random};

use crate::cluster::{READY_TIMEOUT, until};
use crate::expect::expect_words;
use crate::pod::{describe, is_ready, restarts};
use crate::release::{PASSWORD, Release, scenario, vm_values};
use crate::shell::Shell;

/// Puts the installed plugin in the place of the shell's wrappers, so that the real kubectl has to find it. The namespace comes from
/// the context.
const AS_USER: &str = "export PATH=$PWD/bin:${PATH#*:} KUBECONFIG=$PWD/kubeconfig";
const INSTALL: &str = r#"
    make -C "${TEST_PLUGIN%/*}/.." install-plugin BINDIR="$PWD/bin"
    kubectl config view --minify --flatten >kubeconfig
    kubectl config --kubeconfig kubeconfig set-context --current --namespace it"#;
/// The front-end of the release `second`.
const SECOND_POD: &str = "other-0";

#[scenario]
fn plugin(release: &mut Release) -> Result<()> {
    let shell = Shell::new(release)?;
    let canary = random::word(24);
    release.secrets.add("the canary", &canary);
    release.step("install", |release| {
        shell.run(INSTALL)?;
        let mut values = vm_values();
        values["extraEnv"] = json!([{"name": "REMARK", "value": canary}]);
        values["podAnnotations"] = json!({"remark": format!("\"quoted\"\n{canary}")});
        release.install(&values)
    })?;
    release.step("arguments, input, terminal and exit code", |_| streams(&shell))?;
    release.step("ui", |release| ui(release, &shell))?;
    release.step("the report of a running pod", |release| {
        report(release, &shell, "")?;
        for (file, expected) in [
            ("opennebula-0/status.txt", "oned"),
            ("opennebula-0/pod.txt", "status.phase: \"Running\""),
            ("opennebula-mariadb-0/mariadb.log", "ready for connections"),
            ("release.txt", "config.extraEnv[0].name: \"REMARK\""),
            ("events.txt", "pod/opennebula-0"),
            ("kubernetes-version.txt", "Server Version"),
        ] {
            expect_words(&reported(&shell, file)?, &[expected])?;
        }
        Ok(())
    })?;
    release.step("a second release, whose pod is not ready", |release| {
        second_release(release, &shell, &canary)
    })?;
    release.step("the report of a crashing pod", |release| crash(release, &shell))?;
    release.step("the report without a pod", |release| {
        shell.run("kubectl --namespace it delete statefulset other --cascade=foreground")?;
        report(release, &shell, "--namespace $TEST_NAMESPACE --release second")?;
        expect_words(&reported(&shell, "missing.txt")?, &["logs and status"])?;
        expect_words(
            &reported(&shell, "release.txt")?,
            &["externalDatabase.password: ***"],
        )
    })
}

fn streams(shell: &Shell) -> Result<()> {
    for (commands, code, expected) in [
        ("kubectl opennebula oneuser show", 0, "oneadmin"),
        (
            r#"kubectl opennebula exec -- printf '<%s>' 'a  b' "it's" '"c"' ''"#,
            0,
            r#"<a  b><it's><"c"><>"#,
        ),
        (
            r"printf '\0\r\n\377' | kubectl opennebula exec -- cat | od -An -tx1",
            0,
            "00 0d 0a ff",
        ),
        ("mkfifo endless; kubectl opennebula status <>endless", 0, "oned"),
        (
            "script -qec 'kubectl opennebula exec -- tty' /dev/null <>endless",
            0,
            "/dev/pts/",
        ),
        ("kubectl opennebula exec -- sh -c 'tty; exit 7'", 7, "not a tty"),
        (
            r#"echo 'cloud: {groups: {local: {}}}' >'a b'; kubectl opennebula cloud plan --file="$PWD/a b" || true"#,
            0,
            "cloud.groups.local",
        ),
        (
            "kubectl opennebula cloud plan --file <(sed s/local/piped/ 'a b') || true",
            0,
            "cloud.groups.piped",
        ),
        (
            "timeout 60 kubectl opennebula upload /dev/stdin < <(yes) 2>&1",
            64,
            "add --size",
        ),
        (
            r"timeout 60 kubectl opennebula upload <(printf '\50\265\57\375'; yes) --size 100000000 2>&1",
            1,
            "zstd -d FILE",
        ),
        ("kubectl opennebula exec -- ls /tmp | grep -c kubectl", 1, "0"),
        (
            "truncate --size 100G disk; timeout 60 kubectl opennebula upload disk --datastore absent 2>&1",
            1,
            "must be one of",
        ),
        (
            "timeout 60 kubectl opennebula import - <disk 2>&1",
            1,
            "a front-end runs",
        ),
        (
            "timeout 60 sh -c '! kubectl opennebula import --typo -' <disk 2>&1",
            0,
            "--typo",
        ),
        (
            "timeout 60 sh -c '! kubectl opennebula cloud plan --file -' <disk 2>&1",
            0,
            "more than",
        ),
    ] {
        as_user(shell, commands)?.expect_exit(code, &[expected])?;
    }
    Ok(())
}

fn ui(release: &Release, shell: &Shell) -> Result<()> {
    let address = ports::reserve()?;
    let log = shell.directory.path().join("ui.log");
    let command = format!("{AS_USER}; exec kubectl opennebula ui {}", address.port());
    let mut forward = Running::start_logged(&mut shell.command(&command)?, &log)?;
    let page = until("Sunstone's page", Duration::from_mins(2), || {
        http::get(address, "/fireedge/sunstone")?.success()
    });
    forward.terminate()?;
    page?;
    expect_words(
        &fs::read_to_string(log)?,
        &[&format!("http://localhost:{}", address.port())],
    )?;
    let password = release.cluster.secret(PASSWORD.0, PASSWORD.1)?;
    as_user(shell, r#"eval "$(grep -e --credentials ui.log)""#)?.expect_exit(0, &[&password])
}

/// The second front-end keeps waiting for a database that does not admit it.
fn second_release(release: &Release, shell: &Shell, canary: &str) -> Result<()> {
    let values = release.values_with(&json!({
        "nameOverride": "cloud",
        "fullnameOverride": "other",
        "mariadb": {"enabled": false},
        "externalDatabase": {"host": "opennebula-mariadb", "password": format!("database-{canary}")},
        "persistence": {"enabled": false},
        "upgrade": {"preflight": false},
    }));
    shell.write("second.json", &values.to_string())?;
    shell.run("helm install second charts/opennebula --namespace it --values second.json")?;
    as_user(shell, "kubectl opennebula status")?.expect_error(64, &["--release: opennebula second"])?;
    until("the status of the second front-end", READY_TIMEOUT, || {
        as_user(shell, "kubectl opennebula status --release second")?.success()
    })?;
    ensure!(!is_ready(&release.cluster.get(SECOND_POD)?), "the pod is ready");
    for (name, pod) in [("opennebula", "opennebula-0"), ("second", SECOND_POD)] {
        as_user(
            shell,
            &format!("kubectl opennebula --release {name} exec -- uname -n"),
        )?
        .expect_exit(0, &[pod])?;
    }
    Ok(())
}

fn crash(release: &mut Release, shell: &Shell) -> Result<()> {
    shell
        .run("kubectl --namespace it set env statefulset/other --containers opennebula ONEPOD_MISSPELT=1")?;
    until("a restart", READY_TIMEOUT, || {
        let pod: Pod = release.cluster.get(SECOND_POD)?;
        ensure!(restarts(&pod) > 0, "{}", describe(&pod));
        Ok(())
    })?;
    report(release, shell, "--release second")?;
    // Which of the two logs has the error depends on the moment in the crash loop.
    let logs =
        reported(shell, "other-0/opennebula.log")? + &reported(shell, "other-0/opennebula.previous.log")?;
    expect_words(&logs, &["ONEPOD_MISSPELT"])?;
    expect_words(&reported(shell, "other-0/pod.txt")?, &["exitCode: 64"])?;
    expect_words(&reported(shell, "missing.txt")?, &["other-0/status.txt"])
}

/// Writes and unpacks a report, which must contain neither the canary nor a value of any Secret.
fn report(release: &mut Release, shell: &Shell, options: &str) -> Result<()> {
    let commands = format!(
        "rm -rf opennebula-report*; kubectl opennebula {options} report; tar -xf opennebula-report-*"
    );
    as_user(shell, &commands)?.expect_exit(0, &["users' data"])?;
    release.learn_secrets();
    let folder = shell.directory.path().join("opennebula-report");
    release.secrets.expect_absent(leaks::texts_below(&[folder]))
}

fn reported(shell: &Shell, file: &str) -> Result<String> {
    shell.run(&format!("cat opennebula-report/{file}"))
}

fn as_user(shell: &Shell, commands: &str) -> Result<Output> {
    output(&mut shell.command(&format!("{AS_USER}; {commands}"))?)
}
