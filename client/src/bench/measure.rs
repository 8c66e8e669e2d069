//! One measurement: starts the threads, watches them, and adds up their counts.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval};

use super::error::BenchError;
use super::limits::{MAX_CONNECTIONS, MEMORY_EVERY, TOLD_EVERY};
use super::load::{Load, Measured};
use super::request::Names;
use super::serial::busiest;
use super::session::Session;
use super::settings::Progress;
use super::tally::{Tally, Window};
use super::thread::{self, ThreadResult, ThreadSetup};
use super::work::Work;
use super::worker::Signals;

/// Running threads.
struct RunningThreads {
    threads: JoinSet<Option<ThreadResult>>,
    signals: Arc<Signals>,
    go: watch::Sender<Option<Window>>,
}

impl Session<'_> {
    /// Measures `load`. `make` creates the work of each thread.
    pub(super) async fn measure(&mut self, load: &Load, make: impl Fn(Names) -> Box<dyn Work>) -> Result<Measured, BenchError> {
        let thread_main = |names| {
            let work = make(names);
            move |setup| thread::send(setup, work)
        };
        self.measure_threads(load, thread_main).await
    }

    /// Measures `load`. `make` is called once for each generator thread, and returns that thread's main function.
    pub(super) async fn measure_threads<L, F>(&mut self, load: &Load, make: impl Fn(Names) -> L) -> Result<Measured, BenchError>
    where
        L: FnOnce(ThreadSetup) -> F + Send + 'static,
        F: Future<Output = Option<ThreadResult>>,
    {
        load.check_size()?;
        let mut running = self.start(load, make).await?;
        let serial_before = self.serial.read().await;
        let cpu_before = self.servers.cpu().await;
        // Start slightly in the future, so that all threads can begin at the same moment.
        let start = Instant::now() + Duration::from_millis(5);
        let window = Window { start, from: start + load.warm_up, until: start + load.warm_up + load.measured };
        running.go.send_replace(Some(window));
        let (done, peak_memory) = self.watch(load, window, &mut running).await?;
        let cpu_after = self.servers.cpu().await;
        let serial = serial_before.zip(self.serial.read().await).and_then(|(before, after)| busiest(&before, &after));
        if serial.is_none() {
            self.notes.push(format!("{}: no serial times, because a node stopped answering or was restarted", load.what));
        }
        let mut tally = Tally::new(window);
        // An interrupt may have ended the threads before `window.until`.
        tally.window.until = done.iter().map(|thread| thread.tally.window.until).min().unwrap_or(window.until);
        for thread in &done {
            tally.add(&thread.tally);
        }
        self.notes.extend(tally.unreachable.iter().map(|host| format!("{}: {host} was unreachable during the measurement", load.what)));
        let servers_cpu = cpu_before.zip(cpu_after).map(|(before, after)| after.saturating_sub(before));
        let threads = done.iter().map(|thread| thread.cost).collect();
        let took = tally.last_answered.map_or(Duration::ZERO, |last| last.saturating_duration_since(start));
        Ok(Measured { tally, threads, took, servers_cpu, serial, peak_memory, began: start })
    }

    /// Starts the threads and waits until all their connections are open.
    async fn start<L, F>(&mut self, load: &Load, make: impl Fn(Names) -> L) -> Result<RunningThreads, BenchError>
    where
        L: FnOnce(ThreadSetup) -> F + Send + 'static,
        F: Future<Output = Option<ThreadResult>>,
    {
        let connections = load.connections.clamp(1, MAX_CONNECTIONS);
        let threads = self.settings.threads.min(connections);
        let signals = Signals { stop: AtomicBool::new(false), answered: AtomicU64::new(0), recorder: self.recorder.clone() };
        let (go, start) = watch::channel(None);
        let mut running = RunningThreads { threads: JoinSet::new(), signals: Arc::new(signals), go };
        let (ready, mut reports) = mpsc::channel::<io::Result<()>>(threads);
        for number in 0..threads {
            let targets = (number..connections).step_by(threads).map(|connection| self.targets[connection % self.targets.len()].clone());
            let setup = ThreadSetup {
                number,
                threads,
                targets: targets.collect(),
                pace: load.pace,
                signals: Arc::clone(&running.signals),
                ready: ready.clone(),
                go: start.clone(),
            };
            let thread_main = make(self.names());
            running.threads.spawn_blocking(move || thread::run(setup, thread_main));
        }
        drop(ready);
        for _ in 0..threads {
            let is_ready = reports.recv().await.unwrap_or_else(|| Err(io::Error::other("a thread ended early")));
            is_ready.map_err(|error| BenchError::Generator(error.to_string()))?;
        }
        Ok(running)
    }

    /// Waits until all threads are done. Meanwhile shows progress, passes on an interrupt and reads the nodes' memory. Returns the results
    /// of the threads and the highest memory seen.
    async fn watch(
        &self,
        load: &Load,
        window: Window,
        running: &mut RunningThreads,
    ) -> Result<(Vec<ThreadResult>, Option<u64>), BenchError> {
        let mut tick = interval(MEMORY_EVERY);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut done, mut peak, mut reported, mut stopping) = (Vec::new(), None, Instant::now(), false);
        let mut stopped = pin!(self.stopped());
        loop {
            tokio::select! {
                ended = running.threads.join_next() => match ended {
                    None => return Ok((done, peak)),
                    Some(Ok(Some(thread))) => done.push(thread),
                    Some(Ok(None)) => return Err(BenchError::Generator("a thread ended early".into())),
                    Some(Err(error)) => return Err(BenchError::Generator(error.to_string())),
                },
                () = &mut stopped, if !stopping => {
                    stopping = true;
                    running.signals.stop.store(true, Ordering::Relaxed);
                }
                _ = tick.tick() => peak = peak.max(self.servers.memory()),
            }
            if reported.elapsed() >= TOLD_EVERY {
                reported = Instant::now();
                self.report_progress(load, window, running);
            }
        }
    }

    fn report_progress(&self, load: &Load, window: Window, running: &RunningThreads) {
        let whole = (window.until - window.start).as_secs_f64().max(1e-9);
        let done = (window.start.elapsed().as_secs_f64() / whole).min(1.0);
        self.watcher.measures(&Progress { what: &load.what, done, answered: running.signals.answered.load(Ordering::Relaxed) });
    }
}
