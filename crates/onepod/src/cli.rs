//! The command line: all commands with their help, examples and exit codes. Arguments and behaviour of a command are in `commands/`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use onepod_os::error::Explain as _;
use onepod_os::paths::Paths;
use onepod_os::wakeups;
use onepod_settings::schema::schema;

use crate::commands::{
    CommandResult, EXIT_USAGE, advice, backup, check, cloud, discover, drill, dump, guard_image, host,
    import, inspect_image, layout, logs, move_in, preflight, print_error, print_verbatim, probe, proxy,
    quiesce, recover, refresh, render, restart, restore, room, rotate, route, run, secrets, ssh, ssh_key,
    status, terminal, upload, verify, zone,
};

mod help;
mod unread_input;

/// Runs OpenNebula's front-end in a container, and lets you inspect and operate it
#[derive(Debug, Parser)]
#[command(
    name = "onepod",
    version,
    after_help = "\
The commands run inside the container:

  kubectl opennebula status      # whether the cloud is all right
  kubectl opennebula logs oned   # its last messages
  kubectl opennebula restart fireedge
  kubectl opennebula host check  # hypervisors and their connections

`onepod help COMMAND` shows examples and exit codes. Exit code 64 always means invalid settings, names or arguments."
)]
struct Cli {
    /// Root directory, for tests
    #[arg(long, default_value = "/", hide = true, global = true)]
    root: PathBuf,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Prepare the front-end and supervise its services (the image's entrypoint)
    #[command(after_help = "\
Settings come from environment variables, from the files named by *_FILE variables, and from the YAML file in ONEPOD_CONFIG;
`onepod check` prints the result. SIGTERM stops the services in reverse order, a second SIGTERM kills them.

Exit codes:
   0  stopped on request
   1  failed; the reason is on standard error and in the termination message
  64  invalid settings, all of them listed; nothing was changed

Examples:
  onepod run
  docker run --detach --name opennebula -v one:/var/lib/one -p 127.0.0.1:2616:2616 \\
    --stop-timeout 300 -e ONEPOD_STOP_TIMEOUT=295 localhost/opennebula")]
    Run,
    /// Validate the settings and print the plan
    #[command(after_help = "\
Reads the same settings as `onepod run`, and writes nothing.

Exit codes:
   0  the settings are valid
   1  the image is incomplete
  64  invalid settings, all of them listed with the origin of their values

Examples:
  onepod check
  onepod check --diff
  kubectl opennebula check")]
    Check(check::Args),
    /// Create directories and files on the volumes before anything is mounted into them (the chart's init container)
    #[command(after_help = "\
If the parent directories of a mount do not exist, such as for /var/lib/one/datastores/100 on a new volume or a single file
below /etc/one/auth, the container runtime creates them as root, and onepod cannot write there. Run this first, in an init
container with the same volumes at /var/lib/one and /etc/one but without that mount. It is safe to repeat.

Exit codes:
   0  everything exists
   1  failed; the reason is on standard error

Examples:
  onepod layout
  docker run --rm -v one:/var/lib/one localhost/opennebula layout")]
    Layout,
    /// Write OpenNebula's configuration files without starting it (for maintenance)
    #[command(after_help = "\
The vendor's tools read the database address and password from /etc/one/oned.conf. This command writes the files below
/etc/one like `onepod run`, and refuses while a front-end runs in the container.

Exit codes:
   0  the files were written
   1  failed, or a front-end is running; the reason is on standard error
  64  invalid settings, all of them listed; nothing was changed

Examples:
  onepod render
  onepod render && onedb fsck --dry")]
    Render,
    /// Encrypt the database connections of the vendor's tools (for maintenance)
    #[command(after_help = "\
With DB_TLS, the vendor's tools and `mysql` connect to a Unix socket, and a proxy encrypts the connection to the database. A running
front-end has this proxy. Without one, this command is it, until SIGTERM or Ctrl-C.

Exit codes:
   0  stopped on request, or DB_TLS requires no encryption
   1  failed, or a front-end is running; the reason is on standard error
  64  invalid settings, all of them listed

Examples:
  onepod proxy &")]
    Proxy,
    /// Print the JSON Schema of the file in `ONEPOD_CONFIG`
    #[command(after_help = "\
Editors and the chart use it to validate the file.

Exit codes:
   0  always

Examples:
  onepod schema > onepod.schema.json")]
    Schema,
    /// Check the health of the running pod
    #[command(after_help = "\
The pod answers from the results of its own probes, so frequent calls are cheap.

Exit codes:
   0  healthy
   1  not healthy, with the reasons; or the pod does not answer

Examples:
  onepod probe ready
  docker exec opennebula onepod probe startup --wait")]
    Probe(probe::Args),
    /// Show whether the cloud is all right, and what to do if it is not
    Status(status::Args),
    /// Restart a service of the running pod, or run a task or timer now
    Restart(restart::Args),
    /// Print and follow the log of the running pod
    Logs(logs::Args),
    /// Make, list, check or remove backups
    #[command(after_help = "\
Backups need ONEPOD_BACKUP_REPOSITORY and ONEPOD_BACKUP_PASSWORD. The pod also makes them by itself: see ONEPOD_BACKUP_SCHEDULE.

Exit codes:
   0  done
   1  failed; the reason is on standard error
  64  no repository is configured, or an argument is not valid

Examples:
  onepod backup now
  onepod backup list
  onepod backup forget 3192be2d
  onepod backup adopt 5c1e07b4
  kubectl opennebula backup now")]
    Backup {
        #[command(subcommand)]
        command: backup::Command,
    },
    /// Refuse changes in OpenNebula, and wait until its drivers have finished
    #[command(after_help = "\
Do this before a front-end is stopped by hand: a driver that is killed leaves its virtual machine or image in a state that only an
administrator can end. The next start accepts changes again. The chart does it before an upgrade that migrates the database.

Exit codes:
   0  nothing is running, and changes are refused
   1  operations are still running after the timeout, and changes are accepted again; or, with --before-upgrade, this image is
      older than the database
  64  an argument is not valid

Examples:
  onepod quiesce
  onepod quiesce --timeout 3600 --force")]
    Quiesce(quiesce::Args),
    /// Accept changes again after `onepod quiesce`
    #[command(after_help = "\
Exit codes:
   0  OpenNebula accepts changes
   1  it cannot be reached
  64  an argument is not valid

Examples:
  onepod resume")]
    Resume(quiesce::Api),
    /// List interrupted operations and guests that differ after a restore, and how to continue
    #[command(after_help = "\
When a front-end is killed or replaced, the drivers end, and virtual machines and images stay in states such as PROLOG or LOCKED. This
lists them with the commands that continue them, and changes nothing: which command is right depends on what had happened on the
hypervisor. An operation that you continue stays in the list until it ends.

After a restore, it also lists the guests that differ from the database, and the orders that wait. --json has only the operations.

Exit codes:
   0  the list is printed, also if it is empty
   1  it is not known yet, or OpenNebula cannot be reached
  64  an argument is not valid

Examples:
  onepod recover
  onepod recover --json
  onepod recover repair
  onepod recover adopt 12 14
  kubectl opennebula recover")]
    Recover(recover::Args),
    /// Replace secrets that others may know or guess
    #[command(after_help = "\
`onepod status` names the secrets that need it. In a federation, run these commands on the master.

Exit codes:
   0  done
   1  failed; the reason is on standard error
  64  an argument is not valid

Examples:
  onepod rotate serveradmin
  kubectl opennebula rotate tokens 4")]
    Rotate {
        #[command(subcommand)]
        command: rotate::Command,
    },
    /// Restore a backup while the front-end does not run (for maintenance)
    #[command(after_help = "\
Restores the database and the files of the volume. Without --overwrite, the database must be empty. Files that are in the way
are moved aside. ONEPOD_RESTORE_SNAPSHOT does the same at the start of a front-end.

Exit codes:
   0  restored
   1  failed, or the database is in use; the reason is printed
  64  no repository is configured, or an argument is not valid

Examples:
  onepod restore latest
  onepod restore 3192be2d --clone
  onepod restore \"2026-12-24 18:00\" --overwrite opennebula")]
    Restore(restore::Args),
    /// Dump the database while OpenNebula uses it
    #[command(after_help = "\
