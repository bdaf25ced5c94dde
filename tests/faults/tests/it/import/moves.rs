//! The guards of `onepod move` against the loss of a newer disk, and its last step. The test takes the place of the plugin, and the old machine is a test
//! host with systemd, rsync and a unit that only has oned's name. `hypervisors::moves` in tests/e2e moves a real cloud.

use std::net::TcpListener;
use std::thread;

use support::hypervisors::{Host, Hosts};

use super::dry_run::SCRIPT;
use super::*;
use crate::migration::OLDER;
use crate::rollback::SERVICE;

const DISK: &str = "datastores/1/disk";

/// What the current call has shown to the operator so far.
const SHOWN: &str = "tmp/shown";

/// Makes a test host look like the machine of the archive, whose public key is `$1`.
const OLD_MACHINE: &str = r#"set -e
useradd --home-dir /var/lib/one --create-home oneadmin
mkdir -p /etc/one /var/lib/one/.one /var/lib/one/.ssh /var/lib/one/datastores/0 /var/lib/one/datastores/1 /var/lib/one/datastores/2
touch /etc/one/oned.conf /var/lib/one/.one/one_key
echo "$1" >/var/lib/one/.ssh/authorized_keys
chown -R oneadmin /var/lib/one
cp /bin/sleep /usr/bin/oned
printf '%s\n' '[Service]' Type=exec 'ExecStartPre=touch /var/lib/one/config' 'ExecStart=/usr/bin/oned infinity' >/etc/systemd/system/opennebula.service
systemctl start opennebula"#;

#[fault]
fn a_move_never_replaces_a_newer_disk(bed: &mut TestBed) -> Result<()> {
    let hosts = Hosts::beside(bed, 9, 1)?;
    let mut plugin = Plugin::new(bed, &hosts.first)?;
    let disk = bed.pod.volume().join(DISK);
    let expect_disk = |text: &str| expect(&fs::read_to_string(&disk)?, &[text]);
    let write_old_disk = |text: &str| hosts.first.run(&format!("echo {text} >/var/lib/one/{DISK}"));
    let old_runs = || hosts.first.run("systemctl is-active opennebula").is_ok();

    write_old_disk("first")?;
    fs::write(&disk, "foreign")?;
    expect(
        &plugin.run(bed, "move --yes")?,
        &["which this move has not put there", "blocked"],
    )?;
    expect_disk("foreign")?;
    fs::remove_file(&disk)?;

    expect(&plugin.run(bed, "move")?, &["Stop it now?"])?;
    expect_disk("first")?;
    plugin.expect_no_start(bed)?;

    write_old_disk("again")?;
    expect(
        &plugin.run(bed, "move --yes")?,
        &["The cloud runs in the cluster"],
    )?;
    expect_disk("again")?;
    let in_a_copy = [("OPENNEBULA_INSTALLATION_NAME", "copy/opennebula")];
    let back = [
        "sh",
        "-c",
        "onepod move back root@old --session copy --first </dev/null",
    ];
    plugin
        .container
        .exec(&in_a_copy, &back)?
        .expect_error(1, &["this volume is a copy"])?;
    plugin
        .container
        .exec(&[], &["onepod", "host", "update-onegate"])?
        .expect_error(1, &["a move is under way"])?;
    ensure!(hosts.first.run("systemctl start opennebula").is_err() && !old_runs());
    expect(&plugin.run(bed, "back")?, &["The cloud is at the old machine"])?;
    ensure!(old_runs());
    plugin.expect_no_start(bed)?;

    expect(
        &plugin.run(bed, "move --yes")?,
        &["The cloud runs in the cluster"],
    )?;
    let change = format!(
        "VM {} is new",
        bed.call("one.vm.allocate", &[Text("CPU=1 MEMORY=1"), Bool(true)])?
    );
    fs::write(&disk, "newer")?;
    expect(&plugin.run(bed, "back")?, &["there is no way back", &change])?;
    ensure!(plugin.phase == "trial", "the refusal has stopped the front-end");
    plugin.set_phase(bed, "import")?;
    expect(&plugin.run(bed, "back")?, &["there is no way back", &change])?;
    expect(
        &plugin.run(bed, "move --yes")?,
        &["The cloud runs in the cluster"],
    )?;
    expect_disk("newer")?;

    // Without the record, nothing says whose the files and the database are.
    plugin.set_phase(bed, "import")?;
    fs::remove_file(bed.pod.volume().join("backups/move.json"))?;
    for step in ["move --yes", "back"] {
        expect(
            &plugin.run(bed, step)?,
            &["a move into another release has stopped"],
        )?;
    }
    ensure!(!old_runs());
    hosts
        .first
        .run("rm /etc/systemd/system/opennebula*.d/moved.conf")?;
    expect(
        &plugin.run(bed, "move --yes")?,
        &["has a cloud already", "has not put there", "blocked"],
    )?;
    expect_disk("newer")
}

/// The operator finishes as soon as the pod is ready: oned still refuses changes, and serveradmin has the old cloud's secret.
#[fault]
fn finish_waits_until_a_migration_is_confirmed(bed: &mut TestBed) -> Result<()> {
    let hosts = Hosts::beside(bed, 9, 1)?;
    let mut plugin = Plugin::new(bed, &hosts.first)?;
    plugin.run(bed, "move --yes")?;
    plugin.set_phase(bed, "import")?;
    bed.database.set_schema(&bed.database.schema()?, OLDER)?;
    bed.pod.set_secret("serveradmin-secret", Some(&word(64)))?;
    bed.pod
        .set("OPENNEBULA_SERVICE_URL", &format!("http://{SERVICE}/RPC2"));
    plugin.set_phase(bed, "trial")?;

    let shown = bed.pod.path(SHOWN);
    let service = thread::spawn(move || {
        until("the wait for the Service", Duration::from_mins(2), || {
            expect(&fs::read_to_string(&shown)?, &["its Service leads to this pod"])
        })?;
        anyhow::Ok(TcpListener::bind(SERVICE)?)
    });
    plugin.expect_finish(bed)?;
    service.join().expect("the thread of the Service").map(drop)
}

