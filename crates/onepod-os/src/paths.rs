//! Every path that onepod uses, below one root: `/` in production, a temporary directory in tests.
//!
//! This module only builds names; it never touches the file system.

use std::path::{Path, PathBuf};

/// The repository of a release that names none. The chart mounts a claim of its own there.
pub const BACKUP_IN_CLUSTER: &str = "/backup/in-cluster";

/// Directories outside of the volume in which onepod, the chart or Compose put secrets. OpenNebula copies no file from them.
pub const SECRET_DIRECTORIES: [&str; 7] = [
    "/etc/one",
    "/etc/onepod",
    // The environment of each process.
    "/proc",
    "/run/config",
    "/run/onepod",
    "/run/secrets",
    // The log files are not redacted.
    "/var/log/one",
];

/// The paths below one root.
#[derive(Debug, Clone)]
pub struct Paths {
    root: PathBuf,
}

impl Paths {
    /// All paths below `root`.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into() }
    }

    /// The root itself.
    #[must_use]
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The directories for temporary files.
    pub fn temporary(&self) -> [PathBuf; 2] {
        ["tmp", "var/tmp"].map(|path| self.root.join(path))
    }
}

/// Makes one method of [`Paths`] from each line of the table.
macro_rules! paths {
    ($($(#[$doc:meta])+ $name:ident = $path:literal)+) => {
        impl Paths {
            $(
                $(#[$doc])+
                #[must_use]
                pub fn $name(&self) -> PathBuf {
                    self.root.join($path)
                }
            )+
        }
    };
}

paths! {
    /// The users of the system.
    passwd = "etc/passwd"
    /// The groups of the system.
    group = "etc/group"

    /// The certificate authorities that the image trusts.
    ca_certificates = "etc/ssl/certs/ca-certificates.crt"
    /// The image's link `ca_certificates` leads here. A volume on this file's directory lets onepod replace the file.
    replaceable_certificates = "etc/ssl/onepod/ca-certificates.crt"
    /// Where `replaceable_certificates` leads until onepod replaces it.
    packaged_certificates = "usr/share/onepod/ca-certificates.crt"
    /// The image's authorities with the user's own.
    trusted_certificates = "run/onepod/ca-certificates.crt"

    /// OpenNebula's configuration; every start fills it from the image.
    etc_one = "etc/one"
    /// The configuration of oned.
    oned_conf = "etc/one/oned.conf"
    /// The configuration of monitord.
    monitord_conf = "etc/one/monitord.conf"

    /// The volume, which is oneadmin's home.
    data = "var/lib/one"
    /// The database file of the backend sqlite.
    sqlite = "var/lib/one/one.db"
    /// The parent of all backups.
    backups = "var/lib/one/backups"
    /// The database dumps that precede a migration.
    dumps = "var/lib/one/backups/db"
    /// How far the move of an old cloud has come. Front-ends that share their datastores share this folder too.
    move_record = "var/lib/one/backups/move.json"
    /// OpenNebula's drivers and probes, those of the packages and those of the user.
    remotes = "var/lib/one/remotes"
    /// The hooks that ran when the pod stopped. The folder is one that several front-ends share.
    running_hooks = "var/lib/one/vms/.running-hooks"
    /// The datastores of the front-end.
    datastores = "var/lib/one/datastores"
    /// The deployment files and logs of virtual machines.
    vms = "var/lib/one/vms"
    /// Terraform's files of `OneForm`'s provisions. They are on the volume because they name machines that cost money, and the
    /// database learns of these only when Terraform has finished.
    oneform = "var/lib/one/oneform"

    /// The credentials of OpenNebula's services.
    auth_dir = "var/lib/one/.one"
    /// The name and password of oneadmin.
    one_auth = "var/lib/one/.one/one_auth"
    /// The key that encrypts `*_ENCRYPTED_ATTR` in the database.
    one_key = "var/lib/one/.one/one_key"
    /// The key of `FireEdge`'s sessions and console tokens.
    fireedge_key = "var/lib/one/.one/fireedge_key"
    /// An empty file that asks for a new secret of serveradmin.
    serveradmin_rotation = "var/lib/one/.onepod/rotate-serveradmin"

    /// The SSH keys and SSH configuration of oneadmin.
    ssh_dir = "var/lib/one/.ssh"
    /// The host key of the front-end's SSH server.
    ssh_host_key = "var/lib/one/.ssh/ssh_host_ed25519_key"

    /// The program for backups, which the package of OpenNebula brings.
    restic = "usr/share/onepod/data/remotes/datastore/restic/restic"
    /// What restic knows about its repository. It is rebuilt when it is missing.
    restic_cache = "var/lib/one/.onepod/cache/restic"
    /// What a backup says about itself, and the last overrides.
    backup_notes = "var/lib/one/.onepod/backup"
    /// The host key of an SFTP repository.
    backup_known_hosts = "var/lib/one/.onepod/backup.known_hosts"
    /// The last backup and the last check.
    backup_report = "var/lib/one/.onepod/backup.json"
    /// The process that may have locked the repository of the backups.
    backup_writer = "var/lib/one/.onepod/cache/writer.json"
    /// The restore that runs or ran last.
    restore_record = "var/lib/one/.onepod/restore.json"
    /// The files of a backup while it is restored.
    restored_files = "var/lib/one/.onepod/restored"
    /// The highest ids that the database has given out.
    highest_ids = "var/lib/one/.onepod/highest-ids.json"
    /// The virtual machines of a database that a restore has replaced.
    replaced_vms = "var/lib/one/.onepod/replaced-vms.json"
    /// Which installation this is.
    installation = "var/lib/one/.onepod/installation.json"

    /// The files that onepod itself keeps on the volume.
    own_data = "var/lib/one/.onepod"
    /// The lock that keeps a second front-end away from the volume.
    volume_lock = "var/lib/one/.onepod/volume.lock"
    /// The last run of each timer with a cron schedule: a new pod must not repeat it.
    timers = "var/lib/one/.onepod/timers"
    /// The list of the remotes that the last release installed.
    remotes_manifest = "var/lib/one/.onepod/remotes.manifest"
    /// The remotes that a development build up to 6 has last copied to the hypervisors.
    synced_remotes = "var/lib/one/.onepod/synced-release"
    /// The hypervisors that did not get them.
    unsynced_hosts = "var/lib/one/.onepod/unsynced-hosts"
    /// The id of a host that onepod has set offline, and is about to enable again.
    restarted_host = "var/lib/one/.onepod/restarted-host"
    /// The user's files that a release replaced, one directory for each time.
    replaced = "var/lib/one/.onepod/replaced"
    /// Tells the next start about an unfinished migration.
    migration_marker = "var/lib/one/.onepod/migration.json"
    /// The packages' SSH client configuration as it was last merged into oneadmin's.
    ssh_config_base = "var/lib/one/.onepod/ssh_config"

    /// Ruby's temporary files.
    ruby_temporary = "tmp/oneadmin"
    /// Where `FireEdge` stores uploads.
    uploads = "var/tmp"

    /// OpenNebula's log files.
    log = "var/log/one"
    /// OpenNebula's sockets.
    run_one = "run/one"
    /// The control sockets of the SSH client.
    ssh_socks = "run/one/ssh-socks"
    /// The directory of oned's lock, which oned calls `/var/lock/one`.
    lock = "run/lock/one"
    /// The lock of oned, an empty file.
    lock_file = "run/lock/one/one"

    /// The directory in which the client libraries look for a server's socket (Debian and Ubuntu).
    run_mysqld = "run/mysqld"
    /// The socket of the proxy that encrypts connections to the database.
    database_socket = "run/mysqld/mysqld.sock"

    /// The sockets and generated files of onepod itself.
    run_onepod = "run/onepod"
    /// The socket on which onepod takes commands.
    control = "run/onepod/control"
    /// The seconds before the last repetition of a failed start.
    restart_delay = "run/onepod/restart-delay"
    /// Why this pod's new revision has failed, or would have if the container were killed now.
    canary = "run/onepod/canary"
    /// Copies of the environment, and of the files of `ONEPOD_CONFIG` and `ONEPOD_FILES`.
    own_revision = "run/onepod/revision"
    /// Exists while Kubernetes is going to replace this pod.
    outdated = "run/onepod/outdated"
    /// The drivers' copy of the context files that are granted to virtual machines.
    context_grants = "run/onepod/context-grants"
    /// Held while a declared cloud is applied.
    declared_lock = "run/onepod/cloud.lock"
    /// Each change of this file makes the front-end apply the declared cloud again.
    declared_request = "run/onepod/cloud.request"
    /// The result of its last pass, for the status.
    declared_report = "run/onepod/cloud.json"
    /// The hosts that an open recovery has not examined, for fencing.
    unexamined_hosts = "run/onepod/unexamined-hosts"
    /// The places that the scheduler must not choose for a VM, because another cloud's guest has its id there.
    taken_ids = "run/onepod/taken-ids"
    /// The transfer driver creates it when it finds such a guest.
    met_stranger = "run/onepod/met-stranger"
    /// A file for each request of a command to look at hosts again.
    host_requests = "run/onepod/host-requests"
    /// The id of this front-end's present run, by which a host tells it from a copy.
    run_id = "run/onepod/run-id"
    /// The socket on which process 1 says whether a host is this installation's.
    ownership_socket = "run/onepod/ownership"
    /// The logins of the BMCs. Fencing is on if this directory exists.
    fencing_logins = "run/secrets/fencing"
    /// oned writes its configuration here at each start.
    running_oned_conf = "var/lib/one/config"
    /// The id of a zone that onepod has set up, for `image/fireedge/own-zone.cjs`.
    zone_id = "run/onepod/zone-id"
    /// The templates of the images that administrators are creating, for `image/drivers/administrators_imports.rb`.
    administrators_imports = "run/onepod/imports"
    /// The places with secrets, for `image/drivers/protected_paths.rb`.
    protected_paths = "run/onepod/protected-paths"
    /// The files that `onepod dump` has written, for the same reader.
    protected_dumps = "run/onepod/protected-dumps"
    /// The entries of `ONEPOD_IMAGE_MIRRORS`, for `image/drivers/image_servers.rb`.
    image_mirrors = "run/onepod/image-mirrors"
    /// The configuration of the SSH server.
    sshd_config = "run/onepod/sshd_config"
    /// The configuration that the SSH client reads after its user's own.
    ssh_client_config = "run/onepod/ssh_config"

    /// The files that the image ships for onepod.
    share = "usr/share/onepod"
    /// The packages' `/etc/one` as installed.
    pristine_etc = "usr/share/onepod/etc"
    /// The packages' `/var/lib/one` as installed.
    pristine_data = "usr/share/onepod/data"
    /// The OpenNebula release of the image: one line.
    release = "usr/share/onepod/release"
    /// The services to supervise.
    services = "usr/share/onepod/services.toml"
    /// The SSH client configuration that the packages recommend for oneadmin.
    vendor_ssh_config = "usr/share/one/ssh/config"
    /// Where oned and monitord look for the programs of their drivers.
    drivers = "usr/lib/one/mads"
}
