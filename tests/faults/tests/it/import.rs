//! An OpenNebula that ran without onepod moves in, or its dump, keys or files cannot be used.

use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use support::container::Container;
use support::opennebula::Value;
use support::process::{self, Output};
use support::random::word;
use support::testbed::TestBed;
use support::wait::until;

use crate::backup::lose_everything;
use crate::repository::kill_half_way;
use crate::{fault, volume};

/// What the chart runs in maintenance mode.
const MAINTENANCE: [&str; 3] = [
    "/bin/sh",
    "-c",
    "trap 'exit 0' TERM; /usr/local/bin/onepod proxy & /usr/local/bin/onepod render; sleep infinity & wait",
];

/// The character sets of OpenNebula's tables.
const CHARSETS: &str = "SELECT DISTINCT SUBSTRING_INDEX(table_collation, '_', 1) FROM information_schema.tables \
                        WHERE table_schema = 'opennebula' AND table_name NOT LIKE 'onepod%'";

/// Replaces `mysql`: creates a file when it is called, and waits.
const STUCK_MYSQL: &str = "#!/bin/bash\ntouch /tmp/half-way\nsleep 1000\n";

/// Replaces `systemctl`: lists two enabled units, and records other calls.
const SYSTEMCTL: &str = r#"#!/bin/sh
if [ "$1" = list-unit-files ]; then
    printf '%s enabled enabled\n' opennebula.service opennebula-showback.timer
else
    echo "$*" >> /tmp/systemctl
fi
"#;

/// A machine with the vendor's packages and a database server moves in. What is typed there are the commands of docs/migrate-from-packages.md. The new
/// front-end has the old data, passwords and drivers, and gets the old configuration as values.
#[fault]
fn machine_with_packages_moves_in(bed: &mut TestBed) -> Result<()> {
    move_in(bed, "mysql")
}

/// The same with the vendor's default database.
#[fault]
fn machine_with_sqlite_moves_in(bed: &mut TestBed) -> Result<()> {
    move_in(bed, "sqlite")
}

fn move_in(bed: &mut TestBed, backend: &str) -> Result<()> {
    let with_server = bed.pod.environment.clone();
    if backend == "sqlite" {
        bed.pod.environment.retain(|name, _| !name.starts_with("DB_"));
        bed.pod.set("DB_BACKEND", backend);
    }
    let mut front_end = bed.start_with_data()?;
    if backend == "sqlite" {
        // For a server's usual collation they are one name, which must be unique.
        for name in ["web", "Web", "wéb"] {
            let user = [name, "a-password", "core"].map(Value::Text);
            bed.call("one.user.allocate", &[&user[..], &[Value::Empty]].concat())?;
        }
    }
    front_end.stop()?;
    drop(front_end);
    if backend == "mysql" {
        // As older servers have it by default.
        set_charset(bed, "utf8mb3")?;
    }
    let archive = leave_machine(bed)?;
    bed.pod.environment = with_server;
    lose_everything(bed)?;
    forget_secrets(bed)?;
    let mut machine = start_maintenance(bed)?;
    fs::copy(&archive, bed.pod.path("tmp/opennebula.tar.gz"))?;
    let values = import(&machine, "opennebula.tar.gz", &[])?.success()?;
    ensure!(
        values.starts_with("config:\n  oned:\n") && values.contains("    \"MANAGER_TIMER\": \"47\"\n"),
        "the values are {values}"
    );
    machine.stop()?;
    drop(machine);
    let charsets = bed.database.query(CHARSETS)?;
    ensure!(charsets.trim() == "utf8mb4", "{charsets}");
    start_imported(bed)?;
    ensure!(
        bed.pod.volume().join("remotes/hooks/kept").exists(),
        "a driver of the user is missing"
    );
    Ok(())
}

fn set_charset(bed: &TestBed, charset: &str) -> Result<()> {
    let tables = bed.database.query("SHOW TABLES IN opennebula")?;
    let convert = |table: &str| format!("ALTER TABLE opennebula.{table} CONVERT TO CHARACTER SET {charset};");
    let mut statements = vec![format!("ALTER DATABASE opennebula CHARACTER SET {charset};")];
    statements.extend(tables.lines().map(convert));
    bed.database.query(&statements.concat()).map(drop)
}

