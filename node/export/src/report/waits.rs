//! The times from hold to payment. They are rounded up to two digits, so a million take a few hundred counters.

use std::collections::BTreeMap;

use holdfast_api::{PaymentBar, PaymentTimes};

use crate::limits::PAYMENT_BAR_SECONDS;

#[derive(Default)]
pub(super) struct Waits {
    orders_by_ms: BTreeMap<u64, u64>,
    longest_ms: u64,
}

impl Waits {
    pub(super) fn add(&mut self, ms: u64) {
        let unit = 10_u64.pow(ms.checked_ilog10().unwrap_or(0).saturating_sub(1));
        *self.orders_by_ms.entry(ms.div_ceil(unit).saturating_mul(unit)).or_default() += 1;
        self.longest_ms = self.longest_ms.max(ms);
    }

    pub(super) fn times(&self) -> Option<PaymentTimes> {
        let mut times = PaymentTimes::default();
        (times.median_ms, times.p90_ms, times.longest_ms) = (self.percentile(50)?, self.percentile(90)?, self.longest_ms);
        let mut from = 0;
        for up_to_ms in PAYMENT_BAR_SECONDS.iter().map(|seconds| Some(seconds * 1_000)).chain([None]) {
            let (mut bar, to) = (PaymentBar::default(), up_to_ms.unwrap_or(u64::MAX));
            (bar.up_to_ms, bar.orders) = (up_to_ms, self.orders_by_ms.range(from..=to).map(|(_, orders)| orders).sum());
            times.spread.push(bar);
            from = to.saturating_add(1);
        }
        Some(times)
    }

    fn percentile(&self, percent: u64) -> Option<u64> {
        let (wanted, mut seen) = ((self.orders_by_ms.values().sum::<u64>() * percent).div_ceil(100), 0);
        let (ms, _) = self.orders_by_ms.iter().find(|(_, orders)| {
            seen += **orders;
            seen >= wanted
        })?;
        Some(self.longest_ms.min(*ms))
    }
}
