//! Records every call for the oracle.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use holdfast_api::{BatchResults, OrderResult};

use super::answer::Answer;
use super::limits::MAX_CHECKED_CALLS;
use super::outcome::Outcome;
use crate::oracle::{self, Asked, Call, History, Line, Step};

/// The recorded calls.
#[derive(Debug, Default)]
pub(super) struct Recording {
    pub(super) history: History,
    /// Descriptions of the first invalid answers.
    pub(super) oddities: Vec<String>,
    pub(super) oddity_count: usize,
}

/// Records the calls of all threads.
#[derive(Debug)]
pub(super) struct Recorder {
    began: Instant,
    recording: Mutex<Recording>,
    full: AtomicBool,
}

impl Recorder {
    pub(super) fn new() -> Self {
        Self { began: Instant::now(), recording: Mutex::default(), full: AtomicBool::new(false) }
    }

    /// Whether the recording is full. The run must then stop, because an unrecorded order would look like one that no client asked for.
    pub(super) fn is_full(&self) -> bool {
        self.full.load(Ordering::Relaxed)
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Recording> {
        self.recording.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn micros(&self, at: Instant) -> u64 {
        u64::try_from(at.saturating_duration_since(self.began).as_micros()).unwrap_or(u64::MAX)
    }

    /// Records a single order of one unit.
    pub(super) fn order(&self, key: &str, buyer: &str, sku: &str, outcome: &Outcome<'_>) {
        let mut recording = self.lock();
        let asked = recording.asked(key, buyer, sku);
        let answer = outcome.answer.map(|answer| oracle::Answer { status: answer.status, replayed: answer.replayed, body: answer.body });
        self.keep(&mut recording, asked, answer, outcome);
    }

    /// Records each order of a batch as a separate call, with the start and end times of the whole request.
    pub(super) fn batch(&self, orders: Vec<(String, String)>, sku: &str, outcome: &Outcome<'_>) {
        let parsed = outcome.answer.filter(Answer::is_success).and_then(|answer| serde_json::from_slice::<BatchResults>(answer.body).ok());
        let mut results = parsed.map(|parsed| parsed.results.into_iter());
        let mut recording = self.lock();
        for (key, buyer) in orders {
            let asked = recording.asked(&key, &buyer, sku);
            let result = results.as_mut().and_then(Iterator::next).and_then(|result| match result {
                OrderResult::Order(order) => Some((201, serde_json::to_vec(&order).ok()?)),
                OrderResult::Problem(problem) => Some((problem.status, serde_json::to_vec(&problem).ok()?)),
            });
            let whole = outcome.answer.map(|answer| oracle::Answer { status: answer.status, replayed: false, body: answer.body });
            let answer = match &result {
                Some((status, body)) => Some(oracle::Answer { status: *status, replayed: false, body }),
                // A problem of the whole request applies to each of its orders.
                None => whole,
            };
            self.keep(&mut recording, asked, answer, outcome);
        }
    }

    pub(super) fn step(&self, order: &str, step: Step, outcome: &Outcome<'_>) {
        let mut recording = self.lock();
        let asked = Asked::Step { order: recording.history.names.number(order), step };
        self.keep_plain(&mut recording, asked, outcome);
    }

    pub(super) fn read(&self, order: &str, outcome: &Outcome<'_>) {
        let mut recording = self.lock();
        let asked = Asked::Read { order: recording.history.names.number(order) };
        self.keep_plain(&mut recording, asked, outcome);
    }

    /// Records a linearizable read of a SKU.
    pub(super) fn look(&self, sku: &str, outcome: &Outcome<'_>) {
        let mut recording = self.lock();
        let asked = Asked::Look { sku: recording.history.names.number(sku) };
        self.keep_plain(&mut recording, asked, outcome);
    }

    fn keep_plain(&self, recording: &mut Recording, asked: Asked, outcome: &Outcome<'_>) {
        let answer = outcome.answer.map(|answer| oracle::Answer { status: answer.status, replayed: answer.replayed, body: answer.body });
        self.keep(recording, asked, answer, outcome);
    }

    fn keep(&self, recording: &mut Recording, asked: Asked, answer: Option<oracle::Answer<'_>>, outcome: &Outcome<'_>) {
        let read = answer.map(|answer| answer.read(asked, &mut recording.history.names));
        if let Some(oddity) = read.as_ref().and_then(|read| read.oddity.clone()) {
            recording.oddity_count += 1;
            if recording.oddities.len() < 10 {
                recording.oddities.push(oddity);
            }
        }
        let (began_us, ended_us) = (self.micros(outcome.times.began), self.micros(outcome.times.ended));
        let parsed = read.map_or(oracle::Heard::Nothing, |read| read.heard);
        recording.history.record(Call { began_us, ended_us, node: outcome.node, asked, heard: parsed });
        if recording.history.calls().len() >= MAX_CHECKED_CALLS {
            self.full.store(true, Ordering::Relaxed);
        }
    }
}

impl Recording {
    fn asked(&mut self, key: &str, buyer: &str, sku: &str) -> Asked {
        let names = &mut self.history.names;
        let (key, buyer, sku) = (names.number(key), names.number(buyer), names.number(sku));
        let body = self.history.body(buyer, &[Line { sku, units: 1 }], false);
        Asked::Order { key, body, apply_before: None }
    }
}
