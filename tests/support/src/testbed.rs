//! A front-end as the chart runs it: the image, a real database, a pod, and data that must outlive what a test does to them.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use crate::certificates::Authority;
use crate::container::{Container, Stdout};
use crate::image::Image;
use crate::leaks::{ProcessWatcher, Secrets};
use crate::mariadb::Database;
use crate::opennebula::{self, TestData, Value};
use crate::pod::{self, Pod};
use crate::random::{hexadecimal, word};
use crate::wait::until;

/// Everything of one test. It needs the namespaces of [`crate::namespaces`].
pub struct TestBed {
    /// The image. Running containers see changes at once.
    pub image: Image,
    /// The database, which runs.
    pub database: Database,
    /// The pod, which has no container at first.
    pub pod: Pod,
    /// The password of oneadmin that must work now.
    pub oneadmin: String,
    /// What no log, argument or environment may contain.
    pub secrets: Secrets,
    data: Option<TestData>,
}

impl TestBed {
    /// Whether the image has real OpenNebula. If not, `part` of the test is reported as skipped.
    #[must_use]
    pub fn has_real_packages_for(&self, part: &str) -> bool {
        let is_real = !crate::image::is_simulated(self.image.root());
        if !is_real {
            // libtest may not have ended the line with the test's name.
            println!("\nskipped: {part}: needs real packages");
        }
        is_real
    }

    /// Mounts an unpacked image in an empty folder and starts the database. `template` is that of [`crate::mariadb::template`].
    pub fn new(rootfs: &Path, dir: &Path, template: &Path) -> Result<Self> {
        let database = Database::start_new(&dir.join("mariadb"), template)?;
        // The vendor's own tool fails with a space in the password; the front-end must not. Half of it is a secret too.
        let halves = [word(14), word(14)];
        let oneadmin = word(24);
        let password = halves.join(" #%&/+=?");
        database.grant(&password)?;
        let secret = BTreeMap::from([
            ("oneadmin-password".to_owned(), oneadmin.clone()),
            ("one-key".to_owned(), hexadecimal(64)),
            ("fireedge-key".to_owned(), word(32)),
            ("serveradmin-secret".to_owned(), hexadecimal(64)),
        ]);
        let mut bed = Self {
            image: Image::mount(rootfs, &dir.join("image"))?,
            database,
            pod: Pod::new(&dir.join("opennebula"), secret, &password)?,
            oneadmin,
            secrets: Secrets::default(),
            data: None,
        };
        for part in halves.iter().chain([&password]) {
            bed.secrets.add("database password", part);
        }
        bed.learn_secrets();
        Ok(bed)
    }

    /// Encrypts the pod's connections to the database.
    pub fn encrypt_database(&mut self) -> Result<()> {
        let authority = Authority::new()?;
        self.database
            .set_certificate(&authority.issue(pod::DATABASE_HOST)?)?;
        self.database.restart()?;
        self.pod.trust(&authority.certificate)
    }

    /// Starts a container, and waits for nothing.
    pub fn start(&mut self) -> Result<Container> {
        Container::start(&self.image, &mut self.pod, Stdout::File)
    }

    /// The same with another command than the pod's.
    pub fn start_command(&mut self, command: &[&str]) -> Result<Container> {
        let command = command.iter().map(|word| (*word).to_owned()).collect();
        let usual = std::mem::replace(&mut self.pod.command, command);
        let container = self.start();
        self.pod.command = usual;
        container
    }

    /// Starts a container in another pod, and waits for nothing.
    pub fn start_other(&self, pod: &mut Pod) -> Result<Container> {
        Container::start(&self.image, pod, Stdout::File)
    }

    /// Starts a container, and waits until all services have started.
    pub fn start_services(&mut self) -> Result<Container> {
        let mut front_end = self.start()?;
        front_end.wait_started()?;
        Ok(front_end)
    }

    /// Starts a container, waits until all services have started, and creates data that can be lost.
    pub fn start_with_data(&mut self) -> Result<Container> {
        let front_end = self.start_services()?;
        self.create_data()?;
        Ok(front_end)
    }

    /// The same, and stops the container.
    pub fn create_stopped(&mut self) -> Result<()> {
        self.start_with_data()?.stop()
    }

    /// Starts a container, and fails unless it starts all services and has lost no data.
    pub fn start_again(&mut self) -> Result<Container> {
        let front_end = self.start_services()?;
        self.check_data()?;
        Ok(front_end)
    }

    /// The same with empty emptyDirs, as in a pod that replaces the last one.
    pub fn start_in_new_pod(&mut self) -> Result<Container> {
        self.pod.replace_empty_dirs()?;
        self.start_again()
    }

