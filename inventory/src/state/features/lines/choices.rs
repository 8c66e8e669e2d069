//! The choices of a waiting line (the goods that its places ask for), and how many units each choice has free.
//!
//! The line of a sale numbers its goods from 1, in the order in which buyers first choose them. Goods cannot leave a sale while its line
//! runs, so a number keeps its meaning. Any other line has only choice 0, which is its own SKU. So the same code serves both kinds of line.

use serde::{Deserialize, Serialize};

use super::line::WaitingLine;
use crate::planted::planted;
use crate::state::selling::Caller;
use crate::state::{Inventory, Sku};
use crate::{Choices, MAX_CHOICES, MAX_LINE_SKUS, MAX_PLACE_UNITS, Rank, SkuId, Stamp};

/// The goods that a place asks for (its *choices*), as the numbers that the waiting line has given them: preferred first, padded with
/// zeros. The choice that the place received has the bit [`GOT`] set. The serialized layout is frozen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Picks(pub(super) [u8; MAX_CHOICES]);

const GOT: u8 = 0x80;

/// A SKU that at least one place in a sale's waiting line has asked for. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Choice {
    pub(super) sku: SkuId,
    pub(super) served_to: Option<Rank>,
}

/// For each SKU that the places of a waiting line ask for, how many units one place could get now, up to [`MAX_PLACE_UNITS`]. Indexed by
/// the number that the line has given to the SKU.
pub(super) struct Rooms([u8; MAX_LINE_SKUS as usize + 1]);

/// How many units of a SKU a waiting line can hand out, and when, considering that SKU and the sales above it.
#[derive(Clone, Copy)]
pub(super) struct Reach {
    /// The smallest pool among the SKU and the sales above it. For one with a seat map, the largest number of adjacent free seats takes the
    /// place of its pool.
    pub(super) free: u64,
    pub(super) opens_at: Stamp,
    /// The earliest closing time among the SKU and the sales above it, or zero if one of them is stopped.
    pub(super) closes_at: Option<Stamp>,
}

impl Picks {
    /// The value for a place in a line that is not a sale's, where there is nothing to choose.
    pub(super) const NONE: Self = Self([0; MAX_CHOICES]);

    pub(super) fn numbers(self) -> impl DoubleEndedIterator<Item = u8> {
        self.0.into_iter().enumerate().filter(|(at, number)| *at == 0 || *number != 0).map(|(_, number)| number & !GOT)
    }

    /// The number of the choice that the place was served with. None until then, and in a waiting line that is not a sale's.
    pub(super) fn got(self) -> Option<u8> {
        self.0.into_iter().find(|number| number & GOT != 0).map(|number| number & !GOT)
    }

    pub(super) fn served(self, choice: u8) -> Self {
        Self(self.0.map(|number| if number == choice && choice != 0 { number | GOT } else { number }))
    }

    pub(super) fn unserved(self) -> Self {
        Self(self.0.map(|number| number & !GOT))
    }

    /// Whether there is at least one choice, the numbers are distinct and at most `most`, and zeros appear only at the end.
    pub(super) fn is_valid(self, most: usize) -> bool {
        let all = self.0.map(|number| number & !GOT);
        let follows = |at: usize| all[at] == 0 || all[at - 1] != 0 && !all[..at].contains(&all[at]);
        (1..MAX_CHOICES).all(follows) && self.numbers().all(|number| (1..=most).contains(&number.into()))
    }
}

impl Rooms {
    pub(super) fn fits(&self, number: u8, quantity: u8) -> bool {
        self.0.get(usize::from(number)).is_some_and(|room| quantity <= *room)
    }

    /// The number of the place's most preferred choice in `picks` that has at least `quantity` units free.
    pub(super) fn best(&self, picks: Picks, quantity: u8) -> Option<u8> {
        let mut fitting = picks.numbers().filter(|number| self.fits(*number, quantity));
        planted!(ServeLastChoice => return fitting.next_back());
        fitting.next()
    }
}