Backups are better: they have keys and drivers too.

Exit codes:
   0  the file is complete
   1  failed; the reason is on standard error
  64  an argument or a setting is not valid

Examples:
  onepod dump /var/lib/one/backups/opennebula.sql")]
    Dump(dump::Args),
    /// Move a cloud in from a machine with OpenNebula's packages
    Move(move_in::Args),
    /// Import an OpenNebula that ran without this image (for maintenance)
    #[command(after_help = "\
The source has a dump of the database, made by `onedb backup`, mysqldump or sqlite, also with gzip. An archive or directory can have
the files of the old front-end too: var/lib/one/.one, var/lib/one/.ssh, var/lib/one/remotes and etc/one. If this image cannot use
them, nothing is changed. The changes of the old configuration are printed as values of the chart, and what is left to settle goes to
standard error. `onepod move` does all of a move, with the hosts and the datastores.

Exit codes:
   0  imported; --dry-run: the source is usable, whatever is left to settle; --compare: nothing has changed
   1  failed, the database is in use, or --compare has found a change; the reason is on standard error
  64  an argument or a setting is not valid

Examples:
  kubectl opennebula import --archive-script | ssh root@old-front-end sh > opennebula.tar.gz
  kubectl opennebula import --dry-run - < opennebula.tar.gz
  onepod import opennebula.tar.gz > config.yaml
  kubectl opennebula import - < opennebula.sql")]
    Import(import::Args),
    /// Prepare, add and check hypervisors
    #[command(after_help = "\
