//! `holdfast order refunds`: lists or exports the refunds that are due.

use clap::Args;
use holdfast_client::api::{RefundRecord, RefundRecords, RefundSearch, Time};
use holdfast_client::{Client, ClientError, Holdfast};
use holdfast_node_export::refunds::{RECORD_HEADINGS, due, note, parts, record_row};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::SHOWN_REFUNDS;
use crate::spreadsheet::{Export, Target};
use crate::values::read_time;
use crate::{history, output};

#[derive(Debug, Args)]
pub(super) struct RefundsArgs {
    /// Only refunds that became due at this time or later, for example 2026-11-20T00:00:00+01:00.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    since: Option<Time>,
    /// Only refunds that became due before this time.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    until: Option<Time>,
    /// Only refunds of this order, and of the other orders in its chain of replacements.
    #[arg(long, value_name = "ID")]
    order: Option<String>,
    /// Only refunds for this SKU or, if it is a sale, any SKU in it. Alias: --sale.
    #[arg(long, alias = "sale")]
    sku: Option<String>,
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl RefundsArgs {
    /// Warnings go to standard error, because an export may go to standard output.
    pub(super) async fn run(self) -> Result<(), Failure> {
        if self.since.zip(self.until).is_some_and(|(since, until)| since >= until) {
            return Err(Failure::Usage("--since must be before --until".into()));
        }
        let (holdfast, json) = (Holdfast::new(self.endpoints.either_config())?, self.endpoints.json);
        let mut export = (json || self.target.is_given()).then(|| self.target.begin(&RECORD_HEADINGS, json)).transpose()?;
        let (mut query, mut gaps, mut rows) = (RefundSearch::default(), Vec::new(), Vec::new());
        (query.since, query.until, query.order, query.sku) = (self.since, self.until, self.order, self.sku);
        let begin = loop {
            let RefundRecords { refunds, next, gaps: more, history_begin, .. } = holdfast.refunds().page(&query).await?;
            match &mut export {
                Some(export) => refunds.iter().try_for_each(|refund| export.record(refund, [record_row(refund)]))?,
                None => rows.extend(refunds.iter().map(row)),
            }
            history::gather(&mut gaps, more);
            query.cursor = next;
            if query.cursor.is_none() || rows.len() > SHOWN_REFUNDS || export.as_ref().is_some_and(Export::is_unread) {
                break history_begin.filter(|begin| self.since.is_none_or(|since| since < begin.at));
            }
        };
        export.map_or_else(|| table(&rows), |export| export.finish("refund"))?;
        history::passed(&gaps, "refunds").inspect(|passed| output::warning(passed));
        history::begins(begin).inspect(|begins| output::warning(begins));
        Ok(())
    }
}

fn table(rows: &[[String; 9]]) -> Result<(), Failure> {
    if rows.is_empty() {
        return output::line("No refund is recorded.");
    }
    let (shown, others) = rows.split_at(rows.len().min(SHOWN_REFUNDS));
    output::lines(&output::trimmed_table_lines(
        ["REFUND", "AT", "ORDER", "BUYER", "REFERENCE", "REASON", "PAYMENTS", "DUE", "NOTE"],
        shown,
    ))?;
    if others.is_empty() { Ok(()) } else { output::line(&format!("These are the newest {SHOWN_REFUNDS}. --out FILE writes all.")) }
}

fn row(refund: &RefundRecord) -> [String; 9] {
    let payments = if refund.amount.is_some() { parts(refund) } else { refund.payments.join(" ") };
    let [buyer, reference, payments] =
        [refund.buyer.clone(), refund.reference.clone(), Some(payments).filter(|text| !text.is_empty())].map(output::or_dash);
    let (id, at, order, reason) = (refund.id.clone(), refund.at.to_string(), refund.order.clone(), refund.reason.to_string());
    [id, at, order, buyer, reference, reason, payments, due(refund), note(refund)]
}

/// The refunds of an order and its chain, oldest first.
pub(super) async fn of_order(client: Client, id: &str) -> Vec<RefundRecord> {
    let mut query = RefundSearch::default();
    query.order = Some(id.to_owned());
    match Holdfast::from(client).refunds().list(query).collect().await {
        Ok(refunds) => return refunds.into_iter().rev().collect(),
        Err(ClientError::Refused(_)) => {}
        Err(error) => output::warning(&format!("warning: the refunds of this order cannot be read: {error}")),
    }
    Vec::new()
}
