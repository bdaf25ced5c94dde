//! Whether the loop fences, and after which silence.

use std::fmt;
use std::time::Duration;

use one_xmlrpc::Client;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_status::{ServiceState, ServiceView};

use super::hooks::{self, DEFAULT_PAUSE, Hook};

/// The unit of the hook's pause, unless oned.conf has `MONITORING_INTERVAL_HOST`.
const DEFAULT_INTERVAL_SECONDS: u32 = 60;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Silence {
    pub(crate) time: Duration,
    /// Whether it counts only from the state ERROR, as the pause of a hook does.
    pub(crate) needs_error: bool,
}

impl fmt::Display for Silence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.needs_error {
            " in the state ERROR"
        } else {
            ""
        };
        write!(
            f,
            "fencing waits until that has lasted {} s{state}",
            self.time.as_secs()
        )
    }
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Policy {
    /// `None` if the loop does not fence.
    pub(crate) silence: Option<Silence>,
    /// The other hooks for failed hosts, in a cloud with fencing.
    pub(crate) own_hooks: Vec<i32>,
    pub(crate) is_left_to_hook: bool,
}

impl Policy {
    pub(crate) async fn read(
        client: &Client,
        settings: &Settings,
        paths: &Paths,
        services: &[ServiceView],
    ) -> Result<Self, BoxError> {
        if !paths.fencing_logins().exists() {
            return Ok(Self::default());
        }
        let hooks = hooks::for_failed_hosts(client).await?;
        let configured = settings.fencing_silence();
        // These two switches of `ONEPOD_DISABLE` keep the hook from being created, and from being run.
        let is_off = |name| {
            services
                .iter()
                .any(|service| service.name == name && service.state == ServiceState::Off)
        };
        if (is_off("fencing") && !hooks.iter().any(Hook::is_replaced))
            || (is_off("onehem") && configured.is_none())
        {
            return Ok(Self::default());
        }
        let interval = crate::number(
            &crate::configuration(&paths.oned_conf())?,
            "MONITORING_INTERVAL_HOST",
            DEFAULT_INTERVAL_SECONDS,
        );
        Ok(Self::of(&hooks, configured, Duration::from_secs(interval.into())))
    }

    fn of(hooks: &[Hook], configured: Option<Duration>, interval: Duration) -> Self {
        let is_left_to_hook = hooks.iter().any(Hook::is_customized);
        let pause = hooks
            .iter()
            .filter_map(Hook::pause)
            .max()
            .unwrap_or(DEFAULT_PAUSE);
        let silence = Silence {
            time: configured.unwrap_or(interval * pause),
            needs_error: configured.is_none(),
        };
        Self {
            silence: (!is_left_to_hook).then_some(silence),
            own_hooks: hooks
                .iter()
                .filter(|hook| !hook.is_replaced())
                .map(|hook| hook.id)
                .collect(),
            is_left_to_hook,
        }
    }
}

#[test]
fn an_existing_hook_keeps_its_pause_or_its_work() {
    let ours = ["onepod-fencing", "/usr/share/onepod/hooks/host_error.rb"];
    for ([name, program], arguments, minutes, is_named) in [
        (ours, "--migrate --pause 2", Some(2), false),
        (ours, "-m", Some(2), false),
        (ours, "--pause=15 -m", Some(15), false),
        (ours, "-m -p9", Some(9), false),
        (ours, "--migrate --pau 9", None, true),
        (ours, "--recreate", None, true),
        (ours, "-m --no-fencing", None, true),
        ([ours[0], "own.rb"], "-m", None, true),
        (["mail", "mail.sh"], "-m -p 1", Some(2), true),
    ] {
        let hooks = [Hook {
            id: 0,
            name: name.to_owned(),
            program: program.to_owned(),
            arguments: format!("$TEMPLATE {arguments}"),
        }];
        let policy = Policy::of(&hooks, None, Duration::from_mins(1));
        let expected = minutes.map(|minutes| Silence {
            time: Duration::from_mins(minutes),
            needs_error: true,
        });
        assert_eq!(
            (policy.silence, policy.own_hooks == [0]),
            (expected, is_named),
            "{arguments}"
        );
    }
}
