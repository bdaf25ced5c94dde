//! Programs that oned starts, and guacd.
//!
//! A driver says `INIT SUCCESS`, does its job and ends when oned's pipe closes. guacd accepts connections and speaks no
//! protocol.

use std::io::{self, Read, Write as _};
use std::net::{TcpListener, UdpSocket};
use std::sync::Arc;

use crate::config::Config;
use crate::db::Db;
use crate::log::Log;
use crate::oned::{self, server::bind};
use crate::place::Directories;
use crate::template;

fn read_to_end(mut stream: impl Read) {
    let mut buffer = [0; 1024];
    while stream.read(&mut buffer).is_ok_and(|n| n > 0) {}
}

/// A driver without a job.
pub(crate) fn idle() -> u8 {
    println!("INIT SUCCESS -");
    let _ = io::stdout().flush();
    read_to_end(io::stdin());
    0
}

/// `one_vmm_exec` has no job either, but ends at an option that it does not know. Long options may be abbreviated.
/// It says nothing, because the real driver's standard error is discarded.
pub(crate) fn virtual_machines(arguments: &[String]) -> u8 {
    const OPTIONS: [&str; 7] = [
        "retries", "threads", "local", "delegate", "shell", "parallel", "timeout",
    ];
    for option in arguments
        .iter()
        .filter_map(|argument| argument.strip_prefix("--"))
    {
        let name = option.split('=').next().unwrap_or_default();
        if !OPTIONS.iter().any(|known| known.starts_with(name)) {
            return 255;
        }
    }
    idle()
}

/// Accepts connections and keeps them open.
fn hold_connections(listener: TcpListener) {
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            std::thread::spawn(move || read_to_end(stream));
        }
    });
}

fn option(arguments: &[String], flag: &str, default: &str) -> String {
    let at = arguments.iter().position(|argument| argument == flag);
    let value = at.and_then(|at| arguments.get(at + 1));
    value.map_or_else(|| default.to_owned(), Clone::clone)
}

/// `one_hm -p 2101 -l 2102 -b 127.0.0.1`: the publisher and the reply socket of the hook manager.
pub(crate) fn hook_manager(arguments: &[String]) -> u8 {
    let address = option(arguments, "-b", "127.0.0.1");
    for (flag, default) in [("-p", "2101"), ("-l", "2102")] {
        let port = option(arguments, flag, default);
        match bind(&address, &port) {
            Ok(listener) => hold_connections(listener),
            Err(_) => return 255,
        }
    }
    idle()
}

/// `guacd -f -b ADDRESS -l PORT`
pub(crate) fn guacd(arguments: &[String]) -> u8 {
    let address = option(arguments, "-b", "127.0.0.1");
    let port = option(arguments, "-l", "4822");
    let id = std::process::id();
    match bind(&address, &port) {
        Ok(listener) => {
            eprintln!("guacd[{id}]: INFO: Listening on host {address}, port {port}");
            listener.incoming().for_each(drop);
            0
        }
        Err(why) => {
            eprintln!("guacd[{id}]: ERROR: Unable to bind to {address}, port {port}: {why}");
            1
        }
    }
}

/// The monitor daemon: listens on 4124 with TCP and UDP and writes monitor.log.
pub(crate) fn monitord() -> u8 {
    let place = Directories::from_environment();
    let Ok(conf) = Config::read(&place.etc().join("monitord.conf")) else {
        return 255;
    };
    let log = if conf.is("LOG", "SYSTEM", "file", "file") {
        Log::file(&place.log().join("monitor.log"))
    } else {
        Ok(Log::stderr())
    };
    // Without its log it does not start, and then neither does oned.
    let Ok(log) = log.map(Arc::new) else { return 255 };
    log.info("MON", "Init Monitor Log system");
    log.info(
        "MON",
        &conf.banner("Starting Monitor Daemon", "Monitor Configuration File"),
    );
    let address = conf.get_in("NETWORK", "ADDRESS", "0.0.0.0");
    let port = conf.get_in("NETWORK", "PORT", "").parse().unwrap_or(4124);
    let listeners =
        TcpListener::bind((address, port)).and_then(|tcp| Ok((tcp, UdpSocket::bind((address, port))?)));
    let Ok((tcp, udp)) = listeners else {
        log.error("MON", &format!("Could not bind {address} port {port}"));
        return 255;
    };
    let _pool = match own_pool(&place, &conf) {
        Ok(pool) => pool,
        Err(error) => {
            log.error(
                "MON",
                &format!("Could not open connect to database server: {error}"),
            );
            return 255;
        }
    };
    let hosts = Arc::clone(&log);
    std::thread::spawn(move || {
        for mut stream in tcp.incoming().flatten() {
            let hosts = Arc::clone(&hosts);
            std::thread::spawn(move || {
                let mut message = String::new();
                if stream.read_to_string(&mut message).is_ok() {
                    receive(&message, &hosts);
                }
            });
        }
    });
    let hosts = Arc::clone(&log);
    std::thread::spawn(move || {
        let mut buffer = vec![0; 65536];
        while let Ok(length) = udp.recv(&mut buffer) {
            receive(
                &String::from_utf8_lossy(buffer.get(..length).unwrap_or_default()),
                &hosts,
            );
        }
    });
    log.info("DrM", "Loading drivers.");
    for driver in conf.vectors("IM_MAD") {
        let name = template::get(driver, "NAME").unwrap_or_default();
        log.info("DrM", &format!("Loading driver: {name}"));
        log.info("DrM", &format!("\tDriver loaded: {name}"));
    }
    log.info("HMM", "Raft status: SOLO");
    idle();
    log.info("MON", "All monitor drivers finalized, exiting");
    0
}

/// Logs a hypervisor's message as the real daemon does: `TYPE STATUS HOST TIME PAYLOAD`. Its data are not stored.
fn receive(message: &str, log: &Log) {
    let words: Vec<&str> = message.split_whitespace().collect();
    match words.as_slice() {
        ["MONITOR_HOST", "SUCCESS", host, _, _] => {
            log.info("HMM", &format!("Successfully monitored host: {host}"));
        }
        [word] => log.info("MDP", &format!("Received UNDEFINED msg: {word}")),
        _ => {}
    }
}

/// monitord's own connections to the database of oned.conf; `None` for sqlite.
fn own_pool(place: &Directories, conf: &Config) -> Result<Option<Db>, String> {
    let config = Config::load(place)?;
    if config.get_in("DB", "BACKEND", "") != "mysql" {
        return Ok(None);
    }
    let held = oned::held_connections(conf.get_in("DB", "CONNECTIONS", "15"));
    Ok(Some(Db::mysql(oned::mysql_address(&config), held)?))
}
