//! The simulated core daemon: its start in the observed order, and its stop.
//!
//! A failed start exits with 255 and the real daemon's message on stderr; it removes the lock file, which a kill leaves
//! behind. It always runs in the foreground. Out of scope: high availability (a server id on an existing database starts alone),
//! federation, gRPC.

use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use signal_hook::consts::{SIGINT, SIGTERM};

use crate::clock;
use crate::config::Config;
use crate::db::{Db, DbError, MysqlAddress};
use crate::log::Log;
use crate::place::Directories;
use crate::release::Release;
use crate::store::Store;

pub(crate) mod bootstrap;
mod calls;
mod drivers;
mod encryption;
mod managers;
mod scheduler;
pub(crate) mod server;
pub(crate) mod session;

use drivers::Drivers;

/// The fixed wait before monitord and XML-RPC.
const SETTLE_SECONDS: f64 = 2.5;
/// The duration of every stop.
const STOP_SECONDS: f64 = 6.0;

/// A running daemon, shared by its threads.
pub(crate) struct Oned {
    place: Directories,
    config: Config,
    release: Release,
    log: Log,
    store: Store,
    /// Calls and the scheduler change objects one at a time.
    turn: Mutex<()>,
    /// Whether a call may have created work for the scheduler since its last round.
    was_changed: AtomicBool,
    downloads: calls::Downloads,
}

/// The program `oned`: returns the exit code.
pub(crate) fn main(arguments: &[String]) -> u8 {
    const USAGE: &str = "Usage: oned [-h] [-v] [-f] [-i]";
    let release = Release::installed();
    for argument in arguments {
        match argument.as_str() {
            "-v" | "--version" => {
                println!("OpenNebula {} ()", release.number());
                println!("Simulated for tests; not the software of the OpenNebula project.");
                return 0;
            }
            "-h" | "--help" => {
                println!("{USAGE}");
                return 0;
            }
            "-i" | "--init-db" => {
                // Observed: 0 even when it fails.
                if let Err(message) = start(release, true) {
                    eprintln!("{message}");
                }
                return 0;
            }
            "-f" | "--foreground" => {}
            _ => {
                eprintln!("{USAGE}");
                return 255;
            }
        }
    }
    let lock = Directories::from_environment().lock();
    if create_new(&lock, 0o640).is_err() {
        eprintln!("Error: Cannot start oned, opening lock file {}", lock.display());
        return 255;
    }
    let started = start(release, false);
    if let Err(message) = &started {
        eprintln!("{message}");
    }
    let _ = fs::remove_file(&lock);
    if started.is_ok() { 0 } else { 255 }
}

fn create_new(path: &Path, mode: u32) -> std::io::Result<fs::File> {
    OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(mode)
        .open(path)
}

fn start(release: Release, bootstrap_only: bool) -> Result<(), String> {
    let place = Directories::from_environment();
    let config = load(&place)?;
    let _ = fs::write(place.var().join("config"), format!("{}\n", config.dump()));
    let hostname = hostname(&config)?;
    let log = open_log(&place, &config)?;
    let name = format!("Starting OpenNebula {} ()", release.number());
    log.info("ONE", &config.banner(&name, "OpenNebula Configuration File"));
    let level = config.get_in("LOG", "DEBUG_LEVEL", "0");
    log.info(
        "ONE",
        &format!("Log level:{level} [0=ERROR,1=WARNING,2=INFO,3=DEBUG,4=DDEBUG,5=DDDEBUG]"),
    );
    log.info("ONE", "Support for xmlrpc-c > 1.31: yes");
    log.info("ONE", &format!("Using hostname: {hostname}"));
    create_key(&place)?;
    let db = open_database(&place, &config, &log)?;
    let server_id = config.get_in("FEDERATION", "SERVER_ID", "-1");
    bootstrap::tables(&db, &release, &log, server_id, bootstrap_only)?;
    if bootstrap_only {
        return Err("Database bootstrap finalized, exiting.\n".to_owned());
    }
    // From here on a signal waits for the end of the start; earlier it ends the process at once.
    let mut signals = signal_hook::iterator::Signals::new([SIGTERM, SIGINT]).map_err(|e| e.to_string())?;
    log.info("ACL", "Starting ACL Manager...");
    log.info("ACL", "ACL Manager started.");
    let store = Store { db };
    bootstrap::pools(&store, &place, &config, &release, &log)?;
    let oned = Arc::new(Oned {
        place,
        config,
        release,
        log,
        store,
        turn: Mutex::new(()),
        was_changed: AtomicBool::new(true),
        downloads: calls::Downloads::default(),
    });
    let mut drivers = Drivers::default();
    managers::load(&oned, &mut drivers)?;
    clock::pause(clock::scaled(SETTLE_SECONDS));
    oned.log.info("InM", "Starting Information Manager...");
    for monitor in oned.config.vectors("IM_MAD") {
        drivers
            .start(&oned.place.mads(), monitor)
            .map_err(|_| "Could not start the Information Manager".to_owned())?;
    }
    oned.log.info("ReM", "Starting Request Manager...");
    let port = oned.config.get("PORT");
    let address = oned.config.get("LISTEN_ADDRESS");
    let listener = server::bind(address, port).map(Arc::new).map_err(|error| {
        oned.log
            .error("ReM", &format!("Cannot bind to {address}:{port} : {error}"));
        "Could not start the Request Manager".to_owned()
    })?;
    server::serve(&oned, &listener);
    oned.log
        .info("ReM", &format!("Starting XML-RPC server, port {port} ..."));
    // Since 7.2. The port is open, the API is not simulated. gRPC takes 0.0.0.0 for all addresses, also those of IPv6.
    let grpc = oned.config.get("GRPC_PORT");
    if !grpc.is_empty() {
        let address = oned.config.get("GRPC_LISTEN_ADDRESS");
        let ipv6 = (address == "0.0.0.0").then(|| server::bind("::", grpc).ok());
        let listener = ipv6
            .flatten()
            .map_or_else(|| server::bind(address, grpc), Ok)
            .map_err(|_| "Could not start the gRPC server".to_owned())?;
        std::thread::spawn(move || listener.incoming().for_each(drop));
    }
    oned.log.info("ReM", "Request Manager started.");
    scheduler::run(&oned, calls::finish_downloads);
    let _ = signals.forever().next();
    server::close(&listener);
    stop(&oned, &mut drivers);
    Ok(())
}

