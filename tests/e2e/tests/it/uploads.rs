//! Uploads through the Ingress and the Gateway that outlast the real timeouts, stall, or are cancelled.

use std::ops::RangeBounds;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;
use support::container::Service;
use support::http::post_json;
use support::opennebula::session;
use support::upload::Upload;
use support::wait::pause;

use crate::cluster::until;
use crate::ingress::wait_for_page;
use crate::needs::{GATEWAY, Need};
use crate::release::{PASSWORD, Release, scenario};

const HOSTNAME: &str = "uploads.e2e.test";
const ROUTE_HOSTNAME: &str = "uploads-route.e2e.test";
const MIB: u64 = 1 << 20;
const SLOW_UPLOAD_SECONDS: u64 = 600;
const SLOW_UPLOAD_SIZE: u64 = 20 * MIB;

#[test]
#[cfg_attr(
    not(all(cluster, long)),
    ignore = "needs TEST_CLUSTER and TEST_LONG: `cargo xtask e2e long_uploads` prepares them"
)]
fn long_uploads() -> Result<()> {
    scenario(long_uploads, |release| {
        release.step("install with a small volume for uploads", |release| {
            release.install(&json!({
                "ingress": {"enabled": true, "hostname": HOSTNAME, "tls": {"enabled": false}},
                "uploads": {"maxSize": "100Mi", "volume": {"emptyDir": {"medium": "Memory", "sizeLimit": "120Mi"}}},
            }))?;
            wait_for_page(release.ingress, HOSTNAME)
        })?;
        let mut hostnames = vec![HOSTNAME];
        release.step_with(Need::Gateway, "add an HTTPRoute", |release| {
            release.upgrade(&json!({"route": {"fireedge": {
                "enabled": true,
                "parentRefs": [{"name": GATEWAY.0, "namespace": GATEWAY.1, "sectionName": "http"}],
                "hostnames": [ROUTE_HOSTNAME],
                "timeouts": {"request": "0s"},
            }}}))?;
            hostnames.push(ROUTE_HOSTNAME);
            wait_for_page(release.ingress, ROUTE_HOSTNAME)
        })?;
        let pod = release.front_end()?;
        let pid = fireedge_pid(release)?;
        release.step("twenty cancelled uploads, and a complete one", |release| {
            cancelled(release)
        })?;
        release.step("uploads of ten minutes beside a stalled one", |release| {
            slow(release, &hostnames)
        })?;
        ensure!(fireedge_pid(release)? == pid, "FireEdge was restarted");
        release.expect_same_container(&pod)
    })
}

fn cancelled(release: &Release) -> Result<()> {
    for _ in 0..20 {
        drop(partial_upload(release)?);
        wait_for_usage(release, ..=1)?;
    }
    finish(release, partial_upload(release)?, 70 * MIB)
}

fn slow(release: &Release, hostnames: &[&str]) -> Result<()> {
    let _stalled = partial_upload(release)?;
    let uploads = hostnames
        .iter()
        .map(|hostname| start(release, hostname, SLOW_UPLOAD_SIZE));
    let mut uploads = uploads.collect::<Result<Vec<_>>>()?;
    for second in 0..SLOW_UPLOAD_SECONDS {
        for upload in &mut uploads {
            upload
                .send(SLOW_UPLOAD_SIZE / SLOW_UPLOAD_SECONDS)
                .with_context(|| format!("after {second} s"))?;
        }
        pause(Duration::from_secs(1));
    }
    for upload in uploads {
        finish(release, upload, SLOW_UPLOAD_SIZE)?;
    }
    wait_for_usage(release, ..=1)
}

fn start(release: &Release, hostname: &str, size: u64) -> Result<Upload> {
    let host = ("Host", hostname);
    let login = json!({"user": "oneadmin", "token": release.cluster.secret(PASSWORD.0, PASSWORD.1)?});
    let (name, value) = session(&post_json(
        release.ingress,
        "/fireedge/api/auth",
        &[host],
        &login.to_string(),
    )?)?;
    Upload::start(release.ingress, &[host, (name, &value)], size)
}

/// An upload of 70 MiB of which 60 MiB have arrived.
fn partial_upload(release: &Release) -> Result<Upload> {
    let mut upload = start(release, HOSTNAME, 70 * MIB)?;
    upload.send(60 * MIB)?;
    wait_for_usage(release, 59..)?;
    Ok(upload)
}

/// Finishes an upload, checks the content of its file, and removes the file.
fn finish(release: &Release, upload: Upload, size: u64) -> Result<()> {
    let path = upload.stored_path()?;
    release.exec(&["cmp", &format!("--bytes={size}"), &path, "/dev/zero"])?;
    release.exec(&["rm", &path]).map(drop)
}

fn wait_for_usage(release: &Release, mebibytes: impl RangeBounds<u64>) -> Result<()> {
    until("the used space of /var/tmp", Duration::from_secs(30), || {
        let table = release.exec(&["df", "--block-size=1M", "--output=used", "/var/tmp"])?;
        let used: u64 = table.split_whitespace().last().unwrap_or_default().parse()?;
        ensure!(mebibytes.contains(&used), "{used} MiB are used");
        Ok(())
    })
}

fn fireedge_pid(release: &Release) -> Result<u32> {
    let services = Service::list(&release.status()?)?;
    let fireedge = services.iter().find(|service| service.name == "fireedge");
    fireedge
        .and_then(|service| service.pid)
        .context("FireEdge is not running")
}
