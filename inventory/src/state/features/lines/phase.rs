//! The phase of a sale that a waiting line belongs to, from level 16 on: a presale, or the public sale.
//!
//! The line of a presale is an ordinary line that reads its hours, its ceiling and its goods from the SKU's settings. So nothing happens
//! when one phase gives way to the next, and there is no gap between them. A line whose presale has ended is *past*: it serves and blocks
//! nobody, but keeps its places, so that its draw can be checked. It serves again if the presale is extended.

use serde::{Deserialize, Serialize};

use super::line::WaitingLine;
use super::list::ListState;
use crate::state::sales::presales;
use crate::state::{Inventory, Sku};
use crate::{Fate, LineId, MoreTerms, OrderOptions, Presale, Settings, SkuId, Stamp};

/// What a line has beyond its `Head`. The default is all that exists below level 16. The serialized layout is frozen and hashed: never add a
/// field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct LinePhase {
    /// None for the SKU's own line.
    pub(super) presale: Option<Box<str>>,
    pub(super) terms: MoreTerms,
    pub(super) list: ListState,
}

/// Names a line: a [`LineId`], or a [`SkuId`] for that SKU's own line.
pub trait LineName: Copy {
    /// The line's id. None if a SKU has no line of its own.
    fn id(self, state: &Inventory) -> Option<LineId>;
}

impl LineName for LineId {
    fn id(self, _: &Inventory) -> Option<LineId> {
        Some(self)
    }
}

impl LineName for SkuId {
    fn id(self, state: &Inventory) -> Option<LineId> {
        state.line_id(self, None)
    }
}

impl WaitingLine {
    pub(super) fn presale(&self) -> Option<&str> {
        self.phase.presale.as_deref()
    }

    /// Whether the line has anything that needs level 16 besides its places.
    pub(super) fn has_phase(&self) -> bool {
        self.id.number > 0 || self.phase != LinePhase::default()
    }
}

/// The first stamp at which the presale of this name no longer sells. Zero if there is none.
pub(super) fn end_in(settings: &Settings, name: &str) -> Stamp {
    let presale = settings.options.presales().iter().find(|presale| *presale.name == *name);
    presale.map_or(Stamp(0), |presale| presale.ends_at(settings.opens_at))
}

impl Inventory {
    /// The latest line of a presale, or without one of the SKU itself. It may have ended.
    pub fn line_id(&self, sku: SkuId, presale: Option<&str>) -> Option<LineId> {
        self.lines.named(sku, presale).map(|line| line.id)
    }

    /// All lines of a SKU, ended or not.
    pub fn lines_of(&self, sku: SkuId) -> impl Iterator<Item = LineId> {
        self.lines.of(sku).map(|line| line.id)
    }

    /// The name of the presale that a line belongs to. None for a SKU's own line.
    pub fn presale_of_line(&self, line: LineId) -> Option<&str> {
        self.lines.get(line)?.presale()
    }

    /// The line of `presale`, if a buyer who is entitled to it means that one by a join that names none. After the presale she does so only
    /// while she has an order from it, because then the join is a repeated one.
    pub fn presale_line_for(&self, sku: SkuId, presale: &str, buyer: &str, now: Stamp) -> Option<LineId> {
        let line = self.lines.named(sku, Some(presale)).filter(|line| !line.head.ended)?;
        let has_order = || line.places.find(buyer).is_some_and(|ticket| self.has_live_order(line, ticket));
        (self.presale_end(line) > Some(now) || has_order()).then_some(line.id)
    }

    /// The presale of the line whose offer a request replaces.
    pub(in crate::state::features) fn presale_of_offer(&self, options: &OrderOptions) -> Option<&str> {
        let (old, former) = options.replaces().zip(options.former())?;
        let place = self.place_of_offer(old, &former.lines)?;
        self.lines.get(place.line()).filter(|line| line.record.mark(place.in_line()).fate == Some(Fate::Held))?.presale()
    }

    /// When a SKU with these settings next makes offers after a postponement: at its opening, or in an earlier presale with a line.
    pub(in crate::state::features) fn offers_resume_at(&self, sku: SkuId, settings: &Settings) -> Stamp {
        let has_line = |presale: &&Presale| self.lines.named(sku, Some(&*presale.name)).is_some_and(|line| !line.head.ended);
        let to_come = settings.options.presales().iter().filter(|presale| self.clock < presale.ends_at(settings.opens_at));
        to_come.filter(has_line).map(|presale| presale.opens_at).fold(settings.opens_at.unwrap_or_default(), Stamp::min)
    }

    /// The SKU's lines that have not ended and are not past.
    pub(super) fn live_lines(&self, sku: SkuId) -> impl Iterator<Item = &WaitingLine> {
        self.lines.of(sku).filter(move |line| !line.head.ended && !self.is_past(line))
    }

    pub(super) fn is_past(&self, line: &WaitingLine) -> bool {
        self.presale_end(line).is_some_and(|end| end <= self.clock)
    }

    /// None for a SKU's own line.
    pub(super) fn presale_end(&self, line: &WaitingLine) -> Option<Stamp> {
        line.presale().and_then(|name| Some(end_in(&self.skus.get(line.id.sku)?.settings, name)))
    }

    /// The line's SKU and its presale. None for a SKU's own line, and if the presale was removed.
    pub(super) fn line_presale(&self, line: &WaitingLine) -> Option<(&Sku, &Presale)> {
        let sku = line.presale().and_then(|_| self.skus.get(line.id.sku))?;
        Some((sku, presales::named(sku, line.presale())?))
    }

    /// Whether these goods are for the line's phase.
    pub(super) fn sells(&self, line: &WaitingLine, goods: SkuId) -> bool {
        line.presale().is_none_or(|name| self.presale_sells(name, goods))
    }

    /// The units that the line's presale may still sell: now, and if all holds came back.
    pub(super) fn ceiling(&self, line: &WaitingLine) -> (u64, u64) {
        self.line_presale(line).map_or((u64::MAX, u64::MAX), |(sku, presale)| {
            (presales::room(sku, presale), presale.up_to.map_or(u64::MAX, |most| most.saturating_sub(sku.confirmed)))
        })
    }
}
