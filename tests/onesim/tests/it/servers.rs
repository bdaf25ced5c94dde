//! The simulated servers that are real Ruby and Node processes.

use std::fs;
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use support::http::Answer;

use crate::front_end::{
    Daemon, FrontEnd, PASSWORD, PROGRAM, assert_contains, assets, free_port, http, until,
};

/// Writes the configuration of a server with its port and oned's.
fn configure(front: &FrontEnd, name: &str, port: u16) {
    let name = format!("{name}-server.conf");
    let mut text = fs::read_to_string(assets().join("etc").join(&name)).unwrap();
    for (packaged, own) in [
        ("localhost:2633", format!("127.0.0.1:{}", front.port)),
        ("localhost:2101", format!("127.0.0.1:{}", front.hook_port)),
        ("port: 2474\n", format!("port: {port}\n")),
        ("port: 5030\n", format!("port: {port}\n")),
        ("port: 13013\n", format!("port: {port}\n")),
        ("port: 10780\n", format!("port: {port}\n")),
        ("port: 2616\n", format!("port: {port}\n")),
    ] {
        text = text.replace(packaged, &own);
    }
    fs::write(front.path("etc").join(name), text).unwrap();
}

#[test]
fn a_port_may_begin_with_a_packaged_one() {
    let front = FrontEnd::new();
    configure(&front, "oneflow", 26164);
    assert_contains(&front.read("etc/oneflow-server.conf"), &[":port: 26164\n"]);
}

/// Starts a configured server.
fn start(front: &FrontEnd, name: &str, environment: &[(&str, &str)]) -> Daemon {
    let (program, file) = match name {
        "fireedge" => ("node", "fireedge.js".to_owned()),
        _ => ("ruby", format!("{name}-server.rb")),
    };
    let mut command = front.command(program);
    command
        .env("NODE_PATH", assets().join("lib"))
        .envs(environment.iter().copied())
        .arg(assets().join("lib").join(file));
    front.spawn(&mut command)
}

/// Starts a server on a free port and waits until it answers.
fn serve(front: &FrontEnd, name: &str) -> (u16, Daemon) {
    serve_in(front, name, &[])
}

fn serve_in(front: &FrontEnd, name: &str, environment: &[(&str, &str)]) -> (u16, Daemon) {
    let port = free_port();
    configure(front, name, port);
    let daemon = start(front, name, environment);
    until("the server listens", || http(port, "GET /", "", "").is_some());
    (port, daemon)
}

fn basic(password: &str) -> String {
    format!(
        "Authorization: Basic {}\r\n",
        STANDARD.encode(format!("oneadmin:{password}"))
    )
}

fn status(port: u16, request: &str, headers: &str) -> u16 {
    http(port, request, headers, "").unwrap().status
}

/// Logs in to FireEdge.
fn login(port: u16, password: &str) -> Answer {
    let body = format!("{{\"user\":\"oneadmin\",\"token\":\"{password}\"}}");
    let request = "POST /fireedge/api/auth";
    http(port, request, "Content-Type: application/json\r\n", &body).unwrap()
}

/// The header of a request in the session of this login.
fn session(login: &Answer) -> String {
    let value = |text: &str, before: &str, end: char| {
        let (_, rest) = text.split_once(before)?;
        rest.split(end).next().map(str::to_owned)
    };
    match (
        value(&login.head, "FireedgeToken=", ';'),
        value(&login.body, "\"token\":\"", '"'),
    ) {
        (Some(cookie), None) => format!("Cookie: other=1; FireedgeToken={cookie}\r\n"),
        (None, Some(token)) => format!("Authorization: Bearer {token}\r\n"),
        both => panic!("{both:?}"),
    }
}

#[test]
fn oneflow_authenticates_users_and_lists_services() {
    let front = FrontEnd::new();
    let _oned = front.up();
    let (port, mut flow) = serve(&front, "oneflow");
    assert_eq!(status(port, "GET /", ""), 401);
    assert_eq!(status(port, "GET /", &basic(PASSWORD)), 404);
    assert_eq!(status(port, "GET /service", &basic("wrong")), 401);
    let services = http(port, "GET /service", &basic(PASSWORD), "").unwrap();
    assert!(services.status == 200, "{}", services.body);
    assert!(services.body.contains("\"DOCUMENT_POOL\""), "{}", services.body);
    assert_eq!(flow.stop().code(), Some(0));
}

