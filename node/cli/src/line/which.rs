//! Which line a command means: a SKU's own, or that of one of its presales.

use clap::Args;
use holdfast_client::api::{Consistency, LineBoard, Problem, ProblemType};
use holdfast_client::{Client, ClientError, LineName};

use crate::output::word;

#[derive(Clone, Debug, Args)]
pub(super) struct WhichLine {
    /// Name of the SKU, or of a sale that is in no other.
    pub(super) sku: String,
    /// The line of this presale, instead of the SKU's own.
    #[arg(long, value_name = "NAME")]
    pub(super) presale: Option<String>,
}

impl WhichLine {
    pub(super) fn name(&self) -> LineName<'_> {
        LineName::new(&self.sku, self.presale.as_deref())
    }
}

/// The arguments that name a line in a command.
pub(super) fn arguments(line: LineName<'_>) -> String {
    format!("{}{}", word(line.sku), line.presale.map_or_default(|name| format!(" --presale {name}")))
}

/// The board of a line, unless there is no such line or it has ended.
pub(super) async fn board_if_running(client: &Client, line: LineName<'_>) -> Result<Option<LineBoard>, ClientError> {
    match client.line_board(line).await {
        Err(error) if error.problem().and_then(Problem::kind) == Some(ProblemType::NoLine) => Ok(None),
        board => Ok(Some(board?).filter(|shown| !shown.board.ended)),
    }
}

/// The boards of all lines of a SKU that nobody has ended: those of its presales, and then its own.
pub(crate) async fn running(client: &Client, sku: &str) -> Result<Vec<LineBoard>, ClientError> {
    let (presales, mut boards) = (client.availability_info(sku, Consistency::Linearizable).await?.presales, Vec::new());
    for presale in presales.iter().filter(|presale| presale.waiting.is_some()) {
        boards.extend(board_if_running(client, LineName::new(sku, Some(&presale.name))).await?);
    }
    boards.extend(board_if_running(client, sku.into()).await?);
    Ok(boards)
}
