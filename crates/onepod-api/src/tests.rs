//! The filter between real sockets, in front of a stand-in for oned that records its calls.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use one_xmlrpc::{Answer, Call, Value};
use onepod_os::paths::Paths;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use crate::call::{Parameters as _, code};
use crate::config::{Config, Route};
use crate::rules::Release;
use crate::{Observers, Server};

mod grpc;
mod rules;
mod transport;

/// Only ends a hang.
const DEADLINE: Duration = Duration::from_mins(1);

const MAX_REQUEST_SIZE: usize = 1 << 20;

const ONEADMIN: &str = "oneadmin:secret";
const TENANT: &str = "ada:secret";

const DATASTORE: &str =
    "<DATASTORE><TEMPLATE><RESTIC_PASSWORD>the key</RESTIC_PASSWORD></TEMPLATE></DATASTORE>";

/// The one VM that the tenant may manage.
const OWN_VM: i64 = 7;

pub(crate) fn text(text: &str) -> Value {
    Value::Text(text.to_owned())
}

pub(crate) fn call(method: &str, session: &str, parameters: &[Value]) -> Call {
    Call {
        method: method.to_owned(),
        parameters: [&[text(session)], parameters].concat(),
    }
}

/// It accepts more sessions than it should, so that the filter's own check shows.
fn answer(call: &Call) -> Answer {
    let refused = |code| Answer::Refused {
        message: format!("[{}] no", call.method),
        code,
    };
    let parts: Vec<&str> = call.session().split(':').collect();
    let user = match parts[..] {
        [user, "secret"] | ["serveradmin", user, .., "token"] => user,
        ["serveradmin", "ada", .., "secret"] => "ada",
        _ => return refused(code::AUTHENTICATION),
    };
    let is_oneadmin = user == "oneadmin";
    let document = match (call.method.as_str(), call.int(1)) {
        ("one.user.info", 9) => "<USER><AUTH_DRIVER>ldap</AUTH_DRIVER></USER>".to_owned(),
        ("one.user.info", _) => {
            let (id, group) = if is_oneadmin { (0, 0) } else { (5, 100) };
            format!("<USER><ID>{id}</ID><NAME>{user}</NAME><GROUPS><ID>{group}</ID></GROUPS></USER>")
        }
        ("one.system.config", _) => {
            let backend = if is_oneadmin { "mysql" } else { "***" };
            format!("<C><DB><BACKEND>{backend}</BACKEND></DB><ONE_KEY>the key</ONE_KEY></C>")
        }
        ("one.backupjob.info", _) => "<J><TEMPLATE><BACKUP_VMS>3</BACKUP_VMS></TEMPLATE></J>".to_owned(),
        ("one.vn.info", _) => {
            "<VNET><AR_POOL><AR><AR_ID>0</AR_ID><DNS>a</DNS><LEASES><LEASE><VM>-1</VM></LEASE></LEASES></AR>\
                               <AR><AR_ID>1</AR_ID><LEASES/></AR></AR_POOL></VNET>"
                .to_owned()
        }
        // The id is the state. From 100 on, the disk is not persistent, and from 200 on it is on shared storage.
        ("one.vm.info", id) => {
            let (save, driver) = (
                if id / 100 == 1 { "NO" } else { "YES" },
                if id < 200 { "local" } else { "shared" },
            );
            format!(
                "<VM><LCM_STATE>{}</LCM_STATE><TEMPLATE><DISK><SAVE>{save}</SAVE></DISK></TEMPLATE>\
                 <HISTORY_RECORDS><HISTORY><TM_MAD>{driver}</TM_MAD><DS_ID>0</DS_ID></HISTORY></HISTORY_RECORDS></VM>",
                id % 100
            )
        }
        ("one.datastore.info", _) => DATASTORE.to_owned(),
        ("one.datastorepool.info", _) => format!("<DATASTORE_POOL>{DATASTORE}</DATASTORE_POOL>"),
        ("one.vmpool.info", _) => "<VM><NAME>é & so on</NAME></VM>".repeat(20_000),
        ("one.vm.chmod", vm) if vm != OWN_VM && !is_oneadmin => return refused(code::AUTHORIZATION),
        ("no.such.method", _) => {
            return Answer::Fault {
                message: "not defined".to_owned(),
                code: -506,
            };
        }
        _ => return Answer::Done(Value::Int(42)),
    };
    Answer::Done(Value::Text(document))
}

