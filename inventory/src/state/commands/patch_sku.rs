//! `PatchSku`: changes a SKU's settings, if the caller has seen their latest version. Accepted orders do not change, but a later extension
//! or late confirm uses the new settings.

use crate::command::RELEASED_TITLE_CHARS;
use crate::state::entry::EntryContext;
use crate::state::{Inventory, Sku};
use crate::{Level, MAX_TITLE_CHARS, Mode, Params, PatchSku, Settings, SettingsPatch, SkuDone, SkuOptions, SkuRefusal, Version};

impl Inventory {
    pub(in crate::state) fn patch_sku(
        &mut self,
        cx: &mut EntryContext,
        patch: &PatchSku,
        options: &SkuOptions,
    ) -> Result<SkuDone, SkuRefusal> {
        let (settings, version) = self.validate_patch(patch, options)?;
        let (from, to) = (self.skus.get(patch.sku).and_then(Sku::sale), settings.options.sale());
        let had_opened = self.skus.get(patch.sku).is_some_and(|sku| sku.settings.opens_at <= Some(cx.clock));
        if let Some(opens_at) = settings.opens_at.filter(|opens_at| had_opened && *opens_at > cx.clock) {
            self.keep_offers(cx, patch.sku, opens_at)?;
        }
        // Validation is done: change the state.
        if from != to {
            self.note_move(patch.sku, (from, to), cx.index);
            self.set_mode(cx, &[patch.sku], Mode::Pooled);
            from.and_then(|from| self.touch(cx, from, |_| ()));
            self.note_in_sale(patch.sku, from, false);
            self.note_in_sale(patch.sku, to, true);
        }
        self.touch(cx, patch.sku, |sku| sku.version = version);
        self.skus.set_settings(patch.sku, settings);
        self.follow_opening(patch.sku);
        Ok(SkuDone { sku: patch.sku, version, replayed: false, index: cx.index })
    }

    fn validate_patch(&self, patch: &PatchSku, options: &SkuOptions) -> Result<(Settings, Version), SkuRefusal> {
        let sku = self.skus.get(patch.sku).ok_or(SkuRefusal::Unknown)?;
        let settings = patched(&sku.settings, &patch.settings, options);
        if !settings_in_bounds(self.level, self.params(), &settings) {
            return Err(SkuRefusal::OutOfBounds);
        }
        if patch.if_version != sku.version {
            return Err(SkuRefusal::VersionStale { version: sku.version });
        }
        self.validate_by_sales(Some(sku), &patch.settings, &settings)?;
        self.validate_change_by_maps(sku, &settings.options)?;
        self.validate_settings_by_line(sku, &settings)?;
        Ok((settings, Version(sku.version.0 + 1)))
    }
}

/// Returns a copy of `settings` with the changes in `patch` and `options` applied.
pub(in crate::state) fn patched(settings: &Settings, patch: &SettingsPatch, options: &SkuOptions) -> Settings {
    Settings {
        title: patch.title.clone().unwrap_or_else(|| settings.title.clone()),
        opens_at: patch.opens_at.unwrap_or(settings.opens_at),
        closes_at: patch.closes_at.unwrap_or(settings.closes_at),
        per_buyer_limit: patch.per_buyer_limit.unwrap_or(settings.per_buyer_limit),
        hold_ttl: patch.hold_ttl.unwrap_or(settings.hold_ttl),
        late_confirm: patch.late_confirm.unwrap_or(settings.late_confirm),
        options: settings.options.changed(options),
    }
}

/// Whether a SKU's settings are valid. A SKU whose per-buyer limit is zero, or whose opening hours end before they begin, would never sell,
/// so both are refused as mistakes.
pub(in crate::state) fn settings_in_bounds(level: Level, params: &Params, settings: &Settings) -> bool {
    let most_chars = if level >= Level::LONG_TEXTS { MAX_TITLE_CHARS } else { RELEASED_TITLE_CHARS };
    let hours = settings.opens_at.zip(settings.closes_at).is_none_or(|(opens_at, closes_at)| opens_at < closes_at);
    let title = settings.title.as_ref().is_none_or(|title| title.chars().count() <= most_chars);
    let holds = settings.hold_ttl.max(settings.longest_hold()) <= params.max_hold_ttl;
    hours && title && holds && settings.options.is_well_formed() && settings.per_buyer_limit != Some(0)
}
