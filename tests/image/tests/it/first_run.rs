//! A first start without any setting, a login, and a second start on the same volume.

use anyhow::{Context as _, Result, ensure};
use attributes::contract;
use support::container::Container;
use support::opennebula::TestData;
use support::pod::Identity;

use crate::standalone::{self, Standalone, contract};

/// A user that a platform such as `OpenShift` assigns to a project: it is not in the image, and its group is root.
const ARBITRARY: Identity = Identity {
    user: 1_000_650_000,
    group: 0,
};
/// The environment of the services of a front-end that runs as another user.
const NSS_WRAPPER: [(&str, &str); 3] = [
    ("LD_PRELOAD", "libnss_wrapper.so"),
    ("NSS_WRAPPER_PASSWD", "/run/onepod/passwd"),
    ("NSS_WRAPPER_GROUP", "/run/onepod/group"),
];

/// Ready without any setting. The password that is printed on demand works and is nowhere else, also after a restart.
#[contract]
fn runs_without_settings(standalone: &mut Standalone) -> Result<()> {
    start_twice(standalone, |_| Ok(()))
}

/// The same as an arbitrary user: its programs see it as oneadmin, and OpenSSH works in both directions.
#[contract]
fn runs_as_an_arbitrary_user() -> Result<()> {
    standalone::run(runs_as_an_arbitrary_user, ARBITRARY, |standalone| {
        let host = format!("oneadmin@{}", standalone.pod.hostname);
        start_twice(standalone, |container| {
            let name = container.exec(&NSS_WRAPPER, &["id", "-un"])?.success()?;
            ensure!(name.trim() == "oneadmin", "its name is {name}");
            let ssh = ["ssh", "-o", "BatchMode=yes", &host, "id", "-u"];
            let user = container
                .exec(&NSS_WRAPPER, &ssh)?
                .success()
                .context("login by SSH")?;
            ensure!(
                user.trim() == ARBITRARY.user.to_string(),
                "by SSH it is user {user}"
            );
            Ok(())
        })
    })
}

fn start_twice(standalone: &mut Standalone, check: impl Fn(&Container) -> Result<()>) -> Result<()> {
    let mut container = standalone.start_services()?;
    let login = standalone.login(&container)?;
    ensure!(
        standalone.pod.volume().join("one.db").is_file(),
        "the volume has no SQLite database"
    );
    check(&container)?;
    let data = TestData::create(&login)?;
    container.stop()?;
    standalone.expect_no_leaks()?; // the logs are gone with the emptyDirs

    standalone.pod.replace_empty_dirs()?;
    let mut container = standalone.start_services()?;
    ensure!(
        standalone.login(&container)? == login,
        "the second start has another login"
    );
    data.check(&login)?;
    let output = container.output();
    ensure!(
        !output.contains("were moved to"),
        "the second start moves files aside: {output}"
    );
    container.stop()?;
    standalone.expect_no_leaks()
}
