//! Pools, which are read while they arrive.

use std::time::Duration;

use one_xmlrpc::{Client, Error, Object, Pool, TransportError};

use super::server::{answer, answer_all, document, fixture, http, transport};

const HOSTS: Pool = Pool {
    method: "one.hostpool.info",
    state: None,
    has_pages: false,
    element: "HOST",
    wanted: &["ID", "NAME", "STATE"],
};

const VMS: Pool = Pool {
    method: "one.vmpool.info",
    state: Some(-1),
    has_pages: true,
    element: "VM",
    wanted: &["ID"],
};

/// Number, name and state of each host.
pub(crate) async fn hosts(client: &Client) -> Result<Vec<String>, Error> {
    let mut found = Vec::new();
    let add = |host: &Object| {
        let values: Vec<_> = host.values().map(|(_, value)| value).collect();
        found.push(values.join(" "));
    };
    client.objects(&HOSTS, add).await?;
    Ok(found)
}

#[tokio::test]
async fn reads_hosts() {
    let server = answer(fixture("two-hosts")).await;
    assert_eq!(hosts(&server.client()).await.unwrap(), ["0 a&b 2", "1 node1 4"]);
    // Names as users write them, and one that was cut inside a character.
    let name = "a\"b\n]]&gt; é";
    let xml = format!(
        "<HOST_POOL><HOST><ID>1</ID><NAME>{name}</NAME><STATE/></HOST><HOST><ID>2</ID></HOST></HOST_POOL>"
    );
    let mut bytes = document(&xml).into_bytes();
    let cut = bytes.windows(2).position(|pair| pair == "é".as_bytes()).unwrap();
    bytes[cut + 1] = b' ';
    let server = answer(bytes).await;
    let found = hosts(&server.client()).await.unwrap();
    assert_eq!(found, ["1 a\"b\n]]> \u{fffd} ", "2"]);
}

/// 70 MB, of which only the numbers are kept.
#[tokio::test]
async fn the_length_of_an_answer_does_not_matter() {
    let host = format!(
        "<HOST><ID>7</ID><TEMPLATE><A>{}</A></TEMPLATE></HOST>",
        "x".repeat(1 << 20)
    );
    let server = answer(document(&format!("<HOST_POOL>{}</HOST_POOL>", host.repeat(70)))).await;
    // The timeout includes parsing, which is slow without optimization and on a busy machine.
    let client = server.client().with_timeout(Duration::from_mins(5));
    assert_eq!(hosts(&client).await.unwrap(), vec!["7"; 70]);
}

#[tokio::test]
async fn endless_and_cut_answers_are_errors() {
    let whole = document("<HOST_POOL><HOST><ID>1</ID></HOST></HOST_POOL>");
    for cut in [whole.len() - 5, whole.len() - 100, 60] {
        let server = answer(&whole[..cut]).await;
        let error = hosts(&server.client()).await.unwrap_err();
        assert!(
            matches!(*transport(&error), TransportError::Http(_)),
            "{cut}: {error:?}"
        );
    }
    let long = "x".repeat(17 << 20);
    for (answered, reason) in [
        (
            document(&format!("<HOST_POOL><HOST><ID>{long}")),
            "longer than 16777216 bytes",
        ),
        (document(&long), "longer than 16777216 bytes"),
        (document("<HOST_POOL><HOST>"), "it ends inside an element"),
        (
            document("<VM_POOL><VM/></VM_POOL>"),
            "another element than <HOST>",
        ),
        (http("<html>welcome</html>"), "<html> instead of <methodResponse>"),
    ] {
        let server = answer(answered).await;
        let error = hosts(&server.client()).await.unwrap_err().to_string();
        assert!(error.contains(reason), "{reason}: {error}");
    }
}

/// Between two pages, a few objects of the first one are deleted.
#[tokio::test]
async fn pages_skip_and_repeat_no_object() {
    let page = |ids: std::ops::Range<i32>| {
        let vms: String = ids.map(|id| format!("<VM><ID>{id}</ID></VM>")).collect();
        document(&format!("<VM_POOL>{vms}</VM_POOL>")).into_bytes()
    };
    let server = answer_all(vec![page(0..500), page(470..970), page(920..1200)]).await;
    let mut found = Vec::new();
    let add = |vm: &Object| found.extend(vm.parse::<i32>(0));
    server.client().objects(&VMS, add).await.unwrap();
    assert_eq!(found, (0..1200).collect::<Vec<_>>());
    let request = server.request.await.unwrap();
    assert!(
        request.contains("<i4>900</i4></value></param><param><value><i4>-500</i4>"),
        "{request}"
    );
}
