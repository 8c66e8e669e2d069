//! `holdfast line remove`: removes one place, or all buyers in a file or with a tag for good.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::limits::MAX_LISTED_NAMES;
use holdfast_client::api::{RemovalResult, RemoveBuyers};
use serde::Serialize;

use super::buyers_file::{Buyers, Reading};
use super::which::WhichLine;
use super::{list, show};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::WINNERS_SHOWN;
use crate::output::{self, counted};
use crate::progress::Progress;

#[derive(Debug, Args)]
pub(super) struct RemoveArgs {
    #[command(flatten)]
    line: WhichLine,
    /// Id of one buyer to remove. The buyer can join again at the end of the queue. In a raffle, that is possible only after the
    /// raffle has closed.
    #[arg(long, required_unless_present_any = ["file", "tag"], conflicts_with_all = ["file", "tag", "undo", "apply"])]
    buyer: Option<String>,
    /// File of buyers to ban from this queue: a text file with one name per row, or a spreadsheet with a column of buyers. `-` reads
    /// standard input. Shows what it would do until you add --apply.
    #[arg(long)]
    file: Option<PathBuf>,
    /// Ban every buyer who has joined with this tag by now. Shows what it would do until you add --apply.
    #[arg(long, conflicts_with = "file")]
    tag: Option<String>,
    /// With --file or --tag: undo the removal. In a raffle, buyers get their old places back only if the raffle has not closed yet.
    /// Without a raffle, they do only if their turn has not come yet.
    #[arg(long)]
    undo: bool,
    /// With --file or --tag: make the changes.
    #[arg(long)]
    apply: bool,
    #[command(flatten)]
    reading: Reading,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Serialize)]
struct Report {
    applied: bool,
    keeps_served_out: bool,
    /// The buyers' names, grouped by the result of their removal.
    buyers: BTreeMap<RemovalResult, Vec<String>>,
}

impl RemoveArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let buyers = match (&self.file, &self.tag) {
            (Some(file), _) => self.read(file)?,
            (None, Some(tag)) => list::buyers_with(client, &self.line, tag).await?,
            (None, None) => {
                return show::place(&client.remove_place(self.line.name(), &self.buyer.unwrap_or_default()).await?, self.endpoints.json);
            }
        };
        if buyers.is_empty() && self.tag.is_some() {
            return Err(Failure::Failed("no place has this tag. `holdfast line tags` shows the largest groups".into()));
        }
        let progress = Progress::of_items("buyers", Some(buyers.len() as u64));
        let mut report = Report { applied: self.apply, keeps_served_out: true, buyers: BTreeMap::new() };
        for (number, piece) in buyers.chunks(MAX_LISTED_NAMES).enumerate() {
            let mut request = RemoveBuyers::new(piece.to_vec());
            (request.undo, request.dry_run) = (self.undo, !self.apply);
            let answer = client.remove_buyers(self.line.name(), &request).await.map_err(Failure::from);
            let answer = answer.map_err(|failure| if self.apply && number > 0 { broken_off(&failure, number) } else { failure })?;
            report.keeps_served_out &= answer.keeps_served_out;
            request.buyers.into_iter().zip(answer.results).for_each(|(buyer, result)| report.buyers.entry(result).or_default().push(buyer));
            progress.add(piece.len());
        }
        drop(progress);
        if self.endpoints.json { output::json(&report) } else { self.show(&report) }
    }

    fn read(&self, file: &Path) -> Result<Vec<String>, Failure> {
        let Buyers { names, method } =
            self.reading.buyers(file).map_err(|reason| Failure::Failed(format!("{}: {reason}. Nothing was changed", file.display())))?;
        method.filter(|_| !self.endpoints.json).map_or(Ok(()), |method| output::line(&method))?;
        Ok(names)
    }

    fn show(&self, report: &Report) -> Result<(), Failure> {
        let line = |(result, buyers): (&RemovalResult, &Vec<String>)| {
            let more = if buyers.len() > WINNERS_SHOWN { " … (--json lists all)" } else { "" };
            let first = buyers[..buyers.len().min(WINNERS_SHOWN)].join(" ");
            format!("{} {}: {first}{more}", counted(buyers.len() as u64, "buyer"), self.words(*result))
        };
        let last = (!self.apply).then(|| "Nothing was changed: repeat with --apply.".to_owned());
        output::lines(&report.buyers.iter().map(line).chain(last).collect::<Vec<_>>())
    }

    fn words(&self, result: RemovalResult) -> &'static str {
        match (result, self.apply) {
            (RemovalResult::Removed, true) => "removed for good",
            (RemovalResult::Removed, false) => "to remove for good",
            (RemovalResult::Restored, true) => "back in place",
            (RemovalResult::Restored, false) => "to put back in place",
            (RemovalResult::MayJoin, _) => "free to join again, without a place",
            (RemovalResult::Unchanged, _) if self.undo => "not removed",
            (RemovalResult::Unchanged, _) => "removed already",
            (RemovalResult::Served, true) => "kept from joining again, whose orders stay until you release or cancel them",
            (RemovalResult::Served, false) => "to keep from joining again, whose orders stay until you release or cancel them",
            (RemovalResult::NotInLine, _) => "never in this queue, and free to join it",
            _ => "with a result that this program does not know",
        }
    }
}

fn broken_off(failure: &Failure, pieces: usize) -> Failure {
    let (detail, done) = (failure.detail(), pieces * MAX_LISTED_NAMES);
    Failure::Failed(format!("{}. The first {done} buyers are done. Repeating the command does no harm", detail.trim_end_matches('.')))
}
