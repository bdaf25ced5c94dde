//! The declared cloud: applied by the front-end and by hand, killed in between, exported, and asked to delete.

use std::io::Write as _;
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use support::calls::{self, Kill, Run};
use support::http;
use support::opennebula::call;
use support::wait::until_every;

use crate::backup_steps::lose_everything;
use crate::prelude::*;

mod deletion;
mod downloads;
mod guests;
mod hosts;
mod meaning;
mod stored;
pub(crate) mod tenants;

const CLOUD: &str = include_str!("declared/cloud.yaml");
const APPLY_TIMEOUT: Duration = Duration::from_mins(2);

/// Gives the front-end a file to apply by itself.
pub(crate) fn declare(bed: &mut TestBed, yaml: &str) -> Result<()> {
    bed.pod.set("ONEPOD_CLOUD", "/cloud/cloud.yaml");
    write(bed, "cloud.yaml", yaml)
}

/// Replaces a file below `/cloud` at once, as the kubelet does.
fn write(bed: &mut TestBed, name: &str, text: &str) -> Result<()> {
    if !bed.pod.volumes.contains(&"/cloud") {
        bed.pod.add_volume("/cloud")?;
        bed.pod.set("ONEPOD_CLOUD_SECRETS", "/cloud/secrets");
        fs::create_dir_all(bed.pod.path("-cloud/secrets/logins"))?;
    }
    let new = bed.pod.path("-cloud/new");
    fs::write(&new, text)?;
    Ok(fs::rename(new, bed.pod.path("-cloud").join(name))?)
}

/// Gives a key of the Secret a new value, which must appear in no log.
fn rotate(bed: &mut TestBed, key: &str) -> Result<String> {
    let value = word(20);
    bed.secrets.add(key, &value);
    write(bed, &format!("secrets/logins/{key}"), &format!("{value}\r\n"))?;
    Ok(value)
}

/// Waits for the state of the declared cloud; returns the text of `onepod status`.
pub(crate) fn wait_for(front_end: &Container, state: &str) -> Result<String> {
    until_every(
        Duration::from_millis(250),
        &format!("a cloud that is {state}"),
        APPLY_TIMEOUT,
        || {
            let declared = &front_end.status()?["declared"];
            ensure!(declared["state"] == state, "{declared}");
            Ok(())
        },
    )?;
    front_end.run(&["onepod", "status"])
}

/// Runs a command of `onepod cloud` on a file that the front-end does not apply.
fn by_hand(bed: &mut TestBed, front_end: &Container, command: &str, yaml: &str, code: i32) -> Result<Run> {
    write(bed, "other.yaml", yaml)?;
    let run = calls::cloud(
        front_end,
        &format!("{command} --file /cloud/other.yaml"),
        Kill::Never,
    )?;
    ensure!(run.code == code, "{command}: {run:#?}");
    bed.secrets
        .expect_absent([(command.to_owned(), run.output.clone())])?;
    Ok(run)
}

/// The id of an object, from the database.
fn id(bed: &TestBed, table: &str, name: &str) -> Result<i64> {
    let found = bed.query(&format!(
        "SELECT oid FROM opennebula.{table}_pool WHERE name = '{name}'"
    ))?;
    found
        .parse()
        .with_context(|| format!("{table} {name}: {found:?}"))
}

fn info(bed: &TestBed, kind: &str, name: &str) -> Result<String> {
    let id = id(bed, if kind == "vn" { "network" } else { kind }, name)?;
    bed.call(&format!("one.{kind}.info"), &[Int(id)])
}

/// Fails unless the document of an object contains all of these parts.
fn expect_info(bed: &TestBed, kind: &str, name: &str, parts: &[&str]) -> Result<()> {
    expect(&info(bed, kind, name)?, parts).with_context(|| format!("{kind} {name}"))
}

/// What the web server for images does.
#[derive(Clone, Default)]
struct WebServer(Arc<AtomicU8>);

impl WebServer {
    const WORKS: u8 = 0;
    const NOT_FOUND: u8 = 1;
    /// In the middle of the file.
    const BREAKS: u8 = 2;
    const STALLS: u8 = 3;
    const SIZE: usize = 16 << 20;
    /// It accepts connections, and never answers.
    const SILENT: u8 = 4;

