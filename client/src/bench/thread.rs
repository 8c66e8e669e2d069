//! One generator thread: connects, sends, and waits for the last responses.

use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::{mpsc, watch};
use tokio::task::LocalSet;

use super::limits::{ANSWER_WITHIN, IDLE_GRAIN, LONGEST_SLEEP, PACE_GRAIN};
use super::machine::{self, ThreadUse};
use super::pacer::Pacer;
use super::schedule::Schedule;
use super::tally::{Tally, Window};
use super::target::Target;
use super::work::Work;
use super::worker::{Signals, Source, Worker};
use super::{connection, link};

/// How requests are paced.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Pace {
    /// Each connection sends its next request when it has an answer.
    Closed,
    /// Sends `per_second` requests a second and `count` in total, regardless of when responses arrive.
    Open { per_second: f64, count: u64 },
}

/// The input of one thread.
pub(super) struct ThreadSetup {
    pub(super) number: usize,
    pub(super) threads: usize,
    /// The node of each of this thread's connections.
    pub(super) targets: Vec<Target>,
    pub(super) pace: Pace,
    pub(super) signals: Arc<Signals>,
    /// Reports once that all connections are open, or an error.
    pub(super) ready: mpsc::Sender<io::Result<()>>,
    pub(super) go: watch::Receiver<Option<Window>>,
}

/// What one thread returns.
pub(super) struct ThreadResult {
    pub(super) tally: Tally,
    pub(super) cost: ThreadCost,
}

/// The processor time of one thread.
#[derive(Clone, Copy, Debug)]
pub(super) struct ThreadCost {
    /// Time used while requests were being sent. It shows whether the thread could keep up.
    pub(super) sending: ThreadUse,
    /// Time used up to the last response, which may include a long idle wait. It gives the processor time for each request.
    pub(super) whole: ThreadUse,
}

/// Runs `thread_main` on the calling thread. Returns `None` if it could not start, after reporting why to `ready`.
pub(super) fn run<F: Future<Output = Option<ThreadResult>>>(
    setup: ThreadSetup,
    thread_main: impl FnOnce(ThreadSetup) -> F,
) -> Option<ThreadResult> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    match runtime {
        Ok(runtime) => LocalSet::new().block_on(&runtime, thread_main(setup)),
        Err(error) => {
            setup.ready.try_send(Err(error)).ok();
            None
        }
    }
}

/// Sends the requests of `work` over connections of its own.
pub(super) async fn send(mut setup: ThreadSetup, work: Box<dyn Work>) -> Option<ThreadResult> {
    let ThreadSetup { number, threads, pace, .. } = setup;
    let worker = Rc::new(Worker::new(std::mem::take(&mut setup.targets), work, Arc::clone(&setup.signals)));
    let (mut pacer, window) = prepare(&mut setup, std::slice::from_ref(&worker)).await?;
    let before = machine::thread_use();
    let source = match pace {
        Pace::Closed => Source::Closed,
        Pace::Open { per_second, count } => Source::Open(Schedule::new(window.start, per_second, count, number, threads)),
    };
    worker.begin(window, source);
    keep_time(&worker, &mut pacer).await.ok();
    let sending = machine::thread_use().since(before);
    wait_for_answers(&worker).await;
    let cost = ThreadCost { sending, whole: machine::thread_use().since(before) };
    Some(ThreadResult { tally: worker.finish()?, cost })
}

/// Connects the workers, reports that to `ready`, and waits for the start of the measurement.
pub(super) async fn prepare(setup: &mut ThreadSetup, workers: &[Rc<Worker>]) -> Option<(Pacer, Window)> {
    let mut pacer = match begin(workers).await {
        Ok(pacer) => pacer,
        Err(error) => {
            setup.ready.send(Err(error)).await.ok();
            return None;
        }
    };
    setup.ready.send(Ok(())).await.ok()?;
    let window = (*setup.go.wait_for(Option::is_some).await.ok()?)?;
    pacer.sleep(window.start.saturating_duration_since(Instant::now())).await.ok();
    Some((pacer, window))
}

/// Opens all connections.
async fn begin(workers: &[Rc<Worker>]) -> io::Result<Pacer> {
    for worker in workers {
        for (number, place) in worker.connections.iter().enumerate() {
            let stream = link::connect(&place.target).await;
            let (read, write) = stream.map_err(|error| io::Error::other(format!("no connection to {}: {error}", place.target.host)))?;
            worker.connected(number, write);
            tokio::task::spawn_local(connection::run(Rc::clone(worker), number, read));
        }
    }
    Pacer::new()
}

/// Sends what is due, until the end of the measurement.
async fn keep_time(worker: &Worker, pacer: &mut Pacer) -> io::Result<()> {
    loop {
        let now = Instant::now();
        worker.send_due();
        if worker.is_over(now) || worker.is_exhausted() {
            return Ok(());
        }
        let pause = match worker.due() {
            None => IDLE_GRAIN * 5,
            // All connections are busy. Each sends the next due request by itself when its response arrives.
            Some(_) if !worker.has_idle() => IDLE_GRAIN,
            Some(due) => due.saturating_duration_since(Instant::now()).clamp(PACE_GRAIN, LONGEST_SLEEP),
        };
        pacer.sleep(pause).await?;
    }
}

/// Waits until every request has its answer, or has waited long enough.
async fn wait_for_answers(worker: &Worker) {
    let deadline = Instant::now() + ANSWER_WITHIN + Duration::from_millis(500);
    while worker.in_flight() > 0 && Instant::now() < deadline {
        tokio::time::sleep(IDLE_GRAIN).await;
    }
}
