//! The services of OneFlow that have failed. `image/oneflow/guard_services.rb` also fails a step that the service's owner may not take.

use one_objects::service::State;
use one_xmlrpc::{Client, Error, Object, Pool, fields};
use serde::Deserialize;
use serde::de::IgnoredAny;

fields! {
    mod service {
        ID = "ID",
        BODY = "TEMPLATE/BODY",
    }
}

const SERVICES: Pool = Pool::services(service::PATHS);

#[derive(Deserialize)]
struct Body {
    state: i32,
    /// A step that waits after a restore is stored as a failed one, and the status names it as an order.
    onepod_waiting: Option<IgnoredAny>,
}

/// Their ids.
pub(super) async fn failed(client: &Client) -> Result<Vec<i32>, Error> {
    let mut ids = Vec::new();
    let visit = |found: &Object| {
        if found.get(service::BODY).is_some_and(has_failed) {
            ids.extend(found.parse::<i32>(service::ID));
        }
    };
    client.objects(&SERVICES, visit).await?;
    ids.sort_unstable();
    Ok(ids)
}

fn has_failed(body: &str) -> bool {
    serde_json::from_str::<Body>(body)
        .is_ok_and(|body| State::from(body.state).is_failure() && body.onepod_waiting.is_none())
}

#[test]
fn a_waiting_order_is_not_a_failure() {
    for (body, expected) in [
        (r#"{"state": 6, "roles": []}"#, true),
        (r#"{"state": 6, "onepod_waiting": true}"#, false),
        (r#"{"state": 2}"#, false),
        ("malformed", false),
    ] {
        assert_eq!(has_failed(body), expected, "{body}");
    }
}
