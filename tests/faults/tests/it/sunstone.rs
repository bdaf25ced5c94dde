//! The threads that relay FireEdge's calls to oned (`image/fireedge/workers.cjs`), and the order of the requests with which Sunstone starts.

use std::io::Write as _;
use std::net::{TcpListener, TcpStream};
use std::time::Instant;

use serde_json::Value;
use support::browser::Browser;
use support::http;
use support::opennebula::{self, FIREEDGE, get_from_fireedge};

use crate::prelude::*;

const WORKER_SCRIPT: &str = "usr/lib/one/fireedge/dist/index.worker.js";
const SETTING: &str = "ONEPOD_ENV_fireedge__WORKER_THREADS";

/// Makes the worker's script as unreliable as a library can: it sends each answer again later, and fails for lists of virtual machines.
const UNRELIABLE: &str = r#";{
  const handle = onmessage, answer = postMessage;
  postMessage = (data) => { answer(data); setTimeout(answer, 5, data); };
  onmessage = (event) =>
    JSON.stringify(event.data).includes("vmpool.info") ? setTimeout(() => { throw new Error("on purpose"); }) : handle(event);
}"#;

struct User {
    name: String,
    session: (&'static str, String),
}

impl User {
    fn create(bed: &TestBed) -> Result<Self> {
        let name = word(12);
        let password = word(16);
        bed.call("one.user.allocate", &opennebula::new_user(&name, &password))?;
        let session = opennebula::login(&name, &password)?;
        Ok(Self { name, session })
    }

    fn expect_own_answer(&self) -> Result<()> {
        let answer = get_from_fireedge(&self.session, "user/info")?.success()?;
        let answer: Value = serde_json::from_str(&answer)?;
        let name = &answer["data"]["USER"]["NAME"];
        ensure!(
            name == self.name.as_str(),
            "{} has got the answer of {name}",
            self.name
        );
        Ok(())
    }

    /// Sends a request, and returns its connection without reading the answer.
    fn begin(&self, path: &str) -> Result<TcpStream> {
        let (header, value) = &self.session;
        let mut stream = TcpStream::connect(std::net::SocketAddr::from(FIREEDGE))?;
        write!(
            stream,
            "GET /fireedge/api/{path} HTTP/1.1\r\nHost: localhost\r\n{header}: {value}\r\n\r\n"
        )?;
        Ok(stream)
    }
}

/// The page faults of the processes that FireEdge has started and that have ended.
fn work_of_children(front_end: &Container) -> Result<u64> {
    let pid = front_end.pid_of(&front_end.service("fireedge")?)?;
    let stat = fs::read_to_string(format!("/proc/{pid}/stat"))?;
    let (_, fields) = stat.rsplit_once(") ").context("no name in stat")?;
    Ok(fields.split(' ').nth(8).context("no cminflt in stat")?.parse()?)
}

#[fault]
fn two_users_get_their_own_answers_without_new_processes(bed: &mut TestBed) -> Result<()> {
    bed.image.write(
        WORKER_SCRIPT,
        &(bed.image.read(WORKER_SCRIPT)? + UNRELIABLE),
        0o644,
    )?;
    let mut front_end = bed.start_services()?;
    let users = [User::create(bed)?, User::create(bed)?];
    let before = work_of_children(&front_end)?;

    let unanswered = (0..20).map(|_| users[0].begin("vmpool/info"));
    let _unanswered = unanswered.collect::<Result<Vec<_>>>()?;
    thread::scope(|scope| {
        let clients: Vec<_> = (users.iter().cycle().take(20))
            .map(|user| scope.spawn(|| (0..25).try_for_each(|_| user.expect_own_answer())))
            .collect();
        clients
            .into_iter()
            .try_for_each(|client| client.join().map_err(|_| anyhow!("a client has panicked"))?)
    })?;

    ensure!(
        work_of_children(&front_end)? == before,
        "FireEdge has started processes"
    );
    front_end.wait_output("workers: a call has failed: on purpose")
}

#[fault]
fn calls_that_hang_block_no_other(bed: &mut TestBed) -> Result<()> {
    let zone = TcpListener::bind("127.0.0.1:0")?;
    zone.set_nonblocking(true)?;
    let to_zone = format!(
        r#";{{
          const handle = onmessage;
          onmessage = (event) =>
            JSON.stringify(event.data).includes("vmpool.info") ? require("http").get("http://{}") : handle(event);
        }}"#,
        zone.local_addr()?
    );
    let script = bed.image.read(WORKER_SCRIPT)? + &to_zone;
    bed.image.write(WORKER_SCRIPT, &script, 0o644)?;
    let _front_end = bed.start_services()?;
    let user = User::create(bed)?;

    let start = Instant::now();
    let unanswered = (0..30).map(|_| user.begin("vmpool/info"));
    let _unanswered = unanswered.collect::<Result<Vec<_>>>()?;
    let accept = |_| until("a connection", Duration::from_secs(30), || Ok(zone.accept()?));
    let _connections = (0..30).map(accept).collect::<Result<Vec<_>>>()?;

    // Twelve calls begin in each second.
    ensure!(
        start.elapsed() > Duration::from_millis(1900),
        "the burst was not spread"
    );
    user.expect_own_answer()
}

