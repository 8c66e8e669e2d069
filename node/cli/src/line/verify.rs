//! `holdfast line verify`: recomputes a draw, and says what that proves and what it does not.

use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::LineBoard;
use holdfast_client::draw::{Examined, Examiner, Flaw, Objection, Verified};
use holdfast_node_access::drand::{Round, is_signature};
use holdfast_node_process::bounded_file;
use holdfast_node_process::limits::MAX_SMALL_FILE_BYTES;
use serde::Serialize;

use super::fates;
use super::which::WhichLine;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, counted};

#[derive(Debug, Args)]
pub(super) struct VerifyArgs {
    #[command(flatten)]
    line: WhichLine,
    /// A board that you saved with `line show --json` after the raffle closed and before its public number was known. It proves that the
    /// participants have not changed since.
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
    examined: Examined,
    /// The rank of the ticket given with `--ticket`.
    rank: Option<u32>,
    warnings: Vec<String>,
    /// Whether buyers choose among a sale's goods. Choices are private, so the record cannot prove that a place was rightly skipped.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_choices: bool,
    /// Units that staff sold without going through the waiting line.
    #[serde(skip_serializing_if = "Option::is_none")]
    passed_units: Option<u64>,
    /// Whether the cluster has counted the changes of the draw, on the saved board too.
    changes_counted: bool,
}

impl VerifyArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let board = client.line_board(self.line.name()).await?;
        let mut examiner = Examiner::new(&board)?;
        let (round, saved) = (checked_round(&board)?, self.frozen.as_deref().map(saved).transpose()?);
        if let Some(saved) = &saved {
            examiner.compare(saved)?;
        }
        let (mut next, mut receipt) = (Some(0), None);
        while let Some(from) = next {
            let page = client.roll_page(self.line.name(), from).await?;
            examiner.read(&page)?;
            let page = page.roll;
            receipt = receipt.or_else(|| page.receipts.get(self.ticket?.checked_sub(page.from)? as usize).cloned());
            next = page.next.filter(|next| *next > from);
        }
        if receipt != self.receipt.as_deref().map(str::to_lowercase) {
            return Err(Failure::Unsound("the roll does not have your receipt at your ticket".into()));
        }
        let (rank, found) = (self.ticket.map(|ticket| examiner.shuffle().rank(ticket)), examiner.finish()?);
        let is_late = round.zip(saved.as_ref()).is_some_and(|(round, saved)| round.time().0 <= saved.board.as_of_ms);
        let late =
            is_late.then(|| "the board was saved when the round was already public, so the roll may be newer than the number".into());
        let warnings = fates::warnings(&found).into_iter().chain(board.passed.map(fates::passed)).chain(late).collect();
        let changes_counted = saved.iter().chain([&board]).all(|board| board.changes.is_some());
        let report =
            Report { changes_counted, rank, warnings, examined: found, has_choices: !board.choices.is_empty(), passed_units: board.passed };
        if self.endpoints.json { output::json(&report) } else { self.show(report, round) }
    }

    fn show(
        &self,
        Report { examined, rank, warnings, has_choices, changes_counted, .. }: Report,
        round: Option<Round>,
    ) -> Result<(), Failure> {
        let Verified { draw, winners, passed_over } = &examined.verified;
        let tickets = counted(draw.drawn.unwrap_or(0).into(), "ticket");
        let mut fields = vec![
            ("verified", format!("the order of {tickets} follows from the public data")),
            ("served", format!("{}, none before its turn; {passed_over} passed over", winners.len())),
            ("winners", fates::tickets(winners.iter().map(|winner| winner.ticket))),
        ];
        fields.extend(fates::counts(&examined, has_choices));
        fields.extend(warnings.into_iter().map(|warning| ("warning", warning)));
        fields.extend(rank.map(|rank| ("yours", format!("the roll has your receipt, and your rank is {rank}"))));
        if let Some((number, beacon)) = draw.number.as_ref().zip(draw.beacon.as_ref()) {
            fields.push(match round {
                Some(round) => ("beacon", format!("the number is the signature of {round}, due at {}", round.time())),
                None => ("look up", format!("that \"{number}\" is, in exactly this spelling: {beacon}")),
            });
            fields.push(match examined.beacon_format {
                Some(format) => ("format", format!("{format}, so the number has no other spelling")),
                None => ("not proved", "that the shop did not choose among spellings of the number: no format was fixed".into()),
            });
            fields.push(match self.frozen {
                Some(_) => ("frozen", "the saved board has the same roll".into()),
                None => ("not proved", "that the roll is older than the number: that needs --frozen".into()),
            });
        } else {
            fields.push(("not proved", "that the shop did not steer the draw: it has no beacon".into()));
        }
        fields.extend(has_choices.then(|| ("not proved", "that a place was rightly passed over: choices are not public".into())));
        if !changes_counted {
            fields.push(("not proved", "that nothing was changed and set back: the release that froze the draw did not count that".into()));
        }
        output::fields(&fields)
    }
}

/// The round of drand that has decided the draw, if its beacon names one.
fn checked_round(board: &LineBoard) -> Result<Option<Round>, Failure> {
    let Some((round, draw)) = Round::of(board).zip(board.board.draw.as_ref()) else { return Ok(None) };
    if round.time() <= draw.draw_at {
        return Err(Failure::Unsound(format!("{round} was public from {}, before joining ended", round.time())));
    }
    if !is_signature(round, draw.number.as_deref().unwrap_or_default()) {
        return Err(Failure::Unsound(format!("the number is not the signature of {round}")));
    }
    Ok(Some(round))
}

fn saved(file: &Path) -> Result<LineBoard, Failure> {
    let read = bounded_file::read(file, MAX_SMALL_FILE_BYTES).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
    read.map_err(|error| Failure::Failed(format!("cannot read a board from {}: {error}", file.display())))
}

impl From<Objection> for Failure {
    fn from(flaw: Objection) -> Self {
        if matches!(flaw, Objection::Flaw(Flaw::NotDrawn | Flaw::NotFrozen)) {
            Self::Failed(flaw.to_string())
        } else {
            Self::Unsound(flaw.to_string())
        }
    }
}
