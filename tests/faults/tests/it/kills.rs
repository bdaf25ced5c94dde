//! Processes that are killed, and what they leave behind.

use std::os::unix::fs::chown;
use std::os::unix::net::UnixListener;

use support::pod::ONEADMIN;

use crate::prelude::*;

/// Each service is killed in turn: it restarts in the same container, and no other service does.
#[fault]
fn killed_services_restart(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let init = front_end.pid()?;
    let mut services = front_end.services()?;
    services.retain(|service| service.pid.is_some());
    ensure!(services.len() >= 5, "only {services:?} are running");
    for service in &services {
        // It must not have been restarted when another one was killed.
        front_end.expect_not_restarted(service)?;
        front_end.signal_service(service, Signal::KILL)?;
        front_end.wait_restarted(service)?;
        front_end.wait_ready()?;
        if service.name == "ssh-agent" {
            wait_for_key(&front_end)?;
        }
    }
    front_end.expect_running()?;
    ensure!(front_end.pid()? == init, "the container was restarted");
    bed.check_data()
}

/// The agent lost its key when it was killed. Copies between hypervisors need it.
fn wait_for_key(front_end: &Container) -> Result<()> {
    until("the key in the agent", Duration::from_secs(20), || {
        let agent = [("SSH_AUTH_SOCK", "/run/one/ssh-agent.sock")];
        front_end.exec(&agent, &["ssh-add", "-l"])?.success()
    })
    .map(drop)
}

/// PID 1 is killed, and with it the whole container. The next one has the same data.
#[fault]
fn killed_onepod(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let code = front_end.kill()?;
    ensure!(code == 137, "exit code {code}");
    bed.start_again().map(drop)
}

/// oned's lock file and the sockets of a container that was killed do not disturb the next start.
#[fault]
fn stale_lock_and_sockets_are_ignored(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let run = bed.pod.path("run");
    let lock = run.join("lock/one/one");
    fs::write(&lock, "")?;
    chown(&lock, Some(ONEADMIN), Some(ONEADMIN))?;
    for name in ["one/ssh-agent.sock", "onepod/control", "onepod/notify"] {
        let socket = run.join(name);
        if !socket.exists() && socket.parent().is_some_and(Path::is_dir) {
            drop(UnixListener::bind(&socket)?);
            chown(&socket, Some(ONEADMIN), Some(ONEADMIN))?;
        }
    }
    let front_end = bed.start_again()?;
    for service in front_end.services()? {
        ensure!(service.restarts == 0, "{} was restarted", service.name);
    }
    Ok(())
}
