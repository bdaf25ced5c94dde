//! The front-end's SSH files with the real server, client and agent of OpenSSH.
//!
//! Each test has its own mounts, processes and network. That needs root.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt as _, chown};
use std::path::PathBuf;
use std::process::Command;

use onepod::settings::SshKey;
use rustix::process::Signal;
use support::process::{self, Output};

use crate::pod::{Process, exits_with, in_namespace, run, until};
use crate::prepare::front::Front;

/// The user of the image.
const ONEADMIN: (u32, u32) = (9869, 9869);

/// A user as `OpenShift` assigns it: any uid, in the group root.
const ARBITRARY: (u32, u32) = (1_000_770_000, 0);

/// The host name of the front-end.
const NAME: &str = "opennebula-0";

/// The client configuration that OpenNebula's packages recommend (`share/ssh/etc/config`, 7.0.2), with the sockets below `ROOT`.
const CLIENT_CONFIG: &str = "Host *\n  StrictHostKeyChecking accept-new\n  ServerAliveInterval 10\n  ControlMaster no\n  \
                           ControlPersist 70s\n  ControlPath ROOT/run/one/ssh-socks/ctl-M-%C.sock\n";

/// A front-end with sshd and an SSH agent.
struct Machine {
    front: Front,
    user: (u32, u32),
    settings: Vec<(String, String)>,
}

impl Machine {
    fn new(user: (u32, u32)) -> Self {
        assert!(
            support::namespaces::is_privileged(),
            "running sshd as another user needs root with CAP_SYS_ADMIN: `make test` skips this test"
        );
        let front = Front::new();
        let root = front.dir.path().display().to_string();
        let put = |path: PathBuf, text: &str| crate::files::put(&path, &text.replace("ROOT", &root));
        put(front.paths.services(), include_str!("ssh/services.toml"));
        put(front.paths.vendor_ssh_config(), CLIENT_CONFIG);
        let passwd = format!(
            "root:x:0:0::/root:/bin/bash\noneadmin:x:{}:{}::ROOT/var/lib/one:/bin/bash\n",
            user.0, user.1
        );
        put(front.paths.passwd(), &passwd);
        // As Kubernetes mounts a volume.
        front.mount_points(|path| {
            chown(path, Some(0), Some(user.1)).unwrap();
            fs::set_permissions(path, Permissions::from_mode(0o2777)).unwrap();
        });
        Self {
            front,
            user,
            settings: vec![("OPENNEBULA_HOSTNAME".to_owned(), NAME.to_owned())],
        }
    }

    fn set(&mut self, name: &str, value: &str) {
        self.settings.push((name.to_owned(), value.to_owned()));
    }

    /// The command that runs others as the pod's user without privileges.
    fn as_user(&self) -> Vec<String> {
        let (uid, gid) = self.user;
        [
            "setpriv",
            "--no-new-privs",
            "--bounding-set=-all",
            "--inh-caps=-all",
            "--clear-groups",
        ]
        .into_iter()
        .map(str::to_owned)
        .chain([format!("--reuid={uid}"), format!("--regid={gid}")])
        .collect()
    }

    /// Starts the pod and waits until its services are ready.
    fn start(&self) -> Running<'_> {
        let script = "ip link set lo up && cd \"$0\" && mount --bind etc/passwd /etc/passwd && \
                      mount -t tmpfs -o mode=755 tmpfs /etc/ssh/ssh_config.d && \
                      echo \"Include $0/run/onepod/ssh_config\" >/etc/ssh/ssh_config.d/onepod.conf && exec \"$@\"";
        let mut command = in_namespace();
        command
            .args(["--mount", "--net", "sh", "-c", script])
            .arg(self.front.dir.path())
            .args(self.as_user())
            .args([env!("CARGO_BIN_EXE_onepod"), "run", "--root"])
            .arg(self.front.dir.path())
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("ONEPOD_LISTEN", "127.0.0.1:8080")
            .envs(self.settings.iter().map(|(name, value)| (name, value)))
            .stdout(fs::File::create(self.front.dir.path().join("log")).unwrap());
        let process = Process::start(&mut command);
        let running = Running {
            machine: self,
            process,
        };
        until("the pod is ready", || {
            running.process.child()?;
            let probe = running.run(&[env!("CARGO_BIN_EXE_onepod"), "probe", "ready"]);
            (probe.code == 0).then_some(())
        });
        running
    }

    fn home(&self) -> PathBuf {
        self.front.paths.data()
    }

    /// Creates a file that belongs to the pod's user.
    fn put(&self, name: &str, content: &[u8], mode: u32) -> String {
        let path = self.home().join(name);
        fs::write(&path, content).unwrap();
        fs::set_permissions(&path, Permissions::from_mode(mode)).unwrap();
        chown(&path, Some(self.user.0), Some(self.user.1)).unwrap();
        path.display().to_string()
    }
}

