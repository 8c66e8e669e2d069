//! Prints boards and places.

use holdfast_client::LineName;
use holdfast_client::api::{ChoiceBoard, LineBoard, LinePlace, PlaceStatus, SaleState, TicketFate, WaitingList};
use holdfast_node_access::drand::Round;

use super::{arguments, fates};
use crate::failure::Failure;
use crate::order;
use crate::output::{self, counted, or_dash, units, word};

const LOST: &str = "lost: only cancellations or new stock can help";

pub(super) fn board(shown: &LineBoard, json: bool) -> Result<(), Failure> {
    if json {
        return output::json(shown);
    }
    let board = &shown.board;
    let hold = board.offer_ttl_ms.map_or_else(|| "as the SKU says".to_owned(), |ms| format!("for {ms} ms"));
    let pace = board.per_second.map_or_default(|places| format!(", {places} a second"));
    let mut fields = vec![("sku", board.sku.clone())];
    fields.extend(shown.presale.clone().map(|name| ("presale", name)));
    fields.extend([
        ("order", board.order.to_string()),
        ("now", shown.halt.as_ref().filter(|_| !board.ended).map_or_else(|| moment(shown), |halt| format!("the sale is {}", halt.kind))),
        ("places", format!("{} waiting, {} served; {} of at most {} joined", board.waiting, board.served, board.joined, board.max_places)),
        ("front", board.front.to_string()),
        ("units", format!("{} available, {} held", units(board.available, shown.unlimited), board.held)),
        ("offers", format!("up to {}, held {hold}{pace}", counted(board.max_quantity.into(), "unit"))),
    ]);
    fields.extend(shown.joins_at.map(|at| ("joins at", at.to_string())));
    fields.extend(shown.closes_at.map(|at| ("closes at", at.to_string())));
    fields.extend((!shown.ranking.is_empty()).then(|| ("ranking", words(&shown.ranking))));
    fields.extend(shown.waiting_list.map(|list| ("then", waiting_list(list))));
    fields.extend((!shown.presales_without_line.is_empty()).then(|| ("no queue", words(&shown.presales_without_line))));
    fields.extend(shown.passed.map(|units| ("staff", fates::passed(units))));
    fields.extend(shown.changes.iter().flatten().map(|(kind, count)| ("changed", fates::change(kind, *count))));
    fields.extend(shown.choices_changed.map(|count| ("choices", format!("changed {} by buyers or their shops", counted(count, "time")))));
    fields.extend(shown.notice.as_ref().map(|notice| ("notice", notice.text.clone())));
    if let Some(draw) = board.draw.clone() {
        fields.extend([("draw at", draw.draw_at.to_string()), ("commitment", draw.commitment)]);
        let later = [
            ("beacon", draw.beacon),
            ("due at", Round::of(shown).map(|round| round.time().to_string())),
            ("format", shown.beacon_format.map(|format| format.to_string())),
            ("drawn", draw.drawn.map(|drawn| counted(drawn.into(), "ticket"))),
            ("roll", draw.roll),
            ("number", draw.number),
            ("secret", draw.secret),
            ("seed", draw.seed),
            ("caveat", draw.caveat),
        ];
        fields.extend(later.into_iter().filter_map(|(name, value)| Some((name, value?))));
    }
    output::fields(&fields)?;
    if shown.choices.is_empty() {
        return Ok(());
    }
    output::line("")?;
    let rows: Vec<_> = shown.choices.iter().chain(&shown.best).map(choice_row).collect();
    output::table(["CHOICE", "WAITING", "AVAILABLE", "HELD", "FINAL", "SERVED TO"], &rows)
}

fn choice_row(choice: &ChoiceBoard) -> [String; 6] {
    let (available, is_final) = (units(choice.available, choice.unlimited), if choice.is_final { "yes" } else { "no" });
    [choice.sku.clone(), choice.waiting.to_string(), available, choice.held.to_string(), is_final.to_owned(), or_dash(choice.served_to)]
}

