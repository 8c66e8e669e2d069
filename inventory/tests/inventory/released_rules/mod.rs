//! The rules of released levels never change. Each seed crosses hours, halts, lines, seats and every kind of caller at random, and all
//! outcomes, events and snapshots must hash to what the releases have computed.
//!
//! Never change the draws or the hashes. A level with new rules gets a file of draws, and its hash after its release.

mod buyers;
mod merchant;
mod payments;

use std::collections::BTreeMap;
use std::hash::Hasher;

use holdfast_inventory::*;
use siphasher::sip::SipHasher13;

use crate::world::{World, bytes};

const SEEDS: u64 = 250;
const STEPS: u64 = 200;

/// Each level with the hash of its seeds.
const RELEASED: [(u16, u64); 7] = [
    (7, 0x7bfd_a847_2fd6_57e6),
    (10, 0xb307_4eb9_4df0_6cb7),
    (11, 0x6cdc_f9e2_e874_322d),
    (12, 0x58fd_7901_c696_6c64),
    (13, 0x2662_7283_8677_9e79),
    (14, 0x4fc5_2388_5f4d_d49d),
    (15, 0xddbf_b173_dadb_7b6e),
];

/// A sale with three goods, which may share a hall, and a SKU that stands alone.
const SALE: SkuId = SkuId(0);
const ALONE: SkuId = SkuId(4);

struct Run {
    world: World,
    random: u64,
    seats: BTreeMap<OrderRef, Seats>,
    imports: BTreeMap<OrderRef, KeyHash>,
    hash: SipHasher13,
}

#[test]
fn released_levels_decide_and_write_what_they_did() {
    assert_eq!(RELEASED.map(|(level, _)| (level, hash_of(Level(level)))), RELEASED);
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn bugs_in_the_rules_of_level_15_change_its_hash() {
    use holdfast_inventory::planted::{Planted, plant};
    let released = hash_of(Level::L15_PAYMENTS);
    let bugs = [
        Planted::OutageTakesHolds,
        Planted::BonusUnbounded,
        Planted::PostponingTakesOffers,
        Planted::UntilUnbounded,
        Planted::LateTakesSharedCapacity,
        Planted::HonourRefused,
        Planted::ReturnWithoutRefund,
        Planted::RefundMissesPayment,
        Planted::DropLiveChoice,
        Planted::NewChoiceNotQueued,
    ];
    let is_unseen = |bug: &Planted| {
        plant(Some(*bug));
        hash_of(Level::L15_PAYMENTS) == released
    };
    let unseen: Vec<Planted> = bugs.into_iter().filter(is_unseen).collect();
    plant(None);
    assert_eq!(unseen, []);
}

fn hash_of(level: Level) -> u64 {
    (0..SEEDS).fold(0, |sum, seed| Run::play(level, seed).wrapping_add(sum))
}

impl Run {
    fn play(level: Level, seed: u64) -> u64 {
        let world = World::new(Params { state_hash_every: 7, ..Params::default() });
        let mut run = Self { world, random: seed, seats: BTreeMap::new(), imports: BTreeMap::new(), hash: SipHasher13::new() };
        run.world.raise(level);
        run.set_up();
        for _ in 0..STEPS {
            run.world.clock += run.below(40);
            let command = if level >= Level::L15_PAYMENTS && run.one_in(2) {
                run.of_payments()
            } else if run.one_in(4) {
                run.merchant()
            } else {
                run.batch()
            };
            run.apply(command);
        }
        run.hash.write(&bytes(&run.world.state));
        run.hash.finish()
    }

    fn batch(&mut self) -> Command<'static> {
        let requests = (0..=self.below(2)).map(|_| self.request()).collect();
        self.batch_of(requests)
    }

    fn batch_of(&self, requests: Vec<Request<'static>>) -> Command<'static> {
        let session = self.world.state.session_of(NodeId(1)).unwrap();
        Command::Batch(Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests })
    }

    fn apply(&mut self, command: Command<'_>) {
        let applied = self.world.apply(command);
        self.hash.write(&codec::encode(&applied.events));
        self.hash.write(&self.world.state.digest().to_le_bytes());
        for (order, options) in applied.events.iter().filter_map(|event| event.kind.options()) {
            for option in options.iter() {
                match option {
                    OrderOption::Seats(seats) => drop(self.seats.insert(order, seats.clone())),
                    OrderOption::Entered(entered) => self.imports.extend(entered.import.map(|id| (order, id))),
                    _ => {}
                }
            }
        }
        // Buyers read whether a line can still serve them, and no digest covers that.
        for board in [SALE, ALONE].into_iter().filter_map(|sku| self.world.state.board(sku)) {
            board
                .choices
                .iter()
                .map(|choice| choice.is_final)
                .chain([board.is_final])
                .for_each(|is_final| self.hash.write_u8(is_final.into()));
        }
    }

    /// Draws by `SplitMix64`, because a library may change its numbers.
    fn below(&mut self, end: u64) -> u64 {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.random ^ (self.random >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % end
    }

    fn one_in(&mut self, times: u64) -> bool {
        self.below(times) == 0
    }

    fn pick<T: Copy>(&mut self, of: &[T]) -> T {
        of[usize::try_from(self.below(of.len() as u64)).unwrap()]
    }

    fn goods(&mut self) -> SkuId {
        SkuId(self.pick(&[1, 2, 3, 4]))
    }

    fn soon(&mut self) -> Stamp {
        Stamp(self.world.clock + self.below(700))
    }

    fn key(&mut self) -> String {
        self.below(u64::MAX).to_string()
    }
}
