//! `SetNotice`: posts or clears the notice of a waiting line. A repeated command has no effect, so the notice keeps its time.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{Notice, SkuDone, SkuId, SkuRefusal, is_notice_text};

impl Inventory {
    /// The notice of a SKU's line. It ends with the line.
    pub fn notice(&self, sku: SkuId) -> Option<&Notice> {
        self.lines.get(sku)?.notice.as_ref()
    }

    pub(in crate::state) fn set_notice(&mut self, cx: &mut EntryContext, sku: SkuId, text: Option<&str>) -> Result<SkuDone, SkuRefusal> {
        let version = self.skus.get(sku).ok_or(SkuRefusal::Unknown)?.version;
        if !text.is_none_or(is_notice_text) {
            return Err(SkuRefusal::OutOfBounds);
        }
        self.lines.running(sku).ok_or(SkuRefusal::NoLine)?;
        let replayed = self.notice(sku).map(|notice| &*notice.text) == text;
        if !replayed {
            let notice = text.map(|text| Notice { text: text.into(), posted_at: cx.clock });
            self.change_line(cx, sku, |line| line.notice = notice);
        }
        Ok(SkuDone { sku, version, replayed, index: cx.index })
    }
}
