//! What lets the proxy pass a statement on: a lease that is renewed. The reasoning is in `lock`.

use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

/// Proves that this front-end still has the lease.
#[derive(Debug, Clone)]
pub struct Proof {
    wanted: mpsc::UnboundedSender<oneshot::Sender<()>>,
    deadline: watch::Receiver<Instant>,
}

impl Proof {
    /// `deadline` is that of the last renewal. The other end gets everybody who waits for a renewal.
    pub(crate) fn new(
        deadline: watch::Receiver<Instant>,
    ) -> (Self, mpsc::UnboundedReceiver<oneshot::Sender<()>>) {
        let (wanted, receiver) = mpsc::unbounded_channel();
        (Self { wanted, deadline }, receiver)
    }

    /// Waits until it is before the deadline of the last renewal. Returns false when there will be no more renewals.
    pub(crate) async fn held(&self) -> bool {
        let mut deadline = self.deadline.clone();
        deadline
            .wait_for(|deadline| Instant::now() < *deadline)
            .await
            .is_ok()
    }

    /// The same, after a renewal that is sent after this call.
    pub async fn renewed(&self) -> bool {
        let (sender, answer) = oneshot::channel();
        self.wanted.send(sender).is_ok() && answer.await.is_ok() && self.held().await
    }
}
