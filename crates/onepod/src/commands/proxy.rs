//! `onepod proxy`: encrypts the database connections of the vendor's tools while no front-end runs, in maintenance mode.

use std::env;
use std::os::unix::net::UnixStream;
use std::process::ExitCode;

use onepod_os::paths::Paths;
use onepod_os::process::signals::StopRequests;
use onepod_prepare::database;
use onepod_settings as settings;

use super::{CommandResult, print, usage};

pub(crate) async fn run(paths: &Paths) -> CommandResult {
    let settings = settings::load(env::vars_os()).map_err(usage)?;
    if UnixStream::connect(paths.control()).is_ok() {
        return Err("a front-end runs in this container and has this proxy already".into());
    }
    let Some(proxy) = database::start_proxy(&settings, paths, None)? else {
        print("the database needs no encryption (DB_TLS), so no proxy is needed\n");
        return Ok(ExitCode::SUCCESS);
    };
    print(&format!(
        "connections to {} are encrypted and go to {}\n",
        proxy.socket().display(),
        database::describe(&settings, paths)
    ));
    StopRequests::listen()?.next().await;
    Ok(ExitCode::SUCCESS)
}
