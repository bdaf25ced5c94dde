//! The status page in a real browser: headless Chromium.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use onepod::health::page;
use onepod::status::view::Status;
use support::process::Output;
use tempfile::TempDir;

use crate::pod::{Services, assert_contains, exits_with, until};

/// Debian has the first; GitHub's runners have the others.
const BROWSERS: [&str; 3] = ["chromium", "google-chrome", "google-chrome-stable"];

/// A browser with an empty profile.
struct Browser {
    program: PathBuf,
    directory: TempDir,
}

impl Browser {
    fn new() -> Self {
        let mut files = BROWSERS.iter().map(|name| Path::new("/usr/bin").join(name));
        let program = files.find(|file| file.exists());
        assert!(
            program.is_some(),
            "this test needs Chromium or Chrome (Debian: apt-get install --no-install-recommends chromium fonts-dejavu-core)"
        );
        Self {
            program: program.unwrap(),
            directory: tempfile::tempdir().unwrap(),
        }
    }

    /// Opens a URL. The console is on standard error.
    fn open(&self, url: &str, arguments: &[&str]) -> Output {
        let profile = self.directory.path().join("profile");
        let mut command = Command::new(&self.program);
        command
            .args(["--headless", "--no-sandbox", "--disable-gpu", "--hide-scrollbars"])
            .args([
                "--disable-dev-shm-usage",
                "--enable-logging=stderr",
                "--no-first-run",
            ])
            .arg(format!("--user-data-dir={}", profile.display()))
            .args(arguments)
            .arg(url)
            .env("HOME", self.directory.path())
            .env_remove("http_proxy")
            .env_remove("HTTP_PROXY");
        exits_with(0, &mut command)
    }

    /// Takes a screenshot as PNG.
    fn screenshot(&self, url: &str, size: (u32, u32)) -> Vec<u8> {
        let path = self.directory.path().join("screenshot.png");
        let (width, height) = size;
        self.open(
            url,
            &[
                &format!("--screenshot={}", path.display()),
                &format!("--window-size={width},{height}"),
            ],
        );
        fs::read(path).unwrap()
    }
}

#[test]
fn the_page_loads_without_errors() {
    let browser = Browser::new();
    let mut pod = Services::new()
        .good("first", "essential = true")
        .good("second", "after = [\"first\"]")
        .script("broken", "echo '<b>it broke</b>'; exit 3", "after = [\"first\"]")
        .ready();
    until("the exit of the broken service", || {
        (pod.service("broken")["restarts"].as_u64()? > 0).then_some(())
    });
    let url = format!("http://{}/status", pod.listen);
    let opened = browser.open(&url, &["--dump-dom"]);
    let dom = opened.stdout;
    let console = opened.stderr;
    let parts = [
        "<h1>OpenNebula of unknown version <span class=\"pill good\">ready</span></h1>",
        "<th scope=\"row\">first<span class=\"tag\">essential</span></th>",
        "<title id=\"graph-title\">Start order</title>",
        "broken started at",
        "exit code 3 after",
    ];
    assert_contains(&dom, &parts);
    assert!(
        !dom.contains("it broke"),
        "the page must not show the output of services:\n{dom}"
    );
    // Violations of the Content Security Policy, files that do not load and invalid markup appear in the console.
    let errors: Vec<&str> = console
        .lines()
        .filter(|line| line.contains("CONSOLE") || line.contains("Content Security Policy"))
        .collect();
    assert!(errors.is_empty(), "{errors:?}");
    let screenshot = browser.screenshot(&url, (1100, 1200));
    assert!(screenshot.starts_with(b"\x89PNG"), "{} bytes", screenshot.len());
    assert!(screenshot.len() > 20_000, "{} bytes", screenshot.len());
    pod.stop_cleanly();
}

/// Stores screenshots of a page with every element, for people to look at.
#[test]
fn stores_screenshots_of_every_element() {
    let browser = Browser::new();
    let status: Status = serde_json::from_str(include_str!("../data/status.json")).unwrap();
    let text = page::render(&status, "2026-11-23T17:02:45Z".parse().unwrap(), None);
    let directory = PathBuf::from(env!("CARGO_TARGET_TMPDIR"));
    let file = directory.join("status.html");
    fs::write(&file, text).unwrap();
    let url = format!("file://{}", file.display());
    for (name, size) in [("status.png", (1100, 2350)), ("status-narrow.png", (500, 2600))] {
        let screenshot = browser.screenshot(&url, size);
        assert!(screenshot.len() > 50_000, "{name}: {} bytes", screenshot.len());
        fs::write(directory.join(name), screenshot).unwrap();
    }
}
