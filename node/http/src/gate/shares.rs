//! What one buyer may have of a node at a time.
//!
//! A token is in a stranger's hands, and every pool of a node is bounded: the Desk's queue, threads that read history, memory, streams. So
//! a buyer gets a share. All tokens of a buyer have one share together. Keys have none: a shop's server speaks for all its buyers.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex};

use axum::body::{Body, HttpBody as _};
use axum::response::Response;
use bytes::Bytes;
use futures_util::FutureExt as _;
use holdfast_api::ProblemType;
use holdfast_node_listen::limits::FAST_PATH_BYTES;
use holdfast_node_process::locks::locked;
use http_body_util::BodyExt as _;

use super::Caller;
use crate::limits::{MAX_POLLS_OF_BUYER, MAX_REQUESTS_OF_BUYER, MAX_STREAMS_OF_BUYER};
use crate::port::Port;
use crate::reply::{BUYER_SHARE, Reply};

/// What a buyer has a share of.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) enum Share {
    /// Requests of any kind that are not answered yet.
    Request,
    /// Open event streams.
    Stream,
    /// Reads that wait for a place's turn.
    Poll,
}

/// How much of each share is taken.
#[derive(Default)]
pub(super) struct Shares {
    hasher: RandomState,
    /// By the hash of share and buyer. It has no entry of zero, so the connections bound it.
    taken: Mutex<HashMap<u64, usize>>,
}

/// One unit of a share. It is free again when this is dropped.
pub(crate) struct SharePermit {
    shares: Arc<Shares>,
    whose: u64,
}

/// The body of an answer that still counts as a request.
struct Unsent {
    bytes: Bytes,
    _permit: Arc<SharePermit>,
}

impl Share {
    fn most(self) -> (usize, &'static str) {
        match self {
            Self::Request => (MAX_REQUESTS_OF_BUYER, "unanswered requests"),
            Self::Stream => (MAX_STREAMS_OF_BUYER, "open event streams"),
            Self::Poll => (MAX_POLLS_OF_BUYER, "reads that wait for a place"),
        }
    }
}

impl Shares {
    fn take(self: &Arc<Self>, share: Share, buyer: &str) -> Option<SharePermit> {
        let whose = self.hasher.hash_one((share, buyer));
        let mut taken = locked(&self.taken);
        let count = Some(taken.entry(whose).or_default()).filter(|count| **count < share.most().0)?;
        *count += 1;
        Some(SharePermit { shares: Arc::clone(self), whose })
    }
}

impl Drop for SharePermit {
    fn drop(&mut self) {
        if let Entry::Occupied(mut count) = locked(&self.shares.taken).entry(self.whose) {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
    }
}

impl AsRef<[u8]> for Unsent {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl<P: Port> Caller<P> {
    /// Takes one unit of the buyer's share, or refuses. `None` for a caller without a token, and in mode `observe`.
    #[inline]
    pub(crate) fn take_share(&self, share: Share) -> Result<Option<SharePermit>, Reply> {
        let Some(buyer) = self.token_of().filter(|_| self.is_enforced()) else { return Ok(None) };
        self.gate.shares.take(share, buyer).map(Some).ok_or_else(|| {
            let (most, what) = share.most();
            let detail = format!("This buyer has {most} {what} at this node, which is the most. Repeat the request when one has ended.");
            let reply = Reply::new(ProblemType::Overloaded, detail).with(|problem| problem.limit = Some(most as u64));
            self.counted((Some(BUYER_SHARE), reply))
        })
    }

    /// The HTTP answer of a handler's result. A large one counts as a request until it is sent: otherwise a buyer who reads nothing could
    /// make the node keep a page of orders for each connection.
    pub(crate) fn respond(&self, outcome: Result<Response, Reply>) -> Response {
        let response = self.gate.respond(outcome);
        match &self.permit {
            Some(permit) if response.body().size_hint().exact().is_some_and(|bytes| bytes > FAST_PATH_BYTES as u64) => {
                let (parts, body) = response.into_parts();
                // A body of known length is in memory.
                let Some(Ok(body)) = body.collect().now_or_never() else { return self.gate.respond(Err(Reply::internal())) };
                Response::from_parts(parts, Body::from(Bytes::from_owner(Unsent { bytes: body.to_bytes(), _permit: Arc::clone(permit) })))
            }
            _ => response,
        }
    }
}
