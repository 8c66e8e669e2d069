//! `holdfast order import`: enters the paid orders of another shop, or those that a restore has left out.
//!
//! Nothing changes without `--apply`, or while any order is wrong. The cluster keeps a hash of each order's id and of `--source`, so no run
//! enters an order twice. Orders pass between the phases below in temporary files, and memory holds little more than a hash of each id.
//!
//! | step | files |
//! |---|---|
//! | a file to rows, with the readers of `sku import` | `sheet`, `columns`, `choices`; `suggest` and `needs` name the missing options |
//! | rows to orders, starting in `read` | `row`, `signs` and `dates` for one row; `group` for the rows of one order; `entry` |
//! | orders against the cluster | `judge`, `ledger`, `places`; `present` and `compare` for those that it has |
//! | the changes, and the result | `enter`, `report`; `take_back` undoes them |

mod choices;
mod columns;
mod compare;
mod dates;
mod enter;
mod entry;
mod group;
mod judge;
mod ledger;
mod limits;
mod needs;
mod places;
mod present;
mod read;
mod report;
mod row;
mod sheet;
mod signs;
mod suggest;
pub(super) mod take_back;
#[cfg(test)]
mod tests;

use std::fmt::Display;
use std::path::PathBuf;

use clap::Args;
use holdfast_api::Time;
use holdfast_api::limits::MAX_TEXT_CHARS;
use jiff::Timestamp;

use self::columns::Hints;
use self::entry::Action;
use self::judge::{Doubles, Judge};
use self::ledger::{Ledger, Stock};
use self::places::Share;
use self::report::Report;
use self::sheet::Sheet;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::counted;
use crate::progress::Progress;
use crate::sku;
use crate::spreadsheet::Target;

/// The default `--source` for Holdfast's own exports. A source keeps equal order ids of different shops apart. Holdfast's order ids are
/// unique across clusters, so all its exports can share one source.
const OWN_SOURCE: &str = "holdfast";
const NO_SOURCE: &str = "name the shop that the file comes from, as in --source old-shop, and use that name for all its files: the cluster \
                         knows an imported order by that name and its id";
const NO_STOCK: &str = "say what the stock in Holdfast stands for: --stock left if it is what was left after these orders, or --stock total \
                        if it still includes them";
const DOUBLES: &str = "that the cluster has probably imported before; nothing was changed. Use the --source and the ids of that import. Or add \
                       --doubles skip to enter only the others, or --doubles enter if they are other orders";
const DIFFERING: &str = "that the cluster has differently. An import changes no order: replace each, or use `holdfast order \
                         take-back`. If the file has further items of those orders, give it a --source of its own";
const LEFT_AGAIN: &str = "The cluster has some of these orders. --stock left adds the units of the others: if they were sold after you \
                          exported the stock, that sells them twice, and you need --stock total.";

