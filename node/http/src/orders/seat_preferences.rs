//! What the lines of a new order say about seats and journeys, as the state takes it: by numbers, sorted, and without defaults.
//!
//! So a retry has the same fingerprint however it spells its seat preferences. The log judges them again; only here can a problem point at
//! a field. An order without a seat preference needs none of this: `apply` gives it the best seats for the whole route.

use holdfast_api::limits::MAX_PARTY_SEATS;
use holdfast_api::{NewLine, ProblemType};
use holdfast_inventory::{Answer, Journey, Line, OrderOptions, Refusal, SeatPreference, SeatRefusal, SkuId};

use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, seat_problems};
use crate::request::seats::{Ends, NamedSeats};
use crate::request::text::normalized;

/// One line's share of a party: the lines of an order that have the same map.
struct Share {
    map: SkuId,
    /// What the party must agree on: the journey, `apart`, and whether it names seats.
    requests: (Journey, bool, bool),
    seats: usize,
}

/// Adds the seat preferences of an order to its options. `lines` are the sums of the `asked` ones, whose form was checked.
pub(super) fn read<P: Port>(app: &App<P>, asked: &[NewLine<'_>], lines: &[Line], options: &mut OrderOptions) -> Result<NamedSeats, Reply> {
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

/// The cache of names may have found an earlier SKU of this name, with another plan.
fn unless_replaced<P: Port>(app: &App<P>, sku: SkuId, reply: Reply) -> Reply {
    if app.names.is_replaced(sku, || app.port.inventory()) { replaced() } else { reply }
}

/// The problem for an order whose SKU was found by a name that another one has by now.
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

    /// Adds a line to the party of its map.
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

/// Lets the problem for `answer` point at the seat that it is about.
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
