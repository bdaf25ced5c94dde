//! oned's side of a session: accepts its login, and passes each of its requests to a `Link`.

use std::sync::Arc;

use rustix::process::Pid;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::time;

use super::fail_stop::{End, FailStop};
use super::link::Link;
use super::request::Request;
use super::socket::Socket;
use crate::connection::wire::client::{accept, greet};
use crate::connection::wire::packet::{QUIT, read};
use crate::connection::wire::upstream::{BUFFER_SIZE, Opened};

impl FailStop {
    pub(super) async fn serve(self: Arc<Self>, pid: Pid, client: UnixStream) {
        let Ok(mut client) = Socket::new(client) else {
            return;
        };
        let Err(End::Kill(reason)) = self.run(&mut client).await else {
            return;
        };
        self.kill(pid, &reason);
        // Its threads can run for a moment after the signal.
        let _ = tokio::io::copy(&mut client, &mut tokio::io::sink()).await;
    }

    async fn run(&self, client: &mut Socket) -> Result<(), End> {
        let upstream = &self.relay.upstream;
        let opened = unless_closed(client, self.open()).await?;
        let login = greet(client, &opened.greeting).await?;
        let account = upstream.account(&opened, &login).await;
        let account = account.unwrap_or_else(|| upstream.server.clone());
        let mut link = Link::new(self, login.clone(), account);
        let accepted = unless_closed(client, link.log_in(opened)).await?;
        accept(client, &login, &accepted).await?;

        let (from_client, mut to_client) = tokio::io::split(client);
        let mut from_client = BufReader::with_capacity(BUFFER_SIZE, from_client);
        loop {
            let request = Request::read(&mut from_client).await?;
            if request.payload() == [QUIT] {
                return Ok(());
            }
            let _in_flight = (
                self.relay.activity.begin(),
                self.lease_handle.workload.statements.begin(),
            );
            let is_answered = tokio::select! {
                // The statement of an oned that has ended must not be sent any more. One that lives sends nothing before its answer.
                biased;
                _ = from_client.fill_buf() => return Ok(()),
                answered = link.execute(&request, &mut to_client) => answered,
            };
            is_answered?;
        }
    }

    async fn open(&self) -> Result<Opened, End> {
        let _waiting = self.lease_handle.workload.waits.begin();
        let mut attempt = 0;
        loop {
            End::unless_lease(self.lease_handle.readable().await)?;
            match self.relay.upstream.open().await {
                Ok(opened) => {
                    if attempt > 0 {
                        self.report_success();
                    }
                    return Ok(opened);
                }
                Err(error) => time::sleep(self.report(&error.into(), &mut attempt)).await,
            }
        }
    }
}

/// For work during which oned sends nothing.
async fn unless_closed<T>(client: &mut Socket, work: impl Future<Output = Result<T, End>>) -> Result<T, End> {
    tokio::select! {
        _ = read(client) => Err(End::Closed),
        done = work => done,
    }
}
