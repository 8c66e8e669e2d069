//! Parses and checks the body of `POST /v1/orders/batch`.
//!
//! Each order is parsed by itself, so that a faulty one gets its own problem. The body is parsed again, after a read index, if this
//! node does not know a SKU.

use std::borrow::Cow;
use std::sync::Arc;

use bytes::Bytes;
use holdfast_api::{ProblemKind, ProblemType};
use holdfast_inventory::{BuyerRequest, Lines, Stamp};

use super::batch_pieces::{self, Checked};
use super::postponed::Postponed;
use super::purchase::Purchase;
use crate::app::App;
use crate::gate::Caller;
use crate::limits::{MAX_KEPT_REFUSALS, MAX_POSTPONED_BYTES, PARSE_INLINE_BYTES, USUAL_BATCH_ORDERS};
use crate::port::Port;
use crate::reply::Reply;

/// The parts of an order that its answer needs.
pub(super) struct Draft {
    /// The buyer; a slice of the body unless it has escapes.
    buyer: Bytes,
    pub(super) lines: Lines,
    pub(super) purchase: Purchase,
}

impl Draft {
    pub(super) fn buyer(&self) -> &str {
        std::str::from_utf8(&self.buyer).unwrap_or_default()
    }
}

/// Each order that is not postponed, in the order of the body: a request for the Desk, or a refusal.
pub(super) type Drafts = Vec<Result<(Draft, BuyerRequest), Reply>>;

/// Parses and checks the body. As for a single order, `unknown-sku` requires a read index; one is enough for the whole batch.
pub(super) async fn read<P: Port>(caller: &Caller<P>, bytes: Bytes, apply_before: Stamp) -> Result<(Drafts, Postponed), Reply> {
    let (mut drafts, mut postponed) = parse(caller, bytes.clone(), apply_before).await?;
    if !drafts.iter().any(names_no_sku) && !postponed.has_unknown_sku() {
        return Ok((drafts, postponed));
    }
    let read_index = caller.wait_for_read_index().await;
    if read_index.is_ok() {
        drop((drafts, postponed));
        (drafts, postponed) = parse(caller, bytes, apply_before).await?;
    }
    postponed.read_index = Some(read_index);
    Ok((drafts.into_iter().map(|draft| draft.map_err(|reply| postponed.with_read_index(reply))).collect(), postponed))
}

/// Goods without a plan count too: they may just have entered a sale that has one.
fn names_no_sku(draft: &Result<(Draft, BuyerRequest), Reply>) -> bool {
    matches!(draft, Err(reply) if reply.kind == ProblemType::UnknownSku || reply.kind == ProblemKind::NoPlan)
}

/// Parses a large body on a blocking thread, so that other requests do not wait for it. Large is more than any other call accepts.
async fn parse<P: Port>(caller: &Caller<P>, bytes: Bytes, apply_before: Stamp) -> Result<(Drafts, Postponed), Reply> {
    if bytes.len() <= PARSE_INLINE_BYTES.max(caller.limits.max_body_bytes) {
        return drafts(caller, &bytes, apply_before);
    }
    let app = Arc::clone(caller);
    holdfast_raft::blocking(move || drafts(&app, &bytes, apply_before)).await.unwrap_or_else(|_| Err(Reply::internal()))
}

fn drafts<P: Port>(app: &App<P>, bytes: &Bytes, apply_before: Stamp) -> Result<(Drafts, Postponed), Reply> {
    let (form, pieces) = batch_pieces::cut(bytes)?;
    app.seal()?;
    let bounds = app.order_bounds();
    let (mut drafts, mut postponed) =
        (Drafts::with_capacity(pieces.len().min(USUAL_BATCH_ORDERS)), Postponed::new(bytes.clone(), form, bounds));
    let (mut skus, mut kept) = (Vec::new(), 0);
    for (place, piece) in pieces.into_iter().enumerate() {
        skus.clear();
        let find = |name: &str| app.names.ordered(name, || app.port.inventory()).inspect(|sku| skus.push(*sku));
        match batch_pieces::check(form, place, piece, bounds, find) {
            Ok(order) => drafts.push(draft(app, bytes, order, apply_before).map_err(|reply| form.placed(place, reply))),
            Err(reply) if kept >= MAX_KEPT_REFUSALS && piece.len() <= MAX_POSTPONED_BYTES => {
                postponed.push(place, piece, reply.kind, &skus);
            }
            Err(reply) => {
                kept += 1;
                drafts.push(Err(reply));
            }
        }
    }
    Ok((drafts, postponed))
}

fn draft<P: Port>(app: &App<P>, bytes: &Bytes, order: Checked<'_>, apply_before: Stamp) -> Result<(Draft, BuyerRequest), Reply> {
    let Checked { key, buyer, asked, lines, mut terms } = order;
    terms.entitlement.settle(app, None, &mut terms.options);
    let (purchase, submitted) = Purchase::read(app, (&key, &buyer), (&asked, &lines), terms, apply_before)?;
    let buyer = match buyer {
        Cow::Borrowed(buyer) => bytes.slice_ref(buyer.as_bytes()),
        Cow::Owned(buyer) => Bytes::from(buyer),
    };
    Ok((Draft { buyer, lines, purchase }, submitted))
}
