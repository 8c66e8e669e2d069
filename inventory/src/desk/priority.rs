//! Steps of existing orders and places go before new ones, because a buyer who has paid has the most to lose.
//!
//! Steps keep their sequence among themselves, and so do all other requests. Those keep a share of each batch, so that the cancels of a
//! call-off do not stop other sales. The leader needs no such rule: it has at most one batch of each node.

use std::collections::VecDeque;

use crate::Request;
use crate::desk::Desk;
use crate::desk::limits::{NEW_ORDERS_PART, STEPS_ROOM_PART};
use crate::desk::pending::Pending;
use crate::planted::planted;

impl<W> Pending<W> {
    fn is_step(&self) -> bool {
        match self.submitted.request.bare() {
            Request::Order(_) => self.change.is_some() && self.submitted.request.options().replaces().is_some(),
            // A return must stay behind the orders that were admitted from the same slice.
            Request::Join(_) | Request::Return { .. } => false,
            _ => true,
        }
    }
}

impl<W> Desk<W> {
    /// Whether too many requests wait to take this one. Some room is reserved for steps.
    pub(super) fn is_full_for(&self, pending: &Pending<W>) -> bool {
        let most = self.config.max_waiting;
        let reserved = if pending.is_step() { 0 } else { most / STEPS_ROOM_PART };
        planted!(QueueWithoutBound => return false);
        self.queued() >= most - reserved
    }

    /// Takes the requests of the next batch. If all fit, they keep the order of their arrival.
    pub(super) fn take_batch(&mut self) -> Vec<Pending<W>> {
        let mut fitting = self.cut();
        if fitting < self.forming.len() {
            self.put_steps_first();
            fitting = self.cut();
        }
        self.forming.drain(..fitting).collect()
    }

    /// Spreads the other requests among the steps, because the limit on bytes may cut the batch anywhere.
    fn put_steps_first(&mut self) {
        if self.forming.iter().all(|pending| pending.is_step() == self.forming[0].is_step()) {
            return;
        }
        let (mut steps, mut others): (VecDeque<_>, VecDeque<_>) = self.forming.drain(..).partition(Pending::is_step);
        let in_a_row = self.config.max_batch_requests.clamp(2, NEW_ORDERS_PART) - 1;
        while !steps.is_empty() {
            self.forming.extend(steps.drain(..in_a_row.min(steps.len())));
            self.forming.extend(others.pop_front());
        }
        self.forming.append(&mut others);
    }
}
