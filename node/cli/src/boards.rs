//! Reads the boards of the lines that run, for the commands about lines, SKUs and imports.

use holdfast_client::api::{Consistency, LineBoard, Problem, ProblemType};
use holdfast_client::{Client, ClientError, LineName};

/// The board of a line, unless there is no such line or it has ended.
pub(crate) async fn board_if_running(client: &Client, line: LineName<'_>) -> Result<Option<LineBoard>, ClientError> {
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
