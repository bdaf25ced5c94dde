//! A fake oned with two users: it checks and changes passwords, and describes users. It can lose its database, and break the
//! connection during a call.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard};

use one_xmlrpc::Endpoint;
use onepod_os::format::hexadecimal;
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

#[derive(Debug)]
pub(super) struct User {
    pub(super) id: i32,
    name: &'static str,
    /// As the database stores it.
    pub(super) password: String,
    pub(super) driver: &'static str,
    pub(super) enabled: bool,
}

#[derive(Debug)]
pub(super) struct State {
    pub(super) oneadmin: User,
    pub(super) serveradmin: User,
    pub(super) calls: Vec<String>,
    /// Then every password is rejected.
    pub(super) has_no_database: bool,
    pub(super) rejects_new_passwords: bool,
    /// Breaks the connection after a password was changed and before the answer.
    pub(super) breaks_connections: bool,
}

/// The server runs until the test's runtime ends.
pub(super) struct FakeOned {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
}

impl FakeOned {
    pub(super) async fn start(password: &str, secret: &str) -> Self {
        let user = |id, name, password, driver| User {
            id,
            name,
            password: digest(password),
            driver,
            enabled: true,
        };
        let state = Arc::new(Mutex::new(State {
            oneadmin: user(0, "oneadmin", password, "core"),
            serveradmin: user(1, "serveradmin", secret, "server_cipher"),
            calls: Vec::new(),
            has_no_database: false,
            rejects_new_passwords: false,
            breaks_connections: false,
        }));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let shared = Arc::clone(&state);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                serve(stream, &shared).await;
            }
        });
        Self { address, state }
    }

    pub(super) fn endpoint(&self) -> Endpoint {
        format!("http://{}/RPC2", self.address).parse().unwrap()
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }
}

impl User {
    pub(super) fn has_password(&self, password: &str) -> bool {
        self.password == digest(password)
    }
}

pub(super) fn digest(text: &str) -> String {
    hexadecimal(&Sha256::digest(text.as_bytes()))
}

async fn serve(mut stream: TcpStream, state: &Mutex<State>) {
    let mut request = Vec::new();
    let mut buffer = [0; 4096];
    while !String::from_utf8_lossy(&request).contains("</methodCall>") {
        match stream.read(&mut buffer).await {
            Ok(read @ 1..) => request.extend_from_slice(&buffer[..read]),
            _ => return,
        }
    }
    let request = String::from_utf8(request).unwrap();
    let Some(values) = answer(&request, &mut state.lock().unwrap()) else {
        return;
    };
    let body = format!(
        "<methodResponse><params><param><value><array><data>{values}</data></array></value></param></params></methodResponse>"
    );
    let head = format!(
        "HTTP/1.1 200 OK\r\nContent-Type: text/xml\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    let _ = stream.write_all(format!("{head}{body}").as_bytes()).await;
}

/// The values of the answer; `None` if the connection breaks.
fn answer(request: &str, state: &mut State) -> Option<String> {
    let method = between(request, "<methodName>", "</methodName>");
    let mut texts = request
        .split("<string>")
        .skip(1)
        .map(|rest| rest.split("</string>").next().unwrap_or_default());
    let session = texts.next().unwrap();
    let id: i32 = between(request, "<i4>", "</i4>").parse().unwrap();
    state.calls.push(format!("{method} {id}"));
    let known = session
        .split_once(':')
        .is_some_and(|(name, password)| name == state.oneadmin.name && state.oneadmin.has_password(password));
    if state.has_no_database || !known {
        return Some(refusal(256, "User couldn't be authenticated, aborting call."));
    }
    let user = if id == 1 {
        &mut state.serveradmin
    } else {
        &mut state.oneadmin
    };
    match method {
        "one.user.info" => Some(described(user)),
        "one.user.passwd" if state.rejects_new_passwords => {
            Some(refusal(2048, "Invalid password, it is refused"))
        }
        "one.user.passwd" => {
            let given = texts.next().unwrap();
            user.password = if user.driver == "core" {
                digest(given)
            } else {
                given.to_owned()
            };
            let changed = format!("<value><boolean>1</boolean></value><value><i4>{id}</i4></value>");
            (!state.breaks_connections).then_some(changed)
        }
        other => panic!("unexpected call of {other}"),
    }
}

fn described(user: &User) -> String {
    format!(
        "<value><boolean>1</boolean></value><value><string>&lt;USER&gt;&lt;ID&gt;{}&lt;/ID&gt;&lt;GID&gt;0&lt;/GID&gt;\
         &lt;NAME&gt;{}&lt;/NAME&gt;&lt;PASSWORD&gt;{}&lt;/PASSWORD&gt;&lt;AUTH_DRIVER&gt;{}&lt;/AUTH_DRIVER&gt;\
         &lt;ENABLED&gt;{}&lt;/ENABLED&gt;&lt;/USER&gt;</string></value>",
        user.id,
        user.name,
        user.password,
        user.driver,
        u8::from(user.enabled)
    )
}

fn refusal(code: i32, text: &str) -> String {
    format!(
        "<value><boolean>0</boolean></value><value><string>{text}</string></value><value><i4>{code}</i4></value>"
    )
}

fn between<'a>(text: &'a str, from: &str, to: &str) -> &'a str {
    let start = text.find(from).map_or(0, |at| at + from.len());
    text[start..].split(to).next().unwrap_or_default()
}
