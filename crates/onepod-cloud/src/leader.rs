//! Finds out whether this front-end leads its zone, for the services that only the leader runs.
//!
//! A single front-end always leads. One of several asks its own oned, because oned holds the elections.

use std::time::Duration;

use one_xmlrpc::{Client, Endpoint};
use onepod_os::paths::Paths;
use onepod_settings::auth;
use onepod_settings::federation;
use onepod_supervisor::handle::Handle;
use tokio::time::sleep;

/// An election takes about 5 s.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// After this many polls without an answer, another front-end may lead.
const MAX_UNANSWERED: u32 = 3;

/// Reports to the supervisor whether this front-end leads, until it is dropped. Returns at once for a single front-end.
pub async fn watch(paths: &Paths, endpoint: &Endpoint, handle: &Handle) {
    if federation::is_single(paths) {
        return;
    }
    tracing::info!(
        "this front-end is one of several: the services of the leader are on standby until oned is elected"
    );
    handle.set_leader(false);
    let mut lead = Lead::default();
    loop {
        lead.update(ask(paths, endpoint).await, handle);
        sleep(POLL_INTERVAL).await;
    }
}

#[derive(Debug, Default)]
struct Lead {
    leads: bool,
    /// Polls without an answer in a row.
    unanswered: u32,
}

impl Lead {
    fn update(&mut self, answer: Option<bool>, handle: &Handle) {
        self.unanswered = if answer.is_some() { 0 } else { self.unanswered + 1 };
        let leads = answer.unwrap_or(self.leads && self.unanswered < MAX_UNANSWERED);
        if leads == self.leads {
            return;
        }
        self.leads = leads;
        match answer {
            Some(true) => tracing::info!("this front-end leads its zone"),
            Some(false) => tracing::info!("this front-end no longer leads its zone"),
            None => tracing::warn!("oned does not answer: another front-end may lead the zone"),
        }
        handle.set_leader(leads);
    }
}

/// Asks oned whether it leads; `None` without an answer.
async fn ask(paths: &Paths, endpoint: &Endpoint) -> Option<bool> {
    for login in auth::candidates(&paths.one_auth()).ok()? {
        let Ok(credentials) = login.credentials() else {
            continue;
        };
        let client = Client::new(endpoint.clone(), credentials).with_timeout(POLL_INTERVAL);
        match client.raft_state().await {
            Ok(state) => return Some(state.leads()),
            Err(one_xmlrpc::Error::Authentication { .. }) => {}
            Err(_) => return None,
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::sync::{Arc, Mutex};

    use onepod_supervisor::handle::{self, Command, Commands};
    use onepod_supervisor::machine::Event;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;

    /// An oned with this state in its zone. Without a state it does not answer.
    async fn oned(state: &Arc<Mutex<Option<u8>>>) -> Endpoint {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("http://{}/RPC2", listener.local_addr().unwrap());
        let state = Arc::clone(state);
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let mut request = [0; 8192];
                let _ = stream.read(&mut request).await;
                let Some(state) = *state.lock().unwrap() else {
                    continue;
                };
                let body = format!(
                    "<methodResponse><params><param><value><array><data><value><boolean>1</boolean></value><value>\
                     <string>&lt;RAFT&gt;&lt;SERVER_ID&gt;1&lt;/SERVER_ID&gt;&lt;STATE&gt;{state}&lt;/STATE&gt;\
                     &lt;/RAFT&gt;</string></value></data></array></value></param></params></methodResponse>"
                );
                let head =
                    "HTTP/1.1 200 OK\r\nContent-Type: text/xml\r\nConnection: close\r\nContent-Length: ";
                let answer = format!("{head}{}\r\n\r\n{body}", body.len());
                let _ = stream.write_all(answer.as_bytes()).await;
            }
        });
        endpoint.parse().unwrap()
    }

    fn front(server_id: &str) -> (tempfile::TempDir, Paths) {
        let dir = tempfile::TempDir::new().unwrap();
        let paths = Paths::new(dir.path());
        fs::create_dir_all(paths.etc_one()).unwrap();
        fs::create_dir_all(paths.auth_dir()).unwrap();
        fs::write(paths.one_auth(), "oneadmin:pw\n").unwrap();
        let text = format!("FEDERATION = [ SERVER_ID = {server_id} ]\n");
        fs::write(paths.oned_conf(), text).unwrap();
        (dir, paths)
    }

    fn reported(commands: &mut Commands) -> Vec<bool> {
        std::iter::from_fn(|| commands.try_recv().ok())
            .map(|command| match command {
                Command::Notify(Event::Lead(leads)) => leads,
                other => panic!("{other:?}"),
            })
            .collect()
    }

    #[tokio::test]
    async fn single_front_end_always_leads() {
        let (_dir, paths) = front("-1");
        let (handle, mut commands) = handle::channel();
        let nobody = "http://127.0.0.1:1/RPC2".parse().unwrap();
        watch(&paths, &nobody, &handle).await;
        assert_eq!(reported(&mut commands), [false; 0], "the supervisor's default");
    }

    #[tokio::test]
    async fn follows_the_elections_of_oned() {
        let (_dir, paths) = front("1");
        let (handle, mut commands) = handle::channel();
        let state = Arc::new(Mutex::new(Some(2)));
        let endpoint = oned(&state).await;
        let mut lead = Lead::default();
        for (answer, expected) in [
            (Some(2), vec![]),
            (Some(3), vec![true]),
            (Some(3), vec![]),
            // An election, then two lost polls.
            (Some(1), vec![false]),
            (Some(3), vec![true]),
            (None, vec![]),
            (None, vec![]),
            (Some(3), vec![]),
            // Three lost polls in a row.
            (None, vec![]),
            (None, vec![]),
            (None, vec![false]),
            (None, vec![]),
        ] {
            *state.lock().unwrap() = answer;
            lead.update(ask(&paths, &endpoint).await, &handle);
            assert_eq!(reported(&mut commands), expected, "{answer:?}");
        }
    }
}
