//! Namespaces for tests: nothing of a test meets another one, or outlives it.

use std::any::type_name;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use crate::process::{self, Running};
use crate::wait;

/// Tells a test binary which of its tests runs inside of its namespaces.
const INSIDE: &str = "TEST_INSIDE_NAMESPACES";
/// Where a test sees its folder. The path of a Unix socket has at most 107 bytes, so it must contain neither the checkout's path nor
/// the test's name.
const MOUNT_POINT: &str = "TEST_MOUNT_POINT";
/// When this is set, what a test wrote stays in its folder.
const KEEP: &str = "TEST_KEEP_FILES";
/// How the names of one test's control groups begin. They are visible to the whole machine, and so to the other tests.
const CONTROL_GROUPS: &str = "TEST_CONTROL_GROUPS";

/// Runs `body` in network, mount, IPC and PID namespaces of its own, with an empty folder in memory. `test` is the test function that
/// calls this: the test binary starts itself again for this test alone, and its output is that of the test. It needs root.
///
/// `folder` is cargo's folder for files of tests, `CARGO_TARGET_TMPDIR`.
pub fn isolated<T: Copy>(
    _test: T,
    folder: &str,
    timeout: Duration,
    body: impl FnOnce(&Path) -> Result<()>,
) -> Result<()> {
    // The path of a function begins with its crate, the name of a test does not.
    let path = type_name::<T>();
    let name = path.split_once("::").map_or(path, |(_, name)| name);
    let dir = Path::new(folder).join(name.replace("::", "-"));
    if std::env::var(INSIDE).is_ok_and(|inside| inside == name) {
        let mount_point = PathBuf::from(std::env::var(MOUNT_POINT).context(MOUNT_POINT)?);
        if std::env::var_os(KEEP).is_some() {
            process::run_line("mount --bind", &[&dir, &mount_point])?;
        } else {
            mount_memory(&mount_point, "size=3g,mode=755")?;
        }
        loopback()?;
        return body(&mount_point);
    }
    ensure!(
        is_privileged(),
        "namespaces and containers need root with CAP_SYS_ADMIN"
    );
    if dir.exists() {
        fs::remove_dir_all(&dir).with_context(|| dir.display().to_string())?;
    }
    fs::create_dir_all(&dir).with_context(|| dir.display().to_string())?;
    let log = dir.with_extension("log");
    let mount_point = tempfile::TempDir::with_prefix_in("onepod-test-", "/tmp")?;
    let mut command = command();
    command
        .arg(std::env::current_exe()?)
        .args(["--exact", name, "--include-ignored", "--nocapture"])
        .env(INSIDE, name)
        .env(MOUNT_POINT, mount_point.path());
    let code = run(&mut command, &log, timeout);
    print(&fs::read_to_string(&log)?);
    ensure!(
        code? == 0,
        "{name} failed inside of its namespaces: see its output"
    );
    Ok(())
}

/// Whether this process can create namespaces without a user namespace. Root in an ordinary container cannot.
#[must_use]
pub fn is_privileged() -> bool {
    static IS_PRIVILEGED: LazyLock<bool> =
        LazyLock::new(|| process::run_line("unshare --pid --fork --mount-proc true", &[]).is_ok());
    *IS_PRIVILEGED
}

/// Runs a command of [`command`] with its output in a file; returns its exit code. After the timeout it is killed.
pub fn run(command: &mut Command, log: &Path, timeout: Duration) -> Result<i32> {
    let file = File::create(log).with_context(|| log.display().to_string())?;
    command
        .stdin(Stdio::null())
        .stdout(file.try_clone()?)
        .stderr(file);
    let groups = ControlGroups::of(command);
    let mut running = Running::start(command)?;
    let code = wait::until("the end of the test", timeout, || {
        running.exit_code()?.context("it still runs")
    });
    drop(running);
    groups.remove();
    code
}

/// Runs a command of [`command`] with this process's output, however long it takes; returns its exit code.
pub fn run_attached(command: &mut Command) -> Result<i32> {
    let groups = ControlGroups::of(command);
    let mut running = Running::start(command.stdin(Stdio::null()))?;
    let code = running.wait();
    groups.remove();
    code
}

/// libtest shows the output of a test that failed. The mark tells its lines from those of the outer test program.
fn print(output: &str) {
    output.lines().for_each(|line| println!("| {line}"));
}

/// A command that runs what is added to it as PID 1 of new namespaces. All processes in them are killed when it exits, and it is
/// killed when the thread exits that started it.
#[must_use]
pub fn command() -> Command {
    let mut command = Command::new("setpriv");
    command
        .args([
            "--pdeathsig",
            "KILL",
            "unshare",
            "--net",
            "--mount",
            "--ipc",
            "--pid",
        ])
        .args(["--fork", "--kill-child", "--mount-proc"]);
    command
}

/// Brings up the loopback interface of a new network namespace.
pub fn loopback() -> Result<()> {
    process::run_line("ip link set lo up", &[])
}

/// Mounts a file system in memory, which is gone with the mount namespace.
pub fn mount_memory(dir: &Path, options: &str) -> Result<()> {
    process::run_line(&format!("mount -t tmpfs -o {options} tmpfs"), &[dir])
}

/// A new name for the control group of a container.
pub(crate) fn control_group() -> String {
    let prefix = std::env::var(CONTROL_GROUPS).unwrap_or_else(|_| ControlGroups::new().prefix);
    format!("{prefix}{:08x}", rand::random::<u32>())
}

/// The control groups of the containers that one command starts.
struct ControlGroups {
    prefix: String,
}

impl ControlGroups {
    fn new() -> Self {
        let prefix = format!("onepod-test-{:08x}", rand::random::<u32>());
        Self { prefix }
    }

    fn of(command: &mut Command) -> Self {
        let groups = Self::new();
        command.env(CONTROL_GROUPS, &groups.prefix);
        groups
    }

    /// They stay when runc is killed with its namespace. Those of other tests are empty too, while their containers start.
    fn remove(&self) {
        let roots = fs::read_dir("/sys/fs/cgroup").into_iter().flatten().flatten();
        for root in roots.map(|entry| entry.path()).chain(["/sys/fs/cgroup".into()]) {
            for group in fs::read_dir(root).into_iter().flatten().flatten() {
                if group.file_name().to_string_lossy().starts_with(&self.prefix) {
                    let _ = fs::remove_dir(group.path());
                }
            }
        }
    }
}
