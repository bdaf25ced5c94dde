//! The product's own client reads the simulated answers like the real ones.

use std::time::{Duration, Instant};

use one_xmlrpc::{Client, Credentials, Error, Object, Pool, UserRef};

use crate::front_end::{CREATE_HOST, FrontEnd, until};

/// A password with characters that XML escapes, and its escaped form.
const PASSWORD: &str = "Tr0ub&d0ur<3>";
const ESCAPED: &str = "Tr0ub&amp;d0ur&lt;3>";

fn client(front: &FrontEnd, password: &str) -> Client {
    Client::new(
        format!("http://127.0.0.1:{}/RPC2", front.port).parse().unwrap(),
        Credentials::new("oneadmin", password).unwrap(),
    )
}

/// Number, name and state of each host.
async fn hosts(client: &Client) -> Vec<String> {
    let pool = Pool {
        method: "one.hostpool.info",
        state: None,
        has_pages: false,
        element: "HOST",
        wanted: &["ID", "NAME", "STATE"],
    };
    let mut found = Vec::new();
    let add = |host: &Object| {
        let values: Vec<_> = host.values().map(|(_, value)| value).collect();
        found.push(values.join(" "));
    };
    client.objects(&pool, add).await.unwrap();
    found
}

#[tokio::test]
async fn the_products_client_reads_answers_and_refusals() {
    let front = FrontEnd::with_dummy_drivers();
    front.write_auth("one_auth", &format!("oneadmin:{PASSWORD}\n"));
    let _oned = front.start();
    until("oned answers", || front.session_is_valid(ESCAPED));

    let own = client(&front, PASSWORD);
    assert_eq!(own.system_version().await.unwrap(), "7.0.0");
    assert!(own.raft_state().await.unwrap().leads());
    for (user, expected) in [
        (UserRef::Caller, (0, "oneadmin", "core")),
        (UserRef::Id(1), (1, "serveradmin", "server_cipher")),
    ] {
        let user = own.user_info(user).await.unwrap();
        assert_eq!((user.id, &*user.name, &*user.auth_driver), expected);
        assert!(user.enabled);
    }

    assert!(hosts(&own).await.is_empty());
    front.ok(CREATE_HOST);
    let deadline = Instant::now() + Duration::from_secs(20);
    while hosts(&own).await != ["0 dummy1 2"] {
        assert!(Instant::now() < deadline, "the dummy host is never monitored");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }

    let error = own.user_info(UserRef::Id(99)).await.unwrap_err();
    assert!(matches!(error, Error::NoExists(_)), "{error:?}");
    assert!(error.to_string().contains("[99]"), "{error:?}");
    let error = client(&front, "wrong").system_version().await.unwrap_err();
    assert!(matches!(error, Error::Authentication(_)), "{error:?}");
    assert_eq!(
        error.to_string(),
        "one.system.version: User couldn't be authenticated, aborting call."
    );
}
