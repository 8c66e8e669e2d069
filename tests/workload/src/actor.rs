//! A buyer or an operator: draws random numbers, waits, and repeats requests until their outcome is known.

use std::ops::{Deref, Range};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use rand::distr::uniform::{SampleRange, SampleUniform};
use rand::rngs::SmallRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use crate::limits::{APPLY_WITHIN_MS, ASKED_WITHIN, KEY_USED_FOR, POLL_EVERY, RETRY_PAUSE_MS};
use crate::{Answer, Feature, Missed, Phase, Request, Stage, lock};

/// A user of the [`Stage`] with random numbers of its own.
#[derive(Debug)]
pub struct Actor {
    stage: Arc<Stage>,
    pub(crate) feature: Option<Feature>,
    random: Mutex<SmallRng>,
}

impl Deref for Actor {
    type Target = Stage;

    fn deref(&self) -> &Stage {
        &self.stage
    }
}

impl Actor {
    pub(crate) fn new(stage: Arc<Stage>, feature: Option<Feature>, seed: u64) -> Self {
        Self { stage, feature, random: SmallRng::seed_from_u64(seed).into() }
    }

    /// Another actor on the same stage.
    #[must_use]
    pub fn fork(&self) -> Self {
        Self::new(Arc::clone(&self.stage), self.feature, self.number(0..u64::MAX))
    }

    /// A random number.
    pub fn number<T: SampleUniform>(&self, range: impl SampleRange<T>) -> T {
        lock(&self.random).random_range(range)
    }

    /// True once in so many times.
    pub fn one_in(&self, times: u32) -> bool {
        self.number(0..times) == 0
    }

