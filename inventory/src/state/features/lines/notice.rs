//! `SetNotice`: posts or clears the notice of a waiting line. A repeated command has no effect, so the notice keeps its time.

use super::phase::LineName;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{Notice, SkuDone, SkuId, SkuRefusal, is_notice_text};

impl Inventory {
    /// The notice of a line. It ends with the line.
    pub fn notice(&self, line: impl LineName) -> Option<&Notice> {
        self.line(line)?.notice.as_ref()
    }

    pub(in crate::state) fn set_notice(
        &mut self,
        cx: &mut EntryContext,
        sku: SkuId,
        presale: Option<&str>,
        text: Option<&str>,
    ) -> Result<SkuDone, SkuRefusal> {
        let version = self.skus.get(sku).ok_or(SkuRefusal::Unknown)?.version;
        if !text.is_none_or(is_notice_text) {
            return Err(SkuRefusal::OutOfBounds);
        }
        let id = self.line_id(sku, presale).filter(|id| self.has_open_line(*id)).ok_or(SkuRefusal::NoLine)?;
        let replayed = self.notice(id).map(|notice| &*notice.text) == text;
        if !replayed {
            let notice = text.map(|text| Notice { text: text.into(), posted_at: cx.clock });
            self.change_line(cx, id, |line| line.notice = notice);
        }
        Ok(SkuDone { sku, version, replayed, index: cx.index })
    }
}
