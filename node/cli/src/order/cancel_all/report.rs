//! What `order cancel --sku` does with each order. With `--json` this is its output.

use holdfast_client::api::{HistoryBegin, HistoryGap, LateConfirm, LineInfo, OrderInfo, Refund, SaleState, SkuInfo};
use serde::Serialize;

use super::items;
use crate::failure::Failure;
use crate::history;
use crate::order::show::{links, marked_lines};
use crate::output::{self, counted, or_dash};

#[derive(Debug, Default, Serialize)]
pub(super) struct Report {
    pub(super) sku: String,
    #[serde(rename = "applied")]
    pub(super) is_applied: bool,
    pub(super) orders: Vec<Entry>,
    /// The items that nobody has decided on. `orders` lacks their paid orders.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) undecided: Vec<String>,
    /// Whether the run reached its limit of orders, and left older ones unread.
    #[serde(rename = "more")]
    pub(super) has_more: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) gaps: Vec<HistoryGap>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) history_begin: Option<HistoryBegin>,
}

#[derive(Debug, Serialize)]
pub(super) struct Entry {
    pub(super) order: String,
    pub(super) action: Action,
    /// Empty if the buyer was erased.
    pub(super) buyer: String,
    reference: Option<String>,
    /// The payment to refund. If the order has no payment of its own, this is the newest payment in `earlier`.
    pub(super) payment: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) replaces: Option<String>,
    /// The id of the order that replaced this one while the command ran. If set, this order must not be refunded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) replaced_by: Option<String>,
    /// The confirmed orders that it has replaced, newest first. Each may have a payment to refund.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) earlier: Vec<Earlier>,
    pub(super) returns: Vec<LineInfo>,
    pub(super) keeps: Vec<LineInfo>,
    /// The names of the retired SKUs in `returns` and `keeps`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) retired: Vec<String>,
    pub(super) note: String,
}

#[derive(Debug, Serialize)]
pub(super) struct Earlier {
    pub(super) order: String,
    pub(super) reference: Option<String>,
    pub(super) payment: Option<String>,
    /// Whether this order is erased or could not be read. It and the orders that it replaced may then have unlisted payments.
    #[serde(rename = "unread", skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_unread: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(into = "&str")]
pub(super) enum Action {
    Cancel,
    Cancelled,
    Release,
    Released,
    /// Nothing is left to do: the order has expired or was replaced, or somebody else has returned its units.
    Gone,
    Refused,
}

impl From<Action> for &'static str {
    fn from(action: Action) -> Self {
        match action {
            Action::Cancel => "cancel",
            Action::Cancelled => "cancelled",
            Action::Release => "release",
            Action::Released => "released",
            Action::Gone => "gone",
            Action::Refused => "refused",
        }
    }
}

impl Entry {
    pub(super) fn new(order: String, buyer: String, reference: Option<String>) -> Self {
        let (payment, replaces, replaced_by, earlier, returns, keeps, retired, note) = Default::default();
        Self { order, action: Action::Gone, buyer, reference, payment, replaces, replaced_by, earlier, returns, keeps, retired, note }
    }

    pub(super) fn of(order: &OrderInfo) -> Self {
        let entry = Self::new(order.id.clone(), order.buyer.clone(), order.reference.clone());
        Self { payment: order.payment.clone(), replaces: order.replaces.clone().filter(|_| !order.pending_exchange), ..entry }
    }

    pub(super) fn set_payment(&mut self, own: Option<String>) {
        self.payment = own.or_else(|| self.earlier.iter().find_map(|earlier| earlier.payment.clone()));
    }

    /// Records a cancel of the order, or of a part of it. Its units replace those that were planned.
    pub(super) fn note_cancel(&mut self, refund: Refund) {
        if self.action != Action::Cancelled {
            self.keeps.append(&mut self.returns);
        }
        self.keeps.retain(|kept| refund.partial && refund.lines.iter().all(|line| line.sku != kept.sku));
        self.returns.extend(refund.lines);
        if self.retired.is_empty() {
            self.retired = refund.retired;
        }
        (self.action, self.replaces, self.note) = (Action::Cancelled, refund.replaces, String::new());
    }

