//! Read access to waiting lines. No function here computes which rank a ticket has in a draw, so each is fast enough to call while holding
//! the state's lock.

use std::collections::{BTreeMap, BTreeSet};

use super::erase::kept_receipt;
use super::exchanges::Exchange;
use super::line::{Head, WaitingLine};
use super::phase::LineName;
use super::places::Claim;
use crate::state::tables::pages::Packed;
use crate::state::{Hashes, Inventory, Sku};
use crate::{
    Board, ChoiceBoard, Level, LineId, OrderRef, Place, PlaceFlags, PlaceRef, PlaceStatus, Receipt, Shuffle, SkuId, Stamp, Ticket,
    draw_commitment, seal_place, unseal_place,
};

impl Inventory {
    /// The board of a line, ended or not.
    pub fn board(&self, line: impl LineName) -> Option<Board> {
        self.board_of(self.line(line)?)
    }

    fn board_of(&self, line: &WaitingLine) -> Option<Board> {
        let sku = self.skus.get(line.id.sku)?;
        let Head { terms, secret, joined, served, front, roll, frozen, drawn, ended, .. } = line.head.clone();
        let (available, held) = self.units_in_phase(line, sku, &|goods| self.sells(line, goods));
        let (waiting, aside) = (line.places.waiting(), line.places.aside());
        let commitment = terms.order.draw_at().map(|_| draw_commitment(&secret.0));
        let goods = self.under(sku.id).filter(|goods| !goods.is_sale() && self.sells(line, goods.id));
        let choices: Vec<_> = goods.map(|goods| self.choice_board(line, goods)).collect();
        let chosen = self.under(sku.id).filter(|sale| sale.is_sale() && line.number_of(sale.id).is_some());
        let sales = (sku.is_sale() && self.level >= Level::BEST_THAT_IS_LEFT).then_some(sku).into_iter().chain(chosen);
        let best: Vec<_> = sales.map(|sale| self.choice_board(line, sale)).collect();
        let is_final = if sku.is_sale() {
            choices.iter().chain(&best).all(|choice| choice.is_final || waiting > 0 && choice.waiting == 0)
        } else {
            let is_short = available == 0 || waiting > 0 && !line.places.any_fits(0, available.min(self.most_at_once(sku)));
            held == 0 && is_short || self.is_past(line) && self.prospect(line, sku.id) == 0
        };
        let held_back = self.held_back_goods(line).0.into_iter().flat_map(|(number, goods)| [line.chosen(number), goods]).collect();
        let (shortest_offer, removed) = (line.record.shortest_offer, line.record.removed);
        Some(Board {
            presale: line.phase.presale.clone(),
            terms,
            more: line.phase.terms.clone(),
            list_began: line.phase.list.began,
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
            best,
            held_back,
        })
    }

    fn choice_board(&self, line: &WaitingLine, sku: &Sku) -> ChoiceBoard {
        let goods: BTreeSet<SkuId> = self.goods_for(line, sku.id).filter(|goods| self.sells(line, *goods)).collect();
        let (available, held) = self.units_in_phase(line, sku, &|other| goods.contains(&other));
        let (number, prospect) = (line.number_of(sku.id), self.prospect(line, sku.id));
        let waiting = number.map_or(0, |number| line.places.waiting_for(number));
        let is_final = prospect == 0 || number.is_some_and(|number| waiting > 0 && !line.places.any_fits(number, prospect));
        let served_to = number.and_then(|number| line.choice(number)?.served_to);
        ChoiceBoard { sku: sku.id, waiting, available, held, is_final, served_to }
    }

    /// The free units of the counted goods at or under a SKU that the line may sell, and the held ones that could come back to it.
    fn units_in_phase(&self, line: &WaitingLine, sku: &Sku, is_counted: &dyn Fn(SkuId) -> bool) -> (u64, u64) {
        let ((free, with_holds), (room, room_with_holds)) = (self.units_among(sku, is_counted), self.ceiling(line));
        (free.min(room), with_holds.min(room_with_holds).saturating_sub(free.min(room)))
    }

    /// Looks up a place. None if it does not exist, or its line has ended.
    pub fn place(&self, at: PlaceRef) -> Option<Place> {
        let line = self.lines.get(at.line())?;
        self.place_with(line, at.in_line(), |number, quantity| self.is_hopeless(line, number, quantity))
    }

    /// Looks up many places of a line. For those that wait for the best of many goods, that is much cheaper than one by one.
    pub fn places(&self, id: LineId, tickets: impl IntoIterator<Item = Ticket>) -> Vec<Place> {
        let Some(line) = self.lines.get(id) else { return Vec::new() };
        let mut known = BTreeMap::new();
        let mut is_hopeless =
            |number: u16, quantity: u8| *known.entry((number, quantity)).or_insert_with(|| self.is_hopeless(line, number, quantity));
        tickets.into_iter().filter_map(|ticket| self.place_with(line, ticket, &mut is_hopeless)).collect()
    }

    fn is_hopeless(&self, line: &WaitingLine, number: u16, quantity: u8) -> bool {
        self.goods_for(line, line.chosen(number)).all(|goods| self.prospect_of_goods(line, goods) < u64::from(quantity))
    }

