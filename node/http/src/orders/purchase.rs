//! Recognizes the retry of an order even if its body is written differently.
//!
//! The state compares requests by fingerprint. It refuses a retry as "key reused" if the lines are reordered, or if the default hold time
//! is stated explicitly. So before a node returns that refusal, it compares the request with the key's existing order. The fingerprint
//! itself cannot change, because it is replicated state.
//!
//! Seat preferences are compared by fingerprint, not with the order's seats: a request that names those seats is no retry of a request for
//! the best available seats. The fingerprint contains seat numbers, so names are resolved with the seating plan of the existing order's
//! SKU. That SKU may have been retired, and its name reused with another plan.

use std::borrow::Cow;

use holdfast_api::NewLine;
use holdfast_inventory::{Answer, BuyerRequest, KeyHash, OrderLine, OrderLines, OrderOptions, Refusal, Stamp};

use super::find::{Found, find_whole};
use super::terms::Terms;
use super::{buyer_request, seat_preferences};
use crate::app::App;
use crate::gate::{Admitted, Caller, Limited};
use crate::port::Port;
use crate::reply::Reply;
use crate::request::deadline::Deadline;
use crate::request::seats::NamedSeats;

/// What a request asks for besides its buyer and lines.
pub(super) struct Purchase {
    key: Option<KeyHash>,
    pub(super) terms: Terms,
    /// The order lines as the request wrote them. Empty if no line has a seat preference.
    asked: Box<[NewLine<'static>]>,
    /// The seats that the request names, or the problem if its seat preferences are invalid for the current SKUs. That problem is kept
    /// instead of returned at once, because the request may be the retry of an order that was accepted before the SKUs changed.
    pub(super) named: Result<NamedSeats, Box<Reply>>,
}

impl Purchase {
    /// Reads the seat preferences, and builds the Desk's request. `lines` are the `asked` order lines, merged by SKU.
    pub(super) fn read<P: Port>(
        app: &App<P>,
        (key, buyer): (&str, &str),
        (asked, lines): (&[NewLine<'_>], &OrderLines),
        mut terms: Terms,
        apply_before: Stamp,
    ) -> Result<(Self, BuyerRequest), Reply> {
        let named = seat_preferences::read(app, asked, lines, &mut terms.options);
        let submitted = buyer_request::order(app, key, buyer, lines.clone(), &terms, apply_before)?;
        let named = match named {
            Err(reply) if submitted.key.is_none_or(|key| app.port.inventory().find_key(key).is_none()) => return Err(reply),
            named => named.map_err(Box::new),
        };
        let asked = if asked.iter().any(NewLine::has_wish) { asked.iter().map(owned).collect() } else { Box::default() };
        Ok((Self { key: submitted.key, terms, asked, named }, submitted))
    }

    /// Applies the rate limits to the order.
    ///
    /// A request with invalid seat preferences gets this far only if its idempotency key already has an order. It must not reach the Desk,
    /// where it could get arbitrary seats. It gets the answer `KeyReused` instead, after which `find` checks whether it is a retry.
    pub(super) fn admit<'a, P: Port>(
        &self,
        caller: &'a Caller<P>,
        limited: Option<&Limited>,
        deadline: Deadline,
        submitted: &BuyerRequest,
        lines: &[OrderLine],
    ) -> Result<Admitted<'a>, Reply> {
        if self.named.is_ok() {
            return caller.admit_order(limited, deadline, submitted, lines);
        }
        let state = caller.port.inventory();
        Ok(Admitted::Answered(Box::new(Answer::Refused { refusal: Refusal::KeyReused, index: state.last_index(), stamp: state.clock() })))
    }

    /// After a `KeyReused` refusal, returns the existing order with this idempotency key, if its request was equivalent to this request.
    pub(super) async fn find<P: Port>(&self, caller: &Caller<P>, buyer: &str, lines: &[OrderLine]) -> Result<Option<Found>, Reply> {
        let Some(owned) = self.key.and_then(|key| caller.port.inventory().find_key(key)) else { return Ok(None) };
        let found = find_whole(caller, owned.order).await?;
        let (accepted, mut preferred) = (found.accepted_lines(), OrderOptions::NONE);
        if by_name(caller, lines) != by_name(caller, accepted)
            || seat_preferences::read(caller, &self.asked, accepted, &mut preferred).is_err()
        {
            return Ok(None);
        }
        // Only a fingerprint of the original request is stored, and it depends on the sequence of the order lines. So compute this
        // request's fingerprint with the existing order's lines, and compare the two.
        let hashes = &caller.id_codec()?.hashes;
        let is_first = |terms: &Terms| terms.fingerprint(hashes, buyer, accepted) == owned.fingerprint;
        let terms = self.terms.preferring(preferred.seat_preferences().to_vec());
        Ok((is_first(&terms) || spelled_otherwise(caller, &terms, &found).iter().any(is_first)).then_some(found))
    }
}

fn owned(line: &NewLine<'_>) -> NewLine<'static> {
    let text = |text: &str| Cow::Owned(text.to_owned());
    let mut owned = NewLine::new(text(&line.sku), line.quantity);
    owned.seats = line.seats.iter().map(|seat| text(seat)).collect();
    (owned.apart, owned.from, owned.to) = (line.apart, line.from.as_deref().map(text), line.to.as_deref().map(text));
    owned
}

/// Returns both ways in which the original request could have asked for the default hold time: `terms` without a hold time, and `terms`
/// with the default stated. Empty unless both `terms` and the existing order `found` use the default.
fn spelled_otherwise<P: Port>(app: &App<P>, terms: &Terms, found: &Found) -> Vec<Terms> {
    let usual = app.port.inventory().usual_hold(found.accepted_lines());
    let is_usual = !terms.confirm && terms.hold_ttl().is_none_or(|asked| asked == usual) && found.accepted_hold() == Some(usual);
    if is_usual { [None, Some(usual)].map(|hold| terms.held_for(hold)).into() } else { Vec::new() }
}

/// Converts order lines to sorted pairs of SKU name and units, to compare a retry with its order. Comparing SKU ids would fail if a SKU was
/// retired in between and its name reused.
fn by_name<P: Port>(app: &App<P>, lines: &[OrderLine]) -> Vec<(String, u32)> {
    let names = app.names.covering(lines, &[], || app.port.inventory());
    let mut lines: Vec<_> = lines.iter().map(|line| (names.name(line.sku).to_owned(), line.units)).collect();
    lines.sort_unstable();
    lines
}
