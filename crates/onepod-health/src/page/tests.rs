//! Renders the page for a status with every feature, and for one with hostile text.

use axum::http::HeaderValue;

use super::*;

const NOW: &str = "2026-11-23T17:02:45Z";

fn status() -> Status {
    serde_json::from_str(include_str!("../../../onepod/tests/data/status.json")).unwrap()
}

fn page(status: &Status) -> String {
    render(status, NOW.parse().unwrap(), None)
}

#[test]
fn the_page_has_everything_of_the_status() {
    #[derive(serde::Deserialize)]
    struct Case {
        html: String,
    }
    let page = page(&status());
    cases::check(include_str!("expected_parts.yaml"), |Case { html }| {
        assert!(page.contains(&html), "the page lacks {html}");
    });
    assert!(page.len() < 64 * 1024, "{}", page.len());
}

#[test]
fn log_lines_are_only_served_by_the_control_socket() {
    let status = status();
    let json = |status: &Status| serde_json::to_string(status).unwrap();
    let line = "Address already in use";
    assert!(json(&status).contains(line));
    assert!(!page(&status).contains(line));
    assert!(!json(&status.without_lines()).contains(line));
}

#[test]
fn the_page_is_well_formed_and_loads_no_resource() {
    let page = page(&status());
    let mut open: Vec<&str> = Vec::new();
    for tag in page.split('<').skip(1) {
        let name = tag.split(['>', ' ']).next().unwrap();
        if name == "!DOCTYPE" || name == "meta" || tag.split('>').next().unwrap().ends_with('/') {
            continue;
        }
        match name.strip_prefix('/') {
            Some(name) => assert_eq!(open.pop(), Some(name), "in …<{tag}"),
            None => open.push(name),
        }
    }
    assert!(open.is_empty(), "{open:?}");
    for loader in [
        "<script", "<link", "<img", "<iframe", "src=", "style=", "@import", "//",
    ] {
        let (_, body) = page.split_once("</title>").unwrap();
        assert!(!body.contains(loader), "{loader}");
    }
    let mut ids: Vec<&str> = page
        .split(" id=\"")
        .skip(1)
        .map(|rest| rest.split('"').next().unwrap())
        .collect();
    let all = ids.len();
    ids.sort_unstable();
    ids.dedup();
    assert_eq!(ids.len(), all, "duplicate id");
    for referred in page.split("aria-labelledby=\"").skip(1) {
        for id in referred.split('"').next().unwrap().split(' ') {
            assert!(ids.contains(&id), "no {id}");
        }
    }
}

#[test]
fn hostile_names_are_escaped() {
    let evil = "\"'><script>alert(1)</script>&{";
    let json = include_str!("../../../onepod/tests/data/status.json");
    let mut value: serde_json::Value = serde_json::from_str(json).unwrap();
    add_markup(&mut value, evil);
    let page = page(&serde_json::from_value(value).unwrap());
    assert!(page.contains("&lt;script&gt;alert(1)&lt;/script&gt;"));
    assert!(!page.contains("<script"), "not escaped");
    let clean = self::page(&status());
    let quotes = |page: &str| page.split('<').count();
    assert_eq!(quotes(&page), quotes(&clean), "additional tags");
}

/// Appends a text to every string that is neither an enum value nor a time.
fn add_markup(value: &mut serde_json::Value, evil: &str) {
    const FIXED: [&str; 11] = [
        "phase",
        "reason",
        "state",
        "kind",
        "lock",
        "since",
        "started_at",
        "time",
        "next",
        "last",
        "before",
    ];
    match value {
        serde_json::Value::String(text) => text.push_str(evil),
        serde_json::Value::Array(values) => values.iter_mut().for_each(|value| add_markup(value, evil)),
        serde_json::Value::Object(fields) => fields
            .iter_mut()
            .filter(|(name, _)| !FIXED.contains(&name.as_str()))
            .for_each(|(_, value)| add_markup(value, evil)),
        _ => {}
    }
}

#[test]
fn a_starting_pod_has_a_page() {
    let mut status = status();
    status.phase = Phase::Preparing;
    status.ready = false;
    status.reasons = vec!["database: cannot connect".to_owned()];
    status.services.clear();
    status.plan.clear();
    status.timers.clear();
    status.errors.clear();
    status.database = None;
    status.remotes = None;
    status.release = None;
    status.timeline.truncate(1);
    let page = page(&status);
    for part in [
        "preparing",
        "<li>database: cannot connect</li>",
        "of unknown version",
    ] {
        assert!(page.contains(part), "{part}");
    }
}

#[test]
fn only_clients_that_accept_html_get_the_page() {
    let wants = |accept: &'static str| {
        let mut head = HeaderMap::new();
        head.insert(ACCEPT, HeaderValue::from_static(accept));
        accepts_html(&head)
    };
    assert!(wants(
        "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"
    ));
    assert!(wants("application/json, TEXT/HTML;q=0.5"));
    assert!(!wants("*/*"));
    assert!(!wants("application/json"));
    assert!(!wants("text/htmlx"));
    assert!(!accepts_html(&HeaderMap::new()));
}

#[test]
fn the_policy_allows_the_style_sheet_of_the_page() {
    let answer = response(&status().into(), Some(0));
    let policy = answer.headers()[CONTENT_SECURITY_POLICY]
        .to_str()
        .unwrap()
        .to_owned();
    assert!(
        policy.starts_with("default-src 'none'; style-src 'sha256-"),
        "{policy}"
    );
    assert!(!policy.contains("unsafe"), "{policy}");
    assert_eq!(answer.headers()[REFRESH], "1");
}

#[test]
fn control_characters_are_shown_as_text() {
    let mut status = Status::default();
    status.reasons.push("\"a\"&\u{0}\u{1b}[31m\u{202e}é".to_owned());
    assert!(page(&status).contains("<li>&quot;a&quot;&amp;\\u{0}\\u{1b}[31m\\u{202e}é</li>"));
}

#[test]
fn the_summary_is_the_first_section() {
    let page = page(&status());
    let first = page.split("<section").nth(1).unwrap();
    for part in [
        "<code>onepod logs onegate</code>",
        "<dt>Hosts</dt><dd>unknown</dd>",
    ] {
        assert!(first.contains(part), "{part}: {first}");
    }
}

#[test]
fn the_page_reloads_only_while_the_inventory_is_read() {
    let mut report = StatusReport::from(status());
    assert!(!response(&report, None).headers().contains_key(REFRESH));
    report.inventory.is_reading = true;
    assert_eq!(response(&report, None).headers()[REFRESH], "1");
}
