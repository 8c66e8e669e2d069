//! Tests `MAX_CHANGES`, the limit on replacements, house seat orders and write-offs in one entry. It keeps an entry's events below 65,536.

use holdfast_inventory::*;

use super::{cart, paid, writing_off};
use crate::seats::{HOLD, Venue, chosen};

const FULL: Outcome = Outcome::Refused(Refusal::Capacity { of_buyer: false });
/// Used both as the maximum number of requests in a batch, and as the maximum number of holds that one entry expires.
const MOST: u32 = 8_192;

/// Builds `count` replacements that write the most events possible. In each, an operator moves 16 seats in each of 16 halls to house seats,
/// and blocks the old seats.
fn largest_changes(venue: &mut Venue, count: u32) -> Vec<Request<'static>> {
    let (plan, half) = ([venue.add_plan(&[64; 66])], count * MAX_PARTY);
    let halls: Vec<SkuId> =
        (0..venue.state().params().max_lines).map(|hall| venue.create(&format!("hall-{hall}"), 0, &plan).unwrap()).collect();
    let (lines, house): (Vec<_>, Vec<_>) = (halls.iter().map(|hall| (*hall, MAX_PARTY)).collect(), (half..2 * half).collect());
    for hall in &halls {
        house.chunks(MAX_BLOCK_SEATS).for_each(|seats| venue.block(*hall, seats, true).unwrap());
    }
    let from = |first: u32| {
        let seats: Vec<u32> = (first..first + MAX_PARTY).collect();
        halls.iter().fold(paid("ann", &lines), |draft, hall| draft.preferring(chosen(*hall, &seats)))
    };
    let change = |party| {
        let old = venue.ask(venue.request(from(party * MAX_PARTY))).unwrap();
        let moved = from(half + party * MAX_PARTY).with(OrderOption::House).with(OrderOption::WriteOff).keyed(&format!("move-{party}"));
        venue.replacement(old, moved.with(OrderOption::By(Author::Operator(Who::anyone()))))
    };
    (0..count).map(change).collect()
}

/// Creates `count` held orders of one seat each.
fn holds(venue: &mut Venue, hall: SkuId, count: u32) -> Vec<OrderRef> {
    let (buyers, mut orders) = ((0..count).collect::<Vec<_>>(), Vec::new());
    for buyers in buyers.chunks(2_000) {
        let requests = buyers.iter().map(|buyer| venue.request(cart(&buyer.to_string(), &[(hall, 1)]))).collect();
        let accepted = |outcome| if let Outcome::Accepted { order, .. } = outcome { order } else { panic!("not held: {outcome:?}") };
        orders.extend(venue.batch(requests).into_iter().map(accepted));
    }
    orders
}

/// Checks that even the entry with the most events can number them in 16 bits. Besides the most changes allowed, the entry expires the most
/// holds allowed, and each of its other requests expires a hold and confirms it late.
#[test]
pub(super) fn the_fullest_entry_has_a_position_for_each_event() {
    let mut venue = Venue::of(Params { max_batch_requests: MOST, sweep_per_entry: MOST, ..Params::default() }).raised();
    let changes = u32::try_from(MAX_CHANGES).unwrap();
    let (mut requests, late) = (largest_changes(&mut venue, changes + 1), MOST - changes - 1);
    let plan = venue.add_plan(&[64; 256]);
    let arena = venue.create("arena", 0, &[plan]).unwrap();
    holds(&mut venue, arena, MOST);
    venue.pass(200);
    let confirm = |order| Request::Confirm(Transition { order, content: None, apply_before: Stamp(u64::MAX) });
    requests.extend(holds(&mut venue, arena, late).into_iter().map(confirm));
    venue.world.clock += 2 * HOLD;
    let outcomes = venue.batch(requests.clone());
    assert!(outcomes[..MAX_CHANGES].iter().all(|outcome| matches!(outcome, Outcome::Accepted { .. })));
    assert_eq!(outcomes[MAX_CHANGES], FULL, "the change above the bound");
    assert!(outcomes[MAX_CHANGES + 1..].iter().all(|outcome| matches!(outcome, Outcome::Transitioned(_))));
    assert_eq!(venue.events.len(), (69 * changes + 2 * MOST + 4 * late) as usize);
    // Leave room for waiting lines, which add three events for each place that they serve.
    assert!(venue.events.len() + 3 * MAX_LOOKS as usize <= u16::MAX.into());
    assert!(matches!(venue.batch(vec![requests.swap_remove(MAX_CHANGES)])[..], [Outcome::Accepted { .. }]));
    venue.restart();
}

#[test]
fn cancels_that_write_off_count_as_changes_and_so_do_refused_ones() {
    let (mut venue, cap) = Venue::caps(9);
    let [first, second] = [(); 2].map(|()| venue.buy(paid("ann", &[(cap, 1)])).unwrap());
    let mut requests = vec![venue.replacement(first, paid("ann", &[(cap, 99)])); MAX_CHANGES - 1];
    requests.extend([first, second].map(|order| writing_off(venue.step(order, Request::Cancel))));
    requests.push(venue.request(paid("bob", &[(cap, 3)])));
    let outcomes = venue.batch(requests);
    assert!(matches!(outcomes[MAX_CHANGES - 1..], [Outcome::Transitioned(_), FULL, Outcome::Accepted { .. }]));
    assert_eq!(venue.numbers(cap), [8, 4, 0, 4]);
}
