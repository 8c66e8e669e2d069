//! The buyer has the old order or the new one, never both and never neither. The feed alone shows that.

use anyhow::{Result, ensure};
use holdfast_client::api::OrderStatus::{Cancelled, Confirmed, Held, Released};
use holdfast_client::oracle::inherited_deadlines;

use super::{Life, Story, has_ended};

pub(super) fn check(story: &Story<'_>, life: &Life<'_>) -> Result<()> {
    let (first, last, earlier) = (life.first(), life.last(), &life.events[..life.events.len() - 1]);
    ensure!(
        earlier.iter().all(|(_, order)| !has_ended(order.status) && order.replaced_by.is_none()),
        "I12: an order goes on after its end"
    );
    ensure!(life.events.iter().all(|(_, order)| order.replaces == first.replaces), "I37: the events of an order differ in `replaces`");
    if let Some(next) = &last.replaced_by {
        let is_named = story.lives.get(&**next).is_some_and(|next| next.first().replaces.as_ref() == Some(&first.id));
        ensure!(is_named, "I37: an order has ended for a successor that does not replace it");
    }
    let Some(old) = &first.replaces else { return Ok(()) };
    let old = story.life(old)?;
    if first.pending_exchange {
        return check_pending(story, life, old);
    }
    ensure!(old.last().replaced_by.as_ref() == Some(&first.id), "I37: an order is not the one successor of {:?}", old.events);
    ensure!(old.ended_at() == Some(life.accepted_at()), "I37: an order does not begin with the end of {:?}", old.events);
    match (old.last().status, first.status) {
        (Released, Held) => {
            let deadlines = inherited_deadlines(old.first().expires_at, first.created_at.0.saturating_sub(old.first().created_at.0));
            ensure!(first.expires_at <= *deadlines.end(), "I37: a hold outlasts {:?}", old.events);
        }
        statuses => ensure!(statuses == (Cancelled, Confirmed), "I38: only one of the two is paid: {:?}", old.events),
    }
    Ok(())
}

/// Only its confirm ends the paid order, and only if that is unchanged. The sequence within one entry is not judged.
fn check_pending(story: &Story<'_>, life: &Life<'_>, old: &Life<'_>) -> Result<()> {
    let (first, began, decided) = (life.first(), life.accepted_at(), life.decided_at());
    let was_hers = old.had(Confirmed) && old.first().buyer == first.buyer && old.ended_at().is_none_or(|end| end >= began);
    ensure!(was_hers && first.status == Held, "I57: an exchange waits without a paid order of its buyer: {:?}", old.events);
    let is_rival = |other: &&Life<'_>| other.first().replaces == first.replaces && other.first().id != first.id;
    let overlaps = story.pending().filter(is_rival).any(|other| other.accepted_at().max(began) < other.decided_at().min(decided));
    ensure!(!overlaps, "I57: two exchanges wait for one order");
    let is_successor = old.last().replaced_by.as_ref() == Some(&first.id);
    if life.had(Confirmed) {
        ensure!(is_successor && old.ended_at() == Some(decided), "I57: an exchange is not confirmed with the end of {:?}", old.events);
        ensure!(!old.has_changed_in(&(began + 1..decided)), "I57: an exchange undoes a return: {:?}", old.events);
    } else {
        ensure!(!is_successor, "I57: an unpaid exchange ends {:?}", old.events);
    }
    Ok(())
}
