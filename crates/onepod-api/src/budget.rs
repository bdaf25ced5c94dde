//! The memory that all requests share. A client pays for the bytes that it has sent, not for those that it announces.

use std::sync::Arc;
use std::time::Duration;

use http_body_util::BodyExt as _;
use hyper::body::{Body as _, Incoming};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

/// In bytes. Most calls are smaller, and so are served while large ones have used up the budget.
const FREE_SIZE: usize = 8 << 10;

/// How many requests of the largest size fit.
const LARGEST_REQUESTS: usize = 2;

/// The longest pause of a client within its request: oned's default `TIMEOUT`.
pub(crate) const READ_TIMEOUT: Duration = Duration::from_secs(15);

/// The longest time for a whole request, so that no client keeps its part of the budget by sending a byte now and then.
const REQUEST_TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Debug)]
pub(crate) struct Budget(Arc<Semaphore>);

/// A part of the budget, which returns when this is dropped.
#[derive(Debug, Default)]
pub(crate) struct Charge(Option<OwnedSemaphorePermit>);

#[derive(Debug, thiserror::Error)]
pub(crate) enum BodyError {
    #[error("The request is longer than {0} bytes, and was not executed.")]
    TooLarge(usize),
    #[error(
        "Other large requests take all memory of the API. This call was not executed, and can be repeated."
    )]
    NoMemory,
    #[error("The request has paused for {} s or taken {} s, and was not executed.", READ_TIMEOUT.as_secs(), REQUEST_TIMEOUT.as_secs())]
    Timeout,
    #[error("The request is incomplete, and was not executed: {0}.")]
    Broken(#[source] hyper::Error),
}

impl Budget {
    pub(crate) fn new(max_request_size: usize) -> Self {
        let bytes = max_request_size.saturating_mul(LARGEST_REQUESTS);
        Self(Arc::new(Semaphore::new(bytes.min(Semaphore::MAX_PERMITS))))
    }

    /// Reads a body of at most `limit` bytes.
    pub(crate) async fn read(
        &self,
        mut body: Incoming,
        limit: usize,
    ) -> Result<(Vec<u8>, Charge), BodyError> {
        if body.size_hint().lower() > limit as u64 {
            return Err(BodyError::TooLarge(limit));
        }
        let (mut bytes, mut charge) = (Vec::new(), Charge::default());
        let deadline = Instant::now() + REQUEST_TIMEOUT;
        while let Some(frame) = timeout_at(deadline.min(Instant::now() + READ_TIMEOUT), body.frame())
            .await
            .map_err(|_| BodyError::Timeout)?
        {
            let data = frame.map_err(BodyError::Broken)?.into_data().unwrap_or_default();
            let size = bytes.len() + data.len();
            if size > limit {
                return Err(BodyError::TooLarge(limit));
            }
            self.raise(&mut charge, size)?;
            bytes.extend_from_slice(&data);
        }
        Ok((bytes, charge))
    }

    /// Makes `charge` cover `size` bytes. It never waits, because requests that wait for each other's memory would never end.
    pub(crate) fn raise(&self, charge: &mut Charge, size: usize) -> Result<(), BodyError> {
        let paid = charge.0.as_ref().map_or(0, OwnedSemaphorePermit::num_permits);
        let missing =
            u32::try_from(size.saturating_sub(FREE_SIZE + paid)).map_err(|_| BodyError::NoMemory)?;
        let more = Arc::clone(&self.0).try_acquire_many_owned(missing);
        let more = more.map_err(|_| BodyError::NoMemory)?;
        match &mut charge.0 {
            Some(permit) => permit.merge(more),
            none => *none = Some(more),
        }
        Ok(())
    }
}
