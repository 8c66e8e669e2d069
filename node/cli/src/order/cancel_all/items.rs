//! Whose buyers a call-off refunds. An item that is retired or over may be a night that was played, or an early-bird tier of the event
//! that is called off. Only the merchant knows which, so such an item has no default.

use std::io::stdin;

use clap::{Args, ValueEnum};
use holdfast_client::api::{CallOff, CallOffInfo, CallOffItem, ItemFate, SkuInfo, Time};
use serde::Serialize;

use crate::failure::Failure;
use crate::output::{self, counted, word};
use crate::sku;

#[derive(Debug, Default, Args)]
pub(super) struct Choices {
    /// Cancel confirmed orders completely, including their other SKUs. Default: they keep those. Held orders are always released whole.
    #[arg(long)]
    whole_orders: bool,
    /// For the sale's items that are retired or past their closing time: `refund` their buyers, or `spare` their orders, as those of a
    /// night that was played. Without a choice for each such item, a terminal is asked, and a script is refused.
    #[arg(long, value_name = "WHAT", hide_possible_values = true)]
    pub(super) past: Option<Fate>,
    /// Refund the buyers of this item of the sale, whatever --past says. May be repeated.
    #[arg(long, value_name = "SKU")]
    pub(super) refund: Vec<String>,
    /// Keep the paid orders of this item of the sale, whatever --past says. May be repeated.
    #[arg(long, value_name = "SKU")]
    pub(super) spare: Vec<String>,
    /// The money has left already, by a chargeback or by refunds at your payment provider. The records then have nothing to pay.
    #[arg(long)]
    pub(super) settled: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(super) enum Fate {
    Refund,
    Spare,
}

#[derive(Debug, Serialize)]
pub(super) struct Item {
    pub(super) sku: String,
    /// The units in confirmed orders.
    pub(super) paid: u64,
    /// `retired`, `over`, or the SKU's own state.
    pub(super) state: String,
    /// `None` if only the merchant can know it, and has not said it.
    pub(super) fate: Option<Fate>,
    #[serde(skip)]
    pub(super) is_retired: bool,
    /// Its closing time, if that has passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) closed_at: Option<Time>,
}

/// The goods of a sale, with its retired ones.
#[derive(Debug, Default, Serialize)]
#[serde(transparent)]
pub(super) struct Items {
    pub(super) all: Vec<Item>,
    /// Set below level 16.
    #[serde(skip)]
    pub(super) retires_spared: bool,
}

impl Choices {
    /// The call-off that refunds the buyers as chosen.
    pub(super) fn request(&self) -> CallOff {
        let mut request = CallOff::refund();
        request.past = self.past.map(|fate| if fate == Fate::Refund { ItemFate::Refund } else { ItemFate::Spare });
        (request.refund, request.spare, request.whole_orders) = (self.refund.clone(), self.spare.clone(), self.whole_orders);
        // A repeat without the flag keeps what was said, so that nobody is refunded twice.
        request.settled = self.settled.then_some(true);
        request
    }
}

impl Items {
    /// The items of a dry run. `under` has the goods and inner sales of `sale`.
    pub(super) fn of_cluster(planned: &CallOffInfo, sale: &SkuInfo, under: &[SkuInfo]) -> Self {
        let item = |item: &CallOffItem| {
            let state = match (item.retired, item.closed_at) {
                (true, _) => "retired".to_owned(),
                (false, Some(_)) => "over".to_owned(),
                (false, None) => sku::state(under.iter().find(|sku| sku.sku == item.sku).unwrap_or(sale)),
            };
            let fate = item.fate.map(|fate| if fate == ItemFate::Refund { Fate::Refund } else { Fate::Spare });
            let closed_at = item.closed_at.filter(|_| !item.retired);
            Item { sku: item.sku.clone(), paid: item.paid, state, fate, is_retired: item.retired, closed_at }
        };
        Self { all: planned.items.iter().map(item).collect(), retires_spared: false }
    }

