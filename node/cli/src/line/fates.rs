//! Formats the public record of a waiting line as text.

use holdfast_client::api::{Party, TicketFate};
use holdfast_client::draw::{Examined, FateCount};

use crate::limits::{HASTY_OFFER_MS, WINNERS_SHOWN};
use crate::output::counted;

/// Describes how a ticket ended. The phrase is worded to follow a count of tickets. `has_choices` says whether buyers in this waiting line
/// choose among the SKUs of a sale.
pub(super) fn words(fate: TicketFate, by: Option<Party>, has_choices: bool) -> String {
    let who = match by {
        Some(Party::Buyer) => "the buyer",
        Some(Party::Shop) => "the shop",
        Some(Party::Operator) => "an operator",
        _ => "somebody unrecorded",
    };
    match fate {
        TicketFate::Returned | TicketFate::Left if by == Some(Party::Buyer) => format!("given back by {who}"),
        TicketFate::Returned | TicketFate::Left => format!("ended by {who}"),
        TicketFate::Removed => format!("removed by {who}"),
        TicketFate::Lapsed => "lapsed when the waiting list began".into(),
        TicketFate::Refused => "refused by an operator".into(),
        TicketFate::Aside if has_choices => "waiting for chosen units".into(),
        TicketFate::Aside => "waiting for several units".into(),
        TicketFate::OverLimit => "over a limit per buyer".into(),
        TicketFate::Served | TicketFate::Unknown => "not recorded".into(),
        other => other.to_string(),
    }
}

/// Formats the first `WINNERS_SHOWN` ticket numbers, with a hint if there are more.
pub(super) fn tickets(mut all: impl Iterator<Item = u32>) -> String {
    let mut first: Vec<_> = all.by_ref().take(WINNERS_SHOWN).map(|ticket| ticket.to_string()).collect();
    first.extend(all.next().map(|_| "… (--json lists all)".to_owned()));
    if first.is_empty() { "-".into() } else { format!("tickets {}", first.join(" ")) }
}

/// Builds up to three labelled rows for `line verify`: how the offers ended, which tickets exchanged their orders, and why places were
/// skipped.
pub(super) fn counts(examined: &Examined, has_choices: bool) -> Vec<(&'static str, String)> {
    let listed = |counts: &[FateCount]| {
        let each: Vec<_> = counts.iter().map(|count| format!("{} {}", count.tickets, words(count.fate, count.by, has_choices))).collect();
        (!each.is_empty()).then(|| each.join(", "))
    };
    let shortest = examined.shortest_offer_ms.map_or_default(|ms| format!("; each could wait at least {ms} ms"));
    let offers = listed(&examined.offers).map(|offers| ("offers", offers + &shortest));
    let exchanges = (!examined.exchanges.is_empty()).then(|| ("exchanged", tickets(examined.exchanges.iter().map(|told| told.ticket))));
    offers.into_iter().chain(exchanges).chain(listed(&examined.passes).map(|passes| ("passed", passes))).collect()
}

/// Describes the units that staff sold without going through the waiting line.
pub(super) fn passed(units: u64) -> String {
    format!("{} went past the queue, in orders that staff entered", counted(units, "unit"))
}

/// Describes one count of what has changed a frozen draw.
pub(super) fn change(kind: &str, count: u64) -> String {
    let (units, times) = (counted(count, "unit"), counted(count, "time"));
    match kind {
        "units" => format!("after the freeze, {units} left the sale other than by an offer"),
        "returns" => format!("after the freeze, the shop or an operator gave back {units} that the queue had not offered"),
        "halts" => format!("after the freeze, the sale or an item was closed, paused, called off or opened {times}"),
        "removals" => format!("after the freeze, buyers were removed or put back {times}"),
        _ => format!("after the freeze, the {} changed {times}", kind.escape_debug()),
    }
}

/// Warnings about interventions that may have influenced who won, even though buyers were served in the right order.
pub(super) fn warnings(examined: &Examined) -> Vec<String> {
    let mut warnings = Vec::new();
    if !examined.interventions.is_empty() {
        let (many, which) = (examined.interventions.len() as u64, tickets(examined.interventions.iter().map(|told| told.ticket)));
        warnings.push(format!("the shop or an operator ended or changed {}, which helps later ranks: {which}", counted(many, "turn")));
    }
    let ends: Vec<_> = examined.offers.iter().chain(&examined.passes).map(|count| (count.fate, count.by, count.tickets)).collect();
    warnings.extend(doubts(&ends, examined.shortest_offer_ms));
    warnings.extend(examined.changes.iter().map(|(kind, count)| change(kind, *count)));
    warnings
}

/// Warns of outcomes that an operator could have caused unnoticed, for example with very short offers or a lowered limit per buyer. Each
/// item of `ends` is (how tickets ended, who ended them if recorded, how many tickets).
fn doubts(ends: &[(TicketFate, Option<Party>, usize)], shortest_offer_ms: Option<u64>) -> Vec<String> {
    let count = |fates: &[TicketFate]| {
        ends.iter().filter(|(fate, by, _)| fates.contains(fate) && by.is_none()).map(|(_, _, many)| *many as u64).sum::<u64>()
    };
    let mut doubts = Vec::new();
    if let (expired @ 1.., Some(ms @ ..HASTY_OFFER_MS)) = (count(&[TicketFate::Expired]), shortest_offer_ms) {
        doubts.push(format!("{} expired, and the shortest was held for only {ms} ms", counted(expired, "offer")));
    }
    // A buyer who is over the limit per buyer cannot join. So these buyers have since bought more, or an operator has lowered the limit.
    if let over @ 1.. = count(&[TicketFate::OverLimit]) {
        doubts.push(format!("a limit per buyer ended {}, and an operator can lower it after the draw", counted(over, "turn")));
    }
    if let unrecorded @ 1.. = count(&[TicketFate::Served, TicketFate::Left, TicketFate::Unknown]) {
        doubts.push(format!("the record does not say how {} ended", counted(unrecorded, "turn")));
    }
    doubts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn turns_that_an_operator_may_have_ended_unrecorded_are_warned_of() {
        let honest = [(TicketFate::Paid, None, 5), (TicketFate::Expired, None, 2), (TicketFate::Left, Some(Party::Buyer), 3)];
        assert_eq!(doubts(&honest, Some(HASTY_OFFER_MS)), Vec::<String>::new());
        assert_eq!(doubts(&honest, Some(1)), ["2 offers expired, and the shortest was held for only 1 ms"]);
        assert_eq!(
            doubts(&[(TicketFate::Served, None, 1), (TicketFate::Left, None, 2), (TicketFate::OverLimit, None, 4)], None),
            ["a limit per buyer ended 4 turns, and an operator can lower it after the draw", "the record does not say how 3 turns ended"]
        );
    }
}
