//! Parses and checks the body of `POST /v1/orders/batch`.
//!
//! Each order is parsed by itself, so that a faulty one gets its own problem. An unknown SKU may just have been created at another node. In
//! that case this node catches up to a read index, and parses the body again.

use bytes::Bytes;

use super::batch_pieces::{self, Checked, Form, Piece, Scan};
use super::placing::{Prepared, needs_read_index};
use super::postponed::Postponed;
use crate::gate::Caller;
use crate::limits::{MAX_KEPT_REFUSALS, MAX_POSTPONED_BYTES, PARSE_INLINE_BYTES, USUAL_BATCH_ORDERS};
use crate::port::Port;
use crate::reply::Reply;
use crate::request::deadline::Deadline;

/// No valid order of a batch is shorter.
const LEAST_ORDER_BYTES: usize = 64;

/// The parsed orders of a batch, in the sequence of its body. Each is either ready for the Desk or refused. Orders whose refusal is
/// recorded in [`Postponed`] have no item here.
pub(super) type Drafts = Vec<Result<Prepared, Reply>>;

/// Parses and checks the body. Before it refuses an order with `unknown-sku`, it waits for a read index and checks again. One read index
/// serves the whole batch.
pub(super) async fn read<P: Port>(caller: &Caller<P>, bytes: Bytes, deadline: Deadline) -> Result<(Drafts, Postponed), Reply> {
    let (mut drafts, mut postponed) = parse(caller, bytes.clone(), deadline).await?;
    if !drafts.iter().any(|draft| draft.as_ref().is_err_and(needs_read_index)) && !postponed.has_unknown_sku() {
        return Ok((drafts, postponed));
    }
    let read_index = caller.wait_for_read_index().await;
    if read_index.is_ok() {
        drop((drafts, postponed));
        (drafts, postponed) = parse(caller, bytes, deadline).await?;
    }
    postponed.read_index = Some(read_index);
    Ok((drafts.into_iter().map(|draft| draft.map_err(|reply| postponed.with_read_index(reply))).collect(), postponed))
}

/// Parses the body. A body larger than other endpoints accept is parsed on a blocking thread, so that it delays no other request.
async fn parse<P: Port>(caller: &Caller<P>, bytes: Bytes, deadline: Deadline) -> Result<(Drafts, Postponed), Reply> {
    if bytes.len() <= PARSE_INLINE_BYTES.max(caller.limits.max_body_bytes) {
        return drafts(caller, &bytes, deadline);
    }
    let app = caller.clone();
    holdfast_raft::blocking_for_body(move || drafts(&app, &bytes, deadline)).await.unwrap_or_else(|_| Err(Reply::internal()))
}

fn drafts<P: Port>(app: &Caller<P>, bytes: &Bytes, deadline: Deadline) -> Result<(Drafts, Postponed), Reply> {
    if app.require_bootstrapped().is_ok()
        && let Some((form, mut scan)) = Scan::of(bytes)
    {
        let read = of_pieces(app, bytes, form, &mut scan, deadline);
        if scan.is_whole() {
            return Ok(read);
        }
    }
    let (form, pieces) = batch_pieces::cut(bytes)?;
    app.require_bootstrapped()?;
    Ok(of_pieces(app, bytes, form, pieces.into_iter().map(Piece::read), deadline))
}

/// Checks each order. Has no side effects.
fn of_pieces<'a, P: Port>(
    app: &Caller<P>,
    bytes: &Bytes,
    form: Form,
    pieces: impl Iterator<Item = Piece<'a>>,
    deadline: Deadline,
) -> (Drafts, Postponed) {
    let bounds = app.order_bounds();
    let mut drafts = Drafts::with_capacity(bytes.len().div_ceil(LEAST_ORDER_BYTES).min(USUAL_BATCH_ORDERS));
    let mut postponed = Postponed::new(bytes.clone(), form, bounds);
    let (mut skus, mut kept) = (Vec::new(), 0);
    for (place, piece) in pieces.enumerate() {
        skus.clear();
        let json = piece.json;
        let find = |name: &str| app.names.ordered(name, &app.port).inspect(|sku| skus.push(*sku));
        match batch_pieces::check(form, place, piece, bounds, find) {
            Ok(Checked { key, buyer, asked, lines, terms }) => {
                let prepared = Prepared::new(app, (&key, buyer.into()), (&asked, lines), terms, deadline);
                drafts.push(prepared.map_err(|reply| form.placed(place, reply)));
            }
            Err(reply) if kept >= MAX_KEPT_REFUSALS && json.len() <= MAX_POSTPONED_BYTES => {
                postponed.push(place, json, reply.kind, &skus);
            }
            Err(reply) => {
                kept += 1;
                drafts.push(Err(reply));
            }
        }
    }
    (drafts, postponed)
}
