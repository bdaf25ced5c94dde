//! Each answer of oned becomes a value or the right error.

use one_xmlrpc::{Error, UserRef};

use super::server::{answer, fixture};

#[tokio::test]
async fn sends_the_request_that_oneds_server_takes() {
    let server = answer(fixture("user")).await;
    server.client().user_info(UserRef::Caller).await.unwrap();
    let authority = server.endpoint.authority();
    let request = server.request.await.unwrap();
    assert!(request.starts_with("POST /RPC2 HTTP/1.1\r\n"), "{request}");
    let head = request.to_lowercase();
    for line in [
        &format!("host: {authority}"),
        "content-type: text/xml; charset=utf-8",
        "connection: close",
    ] {
        assert!(head.contains(&format!("\r\n{line}\r\n")), "{line} in {request}");
    }
    assert!(
        !head.contains("transfer-encoding"),
        "oned's server takes no chunks: {request}"
    );
    for part in [
        "<methodName>one.user.info</methodName>",
        "<string>oneadmin:s3cret&amp;&lt;x&gt;</string>",
        "<i4>-1</i4>",
    ] {
        assert!(request.contains(part), "{part} in {request}");
    }
}

#[tokio::test]
async fn reads_version_and_user() {
    let server = answer(fixture("version")).await;
    assert_eq!(server.client().system_version().await.unwrap(), "7.0.0");

    let server = answer(fixture("user")).await;
    let user = server.client().user_info(UserRef::Id(0)).await.unwrap();
    assert_eq!(
        (user.id, &*user.name, &*user.auth_driver, user.enabled),
        (0, "oneadmin", "core", true)
    );
    assert!(server.request.await.unwrap().contains("<i4>0</i4>"));
}

#[tokio::test]
async fn changes_a_password_if_the_answer_names_the_user() {
    let server = answer(fixture("password-changed")).await;
    server.client().user_passwd(1, "9f86d081").await.unwrap();
    let request = server.request.await.unwrap();
    let parameters = "<value><i4>1</i4></value></param><param><value><string>9f86d081</string></value>";
    assert!(
        request.contains("<methodName>one.user.passwd</methodName>"),
        "{request}"
    );
    assert!(request.contains(parameters), "{request}");
    let server = answer(fixture("password-changed")).await;
    let error = server.client().user_passwd(0, "9f86d081").await.unwrap_err();
    assert!(matches!(error, Error::Malformed { .. }), "{error:?}");
}

#[tokio::test]
async fn a_refusal_with_http_200_is_an_error_without_the_password() {
    let server = answer(fixture("not-authenticated")).await;
    let client = server.client();
    let error = client.system_version().await.unwrap_err();
    assert!(matches!(error, Error::Authentication(_)), "{error:?}");
    assert_eq!(
        error.to_string(),
        "one.system.version: User couldn't be authenticated, aborting call."
    );
    for text in [format!("{client:?}"), format!("{error:?}"), error.to_string()] {
        assert!(!text.contains("s3cret"), "{text}");
    }
}

#[tokio::test]
async fn a_fault_is_an_error_of_its_own() {
    let server = answer(fixture("unknown-method")).await;
    let error = server.client().system_version().await.unwrap_err();
    assert!(matches!(error, Error::Fault { code: -506, .. }), "{error:?}");
}