Hypervisors need an address of the front-end: service.hypervisors.type in the chart, or OPENNEBULA_ADVERTISED_ADDRESS. All
commands are safe to repeat.

Exit codes:
   0  done, and no check has failed
   1  a check has failed, or the host sends no monitoring data; the reason is printed
  64  a name or an argument is not valid

Examples:
  kubectl opennebula host join-script | ssh root@kvm-1 sh
  kubectl opennebula host add kvm-1
  kubectl opennebula host check")]
    Host {
        #[command(subcommand)]
        command: host::Command,
    },
    /// Plan, apply or export declared hosts, networks, images, users and other objects
    #[command(after_help = "\
The front-end applies the key cloud of its values by itself, at its start and when they change. Only \"ensure: absent\" deletes.

Exit codes:
   0  all objects are as declared, or the export is printed
   1  apply has left a difference, or OpenNebula cannot be reached; the reason is printed
   2  plan has found a difference
  64  the declaration or an argument is not valid; nothing was changed

Examples:
  kubectl opennebula cloud plan
  kubectl opennebula cloud plan --file - < values.yaml
  kubectl opennebula cloud apply
  kubectl opennebula cloud export > cloud.yaml")]
    Cloud {
        #[command(subcommand)]
        command: cloud::Command,
    },
    /// Add a zone to a federation, repair it, or take it out
    #[command(after_help = "\
The front-end needs a role: federation.role in the chart, or ONEPOD_ZONE_ROLE. `onepod status` shows the state of the zones. Each
command is safe to repeat. The Secret that link prints has oneadmin's password.

Exit codes:
   0  done
   1  failed; the reason is on standard error
  64  the front-end has another role, or an argument is not valid

Examples:
  onepod zone link edge --address http://edge.example.org:2633/RPC2
  kubectl opennebula zone sync
  onepod zone leave")]
    Zone {
        #[command(subcommand)]
        command: zone::Command,
    },
    /// Print the front-end's public ssh keys for the hypervisors
    SshKey(ssh_key::Args),
    /// Test-restore the latest backup (the chart's drill)
    #[command(after_help = "\
Needs an empty database, which is lost afterwards, and an empty volume. Restores the last backup, migrates it to this release, checks
it with onedb fsck, and starts oned on it with all hosts offline. The result is kept in the repository, where the front-end reads it.

Exit codes:
   0  the backup can be used
   1  it cannot; the reason is printed
  64  invalid settings

Examples:
  onepod drill
  onepod drill --rehearsal
  docker run --rm -v backup:/backup -e ONEPOD_BACKUP_REPOSITORY=/backup \\
    -e ONEPOD_BACKUP_PASSWORD=long-and-kept-elsewhere localhost/opennebula drill")]
    Drill(drill::Args),
    /// Check login and all services of a running OpenNebula (the helm test)
    #[command(after_help = "\