/// A running pod.
struct Running<'a> {
    machine: &'a Machine,
    process: Process,
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        // onepod does not get the signal that unshare sends to its child when it exits, because it has changed its user.
        if let Some(pid) = self.process.child() {
            let _ = process::signal(pid, Signal::KILL);
        }
    }
}

impl Running<'_> {
    /// Runs a command in the pod as its user.
    fn run(&self, arguments: &[&str]) -> Output {
        let pid = until("PID 1", || self.process.child()).to_string();
        let mut command = Command::new("nsenter");
        command
            .args(["--target", &pid, "--mount", "--net", "--pid"])
            .args(self.machine.as_user())
            .args(arguments)
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("HOME", self.machine.home())
            .env(
                "SSH_AUTH_SOCK",
                self.machine.front.paths.run_one().join("ssh-agent.sock"),
            );
        run(&mut command)
    }

    /// Runs a command that must succeed. Returns its standard output.
    fn get(&self, arguments: &[&str]) -> String {
        let output = self.run(arguments);
        assert_eq!(output.code, 0, "{arguments:?}: {output:?}\n{}", self.log());
        output.stdout
    }

    fn log(&self) -> String {
        fs::read_to_string(self.machine.front.dir.path().join("log")).unwrap()
    }

    /// Runs ssh as a hypervisor does, without a configuration file. `options` are those of `ssh_config(5)`.
    fn ssh(&self, options: &[&str], arguments: &[&str]) -> Output {
        let mut command = vec!["ssh", "-F", "none", "-p", "2222", "-o", "BatchMode=yes"];
        command.extend(options.iter().flat_map(|option| ["-o", *option]));
        command.extend(arguments);
        self.run(&command)
    }

    /// Stops the pod and waits until it exits.
    fn stop(mut self) {
        self.process.signal_only_child(Signal::TERM);
        let code = self.process.wait();
        assert_eq!(code, 0, "{}", self.log());
    }
}

const ACCEPT_ANY_HOST: [&str; 2] = ["StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null"];

#[test]
fn files_are_copied_to_the_front_end_by_its_name_and_back() {
    for user in [ONEADMIN, ARBITRARY] {
        let machine = Machine::new(user);
        let pod = machine.start();
        // The host key is known from the start.
        let script = "id -u; grep -E '^(CapEff|NoNewPrivs)' /proc/self/status";
        let output = pod.get(&["ssh", "-o", "StrictHostKeyChecking=yes", NAME, script]);
        let expected = format!("{}\nCapEff:\t0000000000000000\nNoNewPrivs:\t1\n", user.0);
        assert_eq!(output, expected);
        let image = machine.put("image", &vec![b'x'; 300_000], 0o600);
        let home = machine.home().display().to_string();
        let remote = |name: &str| format!("{NAME}:{home}/{name}");
        pod.get(&["scp", "-q", &image, &remote("by-sftp")]);
        // The protocol of clients before OpenSSH 9.
        pod.get(&["scp", "-q", "-O", &remote("image"), &format!("{home}/by-scp")]);
        pod.get(&["rsync", "-a", &remote("image"), &format!("{home}/by-rsync")]);
        let tar = format!("ssh {NAME} tar -C {home} -cSf - image | tar -C {home}/datastores -xSf -");
        pod.get(&["sh", "-c", &tar]);
        for name in ["by-sftp", "by-scp", "by-rsync", "datastores/image"] {
            let copy = fs::read(machine.home().join(name)).unwrap();
            assert_eq!(copy.len(), 300_000, "{name}");
        }
        pod.stop();
    }
}

