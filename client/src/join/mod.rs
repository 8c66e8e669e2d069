//! Joins concurrent orders, and concurrent confirms, into one request.
//!
//! Each call gets the response that a single request would have got, and handles it in its ordinary retry loop. Retries are joined again,
//! unless they recheck a refusal or carry the solution of a puzzle.

mod lane;
mod request;
mod results;

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use holdfast_api::{OrderInfo, headers};
use http::{HeaderMap, HeaderValue, StatusCode};
use tokio::sync::oneshot;
use tokio::time::timeout_at;

pub(crate) use self::lane::Slot;
use self::lane::{Deadlines, Entry, Lane, locked};
pub(crate) use self::request::item;
use crate::call::{Attempt, Call, Next, check_subject, read_body, read_json};
use crate::fate::{Effect, Fate};
use crate::flow::Traffic;
use crate::limits::JOIN_SLOT_TIME;
use crate::pace::{Pace, SharedRetries};
use crate::successes::Identity;
use crate::transport::Reply;
use crate::{Client, ClientError, PlacedInfo};

/// What can be joined.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Kind {
    Order,
    Confirm,
}

/// Queues the concurrent calls that use one credential, to send them in joined requests.
#[derive(Debug, Default)]
pub(crate) struct Joiner {
    /// One queue for each [`Kind`], so that confirms, whose buyers have already paid, never wait behind orders.
    lanes: [Lane; 2],
    /// The number of calls that the next joined request waits for. Only tests set it, with [`Client::gather`].
    gather: AtomicUsize,
}

/// The result of a call that waited to be joined.
#[derive(Debug)]
enum Outcome {
    /// The call must be sent in its own request. A joined attempt, if there was one, may have taken effect.
    Alone(Option<Slot>),
    /// The call must be sent in its own request. The joined attempt had no effect, or left the call out.
    Rejected,
    /// The call succeeded. `json` is the order. `plain` is the parsed order, if the fast parser in `results` could read it.
    Order { json: Bytes, plain: Option<Box<OrderInfo>>, replayed: bool },
    /// A problem, or no answer.
    Failed(Box<Attempt>, SharedRetries),
}

/// A call that waits to be joined. If it is dropped after the joined request was sent, it records that attempt in `fate`. If it is dropped
/// earlier, the call is left out of the request.
struct Waiting<'a> {
    outcome: oneshot::Receiver<Outcome>,
    sent: Arc<Mutex<Fate>>,
    fate: &'a mut Fate,
}

impl Kind {
    fn traffic(self) -> Traffic {
        match self {
            Self::Order => Traffic::NewOrders,
            Self::Confirm => Traffic::Steps,
        }
    }
}

impl Outcome {
    /// Converts the outcome for the retry loop. `before` is the call's `fate` from before it waited.
    fn into_next(self, before: Fate, fate: &mut Fate) -> Next {
        match self {
            Self::Alone(slot) => Next::Unsent(slot),
            Self::Rejected => {
                *fate = before;
                Next::Unsent(None)
            }
            Self::Failed(attempt, shared) => Next::Made(before, attempt, Some(shared)),
            Self::Order { json, replayed, .. } => {
                let mut reply = Reply { status: StatusCode::OK, headers: HeaderMap::new(), body: json };
                if replayed {
                    reply.headers.insert(headers::IDEMPOTENCY_REPLAYED, HeaderValue::from_static("true"));
                }
                // Node and deadline matter only after a failure.
                Next::Made(before, Box::new(Attempt { node_index: 0, apply_before: None, answer: Ok(reply) }), None)
            }
        }
    }
}

impl Joiner {
    /// Creates the joiner for a credential; `None` for a buyer's token, which batches do not accept. The text after the first dot tells the
    /// two apart: an API key has a number there, and a token has its claims.
    pub(crate) fn of(authorization: Option<&HeaderValue>) -> Option<Arc<Self>> {
        let middle = authorization.and_then(|value| value.as_bytes().split(|byte| *byte == b'.').nth(1));
        middle.is_none_or(|middle| middle.iter().all(u8::is_ascii_digit)).then(Arc::default)
    }

    fn lane(&self, kind: Kind) -> &Lane {
        &self.lanes[kind as usize]
    }
}

