//! docs/adding-a-service.md is true: a table in services.toml is all that onepod needs.

use std::fs;
use std::net::TcpListener;
use std::path::Path;

use crate::endpoint::control;
use crate::pod::{Services, assert_contains, until_true};

fn read(path: &str) -> String {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path);
    assert!(file.is_file(), "{path} does not exist");
    fs::read_to_string(file).unwrap()
}

#[test]
fn page_has_the_table_of_the_image() {
    let page = read("docs/adding-a-service.md");
    let (_, example) = page.split_once("```toml\n").unwrap();
    let example: toml::Table = example.split_once("```").unwrap().0.parse().unwrap();
    let services: toml::Table = read("image/services.toml").parse().unwrap();
    assert_eq!(example["services"]["oneks"], services["services"]["oneks"]);
}

#[test]
fn chart_knows_the_ports_of_all_services() {
    let chart = read("charts/opennebula/templates/_checks.tpl");
    let services: toml::Table = read("image/services.toml").parse().unwrap();
    for (name, service) in services["services"].as_table().unwrap() {
        let readiness = service["readiness"].to_string();
        let port = readiness
            .split(|character: char| !character.is_ascii_digit())
            .find(|digits| digits.len() >= 4);
        if let Some(port) = port {
            assert!(chart.contains(port), "_checks.tpl lacks port {port} of {name}");
        }
    }
}

#[test]
fn table_is_all_that_a_new_service_needs() {
    let answer = "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    // It answers for the new service, which itself only writes a log.
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let _ = std::io::Read::read(&mut stream, &mut [0; 4096]);
            let _ = std::io::Write::write_all(&mut stream, answer.as_bytes());
        }
    });
    let services = Services::new().good("oned", "essential = true");
    let log = services.directory().join("onenew.log");
    let mut pod = services
        .table(&format!(
            "[services.onenew]\ncommand = [\"/bin/sh\", \"-c\", \"echo new line >> {log}; exec sleep 1000\"]\n\
             since = \"9.0\"\nenabled = false\nafter = [\"oned\"]\nrole = \"leader\"\nauth_file = \"onenew_auth\"\n\
             readiness = {{ http = \"http://127.0.0.1:{port}/onepod-readiness\" }}\nlogs = [\"{log}\"]\n",
            log = log.display()
        ))
        .environment("ONEPOD_ENABLE", "onenew")
        .started();
    assert_eq!(pod.service("onenew")["state"], "ready");
    let status = pod.status();
    let planned = status["plan"].as_array().unwrap().last().unwrap();
    assert_eq!(
        (&planned["name"], &planned["after"][0]),
        (&"onenew".into(), &"oned".into())
    );
    let (_, metrics) = pod.get("/metrics").unwrap();
    let parts = [
        "onepod_service_state{service=\"onenew\",state=\"ready\"} 1\n",
        "onepod_probe_seconds_count{service=\"onenew\"}",
    ];
    assert_contains(&metrics, &parts);
    until_true("its log", || {
        control(&pod, &["logs", "onenew"]).1.contains("new line")
    });
    let (code, text) = control(&pod, &["restart", "onenew"]);
    assert_eq!(code, 0, "{text}");
    pod.stop_cleanly();
}
