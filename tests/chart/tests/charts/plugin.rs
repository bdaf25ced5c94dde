//! The kubectl plugin with a kubectl that has no cluster. The scenario `plugin` in `tests/e2e` covers what needs a real one.

use std::fs;
use std::process::Command;

use chart_tests::helm;
use serde::Deserialize;
use serde_json::json;
use support::plugin::PROGRAM;
use support::process::{Output, output};
use support::text::expect;
use tempfile::TempDir;

const FIXTURES: &str = "tests/chart/tests/charts/plugin";

#[test]
fn arguments_reach_the_program_that_they_are_meant_for() {
    #[derive(Deserialize)]
    struct Case {
        arguments: String,
        #[serde(default)]
        code: i32,
        prints: String,
    }
    let prod = Object {
        namespace: "prod".to_owned(),
        ..Object::default()
    };
    let cluster = Cluster::new(&[Object::default(), prod]);
    cases::check(include_str!("plugin/arguments.yaml"), |case: Case| {
        cluster
            .plugin(&case.arguments)
            .expect_exit(case.code, &[&case.prints])
            .unwrap();
    });
}

#[test]
fn finds_the_pod_or_says_why_not() {
    #[derive(Deserialize)]
    struct Case {
        objects: Vec<Object>,
        #[serde(default)]
        context_namespace: String,
        #[serde(default)]
        options: String,
        #[serde(default)]
        code: i32,
        prints: String,
    }
    cases::check(include_str!("plugin/pods.yaml"), |case: Case| {
        let mut cluster = Cluster::new(&case.objects);
        cluster.context_namespace = case.context_namespace;
        let output = cluster.plugin(&format!("{} status", case.options));
        output.expect_exit(case.code, &[&case.prints]).unwrap();
    });
}

#[test]
fn one_call_in_the_same_context_finds_the_pod() {
    let cluster = Cluster::new(&[Object::default()]);
    cluster.plugin("status --context c").success().unwrap();
    let calls = cluster.shell("cut -d ' ' -f 1,2 calls").stdout;
    assert_eq!(calls, "--context c\n--context c\n");
}

#[test]
fn a_terminal_is_passed_on_only_as_both_input_and_output() {
    let cluster = Cluster::new(&[Object::default()]);
    for (redirection, expected) in [
        ("", "<exec><--stdin><--tty><one-0>"),
        ("</dev/null", "<exec><--stdin><one-0>"),
        ("| cat", "<exec><one-0>"),
    ] {
        let output = cluster.shell(&format!(
            "script -qec '\"$PLUGIN\" status {redirection}' /dev/null"
        ));
        assert!(output.stdout.contains(expected), "{redirection}: {output:?}");
    }
}

#[test]
fn short_reads_upload_the_whole_disk() {
    let cluster = Cluster::new(&[Object::default()]);
    let short_reads = "dd() { command dd bs=1M count=1; }; export -f dd";
    let script = format!("{short_reads}; truncate --size 5000000 large; \"$PLUGIN\" upload large");
    assert_eq!(cluster.shell(&script).success().unwrap().trim(), "5000000");
}

#[test]
fn a_command_reads_local_files_and_pipes() {
    let cluster = Cluster::new(&[Object::default()]);
    cluster.write("run-commands", "");
    // The pod's onevm prints the file that it is given, if that is a regular one.
    cluster.write("onevm", "#!/bin/sh\ntest -f \"$2\" && cat \"$2\"\n");
    let prepare = r"chmod +x onevm; printf 'a\0\r\n\n' >template; mkfifo fifo";
    cluster.shell(prepare).success().unwrap();
    for command in [
        r#""$PLUGIN" onevm create template"#,
        r#""$PLUGIN" onevm create <(cat template)"#,
        r#"cat template | "$PLUGIN" onevm create /dev/stdin"#,
        r#""$PLUGIN" onevm create /dev/stdin <template"#,
        r#"cat template >fifo & "$PLUGIN" onevm create "$PWD/fifo""#,
    ] {
        let output = cluster.shell(&format!("PATH=$PWD:$PATH; {command}"));
        assert_eq!(output.success().unwrap(), "a\0\r\n\n", "{command}");
    }
}

