//! `holdfast sku import`: creates SKUs from a spreadsheet.
//!
//! The number in a sheet is the stock: all units that may ever be sold. If it meant what is left, an old file would put sold units on sale
//! again. Nothing changes without `--apply`, or while any line is wrong.

mod apply;
mod cells;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod header;
mod limits;
mod plan;
mod sheet;
mod source;
mod table;
#[cfg(test)]
mod tests;

use std::io;
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_client::Client;
use holdfast_node_process::bounded_file;

use self::header::Hints;
use self::limits::MAX_SHEET_BYTES;
use self::plan::Action;
use super::create::Terms;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, counted};

#[derive(Debug, Args)]
pub(super) struct ImportArgs {
    /// The CSV file, or - for standard input.
    file: PathBuf,
    /// Make the changes. Without it the command only shows them.
    #[arg(long)]
    apply: bool,
    /// Also set the stock of existing SKUs to the file's number, which includes held and sold units. Their settings stay as they are.
    #[arg(long)]
    update: bool,
    #[command(flatten)]
    hints: Hints,
    #[command(flatten)]
    terms: Terms,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl ImportArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let read = read_file(&self.file).map_err(|error| error.to_string()).and_then(|bytes| sheet::read(&bytes, &self.hints));
        let mut plan = read.map_err(|reason| Failure::Failed(format!("{}: {reason}", self.file.display())))?;
        if self.update && plan.source.is_shop() {
            let reason = "its numbers fall with every sale, so sold units would be taken away twice";
            return Err(Failure::Usage(format!("--update is for your own sheets, not for {}: {reason}", plan.source.layout().name)));
        }
        plan.compare(&super::all(client).await?, self.update);
        let outcome = match plan.count(Action::Wrong) {
            0 if self.apply => apply::all(client, &mut plan, &self.terms).await,
            0 => Ok(()),
            wrong => Err(Failure::Failed(format!("{} has {}; nothing was changed", self.file.display(), counted(wrong, "wrong line")))),
        };
        if self.endpoints.json {
            return output::json(&plan).and(outcome);
        }
        plan.show().and(outcome)?;
        output::lines(&[plan.remarks(&self.terms), vec![plan.summary()]].concat())
    }
}

fn read_file(path: &Path) -> io::Result<Vec<u8>> {
    let read = if path == Path::new("-") {
        bounded_file::read_from(io::stdin(), MAX_SHEET_BYTES)
    } else {
        bounded_file::read(path, MAX_SHEET_BYTES)
    };
    read.map_err(|error| match error.kind() {
        io::ErrorKind::FileTooLarge => io::Error::other(format!("the file is larger than {} MiB: split it", MAX_SHEET_BYTES >> 20)),
        _ => error,
    })
}
