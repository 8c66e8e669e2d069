//! `holdfast sku import`: creates SKUs from a spreadsheet.
//!
//! The number in a sheet is the stock: all units that may ever be sold. If it meant what is left, an old file would put sold units on sale
//! again. Nothing changes without `--apply`, or while any line is wrong.
//!
//! | step | files |
//! |---|---|
//! | bytes to rows of cells | [`crate::sheet`] |
//! | the columns, and the program that wrote them | `header`, `source`, `hints` |
//! | rows to entries, starting in `sheet` | `shape` and `draft` for one row; `settle`, `sums` and `variants` across rows |
//! | the same reading for the console, which also takes plain lists | `preview`, `list` |
//! | entries to changes | `plan`, `into_sale`, `apply` |

mod apply;
mod draft;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod header;
mod hints;
pub(crate) mod into_sale;
mod limits;
mod list;
mod plan;
pub(crate) mod preview;
mod settle;
mod shape;
mod sheet;
mod source;
mod sums;
#[cfg(test)]
mod tests;
mod variants;

use std::fmt::Display;
use std::path::PathBuf;

use clap::Args;
use holdfast_client::Client;

use self::hints::Hints;
use self::into_sale::Target;
use super::create::Terms;
use super::stock::Setter;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;
use crate::progress::Progress;
use crate::sheet::read_file;

#[derive(Debug, Args)]
#[allow(clippy::struct_excessive_bools, reason = "they are flags")]
pub(super) struct ImportArgs {
    /// The CSV or .xlsx file, or - for standard input.
    file: PathBuf,
    /// Make the changes. Without it the command only shows them.
    #[arg(long)]
    apply: bool,
    /// Also set the stock of existing SKUs to the file's number, which includes held and sold units. Their settings stay as they are.
    #[arg(long)]
    update: bool,
    /// With --update: if orders have more units of a SKU than the file says, remove all its free units and close it. Default: such a line is wrong.
    #[arg(long, requires = "update")]
    close_if_short: bool,
    /// Import the other lines although some are wrong, for example those of a SKU that is repeated with different units.
    #[arg(long)]
    skip_wrong_lines: bool,
    /// Put the new SKUs into this sale, whose capacity, limit per buyer and hours then apply too.
    #[arg(long)]
    sale: Option<String>,
    #[command(flatten)]
    hints: Hints,
    #[command(flatten)]
    terms: Terms,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl ImportArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let refused = |error: &dyn Display| Failure::Failed(format!("{}: {error}", self.file.display()));
        let mut plan = {
            let bytes = read_file(&self.file).map_err(|error| refused(&error))?;
            let _progress = Progress::of_time("reading the sheet");
            sheet::read(&bytes, &self.hints).map_err(|error| refused(&error))?
        };
        if self.update && plan.source.is_shop() {
            let reason = "its numbers fall with every sale, so sold units would be taken away twice";
            return Err(Failure::Usage(format!("--update is for your own sheets, not for {}: {reason}", plan.source.layout().name)));
        }
        let existing = super::all(client).await?;
        let target = self.sale.as_deref().map(|name| Target::find(name, &existing)).transpose().map_err(Failure::failed)?;
        plan.compare(&existing, self.update, self.close_if_short);
        if self.skip_wrong_lines {
            plan.skip_wrong();
        }
        if let Some(target) = &target {
            target.note(&mut plan);
        }
        let outcome = match plan.fault().or_else(|| target.as_ref()?.fault(&plan)) {
            Some(fault) => Err(Failure::Failed(format!("{} {fault}", self.file.display()))),
            None if self.apply => {
                let setter = Setter { close_if_short: self.close_if_short, is_strict: false };
                apply::all(client, &mut plan, &self.terms, self.sale.as_deref(), setter).await
            }
            None => Ok(()),
        };
        if self.endpoints.json {
            return output::json(&plan).and(outcome);
        }
        plan.show().and(outcome)?;
        let of_sale = target.map(|target| target.remarks(&plan));
        output::lines(&[plan.remarks(&self.terms, of_sale.is_some()), of_sale.unwrap_or_default(), vec![plan.summary()]].concat())
    }
}
