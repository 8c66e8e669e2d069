//! What a restore does to SKUs with a plan: it stops them, because seats that were paid for after the backup are free again.

use holdfast_inventory::Inventory;
use holdfast_node_cli::output::word;
use serde::Serialize;

use crate::limits::RESTORE_NAMED_SKUS;

/// The SKUs whose seats an operator must look at.
#[derive(Serialize)]
pub(super) struct Seats {
    /// Every SKU with a plan. All are stopped in the new cluster.
    stopped_sales: Vec<String>,
    /// Those of them that were closed or paused in the backup. Below level 16, opening one may end its pause.
    stopped_before: Vec<String>,
}

impl Seats {
    /// `state` is that of the backup.
    pub(super) fn of(state: &Inventory) -> Self {
        let mut seats = Self { stopped_sales: Vec::new(), stopped_before: Vec::new() };
        for sku in state.skus() {
            if state.seating(sku.id).is_some_and(|seating| seating.map == sku.id) {
                seats.stopped_sales.push(sku.name.as_str().to_owned());
                seats.stopped_before.extend(sku.is_stopped().then(|| sku.name.as_str().to_owned()));
            }
        }
        seats
    }

    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let stopped = self.stopped_sales.iter().take(RESTORE_NAMED_SKUS).map(|sku| {
            let (was_closed, sku) = (self.stopped_before.contains(sku), word(sku));
            let then = if was_closed {
                "before you open it. It was closed or paused already".into()
            } else {
                format!("then run `holdfast sku open {sku}`")
            };
            ("stopped sale", format!("{sku} has seats: enter the orders that were sold since, {then}"))
        });
        let more = self.stopped_sales.len().checked_sub(RESTORE_NAMED_SKUS).filter(|more| *more > 0);
        let more = more
            .map(|more| ("stopped sales", format!("{more} more with seats: --json names all, and `holdfast sku open` takes many names")));
        let lost = "enter them while their SKUs are closed, with `holdfast order import` or with `holdfast buy SKU --seats SEATS --buyer BUYER \
                    --confirm --pass hours`. An order that was replaced since is live again: add --replaces ID to its successor";
        stopped.chain(more).chain((!self.stopped_sales.is_empty()).then(|| ("lost orders", lost.to_owned()))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_skus_are_named_with_what_to_do_and_the_rest_are_counted() {
        let fields = |skus: usize| {
            Seats { stopped_sales: (0..skus).map(|sku| format!("gala-{sku}")).collect(), stopped_before: vec!["gala-1".into()] }.fields()
        };
        assert!(Seats::of(&Inventory::new()).fields().is_empty());
        let [(_, one), (_, lost)] = &fields(1)[..] else { panic!("two rows") };
        assert!(lost.contains("--confirm --pass hours") && lost.contains("--replaces"), "{lost}");
        assert!(one.starts_with("gala-0 has seats: enter") && one.ends_with("`holdfast sku open gala-0`"), "{one}");
        let many = fields(RESTORE_NAMED_SKUS + 2);
        assert!(many[1].1.ends_with("It was closed or paused already"), "{many:?}");
        assert!(many[RESTORE_NAMED_SKUS].1.starts_with("2 more") && many[RESTORE_NAMED_SKUS + 1].0 == "lost orders", "{many:?}");
    }
}
