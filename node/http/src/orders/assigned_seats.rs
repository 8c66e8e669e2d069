//! The seats that a new order got.
//!
//! Apply assigns the seats, so the response never copies them from the request. They come from the events of the entry that accepted the
//! order. A node that has skipped that entry by installing a snapshot reads them from the order log.

use holdfast_inventory::{Answer, Journey, OrderOptions, OrderRef, Seated, Seats};

use super::find::find_whole;
use crate::gate::Caller;
use crate::planted::{self, Planted};
use crate::port::{AssignedSeats, Port};
use crate::reply::{Reply, problem};

/// The seats of an order that was just accepted. `asked` are the options of its request.
pub(super) async fn seats<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    assigned: AssignedSeats,
    asked: &OrderOptions,
) -> Result<Option<Seats>, Reply> {
    match assigned {
        AssignedSeats::Seats(_) if planted::is(Planted::AnswerFromRequest) => Ok(Some(preferred(asked))),
        AssignedSeats::NoSeats => Ok(None),
        AssignedSeats::Seats(seats) => Ok(Some(seats)),
        // Boxed, because this rarely needed future would otherwise enlarge the future of every order request.
        AssignedSeats::Unread => Box::pin(read(caller, order)).await,
    }
}

async fn read<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Option<Seats>, Reply> {
    if caller.port.inventory().plans().next().is_none() {
        return Ok(None);
    }
    // If the seats cannot be read, answer `outcome-unknown`. The order was already created, so the read's own error, such as `stale`, would
    // wrongly tell the caller that the request had no effect.
    let unknown = |_| problem::of_answer(&Answer::OutcomeUnknown).unwrap_or_else(Reply::internal);
    Ok(Some(find_whole(caller, order).await.map_err(unknown)?.accepted_seats().into()))
}

fn preferred(asked: &OrderOptions) -> Seats {
    let preferences = asked.seat_preferences().iter();
    preferences
        .map(|preference| Seated {
            sku: preference.sku,
            map: preference.sku,
            journey: preference.journey.unwrap_or(Journey::HALL),
            seats: preference.seats.clone(),
        })
        .collect()
}
