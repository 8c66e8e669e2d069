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
    /// Those of them that an operator had stopped before the backup.
    stopped_before: Vec<String>,
    #[serde(skip)]
    has_train: bool,
}

impl Seats {
    /// `state` is that of the backup.
    pub(super) fn of(state: &Inventory) -> Self {
        let mut seats = Self { stopped_sales: Vec::new(), stopped_before: Vec::new(), has_train: false };
        for sku in state.skus() {
            if let Some(seating) = state.seating(sku.id).filter(|seating| seating.map == sku.id) {
                seats.stopped_sales.push(sku.name.as_str().to_owned());
                seats.stopped_before.extend(sku.stopped.map(|_| sku.name.as_str().to_owned()));
                seats.has_train |= seating.is_train();
            }
        }
        seats
    }

    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let stopped = self.stopped_sales.iter().take(RESTORE_NAMED_SKUS).map(|sku| {
            let (was_closed, sku) = (self.stopped_before.contains(sku), word(sku));
            let then =
                if was_closed { "before you open it. It was closed already".into() } else { format!("then run `holdfast sku open {sku}`") };
            ("stopped sale", format!("{sku} has seats: block those that were sold since, {then}"))
        });
        let more = self.stopped_sales.len().checked_sub(RESTORE_NAMED_SKUS).filter(|more| *more > 0);
        let more = more
            .map(|more| ("stopped sales", format!("{more} more with seats: --json names all, and `holdfast sku open` takes many names")));
        let trains = "a seat that has an order on any leg cannot be blocked: open its SKU and order it again by name before buyers return";
        let lost = "after opening, enter each lost order on the seats that you blocked: `holdfast buy SKU --seats SEATS --buyer BUYER --house \
                    --confirm`. Until then they look like house seats";
        let replaced = "orders that were replaced since the backup are live again: repeat each change with `holdfast buy --replaces ID`, and \
                        with --house if you blocked its new seats";
        let changes = [("lost orders", lost), ("replacements", replaced)].into_iter().filter(|_| !self.stopped_sales.is_empty());
        stopped
            .chain(more)
            .chain(changes.map(|(name, advice)| (name, advice.to_owned())))
            .chain(self.has_train.then(|| ("trains", trains.to_owned())))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_skus_are_named_with_what_to_do_and_the_rest_are_counted() {
        let fields = |skus: usize, has_train| {
            Seats { stopped_sales: (0..skus).map(|sku| format!("gala-{sku}")).collect(), stopped_before: vec!["gala-1".into()], has_train }
                .fields()
        };
        assert!(Seats::of(&Inventory::new()).fields().is_empty());
        let [(_, one), (_, lost), (_, replaced)] = &fields(1, false)[..] else { panic!("three rows") };
        assert!(lost.contains("--house --confirm") && replaced.contains("--replaces"), "{lost} {replaced}");
        assert!(one.starts_with("gala-0 has seats: block") && one.ends_with("`holdfast sku open gala-0`"), "{one}");
        let many = fields(RESTORE_NAMED_SKUS + 2, true);
        assert!(many[1].1.ends_with("It was closed already"), "{many:?}");
        assert!(many[RESTORE_NAMED_SKUS].1.starts_with("2 more") && many[RESTORE_NAMED_SKUS + 3].0 == "trains", "{many:?}");
    }
}
