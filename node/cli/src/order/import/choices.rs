//! The options that choose among the rows of an export, and say what doubtful ones mean.

use std::collections::HashSet;

use clap::{Args, ValueEnum};

use crate::sheet::header::folded;

#[derive(Clone, Debug, Default, Args)]
pub(super) struct Choices {
    /// Take only the rows with a SKU of this sale, or with this SKU. That leaves out tips, fees and other goods. May be repeated.
    #[arg(long, value_name = "NAME")]
    pub(super) sale: Vec<String>,
    /// Take only the rows that have this value under this heading, as in `Event=Gala`. May be repeated, also for more values of a heading.
    #[arg(long = "where", value_name = "HEADING=VALUE", value_parser = read_condition)]
    pub(super) conditions: Vec<(String, String)>,
    /// Leave out the rows that have a value under this heading, such as 'Cancelled at', or this value. It never applies to a
    /// refund of only a part. May be repeated.
    #[arg(long, value_name = "HEADING[=VALUE]")]
    pub(super) unpaid_if: Vec<String>,
    /// Subtract the units under this heading, such as 'Quantity cancelled', from those of their row. May be repeated.
    #[arg(long, value_name = "HEADING")]
    pub(super) subtract: Vec<String>,
    /// Enter paid orders although they have a value under this heading, such as 'Refunded Amount'. May be repeated.
    #[arg(long, value_name = "HEADING")]
    pub(super) paid_despite: Vec<String>,
    /// Two rows of an order have the same SKU and units: `add` them up, or count them `once`, as a product and its variant. Required if
    /// they look like the latter.
    #[arg(long, value_name = "WHAT", hide_possible_values = true)]
    pub(super) same_sku: Option<SameSku>,
    /// If an order has no buyer, or the buyer 0, call its buyer `guest-` and the order's id.
    #[arg(long)]
    pub(super) guests: bool,
    /// Write all buyers in lower case. Your shop must name them so too.
    #[arg(long)]
    pub(super) lowercase_buyers: bool,
    /// The SKUs of `sale`, once the cluster was asked.
    #[arg(skip)]
    pub(super) scope: Option<Scope>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum SameSku {
    Add,
    Once,
}

/// The SKUs that `--sale` chooses.
#[derive(Clone, Debug)]
pub(super) struct Scope {
    /// Their [`likeness`]. A row with a misspelled SKU of the sale must be wrong, and not be left out.
    inside: HashSet<String>,
    /// The exact names of the cluster's other SKUs.
    outside: HashSet<String>,
}

impl Scope {
    pub(super) fn new(inside: &[String], outside: Vec<String>) -> Self {
        Self { inside: inside.iter().map(|name| likeness(name)).collect(), outside: outside.into_iter().collect() }
    }
}

impl Choices {
    pub(super) fn takes(&self, sku: &str) -> bool {
        self.scope.as_ref().is_none_or(|scope| !sku.is_empty() && !scope.outside.contains(sku) && scope.inside.contains(&likeness(sku)))
    }
}

fn likeness(sku: &str) -> String {
    folded(sku.strip_suffix(".0").unwrap_or(sku)).trim_start_matches('0').to_owned()
}

fn read_condition(text: &str) -> Result<(String, String), &'static str> {
    let (heading, value) = text.split_once('=').ok_or("write a heading and a value, as in Event=Gala")?;
    Ok((heading.trim().to_owned(), value.trim().to_lowercase()))
}
