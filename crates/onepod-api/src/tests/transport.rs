//! What clients of XML-RPC notice of the filter.

use std::io::Read as _;

use flate2::read::GzDecoder;

use super::*;

#[tokio::test]
async fn a_long_answer_arrives_unchanged_and_compressed_on_request() {
    let bed = Bed::start().await;
    let list = call("one.vmpool.info", TENANT, &[]);
    let expected = answer(&list).into_xml();

    let (head, body) = bed.post("", list.to_xml().as_bytes()).await;
    assert!(
        head.contains(&format!("Content-Length: {}\r\n", expected.len())),
        "{head}"
    );
    assert!(body == expected.as_bytes());

    let (head, body) = bed
        .post("Accept-Encoding: gzip, deflate\r\n", list.to_xml().as_bytes())
        .await;
    assert!(head.contains("Content-Encoding: gzip"), "{head}");
    let mut unpacked = String::new();
    GzDecoder::new(&body[..]).read_to_string(&mut unpacked).unwrap();
    assert!(unpacked == expected && body.len() * 10 < expected.len());
}

#[tokio::test]
async fn a_request_in_latin1_reaches_oned_as_the_same_text() {
    let bed = Bed::start().await;
    let xml = call("one.vm.rename", TENANT, &[text("é")])
        .to_xml()
        .replace("UTF-8", "iso-8859-1");
    let latin1: Vec<u8> = xml
        .chars()
        .map(|character| u8::try_from(character).unwrap())
        .collect();
    bed.post("", &latin1).await;
    assert_eq!(bed.received("one.vm.rename"), [[text(TENANT), text("é")]]);
}

#[tokio::test]
async fn what_cannot_be_read_never_reaches_oned() {
    let bed = Bed::start().await;
    let good = call("one.vm.rename", TENANT, &[text("a")]).to_xml();
    for (request, reason) in [
        (good.replace("UTF-8", "UTF-7"), "its encoding must be"),
        (
            good.replace("<methodCall>", "<!DOCTYPE a><methodCall>"),
            "a document type",
        ),
        (
            good.replace("</params>", "</params><params/>"),
            "an unexpected <params>",
        ),
        (good.replace("</methodCall>", ""), "ends inside an element"),
        (
            good.replace("<params>", &"<a/>".repeat(200_001)),
            "more than 200000 tags",
        ),
    ] {
        let (_, body) = bed.post("", request.as_bytes()).await;
        let answer = Answer::read(str::from_utf8(&body).unwrap()).unwrap();
        assert!(
            matches!(&answer, Answer::Fault { message, .. } if message.contains(reason)),
            "{answer:?}"
        );
    }
    assert!(bed.calls.lock().unwrap().is_empty());
}

#[tokio::test]
async fn a_request_past_the_limit_is_refused_before_it_has_arrived() {
    let bed = Bed::start().await;
    let announced = format!(
        "POST /RPC2 HTTP/1.1\r\nHost: a\r\nContent-Length: {}\r\n\r\n",
        MAX_REQUEST_SIZE + 1
    );
    let (head, body) = bed.exchange(announced.as_bytes()).await;
    assert!(head.starts_with("HTTP/1.1 413"), "{head}");
    assert!(body.starts_with(b"The request is longer than 1048576 bytes, and was not executed."));

    let chunk = format!("80000\r\n{}\r\n", "a".repeat(0x80000));
    let chunked = format!(
        "POST /RPC2 HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n{}",
        chunk.repeat(20)
    );
    assert!(
        bed.exchange(chunked.as_bytes())
            .await
            .0
            .starts_with("HTTP/1.1 413")
    );
}

