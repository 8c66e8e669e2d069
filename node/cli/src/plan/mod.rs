//! `holdfast plan`: reads plans of seats from files, and removes old ones.
//!
//! A plan never changes and a SKU keeps its plan, so a file is checked whole, by the cluster's own rules, before the first request.
//!
//! | step | files |
//! |---|---|
//! | bytes to runs of adjacent seats, starting in `file` | `json` and `pretix`; `sheet`, with `header`, `ranges`, `list`, `merged`, `status`, `doubts` and `unread` |
//! | runs to a plan for each category | `venue`, `names`, `best`, `choice` |
//! | runs to the picture of all categories | `picture`, `layout` |
//! | plans to SKUs | `import`, `blocked`, `conflict`, `sale_picture` |
//! | the same reading for the console | `preview` |
//! | a plan back to a file | `remove` |

mod best;
mod blocked;
mod choice;
mod conflict;
mod doubts;
mod file;
mod header;
mod import;
mod json;
mod layout;
mod limits;
mod list;
mod merged;
mod names;
mod picture;
mod pretix;
pub(crate) mod preview;
mod ranges;
mod remove;
mod sale_picture;
mod sheet;
mod status;
#[cfg(test)]
mod tests;
mod unread;
mod venue;

use clap::{Args, Subcommand};

use self::file::PlanFile;
use self::import::ImportArgs;
use self::remove::RemoveArgs;
use self::venue::Venue;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, counted};
use crate::seats;

/// Check and import seating plans: pretix's seating JSON, or a CSV or .xlsx sheet with a line for each row or each seat.
#[derive(Debug, Args)]
pub(crate) struct PlanArgs {
    #[command(subcommand)]
    command: PlanCommand,
}

#[derive(Debug, Subcommand)]
enum PlanCommand {
    /// Show the rows that a file has, best first. Needs no cluster.
    Check(CheckArgs),
    /// Store a file as one plan, and print its id for `holdfast sku create --plan`. It puts nothing on sale.
    Add(AddArgs),
    /// Create a SKU for each category of a file, in a sale. Shows what it would do until you add --apply.
    Import(Box<ImportArgs>),
    /// Remove a plan that no live SKU has, to free its room.
    Remove(RemoveArgs),
}

#[derive(Debug, Args)]
struct CheckArgs {
    #[command(flatten)]
    file: PlanFile,
    /// Print JSON: the plan of each category, as the HTTP API takes it.
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Args)]
struct AddArgs {
    #[command(flatten)]
    file: PlanFile,
    /// Take only the seats of this category. Required if the file has several.
    #[arg(long, value_name = "NAME")]
    category: Option<String>,
    /// Store the picture of all categories instead, for `holdfast sale set --picture`.
    #[arg(long, conflicts_with = "category")]
    picture: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl PlanArgs {
    pub(crate) fn json(&self) -> bool {
        match &self.command {
            PlanCommand::Check(args) => args.json,
            PlanCommand::Add(args) => args.endpoints.json,
            PlanCommand::Import(args) => args.endpoints.json,
            PlanCommand::Remove(args) => args.endpoints.json,
        }
    }
}

pub(crate) async fn run(args: PlanArgs) -> Result<(), Failure> {
    match args.command {
        PlanCommand::Check(args) if args.json => output::json(&args.file.read()?),
        PlanCommand::Check(args) => output::lines(&shown(&args.file.read()?)),
        PlanCommand::Add(args) => args.run().await,
        PlanCommand::Import(args) => args.run().await,
        PlanCommand::Remove(args) => args.run().await,
    }
}

impl AddArgs {
    /// Stores the plan. Prints only its id to standard output, for use in `$(holdfast plan add FILE)`.
    async fn run(self) -> Result<(), Failure> {
        // Leave out sold seats: this command creates no SKU, so it cannot block them.
        let venue = self.file.without_blocked().read()?;
        self.file.refuse_guess(&venue)?;
        let category = if self.picture {
            venue.picture.as_ref().ok_or_else(|| self.file.wrong("the hall is too large for one picture"))?
        } else {
            venue.one(self.category.as_deref()).map_err(|reason| self.file.wrong(reason))?
        };
        let added = self.endpoints.client()?.add_plan(&category.plan).await;
        let added = added.map_err(|error| Failure::of_change(error, "Repeat the command: a plan is stored only once"))?;
        for note in &venue.notes {
            output::warning(note);
        }
        if self.endpoints.json { output::json(&added) } else { output::line(&added.id) }
    }
}

fn shown(venue: &Venue) -> Vec<String> {
    let mut table = Vec::new();
    for category in &venue.categories {
        for rows in category.plan.rows.chunk_by(|one, next| one.name == next.name) {
            let count: usize = rows.iter().map(|row| row.seats.len()).sum();
            table.push([rows[0].name.clone(), seats::ends(rows), count.to_string(), category.name.clone()]);
        }
    }
    let total = counted(venue.categories.iter().map(|category| u64::from(category.seats)).sum(), "seat");
    let summary = format!("{total}. A party is not seated across a |.");
    [output::table_lines(["ROW", "SEATS", "COUNT", "CATEGORY"], &table), venue.notes.clone(), vec![summary]].concat()
}
