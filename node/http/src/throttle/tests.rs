//! Tests of a single `Meter`, and of several that exchange their charges as the nodes of a cluster do.

use holdfast_api::OrderRate;
use holdfast_inventory::{BuyerHash, Hashes, KeyHash, Secret};

use super::limits::MAX_UNSHARED;
use super::*;

const ANN: (BuyerHash, KeyHash) = (BuyerHash(1), KeyHash(1));

fn bucket(counted: Counted, orders: u32, seconds: u32, whose: &[u8]) -> Bucket {
    Bucket::new(Salt::new(&Hashes::new(Secret([7; 16]))), counted, OrderRate { orders, seconds }, whose)
}

#[test]
fn a_bucket_gives_its_size_at_once_and_one_more_when_it_says() {
    for (orders, seconds) in [(1, 1), (3, 1), (7, 60), (1_000, 86_400)] {
        let meter = Meter::default();
        let ask = |now| meter.admit(now, ANN, false, [Some(bucket(Counted::Buyer, orders, seconds, b"ann")), None]);
        for left in (0..orders).rev() {
            assert_eq!(ask(0).unwrap().allowance.unwrap().left, left);
        }
        let Err(Stop::Empty(empty)) = ask(0) else { panic!("{orders}/{seconds}s gives more") };
        assert_eq!(empty.more_in_ms, (seconds * 1_000).div_ceil(orders));
        let then = u64::from(empty.more_in_ms);
        assert_eq!([then - 1, then, then].map(|now| ask(now).is_ok()), [false, true, false]);
    }
}

#[test]
fn an_order_that_one_bucket_refuses_costs_the_other_nothing() {
    let meter = Meter::default();
    let buyer = Some(bucket(Counted::Buyer, 2, 60, b"ann"));
    let from = |address: &[u8; 1]| meter.admit(0, ANN, false, [buyer, Some(bucket(Counted::Address, 1, 60, address))]).is_ok();
    assert_eq!([b"a", b"a", b"a", b"b", b"c"].map(from), [true, false, false, true, false]);
}

#[test]
fn a_buyer_has_one_order_in_flight_and_its_retry_is_told_apart() {
    let meter = Meter::default();
    let ask = |buyer, key, alone| meter.admit(0, (BuyerHash(buyer), KeyHash(key)), alone, [None; 2]);
    let first = ask(1, 1, true).unwrap();
    assert_eq!((ask(1, 1, true).err(), ask(1, 2, true).err()), (Some(Stop::SameOrder), Some(Stop::OtherOrder)));
    assert!(ask(2, 3, true).is_ok() && ask(1, 2, false).is_ok());
    drop(first);
    assert!(ask(1, 2, true).is_ok());
}

#[test]
fn three_nodes_that_are_asked_without_pause_give_the_rate_of_one() {
    let (meters, buckets) = (<[Meter; 3]>::default(), [Some(bucket(Counted::Buyer, 10, 1, b"ann")), None]);
    let mut admitted = 0;
    for now in (0..60_000).step_by(5) {
        for (own, meter) in meters.iter().enumerate() {
            admitted += u32::from(meter.admit(now, ANN, false, buckets).is_ok());
            if now % 100 == 95 {
                let charges = meter.take_charges();
                (1..3).for_each(|step| meters[(own + step) % 3].add_charges(now, &charges));
            }
        }
    }
    assert!((600..=615).contains(&admitted), "{admitted} in a minute");
}

#[test]
fn charges_that_nobody_fetches_are_bounded() {
    let meter = Meter::default();
    for buyer in 0..MAX_UNSHARED + 10 {
        meter.admit(0, ANN, false, [Some(bucket(Counted::Buyer, 2, 1, &buyer.to_le_bytes())), None]).unwrap();
    }
    assert_eq!([(); 2].map(|()| meter.take_charges().len()), [MAX_UNSHARED, 0]);
}