fn load(place: &Directories) -> Result<Config, String> {
    Config::load(place).map_err(|message| {
        println!("{message}");
        "Could not load nebula configuration file.".to_owned()
    })
}

/// HOSTNAME, else the name of the machine, which must resolve.
fn hostname(config: &Config) -> Result<String, String> {
    let configured = config.get("HOSTNAME");
    if !configured.is_empty() {
        return Ok(configured.to_owned());
    }
    let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    match std::net::ToSocketAddrs::to_socket_addrs(&(name.as_str(), 0)) {
        Ok(_) => Ok(name),
        Err(_) => Err(format!(
            "Unable to resolve hostname '{name}': Name or service not known"
        )),
    }
}

fn open_log(place: &Directories, config: &Config) -> Result<Log, String> {
    match config.get_in("LOG", "SYSTEM", "file").to_lowercase().as_str() {
        "std" => Ok(Log::stderr()),
        "syslog" => Log::file(Path::new("/dev/null")).map_err(|e| e.to_string()),
        "file" => Log::file(&place.log().join("oned.log")).map_err(|_| "Error opening log file".to_owned()),
        _ => Err("Unknown LOG_SYSTEM.".to_owned()),
    }
}

/// Creates `.one/one_key` if it is missing, before anything changes the database.
fn create_key(place: &Directories) -> Result<(), String> {
    let key = place.auth().join("one_key");
    if fs::read_to_string(&key).is_ok() {
        return Ok(());
    }
    create_auth_directory(place);
    create_new(&key, 0o600)
        .and_then(|mut file| writeln!(file, "{}", random_hex()))
        .map_err(|_| "Could not load nebula master key file.".to_owned())
}

fn create_auth_directory(place: &Directories) {
    let _ = fs::DirBuilder::new().mode(0o700).create(place.auth());
}

/// 64 random hexadecimal digits.
fn random_hex() -> String {
    session::hex(&rand::random::<[u8; 32]>())
}

fn open_database(place: &Directories, config: &Config, log: &Log) -> Result<Db, String> {
    let db = match config.get_in("DB", "BACKEND", "") {
        "sqlite" => {
            let timeout = config.get_in("DB", "TIMEOUT", "").parse().unwrap_or(2500);
            Db::sqlite(&place.var().join("one.db"), timeout)?
        }
        "mysql" => {
            let connections = config.get_in("DB", "CONNECTIONS", "25");
            let db = Db::mysql(mysql_address(config), held_connections(connections))
                .map_err(|e| format!("Could not open connect to database server: {e}"))?;
            log.info(
                "ONE",
                &format!("Set up {connections} DB connections using encoding utf8mb4"),
            );
            let version = db.value("SELECT VERSION()", &[]).ok().flatten();
            log.info("ONE", &format!("Using {} with:", version.unwrap_or_default()));
            log.info("ONE", "\tJSON queries enabled");
            db
        }
        _ => return Err("DB BACKEND must be sqlite or mysql.".to_owned()),
    };
    log.info("ONE", "Checking database version.");
    Ok(db)
}

/// How many connections are held beside the one that works: the pool, and one more for escaping, less that one.
pub(crate) fn held_connections(configured: &str) -> usize {
    configured.trim().parse().unwrap_or(25)
}

/// The DB vector as an address, with the real daemon's defaults for missing keys.
pub(crate) fn mysql_address(config: &Config) -> MysqlAddress {
    let key = |name: &str, default: &str| config.get_in("DB", name, default).to_owned();
    MysqlAddress {
        server: key("SERVER", "localhost"),
        port: key("PORT", "0").parse().unwrap_or(0),
        user: key("USER", "oneadmin"),
        password: key("PASSWD", "oneadmin"),
        name: key("DB_NAME", "opennebula"),
    }
}

/// Connects to the database of oned.conf, which must exist, for a tool that works beside oned.
pub(crate) fn existing_database(
    place: &Directories,
    config: &Config,
    timeout_ms: u64,
) -> Result<Db, DbError> {
    match config.get_in("DB", "BACKEND", "") {
        "sqlite" => Db::sqlite(&place.var().join("one.db"), timeout_ms),
        _ => Db::existing_mysql(mysql_address(config)),
    }
}

fn stop(oned: &Oned, drivers: &mut Drivers) {
    let begin = std::time::Instant::now();
    oned.log.info("ReM", "Stopping Request Manager...");
    oned.log.info("SCM", "Stopping Scheduler Manager...");
    drivers.stop();
    clock::pause(clock::scaled(STOP_SECONDS).saturating_sub(begin.elapsed()));
    oned.log.info("ONE", "All modules finalized, exiting.\n");
}
