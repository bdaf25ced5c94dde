//! The front-end and MariaDB of compose.yaml.

use anyhow::{Result, ensure};
use attributes::docker;
use support::opennebula::{Value, call};

use crate::engine::{Engine, log_in};
use crate::{docker, download, pages};

const FRONT_END: &str = "opennebula-opennebula-1";
const DATABASE: &str = "opennebula-mariadb-1";

#[docker]
fn stop_during_an_import_back_up_and_restore(engine: &Engine) -> Result<()> {
    for same in [pages::COMPOSE_HEADER, pages::COMPOSE_OF_README] {
        ensure!(same.text()? == pages::COMPOSE_UP.text()?, "{same:?}");
    }
    let session = log_in(&engine.run(pages::COMPOSE_UP)?)?;
    let image = download::stop_during_import(engine, &session, FRONT_END, pages::COMPOSE_STOP)?;
    let ended = |name: &str| {
        engine.sh(&format!(
            "date +%s%N --date \"$(docker inspect --format '{{{{.State.FinishedAt}}}}' {name})\""
        ))
    };
    ensure!(
        ended(FRONT_END)? < ended(DATABASE)?,
        "MariaDB has stopped before the front-end"
    );

    engine.run(pages::COMPOSE_BACK_UP)?;
    download::check_ready(&session, image)?;

    // The remedy for an interrupted first start must not harm a server in use.
    engine.run(pages::COMPOSE_FIRST_START)?;
    engine.wait_for_log(DATABASE, "not initialized again")?;
    download::check_ready(&session, image)?;

    engine.sh("docker compose down --volumes --timeout 0")?;
    engine.run(pages::COMPOSE_RESTORE)?;
    download::check_ready(&session, image)?;

    let group = call(&session, "one.group.allocate", &[Value::Text("after-the-backup")])?;
    engine.run(pages::COMPOSE_OVERWRITE)?;
    download::check_ready(&session, image)?;
    let gone = call(&session, "one.group.info", &[Value::Int(group.parse()?)]);
    ensure!(gone.is_err_and(|error| error.to_string().contains("Error getting group")));
    Ok(())
}
