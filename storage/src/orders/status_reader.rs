//! Looks up the current statuses of many orders.

use std::io;

use holdfast_inventory::OrderRef;

use super::core::OrderCore;
use super::statuses::{ByOrder, StatusV1, group_of, put_newest, stored};

impl OrderCore {
    /// All statuses of a group. Reads memory first: the writer drops an item from memory only when the database has it.
    fn statuses_of(&self, group: OrderRef) -> io::Result<ByOrder> {
        let mut statuses = self.memtable().statuses_of(group);
        for (order, status) in stored(&self.items, group)? {
            put_newest(&mut statuses, order, status);
        }
        Ok(statuses)
    }
}

/// Looks up statuses in the order of history: those of a group are read together, at the first look-up.
#[derive(Default)]
pub(crate) struct StatusReader {
    group: Option<(OrderRef, ByOrder)>,
}

impl StatusReader {
    /// The order's status, if it changed.
    pub(crate) fn status(&mut self, core: &OrderCore, order: OrderRef) -> io::Result<Option<StatusV1>> {
        let group = group_of(order);
        let statuses = match self.group.take() {
            Some((of, statuses)) if of == group => statuses,
            _ => core.statuses_of(group)?,
        };
        let status = statuses.get(&order).copied();
        self.group = Some((group, statuses));
        Ok(status)
    }
}
