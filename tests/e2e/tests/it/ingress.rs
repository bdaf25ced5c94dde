//! The release from outside of the cluster: by host name through the Ingress, over TLS in a browser, and through a Gateway.

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use serde_json::{Value, json};
use support::browser::{Browser, Site};
use support::http::{Answer, post_json, send};
use support::opennebula::session;
use support::process::{output, run, with_timeout};
use tempfile::{NamedTempFile, TempDir};

use crate::cluster::until;
use crate::needs::{GATEWAY, Need};
use crate::release::{PASSWORD, Release, expect_oneadmin, scenario};
use crate::{connections, install};

/// Where the ingress controller listens for HTTPS on the nodes.
const TLS_PORT: u16 = 30443;
/// The node port of the Gateway's listener for XML-RPC (cluster/ingress.yaml).
const GATEWAY_API_PORT: u16 = 30633;
/// No name server knows it: the Ingress is found by the `Host` header.
const HOSTNAME: &str = "one.e2e.test";
const ROUTE_HOSTNAME: &str = "route.e2e.test";
const TLS_SECRET: &str = "one-e2e-tls";
const SUNSTONE: &str = "/fireedge/sunstone";
const ROUTE_TIMEOUT: Duration = Duration::from_secs(90);
/// More than an ingress controller buffers by default, and more than its memory limit.
const UPLOAD_SIZE: u64 = 300 << 20;
const WEBSOCKET: [(&str, &str); 4] = [
    ("Connection", "Upgrade"),
    ("Upgrade", "websocket"),
    ("Sec-WebSocket-Version", "13"),
    ("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="), // the sample of RFC 6455
];

#[scenario]
fn access_from_outside(release: &mut Release) -> Result<()> {
    let ingress = json!({"ingress": {"enabled": true, "hostname": HOSTNAME, "tls": {"enabled": false}}});
    release.step("install with an Ingress", |release| release.install(&ingress))?;
    release.step("FireEdge by host name", fireedge)?;
    let certificate = Certificate::create()?;
    release.step("a certificate", |release| certificate.install(release))?;
    release.step_with(Need::Browser, "login in a browser over TLS", |release| {
        in_browser(release, &certificate)
    })?;
    release.step("a WebSocket and a large upload over TLS", |release| {
        upload(release, &certificate)
    })?;
    release.step_with(Need::Gateway, "HTTPRoute and TCPRoute", gateway)?;
    release.step("no readable secrets", install::expect_no_leaks)?;
    let policies = "connections that pass and that policies refuse";
    release.step_with(Need::NetworkPolicies, policies, connections::match_the_table)
}

fn fireedge(release: &mut Release) -> Result<()> {
    let address = release.ingress;
    wait_for_page(address, HOSTNAME)?;
    let log_in = |password: &str| {
        let body = json!({"user": "oneadmin", "token": password}).to_string();
        post_json(address, "/fireedge/api/auth", &[("Host", HOSTNAME)], &body)
    };
    let refused = log_in("not the password")?.status;
    ensure!(refused == 401, "a wrong password gets HTTP {refused}");
    let answer = log_in(&release.cluster.secret(PASSWORD.0, PASSWORD.1)?)?;
    ensure!(
        answer.status == 200,
        "login: HTTP {} {}",
        answer.status,
        answer.body
    );
    session(&answer)?;
    let websocket = [&[("Host", HOSTNAME)][..], &WEBSOCKET].concat();
    let Answer { status, body, .. } = send(address, "GET", "/fireedge/guacamole", &websocket, "")?;
    ensure!(status == 101, "WebSocket: HTTP {status} {body}");
    let other = send(address, "GET", SUNSTONE, &[("Host", "another.e2e.test")], "")?.status;
    ensure!(other == 404, "another host name gets HTTP {other}");
    Ok(())
}

/// Ingress controllers learn of a route, and of the pod behind it, a moment later.
pub(crate) fn wait_for_page(address: SocketAddr, hostname: &str) -> Result<()> {
    until(&format!("the page of {hostname}"), ROUTE_TIMEOUT, || {
        let page = send(address, "GET", SUNSTONE, &[("Host", hostname)], "")?.success()?;
        ensure!(page.contains("<html"), "not a page: {page}");
        Ok(())
    })
}

