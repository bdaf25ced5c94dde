//! A single container.

use anyhow::{Result, ensure};
use attributes::docker;
use support::text::expect;

use crate::engine::{Engine, log_in};
use crate::{docker, download, pages};

const NAME: &str = "opennebula";

/// The commands are pasted together, so nothing waits between them.
#[docker]
fn run_it_and_stop_during_an_import(engine: &Engine) -> Result<()> {
    let session = log_in(&engine.run(pages::RUN_IT)?)?;
    let image = download::stop_during_import(engine, &session, NAME, pages::STOP)?;
    engine.sh("docker rm opennebula")?;

    engine.run(pages::READ_ONLY)?;
    ensure!(log_in(&engine.run(pages::HELP_OF_STATUS)?)? == session);
    download::check_ready(&session, image)
}

#[docker]
fn examples_of_the_help(engine: &Engine) -> Result<()> {
    engine.build()?;
    ensure!(engine.run(pages::FIND_A_KEY)?.contains("PORT = 2633"));
    engine.run(pages::HELP_OF_LAYOUT)?;
    // Pasted together, the second command runs before there is a password.
    let together = [pages::HELP_OF_RUN.text()?, pages::HELP_OF_STATUS.text()?].join("\n");
    ensure!(engine.sh(&together)?.contains("password  "));
    engine.run(pages::HELP_OF_PROBE)?;
    let upload = pages::HELP_OF_UPLOAD.text()?;
    let with_disk = format!(
        "folder=$(mktemp -d) && cd \"$folder\" || exit; trap 'rm -r \"$folder\"' EXIT; truncate --size 1M debian.qcow2; {upload}"
    );
    expect(&engine.sh(&with_disk)?, &["ID: 0"])?;
    expect(&engine.sh("docker exec opennebula oneuser show")?, &["oneadmin"])
}

#[docker]
fn errors_name_the_options_of_docker(engine: &Engine) -> Result<()> {
    engine.build()?;
    let tmpfs = "--tmpfs /etc/one --tmpfs /run --tmpfs /var/log/one --tmpfs /tmp --tmpfs /var/tmp";
    for (options, advice) in [
        ("--read-only -v one:/var/lib/one".to_owned(), "--tmpfs"),
        (
            format!("--read-only -v one:/var/lib/one {tmpfs}"),
            "--group-add 0",
        ),
        (
            "-v \"$PWD/../of-root:/var/lib/one\"".to_owned(),
            "on the host, run `chown -R 9869:9869`",
        ),
    ] {
        let text = engine.refused(
            &format!("docker run --rm {options} localhost/opennebula"),
            &[advice],
        )?;
        ensure!(!text.contains("fsGroup"), "{text}");
    }
    ensure!(engine.state.join("of-root").read_dir()?.next().is_none());
    Ok(())
}