    /// Starts oned without onepod, as the packages would, on the files of a front-end that has run and stopped.
    pub fn start_plain_oned(&mut self) -> Result<Container> {
        let oned = "onepod render && sed -i -E '/^(GRPC_)?PORT /s/1263/263/; /^(GRPC_)?LISTEN_ADDRESS /s/127.0.0.1/0.0.0.0/' /etc/one/oned.conf \
                    && exec env -u RUBYLIB -u MALLOC_MMAP_THRESHOLD_ HOME=/var/lib/one oned -f";
        let mut container = self.start_command(&["/bin/sh", "-c", oned])?;
        until("oned", self.pod.timeouts.ready, || {
            container.expect_running()?;
            self.call("one.user.info", &[Value::Int(-1)])
        })?;
        Ok(container)
    }

    /// Starts a container that must refuse to run: it exits with this code, and its termination message has all of these words.
    pub fn expect_refusal(&mut self, code: i32, words: &[&str]) -> Result<Container> {
        let mut front_end = self.start()?;
        self.expect_exit(&mut front_end, code, words)?;
        Ok(front_end)
    }

    /// Waits until a container exits with this code and a termination message that has all of these words.
    pub fn expect_exit(&self, front_end: &mut Container, code: i32, words: &[&str]) -> Result<()> {
        let found = front_end.wait()?;
        ensure!(
            found == code,
            "exit code {found}, not {code}: {}",
            self.pod.termination_message()
        );
        self.pod.expect_message(words)
    }

    /// The login of oneadmin for [`opennebula::call_at`].
    #[must_use]
    pub fn session(&self) -> String {
        format!("oneadmin:{}", self.oneadmin)
    }

    /// Calls the API as oneadmin.
    pub fn call(&self, method: &str, arguments: &[Value<'_>]) -> Result<String> {
        opennebula::call(&self.session(), method, arguments)
    }

    /// Runs statements as the database's administrator; returns the rows without the blanks around them.
    pub fn query(&self, statements: &str) -> Result<String> {
        Ok(self.database.query(statements)?.trim().to_owned())
    }

    /// Gives the database and the pod a new password of letters and digits, and returns it.
    pub fn rotate_database_password(&mut self) -> Result<String> {
        let password = word(24);
        self.database.grant(&password)?;
        self.pod.set_database_password(&password)?;
        Ok(password)
    }

    /// Creates a user, a host, a VM and files of a user.
    pub fn create_data(&mut self) -> Result<()> {
        let data = TestData::create(&self.session())?;
        data.write_files(&self.pod.volume())?;
        self.data = Some(data);
        Ok(())
    }

    /// Fails unless all data is there, the API accepts changes, and oneadmin can log in to FireEdge.
    pub fn check_data(&self) -> Result<()> {
        self.check_database()?;
        self.login()?;
        self.check_files()
    }

    /// Fails unless the data in the database is there, and the API accepts changes.
    pub fn check_database(&self) -> Result<()> {
        self.data()?.check(&self.session())?;
        self.check_writable()
    }

    /// Fails unless the API accepts changes.
    pub fn check_writable(&self) -> Result<()> {
        opennebula::allocate_vm(&self.session(), &format!("NAME = \"{}\"", word(12))).map(drop)
    }

    /// Fails unless the files of the user are on the volume.
    pub fn check_files(&self) -> Result<()> {
        self.data()?.check_files(&self.pod.volume())
    }

    fn data(&self) -> Result<&TestData> {
        self.data.as_ref().context("no data was created")
    }

    /// Logs in to FireEdge, which works only when serveradmin's secret is the same in FireEdge's file and in the database.
    pub fn login(&self) -> Result<()> {
        opennebula::login("oneadmin", &self.oneadmin).map(drop)
    }

    /// Adds the secrets as they are now to those that must not be readable.
    pub fn learn_secrets(&mut self) {
        for (key, value) in self.pod.secret() {
            self.secrets.add(key, value);
        }
        self.secrets.add_volume(&self.pod.volume());
    }

    /// Runs a test, looks for every secret in what any process wrote or was started with, and explains a failure without secrets.
    pub fn run(&mut self, test: impl FnOnce(&mut Self) -> Result<()>) -> Result<()> {
        let watcher = ProcessWatcher::start();
        let result = test(self);
        self.learn_secrets();
        let written = self.pod.written();
        let seen = watcher.texts().into_iter().chain(written.clone());
        let result = result.and_then(|()| self.secrets.expect_absent(seen));
        let logs = written
            .into_iter()
            .chain([("MariaDB's log".to_owned(), self.database.log())]);
        result.map_err(|error| self.secrets.failure(&self.secrets.redacted_tails(logs), &error))
    }
}
