//! The way of one call through the filter, in either protocol.

use std::net::IpAddr;
use std::sync::Arc;

use one_xmlrpc::Call;
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore};

use crate::audit;
use crate::budget::Budget;
use crate::call::{Failure, Outcome, Parameters as _, Reply, code};
use crate::caller::{Caller, Remembered, login_name};
use crate::config::Config;
use crate::oned::Oned;
use crate::{Observers, rules};

/// oned has no limit for gRPC. This one bounds the memory of answers on their way.
const MAX_GRPC_CALLS: usize = 128;

#[derive(Debug)]
pub(crate) struct Filter {
    pub(crate) config: Config,
    pub(crate) oned: Oned,
    pub(crate) budget: Budget,
    pub(crate) xmlrpc_turns: Turns,
    pub(crate) grpc_turns: Turns,
    /// Held from the check of a network's leases until the call that depends on them has ended.
    pub(crate) leases: Mutex<()>,
    pub(crate) observers: Observers,
    callers: Remembered,
}

/// Calls queue here, and not in oned's backlog, which the kernel resets when oned stops.
#[derive(Debug)]
pub(crate) struct Turns {
    free: Arc<Semaphore>,
    count: u32,
}

/// The right to use one connection to oned, until the answer has been passed on.
pub(crate) type Turn = OwnedSemaphorePermit;

/// Sends a call to oned in the client's protocol.
pub(crate) trait Forward {
    type Answer;

    fn forward(self, call: &Call) -> impl Future<Output = Result<(Outcome, Self::Answer), Failure>> + Send;
}

impl Filter {
    pub(crate) fn new(config: Config, observers: Observers) -> Self {
        Self {
            oned: Oned::new(&config),
            budget: Budget::new(config.max_request_size),
            xmlrpc_turns: Turns::new(config.max_calls),
            grpc_turns: Turns::new(MAX_GRPC_CALLS),
            leases: Mutex::default(),
            callers: Remembered::default(),
            observers,
            config,
        }
    }

    /// Applies the rules, has oned answer, and writes the log's line. The caller has a [`Turn`], and does not cancel the future.
    pub(crate) async fn pass<F: Forward>(
        &self,
        mut call: Call,
        client: IpAddr,
        protocol: F,
    ) -> Result<Reply<F::Answer>, Failure> {
        let mut user = login_name(call.session()).to_owned();
        let result = async {
            // Before the call, which may end the session.
            if call.is_change() && call.session().matches(':').count() > 1 {
                user = self.caller(call.session()).await?.name;
            }
            let mut decision = rules::apply(self, &mut call).await?;
            if let Some(text) = decision.answer.take() {
                return Ok((Outcome::Done(None), Reply::Text(text)));
            }
            let (outcome, answer) = protocol.forward(&call).await?;
            decision.conclude(self, outcome).await;
            Ok((outcome, Reply::OfOned(answer)))
        };
        let result = result.await;
        let outcome = result.as_ref().map(|(outcome, _)| *outcome);
        if is_refused_login(outcome) {
            login_name(call.session()).clone_into(&mut user);
        }
        if let Some(line) = audit::line(&call, &user, client, outcome) {
            tracing::info!("{line}");
        }
        result.map(|(_, reply)| reply).map_err(|failure| match failure {
            Failure::Refused { code, message } => Failure::Refused {
                code,
                message: format!("[{}] {message}", call.method),
            },
            other => other,
        })
    }

    /// The user of a session, as oned has lately seen it. To decide about rights, use [`Caller::ask`].
    pub(crate) async fn caller(&self, session: &str) -> Result<Caller, Failure> {
        self.callers.get_or(session, rules::identify(self, session)).await
    }

    /// Returns when no call waits for oned or for its client.
    pub(crate) async fn all_answered(&self) {
        for turns in [&self.xmlrpc_turns, &self.grpc_turns] {
            drop(turns.free.acquire_many(turns.count).await);
        }
    }
}

fn is_refused_login(outcome: Result<Outcome, &Failure>) -> bool {
    matches!(
        outcome,
        Ok(Outcome::Refused(code::AUTHENTICATION))
            | Err(Failure::Refused {
                code: code::AUTHENTICATION,
                ..
            })
    )
}

impl Turns {
    fn new(count: usize) -> Self {
        let count = u16::try_from(count).unwrap_or(u16::MAX);
        Self {
            free: Arc::new(Semaphore::new(count.into())),
            count: count.into(),
        }
    }

    /// First come, first served.
    pub(crate) async fn next(&self) -> Result<Turn, Failure> {
        let turn = Arc::clone(&self.free).acquire_owned().await;
        turn.map_err(|closed| Failure::NotExecuted(closed.into()))
    }
}