    /// On the loopback interface of the test's own namespace. It ends with the test's process.
    fn start() -> Result<Self> {
        let server = Self::default();
        let listener = TcpListener::bind("127.0.0.1:8099")?;
        let mode = Arc::clone(&server.0);
        thread::spawn(move || {
            let mut stalled = Vec::new();
            for mut client in listener.incoming().flatten() {
                let head = http::read_head(&client);
                let mode = mode.load(Ordering::Relaxed);
                if mode == Self::SILENT {
                    stalled.push(client);
                    continue;
                }
                let (status, size) = if mode == Self::NOT_FOUND {
                    ("404 Not Found", 0)
                } else {
                    ("200 OK", Self::SIZE)
                };
                let _ = write!(
                    client,
                    "HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {size}\r\n\r\n"
                );
                if head.iter().any(|line| line.starts_with("GET")) {
                    // oned reads up to 7 MiB before it accepts an image.
                    let _ = client.write_all(&vec![1; if mode == Self::WORKS { size } else { size / 2 }]);
                    if mode == Self::STALLS {
                        stalled.push(client);
                    }
                }
            }
        });
        Ok(server)
    }

    fn set(&self, mode: u8) {
        self.0.store(mode, Ordering::Relaxed);
    }
}

/// Starts an empty cloud with the Secret and the web server that `CLOUD` needs; returns alice's password too.
fn start(bed: &mut TestBed) -> Result<(Container, String)> {
    WebServer::start()?;
    rotate(bed, "passphrase")?;
    let password = rotate(bed, "alice")?;
    Ok((bed.start_services()?, password))
}

/// What `CLOUD` means, as another client sees it.
fn expect_cloud(bed: &TestBed, password: &str) -> Result<()> {
    let session = format!("alice:{password}");
    let alice = call(&session, "one.user.info", &[Int(-1)])?;
    expect(&alice, &["<GNAME>developers</GNAME>", "<TOKEN_PASSWORD>"])?;
    // The group's ACL allows it.
    let own = call(&session, "one.template.allocate", &[Text("NAME = own")])?;
    bed.call("one.template.delete", &[Int(own.parse()?)])?;
    expect_info(
        bed,
        "group",
        "developers",
        &[
            "<DEFAULT_VIEW><![CDATA[user]]>",
            "<GROUP_ADMIN_VIEWS><![CDATA[groupadmin]]>",
        ],
    )?;
    expect_info(
        bed,
        "host",
        "kvm-1",
        &["<CLUSTER>east</CLUSTER>", "<RACK><![CDATA[a1]]>"],
    )?;
    expect_info(
        bed,
        "datastore",
        "pictures",
        &[
            "<UNAME>alice</UNAME>",
            "<GROUP_M>1</GROUP_M>",
            "<OTHER_U>1</OTHER_U>",
        ],
    )?;
    expect_info(
        bed,
        "image",
        "system",
        &["<STATE>1</STATE>", "<DATASTORE>pictures</DATASTORE>"],
    )?;
    expect_info(
        bed,
        "template",
        "small",
        &[
            "<MEMORY><![CDATA[1048576]]>",
            "<IMAGE_UNAME><![CDATA[alice]]>",
            "<NETWORK><![CDATA[YES]]>",
        ],
    )?;
    let network = info(bed, "vn", "guests")?;
    ensure!(network.matches("<AR>").count() == 4, "{network}");
    let quoted = "<![CDATA[a \"quote\", <b>&amp;</b> $x # ñ\nsecond line \\\" and a backslash\\]]>";
    expect_info(bed, "template", "small", &[quoted])
}

