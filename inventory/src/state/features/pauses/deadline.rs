//! When a hold ends: at its own deadline, plus the time for which its clock stood still while it was live. Overlapping stops count once.

use smallvec::SmallVec;

use super::Pause;
use crate::planted::planted;
use crate::state::holds::Deadline;
use crate::state::tables::records::HeldOrder;
use crate::state::tables::restores::CatchUpTime;
use crate::state::{Inventory, Sku};
use crate::{BY_THE_LINE, MAX_OUTAGE_BONUS, Millis, Order, OrderLine, SkuId, Stamp};

/// Why a clock stood still.
#[derive(Clone, Copy)]
enum Stop {
    /// A pause or a postponement whose end is known.
    Known,
    /// The running pause of this SKU.
    Running(SkuId),
    /// An outage, or the time from a backup until the end of its catch-up.
    Outage,
}

impl Inventory {
    #[inline]
    pub(in crate::state) fn deadline(&self, held: &HeldOrder) -> Deadline {
        let pauses = &self.pauses;
        let has_outage = !pauses.outages.after(held.order.at.index).is_empty() || self.restores.may_have_lost(held.order.at);
        if pauses.by_sku.is_empty() && pauses.postponed.is_empty() && !has_outage {
            return Deadline { until: held.until, earliest: held.until, paused_by: None };
        }
        self.deadline_with(held.until, &held.order, &held.order.lines)
    }

    /// The own deadline that a live hold needs so that it ends at the same time with only the lines in `left`. It would otherwise lose
    /// the pauses of the SKUs that it has returned.
    pub(in crate::state::features) fn own_deadline_with(&self, held: &HeldOrder, left: &[OrderLine]) -> Stamp {
        let until = self.deadline(held).until;
        until.before(self.deadline_with(until, &held.order, left).until - until)
    }

    fn deadline_with(&self, own: Stamp, order: &Order, lines: &[OrderLine]) -> Deadline {
        let outages = self.pauses.outages.after(order.at.index);
        let mut stops = self.stops_of(order, lines);
        stops.extend(outages.iter().map(|outage| (outage.stop, Stop::Outage)));
        for CatchUpTime { began, ended } in self.restores.catch_ups_of(order.at) {
            planted!(CatchUpTakesHolds => continue);
            stops.push((Pause { began: *began, ended: ended.map_or(self.clock, |ended| ended.stamp) }, Stop::Outage));
        }
        stops.sort_unstable_by_key(|(stop, _)| (stop.began.index, stop.began.stamp));

        let mut bonus_left = MAX_OUTAGE_BONUS;
        planted!(BonusUnbounded => bonus_left = Millis(u64::MAX));
        let mut bonus = |away: Millis| {
            let bonus = away.min(bonus_left);
            bonus_left = Millis(bonus_left.0 - bonus.0);
            bonus
        };
        let mut until = outages.iter().fold(own, |until, outage| until + outage.earlier + bonus(outage.earlier));
        let (mut counted_to, mut paused_by) = (Stamp(0), None);
        for (Pause { began, ended }, stop) in stops {
            if until <= began.stamp {
                break;
            }
            until = until + (ended - began.stamp.max(counted_to));
            counted_to = counted_to.max(ended);
            match stop {
                Stop::Known => {}
                Stop::Running(sku) => paused_by = paused_by.or(Some(sku)),
                Stop::Outage => until = until + bonus(ended - began.stamp),
            }
        }
        Deadline { until, earliest: until.before(counted_to - self.clock), paused_by }
    }

    /// The pauses and postponements of these lines since the order was accepted.
    fn stops_of(&self, order: &Order, lines: &[OrderLine]) -> SmallVec<(Pause, Stop), 4> {
        let mut stops = SmallVec::new();
        if self.pauses.by_sku.is_empty() && self.pauses.postponed.is_empty() {
            return stops;
        }
        for OrderLine { sku, .. } in self.with_implied(lines).iter() {
            let (ended, postponed) = (self.pauses.by_sku.get(sku), self.pauses.postponed.get(sku).filter(|_| order.node == BY_THE_LINE));
            let running = ended.and_then(|_| self.skus.get(*sku)).and_then(Sku::paused_at);
            let running = running.map(|began| (Pause { began, ended: self.clock }, Stop::Running(*sku)));
            let known = ended.into_iter().chain(postponed).flatten().map(|pause| (*pause, Stop::Known));
            stops.extend(known.chain(running).filter(|(pause, _)| order.at.index < pause.began.index));
        }
        stops
    }
}
