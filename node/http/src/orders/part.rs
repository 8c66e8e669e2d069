//! A partial return: `{"lines":[…]}` in the body of `release` or `cancel`.
//!
//! The handler checks only that a named seat was once assigned to the order line. It must not require that the line still has the seat,
//! because the request may be a retry of a return that has succeeded. That check is left to apply, which recognizes retries.

use holdfast_api::{NewLine, ProblemType, ReturnLine};
use holdfast_inventory::{Hashes, KeyHash, Order, OrderLine, OrderLines, OrderOption, Part, Request, SeatPreference, Seated, Transition};
use http::HeaderMap;

use super::buyer_request::ANONYMOUS;
use super::find::Found;
use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, seat_problems};
use crate::request::seats::NamedSeats;
use crate::request::text::{normal, normalized};
use crate::request::{body, order_body};

/// A partial return as it was requested: its idempotency key and order lines.
pub(crate) struct Returned {
    pub(super) key: String,
    pub(super) lines: Vec<NewLine<'static>>,
}

/// The lines of a partial return, with their names resolved to the order's SKU ids and seat numbers.
pub(super) struct PartLines {
    pub(super) lines: OrderLines,
    /// The seats to return, for each order line that names them.
    pub(super) preferences: Vec<SeatPreference>,
    pub(super) named: NamedSeats,
}

impl Returned {
    pub(super) fn new<P: Port>(app: &App<P>, headers: &HeaderMap, lines: Vec<ReturnLine<'_>>) -> Result<Self, Reply> {
        let key = body::require_key(headers)?.into_owned();
        let owned = |ReturnLine { sku, quantity, seats, .. }: ReturnLine<'_>| {
            let mut line = NewLine::new(sku.into_owned(), quantity);
            line.seats = seats.into_iter().map(|seat| seat.into_owned().into()).collect();
            line
        };
        let lines: Vec<_> = lines.into_iter().map(owned).collect();
        order_body::check_form("", &lines, app.order_bounds())?;
        Ok(Self { key, lines })
    }

    /// Resolves the requested SKU and seat names against this order.
    pub(super) fn of<P: Port>(&self, app: &App<P>, found: &Found) -> Result<PartLines, Reply> {
        let mut back = PartLines { lines: self.lines_of(app, found)?, preferences: Vec::new(), named: NamedSeats::default() };
        for (place, line) in self.lines.iter().enumerate().filter(|(_, line)| !line.seats.is_empty()) {
            back.add_seats(app, found, &format!("/lines/{place}/seats"), line)?;
        }
        for preference in &mut back.preferences {
            if back.lines.iter().any(|line| line.sku == preference.sku && line.units as usize != preference.seats.len()) {
                return Err(Reply::malformed_at("/lines", "Lines with the same SKU must all name their seats, or none of them."));
            }
            preference.seats.sort_unstable();
        }
        Ok(back)
    }

    /// Resolves SKU names among the order's own SKUs, because a name may have been reused for another SKU since.
    fn lines_of<P: Port>(&self, app: &App<P>, found: &Found) -> Result<OrderLines, Reply> {
        let accepted = found.accepted_lines();
        let names = app.names.covering(accepted, &[], || app.port.inventory());
        let find = |name: &str| {
            let name = normal(name).ok()?;
            accepted.iter().map(|line| line.sku).find(|sku| names.name(*sku) == name)
        };
        order_body::check_lines("", &self.lines, app.order_bounds(), find).map_err(|reply| {
            let Some(sku) = reply.problem.sku.clone().filter(|_| reply.kind == ProblemType::UnknownSku) else { return reply };
            let detail = format!("The order has no {sku}. Return only what it has.");
            let none_left = Reply::new(ProblemType::MoreThanLeft, detail).at(found.index, found.stamp);
            none_left.with(|problem| (problem.sku, problem.limit) = (Some(sku), Some(0)))
        })
    }

    /// The hash of this return's idempotency key.
    pub(super) fn key_hash(&self, hashes: &Hashes, buyer: &str) -> KeyHash {
        hashes.part_key(ANONYMOUS, buyer, &self.key)
    }

    /// Builds the Desk's request for this partial release or cancel.
    pub(super) fn request(&self, is_cancel: bool, transition: Transition<'static>, lines: OrderLines) -> Request<'static> {
        let part = Part { step: transition, caller: ANONYMOUS.into(), key: self.key.clone().into(), lines };
        if is_cancel { Request::CancelPart(Box::new(part)) } else { Request::ReleasePart(Box::new(part)) }
    }
}

impl PartLines {
    fn add_seats<P: Port>(&mut self, app: &App<P>, found: &Found, at: &str, line: &NewLine<'_>) -> Result<(), Reply> {
        let name = normalized(&line.sku);
        let given = found.accepted_seats().iter().find(|given| app.names.of(given.sku, || app.port.inventory()) == name);
        let seating = given.and_then(|given| app.names.seating(given.map, || app.port.inventory()));
        let (given, seating) = given.zip(seating).ok_or_else(|| seat_problems::no_plan(&name, at))?;
        if seating.plan.is_removed() {
            return Err(seat_problems::plan_removed(&name, seating.plan.id(), at));
        }
        let seats = self.named.add(at, &line.seats, &name, &seating)?;
        let was_reseated = found.options().has(&OrderOption::Reseated);
        if let Some(place) = seats.iter().position(|seat| !given.seats.contains(seat) && !was_reseated) {
            return Err(seat_problems::not_own(&name, &line.seats[place], &format!("{at}/{place}")).at(found.index, found.stamp));
        }
        match self.preferences.iter_mut().find(|preference| preference.sku == given.sku) {
            Some(preference) => preference.seats.extend(seats),
            None => {
                self.preferences.push(SeatPreference { sku: given.sku, journey: None, seats: seats.into_iter().collect(), apart: false });
            }
        }
        Ok(())
    }

    /// The seats that the order keeps after this return. `before` are its seats as this node read them before the return. They are not
    /// outdated, because apply would then have refused the return.
    pub(super) fn kept_seats(&self, before: &[Seated]) -> Vec<Seated> {
        let kept = |before: &Seated| {
            let mut kept = before.clone();
            let units = self.lines.iter().find(|line| line.sku == before.sku).map_or(0, |line| line.units as usize);
            match self.preferences.iter().find(|preference| preference.sku == before.sku) {
                Some(preference) => kept.seats.retain(|seat| !preference.seats.contains(seat)),
                None => kept.seats.truncate(before.seats.len().saturating_sub(units)),
            }
            kept
        };
        before.iter().map(kept).filter(|kept| !kept.seats.is_empty()).collect()
    }
}

/// Returns `order` without the `returned` units. Do not call it if all units were returned: the result would have no lines, but a released
/// or cancelled order still shows the lines that it had last.
pub(super) fn rest(order: &Order, returned: &[OrderLine]) -> Order {
    let returned = |line: &OrderLine| returned.iter().find(|returned| returned.sku == line.sku).map_or(0, |returned| returned.units);
    let kept = order.lines.iter().map(|line| OrderLine { units: line.units.saturating_sub(returned(line)), ..*line });
    Order { lines: kept.filter(|line| line.units > 0).collect(), ..order.clone() }
}
