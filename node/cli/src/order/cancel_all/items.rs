//! Decides whose buyers a call-off refunds. An item that is retired or over may be a night that was played, or an early-bird tier of the
//! event that is called off. Only the merchant knows which.
//!
//! An item that stays sold is retired first. The cluster then remembers that choice, so no later run cancels its orders by default, and
//! the call-off can finish.

use std::io::{IsTerminal as _, stderr, stdin};
use std::iter::successors;

use clap::{Args, ValueEnum};
use holdfast_client::api::{HaltKind, RetireSku, SkuInfo, SkuKind, SkuUnits, Time};
use holdfast_client::{Client, ClientError};
use jiff::Timestamp;
use serde::Serialize;

use crate::failure::Failure;
use crate::output::{self, counted, word};
use crate::sku;

#[derive(Debug, Default, Args)]
pub(super) struct Choices {
    /// For the sale's items that are retired or past their closing time: `refund` their buyers, or `spare` their orders, as those of a
    /// night that was played. Default: a terminal is asked. Otherwise retired items are spared, and the others refunded.
    #[arg(long, value_name = "WHAT", hide_possible_values = true)]
    past: Option<Fate>,
    /// Refund the buyers of this item of the sale, whatever --past says. May be repeated.
    #[arg(long, value_name = "SKU")]
    refund: Vec<String>,
    /// Keep the orders of this item of the sale, whatever --past says. A spared item is retired. May be repeated.
    #[arg(long, value_name = "SKU")]
    spare: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
enum Fate {
    Refund,
    Spare,
}

#[derive(Debug, Serialize)]
struct Item {
    sku: String,
    /// The units in confirmed orders.
    paid: u64,
    /// `retired`, `over`, or the SKU's own state.
    state: String,
    fate: Fate,
    /// Whether only the merchant can know its fate, and has not said it.
    #[serde(rename = "undecided")]
    is_undecided: bool,
    #[serde(skip)]
    is_retired: bool,
    /// Its closing time, if that has passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    closed_at: Option<Time>,
}

/// The goods of a sale, and those of its retired goods that have paid units.
#[derive(Debug, Default, Serialize)]
#[serde(transparent)]
pub(super) struct Items(Vec<Item>);

impl Items {
    /// `under` has the goods and inner sales of `sale`, and `retired` its retired goods with paid units.
    pub(super) fn new(sale: &SkuInfo, under: &[SkuInfo], retired: &[SkuUnits], now: Time) -> Self {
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
            Item { sku: sku.sku.clone(), paid, state, fate: Fate::Refund, is_undecided, is_retired: false, closed_at }
        });
        let retired = retired.iter().map(|SkuUnits { sku, confirmed, .. }| {
            let (sku, state) = (sku.clone(), "retired".to_owned());
            Item { sku, paid: *confirmed, state, fate: Fate::Spare, is_undecided: true, is_retired: true, closed_at: None }
        });
        Self(retired.chain(present).collect())
    }

    pub(super) async fn read(client: &Client, sale: &SkuInfo, under: &[SkuInfo], retired: &[SkuUnits]) -> Self {
        let mut now = Time(Timestamp::now().as_millisecond().try_into().unwrap_or_default());
        if under.iter().chain([sale]).any(|sku| sku.closes_at.is_some()) {
            now = client.time().await.map_or(now, |time| Time(time.now_ms));
        }
        Self::new(sale, under, retired, now)
    }

    pub(super) fn choose(&mut self, choices: &Choices, sale: &SkuInfo) -> Result<(), Failure> {
        if let Some(name) = choices.spare.iter().find(|name| choices.refund.contains(name) || **name == sale.sku) {
            return Err(Failure::Usage(format!("{} cannot be both spared and refunded", word(name))));
        }
        if let Some(fate) = choices.past {
            self.0.iter_mut().filter(|item| item.is_past() && item.paid > 0).for_each(|item| item.decide(fate));
        }
        let named = [(&choices.refund, Fate::Refund), (&choices.spare, Fate::Spare)];
        for (name, fate) in named.into_iter().flat_map(|(names, fate)| names.iter().map(move |name| (name, fate))) {
            let mut found: Vec<&mut Item> = self.0.iter_mut().filter(|item| item.sku == *name).collect();
            // The name of a retired item may be in use again, by one that is on sale.
            let has_past = found.iter().any(|item| item.is_past());
            found.retain(|item| item.is_past() || !has_past);
            // A retired item is no longer listed once it is refunded, and the same command must run again.
            if found.is_empty() && (fate == Fate::Spare || sale.halt.as_ref().is_none_or(|halt| halt.kind != HaltKind::CalledOff)) {
                return Err(Failure::Failed(format!("{} has no item {}. Nothing was changed", word(&sale.sku), word(name))));
            }
            for item in found {
                item.decide(fate);
            }
        }
        if self.spares(&sale.sku, false) {
            return Err(Failure::Usage(format!("{} is over, so --past spare leaves nothing to call off", word(&sale.sku))));
        }
        Ok(())
    }

    /// Asks a person at a terminal for the fates that no option has given.
    pub(super) fn ask(&mut self) -> Result<(), Failure> {
        if self.undecided().is_none() || !stdin().is_terminal() || !stderr().is_terminal() {
            return Ok(());
        }
        output::warning(&self.table().join("\n"));
        let mut for_all = None;
        for item in self.0.iter_mut().filter(|item| item.is_undecided) {
            let (fate, is_for_all) = for_all.map_or_else(|| item.question(), |fate| Ok((fate, true)))?;
            for_all = is_for_all.then_some(fate);
            item.decide(fate);
        }
        Ok(())
    }

    /// Names the items that nobody has decided on, and what happens to them by default.
    pub(super) fn warning(&self) -> Option<String> {
        let said = [(Fate::Spare, "retired, so their buyers get no refund"), (Fate::Refund, "over, but their buyers get a refund")];
        let said = said.into_iter().filter_map(|(fate, what)| {
            let items: Vec<&Item> = self.0.iter().filter(|item| item.is_undecided && item.fate == fate).collect();
            let (units, names): (u64, Vec<_>) =
                (items.iter().map(|item| item.paid).sum(), items.iter().map(|item| word(&item.sku)).collect());
            (units > 0).then(|| format!("Items with {} are {what}: {}. ", counted(units, "paid unit"), names.join(", ")))
        });
        let said: String = said.collect();
        (!said.is_empty()).then(|| format!("{said}To choose, add --refund SKU, --spare SKU, --past refund or --past spare."))
    }

    /// The names of the items that nobody has decided on, if there are any.
    pub(super) fn undecided(&self) -> Option<String> {
        let names: Vec<_> = self.0.iter().filter(|item| item.is_undecided).map(|item| word(&item.sku)).collect();
        (!names.is_empty()).then(|| names.join(", "))
    }

    /// Whether the present or retired goods with this name stay sold.
    pub(super) fn spares(&self, name: &str, is_retired: bool) -> bool {
        self.0.iter().any(|item| item.sku == name && item.is_retired == is_retired && item.fate == Fate::Spare)
    }

    pub(super) fn spares_any(&self) -> bool {
        self.0.iter().any(|item| item.fate == Fate::Spare)
    }

    /// Retires the present goods that are spared, if the cluster would retire them all. Without `apply` it only checks that.
    pub(super) async fn retire_spared(&self, client: &Client, apply: bool) -> Result<(), Failure> {
        // Orders know retired goods only by their names.
        let has_spared_namesake = |item: &&Item| self.spares(&item.sku, false) || self.spares(&item.sku, true);
        if let Some(item) = self.0.iter().filter(|item| item.is_retired && item.fate == Fate::Refund).find(has_spared_namesake) {
            return Err(Failure::Failed(format!("several items have the name {}: refund or spare them all", word(&item.sku))));
        }
        for request in [Some(RetireSku::dry_run()), apply.then(RetireSku::default)].into_iter().flatten() {
            for item in self.0.iter().filter(|item| item.fate == Fate::Spare && !item.is_retired) {
                client.retire_sku(&item.sku, &request).await.map_err(|error| not_spared(&item.sku, error))?;
            }
        }
        Ok(())
    }

    pub(super) fn table(&self) -> Vec<String> {
        let row = |item: &Item| {
            let fate = match item.fate {
                _ if item.paid == 0 && item.fate == Fate::Refund => "-",
                Fate::Refund => "are refunded",
                Fate::Spare if item.is_retired => "stay sold",
                Fate::Spare => "stay sold, and the item is retired",
            };
            [item.sku.clone(), item.state(), item.paid.to_string(), format!("{fate}{}", if item.is_undecided { " by default" } else { "" })]
        };
        let rows: Vec<_> = self.0.iter().map(row).collect();
        if rows.is_empty() { Vec::new() } else { output::table_lines(["ITEM", "STATE", "PAID", "ITS UNITS"], &rows) }
    }
}