#[tokio::test]
async fn unfinished_requests_take_no_turn_and_only_the_budget() {
    let bed = Bed::start().await;
    let head = format!("POST /RPC2 HTTP/1.1\r\nHost: a\r\nContent-Length: {MAX_REQUEST_SIZE}\r\n\r\n");
    let mut slow = Vec::new();
    for sent in [0, 0, 0, 100, 100, 100, 900_000, 900_000] {
        let mut stream = TcpStream::connect(bed.public).await.unwrap();
        stream
            .write_all(&[head.as_bytes(), &vec![b' '; sent]].concat())
            .await
            .unwrap();
        slow.push(stream);
    }
    let large = call("one.vm.update", TENANT, &[text(&"a".repeat(900_000))]).to_xml();
    let refused = async { while !bed.post("", large.as_bytes()).await.0.contains(" 503 ") {} };
    timeout(DEADLINE, refused).await.unwrap();
    assert_eq!(
        bed.call("one.vm.rename", TENANT, &[]).await,
        Answer::Done(Value::Int(42))
    );
}

#[tokio::test]
async fn the_port_closes_with_that_of_oned() {
    let bed = Bed::start().await;
    let mut early = TcpStream::connect(bed.public).await.unwrap();
    // The filter accepts connections in their order.
    bed.call("one.vm.rename", TENANT, &[]).await;
    bed.oned.abort();
    wait_for_port(bed.public, false).await;

    let body = call("one.vm.rename", TENANT, &[]).to_xml();
    let request = format!(
        "POST /RPC2 HTTP/1.0\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    );
    early.write_all(request.as_bytes()).await.unwrap();
    let mut answer = String::new();
    early.read_to_string(&mut answer).await.unwrap();
    assert!(
        answer.contains(" 503 ") && answer.contains("was not executed"),
        "{answer}"
    );

    let _again = TcpListener::bind(("127.0.0.1", bed.public.port())).await.unwrap();
    wait_for_port(bed.public, true).await;
}

#[tokio::test]
async fn each_call_of_a_series_passes_the_rules() {
    let bed = Bed::start().await;
    let series = async |calls: &[(&str, &[Value])]| {
        let item = |(method, parameters): &(&str, &[Value])| {
            let parameters = Value::Array(call(method, TENANT, parameters).parameters);
            Value::Struct(vec![
                ("params".to_owned(), parameters),
                ("methodName".to_owned(), text(method)),
            ])
        };
        let series = Call {
            method: "system.multicall".to_owned(),
            parameters: vec![Value::Array(calls.iter().map(item).collect())],
        };
        String::from_utf8(bed.post("", series.to_xml().as_bytes()).await.1).unwrap()
    };
    let with_driver = [text("bob"), text("password"), text("server_cipher")];
    let answer = series(&[
        ("one.system.config", &[]),
        ("one.user.allocate", &with_driver),
        ("one.vm.rename", &[]),
    ])
    .await;
    let results = one_objects::xml::Element::parse(&answer).unwrap();
    let results = results.children_at("params/param/value/array/data").iter();
    let flags: Vec<_> = results
        .map(|one| one.text_at("array/data/value/array/data/value/boolean"))
        .collect();
    assert_eq!(flags, ["1", "0", "1"]);
    assert!(!answer.contains("the key") && bed.received("one.user.allocate").is_empty());

    let answer = series(&[
        ("no.such.method", &[]),
        ("system.multicall", &[]),
        ("one.vm.lock", &[]),
    ])
    .await;
    assert!(
        answer.matches("faultCode").count() == 2 && !answer.contains("<fault>"),
        "{answer}"
    );
    assert!(bed.received("system.multicall").is_empty() && bed.received("one.vm.lock").len() == 1);
}

#[tokio::test]
async fn calls_leave_no_sockets_on_the_port_of_oned() {
    const TIME_WAIT: &str = "06";
    let bed = Bed::start().await;
    for _ in 0..20 {
        bed.call("one.vm.rename", TENANT, &[]).await;
    }
    let oned = format!("0100007F:{:04X}", bed.public.port());
    let sockets = std::fs::read_to_string("/proc/net/tcp").unwrap();
    let rows = sockets.lines().map(|row| Vec::from_iter(row.split_whitespace()));
    let waiting = rows.filter(|row| row[1..3].contains(&&*oned) && row[3] == TIME_WAIT);
    // Another test may have had this port.
    assert!(waiting.count() < 10);
}
