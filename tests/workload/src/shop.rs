//! The SKUs of every run.

use crate::{Scale, Ware};

/// Confirmed at once.
pub const HOT: &str = "hot";
/// Long holds. Never sells out.
pub const HELD: &str = "held";
/// Brief holds that can be confirmed late.
pub const BRIEF: &str = "brief";
/// Two units per buyer.
pub const LIMITED: &str = "limited";
/// Confirmed at once. The driver may stop its sale.
pub const SHUT: &str = "shut";
/// A few units per node, in slices.
pub const SMALL: &str = "small";
/// Very few units, which are sold out, returned and sold again.
pub const TINY: [&str; 4] = ["tiny-0", "tiny-1", "tiny-2", "tiny-3"];

/// All of them.
pub fn wares(scale: &Scale) -> Vec<Ware> {
    let Scale { stocks: [hot, brief], brief_hold_ms, .. } = *scale;
    let larger = [
        Ware::goods(HOT, hot, 0),
        // After an outage, a run ends ten minutes later, with the bonus of its brief holds. These must not end between its feed and its audits.
        Ware::goods(HELD, 20_000, 900_000),
        Ware::goods(BRIEF, brief, brief_hold_ms).confirms_late(),
        Ware::goods(LIMITED, 4_000, 0).limit(2),
        Ware::goods(SHUT, 4_000, 0).closing(),
        Ware::goods(SMALL, 150, brief_hold_ms),
    ];
    larger.into_iter().chain((0..).zip(TINY).map(|(stock, sku)| Ware::goods(sku, stock, brief_hold_ms))).collect()
}
