//! Whether this front-end may change what a copy of its cloud would have too: images, the disks of guests without a host, and backups.
//! No record says whose those are, so the hosts decide.

use onepod_os::files;

use super::admit::{LISTING_TIMEOUT, establish, in_service};
use super::{Shared, State};

/// Tenants read these in the errors of their images and guests.
const FOREIGN: &str =
    "another installation manages hosts of this cloud, and may use the same storage: see `onepod status`";
const UNKNOWN: &str = "no host has answered since the restore, so another installation may use the same storage: see `onepod recover`";

pub(super) async fn expect_own_files(shared: &Shared) -> Result<(), String> {
    expect_own_backups(shared).await?;
    let unexamined = files::read_text(&shared.paths.unexamined_hosts()).map_err(|error| error.to_string())?;
    if shared.claims_hosts && is_cut_off(&shared.state.borrow(), &unexamined.unwrap_or_default()) {
        return Err(UNKNOWN.to_owned());
    }
    Ok(())
}

/// A restored cloud whose hosts are all down still needs backups, and writes them under an id of its own.
pub(super) async fn expect_own_backups(shared: &Shared) -> Result<(), String> {
    if !shared.claims_hosts {
        return Ok(());
    }
    if shared.state.borrow().listed_at.is_none() {
        shared.list_again(LISTING_TIMEOUT).await;
    }
    // A contest covers all hosts, so just after a start it is enough to wait for one.
    let unchecked = {
        let state = shared.state.borrow();
        let is_open =
            |id: &i32| state.is_undecided(*id) || !(has_own_host(&state) || state.standings.contains_key(id));
        in_service(&state).find(|id| !state.hosts[id].is_shared && is_open(id))
    };
    if let Some(id) = unchecked {
        establish(id, shared).await;
    }
    if has_lost_a_host(&shared.state.borrow()) {
        return Err(FOREIGN.to_owned());
    }
    Ok(())
}

/// A host that this cloud has never had in service was added by mistake, and shows no common past.
fn has_lost_a_host(state: &State) -> bool {
    let mut hosts = state.hosts.iter();
    hosts.any(|(id, host)| state.has_yielded(*id) && !state.is_own(*id) && !host.is_new && !host.is_shared)
}

/// A firewall can hide from a restored cloud that its original runs. `unexamined` has the name of a host in each line.
fn is_cut_off(state: &State, unexamined: &str) -> bool {
    let is_silent = |id: i32| unexamined.lines().any(|name| name == state.hosts[&id].name);
    !has_own_host(state) && in_service(state).any(|id| is_silent(id) && !state.hosts[&id].is_new)
}

fn has_own_host(state: &State) -> bool {
    state.hosts.keys().any(|id| state.is_own(*id))
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;

    use super::super::Standing;
    use super::super::listing::Listed;
    use super::super::record::FrontEndId;
    use super::super::yielded::{Entry, Service};
    use super::*;
    use crate::HostState;

    /// A letter for each host, which is also its name: `o` is own, `y` is yielded, `n` is new and yielded, `s` is shared, `u` is
    /// unreachable, and `x` is switched off.
    fn state(letters: &str) -> State {
        let mut state = State::default();
        for (id, letter) in (0..).zip(letters.chars()) {
            let is_offline = "ynx".contains(letter);
            let host = Listed {
                name: letter.into(),
                state: if is_offline {
                    HostState::Offline
                } else {
                    HostState::Monitored
                },
                is_shared: letter == 's',
                is_new: letter == 'n',
            };
            state.hosts.insert(id, host);
            if letter == 'o' {
                let (recorded_run, at) = (String::new(), Instant::now());
                state.standings.insert(id, Standing::Own { recorded_run, at });
            } else if "yn".contains(letter) {
                let (manager, before) = (FrontEndId::new("a", 1, "other", None), Service::Enabled);
                let yielded = state.yielded.get_or_insert_default();
                yielded.hosts.insert(id, Entry { manager, before });
            }
        }
        state
    }

    #[test]
    fn one_lost_host_is_enough() {
        for (hosts, expected) in [
            ("yy", true),
            ("yo", true),
            ("ys", true),
            ("yu", true),
            ("no", false),
            ("ou", false),
        ] {
            assert_eq!(has_lost_a_host(&state(hosts)), expected, "{hosts}");
        }
    }

    #[test]
    fn a_restored_cloud_must_have_reached_a_host() {
        for (hosts, unexamined, expected) in [
            ("uu", "u", true),
            ("uo", "u", false),
            ("x", "x", false),
            ("u", "", false),
        ] {
            assert_eq!(
                is_cut_off(&state(hosts), unexamined),
                expected,
                "{hosts} {unexamined}"
            );
        }
    }
}
