//! The public record of a ticket: what became of it, and who caused that. Kept from [`Level::SAFEGUARDS`](crate::Level::SAFEGUARDS) on.
//!
//! The order of turns alone does not prove a fair sale: whoever ends the offers or places ahead of a friend gets the friend a unit.

use crate::Author;

/// Who changed a place or ended its offer. Snapshots have these numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Party {
    /// The buyer, with a token.
    Buyer = 1,
    /// A shop, or a caller without a key.
    Shop = 2,
    /// An operator.
    Operator = 3,
}

/// What became of a ticket. Snapshots have these numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// Its offer is held.
    Held = 1,
    /// Its order is confirmed.
    Paid = 2,
    /// Its offer expired.
    Expired = 3,
    /// Its order was released or cancelled.
    Returned = 4,
    /// It left before it was served.
    Left = 5,
    /// It was removed before it was served, and its buyer cannot return to it.
    Removed = 6,
    /// It was passed over, because the policy refused its buyer at its turn.
    Refused = 7,
}

/// The record of one ticket. The default says nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mark {
    /// None while it waits, if it was over a limit, and if its fate is older than the level.
    pub fate: Option<Fate>,
    /// Who returned, left or removed it.
    pub by: Option<Party>,
    /// The shop or operator that changed what it asks for, returned a part of its order, or freed a unit for a later rank by an
    /// exchange. Of both, the operator.
    pub changed_by: Option<Party>,
}

impl From<&Author> for Party {
    fn from(author: &Author) -> Self {
        match author {
            Author::Buyer => Self::Buyer,
            Author::Shop => Self::Shop,
            Author::Operator(_) => Self::Operator,
        }
    }
}

impl Mark {
    /// The same with another fate.
    #[must_use]
    pub(crate) fn with(self, fate: Option<Fate>, by: Option<Party>) -> Self {
        Self { fate, by, ..self }
    }

    /// The same after a change. A buyer's own change leaves no trace.
    #[must_use]
    pub(crate) fn changed(self, by: Option<Party>) -> Self {
        Self { changed_by: self.changed_by.max(by.filter(|by| *by != Party::Buyer)), ..self }
    }

    pub(crate) fn byte(self) -> u8 {
        let party = |party: Option<Party>| party.map_or(0, |party| party as u8);
        party(self.changed_by) << 5 | party(self.by) << 3 | self.fate.map_or(0, |fate| fate as u8)
    }

    pub(crate) fn of_byte(byte: u8) -> Self {
        use Fate::{Expired, Held, Left, Paid, Refused, Removed, Returned};
        let party = |bits: u8| [None, Some(Party::Buyer), Some(Party::Shop), Some(Party::Operator)][usize::from(bits & 3)];
        let fate = usize::from(byte & 7).checked_sub(1).map(|at| [Held, Paid, Expired, Returned, Left, Removed, Refused][at]);
        Self { fate, by: party(byte >> 3), changed_by: party(byte >> 5) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_mark_has_a_byte_of_its_own() {
        assert!((0..128).all(|byte| Mark::of_byte(byte).byte() == byte));
        assert_eq!(Mark::default().byte(), 0);
    }
}
