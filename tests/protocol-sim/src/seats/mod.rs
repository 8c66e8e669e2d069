//! What buyers and operators do with seats, rightly and wrongly. All other operations use seats too, because the SKUs of such a run have
//! maps.
//!
//! | file | holds |
//! |---|---|
//! | `plan` | the halls and trains of a run |
//! | `grid` | the owner of each seat and leg, and the best seats, found seat by seat |
//! | `party` | what an order asks of a map, and what it must get |
//! | `record` | an independent record of all maps; every entry is compared with it |
//! | `refusals` | refusals by a map; orders that must not reach the log |

mod grid;
mod party;
mod plan;
mod record;
mod refusals;

use holdfast_inventory::{Block, Command, Journey, OperatorCommand, OrderLine, OrderRef, Seat, SeatList, SeatPreference, SkuId};

use self::grid::Owner;
pub(super) use self::grid::together;
pub(super) use self::record::Maps;
use super::World;
use super::random::Random;
use super::tally::Operation;

/// No plan has it.
const NO_SEAT: Seat = Seat(1_000);

impl World {
    /// What the lines of an order ask of their maps: the best seats, also apart, or chosen ones. Now and then a wish is wrong.
    pub(super) fn draw_seat_preferences(&mut self, lines: &[OrderLine]) -> Vec<SeatPreference> {
        if !self.plan.has_seats() {
            return Vec::new();
        }
        let (chooses, apart) = self.random.one([(false, false), (false, false), (false, true), (true, false), (true, false)]);
        let stops = [(); 2].map(|()| self.random.one([0, 1, 2, 3, 4, 5]));
        let mut wishes: Vec<SeatPreference> = Vec::new();
        for line in lines {
            let Some(map) = self.ledger.maps.on_path(self.shop(), line.sku) else { continue };
            let (grid, mut seats) = (self.ledger.maps.now(map), SeatList::new());
            let from = stops[0] % grid.route.to;
            let journey = Journey { from, to: from + 1 + stops[1] % (grid.route.to - from) };
            if chooses {
                let free = grid.free(journey);
                let mut among = if free.len() > line.units as usize && self.random.chance(700) { free } else { grid.seats().collect() };
                among.retain(|seat| !wishes.iter().any(|wish| wish.seats.contains(seat)));
                seats = some_of(&mut self.random, among, line.units as usize);
            }
            if chooses || apart || journey != grid.route {
                wishes.push(SeatPreference {
                    sku: line.sku,
                    journey: Some(journey).filter(|journey| *journey != grid.route),
                    seats,
                    apart,
                });
            }
        }
        if self.random.chance(80) {
            wishes.retain(|wish| wish.sku != lines[0].sku);
            wishes.push(wrong_seat_preference(&mut self.random, lines[0]));
        }
        wishes
    }

    /// Wishes that name the seats of an `old` order and its journey, and further ones: blocked ones for the `house`, or else free ones.
    /// Now and then one is any seat.
    pub(super) fn named_seat_preferences(&mut self, lines: &[OrderLine], old: Option<OrderRef>, house: bool) -> Vec<SeatPreference> {
        let (maps, mut wishes) = (&self.ledger.maps, Vec::<SeatPreference>::new());
        let (had, shop) =
            (old.map_or(&[][..], |old| maps.seats_at(old, self.head.last_index())), self.ledger.offers.at(self.head.last_index()));
        for line in lines {
            let Some(map) = maps.on_path(shop, line.sku) else { continue };
            let (grid, own) = (maps.now(map), had.iter().filter(|own| own.map == map));
            let journey = own.clone().next().map_or(grid.route, |own| own.journey);
            let (mut among, owner) =
                (own.flat_map(|own| own.seats.to_vec()).collect::<Vec<_>>(), if house { Owner::Blocked } else { Owner::Nobody });
            if house || among.len() < line.units as usize || self.random.chance(300) {
                among.extend(grid.seats().filter(|seat| grid.is(*seat, journey, owner)));
            }
            if among.len() < line.units as usize || self.random.chance(100) {
                among = grid.seats().collect();
            }
            among.retain(|seat| !wishes.iter().any(|wish| wish.seats.contains(seat)));
            let seats = some_of(&mut self.random, among, line.units as usize);
            wishes.push(SeatPreference {
                sku: line.sku,
                journey: Some(journey).filter(|journey| *journey != grid.route),
                seats,
                apart: false,
            });
        }
        wishes
    }

