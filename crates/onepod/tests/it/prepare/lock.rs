//! Scenarios of two front-ends on one database or one volume: the second waits, names the first, and takes over.

use std::time::{Duration, Instant};

use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, OptsBuilder};
use onepod::prepare::{LeaseState, Prepared};
use onepod::settings::Settings;
use onepod::status::{DatabaseLock, StatusBoard};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use super::front::{Front, in_use, notes, settle, waits, waits_for};
use super::mariadb::{PASSWORD, Server, soon};
use crate::pod::assert_contains;

/// A server with an empty database, and the settings for it.
async fn server() -> (Server, Settings) {
    let server = Server::with_user(PASSWORD).await;
    let settings = settings(&server, &[]);
    (server, settings)
}

fn settings(server: &Server, changed: &[(&str, &str)]) -> Settings {
    let given = [("ONEADMIN_PASSWORD", "given")];
    settle(&[&server.settings(), &given[..], changed].concat())
}

/// With a lease that no test outlasts.
fn with_long_lease(server: &Server) -> Settings {
    settings(server, &[("ONEPOD_LEASE_DURATION", "300")])
}

/// The login that the front-ends use.
fn login() -> OptsBuilder {
    let user = OptsBuilder::default().user(Some("one")).pass(Some(PASSWORD));
    user.db_name(Some("one_test"))
}

fn login_over_tcp(server: &Server) -> OptsBuilder {
    let host = login().ip_or_hostname("127.0.0.1").prefer_socket(false);
    host.tcp_port(server.port.parse().unwrap())
}

fn pod() -> String {
    format!("pod {}", rustix::system::uname().nodename().to_string_lossy())
}

fn lock(board: &StatusBoard) -> Option<DatabaseLock> {
    Some(board.database()?.lock)
}

fn lease(prepared: &Prepared) -> LeaseState {
    prepared.database.lease_state().unwrap().borrow().clone()
}

/// A proxy to the server that can freeze, as the network does in a partition: nothing is refused or closed.
struct Proxy {
    port: String,
    frozen: watch::Sender<bool>,
}

impl Proxy {
    async fn start(server: &Server) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port().to_string();
        let (frozen, state) = watch::channel(false);
        let target = format!("127.0.0.1:{}", server.port);
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                let mut state = state.clone();
                let target = target.clone();
                tokio::spawn(async move {
                    let _ = state.wait_for(|frozen| !frozen).await;
                    let Ok(server) = TcpStream::connect(target).await else {
                        return;
                    };
                    let client = client.into_split();
                    let server = server.into_split();
                    tokio::join!(
                        forward(client.0, server.1, state.clone()),
                        forward(server.0, client.1, state)
                    );
                });
            }
        });
        Self { port, frozen }
    }
}

async fn forward(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, mut frozen: watch::Receiver<bool>) {
    let mut buffer = vec![0; 65_536];
    while let Ok(length) = from.read(&mut buffer).await {
        if frozen.wait_for(|frozen| !frozen).await.is_err()
            || length == 0
            || to.write_all(&buffer[..length]).await.is_err()
        {
            return;
        }
    }
}

#[tokio::test]
async fn a_second_front_end_names_the_first_and_takes_over_at_once() {
    let (server, settings) = server().await;
    let first = Front::new();
    let second = Front::new();
    let board = StatusBoard::new();
    let holder = first.start(&with_long_lease(&server), &board).await.unwrap();
    assert_eq!(lock(&board), Some(DatabaseLock::Held));
    let board = StatusBoard::new();
    let story = async {
        let cause = waits(&board, &["two front-ends"]).await;
        assert_contains(
            &cause,
            &["one_test", &pod(), "from localhost", "since 20", "DB_NAME"],
        );
        assert!(!second.paths.one_auth().exists(), "something was prepared");
        holder.database.release().await;
        Instant::now()
    };
    let (prepared, released) = tokio::join!(second.start(&settings, &board), story);
    let _prepared = prepared.unwrap();
    assert!(
        released.elapsed() < Duration::from_mins(1),
        "it waited until the lease had expired"
    );
    assert_eq!(lock(&board), Some(DatabaseLock::Held));
    assert_eq!(notes(&board.stages()), "");
    // A front-end with another database on the same server need not wait.
    let other = self::settings(&server, &[("DB_NAME", "other")]);
    Front::new().started(&other).await;
}