fn in_browser(release: &mut Release, certificate: &Certificate) -> Result<()> {
    let key = certificate.public_key()?;
    let browser = Browser::open(&Site {
        hostname: HOSTNAME,
        address: tls(release),
        key: &key,
    })?;
    let result = log_in(release, &browser);
    let picture = if result.is_ok() {
        "login-after.png"
    } else {
        "login-failed.png"
    };
    browser.save_picture(picture)?;
    browser.close()?;
    result
}

fn log_in(release: &Release, browser: &Browser) -> Result<()> {
    // The fields have names until 7.2 and none in 7.4.
    let user = "form input[type=text]";
    let password = "form input[type=password]";
    let button = "[data-cy=login-button]";
    let main_layout = "[data-cy=main-layout]";
    let url = format!("https://{HOSTNAME}/");
    browser.open_page(&url)?;
    browser.type_into(user, "oneadmin")?;
    browser.type_into(password, "not the password")?;
    browser.click(button)?;
    browser.wait_for_text("body", "Wrong username or password")?;
    browser.open_page(&url)?;
    browser.save_picture("login-before.png")?;
    browser.type_into(user, "oneadmin")?;
    browser.type_into(password, &release.cluster.secret(PASSWORD.0, PASSWORD.1)?)?;
    ensure!(!browser.has(main_layout), "the login page has {main_layout}");
    browser.click(button)?;
    browser.wait_for_text(main_layout, "")
}

/// A console's WebSocket is opened, and a large file arrives complete.
fn upload(release: &mut Release, certificate: &Certificate) -> Result<()> {
    let address = tls(release);
    let mut command = certificate.curl(address, "/fireedge/guacamole");
    // The server keeps the socket open, so curl ends by its timeout.
    command.args(["--include", "--http1.1", "--max-time", "3"]);
    command.args(
        WEBSOCKET
            .iter()
            .flat_map(|(name, value)| ["--header".to_owned(), format!("{name}: {value}")]),
    );
    until("a WebSocket through the controller", ROUTE_TIMEOUT, || {
        let opened = output(&mut command)?.text();
        ensure!(opened.contains("101 Switching Protocols"), "{opened}");
        Ok(())
    })?;

    let mut file = NamedTempFile::new()?;
    std::io::copy(&mut File::open("/dev/urandom")?.take(UPLOAD_SIZE), &mut file)?;
    // Other scenarios change the routes of this controller, so wait for the route. The upload itself is not
    // repeated: a retry would hide the occasional 502 that `image/fireedge/keep-alive.cjs` prevents.
    let log_in = || certificate.log_in(release);
    let session = until("a login through the controller", ROUTE_TIMEOUT, log_in)?;
    let mut command = certificate.curl(address, "/fireedge/api/image/upload");
    command.arg("--config").arg(session.path());
    let answer = run(command.args(["--form", &format!("files=@{}", file.path().display())]))?;
    let parsed: Value = serde_json::from_str(&answer).unwrap_or_default();
    let uploaded = parsed["data"][0]
        .as_str()
        .with_context(|| format!("no path in {answer}"))?;
    let digest = |output: String| output.split_whitespace().next().map(str::to_owned);
    let ours = digest(run(Command::new("sha256sum").arg(file.path()))?);
    ensure!(
        digest(release.exec(&["sha256sum", uploaded])?) == ours,
        "{uploaded} has another content"
    );
    release.exec(&["rm", uploaded]).map(drop)
}

