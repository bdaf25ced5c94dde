//! Sunstone runs no script that a tenant or the support server has written.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use serde_json::{Value, json};
use support::browser::Browser;

use super::Tenant;
use crate::prelude::*;

const SUNSTONE: &str = "http://localhost:2616/fireedge/sunstone";

/// Inserts HTML as Sunstone does, and returns whether its handler has run.
const INSERT_HTML: &str = r#"
    const box = document.body.appendChild(document.createElement("div"));
    box.innerHTML = '<img src="data:," onerror="window.hasRun = true">';
    return new Promise((resolve) => box.firstChild.addEventListener("error", () => resolve(window.hasRun === true)));"#;

/// Returns what the page's policy has blocked so far.
const BLOCKED: &str = r#"
    const observer = new ReportingObserver(() => {}, { types: ["csp-violation"], buffered: true });
    observer.observe();
    return observer.takeRecords().map(({ body }) => `${body.blockedURL} in ${body.sourceFile}`);"#;

/// Stands in for the support server, with one answer for a login and for a ticket's comments.
fn serve_support(server: &TcpListener) -> Result<()> {
    let comment = json!({"id": 1, "body": "<b>1</b>\n2", "html_body": "<b>1</b><p>2</p>"});
    let answer =
        json!({"user": {"id": 1, "authenticity_token": "a"}, "comments": [comment], "next_page": null});
    for stream in server.incoming() {
        let mut stream = stream?;
        let mut lines = BufReader::new(&stream).lines().map_while(Result::ok);
        lines.find(String::is_empty).context("no end of the headers")?;
        write!(
            stream,
            "HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n{answer}"
        )?;
    }
    Ok(())
}

#[fault]
fn the_comments_of_a_ticket_are_text(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the tickets of FireEdge") {
        return Ok(());
    }
    let server = TcpListener::bind("127.0.0.1:0")?;
    let config = format!("sunstone: {{support_url: 'http://{}'}}", server.local_addr()?);
    bed.pod.set_config(&config)?;
    thread::spawn(move || serve_support(&server));
    let _front_end = bed.start_services()?;
    let tenant = Tenant::create(bed)?;
    tenant
        .sunstone("POST zendesk/login", r#"{"user": "anna", "pass": "a"}"#)?
        .success()?;
    let answer = tenant.sunstone("GET zendesk/comments/1", "")?.success()?;
    let shown = serde_json::from_str::<Value>(&answer)?["data"][0]["comments"][0]["html_body"].take();
    ensure!(shown == "&#60;b&#62;1&#60;/b&#62;<br>2", "{answer}");
    Ok(())
}

#[fault]
fn a_browser_runs_only_the_scripts_of_sunstone(bed: &mut TestBed) -> Result<()> {
    const PAGE: &str = "<p>uploaded</p><script>window.hasRun = true</script>";
    if !bed.has_real_packages_for("Sunstone in a browser") {
        return Ok(());
    }
    bed.image.write("etc/page.html", PAGE, 0o644)?;
    let front_end = bed.start_services()?;
    let tenant = Tenant::create(bed)?;
    let stored = tenant.upload(&front_end, "POST files?app=sunstone", "/etc/page.html")?;
    let file = stored["data"][0].as_str().with_context(|| stored.to_string())?;

    let browser = Browser::open_on_localhost()?;
    browser.log_in(SUNSTONE, &tenant.name, &tenant.password)?;
    let blocked = browser.evaluate(BLOCKED)?;
    let runs_inserted_html = browser.evaluate(INSERT_HTML)?;
    let token = tenant.token()?;
    browser.open_page(&format!(
        "http://localhost:2616/fireedge/api/files/show?app=sunstone&file={file}&token={token}"
    ))?;
    browser.wait_for_text("p", "uploaded")?;
    let runs_file = browser.evaluate("return window.hasRun === true")?;
    browser.close()?;
    ensure!(
        blocked == json!([]),
        "Sunstone's own scripts are blocked: {blocked}"
    );
    ensure!(
        runs_inserted_html == false && runs_file == false,
        "inserted HTML runs: {runs_inserted_html}; a user's file runs: {runs_file}"
    );
    Ok(())
}
