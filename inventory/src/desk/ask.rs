//! Input and output of a Desk: requests, answers, effects.

use bytes::Bytes;

use crate::{
    BuyerHash, Fingerprint, Hashes, KeyHash, LogIndex, Millis, OpenSession, OrderRef, OrderRequest, PlaceRef, Refusal, Request, SkuId,
    Stamp, Status, Transitioned,
};

/// A buyer's request, with the hashes that the Desk and the state know it by.
#[derive(Clone, Debug)]
pub struct Ask {
    /// The request. Never [`Request::Return`]: the Desk makes those itself.
    pub request: Request<'static>,
    /// Hash of the idempotency key of an order or a partial return. The other steps have none.
    pub key: Option<KeyHash>,
    /// Fingerprint of the request; present when `key` is.
    pub fingerprint: Option<Fingerprint>,
    /// Hash of the buyer's name; needed to refuse early for the per-buyer limit.
    pub buyer: Option<BuyerHash>,
}

impl Ask {
    /// `request` with its hashes.
    pub fn new(request: Request<'static>, hashes: &Hashes) -> Self {
        let known = match request.bare() {
            Request::Order(OrderRequest { caller, key, buyer, lines, confirm, .. }) => Some((
                hashes.key(caller, buyer, key),
                hashes.fingerprint_with(buyer, lines, *confirm, request.options()),
                hashes.buyer(buyer),
            )),
            Request::ReleasePart(part) | Request::CancelPart(part) => part.step.content.as_ref().map(|content| {
                let cancels = matches!(request.bare(), Request::CancelPart(_));
                let fingerprint = hashes.part_fingerprint_with(part.step.order, cancels, &part.lines, request.options());
                (hashes.part_key(&part.caller, &content.buyer, &part.key), fingerprint, hashes.buyer(&content.buyer))
            }),
            _ => None,
        };
        let (key, fingerprint, buyer) = known.map_or((None, None, None), |(key, print, buyer)| (Some(key), Some(print), Some(buyer)));
        Self { request, key, fingerprint, buyer }
    }
}

/// The answer to a request. Each waiter gets exactly one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// A new order; durable, and applied here.
    Accepted {
        /// Its identity.
        order: OrderRef,
        /// Held or confirmed.
        status: Status,
        /// Entry that accepted it.
        index: LogIndex,
        /// Stamp of that entry.
        stamp: Stamp,
    },
    /// The key owned this order already.
    Replayed {
        /// The order of the first acceptance; its index is the answer's.
        order: OrderRef,
    },
    /// The order has the requested status.
    Transitioned {
        /// Which order, and its status.
        step: Transitioned,
        /// Entry that judged it.
        index: LogIndex,
        /// Stamp of that entry.
        stamp: Stamp,
    },
    /// The buyer has joined or left a line; durable, and applied here.
    Placed {
        /// The buyer's place. It may be served already.
        place: PlaceRef,
        /// False if it was so before.
        changed: bool,
        /// Entry that judged it.
        index: LogIndex,
        /// Stamp of that entry.
        stamp: Stamp,
    },
    /// Refused, as of `index`.
    Refused {
        /// The reason.
        refusal: Refusal,
        /// Applied index at which it is true.
        index: LogIndex,
        /// Stamp of that index.
        stamp: Stamp,
    },
    /// Another request with this key is in progress at this node. Says nothing about that request's outcome.
    KeyInProgress,
    /// Shed, or expired before it was proposed. Certainly without effect.
    Overloaded,
    /// This node is shutting down, or an operator has drained it; ask another. Certainly without effect.
    Draining,
    /// This node sees nothing to sell, but could not prove that its state is fresh. Without effect.
    Stale,
    /// No leader was known until the request expired. Certainly without effect.
    NoLeader,
    /// Proposed, but the outcome was not known in time. Repeat with the same key.
    OutcomeUnknown,
}

/// An action that the Desk's caller carries out. Carry effects out in order.
#[derive(Clone, Debug)]
pub enum Effect<W> {
    /// Answer this waiter.
    Answer(W, Answer),
    /// Send this encoded [`Command::Batch`](crate::Command::Batch) to the leader. If it is refused or the connection is lost, call
    /// [`proposal_refused`](super::Desk::proposal_refused); otherwise there is nothing to report.
    Propose(Bytes),
    /// Send this command to the leader. The Desk repeats it until it is applied.
    OpenSession(OpenSession),
    /// Ask the leader for units of one SKU. Replaces the previous request for it.
    AskRefill {
        /// The SKU.
        sku: SkuId,
        /// Units that would last this node for a while at its sale rate.
        units: u64,
        /// Units that waiting buyers need; at most `units`. Zero withdraws an earlier need: nobody waits any more.
        needed: u64,
    },
    /// Ask the leader for its read index, confirmed by a quorum. Pass the answer to [`fresh`](super::Desk::fresh), with the moment of the
    /// question. The Desk repeats a probe that is not answered.
    Probe,
}

/// A node's estimate of cluster time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClusterTime {
    /// Best estimate of the stamp that the leader would give now.
    pub now: Stamp,
    /// Largest error of the estimate.
    pub error: Millis,
}

impl ClusterTime {
    /// The lowest stamp that the leader may be giving now.
    pub fn earliest(self) -> Stamp {
        Stamp(self.now.0.saturating_sub(self.error.0))
    }

    /// The lowest and the highest stamp that the leader may be giving now.
    pub(super) fn interval(self) -> (Stamp, Stamp) {
        (self.earliest(), self.now + self.error)
    }
}
