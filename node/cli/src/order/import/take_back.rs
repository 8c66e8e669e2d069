//! `holdfast order take-back`: undoes an import.
//!
//! It finds the orders in the cluster, and needs neither the wrong file nor the wrong options. A dry run of every order comes first, also
//! with `--apply`, to find sales that would go on selling until the corrected file has entered.

use clap::{ArgGroup, Args};
use futures_util::{StreamExt as _, stream};
use holdfast_api::limits::MAX_PAGE;
use holdfast_api::{Channel, OrderInfo, OrderSearch, OrderStatus, TakeBack, TakenBack, Time};
use holdfast_client::{Client, ClientError};
use serde_json::json;

use super::ledger::{Balance, Ledger, Stock};
use super::limits::{ORDERS_AT_ONCE, RUN_GAP_MS, SHOWN_NOTED, SHOWN_PLAIN};
use super::report::stock_lines;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::order::show;
use crate::output::{self, counted, or_dash};
use crate::progress::Progress;
use crate::values::read_time;
use crate::{history, sku};

const CANCELLED: &str =
    "Units of this order were cancelled, and another import would enter them again. Add --cancelled-too if that is meant.";

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("which").required(true).multiple(true))]
pub(in crate::order) struct TakeBackArgs {
    /// Ids of imported orders.
    #[arg(value_name = "ID", group = "which", conflicts_with_all = ["sale", "since", "until"])]
    ids: Vec<String>,
    /// The imported orders with a SKU of this sale, or with this SKU. Each is taken back whole.
    #[arg(long, alias = "sku", value_name = "NAME", group = "which")]
    sale: Option<String>,
    /// The orders that were imported at this time or later. An import prints its times.
    #[arg(long, value_name = "TIME", value_parser = read_time, group = "which")]
    since: Option<Time>,
    /// Only orders that were imported before this time.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    until: Option<Time>,
    /// Also take back orders that were cancelled here, wholly or in part. Another import can then enter them again.
    #[arg(long)]
    cancelled_too: bool,
    /// Go on although the sale is open.
    #[arg(long)]
    while_open: bool,
    /// Take the orders back. Without it the command only shows them.
    #[arg(long)]
    apply: bool,
    #[command(flatten)]
    pub(in crate::order) endpoints: Endpoints,
}

/// One pass over the chosen orders.
struct Pass<'a> {
    client: &'a Client,
    body: TakeBack,
    /// Books the orders of a dry run.
    ledger: &'a mut Ledger,
    progress: Progress,
    tally: Tally,
}

#[derive(Default)]
struct Tally {
    orders: u64,
    first: Vec<OrderInfo>,
    /// For each import: the times of its oldest and its newest order, and their number.
    runs: Vec<(Time, Time, u64)>,
    staying: u64,
    /// The first orders that stay, each with the reason.
    reasons: Vec<(String, String)>,
}

impl TakeBackArgs {
    pub(in crate::order) async fn run(mut self) -> Result<(), Failure> {
        self.ids.sort();
        self.ids.dedup();
        let client = self.endpoints.admin_client()?;
        let mut ledger = Ledger::new(sku::all(&client).await?, Stock::Total);
        let (mut tally, mut after) = (self.pass(&client, &mut ledger, true).await?, None);
        let selling = ledger.changed_on_sale().filter(|_| !self.while_open).map(|sale| output::word(sale).into_owned());
        if self.apply && selling.is_none() {
            let go_on =
                |failure: Failure| Failure::Failed(format!("{}. Repeat the command to continue", failure.detail().trim_end_matches('.')));
            tally = self.pass(&client, &mut ledger, false).await.map_err(go_on)?;
            after = Some(sku::all(&client).await?);
        }
        self.show(&tally, &ledger.balances(after.as_deref()), after.is_some())?;
        match (selling, tally.staying) {
            (Some(sale), _) => Err(Failure::Failed(format!(
                "until you import these orders again, their units or their buyers' limits would be free: \
                 run `holdfast sku close {sale}` first, or add --while-open"
            ))),
            (None, 0) => Ok(()),
            (None, staying) => Err(Failure::Failed(format!("{} cannot be taken back", counted(staying, "order")))),
        }
    }

