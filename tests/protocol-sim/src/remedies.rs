//! Pauses, call-offs and postponements in a sale with a line, and the check that each command changes exactly what it should.
//!
//! These runs have no holds. The model in `inventory` and the workload of chaos check how pauses move deadlines.

use holdfast_inventory::{
    Command, Halt, HaltChange, Inventory, Millis, OperatorCommand, Presale, SaleRefusal, SkuDone, SkuId, SkuRefusal, Stamp,
};

use super::World;
use super::ledger::Ledger;
use super::offers::Offer;
use super::plan::RunPlan;
use super::random::Random;
use super::tally::Operation;
use super::violation::{Checked, Violation, hold};

impl RunPlan {
    pub(super) fn draw_remedies(&mut self, random: &mut Random) {
        self.draw_lines(random, true);
        self.draw_sales(random);
        for (create, _) in self.skus.iter_mut().chain(&mut self.late_goods) {
            create.settings.hold_ttl = create.settings.hold_ttl.and(Some(Millis(0)));
        }
        self.operations.retain(|operation| !matches!(operation, Operation::Settings | Operation::SetPresales));
        self.operations.extend([Operation::Remedy, Operation::Remedy, Operation::StopSale, Operation::Cancel, Operation::Adjust].repeat(2));
    }

    pub(super) fn has_remedies(&self) -> bool {
        self.operations.contains(&Operation::Remedy)
    }
}

impl World {
    pub(super) fn remedy(&mut self) {
        let (sku, opens_at) = (self.any_sku(), self.head.clock() + Millis(self.random.between(1, 30)));
        let command = match self.random.below(12) {
            0 => OperatorCommand::Halt { sku, change: HaltChange::CallOff },
            1..4 => OperatorCommand::Halt { sku, change: HaltChange::Pause },
            4..10 => OperatorCommand::Halt { sku, change: HaltChange::Resume },
            _ => OperatorCommand::Postpone { sku, opens_at, if_version: None },
        };
        self.command(Operation::Remedy, &Command::Operate(Box::new(command)));
    }
}

/// Judges the last entry of `head`. Returns whether it was a remedy, which needs no other judge.
pub(super) fn judge(
    command: &Command<'_>,
    result: Result<SkuDone, SkuRefusal>,
    ledger: &Ledger,
    head: &Inventory,
) -> Result<bool, Violation> {
    let (before, after) = (ledger.offers.before(head.last_index()), ledger.offers.at(head.last_index()));
    let both = |sku: SkuId| before.get(sku).zip(after.get(sku));
    let remedy = match command {
        Command::SetSale { sku, open } => return both(*sku).map_or(Ok(()), |offers| switched(*open, offers)).map(|()| false),
        Command::Operate(remedy) if matches!(**remedy, OperatorCommand::Halt { .. } | OperatorCommand::Postpone { .. }) => remedy,
        _ => return Ok(false),
    };
    for (id, (was, now)) in before.ids().filter_map(|id| Some((id, both(id)?))) {
        match **remedy {
            OperatorCommand::Halt { sku, change } if sku == id => halted(change, result, (was, now))?,
            OperatorCommand::Postpone { sku, opens_at, .. } if result.is_ok() && before.path(id).any(|above| above == sku) => {
                hold!(RemedyIsExact, id != sku || now.settings.opens_at == Some(opens_at), "{remedy:?} leaves {now:?}");
                put_off(head.clock(), opens_at, (was, now))?;
            }
            _ => hold!(RemedyIsExact, was == now, "{remedy:?} turns {was:?} into {now:?}"),
        }
    }
    Ok(true)
}

fn switched(open: bool, (was, now): (&Offer, &Offer)) -> Checked {
    let halt = was.halt.filter(|_| !open || was.is_closed_since_halt);
    let due = (halt, !open || matches!(halt, Some(Halt::CalledOff(_))), !open && halt.is_some());
    hold!(RemedyIsExact, (now.halt, now.stopped, now.is_closed_since_halt) == due, "open={open} turns {was:?} into {now:?}");
    Ok(())
}

fn halted(change: HaltChange, result: Result<SkuDone, SkuRefusal>, (was, now): (&Offer, &Offer)) -> Checked {
    let is_right = match change {
        _ if was.is_called_off() => was == now && (change == HaltChange::CallOff) != (result == Err(SaleRefusal::CalledOff.into())),
        HaltChange::Pause => now.is_paused() && now.stopped == was.stopped,
        HaltChange::Resume => now.halt.is_none() && now.stopped == was.stopped,
        HaltChange::CallOff => now.is_called_off() && now.stopped,
    };
    let keeps_the_rest = now.settings == was.settings && now.is_closed_since_halt == (was.is_closed_since_halt && now.halt.is_some());
    hold!(RemedyIsExact, is_right && keeps_the_rest, "{change:?} comes to {result:?}, and turns {was:?} into {now:?}");
    Ok(())
}

/// An end that has passed stays. Any other moves by at most the time until the new opening.
fn put_off(clock: Stamp, opens_at: Stamp, (was, now): (&Offer, &Offer)) -> Checked {
    let ends = |offer: &Offer| -> Vec<Stamp> {
        let end = |presale: &Presale| presale.closes_at.into_iter().chain(offer.settings.opens_at).min();
        offer.presales().iter().filter_map(end).chain(offer.settings.closes_at).collect()
    };
    let is_right = |(old, new): (Stamp, Stamp)| if old <= clock { new == old } else { (old..=old + (opens_at - clock)).contains(&new) };
    hold!(RemedyIsExact, ends(was).into_iter().zip(ends(now)).all(is_right), "putting off at {clock} turns {was:?} into {now:?}");
    Ok(())
}
