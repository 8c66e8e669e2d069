//! Checks that units are taken only while their whole path sells, and before an opening only within a presale.

use holdfast_inventory::{Applied, Inventory, LogIndex, OrderLine, OrderRef, Presale, SaleState, Stamp};

use crate::changes::Credit;
use crate::ledger::Ledger;
use crate::sold::Sold;
use crate::tally::{Seen, Tally};
use crate::violation::{Checked, hold};

impl Ledger {
    /// Checks a new order, whose units are counted. `presale`: what its buyer is entitled to.
    pub(crate) fn was_on_sale(
        &self,
        order: OrderRef,
        sold: &Sold,
        (presale, credit): (Option<&str>, &Credit),
        applied: &Applied,
        tally: &mut Tally,
    ) -> Checked {
        let shop = self.offers.at(applied.index);
        let ordered_sale = sold.lines.iter().find(|line| shop.is_sale(line.sku));
        hold!(SaleShape, ordered_sale.is_none(), "{order} is for a sale itself: {ordered_sale:?}");
        for line in shop.implied(&sold.lines) {
            let offer = shop.get(line.sku);
            let state = offer.filter(|offer| !offer.stopped).map(|offer| offer.state(presale, applied.stamp));
            let is_over = self.enters_past_slot(credit, line, applied.index, applied.stamp);
            let sells = state == Some(SaleState::Open) || state == Some(SaleState::Closed) && credit.is_exchange(line.sku) && !is_over;
            if state == Some(SaleState::Closed) {
                tally.saw(Seen::ExchangedAfterClose);
            }
            hold!(OnSale, sells, "{order} with {presale:?} takes units of {} at {}: {offer:?}", line.sku, applied.stamp);
            if let Some(presale) = offer.and_then(|offer| offer.running(presale, applied.stamp)) {
                hold!(OnSale, self.is_within(presale, line, &sold.buyer, credit), "{order} goes beyond {presale:?} of {}", line.sku);
                tally.saw(Seen::SoldInPresale);
            }
        }
        if sold.lines.iter().any(|line| shop.path(line.sku).count() > 2) {
            tally.saw(Seen::SoldInNestedSale);
        }
        if let [one, other, ..] = sold.lines[..]
            && let tops @ [top, _] = [one, other].map(|line| shop.top(line.sku))
            && shop.is_sale(top)
        {
            tally.saw(if tops == [top; 2] { Seen::BasketInSale } else { Seen::BasketAcrossSales });
        }
        Ok(())
    }

    /// Checks a late confirm, whose units are counted. It needs no open hours, but it passes neither a presale's bounds nor a line.
    pub(crate) fn could_return(&self, order: OrderRef, sold: &Sold, own: Option<&str>, head: &Inventory, tally: &mut Tally) -> Checked {
        let (shop, now) = (self.offers.at(head.last_index()), head.clock());
        for line in shop.implied(sold.lines_now()) {
            let Some(offer) = shop.get(line.sku) else { continue };
            hold!(ExactStock, !offer.is_short, "{order} is confirmed late, with units of {} that are missing", line.sku);
            let may_wait_in_vain = shop.goods_of(line.sku).any(|goods| shop.is_over(goods, now));
            let may_pass = offer.is_closed(now) || may_wait_in_vain || shop.is_in_presales(line.sku, now);
            // The model in `inventory` also checks the capacity that other goods share.
            let is_short = |own: &OrderLine| self.numbers_now(own.sku).available() < self.turns.demand(line.sku, own.sku, now);
            let is_needed = sold.lines_now().iter().any(is_short);
            let is_passed = !may_pass && is_needed && self.turns.has_waited_throughout(line.sku, head.last_index());
            hold!(InTurn, !is_passed, "{order} is confirmed late, past the line of {}", line.sku);
            if offer.opens_after(now).is_some() {
                let mut presales = offer.presales().iter().filter(|presale| own == Some(&*presale.name));
                let fits =
                    presales.any(|presale| presale.opens_at <= now && self.is_within(presale, line, &sold.buyer, &Credit::default()));
                hold!(OnSale, fits, "{order} is confirmed late at {now}, beyond the presales of {}: {offer:?}", line.sku);
                tally.saw(Seen::LateConfirmInPresale);
            }
            if offer.is_sale() {
                tally.saw(Seen::LateConfirmInSale);
            }
        }
        Ok(())
    }

    /// Whether an exchange adds units to a closed SKU while its sale goes on, and brings no house seats there.
    pub(crate) fn enters_past_slot(&self, credit: &Credit, line: OrderLine, index: LogIndex, at: Stamp) -> bool {
        let shop = self.offers.at(index);
        let top = shop.top(line.sku);
        let is_excused = shop.is_over(top, at) || credit.house.iter().any(|seated| shop.top(seated.map) == top);
        credit.added(line.sku, line.units.into()) > 0 && !is_excused
    }

    /// Only a count that the line raises is bounded.
    fn is_within(&self, presale: &Presale, OrderLine { sku, units }: OrderLine, buyer: &str, credit: &Credit) -> bool {
        let numbers = self.numbers_now(sku);
        let bought = self.bought.get(&(buyer.to_owned(), sku)).and_then(|bought| bought.last()).map_or(0, |(_, units)| *units);
        presale.up_to.is_none_or(|most| numbers.held + numbers.confirmed <= most || credit.added(sku, units.into()) == 0)
            && presale.per_buyer_limit.is_none_or(|most| bought <= most || credit.added_to_buyer(sku, units.into()) == 0)
    }
}
