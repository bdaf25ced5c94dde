//! Reads and writes a host's record, with `host.sh`.

use std::time::Duration;

use onepod_os::error::BoxError;

use super::Shared;
use super::decide::{Answer, Basis, Sighting};
use super::question::{Purpose, Reply};
use super::record::{FrontEndId, Record};
use crate::check::key_exchange;
use crate::check::probe::Facts;
use crate::directories::Directories;
use crate::shell::{Shell, quoted};
use crate::with_variables;

/// Longer than the connection, the wait for the lock and the question.
const TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Claim {
    Won,
    /// Another front-end has written its record since the survey.
    Lost,
    /// The host has kept its record, because it cannot write.
    Unwritable,
}

pub(super) async fn survey(
    (id, name): (i32, &str),
    purpose: Purpose,
    shared: &Shared,
) -> Result<Sighting, BoxError> {
    let call = format!("signing {id} {}; survey {}", key_of(id, shared)?, purpose.name());
    let facts = run(name, &call, shared).await?;
    let line = facts.get("record")?;
    if let Ok(reason) = facts.get("cannot-sign")
        && shared.with_filter(|filter| filter.keys.signing_hosts.remove(&id)) == Some(true)
    {
        tracing::info!("hosts: unsigned reports of {name} count until it signs again, because {reason}");
        shared.wants_listing.notify_one();
    }
    let asked = facts.get("asked").ok().and_then(|asked| {
        let (address, port) = asked.split_once(' ')?;
        Some(FrontEndId::new(address, port.parse().ok()?, "", None))
    });
    let is_own_port = asked.as_ref().is_some_and(|asked| {
        facts.get("own-address") == Ok(&asked.address) && asked.port == shared.me.id.port
    });
    let text = facts.get("answer").unwrap_or_default();
    let answer = match Reply::parse(text) {
        Some(reply) if reply.run == shared.me.run => Answer::Myself,
        Some(reply) => Answer::Other(reply),
        None if text == "listener" && is_own_port && !shared.me.has_relay => Answer::Myself,
        None if text == "listener" => Answer::Listener,
        None => Answer::Nobody,
    };
    // A clock that was set back gives a negative number, which counts as no time.
    let unanswered = facts.get("unanswered").ok().and_then(|text| text.parse().ok());
    Ok(Sighting {
        first_word: line.split(' ').next().unwrap_or_default().to_owned(),
        record: Record::parse(line),
        asked,
        answer,
        unanswered: Duration::from_secs(unanswered.unwrap_or(0)),
    })
}

/// After an error, the record may have been written or not.
pub(super) async fn claim(
    (id, name): (i32, &str),
    sighting: &Sighting,
    basis: Basis,
    shared: &Shared,
) -> Result<Claim, BoxError> {
    let replaced = Record::replaced_word(&sighting.replaced_after(basis, &shared.me));
    let mut call = format!(
        "claim {} {replaced} {id} {}",
        quoted(&sighting.first_word),
        key_of(id, shared)?
    );
    if basis.replaces_another() {
        call = format!("{call}; dismiss {id}");
    }
    match run(name, &call, shared).await?.get("claim")? {
        "won" => Ok(Claim::Won),
        "unwritable" => Ok(Claim::Unwritable),
        _ => Ok(Claim::Lost),
    }
}

/// It travels in the script, which no list of the host's processes shows.
fn key_of(id: i32, shared: &Shared) -> Result<String, BoxError> {
    let key = shared.with_filter(|filter| filter.keys.of_host(id));
    Ok(key.ok_or("the hosts have not been listed yet")?)
}

pub(super) async fn run(name: &str, call: &str, shared: &Shared) -> Result<Facts, BoxError> {
    let me = &shared.me;
    let read_path = async || Directories::read(&shared.paths).map(|directories| directories.agent_config());
    let agent_config = shared.agent_config.get_or_try_init(read_path).await?;
    let functions = with_variables(
        include_str!("host.sh"),
        &[
            ("run", &me.run),
            ("own_address", &me.id.address),
            ("own_words", &me.id.words_after_address()),
            ("agent_config", agent_config),
        ],
    );
    let option = key_exchange::cheapest_first(name, &shared.tools).await;
    let options = Vec::from_iter(option.as_deref());
    let output = Shell::new(&shared.tools, TIMEOUT)
        .with_options(&options)
        .output(
            Some(name),
            &["bash", "-c", r#"eval "$(cat)""#],
            &format!("{functions}{call}\n"),
        )
        .await?;
    Ok(Facts::parse(&output))
}
