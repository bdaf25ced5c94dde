//! What a user sees who enables `OneKS` before TPROXY is configured.

use std::time::Duration;

use anyhow::{Result, ensure};
use attributes::contract;
use support::pod::Identity;
use support::wait::until;

use crate::standalone;
use crate::unpacked::ONEKS;

/// `OneKS` is retried with backoff, the pod is ready, and log and status name what is missing. Before 7.4 it is absent.
#[contract]
fn oneks_without_tproxy_is_explained() -> Result<()> {
    standalone::run(
        oneks_without_tproxy_is_explained,
        Identity::ONEADMIN,
        |_, standalone| {
            standalone.pod.set("ONEPOD_ENABLE", "oneks");
            let mut container = standalone.start()?;
            container.wait_started()?;
            if standalone.line < ONEKS {
                let state = container.service("oneks")?.state;
                ensure!(state == "absent", "oneks is {state}");
                return container.stop();
            }
            until("oneks in backoff again", Duration::from_mins(1), || {
                let now = container.service("oneks")?;
                ensure!(
                    now.state == "backoff" && now.restarts > 0,
                    "{}, {} restarts",
                    now.state,
                    now.restarts
                );
                Ok(())
            })?;
            container.wait_ready()?;
            let status = container.exec(&[], &["onepod", "status"])?.stdout;
            for (place, text) in [("onepod status", status), ("the log", container.output())] {
                for word in ["Server initialization failed", "TPROXY", "OpenNebulaNetwork.conf"] {
                    ensure!(text.contains(word), "{place} does not contain \"{word}\": {text}");
                }
            }
            container.stop()
        },
    )
}
