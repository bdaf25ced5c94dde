//! The image as a user runs it who has set nothing.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use support::container::{Container, Service, Stdout};
use support::image::Image;
use support::leaks::{ProcessWatcher, Secrets};
use support::namespaces;
use support::opennebula::{self, Value};
use support::pod::{Identity, Pod, Timeouts};
use support::wait::until;

use crate::unpacked::{GRPC_AND_ONEFORM, Line, ONEKS, Unpacked, command, environment};

/// Far more than any test takes.
const TIMEOUT: Duration = Duration::from_mins(15);
/// The first start creates keys and a database, with all waits of OpenNebula's own.
const TIMEOUTS: Timeouts = Timeouts {
    ready: Duration::from_mins(4),
    stop: Duration::from_mins(1),
};
/// From the end of the start until the last service is ready.
const SERVICES_TIMEOUT: Duration = Duration::from_mins(1);

/// A pod with the image's own settings and `SQLite`.
pub(crate) struct Standalone {
    pub(crate) line: Line,
    pub(crate) unpacked: Unpacked,
    pub(crate) image: Image,
    pub(crate) pod: Pod,
    secrets: Secrets,
    processes: ProcessWatcher,
}

/// Gives a test with `#[contract]` its pod, which runs as the image's user.
pub(crate) fn contract<T: Copy>(test: T, body: impl FnOnce(&mut Standalone) -> Result<()>) -> Result<()> {
    run(test, Identity::ONEADMIN, body)
}

/// `test` is the calling test function, see [`namespaces::isolated`].
pub(crate) fn run<T: Copy>(
    test: T,
    identity: Identity,
    body: impl FnOnce(&mut Standalone) -> Result<()>,
) -> Result<()> {
    let unpacked = Unpacked::from_environment()?;
    namespaces::isolated(test, env!("CARGO_TARGET_TMPDIR"), TIMEOUT, |dir| {
        let mut standalone = Standalone::new(dir, unpacked, identity)?;
        body(&mut standalone).map_err(|error| {
            standalone.secrets.add_volume(&standalone.pod.volume());
            let logs = standalone.secrets.redacted_tails(standalone.pod.written());
            standalone.secrets.failure(&logs, &error)
        })
    })
}

impl Standalone {
    fn new(dir: &Path, unpacked: Unpacked, identity: Identity) -> Result<Self> {
        let command = command(&unpacked.config);
        let environment = environment(&unpacked.config);
        let mut pod = Pod::without_settings(&dir.join("opennebula"), identity, command, environment)?;
        pod.timeouts = TIMEOUTS;
        Ok(Self {
            line: unpacked.line()?,
            image: Image::mount(&unpacked.rootfs, &dir.join("image"))?,
            unpacked,
            pod,
            secrets: Secrets::default(),
            processes: ProcessWatcher::start(),
        })
    }

    /// Starts a container, and waits for nothing.
    pub(crate) fn start(&mut self) -> Result<Container> {
        Container::start(&self.image, &mut self.pod, Stdout::File)
    }

    /// Starts a container, and waits until all services of the release are ready.
    pub(crate) fn start_services(&mut self) -> Result<Container> {
        let mut container = self.start()?;
        container.wait_started()?;
        until("all services ready", SERVICES_TIMEOUT, || {
            container.expect_running()?;
            let unready = unready(&container.services()?, self.line);
            ensure!(unready.is_empty(), "{}", unready.join(", "));
            Ok(())
        })?;
        Ok(container)
    }

    /// The login that `onepod status --credentials` prints, as `user:password`. It must be oneadmin's, for the API and for FireEdge.
    pub(crate) fn login(&mut self, container: &Container) -> Result<String> {
        let output = container.run(&["onepod", "status", "--credentials"])?;
        let (user, password) = parse_login(&output).context("onepod status --credentials prints no login")?;
        self.secrets.add("oneadmin's password", password);
        let session = format!("{user}:{password}");
        let own = opennebula::call(&session, "one.user.info", &[Value::Int(-1)])?;
        ensure!(
            own.contains("<NAME>oneadmin</NAME>"),
            "the login is not oneadmin's"
        );
        opennebula::login(user, password)?;
        Ok(session)
    }

