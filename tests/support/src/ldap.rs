//! A real LDAP server (`OpenLDAP`) with one user, on the standard ports of the test's own network.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::process::{self, Running};
use crate::random::word;
use crate::wait::until;

/// The name of the directory's tree.
pub const BASE: &str = "dc=example,dc=org";
/// The user who may read everything.
pub const READER: &str = "cn=reader,dc=example,dc=org";
/// The user who logs in. The name has what must be escaped in names and filters.
pub const USER: &str = "jörg";

const START_TIMEOUT: Duration = Duration::from_secs(20);

/// The server while it runs.
#[derive(Debug)]
pub struct Directory {
    dir: PathBuf,
    /// The user's password.
    pub password: String,
    server: Option<Running>,
}

impl Directory {
    /// Starts a server that has one user, with this password for [`READER`]. The certificate is valid for `localhost`.
    pub fn start(dir: &Path, reader_password: &str) -> Result<Self> {
        fs::create_dir_all(dir.join("data"))?;
        let mut directory = Self {
            dir: dir.to_owned(),
            password: word(16),
            server: None,
        };
        directory.create_certificates()?;
        directory.write_configuration(reader_password)?;
        let entries = format!(
            "dn: {BASE}\nobjectClass: dcObject\nobjectClass: organization\no: Example\ndc: example\n\n\
             dn: cn=Doe\\, J. (*),{BASE}\nobjectClass: inetOrgPerson\ncn: Doe, J. (*)\nuid: {USER}\nsn: Doe\nuserPassword: {}\n",
            directory.password
        );
        let file = dir.join("entries.ldif");
        fs::write(&file, entries)?;
        process::run(
            Command::new("slapadd")
                .arg("-f")
                .arg(directory.configuration())
                .arg("-l")
                .arg(file),
        )
        .context("the tests need a real LDAP server: apt-get install --no-install-recommends slapd")?;
        directory.run()?;
        Ok(directory)
    }

    /// The certificate authority of the server's certificate, in PEM format.
    #[must_use]
    pub fn ca(&self) -> PathBuf {
        self.dir.join("ca.pem")
    }

    /// Changes the password of [`READER`].
    pub fn set_reader_password(&mut self, password: &str) -> Result<()> {
        self.server = None;
        self.write_configuration(password)?;
        self.run()
    }

    fn configuration(&self) -> PathBuf {
        self.dir.join("slapd.conf")
    }

    fn write_configuration(&self, reader_password: &str) -> Result<()> {
        let schemas = ["core", "cosine", "inetorgperson"]
            .map(|name| format!("include /etc/ldap/schema/{name}.schema\n"));
        let dir = self.dir.display();
        let text = format!(
            "{}modulepath /usr/lib/ldap\nmoduleload back_mdb\n\
             TLSCACertificateFile {dir}/ca.pem\nTLSCertificateFile {dir}/server.pem\nTLSCertificateKeyFile {dir}/server.key\n\
             database mdb\nsuffix \"{BASE}\"\nrootdn \"{READER}\"\nrootpw \"{reader_password}\"\ndirectory {dir}/data\n",
            schemas.concat()
        );
        Ok(fs::write(self.configuration(), text)?)
    }

    fn create_certificates(&self) -> Result<()> {
        fs::write(self.dir.join("names"), "subjectAltName=DNS:localhost")?;
        for arguments in [
            "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ca.key -out ca.pem -subj /CN=ca",
            "req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout server.key -out request -subj /CN=server",
            "x509 -req -in request -CA ca.pem -CAkey ca.key -CAcreateserial -extfile names -out server.pem",
        ] {
            process::run(
                Command::new("openssl")
                    .args(arguments.split(' '))
                    .current_dir(&self.dir),
            )?;
        }
        Ok(())
    }

    fn run(&mut self) -> Result<()> {
        let mut command = Command::new("slapd");
        command
            // Stays in the foreground and logs connections.
            .args(["-d", "256", "-h", "ldap://127.0.0.1 ldaps://127.0.0.1"])
            .arg("-f")
            .arg(self.configuration());
        self.server = Some(Running::start_logged(&mut command, &self.dir.join("log"))?);
        until("slapd", START_TIMEOUT, || {
            std::net::TcpStream::connect(("127.0.0.1", 636))
                .map(drop)
                .map_err(Into::into)
        })
    }
}
