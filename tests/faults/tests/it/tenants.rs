//! What a tenant sends stays data. The refused values are only malformed, and do nothing without the guards either.

use serde_json::Value;
use support::http::{self, Answer};
use support::opennebula::{self, FIREEDGE, text};

use crate::prelude::*;
use crate::protected_paths::create_datastore;

mod accounts;
mod api;
mod backup_jobs;
mod console_page;
pub(crate) mod consoles;
mod downloads;
mod images;
mod libvirt;
mod log;
mod logins;
mod machines;
mod privileges;
mod routes;
mod saving;
mod scripts;
mod services;
mod transfers;
mod uploads;
mod views;

const DRIVER_TIMEOUT: Duration = Duration::from_mins(2);

const DUMMY_HYPERVISOR: &str = "oned: {'VM_MAD[NAME=dummy]': {EXECUTABLE: one_vmm_dummy, TYPE: xml}}\n\
    monitord: {'IM_MAD[NAME=dummy]': {EXECUTABLE: one_im_sh, ARGUMENTS: -r 3 -t 15 -w 90 dummy, THREADS: 0}}";

/// An ordinary user.
struct Tenant {
    id: i64,
    name: String,
    password: String,
    /// The header with the session of Sunstone.
    session: (&'static str, String),
}

impl Tenant {
    fn create(bed: &TestBed) -> Result<Self> {
        let (name, password) = (word(8), word(16));
        Ok(Self {
            id: bed
                .call("one.user.allocate", &opennebula::new_user(&name, &password))?
                .parse()?,
            session: opennebula::login(&name, &password)?,
            name,
            password,
        })
    }

    /// The session as routes take it in their queries.
    fn token(&self) -> Result<&str> {
        let mut parts = self.session.1.split([' ', '%']);
        parts
            .find_map(|part| part.get(part.find("eyJ")?..))
            .context("no token")
    }

    fn login(&self) -> String {
        format!("{}:{}", self.name, self.password)
    }

    fn call(&self, method: &str, arguments: &[opennebula::Value<'_>]) -> Result<String> {
        opennebula::call(&self.login(), method, arguments)
    }

    /// `request` is a method and a path of FireEdge's API.
    fn sunstone(&self, request: &str, body: &str) -> Result<Answer> {
        let (method, path) = request.split_once(' ').context("no method")?;
        let headers = [
            (self.session.0, self.session.1.as_str()),
            ("Content-Type", "application/json"),
        ];
        http::send(
            FIREEDGE.into(),
            method,
            &format!("/fireedge/api/{path}"),
            &headers,
            body,
        )
    }

    /// The same with a file of the pod as the body.
    fn upload(&self, front_end: &Container, request: &str, file: &str) -> Result<Value> {
        let (method, path) = request.split_once(' ').context("no method")?;
        let header = format!("{}: {}", self.session.0, self.session.1);
        let url = format!("http://127.0.0.1:2616/fireedge/api/{path}");
        let answer = front_end.run(&[
            "curl",
            "-sX",
            method,
            "-H",
            &header,
            "-F",
            &format!("files=@{file}"),
            &url,
        ])?;
        serde_json::from_str(&answer).context(answer)
    }
}

/// Waits until the object has this text in an element, and returns its XML. An error of the object is the error of this call.
pub(crate) fn wait_for(bed: &TestBed, kind: &str, id: i64, (name, value): (&str, &str)) -> Result<String> {
    let xml = until(
        &format!("{name} {value} of the {kind} {id}"),
        DRIVER_TIMEOUT,
        || {
            let xml = bed.call(&format!("one.{kind}.info"), &[Int(id)])?;
            ensure!(text(&xml, name) == value || xml.contains("<ERROR>"), "{xml}");
            Ok(xml)
        },
    )?;
    ensure!(text(&xml, name) == value, "{}", text(&xml, "ERROR"));
    Ok(xml)
}

fn expect_refusal<T: std::fmt::Debug>(result: Result<T>, words: &str) -> Result<()> {
    match result {
        Ok(value) => Err(anyhow!("no refusal with \"{words}\": {value:?}")),
        Err(error) => expect(&format!("{error:#}"), &[words]),
    }
}

/// The front-end's own sshd is the host of real transfers, and its hypervisor is a dummy.
pub(crate) fn start_with_host(bed: &mut TestBed) -> Result<Container> {
    bed.pod.set_config(DUMMY_HYPERVISOR)?;
    let client = "Host self\n HostName 127.0.0.1\n Port 2222\n";
    bed.image
        .write("etc/ssh/ssh_config.d/00-self.conf", client, 0o644)?;
    let front_end = bed.start_services()?;
    bed.call(
        "one.host.allocate",
        &[Text("self"), Text("dummy"), Text("dummy"), Int(-1)],
    )?;
    Ok(front_end)
}

/// The build's check of the guards, with vendor's files that have changed as a new release might.
#[fault]
fn a_guard_that_cannot_attach_fails_the_build(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the vendor's drivers") {
        return Ok(());
    }
    for (file, old, new, guard) in [
        (
            "usr/share/onepod/data/remotes/datastore/fs/cp",
            "$QEMU_IMG",
            "/usr/bin/qemu-img",
            "guard_disks.sh",
        ),
        (
            "usr/lib/one/mads/one_tm.rb",
            "do_transfer_action",
            "transfer",
            "guard_transfers.rb",
        ),
        (
            "usr/lib/one/oneflow/lib/ServiceAutoScaler.rb",
            "sleep(",
            "pause(",
            "service_lock.rb",
        ),
        (
            "usr/lib/one/oneflow/lib/models/service.rb",
            "replace_client",
            "change_client",
            "guard_services.rb",
        ),
        (
            "usr/lib/one/fireedge/dist/index.js",
            "/vmimport/",
            "/import/",
            "guards.cjs",
        ),
    ] {
        let original = bed.image.read(file)?;
        bed.image.write(file, &original.replace(old, new), 0o755)?;
        let check = "mkdir -p /run/onepod $TMP; exec ruby /usr/share/onepod/check_guards.rb";
        let mut check = bed.start_command(&["sh", "-c", check])?;
        ensure!(check.wait()? == 1, "{}", check.output());
        expect(&check.output(), &[&format!("{guard} does not attach")])?;
        bed.image.write(file, &original, 0o755)?;
    }
    Ok(())
}

#[fault]
fn a_busy_driver_loses_no_output(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the vendor's drivers") {
        return Ok(());
    }
    let mut driver = bed.start_command(&[
        "ruby",
        "-e",
        include_str!("tenants/busy_driver.rb"),
        "/usr/lib/one/mads/one_tm.rb",
    ])?;
    ensure!(driver.wait()? == 0, "{}", driver.output());
    Ok(())
}
