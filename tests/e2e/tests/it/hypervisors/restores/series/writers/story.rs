//! What happens to one or two guests before and after the backup. The seed alone decides it.

use std::fmt;

use anyhow::{Context as _, Result, ensure};
use rand::prelude::*;
use support::opennebula::Value::{Int, Text};
use support::opennebula::text;
use support::random::word;

use super::super::markers::{self, Marker};
use super::super::site::{Site, Storage};
use super::super::vm::State::{self, Done, Hold, PoweredOff, Running, Undeployed};
use super::machine::{Machine, Place, persistent_disk};
use crate::cluster::until;
use crate::hypervisors::cloud::{TENANTS, TIMEOUT, as_tenant};

#[derive(Debug, Clone, Copy)]
enum Plot {
    /// A persistent image passes from the first guest to the second.
    Passing(Passing),
    Migration {
        is_live: bool,
    },
    /// The guest has this state at the backup, and is undeployed at the restore.
    Undeployment {
        from: State,
    },
    /// The guest is on hold all the time.
    Waiting,
}

#[derive(Debug, Clone, Copy)]
struct Passing {
    giver_at_backup: State,
    /// Otherwise it detaches the image.
    is_giver_terminated: bool,
    /// Otherwise it runs at the backup, and attaches the image.
    is_taker_new: bool,
    place_of_taker: Place,
    taker_at_restore: State,
}

pub(super) struct Story {
    owner: &'static str,
    storage: Storage,
    plot: Plot,
    first: Option<Machine>,
    second: Option<Machine>,
    /// The persistent image, with its markers.
    image: Option<(i64, Vec<Marker>)>,
}

pub(super) fn draw(random: &mut StdRng) -> Vec<Story> {
    let local = [Storage::LocalQcow2, Storage::LocalRaw][random.random_range(0..2)];
    let mut plots = Vec::new();
    for storage in [local, Storage::Shared, Storage::Ceph] {
        let mut states = [Hold, Running, PoweredOff];
        states.shuffle(random);
        for (giver_at_backup, is_taker_new) in states.into_iter().zip([true, false]) {
            let passing = Passing {
                giver_at_backup,
                is_giver_terminated: giver_at_backup == Hold || random.random(),
                is_taker_new,
                place_of_taker: if random.random() { Place::New } else { Place::Old },
                taker_at_restore: if random.random() { Running } else { PoweredOff },
            };
            plots.push((storage, Plot::Passing(passing)));
        }
    }
    // The local disk of an undeployed guest is lost with the front-end's volume, and so are the local images.
    let is_live = random.random();
    plots.extend([
        (Storage::Shared, Plot::Migration { is_live }),
        (Storage::Ceph, Plot::Migration { is_live: !is_live }),
        (Storage::Ceph, Plot::Undeployment { from: Undeployed }),
        (
            Storage::Ceph,
            Plot::Undeployment {
                from: if random.random() { Hold } else { Running },
            },
        ),
        (Storage::Ceph, Plot::Waiting),
    ]);
    let story = |(storage, plot)| Story {
        owner: TENANTS[random.random_range(0..TENANTS.len())],
        storage,
        plot,
        first: None,
        second: None,
        image: None,
    };
    plots.into_iter().map(story).collect()
}

impl fmt::Display for Story {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} on {:?}", self.plot, self.storage)
    }
}

impl Story {
    pub(super) fn machines(&mut self) -> impl Iterator<Item = &mut Machine> {
        self.first.iter_mut().chain(&mut self.second)
    }

