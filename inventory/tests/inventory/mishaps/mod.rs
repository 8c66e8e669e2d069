//! Tests pauses, call-offs, postponements, removals from a line and orders that staff enter, case by case. The model is in `changes`.

mod call_offs;
mod entered;
mod frozen_draws;
mod halts;
mod postponing;
mod remedies;
mod removals;
pub(crate) mod taking_back;
mod winners;

use holdfast_inventory::*;
use proptest::prelude::*;

use crate::seats::Venue;

pub(crate) fn passing(passes: Passes) -> OrderOption {
    Entered { passes, ..Entered::default() }.into()
}

pub(crate) fn imported(id: u8, adds_units: bool) -> OrderOption {
    Entered { passes: Passes::ALL, placed_at: Some(Stamp(7)), import: Some(KeyHash(id.into())), adds_units }.into()
}

pub(crate) fn any_passes() -> impl Strategy<Value = Passes> {
    let rules = vec![Passes::HOURS, Passes::LIMIT, Passes::PRESALE, Passes::LINE];
    prop::sample::subsequence(rules, 0..=4).prop_map(|rules| rules.into_iter().fold(Passes::default(), |all, rule| all | rule))
}

/// The option of an entered order, which may be invalid.
pub(crate) fn any_entered() -> impl Strategy<Value = OrderOption> {
    (any_passes(), prop::option::of(0_u128..9), any::<bool>())
        .prop_map(|(passes, id, adds_units)| Entered { passes, placed_at: None, import: id.map(KeyHash), adds_units }.into())
}

/// A shoe sale with two sizes at the newest level.
pub(crate) fn shoes(pairs: u64) -> (Venue, [SkuId; 3]) {
    let (venue, skus) = Venue::shoes(pairs);
    (venue.newest(), skus)
}

impl Venue {
    pub(crate) fn newest(mut self) -> Self {
        self.apply(Command::RaiseLevel { to: Level::L13_JOURNALS });
        self
    }

    pub(crate) fn with_remedies(mut self) -> Self {
        self.apply(Command::RaiseLevel { to: Level::L14_REMEDIES });
        self
    }

    fn give(&mut self, command: OperatorCommand) -> Result<SkuDone, SkuRefusal> {
        self.operate(Command::Operate(Box::new(command)))
    }

    pub(crate) fn halt(&mut self, sku: SkuId, change: HaltChange) -> Result<(), SkuRefusal> {
        self.give(OperatorCommand::Halt { sku, change }).map(drop)
    }

    pub(crate) fn postpone(&mut self, sku: SkuId, opens_at: Stamp) -> Result<(), SkuRefusal> {
        self.give(OperatorCommand::Postpone { sku, opens_at, if_version: None }).map(drop)
    }

    pub(crate) fn bar(&mut self, places: &[PlaceRef], undo: bool) {
        self.give(OperatorCommand::Bar { sku: places[0].sku, tickets: places.iter().map(|place| place.ticket).collect(), undo }).unwrap();
    }

    /// Lets `buyer` ask for one unit of a SKU that is in no sale.
    fn try_join(&mut self, sku: SkuId, buyer: &str) -> Result<PlaceRef, Refusal> {
        let join = Join { sku, buyer: buyer.to_owned().into(), quantity: 1, confirm: true, apply_before: Stamp(u64::MAX) };
        match self.batch(vec![Request::Join(join)])[0] {
            Outcome::Placed { place, .. } => Ok(place),
            Outcome::Refused(refusal) => Err(refusal),
            other => panic!("no place: {other:?}"),
        }
    }
}

/// One SKU at the newest level.
fn caps(stock: u64) -> (Venue, SkuId) {
    let (venue, cap) = Venue::caps(stock);
    (venue.newest(), cap)
}