    /// Marks the order as replaced, and clears its payments and units so that nobody refunds it.
    pub(super) fn end_as_replaced(&mut self, successor: String) {
        let entry = Self::new(self.order.clone(), self.buyer.clone(), self.reference.clone());
        *self = Self { replaces: self.replaces.take(), replaced_by: Some(successor), note: "do not refund it".into(), ..entry };
    }

    fn payments(&self) -> String {
        let earlier =
            self.earlier.iter().filter_map(|earlier| earlier.payment.as_deref()).filter(|id| Some(*id) != self.payment.as_deref());
        let all: Vec<&str> = self.payment.as_deref().into_iter().chain(earlier).collect();
        or_dash((!all.is_empty()).then(|| all.join(" ")))
    }

    fn notes(&self) -> String {
        let earlier = self.earlier.iter().filter_map(|earlier| match earlier {
            Earlier { is_unread: true, order, .. } => Some(format!("{order} is erased or was not read: look for its payment in your shop")),
            Earlier { payment: Some(payment), order, .. } => Some(format!("{payment} is the payment of {order}")),
            Earlier { reference, order, .. } => reference.as_ref().map(|reference| format!("{reference} is the reference of {order}")),
        });
        let notes = [links(self.replaces.as_ref(), self.replaced_by.as_ref())].into_iter().chain(earlier).chain([self.note.clone()]);
        notes.filter(|note| !note.is_empty()).collect::<Vec<_>>().join("; ")
    }

    pub(super) fn refused(self, note: &str) -> Self {
        Self { action: Action::Refused, note: note.into(), ..self }
    }

    /// The order lines in `returns` whose SKU is retired.
    pub(super) fn retired_returns(&self) -> impl Iterator<Item = &LineInfo> {
        self.returns.iter().filter(|line| self.retired.contains(&line.sku))
    }

    fn row(&self) -> [String; 8] {
        let (action, reference) = (<&str>::from(self.action).to_owned(), or_dash(self.reference.as_ref()));
        let [returns, keeps] =
            [&self.returns, &self.keeps].map(|part| or_dash((!part.is_empty()).then(|| marked_lines(part, &self.retired))));
        [self.order.clone(), action, output::buyer(&self.buyer), reference, self.payments(), returns, keeps, self.notes()]
    }
}

impl Report {
    pub(super) fn count(&self, action: Action) -> u64 {
        self.orders.iter().filter(|entry| entry.action == action).count() as u64
    }

    /// Prints a table. Refused orders come last, so that they stay on the screen.
    pub(super) fn show(&self, sku: &SkuInfo, goods: &[SkuInfo]) -> Result<(), Failure> {
        let mut orders: Vec<&Entry> = self.orders.iter().collect();
        orders.sort_by_key(|entry| entry.action == Action::Refused);
        let rows: Vec<_> = orders.into_iter().map(Entry::row).collect();
        output::table(["ORDER", "ACTION", "BUYER", "REFERENCE", "PAYMENT", "RETURNS", "KEEPS", "NOTE"], &rows)?;
        let remarks = [
            history::passed(&self.gaps, "orders"),
            history::begins(self.history_begin),
            self.has_more.then(|| "There are more orders than one run takes.".into()),
        ];
        output::lines(&remarks.into_iter().flatten().chain(self.summary(sku, goods)).collect::<Vec<_>>())
    }

    fn summary(&self, sku: &SkuInfo, goods: &[SkuInfo]) -> Vec<String> {
        let name = &self.sku;
        if self.is_applied {
            let (cancelled, released) = (counted(self.count(Action::Cancelled), "order"), self.count(Action::Released));
            return vec![format!("The sale of {name} is closed. {cancelled} cancelled, {released} released. Refunds are up to your shop.")];
        }
        let remarks = [
            items::doubt(&self.undecided),
            (sku.state != SaleState::Closed).then(|| format!("--apply first closes the sale of {name}.")),
            goods.iter().any(|sku| sku.late_confirm != LateConfirm::Refuse).then(|| "--apply turns late confirms off.".to_owned()),
        ];
        let (cancel, release) = (counted(self.count(Action::Cancel), "order"), self.count(Action::Release));
        let refused = Some(self.count(Action::Refused)).filter(|refused| *refused > 0);
        let refused = refused.map_or_default(|refused| format!(", {refused} refused"));
        let last = format!("{cancel} to cancel, {release} to release{refused}. Nothing was changed: repeat with --apply.");
        remarks.into_iter().flatten().chain([last]).collect()
    }
}
