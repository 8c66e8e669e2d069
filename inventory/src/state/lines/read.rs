//! Read access to lines. None of it shuffles, so each call is short enough for a lock on the state.

use super::line::Head;
use super::places::Claim;
use crate::state::{Hashes, Inventory, Sku};
use crate::{
    Board, OrderRef, Place, PlaceRef, PlaceStatus, Receipt, Shuffle, SkuId, Stamp, Ticket, draw_commitment, seal_place, unseal_place,
};

impl Inventory {
    /// The board of a SKU's line, ended or not.
    pub fn board(&self, sku: SkuId) -> Option<Board> {
        let (line, sku) = (self.lines.get(sku)?, self.skus.get(sku)?);
        let Head { terms, secret, joined, served, front, roll, frozen, drawn, ended, .. } = line.head.clone();
        let (waiting, aside, available, held) = (line.places.waiting(), line.places.aside(), sku.pool, sku.held);
        let commitment = terms.order.draw_at().map(|_| draw_commitment(&secret.0));
        let is_final = held == 0 && (available == 0 || waiting > 0 && !line.places.any_fits(available));
        let (shortest_offer, removed) = (line.record.shortest_offer, line.record.removed);
        Some(Board {
            terms,
            joined,
            waiting,
            aside,
            served,
            removed,
            front,
            commitment,
            roll,
            frozen,
            drawn,
            ended,
            shortest_offer,
            available,
            held,
            is_final,
        })
    }

    /// A place; none once its line has ended.
    pub fn place(&self, at: PlaceRef) -> Option<Place> {
        let (buyer, Claim { quantity, confirm, status }) = self.claim(at)?;
        let receipt = Hashes::new(*self.secret()).receipt(at, buyer);
        let mark = self.lines.get(at.sku)?.record.mark(at.ticket);
        Some(Place { at, buyer: buyer.into(), quantity: quantity.into(), confirm, status, mark, receipt, order: self.order_of_place(at) })
    }

    /// The place that [`seal_place`] gave this id. None if its ticket is another buyer's, as it may be after a restore.
    pub fn place_by_id(&self, id: &str) -> Option<Place> {
        self.place(unseal_place(self.secret(), id)?).filter(|place| seal_place(self.secret(), place.at, &place.buyer) == id)
    }

    /// A buyer's latest place in a line.
    pub fn place_of(&self, sku: SkuId, buyer: &str) -> Option<PlaceRef> {
        self.lines.get(sku)?.places.find(buyer).map(|ticket| PlaceRef { sku, ticket })
    }

    /// The statuses of a line's places by ticket, up to its last one. Much cheaper than their [places](Self::place).
    pub fn place_statuses(&self, sku: SkuId, from: Ticket) -> impl Iterator<Item = (Ticket, PlaceStatus)> {
        let line = self.lines.get(sku);
        (from.0..u32::MAX).map(Ticket).map_while(move |ticket| Some((ticket, line?.places.get(ticket)?.1.status)))
    }

    /// The SKUs whose lines are still to be drawn, each with the time at which its draw closes.
    pub fn pending_draws(&self) -> impl Iterator<Item = (&Sku, Stamp)> {
        let pending = self.lines.by_sku.iter().filter(|(_, line)| line.turns.is_none() && !line.head.ended);
        pending.filter_map(|(sku, line)| self.skus.get(*sku).zip(line.head.terms.order.draw_at()))
    }

    /// The receipts of a line by ticket, up to its last one.
    pub fn receipts(&self, sku: SkuId, from: Ticket) -> impl Iterator<Item = Receipt> {
        let places = (from.0..u32::MAX).map(move |ticket| PlaceRef { sku, ticket: Ticket(ticket) });
        places.map_while(|at| Some(Hashes::new(*self.secret()).receipt(at, self.claim(at)?.0)))
    }

    /// The order of a line; none until it is drawn.
    pub fn turns(&self, sku: SkuId) -> Option<Shuffle> {
        self.lines.get(sku)?.turns.clone()
    }

    pub(super) fn claim(&self, at: PlaceRef) -> Option<(&str, Claim)> {
        self.lines.get(at.sku)?.places.get(at.ticket)
    }

    pub(super) fn order_of_place(&self, at: PlaceRef) -> Option<OrderRef> {
        self.order_of_key(Hashes::new(*self.secret()).place_key(at))
    }
}
