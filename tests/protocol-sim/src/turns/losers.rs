//! Checks what waiting buyers are told of their chances. A place has lost if none of its choices would have its units even with all holds
//! back, or sells any more. No returned hold changes that.

use holdfast_inventory::{ChoiceBoard, Inventory, PlaceRef, Rank, Sku, SkuId, Ticket};

use super::{Queue, Spot};
use crate::offers::Shop;
use crate::sales::sums::reach;
use crate::seats::together;
use crate::tally::{Seen, Tally};
use crate::violation::{Checked, hold};

impl Queue {
    /// Compares places and board after an entry that touched the line's SKU.
    pub(super) fn compare_losers(&mut self, sku: &Sku, shop: Shop<'_>, head: &Inventory, tally: &mut Tally) -> Checked {
        // A closing time that passes during a pause decides nothing yet.
        let is_undecided = || shop.has_pause(sku.id) && shop.goods_of(sku.id).any(|goods| shop.is_over(goods, head.clock()));
        if sku.changed_at != head.last_index() || self.ended || is_undecided() {
            return Ok(());
        }
        let with_holds = |goods| reach(shop, goods, head, true);
        let is_over = |on| shop.get(on).and_then(|offer| offer.settings.closes_at).is_some_and(|at| at <= head.clock());
        // Without a hold, no longer run of seats can come back.
        let seats = |on: SkuId| together(head, on, &[]).filter(|_| head.sku(on).is_some_and(|map| map.held == 0));
        let prospect = |goods: SkuId| shop.path(goods).filter_map(seats).fold(with_holds(goods), u64::min);
        let at_most: Vec<u64> =
            shop.ids().map(|goods| if shop.path(goods).any(is_over) || shop.is_called_off(goods) { 0 } else { prospect(goods) }).collect();
        let may_get = |spot: &Spot, goods: SkuId| at_most[goods.0 as usize] >= spot.wants.0.into();
        for (ticket, spot) in (0..).map(Ticket).zip(&mut self.places) {
            let has_lost = spot.waits && !spot.choices.iter().any(|goods| may_get(spot, *goods));
            let told = head.place(PlaceRef { sku: sku.id, ticket });
            let (choices, got) = if shop.is_sale(sku.id) { (&spot.choices[..], spot.exchanged_for.or(spot.got)) } else { (&[][..], None) };
            let is_true = told.as_ref().is_some_and(|told| (told.is_final, &told.choices[..], told.goods) == (has_lost, choices, got));
            hold!(LosersKnow, is_true, "{spot:?} is told {told:?}; with all holds back there would be {at_most:?}");
            if has_lost && shop.goods_of(sku.id).any(|goods| may_get(spot, goods)) {
                tally.saw(Seen::LostWithUnitsLeft);
            }
            if spot.was_final && spot.served {
                tally.saw(Seen::LoserServed);
            }
            spot.was_final = has_lost;
        }
        let Some(board) = head.board(sku.id).filter(|_| shop.is_sale(sku.id)) else { return Ok(()) };
        let own = shop.goods_of(sku.id).map(|goods| {
            let waiting = || self.places.iter().filter(move |spot| spot.waits && spot.choices.contains(&goods));
            let available = reach(shop, goods, head, false);
            let most = at_most[goods.0 as usize];
            ChoiceBoard {
                sku: goods,
                waiting: u32::try_from(waiting().count()).unwrap_or_default(),
                available,
                held: with_holds(goods) - available,
                is_final: (most == 0 || waiting().next().is_some()) && !waiting().any(|spot| may_get(spot, goods)),
                served_to: self.served_to(goods),
            }
        });
        let own: Vec<ChoiceBoard> = own.collect();
        hold!(LosersKnow, board.choices == own, "the board of {} has {:?}, not {own:?}", sku.id, board.choices);
        Ok(())
    }

    /// The highest rank that got these goods.
    fn served_to(&self, goods: SkuId) -> Option<Rank> {
        let drawn = self.drawn.as_ref()?;
        let tickets = drawn.iter().copied().chain(drawn.len()..self.places.len());
        (0..).map(Rank).zip(tickets).filter(|(_, ticket)| self.places[*ticket].got == Some(goods)).map(|(rank, _)| rank).last()
    }
}
