//! Pins the bytes of outages, refund records and changed choices, by comparing them with `fixtures/paying.txt`.

use holdfast_inventory::*;

use super::{hex, run};
use crate::changes::{adding, cart, paid};
use crate::mishaps::imported;
use crate::paying::shoes;
use crate::seats::best;
use crate::world::through_bytes;

#[test]
fn they_are_written_as_they_always_were() {
    let (mut venue, [shoe, small, large]) = shoes(2);
    let order = venue.buy(paid("ann", &[(small, 2)])).unwrap();
    let payments = ChainPayments { paid: vec![Paid { order, payment: "p".into() }], unpaid: vec![order], doubt: Some(Doubt::Lost) };
    let part = adding(venue.part(order, 1, best(small)), OrderOption::Payments(payments.into()));
    venue.ask(part.clone()).unwrap();
    let refund = venue.events.iter().find_map(|event| if let EventKind::RefundDue(due) = &event.kind { Some(due.clone()) } else { None });
    let options = [
        OrderOption::Until { until: Stamp(9), began: Stamp(3) },
        OrderOption::Reseat,
        OrderOption::Reseated,
        venue.history_read(order),
        OrderOption::Honour(Passes::LINE),
        OrderOption::Refund(refund.unwrap()),
        OrderOption::SettlesPlace,
    ];
    let commands = (Command::SkipTime { until: Stamp(9) }, OperatorCommand::EndClose { sku: shoe }, PlaceChange::Choose);
    let mut all = vec![
        ("commands and options".into(), codec::encode(&(commands, options, part))),
        ("events of a return".into(), codec::encode(&venue.events)),
    ];
    venue.buy(cart("bob", &[(large, 2)])).unwrap();
    venue.open_line(shoe, LineOrder::Arrival, None);
    let [_, place] = [("cas", 1), ("dee", 3)].map(|(buyer, units)| venue.join(shoe, buyer, (small, units), false));
    venue.choose(place, &[small, large]).unwrap();
    venue.buy(paid("dee", &[(small, 1)]).with(imported(1, true))).unwrap();
    venue.postpone(shoe, Stamp(9_000)).unwrap();
    venue.pass(20_000);
    (0..5).for_each(|_| venue.pass(2_000));
    all.push(("digest".into(), venue.state().digest().to_be_bytes().to_vec()));
    all.extend(run::parts("", &through_bytes(venue.state())));
    let written: Vec<String> = all.into_iter().map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(include_str!("../../fixtures/paying.txt").lines()), "written is:\n{}", written.join("\n"));
}
