//! What the commands print can be pasted on the reader's machine, and long commands show their progress.

use std::collections::BTreeSet;

use crate::backup_steps::{configure, try_backup};
use crate::prelude::*;

/// What the plugin passes to each command.
pub(crate) const PLUGIN: [(&str, &str); 1] = [("KUBECTL_OPENNEBULA", "kubectl opennebula --namespace=a")];

/// No backup has run yet, so restic has logged nothing.
#[fault]
fn the_runbooks_logs_exist(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let front_end = bed.start_services()?;
    let mut names = BTreeSet::new();
    for page in fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/runbooks"))? {
        let text = support::plugin::expand_calls(&fs::read_to_string(page?.path())?);
        let arguments = text.split("-- onepod logs ").skip(1);
        let found = arguments.filter_map(|rest| rest.split([' ', '\n', '`']).next());
        names.extend(
            found
                .filter(|name| !name.starts_with(['$', '-']))
                .map(str::to_owned),
        );
    }
    ensure!(names.contains("restic"), "{names:?}");
    for name in names {
        front_end.run(&["onepod", "logs", &name])?;
    }
    Ok(())
}

#[fault]
fn a_backup_shows_its_progress_in_a_few_lines(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let front_end = bed.start_services()?;
    for _ in 0..2 {
        let text = try_backup(&front_end)?.text();
        println!("{text}");
        ensure!(text.matches("saved a dump of ").count() == 1, "{text}");
        ensure!(text.matches("is complete after").count() == 1, "{text}");
        ensure!(text.lines().count() < 10, "{text}");
    }
    Ok(())
}

/// Only the script's last step runs, because the others need a host.
#[fault]
fn the_join_script_names_the_readers_command(bed: &mut TestBed) -> Result<()> {
    const LAST_STEP: &str = "script=$(onepod host join-script | sed '$d'); eval \"$script\"
        configure_ssh() { :; }; libvirt_answers() { :; }; join_ssh_only test";
    bed.pod.set("OPENNEBULA_ADVERTISED_ADDRESS", "192.0.2.1");
    let front_end = bed.start_services()?;
    let unusual = r#"kubectl opennebula --context it\'s\ \"a\"\ \$\(b\)\`c\`\\n"#;
    for (environment, expected) in [
        (&[][..], "the front-end: onepod"),
        (
            &[("KUBERNETES_SERVICE_HOST", "127.0.0.1")],
            "your machine: kubectl opennebula",
        ),
        (
            &[("KUBECTL_OPENNEBULA", unusual)],
            &format!("your machine: {unusual}"),
        ),
    ] {
        let text = front_end.exec(environment, &["sh", "-c", LAST_STEP])?.success()?;
        expect(&text, &[&format!("Next, on {expected} host add NAME")])?;
    }
    let checked = front_end.exec(&PLUGIN, &["onepod", "host", "check"])?.success()?;
    expect(&checked, &["`kubectl opennebula --namespace=a host add NAME`"])
}
