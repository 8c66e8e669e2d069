//! The public record of a ticket: what happened to it, and who caused that. Kept from [`Level::L6_SAFEGUARDS`](crate::Level::L6_SAFEGUARDS)
//! on.
//!
//! The serving order alone does not prove that a sale was fair: an insider could get a friend a unit by ending the offers or places
//! ahead of that friend.

use crate::Author;

/// Who changed a place or ended its offer. Snapshots store the discriminants, so they must not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Party {
    /// The buyer, with a token.
    Buyer = 1,
    /// A shop, or a caller without a key.
    Shop = 2,
    /// An operator.
    Operator = 3,
}

/// What happened to a ticket. Snapshots store the discriminants, so they must not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// The ticket's offer is held.
    Held = 1,
    /// The ticket's order is confirmed.
    Paid = 2,
    /// The ticket's offer expired.
    Expired = 3,
    /// The ticket's order was released or cancelled.
    Returned = 4,
    /// The place left the line before it was served.
    Left = 5,
    /// The place was removed before it was served, and its buyer cannot return to it.
    Removed = 6,
    /// The place was skipped, because the policy refused its buyer when its turn came.
    Refused = 7,
}

/// The public record of one ticket. The default records nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mark {
    /// What happened to the ticket. `None` while its place waits, if the place exceeded a buyer's limit, or if it ended before the
    /// cluster's level kept such records.
    pub fate: Option<Fate>,
    /// Who returned the order, or left or removed the place.
    pub by: Option<Party>,
    /// The shop or operator that changed what the place asks for, returned a part of its order, or exchanged its order and so freed a
    /// unit for a later place. If both did, this names the operator.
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
    /// Returns this record with `fate` and `by` replaced.
    #[must_use]
    pub(crate) fn with(self, fate: Option<Fate>, by: Option<Party>) -> Self {
        Self { fate, by, ..self }
    }

    /// Returns this record after a change made by `by`. A buyer's own change is not recorded.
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
