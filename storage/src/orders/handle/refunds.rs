//! The calls that find records of refunds. Both skip missing and dropped history, so the caller checks for that.

use std::io;

use crate::orders::format::log_position::LogPosition;
use crate::orders::handle::order_log::OrderLog;
use crate::orders::read::refunds::StoredRefund;

impl OrderLog {
    /// The newest refund in `from..to`.
    pub fn last_refund_in(&self, from: LogPosition, to: LogPosition) -> io::Result<Option<StoredRefund>> {
        self.read(|core| core.last_refund_in(from, to))
    }

    /// The log position of the oldest refund in `from..to`.
    pub fn first_refund_in(&self, from: LogPosition, to: LogPosition) -> io::Result<Option<LogPosition>> {
        self.read(|core| core.first_refund_in(from, to))
    }
}