    fn place_with(&self, line: &WaitingLine, ticket: Ticket, mut is_hopeless: impl FnMut(u16, u8) -> bool) -> Option<Place> {
        let (buyer, Claim { quantity, confirm, status, picks, .. }) = line.places.get(ticket)?;
        let (at, exchange) = (line.id.place(ticket), line.exchanges.of(ticket));
        Some(Place {
            at,
            buyer: if kept_receipt(buyer).is_some() { Box::default() } else { buyer.into() },
            quantity: quantity.into(),
            choices: line.goods(picks),
            goods: picks.got().and_then(|number| line.choice(number)).map(|choice| exchange.map_or(choice.sku, |it| it.goods)),
            confirm,
            status,
            is_final: status.is_waiting() && picks.numbers().all(|number| is_hopeless(number, quantity)),
            mark: line.record.mark(ticket),
            flags: PlaceFlags { has_lapsed: line.has_lapsed(ticket), ..line.record.flags(ticket) },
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
    pub fn place_of(&self, line: impl LineName, buyer: &str) -> Option<PlaceRef> {
        let line = self.line(line)?;
        line.places.find(buyer).map(|ticket| line.id.place(ticket))
    }

    /// The statuses of a line's places, from ticket `from` to the last. Much cheaper than building each full [place](Self::place).
    pub fn place_statuses(&self, line: impl LineName, from: Ticket) -> impl Iterator<Item = (Ticket, PlaceStatus)> {
        let line = self.line(line);
        (from.0..u32::MAX).map(Ticket).map_while(move |ticket| Some((ticket, line?.places.get(ticket)?.1.status)))
    }

    /// The lines that are still to be drawn, each with the time at which its draw closes.
    pub fn pending_draws(&self) -> impl Iterator<Item = (LineId, Stamp)> {
        let pending = self.lines.by_id.values().filter(move |line| line.turns.is_none() && !line.head.ended && !self.is_past(line));
        pending.filter_map(|line| Some((line.id, line.head.terms.order.draw_at()?)))
    }

    /// All goods that a place with these choices could get in a line.
    pub fn goods_of_choices(&self, line: LineId, choices: &[SkuId]) -> Vec<SkuId> {
        let Some(line) = self.lines.get(line) else { return Vec::new() };
        choices.iter().flat_map(|choice| self.goods_for(line, *choice)).filter(|goods| self.sells(line, *goods)).collect()
    }

    /// Whether a draw has closed, and serves nobody until an operator enters its number.
    pub fn awaits_number(&self, line: LineId) -> bool {
        self.lines.running(line).is_some_and(|line| line.head.frozen.is_some() && line.head.drawn.is_none() && !self.is_past(line))
    }

    /// The receipts of a line's places, from ticket `from` to the last.
    pub fn receipts(&self, line: impl LineName, from: Ticket) -> impl Iterator<Item = Receipt> {
        let line = self.line(line);
        (from.0..u32::MAX).map(Ticket).map_while(move |ticket| Some(self.receipt(line?.id.place(ticket), line?.places.get(ticket)?.0)))
    }

    /// Whether a line exists and has not ended. Like the next three, this is cheaper than building a sale's board, because it reads none of
    /// the sale's goods.
    pub fn has_open_line(&self, line: impl LineName) -> bool {
        self.waiting_in(line).is_some()
    }

    /// The number of places that wait in a line. None if it has ended.
    pub fn waiting_in(&self, line: impl LineName) -> Option<u32> {
        self.line(line).filter(|line| !line.head.ended).map(|line| line.places.waiting())
    }

    /// The number of tickets in a line's draw. None until the draw has closed.
    pub fn frozen_tickets(&self, line: impl LineName) -> Option<u32> {
        self.line(line)?.head.frozen
    }

    /// The order in which a line's tickets are served. None while its draw is pending.
    pub fn turns(&self, line: impl LineName) -> Option<Shuffle> {
        self.line(line)?.turns.clone()
    }

    pub(super) fn line(&self, line: impl LineName) -> Option<&WaitingLine> {
        self.lines.get(line.id(self)?)
    }

    pub(super) fn claim(&self, at: PlaceRef) -> Option<(&str, Claim)> {
        self.lines.get(at.line())?.places.get(at.in_line())
    }

    fn receipt(&self, at: PlaceRef, name: &str) -> Receipt {
        kept_receipt(name).unwrap_or_else(|| Hashes::new(*self.secret()).receipt(at, name))
    }

    pub(in crate::state) fn order_of_place(&self, at: PlaceRef) -> Option<OrderRef> {
        let has_key =
            |order: &OrderRef| Packed::try_new(*order).and_then(|at| self.ledger.orders().get(at)).is_some_and(|record| record.keyed);
        match self.lines.get(at.line()).and_then(|line| line.exchanges.of(at.in_line())) {
            Some(exchange) => Some(exchange.order).filter(has_key),
            None => self.order_of_key(Hashes::new(*self.secret()).place_key(at)),
        }
    }
}