The password comes from ONEADMIN_PASSWORD, or from the file named by ONEADMIN_PASSWORD_FILE.

Exit codes:
   0  all checks passed
   1  a check failed; its name and the reason are printed
  64  the password or an argument is not valid

Examples:
  onepod verify --api http://opennebula:2633/RPC2 --fireedge http://opennebula:2616
  helm test opennebula")]
    Verify(verify::Args),
    /// Check that a new release keeps the data, and try its pods (the chart's Job)
    #[command(after_help = "\
Reads the same settings as `onepod run`. Requires the Role that the chart gives to its Job: see docs/security.md.

Exit codes:
   0  nothing speaks against the release; what could not be tried is printed as a warning
   1  data would be lost, or a new pod could not start; the reason is on standard error
  64  the file or a setting is not valid

Examples:
  onepod preflight release.json --installed /run/preflight/installed")]
    Preflight(preflight::Args),
    /// Create missing Secrets and keys (the chart's Job)
    #[command(after_help = "\
Requires a service account that may read and write Secrets. With ONEPOD_RESTORE_SNAPSHOT it checks that request first. Existing
keys change only where the backup of another cloud is to overwrite this one, and their values stay under other names.

Exit codes:
   0  all keys exist
   1  a key could not be created
  64  contradictory arguments
  65  the backup cannot be restored, or a Secret is gone that a pod or a volume has used

Examples:
  onepod secrets --key opennebula/password=password --key opennebula/one_key=hex64")]
    Secrets(secrets::Args),
    /// Wait for the address of a load balancer and write it to a file (the chart's init container)
    #[command(after_help = "\
Requires a service account that may get and watch this Service. Without an address in time, the
file is empty, which means `auto` in OPENNEBULA_MONITOR_ADDRESS_FILE.

Exit codes:
   0  the file was written, with the address, or empty with a warning
   1  the file cannot be written, or the service account may not read the Service
  64  the Service does not exist or is not of type LoadBalancer, or an argument is not valid

Examples:
  onepod discover --service opennebula-monitord --output /run/monitord/address
  onepod discover --namespace cloud --service opennebula-monitord --output address --timeout 10s")]
    Discover(discover::Args),
    /// Label the pod of the active front-end, which the Services select (a sidecar of the chart, with several replicas)
    #[command(after_help = "\
Requires a service account that may patch these pods. Runs until it is stopped.

Exit codes:
   0  stopped
   1  there is no access to the Kubernetes API
  64  an argument is not valid

Examples:
  onepod route --pod opennebula-0 --all opennebula-0,opennebula-1")]
    Route(route::Args),
    /// Create an image from a disk file
    Upload(upload::Args),
    /// Make the kubelet update the mounted Secrets of these pods now
    #[command(hide = true)]
    Refresh { pods: Vec<String> },
    /// Run a script of the datastore driver, and keep it from filling the data volume
    #[command(hide = true)]
    GuardImage(guard_image::Args),
    /// Fail if a disk image refers to another file
    #[command(hide = true)]
    InspectImage {
        /// The image, or its first 64 KiB
        file: PathBuf,
    },
    /// Print how many bytes of disks a directory can take
    #[command(hide = true)]
    Room { directory: PathBuf },
    /// Run the services of a services.toml without the start stages, to try it
    #[command(hide = true)]
    Supervise {
        #[arg(long)]
        services: PathBuf,
    },
}

/// The commands that people need not run.
const FOR_THE_CHART: [&str; 9] = [
    "run",
    "layout",
    "probe",
    "drill",
    "verify",
    "preflight",
    "secrets",
    "discover",
    "route",
];

/// The command line, with its help laid out for `width` columns.
fn command(plugin: Option<&str>, width: usize) -> clap::Command {
    help::laid_out(
        plugin.map_or_else(Cli::command, through_plugin),
        &FOR_THE_CHART,
        width,
    )
}

/// The command line whose usage and examples begin with the plugin. The chart's commands run in pods that the plugin does not reach.
fn through_plugin(plugin: &str) -> clap::Command {
    let adapt = |command: clap::Command| match command.get_after_help() {
        Some(help) if command.get_name() == "probe" || !FOR_THE_CHART.contains(&command.get_name()) => {
            let help = advice::help(plugin, &help.to_string());
            command.after_help(help)
        }
        _ => command,
    };
    adapt(Cli::command()).mut_subcommands(adapt).bin_name(plugin)
}

