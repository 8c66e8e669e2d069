//! All buyers of a round, and their pace.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::buyer::{Buyer, Question};
use super::life::{self, Memory};
use super::limits::{BURST_BUYERS, BURST_TICK, BUYERS, PERSISTENT};
use super::plan::Plan;
use super::recorder::Recorder;
use crate::nodes::Nodes;

/// What all buyers share.
#[derive(Debug)]
pub struct Crowd {
    /// Records their calls.
    pub recorder: Arc<Recorder>,
    /// The nodes that it asks.
    pub nodes: Arc<Nodes>,
    /// In mode `keys`: the key that signs their tokens.
    pub shop_key: Option<String>,
    /// Whether the shop has the [`tour`](super::tour).
    pub has_tour: bool,
    /// Whether the cluster forgets keys within the round.
    pub forgets: bool,
    impatient: AtomicBool,
    /// The end of the last fault; `None` during a fault.
    calm_since: Mutex<Option<Instant>>,
    unanswered: Mutex<Vec<Unanswered>>,
    seed: u64,
}

/// A request that was given up with an unknown outcome.
#[derive(Debug)]
pub struct Unanswered {
    /// The request.
    pub question: Question,
    /// Whether there was no fault in the meantime.
    pub was_calm: bool,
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
    pub fn new(recorder: Arc<Recorder>, nodes: Arc<Nodes>, shop_key: Option<String>, plan: Option<&Plan>, seed: u64) -> Arc<Crowd> {
        let (has_tour, forgets) = plan.map_or((false, false), |plan| (!plan.begins_at_level_0(), plan.forgets()));
        let (impatient, calm_since) = (AtomicBool::new(false), Mutex::new(Some(Instant::now())));
        Arc::new(Crowd { recorder, nodes, shop_key, has_tour, forgets, impatient, calm_since, unanswered: Mutex::default(), seed })
    }

    /// Whether buyers currently give up early.
    pub fn is_impatient(&self) -> bool {
        self.impatient.load(Ordering::Relaxed)
    }

    /// Sets whether buyers give up early.
    pub fn set_impatient(&self, impatient: bool) {
        self.impatient.store(impatient, Ordering::Relaxed);
    }

    /// Sets whether there is a fault.
    pub fn set_calm(&self, calm: bool) {
        *lock(&self.calm_since) = calm.then(Instant::now);
    }

    /// Whether there is no fault.
    pub fn is_calm(&self) -> bool {
        lock(&self.calm_since).is_some()
    }

    /// Notes a request whose outcome is still unknown after retries since `began`.
    pub fn give_up(&self, question: Question, began: Instant) {
        let was_calm = lock(&self.calm_since).is_some_and(|since| since <= began);
        lock(&self.unanswered).push(Unanswered { question, was_calm });
    }

    /// Repeats all requests that were given up, after the last fault. Returns those that still get no definite answer.
    pub async fn ask_again(self: &Arc<Crowd>) -> Result<Vec<String>> {
        let (told_in_calm, mut open) = self.take_unanswered();
        println!("repeating {} requests with an unknown outcome", open.len());
        let mut persistent = JoinSet::new();
        let each = open.len().div_ceil(PERSISTENT).max(1);
        for number in 0.. {
            if open.is_empty() {
                break;
            }
            let part = open.split_off(open.len().saturating_sub(each));
            let mut buyer = self.buyer(format!("u{number}"), u64::MAX / 3 - number);
            persistent.spawn(async move {
                for question in &part {
                    buyer.insist(question).await;
                }
            });
        }
        while let Some(asked) = persistent.join_next().await {
            asked.context("a buyer panicked while repeating requests")?;
        }
        let (told, _) = self.take_unanswered();
        Ok(told_in_calm.into_iter().chain(told).collect())
    }

    fn take_unanswered(&self) -> (Vec<String>, Vec<Question>) {
        let unanswered = std::mem::take(&mut *lock(&self.unanswered));
        let (calm, _): (Vec<_>, Vec<_>) = unanswered.iter().partition(|open| open.was_calm);
        let told =
            calm.into_iter().map(|open| format!("I20: no definite answer, although there is no fault: {:?}", open.question)).collect();
        (told, unanswered.into_iter().map(|open| open.question).collect())
    }

    /// A new buyer whose decisions depend on the seed and `number`.
    pub fn buyer(self: &Arc<Crowd>, name: String, number: u64) -> Buyer {
        Buyer::new(self, name, self.seed.wrapping_mul(1_000_003).wrapping_add(number))
    }

    /// Runs the buyers at about `per_second` orders in total, until `stop` is set and all started requests are done.
    pub async fn come(self: Arc<Crowd>, per_second: u32, stop: watch::Receiver<bool>) {
        let every = Duration::from_secs_f64(BUYERS as f64 / f64::from(per_second.max(1)));
        let mut buyers = JoinSet::new();
        for number in 0..BUYERS as u64 {
            let (crowd, mut stop) = (Arc::clone(&self), stop.clone());
            buyers.spawn(async move {
                let (mut buyer, mut memory) = (crowd.buyer(format!("b{number}"), number), Memory::default());
                let mut turn = Instant::now() + every.mul_f64(rand::random());
                while !*stop.borrow() {
                    life::live(&mut buyer, &mut memory).await;
                    // Late buyers do not catch up, so that a recovering cluster does not get all delayed orders at once.
                    turn = (turn + every).max(Instant::now());
                    drop(tokio::time::timeout_at(turn, stop.wait_for(|stop| *stop)).await);
                }
            });
        }
        buyers.join_all().await;
    }

    /// Starts `per_second` more buyers for a while, whether earlier ones have an answer or not. Returns when all have finished.
    pub async fn burst(self: &Arc<Crowd>, burst: u64, per_second: u32, lasting: Duration) -> Result<Burst> {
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
                    let buyer = self.buyer(format!("x{burst}-{number}"), (burst + 1) * 100_000 + number);
                    idle.push((buyer, Memory::default()));
                }
                let Some((mut buyer, mut memory)) = idle.pop() else { break };
                told.begun += 1;
                busy.spawn(async move {
                    life::live(&mut buyer, &mut memory).await;
                    (buyer, memory)
                });
            }
            told.due = due;
            tokio::time::sleep(BURST_TICK).await;
        }
        while let Some(back) = busy.join_next().await {
            back.context("a buyer of the burst panicked")?;
        }
        Ok(told)
    }
}

fn lock<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    of.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::Call;

    #[tokio::test]
    async fn what_nobody_answers_is_a_violation_only_if_no_fault_was_on() {
        let crowd = Crowd::new(Arc::default(), Arc::default(), None, None, 1);
        let question = || Question::Call(Call::get("/"), holdfast_client::oracle::Asked::Look { sku: crowd.recorder.name("a") });
        let began = Instant::now();
        crowd.give_up(question(), began);
        assert_eq!(crowd.take_unanswered().0.len(), 1);
        crowd.set_calm(false);
        crowd.give_up(question(), began);
        crowd.set_calm(true);
        crowd.give_up(question(), began - Duration::from_millis(1));
        let (told, open) = crowd.take_unanswered();
        assert_eq!((told.len(), open.len()), (0, 2));
    }
}
