//! The input and output types of a Desk: requests, responses, and effects for the caller to carry out.

use bytes::Bytes;

use crate::{
    BuyerHash, Fingerprint, Hashes, KeyHash, LogIndex, Millis, OpenSession, OrderRef, OrderRequest, PlaceRef, Refusal, Request, SkuId,
    Stamp, Status, Transitioned,
};

/// A buyer's request, with the hashes by which the Desk and the state identify it.
#[derive(Clone, Debug)]
pub struct BuyerRequest {
    /// The request. Never [`Request::Return`]: only the Desk itself creates returns.
    pub request: Request<'static>,
    /// Hash of the idempotency key of an order or a partial return. Other requests have no such key.
    pub key: Option<KeyHash>,
    /// A hash of what the request asks for, which tells a retry from another request with the same key. Present when `key` is.
    pub fingerprint: Option<Fingerprint>,
    /// Hash of the buyer's name; needed to refuse early for the per-buyer limit.
    pub buyer: Option<BuyerHash>,
}

impl BuyerRequest {
    /// Wraps `request` and computes its hashes.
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

/// The response to a request. Each waiting caller gets exactly one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// A new order was accepted. It is durable, and this node has applied it.
    Accepted {
        /// The new order's position in the log, which identifies it.
        order: OrderRef,
        /// Held or confirmed.
        status: Status,
        /// Index of the entry that accepted the order.
        index: LogIndex,
        /// Stamp of that entry.
        stamp: Stamp,
    },
    /// The request is a retry: an order with this idempotency key exists already.
    Replayed {
        /// The order that the first attempt created. Its log index is also the index of this response.
        order: OrderRef,
    },
    /// A step on an existing order, such as a confirm or a cancel, succeeded: the order has the requested status.
    Transitioned {
        /// The order and its current status.
        step: Transitioned,
        /// Index of the entry that decided the request.
        index: LogIndex,
        /// Stamp of that entry.
        stamp: Stamp,
    },
    /// The buyer has joined or left a waiting line. The change is durable, and this node has applied it.
    Placed {
        /// The buyer's place. It may be served already.
        place: PlaceRef,
        /// False if the request changed nothing, because the place was already as requested.
        changed: bool,
        /// Index of the entry that decided the request.
        index: LogIndex,
        /// Stamp of that entry.
        stamp: Stamp,
    },
    /// The request was refused, based on the state at `index`.
    Refused {
        /// Why the request was refused.
        refusal: Refusal,
        /// An applied log index at which the reason for the refusal holds.
        index: LogIndex,
        /// Stamp of that index.
        stamp: Stamp,
    },
    /// Another request with this idempotency key is in progress at this node. This says nothing about that request's outcome.
    KeyInProgress,
    /// The request was shed, or expired before it was proposed. It certainly had no effect.
    Overloaded,
    /// This node is shutting down, or an operator has drained it, so the client should try another node. The request had no effect.
    Draining,
    /// This node sees nothing to sell, but got no read index to confirm that its state is fresh. The request had no effect.
    Stale,
    /// No leader was known before the request expired. It certainly had no effect.
    NoLeader,
    /// The request was proposed, but its outcome did not arrive in time. The client should retry with the same idempotency key.
    OutcomeUnknown,
}

/// An action that the Desk's caller carries out. Carry effects out in order.
#[derive(Clone, Debug)]
pub enum Effect<W> {
    /// Send this response to this waiting caller.
    Answer(W, Answer),
    /// Send this encoded [`Command::Batch`](crate::Command::Batch) to the leader. If it is refused or the connection is lost, call
    /// [`proposal_refused`](super::Desk::proposal_refused); otherwise there is nothing to report.
    Propose(Bytes),
    /// Send this command to the leader. The Desk repeats it until it is applied.
    OpenSession(OpenSession),
    /// Ask the leader for units of one SKU. This replaces the node's previous refill request for that SKU.
    AskRefill {
        /// The SKU of which the node needs units.
        sku: SkuId,
        /// Units that the node would like: enough for a short time at its current rate of sales.
        units: u64,
        /// Units that waiting buyers need; at most `units`. Zero withdraws an earlier need: nobody waits any more.
        needed: u64,
    },
    /// Ask the leader for its read index, confirmed by a quorum. Pass the response to [`fresh`](super::Desk::fresh), with the time at
    /// which the request was sent. The Desk repeats the request if no response arrives.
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
