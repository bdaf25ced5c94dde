//! Lets the guests work at the same time. A guest that fails takes no further part, so that one run reports the failures of all guests.

use std::sync::Mutex;
use std::{iter, mem, thread};

use anyhow::{Context as _, Result, anyhow, ensure};

use super::guest::Guest;
use super::plan::{Plan, Role};
use super::site::Site;

/// More guests at a time would only compete for the processors.
const WORKERS: usize = 6;

pub(super) struct Fleet {
    guests: Vec<Guest>,
    failures: Vec<String>,
}

impl Fleet {
    pub(super) fn new(plans: Vec<Plan>) -> Self {
        let numbered = plans.into_iter().enumerate();
        Self {
            guests: numbered.map(|(number, plan)| Guest::new(number, plan)).collect(),
            failures: Vec::new(),
        }
    }

    pub(super) fn guest(&mut self, role: Role) -> Result<&mut Guest> {
        let guest = self.guests.iter_mut().find(|guest| guest.plan.role == role);
        guest.with_context(|| format!("the guest for {role:?} has failed"))
    }

    pub(super) fn each(
        &mut self,
        site: Site<'_>,
        work: impl Fn(&mut Guest, Site<'_>) -> Result<()> + Sync,
    ) -> Result<()> {
        let queue = Mutex::new(mem::take(&mut self.guests).into_iter());
        let run = |mut guest: Guest| match work(&mut guest, site) {
            Ok(()) => Ok(guest),
            Err(error) => {
                println!("{guest} FAILED: {error:#}\n{}", guest.diagnosis(site));
                Err(format!("{guest}: {error:#}"))
            }
        };
        let worker = || {
            iter::from_fn(|| queue.lock().ok()?.next())
                .map(run)
                .collect::<Vec<_>>()
        };
        let results = thread::scope(|scope| {
            let workers = [(); WORKERS].map(|()| scope.spawn(worker));
            workers.map(thread::ScopedJoinHandle::join)
        });
        for outcomes in results {
            for outcome in outcomes.map_err(|_| anyhow!("a worker has panicked"))? {
                match outcome {
                    Ok(guest) => self.guests.push(guest),
                    Err(failure) => self.failures.push(failure),
                }
            }
        }
        self.guests.sort_by_key(|guest| guest.number);
        Ok(())
    }

    /// Adds the guests' failures to the result of the scenario's steps.
    pub(super) fn conclude(mut self, steps: Result<()>) -> Result<()> {
        self.failures
            .extend(steps.err().map(|error| format!("{error:#}")));
        ensure!(self.failures.is_empty(), "{}", self.failures.join("\n"));
        Ok(())
    }
}
