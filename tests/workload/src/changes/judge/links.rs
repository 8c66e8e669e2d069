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
