//! `onepod host add`: checks a host, registers it, and waits for its monitoring data. A new host that sends none is removed again; one
//! that was registered before never is.

use std::process::ExitCode;
use std::time::Duration;

use onepod_hosts::check::{Check, Outcome, Target};
use onepod_hosts::ownership::take_over;
use onepod_hosts::register::{self, RegisterError};
use onepod_hosts::{Host, HostName, HostState, NO_ADDRESS, sync};
use onepod_os::format;
use onepod_os::paths::Paths;

use super::check::{Cloud, Options, has_failure, table};
use crate::commands::{CommandResult, Failure, discover, print, usage};

/// Arguments of `onepod host add`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// DNS name or IPv4 address, which the front-end and the other hosts use
    name: HostName,
    /// Name or number of its cluster in OpenNebula [default: 0]
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// How long to wait for monitoring data
    #[arg(long, value_name = "TIME", default_value = "3m", value_parser = discover::duration)]
    timeout: Duration,
    #[command(flatten)]
    options: Options,
}

pub(super) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let Args { name, options, .. } = args;
    let cloud = Cloud::open(options, paths).await?;
    if cloud.command.settings.advertised().ssh_address.is_none()
        && !options.skip.contains(&Check::SshToFrontEnd)
    {
        return Err(NO_ADDRESS.into());
    }
    let client = &cloud.client;
    let registered = cloud.find(name);
    let driver = options.driver(registered)?;
    let cluster = cluster(args, &cloud).await?;
    if let Some(host) = registered.filter(|host| (host.driver(), host.cluster) != (Some(driver), cluster)) {
        return Err(usage(format!(
            "{name} is registered with the driver {} in cluster {}: change that with `onehost update` or `onecluster addhost`",
            host.driver_name, host.cluster
        )));
    }

    print(&format!("Checking {name}\n"));
    let target = Target::new(name.clone(), driver, cluster, &cloud.hosts);
    let mut rows = cloud.check(&target, options, paths).await;
    // The state is what this command is about to repair.
    rows.retain(|row| row.check != Check::State);
    // Guests run without live migration, so it does not keep a host out.
    for row in &mut rows {
        if (row.check, row.verdict.result) == (Check::Migration, Outcome::Failed) {
            row.verdict.result = Outcome::Warning;
        }
    }
    print(&table(&rows));
    if has_failure(&rows) {
        return Err(format!(
            "a check of {name} has failed, and nothing was changed: apply the remedy, and repeat this command"
        )
        .into());
    }

    if let Some(host) = registered {
        expect_own(host.id, name, &cloud, paths).await?;
    }
    let id = match registered {
        None => {
            let id = client
                .host_allocate(&name.to_string(), driver.name(), driver.name(), cluster)
                .await?;
            expect_own(id, name, &cloud, paths).await?;
            id
        }
        Some(host) => match host.state {
            HostState::Monitored => return Ok(report(host)),
            HostState::Disabled | HostState::Offline => {
                print(&format!(
                    "{name} stays out of service, as an operator has set it: `onehost enable {}` ends that\n",
                    host.id
                ));
                return Ok(ExitCode::SUCCESS);
            }
            // A host whose probes fail can also stay in its first state.
            HostState::Init | HostState::Error => {
                // After a failed copy, monitord's own attempt fails too, and reports the cause.
                let _ = sync::copy_remotes(name, paths, &cloud.command.tools).await;
                register::restart_monitoring(client, host.id).await?;
                host.id
            }
        },
    };
    print(&format!(
        "Waiting for monitoring data of {name}, {} s at most\n",
        args.timeout.as_secs()
    ));
    match register::wait_until_monitored(client, id, args.timeout, paths).await {
        Ok(host) => {
            sync::look_again(&[id], paths);
            Ok(report(&host))
        }
        Err(error @ (RegisterError::Monitoring(_) | RegisterError::Timeout { .. }))
            if registered.is_none() =>
        {
            Err(match client.host_delete(id).await {
                Ok(()) => format!("{name} was not added: {error}").into(),
                Err(refusal) => format!("{name}: {error}. It stays registered: {refusal}").into(),
            })
        }
        Err(error) => Err(format!("{name}: {error}").into()),
    }
}

async fn expect_own(id: i32, name: &HostName, cloud: &Cloud, paths: &Paths) -> Result<(), Failure> {
    match take_over::other_manager((id, &name.to_string()), &cloud.command.settings, paths).await? {
        None => Ok(()),
        Some(manager) => Err(format!(
            "{name} is registered as host {id}, and stays offline, because another installation manages it: {manager}. To manage it \
             here, run `onepod host take-over {name}`"
        )
        .into()),
    }
}

async fn cluster(args: &Args, cloud: &Cloud) -> Result<i32, Failure> {
    let Some(name) = &args.cluster else {
        return Ok(cloud.find(&args.name).map_or(0, |host| host.cluster));
    };
    register::cluster(&cloud.client, name)
        .await
        .map_err(|error| match error {
            RegisterError::UnknownCluster(_) => usage(error),
            _ => error.into(),
        })
}

fn report(host: &Host) -> ExitCode {
    let memory = format::bytes(host.memory_kib.saturating_mul(1024));
    print(&format!(
        "{} is monitored as host {}: {} CPU, {memory}\n",
        host.name, host.id, host.cpus
    ));
    ExitCode::SUCCESS
}
