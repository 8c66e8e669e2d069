//! Finds what has changed a draw since a board was saved.
//!
//! The board's own counts may lack something: they begin only at level 14, and a restore sets them back.

use std::collections::BTreeMap;

use holdfast_api::LineBoard;

/// The counts of `now`, raised to what the `saved` board proves.
pub(super) fn since(saved: &LineBoard, now: &LineBoard) -> BTreeMap<String, u64> {
    let differences = [
        ("hours", (saved.board.opens_at, saved.closes_at) != (now.board.opens_at, now.closes_at)),
        ("items", saved.choices.iter().map(|choice| &choice.sku).ne(now.choices.iter().map(|choice| &choice.sku))),
        ("limits", saved.settings() != now.settings()),
        ("halts", saved.halt.as_ref().map(|halt| &halt.kind) != now.halt.as_ref().map(|halt| &halt.kind)),
        ("removals", saved.removed != now.removed),
    ];
    let counted = saved.changes.iter().flatten().map(|(kind, count)| (kind.as_str(), *count));
    let proved = differences.into_iter().map(|(kind, differs)| (kind, u64::from(differs))).chain([("units", missing_units(saved, now))]);
    let mut changes = now.changes.clone().unwrap_or_default();
    for (kind, least) in proved.chain(counted).filter(|(_, least)| *least > 0) {
        let count = changes.entry(kind.to_owned()).or_default();
        *count = least.max(*count);
    }
    changes
}

/// The free units of an uncounted draw that not even the largest offers explain. Those of a sale also fall when an item closes on time.
fn missing_units(saved: &LineBoard, LineBoard { board, choices, .. }: &LineBoard) -> u64 {
    if saved.changes.is_some() || board.waiting == 0 || !choices.is_empty() {
        return 0;
    }
    saved.board.available.saturating_sub(board.available).saturating_sub(u64::from(board.served) * u64::from(board.max_quantity))
}
