//! Why stock moved. An `Adjusted` event says that only by its free text `reason`, so `apply` writes the fixed texts of this file. All
//! replicas must write the same text, so changing one requires a new level.

pub(crate) const IMPORTED_UNITS: &str = "units of an imported order";
pub(crate) const WRITTEN_OFF: &str = "returned and not restocked";
pub(crate) const HOUSE_SEATS_SOLD: &str = "house seats sold";
pub(crate) const SKU_REMOVED: &str = "SKU removed";

/// Why the stock of a SKU changed. An operator can type any reason, and so make an adjustment that looks like one of `apply`.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(test, derive(PartialEq))]
pub enum StockMove {
    /// An imported order brought its units, or unblocked its seats.
    Import,
    /// A take-back removed what an import had brought.
    TakeBack,
    /// Returned units were kept off sale. The event's reference is the id of their order.
    WriteOff,
    /// Blocked seats were unblocked for the order that took them.
    HouseSale,
    /// The SKU was removed with the stock that it had left.
    Removal,
    /// An operator adjusted the stock, or blocked or unblocked seats.
    Adjustment,
    /// An operator's adjustment that has the reason of an import, and differs from one only by its reference.
    AdjustmentLikeImport,
}

impl StockMove {
    /// Takes the fields of an [`Adjusted`](crate::EventKind::Adjusted) event.
    pub fn of(delta: i64, reason: &str, reference: Option<&str>) -> Self {
        match (reason, reference) {
            (IMPORTED_UNITS, None) if delta > 0 => Self::Import,
            (IMPORTED_UNITS, None) => Self::TakeBack,
            (IMPORTED_UNITS, Some(_)) => Self::AdjustmentLikeImport,
            (WRITTEN_OFF, Some(_)) if delta < 0 => Self::WriteOff,
            (HOUSE_SEATS_SOLD, None) => Self::HouseSale,
            (SKU_REMOVED, None) => Self::Removal,
            _ => Self::Adjustment,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Spells the texts out, because stored history has them.
    #[test]
    fn the_stored_reasons_keep_their_meaning() {
        for (delta, reason, reference, meaning) in [
            (2, "units of an imported order", None, StockMove::Import),
            (-2, "units of an imported order", None, StockMove::TakeBack),
            (2, "units of an imported order", Some("note 7"), StockMove::AdjustmentLikeImport),
            (-1, "returned and not restocked", Some("an order's id"), StockMove::WriteOff),
            (-1, "returned and not restocked", None, StockMove::Adjustment),
            (1, "house seats sold", None, StockMove::HouseSale),
            (-9, "SKU removed", None, StockMove::Removal),
            (5, "delivery", Some("note 7"), StockMove::Adjustment),
        ] {
            assert_eq!(StockMove::of(delta, reason, reference), meaning, "{reason}");
        }
    }
}