/// The web interface by an `HTTPRoute` and the API by a `TCPRoute`, beside the Ingress.
fn gateway(release: &mut Release) -> Result<()> {
    let parent = |section: &str| json!([{"name": GATEWAY.0, "namespace": GATEWAY.1, "sectionName": section}]);
    release.upgrade(&json!({"route": {
        "fireedge": {"enabled": true, "parentRefs": parent("http"), "hostnames": [ROUTE_HOSTNAME]},
        "api": {"enabled": true, "kind": "TCPRoute", "parentRefs": parent("tcp-2633")},
    }}))?;
    wait_for_page(release.ingress, ROUTE_HOSTNAME)?;
    let api = SocketAddr::new(release.ingress.ip(), GATEWAY_API_PORT);
    let password = release.cluster.secret(PASSWORD.0, PASSWORD.1)?;
    let login = until("the API by the TCPRoute", ROUTE_TIMEOUT, || {
        release.pyone_at(api, &password, &["login"])
    })?;
    expect_oneadmin(&login)
}

fn tls(release: &Release) -> SocketAddr {
    SocketAddr::new(release.ingress.ip(), TLS_PORT)
}

/// A self-signed certificate for the host name.
struct Certificate {
    folder: TempDir,
}

impl Certificate {
    fn create() -> Result<Self> {
        let created = Self {
            folder: tempfile::tempdir()?,
        };
        let mut command = Command::new("openssl");
        command
            .args(["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1"])
            .args(["-subj", &format!("/CN={HOSTNAME}")])
            .args(["-addext", &format!("subjectAltName=DNS:{HOSTNAME}")]);
        run(command
            .arg("-keyout")
            .arg(created.path("tls.key"))
            .arg("-out")
            .arg(created.path("tls.crt")))?;
        Ok(created)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Serves the release with this certificate.
    fn install(&self, release: &mut Release) -> Result<()> {
        let read = |name| fs::read_to_string(self.path(name));
        release.cluster.create::<Secret>(json!({
            "metadata": {"name": TLS_SECRET},
            "type": "kubernetes.io/tls",
            "stringData": {"tls.crt": read("tls.crt")?, "tls.key": read("tls.key")?},
        }))?;
        release.upgrade(&json!({"ingress": {"tls": {"enabled": true, "secretName": TLS_SECRET}}}))?;
        until("the page over TLS", ROUTE_TIMEOUT, || {
            let page = run(&mut self.curl(tls(release), SUNSTONE))?;
            ensure!(page.contains("<html"), "not a page: {page}");
            Ok(())
        })
    }

    /// Base64 of the SHA-256 of the public key.
    fn public_key(&self) -> Result<String> {
        let script = "openssl x509 -in \"$1\" -pubkey -noout | openssl pkey -pubin -outform der \
                      | openssl dgst -sha256 -binary | base64";
        let key = run(Command::new("sh")
            .args(["-ec", script, "sh"])
            .arg(self.path("tls.crt")))?;
        Ok(key.trim().to_owned())
    }

    /// curl for a path of the host name. It accepts no other certificate.
    fn curl(&self, address: SocketAddr, path: &str) -> Command {
        let mut command = with_timeout(Duration::from_mins(5), "curl");
        command
            .args([
                "--silent",
                "--show-error",
                "--fail-with-body",
                "--noproxy",
                "*",
                "--cacert",
            ])
            .arg(self.path("tls.crt"))
            .args([
                "--resolve",
                &format!("{HOSTNAME}:{}:{}", address.port(), address.ip()),
            ])
            .arg(format!("https://{HOSTNAME}:{}{path}", address.port()));
        command
    }

    /// Logs in; returns a configuration file for curl with the session, which is in no argument.
    fn log_in(&self, release: &Release) -> Result<NamedTempFile> {
        let password = release.cluster.secret(PASSWORD.0, PASSWORD.1)?;
        let mut body = NamedTempFile::new()?;
        write!(body, "{}", json!({"user": "oneadmin", "token": password}))?;
        let mut command = self.curl(tls(release), "/fireedge/api/auth");
        command.args(["--include", "--header", "Content-Type: application/json"]);
        let answer = run(command.args(["--data", &format!("@{}", body.path().display())]))?;
        let (head, body) = answer
            .split_once("\r\n\r\n")
            .context("the answer has no headers")?;
        let (name, value) = session(&Answer {
            status: 200,
            head: head.to_owned(),
            body: body.to_owned(),
        })?;
        let mut file = NamedTempFile::new()?;
        writeln!(file, "header = \"{name}: {value}\"")?;
        Ok(file)
    }
}
