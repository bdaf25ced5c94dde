//! What a user sees who asks `OneForm` for machines.

use anyhow::{Result, ensure};
use attributes::contract;
use support::container::Container;

use crate::standalone::{Standalone, contract};
use crate::unpacked::GRPC_AND_ONEFORM;

/// Requests that would create machines are refused with the reason. The others reach `OneForm`, which asks for a login.
/// Before 7.2 there is no `OneForm`.
#[contract]
fn oneform_creates_no_machines(standalone: &mut Standalone) -> Result<()> {
    let mut container = standalone.start_services()?;
    if standalone.line < GRPC_AND_ONEFORM {
        let state = container.service("oneform")?.state;
        ensure!(state == "absent", "oneform is {state}");
    } else {
        send_requests(&container)?;
    }
    container.stop()
}

fn send_requests(container: &Container) -> Result<()> {
    for (method, path, body) in [
        (
            "POST",
            "",
            r#"{"driver": "onprem", "deployment_type": "ssh_cluster", "provider_id": 0}"#,
        ),
        ("POST", "/7/scale", r#"{"direction": "up", "nodes": 1}"#),
        ("POST", "/7/scale", "["),
        ("POST", "/7/retry", "{}"),
    ] {
        let answer = request(container, method, path, body)?;
        ensure!(
            answer.ends_with(" 405"),
            "{method} {path} {body} must get 405: {answer}"
        );
        ensure!(
            answer.contains("docs/oneform.md"),
            "{method} {path} {body} is refused without the reason: {answer}"
        );
    }
    for (method, path, body) in [
        ("POST", "/7/scale", r#"{"direction": "down", "nodes": 1}"#),
        ("POST", "/7/undeploy", "{}"),
        ("DELETE", "/7", ""),
        ("GET", "", ""),
    ] {
        let answer = request(container, method, path, body)?;
        ensure!(
            answer.ends_with(" 401"),
            "{method} {path} {body} must get 401: {answer}"
        );
    }
    Ok(())
}

/// The body and the status of the answer. `path` is below `/provisions`.
fn request(container: &Container, method: &str, path: &str, body: &str) -> Result<String> {
    let url = format!("http://127.0.0.1:13013/api/v1/provisions{path}");
    let curl = [
        "curl",
        "--silent",
        "--noproxy",
        "*",
        "--write-out",
        " %{http_code}",
        "--request",
        method,
        "--json",
        body,
        &url,
    ];
    container.run(&curl)
}
