//! Logs ticks when nothing else is logged, so that holds expire and old records are forgotten.
//!
//! The cluster clock also has to advance while buyers ask: a client takes a refusal for final once the refusal's stamp is past the
//! `Apply-Before` of all its earlier attempts. When nothing sells, no entry would advance the clock. So the leader's runtime also logs one
//! tick a second while buyers ask, and none while nobody does.

use crate::reconcile::{Action, Reconciler, Stock};
use crate::{Command, Moment, Stamp};

impl Reconciler {
    /// Proposes a tick: soon if anything is due, at times while a hold or a line will be, and rarely otherwise.
    pub(super) fn tick(&mut self, now: Moment, stamp: Stamp, stock: &impl Stock, actions: &mut Vec<Action>) {
        let config = &self.config;
        let pause = match stock.next_deadline() {
            Some(deadline) if deadline <= stamp => config.tick_at_least,
            // An entry forgets a bounded number of records, and all keys of a sale come due together.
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