/// Runs the commands for the old machine, and returns the archive that they leave.
fn leave_machine(bed: &mut TestBed) -> Result<PathBuf> {
    const PAGE: &str = include_str!("../../../../docs/migrate-from-packages.md");
    // The vendor's tool cannot log in with every password.
    let password = word(24);
    bed.database.grant(&password)?;
    bed.pod.set_database_password(&password)?;
    let machine = start_maintenance(bed)?;
    // Its services do not run any more, and the container has no systemd.
    bed.image.write("usr/bin/systemctl", SYSTEMCTL, 0o755)?;
    let configuration = bed.pod.path("etc/oned.conf");
    let text = fs::read_to_string(&configuration)?;
    fs::write(&configuration, format!("MANAGER_TIMER = 47\n{text}"))?;
    let (_, section) = PAGE
        .split_once("## On the old machine")
        .context("docs/migrate-from-packages.md has no commands for the old machine")?;
    let commands = section.split("```").nth(1).context("there are no commands")?;
    machine.exec(&[], &["sh", "-exc", commands])?.success()?;
    let calls = fs::read_to_string(bed.pod.path("tmp/systemctl"))?;
    ensure!(
        calls.contains("disable opennebula.service opennebula-showback.timer\n")
            && calls.contains("stop opennebula*\n"),
        "a reboot would start the old front-end: {calls}"
    );
    let archive = bed.pod.path("opennebula.tar.gz");
    fs::copy(bed.pod.path("var-tmp/opennebula.tar.gz"), &archive)?;
    Ok(archive)
}

/// What cannot be used is refused with the reason, and the database stays empty.
#[fault]
fn unusable_import_changes_nothing(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let archive = leave_machine(bed)?;
    lose_everything(bed)?;
    forget_secrets(bed)?;
    let machine = start_maintenance(bed)?;
    let import_changed = |name: &str, change: fn(&Path) -> Result<()>| {
        let directory = bed.pod.path("tmp").join(name);
        fs::create_dir(&directory)?;
        process::run(
            Command::new("tar")
                .args(["-xzf", &archive.display().to_string(), "-C"])
                .arg(&directory),
        )?;
        change(&directory)?;
        process::run(Command::new("chown").args(["-R", "9869"]).arg(&directory))?;
        let output = import(&machine, name, &[])?;
        fs::remove_dir_all(&directory)?;
        Ok::<Output, anyhow::Error>(output)
    };
    for (name, change, words) in [
        (
            "cut",
            cut_dump as fn(&Path) -> Result<()>,
            ["cut short", "Nothing was changed"],
        ),
        ("newer", newer_schema, ["schema 99.0.0", "Nothing was changed"]),
        ("foreign", foreign_dump, ["not of OpenNebula", "wp_posts"]),
        ("latin", latin_dump, ["latin1", "Nothing was changed"]),
        ("no-dump", no_dump, ["no dump", "onedb backup"]),
        (
            "empty-key",
            |root| Ok(fs::write(root.join("var/lib/one/.one/one_key"), "")?),
            ["one_key", "empty"],
        ),
        (
            "empty-auth",
            |root| Ok(fs::write(root.join("var/lib/one/.one/one_auth"), "")?),
            ["one_auth", "name:password"],
        ),
        (
            "other-key",
            other_key,
            ["one_key decrypts only", "another OpenNebula"],
        ),
        ("link", outside_link, ["/etc/shadow", "put the file itself"]),
        (
            "configuration",
            |root| Ok(fs::write(root.join("etc/one/oned.conf"), "DB = [ BACKEND = \"")?),
            ["oned.conf", "line 1"],
        ),
    ] {
        let output = import_changed(name, change)?;
        ensure!(
            output.code == 1 && words.iter().all(|word| output.stderr.contains(word)),
            "{name}: {}",
            output.text()
        );
        let tables = bed.database.query("SHOW TABLES IN opennebula")?;
        ensure!(
            tables.trim() == "onepod_lease",
            "{name}: the database has {tables}"
        );
        ensure!(
            !bed.pod.volume().join(".one/one_key").exists(),
            "{name}: the volume was changed"
        );
    }
    fs::write(bed.pod.path("tmp/photo.jpg"), [0xff, 0xd8, 0xff])?;
    let output = import(&machine, "photo.jpg", &[])?;
    ensure!(output.stderr.contains("neither an archive"), "{}", output.text());
    let mut leading_out = Command::new("tar");
    leading_out
        .args(["-czPf", "out.tar.gz", "--transform", "s,^,../../../,", "hosts"])
        .current_dir(bed.pod.path(""));
    process::run(&mut leading_out)?;
    fs::rename(bed.pod.path("out.tar.gz"), bed.pod.path("tmp/out.tar.gz"))?;
    let output = import(&machine, "out.tar.gz", &[])?;
    ensure!(output.stderr.contains("paths that lead out"), "{}", output.text());
    Ok(())
}

