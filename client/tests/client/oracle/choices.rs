//! The oracle's checks of a sale's waiting line: each place gets its best available choice in its turn, and losers learn that they lost.

use holdfast_client::api::{ChangeEvent, EventId, FeedChange, OrderStatus, Time};
use holdfast_client::oracle::{ChoiceLine, Invariant};

use self::Told::{Added, Changed, Direct, Paid, Released, Served};
use super::world::new_order;

/// The buyer and the chosen SKUs of each place, indexed by ticket. Each buyer wants one unit.
const WISHES: [(&str, &[&str]); 4] = [("ann", &["s", "m"]), ("bob", &["s"]), ("cy", &["s", "m"]), ("di", &["m"])];

/// A short notation for events of the change feed.
#[derive(Clone, Copy)]
enum Told {
    /// The place with this ticket gets an order of this SKU. Ticket 4 stands for a second place of the buyer ann.
    Served(u32, &'static str),
    /// The offer of this ticket, which was just released, goes on with these units.
    Changed(u32, &'static str, u32),
    Paid(u32, &'static str),
    Released(u32, &'static str),
    /// An adjustment raises the stock of this SKU to this number.
    Added(&'static str, u64),
    /// An order of this SKU that bypasses the waiting line.
    Direct(&'static str),
}

/// The waiting line of a sale with two units, of which at most one is the SKU `s`. All buyers in `WISHES` joined at log index 1.
fn line() -> ChoiceLine {
    let mut line = ChoiceLine::default();
    line.sku("drop", 2, None);
    line.sku("s", 1, Some("drop"));
    line.sku("m", 5, Some("drop"));
    for (ticket, (buyer, choices)) in (0..).zip(WISHES) {
        line.wish(buyer, 1, choices);
        line.joined(buyer, ticket, 1);
    }
    line
}

/// Builds a change feed from the events of each log entry. The entries get the indexes 10, 20 and so on.
fn feed(entries: &[&[Told]]) -> Vec<ChangeEvent> {
    let order = |ticket: u32, sku, status| {
        let mut order = new_order(1, &format!("o{ticket}{sku}"), WISHES[ticket as usize % WISHES.len()].0, &[(sku, 1)]);
        (order.node, order.status) = (0, status);
        order
    };
    let changes = |told: &Told| match *told {
        Served(ticket, sku) => vec![
            FeedChange::of_status(order(ticket, sku, OrderStatus::Held)),
            FeedChange::place_served("drop".into(), String::new(), ticket, format!("o{ticket}{sku}")),
        ],
        Changed(ticket, sku, units) => {
            let mut order = order(ticket, sku, OrderStatus::Held);
            order.lines[0].quantity = units;
            vec![FeedChange::of_status(order)]
        }
        Paid(ticket, sku) => vec![FeedChange::of_status(order(ticket, sku, OrderStatus::Confirmed))],
        Released(ticket, sku) => vec![FeedChange::of_status(order(ticket, sku, OrderStatus::Released))],
        Added(sku, stock) => vec![FeedChange::stock_adjusted(sku.into(), 1, stock, String::new(), None)],
        Direct(sku) => vec![FeedChange::of_status(new_order(1, "direct", "eve", &[(sku, 1)]))],
    };
    let events = |(number, entry): (u64, &&[Told])| -> Vec<ChangeEvent> {
        entry
            .iter()
            .flat_map(changes)
            .map(|change| ChangeEvent::new(EventId { index: number * 10, position: 0 }, Time(0), change))
            .collect()
    };
    (1..).zip(entries).flat_map(events).collect()
}

const FIRST: &[Told] = &[Served(0, "s"), Served(2, "m")];

#[track_caller]
fn refused(line: &ChoiceLine, entries: &[&[Told]], invariant: Invariant, told: &str) {
    let violation = line.judge(None, &feed(entries)).unwrap_err();
    assert!(violation.invariant == invariant && violation.told.contains(told), "{violation:?}");
}

#[test]
fn returned_and_added_units_go_to_the_first_place_that_they_fit() {
    let entries = [FIRST, &[Released(0, "s"), Served(1, "s")], &[Paid(1, "s")], &[Added("drop", 3), Served(3, "m")]];
    assert_eq!(line().judge(None, &feed(&entries)).unwrap(), [0, 2, 1, 3]);
}

#[test]
fn a_place_gets_one_order_of_its_best_choice_with_room() {
    refused(&line(), &[&[Served(0, "m")]], Invariant::I7, "gets something else");
    refused(&line(), &[&[Served(0, "s"), Served(0, "m")]], Invariant::I7, "served twice");
    refused(&line(), &[&[Served(0, "s"), Served(4, "m")]], Invariant::I11, "second win");
    refused(&line(), &[FIRST, &[Served(3, "m")]], Invariant::I7, "has room in None");
}

#[test]
fn nobody_overtakes_and_no_wanted_unit_idles() {
    refused(&line(), &[&[Served(0, "s"), Served(3, "m")]], Invariant::I16, "overtakes");
    refused(&line(), &[&[Direct("m")]], Invariant::I16, "past");
    refused(&line(), &[FIRST, &[Added("drop", 3)]], Invariant::I18, "units idle");
    let slowly: [&[Told]; 2] = [&[Served(0, "s")], &[Served(2, "m")]];
    refused(&line(), &slowly, Invariant::I18, "units idle at index 10");
    let mut paced = line();
    paced.pace();
    assert_eq!(paced.judge(None, &feed(&slowly)).unwrap(), [0, 2]);
    refused(&paced, &slowly[..1], Invariant::I18, "units idle");
}

#[test]
fn a_place_is_final_exactly_if_no_hold_could_serve_it() {
    let entries = [FIRST, &[Paid(0, "s")], &[Paid(2, "m")]];
    for (buyer, ticket, index, is_final) in [("bob", 1, 19, false), ("bob", 1, 20, true), ("di", 3, 20, false), ("di", 3, 30, true)] {
        let (mut right, mut wrong) = (line(), line());
        right.waits(buyer, ticket, index, is_final);
        wrong.waits(buyer, ticket, index, !is_final);
        assert!(right.judge(None, &feed(&entries)).is_ok());
        refused(&wrong, &entries, Invariant::I17, "`final` is wrong");
    }
    let mut forgetful = line();
    forgetful.waits("ann", 0, 10, false);
    refused(&forgetful, &entries, Invariant::I6, "shown as waiting");
}

#[test]
fn a_changed_offer_neither_grows_nor_overtakes() {
    assert_eq!(line().judge(None, &feed(&[FIRST, &[Released(0, "s"), Changed(0, "m", 1)]])).unwrap(), [0, 2]);
    refused(&line(), &[FIRST, &[Released(0, "s"), Changed(0, "m", 2)]], Invariant::I7, "beyond the offer");
    refused(&line(), &[FIRST, &[Changed(0, "m", 1)]], Invariant::I7, "has no place");
    refused(&line(), &[FIRST, &[Released(0, "s"), Released(2, "m"), Changed(2, "s", 1)]], Invariant::I16, "overtakes");
}