    /// Asks a person for the fates that no option has given, and adds them to `request`. Returns false if one stays open.
    pub(super) fn ask(&mut self, request: &mut CallOff) -> Result<bool, Failure> {
        output::warning(&self.table().join("\n"));
        let mut for_all = None;
        while let Some(item) = self.all.iter().find(|item| item.fate.is_none()) {
            let answer = if let Some(fate) = for_all { Some((fate, true)) } else { item.question(self.retires_spared)? };
            let Some((fate, is_for_all)) = answer else { return Ok(false) };
            for_all = is_for_all.then_some(fate);
            // A request cannot tell the items of one name apart.
            let name = item.sku.clone();
            self.all.iter_mut().filter(|item| item.sku == name && item.fate.is_none()).for_each(|item| item.fate = Some(fate));
            let names = if fate == Fate::Refund { &mut request.refund } else { &mut request.spare };
            names.push(name);
        }
        Ok(true)
    }

    /// The names of the items that nobody has decided on.
    pub(super) fn undecided(&self) -> Vec<String> {
        self.all.iter().filter(|item| item.fate.is_none()).map(|item| item.sku.clone()).collect()
    }

    /// Whether the present or retired goods with this name are spared or undecided.
    pub(super) fn leaves(&self, name: &str, is_retired: bool) -> bool {
        self.all.iter().any(|item| item.sku == name && item.is_retired == is_retired && item.fate != Some(Fate::Refund))
    }

    pub(super) fn leaves_any(&self) -> bool {
        self.all.iter().any(|item| item.fate != Some(Fate::Refund))
    }

    pub(super) fn table(&self) -> Vec<String> {
        let row = |item: &Item| {
            let fate = match item.fate {
                None => "need your choice",
                Some(Fate::Refund) if item.paid == 0 => "-",
                Some(Fate::Refund) => "are refunded",
                Some(Fate::Spare) if self.retires_spared && !item.is_retired => "stay sold, and the item is retired",
                Some(Fate::Spare) => "stay sold",
            };
            [item.sku.clone(), item.state(), item.paid.to_string(), fate.to_owned()]
        };
        let rows: Vec<_> = self.all.iter().map(row).collect();
        if rows.is_empty() { Vec::new() } else { output::table_lines(["ITEM", "STATE", "PAID", "ITS UNITS"], &rows) }
    }
}

/// Names the ways to decide on the `undecided` items, if there are any.
pub(super) fn doubt(undecided: &[String]) -> Option<String> {
    let names: Vec<_> = undecided.iter().map(|name| word(name)).collect();
    let ways = "To choose, add --refund SKU, --spare SKU, --past refund or --past spare.";
    (!names.is_empty()).then(|| format!("These items are retired or over, and have paid orders: {}. {ways}", names.join(", ")))
}

impl Item {
    fn state(&self) -> String {
        self.closed_at.map_or_else(|| self.state.clone(), |at| format!("over since {at}"))
    }

    /// Returns the answer, and whether it is for all further items. An empty one chooses nothing, because a refund cannot be undone.
    fn question(&self, retires_spared: bool) -> Result<Option<(Fate, bool)>, Failure> {
        let (name, units) = (word(&self.sku), counted(self.paid, "paid unit"));
        let kept = if retires_spared && !self.is_retired { ", and retires the item" } else { "" };
        output::warning(&format!(
            "{name} is {}, and has {units}. Refund its buyers? \"no\" keeps their orders{kept}. [yes, no, all, none]",
            self.state()
        ));
        let mut answer = String::new();
        stdin().read_line(&mut answer)?;
        Ok(match answer.trim().to_lowercase().as_str() {
            "y" | "yes" => Some((Fate::Refund, false)),
            "n" | "no" => Some((Fate::Spare, false)),
            "all" => Some((Fate::Refund, true)),
            "none" => Some((Fate::Spare, true)),
            _ => None,
        })
    }
}
