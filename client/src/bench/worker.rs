//! The connections of one generator thread, and which of them sends next.
//!
//! Everything happens on one thread, so a request costs one write, one read and no lock. A connection that got its answer sends the next
//! request at once, if one is due. In an open loop a timer also sends over idle connections.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use super::limits::{CONNECT_PAUSE, CROWD_CONNECT_PAUSE, LATE_SEND, READ_BYTES};
use super::link::Outgoing;
use super::outcome::Outcome;
use super::recorder::Recorder;
use super::schedule::Schedule;
use super::tally::{Tally, Times, Window};
use super::target::Target;
use super::work::{Request, Work};

/// When the next request is sent.
#[derive(Debug)]
pub(super) enum Source {
    /// As soon as a connection is free.
    Closed,
    /// At its scheduled time.
    Open(Schedule),
    /// When [`Work::take_due`] says so, even after the end of the window.
    Work,
}

/// State shared by the threads of a measurement.
#[derive(Debug)]
pub(super) struct Signals {
    /// No more requests may be sent.
    pub(super) stop: AtomicBool,
    /// Requests answered so far, for the progress display.
    pub(super) answered: AtomicU64,
    pub(super) recorder: Option<Arc<Recorder>>,
}

/// One connection.
pub(super) struct Connection {
    pub(super) target: Target,
    write: RefCell<Option<Rc<Outgoing>>>,
    flight: RefCell<Option<Flight>>,
}

/// A request that waits for its answer.
struct Flight {
    request: Request,
    intended: Instant,
    began: Instant,
}

/// The state of one thread. None of it is borrowed across an await.
pub(super) struct Worker {
    pub(super) connections: Vec<Connection>,
    pub(super) signals: Arc<Signals>,
    /// The read buffer, shared by all connections.
    pub(super) read: RefCell<Box<[u8]>>,
    work: RefCell<Box<dyn Work>>,
    running: OnceCell<Running>,
    idle: RefCell<VecDeque<usize>>,
    out: RefCell<Vec<u8>>,
    in_flight: Cell<usize>,
}

/// State that exists once the measurement has started.
struct Running {
    window: Window,
    source: RefCell<Source>,
    tally: RefCell<Tally>,
}

impl Worker {
    pub(super) fn new(targets: Vec<Target>, work: Box<dyn Work>, signals: Arc<Signals>) -> Self {
        let connection = |target| Connection { target, write: RefCell::default(), flight: RefCell::default() };
        Self {
            connections: targets.into_iter().map(connection).collect(),
            signals,
            read: RefCell::new(vec![0; READ_BYTES].into()),
            work: RefCell::new(work),
            running: OnceCell::new(),
            idle: RefCell::default(),
            out: RefCell::default(),
            in_flight: Cell::new(0),
        }
    }

    /// Starts sending.
    pub(super) fn begin(&self, window: Window, source: Source) {
        let running = Running { window, source: RefCell::new(source), tally: RefCell::new(Tally::new(window)) };
        if self.running.set(running).is_err() {
            tracing::error!("a worker began twice");
        }
        // A connection that was lost before the start is idle already, or still connects.
        self.idle.borrow_mut().clear();
        for (connection, place) in self.connections.iter().enumerate() {
            if place.write.borrow().is_some() {
                self.send_next(connection);
            }
        }
    }

    pub(super) fn in_flight(&self) -> usize {
        self.in_flight.get()
    }

    /// Whether no more requests may be sent.
    pub(super) fn is_over(&self, now: Instant) -> bool {
        self.should_stop() || self.running.get().is_some_and(|running| now >= running.window.until)
    }

    /// The pause after a failed attempt to connect; `None` if no connection is needed any more.
    pub(super) fn connect_pause(&self) -> Option<Duration> {
        if self.running.get().is_some_and(|running| matches!(*running.source.borrow(), Source::Work)) {
            return Some(CROWD_CONNECT_PAUSE);
        }
        (!self.is_over(Instant::now())).then_some(CONNECT_PAUSE)
    }

    /// Stores a new connection.
    pub(super) fn connected(&self, connection: usize, write: Outgoing) {
        *self.connections[connection].write.borrow_mut() = Some(Rc::new(write));
    }

    /// Notes the node of a connection that could not be opened. No request has failed, so nothing is counted.
    pub(super) fn note_unreachable(&self, connection: usize) {
        if let Some(running) = self.running.get() {
            running.tally.borrow_mut().unreachable.insert(Arc::clone(&self.connections[connection].target.host));
        }
    }

    /// Sends the next request over this connection if one is due. Otherwise the connection becomes idle.
    pub(super) fn send_next(&self, connection: usize) {
        if !self.send(connection, false) {
            self.idle.borrow_mut().push_back(connection);
        }
    }

    /// Sends all due requests over idle connections. Requests without a free connection stay due.
    pub(super) fn send_due(&self) {
        while let Some(connection) = self.pop_idle() {
            if !self.send(connection, true) {
                self.idle.borrow_mut().push_front(connection);
                return;
            }
        }
    }

    /// Takes the connection that was idle the longest, so that all stay in use. A node closes connections that are silent for some seconds,
    /// so hundreds of unused ones would otherwise be lost at the same moment.
    fn pop_idle(&self) -> Option<usize> {
        self.idle.borrow_mut().pop_front()
    }

