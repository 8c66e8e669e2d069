//! Which goods a call-off refunds. An item that is retired or over may be a night that was played, or an early-bird tier of the event that
//! is called off. Only the merchant knows which, so a request that does not say it is refused.

use holdfast_api::{CallOff, CallOffInfo, CallOffItem, CallOffOrders, ItemFate, Time};
use holdfast_inventory::{Decided, Decision, Inventory, Ruling, Sku, SkuId, Stamp};

use crate::reply::Reply;
use crate::request::text::normalized;
use crate::skus::upwards;

/// The goods of a SKU, with the fates that a request gives them.
pub(super) struct Choice {
    items: Vec<(SkuId, CallOffItem)>,
    orders: Option<CallOffOrders>,
    whole_orders: bool,
    is_settled: bool,
}

/// Refuses the options that would be ignored.
pub(super) fn validate_form(asked: &CallOff) -> Result<(), Reply> {
    let given = [
        ("past", asked.past.is_some()),
        ("refund", !asked.refund.is_empty()),
        ("spare", !asked.spare.is_empty()),
        ("whole_orders", asked.whole_orders),
        ("settled", asked.settled.is_some()),
    ];
    match given.into_iter().find(|(_, is_given)| *is_given && asked.orders != Some(CallOffOrders::Refund)) {
        Some((field, _)) => Err(Reply::malformed_at(format!("/{field}"), format!("{field} needs \"orders\":\"refund\"."))),
        None => Ok(()),
    }
}

/// Goods as they are now, with the fate of their latest decision.
pub(super) fn item(inventory: &Inventory, goods: &Sku, now: Stamp) -> CallOffItem {
    let path = || upwards(inventory, goods.id);
    // A night whose time passes after the call-off was not played.
    let called_off_at = path().filter(|sku| sku.is_called_off()).filter_map(|sku| Some(sku.halt?.began().stamp)).min();
    let closed_at = path().filter_map(|sku| sku.settings.closes_at).min().filter(|at| *at <= called_off_at.unwrap_or(now));
    let mut item = CallOffItem::default();
    goods.name.as_str().clone_into(&mut item.sku);
    (item.paid, item.held, item.retired) = (goods.confirmed, goods.held, goods.retired);
    item.closed_at = closed_at.filter(|_| !goods.retired).map(|at| Time(at.0));
    item.fate = inventory.decided(goods.id).map(fate_of);
    item
}

pub(super) fn has_units(item: &CallOffItem) -> bool {
    item.paid + item.held > 0
}

impl Choice {
    pub(super) fn of(inventory: &Inventory, sku: SkuId, asked: &CallOff, now: Stamp) -> Result<Self, Reply> {
        let items = inventory.goods_with_retired(sku).map(|goods| (goods.id, item(inventory, goods, now))).collect();
        // A plain repeat must not refund the rest of those whose money has left.
        let is_settled = |goods: &Sku| inventory.decided(goods.id).is_some_and(|it| it.by == sku && it.ruling.is_settled());
        let is_settled = asked.settled.unwrap_or_else(|| inventory.goods_with_retired(sku).any(is_settled));
        let mut choice = Self { items, orders: asked.orders, whole_orders: asked.whole_orders, is_settled };
        let inner = |goods: SkuId| inventory.decided_under(sku, goods).map(fate_of);
        match asked.orders {
            Some(CallOffOrders::Refund) => {
                let own = |goods| inventory.decided(goods).filter(|it| it.by == sku && it.ruling != Ruling::Keep).map(fate_of);
                choice.refund(asked.past, |goods| own(goods).or_else(|| inner(goods)));
                choice.apply_names(asked)?;
                if choice.items.iter().any(|(goods, item)| *goods == sku && item.fate == Some(ItemFate::Spare)) {
                    let pointer = if asked.spare.is_empty() { "/past" } else { "/spare" };
                    return Err(Reply::malformed_at(pointer, "That would spare the SKU itself. Send \"orders\":\"keep\" instead."));
                }
            }
            Some(_) => choice.items.iter_mut().for_each(|(goods, item)| item.fate = inner(*goods).or(Some(ItemFate::Spare))),
            None => {}
        }
        Ok(choice)
    }

