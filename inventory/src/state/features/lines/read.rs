//! Read access to waiting lines. No function here computes which rank a ticket has in a draw, so each is fast enough to call while holding
//! the state's lock.

use super::erase::kept_receipt;
use super::exchanges::Exchange;
use super::line::{Head, WaitingLine};
use super::places::Claim;
use crate::state::tables::pages::Packed;
use crate::state::{Hashes, Inventory, Sku};
use crate::{
    Board, ChoiceBoard, OrderRef, Place, PlaceRef, PlaceStatus, Receipt, Shuffle, SkuId, Stamp, Ticket, draw_commitment, seal_place,
    unseal_place,
};

impl Inventory {
    /// The board of a SKU's line, ended or not.
    pub fn board(&self, sku: SkuId) -> Option<Board> {
        let (line, sku) = (self.lines.get(sku)?, self.skus.get(sku)?);
        let Head { terms, secret, joined, served, front, roll, frozen, drawn, ended, .. } = line.head.clone();
        let offer = self.offer(sku.id)?;
        let (waiting, aside, available, held) = (line.places.waiting(), line.places.aside(), offer.pool, offer.held);
        let commitment = terms.order.draw_at().map(|_| draw_commitment(&secret.0));
        let choices: Vec<_> =
            self.under(sku.id).filter(|sku| !sku.is_sale()).filter_map(|goods| self.choice_board(line, goods.id)).collect();
        let is_final = if sku.is_sale() {
            choices.iter().all(|choice| choice.is_final || waiting > 0 && choice.waiting == 0)
        } else {
            held == 0 && (available == 0 || waiting > 0 && !line.places.any_fits(0, available.min(self.most_at_once(sku))))
        };
        let (shortest_offer, removed) = (line.record.shortest_offer, line.record.removed);
        Some(Board {
            terms,
            joined,
            waiting,
            aside,
            served,
            removed,
            changes: line.record.watch.as_ref().map(|watch| watch.counts.clone()),
            passed: line.record.passed,
            choices_changed: line.record.choices_changed,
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
            choices,
        })
    }

    fn choice_board(&self, line: &WaitingLine, sku: SkuId) -> Option<ChoiceBoard> {
        let (offer, prospect) = (self.offer(sku)?, self.prospect(sku));
        let number = (1..=u8::MAX).zip(&line.choices).find(|(_, choice)| choice.sku == sku);
        let waiting = number.map_or(0, |(number, _)| line.places.waiting_for(number));
        let is_final = prospect == 0 || number.is_some_and(|(number, _)| waiting > 0 && !line.places.any_fits(number, prospect));
        let served_to = number.and_then(|(_, choice)| choice.served_to);
        Some(ChoiceBoard { sku, waiting, available: offer.pool, held: offer.held, is_final, served_to })
    }

    /// Looks up a place. None if it does not exist, or its line has ended.
    pub fn place(&self, at: PlaceRef) -> Option<Place> {
        let (line, (buyer, Claim { quantity, confirm, status, picks, .. })) = (self.lines.get(at.sku)?, self.claim(at)?);
        let mut goods = picks.numbers().map(|number| line.choice(number).map_or(at.sku, |choice| choice.sku));
        let exchange = line.exchanges.of(at.ticket);
        Some(Place {
            at,
            buyer: if kept_receipt(buyer).is_some() { Box::default() } else { buyer.into() },
            quantity: quantity.into(),
            choices: line.goods(picks),
            goods: picks.got().and_then(|number| line.choice(number)).map(|choice| exchange.map_or(choice.sku, |it| it.goods)),
            confirm,
            status,
            is_final: status.is_waiting() && goods.all(|goods| self.prospect(goods) < quantity.into()),
            mark: line.record.mark(at.ticket),
            exchanged_by: exchange.map(Exchange::by),
            receipt: self.receipt(at, buyer),
            order: self.order_of_place(at),
        })
    }

    /// Looks up a place by the public id that [`seal_place`] gave it. None if the ticket now belongs to another buyer, which can happen
    /// after a restore.
    pub fn place_by_id(&self, id: &str) -> Option<Place> {
        self.place(unseal_place(self.secret(), id)?).filter(|place| seal_place(self.secret(), place.at, &place.buyer) == id)
    }

    /// A buyer's latest place in a line.
    pub fn place_of(&self, sku: SkuId, buyer: &str) -> Option<PlaceRef> {
        self.lines.get(sku)?.places.find(buyer).map(|ticket| PlaceRef { sku, ticket })
    }

    /// The statuses of a line's places, from ticket `from` to the last. Much cheaper than building each full [place](Self::place).
    pub fn place_statuses(&self, sku: SkuId, from: Ticket) -> impl Iterator<Item = (Ticket, PlaceStatus)> {
        let line = self.lines.get(sku);
        (from.0..u32::MAX).map(Ticket).map_while(move |ticket| Some((ticket, line?.places.get(ticket)?.1.status)))
    }

    /// The SKUs whose lines are still to be drawn, each with the time at which its draw closes.
    pub fn pending_draws(&self) -> impl Iterator<Item = (&Sku, Stamp)> {
        let pending = self.lines.by_sku.iter().filter(|(_, line)| line.turns.is_none() && !line.head.ended);
        pending.filter_map(|(sku, line)| self.skus.get(*sku).zip(line.head.terms.order.draw_at()))
    }

    /// The receipts of a line's places, from ticket `from` to the last.
    pub fn receipts(&self, sku: SkuId, from: Ticket) -> impl Iterator<Item = Receipt> {
        let places = (from.0..u32::MAX).map(move |ticket| PlaceRef { sku, ticket: Ticket(ticket) });
        places.map_while(|at| Some(self.receipt(at, self.claim(at)?.0)))
    }

    /// Whether a SKU has a waiting line that has not ended. Cheaper than building a sale's board, because it reads none of the sale's
    /// goods.
    pub fn has_open_line(&self, sku: SkuId) -> bool {
        self.lines.get(sku).is_some_and(|line| !line.head.ended)
    }

    /// The number of tickets in a line's draw. None until the draw has closed. Cheaper than building a sale's board, because it reads none
    /// of the sale's goods.
    pub fn frozen_tickets(&self, sku: SkuId) -> Option<u32> {
        self.lines.get(sku)?.head.frozen
    }

    /// The order in which a line's tickets are served. None while its draw is pending.
    pub fn turns(&self, sku: SkuId) -> Option<Shuffle> {
        self.lines.get(sku)?.turns.clone()
    }

    pub(super) fn claim(&self, at: PlaceRef) -> Option<(&str, Claim)> {
        self.lines.get(at.sku)?.places.get(at.ticket)
    }

    fn receipt(&self, at: PlaceRef, name: &str) -> Receipt {
        kept_receipt(name).unwrap_or_else(|| Hashes::new(*self.secret()).receipt(at, name))
    }

    pub(in crate::state) fn order_of_place(&self, at: PlaceRef) -> Option<OrderRef> {
        let has_key =
            |order: &OrderRef| Packed::try_new(*order).and_then(|at| self.ledger.orders().get(at)).is_some_and(|record| record.keyed);
        match self.lines.get(at.sku).and_then(|line| line.exchanges.of(at.ticket)) {
            Some(exchange) => Some(exchange.order).filter(has_key),
            None => self.order_of_key(Hashes::new(*self.secret()).place_key(at)),
        }
    }
}
