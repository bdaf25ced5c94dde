//! Keys that are rotated in the Secret of a running front-end: FireEdge's, and the one for hypervisors.

use support::opennebula::{login, session_status};
use support::process::Output;

use crate::credentials::{ROTATION_TIMEOUT, expect_undisturbed};
use crate::prelude::*;

/// FireEdge restarts with its new key and refuses sessions of the old one. oned keeps running.
#[fault]
fn fireedge_key_is_rotated(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let init = front_end.pid()?;
    let oned = front_end.service("oned")?;
    let before = front_end.service("fireedge")?;
    let session = login("oneadmin", &bed.oneadmin)?;
    ensure!(session_status(&session)? == 200, "a new session is refused");

    let new = word(32);
    bed.pod.set_secret("fireedge-key", Some(&new))?;
    bed.learn_secrets();
    until("FireEdge with the new key", ROTATION_TIMEOUT, || {
        let now = front_end.service("fireedge")?;
        ensure!(now.state == "ready" && now.pid != before.pid, "{now:?}");
        Ok(())
    })?;
    let file = fs::read_to_string(bed.pod.volume().join(".one/fireedge_key"))?;
    ensure!(file.trim_end() == new, "its file has another key");
    let status = session_status(&session)?;
    ensure!(status == 401, "a session of the old key gets HTTP {status}");
    expect_undisturbed(&mut front_end, init, &oned)?;
    bed.check_data()
}

/// Files, agent and SSH server follow the Secret. The old key is moved aside, and the log says that it still opens the front-end.
#[fault]
fn ssh_key_is_rotated(bed: &mut TestBed) -> Result<()> {
    let old = Key::create(bed, "old")?;
    let new = Key::create(bed, "new")?;
    bed.pod
        .set("SSH_PRIVATE_KEY_FILE", "/run/secrets/opennebula/ssh-private-key");
    old.put_into_secret(bed)?;
    let mut front_end = bed.start_with_data()?;
    let init = front_end.pid()?;
    let oned = front_end.service("oned")?;
    wait_for_agent(&front_end, &old)?;

    new.put_into_secret(bed)?;
    wait_for_agent(&front_end, &new)?;
    let folder = bed.pod.volume().join(".ssh");
    let public = fs::read_to_string(folder.join("id_ed25519.pub"))?;
    expect(&public, &[&new.public()?])?;
    for key in [&new, &old] {
        key.log_in()?
            .success()
            .with_context(|| format!("a login with {:?}", key.file))?;
    }
    let files = fs::read_dir(&folder)?.flatten();
    let stale = files
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .find(|name| name.starts_with("stale-"))
        .context("the old key was not moved aside")?;
    expect(&front_end.output(), &["authorized_keys", &stale])?;
    expect_undisturbed(&mut front_end, init, &oned)?;
    front_end.wait_started()?;
    bed.check_data()
}

/// Waits until the agent has this key alone.
fn wait_for_agent(front_end: &Container, key: &Key) -> Result<()> {
    let public = key.public()?;
    until(
        "the agent with only the key of the Secret",
        ROTATION_TIMEOUT,
        || {
            let agent = [("SSH_AUTH_SOCK", "/run/one/ssh-agent.sock")];
            let keys = front_end.exec(&agent, &["/usr/bin/ssh-add", "-L"])?.stdout;
            ensure!(keys.lines().count() == 1, "{keys}");
            expect(&keys, &[&public])
        },
    )
}

/// Writes a new key to this file, and its public half beside it. Returns the private key.
pub(crate) fn generate(file: &Path) -> Result<String> {
    let options = ["-q", "-t", "ed25519", "-N", "", "-f"];
    process::run(Command::new("ssh-keygen").args(options).arg(file))?;
    Ok(fs::read_to_string(file)?)
}

struct Key {
    file: PathBuf,
}

impl Key {
    fn create(bed: &TestBed, name: &str) -> Result<Self> {
        let file = bed.pod.path(&format!("key-{name}"));
        generate(&file)?;
        Ok(Self { file })
    }

    fn put_into_secret(&self, bed: &mut TestBed) -> Result<()> {
        bed.pod
            .set_secret("ssh-private-key", Some(&fs::read_to_string(&self.file)?))?;
        bed.learn_secrets();
        Ok(())
    }

    /// Type and key of the public half, without the comment.
    fn public(&self) -> Result<String> {
        let line = fs::read_to_string(self.file.with_extension("pub"))?;
        Ok(line.split_whitespace().take(2).collect::<Vec<_>>().join(" "))
    }

    /// Logs in to the front-end's SSH server.
    fn log_in(&self) -> Result<Output> {
        let options = [
            "Port=2222",
            "BatchMode=yes",
            "IdentitiesOnly=yes",
            "ConnectTimeout=10",
            "StrictHostKeyChecking=no",
            "UserKnownHostsFile=/dev/null",
            "LogLevel=ERROR",
        ];
        let mut ssh = Command::new("ssh");
        ssh.args(["-F", "/dev/null", "-i"]).arg(&self.file);
        ssh.args(options.iter().flat_map(|option| ["-o", option]));
        process::output(ssh.args(["oneadmin@127.0.0.1", "true"]))
    }
}
