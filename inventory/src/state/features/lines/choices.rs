//! The choices of a waiting line (what its places ask for), and how many units each has free.
//!
//! The line of a sale numbers its choices from 1, in the order in which buyers first make them. No SKU can leave a sale while its line
//! runs, so a number keeps its meaning. Any other line has only choice 0, which is its own SKU. So the same code serves both kinds of line.
//!
//! From level 16 on a choice may be a sale. It stands for the goods under that sale, best first, and has one number however many they are.

use serde::{Deserialize, Serialize};

use super::line::WaitingLine;
use super::picks::Picks;
use crate::planted::planted;
use crate::state::sales::presales;
use crate::state::selling::Caller;
use crate::state::{Inventory, Sku};
use crate::{Choices, Rank, SkuId, Stamp};

/// A SKU that a place in a sale's waiting line has asked for or received. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Choice {
    pub(super) sku: SkuId,
    pub(super) served_to: Option<Rank>,
}

/// The number of a choice, and goods that can serve it.
pub(super) type Wanted = (u16, SkuId);

/// How many units of a SKU a waiting line can hand out, and when, considering that SKU, the sales above it and the line's presale.
#[derive(Clone, Copy)]
pub(super) struct Reach {
    /// The smallest pool among the SKU and the sales above it. For one with a seat map, the largest number of adjacent free seats takes the
    /// place of its pool.
    pub(super) free: u64,
    pub(super) opens_at: Stamp,
    /// The earliest closing time among the SKU and the sales above it, or zero if one of them is stopped.
    pub(super) closes_at: Option<Stamp>,
}

impl Reach {
    /// The most units that one place could get at `clock`.
    pub(super) fn room(self, clock: Stamp) -> u64 {
        if self.opens_at <= clock && self.closes_at.is_none_or(|closes_at| clock < closes_at) { self.free } else { 0 }
    }
}

/// The part of [`Inventory::wanted`] that belongs to one choice.
pub(super) fn wanted_by(wanted: &[Wanted], number: u16) -> &[Wanted] {
    &wanted[wanted.partition_point(|(other, _)| *other < number)..wanted.partition_point(|(other, _)| *other <= number)]
}

impl WaitingLine {
    /// Each choice with the number that the line has given it. A line without any yields only its own SKU, with the number 0.
    pub(super) fn numbered(&self) -> impl Iterator<Item = (u16, SkuId)> {
        let own = self.choices.is_empty().then_some((0, self.id.sku));
        own.into_iter().chain((1..=u16::MAX).zip(self.choices.iter().map(|choice| choice.sku)))
    }

    /// Looks up a choice by the number that this line has given it. None for 0, which stands for the line's own SKU.
    pub(super) fn choice(&self, number: u16) -> Option<&Choice> {
        self.choices.get(usize::from(number).checked_sub(1)?)
    }

    /// The SKU that a number stands for.
    pub(super) fn chosen(&self, number: u16) -> SkuId {
        self.choice(number).map_or(self.id.sku, |choice| choice.sku)
    }

    pub(super) fn number_of(&self, sku: SkuId) -> Option<u16> {
        u16::try_from(self.choices.iter().position(|choice| choice.sku == sku)? + 1).ok()
    }

    pub(super) fn goods(&self, picks: Picks) -> Choices {
        picks.numbers().filter_map(|number| Some(self.choice(number)?.sku)).collect()
    }

    /// Converts choices to their numbers.
    pub(super) fn pick(&mut self, goods: &[SkuId]) -> Picks {
        let mut picks = Picks::NONE;
        for (pick, &sku) in picks.chosen.iter_mut().zip(goods) {
            *pick = self.give_number(sku);
        }
        picks
    }

    /// Notes that the choice `number` got `goods` at this rank, and returns the number of the goods.
    pub(super) fn note_served(&mut self, (number, goods): Wanted, rank: Rank) -> u16 {
        let got = if self.chosen(number) == goods { number } else { self.give_number(goods) };
        for number in [number, got] {
            if let Some(choice) = usize::from(number).checked_sub(1).and_then(|at| self.choices.get_mut(at)) {
                choice.served_to = choice.served_to.max(Some(rank));
            }
        }
        got
    }