    /// The seats that a partial return names. Now and then one is a stranger's, or is named twice.
    pub(super) fn seats_to_return(&mut self, order: OrderRef, lines: &[OrderLine]) -> Vec<SeatPreference> {
        let mut wishes = Vec::new();
        for seated in self.ledger.maps.seats_at(order, self.head.last_index()) {
            let Some(line) = lines.iter().find(|line| line.sku == seated.sku).filter(|_| self.random.chance(600)) else { continue };
            let mut seats = some_of(&mut self.random, seated.seats.to_vec(), line.units as usize);
            if self.random.chance(200) {
                let all: Vec<Seat> = self.ledger.maps.now(seated.map).seats().collect();
                seats.pop();
                seats.extend(self.random.pick(&all));
                seats.sort_unstable();
            }
            wishes.push(SeatPreference { sku: line.sku, journey: None, seats, apart: false });
        }
        wishes
    }

    /// Blocks or unblocks some seats; mostly those for which it works.
    pub(super) fn block(&mut self) {
        let maps: Vec<SkuId> = self.ledger.maps.skus().collect();
        let Some(map) = self.random.pick(&maps) else { return };
        let sku = if self.random.chance(50) { self.any_sku() } else { map };
        let grid = self.ledger.maps.now(map);
        let those = |owner: Owner| grid.seats().filter(|seat| grid.is(*seat, grid.route, owner)).collect::<Vec<_>>();
        let blocked = those(Owner::Blocked).is_empty() || self.random.chance(300);
        let mut among = those(if blocked { Owner::Nobody } else { Owner::Blocked });
        if among.is_empty() || self.random.chance(150) {
            among = grid.seats().chain([Seat(0), NO_SEAT]).collect();
        }
        let count = self.random.one([1, 1, 2]);
        let seats = some_of(&mut self.random, among, count).to_vec();
        let key = format!("block-{}", self.tally.operations(Operation::Block)).into();
        let block = Block { sku, seats, blocked, reason: "camera".into(), reference: None, key };
        self.command(Operation::Block, &Command::Operate(Box::new(OperatorCommand::Block(block))));
    }

    /// The leg with the most free seats of the map on a SKU's path, and their number.
    pub(super) fn emptiest_leg(&self, sku: SkuId) -> Option<(Journey, u64)> {
        let grid = self.ledger.maps.now(self.ledger.maps.on_path(self.shop(), sku)?);
        grid.legs().map(|leg| (leg, grid.free(leg).len() as u64)).max_by_key(|(_, free)| *free)
    }
}

/// So many of these seats, or all of them; ascending.
fn some_of(random: &mut Random, mut among: Vec<Seat>, count: usize) -> SeatList {
    let mut seats = SeatList::new();
    while seats.len() < count && !among.is_empty() {
        seats.push(among.swap_remove(random.place(among.len())));
    }
    seats.sort_unstable();
    seats
}

/// A wish that decodes and is wrong. Most often it names one seat for all units, which is right only for a single unit.
fn wrong_seat_preference(random: &mut Random, line: OrderLine) -> SeatPreference {
    let mut wish = SeatPreference { sku: line.sku, journey: None, seats: SeatList::new(), apart: false };
    match random.below(7) {
        0 => wish.journey = Some(Journey { from: 1, to: random.one([0, 1, 9]) }),
        1 => wish.seats = (1..line.units).map(Seat).chain([NO_SEAT]).collect(),
        2 => wish.seats = (0..=line.units).map(Seat).collect(),
        3 => (wish.seats, wish.apart) = ((0..line.units).map(Seat).collect(), true),
        _ => wish.seats = std::iter::repeat_n(Seat(random.one([0, 1, 2])), line.units as usize).collect(),
    }
    wish
}
