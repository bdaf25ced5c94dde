//! The socket on which the guard and commands ask the pod's process 1: one line of JSON in each direction.

use std::io::{self, BufRead as _, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::{fs, os};

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::wakeups::BEAT;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{UnixListener, UnixStream};

use super::{Pod, Shared, admit, storage, take_over};

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    /// The destination of ssh.
    Admit(String),
    /// From the drivers of datastores and transfers (`image/drivers/shared_storage.rb`).
    ExpectOwnStorage,
    /// The names of hosts; without any, all.
    TakeOver(Vec<String>),
}

/// Blocks until the answer has come. `None` if no front-end runs in this container, as in maintenance mode or on a standby.
pub(crate) fn send<Answer: DeserializeOwned>(
    request: &Request,
    paths: &Paths,
) -> Result<Option<Answer>, BoxError> {
    let mut stream = match os::unix::net::UnixStream::connect(paths.ownership_socket()) {
        Err(error)
            if matches!(
                error.kind(),
                io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused
            ) =>
        {
            return Ok(None);
        }
        connected => connected?,
    };
    stream.write_all(line(request)?.as_bytes())?;
    let mut answer = String::new();
    if io::BufReader::new(stream).read_line(&mut answer)? == 0 {
        return Err("the front-end has stopped".into());
    }
    Ok(Some(serde_json::from_str(&answer)?))
}

pub(super) async fn serve(shared: &Shared, pod: &impl Pod) {
    let listener = match bind(&shared.paths) {
        Ok(listener) => listener,
        Err(error) => return tracing::error!("hosts: commands on hosts are not guarded: {error}"),
    };
    let mut answers = FuturesUnordered::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => answers.push(Box::pin(answer(stream, shared, pod))),
                // The process has no free file descriptor.
                Err(_) => _ = tokio::time::timeout(BEAT, answers.next()).await,
            },
            // An error means that the client has gone.
            Some(_) = answers.next() => {}
        }
    }
}

fn bind(paths: &Paths) -> Result<UnixListener, BoxError> {
    let path = paths.ownership_socket();
    files::remove(&path)?;
    let listener = UnixListener::bind(&path)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o600))?;
    Ok(listener)
}

async fn answer(stream: UnixStream, shared: &Shared, pod: &impl Pod) -> Result<(), BoxError> {
    let mut stream = BufReader::new(stream);
    let mut request = String::new();
    stream.read_line(&mut request).await?;
    let answer = match serde_json::from_str(&request)? {
        Request::Admit(destination) => line(&admit::admit(&destination, shared).await)?,
        Request::ExpectOwnStorage => line(&storage::expect_own_files(shared).await)?,
        Request::TakeOver(names) => {
            let outcome = Box::pin(take_over::carry_out(&names, shared, pod)).await;
            line(&outcome.map_err(|error| error.to_string()))?
        }
    };
    Ok(stream.write_all(answer.as_bytes()).await?)
}

fn line(message: &impl Serialize) -> serde_json::Result<String> {
    Ok(serde_json::to_string(message)? + "\n")
}