    fn give_number(&mut self, sku: SkuId) -> u16 {
        self.number_of(sku).unwrap_or_else(|| {
            self.choices.push(Choice { sku, served_to: None });
            u16::try_from(self.choices.len()).unwrap_or(0)
        })
    }
}

impl Inventory {
    /// The goods that can serve a choice, best first.
    pub(super) fn goods_for<'a>(&'a self, line: &'a WaitingLine, choice: SkuId) -> impl Iterator<Item = SkuId> {
        let chosen = self.skus.get(choice);
        let ranking: &[SkuId] = if chosen.is_some_and(Sku::is_sale) { &line.phase.terms.ranking } else { &[] };
        let roots = chosen.filter(|_| ranking.is_empty()).into_iter().chain(ranking.iter().filter_map(move |sku| self.skus.get(*sku)));
        let goods = roots.flat_map(move |root| self.goods_of(root)).map(|goods| goods.id);
        goods.filter(move |goods| ranking.is_empty() || self.upwards(*goods).any(|above| above.id == choice))
    }

    /// Each choice with each of the goods that can serve it: by number, and then best first.
    pub(super) fn wanted(&self, line: &WaitingLine) -> Vec<Wanted> {
        let mut all = Vec::with_capacity(line.choices.len());
        for (number, choice) in line.numbered() {
            if self.skus.get(choice).is_some_and(Sku::is_sale) {
                all.extend(self.goods_for(line, choice).map(|goods| (number, goods)));
            } else {
                all.push((number, choice));
            }
        }
        all
    }

    pub(super) fn reach(&self, line: &WaitingLine, goods: SkuId) -> Reach {
        self.upwards(goods).fold(Reach { free: u64::MAX, opens_at: Stamp(0), closes_at: None }, |reach, sku| {
            let (mut hours, mut free) = (sku.hours_for(Caller::Line, self.level), self.most_at_once(sku));
            if sku.id == line.id.sku && line.presale().is_some() {
                let presale = presales::named(sku, line.presale());
                let room = presale.filter(|_| self.sells(line, goods)).map_or(0, |presale| presales::room(sku, presale));
                planted!(LinePastCeiling => let room = u64::MAX);
                free = free.min(room);
                hours.opens_at = presale.map(|presale| presale.opens_at);
                hours.closes_at = hours.closes_at.into_iter().chain(self.presale_end(line)).min();
            }
            Reach {
                free: reach.free.min(free),
                opens_at: reach.opens_at.max(hours.opens_at.unwrap_or_default()),
                closes_at: hours.closes_at.into_iter().chain(reach.closes_at).min(),
            }
        })
    }

    /// The most units of a SKU that one place could get now. With a seat map, a waiting line assigns only adjacent seats.
    pub(super) fn most_at_once(&self, sku: &Sku) -> u64 {
        self.together(sku.id).unwrap_or(sku.pool)
    }

    /// Whether the line will not sell the goods again, unless an operator takes that back. The end of its presale does not count here.
    pub(super) fn is_over_for(&self, line: &WaitingLine, goods: SkuId) -> bool {
        !self.sells(line, goods) || self.selling(goods, Caller::Line, self.clock).is_over()
    }

    /// The most units that the line could give to a choice if all holds were returned.
    pub(super) fn prospect(&self, line: &WaitingLine, choice: SkuId) -> u64 {
        self.goods_for(line, choice).map(|goods| self.prospect_of_goods(line, goods)).max().unwrap_or(0)
    }

    /// Zero once the goods or a sale above them are past their closing time or called off, or the line's presale has ended. As with a
    /// closing time, an end during a pause does not count yet, because the merchant may still move it.
    pub(super) fn prospect_of_goods(&self, line: &WaitingLine, goods: SkuId) -> u64 {
        let units = self.upwards(goods).map(|sku| match sku.held {
            0 => self.most_at_once(sku),
            held => sku.pool + held,
        });
        let least = units.min();
        planted!(FinalDespiteHolds => let least = self.upwards(goods).map(|sku| sku.pool).min());
        let has_ended = self.presale_end(line).is_some_and(|end| end <= self.paused_since(goods).unwrap_or(self.clock));
        if has_ended || self.is_over_for(line, goods) { 0 } else { least.unwrap_or(0).min(self.ceiling(line).1) }
    }
}
