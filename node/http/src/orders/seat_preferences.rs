//! Converts the seats and journeys in a new order to the state's canonical form: numbered, sorted, and without defaults.
//!
//! So a retry has the same fingerprint however it writes its seat preferences. Apply validates them again, but only this code can name the
//! invalid field. An order without preferences skips all this, and gets the best seats for the whole route.

use holdfast_api::limits::MAX_PARTY_SEATS;
use holdfast_api::{NewLine, ProblemType};
use holdfast_inventory::{Answer, Journey, OrderLine, OrderOptions, Refusal, SeatPreference, SeatRefusal, SkuId};

use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, seat_problems};
use crate::request::seats::{Ends, NamedSeats};
use crate::request::text::normalized;

/// One order line of a party. A party is all lines of an order that use the same seat map.
struct Share {
    map: SkuId,
    /// What must be equal for all order lines of a party: the journey, whether the seats may be apart, and whether the line names seats.
    requests: (Journey, bool, bool),
    seats: usize,
}

/// Adds an order's seat preferences to its options. `lines` are the validated `asked` order lines, merged by SKU.
pub(super) fn read<P: Port>(
    app: &App<P>,
    asked: &[NewLine<'_>],
    lines: &[OrderLine],
    options: &mut OrderOptions,
) -> Result<NamedSeats, Reply> {
    let mut reader = Reader::default();
    if !asked.iter().any(NewLine::has_wish) {
        return Ok(reader.named);
    }
    let known: Vec<String> = lines.iter().map(|line| app.names.of(line.sku, || app.port.inventory())).collect();
    for (place, line) in asked.iter().enumerate() {
        let name = normalized(&line.sku);
        let sku = known.iter().position(|known| *known == name).map(|found| lines[found].sku).ok_or_else(Reply::internal)?;
        reader.add(app, &format!("/lines/{place}"), line, sku).map_err(|reply| unless_replaced(app, sku, reply))?;
    }
    options.set_seat_preferences(reader.preferences);
    Ok(reader.named)
}

/// Returns `stale` instead of the problem `reply` if `sku` was removed and its name reused. The request was then checked against the old
/// SKU's seating plan, because the cache of SKU names was outdated.
fn unless_replaced<P: Port>(app: &App<P>, sku: SkuId, reply: Reply) -> Reply {
    if app.names.is_replaced(sku, || app.port.inventory()) { replaced() } else { reply }
}

/// The problem for an order that hit a stale entry in the cache of SKU names.
pub(super) fn replaced() -> Reply {
    Reply::new(ProblemType::Stale, "A SKU of the order was replaced by a new one a moment ago. Repeat the request.")
}

#[derive(Default)]
struct Reader {
    shares: Vec<Share>,
    preferences: Vec<SeatPreference>,
    named: NamedSeats,
}

impl Reader {
    fn add<P: Port>(&mut self, app: &App<P>, at: &str, line: &NewLine<'_>, sku: SkuId) -> Result<(), Reply> {
        let ends = Ends { from: line.from.as_deref(), to: line.to.as_deref() };
        let Some(seating) = app.names.seating(sku, || app.port.inventory()) else {
            let field = (!line.seats.is_empty()).then_some("seats").or(line.apart.then_some("apart")).or(ends.first_field());
            return field.map_or(Ok(()), |field| Err(seat_problems::no_plan(&line.sku, &format!("{at}/{field}"))));
        };
        if seating.plan.is_removed() {
            return Err(Reply::unknown_sku(&line.sku));
        }
        let journey = ends.journey(at, &line.sku, &seating)?;
        let seats = self.named.add(&format!("{at}/seats"), &line.seats, &line.sku, &seating)?;
        self.join(at, line, Share { map: seating.map, requests: (journey, line.apart, !seats.is_empty()), seats: line.quantity as usize })?;
        let journey = (journey != seating.route()).then_some(journey);
        if let Some(preference) = self.preferences.iter_mut().find(|preference| preference.sku == sku) {
            preference.seats.extend(seats);
            preference.seats.sort_unstable();
        } else if journey.is_some() || line.apart || !seats.is_empty() {
            let mut preference = SeatPreference { sku, journey, seats: seats.into_iter().collect(), apart: line.apart };
            preference.seats.sort_unstable();
            self.preferences.push(preference);
        }
        Ok(())
    }

    /// Adds an order line to the party on its seat map, and checks that the party is consistent and not too large.
    fn join(&mut self, at: &str, line: &NewLine<'_>, new: Share) -> Result<(), Reply> {
        let mut together = new.seats;
        for earlier in self.shares.iter().filter(|earlier| earlier.map == new.map) {
            if earlier.requests != new.requests {
                return Err(seat_problems::party_differs(&line.sku, at));
            }
            together += earlier.seats;
        }
        if together > MAX_PARTY_SEATS {
            return Err(seat_problems::party_too_large(&line.sku, &format!("{at}/quantity")));
        }
        self.shares.push(new);
        Ok(())
    }
}

/// If the refusal is about a seat, points the problem at that seat in the request.
pub(super) fn explain(named: &NamedSeats, answer: &Answer, reply: Reply) -> Reply {
    let Answer::Refused {
        refusal: Refusal::Seats { sku, why: SeatRefusal::Taken(seat) | SeatRefusal::NotOwn(seat) | SeatRefusal::NotBlocked(seat) },
        ..
    } = *answer
    else {
        return reply;
    };
    let Some(pointer) = named.pointer(sku, seat) else { return reply };
    reply.with(|problem| problem.pointer = Some(pointer.to_owned()))
}
