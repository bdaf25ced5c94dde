//! Asks the hosts and the front-end what they have, with `scan.rb`. The work grows with guests plus hosts: each place reads its local
//! folders and those of its running domains, and only one place reads the rest of a directory that several have.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use one_objects::datastore;
use onepod_hosts::shell::Shell;
use onepod_os::error::BoxError;
use serde::Serialize;
use tokio::sync::{Mutex, MutexGuard, OnceCell, watch};
use tokio::time::{Instant, timeout_at};

use crate::guest::Whereabouts;
use crate::vm::MOVING_DRIVERS;
use crate::{FrontEnd, images};

mod answer;
mod ceph;

pub(crate) use answer::Answer;
use answer::{Directory, MAX_DOCUMENT_BYTES};
pub(crate) use ceph::{Listings, watchers};

/// Enough for 100,000 folders of guests.
const MAX_OUTPUT_BYTES: u64 = 2 << 30;

pub(crate) struct Question<'a> {
    pub(crate) places: BTreeSet<Whereabouts>,
    /// The guests whose `vm.xml` the answers keep.
    pub(crate) wanted: &'a [i32],
    /// The guests that need not be read.
    pub(crate) skipped: BTreeSet<i32>,
    pub(crate) timeouts: Timeouts,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Timeouts {
    /// For all places together.
    pub(crate) places: Duration,
    /// For all pools of Ceph, which are listed meanwhile.
    pub(crate) pools: Duration,
}

pub(crate) type Answers = BTreeMap<Whereabouts, Result<Answer, BoxError>>;

/// The input of `scan.rb`.
#[derive(Debug, Clone, Copy, Default, Serialize)]
struct Request<'a> {
    max_document_bytes: usize,
    /// In ascending order.
    skipped: &'a [i32],
    /// The system datastores of which each place has its own.
    local_datastores: &'a [i32],
    /// The datastores without guests.
    image_datastores: &'a [i32],
    has_domains: bool,
    /// The ids and paths of images to describe.
    images: &'a [(i32, String)],
    /// Asks for the folders of this datastore, and for nothing else.
    only_datastore: Option<i32>,
}

impl Request<'_> {
    fn script(&self) -> Result<String, BoxError> {
        Ok(format!(
            "{}__END__\n{}",
            include_str!("scan.rb"),
            serde_json::to_string(self)?
        ))
    }
}

struct Scan<'a> {
    shell: Shell<'a>,
    /// For shared directories, which must not queue behind the hosts that wait for them.
    readers: Shell<'a>,
    location: String,
    request: Request<'a>,
    images: Vec<(i32, String)>,
    wanted: &'a [i32],
    directories: Mutex<BTreeMap<Directory, SharedDirectory>>,
    /// How many places have yet to report their domains.
    pending: watch::Sender<usize>,
    /// The reading of shared directories waits for them until then, and has the last quarter of the time for itself.
    readers_start: Instant,
}

#[derive(Default)]
struct SharedDirectory {
    /// The guests whose folders have come with their domains.
    known: BTreeSet<i32>,
    /// If the place that reads the other folders fails, the next one that has the directory takes over.
    rest: Arc<OnceCell<Answer>>,
}

