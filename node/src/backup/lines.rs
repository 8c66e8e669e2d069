//! The draws that a restored cluster makes again.

use holdfast_api::Time;
use holdfast_inventory::Inventory;
use holdfast_node_cli::output::{counted, word};
use serde::Serialize;

/// The lines that an operator must look at.
#[derive(Default, Serialize)]
pub(super) struct Lines {
    /// Draws that the backup does not have. The old cluster may have made and published them.
    pending_draws: Vec<PendingDraw>,
}

#[derive(Serialize)]
struct PendingDraw {
    sku: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    presale: Option<Box<str>>,
    draw_at: Time,
    /// Tickets that the backup has in the draw.
    tickets: u32,
    /// Whether no ticket can enter any more. Only another number then changes the draw.
    frozen: bool,
}

impl Lines {
    /// `state` is that of the backup.
    pub(super) fn of(state: &Inventory) -> Self {
        let mut lines = Self::default();
        for (line, at) in state.pending_draws() {
            let Some((sku, board)) = state.sku(line.sku).zip(state.board(line)) else { continue };
            let (tickets, frozen) = (board.frozen.unwrap_or(board.joined), board.frozen.is_some());
            lines.pending_draws.push(PendingDraw {
                sku: sku.name.to_string(),
                presale: board.presale,
                draw_at: Time(at.0),
                tickets,
                frozen,
            });
        }
        lines
    }

    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let pending = self.pending_draws.iter().map(|PendingDraw { sku, presale, draw_at, tickets, frozen }| {
            let (sku, tickets) = (word(sku), counted((*tickets).into(), "ticket"));
            let risk = if *frozen {
                "if the old cluster has drawn it, enter the same number, or the winners change"
            } else {
                "later joins are lost, so the winners may differ from those that the old cluster has drawn"
            };
            let presale = presale.as_ref().map_or_default(|name| format!(" --presale {name}"));
            ("pending raffle", format!("{sku}{presale} at {draw_at}, with {tickets}: {risk}"))
        });
        pending.collect()
    }
}
