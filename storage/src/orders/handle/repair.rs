//! Gets history back without a peer.

use std::io;

use super::order_log::OrderLog;
use crate::disk::frame::is_damage;
use crate::limits::{MISSING_RANGES, SALVAGE_BLOCK_BYTES};
use crate::orders::format::log_position::Missing;
use crate::orders::layers::all::Layers;
use crate::orders::shared::sealer_state::Salvage;
use crate::orders::upkeep::backfill::PageBlock;

impl OrderLog {
    /// Keeps those pages of `block` that are missing, and returns whether there were any. A bad block is `InvalidData` or `InvalidInput`,
    /// and changes nothing. `StorageFull` if the pages would take the node's reserve. Blocks.
    pub fn fill(&self, block: &PageBlock) -> io::Result<bool> {
        self.core().fill(block)
    }

    /// Does at once what a running node does over time: reads all history, turns damage into gaps, and fills gaps from the files that were
    /// set aside. It may write volumes at any level, so call it only on a copy that no node will use. Blocks.
    pub fn repair_copy(&self) -> io::Result<()> {
        let core = self.core();
        for _ in 0..MISSING_RANGES {
            if !self.read_all().is_err_and(|error| is_damage(&error)) {
                break;
            }
            core.form.allow_packs();
            core.form.allow_volumes();
            while core.seal()? {}
            let (_sealer, layers) = (core.sealer(), core.layers());
            core.publish(Layers { damaged: Vec::new(), closed: layers.waiting().cloned().collect(), ..Layers::clone(&layers) });
        }
        let (_sealer, mut salvage) = (core.sealer(), Salvage::default());
        salvage.begin_if_due(core);
        while salvage.step(core)? {}
        Ok(())
    }

    fn read_all(&self) -> io::Result<()> {
        let (mut next, last) = (Some(self.core().begin()), self.appended_index().unwrap_or_default());
        while let Some(from) = next {
            let behind_gap = || self.missing().iter().map(Missing::end).find(|end| *end > from);
            next = self.pages(from, last, SALVAGE_BLOCK_BYTES)?.map_or_else(behind_gap, |block| block.next);
        }
        Ok(())
    }
}
