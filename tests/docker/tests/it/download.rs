//! An import of an image that is under way while a container is stopped.

use std::io::Write as _;
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, RwLock};
use std::thread;

use anyhow::{Context as _, Result, ensure};
use support::http;
use support::opennebula::{Value, call};
use support::process::Running;
use support::text::expect;
use support::wait::until;

use crate::engine::{Engine, TIMEOUT};
use crate::pages::Commands;

/// An address of the engine's own network, which its containers reach.
const SERVER: &str = "198.18.0.1";
/// Before oned accepts an image, its driver reads 1024 lines of the file to find the format. The file therefore consists of line feeds.
const HALF: usize = 1 << 20;

/// Imports an image, runs `stop` during the download, and lets the download end when the front-end waits for it. Returns the image's id.
pub(crate) fn stop_during_import(
    engine: &Engine,
    session: &str,
    container: &str,
    stop: Commands,
) -> Result<i64> {
    let gate = Arc::new(RwLock::new(()));
    let closed = gate.write();
    let listener = TcpListener::bind((SERVER, 0))?;
    let template = format!(
        "NAME = slow\nPATH = \"http://{}/slow.raw\"",
        listener.local_addr()?
    );
    let of_server = Arc::clone(&gate);
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let gate = Arc::clone(&of_server);
            thread::spawn(move || answer(client, &gate));
        }
    });
    // A new oned refuses images until it knows the size of the datastore.
    let id = until("a new image", TIMEOUT, || {
        call(
            session,
            "one.image.allocate",
            &[Value::Text(&template), Value::Int(1)],
        )
    })?;
    let mut stopping = Running::start(&mut engine.command(&stop.text()?))?;
    engine.wait_for_log(container, &format!("stop: waiting for image {id}"))?;
    drop(closed);
    ensure!(stopping.wait()? == 0);
    let code = engine.sh(&format!(
        "docker inspect --format '{{{{.State.ExitCode}}}}' {container}"
    ))?;
    let log = engine.sh(&format!("docker logs {container} 2>&1"))?;
    ensure!(code.trim() == "0", "exit code {code}");
    ensure!(
        !log.contains("did not stop in time"),
        "unexpected `did not stop in time`: exit code {code}"
    );
    Ok(id.parse()?)
}

pub(crate) fn check_ready(session: &str, id: i64) -> Result<()> {
    let image = call(session, "one.image.info", &[Value::Int(id)])?;
    expect(&image, &["<STATE>1</STATE>"]).context("the image is not READY")
}

/// Sends the second half of the file when the gate is open.
fn answer(mut client: TcpStream, gate: &RwLock<()>) -> std::io::Result<()> {
    let request = http::read_head(&client);
    let size = 2 * HALF;
    write!(
        client,
        "HTTP/1.1 200 OK\r\nContent-Length: {size}\r\nConnection: close\r\n\r\n"
    )?;
    if request.first().is_some_and(|line| line.starts_with("GET ")) {
        client.write_all(&vec![b'\n'; HALF])?;
        drop(gate.read());
        client.write_all(&vec![b'\n'; HALF])?;
    }
    Ok(())
}