pub(crate) async fn all(
    question: Question<'_>,
    is_pool_wanted: impl Fn(&str) -> bool,
    front_end: FrontEnd<'_>,
) -> Result<(Answers, Listings), BoxError> {
    let kinds = front_end
        .read("datastore_pool", "TRUE", |datastore| {
            Some((
                datastore.number::<datastore::Type>("TYPE")? == datastore::Type::System,
                MOVING_DRIVERS.contains(&datastore.string("TM_MAD")),
            ))
        })
        .await?;
    let (mut image_datastores, mut local_datastores) = (Vec::new(), Vec::new());
    for (id, (is_system, is_local)) in kinds {
        if !is_system {
            image_datastores.push(id);
        }
        if is_local {
            local_datastores.push(id);
        }
    }
    let shell = |timeout| Shell::new(front_end.tools, timeout).with_output_limit(MAX_OUTPUT_BYTES);
    let scan = Scan {
        shell: shell(question.timeouts.places),
        readers: shell(question.timeouts.places),
        location: front_end.datastore_location()?,
        request: Request {
            max_document_bytes: MAX_DOCUMENT_BYTES,
            skipped: &Vec::from_iter(question.skipped),
            local_datastores: &local_datastores,
            image_datastores: &image_datastores,
            ..Request::default()
        },
        wanted: question.wanted,
        images: Vec::from_iter(images::paths(front_end).await?),
        directories: Mutex::default(),
        pending: watch::Sender::new(question.places.len()),
        readers_start: Instant::now() + question.timeouts.places * 3 / 4,
    };
    let bridges = shell(question.timeouts.pools);
    let (answers, listings) = tokio::join!(
        join_all(question.places.iter().map(|place| scan.place(place))),
        ceph::list(is_pool_wanted, &bridges, front_end)
    );
    let mut answers: Answers = question.places.into_iter().zip(answers).collect();
    for (directory, shared) in scan.directories.into_inner() {
        if let Some(folders) = Arc::into_inner(shared.rest).and_then(OnceCell::into_inner) {
            let viewers = answers
                .values_mut()
                .flatten()
                .filter(|answer| answer.directories.contains(&directory));
            folders.distribute(viewers.collect());
        }
    }
    Ok((answers, listings?))
}

impl Scan<'_> {
    async fn place(&self, place: &Whereabouts) -> Result<Answer, BoxError> {
        let has_domains = place.host().is_some();
        let images = if *place == Whereabouts::FrontEnd {
            &self.images[..]
        } else {
            &[]
        };
        let request = Request {
            has_domains,
            images,
            ..self.request
        };
        let answer = self.ask(place, request).await;
        if let Ok(answer) = &answer {
            self.note_known_folders(answer).await;
        }
        self.pending.send_modify(|pending| *pending -= 1);
        let mut answer = answer?;
        for directory in &answer.directories {
            if let Err(error) = self.read_rest(directory, place).await {
                answer.unread.insert(directory.datastore, error);
            }
        }
        Ok(answer)
    }

    async fn note_known_folders(&self, answer: &Answer) {
        let mut directories = self.directories.lock().await;
        for directory in &answer.directories {
            let guests = answer.guests.iter();
            let there = guests.filter(|guest| guest.datastore == Some(directory.datastore));
            let shared = directories.entry(directory.clone()).or_default();
            shared.known.extend(there.map(|guest| guest.id));
        }
    }

    /// Most guests run, so few folders remain when the hosts have answered.
    async fn read_rest(&self, directory: &Directory, place: &Whereabouts) -> Result<(), BoxError> {
        let mut pending = self.pending.subscribe();
        let _ = timeout_at(self.readers_start, pending.wait_for(|pending| *pending == 0)).await;
        let shared = async || {
            MutexGuard::map(self.directories.lock().await, |all| {
                all.entry(directory.clone()).or_default()
            })
        };
        let rest = Arc::clone(&shared().await.rest);
        let read = async || {
            let mut skipped = shared().await.known.clone();
            skipped.extend(self.request.skipped);
            let request = Request {
                only_datastore: Some(directory.datastore),
                skipped: &Vec::from_iter(skipped),
                ..self.request
            };
            self.ask(place, request).await
        };
        rest.get_or_try_init(read).await.map(drop)
    }

    async fn ask(&self, place: &Whereabouts, request: Request<'_>) -> Result<Answer, BoxError> {
        let location = match place {
            Whereabouts::Aside(directory) => directory,
            _ => &self.location,
        };
        let mut answer = Answer::new(place.clone(), self.wanted);
        let shell = request.only_datastore.map_or(&self.shell, |_| &self.readers);
        shell
            .run(
                place.host(),
                &["ruby", "--disable-gems", "-", location],
                || request.script(),
                |line| answer.add(line),
            )
            .await?;
        Ok(answer)
    }
}

#[cfg(test)]
mod tests;