    pub(super) fn has_idle(&self) -> bool {
        !self.idle.borrow().is_empty()
    }

    /// Whether all scheduled requests have been sent. Always false without a fixed rate.
    pub(super) fn is_exhausted(&self) -> bool {
        self.running.get().is_some_and(|running| matches!(&*running.source.borrow(), Source::Open(schedule) if schedule.due().is_none()))
    }

    /// When the next request is due; `None` if that is whenever a connection is free.
    pub(super) fn due(&self) -> Option<Instant> {
        match &*self.running.get()?.source.borrow() {
            Source::Closed | Source::Work => None,
            Source::Open(schedule) => schedule.due(),
        }
    }

    /// Sends the next request over `connection`, if one may be sent. `waited` means that the connection was free before the request was due,
    /// so any delay is the generator's own.
    fn send(&self, connection: usize, waited: bool) -> bool {
        let Some(running) = self.running.get() else { return false };
        let now = Instant::now();
        let Some(intended) = self.take(running, now) else { return false };
        let place = &self.connections[connection];
        let mut out = self.out.borrow_mut();
        out.clear();
        let request = self.work.borrow_mut().next(now, &place.target.head.0, &mut out);
        if self.work.borrow().is_done() {
            self.signals.stop.store(true, Ordering::Relaxed);
        }
        let mut tally = running.tally.borrow_mut();
        tally.note_sent(intended, now);
        if waited {
            tally.lag.record(now - intended);
        }
        *place.flight.borrow_mut() = Some(Flight { request, intended, began: now });
        self.in_flight.set(self.in_flight.get() + 1);
        place.write(&out);
        true
    }

    /// Takes the next request if one may be sent now, and returns the time at which it was due.
    fn take(&self, running: &Running, now: Instant) -> Option<Instant> {
        let end = running.window.until;
        match &mut *running.source.borrow_mut() {
            Source::Closed => (!self.is_over(now)).then_some(now),
            // Allow a delay of `LATE_SEND`, so that a request due just before `end` is still sent. Requests due after `end` are never
            // taken.
            Source::Open(schedule) if !self.should_stop() && now < end + LATE_SEND => schedule.take(now, end),
            Source::Work if !self.should_stop() => self.work.borrow_mut().take_due(now),
            Source::Open(_) | Source::Work => None,
        }
    }

    pub(super) fn should_stop(&self) -> bool {
        self.signals.stop.load(Ordering::Relaxed) || self.signals.recorder.as_ref().is_some_and(|recorder| recorder.is_full())
    }

    /// When the request on `connection` was sent.
    pub(super) fn began(&self, connection: usize) -> Option<Instant> {
        self.connections[connection].flight.borrow().as_ref().map(|flight| flight.began)
    }

    /// Records the result of the request on `connection`; `answer` is `None` if no valid response came.
    pub(super) fn finish_request(&self, connection: usize, answer: Option<super::answer::Answer<'_>>, is_invalid: bool) {
        let (place, running) = (&self.connections[connection], self.running.get());
        let (Some(flight), Some(running)) = (place.flight.borrow_mut().take(), running) else { return };
        self.in_flight.set(self.in_flight.get() - 1);
        let times = Times { intended: flight.intended, began: flight.began, ended: Instant::now() };
        let outcome = Outcome { answer, is_invalid, times, node: place.target.node };
        self.work.borrow_mut().finished(flight.request, &outcome, &mut running.tally.borrow_mut());
        self.signals.answered.fetch_add(1, Ordering::Relaxed);
    }

    /// Handles a lost connection, with the request on it if there was one.
    pub(super) fn disconnected(&self, connection: usize, is_invalid: bool) {
        self.connections[connection].write.borrow_mut().take();
        self.idle.borrow_mut().retain(|waiting| *waiting != connection);
        self.finish_request(connection, None, is_invalid);
    }

    /// Ends the measurement and returns its counts. Requests still in flight count as unanswered, and due requests as unsent.
    pub(super) fn finish(&self) -> Option<Tally> {
        for connection in 0..self.connections.len() {
            self.finish_request(connection, None, false);
        }
        let running = self.running.get()?;
        let mut tally = running.tally.borrow_mut();
        // After an interrupt, end the measurement now, so that requests scheduled for later do not count as unsent.
        let end = if self.signals.stop.load(Ordering::Relaxed) { Instant::now() } else { running.window.until }.min(running.window.until);
        tally.window.until = end;
        if let Source::Open(schedule) = &mut *running.source.borrow_mut() {
            schedule.left_before(end).for_each(|intended| tally.note_unsent(intended));
        }
        Some(tally.clone())
    }
}

impl Connection {
    /// Writes as much as the socket takes at once; a task writes the rest. The reading side notices a failed connection.
    fn write(&self, bytes: &[u8]) {
        let Some(write) = self.write.borrow().clone() else { return };
        let written = write.try_write(bytes);
        if written < bytes.len() {
            let rest = bytes[written..].to_vec();
            tokio::task::spawn_local(async move { write.write_all(&rest).await });
        }
    }
}