#[tokio::test]
async fn after_a_kill_only_another_volume_waits_until_the_lease_expires() {
    let (server, settings) = server().await;
    let front = Front::new();
    let other = Front::new();
    // Dropping it releases the lock of the volume but not the lease, like a SIGKILL.
    drop(front.started(&with_long_lease(&server)).await);
    let began = Instant::now();
    let second = front.started(&settings).await;
    assert!(began.elapsed() < Duration::from_mins(1), "{:?}", began.elapsed());
    let began = Instant::now();
    let valid: Vec<f64> = server
        .query(
            "SELECT CAST(TIMESTAMPDIFF(MICROSECOND, UTC_TIMESTAMP(6), valid_until) / 1000000 AS DOUBLE) FROM \
             one_test.onepod_lease",
        )
        .await;
    drop(second);
    other.started(&settings).await;
    assert!(
        began.elapsed().as_secs_f64() > valid[0] - 0.5,
        "claimed after {:?}, although the lease was valid for {} s",
        began.elapsed(),
        valid[0]
    );
}

#[tokio::test]
async fn a_killed_connection_of_the_holder_lets_nobody_in() {
    let (server, settings) = server().await;
    let front = Front::new();
    let second = Front::new();
    let board = StatusBoard::new();
    let first = front.start(&settings, &board).await.unwrap();
    let holder = "SELECT IS_USED_LOCK(CONCAT('onepod.one_test.', LEFT(SHA2('one_test', 256), 12)))";
    let connection: Vec<u64> = server.query(holder).await;
    server.administer(&[&format!("KILL {}", connection[0])]).await;
    let story = async {
        let text = soon("the lease is lost and renewed again", async || {
            let error = board.errors().into_iter().next()?;
            (lock(&board) == Some(DatabaseLock::Held)).then_some(error.text)
        })
        .await;
        assert_eq!(board.database().unwrap().cause, None);
        assert_contains(&text, &["one_test", "cannot renew the lease"]);
        assert!(!text.contains(PASSWORD));
        soon("the lease outlives its first validity", async || {
            let renewals: Vec<u64> = server.query("SELECT beat FROM one_test.onepod_lease").await;
            (renewals[0] >= 7).then_some(())
        })
        .await;
        assert_eq!(lease(&first), LeaseState::Held);
    };
    second.waiting(&settings, &StatusBoard::new(), story).await;
}

#[tokio::test]
async fn a_holder_without_network_stops_writing_before_another_one_begins() {
    let (server, settings) = server().await;
    let front = Front::new();
    let second = Front::new();
    let proxy = Proxy::start(&server).await;
    let through_proxy = self::settings(&server, &[("DB_PORT", &proxy.port)]);
    let first = front.started(&through_proxy).await;
    proxy.frozen.send_replace(true);
    let fenced = async {
        assert_contains(&first.database.lost().await, &["could not be renewed for 10 s"]);
        Instant::now()
    };
    let begun = async {
        let second = second.started(&settings).await;
        (second, Instant::now())
    };
    let (fenced, (_second, begun)) = tokio::join!(fenced, begun);
    assert!(
        fenced + Duration::from_secs(3) < begun,
        "{:?}",
        begun.saturating_duration_since(fenced)
    );
    // With the network back, it learns who holds the database now, and that it must stop.
    proxy.frozen.send_replace(false);
    let mut state = first.database.lease_state().unwrap();
    let taken = state.wait_for(|state| matches!(state, LeaseState::Taken(_)));
    assert_contains(
        &format!("{:?}", *taken.await.unwrap()),
        &[
            "has claimed database",
            "one_test",
            "from localhost",
            "so this one stops",
        ],
    );
}

