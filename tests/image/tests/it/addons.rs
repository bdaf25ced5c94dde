//! The builds of docs/addons.md, in a writable copy of the built image.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::MetadataExt as _;

use anyhow::{Context as _, Result, ensure};
use attributes::contract;
use support::http;
use support::image::Image;
use support::text::expect;

use crate::build_checks::{contract, run};
use crate::unpacked::Unpacked;

const PAGE: &str = include_str!("../../../../docs/addons.md");

/// Makes a package with a driver and its configuration, which only their owner can read.
const PACKAGE: &str = "set -e; cd /tmp; rm /mnt/packages; mkdir -p /mnt/packages a/DEBIAN a/var/lib/one/remotes/tm/mine a/etc/one
    printf 'Package: mine\\nVersion: 1\\nArchitecture: all\\nMaintainer: test\\nDescription: a driver\\n' >a/DEBIAN/control
    install -m 0700 /dev/null a/var/lib/one/remotes/tm/mine/clone; install -m 0600 /dev/null a/etc/one/mine.conf
    dpkg-deb --build a /mnt/packages/mine.deb";

#[contract]
fn the_files_of_an_added_package_reach_the_pod(_: &Unpacked, image: &Image) -> Result<()> {
    let (_, commands) = PAGE.split_once("target=/mnt/packages \\\n").context("no RUN")?;
    let (commands, _) = commands.split_once("\nUSER").context("no USER")?;
    image.write("etc/apt/sources.list", "", 0o644)?;
    image.write(
        "mnt/derived.sh",
        &format!("{PACKAGE}\nPATH=$PATH:/usr/local/bin\n{commands}"),
        0o644,
    )?;
    run(image, "derived.sh", &[])?.success()?;
    for (path, mode) in [("data/remotes/tm/mine/clone", 0o755), ("etc/mine.conf", 0o644)] {
        let found = fs::metadata(image.root().join("usr/share/onepod").join(path))?;
        ensure!(
            (found.mode() & 0o777, found.uid()) == (mode, 0),
            "{path}: {found:?}"
        );
    }
    Ok(())
}

#[contract]
fn the_login_for_a_repository_stays_in_its_secret(unpacked: &Unpacked, image: &Image) -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = format!("http://{}", listener.local_addr()?);
    let requests = http::answer_all(listener, "404 Not Found", "");
    for directory in ["mnt/key", "run/secrets"] {
        fs::create_dir_all(image.root().join(directory))?;
    }
    let login = PAGE
        .lines()
        .find(|line| line.starts_with("machine "))
        .context("no login")?;
    image.write(
        "run/secrets/auth",
        &login.replace("enterprise.opennebula.io", &address),
        0o400,
    )?;
    image.write("mnt/key/opennebula.asc", "", 0o644)?;
    image.write("etc/apt/sources.list", "", 0o644)?;
    let output = run(
        image,
        "install.sh",
        &[("ONE_VERSION", &unpacked.release), ("ONE_REPOSITORY", &address)],
    )?;
    // USER:TOKEN
    let request = requests.try_recv().with_context(|| output.text())?;
    expect(&request, &["Authorization: Basic VVNFUjpUT0tFTg=="])?;
    image.write(
        "mnt/search.sh",
        "grep -rl 'password TOKEN' /etc /var /root /run",
        0o644,
    )?;
    let found = run(image, "search.sh", &[])?.stdout;
    ensure!(found == "/run/secrets/auth\n", "{found}");
    Ok(())
}
