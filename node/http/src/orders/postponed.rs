//! Generates the problems of a batch lazily, while the response is sent.
//!
//! An invalid order can be as short as the JSON text `0`, and its problem a hundred times larger. To bound memory, after the first few
//! refusals, a batch stores only where each refused order is in the body. The response is then streamed, and validates these orders again
//! to produce their problems.

use std::convert::Infallible;
use std::ops::Range;
use std::sync::Arc;

use axum::body::Body;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use holdfast_api::{ProblemKind, ProblemType};
use holdfast_inventory::SkuId;

use super::batch_pieces::{self, Form, Piece};
use crate::app::{App, ReachedReadIndex};
use crate::limits::BATCH_CHUNK_BYTES;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::order_body::OrderBounds;

/// The refused orders of one batch whose problems are generated only while the response is sent, to save memory. Sorted by position.
pub(super) struct Postponed {
    body: Bytes,
    pub(super) form: Form,
    bounds: OrderBounds,
    refusals: Vec<Refusal>,
    /// The result of waiting for a read index, which must precede an `unknown-sku` refusal. `None` if no order needed a read index.
    pub(super) read_index: Option<Result<ReachedReadIndex, Reply>>,
}

struct Refusal {
    index: usize,
    /// The order's byte range in the body.
    piece: Range<usize>,
    kind: ProblemKind,
    /// The SKU ids that validating the order found. To generate its problem, the order is validated again later with these ids, so that the
    /// result is the same even if SKUs have changed meanwhile.
    skus: Box<[SkuId]>,
}

impl Postponed {
    /// Creates an empty list of refusals for the batch `body`.
    pub(super) fn new(body: Bytes, form: Form, bounds: OrderBounds) -> Self {
        Self { body, form, bounds, refusals: Vec::new(), read_index: None }
    }

    /// Records that the order at `index` was refused. `piece` is the order's JSON, and must be a slice of the batch's body.
    pub(super) fn push(&mut self, index: usize, piece: &[u8], kind: ProblemKind, skus: &[SkuId]) {
        let start = piece.as_ptr().addr() - self.body.as_ptr().addr();
        self.refusals.push(Refusal { index, piece: start..start + piece.len(), kind, skus: skus.into() });
    }

    /// Whether an order names a SKU that this node does not know.
    pub(super) fn has_unknown_sku(&self) -> bool {
        self.refusals.iter().any(|refusal| refusal.kind == ProblemType::UnknownSku)
    }

    /// Each refused order's position in the batch, with its problem. The problem has no text yet.
    pub(super) fn outlines(&self) -> impl Iterator<Item = (usize, Reply)> {
        self.refusals.iter().map(|refusal| (refusal.index, self.with_read_index(Reply::new(refusal.kind, ""))))
    }

    /// Completes an `unknown-sku` problem with the read index at which the SKU did not exist. If this node got no read index, it may just
    /// be behind, so the problem becomes `stale`.
    pub(super) fn with_read_index(&self, reply: Reply) -> Reply {
        match &self.read_index {
            Some(Ok(read_index)) => read_index.confirm(reply),
            Some(Err(stale)) if reply.kind == ProblemType::UnknownSku => stale.clone(),
            _ => reply,
        }
    }

    /// Streams the response: `page`, with each postponed problem inserted at its offset in `holes`.
    pub(super) fn fill<P: Port>(self, app: Arc<App<P>>, mut page: Bytes, holes: Vec<usize>) -> Body {
        let (whole, mut next) = (page.len(), 0);
        let chunks = std::iter::from_fn(move || {
            let mut chunk = BytesMut::new();
            while chunk.len() < BATCH_CHUNK_BYTES && !page.is_empty() {
                let before_hole = holes.get(next).map_or(page.len(), |hole| hole + page.len() - whole);
                if before_hole == 0 {
                    put_problem(&app, self.problem(&self.refusals[next]), &mut chunk);
                    next += 1;
                } else {
                    let bytes = before_hole.min(BATCH_CHUNK_BYTES);
                    chunk.extend_from_slice(&page[..bytes]);
                    page.advance(bytes);
                }
            }
            (!chunk.is_empty()).then(|| Ok::<_, Infallible>(chunk.freeze()))
        });
        Body::from_stream(futures_util::stream::iter(chunks))
    }

    fn problem(&self, refusal: &Refusal) -> Reply {
        let mut skus = refusal.skus.iter().copied();
        let piece = Piece::read(&self.body[refusal.piece.clone()]);
        let checked = batch_pieces::check(self.form, refusal.index, piece, self.bounds, |_| skus.next());
        self.with_read_index(checked.err().unwrap_or_else(Reply::internal))
    }
}

/// Appends the result of a refused item.
pub(super) fn put_problem<P: Port>(app: &App<P>, reply: Reply, out: &mut BytesMut) {
    let mut reply = app.finish(reply);
    reply.problem.stamp_ms = reply.stamp.map(|stamp| stamp.0);
    out.put_slice(b"{\"problem\":");
    let mut body = Vec::new();
    reply.write_body(&mut body);
    out.put_slice(&body);
    out.put_u8(b'}');
}
