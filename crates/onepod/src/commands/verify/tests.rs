//! `onepod verify` against small local servers that answer like the real ones.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use axum::Router;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use tokio::net::TcpListener;

use super::*;

const PASSWORD: &str = "Tr0ubad0ur";

fn answer(done: bool, value: &str, code: i32) -> String {
    let value = value
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;");
    format!(
        "<?xml version=\"1.0\"?>\r\n<methodResponse><params><param><value><array><data><value><boolean>{}</boolean></value>\
         <value><string>{value}</string></value><value><i4>{code}</i4></value></data></array></value></param></params></methodResponse>",
        u8::from(done)
    )
}

fn oned(request: &str) -> String {
    let method = request.split("<methodName>").nth(1).unwrap();
    let method = method.split('<').next().unwrap();
    if !request.contains(&format!("<string>oneadmin:{PASSWORD}</string>")) {
        let error = format!("[{method}] User couldn't be authenticated, aborting call.");
        return answer(false, &error, 256);
    }
    match method {
        "one.system.version" => answer(true, "7.0.0", 0),
        "one.user.info" => answer(
            true,
            "<USER><ID>0</ID><GID>0</GID><NAME>oneadmin</NAME><PASSWORD>x</PASSWORD><AUTH_DRIVER>core</AUTH_DRIVER><ENABLED>1</ENABLED></USER>",
            0,
        ),
        "one.hostpool.info" => answer(
            true,
            "<HOST_POOL><HOST><ID>0</ID><NAME>a</NAME><STATE>2</STATE></HOST><HOST><ID>1</ID><NAME>b</NAME><STATE>3</STATE></HOST></HOST_POOL>",
            0,
        ),
        other => panic!("{other} is not expected"),
    }
}

fn oneflow(headers: &HeaderMap) -> StatusCode {
    let basic = STANDARD.encode(format!("oneadmin:{PASSWORD}"));
    match headers.get("authorization") {
        Some(value) if value == &format!("Basic {basic}") => StatusCode::OK,
        _ => StatusCode::UNAUTHORIZED,
    }
}