#[test]
fn only_oneadmins_key_logs_in_and_forwarding_is_refused() {
    let machine = Machine::new(ONEADMIN);
    let pod = machine.start();
    let own = machine
        .front
        .paths
        .ssh_dir()
        .join("id_ed25519")
        .display()
        .to_string();
    let key = SshKey::generate().unwrap();
    let other = machine.put("other", key.pem().expose().as_bytes(), 0o600);
    for (key, arguments, expected) in [
        (&own, &["oneadmin@127.0.0.1", "echo in"][..], Ok("in\n")),
        (
            &other,
            &["oneadmin@127.0.0.1", "echo in"],
            Err("Permission denied (publickey)"),
        ),
        (&own, &["root@127.0.0.1", "echo in"], Err("Permission denied")),
        // A tunnel to another port of the front-end.
        (
            &own,
            &["-W", "127.0.0.1:8080", "oneadmin@127.0.0.1"],
            Err("administratively prohibited"),
        ),
    ] {
        let key = format!("IdentityFile={key}");
        let options = [
            &ACCEPT_ANY_HOST[..],
            &[&key, "IdentitiesOnly=yes", "IdentityAgent=none"],
        ]
        .concat();
        let output = pod.ssh(&options, arguments);
        match expected {
            Ok(text) => assert_eq!((output.code, output.stdout.as_str()), (0, text), "{output:?}"),
            Err(text) => assert!(output.code == 255 && output.stderr.contains(text), "{output:?}"),
        }
    }
    pod.stop();
}

#[test]
fn the_host_key_survives_a_restart_and_a_changed_one_is_rejected() {
    let mut machine = Machine::new(ONEADMIN);
    let known = machine.home().join("hypervisors-known-hosts");
    let known = format!("UserKnownHostsFile={}", known.display());
    // The packages' client configuration accepts and stores the key of a new host.
    let login = ["ssh", "-p", "2222", "oneadmin@127.0.0.1", "true"];
    for check in ["accept-new", "yes"] {
        let pod = machine.start();
        let check = format!("StrictHostKeyChecking={check}");
        assert_eq!(
            pod.ssh(&[&known, &check], &["oneadmin@127.0.0.1", "true"]).code,
            0
        );
        pod.get(&login);
        pod.stop();
    }
    let text = fs::read_to_string(machine.front.paths.ssh_dir().join("known_hosts")).unwrap();
    assert!(text.contains("[127.0.0.1]:2222 "), "{text}");
    // A pinned key replaces the stored one, whether it has the same type or not.
    for kind in ["ed25519", "rsa"] {
        let key = machine.home().join(kind);
        let mut command = Command::new("ssh-keygen");
        command.args(["-q", "-t", kind, "-N", "", "-f", key.to_str().unwrap()]);
        exits_with(0, &mut command);
        let public = fs::read_to_string(key.with_added_extension("pub")).unwrap();
        machine.set("SSH_KNOWN_HOSTS", &format!("[127.0.0.1]:2222 {public}"));
        let pod = machine.start();
        let output = pod.run(&login);
        assert!(output.code == 255, "{kind}: {output:?}");
        assert!(
            output.stderr.contains("REMOTE HOST IDENTIFICATION HAS CHANGED"),
            "{kind}: {output:?}"
        );
        pod.stop();
    }
}

#[test]
fn the_agent_has_the_key_and_can_be_forwarded() {
    let machine = Machine::new(ONEADMIN);
    let pod = machine.start();
    let public = fs::read_to_string(machine.front.paths.ssh_dir().join("id_ed25519.pub")).unwrap();
    let keys = until("the key in the agent", || {
        let output = pod.run(&["ssh-add", "-L"]);
        (output.code == 0).then_some(output.stdout)
    });
    assert_eq!(keys, public);
    let options = [&ACCEPT_ANY_HOST[..], &["IdentityFile=none"]].concat();
    let output = pod.ssh(&options, &["oneadmin@127.0.0.1", "echo in"]);
    assert_eq!((output.code, output.stdout.as_str()), (0, "in\n"), "{output:?}");
    // From the front-end to a third host with the client's key, like OpenNebula's ssh_forward.
    let onward = format!("ssh -o IdentityFile=none -o BatchMode=yes {NAME} echo there");
    let options = [
        "-o",
        "ForwardAgent=yes",
        "-o",
        "ControlMaster=no",
        "-o",
        "ControlPath=none",
    ];
    let output = pod.get(&[&["ssh"], &options[..], &[NAME, &onward]].concat());
    assert_eq!(output, "there\n");
    pod.stop();
}