    pub(super) fn before_backup(&mut self, site: Site<'_>) -> Result<()> {
        let (state, disks) = match self.plot {
            Plot::Passing(passing) => {
                let image = self.create_image(site)?;
                self.image = Some((image, Vec::new()));
                if !passing.is_taker_new {
                    let taker = Machine::create(site, self.owner, self.storage, "")?;
                    self.second.insert(taker).start(site, Place::Old)?;
                }
                (passing.giver_at_backup, persistent_disk(image))
            }
            Plot::Migration { .. } => (Running, String::new()),
            Plot::Undeployment { from } => (from, String::new()),
            Plot::Waiting => (Hold, String::new()),
        };
        let first = self
            .first
            .insert(Machine::create(site, self.owner, self.storage, &disks)?);
        if state != Hold {
            first.start(site, Place::Old)?;
            if let Some((_, markers)) = &mut self.image {
                markers.push(first.mark_persistent_disk(site, 1)?);
            }
            first.bring(site, state)?;
        }
        Ok(())
    }

    pub(super) fn after_backup(&mut self, site: Site<'_>) -> Result<()> {
        println!("{self}");
        let first = self.first.as_mut().context("no guest")?;
        match self.plot {
            Plot::Passing(passing) => self.pass_image(site, passing),
            Plot::Migration { is_live } => {
                first.migrate(site, Place::New, is_live)?;
                first.start(site, Place::New)
            }
            Plot::Undeployment { from: Undeployed } | Plot::Waiting => Ok(()),
            Plot::Undeployment { .. } => {
                first.start(site, Place::Old)?;
                first.bring(site, Undeployed)
            }
        }
    }

    /// The taker's disk can have a new image by now. If the restore could not know that it was attached, the old image has the markers.
    pub(super) fn expect_image(&self, site: Site<'_>) -> Result<()> {
        let (Some((old, markers)), Some(taker)) = (&self.image, &self.second) else {
            return Ok(());
        };
        let image = self.wait_for_image(site, taker.image.unwrap_or(*old))?;
        let source = text(&image, "SOURCE");
        match self.storage {
            Storage::Ceph => markers::expect(&site.hosts.second, &format!("rbd:{source}"), markers),
            _ => markers::expect_on_front_end(site.release, source, markers),
        }
        .with_context(|| self.to_string())
    }

    fn pass_image(&mut self, site: Site<'_>, passing: Passing) -> Result<()> {
        let image = self.image.as_ref().context("no image")?.0;
        let giver = self.first.as_mut().context("no guest")?;
        if passing.is_giver_terminated {
            giver.bring(site, Done)?;
        } else {
            giver.detach(site)?;
        }
        self.wait_for_image(site, image)?;
        let taker = if let Some(taker) = &mut self.second {
            if passing.place_of_taker == Place::New {
                taker.migrate(site, Place::New, false)?;
            }
            taker.attach(site, image)?;
            taker
        } else {
            let disk = persistent_disk(image);
            self.second
                .insert(Machine::create(site, self.owner, self.storage, &disk)?)
        };
        taker.start(site, passing.place_of_taker)?;
        let (_, markers) = self.image.as_mut().context("no image")?;
        markers.push(taker.mark_persistent_disk(site, 2)?);
        taker.bring(site, passing.taker_at_restore)
    }

    fn create_image(&self, site: Site<'_>) -> Result<i64> {
        let template = format!(
            "NAME={}\nTYPE=DATABLOCK\nPERSISTENT=YES\nSIZE=2\nFORMAT={}",
            word(8),
            self.storage.format()
        );
        let arguments = [Text(&template), Int(self.storage.image_datastore())];
        let id = as_tenant(site.release, self.owner, "one.image.allocate", &arguments)?.parse()?;
        self.wait_for_image(site, id)?;
        Ok(id)
    }

    /// Returns the XML of the image, as its owner gets it once no guest has the image.
    fn wait_for_image(&self, site: Site<'_>, id: i64) -> Result<String> {
        until(&format!("the image {id}"), TIMEOUT, || {
            let image = as_tenant(site.release, self.owner, "one.image.info", &[Int(id)])?;
            ensure!(text(&image, "STATE") == "1", "{image}");
            Ok(image)
        })
    }
}
