//! An answer on its way from oned to the client. The filter reads its beginning, which has the outcome, and streams the rest.

use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::{Bytes, BytesMut};
use http_body_util::BodyExt as _;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use memchr::memmem;
use one_xmlrpc::Answer;
use onepod_os::connections::InFlight;

use crate::call::{Outcome, code};
use crate::filter::Turn;

/// In bytes. An answer of this size is read whole, which takes in every id and every refused login.
const SHORT_ANSWER_SIZE: usize = 1024;

/// The first value of each answer of oned that reports success. In a text, these characters are escaped.
const SUCCESS: &[u8] = b"<boolean>1</boolean>";

pub(crate) struct AnswerBody {
    beginning: Bytes,
    rest: Option<Incoming>,
    _held: Option<(Turn, InFlight)>,
}

impl AnswerBody {
    /// Reads as much as tells the outcome. The outcome has the answer's id only if that `is_wanted`.
    pub(super) async fn begin(mut body: Incoming, is_wanted: bool) -> Result<(Outcome, Self), hyper::Error> {
        let mut beginning = BytesMut::new();
        let mut is_whole = false;
        while beginning.len() <= SHORT_ANSWER_SIZE && !is_whole {
            match body.frame().await.transpose()? {
                Some(frame) => beginning.extend(frame.into_data()),
                None => is_whole = true,
            }
        }
        let is_success =
            memmem::find(&beginning[..beginning.len().min(SHORT_ANSWER_SIZE)], SUCCESS).is_some();
        let outcome = if is_whole && (is_wanted || !is_success) {
            let answer = Answer::read(&String::from_utf8_lossy(&beginning));
            // The answers of `system.listMethods` and its relatives have another form.
            answer.as_ref().map_or(Outcome::Fault, Outcome::from)
        } else if is_success {
            Outcome::Done(None)
        } else {
            Outcome::Refused(code::ACTION)
        };
        let answer = Self {
            beginning: beginning.freeze(),
            rest: (!is_whole).then_some(body),
            _held: None,
        };
        Ok((outcome, answer))
    }

    /// Keeps both until the body has been passed on.
    pub(super) fn holding(self, turn: Turn, in_flight: InFlight) -> Self {
        Self {
            _held: Some((turn, in_flight)),
            ..self
        }
    }
}

impl From<Bytes> for AnswerBody {
    fn from(whole: Bytes) -> Self {
        Self {
            beginning: whole,
            rest: None,
            _held: None,
        }
    }
}

impl Body for AnswerBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        if !self.beginning.is_empty() {
            return Poll::Ready(Some(Ok(Frame::data(std::mem::take(&mut self.beginning)))));
        }
        self.rest
            .as_mut()
            .map_or(Poll::Ready(None), |rest| Pin::new(rest).poll_frame(cx))
    }

    fn size_hint(&self) -> SizeHint {
        let rest = self
            .rest
            .as_ref()
            .map_or(Some(0), |rest| rest.size_hint().exact());
        rest.map_or_else(SizeHint::default, |rest| {
            SizeHint::with_exact(self.beginning.len() as u64 + rest)
        })
    }
}
