//! Clients that write and read through the Service, and record what they learn. The objects are users. Each has one register: an
//! attribute, the password or a quota. The last two exercise different tables of the proxy's cache.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Result, anyhow};
use support::http::NotConnected;
use support::opennebula::{Value, call_within};
use support::random::word;
use support::wait::pause;

use crate::history::{History, Operation, Record};
use crate::lock;

/// How long a client waits for an answer.
const TIMEOUT: Duration = Duration::from_secs(2);

/// All clients use these objects. A few lead to conflicts, which is what the check needs.
const OBJECTS: usize = 4;
/// An object is replaced after so many calls, because the time of the check grows fast with them.
const CALLS_OF_OBJECT: u32 = 200;

/// The value of an object after its creation.
const CREATED: &str = "created";

/// Where the API is.
pub(crate) trait Service: Clone + Send + 'static {
    /// The one for clients now.
    fn address(&self) -> Option<SocketAddr>;

    /// Waits until every server should give the same answers, and returns them all.
    fn settled(&self) -> Result<Vec<SocketAddr>>;
}

/// Clients, which run until [`Clients::finish`].
pub(crate) struct Clients<S> {
    shared: Arc<Shared<S>>,
    threads: Vec<JoinHandle<()>>,
}

struct Shared<S> {
    service: S,
    session: String,
    history: Arc<History>,
    objects: Mutex<[Option<Object>; OBJECTS]>,
    /// Names of objects that may have been created.
    unknown: Mutex<Vec<Record>>,
    ended: AtomicBool,
}

#[derive(Clone)]
struct Object {
    id: String,
    calls: u32,
}

#[derive(Clone, Copy)]
enum Register {
    Attribute,
    Password,
    Quota,
}

impl Register {
    fn of(id: &str) -> Self {
        [Self::Attribute, Self::Password, Self::Quota][id.parse().unwrap_or(0_usize) % 3]
    }
}

/// What a client knows after a call.
enum Outcome {
    Done(String),
    /// It was certainly not executed.
    NotDone,
    Unknown,
}

impl<S: Service + Sync> Clients<S> {
    /// Starts them. `session` is `user:password`, and `interval` the pause between two calls of a client.
    pub(crate) fn start(
        count: usize,
        interval: Duration,
        service: S,
        session: String,
        history: Arc<History>,
    ) -> Self {
        let shared = Arc::new(Shared {
            service,
            session,
            history,
            objects: Mutex::default(),
            unknown: Mutex::default(),
            ended: AtomicBool::new(false),
        });
        let threads = (1..=count).map(|client| {
            let shared = Arc::clone(&shared);
            thread::spawn(move || {
                while !shared.ended.load(Ordering::Relaxed) {
                    shared.call(client);
                    // Clients that call in step would leave gaps in which a fault meets no call.
                    pause(interval.mul_f64(rand::random_range(0.5..1.5)));
                }
            })
        });
        Self {
            threads: threads.collect(),
            shared,
        }
    }

    /// Ends them, and adds the final state of all objects to the history.
    pub(crate) fn finish(self) -> Result<()> {
        self.shared.ended.store(true, Ordering::Relaxed);
        let clients = self.threads.len();
        for thread in self.threads {
            thread.join().map_err(|_| anyhow!("a client panicked"))?;
        }
        self.shared.read_all(clients)
    }
}

impl<S: Service> Shared<S> {
    /// One call of a client on one of the objects.
    fn call(&self, client: usize) {
        let slot = rand::random_range(0..OBJECTS);
        let object = lock(&self.objects)[slot].as_mut().map(|object| {
            object.calls += 1;
            object.clone()
        });
        match object {
            Some(object) if object.calls <= CALLS_OF_OBJECT => {
                if rand::random() {
                    self.read(client, object.id);
                } else if !self.write(client, object.id) {
                    // The outcome is unknown, so the object is not used again.
                    lock(&self.objects)[slot] = None;
                }
            }
            _ => self.create(client, slot),
        }
    }

    fn create(&self, client: usize, slot: usize) {
        let name = word(16);
        let call = self.history.now();
        // This driver stores a password as it is given.
        let arguments = [
            Value::Text(&name),
            Value::Text(CREATED),
            Value::Text("public"),
            Value::Empty,
        ];
        let mut record = Record {
            client,
            object: name.clone(),
            operation: Operation::Create,
            value: CREATED.to_owned(),
            call,
            answer: None,
        };
        match self.ask("one.user.allocate", &arguments) {
            Outcome::Done(id) => {
                record.object.clone_from(&id);
                record.answer = Some(self.history.now());
                self.history.add(record);
                lock(&self.objects)[slot] = Some(Object { id, calls: 0 });
            }
            Outcome::Unknown => lock(&self.unknown).push(record),
            Outcome::NotDone => {}
        }
    }

