//! The identity of a line. A SKU has a line of its own and one for each presale that was given one, and an ended line can be followed by
//! another.
//!
//! A stored [`PlaceRef`] cannot gain a field, so the number of its line is in the top bits of its ticket. Ids, receipts and idempotency keys
//! of places thus differ between the lines of a SKU, and those of line 0 are what they were when a SKU had only one.

use super::{MAX_LINES_OF_SKU, MAX_PLACES};
use crate::{PlaceRef, SkuId, Ticket};

const TICKET_BITS: u32 = 26;
const LAST_TICKET: u32 = (1 << TICKET_BITS) - 1;

const _: () = assert!(MAX_PLACES <= LAST_TICKET && MAX_LINES_OF_SKU as u32 == 1 << (u32::BITS - TICKET_BITS));

/// One line of a SKU.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LineId {
    /// The SKU that has the line.
    pub sku: SkuId,
    /// Below [`MAX_LINES_OF_SKU`]. The SKU's first line of its own has 0.
    pub number: u8,
}

impl LineId {
    /// The place that has this ticket of the line.
    pub fn place(self, ticket: Ticket) -> PlaceRef {
        PlaceRef { sku: self.sku, ticket: Ticket(u32::from(self.number) << TICKET_BITS | ticket.0.min(LAST_TICKET)) }
    }
}

impl PlaceRef {
    /// The line that the place is in.
    pub fn line(self) -> LineId {
        LineId { sku: self.sku, number: (self.ticket.0 >> TICKET_BITS).to_le_bytes()[0] }
    }

    /// The place's ticket, counted within its line.
    pub fn in_line(self) -> Ticket {
        Ticket(self.ticket.0 & LAST_TICKET)
    }
}
