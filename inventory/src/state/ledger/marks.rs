//! Reads and sets the [`Marks`] of an order. An order without marks has no entry in their table.

use crate::state::Inventory;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::Marks;

impl Inventory {
    #[inline]
    pub(in crate::state) fn has_mark(&self, at: Packed, mark: Marks) -> bool {
        self.ledger.marks.get(at).is_some_and(|marks| marks.0 & mark.0 != 0)
    }

    #[inline]
    pub(super) fn set_mark(&mut self, at: Packed, mark: Marks, is_set: bool) {
        if self.has_mark(at, mark) != is_set {
            let before = self.ledger.marks.remove(at).map_or(0, |marks| marks.0);
            let marks = if is_set { before | mark.0 } else { before & !mark.0 };
            if marks != 0 {
                self.ledger.marks.insert(at, Marks(marks));
            }
        }
    }
}
