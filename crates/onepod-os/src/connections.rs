//! Limits the open connections of a server. At the limit, the client address with the most connections loses its oldest ones, so a
//! client that opens thousands of connections shuts out only itself.

use std::cmp::Reverse;
use std::collections::{HashMap, VecDeque};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use rustix::process::{Resource, getrlimit};
use tokio::task::AbortHandle;

/// Pause after a failed accept, so that a lack of file descriptors does not cause a busy loop.
pub const ACCEPT_ERROR_PAUSE: Duration = Duration::from_millis(10);

/// The limit of a server whose process has very few file descriptors.
const MIN_LIMIT: usize = 64;

/// Counts the complete requests of a connection that wait for their answer. Such a connection is never closed to make room.
#[derive(Debug, Clone, Default)]
pub struct Requests(Arc<AtomicUsize>);

/// Counts as one of [`Requests`] until it is dropped.
#[derive(Debug)]
pub struct InFlight(Requests);

impl Requests {
    pub fn begin(&self) -> InFlight {
        self.0.fetch_add(1, Ordering::Relaxed);
        InFlight(self.clone())
    }

    fn is_empty(&self) -> bool {
        self.0.load(Ordering::Relaxed) == 0
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Open connections by client address.
#[derive(Debug)]
pub struct OpenConnections {
    limit: usize,
    /// Oldest first.
    by_address: HashMap<IpAddr, VecDeque<Connection>>,
    count: usize,
    accepted: u64,
}

#[derive(Debug)]
struct Connection {
    sequence: u64,
    task: AbortHandle,
    requests: Requests,
}

impl OpenConnections {
    pub fn new(limit: usize) -> Self {
        Self {
            limit,
            by_address: HashMap::new(),
            count: 0,
            accepted: 0,
        }
    }

    /// With a lower limit if `limit` exceeds the process's file descriptors divided by `share`.
    pub fn within_descriptors(limit: usize, share: u64) -> Self {
        let descriptors = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        Self::new(usize::try_from(descriptors / share).map_or(limit, |most| most.clamp(MIN_LIMIT, limit)))
    }

    /// Adds a connection that may be closed at any time, and closes others first when the limit is reached.
    pub fn add(&mut self, from: IpAddr, task: AbortHandle) {
        self.add_with_requests(from, task, Requests::default());
    }

    /// The same for a connection that stays while it has `requests`.
    pub fn add_with_requests(&mut self, from: IpAddr, task: AbortHandle, requests: Requests) {
        self.make_room();
        self.accepted += 1;
        self.count += 1;
        self.by_address.entry(from).or_default().push_back(Connection {
            sequence: self.accepted,
            task,
            requests,
        });
    }

    /// Closes connections if the limit is reached, and returns whether there is room for another one.
    pub fn make_room(&mut self) -> bool {
        if self.count >= self.limit {
            // Closing an eighth at once is cheaper than searching for each new connection.
            self.reduce_to(self.limit - self.limit / 8);
        }
        self.count < self.limit
    }

    /// For a process that has run out of file descriptors.
    pub fn halve(&mut self) {
        self.reduce_to(self.count / 2);
    }

    /// Forgets closed connections, then closes those without requests until at most `most` are left.
    fn reduce_to(&mut self, most: usize) {
        self.by_address.retain(|_, connections| {
            connections.retain(|connection| !connection.task.is_finished());
            !connections.is_empty()
        });
        self.count = self.by_address.values().map(VecDeque::len).sum();
        while self.count > most {
            let candidates = self.by_address.values_mut().filter_map(|connections| {
                let oldest = connections.iter().position(|one| one.requests.is_empty())?;
                Some((connections, oldest))
            });
            let largest = candidates.max_by_key(|(connections, oldest)| {
                (connections.len(), Reverse(connections[*oldest].sequence))
            });
            let Some(oldest) = largest.and_then(|(connections, oldest)| connections.remove(oldest)) else {
                return;
            };
            oldest.task.abort();
            self.count -= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use super::*;

    #[tokio::test]
    async fn closes_the_oldest_connection_of_the_busiest_address() {
        let address = |last| IpAddr::from([10, 0, 0, last]);
        let connection = || tokio::spawn(pending::<()>());
        let mut open = OpenConnections::new(16);
        let kubelet = connection();
        open.add(address(1), kubelet.abort_handle());
        let flood: Vec<_> = (0..100).map(|_| connection()).collect();
        for one in &flood {
            open.add(address(2), one.abort_handle());
        }
        assert!(open.count <= 16, "{}", open.count);
        let oldest = flood.into_iter().next().unwrap();
        assert!(oldest.await.unwrap_err().is_cancelled());
        assert!(!kubelet.is_finished());
        kubelet.abort();
        assert!(kubelet.await.is_err());
        open.reduce_to(16);
        assert!(!open.by_address.contains_key(&address(1)));
    }

    #[tokio::test]
    async fn keeps_a_connection_that_waits_for_its_answer() {
        let mut open = OpenConnections::new(8);
        let requests = Requests::default();
        let in_flight = requests.begin();
        for _ in 0..8 {
            let task = tokio::spawn(pending::<()>()).abort_handle();
            open.add_with_requests(IpAddr::from([10, 0, 0, 1]), task, requests.clone());
        }
        assert!(!open.make_room());
        drop(in_flight);
        assert!(open.make_room());
    }
}
