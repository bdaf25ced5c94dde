//! Exchanges recorded on OpenNebula 7.0.2.

use one_xmlrpc::{Client, Error, UserRef};

use super::pools::hosts;
use super::server::{answer, response};

fn recorded(name: &str) -> String {
    fixtures::require(&format!("xmlrpc/{name}"))
}

/// The decoded values of a recording (a line True or False, the value, numbers) as the answer that carried them.
fn rebuilt(name: &str) -> String {
    let text = recorded(name);
    let mut lines: Vec<&str> = text.trim_end_matches('\n').split('\n').collect();
    let (success, numbers) = match lines.remove(0) {
        "True" => ("1", 1),
        "False" => ("0", 3),
        other => panic!("{name} begins with {other}"),
    };
    let numbers = lines.split_off(lines.len() - numbers);
    response(success, &lines.join("\n"), &numbers)
}

async fn replay(bytes: String) -> Client {
    answer(bytes).await.client()
}

#[tokio::test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
async fn reads_exchanges_as_they_came_over_the_wire() {
    let client = replay(recorded("http-exchange-system.version.txt")).await;
    assert_eq!(client.system_version().await.unwrap(), "7.0.2");

    let client = replay(recorded("http-exchange-unknown-method.txt")).await;
    assert_eq!(
        client.system_version().await.unwrap_err().to_string(),
        "one.system.version: Method 'one.nosuch' not defined (XML-RPC fault -506)"
    );
}

#[tokio::test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
async fn reads_recorded_values() {
    let client = replay(rebuilt("system.version.txt")).await;
    assert_eq!(client.system_version().await.unwrap(), "7.0.2");

    let client = replay(rebuilt("user.info-0.txt")).await;
    let user = client.user_info(UserRef::Caller).await.unwrap();
    assert_eq!(
        (user.id, &*user.name, &*user.auth_driver, user.enabled),
        (0, "oneadmin", "core", true)
    );
    assert!(
        user.password
            .is("f4dab6a51530da409034dd88ad38741dc3d6a265818dece605bf62c41cbde5cf")
    );

    let client = replay(rebuilt("zone.raftstatus-solo.txt")).await;
    assert!(client.raft_state().await.unwrap().leads());

    // 7 kB, with square brackets inside a CDATA section.
    let client = replay(rebuilt("hostpool.info.txt")).await;
    assert_eq!(hosts(&client).await.unwrap(), ["0 dummy1 2"]);
}

#[tokio::test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
async fn recorded_refusals_keep_their_kind_and_text() {
    type Check = fn(&Error) -> bool;
    let rows: [(&str, Check, &str); 3] = [
        (
            "error-bad-password.txt",
            |error| matches!(error, Error::Authentication(_)),
            "User couldn't be authenticated, aborting call.",
        ),
        (
            "error-no-such-vm.txt",
            |error| matches!(error, Error::NoExists(_)),
            "",
        ),
        (
            "error-duplicate-host.txt",
            |error| matches!(error, Error::Internal(_)),
            "",
        ),
    ];
    for (name, expected, text) in rows {
        let client = replay(rebuilt(name)).await;
        let error = hosts(&client).await.unwrap_err();
        assert!(expected(&error), "{name}: {error:?}");
        assert!(error.to_string().contains(text), "{name}: {error:?}");
    }
}

#[tokio::test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
async fn another_kind_of_document_is_malformed() {
    for name in [
        "clusterpool.info.txt",
        "vmpool.info-all.txt",
        "system.config.txt",
        "zone.raftstatus-solo.txt",
    ] {
        let client = replay(rebuilt(name)).await;
        let error = hosts(&client).await.unwrap_err();
        assert!(matches!(error, Error::Malformed { .. }), "{name}: {error:?}");
    }
}
