//! A repository in S3, which moto serves.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpStream};

use support::process::Running;
use support::{http, python};

use crate::backup_steps::{configure, set_secret};
use crate::prelude::*;

const REQUIREMENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/s3-requirements.txt");
pub(crate) const SERVER: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9000);
pub(crate) const SECRET_ACCESS_KEY: &str = "TheSecretOfTheAccessKey5";

/// Returns the server's program. It may be downloaded, so this must run before the test enters its namespaces.
pub(crate) fn install() -> Result<PathBuf> {
    let folder = python::cache(env!("CARGO_TARGET_TMPDIR")).join("s3");
    Ok(python::environment(&folder, Path::new(REQUIREMENTS))?.join("moto_server"))
}

/// Starts the server, and gives the pod a repository at `address`, which must lead to [`SERVER`].
pub(crate) fn start(bed: &mut TestBed, program: &Path, address: SocketAddr) -> Result<Running> {
    let mut command = Command::new(program);
    command.args(["-H", &SERVER.ip().to_string(), "-p", &SERVER.port().to_string()]);
    let server = Running::start_logged(&mut command, &bed.pod.path("s3.log"))?;
    until("the S3 server", Duration::from_mins(1), || {
        Ok(TcpStream::connect(SERVER).map(drop)?)
    })?;
    configure(bed)?;
    bed.pod.set(
        "ONEPOD_BACKUP_REPOSITORY",
        &format!("s3:http://{address}/opennebula"),
    );
    bed.pod.set("ONEPOD_BACKUP_ACCESS_KEY_ID", "AKIDOFTHETEST");
    set_secret(bed, "ONEPOD_BACKUP_SECRET_ACCESS_KEY", SECRET_ACCESS_KEY)?;
    Ok(server)
}

/// The names of restic's locks.
pub(crate) fn locks() -> Result<BTreeSet<String>> {
    let list = http::get(SERVER, "/opennebula?list-type=2&prefix=locks/")?.success()?;
    let names = list
        .split("<Key>locks/")
        .skip(1)
        .filter_map(|rest| rest.split('<').next());
    Ok(names.map(str::to_owned).collect())
}