#[fault]
fn finish_replaces_a_secret_that_no_setting_gives(bed: &mut TestBed) -> Result<()> {
    let hosts = Hosts::beside(bed, 9, 1)?;
    let mut plugin = Plugin::new(bed, &hosts.first)?;
    bed.pod.environment.remove("SERVERADMIN_SECRET_FILE");
    plugin.run(bed, "move --yes")?;
    let login = bed.pod.volume().join(".one/sunstone_auth");
    let old_login = fs::read(&login)?;
    plugin.expect_finish(bed)?;
    ensure!(fs::read(&login)? != old_login, "serveradmin has kept its secret");
    Ok(())
}

#[fault]
fn finish_needs_no_task_for_a_secret_that_is_new_already(bed: &mut TestBed) -> Result<()> {
    let hosts = Hosts::beside(bed, 9, 1)?;
    let mut plugin = Plugin::new(bed, &hosts.first)?;
    plugin.run(bed, "move --yes")?;
    let task = ["onepod", "restart", "credentials"];
    plugin.container.run(&task)?;
    let other_login = bed.pod.volume().join(".one/onegate_auth");
    fs::remove_file(&other_login)?;
    fs::create_dir(&other_login)?;
    ensure!(plugin.container.run(&task).is_err(), "the task still works");

    let shown = plugin.run_until(bed, "finish", "phase open")?;
    expect(&shown, &["serveradmin has a new secret", "\nphase open"])
}

struct Plugin<'a> {
    old: &'a Host,
    archive: PathBuf,
    container: Container,
    phase: String,
}

impl<'a> Plugin<'a> {
    /// Makes the archive of a stopped cloud, and leaves an empty front-end in maintenance mode.
    fn new(bed: &mut TestBed, old: &'a Host) -> Result<Self> {
        // The test bed's first password has characters with which `onedb` cannot log in.
        bed.rotate_database_password()?;
        bed.start_services()?.stop()?;
        let mut machine = start_maintenance(bed)?;
        machine.run(&["sh", "-ec", SCRIPT])?;
        old.run(&format!(
            "set -- '{}'\n{OLD_MACHINE}",
            machine.run(&["onepod", "ssh-key"])?.trim()
        ))?;
        let archive = bed.pod.path(ARCHIVE);
        fs::copy(bed.pod.path("tmp").join(ARCHIVE), &archive)?;
        machine.stop()?;
        lose_everything(bed)?;
        Ok(Self {
            old,
            archive,
            container: start_maintenance(bed)?,
            phase: "import".to_owned(),
        })
    }

    /// Returns all that the operator sees, and the last instruction. A question ends the run, as the answer no does.
    fn run(&mut self, bed: &mut TestBed, step: &str) -> Result<String> {
        self.run_until(bed, step, "done")
    }

    /// The same, but it also ends before it follows the instruction `last`.
    fn run_until(&mut self, bed: &mut TestBed, step: &str, last: &str) -> Result<String> {
        let session = word(8);
        let mut first = "--first";
        let mut reply = Vec::new();
        let mut shown = String::new();
        loop {
            fs::write(bed.pod.path("tmp/reply"), &reply)?;
            let command = format!(
                r#"onepod move {step} root@old --ignore settings,operations --session {session} {first} --annotation '{{"phase":"{}"}}' </tmp/reply 2>/{SHOWN}"#,
                self.phase
            );
            let output = self.container.exec(&[], &["sh", "-c", &command])?;
            shown += &fs::read_to_string(bed.pod.path(SHOWN))?;
            let (head, text) = output.stdout.split_once('\n').unwrap_or_default();
            let text = text.strip_suffix("end\n").unwrap_or_default();
            first = "";
            reply = match head.split_once(' ').unwrap_or((head, "")) {
                _ if head == last => return Ok(shown + &output.stdout),
                ("ask", _) => {
                    format!("onepod-machine root@old\n{}\nonepod-exit 0", self.old.run(text)?).into()
                }
                ("run", _) => self.old.run(text).map(|_| Vec::new())?,
                ("fetch", _) => fs::read(&self.archive)?,
                ("values", _) => b"{}".into(),
                ("phase", phase) => self.set_phase(bed, phase).map(|()| Vec::new())?,
                _ => return Ok(shown + &output.stdout),
            };
        }
    }

    fn expect_finish(&mut self, bed: &mut TestBed) -> Result<()> {
        let shown = self.run(bed, "finish")?;
        ensure!(self.phase == "open", "the tenants are still out: {shown}");
        expect(&shown, &["serveradmin has a new secret", "\ndone"])
    }

    fn set_phase(&mut self, bed: &mut TestBed, phase: &str) -> Result<()> {
        self.container.stop()?;
        self.container = if phase == "import" {
            start_maintenance(bed)?
        } else {
            bed.pod.replace_empty_dirs()?;
            bed.start_services()?
        };
        phase.clone_into(&mut self.phase);
        Ok(())
    }

    /// As after a `helm upgrade` without the value `move.phase`.
    fn expect_no_start(&mut self, bed: &mut TestBed) -> Result<()> {
        self.container.stop()?;
        bed.pod.replace_empty_dirs()?;
        bed.expect_refusal(1, &["the cloud is at the old machine"])?;
        self.container = start_maintenance(bed)?;
        Ok(())
    }
}
