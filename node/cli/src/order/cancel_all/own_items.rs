//! Judges the items of a call-off for a cluster below level 16, by the rules that a newer one applies itself.
//!
//! Such a cluster stores no choice. So an item that stays sold is retired first, or the call-off could never finish.

use std::iter::successors;

use holdfast_client::api::{HaltKind, RetireSku, SkuInfo, SkuKind, SkuUnits, Time};
use holdfast_client::{Client, ClientError};
use jiff::Timestamp;

use super::items::{Choices, Fate, Item, Items};
use crate::failure::Failure;
use crate::output::word;
use crate::sku;

impl Items {
    /// `under` has the goods and inner sales of `sale`, and `retired` its retired goods with paid units.
    fn new(sale: &SkuInfo, under: &[SkuInfo], retired: &[SkuUnits], now: Time) -> Self {
        let closing = |goods: &SkuInfo| {
            let path = successors(Some(goods), |sku| under.iter().find(|above| Some(&above.sku) == sku.sale.as_ref()));
            path.chain([sale]).filter_map(|sku| sku.closes_at).min().filter(|at| *at <= now)
        };
        let goods = || under.iter().chain([sale]).filter(|sku| sku.kind == SkuKind::Goods);
        // A closing time that all goods share tells none of them apart. Retired goods do not share it.
        let first = goods().next().and_then(closing);
        let is_mixed = !retired.is_empty() || goods().any(|sku| closing(sku) != first);
        let present = goods().map(|sku| {
            let (closed_at, paid) = (closing(sku), sku.confirmed);
            let state = if closed_at.is_some() { "over".to_owned() } else { sku::state(sku) };
            let is_undecided = is_mixed && closed_at.is_some() && paid > 0;
            Item { sku: sku.sku.clone(), paid, state, fate: (!is_undecided).then_some(Fate::Refund), is_retired: false, closed_at }
        });
        let retired = retired.iter().map(|SkuUnits { sku, confirmed, .. }| {
            let (sku, state) = (sku.clone(), "retired".to_owned());
            Item { sku, paid: *confirmed, state, fate: None, is_retired: true, closed_at: None }
        });
        Self { all: retired.chain(present).collect(), retires_spared: true }
    }

    /// Gives the items their fates by `choices`, and checks that the spared ones can be retired.
    pub(super) async fn judge(
        client: &Client,
        sale: &SkuInfo,
        under: &[SkuInfo],
        retired: &[SkuUnits],
        choices: &Choices,
    ) -> Result<Self, Failure> {
        let mut now = Time(Timestamp::now().as_millisecond().try_into().unwrap_or_default());
        if under.iter().chain([sale]).any(|sku| sku.closes_at.is_some()) {
            now = client.time().await.map_or(now, |time| Time(time.now_ms));
        }
        let mut items = Self::new(sale, under, retired, now);
        items.choose(choices, sale)?;
        items.retire_spared(client, false).await?;
        Ok(items)
    }

    fn choose(&mut self, choices: &Choices, sale: &SkuInfo) -> Result<(), Failure> {
        if let Some(name) = choices.spare.iter().find(|name| choices.refund.contains(name) || **name == sale.sku) {
            return Err(Failure::Usage(format!("{} cannot be both spared and refunded", word(name))));
        }
        if let Some(fate) = choices.past {
            self.all.iter_mut().filter(|item| item.is_past() && item.paid > 0).for_each(|item| item.fate = Some(fate));
        }
        let named = [(&choices.refund, Fate::Refund), (&choices.spare, Fate::Spare)];
        for (name, fate) in named.into_iter().flat_map(|(names, fate)| names.iter().map(move |name| (name, fate))) {
            let mut found: Vec<&mut Item> = self.all.iter_mut().filter(|item| item.sku == *name).collect();
            // The name of a retired item may be in use again, by one that is on sale.
            let has_past = found.iter().any(|item| item.is_past());
            found.retain(|item| item.is_past() || !has_past);
            // A retired item is no longer listed once it is refunded, and the same command must run again.
            if found.is_empty() && (fate == Fate::Spare || sale.halt.as_ref().is_none_or(|halt| halt.kind != HaltKind::CalledOff)) {
                return Err(Failure::Failed(format!("{} has no item {}. Nothing was changed", word(&sale.sku), word(name))));
            }
            for item in found {
                item.fate = Some(fate);
            }
        }
        if self.spares(&sale.sku, false) {
            return Err(Failure::Usage(format!("{} is over, so --past spare leaves nothing to call off", word(&sale.sku))));
        }
        Ok(())
    }

    /// Retires the present goods that are spared, if the cluster would retire them all. Without `apply` it only checks that.
    pub(super) async fn retire_spared(&self, client: &Client, apply: bool) -> Result<(), Failure> {
        // Orders know retired goods only by their names.
        let has_spared_namesake = |item: &&Item| self.spares(&item.sku, false) || self.spares(&item.sku, true);
        if let Some(item) = self.all.iter().filter(|item| item.is_retired && item.fate == Some(Fate::Refund)).find(has_spared_namesake) {
            return Err(Failure::Failed(format!("several items have the name {}: refund or spare them all", word(&item.sku))));
        }
        for request in [Some(RetireSku::dry_run()), apply.then(RetireSku::default)].into_iter().flatten() {
            for item in self.all.iter().filter(|item| item.fate == Some(Fate::Spare) && !item.is_retired) {
                client.retire_sku(&item.sku, &request).await.map_err(|error| not_spared(&item.sku, error))?;
            }
        }
        Ok(())
    }

    fn spares(&self, name: &str, is_retired: bool) -> bool {
        self.all.iter().any(|item| item.sku == name && item.is_retired == is_retired && item.fate == Some(Fate::Spare))
    }
}

impl Item {
    fn is_past(&self) -> bool {
        self.is_retired || self.closed_at.is_some()
    }
}

fn not_spared(name: &str, error: ClientError) -> Failure {
    let cause = Failure::from(error).detail();
    let other_way = "No order was cancelled. You can also call off each of the other items by its own name";
    Failure::Failed(format!("{} stays sold only if it can be retired: {}. {other_way}", word(name), cause.trim_end_matches('.')))
}
