//! Reports the sender's position in the feed to the cluster, so that an alert fires if the sender dies or falls behind.

use std::time::Duration;

use holdfast_api::WebhookReport;
use tokio::sync::watch;

use super::cursor::Saved;
use super::limits::{REPORT_EVERY, REPORTS_WITHIN};
use crate::failure::Failure;
use crate::member::addresses::MemberAddresses;
use crate::monitor::millis;

/// Sends the periodic reports that keep this sender's monitor in the cluster up to date.
pub(super) struct Reports {
    pub(super) name: String,
    pub(super) within: Duration,
    pub(super) sales: bool,
    pub(super) refunds: bool,
}

impl Reports {
    /// Periodically reports the saved cursor, at which a restarted sender would resume. Deliveries continue if a report fails.
    pub(super) async fn run(&self, members: &MemberAddresses, saved: watch::Receiver<Saved>) -> ! {
        let mut has_failed = false;
        loop {
            let cursor = saved.borrow().clone();
            let mut report = WebhookReport::new(self.name.clone(), cursor.cluster.clone(), cursor.next().to_string(), millis(self.within));
            (report.sales, report.refunds) = (self.sales, self.refunds);
            let error = members.client().report_webhook(&report).await.err();
            if let (false, Some(error)) = (std::mem::replace(&mut has_failed, error.is_some()), error) {
                tracing::warn!("the cluster has not recorded this sender's position: {}", Failure::from(error).detail());
            }
            tokio::time::sleep(REPORT_EVERY.min(self.within / REPORTS_WITHIN)).await;
        }
    }
}
