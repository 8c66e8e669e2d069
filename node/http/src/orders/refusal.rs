//! The problem for an answer of the Desk that is no success.

use holdfast_api::ProblemType;
use holdfast_inventory::{Answer, Refusal};

use super::{entered, presale, seat_preferences};
use crate::app::App;
use crate::capacities;
use crate::port::Port;
use crate::reply::{Reply, capacity_problems as room, problem, sale_problems};

/// Converts a refusal or an error from the Desk to a problem.
pub(crate) fn refused<P: Port>(app: &App<P>, answer: &Answer) -> Reply {
    if let Answer::Refused { refusal, index, stamp } = *answer {
        if let Refusal::UnknownSku { sku } = refusal
            && app.names.is_replaced(sku, || app.port.inventory())
        {
            return seat_preferences::replaced();
        }
        let opens_at = |sku| app.port.inventory().sku(sku)?.settings.opens_at;
        let seat_name = |sku, seat| app.names.seating(sku, || app.port.inventory()).and_then(|it| it.plan.name(seat)).unwrap_or_default();
        let reply = problem::of_refusal(refusal, index, stamp, |sku| app.names.of(sku, || app.port.inventory()), opens_at, seat_name);
        return match refusal {
            Refusal::Capacity { of_buyer: false } if app.port.shortage().is_some() => reply.because(room::of_shortage(&app.port)),
            Refusal::Capacity { of_buyer: false } if entered::is_out_of_room(&app.port.inventory()) => {
                reply.because(room::full(ProblemType::Capacity, &capacities::IMPORTS))
            }
            Refusal::Closed { sku } => match app.port.inventory().halt_of(sku) {
                Some((sku, halt)) => sale_problems::halted(reply, sku.name.as_str(), halt),
                None => reply,
            },
            Refusal::LineFull { .. } if app.port.inventory().fill_of_places().is_full() => {
                reply.because(room::full(ProblemType::LineFull, &capacities::PLACES))
            }
            _ => presale::named_as_limit(app, refusal, stamp, reply),
        };
    }
    problem::of_answer(answer).unwrap_or_else(|| {
        tracing::error!(?answer, "the Desk gave an answer that does not fit the request");
        Reply::internal()
    })
}
