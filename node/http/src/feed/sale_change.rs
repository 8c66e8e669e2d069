//! The feed's events for pauses, postponements and call-offs.
//!
//! The order log has these only as audit entries. Their words are replicated state, so they are as stable as a format, and every level that
//! knows a pause has them.

use std::io;

use holdfast_api::FeedChange;
use holdfast_inventory::{AuditEntry, AuditResult, LogIndex, SkuId};

use super::item::{ItemKind, Reported};
use crate::app::{App, MissingHistory};
use crate::port::Port;

/// Converts the audit entry of the log entry `index` for the feed.
pub(super) fn reported<P: Port>(app: &App<P>, index: LogIndex, entry: &AuditEntry, lacks: &MissingHistory) -> io::Result<Reported> {
    let Some(change) = change(entry) else { return Ok(Reported::Nothing) };
    let is_retired = is_retired(app, &entry.action.on, index, lacks)?;
    Ok(is_retired.map_or(Reported::ContentMissing, |is_retired| {
        Reported::Event(ItemKind::Stock { change: Box::new(change), is_retired, moved: None })
    }))
}

fn change(AuditEntry { action, result, .. }: &AuditEntry) -> Option<FeedChange> {
    let sku = (*result == AuditResult::Done).then(|| action.on.to_string())?;
    Some(match &*action.what {
        "sku pause" => FeedChange::sale_paused(sku),
        "sku resume" => FeedChange::sale_resumed(sku),
        "sku call-off" => FeedChange::sale_called_off(sku),
        // A detail names the pause or the call-off that stays.
        "sku open" if action.detail.is_empty() => FeedChange::sale_reopened(sku),
        "sku postpone" => FeedChange::sale_postponed(sku, action.detail.strip_prefix("opens_at=")?.split(',').next()?.parse().ok()?),
        _ => return None,
    })
}

/// Whether the SKU that had this name at `index` is retired or removed by now. `None` while the history that would show it is missing.
fn is_retired<P: Port>(app: &App<P>, name: &str, index: LogIndex, lacks: &MissingHistory) -> io::Result<Option<bool>> {
    {
        let inventory = app.port.inventory();
        let Some(SkuId(live)) = inventory.sku_id(name) else { return Ok(Some(true)) };
        let mut older = (0..live).filter_map(|id| inventory.sku_or_removed(SkuId(id)));
        match older.rfind(|sku| sku.changed_at > index && sku.name.as_str() == name) {
            Some(sku) if sku.retired => {}
            removed => return Ok(Some(removed.is_some())),
        }
    }
    // A retired SKU of this name has changed since. Only the audit log tells whether that was its retirement or a later cancel.
    let retires =
        |entry: &AuditEntry| entry.result == AuditResult::Done && &*entry.action.what == "sku retire" && &*entry.action.on == name;
    let (mut before, lost) = (None, lacks.lost());
    loop {
        let Some(page) = app.port.orders().audit_entries(before, usize::MAX, &lost)? else { return Ok(None) };
        if let Some(found) = page.iter().find(|stored| stored.index <= index || retires(&stored.audit_entry)) {
            return Ok(Some(found.index > index));
        }
        let Some(oldest) = page.last() else { return Ok(Some(false)) };
        before = Some(oldest.index);
    }
}
