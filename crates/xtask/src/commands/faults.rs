//! `faults`: the tests of `tests/faults`, on the front-end's image and without a cluster. The image has the simulated packages, or those
//! of `--repository`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::Result;

use crate::commands::suite;
use crate::images;
use crate::lock::Lock;
use crate::nextest::{Missing, Suite};
use crate::progress::Counts;
use crate::repo::{Profile, Repo};
use crate::tools::MYSQL;

/// Only an image with the simulated packages has this folder.
const SIMULATOR: &str = "usr/lib/onesim";

/// Only a build with gRPC generates this file.
const GRPC_LIBRARY: &str = "usr/lib/one/ruby/opennebula/grpc/shared_pb.rb";

const NEEDS_TIME: &str = "time: `make test-all` runs it, and so does its name";

/// Packages of the distribution, and the faults that need them.
const PACKAGES: [(&[&str], &str); 4] = [
    (&["faketime"], "test(/^clock::/)"),
    (&["slapd"], "test(/^ldap::/)"),
    (&["prometheus"], "test(/^dashboards::/)"),
    (
        &["chromium", "chromium-driver"],
        "test(=sunstone::a_link_leads_to_its_page) | test(=tenants::scripts::a_browser_runs_only_the_scripts_of_sunstone) \
         | test(/^tenants::console_page::/)",
    ),
];

#[derive(Debug, Clone, Copy)]
pub(crate) enum Part {
    All,
    /// They compute most of the time, and take about as long as the start of the cluster.
    Backups,
    Others,
    /// Those of this filterset, which need real OpenNebula, however long they take.
    Real(&'static str),
}

pub(crate) fn run(repo: &Repo, args: &[OsString]) -> Result<ExitCode> {
    suite::run_alone(repo, |progress| {
        suite::test_image(repo, "faults", progress, |image| {
            test(repo, &image.rootfs, Part::All, args)
        });
    })
}

pub(crate) fn test(repo: &Repo, rootfs: &Path, part: Part, args: &[OsString]) -> Result<Counts> {
    let _lock = Lock::take(repo, "faults")?;
    let lacks_time_for = |name: &str| {
        !matches!(repo.profile, Profile::Published)
            && !args.iter().any(|arg| arg.to_string_lossy().contains(name))
    };
    let what = if lacks_time_for("mysql") {
        Some(NEEDS_TIME)
    } else {
        (!MYSQL.install_prebuilt(repo)?).then_some("MySQL: install micromamba")
    };
    let missing = what.map(|what| Missing {
        what: what.to_owned(),
        tests: "test(/^mysql::/)",
    });
    let federation = rootfs.join(SIMULATOR).is_dir().then(|| Missing {
        what: "real packages: set ONE_REPOSITORY".to_owned(),
        tests: "test(/^federation::/)",
    });
    let grpc = (!rootfs.join(GRPC_LIBRARY).is_file()).then(|| Missing {
        what: "gRPC: OpenNebula 7.2 or later, built with it".to_owned(),
        tests: "test(/^federation::grpc::/)",
    });
    let churn = (!matches!(part, Part::Real(_)) && lacks_time_for("churn")).then(|| Missing {
        what: NEEDS_TIME.to_owned(),
        tests: "test(/^disks::churn::/)",
    });
    let missing: Vec<Missing> = missing
        .into_iter()
        .chain(churn)
        .chain(Missing::packages(&PACKAGES))
        .chain(federation.or(grpc))
        .collect();
    // The faults of backups need no hosts, and run while the cluster prepares its own.
    let hypervisors = match part {
        Part::Backups => PathBuf::new(),
        _ => images::hypervisors(repo, &images::named_or_simulated(repo))?,
    };
    let mysql = MYSQL.path(repo);
    let (log, only) = match part {
        Part::All => ("faults", None),
        Part::Backups => ("faults-of-backups", Some("test(/^backup::/)")),
        Part::Others => ("faults", Some("not test(/^backup::/)")),
        Part::Real(tests) => ("faults", Some(tests)),
    };
    let suite = Suite {
        profile: "faults",
        log,
        environment: &[
            ("TEST_IMAGE", rootfs.as_os_str()),
            ("TEST_HYPERVISORS", hypervisors.as_os_str()),
            ("TEST_MYSQL", mysql.as_os_str()),
        ],
        only,
        missing: &missing,
        args,
        ..Suite::default()
    };
    suite.run(repo)
}
