//! What an erasure does to the record of the lines: all places of a buyer lose their name and stop waiting, and keep their receipts.

use holdfast_inventory::{Fate, Hashes, Inventory, Party, PlaceRef, Ticket};

use super::{Spot, Turns};
use crate::tally::{Seen, Tally};
use crate::violation::{Checked, hold};

impl Turns {
    pub(super) fn note_erased(&mut self, listed: &[PlaceRef], head: &Inventory, tally: &mut Tally) -> Checked {
        for &place in listed {
            let Some(buyer) = self.spot(place).filter(|spot| !spot.is_erased).map(|spot| spot.buyer.clone()) else { continue };
            let spots = (0..).map(Ticket).zip(self.lines.get_mut(&place.sku).into_iter().flat_map(|line| &mut line.places));
            for (ticket, spot) in spots.filter(|(_, spot)| spot.buyer == buyer) {
                spot.erase(PlaceRef { ticket, ..place }, head)?;
            }
            tally.saw(Seen::PlaceErased);
        }
        Ok(())
    }
}

impl Spot {
    fn erase(&mut self, at: PlaceRef, head: &Inventory) -> Checked {
        if self.waits {
            (self.mark.fate, self.mark.by, self.is_over) = (Some(Fate::Removed), Some(Party::Operator), true);
        }
        (self.waits, self.is_erased) = (false, true);
        let (place, receipt) = (head.place(at), Hashes::new(*head.secret()).receipt(at, &self.buyer));
        hold!(ErasedIsGone, place.as_ref().is_some_and(|place| place.buyer.is_empty() && place.order.is_none()), "{place:?} is erased");
        let receipts = [place.map(|place| place.receipt), head.receipts(at.sku, at.ticket).next()];
        hold!(FairDraw, receipts == [Some(receipt); 2], "{at:?} had the receipt {receipt:?}, and has {receipts:?}");
        Ok(())
    }
}