#[test]
fn unknown_host_names_are_refused_in_development() {
    let front = FrontEnd::of_release("7.2.0");
    let _oned = front.up();
    for name in ["oneflow", "onegate", "oneform"] {
        let (port, mut server) = serve(&front, name);
        for (headers, expected) in [
            ("Host: localhost\r\n", 401),
            ("Host: LOCALHOST:2474\r\n", 401),
            ("Host: a.localhost\r\n", 401),
            ("Host: one.test\r\n", 401),
            ("Host: 10.1.2.3:5030\r\n", 401),
            ("Host: opennebula-oneflow\r\n", 403),
            ("Host: one.example.org:2474\r\n", 403),
            ("Host: localhost.example.org\r\n", 403),
            ("Host: .localhost\r\n", 403),
            ("Host: localhost\r\nX-Forwarded-Host: one.example.org\r\n", 403),
        ] {
            assert_eq!(status(port, "GET /", headers), expected, "{name}: {headers}");
        }
        assert_eq!(server.stop().code(), Some(0));
    }
}

#[test]
fn any_host_name_is_served_in_production_and_since_7_4() {
    for (release, variable, value) in [
        ("7.0.0", "APP_ENV", "production"),
        ("7.2.0", "RACK_ENV", "production"),
        ("7.4.0", "LANG", "C"),
    ] {
        let front = FrontEnd::of_release(release);
        let _oned = front.up();
        let (port, _server) = serve_in(&front, "onegate", &[(variable, value)]);
        let found = status(port, "GET /", "Host: one.example.org\r\n");
        assert_eq!(found, 401, "{release} with {variable}={value}");
    }
}

#[test]
fn each_answer_is_a_line_in_the_log() {
    let front = FrontEnd::new();
    let _oned = front.up();
    let [flow, gate] = ["oneflow", "onegate"].map(|name| {
        let (port, mut server) = serve(&front, name);
        for request in ["GET /", "GET /nothing", "TRACE /nothing"] {
            status(port, request, "Host: localhost\r\n");
        }
        assert_eq!(server.stop().code(), Some(0));
        front.read(&format!("var/{name}.log"))
    });
    for (log, part) in [
        (&flow, " [I]: 127.0.0.1 - - ["),
        (&flow, "] \"GET / HTTP/1.1\" 401 "),
        (&gate, " [E]: X_ONEGATE_TOKEN header not preset\n"),
        (&gate, " [I]: Unauthorized login attempt\n"),
        (&gate, "] \"GET / HTTP/1.1\" 401 14 "),
        (&gate, " [E]: OneGate server doesn't support this feature\n"),
        (&gate, "] \"GET /nothing HTTP/1.1\" 400 43 "),
        (&gate, "] \"TRACE /nothing HTTP/1.1\" 404 "),
    ] {
        assert_contains(log, &[part]);
    }
    assert_eq!(gate.matches("support this feature").count(), 1, "{gate}");
}

#[test]
fn a_server_without_its_secret_does_not_start() {
    let front = FrontEnd::new();
    for name in ["oneflow", "onegate"] {
        configure(&front, name, free_port());
        assert_eq!(start(&front, name, &[]).ended().code(), Some(255), "{name}");
        assert_contains(&front.log(), &["No such file", &format!("{name}_auth")]);
    }
}

/// Writes OpenNebulaNetwork.conf with TPROXY for these ports.
fn configure_tproxy(front: &FrontEnd, ports: &[u16]) {
    fs::create_dir_all(front.path("var/remotes/etc/vnm")).unwrap();
    let mut text = ":vlan_mtu: 1500\n:tproxy:\n".to_owned();
    for port in ports {
        let proxy =
            format!("- :service_port: {port}\n  :remote_addr: one.example.org\n  :remote_port: {port}\n");
        text.push_str(&proxy);
    }
    front.file("var/remotes/etc/vnm/OpenNebulaNetwork.conf", &text);
}

#[test]
fn oneks_exits_with_1_until_tproxy_has_both_ports() {
    let front = FrontEnd::of_release("7.4.0");
    let _oned = front.up();
    configure(&front, "oneks", free_port());
    for (configured, missing) in [(&[][..], "2633, 5030"), (&[5030], "2633")] {
        configure_tproxy(&front, configured);
        assert_eq!(
            start(&front, "oneks", &[]).ended().code(),
            Some(1),
            "{configured:?}"
        );
        let log = front.read("var/oneks.log");
        let file = front.path("var/remotes/etc/vnm/OpenNebulaNetwork.conf");
        let reason = format!("TPROXY has no service_port {missing} in {}", file.display());
        assert_contains(&log, &["[E] [SRV]: Server initialization failed: ", &reason]);
    }
}

#[test]
fn oneform_and_oneks_authenticate_users() {
    let front = FrontEnd::of_release("7.4.0");
    configure_tproxy(&front, &[5030, 2633]);
    let _oned = front.up();
    for (name, line) in [
        ("oneform", "[I] [LOG]: Starting server"),
        ("oneks", "[I] [SRV]: Starting server"),
    ] {
        let (port, mut server) = serve(&front, name);
        let statuses = ["", &basic("wrong"), &basic(PASSWORD)].map(|headers| status(port, "GET /", headers));
        assert_eq!(statuses, [401, 401, 200], "{name}");
        assert_contains(&front.read(&format!("var/{name}.log")), &[line]);
        assert_eq!(server.stop().code(), Some(0));
    }
}

