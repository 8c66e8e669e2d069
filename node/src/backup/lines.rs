//! What a restore does to the lines of a backup: it stops their sales, and their draws are made again.

use holdfast_api::Time;
use holdfast_inventory::Inventory;
use holdfast_node_cli::output::{counted, word};
use serde::Serialize;

/// The lines that an operator must look at.
#[derive(Default, Serialize)]
pub(super) struct Lines {
    /// SKUs whose sale the restore stops. Those that were closed or paused before are not among them.
    stopped_sales: Vec<String>,
    /// Draws that the backup does not have. The old cluster may have made and published them.
    pending_draws: Vec<PendingDraw>,
}

#[derive(Serialize)]
struct PendingDraw {
    sku: String,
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
        for (sku, board) in state.skus().filter_map(|sku| Some((sku, state.board(sku.id).filter(|board| !board.ended)?))) {
            let name = sku.name.as_str().to_owned();
            if let (Some(at), None) = (board.terms.order.draw_at(), &board.drawn) {
                let (tickets, frozen) = (board.frozen.unwrap_or(board.joined), board.frozen.is_some());
                lines.pending_draws.push(PendingDraw { sku: name.clone(), draw_at: Time(at.0), tickets, frozen });
            }
            lines.stopped_sales.extend((!sku.is_stopped()).then_some(name));
        }
        lines
    }

    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let stopped = self.stopped_sales.iter().map(|sku| {
            let sku = word(sku);
            ("stopped sale", format!("{sku} has a line: confirm its paid offers, then run `holdfast sku open {sku}`"))
        });
        let pending = self.pending_draws.iter().map(|PendingDraw { sku, draw_at, tickets, frozen }| {
            let (sku, tickets) = (word(sku), counted((*tickets).into(), "ticket"));
            let risk = if *frozen {
                "if the old cluster has drawn it, enter the same number, or the winners change"
            } else {
                "later joins are lost, so the winners may differ from those that the old cluster has drawn"
            };
            ("pending draw", format!("{sku} at {draw_at}, with {tickets}: {risk}"))
        });
        stopped.chain(pending).collect()
    }
}
