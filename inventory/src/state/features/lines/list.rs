//! The waiting list, which is the last stage of a SKU's own line, from level 16 on.
//!
//! After a sell-out most buyers have gone, and each offer to one of them keeps returned units from a buyer who is there. So when the list
//! begins, the places whose buyers have not asked to stay *lapse*. The others keep their ids and their ranks, and the draw stays valid. A
//! buyer whose place has lapsed gets her rank back by joining again, so nobody has to ask in time.
//!
//! Places lapse in bounded steps, and the line serves nobody until all have.

use serde::{Deserialize, Serialize};

use super::line::WaitingLine;
use super::places::Claim;
use crate::planted::planted;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{LAPSES_PER_LOOK, LineId, Millis, PlaceFlags, PlaceStatus, SOLD_PER_HELD, SkuId, Stamp, Ticket};

/// How far a waiting list has come. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct ListState {
    /// Whether the list was added after the line's first offer. Absent buyers may then keep the last units held for days, so it does not
    /// wait for a sell-out.
    is_late: bool,
    pub(super) began: Option<Stamp>,
    /// The tickets below this one may still have to lapse.
    unswept: u32,
}

impl ListState {
    pub(super) fn new(is_late: bool) -> Self {
        Self { is_late, ..Self::default() }
    }
}

impl WaitingLine {
    pub(super) fn is_lapsing(&self) -> bool {
        self.phase.list.unswept > 0 && !self.head.ended
    }

    /// Whether the place has lapsed, and nothing else has happened to it since.
    pub(super) fn has_lapsed(&self, ticket: Ticket) -> bool {
        self.record.flags(ticket).has_lapsed
            && self.record.mark(ticket).fate.is_none()
            && self.places.get(ticket).is_some_and(|(_, claim)| claim.status == PlaceStatus::Gone)
    }

    /// How long an offer is held, if the line's own time is `hold`.
    pub(super) fn offer_time(&self, hold: Millis) -> Millis {
        let list = self.phase.terms.waiting_list.filter(|_| self.phase.list.began.is_some());
        list.and_then(|list| list.offer_ttl).map_or(hold, |longer| longer.max(hold))
    }

    fn lapse_some(&mut self) {
        let to = self.phase.list.unswept;
        self.phase.list.unswept = to.saturating_sub(LAPSES_PER_LOOK);
        for ticket in (self.phase.list.unswept..to).map(Ticket) {
            let flags = self.record.flags(ticket);
            let stays = flags.stays;
            planted!(AbsentStay => let stays = true);
            if let Some((_, claim)) = self.places.get(ticket).filter(|(_, claim)| claim.status.is_waiting() && !stays) {
                self.places.set(ticket, Claim { status: PlaceStatus::Gone, ..claim });
                self.record.set_flags(ticket, PlaceFlags { has_lapsed: true, ..flags });
            }
        }
    }
}

impl Inventory {
    /// When the line's waiting list will begin, if only time passes.
    pub(super) fn list_begins_at(&self, line: &WaitingLine, clock: Stamp) -> Option<Stamp> {
        let is_pending = line.phase.terms.waiting_list.is_some() && line.phase.list.began.is_none();
        let sku = self.skus.get(line.id.sku).filter(|_| is_pending && line.turns.is_some() && !line.head.ended)?;
        let opens_at = self.list_opens_at(line);
        if opens_at.is_none() && (sku.confirmed == 0 || sku.held > sku.confirmed / SOLD_PER_HELD) {
            return None;
        }
        let fits =
            |(number, goods): (u16, SkuId)| line.places.any_fits(number, self.reach(line, goods).free) && !self.is_over_for(line, goods);
        if self.wanted(line).into_iter().any(fits) {
            return None;
        }
        // Goods without a limit never sell out, and so must not keep the list from beginning.
        let is_limited = |goods: SkuId| self.upwards(goods).any(|sku| sku.stock < self.params().max_stock);
        let (left, waiting) = (self.units_among(sku, &is_limited).0, u64::from(line.places.waiting()));
        let is_sold_out = left <= waiting || opens_at.is_some() && waiting > 0;
        is_sold_out.then(|| [opens_at, sku.settings.opens_at, line.phase.terms.joins_at].into_iter().flatten().fold(clock, Stamp::max))
    }

    /// Whether a join at `clock` is one of the waiting list, and so asks to stay.
    pub(super) fn list_takes_joins(&self, line: &WaitingLine, clock: Stamp) -> bool {
        line.phase.list.began.is_some()
            || self.list_opens_at(line).is_some_and(|at| at <= clock)
            || self.list_begins_at(line, clock) == Some(clock)
    }

    pub(super) fn begin_list_if_due(&mut self, cx: &mut EntryContext, id: LineId) {
        let clock = cx.clock;
        if self.lines.get(id).is_some_and(|line| self.list_begins_at(line, clock) == Some(clock)) {
            self.change_line(cx, id, |line| (line.phase.list.began, line.phase.list.unswept) = (Some(clock), line.places.len()));
        }
    }

    /// Lets some places lapse. Returns false if none had to.
    pub(super) fn lapse_if_due(&mut self, cx: &mut EntryContext, id: LineId) -> bool {
        let is_due = self.lines.get(id).is_some_and(WaitingLine::is_lapsing);
        if is_due {
            self.change_line(cx, id, WaitingLine::lapse_some);
        }
        is_due
    }

    /// From when the list does not wait for a sell-out. A postponement may have moved the opening past that time, which then means nothing.
    fn list_opens_at(&self, line: &WaitingLine) -> Option<Stamp> {
        let (list, opening) = (line.phase.terms.waiting_list?, self.skus.get(line.id.sku)?.settings.opens_at);
        match list.opens_at {
            None => line.phase.list.is_late.then(|| opening.unwrap_or_default()),
            at => at.filter(|_| at > opening),
        }
    }
}