#[test]
fn the_report_shows_only_allowed_values() {
    let cluster = Cluster::new(&[Object::default()]);
    cluster.write(
        "release.json",
        &crate::yaml(format!("{FIXTURES}/release.yaml")).to_string(),
    );
    let pod = json!({
        "metadata": {"annotations": {"name": "canary"}},
        "spec": {"containers": [{"args": ["canary"], "env": [{"name": "A", "value": "canary"}]}]},
        "status": {"containerStatuses": [{
            "imageID": "one@sha256:0a", "lastState": {"terminated": {"exitCode": 64, "message": "canary"}},
        }]},
    });
    cluster.write("pod.json", &format!("{pod:#}"));
    cluster
        .plugin("report 'a b.tgz'")
        .expect_exit(0, &["users' data"])
        .unwrap();

    let report = cluster.shell("tar -xzOf 'a b.tgz'").success().unwrap();
    for canary in ["canary", "7355608"] {
        assert!(!report.contains(canary), "{canary} is in {report}");
    }
    let useful = [
        "chart.metadata.version: \"1.2.3\"",
        "config.replicas: 2",
        "config.ingress.enabled: true",
        "config.backup.schedule: \"0 2 * * *\"",
        "config.extraEnv[1].name: \"SECOND\"",
        "config.config.oned.VM_MAD[NAME=kvm].ARGUMENTS: ***",
        "imageID: \"one@sha256:0a\"",
        "lastState.terminated.exitCode: 64",
        "<logs><one-0><--container><opennebula><--timestamps><--previous>",
        "<logs><job><--container><secrets>",
        "<onepod><status>",
        "<get><events>",
    ];
    expect(&report, &useful).unwrap();
}

#[test]
fn the_report_lists_what_it_lacks() {
    let cluster = Cluster::new(&[]);
    let missing = ["events.txt", "release.txt", "pods, with their logs"];
    cluster
        .plugin("-n forbidden --release one report")
        .expect_exit(0, &missing)
        .unwrap();
    let list = cluster.shell("tar -xzOf opennebula-report-*.tar.gz opennebula-report/missing.txt");
    list.expect_exit(0, &missing).unwrap();
}

#[test]
fn the_report_overwrites_no_file() {
    let cluster = Cluster::new(&[Object::default()]);
    cluster.write("mine", "precious");
    cluster
        .plugin("report mine")
        .expect_error(1, &["mine exists"])
        .unwrap();
    assert_eq!(cluster.shell("cat mine").stdout, "precious");
}

#[test]
fn the_installation_says_if_its_folder_is_not_in_path() {
    let cluster = Cluster::new(&[]);
    let install = r#"make -C "$CHECKOUT" install-plugin BINDIR="$PWD/my bin""#;
    cluster
        .shell(install)
        .expect_error(0, &["my bin is not in PATH"])
        .unwrap();
    let output = cluster.shell(&format!(
        r#"PATH="$PWD/my bin:$PATH"; {install} && kubectl-opennebula --help"#
    ));
    output.expect_exit(0, &["Usage"]).unwrap();
    assert!(!output.text().contains("not in PATH"), "{output:?}");
}

/// A pod or a `StatefulSet` with the label of a front-end.
#[derive(Deserialize)]
#[serde(default)]
struct Object {
    container: String,
    kind: String,
    namespace: String,
    release: String,
    name: String,
    running: bool,
    terminating: bool,
    role: String,
    ready: bool,
}

impl Default for Object {
    fn default() -> Self {
        Self {
            container: "opennebula".to_owned(),
            kind: "Pod".to_owned(),
            namespace: "default".to_owned(),
            release: "one".to_owned(),
            name: "one-0".to_owned(),
            running: true,
            terminating: false,
            role: String::new(),
            ready: true,
        }
    }
}

impl Object {
    /// What kubectl prints for the plugin's `list_front_ends`.
    fn line(&self) -> String {
        let time = |is_set| if is_set { "2026-01-01T00:00:00Z" } else { "" };
        let fields: [&str; 9] = [
            &self.container,
            &self.kind,
            &self.namespace,
            &self.release,
            &self.name,
            time(self.running),
            time(self.terminating),
            &self.role,
            if self.ready { "True" } else { "False" },
        ];
        fields.join("|") + "\n"
    }
}

/// The files from which `plugin/kubectl` answers.
struct Cluster {
    directory: TempDir,
    context_namespace: String,
}

impl Cluster {
    fn new(objects: &[Object]) -> Self {
        let cluster = Self {
            directory: tempfile::tempdir().unwrap(),
            context_namespace: String::new(),
        };
        cluster.write(
            "front-ends",
            &objects.iter().map(Object::line).collect::<String>(),
        );
        cluster
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.directory.path().join(name), text).unwrap();
    }

    fn plugin(&self, arguments: &str) -> Output {
        self.shell(&format!("\"$PLUGIN\" {arguments}"))
    }

    fn shell(&self, script: &str) -> Output {
        let fixtures = helm::repository().join(FIXTURES);
        let path = format!("{}:{}", fixtures.display(), std::env::var("PATH").unwrap());
        let mut bash = Command::new("bash");
        bash.args(["-c", script])
            .current_dir(&self.directory)
            .env("PATH", path)
            .env("PLUGIN", PROGRAM)
            .env("CHECKOUT", helm::repository())
            .env("CONTEXT_NAMESPACE", &self.context_namespace);
        output(&mut bash).unwrap()
    }
}