fn fireedge_login(body: &str) -> (StatusCode, &'static str) {
    let parsed: serde_json::Value = serde_json::from_str(body).unwrap();
    if parsed["user"] == "oneadmin" && parsed["token"] == PASSWORD {
        (StatusCode::OK, r#"{"data":{"token":"eyJh.eyJi.c2ln"}}"#)
    } else {
        (StatusCode::UNAUTHORIZED, r#"{"message":"Unauthorized"}"#)
    }
}

/// All services on one port; their paths do not overlap.
fn opennebula() -> Router {
    Router::new()
        .route("/RPC2", post(|body: String| async move { oned(&body) }))
        .route(
            "/service",
            get(|headers: HeaderMap| async move { oneflow(&headers) }),
        )
        // OneGate without a token.
        .route("/", get(|| async { StatusCode::UNAUTHORIZED }))
        .route("/fireedge/sunstone", get(|| async { "<html></html>" }))
        .route(
            "/fireedge/api/auth",
            post(|body: String| async move { fireedge_login(&body) }),
        )
}

async fn serve(router: Router) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
    address
}

fn args(address: SocketAddr, timeout: u64) -> Args {
    let base = || Some(format!("http://{address}"));
    Args {
        api: format!("http://{address}/RPC2").parse().unwrap(),
        oneflow: base(),
        onegate: base(),
        fireedge: base(),
        user: "oneadmin".to_owned(),
        timeout,
        owner: None,
        cloud: [onepod_settings::table::CLOUD_FILE.into(), "".into()].into(),
    }
}

/// Without the services beside oned.
fn only_api(args: Args) -> Args {
    Args {
        oneflow: None,
        onegate: None,
        fireedge: None,
        ..args
    }
}

async fn report(args: Args, password: &str) -> CheckResults {
    let origin = "ONEADMIN_PASSWORD_FILE, /run/secrets/pw".to_owned();
    verify(args, Secret::new(password), origin).await.unwrap()
}

#[test]
fn parses_the_base_of_a_url() {
    for (text, parsed) in [
        ("http://opennebula-oneflow:2474", "http://opennebula-oneflow:2474"),
        ("http://one.example/", "http://one.example"),
        ("http://[fd00::1]:5030", "http://[fd00::1]:5030"),
    ] {
        assert_eq!(base(text).as_deref(), Ok(parsed));
    }
    for text in [
        "https://one:2616",
        "http://one:2616/fireedge",
        "http://a:b@one:2616",
        "http://one:99999",
        "one:2616",
        "",
    ] {
        assert!(base(text).is_err(), "{text}");
    }
}

#[tokio::test]
async fn a_healthy_front_end_passes() {
    let address = serve(opennebula()).await;
    let mut report = report(args(address, 5), PASSWORD).await;
    for (row, took) in report.0.iter_mut().zip([3, 4, 5, 6, 7, 89, 1234]) {
        row.took = Duration::from_millis(took);
    }
    // Ports chosen by the system have five digits.
    let text = report.to_string().replace(&address.port().to_string(), "PPPPP");
    insta::assert_snapshot!("report", text);
    assert!(report.passed());
}

/// FireEdge 7.4 returns the session in a cookie only.
#[tokio::test]
async fn a_session_is_in_the_body_or_in_a_cookie() {
    for (cookie, passes) in [
        ("FireedgeToken=%7B%7D; Path=/; HttpOnly", true),
        ("other=1", false),
    ] {
        let answer = move || async move { ([("set-cookie", cookie)], r#"{"id":200,"data":{"id":"0"}}"#) };
        let front_end = Router::new()
            .route("/fireedge/sunstone", get(|| async { "<html></html>" }))
            .route("/fireedge/api/auth", post(answer));
        let address = serve(front_end).await;
        let report = report(args(address, 0), PASSWORD).await;
        let login = report.to_string();
        let login = login
            .lines()
            .find(|line| line.starts_with("FireEdge login"))
            .unwrap();
        assert_eq!(login.contains("ok: HTTP 200, session created"), passes, "{login}");
        assert!(!login.contains("%7B"), "{login}");
    }
}

#[tokio::test]
async fn checks_only_the_given_services() {
    let address = serve(opennebula()).await;
    let report = report(only_api(args(address, 5)), PASSWORD).await;
    assert!(report.passed(), "{report}");
    assert!(report.0.len() == 3, "{report}");
}

#[tokio::test]
async fn a_wrong_password_is_reported_by_its_origin() {
    let address = serve(opennebula()).await;
    let text = report(args(address, 0), "hunter2hunter2").await.to_string();
    for part in [
        "the password from ONEADMIN_PASSWORD_FILE, /run/secrets/pw is not valid for oneadmin",
        // One cause is reported once.
        "\nAPI version, API login, API hosts failed: oned rejects the login of oneadmin.",
        "\nOneFlow failed: HTTP 401",
        "\nFireEdge login failed: HTTP 401",
        "5 of 7 checks failed.",
    ] {
        assert!(text.contains(part), "{part} is not in {text}");
    }
    assert!(!text.contains("hunter2"), "{text}");
}

#[tokio::test]
async fn explains_unexpected_answers() {
    for (status, reasons) in [
        (
            StatusCode::INTERNAL_SERVER_ERROR,
            [
                "HTTP 500: serveradmin's secret in sunstone_auth does not match the database",
                "HTTP 500 instead of 401; see the log of onegate",
            ],
        ),
        (
            StatusCode::FORBIDDEN,
            [
                "HTTP 403: OneFlow rejects the host name in http://",
                "HTTP 403: OneGate rejects the host name in http://",
            ],
        ),
    ] {
        let front_end = Router::new()
            .route("/RPC2", post(|body: String| async move { oned(&body) }))
            .fallback(move || async move { (status, "{}") });
        let address = serve(front_end).await;
        let text = report(args(address, 0), PASSWORD).await.to_string();
        for reason in reasons {
            assert!(text.contains(reason), "{text}");
        }
        assert!(text.contains("4 of 7 checks failed."), "{text}");
    }
}

#[tokio::test]
async fn retries_until_a_service_is_up() {
    let calls = Arc::new(AtomicU32::new(0));
    let counter = calls.clone();
    let late = Router::new().route(
        "/RPC2",
        post(move |body: String| {
            let call = counter.fetch_add(1, Ordering::SeqCst);
            async move {
                if call < 3 {
                    (StatusCode::BAD_GATEWAY, String::new())
                } else {
                    (StatusCode::OK, oned(&body))
                }
            }
        }),
    );
    let address = serve(late).await;
    let report = report(only_api(args(address, 20)), PASSWORD).await;
    assert!(report.passed(), "{report}");
    assert!(report.to_string().contains("(attempt 2)"), "{report}");
}

#[tokio::test]
async fn fails_after_the_timeout() {
    let begin = Instant::now();
    let address = "127.0.0.1:1".parse().unwrap();
    let text = report(args(address, 1), PASSWORD).await.to_string();
    assert!(begin.elapsed() < Duration::from_secs(5), "{:?}", begin.elapsed());
    assert!(text.contains("refused"), "{text}");
    assert!(text.contains("7 of 7 checks failed."), "{text}");
}