/// Runs the program with the arguments of this process.
pub fn run() -> ExitCode {
    if ssh::is_called() {
        return ssh::run();
    }
    let code = parse_and_dispatch();
    if code != ExitCode::SUCCESS {
        unread_input::discard(std::env::args_os());
    }
    code
}

fn parse_and_dispatch() -> ExitCode {
    match command(advice::plugin().as_deref(), terminal::prose_width())
        .try_get_matches()
        .and_then(|matches| Cli::from_arg_matches(&matches))
    {
        Ok(cli) => dispatch(cli.command, Paths::new(cli.root)).unwrap_or_else(|failure| {
            print_error(&failure.error.to_string());
            ExitCode::from(failure.code)
        }),
        Err(error) => {
            // Ignore a closed output.
            let _ = error.print();
            if error.use_stderr() {
                ExitCode::from(EXIT_USAGE)
            } else {
                ExitCode::SUCCESS
            }
        }
    }
}

fn dispatch(command: Command, paths: Paths) -> CommandResult {
    // The messages of these commands are the log of the pod or of a driver, which has no particular reader.
    if !matches!(
        command,
        Command::Run
            | Command::Supervise { .. }
            | Command::Layout
            | Command::GuardImage(_)
            | Command::InspectImage { .. }
    ) {
        advice::enable();
    }
    match command {
        Command::Run => block_on(run::run(None, paths)),
        Command::Supervise { services } => block_on(run::run(Some(services), paths)),
        Command::InspectImage { file } => inspect_image::run(&file),
        Command::Room { directory } => room::run(&directory, &paths),
        Command::GuardImage(args) => block_on(guard_image::run(&args, &paths)),
        Command::Check(args) => check::run(&args, &paths),
        Command::Layout => block_on(layout::run(&paths)),
        Command::Render => block_on(render::run(&paths)),
        Command::Proxy => block_on(proxy::run(&paths)),
        Command::Schema => {
            print_verbatim(&format!("{:#}\n", schema()));
            Ok(ExitCode::SUCCESS)
        }
        Command::Probe(args) => block_on(probe::run(args)),
        Command::Status(args) => block_on(status::run(args, &paths)),
        Command::Restart(args) => block_on(restart::run(args, &paths)),
        Command::Logs(args) => block_on(logs::run(args, &paths)),
        Command::Backup { command } => block_on(backup::run(command, &paths)),
        Command::Quiesce(args) => block_on(quiesce::run(&args, &paths)),
        Command::Resume(args) => block_on(quiesce::resume(&args, &paths)),
        Command::Rotate { command } => block_on(rotate::run(command, &paths)),
        Command::Recover(args) => block_on(recover::run(&args, &paths)),
        Command::Restore(args) => block_on(restore::run(args, &paths)),
        Command::Drill(args) => block_on(drill::run(&args, &paths)),
        Command::Verify(args) => block_on(verify::run(args)),
        Command::Dump(args) => block_on(dump::run(&args, &paths)),
        Command::Move(args) => block_on(move_in::run(&args, &paths)),
        Command::Import(args) => block_on(import::run(&args, &paths)),
        Command::Host { command } => block_on(host::run(command, &paths)),
        Command::Cloud { command } => block_on(cloud::run(command, &paths)),
        Command::Zone { command } => block_on(zone::run(command, &paths)),
        Command::SshKey(args) => ssh_key::run(&args, &paths),
        Command::Preflight(args) => block_on(preflight::run(&args, &paths)),
        Command::Secrets(args) => block_on(secrets::run(args, &paths)),
        Command::Discover(args) => block_on(discover::run(args)),
        Command::Upload(args) => block_on(upload::run(args, &paths)),
        Command::Refresh { pods } => block_on(refresh::run(&pods)),
        Command::Route(args) => block_on(route::run(args)),
    }
}

/// Runs a command on a single-threaded event loop.
fn block_on(command: impl Future<Output = CommandResult>) -> CommandResult {
    wakeups::begin();
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .explain(|error| format!("cannot start the event loop: {error}"))?
        .block_on(command)
}

#[cfg(test)]
mod tests;
