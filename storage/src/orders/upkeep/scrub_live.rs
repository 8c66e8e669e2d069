//! Removes the texts of erased orders from the files of a running order log, from level 12 on. It needs free space for one volume.
//!
//! 1. Wait until the log has all entries up to the erasure. Pages that arrive later lose their erased texts before they are stored.
//! 2. Write the memtable, close the open database, and start a new one.
//! 3. Wait until all closed databases are sealed. Sealing removes the erased texts.
//! 4. Read each older volume, and rewrite it if a page has an erased text. No volume can be skipped: later events also name an erased
//!    order.
//! 5. When all removals of files are durable, store the index of the scrub under `SCRUBBED_KEY`.
//!
//! After a restart the node requests the scrub again, and the scrub starts over.

use std::borrow::Cow;
use std::io;
use std::sync::Arc;

use crate::disk::frame::is_damage;
use crate::orders::format::keys::{SCRUBBED_KEY, meta_item};
use crate::orders::format::masking::masked_page;
use crate::orders::layers::source::Source;
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::page_writer::write_all;
use crate::orders::shared::sealer_state::{Scrub, Sealer};
use crate::orders::start::aside;
use crate::planted::{self, Planted};

impl Sealer {
    /// Starts a scrub, if one was requested and none is running: writes the memtable and switches to a new database (steps 1 and 2 of the
    /// module's list). Returns whether a scrub was started.
    pub(crate) fn begin_scrub(&mut self, core: &OrderCore) -> io::Result<bool> {
        let memtable = core.memtable();
        let index = memtable.scrub_wanted;
        let is_due = self.scrub.is_none() && index > memtable.scrubbed && memtable.appended >= Some(index);
        drop(memtable);
        if !is_due || aside::has_pending_damage(&core.dir) {
            return Ok(false);
        }
        core.poison_on_failure(write_all(core))?;
        if self.rotate(core)? {
            self.scrub = Some(Scrub { index, unread: core.layers().volumes.iter().map(|volume| volume.number).collect() });
        }
        Ok(self.scrub.is_some())
    }

    /// Scrubs one more volume, or records that the scrub is complete if none is left (steps 4 and 5 of the module's list). All closed
    /// databases must be sealed. Returns false if no scrub runs.
    pub(crate) fn go_on_scrubbing(&mut self, core: &OrderCore) -> io::Result<bool> {
        let Some(scrub) = &self.scrub else { return Ok(false) };
        let Some(&number) = scrub.unread.last() else {
            let index = scrub.index;
            if !planted::is(Planted::ScrubbedBeforeRemoval) {
                self.remove_leftovers(core)?;
            }
            let mut memtable = core.memtable();
            memtable.put(meta_item(SCRUBBED_KEY, &index));
            (memtable.scrubbed, self.scrub) = (index, None);
            core.filled.notify_one();
            tracing::info!(index = index.0, "the order log has no text that was erased up to this index");
            return Ok(true);
        };
        // A volume that no longer exists was rewritten in the meantime, which already removed its erased texts.
        if let Some(volume) = core.layers().volumes.iter().find(|volume| volume.number == number) {
            let (erased, mut is_changed) = (core.erased(), false);
            let read = crate::in_background(|| {
                Source::Volumes(vec![Arc::clone(volume)]).each_page(&volume.span, |key, value| {
                    is_changed |= matches!(masked_page(key, value, &erased)?.1, Cow::Owned(_));
                    core.refuse_if_closed()
                })
            });
            let is_skipped = planted::is(Planted::ScrubSkipsLaterVolumes) && volume.span.start.0.0 > 0;
            match volume.health.mark_if_damaged(read) {
                Err(error) if !is_damage(&error) => return Err(error),
                Ok(()) if !is_changed || is_skipped => {}
                _ => self.reseal(core, std::slice::from_ref(volume))?,
            }
        }
        self.scrub.as_mut().and_then(|scrub| scrub.unread.pop());
        Ok(true)
    }
}
