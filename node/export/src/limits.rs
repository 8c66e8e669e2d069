//! Bounds of a report.

/// Most steps of a timeline in which something has changed.
pub(crate) const MAX_STEPS: usize = 200;
/// The lengths of a step from a tenth of a second to a week, each a multiple of the one before. After the last they double.
pub(crate) const STEPS_MS: [u64; 9] = [100, 1_000, 10_000, 60_000, 600_000, 3_600_000, 21_600_000, 86_400_000, 604_800_000];
/// The ends of the bars for the time to payment, in seconds. None has more than two digits that are not zero, so rounding moves no order.
pub(crate) const PAYMENT_BAR_SECONDS: [u64; 7] = [10, 30, 60, 120, 300, 600, 1_800];
/// Most changes of stock that a report lists.
pub(crate) const MAX_ADJUSTMENTS: usize = 200;
/// The longest rush of a sale.
pub(crate) const RUSH_WITHIN_MS: u64 = 3_600_000;
/// The shortest step of a rush. It is one of [`STEPS_MS`].
pub(crate) const RUSH_STEP_MS: u64 = 1_000;
