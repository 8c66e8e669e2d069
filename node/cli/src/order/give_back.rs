//! `holdfast order release` and `cancel`: return an order, or some of its units.

use clap::Args;
use holdfast_client::api::{LineInfo, OrderInfo, ReturnLine};
use holdfast_client::{CancelOptions, Client, ClientError, Holdfast, IdempotencyKey};

use super::cancel_all::AllOrders;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::seats::{self, Names, read_names};
use crate::values::{read_key, read_line};

#[derive(Debug, Args)]
pub(super) struct ReleaseArgs {
    /// Id of the order.
    pub(super) id: String,
    #[command(flatten)]
    pub(super) part: Part,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Debug, Args)]
pub(super) struct CancelArgs {
    /// Id of the order.
    #[arg(required_unless_present = "sku", conflicts_with_all = ["sku", "apply", "whole_orders", "past", "refund", "spare"])]
    pub(super) id: Option<String>,
    #[command(flatten)]
    pub(super) part: Part,
    /// Also cancel an order that is older than the cluster's cancel window. With --sku that is always done.
    #[arg(long)]
    pub(super) any_age: bool,
    /// Keep the units off sale, for example damaged ones: take them out of the stock, or block their seats.
    #[arg(long, conflicts_with = "sku")]
    pub(super) no_restock: bool,
    /// Put house seats on public sale too. Default: they are blocked again.
    #[arg(long, conflicts_with_all = ["sku", "no_restock"])]
    pub(super) restock: bool,
    /// With --settled: only the money of this payment has left. For an unpaid order, the payment's late notice then buys nothing.
    #[arg(long, value_name = "ID", requires = "settled", conflicts_with = "sku")]
    pub(super) payment: Option<String>,
    #[command(flatten)]
    pub(super) all: AllOrders,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

// The arguments of a partial return.
#[derive(Debug, Args)]
pub(super) struct Part {
    /// The units to return: one or more SKUs, each with a number of units (1 if omitted). The order goes on with the rest. Default: the whole
    /// order.
    #[arg(value_name = "SKU[:UNITS]", value_parser = read_line)]
    lines: Vec<(String, Option<u32>)>,
    /// The seats to return, separated by commas. Name their SKU too. With several SKUs, list the seats in the same order. Default: the
    /// SKU's last seats.
    #[arg(long, value_name = "SEATS", value_parser = read_names, requires = "lines")]
    seats: Vec<Names>,
    /// Idempotency key, only together with units. Repeating the command with the same key returns them only once. Random if omitted.
    // It requires units, so that a retry that forgets them does not return the whole order.
    #[arg(long, value_name = "KEY", value_parser = read_key, requires = "lines")]
    key: Option<IdempotencyKey>,
}

/// The units of one order to release or cancel. If `lines` is empty, the whole order is returned.
pub(super) struct Return {
    key: IdempotencyKey,
    lines: Vec<LineInfo>,
    options: CancelOptions,
}

impl Part {
    pub(super) fn read(self) -> Result<Return, Failure> {
        Ok(Return {
            lines: seats::deal(&self.lines, &self.seats)?,
            key: self.key.unwrap_or_else(IdempotencyKey::random),
            options: CancelOptions::default(),
        })
    }
}

impl Return {
    /// A return of these order lines, with a random idempotency key.
    pub(super) fn of(lines: Vec<LineInfo>) -> Self {
        Self { key: IdempotencyKey::random(), lines, options: CancelOptions::default() }
    }

    /// Sets whether a cancel puts the units on sale, and whether it does so with house seats.
    pub(super) fn restocking(mut self, units: bool, house_seats: bool) -> Self {
        (self.options.restock, self.options.restock_house_seats) = (units, house_seats);
        self
    }

    /// Sets whether the money of a cancel has left already, and if so, whether only that of one payment.
    pub(super) fn settled(mut self, is_settled: bool, payment: Option<String>) -> Self {
        (self.options.settled, self.options.payment) = (is_settled, payment);
        self
    }

    pub(super) async fn release(&self, client: &Client, id: &str) -> Result<OrderInfo, ClientError> {
        if self.lines.is_empty() { client.release_info(id).await } else { client.release_lines(id, &self.key, self.lines()).await }
    }

    pub(super) async fn cancel(&self, client: &Client, id: &str, any_age: bool) -> Result<OrderInfo, ClientError> {
        let (holdfast, mut options) = (Holdfast::from(client.clone()), self.options.clone());
        options.any_age = any_age;
        let orders = holdfast.orders();
        if self.lines.is_empty() {
            orders.cancel(id, options).await
        } else {
            orders.cancel_units(id, &self.key, self.lines(), options).await
        }
    }

    fn lines(&self) -> Vec<ReturnLine<'_>> {
        let lines = self.lines.iter().map(|line| {
            let mut returned = ReturnLine::new(line.sku.as_str(), line.quantity);
            returned.seats = line.seats.iter().map(|seat| seat.as_str().into()).collect();
            returned
        });
        lines.collect()
    }
}
