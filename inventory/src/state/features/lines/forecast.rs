//! Predicts how far the free units of a drawn line will last, so that a buyer learns her result before her turn. No rule reads this.
//!
//! It serves all waiting places on paper, and assumes that each takes her offer. It counts units, and not whether seats are side by side.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::choices::{Wanted, wanted_by};
use super::line::WaitingLine;
use crate::state::Inventory;
use crate::{LineId, Path, Presale, Rank, SkuId, Ticket};

/// A drawn line and its free units at one moment, which can be read without the state's lock.
pub struct Forecast {
    line: Arc<WaitingLine>,
    wanted: Vec<Wanted>,
    paths: BTreeMap<SkuId, Path>,
    free: BTreeMap<SkuId, u64>,
}

impl Inventory {
    /// None before the draw, if nobody waits, and while another presale can take units first. This copies no place.
    pub fn forecast(&self, id: LineId) -> Option<Forecast> {
        let line =
            self.lines.by_id.get(&id).filter(|line| line.head.drawn.is_some() && line.places.waiting() > 0 && !self.is_past(line))?;
        let settings = &self.skus.get(id.sku)?.settings;
        let goes_first = |presale: &Presale| {
            let is_other = line.presale() != Some(&*presale.name) && self.clock < presale.ends_at(settings.opens_at);
            is_other && self.presale_end(line).is_none_or(|end| presale.opens_at < end)
        };
        if settings.options.presales().iter().any(goes_first) {
            return None;
        }
        let mut wanted = self.wanted(line);
        wanted.retain(|(_, goods)| !self.is_over_for(line, *goods));
        let paths: BTreeMap<_, _> = wanted.iter().map(|(_, goods)| (*goods, self.path(*goods))).collect();
        let mut free: BTreeMap<_, _> = paths.keys().flat_map(|goods| self.upwards(*goods)).map(|sku| (sku.id, sku.pool)).collect();
        free.entry(id.sku).and_modify(|units| *units = self.ceiling(line).0.min(*units));
        Some(Forecast { line: Arc::clone(line), wanted, paths, free })
    }
}

impl Forecast {
    /// The number of places that [`cutoffs`](Self::cutoffs) visits.
    pub fn places(&self) -> u32 {
        self.line.places.len()
    }

    /// For each choice, the first rank that would miss it, or else the number of tickets. Call it outside the state's lock.
    pub fn cutoffs(self) -> BTreeMap<SkuId, Rank> {
        let Self { line, wanted, paths, mut free } = self;
        let (mut missed, mut skipped) = (BTreeMap::new(), BTreeMap::new());
        let drawn = line.turns.as_ref().map_or_default(crate::Shuffle::tickets);
        let later = (line.head.frozen.unwrap_or(0)..line.places.len()).map(Ticket);
        for (ticket, rank) in drawn.into_iter().chain(later).zip(0..) {
            let Some((_, claim)) = line.places.get(ticket).filter(|(_, claim)| claim.status.is_waiting()) else { continue };
            let units = u64::from(claim.quantity);
            for number in claim.picks.numbers() {
                let (all, skipped) = (wanted_by(&wanted, number), skipped.entry((number, units)).or_insert(0_usize));
                let is_short = |(_, goods): &&Wanted| paths[goods].iter().any(|sku| free[sku] < units);
                *skipped += all[*skipped..].iter().take_while(is_short).count();
                if let Some((_, goods)) = all.get(*skipped) {
                    for sku in &paths[goods] {
                        free.entry(*sku).and_modify(|left| *left -= units);
                    }
                    break;
                }
                missed.entry(number).or_insert(Rank(rank));
            }
        }
        line.numbered().map(|(number, sku)| (sku, missed.get(&number).copied().unwrap_or(Rank(line.places.len())))).collect()
    }
}
