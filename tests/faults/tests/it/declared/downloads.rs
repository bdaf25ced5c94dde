//! Declared images whose servers fail.

use super::*;

const IMAGE: &str = "cloud:
  groups: {unrelated: {vdcs: [default]}}
  images: {system: {PATH: {secretKeyRef: {name: logins, key: url}}}}
  templates: {small: {DISK: {IMAGE: system}}}
";

#[fault]
fn failures_are_repeated(bed: &mut TestBed) -> Result<()> {
    let server = WebServer::start()?;
    server.set(WebServer::NOT_FOUND);
    write(bed, "secrets/logins/url", "http://127.0.0.1:8099/system.img")?;
    declare(bed, IMAGE)?;
    let front_end = bed.start_services()?;
    let status = wait_for(&front_end, "failed")?;
    expect(&status, &["cloud.images.system", "404"])?;
    ensure!(!status.contains("system.img"), "{status}");
    info(bed, "group", "unrelated")?;
    // The front-end's own retries would change the image between the next steps.
    declare(bed, "cloud: {groups: {unrelated: {vdcs: [default]}}}")?;
    wait_for(&front_end, "in-sync")?;

    // It would hold a thread of oned's API for ever.
    server.set(WebServer::SILENT);
    let run = by_hand(bed, &front_end, "apply", IMAGE, 1)?;
    ensure!(run.writes().is_empty(), "unexpected writes: {run:#?}");
    ensure!(run.output.contains("timed out"), "no `timed out`: {run:#?}");

    server.set(WebServer::BREAKS);
    let run = by_hand(bed, &front_end, "apply", IMAGE, 1)?;
    expect(&run.output, &["failed: "])?;
    expect_info(bed, "image", "system", &["<STATE>5</STATE>"])?;

    server.set(WebServer::STALLS);
    declare(bed, IMAGE)?;
    expect(&wait_for(&front_end, "pending")?, &["downloading"])?;
    let run = by_hand(bed, &front_end, "apply --timeout 5s", IMAGE, 1)?;
    expect(&run.output, &["cloud.images.system: downloading ("])?;

    // The front-end finds the download ended, and repeats it by itself.
    server.set(WebServer::WORKS);
    front_end.signal_service(&front_end.service("oned")?, Signal::KILL)?;
    until("a new download", APPLY_TIMEOUT, || {
        expect_info(bed, "image", "system", &["<STATE>1</STATE>"])
    })?;
    wait_for(&front_end, "in-sync")?;
    info(bed, "template", "small")?;
    ensure!(
        !front_end.output().contains("system.img"),
        "the log has the secret URL"
    );
    if !bed.has_real_packages_for("an image from a marketplace") {
        return Ok(());
    }
    from_a_marketplace(bed, &front_end)
}

/// The tutorial's next command uses the template.
#[fault]
fn joining_waits_for_objects(bed: &mut TestBed) -> Result<()> {
    let server = WebServer::start()?;
    server.set(WebServer::STALLS);
    write(bed, "secrets/logins/url", "http://127.0.0.1:8099/system.img")?;
    declare(bed, IMAGE)?;
    bed.pod.set("OPENNEBULA_ADVERTISED_ADDRESS", "192.0.2.1");
    let mut front_end = bed.start()?;
    front_end.wait_ready()?;
    let joined = front_end.exec(&[], &["onepod", "host", "join-script"])?;
    ensure!(!joined.stderr.contains("do not exist yet"), "{joined:?}");
    joined.success()?;
    info(bed, "template", "small").map(drop)
}

/// The simulator has no marketplace drivers.
fn from_a_marketplace(bed: &mut TestBed, front_end: &Container) -> Result<()> {
    const APP: &str =
        "cloud: {images: {copy: {app: Tiny 1.0, marketplace: own, PERSISTENT: YES, LABELS: apps}}}";
    expect(
        &by_hand(bed, front_end, "apply", APP, 1)?.output,
        &["no marketplace lists"],
    )?;
    let market =
        "NAME = own\nMARKET_MAD = http\nBASE_URL = \"http://127.0.0.1:8099/\"\nPUBLIC_DIR = /var/tmp";
    let market = bed.call("one.market.allocate", &[Text(market)])?.parse()?;
    let app = format!(
        "NAME = \"Tiny 1.0\"\nTYPE = IMAGE\nORIGIN_ID = {}",
        id(bed, "image", "system")?
    );
    let app = until("the app", APPLY_TIMEOUT, || {
        bed.call("one.marketapp.allocate", &[Text(&app), Int(market)])
    })?;
    until("its export", APPLY_TIMEOUT, || {
        expect(
            &bed.call("one.marketapp.info", &[Int(app.parse()?)])?,
            &["<STATE>1</STATE>"],
        )
    })?;
    by_hand(bed, front_end, "apply", APP, 0)?;
    expect_info(
        bed,
        "image",
        "copy",
        &[
            "<STATE>1</STATE>",
            "<PERSISTENT>1</PERSISTENT>",
            "<LABELS><![CDATA[apps]]>",
        ],
    )?;
    let export = front_end.run(&["onepod", "cloud", "export"])?;
    expect(&export, &["app: \"Tiny 1.0\""])
}