impl Client {
    /// Whether orders and confirms that are in progress at the same time may share a request. Default: `true`.
    #[must_use]
    pub fn with_join_calls(mut self, join_calls: bool) -> Self {
        self.join_calls = join_calls;
        self
    }

    /// For tests: holds the next request back until it has `calls` calls, and sends even one call as a joined request.
    #[doc(hidden)]
    pub fn gather(&self, calls: usize) {
        if let Some(joiner) = &self.joiner {
            joiner.gather.store(calls, Ordering::Relaxed);
        }
    }

    /// Makes a call whose response is an order, in a joined request if possible. `item` encodes the call for a joined request, and `single`
    /// builds a separate request if one is needed. `is_own` is a quick test that the returned order belongs to this call; if it passes, the
    /// slower `check_subject` is skipped.
    pub(crate) async fn order_call(
        &self,
        kind: Kind,
        identity: Identity,
        item: impl Fn() -> Option<Vec<u8>>,
        single: impl FnOnce() -> Result<Call, ClientError>,
        is_own: impl Fn(&OrderInfo) -> bool,
        fate: &mut Fate,
    ) -> Result<PlacedInfo, ClientError> {
        let tracked = self.shared.open_steps.track(identity, fate);
        let (pace, before) = (Pace::start(&self.shared.config, self.shared.flow(kind.traffic())), *tracked.fate);
        let first = match self.join(kind, &item, &pace, tracked.fate).await {
            Outcome::Order { json, plain, replayed } => {
                let order = plain.map_or_else(|| read_json(StatusCode::OK, &json), |order| Ok(*order));
                if !order.as_ref().is_ok_and(is_own) {
                    check_subject(&single()?, &json)?;
                }
                *tracked.fate = Fate::Settled;
                let order = order?;
                self.shared.successes.note(identity, order.index);
                return Ok(PlacedInfo { order, replayed });
            }
            other => other.into_next(before, tracked.fate),
        };
        // Box the future of the retry loop, so that calls that never need it do not reserve its memory.
        let retrying = async {
            self.reply_from(first, &Call { identity: Some(identity), ..single()? }, item().map(|item| (kind, item)), pace, tracked.fate)
                .await
        };
        let reply = Box::pin(retrying).await?;
        Ok(PlacedInfo { order: read_body(&reply)?, replayed: reply.header(headers::IDEMPOTENCY_REPLAYED) == Some("true") })
    }

    /// Makes a retry in a joined request, if possible.
    pub(crate) async fn rejoin(&self, kind: Kind, item: &[u8], pace: &Pace<'_>, fate: &mut Fate) -> Next {
        let before = *fate;
        self.join(kind, || Some(item.to_vec()), pace, fate).await.into_next(before, fate)
    }

    async fn join(&self, kind: Kind, item: impl FnOnce() -> Option<Vec<u8>>, pace: &Pace<'_>, fate: &mut Fate) -> Outcome {
        let Some((joiner, item)) = self.joiner.as_ref().filter(|_| self.join_calls).and_then(|joiner| Some((joiner, item()?))) else {
            return Outcome::Alone(None);
        };
        let deadlines = Deadlines { turn: pace.turn_deadline(), rush: fate.is_settled().then(|| pace.rush_deadline()) };
        let mut waiting = match joiner.enter(self, kind, item, deadlines) {
            Entry::Alone(slot) => return Outcome::Alone(slot),
            Entry::Waits(outcome, sent) => Waiting { outcome, sent, fate },
        };
        // Limit the wait: the joined request runs on another call's runtime, which may have stopped.
        let latest = pace.turn_deadline() + self.shared.config.attempt_timeout + 2 * JOIN_SLOT_TIME;
        timeout_at(latest, &mut waiting.outcome).await.ok().and_then(Result::ok).unwrap_or(Outcome::Alone(None))
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        // Close the channel before reading `sent`. While `send_joined` holds the lock of `sent`, it records the attempt and leaves out
        // calls with closed channels. So this call is either never sent, or finds the attempt in `sent`.
        self.outcome.close();
        let sent = *locked(&self.sent);
        if !sent.is_settled() {
            self.fate.note_sent(Effect::Bounded, sent.until_ms());
        }
    }
}