fn change_dump(root: &Path, change: impl FnOnce(String) -> String) -> Result<()> {
    let path = root.join("var/tmp/opennebula.sql");
    let text = fs::read_to_string(&path)?;
    Ok(fs::write(&path, change(text))?)
}

fn cut_dump(root: &Path) -> Result<()> {
    change_dump(root, |text| text[..text.len() / 2].to_owned())
}

fn newer_schema(root: &Path) -> Result<()> {
    let row = "INSERT INTO `local_db_versioning` (oid, version) VALUES (99, '99.0.0');\n-- Dump completed\n";
    change_dump(root, |text| text + row)
}

fn foreign_dump(root: &Path) -> Result<()> {
    let dump = "-- MariaDB dump\nCREATE TABLE `wp_posts` (id INTEGER);\n-- Dump completed\n";
    change_dump(root, |_| dump.to_owned())
}

fn latin_dump(root: &Path) -> Result<()> {
    change_dump(root, |text| {
        let mut latin = String::new();
        for line in text.lines() {
            match line.split_once("CHARSET=") {
                Some((start, _)) => latin.extend([start, "CHARSET=latin1;\n"]),
                None => latin.extend([line, "\n"]),
            }
        }
        latin
    })
}

fn no_dump(root: &Path) -> Result<()> {
    Ok(fs::remove_file(root.join("var/tmp/opennebula.sql"))?)
}

fn other_key(root: &Path) -> Result<()> {
    Ok(fs::write(root.join("var/lib/one/.one/one_key"), "0".repeat(64))?)
}

fn outside_link(root: &Path) -> Result<()> {
    Ok(symlink("/etc/shadow", root.join("var/lib/one/remotes/mine"))?)
}

