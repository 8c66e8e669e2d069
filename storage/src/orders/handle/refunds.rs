//! The calls that find records of refunds. All skip missing and dropped history, so the caller checks for that.

use std::io;

use holdfast_inventory::{OrderRef, RefundDue};

use crate::orders::format::log_position::LogPosition;
use crate::orders::handle::order_log::OrderLog;
use crate::orders::read::refunds::StoredRefund;

impl OrderLog {
    /// The newest refund in `from..to`.
    pub fn last_refund_in(&self, from: LogPosition, to: LogPosition) -> io::Result<Option<StoredRefund>> {
        self.read(|core| core.last_refund_in(from, to))
    }

    /// The newest refund of `order` that is wanted. It reads no older one.
    pub fn last_refund_of(&self, order: OrderRef, is_wanted: impl Fn(&RefundDue) -> bool) -> io::Result<Option<StoredRefund>> {
        self.read(|core| core.last_refund_of(order, &is_wanted))
    }

    /// The log position of the oldest refund in `from..to`.
    pub fn first_refund_in(&self, from: LogPosition, to: LogPosition) -> io::Result<Option<LogPosition>> {
        self.read(|core| core.first_refund_in(from, to))
    }
}