#[fault]
fn follows_its_file(bed: &mut TestBed) -> Result<()> {
    declare(bed, &format!("\u{feff}{}", CLOUD.replace('\n', "\r\n")))?;
    let (front_end, password) = start(bed)?;
    let oned = front_end.service("oned")?;
    wait_for(&front_end, "in-sync")?;
    expect_cloud(bed, &password)?;
    let second = by_hand(bed, &front_end, "apply", CLOUD, 0)?;
    ensure!(second.writes().is_empty(), "unexpected writes: {second:#?}");
    ensure!(second.calls.len() <= 20, "too many calls: {second:#?}");

    // An operator's changes.
    let host = id(bed, "host", "kvm-1")?;
    let template = id(bed, "template", "small")?;
    bed.call("one.host.status", &[Int(host), Int(1)])?;
    bed.call(
        "one.host.update",
        &[Int(host), Text("RACK = b2\nOWN = kept"), Int(1)],
    )?;
    bed.call(
        "one.template.update",
        &[
            Int(template),
            Text("CONTEXT = [OWN = kept, PASSWORD = other]"),
            Int(1),
        ],
    )?;
    let plan = by_hand(bed, &front_end, "plan", CLOUD, 2)?;
    expect(
        &plan.output,
        &[
            "~ RACK: \"b2\" -> \"a1\"",
            "~ CONTEXT.PASSWORD: \"***\" -> \"***\"",
            "2 to change",
        ],
    )?;
    ensure!(plan.writes().is_empty(), "{plan:#?}");
    let json: serde_json::Value =
        serde_json::from_str(&by_hand(bed, &front_end, "plan --json", CLOUD, 2)?.output)?;
    ensure!(json["changes"][0]["path"] == "cloud.hosts.kvm-1", "{json}");

    // An error holds up the valid rest too.
    let changed = CLOUD
        .replace("    kvm-2: {IM_MAD: dummy}\n", "")
        .replace("192.0.2.100, SIZE: 10", "192.0.2.100, SIZE: 20");
    declare(bed, &changed.replace("cluster: east", "cluster: north"))?;
    expect(
        &wait_for(&front_end, "invalid")?,
        &["cloud.hosts.kvm-1.cluster", "\"north\" is not declared"],
    )?;
    expect(
        &front_end.get("/metrics")?.success()?,
        &["onepod_declared_state{state=\"invalid\"} 1"],
    )?;
    expect_info(bed, "host", "kvm-1", &["b2"])?;
    front_end.get("/readyz")?.success()?;

    front_end.run(&["onepod", "quiesce"])?;
    declare(bed, &changed)?;
    wait_for(&front_end, "paused")?;
    let password = rotate(bed, "alice")?;
    front_end.run(&["onepod", "resume"])?;
    wait_for(&front_end, "in-sync")?;
    until("the new password", APPLY_TIMEOUT, || {
        call(&format!("alice:{password}"), "one.user.info", &[Int(-1)])
    })?;
    expect_cloud(bed, &password)?;
    expect_info(
        bed,
        "host",
        "kvm-1",
        &["<STATE>4</STATE>", "<OWN><![CDATA[kept]]>"],
    )?;
    expect_info(bed, "template", "small", &["<OWN><![CDATA[kept]]>"])?;
    expect_info(bed, "vn", "guests", &["<SIZE><![CDATA[20]]>"])?;
    info(bed, "host", "kvm-2")?;
    front_end.expect_not_restarted(&oned)
}

/// A kill after each write leaves no duplicate, and an empty cloud that gets the export exports the same.
#[fault]
fn kills_and_an_export(bed: &mut TestBed) -> Result<()> {
    write(bed, "other.yaml", CLOUD)?;
    let (mut front_end, password) = start(bed)?;
    let mut writes = Vec::new();
    loop {
        let run = calls::cloud(&front_end, "apply --file /cloud/other.yaml", Kill::AfterWrite)?;
        if run.code == 0 {
            break;
        }
        ensure!(run.code == 137, "wrong exit code: {run:#?} after {writes:?}");
        ensure!(writes.len() < 100, "too many writes: {run:#?} after {writes:?}");
        writes.extend(run.writes().into_iter().cloned());
    }
    let count = |end: &str| writes.iter().filter(|method| method.ends_with(end)).count();
    ensure!(
        [".allocate", ".add_ar", ".addrule"].map(count) == [17, 4, 2],
        "{writes:?}"
    );
    expect_cloud(bed, &password)?;

    let export = |front_end: &Container| front_end.exec(&[], &["onepod", "cloud", "export"]);
    let first = export(&front_end)?;
    expect(
        &first.stderr,
        &[
            "cloud.users.alice.SSH_PASSPHRASE",
            "cloud.templates.small.CONTEXT.PASSWORD",
        ],
    )?;
    let first = first.success()?;
    by_hand(bed, &front_end, "plan", &first, 0)?;
    front_end.stop()?;

    lose_everything(bed)?;
    let front_end = bed.start_services()?;
    by_hand(bed, &front_end, "apply", &first, 0)?;
    let second = export(&front_end)?.success()?;
    ensure!(first == second, "{first}\nis now\n{second}");
    Ok(())
}
