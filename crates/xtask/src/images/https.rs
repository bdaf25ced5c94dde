//! TLS in front of a repository that this program serves. The vendor's repository is https, and over http a build would succeed
//! without the certificates that it needs there.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use tempfile::TempDir;

use crate::sh::{Service, cmd, self_signed};

/// Prints the address that socat listens on, and stops it when standard input is closed.
const PROXY: &str = r#"
socat -d -d OPENSSL-LISTEN:0,bind=127.0.0.1,fork,verify=0,cert=tls.crt,key=tls.key "TCP:$1" \
  2> >(sed -un -e '0,/.* listening on AF=2 /s///p' -e 'w /dev/stderr') &
exec >&-
read -r
kill $!
"#;

/// Listens on 127.0.0.1 until the value is dropped.
#[derive(Debug)]
pub(super) struct HttpsProxy {
    service: Service,
    dir: TempDir,
}

impl HttpsProxy {
    /// `backend` is `ADDRESS:PORT` of an HTTP server.
    pub(super) fn start(backend: &str, log: &Path) -> Result<Self> {
        let dir = tempfile::tempdir()?;
        self_signed(dir.path(), "mirror", "IP:127.0.0.1", log)?;
        let service = cmd("bash")
            .args(["-c", PROXY, "bash", backend])
            .dir(dir.path())
            .serve(log)?;
        ensure!(
            !service.first_line.is_empty(),
            "socat did not start, see {}",
            log.display()
        );
        Ok(Self { service, dir })
    }

    /// `127.0.0.1:PORT`.
    pub(super) fn address(&self) -> &str {
        &self.service.first_line
    }

    /// The self-signed certificate, which clients must trust.
    pub(super) fn certificate(&self) -> PathBuf {
        self.dir.path().join("tls.crt")
    }
}