#[fault]
fn only_a_long_list_gets_a_process(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the lists of FireEdge") {
        return Ok(());
    }
    let script =
        bed.image.read(WORKER_SCRIPT)? + r#";if (require("fs").existsSync("/tmp/exit")) process.exit(1);"#;
    bed.image.write(WORKER_SCRIPT, &script, 0o644)?;
    let front_end = bed.start_services()?;
    let session = opennebula::login("oneadmin", &bed.oneadmin)?;
    let list = || get_from_fireedge(&session, "templatepool/info")?.success();
    let before = work_of_children(&front_end)?;
    list()?;
    for number in 0..6 {
        bed.call(
            "one.template.allocate",
            &[Text(&format!("NAME = long-{number} TEXT = {}", word(100_000)))],
        )?;
    }
    ensure!(
        work_of_children(&front_end)? == before,
        "a short list has got a process"
    );
    // The second call does not try a thread first.
    for _ in 0..2 {
        ensure!(list()?.matches("long-").count() == 6);
    }
    until("the end of a worker's process", Duration::from_secs(30), || {
        ensure!(work_of_children(&front_end)? > before);
        Ok(())
    })?;

    front_end.run(&["touch", "/tmp/exit"])?;
    let status = get_from_fireedge(&session, "templatepool/info")?.status;
    ensure!(
        status == 500,
        "the call of a dead process has ended with {status}"
    );
    Ok(())
}

fn expect_a_process_for_each_call(bed: &TestBed, front_end: &Container) -> Result<()> {
    let user = User::create(bed)?;
    let before = work_of_children(front_end)?;
    user.expect_own_answer()?;
    until("the end of a worker's process", Duration::from_secs(30), || {
        ensure!(work_of_children(front_end)? > before);
        Ok(())
    })
}

#[fault]
fn a_setting_turns_the_threads_off(bed: &mut TestBed) -> Result<()> {
    bed.pod.set(SETTING, "0");
    let front_end = bed.start_services()?;
    expect_a_process_for_each_call(bed, &front_end)
}

#[fault]
fn an_unknown_fireedge_keeps_its_processes(bed: &mut TestBed) -> Result<()> {
    let manifest = "usr/lib/one/fireedge/node_modules/tiny-worker/package.json";
    bed.image.write(
        manifest,
        &bed.image.read(manifest)?.replace("\"2.3.0\"", "\"3.0.0\""),
        0o644,
    )?;
    let mut front_end = bed.start_services()?;
    front_end.wait_output("with tiny-worker 3.0.0 is not known")?;
    expect_a_process_for_each_call(bed, &front_end)
}

#[fault]
fn a_link_leads_to_its_page(bed: &mut TestBed) -> Result<()> {
    let _front_end = bed.start_services()?;
    let page = http::get(FIREEDGE.into(), "/fireedge/sunstone/vm")?.success()?;
    expect(&page, &["sendLabelsAfterViews"])?;

    if !bed.has_real_packages_for("Sunstone in a browser") {
        return Ok(());
    }
    let browser = Browser::open_on_localhost()?;
    let sunstone = "http://localhost:2616/fireedge/sunstone";
    browser.log_in(sunstone, "oneadmin", &bed.oneadmin)?;
    for _ in 0..10 {
        browser.open_page(&format!("{sunstone}/vm"))?;
        browser.wait_for_text("[data-cy=main-layout]", "")?;
        let path = browser.evaluate("return location.pathname")?;
        ensure!(path == "/fireedge/sunstone/vm", "the link has led to {path}");
    }
    browser.close()
}
