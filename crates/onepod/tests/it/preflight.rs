//! `onepod preflight` without the Kubernetes API.

use std::fs;
use std::process::Command;

use serde_json::json;

#[test]
#[expect(clippy::disallowed_methods, reason = "the test has no reaper")]
fn only_a_first_installation_passes_without_a_look_at_the_data() {
    let folder = tempfile::tempdir().unwrap();
    for (is_upgrade, words) in [
        (true, "Cannot check that the release keeps"),
        (false, "the preflight is incomplete"),
    ] {
        let inventory = json!({"release": "opennebula", "isUpgrade": is_upgrade});
        let release =
            json!({"frontEnd": {}, "database": null, "deadlineSeconds": 60, "inventory": inventory});
        fs::write(folder.path().join("release.json"), release.to_string()).unwrap();

        let output = Command::new(env!("CARGO_BIN_EXE_onepod"))
            .args(["preflight", "release.json", "--installed=.", "--data-only"])
            .current_dir(&folder)
            .env_clear()
            .env("KUBECONFIG", "missing")
            .output()
            .unwrap();

        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(text.contains(words), "{text}");
        assert_eq!(output.status.success(), !is_upgrade, "{text}");
    }
}
