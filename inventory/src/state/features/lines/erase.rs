//! Erases the buyer's name and tags from places. The name is replaced by a space followed by the place's receipt, so that a draw can
//! still be verified. A real name never contains a space.
//!
//! All tickets of a buyer in one line are erased together. Snapshots do not store a buyer's ticket count and latest ticket, but derive them
//! from the names. After a partial erasure, a replica that loads a snapshot would therefore count differently from the others.

use std::collections::{BTreeMap, BTreeSet};

use super::places::Claim;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::{Hashes, Inventory};
use crate::{Fate, LineId, Party, PlaceRef, PlaceStatus, Receipt, Ticket};

/// The length of a receipt in hexadecimal digits.
const DIGITS: usize = 2 * size_of::<Receipt>();

/// Parses the receipt that replaces the name of an erased place. None if `name` is a real name.
pub(super) fn kept_receipt(name: &str) -> Option<Receipt> {
    let digits = name.strip_prefix(' ').filter(|digits| digits.len() == DIGITS)?;
    u128::from_str_radix(digits, 16).ok().map(|receipt| Receipt(receipt.to_le_bytes()))
}

impl Inventory {
    /// All tickets of a buyer in all waiting lines, ascending. This scans each line in which the buyer has several tickets, so call it on a
    /// clone of the state instead of holding the lock.
    pub fn tickets_of(&self, buyer: &str) -> Vec<PlaceRef> {
        let lines = self.lines.by_id.iter();
        lines.flat_map(|(&id, line)| line.places.tickets_of(buyer).into_iter().map(move |ticket| id.place(ticket))).collect()
    }

    /// Returns the listed places that are not erased yet, plus all other tickets of their buyers in the same lines. Scans a line only if
    /// the list may be missing one of those tickets.
    pub(in crate::state) fn places_to_erase(&self, listed: &[PlaceRef]) -> Vec<PlaceRef> {
        let mut by_buyer = BTreeMap::<(LineId, &str), BTreeSet<Ticket>>::new();
        for place in listed {
            if let Some((buyer, _)) = self.claim(*place).filter(|(name, _)| kept_receipt(name).is_none()) {
                by_buyer.entry((place.line(), buyer)).or_default().insert(place.in_line());
            }
        }
        let mut all = Vec::new();
        for ((id, buyer), tickets) in by_buyer {
            let Some(line) = self.lines.get(id) else { continue };
            let tickets = if line.places.count_of(buyer) == Some(tickets.len()) { tickets } else { line.places.tickets_of(buyer) };
            all.extend(tickets.into_iter().map(|ticket| id.place(ticket)));
        }
        all
    }

    /// Erases a place's name. A place that still waits is also removed from the line, because the losers of a draw would wait for ever.
    pub(in crate::state) fn erase_place(&mut self, cx: &mut EntryContext, place: PlaceRef) {
        let Some((buyer, claim)) = self.claim(place) else { return };
        planted!(LoseReceipt => let buyer = "");
        let receipt = Hashes::new(*self.secret()).receipt(place, buyer);
        let waits = claim.status.is_waiting();
        self.change_line(cx, place.line(), |line| {
            line.places.rename(place.in_line(), &format!(" {:0DIGITS$x}", u128::from_le_bytes(receipt.0)));
            line.places.arrivals.erase_tag(place.in_line());
            if waits {
                line.places.set(place.in_line(), Claim { status: PlaceStatus::Gone, ..claim });
            }
        });
        if waits {
            self.change_mark(place, |mark| mark.with(Some(Fate::Removed), Some(Party::Operator)));
        }
    }
}
