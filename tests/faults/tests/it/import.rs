//! An OpenNebula that ran without onepod moves in, or its dump, keys or files cannot be used.

use std::fs::File;
use std::io::Write as _;
use std::os::unix::fs::symlink;

use support::opennebula::new_user;
use support::process::Output;

use crate::backup_steps::{STUCK_MYSQL, lose_everything};
use crate::prelude::*;
use crate::repository::kill_half_way;
use crate::volume;

mod dry_run;
mod moves;

/// What the chart runs in maintenance mode.
const MAINTENANCE: [&str; 3] = [
    "/bin/sh",
    "-c",
    "trap 'exit 0' TERM; /usr/local/bin/onepod proxy & /usr/local/bin/onepod render; sleep infinity & wait",
];

/// The name of the old machine's archive in the container's `/tmp`.
const ARCHIVE: &str = "opennebula.tar.gz";

/// The character sets of OpenNebula's tables.
const CHARSETS: &str = "SELECT DISTINCT SUBSTRING_INDEX(table_collation, '_', 1) FROM information_schema.tables \
                        WHERE table_schema = 'opennebula' AND table_name NOT LIKE 'onepod%'";

/// An archive by hand, as the released builds have described it.
const BY_HAND: &str = "onedb backup --force /var/tmp/opennebula.sql
    dpkg --verify > /var/tmp/changed-files.txt || true
    tar --create --gzip --file /var/tmp/opennebula.tar.gz --directory / \
    var/tmp/opennebula.sql var/tmp/changed-files.txt etc/one var/lib/one/.one var/lib/one/.ssh var/lib/one/remotes";

/// A machine with the vendor's packages and a database server moves in. The new front-end has the old data, passwords and drivers, and gets the old configuration as values.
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
        bed.pod.use_sqlite();
    }
    let mut front_end = bed.start_with_data()?;
    if backend == "sqlite" {
        // For a server's usual collation they are one name, which must be unique.
        for name in ["web", "Web", "wéb"] {
            bed.call("one.user.allocate", &new_user(name, "a-password"))?;
        }
    }
    front_end.stop()?;
    if backend == "mysql" {
        // As older servers have it by default.
        set_charset(bed, "utf8mb3")?;
    }
    let archive = leave_machine(bed)?;
    bed.pod.environment = with_server;
    lose_everything(bed)?;
    forget_secrets(bed)?;
    let mut machine = start_with_archive(bed, &archive)?;
    let values = import(&machine, ARCHIVE, &[])?.success()?;
    ensure!(
        values.starts_with("config:\n  oned:\n"),
        "wrong start: the values are {values}"
    );
    ensure!(
        values.contains("    \"MANAGER_TIMER\": \"47\"\n"),
        "no MANAGER_TIMER: the values are {values}"
    );
    machine.stop()?;
    let charsets = bed.query(CHARSETS)?;
    ensure!(charsets == "utf8mb4", "{charsets}");
    start_imported(bed)?;
    ensure!(
        bed.pod.volume().join("remotes/hooks/kept").exists(),
        "a driver of the user is missing"
    );
    Ok(())
}

fn set_charset(bed: &TestBed, charset: &str) -> Result<()> {
    let tables = bed.query("SHOW TABLES IN opennebula")?;
    let convert = |table: &str| format!("ALTER TABLE opennebula.{table} CONVERT TO CHARACTER SET {charset};");
    let mut statements = vec![format!("ALTER DATABASE opennebula CHARACTER SET {charset};")];
    statements.extend(tables.lines().map(convert));
    bed.query(&statements.concat()).map(drop)
}

