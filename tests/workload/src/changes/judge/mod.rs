//! Judges changes by the calls and the feed. Pure. The feed must begin before the first call and end after the last.
//!
//! | module | checks |
//! |---|---|
//! | `links` | in the feed, an old order ends in the entry that accepts or confirms its one successor, and each names the other (I37) |
//! | `orders` | the feed has what was acknowledged and nothing that was refused; answers and refusals are true |
//! | `money` | a payment stays with the order that it names, and is refunded exactly if it bought nothing (I38) |
//! | `stock` | every change of a stock was asked for, happens once, and adds up (I39) |

mod links;
mod money;
mod orders;
mod stock;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ops::RangeBounds;

use anyhow::{Context, Result};
use holdfast_client::api::{ChangeEvent, FeedChange, LineInfo, OrderInfo, OrderStatus};
use serde_json::Value;

use crate::{Answer, Request};

/// A request with all its attempts.
#[derive(Clone, Debug)]
pub(super) struct Call {
    path: String,
    body: Value,
    /// `Null` if the outcome is unknown.
    answer: Value,
    /// Whether the answer is that to the only attempt. An earlier one may succeed after a refusal.
    is_first: bool,
}

/// The events of an order.
#[derive(Debug, Default)]
struct Life<'a> {
    /// The index of each, and the order after it.
    events: Vec<(u64, &'a OrderInfo)>,
    /// The index and the lines of each release or cancel, whole or in part, other than by a replacement.
    returns: Vec<(u64, &'a [LineInfo])>,
}

/// The feed by order, and the calls that may have had an effect.
struct Story<'a> {
    lives: BTreeMap<&'a str, Life<'a>>,
    /// Orders and adjustments by their reference, and steps by the id of their order.
    effective: BTreeMap<&'a str, Vec<&'a Call>>,
}

/// `stocks` has the first stock of each SKU that has a limited one.
pub(super) fn judge(calls: &[Call], feed: &[ChangeEvent], stocks: &BTreeMap<&str, u64>) -> Result<()> {
    let story = Story::of(calls, feed);
    for life in story.lives.values() {
        let checked = links::check(&story, life).and_then(|()| orders::check_life(&story, life));
        checked.and_then(|()| money::check_life(&story, life)).with_context(|| format!("{:?}", life.events))?;
    }
    let counts = stock::replay(&story, feed, stocks)?;
    for call in calls.iter().filter(|call| !call.answer.is_null()) {
        let checked = match call.step() {
            _ if call.sku().is_some() => stock::check_call(&counts, call),
            Some((id, "confirm")) => story.life(id).and_then(|life| money::check_notice(&story, life, call)),
            _ => orders::check_call(&story, call),
        };
        let about = || call.step().map(|(id, _)| id).or(call.replaces()).and_then(|id| story.lives.get(id));
        checked.with_context(|| format!("{call:?} about {:?}", about()))?;
    }
    Ok(())
}

impl Call {
    pub(super) fn of(request: &Request, answer: Option<&Answer>) -> Self {
        let body = serde_json::from_str(&request.body).unwrap_or_default();
        let told = answer.map(|answer| serde_json::from_str(&answer.body).unwrap_or_else(|_| answer.body.as_str().into()));
        Self { path: request.path.clone(), body, answer: told.unwrap_or_default(), is_first: answer.is_some_and(|answer| answer.is_first) }
    }

    pub(super) fn replaces(&self) -> Option<&str> {
        self.body["replaces"].as_str()
    }

    fn problem(&self) -> Option<&str> {
        self.answer["type"].as_str()?.strip_prefix("urn:holdfast:problem:")
    }

    /// The order in its path, and the step. A read has an empty one.
    fn step(&self) -> Option<(&str, &str)> {
        self.path.strip_prefix("/v1/orders/").map(|rest| rest.split_once('/').unwrap_or((rest, "")))
    }

    /// The SKU in its path.
    fn sku(&self) -> Option<&str> {
        self.path.strip_prefix("/v1/skus/")?.split('/').next()
    }

    fn is_return(&self) -> bool {
        matches!(self.step(), Some((_, "release" | "cancel")))
    }