#[tokio::test]
async fn a_dump_that_locks_the_tables_does_not_end_the_lease() {
    let (server, settings) = server().await;
    let front = Front::new();
    let second = Front::new();
    let board = StatusBoard::new();
    let first = front.started(&settings).await;
    let mut dump = server.connect().await.unwrap();
    dump.query_drop("LOCK TABLES one_test.onepod_lease READ")
        .await
        .unwrap();
    let story = async {
        waits(&board, &["although the lease"]).await;
        assert_eq!(lease(&first), LeaseState::Held);
        dump.query_drop("UNLOCK TABLES").await.unwrap();
        waits(&board, &["corrupt it. This one continues"]).await;
        assert_eq!(lease(&first), LeaseState::Held);
    };
    second.waiting(&settings, &board, story).await;
}

#[tokio::test]
async fn waits_for_active_sessions_of_other_clients() {
    let (server, settings) = server().await;
    let front = Front::new();
    let board = StatusBoard::new();
    // A front-end that does not know the lease, such as one on a machine.
    let foreign = Conn::new(login_over_tcp(&server)).await.unwrap();
    let story = async {
        let session = format!("number {} of one@localhost", foreign.id());
        let cause = waits(&board, &[&session]).await;
        assert_contains(&cause, &["one_test", "of their own"]);
        assert!(!front.paths.one_auth().exists());
        foreign.disconnect().await.unwrap();
    };
    tokio::join!(front.start(&settings, &board), story).0.unwrap();
}

#[tokio::test]
async fn a_takeover_ends_only_the_sessions_of_its_predecessor() {
    let (server, settings) = server().await;
    let front = Front::new();
    let second = Front::new();
    let proxy = Proxy::start(&server).await;
    let changed = [("DB_PORT", proxy.port.as_str()), ("ONEPOD_LEASE_DURATION", "5")];
    let _first = front.started(&self::settings(&server, &changed)).await;
    let socket = front.paths.root().join("run/mysqld/mysqld.sock");
    let of_first = Conn::new(login().socket(socket.to_str())).await.unwrap();
    // The same user, from the same address.
    let monitoring = Conn::new(login_over_tcp(&server)).await.unwrap();

    proxy.frozen.send_replace(true);
    let _second = second.started(&settings).await;
    let sessions: Vec<u32> = server
        .query("SELECT id FROM information_schema.processlist")
        .await;
    assert!(sessions.contains(&monitoring.id()));
    assert!(!sessions.contains(&of_first.id()));
}

#[tokio::test]
async fn the_lease_is_renewed_while_the_main_thread_is_blocked() {
    let (server, _) = server().await;
    let front = Front::new();
    let settings = settings(&server, &[("ONEPOD_LEASE_DURATION", "5")]);
    let _prepared = front.started(&settings).await;
    // As a read of a stalled volume does.
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let renewed = soon("renewals", async || {
                let renewals: Vec<u64> = server.query("SELECT beat FROM one_test.onepod_lease").await;
                (renewals[0] >= 4).then_some(())
            });
            tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()
                .unwrap()
                .block_on(renewed);
        });
    });
}

#[tokio::test]
async fn waits_for_the_privilege_to_create_the_lease() {
    let (server, settings) = server().await;
    server
        .administer(&["REVOKE CREATE ON one_test.* FROM one@'%'"])
        .await;
    let front = Front::new();
    let board = StatusBoard::new();
    let story = async {
        waits(&board, &["GRANT ALL"]).await;
        server.administer(&["GRANT ALL ON one_test.* TO one@'%'"]).await;
    };
    tokio::join!(front.start(&settings, &board), story).0.unwrap();
}