    async fn pass(&self, client: &Client, ledger: &mut Ledger, dry_run: bool) -> Result<Tally, Failure> {
        let progress = Progress::of_items(if dry_run { "checking" } else { "taking back" }, None);
        let mut pass = Pass { client, body: TakeBack::default(), ledger, progress, tally: Tally::default() };
        (pass.body.dry_run, pass.body.cancelled_too) = (dry_run, self.cancelled_too);
        if !self.ids.is_empty() {
            return pass.take(self.ids.clone()).await.map(|()| pass.tally);
        }
        let (mut query, mut gaps) = (OrderSearch::default(), Vec::new());
        (query.sku, query.limit) = (self.sale.clone(), Some(MAX_PAGE));
        let is_early = |order: &OrderInfo| self.since.is_some_and(|since| order.created_at < since);
        let is_chosen = |order: &&OrderInfo| !is_early(order) && self.until.is_none_or(|until| order.created_at < until);
        loop {
            let page = client.search_orders(&query).await?;
            let imported = page.orders.iter().filter(|order| order.channel == Some(Channel::Import) && !order.taken_back);
            pass.take(imported.filter(is_chosen).map(|order| order.id.clone()).collect()).await?;
            history::gather(&mut gaps, page.gaps);
            query.cursor = page.next;
            if query.cursor.is_none() || page.orders.iter().any(is_early) {
                history::passed(&gaps, "orders").filter(|_| dry_run).inspect(|passed| output::warning(passed));
                return Ok(pass.tally);
            }
        }
    }

    fn show(&self, tally: &Tally, stock: &[Balance], is_applied: bool) -> Result<(), Failure> {
        let Tally { orders, first, runs, staying, reasons } = tally;
        if self.endpoints.json {
            let reasons: Vec<_> = reasons.iter().map(|(order, reason)| json!({ "order": order, "reason": reason })).collect();
            return output::json(
                &json!({ "applied": is_applied, "orders": orders, "staying": staying, "reasons": reasons, "stock": stock }),
            );
        }
        let row = |it: &OrderInfo| [it.id.clone(), or_dash(it.reference.as_ref()), output::buyer(&it.buyer), show::lines(&it.lines)];
        let rows: Vec<_> = first.iter().map(row).collect();
        let mut lines = if rows.is_empty() { Vec::new() } else { output::table_lines(["ORDER", "REFERENCE", "BUYER", "ITEMS"], &rows) };
        lines.extend(Some(orders - rows.len() as u64).filter(|more| *more > 0).map(|more| format!("and {more} more")));
        lines.extend(
            runs.iter().map(|(oldest, newest, count)| format!("Imported from {oldest} to {newest}: {}.", counted(*count, "order"))),
        );
        lines.extend(stock_lines(stock));
        lines.extend(reasons.iter().map(|(order, reason)| format!("{order} stays: {reason}")));
        let end = match (is_applied, orders) {
            (true, _) => "taken back. That is no reason for a refund.",
            (false, 0) => "to take back.",
            (false, _) => "to take back. Nothing was changed: repeat with --apply.",
        };
        lines.push(format!("{} {end}", counted(*orders, "order")));
        output::lines(&lines)
    }
}

impl Pass<'_> {
    async fn take(&mut self, ids: Vec<String>) -> Result<(), Failure> {
        let (client, body, tally) = (self.client, &self.body, &mut self.tally);
        let mut answers = stream::iter(&ids).map(|id| async move { (id, client.take_back(id, body).await) }).buffered(ORDERS_AT_ONCE);
        while let Some((id, answer)) = answers.next().await {
            self.progress.add(1);
            match answer {
                Ok(TakenBack { order, .. }) if body.dry_run && order.taken_back => {}
                Ok(TakenBack { order, removed, .. }) => {
                    if body.dry_run {
                        let live =
                            order.lines.iter().filter(|line| order.status == OrderStatus::Confirmed && !order.retired.contains(&line.sku));
                        self.ledger.give_back(live, &removed);
                    }
                    let (at, is_full) = (order.created_at, tally.runs.len() == SHOWN_NOTED);
                    match tally.runs.last_mut().filter(|(oldest, ..)| is_full || oldest.0.abs_diff(at.0) < RUN_GAP_MS) {
                        Some(run) => *run = (run.0.min(at), run.1.max(at), run.2 + 1),
                        None => tally.runs.push((at, at, 1)),
                    }
                    tally.orders += 1;
                    tally.first.extend((tally.first.len() < SHOWN_PLAIN).then_some(order));
                }
                Err(ClientError::Refused(problem)) if matches!(problem.status, 409 | 410) => {
                    let reason = if problem.pointer.as_deref() == Some("/cancelled_too") { CANCELLED } else { &*problem.detail };
                    tally.staying += 1;
                    tally.reasons.extend((tally.reasons.len() < SHOWN_NOTED).then(|| (id.clone(), reason.to_owned())));
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }
}
