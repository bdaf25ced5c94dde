//! Uploads to FireEdge that are slow, stall, break off or do not fit, and the space that they take.

use std::io::{self, ErrorKind, Write as _};
use std::net::TcpStream;
use std::ops::RangeBounds;
use std::time::Instant;

use serde_json::json;
use support::opennebula::{self, FIREEDGE};
use support::upload::Upload;
use support::{http, namespaces};

use crate::prelude::*;

const MIB: u64 = 1 << 20;
const CLEANUP_TIMEOUT: Duration = Duration::from_secs(15);
const SUNSTONE: (&str, &str) = ("Referer", "http://localhost/fireedge/sunstone/image/create");

/// Shortens Node's own `requestTimeout` to 10 s, and adds a path whose response takes longer than that.
const SHORT_TIMEOUT: &str = "{
  const http = require('http'), { createServer } = http;
  http.createServer = (app) => createServer({ requestTimeout: 10000, connectionsCheckingInterval: 500 }, (request, response) =>
    request.url === '/slow' ? setTimeout(() => response.end(), 13000) : app(request, response));
}";
const SLOW_UPLOAD_TIME: Duration = Duration::from_secs(13);

/// A session of an ordinary user.
struct Tenant((&'static str, String));

impl Tenant {
    fn create(bed: &TestBed) -> Result<Self> {
        let name = word(8);
        let password = word(16);
        bed.call("one.user.allocate", &opennebula::new_user(&name, &password))?;
        opennebula::login(&name, &password).map(Self)
    }

    fn headers<'a>(&'a self, more: &[(&'a str, &'a str)]) -> Vec<(&'a str, &'a str)> {
        let (name, value) = &self.0;
        [&[("Host", "localhost"), (*name, value.as_str())][..], more].concat()
    }

    fn upload(&self, size: u64) -> Result<Upload> {
        Upload::start(FIREEDGE.into(), &self.headers(&[]), size)
    }

    /// An upload of 7 MiB of which 6 MiB have been sent, and more than 5 MiB are on the volume.
    fn partial_upload(&self, bed: &TestBed) -> Result<Upload> {
        let mut upload = self.upload(7 * MIB)?;
        upload.send(6 * MIB)?;
        wait_for_usage(bed, 5.., "the first part")?;
        Ok(upload)
    }
}

/// Starts a front-end that accepts files of 10 MiB on a volume of 12 MiB.
fn start(bed: &mut TestBed) -> Result<Container> {
    namespaces::mount_memory(&bed.pod.path("var-tmp"), "size=12m")?;
    bed.pod
        .set_config(&format!("sunstone: {{max_upload_file_size: {}}}", 10 * MIB))?;
    bed.start_services()
}

/// Waits for the used space in whole MiB, which includes removed files that are still open.
fn wait_for_usage(bed: &TestBed, mebibytes: impl RangeBounds<u64>, after: &str) -> Result<()> {
    until(&format!("the used space after {after}"), CLEANUP_TIMEOUT, || {
        let volume = rustix::fs::statvfs(bed.pod.path("var-tmp"))?;
        let used = (volume.f_blocks - volume.f_bfree) * volume.f_frsize / MIB;
        ensure!(mebibytes.contains(&used), "{used} MiB are used");
        Ok(())
    })
}

#[fault]
fn failed_uploads_give_their_space_back(bed: &mut TestBed) -> Result<()> {
    let mut front_end = start(bed)?;
    let fireedge = front_end.service("fireedge")?;
    let tenant = Tenant::create(bed)?;
    for _ in 0..20 {
        drop(tenant.partial_upload(bed)?);
        wait_for_usage(bed, ..1, "a cancelled upload")?;
    }

    // The space is free before the client has sent the rest.
    let mut too_large = tenant.upload(20 * MIB)?;
    too_large.send(11 * MIB)?;
    front_end.wait_output("larger than max_upload_file_size")?;
    wait_for_usage(bed, ..1, "a file that is too large")?;
    ensure!(too_large.finish()?.status == 400);

    let finished = tenant.upload(7 * MIB)?.stored_path()?;
    let mut without_space = tenant.upload(9 * MIB)?;
    without_space.send(6 * MIB)?;
    front_end.wait_output("incomplete upload: ENOSPC")?;
    wait_for_usage(bed, 7..8, "a full volume")?;
    ensure!(without_space.finish()?.status == 400);

    if bed.has_real_packages_for("several files in one request") {
        let mut upload = tenant.upload(9 * MIB)?;
        for _ in 0..2 {
            upload.send(3 * MIB)?;
            upload.start_next_file()?;
        }
        upload.finish()?;
        wait_for_usage(bed, 7..8, "several files on a full volume")?;
    }
    until("the removal of all partial files", CLEANUP_TIMEOUT, || {
        let names = front_end.run(&["ls", "/var/tmp"])?;
        ensure!(!names.contains("partial"), "{names}");
        Ok(())
    })?;

    tenant.upload(4 * MIB)?.stored_path()?;
    front_end.run(&["cmp", "--bytes=7M", &finished, "/dev/zero"])?;
    front_end.expect_not_restarted(&fireedge)
}

#[fault]
fn the_end_of_fireedge_frees_only_its_partial_files(bed: &mut TestBed) -> Result<()> {
    let mut front_end = start(bed)?;
    let tenant = Tenant::create(bed)?;
    let of_another_pod = format!("/var/tmp/{}.onepod-partial", "a".repeat(32));
    front_end.run(&["touch", &of_another_pod])?;

    // Neither the timer nor the process that FireEdge forks for an API call disturbs an upload.
    let mut upload = tenant.upload(2 * MIB)?;
    upload.send(2 * MIB)?;
    wait_for_usage(bed, 1.., "the first part")?;
    ensure!(opennebula::session_status(&tenant.0)? == 200);
    front_end.run_timer("clean-uploads")?.success()?;
    let finished = upload.stored_path()?;

    let _running = tenant.partial_upload(bed)?;
    let fireedge = front_end.service("fireedge")?;
    front_end.signal_service(&fireedge, Signal::KILL)?;
    front_end.wait_restarted(&fireedge)?;
    wait_for_usage(bed, 2..3, "a kill of FireEdge")?;

    let _running = Tenant::create(bed)?.partial_upload(bed)?;
    front_end.kill()?;
    let mut front_end = bed.start_services()?;
    wait_for_usage(bed, 2..3, "a kill of the container")?;
    front_end.run(&["ls", &finished, &of_another_pod])?;

    let _running = Tenant::create(bed)?.partial_upload(bed)?;
    front_end.stop()?;
    wait_for_usage(bed, 2..3, "a stop")
}

#[fault]
fn an_upload_lasts_while_it_makes_progress(bed: &mut TestBed) -> Result<()> {
    const PROGRAM: &str = "usr/lib/one/fireedge/dist/index.js";
    bed.image.write(
        PROGRAM,
        &format!("{SHORT_TIMEOUT}\n{}", bed.image.read(PROGRAM)?),
        0o644,
    )?;
    let _front_end = start(bed)?;
    let tenant = Tenant::create(bed)?;
    let stalled = tenant.partial_upload(bed)?;
    let slow_answer = thread::spawn(|| http::post_json(FIREEDGE.into(), "/slow", &[], "{}"));
    let mut websocket = open_websocket()?;
    let mut anonymous = Upload::start(FIREEDGE.into(), &[("Host", "localhost")], MIB)?;
    let mut slow = tenant.upload(MIB)?;

    let started = Instant::now();
    while anonymous.send(100).is_ok() || started.elapsed() < SLOW_UPLOAD_TIME {
        ensure!(
            started.elapsed() < Duration::from_mins(2),
            "a request without a login has no timeout"
        );
        slow.send(100)?;
        pause(Duration::from_millis(100));
    }
    slow.stored_path()?;

    websocket.set_nonblocking(true)?;
    let read = io::copy(&mut websocket, &mut io::sink());
    ensure!(
        read.is_err_and(|error| error.kind() == ErrorKind::WouldBlock),
        "the idle WebSocket was closed"
    );
    slow_answer
        .join()
        .map_err(|_| anyhow!("the client panicked"))??
        .success()?;
    ensure!(stalled.answer()?.status == 408);
    wait_for_usage(bed, 1..2, "a stalled upload")
}

fn open_websocket() -> Result<TcpStream> {
    let mut stream = TcpStream::connect(std::net::SocketAddr::from(FIREEDGE))?;
    stream.write_all(
        b"GET /fireedge/websockets/hooks/?EIO=4&transport=websocket HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\n\
          Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
    )?;
    let head = http::read_head(&stream).concat();
    ensure!(head.starts_with("HTTP/1.1 101"), "{head}");
    Ok(stream)
}

#[fault]
fn sunstone_leaves_no_file_of_a_refused_image(bed: &mut TestBed) -> Result<()> {
    const DEFAULT_DATASTORE: i32 = 1;
    const MISSING_DATASTORE: i32 = 99;
    let front_end = start(bed)?;
    let tenant = Tenant::create(bed)?;
    let script = tenant.headers(&[]);
    let sunstone = tenant.headers(&[SUNSTONE]);
    let upload = |client, size| Upload::start(FIREEDGE.into(), client, size)?.stored_path();
    let allocate = |client, path: &str, datastore: i32| {
        let body = json!({"template": format!("NAME = disk\nPATH = \"{path}\""), "datastore": datastore});
        http::post_json(
            FIREEDGE.into(),
            "/fireedge/api/image/allocate",
            client,
            &body.to_string(),
        )
    };

    let of_script = upload(&script, MIB)?;
    ensure!(allocate(&script, &of_script, MISSING_DATASTORE)?.status == 404);
    ensure!(allocate(&sunstone, &upload(&sunstone, 7 * MIB)?, MISSING_DATASTORE)?.status == 404);
    wait_for_usage(bed, 1..2, "a refused image")?;

    // oned refuses every image until it knows the free space of the datastore.
    until("the monitoring of the datastore", Duration::from_mins(1), || {
        let datastore = bed.call("one.datastore.info", &[Int(DEFAULT_DATASTORE.into())])?;
        ensure!(!datastore.contains("<FREE_MB>0<"), "{datastore}");
        Ok(())
    })?;
    // The first image needs the file, even if a second one is refused.
    let accepted = upload(&sunstone, 7 * MIB)?;
    allocate(&sunstone, &accepted, DEFAULT_DATASTORE)?.success()?;
    ensure!(allocate(&sunstone, &accepted, MISSING_DATASTORE)?.status == 404);
    until("the import", Duration::from_mins(1), || {
        front_end.run_timer("clean-uploads")?;
        let removal = format!("{accepted}: it is in a datastore");
        ensure!(
            front_end.output().contains(&removal),
            "the timer has not removed the file"
        );
        Ok(())
    })?;
    front_end.run(&["ls", &of_script]).map(drop)
}