/// Runs the commands for the old machine, and returns the archive that they leave.
fn leave_machine(bed: &mut TestBed) -> Result<PathBuf> {
    // The vendor's tool cannot log in with every password.
    bed.rotate_database_password()?;
    let machine = start_maintenance(bed)?;
    let configuration = bed.pod.path("etc/oned.conf");
    let text = fs::read_to_string(&configuration)?;
    fs::write(&configuration, format!("MANAGER_TIMER = 47\n{text}"))?;
    machine.run(&["sh", "-exc", BY_HAND])?;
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
    let directory = bed.pod.path("tmp/changed");
    let expect_refused = |change: &dyn Fn(&Path) -> Result<()>, words: &[&str]| {
        fs::create_dir(&directory)?;
        process::run(
            Command::new("tar")
                .arg("-xzf")
                .arg(&archive)
                .current_dir(&directory),
        )?;
        change(&directory)?;
        process::run_line("chown -R 9869", &[&directory])?;
        import(&machine, "changed", &[])?.expect_error(1, words)?;
        let tables = bed.query("SHOW TABLES IN opennebula")?;
        ensure!(tables == "onepod_lease", "{words:?}: the database has {tables}");
        let key = bed.pod.volume().join(".one/one_key");
        ensure!(!key.exists(), "{words:?}: the volume was changed");
        Ok(fs::remove_dir_all(&directory)?)
    };
    expect_refused(&cut_dump, &["cut short", "Nothing was changed"])?;
    expect_refused(&newer_schema, &["schema 99.0.0", "Nothing was changed"])?;
    expect_refused(&foreign_dump, &["not of OpenNebula", "wp_posts"])?;
    expect_refused(&cyrillic_dump, &["cp1251", "Nothing was changed"])?;
    expect_refused(&no_dump, &["no dump", "onedb backup"])?;
    expect_refused(&outside_link, &["/etc/shadow", "put the file itself"])?;
    let key = "var/lib/one/.one/one_key";
    let other_key = "0".repeat(64);
    for (file, text, words) in [
        (key, "", ["one_key", "empty"]),
        (key, &other_key, ["one_key decrypts only", "another OpenNebula"]),
        ("var/lib/one/.one/one_auth", "", ["one_auth", "name:password"]),
        (
            "etc/one/oned.conf",
            "DB = [ BACKEND = \"",
            ["oned.conf", "line 1"],
        ),
    ] {
        expect_refused(&|root| Ok(fs::write(root.join(file), text)?), &words)?;
    }
    fs::write(bed.pod.path("tmp/photo.jpg"), [0xff, 0xd8, 0xff])?;
    let output = import(&machine, "photo.jpg", &[])?;
    expect(&output.stderr, &["neither an archive"])?;
    let mut leading_out = Command::new("tar");
    leading_out
        .args(["-czPf", "out.tar.gz", "--transform", "s,^,../../../,", "hosts"])
        .current_dir(bed.pod.path(""));
    process::run(&mut leading_out)?;
    fs::rename(bed.pod.path("out.tar.gz"), bed.pod.path("tmp/out.tar.gz"))?;
    let output = import(&machine, "out.tar.gz", &[])?;
    expect(&output.stderr, &["paths that lead out"])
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

fn cyrillic_dump(root: &Path) -> Result<()> {
    change_dump(root, |text| {
        let mut changed = String::new();
        for line in text.lines() {
            match line.split_once("CHARSET=") {
                Some((start, _)) => changed.extend([start, "CHARSET=cp1251;\n"]),
                None => changed.extend([line, "\n"]),
            }
        }
        changed
    })
}

fn no_dump(root: &Path) -> Result<()> {
    Ok(fs::remove_file(root.join("var/tmp/opennebula.sql"))?)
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
    let mut machine = start_with_archive(bed, &archive)?;
    import(&machine, ARCHIVE, &[])?.expect_error(1, &["--overwrite opennebula"])?;
    let mut cut = File::create(bed.pod.path("tmp/cut.sql"))?;
    cut.write_all(b"-- MariaDB dump\nCREATE TABLE `user_pool` (oid INTEGER);\n")?;
    let refused = import(&machine, "cut.sql", &["--overwrite", "opennebula"])?;
    ensure!(refused.stderr.contains("cut short"), "{}", refused.text());
    machine.stop()?;
    bed.pod.replace_empty_dirs()?;
    // This request stays in the values, and is no answer to the interrupted import.
    crate::backup_steps::configure(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    bed.start_again()?.stop()?;

    bed.image.replace_program("usr/bin/mysql", STUCK_MYSQL)?;
    let mut machine = start_with_archive(bed, &archive)?;
    thread::scope(|scope| {
        let import = scope.spawn(|| import(&machine, ARCHIVE, &["--overwrite", "opennebula"]));
        kill_half_way(&bed.pod, &machine)?;
        import.join().ok().context("the thread of the import")?.map(drop)
    })?;
    machine.wait()?;
    bed.image.restore_program("usr/bin/mysql")?;
    bed.pod.replace_empty_dirs()?;
    bed.expect_refusal(1, &["the import of", "was interrupted", "maintenance mode"])?;
    let mut machine = start_with_archive(bed, &archive)?;
    import(&machine, ARCHIVE, &[])?.success()?;
    machine.stop()?;
    bed.start_in_new_pod()?.stop()
}

/// The same for a database of sqlite: a failed import leaves it as it was, also after an earlier one that worked.
#[fault]
fn import_into_sqlite_in_use(bed: &mut TestBed) -> Result<()> {
    bed.pod.use_sqlite();
    bed.create_stopped()?;
    let archive = leave_machine(bed)?;
    let overwrite = ["--overwrite", "one.db"];
    let mut machine = start_with_archive(bed, &archive)?;
    import(&machine, ARCHIVE, &overwrite)?.success()?;
    machine.stop()?;
    let mut front_end = bed.start_in_new_pod()?;
    bed.create_data()?;
    front_end.stop()?;
    let mut machine = start_maintenance(bed)?;
    for dump in [
        "-- MariaDB dump\n",
        "PRAGMA foreign_keys=OFF;\nCREATE TABLE x (y INTEGER);\n",
    ] {
        fs::write(bed.pod.path("tmp/broken.sql"), dump)?;
        import(&machine, "broken.sql", &overwrite)?.expect_error(1, &["Nothing was changed"])?;
    }
    machine.stop()?;
    bed.start_in_new_pod()?.stop()
}

/// The volume has no space for the archive.
#[fault]
fn import_without_space_changes_nothing(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let archive = leave_machine(bed)?;
    lose_everything(bed)?;
    let volume = volume::mount_small(bed)?;
    let machine = start_with_archive(bed, &archive)?;
    volume::fill(&volume)?;
    import(&machine, ARCHIVE, &[])?.expect_error(1, &["No space left on device"])?;
    fs::remove_file(volume.join(volume::FILLER))?;
    import(&machine, ARCHIVE, &[])?.success()?;
    Ok(())
}

/// Starts a container in maintenance mode, and waits for its files.
pub(crate) fn start_maintenance(bed: &mut TestBed) -> Result<Container> {
    bed.pod.replace_empty_dirs()?;
    let mut container = bed.start_command(&MAINTENANCE)?;
    until("maintenance mode", Duration::from_secs(30), || {
        container.expect_running()?;
        expect(&container.output(), &["no service was started"])
    })?;
    Ok(container)
}

fn start_with_archive(bed: &mut TestBed, archive: &Path) -> Result<Container> {
    let machine = start_maintenance(bed)?;
    fs::copy(archive, bed.pod.path("tmp").join(ARCHIVE))?;
    Ok(machine)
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
    let mut front_end = bed.start_services()?;
    bed.check_database()?;
    bed.login()?;
    front_end.stop()
}
