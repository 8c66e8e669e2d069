//! Finds the records of refunds. They are rare among millions of orders, so the database indexes each one under its log position.

use std::io;
use std::sync::Arc;

use holdfast_inventory::{EventKind, RefundDue, Stamp};

use crate::orders::format::keys::{log_position_of, refund_key};
use crate::orders::format::log_position::LogPosition;
use crate::orders::shared::core::OrderCore;

/// The record of a refund, as read from the order log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredRefund {
    /// The log position of its event.
    pub log_position: LogPosition,
    /// Cluster time of its event.
    pub stamp: Stamp,
    /// The record.
    pub refund: Arc<RefundDue>,
}

impl OrderCore {
    pub(crate) fn last_refund_in(&self, from: LogPosition, to: LogPosition) -> io::Result<Option<StoredRefund>> {
        let from = from.max(self.begin());
        let found = if from < to { self.last_in(&refund_key(from), &refund_key(to))? } else { None };
        let Some(log_position) = found.map(|(key, _)| log_position_of(&key)).transpose()? else { return Ok(None) };
        let (refund, stamp) =
            self.event_at(log_position, |kind| if let EventKind::RefundDue(refund) = kind { Some(refund) } else { None })?;
        Ok(Some(StoredRefund { log_position, stamp, refund }))
    }

    pub(crate) fn first_refund_in(&self, from: LogPosition, to: LogPosition) -> io::Result<Option<LogPosition>> {
        let found = if from < to { self.first_in(&refund_key(from), &refund_key(to))? } else { None };
        found.map(|(key, _)| log_position_of(&key)).transpose()
    }
}
