//! Applies an entry: advances the cluster clock, removes expired holds and records, runs the command, lets the features react, records
//! notices such as "sold out", and updates the digest.
//!
//! `Inventory::run` dispatches the commands that nodes propose. Operator commands go to the dispatcher in `commands`.

use super::entry::{EntryContext, Touched};
use super::limits::MAX_SWEPT;
use super::{Inventory, hooks};
use crate::planted::{self, planted};
use crate::state::ledger::sku::Sku;
use crate::{
    Applied, BatchApplied, BatchResult, Command, CommandOutcome, Entry, EventKind, Level, LogIndex, Membership, SessionOpened, SkuId,
};

impl Inventory {
    /// Applies the entry at `index`. Never fails: every command that decodes has an outcome, which may be a refusal.
    ///
    /// # Panics
    /// If `index` is not above the last applied index, or if a SKU's units no longer add up to its stock: continuing would oversell.
    pub fn apply(&mut self, index: LogIndex, entry: &Entry<'_>) -> Applied {
        assert!(index > self.last_index, "entries are applied in order: {index} after {}", self.last_index);
        let stamp = match entry {
            Entry::Command(stamp, _) => *stamp,
            Entry::Blank | Entry::Members(_) | Entry::Membership(_) => self.clock,
        };
        let before = self.clock;
        self.clock = before.max(stamp);
        let mut cx = EntryContext::new(index, self.clock);
        let outcome = match entry {
            Entry::Blank => CommandOutcome::Done,
            Entry::Members(members) => self.set_members(&mut cx, Membership::of_voters(members)),
            Entry::Membership(membership) => self.set_members(&mut cx, membership.clone()),
            Entry::Command(_, command) => {
                hooks::time_passed(self, &cx, before, command);
                self.sweep(&mut cx);
                let outcome = self.run(&mut cx, command);
                self.touch_sales(&mut cx);
                hooks::end_of_command(self, &mut cx, command);
                outcome
            }
        };
        self.conclude(cx, outcome)
    }

    fn run(&mut self, cx: &mut EntryContext, command: &Command<'_>) -> CommandOutcome {
        if let Some((command, level)) = command.to_operator_command() {
            return self.without_author(cx, &command, level);
        }
        match command {
            Command::Bootstrap(bootstrap) => self.bootstrap(bootstrap),
            Command::By { who, command } => self.by(cx, who, command),
            _ if !self.is_bootstrapped => outcome_before_bootstrap(command),
            Command::OpenSession(open) => CommandOutcome::SessionOpened(self.open_session(cx, *open)),
            Command::CloseSession { session } => self.close_session(cx, *session),
            Command::Batch(batch) => CommandOutcome::Batch(self.batch(cx, batch)),
            Command::Grant(grants) => self.grant(cx, grants),
            Command::SetMode { skus, mode } => self.set_mode(cx, skus, *mode),
            Command::Tick => self.tick(cx),
            Command::SkipTime { .. } => CommandOutcome::Done,
            Command::RaiseWithMembers { to, records } => self.raise_with_members(*to, records),
            _ => unreachable!("all other commands are those of operators"),
        }
    }

    /// Expires holds and forgets records whose time has run out, up to a bound per entry. Runs before the command, because the command may
    /// need the units of expired holds.
    fn sweep(&mut self, cx: &mut EntryContext) {
        let most = self.params().sweep_per_entry.clamp(1, MAX_SWEPT);
        // A catch-up keeps the keys of its partial returns, because it may be repeated however long it takes.
        let unless_catching_up = if self.restores.is_catching_up() { 0 } else { most };
        self.expire_holds(cx, unless_catching_up);
        if !self.keeps_orders_for_steps() {
            self.forget_keys(cx, most);
            self.forget_orders(cx, most);
        }
        self.forget_adjustments(cx, most);
        self.forget_parts(cx, unless_catching_up);
    }

    fn tick(&mut self, cx: &mut EntryContext) -> CommandOutcome {
        self.note_time(cx);
        self.forget_buyers(cx);
        CommandOutcome::Done
    }

    /// Changes a SKU and marks it as *touched* by this entry. At the end of the entry, the unit counts of each touched SKU are checked and
    /// added to the digest. An entry changes a SKU only through this function, or through `EntryContext::touch` if it may be retired.
    pub(super) fn touch<R>(&mut self, cx: &mut EntryContext, id: SkuId, change: impl FnOnce(&mut Sku) -> R) -> Option<R> {
        self.skus.get_mut(id).map(|sku| change(cx.touch(sku)))
    }

    fn conclude(&mut self, mut cx: EntryContext, outcome: CommandOutcome) -> Applied {
        cx.touched.sort_unstable_by_key(|touched| touched.sku);
        planted!(HashOrder => planted::shuffle(&mut cx.touched));
        let touched = std::mem::take(&mut cx.touched);
        for Touched { sku: id, available_before } in &touched {
            let Some(sku) = self.skus.record(*id) else { continue };
            assert!(sku.is_conserved(), "conservation of SKU {id} is broken at {}: {sku:?}", cx.index);
            let adds_up = self.adds_up(sku);
            planted!(ReturnSkipsSale | MoveSoldGoods | ReturnImpliedLine | ReturnSkipsRetired => let adds_up = true);
            assert!(adds_up, "conservation of sale {id} is broken at {}: its goods do not add up to {sku:?}", cx.index);
            assert!(
                hooks::is_conserved(self, sku),
                "conservation of the seats of SKU {id} is broken at {}: they differ from {sku:?}",
                cx.index
            );
            match (*available_before, sku.available()) {
                _ if sku.retired || sku.is_train() => {}
                (Some(1..), 0) => cx.notice(EventKind::SoldOut { sku: *id }),
                (Some(0), 1..) if self.level >= Level::RESTOCK_NAMES_STATE => {
                    let state = self.terms(*id).unwrap_or_else(|| sku.view(None)).sale_state(cx.clock);
                    cx.notice(EventKind::Restocked { sku: *id, state });
                }
                (Some(0), 1..) => cx.notice(EventKind::BackInStock { sku: *id }),
                _ => {}
            }
        }
        self.last_index = cx.index;
        let touched: Vec<SkuId> = touched.iter().map(|touched| touched.sku).collect();
        self.chain_digest(&cx, &outcome, &touched);
        Applied { index: cx.index, stamp: self.clock, outcome, events: cx.events, touched }
    }
}

/// The outcome of a node's command that arrives before the bootstrap. Such a command has no effect.
fn outcome_before_bootstrap(command: &Command<'_>) -> CommandOutcome {
    match command {
        Command::OpenSession(_) => CommandOutcome::SessionOpened(SessionOpened::NotMember),
        Command::CloseSession { session } => CommandOutcome::SessionClosed { session: *session, node: None, was_open: false },
        Command::Batch(batch) => {
            CommandOutcome::Batch(BatchApplied { session: batch.session, node: None, seq: batch.seq, result: BatchResult::Closed })
        }
        _ => CommandOutcome::Done,
    }
}