#[test]
fn the_hook_client_reconnects_after_a_restart_of_oned() {
    let front = FrontEnd::new();
    configure(&front, "onehem", 0);
    let mut hem = start(&front, "onehem", &[]);
    let is_connected = |times: usize| {
        let endpoint = format!("Connected to tcp://127.0.0.1:{}", front.hook_port);
        let log = fs::read_to_string(front.path("var/onehem.log")).unwrap_or_default();
        log.matches(&endpoint).count() >= times
    };
    let mut oned = front.up();
    until("the client is connected", || is_connected(1));
    oned.stop();
    let _again = front.up();
    until("the client is connected again", || is_connected(2));
    assert_eq!(hem.stop().code(), Some(0));
}

/// Until 7.2 the session is a token in the answer's body, since 7.4 a cookie that scripts cannot read.
#[test]
fn fireedge_logs_in_only_with_the_right_secret() {
    for release in ["7.0.2", "7.4.0"] {
        let front = FrontEnd::of_release(release);
        let _oned = front.up();
        // After the first login, FireEdge calls the zone's address.
        let api = front.port;
        let admin = format!("oneadmin:{PASSWORD}");
        let address = format!("<string>ENDPOINT = \"http://127.0.0.1:{api}/RPC2\"</string>");
        front.call("one.zone.update", &admin, &["<i4>0</i4>", &address, "<i4>1</i4>"]);
        let (port, mut fireedge) = serve(&front, "fireedge");
        let key = front.auth("fireedge_key");
        assert_eq!(fs::read(&key).unwrap().len(), 32);
        assert_eq!(fs::metadata(&key).unwrap().permissions().mode() & 0o777, 0o644);
        let root = http(port, "GET /", "", "").unwrap();
        assert!(root.status == 302, "{}", root.head);
        assert!(root.head.contains("/fireedge/sunstone"), "{}", root.head);
        let page = http(port, "GET /fireedge/sunstone", "", "").unwrap();
        assert!(page.status == 200, "the browser replaces it");
        assert!(page.body.contains("__HOST__"), "the browser replaces it");
        assert_eq!(login(port, "wrong").status, 401);
        let valid = login(port, PASSWORD);
        assert_eq!(valid.status, 200, "{}", valid.body);
        let has_cookie = valid.head.contains("; HttpOnly; SameSite=Lax");
        assert_eq!(has_cookie, release == "7.4.0", "{}", valid.head);
        assert_eq!(
            status(port, "GET /fireedge/api/vmpool/info", &session(&valid)),
            200
        );
        assert_eq!(status(port, "GET /fireedge/api/vmpool/info", ""), 401);

        // With another secret in the database than in the file, FireEdge itself fails.
        front.ok("oneuser passwd 1 --sha256 other");
        assert_eq!(login(port, PASSWORD).status, 500);
        let secret = fs::read_to_string(front.auth("sunstone_auth")).unwrap();
        let secret = secret.trim().strip_prefix("serveradmin:").unwrap();
        front.ok(&format!("oneuser passwd 1 --sha256 {secret}"));
        assert_eq!(login(port, PASSWORD).status, 200);
        fs::remove_file(front.auth("sunstone_auth")).unwrap();
        assert_eq!(login(port, PASSWORD).status, 500);
        assert_eq!(
            status(port, "GET /fireedge/sunstone", ""),
            200,
            "the page is still served"
        );
        assert_eq!(fireedge.stop().code(), Some(0));
    }
}

#[test]
fn fireedge_upgrades_to_websockets() {
    let front = FrontEnd::new();
    let (port, _fireedge) = serve(&front, "fireedge");
    for path in ["guacamole", "external-guacamole", "websockets/hooks"] {
        let headers = "Connection: Upgrade\r\nUpgrade: websocket\r\n\
                       Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
        let Answer { head, .. } = http(port, &format!("GET /fireedge/{path}"), headers, "").unwrap();
        assert!(head.starts_with("HTTP/1.1 101 "), "{path}: {head}");
        // The example of RFC 6455.
        assert!(head.contains("s3pPLMBiTxaQ9kYGzzhZRbK+xOo="), "{head}");
    }
}

#[test]
fn guacd_listens_on_its_configured_address() {
    let front = FrontEnd::new();
    let port = free_port();
    let mut command = front.command(PROGRAM);
    command.args(["guacd", "-f", "-b", "127.0.0.1", "-l", &port.to_string()]);
    let _guacd = front.spawn(&mut command);
    until("guacd listens", || {
        TcpStream::connect(("127.0.0.1", port)).is_ok()
    });
}
