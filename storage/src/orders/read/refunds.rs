//! Finds the records of refunds. They are rare among millions of orders, so the database indexes each one under its log position.

use std::io;
use std::sync::Arc;

use holdfast_inventory::{OrderRef, RefundDue, Stamp};

use super::later::LaterReader;
use crate::orders::format::keys::{Later, log_position_of, refund_key};
use crate::orders::format::log_position::{END, LogPosition};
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
        let (refund, stamp) = self.event_at(log_position, |kind| kind.refund().cloned())?;
        Ok(Some(StoredRefund { log_position, stamp, refund }))
    }

    pub(crate) fn last_refund_of(&self, order: OrderRef, is_wanted: &dyn Fn(&RefundDue) -> bool) -> io::Result<Option<StoredRefund>> {
        if order.index < self.begin().0 {
            return Ok(None);
        }
        let later: Vec<LogPosition> = LaterReader::new(Later::Options).log_positions(self, order, END)?.collect();
        for log_position in later.into_iter().rev() {
            let (refund, stamp) = self.event_at(log_position, |kind| Some(kind.refund().cloned()))?;
            if let Some(refund) = refund.filter(|refund| is_wanted(refund)) {
                return Ok(Some(StoredRefund { log_position, stamp, refund }));
            }
        }
        Ok(None)
    }

    pub(crate) fn first_refund_in(&self, from: LogPosition, to: LogPosition) -> io::Result<Option<LogPosition>> {
        let found = if from < to { self.first_in(&refund_key(from), &refund_key(to))? } else { None };
        found.map(|(key, _)| log_position_of(&key)).transpose()
    }
}
