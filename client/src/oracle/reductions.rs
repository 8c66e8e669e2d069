//! Partial returns of orders in the ledger: what is left of an order, and whether its units add up.

use holdfast_api::{self as api, ChangeEvent, OrderInfo};

use super::body::Line;
use super::call::Content;
use super::ledger::{Ledger, LedgerOrder, lines_of};
use super::names::Names;

/// A partial return of an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reduction {
    /// The number of the order in [`Ledger::orders`].
    pub order: u32,
    /// Log index of the return.
    pub index: u64,
    /// The units that were returned.
    pub returned: Box<[Line]>,
    /// The lines that are left.
    pub left: Box<[Line]>,
    /// A hash of the order's content after this return, for comparison with the clients' answers.
    pub content: Content,
}

impl Ledger {
    /// The lines of an order after all of its partial returns. They are never empty: a return of all remaining units counts as a release or
    /// cancel of the order, which keeps its lines.
    pub fn left<'a>(&'a self, order: &'a LedgerOrder) -> &'a [Line] {
        let latest = self.number(order.id).and_then(|number| self.reductions_of(number).last());
        latest.map_or(&order.lines, |reduction| &reduction.left)
    }

    /// Adds a partial return, and returns its number. If its order is not in the ledger, records a flaw and returns `None`.
    pub(super) fn push_reduction(
        &mut self,
        event: &ChangeEvent,
        reported: &OrderInfo,
        returned: &[api::LineInfo],
        names: &mut Names,
    ) -> Option<u32> {
        let index = event.index;
        let Some(order) = self.number(names.number(&reported.id)) else {
            self.flaws.push(format!("a part of {} is returned at index {index}, and the order was never accepted", reported.id));
            return None;
        };
        self.check_erased(reported, index);
        let (returned, left) = (lines_of(returned, names), lines_of(&reported.lines, names));
        let known = &self.orders()[order as usize];
        let is_same = (known.buyer, known.at_ms, known.node) == (names.number(&reported.buyer), reported.created_at.0, reported.node);
        if !is_same || !adds_up(self.left(known), &returned, &left) {
            self.flaws.push(format!("the units of {} do not add up after a partial return at index {index}", reported.id));
        }
        let number = u32::try_from(self.reductions.len()).ok()?;
        self.reductions.push(Reduction { order, index, returned, left, content: Content::of(reported) });
        self.reduced.entry(order).or_default().push(number);
        Some(number)
    }

    /// The partial returns of an order, in log order.
    pub(super) fn reductions_of(&self, order: u32) -> impl Iterator<Item = &Reduction> {
        let numbers = self.reduced.get(&order).map_or(&[][..], Vec::as_slice);
        numbers.iter().filter_map(|number| self.reductions.get(*number as usize))
    }

    /// Whether `answered`, the content in a response at `index`, is one that order `number` had neither then nor later. A later content is
    /// allowed because a node reads the content after the status, and a partial return may come in between.
    pub(super) fn never_had(&self, number: u32, index: u64, answered: Option<Content>) -> bool {
        let accepted = self.orders().get(number as usize).and_then(|order| order.content);
        let Some((answered, mut content)) = answered.zip(accepted) else { return false };
        for reduction in self.reductions_of(number) {
            if content.matches(answered) && reduction.index >= index {
                return false;
            }
            content = reduction.content;
        }
        !content.matches(answered)
    }
}

/// Whether `left` equals `had` minus `returned`, and neither `left` nor `returned` is empty.
pub(super) fn adds_up(had: &[Line], returned: &[Line], left: &[Line]) -> bool {
    let mut rest = had.to_vec();
    let is_in_rest = |line: &Line| {
        let known = rest.iter_mut().find(|known| known.sku == line.sku && known.units >= line.units && line.units > 0);
        known.map(|known| known.units -= line.units).is_some()
    };
    let is_part = !returned.is_empty() && returned.iter().all(is_in_rest);
    rest.retain(|line| line.units > 0);
    is_part && !left.is_empty() && rest == left
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::oracle::Name;

    #[test]
    fn what_was_returned_and_what_is_left_make_the_order() {
        let mut names = Names::default();
        let [tee, cap] = ["tee", "cap"].map(|sku| names.number(sku));
        let lines = |of: &[(_, u32)]| of.iter().map(|(sku, units)| Line { sku: *sku, units: *units }).collect::<Vec<_>>();
        let had = lines(&[(tee, 3), (cap, 1)]);
        let adds_up = |returned: &[(Name, u32)], left: &[(Name, u32)]| adds_up(&had, &lines(returned), &lines(left));
        assert!(adds_up(&[(tee, 1)], &[(tee, 2), (cap, 1)]));
        assert!(adds_up(&[(cap, 1), (tee, 1)], &[(tee, 2)]));
        for (returned, left) in [
            (&[(tee, 1)][..], &[(tee, 3), (cap, 1)][..]),
            (&[(tee, 1)], &[(tee, 2)]),
            (&[(tee, 4)], &[(cap, 1)]),
            (&[(tee, 0)], &[(tee, 3), (cap, 1)]),
            (&[], &[(tee, 3), (cap, 1)]),
            (&[(tee, 3), (cap, 1)], &[]),
        ] {
            assert!(!adds_up(returned, left), "{returned:?} {left:?}");
        }
    }
}
