//! Replays the feed of the stalls, and compares each order with the wish that made it. Pure.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail, ensure};
use holdfast_client::api::{Act, ChangeEvent, Channel, Entered, FeedChange, OrderInfo, Rule};

use super::stall::Stall;
use crate::buyer::units;

/// A confirmed order that was asked for.
#[derive(Clone, Debug)]
pub(super) struct Wish {
    pub(super) stall: Stall,
    pub(super) buyer: String,
    pub(super) units: u32,
    /// Whether a shop has named the presale.
    pub(super) in_presale: bool,
    pub(super) entered: Option<Entered>,
    pub(super) replaces: Option<String>,
    pub(super) outcome: Outcome,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// An attempt without an answer may have made an order.
    Unknown,
    Refused,
    /// It was answered with this order.
    Order(String),
}

/// What the feed adds up to.
#[derive(Debug, Default)]
pub(super) struct Books {
    /// The stock and the sold units of each SKU.
    pub(super) units: BTreeMap<String, (u64, u64)>,
    /// The units that have passed each line.
    pub(super) passed: BTreeMap<String, u64>,
    /// The order of each id of an import.
    pub(super) imports: BTreeMap<String, String>,
    /// The order of each wish.
    orders: BTreeMap<String, String>,
    /// The units of each order, as it was accepted.
    sizes: BTreeMap<String, u32>,
    /// By goods and buyer.
    bought: BTreeMap<(String, String), u32>,
    /// The units that the current entry has added to each SKU, and that no import has taken yet.
    brought: BTreeMap<String, i64>,
}

impl Wish {
    pub(super) fn passes(&self, rule: Rule) -> bool {
        self.entered.iter().any(|entered| entered.pass.contains(&rule))
    }

    /// Whether nothing but stock and the limit is in its way.
    pub(super) fn passes_rules(&self) -> bool {
        self.in_presale || self.stall.kind.rules().iter().all(|group| group.iter().any(|rule| self.passes(*rule)))
    }

    pub(super) fn adds_units(&self) -> bool {
        self.entered.iter().any(|entered| entered.add_units)
    }

    pub(super) fn import_id(&self) -> Option<&str> {
        Some(&self.entered.as_ref()?.imported.as_ref()?.id)
    }

    fn is_shown_by(&self, event: &ChangeEvent, order: &OrderInfo) -> bool {
        let (entered, is_import) = (self.entered.as_ref(), self.import_id().is_some());
        let channel = entered.map(|_| if is_import { Channel::Import } else { Channel::BoxOffice });
        (&order.buyer, &order.lines[0].sku, units(order), &order.replaces) == (&self.buyer, &self.stall.goods, self.units, &self.replaces)
            && (order.channel, order.placed_at, event.imported) == (channel, entered.and_then(|it| it.placed_at), is_import)
            && order.payment.as_ref() == entered.and_then(|it| it.payment.as_ref())
    }
}

/// `wishes` are by the references of their orders, and `acts` is the audit log.
pub(super) fn judge(stalls: &[Stall], wishes: &BTreeMap<String, Wish>, feed: &[ChangeEvent], acts: &[Act]) -> Result<Books> {
    let units = stalls.iter().flat_map(Stall::stocks).map(|(sku, stock)| (sku.to_owned(), (stock, 0))).collect();
    let mut books = Books { units, ..Books::default() };
    for entry in feed.chunk_by(|one, next| one.index == next.index) {
        for event in entry {
            books.take(event, wishes, acts).with_context(|| format!("{event:?}"))?;
        }
        let left = std::mem::take(&mut books.brought);
        ensure!(left.values().all(|units| *units == 0), "I48: the units that imports bring and take differ by {left:?}: {entry:?}");
    }
    for (key, wish) in wishes {
        let made = wish.import_id().map_or(books.orders.get(key), |id| books.imports.get(id));
        ensure!(!matches!(&wish.outcome, Outcome::Order(id) if Some(id) != made), "I5: the feed has {made:?} for {wish:?}");
    }
    Ok(books)
}

impl Books {
    fn take(&mut self, event: &ChangeEvent, wishes: &BTreeMap<String, Wish>, acts: &[Act]) -> Result<()> {
        let wish_of = |order: &OrderInfo| {
            order.reference.as_ref().and_then(|key| wishes.get_key_value(key)).context("I7: an order was never asked for")
        };
        match &event.change {
            FeedChange::StockAdjusted { sku, delta, .. } => {
                ensure!(event.imported, "I48: the units of an import are not marked");
                let (stock, _) = self.units.entry(sku.clone()).or_default();
                *stock = stock.saturating_add_signed(*delta);
                *self.brought.entry(sku.clone()).or_default() += delta;
            }
            FeedChange::OrderConfirmed { order, .. } => {
                let (key, wish) = wish_of(order)?;
                ensure!(wish.outcome != Outcome::Refused && wish.is_shown_by(event, order), "I7: this was refused, or differs: {wish:?}");
                ensure!(self.orders.insert(key.clone(), order.id.clone()).is_none(), "I8: a key has two orders");
                let is_logged = acts.iter().any(|act| act.index == event.index && act.act.contains(&order.id));
                ensure!(is_logged || wish.entered.is_none(), "I27: the audit log lacks an entered order");
                self.accept(wish, &order.id).with_context(|| format!("{wish:?}"))?;
            }
            FeedChange::OrderCancelled { order, .. } => {
                let (_, wish) = wish_of(order)?;
                ensure!(!event.imported, "I48: a cancel is marked as imported");
                let bought = self.bought.entry((wish.stall.goods.clone(), wish.buyer.clone())).or_default();
                *bought = bought.checked_sub(wish.units).context("I12: units come back twice")?;
                for (sku, _) in wish.stall.stocks() {
                    self.units.entry(sku.into()).or_default().1 -= u64::from(wish.units);
                }
            }
            FeedChange::SoldOut { .. } | FeedChange::BackInStock { .. } => {}
            _ => bail!("I7: nobody asked for this"),
        }
        Ok(())
    }

