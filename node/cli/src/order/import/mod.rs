//! `holdfast order import`: enters the paid orders of another shop, or those that a restore has left out.
//!
//! Nothing changes without `--apply`, or while any order is wrong. The cluster keeps a hash of each order's id and of `--source`, so no run
//! enters an order twice. Orders pass between the phases below in temporary files, and memory holds little more than a hash of each id.
//!
//! | step | files |
//! |---|---|
//! | a file to rows, with the readers of `sku import` | `sheet`, `columns` |
//! | rows to orders, starting in `read` | `row` and `dates` for one row; `group` for the rows of one order; `entry` |
//! | orders against the cluster | `judge`, `ledger` |
//! | the changes, and the result | `enter`, `report` |

mod columns;
mod dates;
mod enter;
mod entry;
mod group;
mod judge;
mod ledger;
mod limits;
mod read;
mod report;
mod row;
mod sheet;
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
use self::judge::Judge;
use self::ledger::{Ledger, Stock};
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
    /// Write a row for each order to this CSV or .xlsx file, with its id in Holdfast. The screen shows only some.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    hints: Hints,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl ImportArgs {
    pub(super) async fn run(self) -> Result<(), Failure> {
        let refused = |error: &dyn Display| Failure::Failed(format!("{}: {error}. Nothing was changed", self.file.display()));
        let progress = Progress::of_time("reading the file");
        let sheet = Sheet::open(&self.file, &self.hints).map_err(|error| refused(&error))?;
        let source = self.source.as_deref().or(sheet.header.is_own.then_some(OWN_SOURCE)).ok_or_else(|| Failure::usage(NO_SOURCE))?;
        let stock = self.stock.ok_or_else(|| Failure::usage(NO_STOCK))?;
        // Allow future times in Holdfast's own export: they are cluster time, and this machine's clock may be behind.
        let now = Time(Timestamp::now().as_millisecond().try_into().ok().filter(|_| !sheet.header.is_own).unwrap_or(u64::MAX));
        let orders = read::orders(&sheet, &self.hints, now).map_err(|error| refused(&error))?;
        drop(progress);

        let client = self.endpoints.admin_client()?;
        let mut ledger = Ledger::new(sku::all(&client).await?, stock);
        let plan = Judge::new(&client, source, &mut ledger, self.skip_wrong_lines)?.run(orders).await?;
        let (target, is_preview) = (Target::of(self.out.clone()), !self.apply || plan.wrong > 0);
        let mut report = Report::begin(&target, self.endpoints.json, plan.entries.count)?;
        let (balances, outcome) = if is_preview {
            plan.entries.entries()?.try_for_each(|entry| report.add(entry?))?;
            (ledger.balances(None), Ok(()))
        } else {
            let (planned, outcome) = (plan.new, enter::all(&client, (source, stock), plan, &mut report).await);
            let after = if report.count(Action::Entered) == planned { sku::all(&client).await.ok() } else { None };
            (after.map(|after| ledger.balances(Some(&after))).unwrap_or_default(), outcome)
        };
        let fault = self.fault(&report, sheet.header.is_own);
        report.finish(&sheet.method(), &balances, &sheet.remarks(), is_preview).and(outcome)?;
        fault.map_or(Ok(()), |fault| Err(Failure::Failed(format!("{} {fault}", self.file.display()))))
    }

    /// Why the import failed, as a phrase that follows the file's name, or `None` on success. Holdfast's own export (`is_own`) may have no
    /// orders, because a restore may write an empty file.
    fn fault(&self, report: &Report<'_>, is_own: bool) -> Option<String> {
        let usable = [Action::New, Action::Entered, Action::Exists].into_iter().any(|action| report.count(action) > 0);
        match (report.count(Action::Wrong), report.count(Action::Refused)) {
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