    /// A random one of these.
    pub fn any<'a, T>(&self, of: &'a [T]) -> &'a T {
        &of[self.number(0..of.len())]
    }

    pub(crate) fn shuffled<T>(&self, all: impl IntoIterator<Item = T>) -> Vec<T> {
        let mut all: Vec<T> = all.into_iter().collect();
        all.shuffle(&mut *lock(&self.random));
        all
    }

    /// Hundredths of the length of a sale, in milliseconds.
    pub(crate) fn share_ms(&self, percent: u64) -> u64 {
        u64::try_from(self.scale.span.as_millis()).unwrap_or_default() * percent / 100
    }

    pub(crate) async fn pause(&self, percent: Range<u64>) {
        sleep(Duration::from_millis(self.number(self.share_ms(percent.start)..=self.share_ms(percent.end)))).await;
    }

    /// Pauses for some hundredths of a sale, and waits until acts shall begin. False when the run is over.
    pub async fn turn(&self, percent: Range<u64>) -> bool {
        let due = Instant::now() + Duration::from_millis(self.number(self.share_ms(percent.start)..=self.share_ms(percent.end)));
        loop {
            match self.driver.phase() {
                Phase::Over => return false,
                Phase::Running if Instant::now() >= due => return true,
                _ => sleep(POLL_EVERY / 4).await,
            }
        }
    }

    pub(crate) fn count(&self, what: &'static str) {
        *lock(&self.notes).counts.entry((self.feature, what)).or_default() += 1;
    }

    /// Counts what a judge has seen in a feed. The feed of each member gives the same, so it replaces the earlier counts.
    pub(crate) fn count_once(&self, seen: &[&'static str]) {
        let counts = seen.iter().map(|what| ((self.feature, *what), seen.iter().filter(|other| *other == what).count() as u64));
        lock(&self.notes).counts.extend(counts);
    }

    /// Counts the main case of its feature.
    pub(crate) fn prove(&self, what: &'static str) {
        self.count(what);
        lock(&self.notes).proved.extend(self.feature);
    }

    /// Sends and records one attempt. Not cancel safe: the oracle would report the order of a dropped attempt as never requested.
    pub async fn attempt(&self, node: u64, request: &Request) -> Result<Answer, Missed> {
        let mut request = request.clone();
        request.apply_before = self.recorder.cluster_ms().filter(|_| request.how.is_bounded).map(|now| now + APPLY_WITHIN_MS);
        let began_us = self.recorder.now_us();
        let answer = match self.joined(node, &mut request).await {
            Some(answer) => answer,
            None => self.driver.send(node, &request, request.how.within.unwrap_or(self.scale.attempt_within)).await,
        };
        if !matches!(answer, Err(Missed::NotSent))
            && let Some(call) = self.recorder.record(node, began_us, &request, answer.as_ref().ok())
        {
            self.driver.trace(&|| self.recorder.book().history.tell(&call));
        }
        answer
    }

    /// Repeats a buyer's request until its answer is definite. `None` if the outcome stays unknown.
    pub async fn ask(&self, request: &Request) -> Option<Answer> {
        let began = Instant::now();
        self.repeat(request, true).await.inspect_err(|_| self.driver.give_up(request, began)).ok()?
    }

    /// Repeats a request until its answer is definite, through all faults.
    pub async fn insist(&self, request: &Request) -> Result<Answer> {
        self.repeat(request, false).await?.with_context(|| format!("I20: the key of {request:?} grew too old"))
    }

    /// The same for a request that must be answered 200. Returns the body.
    pub async fn get<T: DeserializeOwned>(&self, request: &Request) -> Result<T> {
        self.insist(request).await?.expect(200).with_context(|| format!("{} {} {}", request.method, request.path, request.body))
    }

    pub(crate) async fn must(&self, request: &Request) -> Result<Value> {
        self.get(request).await
    }

    /// The one retry loop. `None` if the cluster may have forgotten the request's key, so that it would be applied twice.
    pub(crate) async fn repeat(&self, request: &Request, is_buyer: bool) -> Result<Option<Answer>> {
        let (began, mut node, mut is_first) = (Instant::now(), request.how.nodes[0], true);
        let is_too_old = |keyed_us: u64| self.scale.forgets && Duration::from_micros(self.recorder.now_us() - keyed_us) > KEY_USED_FOR;
        while !request.how.keyed_us.is_some_and(is_too_old) {
            let hasty = self.hasty(request).filter(|_| is_buyer);
            let last = match self.attempt(node.unwrap_or_else(|| self.driver.pick(self)), hasty.as_ref().unwrap_or(request)).await {
                Ok(answer) if answer.is_definite() => return Ok(Some(Answer { is_first, ..answer })),
                last => last,
            };
            self.recorder.book().given_up_early += u64::from(hasty.is_some() && matches!(last, Err(Missed::Unknown)));
            if if is_buyer { began.elapsed() > ASKED_WITHIN } else { self.driver.is_overdue(began) } {
                bail!("I20: no definite answer for {:?} to {request:?}: {last:?}", began.elapsed());
            }
            (node, is_first) = (request.how.nodes[1], is_first && matches!(last, Err(Missed::NotSent)));
            sleep(Duration::from_millis(self.number(RETRY_PAUSE_MS))).await;
        }
        Ok(None)
    }

    /// Like `repeat` through all faults, but sometimes a first attempt is given up early.
    pub(crate) async fn repeat_hastily(&self, request: &Request) -> Result<Option<Answer>> {
        let mut is_first = true;
        if let Some(hasty) = self.hasty(request) {
            is_first =
                self.attempt(request.how.nodes[0].unwrap_or_else(|| self.driver.pick(self)), &hasty).await.err() == Some(Missed::NotSent);
        }
        Ok(self.repeat(request, false).await?.map(|answer| Answer { is_first: is_first && answer.is_first, ..answer }))
    }

    /// The same for a request whose key cannot grow too old.
    pub(crate) async fn insist_hastily(&self, request: &Request) -> Result<Answer> {
        self.repeat_hastily(request).await?.with_context(|| format!("I20: the key of {request:?} grew too old"))
    }

    /// Sometimes: the request with a timeout that is too short.
    pub(crate) fn hasty(&self, request: &Request) -> Option<Request> {
        let haste = self.haste.load(Ordering::Relaxed);
        (haste > 0 && self.one_in(haste)).then(|| request.clone().within(Duration::from_millis(self.number(self.scale.hasty_ms.clone()))))
    }

    /// Repeats a check until it holds or is overdue. Gives its last result.
    pub async fn eventually<T>(&self, check: impl AsyncFn() -> Result<T>) -> Result<T> {
        let began = Instant::now();
        loop {
            match check().await {
                Err(_) if !self.driver.is_overdue(began) => sleep(POLL_EVERY).await,
                result => return result,
            }
        }
    }

    /// Cluster time, in milliseconds.
    pub(crate) async fn now_ms(&self) -> Result<u64> {
        self.must(&Request::get("/v1/time")).await?["now_ms"].as_u64().context("no time")
    }
}
