//! Checks that a refusal is true of the whole path, and that a Desk refuses what is sold out without the log.

use holdfast_inventory::{LogIndex, OrderLine, Presale, Refusal, SkuId, Stamp};

use crate::history::{Attempt, LineWish, Wish};
use crate::ledger::Ledger;
use crate::tally::{Seen, Tally};
use crate::verdict::Court;
use crate::violation::{Checked, hold};

impl Court<'_> {
    /// On a path that leads through `sku`, no other SKU is too short with fewer than `available` units: a buyer must not read "one left"
    /// of a sale that is sold out.
    pub(crate) fn has_fewest(&self, attempt: &Attempt, sku: SkuId, available: u64, index: LogIndex) -> Checked {
        let Wish::Order { lines, .. } = &attempt.wish else { return Ok(()) };
        let (shop, credit) = (self.ledger.offers.at(index), self.ledger.credit(attempt, index));
        let has_fewer = |line: &OrderLine| {
            let enough = available.saturating_sub(credit.counted(line.sku)).min(credit.needed(line.sku, line.units.into()));
            self.ledger.numbers_at(line.sku, index).iter().all(|numbers| numbers.available() < enough)
        };
        let shorter: Vec<SkuId> = shop.implied(lines).into_iter().filter(has_fewer).map(|line| line.sku).collect();
        let is_fewest = |line: &OrderLine| shop.path(line.sku).any(|on| on == sku) && !shop.path(line.sku).any(|on| shorter.contains(&on));
        hold!(HonestRefusal, lines.iter().any(is_fewest), "{available} of {sku} are told for {lines:?} at {index}; {shorter:?} have fewer");
        Ok(())
    }

    /// The presale of `sku` that an attempt names, if it runs.
    pub(crate) fn presale_of(&self, attempt: &Attempt, sku: SkuId, (index, stamp): (LogIndex, Stamp)) -> Option<&Presale> {
        let (offer, name) = (self.ledger.offers.at(index).get(sku)?, attempt.options.presale());
        let named = offer.presales().iter().find(|presale| Some(&*presale.name) == name)?;
        self.was_at_some_time(attempt, stamp, |at| offer.running(name, at).is_some()).then_some(named)
    }

    pub(crate) fn is_presale_full(&self, at: usize, sku: SkuId, opens_at: Stamp, (index, stamp): (LogIndex, Stamp)) -> Checked {
        let wanted = self.ledger.credit(&self.history.attempts[at], index).added(sku, self.wanted(at, sku, index)?);
        let numbers = self.ledger.numbers_at(sku, index);
        let presale = self.presale_of(&self.history.attempts[at], sku, (index, stamp));
        let is_full = |most| numbers.iter().any(|numbers| numbers.held + numbers.confirmed + wanted > most);
        let is_true = wanted > 0 && presale.and_then(|presale| presale.up_to).is_some_and(is_full);
        hold!(HonestRefusal, is_true, "{presale:?} of {sku} is told full to one who wants {wanted} at {index}: {numbers:?}");
        let opens = self.ledger.offers.at(index).get(sku).and_then(|offer| offer.settings.opens_at);
        hold!(HonestRefusal, opens == Some(opens_at), "{sku} is told to open at {opens_at}, not at {opens:?}");
        Ok(())
    }

    /// The request names a SKU where it may not, or names none where it must.
    pub(crate) fn is_misnamed(&self, attempt: &Attempt, refusal: Refusal, index: LogIndex) -> Checked {
        let shop = self.ledger.offers.at(index);
        let is_true = match (&attempt.wish, refusal) {
            (Wish::Order { lines, .. }, Refusal::NotGoods { sku }) => shop.is_sale(sku) && lines.iter().any(|line| line.sku == sku),
            (Wish::Line(LineWish::Join { choices, .. }), Refusal::NotGoods { sku }) => shop.is_sale(sku) && choices.contains(&sku),
            (Wish::Line(LineWish::Join { sku: of, choices, .. }), Refusal::NotAChoice { sku, sale }) => {
                *of == sale && choices.contains(&sku) && !shop.path(sku).skip(1).any(|above| above == sale)
            }
            (Wish::Line(LineWish::Join { sku: of, choices, .. }), Refusal::NoChoice { sku }) => {
                *of == sku && shop.is_sale(sku) && choices.is_empty()
            }
            _ => false,
        };
        hold!(HonestRefusal, is_true, "{:?} hears {refusal:?} at {index}", attempt.wish);
        Ok(())
    }

    /// Counts the refusals that a sale has decided.
    pub(crate) fn see_sale(&self, attempt: &Attempt, refusal: Refusal, (index, judged): (LogIndex, bool), tally: &mut Tally) {
        let shop = self.ledger.offers.at(index);
        let has_presales = |sku| shop.get(sku).is_some_and(|offer| !offer.presales().is_empty());
        tally.saw(match refusal {
            Refusal::SoldOut { sku, .. } if shop.is_sale(sku) && judged => Seen::SaleSoldOutJudged,
            Refusal::SoldOut { sku, .. } if shop.is_sale(sku) => Seen::SaleSoldOutAfterReadIndex,
            Refusal::InsufficientStock { sku, .. } if shop.is_sale(sku) => Seen::SaleInsufficient,
            Refusal::BuyerLimit { sku, limit, .. } if shop.get(sku).is_some_and(|offer| offer.settings.per_buyer_limit != Some(limit)) => {
                Seen::PresaleLimit
            }
            Refusal::BuyerLimit { sku, .. } if shop.is_sale(sku) => Seen::SaleLimit,
            Refusal::NotOpen { sku, .. } if has_presales(sku) && attempt.options.presale().is_none() => Seen::NotEntitled,
            Refusal::NotOpen { sku, .. } | Refusal::Closed { sku } if shop.is_sale(sku) => Seen::SaleNotOnSale,
            Refusal::InLine { sku, .. } if shop.is_sale(sku) => Seen::InLineOfSale,
            Refusal::MoreThanLeft { sku, .. } if shop.is_sale(sku) => Seen::SaleReturned,
            _ => return,
        });
    }
}

impl Ledger {
    /// Checks an attempt that the entry `index` carries. Its Desk must not have proposed it, if a SKU on its path was sold out in every
    /// state that the Desk can have seen.
    pub(crate) fn was_worth_an_entry(&self, attempt: &Attempt, index: LogIndex, tally: &mut Tally) -> Checked {
        // A Desk knows neither the old order of a change nor the blocked seats.
        let (Wish::Order { lines, .. }, false) = (&attempt.wish, attempt.is_change()) else { return Ok(()) };
        let (then, now) = (self.offers.at(attempt.known), self.offers.at(index));
        if lines.iter().any(|line| then.get(line.sku).is_some() && !then.path(line.sku).eq(now.path(line.sku))) {
            tally.saw(Seen::MovedUnderway);
        }
        // Only apply knows for sure that a request is malformed.
        if !lines.iter().all(|line| then.stays(line.sku, index) && !then.is_sale(line.sku)) {
            return Ok(());
        }
        let was_sold_out = |sku: &SkuId| {
            let numbers = &self.numbers[sku.0 as usize];
            let from = numbers.partition_point(|numbers| numbers.index <= attempt.known).saturating_sub(1);
            numbers[from..].iter().all(|numbers| numbers.available() == 0)
        };
        let sold_out = lines.iter().flat_map(|line| then.path(line.sku)).find(was_sold_out);
        hold!(QuietWhenSoldOut, sold_out.is_none(), "entry {index} carries {lines:?}; {sold_out:?} is sold out since {}", attempt.known);
        self.could_be_seated(attempt, lines, index)
    }
}