fn waiting_list(list: WaitingList) -> String {
    let from = match (list.began_at, list.opens_at) {
        (Some(at), _) => format!("since {at}"),
        (None, Some(at)) => format!("not before {at}"),
        (None, None) => "from the sell-out".to_owned(),
    };
    format!("a waiting list {from}{}", list.offer_ttl_ms.map_or_default(|ms| format!(", whose offers are held for at least {ms} ms")))
}

fn words(names: &[String]) -> String {
    names.iter().map(|name| word(name)).collect::<Vec<_>>().join(" ")
}

/// Describes what a waiting line does now.
fn moment(shown: &LineBoard) -> String {
    let (board, round) = (&shown.board, Round::of(shown));
    match (board.draw.as_ref().filter(|draw| draw.seed.is_none()), board.state) {
        _ if board.ended => "ended".into(),
        (Some(draw), _) if draw.drawn.is_some() => {
            format!(
                "waits for the number: holdfast line draw {}{}",
                arguments(LineName::of(shown)),
                if round.is_some() { "" } else { " --beacon NUMBER" }
            )
        }
        (_, SaleState::Closed) => format!("the {} is closed", if shown.presale.is_some() { "presale" } else { "sale" }),
        _ if shown.joins_at.is_some_and(|at| board.as_of_ms < at.0) => "nobody can join yet".into(),
        (Some(_), _) => "buyers join the raffle".into(),
        (None, SaleState::NotOpen) => format!("waits for the opening at {}", or_dash(board.opens_at)),
        _ if board.is_final && board.available > 0 => "nothing that is left fits a waiting place".into(),
        _ if board.is_final => "sold out: only cancellations or new stock can help".into(),
        _ if board.available == 0 => "waits for held units to come back".into(),
        _ => "serves".into(),
    }
}

/// Formats the status of a place. Adds its fate in parentheses, unless that would only repeat the status.
pub(super) fn status(shown: &LinePlace) -> String {
    let status = shown.place.status;
    match shown.fate.filter(|fate| *fate != TicketFate::Served && status != PlaceStatus::OverLimit) {
        _ if shown.is_final => format!("{status} ({LOST})"),
        Some(fate) => format!("{status} ({})", fates::words(fate, shown.by, !shown.choices.is_empty())),
        None => status.to_string(),
    }
}

/// The choices of a place, best first, and the one that it got.
pub(super) fn choices(shown: &LinePlace) -> String {
    let got = shown.goods.as_ref().map_or_default(|goods| format!("; got {}", word(goods)));
    words(&shown.choices) + &got
}

pub(super) fn place(shown: &LinePlace, json: bool) -> Result<(), Failure> {
    if json {
        return output::json(shown);
    }
    let place = &shown.place;
    let mut fields = vec![
        ("place", place.id.clone()),
        ("status", place.status.to_string()),
        ("buyer", output::buyer(&place.buyer)),
        ("wants", format!("{}:{}", word(&place.sku), place.quantity)),
    ];
    fields.extend(shown.presale.clone().map(|name| ("presale", name)));
    fields.extend((!shown.choices.is_empty()).then(|| ("choices", choices(shown))));
    fields.extend(shown.stays.then(|| ("stays", "for the waiting list".to_owned())));
    fields.extend(shown.finished.then(|| ("left", "after paying, so the buyer can join again".to_owned())));
    fields.extend([("ticket", place.ticket.to_string()), ("receipt", place.receipt.clone()), ("rank", or_dash(place.rank))]);
    fields.extend(shown.fate.map(|fate| ("record", fates::words(fate, shown.by, !shown.choices.is_empty()))));
    fields.extend(shown.is_final.then(|| ("result", LOST.to_owned())));
    output::fields(&fields)?;
    let Some(order) = &place.order else { return Ok(()) };
    output::line("")?;
    order::show(order)
}
