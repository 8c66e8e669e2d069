//! All buyers of a round, and their pace.

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::{StreamExt, stream};
use holdfast_workload::life::{self, Memory};
use holdfast_workload::tour::Tour;
use holdfast_workload::{Actor, Request, lock};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::limits::{BRIEF_HOLD_MS, BURST_BUYERS, BURST_TICK, BUYERS, PERSISTENT, RUSH_ORDERS_A_ROUND};
use super::plan::RoundPlan;
use super::wires::Wires;
use crate::nodes::Nodes;

/// What all buyers share.
#[derive(Debug)]
pub struct Crowd {
    actor: Actor,
    /// Their driver.
    pub wires: Arc<Wires>,
    /// The nodes that it asks.
    pub nodes: Arc<Nodes>,
    /// The shop's sale. Every round has one.
    pub tour: Option<Tour>,
    is_rushing: AtomicBool,
    /// The orders of all rushes so far.
    rushed: AtomicUsize,
}

/// Ends a rush when it is dropped.
#[derive(Debug)]
pub struct Rush<'a>(&'a AtomicBool);

impl Drop for Rush<'_> {
    fn drop(&mut self) {
        self.0.store(false, Ordering::Relaxed);
    }
}

impl Deref for Crowd {
    type Target = Actor;

    fn deref(&self) -> &Actor {
        &self.actor
    }
}

/// The result of a burst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Burst {
    /// Buyers that were due.
    pub due: u64,
    /// Buyers that started. The others were skipped because the maximum number was already waiting.
    pub begun: u64,
}

impl Crowd {
    /// Buyers for these nodes, in a round with this plan. `seed` decides what they do.
    pub fn new(nodes: Arc<Nodes>, plan: Option<&RoundPlan>, seed: u64) -> Arc<Crowd> {
        let (wires, actor) = Wires::to(Arc::clone(&nodes), plan, seed);
        let tour = plan.map(|_| Tour::endless(BRIEF_HOLD_MS));
        Arc::new(Crowd { actor, wires, nodes, tour, is_rushing: AtomicBool::new(false), rushed: AtomicUsize::new(0) })
    }

    /// Makes all buyers send large batches without a pause. `None` if the round has had enough of them.
    pub fn rush(&self) -> Option<Rush<'_>> {
        (self.rushed.load(Ordering::Relaxed) < RUSH_ORDERS_A_ROUND).then(|| {
            self.is_rushing.store(true, Ordering::Relaxed);
            Rush(&self.is_rushing)
        })
    }

    /// Sets whether there is a fault.
    pub fn set_calm(&self, calm: bool) {
        *lock(&self.wires.calm_since) = calm.then(Instant::now);
    }

    /// Repeats all requests that were given up, after the last fault. Returns those that still get no definite answer.
    pub async fn ask_again(&self) -> Vec<String> {
        let (told_in_calm, open) = self.take_unanswered();
        println!("repeating {} requests with an unknown outcome", open.len());
        stream::iter(&open).for_each_concurrent(PERSISTENT, async |request| drop(self.ask(request).await)).await;
        [told_in_calm, self.take_unanswered().0].concat()
    }

    fn take_unanswered(&self) -> (Vec<String>, Vec<Request>) {
        let unanswered = std::mem::take(&mut *lock(&self.wires.unanswered));
        let calm = unanswered.iter().filter(|(_, was_calm)| *was_calm);
        let told = calm.map(|(request, _)| format!("I20: no definite answer, although there is no fault: {request:?}")).collect();
        (told, unanswered.into_iter().map(|(request, _)| request).collect())
    }

    /// Runs the buyers at about `per_second` orders in total, until the round is over and all started requests are done.
    pub async fn come(self: Arc<Crowd>, per_second: u32) {
        let every = Duration::from_secs_f64(BUYERS as f64 / f64::from(per_second.max(1)));
        let mut buyers = JoinSet::new();
        for _ in 0..BUYERS {
            let (crowd, buyer, mut memory, mut stop) = (Arc::clone(&self), self.fork(), Memory::default(), self.wires.stop.subscribe());
            buyers.spawn(async move {
                let mut turn = Instant::now() + every.mul_f64(rand::random());
                while !*stop.borrow() {
                    if crowd.is_rushing.load(Ordering::Relaxed) {
                        crowd.rushed.fetch_add(life::RUSH_ORDERS, Ordering::Relaxed);
                        life::rush(&buyer).await;
                        continue;
                    }
                    life::live(&buyer, &mut memory, crowd.tour.as_ref()).await;
                    // Late buyers do not catch up, so that a recovering cluster does not get all delayed orders at once.
                    turn = (turn + every).max(Instant::now());
                    drop(tokio::time::timeout_at(turn, stop.wait_for(|stop| *stop)).await);
                }
            });
        }
        buyers.join_all().await;
    }

    /// Starts `per_second` more buyers for a while, whether earlier ones have an answer or not. Returns when all have finished.
    pub async fn burst(self: &Arc<Crowd>, per_second: u32, lasting: Duration) -> Result<Burst> {
        let began = Instant::now();
        let (mut told, mut idle, mut busy) = (Burst::default(), Vec::new(), JoinSet::new());
        while began.elapsed() < lasting {
            while let Some(back) = busy.try_join_next() {
                idle.push(back.context("a buyer of the burst panicked")?);
            }
            let due = u64::try_from(began.elapsed().as_micros())? * u64::from(per_second) / 1_000_000;
            for _ in told.due..due {
                let number = (idle.len() + busy.len()) as u64;
                if idle.is_empty() && number < BURST_BUYERS {
                    idle.push((self.fork(), Memory::default()));
                }
                let Some((buyer, mut memory)) = idle.pop() else { break };
                told.begun += 1;
                let crowd = Arc::clone(self);
                busy.spawn(async move {
                    life::live(&buyer, &mut memory, crowd.tour.as_ref()).await;
                    (buyer, memory)
                });
            }
            told.due = due;
            tokio::time::sleep(BURST_TICK).await;
        }
        while let Some(back) = busy.join_next().await {
            back.context("a buyer of the burst panicked")?;
        }
        lock(&self.wires.idle).clear();
        Ok(told)
    }
}

#[cfg(test)]
mod tests {
    use holdfast_workload::Driver;

    use super::*;

    #[tokio::test]
    async fn what_nobody_answers_is_a_violation_only_if_no_fault_was_on() {
        let crowd = Crowd::new(Arc::default(), None, 1);
        let began = Instant::now();
        crowd.wires.give_up(&Request::get("/"), began);
        assert_eq!(crowd.take_unanswered().0.len(), 1);
        crowd.set_calm(false);
        crowd.wires.give_up(&Request::get("/"), began);
        crowd.set_calm(true);
        crowd.wires.give_up(&Request::get("/"), began - Duration::from_millis(1));
        let (told, open) = crowd.take_unanswered();
        assert_eq!((told.len(), open.len()), (0, 2));
    }
}