// Both lose their connections, and the waiting one reconnects faster: it must not take what the holder still uses.
#[tokio::test]
async fn the_holder_keeps_its_lease_when_the_server_restarts() {
    let (server, settings) = server().await;
    let front = Front::new();
    let second = Front::new();
    let first_board = StatusBoard::new();
    let board = StatusBoard::new();
    let first = front.start(&settings, &first_board).await.unwrap();
    let becomes = async |state| {
        let what = format!("the lock of the first is {state:?}");
        soon(&what, async || (lock(&first_board) == Some(state)).then_some(())).await;
    };
    let story = async {
        waits(&board, &["two front-ends"]).await;
        server.kill();
        becomes(DatabaseLock::Lost).await;
        server.start().await;
        becomes(DatabaseLock::Held).await;
        assert_ne!(lock(&board), Some(DatabaseLock::Held));
        first.database.release().await;
    };
    let (prepared, ()) = tokio::join!(second.start(&settings, &board), story);
    prepared.unwrap();
}

#[tokio::test]
async fn a_volume_has_one_front_end_at_a_time() {
    let front = Front::new();
    let settings = settle(&[]);
    let holder = front.started(&settings).await;
    let board = StatusBoard::new();
    let story = async {
        let cause = soon("the first is named", async || waits_for(&board, "layout")).await;
        assert_contains(&cause, &[&pod(), "var/lib/one"]);
        drop(holder);
    };
    let _holder = tokio::join!(front.start(&settings, &board), story).0.unwrap();

    std::fs::remove_file(front.paths.root().join("var/lib/one/.onepod/volume.lock")).unwrap();
    let board = StatusBoard::new();
    let story = soon("the wait", async || waits_for(&board, "layout"));
    front.waiting(&settings, &board, story).await;
}

#[tokio::test]
async fn refuses_a_database_before_anything_is_changed() {
    struct Case<'a> {
        statements: &'a [String],
        class: &'a str,
        schema: Option<&'a str>,
        parts: &'a [&'a str],
    }
    let (server, settings) = server().await;
    let foreign = ["wp_posts", "wp_users"].map(|table| format!("CREATE TABLE {table} (id INT)"));
    let mut unversioned = in_use("7.0.0");
    unversioned.truncate(8);
    let cases = [
        Case {
            statements: &in_use("7.4.0"),
            class: "newer",
            schema: Some("7.4.0"),
            parts: &["schema 7.4.0", "needs schema 7.0.0", "restore a dump"],
        },
        Case {
            statements: &foreign,
            class: "foreign",
            schema: None,
            parts: &["wp_posts, wp_users", "DB_NAME"],
        },
        Case {
            statements: &unversioned,
            class: "unversioned",
            schema: None,
            parts: &["db_versioning", "restore a dump"],
        },
    ];
    for Case {
        statements,
        class,
        schema,
        parts,
    } in cases
    {
        server.recreate("one_test", "", statements).await;
        let front = Front::new();
        let board = StatusBoard::new();
        let error = front.start(&settings, &board).await.unwrap_err().to_string();
        assert_contains(&error, &[&["one_test"][..], parts].concat());
        assert!(!error.contains(PASSWORD));
        assert!(!front.paths.one_auth().exists());
        let view = board.database().unwrap();
        assert_eq!((view.class.as_str(), view.schema.as_deref()), (class, schema));
        assert!(view.version.unwrap().starts_with("MariaDB "));
    }
}

#[tokio::test]
async fn waits_with_an_empty_database_under_a_used_volume() {
    let (server, _) = server().await;
    server.recreate("one_test", "", &in_use("7.0.0")).await;
    let front = Front::new();
    let board = StatusBoard::new();
    front.volume(".one/one_auth", "oneadmin:kept\n");
    front.volume(".one/sunstone_auth", "serveradmin:s\n");
    let settings = settings(&server, &[("DB_NAME", "other")]);
    let story = waits(&board, &["is empty"]);
    let reason = front.waiting(&settings, &board, story).await;
    assert_contains(
        &reason,
        &[
            "\"other\"",
            "OpenNebula's tables in one_test",
            "DB_NAME",
            "ONEPOD_START_EMPTY",
        ],
    );
    assert_eq!(board.database().unwrap().class, "empty");
}