impl WaitingLine {
    /// Each SKU that the places of this line ask for, with the number that the line has given it. A line without chosen goods yields only
    /// `own`, the SKU that the line belongs to, with the number 0.
    pub(super) fn numbered(&self, own: SkuId) -> impl Iterator<Item = (u8, SkuId)> {
        let own = self.choices.is_empty().then_some((0, own));
        own.into_iter().chain((1..=u8::MAX).zip(self.choices.iter().map(|choice| choice.sku)))
    }

    /// Looks up chosen goods by the number that this line has given them. None for 0, which stands for the line's own SKU.
    pub(super) fn choice(&self, number: u8) -> Option<&Choice> {
        self.choices.get(usize::from(number).checked_sub(1)?)
    }

    pub(super) fn goods(&self, picks: Picks) -> Choices {
        picks.numbers().filter_map(|number| Some(self.choice(number)?.sku)).collect()
    }

    /// Converts goods to their choice numbers, and assigns a number to goods that nobody has chosen before.
    pub(super) fn pick(&mut self, goods: &[SkuId]) -> Picks {
        let mut picks = Picks::NONE;
        for (pick, &sku) in picks.0.iter_mut().zip(goods) {
            if !self.choices.iter().any(|choice| choice.sku == sku) {
                self.choices.push(Choice { sku, served_to: None });
            }
            *pick = self.numbered(sku).find(|(_, goods)| *goods == sku).map_or(0, |(number, _)| number);
        }
        picks
    }

    pub(super) fn note_served(&mut self, number: u8, rank: Rank) {
        if let Some(choice) = usize::from(number).checked_sub(1).and_then(|at| self.choices.get_mut(at)) {
            choice.served_to = choice.served_to.max(Some(rank));
        }
    }
}

impl Inventory {
    pub(super) fn reach(&self, goods: SkuId) -> Reach {
        self.upwards(goods).fold(Reach { free: u64::MAX, opens_at: Stamp(0), closes_at: None }, |reach, sku| {
            let hours = sku.hours_for(Caller::Line, self.level);
            Reach {
                free: reach.free.min(self.most_at_once(sku)),
                opens_at: reach.opens_at.max(hours.opens_at.unwrap_or_default()),
                closes_at: hours.closes_at.into_iter().chain(reach.closes_at).min(),
            }
        })
    }

    /// The most units of a SKU that one place could get now. With a seat map, a waiting line assigns only adjacent seats.
    pub(super) fn most_at_once(&self, sku: &Sku) -> u64 {
        self.together(sku.id).unwrap_or(sku.pool)
    }

    pub(super) fn rooms(&self, sku: SkuId, clock: Stamp) -> Rooms {
        let (mut rooms, held) = (Rooms([0; _]), self.held_back(sku));
        for (number, goods) in self.lines.get(sku).into_iter().flat_map(|line| line.numbered(sku)) {
            let Reach { free, opens_at, closes_at } = self.reach(goods);
            if opens_at <= clock && closes_at.is_none_or(|closes_at| clock < closes_at) && !held.has(number) {
                rooms.0[usize::from(number)] = u8::try_from(free.min(MAX_PLACE_UNITS.into())).unwrap_or(u8::MAX);
            }
        }
        rooms
    }

    /// The most units of `goods` that could become free if all holds were returned. Zero once the SKU or a sale above it is past its
    /// closing time or called off.
    pub(super) fn prospect(&self, goods: SkuId) -> u64 {
        let units = self.upwards(goods).map(|sku| match sku.held {
            0 => self.most_at_once(sku),
            held => sku.pool + held,
        });
        let least = units.min();
        planted!(FinalDespiteHolds => let least = self.upwards(goods).map(|sku| sku.pool).min());
        if self.selling(goods, Caller::Line, self.clock).is_over() { 0 } else { least.unwrap_or(0) }
    }
}