    /// The rules apply to the units that an order has more than the one that it replaces.
    fn accept(&mut self, wish: &Wish, id: &str) -> Result<()> {
        let Stall { kind, goods, .. } = &wish.stall;
        let added = wish.units.saturating_sub(wish.replaces.as_ref().and_then(|old| self.sizes.get(old).copied()).unwrap_or(0));
        self.sizes.insert(id.into(), wish.units);
        ensure!(added == 0 || wish.passes_rules(), "I47: an order passes a rule that it did not name");
        let bought = self.bought.entry((goods.clone(), wish.buyer.clone())).or_default();
        *bought += wish.units;
        let is_within = kind.limit().is_none_or(|limit| *bought <= limit);
        ensure!(
            added == 0 || is_within || wish.passes(Rule::Limit),
            "I11: a buyer has {bought} units, and the order did not name the limit"
        );
        if kind.has_line() && wish.entered.is_some() {
            *self.passed.entry(goods.clone()).or_default() += u64::from(added);
        }
        for (sku, _) in wish.stall.stocks() {
            let (stock, sold) = self.units.entry(sku.into()).or_default();
            *sold += u64::from(wish.units);
            ensure!(sold <= stock, "I2: {sold} of {stock} units of {sku} are sold");
            *self.brought.entry(sku.into()).or_default() -= if wish.adds_units() { i64::from(wish.units) } else { 0 };
        }
        let first = wish.import_id().and_then(|import| self.imports.insert(import.into(), id.into()));
        ensure!(first.is_none(), "I48: its id was imported before, as {first:?}");
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::{ImportId, Time};
    use serde_json::{Value, from_value, json};

    use super::super::stall::Kind;
    use super::*;

    fn wish(kind: Kind, units: u32, pass: &[Rule]) -> Wish {
        let (stall, entered) = (Stall::new(0, kind), Some(Entered::passing(pass.iter().copied())));
        Wish { stall, buyer: "b".into(), units, in_presale: false, entered, replaces: None, outcome: Outcome::Unknown }
    }

    fn import(add_units: bool) -> Wish {
        let mut wish = wish(Kind::Closed, 1, Rule::ALL);
        wish.entered.iter_mut().for_each(|it| (it.imported, it.add_units) = (Some(ImportId::new("shop", "1")), add_units));
        wish
    }

    /// Judges a feed that accepts the wishes at the indexes from 1 on. One unit may be brought at an index before them.
    fn told(wishes: &[Wish], brought_at: Option<u64>) -> String {
        let event = |index: u64, mut event: Value| {
            (event["index"], event["position"], event["at"]) = (index.into(), 0.into(), json!(Time(0)));
            from_value::<ChangeEvent>(event).unwrap()
        };
        let (stall, mut acts, mut by_key) = (wishes[0].stall.clone(), Vec::new(), BTreeMap::new());
        let adjusted = json!({ "type": "stock-adjusted", "sku": stall.goods, "delta": 1, "stock": 8, "reason": "", "imported": true });
        let mut feed = Vec::from_iter(brought_at.map(|index| event(index, adjusted)));
        for (index, wish) in (1..).zip(wishes) {
            let (id, is_import) = (format!("o{index}"), wish.import_id().is_some());
            let order = json!({ "id": id, "status": "confirmed", "buyer": "b", "lines": [{ "sku": stall.goods, "quantity": wish.units }],
                "created_at": Time(0), "node": 1, "index": index, "reference": id, "channel": if is_import { "import" } else { "box_office" } });
            feed.push(event(index, json!({ "type": "order-confirmed", "order": order, "imported": is_import })));
            acts.push(Act { index, at: Time(0), who: String::new(), act: id.clone(), refused: None });
            by_key.insert(id, wish.clone());
        }
        let judged = judge(&[stall], &by_key, &feed, &acts);
        judged.map_or_else(|wrong| wrong.root_cause().to_string(), |books| format!("passed: {}", books.passed.values().sum::<u64>()))
    }

    #[test]
    fn an_order_passes_only_the_rules_that_it_names_and_never_stock() {
        assert_eq!(told(&[wish(Kind::EarlyDraw, 2, &[Rule::Presale, Rule::Line])], None), "passed: 2");
        assert!(told(&[wish(Kind::EarlyDraw, 2, &[Rule::Hours, Rule::Presale])], None).contains("did not name"));
        assert!(told(&[wish(Kind::Closed, 1, &[Rule::Presale])], None).contains("did not name"));
        assert!(told(&[wish(Kind::Open, 3, Rule::ALL), wish(Kind::Open, 1, &[])], None).contains("did not name the limit"));
        assert!(told(&[wish(Kind::Open, 6, Rule::ALL)], None).contains("6 of 5 units"));
        assert!(told(&[Wish { outcome: Outcome::Refused, ..wish(Kind::Open, 1, &[]) }], None).contains("was refused"));
    }

    #[test]
    fn an_id_is_imported_once_and_takes_the_units_that_it_brings_at_once() {
        assert_eq!(told(&[import(true)], Some(1)), "passed: 0");
        assert!(told(&[import(false), import(false)], None).contains("imported before"));
        for (add_units, brought_at) in [(true, Some(0)), (true, None), (false, Some(1))] {
            assert!(told(&[import(add_units)], brought_at).contains("bring and take differ"));
        }
    }
}
