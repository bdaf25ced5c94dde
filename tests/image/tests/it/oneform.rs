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
    for line in include_str!("oneform.txt").lines().skip(1) {
        let columns: Vec<_> = line.split('|').map(str::trim).collect();
        let [method, path, body, status] = columns[..].try_into()?;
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
        let answer = container.run(&curl)?;
        let is_explained = status != "405" || answer.contains("docs/oneform.md");
        let is_expected = answer.ends_with(&format!(" {status}")) && is_explained;
        ensure!(is_expected, "{method} {url} {body}: {answer}");
    }
    Ok(())
}
