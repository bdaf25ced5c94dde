//! Plain oned and the front-end side by side, each in namespaces of its own. They take turns at short tasks, so that a machine whose
//! speed drifts slows both alike.

use std::io::{BufRead as _, BufReader, Write as _};
use std::iter::repeat_n;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use support::wait::until;

use super::Bench;
use super::front_end::{Args, Figures, Setup, isolated_with};

const CONNECT_TIMEOUT: Duration = Duration::from_mins(2);

/// Runs `bench VERB` for both setups, and gives each of them every task in each round. Returns the figures of both.
pub(super) fn take_turns(
    verb: &str,
    rootfs: &Path,
    bench: &Bench,
    tasks: &[&str],
    rounds: usize,
) -> Result<Figures> {
    take_turns_in_phases(verb, rootfs, bench, &[(tasks, rounds)])
}

/// Tasks, and the number of their rounds.
type Phase<'a> = (&'a [&'a str], usize);

/// The same with several phases. All rounds of a phase come before the next one.
pub(super) fn take_turns_in_phases(
    verb: &str,
    rootfs: &Path,
    bench: &Bench,
    phases: &[Phase<'_>],
) -> Result<Figures> {
    let folder = tempfile::tempdir()?;
    let socket = folder.path().join("turns");
    let listener = UnixListener::bind(&socket)?;
    listener.set_nonblocking(true)?;
    let turns = format!("--turns={}", socket.display());
    thread::scope(|scope| {
        let sides = [Setup::Plain, Setup::Onepod].map(|setup| {
            let options = [format!("--setup={setup}"), turns.clone()];
            scope.spawn(move || isolated_with(verb, rootfs, bench, &options))
        });
        let directed = direct(&listener, phases);
        let mut figures = Figures::new();
        for side in sides {
            figures.extend(side.join().map_err(|_| anyhow!("a side has panicked"))??);
        }
        directed.map(|()| figures)
    })
}

/// The sides end when this closes their connections.
fn direct(listener: &UnixListener, phases: &[Phase<'_>]) -> Result<()> {
    let accept = || {
        until("a side", CONNECT_TIMEOUT, || {
            Ok(BufReader::new(listener.accept()?.0))
        })
    };
    let mut sides = [accept()?, accept()?];
    sides.iter_mut().try_for_each(wait_until_idle)?;
    for tasks in phases
        .iter()
        .flat_map(|(tasks, rounds)| repeat_n(*tasks, *rounds))
    {
        for task in tasks {
            for side in &mut sides {
                writeln!(side.get_ref(), "{task}")?;
                wait_until_idle(side)?;
            }
        }
        sides.reverse();
    }
    Ok(())
}

fn wait_until_idle(side: &mut BufReader<UnixStream>) -> Result<()> {
    ensure!(side.read_line(&mut String::new())? > 0, "a side has ended");
    Ok(())
}

/// One side's connection to [`take_turns`]. A side connects before it prepares its cloud, so that a failure ends the wait for it.
pub(super) struct Turns(UnixStream);

impl Turns {
    pub(super) fn connect(args: &Args) -> Result<Self> {
        Ok(Self(UnixStream::connect(
            args.turns.as_ref().context("--turns is missing")?,
        )?))
    }

    /// Does each task that arrives, until the last round is over.
    pub(super) fn serve(self, mut work: impl FnMut(&str) -> Result<()>) -> Result<()> {
        writeln!(&self.0)?;
        for task in BufReader::new(&self.0).lines() {
            let task = task?;
            work(&task).context(task)?;
            writeln!(&self.0)?;
        }
        Ok(())
    }
}