struct Bed {
    public: SocketAddr,
    oned: JoinHandle<()>,
    calls: Arc<Mutex<Vec<Call>>>,
    _server: Server,
    _folder: TempDir,
}

/// The filter takes the port of its oned on another address, so tests never share one.
fn route(oned: SocketAddr) -> (Route, SocketAddr) {
    let public = SocketAddr::from(([127, 0, 0, 3], oned.port()));
    let route = Route {
        public: (public.ip().to_string(), public.port()),
        oned,
    };
    (route, public)
}

impl Bed {
    async fn start() -> Self {
        Self::start_with(|_| {}).await
    }

    async fn start_with(change: impl FnOnce(&mut Config)) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (xmlrpc, public) = route(listener.local_addr().unwrap());
        let folder = tempfile::tempdir().unwrap();
        let mut config = Config {
            xmlrpc,
            grpc: None,
            release: Release(7, 4, 0),
            max_calls: 2,
            idle_timeout: DEADLINE,
            max_request_size: MAX_REQUEST_SIZE,
            inherited_by_nics: vec!["DNS".to_owned()],
            secrets_of_datastores: vec!["RESTIC_PASSWORD".to_owned()],
            datastores: folder.path().to_owned(),
            sqlite_directory: None,
            paths: Paths::new(folder.path()),
        };
        let login = config.paths.one_auth();
        std::fs::create_dir_all(login.parent().unwrap()).unwrap();
        std::fs::write(login, ONEADMIN).unwrap();
        change(&mut config);
        let calls = Arc::default();
        let bed = Self {
            public,
            oned: tokio::spawn(serve(listener, Arc::clone(&calls))),
            calls,
            _server: Server::start(config, Observers::default()).unwrap(),
            _folder: folder,
        };
        wait_for_port(public, true).await;
        bed
    }

    /// Sends these bytes, and returns the head and the body of the answer.
    async fn exchange(&self, request: &[u8]) -> (String, Vec<u8>) {
        let mut stream = TcpStream::connect(self.public).await.unwrap();
        stream.write_all(request).await.unwrap();
        stream.shutdown().await.unwrap();
        let mut answer = Vec::new();
        timeout(DEADLINE, stream.read_to_end(&mut answer))
            .await
            .unwrap()
            .unwrap();
        let body = answer.split_off(memchr::memmem::find(&answer, b"\r\n\r\n").unwrap() + 4);
        (String::from_utf8(answer).unwrap(), body)
    }

    async fn post(&self, headers: &str, body: &[u8]) -> (String, Vec<u8>) {
        let head = format!(
            "POST /RPC2 HTTP/1.0\r\n{headers}Content-Length: {}\r\n\r\n",
            body.len()
        );
        self.exchange(&[head.as_bytes(), body].concat()).await
    }

    async fn call(&self, method: &str, session: &str, parameters: &[Value]) -> Answer {
        let (_, body) = self
            .post("", call(method, session, parameters).to_xml().as_bytes())
            .await;
        Answer::read(str::from_utf8(&body).unwrap()).unwrap()
    }

    /// The parameters of the calls of this method that have reached oned since the last look.
    fn received(&self, method: &str) -> Vec<Vec<Value>> {
        let mut calls = self.calls.lock().unwrap();
        let found = calls.extract_if(.., |call| call.method == method);
        found.map(|call| call.parameters).collect()
    }
}

async fn serve(listener: TcpListener, calls: Arc<Mutex<Vec<Call>>>) {
    loop {
        let (stream, _) = listener.accept().await.unwrap();
        let calls = Arc::clone(&calls);
        let respond = move |request: Request<Incoming>| {
            let calls = Arc::clone(&calls);
            async move {
                let body = request.into_body().collect().await.unwrap().to_bytes();
                let call = Call::read(str::from_utf8(&body).unwrap()).unwrap();
                let answer = answer(&call).into_xml();
                calls.lock().unwrap().push(call);
                Ok::<_, Infallible>(Response::new(Full::<Bytes>::from(answer)))
            }
        };
        tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service_fn(respond)));
    }
}

async fn wait_for_port(address: SocketAddr, is_open: bool) {
    let wait = async {
        while TcpStream::connect(address).await.is_ok() != is_open {
            sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(DEADLINE, wait).await.unwrap();
}
