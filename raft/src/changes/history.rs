//! Computes how much of the surviving order history each member has.
//!
//! Finished orders are in the order log only, and members fetch missing ranges from each other. A range that no member has is lost, for
//! example after the order log of a single-node cluster was damaged. No membership change waits for a lost range to be fetched.

use std::collections::BTreeMap;

use holdfast_inventory::{LogIndex, NodeId};
use holdfast_storage::{LogPosition, OrderLog};

use crate::wire::HeldHistory;

impl HeldHistory {
    pub(super) fn of(orders: &OrderLog) -> Self {
        Self { last: orders.appended_index().unwrap_or(LogIndex(0)), missing: orders.missing() }
    }

    fn gaps(&self) -> Vec<Gap> {
        let end = |through: LogIndex| position((LogIndex(through.0.saturating_add(1)), 0));
        self.missing.iter().map(|range| Gap { from: position(range.from), to: end(range.through) }).collect()
    }
}

/// A missing range of the order log, from the position `from` (inclusive) to `to` (exclusive).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Gap {
    from: u128,
    to: u128,
}

/// Packs a log index and a position within that entry into one number, so that a partly missing entry counts too.
fn position((index, within): LogPosition) -> u128 {
    u128::from(index.0) << u16::BITS | u128::from(within)
}

fn size(gaps: &[Gap]) -> u128 {
    gaps.iter().map(|gap| gap.to.saturating_sub(gap.from)).sum()
}

/// The intersection of two sorted lists of gaps.
fn common(one: &[Gap], other: &[Gap]) -> Vec<Gap> {
    let both = one.iter().flat_map(|a| other.iter().map(|b| Gap { from: a.from.max(b.from), to: a.to.min(b.to) }));
    both.filter(|gap| gap.from < gap.to).collect()
}

/// The percentage of the surviving order history that each member has: 100 only if it lacks nothing. `held` has each member's report of its
/// history, and `is_complete` means that every member that may have history has reported. Only then does a range that all of them lack
/// count as lost, and is left out of the percentages.
pub(super) fn percents(held: &BTreeMap<NodeId, HeldHistory>, is_complete: bool) -> BTreeMap<NodeId, u8> {
    let gaps: BTreeMap<NodeId, Vec<Gap>> = held.iter().map(|(node, held)| (*node, held.gaps())).collect();
    // Ignore new members here. Their order log is still empty and records no gap, so they would seem to have every range.
    let have_some = held.iter().filter(|(_, held)| held.last > LogIndex(0)).filter_map(|(node, _)| gaps.get(node).cloned());
    let lost = have_some.reduce(|lost, gaps| common(&lost, &gaps)).filter(|_| is_complete).unwrap_or_default();
    let percent = |(node, gaps): (&NodeId, &Vec<Gap>)| {
        let lacks = size(gaps).saturating_sub(size(&lost));
        let end = held.get(node).map_or(0, |held| position((held.last, u16::MAX)));
        let whole = end.saturating_sub(size(&lost)).max(lacks).max(1);
        (*node, 100 - u8::try_from((100 * lacks).div_ceil(whole)).unwrap_or(100).min(100))
    };
    gaps.iter().map(percent).collect()
}

#[cfg(test)]
mod tests {
    use holdfast_storage::Missing;

    use super::*;

    fn held(missing: &[(u64, u16, u64)]) -> HeldHistory {
        let range = |(from, within, through): &(u64, u16, u64)| Missing { from: (LogIndex(*from), *within), through: LogIndex(*through) };
        HeldHistory { last: LogIndex(1_000), missing: missing.iter().map(range).collect() }
    }

    fn percents_of(members: &[HeldHistory], is_complete: bool) -> Vec<u8> {
        let members = (1..).map(NodeId).zip(members.iter().cloned()).collect();
        percents(&members, is_complete).into_values().collect()
    }

    #[test]
    fn what_no_member_has_is_lost_and_not_waited_for() {
        let (lost, more) = (held(&[(0, 0, 99)]), held(&[(0, 0, 99), (500, 0, 599)]));
        assert_eq!(percents_of(&[lost.clone(), lost.clone()], true), [100, 100]);
        assert_eq!(percents_of(&[lost.clone(), more.clone()], true), [100, 88]);
        assert_eq!(percents_of(&[lost.clone(), held(&[])], true), [90, 100], "the other has it");
        let new = HeldHistory { last: LogIndex(0), missing: Vec::new() };
        assert_eq!(percents_of(&[lost.clone(), new], true)[0], 100, "a new member has nothing yet");
        assert_eq!(percents_of(&[lost, more], false), [90, 80], "a silent member may have it");
    }

    #[test]
    fn a_part_of_an_entry_counts_and_gaps_that_only_touch_are_none_in_common() {
        assert_eq!(percents_of(&[held(&[(7, 0, 7)]), held(&[(7, 3, 7)])], true), [99, 100]);
        assert_eq!(percents_of(&[held(&[(0, 0, 499)]), held(&[(500, 0, 999)])], true), [50, 50]);
    }
}
