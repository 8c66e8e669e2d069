//! `holdfast line verify`: recomputes a draw, and says what that proves and what it does not.

use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::Board;
use holdfast_client::draw::{Flaw, Verified, Verifier};
use holdfast_node_process::bounded_file;
use holdfast_node_process::limits::MAX_SMALL_FILE_BYTES;
use serde::Serialize;

use super::show::printable;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::WINNERS_SHOWN;
use crate::output::{self, counted};

#[derive(Debug, Args)]
pub(super) struct VerifyArgs {
    /// Name of the SKU.
    sku: String,
    /// A board that you saved with `line show --json` after the time of the draw and before its number was known.
    #[arg(long, value_name = "FILE")]
    frozen: Option<PathBuf>,
    /// Your ticket, to check that it has your receipt and to see its rank.
    #[arg(long, requires = "receipt")]
    ticket: Option<u32>,
    /// Your receipt.
    #[arg(long, value_name = "HEX", requires = "ticket")]
    receipt: Option<String>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Serialize)]
struct Report {
    #[serde(flatten)]
    verified: Verified,
    /// Of `--ticket`.
    rank: Option<u32>,
}

impl VerifyArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut verifier = Verifier::new(&client.board(&self.sku).await?)?;
        if let Some(file) = &self.frozen {
            verifier.compare(&saved(file)?)?;
        }
        let (mut next, mut found) = (Some(0), None);
        while let Some(from) = next {
            let page = client.roll(&self.sku, from).await?;
            verifier.read(&page)?;
            found = found.or_else(|| page.receipts.get(self.ticket?.checked_sub(page.from)? as usize).cloned());
            next = page.next.filter(|next| *next > from);
        }
        if found != self.receipt.as_deref().map(str::to_lowercase) {
            return Err(Failure::Unsound("the roll does not have your receipt at your ticket".into()));
        }
        let report = Report { rank: self.ticket.map(|ticket| verifier.shuffle().rank(ticket)), verified: verifier.finish()? };
        if self.endpoints.json { output::json(&report) } else { self.show(report) }
    }

    fn show(&self, Report { verified: Verified { draw, winners, passed_over }, rank }: Report) -> Result<(), Failure> {
        let tickets = counted(draw.drawn.unwrap_or(0).into(), "ticket");
        let mut first: Vec<_> = winners.iter().take(WINNERS_SHOWN).map(|winner| winner.ticket.to_string()).collect();
        first.extend((winners.len() > WINNERS_SHOWN).then(|| "… (--json lists all)".to_owned()));
        let mut fields = vec![
            ("verified", format!("the order of {tickets} follows from the public data")),
            ("served", format!("{}, none before its turn; {passed_over} passed over", winners.len())),
            ("winners", if first.is_empty() { "-".into() } else { format!("tickets {}", first.join(" ")) }),
        ];
        fields.extend(rank.map(|rank| ("yours", format!("the roll has your receipt, and your rank is {rank}"))));
        if let Some((number, beacon)) = draw.number.zip(draw.beacon) {
            fields.push(("look up", printable(&format!("that \"{number}\" is, in exactly this spelling: {beacon}"))));
            fields.push(match self.frozen {
                Some(_) => ("frozen", "the saved board has the same roll".into()),
                None => ("not proved", "that the roll is older than the number: that needs --frozen".into()),
            });
        } else {
            fields.push(("not proved", "that the shop did not steer the draw: it has no beacon".into()));
        }
        output::fields(&fields)
    }
}

fn saved(file: &Path) -> Result<Board, Failure> {
    let read = bounded_file::read(file, MAX_SMALL_FILE_BYTES).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
    read.map_err(|error| Failure::Failed(format!("cannot read a board from {}: {error}", file.display())))
}

impl From<Flaw> for Failure {
    fn from(flaw: Flaw) -> Self {
        if matches!(flaw, Flaw::NotDrawn | Flaw::NotFrozen) { Self::Failed(flaw.to_string()) } else { Self::Unsound(flaw.to_string()) }
    }
}
