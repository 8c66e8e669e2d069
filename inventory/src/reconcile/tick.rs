//! Logs ticks when nothing else is logged, so that holds expire and old records are forgotten.
//!
//! The cluster clock must also advance while buyers send requests: a client treats a refusal as final once the refusal's stamp is past
//! the `Apply-Before` of all its earlier attempts. When nothing sells, no entry would advance the clock. So the leader's runtime also
//! logs one tick a second for as long as requests arrive.

use crate::reconcile::{Action, Reconciler, Stock};
use crate::{Command, MonotonicTime, Stamp};

impl Reconciler {
    /// Proposes a tick: soon if anything is due, periodically while a hold or a waiting line has a future deadline, and rarely
    /// otherwise.
    pub(super) fn tick(&mut self, now: MonotonicTime, stamp: Stamp, stock: &impl Stock, actions: &mut Vec<Action>) {
        let config = &self.config;
        let pause = match stock.next_deadline() {
            Some(deadline) if deadline <= stamp => config.tick_at_least,
            // Records are due to be forgotten, so tick often: one entry forgets only a bounded number of them, and all idempotency keys of
            // a sale expire together.
            _ if stock.next_forgetting().is_some_and(|due| due <= stamp) => config.tick_at_least,
            Some(_) => config.tick_while_held,
            None => config.tick_idle,
        };
        if self.last_tick.is_none_or(|last| now >= last.after(pause)) {
            self.last_tick = Some(now);
            actions.push(Action::Propose(Command::Tick));
        }
    }
}