/// A database in use is only replaced on request, and gets its content back if the import fails. The pod is killed half-way: the next
/// start refuses a half-imported database, and a second import works.
#[fault]
fn import_into_a_database_in_use(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let archive = leave_machine(bed)?;
    let archived = bed.pod.path("tmp/opennebula.tar.gz");
    let mut machine = start_maintenance(bed)?;
    fs::copy(&archive, &archived)?;
    let refused = import(&machine, "opennebula.tar.gz", &[])?;
    ensure!(
        refused.code == 1 && refused.stderr.contains("--overwrite opennebula"),
        "{}",
        refused.text()
    );
    let mut cut = File::create(bed.pod.path("tmp/cut.sql"))?;
    cut.write_all(b"-- MariaDB dump\nCREATE TABLE `user_pool` (oid INTEGER);\n")?;
    let refused = import(&machine, "cut.sql", &["--overwrite", "opennebula"])?;
    ensure!(refused.stderr.contains("cut short"), "{}", refused.text());
    machine.stop()?;
    drop(machine);
    bed.pod.replace_empty_dirs()?;
    // This request stays in the values, and is no answer to the interrupted import.
    crate::backup::configure(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    bed.start_again()?.stop()?;

    bed.image.replace_program("usr/bin/mysql", STUCK_MYSQL)?;
    let mut machine = start_maintenance(bed)?;
    fs::copy(&archive, &archived)?;
    std::thread::scope(|scope| {
        let import = scope.spawn(|| import(&machine, "opennebula.tar.gz", &["--overwrite", "opennebula"]));
        kill_half_way(&bed.pod, &machine)?;
        import.join().ok().context("the thread of the import")?.map(drop)
    })?;
    machine.wait()?;
    drop(machine);
    bed.image.restore_program("usr/bin/mysql")?;
    bed.pod.replace_empty_dirs()?;
    bed.expect_refusal(1, &["the import of", "was interrupted", "maintenance mode"])?;
    let mut machine = start_maintenance(bed)?;
    fs::copy(&archive, &archived)?;
    import(&machine, "opennebula.tar.gz", &[])?.success()?;
    machine.stop()?;
    drop(machine);
    bed.pod.replace_empty_dirs()?;
    bed.start_again()?.stop()
}

/// The same for a database of sqlite: a failed import leaves it as it was, also after an earlier one that worked.
#[fault]
fn import_into_sqlite_in_use(bed: &mut TestBed) -> Result<()> {
    bed.pod.environment.retain(|name, _| !name.starts_with("DB_"));
    bed.pod.set("DB_BACKEND", "sqlite");
    bed.create_stopped()?;
    let archive = leave_machine(bed)?;
    let overwrite = ["--overwrite", "one.db"];
    let mut machine = start_maintenance(bed)?;
    fs::copy(&archive, bed.pod.path("tmp/opennebula.tar.gz"))?;
    import(&machine, "opennebula.tar.gz", &overwrite)?.success()?;
    machine.stop()?;
    drop(machine);
    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start_again()?;
    bed.create_data()?;
    front_end.stop()?;
    drop(front_end);
    let mut machine = start_maintenance(bed)?;
    for dump in [
        "-- MariaDB dump\n",
        "PRAGMA foreign_keys=OFF;\nCREATE TABLE x (y INTEGER);\n",
    ] {
        fs::write(bed.pod.path("tmp/broken.sql"), dump)?;
        let refused = import(&machine, "broken.sql", &overwrite)?;
        ensure!(
            refused.code == 1 && refused.stderr.contains("Nothing was changed"),
            "{}",
            refused.text()
        );
    }
    machine.stop()?;
    drop(machine);
    bed.pod.replace_empty_dirs()?;
    bed.start_again()?.stop()
}

/// The volume has no space for the archive.
#[fault]
fn import_without_space_changes_nothing(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let archive = leave_machine(bed)?;
    lose_everything(bed)?;
    let volume = volume::mount_small(bed)?;
    let machine = start_maintenance(bed)?;
    fs::copy(&archive, bed.pod.path("tmp/opennebula.tar.gz"))?;
    volume::fill(&volume)?;
    let output = import(&machine, "opennebula.tar.gz", &[])?;
    ensure!(
        output.code == 1 && output.stderr.contains("No space left on device"),
        "{}",
        output.text()
    );
    fs::remove_file(volume.join(volume::FILLER))?;
    import(&machine, "opennebula.tar.gz", &[])?.success()?;
    Ok(())
}

/// Starts a container in maintenance mode, and waits for its files.
pub(crate) fn start_maintenance(bed: &mut TestBed) -> Result<Container> {
    bed.pod.replace_empty_dirs()?;
    let command = MAINTENANCE.map(str::to_owned).to_vec();
    let run = std::mem::replace(&mut bed.pod.command, command);
    let container = bed.start();
    bed.pod.command = run;
    let mut container = container?;
    until("maintenance mode", Duration::from_secs(30), || {
        container.expect_running()?;
        ensure!(
            container.output().contains("no service was started"),
            "{}",
            container.output()
        );
        Ok(())
    })?;
    Ok(container)
}

/// Imports a file of the container's `/tmp`.
pub(crate) fn import(machine: &Container, file: &str, options: &[&str]) -> Result<Output> {
    let source = format!("/tmp/{file}");
    let command = [&["onepod", "import", &source], options].concat();
    machine.exec(&[], &command)
}

/// Takes the keys out of the Secret: only the imported files have them.
pub(crate) fn forget_secrets(bed: &mut TestBed) -> Result<()> {
    for (key, setting) in [
        ("oneadmin-password", "ONEADMIN_PASSWORD_FILE"),
        ("one-key", "ONE_KEY_FILE"),
    ] {
        bed.pod.set_secret(key, None)?;
        bed.pod.environment.remove(setting);
    }
    Ok(())
}

fn start_imported(bed: &mut TestBed) -> Result<()> {
    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start()?;
    front_end.wait_started()?;
    bed.check_database()?;
    bed.login()?;
    front_end.stop()
}