    /// The decision to propose. The error has the names of the items whose fate only the merchant knows.
    pub(super) fn decision(&self) -> Result<Decision, Vec<&str>> {
        if self.orders != Some(CallOffOrders::Refund) {
            return Ok(Decision::Keep);
        }
        let with = |fate: Option<ItemFate>| self.items.iter().filter(move |(_, item)| item.fate == fate && item.paid > 0);
        let undecided: Vec<&str> = with(None).map(|(_, item)| item.sku.as_str()).collect();
        let spared = with(Some(ItemFate::Spare)).map(|(goods, _)| *goods).collect();
        let whole_orders = self.whole_orders;
        let decision = if self.is_settled { Decision::Settled { spared, whole_orders } } else { Decision::Refund { spared, whole_orders } };
        if undecided.is_empty() { Ok(decision) } else { Err(undecided) }
    }

    /// Replaces the items and the numbers of `info` by those that the request would lead to.
    pub(super) fn preview(self, mut info: CallOffInfo) -> CallOffInfo {
        if self.orders.is_some() {
            info.items = self.items.into_iter().map(|(_, item)| item).filter(has_units).collect();
            let spared = || info.items.iter().filter(|item| item.fate == Some(ItemFate::Spare));
            let kept_holds: u64 = spared().filter(|_| self.orders == Some(CallOffOrders::Keep)).map(|item| item.held).sum();
            let spared: u64 = spared().map(|item| item.paid).sum();
            let left = info.items.iter().map(|item| item.paid + item.held).sum::<u64>() - spared - kept_holds;
            (info.units_left, info.units_total, info.units_spared) = (left, left, spared);
        }
        info
    }

    /// Gives each item the fate that it has without being named.
    fn refund(&mut self, past: Option<ItemFate>, earlier: impl Fn(SkuId) -> Option<ItemFate>) {
        // A closing time that all goods share tells none of them apart. Retired goods do not share it.
        let closings: Vec<_> = self.items.iter().filter(|(_, item)| !item.retired).map(|(_, item)| item.closed_at).collect();
        let is_mixed = closings.iter().any(|at| *at != closings[0]) || self.items.iter().any(|(_, item)| item.retired && item.paid > 0);
        for (goods, item) in &mut self.items {
            let is_past = is_paid_and_past(item);
            let by_default = (!is_past || !is_mixed).then_some(ItemFate::Refund);
            item.fate = past.filter(|_| is_past).or_else(|| earlier(*goods)).or(by_default);
        }
    }

    fn apply_names(&mut self, asked: &CallOff) -> Result<(), Reply> {
        for (field, names, fate) in [("refund", &asked.refund, ItemFate::Refund), ("spare", &asked.spare, ItemFate::Spare)] {
            for (place, name) in names.iter().enumerate() {
                let name = normalized(name);
                let wrong = |detail: &str| Reply::malformed_at(format!("/{field}/{place}"), format!("{name:.128} {detail}."));
                if fate == ItemFate::Spare && asked.refund.iter().any(|other| normalized(other) == name) {
                    return Err(wrong("cannot be both refunded and spared"));
                }
                let mut named: Vec<&mut CallOffItem> =
                    self.items.iter_mut().map(|(_, item)| item).filter(|item| item.sku == name).collect();
                if named.is_empty() {
                    return Err(wrong("is none of the goods that would be called off"));
                }
                // The name of a retired item may be in use again, by one that is on sale.
                if named.iter().any(|item| is_paid_and_past(item)) {
                    named.retain(|item| is_paid_and_past(item));
                }
                for item in named {
                    item.fate = Some(fate);
                }
            }
        }
        Ok(())
    }
}

fn is_paid_and_past(item: &CallOffItem) -> bool {
    item.paid > 0 && (item.retired || item.closed_at.is_some())
}

fn fate_of(decided: &Decided) -> ItemFate {
    if decided.ruling.refunds() { ItemFate::Refund } else { ItemFate::Spare }
}
