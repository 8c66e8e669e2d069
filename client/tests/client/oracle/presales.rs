//! Presales: who gets units before the opening, and how many.

use holdfast_client::api::OrderStatus::{Confirmed, Expired, Held};
use holdfast_client::api::ProblemKind::{self, PresaleFull};
use holdfast_client::api::ProblemType::{BuyerLimit, NotOpen};
use holdfast_client::oracle::{Invariant, PresaleTerms, Step};

use super::world::World;

const HOLD_MS: u64 = 30;

/// A sale `tour` that opens at 1000 ms, with two presales. `fans` admits ann and bob from 100 ms on, up to three units in all and two per
/// buyer. `club` admits cy from 500 to 600 ms, up to five units in all.
fn tour() -> World {
    let mut world = World::default();
    world.sku("tour", 9, None);
    world.sku_in("tour", "tee", 9, None);
    let [tour, fans, club, ann, bob, cy] = ["tour", "fans", "club", "ann", "bob", "cy"].map(|name| world.name(name));
    let (mut first, mut second) = (PresaleTerms::new(fans, 100), PresaleTerms::new(club, 500));
    (first.up_to, first.per_buyer_limit) = (Some(3), Some(2));
    (second.up_to, second.closes_at_ms) = (Some(5), Some(600));
    world.sales.open_at(tour, 1_000, &[first, second]);
    for (buyer, presale) in [(ann, fans), (bob, fans), (cy, club)] {
        world.sales.entitle(buyer, presale);
    }
    world
}

/// The sale `tour` with these held orders, each given as (time, buyer, units).
fn ordered(orders: &[(u64, &str, u32)]) -> World {
    let mut world = tour();
    for (at, buyer, units) in orders {
        world.holds(*at, buyer, &[("tee", *units)]);
    }
    world
}

#[test]
fn before_the_opening_only_entitled_buyers_order_in_their_hours() {
    ordered(&[(100, "ann", 1), (599, "cy", 1), (999, "bob", 1), (1_000, "eve", 1)]).accepted();
    for early in [(99, "ann", 1), (499, "cy", 1), (600, "cy", 1), (999, "eve", 1)] {
        ordered(&[early]).refused(Invariant::I7, "came before the opening");
    }
}

#[test]
fn ceiling_and_limit_count_all_units_and_end_at_the_opening() {
    ordered(&[(100, "ann", 2), (110, "bob", 1), (500, "cy", 2), (1_000, "ann", 3)]).accepted();
    ordered(&[(100, "ann", 2), (110, "bob", 2)]).refused(Invariant::I2, "exceeds the ceiling");
    ordered(&[(100, "ann", 2), (500, "cy", 4)]).refused(Invariant::I2, "exceeds the ceiling");
    ordered(&[(100, "ann", 2), (110, "ann", 1)]).refused(Invariant::I11, "exceeds the limit");
}

#[test]
fn a_late_confirm_must_fit_the_presale_of_its_buyer() {
    let confirmed_at = |at, late: &str, ordered_at| {
        let mut world = tour();
        world.hold(HOLD_MS);
        for (at, id, buyer) in [(100, "b", "bob"), (ordered_at, "a", late)] {
            world.held_for(at, id, buyer, &[("tee", 2)], HOLD_MS);
            let got = world.got(id, at, Held);
            world.order((at - 1, at), id, buyer, &[("tee", 2)], got);
            world.becomes(at + HOLD_MS, id, Expired);
        }
        world.takes(550, "b", Step::Confirm, Confirmed);
        world.takes(at, "a", Step::Confirm, Confirmed);
        world
    };
    // The two late confirms bring the sale to four sold units before it opens at 1000 ms. That exceeds ann's presale, which allows three.
    // It fits cy's presale, which allows five and still applies to a late confirm after it has ended.
    for at in [560, 999] {
        confirmed_at(at, "ann", 200).refused(Invariant::I2, "fits no presale");
        confirmed_at(at, "cy", 500).accepted();
    }
    confirmed_at(1_000, "ann", 200).accepted();
}

#[test]
fn the_refusals_of_a_presale_must_be_true() {
    let denied = |at, buyer, units, problem: ProblemKind| {
        let mut world = ordered(&[(100, "ann", 2)]);
        if at > 1_000 {
            world.holds(1_000, "eve", &[("tee", 1)]);
        }
        world.denies(at, buyer, &[("tee", units)], (problem, "tour"), None);
        world
    };
    denied(200, "bob", 2, PresaleFull).accepted();
    denied(200, "bob", 1, PresaleFull).refused(Invariant::I17, "presale-full");
    denied(200, "eve", 2, PresaleFull).refused(Invariant::I17, "presale-full");
    denied(1_001, "bob", 2, PresaleFull).refused(Invariant::I17, "presale-full");
    denied(200, "ann", 1, BuyerLimit.into()).accepted();
    denied(1_001, "ann", 1, BuyerLimit.into()).refused(Invariant::I11, "the limit was not reached");
    denied(200, "eve", 1, NotOpen.into()).accepted();
    denied(700, "cy", 1, NotOpen.into()).accepted();
    denied(200, "bob", 1, NotOpen.into()).refused(Invariant::I17, "not-open");
    denied(1_001, "eve", 1, NotOpen.into()).refused(Invariant::I17, "not-open");
}
