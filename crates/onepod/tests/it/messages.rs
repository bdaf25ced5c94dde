//! Messages name what the user has typed: the Helm value, the misspelt time zone, or the character that looks like a space.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use onepod::paths::Paths;
use tempfile::TempDir;

use crate::pod::{Services, assert_contains};

const KUBERNETES: (&str, &str) = ("KUBERNETES_SERVICE_HOST", "127.0.0.1");

fn write(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

#[expect(clippy::disallowed_methods, reason = "the test process has no reaper")]
fn onepod(command: &str, root: &TempDir, environment: &[(&str, &str)]) -> Output {
    write(
        &Paths::new(root.path()).services(),
        include_str!("../../../../image/services.toml"),
    );
    Command::new(env!("CARGO_BIN_EXE_onepod"))
        .env_clear()
        .envs(environment.iter().copied())
        .arg("--root")
        .arg(root.path())
        .arg(command)
        .output()
        .unwrap()
}

fn refusal(output: Output) -> String {
    assert_eq!(output.status.code(), Some(64), "{output:?}");
    String::from_utf8(output.stderr).unwrap()
}

fn success(output: Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn an_error_names_the_helm_value_only_on_kubernetes() {
    let root = TempDir::new().unwrap();
    let termination_log = root.path().join("dev/termination-log");
    write(&termination_log, "");
    let wrong = ("ONEPOD_LOG_LEVEL", "loud");
    let note = "(Helm value for ONEPOD_LOG_LEVEL: log.level)";
    for command in ["check", "run"] {
        let plain = refusal(onepod(command, &root, &[wrong]));
        let annotated = refusal(onepod(command, &root, &[wrong, KUBERNETES]));
        assert_eq!(annotated, format!("{} {note}\n", plain.trim_end()), "{command}");
    }
    assert_contains(&fs::read_to_string(termination_log).unwrap(), &[note]);
}

#[test]
fn errors_and_the_help_name_commands_as_the_reader_types_them() {
    let root = TempDir::new().unwrap();
    let options = ("KUBECTL_OPENNEBULA", "kubectl opennebula --namespace=a");
    for (environment, program) in [
        (&[][..], "onepod"),
        (&[KUBERNETES], "kubectl opennebula"),
        (&[KUBERNETES, options], options.1),
    ] {
        let error = String::from_utf8(onepod("ssh-key", &root, environment).stderr).unwrap();
        assert_contains(&error, &[&format!("`{program} status` shows")]);
        let usage = refusal(onepod("dump", &root, environment));
        assert_contains(&usage, &[&format!("Usage: {program} dump ")]);
        let help = success(onepod("--help", &root, environment));
        assert_contains(&help, &[&format!("`{program} help COMMAND`")]);
    }
}

#[test]
fn the_pods_log_keeps_its_commands() {
    let root = TempDir::new().unwrap();
    let environment = [KUBERNETES, ("ONEPOD_NOTHING_OF_THE_KIND", "1")];
    assert_contains(&refusal(onepod("run", &root, &environment)), &["`onepod check`"]);
    assert_contains(
        &refusal(onepod("check", &root, &environment)),
        &["`kubectl opennebula check`"],
    );
}

#[test]
fn a_misspelt_time_zone_is_a_warning() {
    let root = TempDir::new().unwrap();
    for (zone, advice) in [
        ("Europe/Madird", "Did you mean Europe/Madrid?"),
        ("europe/madrid", "Did you mean Europe/Madrid?"),
        ("Mars/Base", "Use a name such as Europe/Madrid."),
    ] {
        let text = success(onepod("check", &root, &[("TZ", zone)]));
        assert!(text.contains(advice), "{zone}: {text}");
    }
    for zone in ["Europe/Madrid", ":Europe/Madrid", "CET-1", ""] {
        let text = success(onepod("check", &root, &[("TZ", zone)]));
        assert!(!text.contains("TZ is"), "{zone}: {text}");
    }
}

#[test]
fn a_refused_file_has_its_no_break_space_named() {
    let root = TempDir::new().unwrap();
    let file = root.path().join("given.yaml");
    for (variable, yaml) in [
        ("ONEPOD_CONFIG", "oned:\n  A:\u{a0}1\n"),
        ("ONEPOD_CONFIG", "auth:\n  default:\u{a0}none\n"),
        ("ONEPOD_CLOUD", "cloud:\n  groups:\u{a0}\n    a: {}\n"),
    ] {
        write(&file, yaml);
        let text = refusal(onepod("check", &root, &[(variable, file.to_str().unwrap())]));
        assert!(text.contains("line 2 has a no-break space"), "{yaml:?}: {text}");
    }
}

#[test]
fn a_cloud_that_no_break_spaces_have_emptied_is_a_warning() {
    let root = TempDir::new().unwrap();
    let file = root.path().join("cloud.yaml");
    write(&file, "cloud:\n\u{a0}\u{a0}groups: {a: {}}\n");
    let text = success(onepod(
        "check",
        &root,
        &[("ONEPOD_CLOUD", file.to_str().unwrap())],
    ));
    assert_contains(&text, &["a key begins with a no-break space"]);
}

#[test]
fn the_log_names_the_helm_value_and_the_misspelt_time_zone() {
    let mut pod = Services::new()
        .environment(KUBERNETES.0, KUBERNETES.1)
        .environment("ONEADMIN_PASSWORD", "abc")
        .environment("TZ", "Europe/Madird")
        .script(
            "a",
            "touch ready-$NAME; while :; do sleep 0.05 & wait $!; done",
            "essential = true",
        )
        .ready();
    let parts = [
        "(Helm value for ONEADMIN_PASSWORD: ",
        "Did you mean Europe/Madrid?",
    ];
    assert_contains(&pod.stop_cleanly(), &parts);
}

#[test]
fn a_whole_yaml_file_has_its_no_break_space_named() {
    let root = TempDir::new().unwrap();
    fs::create_dir_all(Paths::new(root.path()).pristine_etc()).unwrap();
    let files = root.path().join("given");
    write(&files.join("etc/one/mine.yaml"), "a:\u{a0}\n  b: 1\nc: 2\n");
    let text = refusal(onepod(
        "check",
        &root,
        &[("ONEPOD_FILES", files.to_str().unwrap())],
    ));
    assert_contains(&text, &["line 1 has a no-break space"]);
}

#[tokio::test]
async fn the_status_names_the_helm_value() {
    let mut status: serde_json::Value = serde_json::from_str(include_str!("../data/status.json")).unwrap();
    status["reasons"] = ["correct ONEPOD_LOG_LEVEL"].into();
    let answer = axum::routing::get(async move || axum::Json(status));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(axum::serve(listener, axum::Router::new().route("/status", answer)).into_future());
    let root = TempDir::new().unwrap();
    let ask = move || onepod("status", &root, &[KUBERNETES, ("ONEPOD_LISTEN", &address)]);
    let text = success(tokio::task::spawn_blocking(ask).await.unwrap());
    assert_contains(&text, &["(Helm value for ONEPOD_LOG_LEVEL: log.level)"]);
}