impl Item {
    fn is_past(&self) -> bool {
        self.is_retired || self.closed_at.is_some()
    }

    fn state(&self) -> String {
        self.closed_at.map_or_else(|| self.state.clone(), |at| format!("over since {at}"))
    }

    fn decide(&mut self, fate: Fate) {
        (self.fate, self.is_undecided) = (fate, false);
    }

    /// Returns the answer, and whether it is for all further items. An empty one chooses nothing, because neither can be undone.
    fn question(&self) -> Result<(Fate, bool), Failure> {
        let (name, units) = (word(&self.sku), counted(self.paid, "paid unit"));
        let kept = if self.is_retired { "" } else { ", and retires the item" };
        output::warning(&format!(
            "{name} is {}, and has {units}. Refund its buyers? \"no\" keeps their orders{kept}. [yes, no, all, none]",
            self.state()
        ));
        let mut answer = String::new();
        stdin().read_line(&mut answer)?;
        match answer.trim().to_lowercase().as_str() {
            "y" | "yes" => Ok((Fate::Refund, false)),
            "n" | "no" => Ok((Fate::Spare, false)),
            "all" => Ok((Fate::Refund, true)),
            "none" => Ok((Fate::Spare, true)),
            _ => Err(Failure::Failed(format!("nothing was chosen for {name}, so nothing was changed"))),
        }
    }
}

fn not_spared(name: &str, error: ClientError) -> Failure {
    let cause = Failure::from(error).detail();
    let other_way = "No order was cancelled. You can also call off each of the other items by its own name";
    Failure::Failed(format!("{} stays sold only if it can be retired: {}. {other_way}", word(name), cause.trim_end_matches('.')))
}
