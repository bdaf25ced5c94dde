//! What a user sees who asks `OneForm` for machines.

use anyhow::{Result, ensure};
use attributes::contract;
use support::container::Container;
use support::pod::Identity;

use crate::standalone;
use crate::unpacked::GRPC_AND_ONEFORM;

/// Method, path below `/provisions`, body, and whether the image refuses it.
const REQUESTS: [(&str, &str, &str, bool); 8] = [
    (
        "POST",
        "",
        r#"{"driver": "onprem", "deployment_type": "ssh_cluster", "provider_id": 0}"#,
        true,
    ),
    ("POST", "/7/scale", r#"{"direction": "up", "nodes": 1}"#, true),
    ("POST", "/7/scale", "[", true),
    ("POST", "/7/retry", "{}", true),
    ("POST", "/7/scale", r#"{"direction": "down", "nodes": 1}"#, false),
    ("POST", "/7/undeploy", "{}", false),
    ("DELETE", "/7", "", false),
    ("GET", "", "", false),
];

/// Requests that would create machines are refused with the reason. The others reach `OneForm`, which asks for a login.
/// Before 7.2 there is no `OneForm`.
#[contract]
fn oneform_creates_no_machines() -> Result<()> {
    standalone::run(
        oneform_creates_no_machines,
        Identity::ONEADMIN,
        |_, standalone| {
            let mut container = standalone.start_services()?;
            if standalone.line < GRPC_AND_ONEFORM {
                let state = container.service("oneform")?.state;
                ensure!(state == "absent", "oneform is {state}");
            } else {
                send_requests(&container)?;
            }
            container.stop()
        },
    )
}

fn send_requests(container: &Container) -> Result<()> {
    for (method, path, body, is_refused) in REQUESTS {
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
        let answer = container.exec(&[], &curl)?.success()?;
        let is_expected = if is_refused {
            answer.ends_with(" 405") && answer.contains("docs/oneform.md")
        } else {
            answer.ends_with(" 401")
        };
        ensure!(is_expected, "{method} {url} {body}: {answer}");
    }
    Ok(())
}