    /// Fails when any secret is in a log, or in arguments or environment of a process.
    pub(crate) fn expect_no_leaks(&mut self) -> Result<()> {
        self.secrets.add_volume(&self.pod.volume());
        let texts = self.processes.texts().into_iter().chain(self.pod.written());
        self.secrets.expect_absent(texts)
    }
}

fn parse_login(output: &str) -> Option<(&str, &str)> {
    let value = |name| {
        output
            .lines()
            .find_map(|line| line.strip_prefix(name))
            .map(str::trim)
    };
    Some((
        value("user ")?,
        value("password ").filter(|password| !password.is_empty())?,
    ))
}

/// The services of every release.
const ALWAYS: [&str; 8] = [
    "ssh-agent",
    "sshd",
    "oned",
    "onehem",
    "oneflow",
    "onegate",
    "guacd",
    "fireedge",
];

/// Services that are not as they must be. `OneKS` is disabled by default, see services.toml.
fn unready(services: &[Service], line: Line) -> Vec<String> {
    let since = [("oneform", GRPC_AND_ONEFORM), ("oneks", ONEKS)];
    let later = since.into_iter().filter(|(_, first)| line >= *first);
    let required: Vec<&str> = ALWAYS.into_iter().chain(later.map(|(name, _)| name)).collect();
    let missing = required
        .iter()
        .filter(|name| !services.iter().any(|service| service.name == **name));
    let missing = missing.map(|name| format!("{name} is missing"));
    let wrong = services.iter().filter(|service| match service.state.as_str() {
        "ready" => false,
        "done" | "absent" => required.contains(&&*service.name),
        "off" => service.name != "oneks",
        _ => true,
    });
    wrong
        .map(|service| format!("{} is {}", service.name, service.state))
        .chain(missing)
        .collect()
}

#[test]
fn a_login_has_a_user_and_a_password() {
    assert_eq!(
        parse_login("user      oneadmin\npassword  a b\n"),
        Some(("oneadmin", "a b"))
    );
    assert_eq!(parse_login("user      oneadmin\npassword  \n"), None);
    assert_eq!(parse_login("none"), None);
}

#[test]
fn each_release_has_its_services() {
    let check = |line, changed: &[(&str, &str)]| {
        let ready = ALWAYS.into_iter().map(|name| (name, "ready"));
        let ready = ready.filter(|(name, _)| !changed.iter().any(|(other, _)| other == name));
        let all = ready
            .chain(changed.iter().copied())
            .filter(|(_, state)| !state.is_empty());
        let service = |(name, state): (&str, &str)| Service {
            name: name.to_owned(),
            state: state.to_owned(),
            pid: None,
            restarts: 0,
        };
        unready(&all.map(service).collect::<Vec<_>>(), line).join(", ")
    };
    let absent = [("oneform", "absent"), ("oneks", "absent"), ("ssh-add", "done")];
    for (line, changed, expected) in [
        ((7, 0), &absent[..], ""),
        ((7, 2), &absent, "oneform is absent"),
        ((7, 4), &[("oneform", "ready"), ("oneks", "off")], ""),
        (
            (7, 4),
            &[("oneform", "ready"), ("oneks", "backoff")],
            "oneks is backoff",
        ),
        (
            (7, 4),
            &[("oneform", "ready"), ("oneks", "absent")],
            "oneks is absent",
        ),
        ((7, 0), &[("oneflow", "backoff")], "oneflow is backoff"),
        ((7, 0), &[("oneflow", "off")], "oneflow is off"),
        ((7, 0), &[("oned", "")], "oned is missing"),
    ] {
        assert_eq!(check(line, changed), expected, "{line:?} {changed:?}");
    }
}
