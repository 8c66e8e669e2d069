//! Limits each buyer's concurrent requests, streams and long polls at a node. Each such limit is a *share*.
//!
//! Buyers are not trusted, and one of them could exhaust the Desk's queue, threads, memory or streams. All tokens of a buyer count
//! together. API keys have no such limit, because a shop's server acts for all its buyers.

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

/// A resource that is limited for each buyer.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) enum Share {
    /// Requests of any kind that are not answered yet.
    Request,
    /// Open event streams.
    Stream,
    /// Long polls on a place in a waiting line.
    Poll,
}

/// How many requests, streams and long polls each buyer has open.
#[derive(Default)]
pub(super) struct Shares {
    hasher: RandomState,
    /// The counts, keyed by a hash of `Share` and buyer. A count of zero is removed, so the number of connections bounds the map's size.
    taken: Mutex<HashMap<u64, usize>>,
}

/// Counts one request, stream or long poll of a buyer until it is dropped.
pub(crate) struct SharePermit {
    shares: Arc<Shares>,
    whose: u64,
}

/// A response body that holds its request's permit until it has been sent.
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
    /// Takes a permit, or refuses if the buyer is at the limit. `None` for a caller without a token, and in mode `observe`.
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

    /// Converts a handler's result to a response. A large response counts towards the buyer's limit on concurrent requests until it is
    /// sent. Otherwise a buyer could open many connections, read from none, and keep a large response in the node's memory for each.
    pub(crate) fn respond(&self, outcome: Result<Response, Reply>) -> Response {
        let response = self.gate.respond(outcome);
        match &self.permit {
            Some(permit) if response.body().size_hint().exact().is_some_and(|bytes| bytes > FAST_PATH_BYTES as u64) => {
                let (parts, body) = response.into_parts();
                // A body of known length is already in memory, so `collect` completes at its first poll.
                let Some(Ok(body)) = body.collect().now_or_never() else { return self.gate.respond(Err(Reply::internal())) };
                Response::from_parts(parts, Body::from(Bytes::from_owner(Unsent { bytes: body.to_bytes(), _permit: Arc::clone(permit) })))
            }
            _ => response,
        }
    }
}
