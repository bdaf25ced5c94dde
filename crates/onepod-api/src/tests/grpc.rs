//! The same rules for clients of gRPC.

use hyper::HeaderMap;
use hyper::server::conn::http2;
use hyper_util::rt::TokioExecutor;

use super::*;
use crate::grpc::upstream::Upstream;
use crate::protobuf::{self, Wire};
use crate::status::Code;

/// Answers each call with its own request.
async fn echo(listener: TcpListener) {
    loop {
        let (stream, _) = listener.accept().await.unwrap();
        let respond = async |request: Request<Incoming>| {
            let frame = request.into_body().collect().await.unwrap().to_bytes();
            let trailers = std::future::ready(Some(Ok(Code::Ok.because("").headers())));
            Ok::<_, Infallible>(Response::new(Full::new(frame).with_trailers(trailers)))
        };
        let connection = http2::Builder::new(TokioExecutor::new());
        tokio::spawn(async move {
            connection
                .serve_connection(TokioIo::new(stream), service_fn(respond))
                .await
        });
    }
}

#[tokio::test]
async fn calls_pass_the_same_rules() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (grpc, public) = route(listener.local_addr().unwrap());
    tokio::spawn(echo(listener));
    let _bed = Bed::start_with(|config| config.grpc = Some(grpc)).await;
    wait_for_port(public, true).await;
    let client = Upstream::new(public);
    let request = |fields: &[(u64, Wire<'_>)]| {
        protobuf::frame([&[(1, Wire::Bytes(TENANT.as_bytes()))], fields].concat())
    };
    let send = async |path: &str, frame: &[u8]| {
        let (head, body) = client
            .send(path, frame.to_vec().into())
            .await
            .unwrap()
            .into_parts();
        let body = body.collect().await.unwrap();
        let status: &HeaderMap = body.trailers().unwrap_or(&head.headers);
        (
            status["grpc-status"].to_str().unwrap().parse::<u16>().unwrap(),
            body.to_bytes(),
        )
    };

    let long = request(&[(2, Wire::Varint(7)), (3, Wire::Bytes(&vec![b'a'; 500_000]))]);
    for path in [
        "/one.vm.VirtualMachineService/Update",
        "/grpc.health.v1.Health/Check",
    ] {
        let frame = if path.contains("health") {
            request(&[])
        } else {
            long.clone()
        };
        assert!(
            send(path, &frame).await == (Code::Ok as u16, frame.into()),
            "{path}"
        );
    }

    let (status, configuration) = send("/one.system.SystemService/Config", &request(&[])).await;
    let configuration = String::from_utf8_lossy(&configuration);
    assert!(
        status == 0 && configuration.contains("<ONE_KEY><![CDATA[***]]>"),
        "{configuration}"
    );

    let driver = request(&[(3, Wire::Bytes(b"server_cipher"))]);
    assert_eq!(
        send("/one.user.UserService/ChangeAuth", &driver).await.0,
        Code::PermissionDenied as u16
    );
    assert_eq!(
        send("/one.user.UserService/Change%41uth", &driver).await.0,
        Code::Unimplemented as u16
    );

    let (_, login) = send("/one.user.UserService/Login", &request(&[(4, Wire::Varint(60))])).await;
    let mut fields = protobuf::fields(&login).unwrap().flatten();
    assert!(fields.any(|field| matches!(field, (3, Wire::Bytes(token)) if token.len() == 64)));
}