    /// Whether it asks for a pending exchange.
    fn waits(&self) -> bool {
        self.body["if_held"] == false && self.body["confirm"] == false
    }

    fn writes_off(&self) -> bool {
        self.body["restock"] == false
    }
}

impl<'a> Life<'a> {
    fn first(&self) -> &'a OrderInfo {
        self.events[0].1
    }

    fn last(&self) -> &'a OrderInfo {
        self.events[self.events.len() - 1].1
    }

    fn accepted_at(&self) -> u64 {
        self.events[0].0
    }

    /// The index of its release or cancel.
    fn ended_at(&self) -> Option<u64> {
        self.events.iter().find(|(_, order)| has_ended(order.status)).map(|(index, _)| *index)
    }

    fn had(&self, status: OrderStatus) -> bool {
        self.events.iter().any(|(_, order)| order.status == status)
    }

    /// The index of its second event, which ends the hold of a pending exchange.
    fn decided_at(&self) -> u64 {
        self.events.get(1).map_or(u64::MAX, |(index, _)| *index)
    }

    /// Whether it has returned units or ended in one of these entries.
    fn has_changed_in(&self, entries: &impl RangeBounds<u64>) -> bool {
        self.returns.iter().map(|(index, _)| *index).chain(self.ended_at()).any(|index| entries.contains(&index))
    }
}

impl<'a> Story<'a> {
    fn of(calls: &'a [Call], feed: &'a [ChangeEvent]) -> Self {
        let mut story = Self { lives: BTreeMap::new(), effective: BTreeMap::new() };
        for (event, order) in feed.iter().filter_map(|event| Some((event, event.change.order()?))) {
            let is_amended = matches!(event.change, FeedChange::OrderAmended { .. });
            // From level 16 on, a cancelled chain notes its first payment, whose refund a person has. That payment has bought nothing.
            if is_amended && story.chain_ended_at(&order.id).is_some() {
                continue;
            }
            let life = story.lives.entry(&order.id).or_default();
            // A replaced order gets its payment after its end.
            if let Some(end) = life.events.last_mut().filter(|_| is_amended && order.replaced_by.is_some()) {
                end.1 = order;
                continue;
            }
            life.events.push((event.index, order));
            match &event.change {
                FeedChange::OrderReduced { returned, .. } => life.returns.push((event.index, returned)),
                _ if has_ended(order.status) && order.replaced_by.is_none() => life.returns.push((event.index, &order.lines)),
                _ => {}
            }
        }
        // A replaced order refuses the confirm whose payment it keeps.
        for call in calls.iter().filter(|call| !call.is_first || call.problem().is_none() || call.answer["refund_required"] == false) {
            if let Some(name) = call.body["reference"].as_str().or(call.step().map(|(id, _)| id)) {
                story.effective.entry(name).or_default().push(call);
            }
        }
        story
    }

    fn life(&self, id: &str) -> Result<&Life<'a>> {
        self.lives.get(id).with_context(|| format!("I5: the feed lacks the order {id}"))
    }

    /// The index of the release or cancel of the last order in the chain of `id`.
    fn chain_ended_at(&self, id: &str) -> Option<u64> {
        std::iter::successors(self.lives.get(id), |life| self.lives.get(life.last().replaced_by.as_deref()?)).last()?.ended_at()
    }

    /// The paid order that a pending exchange was to replace.
    fn awaited_by(&self, life: &Life<'_>) -> Option<&Life<'a>> {
        self.lives.get(life.first().replaces.as_deref()?).filter(|_| life.first().pending_exchange)
    }

    fn pending(&self) -> impl Iterator<Item = &Life<'a>> {
        self.lives.values().filter(|life| life.first().pending_exchange)
    }

    fn calls(&self, name: Option<&str>) -> impl Iterator<Item = &'a Call> {
        name.and_then(|name| self.effective.get(name)).into_iter().flatten().copied()
    }
}

/// An expired order may still be confirmed late.
fn has_ended(status: OrderStatus) -> bool {
    matches!(status, OrderStatus::Released | OrderStatus::Cancelled)
}
