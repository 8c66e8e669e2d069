//! Tests the limits on the total size of seat plans and seat maps, which operators can change from [`Level::L11_CHANGES`] on.

use holdfast_inventory::*;

use super::{Venue, rows, stops};
use crate::world::{bytes, through_bytes};

const FULL: Result<SkuId, SkuRefusal> = Err(SkuRefusal::Map(MapRefusal::Full));

impl Venue {
    fn set_room(&mut self, plans: Option<u64>, maps: Option<u64>) -> CommandOutcome {
        let more = MoreParamsPatch { max_plans_bytes: plans, max_maps_bytes: maps, max_erased_orders: None };
        self.apply(Command::Operate(Box::new(OperatorCommand::SetParamsWith { patch: ParamsPatch::default(), more })))
    }
}

#[test]
fn a_railway_of_90_000_trains_fits_after_a_raise_and_is_read_back() {
    let mut venue = Venue::new();
    venue.world.raise(Level::L11_CHANGES);
    // The seat map of a train with 1,280 seats and 20 stops counts as 3,200 bytes towards the limit.
    let train = [venue.add_plan(&[64; 20]), stops(19)];
    let refused = (0..90_000).find(|number: &u32| venue.create(&number.to_string(), 0, &train) == FULL);
    assert_eq!(refused, Some(83_886));
    venue.set_room(None, Some(512 << 20));
    (83_886..90_000).for_each(|number: u32| assert!(venue.create(&number.to_string(), 0, &train).is_ok()));
    let mut reader = SnapshotReader::new();
    venue.world.state.into_snapshot().for_each(|chunk| reader.push(&chunk).unwrap());
    assert_eq!(reader.finish().unwrap().fills().maps, Fill { used: 90_000 * 3_200, limit: 512 << 20 });
}

#[test]
fn less_room_evicts_nothing_and_retiring_makes_some() {
    let (mut venue, hall) = Venue::with(&[4], &[]);
    let (plan, before) = (venue.add_plan(&[4]), venue.state().fills());
    assert_eq!(venue.set_room(Some(1), Some(16)), CommandOutcome::Upkeep(Err(UpkeepRefusal::Level)));
    assert_eq!(venue.state().fills(), before);
    venue.world.raise(Level::L11_CHANGES);
    venue.set_room(Some(1), Some(16));
    venue.world.state = through_bytes(venue.state());
    let fills = venue.state().fills();
    assert_eq!((fills.plans, fills.maps), (Fill { limit: 1, ..before.plans }, Fill { used: 16, limit: 16 }));

    let other = Plan::new(rows(&[5])).unwrap();
    assert_eq!(venue.apply(other.command()), CommandOutcome::Upkeep(Err(UpkeepRefusal::PlansFull)));
    venue.add_plan(&[4]);
    assert_eq!(venue.create("next", 0, std::slice::from_ref(&plan)), FULL);
    venue.apply(Command::SetSale { sku: hall, open: false });
    venue.operate(Command::Operate(Box::new(OperatorCommand::RetireSku { sku: hall, if_version: None }))).unwrap();
    assert!(venue.create("next", 0, &[plan]).is_ok());
    venue.set_room(Some(1 << 10), None);
    venue.add_plan(&[5]);
}

#[test]
fn replicas_with_other_room_differ_and_the_defaults_are_not_written() {
    let after = |maps| {
        let mut venue = Venue::new();
        venue.world.raise(Level::L11_CHANGES);
        venue.set_room(None, Some(5));
        venue.set_room(None, Some(maps));
        (venue.state().digest(), bytes(venue.state()).len())
    };
    let [one, other, default] = [6, 7, DEFAULT_MAPS_BYTES].map(after);
    assert!(one.0 != other.0 && default.1 < one.1, "{one:?}, {other:?}, {default:?}");
}