#[derive(Debug, Args)]
pub(super) struct ImportArgs {
    /// The CSV or .xlsx file, or - for standard input.
    file: PathBuf,
    /// Your name for the shop that the file comes from. Use the same name for all its files, so that no order is imported twice. Required,
    /// except for an export of Holdfast.
    #[arg(long, value_name = "NAME", value_parser = read_source)]
    source: Option<String>,
    /// Required. `left`: the stock in Holdfast is what was left after these orders, so the import raises it by their units. `total`: the
    /// stock still includes their units, so it stays as it is.
    #[arg(long, value_name = "MEANING", hide_possible_values = true)]
    stock: Option<Stock>,
    /// Enter the orders. Without it the command only shows them.
    #[arg(long)]
    apply: bool,
    /// Enter the other orders although some are wrong. An order with a wrong line is left out whole.
    #[arg(long)]
    skip_wrong_lines: bool,
    /// For orders that seem to have been imported with another source or id: `skip` them, or `enter` them because they are other orders.
    /// Default: nothing is imported.
    #[arg(long, value_name = "WHAT", hide_possible_values = true)]
    doubles: Option<Doubles>,
    /// For a buyer who waits in the sale's queue: `lower` her place by the order's units of the goods that it has chosen, or `end` it
    /// whole. Default: lower, but end for a file that Holdfast has written.
    #[arg(long, value_name = "WHAT", hide_possible_values = true)]
    places: Option<Share>,
    /// Write a row for each order to this CSV or .xlsx file, with its id in Holdfast. The screen shows only some.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    hints: Hints,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl ImportArgs {
    pub(super) async fn run(mut self) -> Result<(), Failure> {
        let (progress, client) = (Progress::of_time("reading the file"), self.endpoints.admin_client()?);
        let sheet = Sheet::open(&self.file, &self.hints).map_err(|error| self.refused(&error, ""))?;
        // A fault of the file is reported even if the cluster does not answer.
        let mut ledger = sku::all(&client).await.map(|skus| Ledger::new(skus, self.stock.unwrap_or(Stock::Total)));
        if !self.hints.choices.sale.is_empty() {
            let known = ledger?;
            self.hints.choices.scope = Some(known.scope(&self.hints.choices.sale).map_err(Failure::Failed)?);
            ledger = Ok(known);
        }
        let needs = || self.needs(&sheet, ledger.as_ref().ok());
        sheet.header.check().map_err(|error| self.refused(&error, &needs()))?;
        let source = self.source(&sheet).ok_or_else(|| Failure::Usage(format!("{NO_SOURCE}{}", needs())))?;
        let stock = self.stock.ok_or_else(|| Failure::Usage(format!("{NO_STOCK}{}", needs())))?;
        if let Some(guess) = sheet.table.guess().filter(|_| self.apply) {
            return Err(self.refused(&guess, ""));
        }
        // Allow future times in Holdfast's own export: they are cluster time, and this machine's clock may be behind.
        let now = Time(Timestamp::now().as_millisecond().try_into().ok().filter(|_| !sheet.header.is_own).unwrap_or(u64::MAX));
        let orders = read::orders(&sheet, &self.hints, now).map_err(|error| self.refused(&error, &needs()))?;
        drop(progress);

        let (mut ledger, mut remarks, outside) = (ledger?, sheet.remarks(), Vec::from_iter(orders.outside.clone()));
        remarks.extend((!outside.is_empty()).then(|| format!("SKUs of rows that were left out: {}.", outside.join(", "))));
        let mut plan = Judge::new(&client, (source, sheet.header.is_own), &mut ledger, &self)?.run(orders).await?;
        remarks.append(&mut plan.remarks);
        let adds_units = stock == Stock::Left && plan.new > 0;
        let (target, is_preview) = (Target::of(self.out.clone()), !self.apply || plan.wrong > 0);
        let mut report = Report::begin(&target, self.endpoints.json, &plan)?;
        let (balances, outcome) = if is_preview {
            plan.entries.entries()?.try_for_each(|entry| report.add(entry?))?;
            (ledger.balances(None), Ok(()))
        } else {
            let (planned, outcome) = (plan.new, enter::all(&client, (source, stock), plan, &mut report).await);
            let after = if report.count(Action::Entered) == planned { sku::all(&client).await.ok() } else { None };
            (after.map_or_default(|after| ledger.balances(Some(&after))), outcome)
        };
        remarks.extend((adds_units && report.count(Action::Exists) > 0).then(|| LEFT_AGAIN.to_owned()));
        let fault = self.fault(&report, sheet.header.is_own);
        let is_misread = report.count(Action::Wrong) > 0 || report.count(Action::Outside) > 0 && !report.has_usable();
        let needs = if is_misread { self.needs(&sheet, Some(&ledger)) } else { String::new() };
        report.finish(&sheet.method(), &balances, &remarks, is_preview).and(outcome)?;
        fault.map_or(Ok(()), |fault| Err(Failure::Failed(format!("{} {fault}{needs}", self.file.display()))))
    }

    fn source(&self, sheet: &Sheet) -> Option<&str> {
        self.source.as_deref().or(sheet.header.is_own.then_some(OWN_SOURCE))
    }

    fn refused(&self, error: &dyn Display, needs: &str) -> Failure {
        Failure::Failed(format!("{}: {error}{needs}. Nothing was changed", self.file.display()))
    }

    /// The missing options, as a sentence to append to a message. Empty if there are none.
    fn needs(&self, sheet: &Sheet, ledger: Option<&Ledger>) -> String {
        let own = [self.source(sheet).is_none().then_some("--source NAME"), self.stock.is_none().then_some("--stock left or total")];
        let all: Vec<String> = own.into_iter().flatten().map(str::to_owned).chain(needs::of(sheet, &self.hints, ledger)).collect();
        if all.is_empty() { String::new() } else { format!(". Its orders need these options: {}", all.join("; ")) }
    }

    /// Why the import failed, as a phrase that follows the file's name, or `None` on success. Holdfast's own export (`is_own`) may have no
    /// orders.
    fn fault(&self, report: &Report<'_>, is_own: bool) -> Option<String> {
        let usable = report.has_usable();
        match (report.count(Action::Wrong), report.count(Action::Refused)) {
            _ if report.count(Action::Double) > 0 => Some(format!("has {} {DOUBLES}", counted(report.count(Action::Double), "order"))),
            (0, 0) if report.count(Action::Differs) > 0 => {
                Some(format!("has {} {DIFFERING}", counted(report.count(Action::Differs), "order")))
            }
            (0, 0) => (!usable && !is_own).then(|| "has no paid order to enter".to_owned()),
            (0, refused) => {
                Some(format!("has {} that the cluster refused: put that right, and repeat the command", counted(refused, "order")))
            }
            (wrong, _) => {
                let way_out = if usable && !self.skip_wrong_lines { ". --skip-wrong-lines enters the others" } else { "" };
                Some(format!("has {}; nothing was changed{way_out}", counted(wrong, "wrong order")))
            }
        }
    }
}

/// Parses `--source`, which is case-insensitive.
fn read_source(text: &str) -> Result<String, String> {
    let name = text.trim().to_lowercase();
    let is_valid = (1..=MAX_TEXT_CHARS).contains(&name.chars().count()) && !name.contains(char::is_control);
    if is_valid { Ok(name) } else { Err(format!("write a name of 1 to {MAX_TEXT_CHARS} characters")) }
}