    /// Returns whether the client knows the outcome.
    fn write(&self, client: usize, object: String) -> bool {
        // oned prints a limit with six digits.
        let value = rand::random_range(1..1_000_000).to_string();
        let call = self.history.now();
        let id = Value::Int(object.parse().unwrap_or(-1));
        let outcome = match Register::of(&object) {
            Register::Attribute => self.ask(
                "one.user.update",
                &[id, Value::Text(&format!("VALUE = {value}")), Value::Int(1)],
            ),
            Register::Password => self.ask("one.user.passwd", &[id, Value::Text(&value)]),
            Register::Quota => self.ask(
                "one.user.quota",
                &[id, Value::Text(&format!("VM = [VMS = {value}]"))],
            ),
        };
        let answer = match &outcome {
            Outcome::NotDone => return true,
            Outcome::Done(_) => Some(self.history.now()),
            Outcome::Unknown => None,
        };
        self.history.add(Record {
            client,
            object,
            operation: Operation::Write,
            value,
            call,
            answer,
        });
        answer.is_some()
    }

    /// An error says nothing: without its database, oned also answers that there is no such user (seen with 7.4.0). Whether all objects
    /// are there is asked at the end.
    fn read(&self, client: usize, object: String) {
        let call = self.history.now();
        let arguments = [Value::Int(object.parse().unwrap_or(-1)), Value::Bool(false)];
        if let Outcome::Done(document) = self.ask("one.user.info", &arguments) {
            self.history.add(Record {
                client,
                object,
                operation: Operation::Read,
                value: value_of(&document),
                call,
                answer: Some(self.history.now()),
            });
        }
    }

    fn ask(&self, method: &str, arguments: &[Value<'_>]) -> Outcome {
        let Some(address) = self.service.address() else {
            return Outcome::NotDone;
        };
        match call_within(TIMEOUT, address, &self.session, method, arguments) {
            Ok(value) => Outcome::Done(value),
            Err(error) if error.is::<NotConnected>() => Outcome::NotDone,
            // So oned answers without its database.
            Err(error) if format!("{error:#}").contains("couldn't be authenticated") => Outcome::NotDone,
            Err(_) => Outcome::Unknown,
        }
    }

    /// Adds all objects as each server has them now, also those whose creation was not acknowledged.
    ///
    /// Each server is read twice, in turns: a write with an unknown outcome may be executed between two reads, but only once. That tells
    /// a late write from servers that really differ.
    fn read_all(&self, clients: usize) -> Result<()> {
        let servers = self.service.settled()?;
        let readers = (clients + 1..).zip(&servers);
        let mut pools = Vec::new();
        for (client, address) in readers.clone().chain(readers) {
            let call = self.history.now();
            let pool = call_within(TIMEOUT * 10, *address, &self.session, "one.userpool.info", &[])?;
            pools.push((client, call, self.history.now(), pool));
        }
        let users: Vec<Vec<&str>> = pools
            .iter()
            .map(|(.., pool)| pool.split("<USER>").skip(1).collect())
            .collect();
        for mut record in lock(&self.unknown).drain(..) {
            let created = users.iter().flatten().find(|user| user.contains(&record.object));
            if let Some(user) = created {
                id_of(user).clone_into(&mut record.object);
                self.history.add(record);
            }
        }
        let objects = self.history.objects();
        for ((client, call, answer, _), users) in pools.iter().zip(&users) {
            for object in &objects {
                let user = users.iter().find(|user| id_of(user) == object);
                self.history.add(Record {
                    client: *client,
                    value: user.map_or_default(|user| value_of(user)),
                    object: object.clone(),
                    operation: Operation::Read,
                    call: *call,
                    answer: Some(*answer),
                });
            }
        }
        Ok(())
    }
}

fn id_of(user: &str) -> &str {
    between(user, "<ID>", "</ID>").unwrap_or_default()
}

fn value_of(user: &str) -> String {
    let (start, end) = match Register::of(id_of(user)) {
        Register::Attribute => ("<VALUE>", "</VALUE>"),
        Register::Password => ("<PASSWORD>", "</PASSWORD>"),
        Register::Quota => ("<VMS>", "</VMS>"),
    };
    let value = between(user, start, end).unwrap_or(CREATED);
    value
        .trim_start_matches("<![CDATA[")
        .trim_end_matches("]]>")
        .to_owned()
}

pub(crate) fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}
