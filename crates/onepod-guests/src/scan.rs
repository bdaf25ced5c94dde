//! Runs `scan.sh` on hosts, with the key and the ssh configuration of the drivers, and on the front-end.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Write as _;
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use onepod_database::local_files;
use onepod_os::error::{BoxError, fail};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Tool, pipe};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::unix::pipe::Receiver;
use tokio::time::{Instant, timeout_at};

use crate::FrontEnd;
use crate::guest::{Place, bounded};

mod answer;

pub(crate) use answer::Answer;
use answer::MAX_DOCUMENT_BYTES;

const SSH_OPTIONS: [&str; 5] = [
    "-oBatchMode=yes",
    "-oConnectTimeout=5",
    "-oControlMaster=no",
    "-oControlPath=none",
    "-oLogLevel=ERROR",
];

const PARALLEL_HOSTS: usize = 32;

/// Enough for 10,000 guests on a shared file system.
const MAX_ANSWER_BYTES: u64 = 512 << 20;
const MAX_LINE_BYTES: u64 = 2 * MAX_DOCUMENT_BYTES as u64;

/// Asks all places within `timeout`. The answers have the XML of the guests in `wanted`.
pub(crate) async fn all(
    places: BTreeSet<Place>,
    wanted: &[i32],
    timeout: Duration,
    front_end: FrontEnd<'_>,
    mut visit: impl FnMut(Place, Result<Answer, BoxError>),
) -> Result<(), BoxError> {
    let location = &datastore_location(front_end.paths)?;
    let deadline = Instant::now() + timeout;
    let scans = stream::iter(places).map(|place| async move {
        let answer = timeout_at(deadline, scan(&place, location, wanted, timeout, front_end)).await;
        let late = |_| fail(format!("no complete answer within {} s", timeout.as_secs()));
        (place, answer.unwrap_or_else(late))
    });
    let mut scans = scans.buffer_unordered(PARALLEL_HOSTS);
    while let Some((place, answer)) = scans.next().await {
        visit(place, answer);
    }
    Ok(())
}

fn datastore_location(paths: &Paths) -> Result<String, BoxError> {
    let configuration = files::read(&paths.oned_conf())?.unwrap_or_default();
    Ok(local_files::location_in(&configuration)?.display().to_string())
}

async fn scan(
    place: &Place,
    location: &str,
    wanted: &[i32],
    timeout: Duration,
    front_end: FrontEnd<'_>,
) -> Result<Answer, BoxError> {
    let mut shell = shell(place, location, timeout);
    // The script fits into the pipe's buffer.
    let (script, writer) = pipe()?;
    File::from(writer).write_all(include_bytes!("scan.sh"))?;
    let (output, writer) = pipe()?;
    shell.stdin = Some(script);
    shell.stderr = Some(writer.try_clone()?);
    shell.stdout = Some(writer);
    let mut output = BufReader::new(Receiver::from_owned_fd(output)?.take(MAX_ANSWER_BYTES));
    let read = async move {
        let mut answer = Answer::new(place.clone(), wanted);
        let mut complaint = "its answer is incomplete".to_owned();
        let mut line = Vec::new();
        while (&mut output)
            .take(MAX_LINE_BYTES)
            .read_until(b'\n', &mut line)
            .await?
            > 0
        {
            let text = String::from_utf8_lossy(&line);
            match text.trim_end().split_once("onepod:") {
                Some((_, "end")) => return Ok(answer),
                Some((_, fields)) => answer.add(fields),
                None if text.trim().is_empty() => {}
                None => complaint = bounded(text.trim()),
            }
            line.clear();
        }
        fail(complaint)
    };
    let (ended, answer) = tokio::join!(tool::run(front_end.tools, shell), read);
    ended?;
    answer
}

/// A shell in that place that reads the script from its input.
fn shell(place: &Place, location: &str, timeout: Duration) -> Tool {
    let limit = MAX_DOCUMENT_BYTES.to_string();
    let remote = format!("sh -s -- '{}' {limit} domains", location.replace('\'', r"'\''"));
    let (program, arguments) = match place {
        Place::Host(name) => (
            "/usr/bin/ssh",
            [&SSH_OPTIONS[..], &["--", name, &remote]].concat(),
        ),
        Place::Aside(directory) => ("/bin/sh", vec!["-s", "--", directory, &limit]),
        Place::FrontEnd | Place::Nowhere => ("/bin/sh", vec!["-s", "--", location, &limit]),
    };
    Tool {
        arguments: arguments.into_iter().map(Into::into).collect(),
        ..Tool::new("scan", program, timeout)
    }
}
