//! Tests tags, times of joining, notices and the removal of served buyers against a plain list, across the raise to level 14.

use holdfast_inventory::*;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::{ARRIVAL, SKU, join, place};
use crate::world::{World, bytes};

/// The clock moves in whole steps, so each step expires all offers.
const STEP: u64 = 400;
const STOCK: u64 = 2;

#[derive(Clone, Copy, Debug)]
enum Op {
    Join(u8, Option<&'static str>),
    Bar(u8, bool),
    Erase(u8),
    Notice(Option<&'static str>),
    Wait,
    Raise,
    Restart,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Turn {
    Waits,
    Holds,
    Expired,
    Removed,
}

struct Spot {
    buyer: Option<u8>,
    tag: Option<&'static str>,
    joined_at: Option<Stamp>,
    turn: Turn,
    is_barred: bool,
}

#[derive(Default)]
struct Model {
    is_raised: bool,
    spots: Vec<Spot>,
    /// The ticket after the last one that was served.
    front: u32,
    notice: Option<Notice>,
}

fn line() -> World {
    let terms = LineTerms { offer_ttl: Some(Millis(STEP / 2)), ..ARRIVAL };
    let mut world = World::with_line(Params::default(), STOCK, SettingsPatch::default(), terms);
    world.raise(Level::L13_JOURNALS);
    world
}

fn enter(world: &mut World, buyer: u32, tag: Option<&str>) -> Outcome {
    world.request(1, Request::Join(join(SKU, &buyer.to_string(), 1)).with(tag.iter().map(|&tag| OrderOption::Tag(tag.into())).collect()))
}

fn give(world: &mut World, command: OperatorCommand) {
    world.apply(Command::Operate(Box::new(command)));
}

fn erase(world: &mut World, buyer: u32) {
    let places = world.state.tickets_of(&buyer.to_string());
    give(world, OperatorCommand::Erase(Erasure { orders: Vec::new(), places }));
}

impl Model {
    fn latest(&self, buyer: Option<u8>) -> Option<(u32, &Spot)> {
        (0..).zip(&self.spots).filter(|(_, spot)| spot.buyer == buyer).last()
    }

    fn join(&mut self, buyer: u8, tag: Option<&'static str>, clock: u64) -> Outcome {
        match self.latest(Some(buyer)) {
            Some((ticket, Spot { turn: Turn::Waits | Turn::Holds, .. })) => Outcome::Placed { place: place(ticket), changed: false },
            Some((ticket, Spot { is_barred: true, .. })) => Outcome::Refused(Refusal::Removed { place: place(ticket), for_good: true }),
            _ => {
                let (place, joined_at) =
                    (place(self.spots.len().try_into().expect("few")), self.is_raised.then_some(Stamp(clock - clock % 1_000)));
                self.spots.push(Spot { buyer: Some(buyer), tag, joined_at, turn: Turn::Waits, is_barred: false });
                Outcome::Placed { place, changed: true }
            }
        }
    }

    fn step(&mut self, world: &mut World, op: Op) {
        match op {
            Op::Join(buyer, tag) => {
                let tag = tag.filter(|_| self.is_raised);
                assert_eq!(enter(world, buyer.into(), tag), self.join(buyer, tag, world.clock));
            }
            Op::Bar(buyer, undo) => {
                let Some((ticket, _)) = self.latest(Some(buyer)) else { return };
                give(world, OperatorCommand::Bar { sku: SKU, tickets: vec![Ticket(ticket)], undo });
                let spot = &mut self.spots[ticket as usize];
                match spot.turn {
                    Turn::Waits if !undo => spot.turn = Turn::Removed,
                    Turn::Removed if undo && ticket >= self.front => spot.turn = Turn::Waits,
                    _ => {}
                }
                spot.is_barred = !undo && (self.is_raised || spot.turn == Turn::Removed);
            }
            Op::Erase(buyer) => {
                // A buyer with a remembered order cannot be erased yet.
                if self.spots.iter().any(|spot| spot.buyer == Some(buyer) && matches!(spot.turn, Turn::Holds | Turn::Expired)) {
                    return;
                }
                erase(world, buyer.into());
                for spot in self.spots.iter_mut().filter(|spot| spot.buyer == Some(buyer)) {
                    (spot.buyer, spot.tag, spot.turn) = (None, None, Turn::Removed);
                }
            }
            Op::Notice(text) => {
                give(world, OperatorCommand::SetNotice { sku: SKU, text: text.map(Box::from) });
                if self.is_raised && text != Some("") && self.notice.as_ref().map(|notice| &*notice.text) != text {
                    self.notice = text.map(|text| Notice { text: text.into(), posted_at: Stamp(world.clock) });
                }
            }
            Op::Wait => {
                world.tick_at(world.clock + STEP);
                self.spots.iter_mut().filter(|spot| spot.turn == Turn::Holds).for_each(|spot| spot.turn = Turn::Expired);
            }
            Op::Raise => {
                self.is_raised = true;
                world.raise(Level::L14_REMEDIES);
            }
            Op::Restart => world.restart(),
        }
        let held = self.spots.iter().filter(|spot| spot.turn == Turn::Holds).count() as u64;
        for (_, (next, spot)) in (held..STOCK).zip((1..).zip(&mut self.spots).filter(|(_, spot)| spot.turn == Turn::Waits)) {
            (spot.turn, self.front) = (Turn::Holds, next);
        }
    }

    fn compare(&self, state: &Inventory) {
        for (at, spot) in (0..).map(place).zip(&self.spots) {
            let fate = [None, Some(Fate::Held), Some(Fate::Expired), Some(Fate::Removed)][spot.turn as usize];
            assert_eq!((state.place(at).expect("given").mark.fate, state.tag(at), state.joined_at(at)), (fate, spot.tag, spot.joined_at));
        }
        let free = self.spots.iter().filter(|spot| self.latest(spot.buyer).is_some_and(|(_, latest)| !latest.is_barred));
        assert!(state.tagged_places(SKU).expect("a line").iter().map(|(tag, _)| tag).eq(free.filter_map(|spot| spot.tag)));
        assert_eq!(state.notice(SKU), self.notice.as_ref());
    }
}

fn op() -> impl Strategy<Value = Op> {
    prop_oneof![
        12 => (0..10_u8, prop::sample::select(vec![None, Some("a"), Some("farm")])).prop_map(|(buyer, tag)| Op::Join(buyer, tag)),
        5 => (0..10_u8, any::<bool>()).prop_map(|(buyer, undo)| Op::Bar(buyer, undo)),
        2 => (0..10_u8).prop_map(Op::Erase),
        2 => prop::sample::select(vec![None, Some(""), Some("soon"), Some("später")]).prop_map(Op::Notice),
        3 => Just(Op::Wait),
        1 => Just(Op::Raise),
        1 => Just(Op::Restart),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(128) })]

    #[test]
    fn tags_notices_and_removals_follow_the_model(ops in prop::collection::vec(op(), 0..100)) {
        let (mut world, mut model) = (line(), Model::default());
        for op in ops {
            model.step(&mut world, op);
            model.compare(&world.state);
        }
    }
}

#[test]
fn pages_of_the_longest_tags_follow_older_places_and_lose_an_erased_tag() {
    let (mut world, tag) = (line(), |buyer: u32| format!("{buyer:t>MAX_TAG_BYTES$}"));
    assert!(matches!(enter(&mut world, 0, Some("early")), Outcome::Refused(_)));
    world.crowd(SKU, "early", 600, 1);
    world.raise(Level::L14_REMEDIES);
    for buyer in 600..1_600 {
        enter(&mut world, buyer, Some(&tag(buyer)));
    }
    let is_written = |world: &World| bytes(&world.state).windows(5).any(|text| text == b"t1100");
    assert!(is_written(&world));
    erase(&mut world, 1_100);
    assert!(!is_written(&world));
    world.restart();
    for ticket in 0..1_600 {
        assert_eq!(world.state.tag(place(ticket)), (ticket >= 600 && ticket != 1_100).then(|| tag(ticket)).as_deref());
        assert_eq!(world.state.joined_at(place(ticket)).is_some(), ticket >= 600);
    }
}
