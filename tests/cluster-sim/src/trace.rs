//! The trace of a run: every event in order, with its time. Two runs of the same seed give identical traces.

use std::cell::RefCell;
use std::fmt;
use std::hash::{DefaultHasher, Hasher};
use std::time::Duration;

/// The trace of the current run.
#[derive(Default)]
pub struct Trace {
    text: String,
    hash: DefaultHasher,
    lines: u64,
    keeps: bool,
    now: Duration,
    skipped: Duration,
}

thread_local! {
    static TRACE: RefCell<Trace> = RefCell::default();
}

/// Starts a trace on this thread. Keeps its text if `keeps` is true.
pub(crate) fn begin(keeps: bool) {
    TRACE.set(Trace { keeps, ..Trace::default() });
}

/// Sets the time for events outside all nodes.
pub(crate) fn set_now(now: Duration) {
    TRACE.with_borrow_mut(|trace| trace.now = now);
}

/// Simulated time.
#[must_use]
pub fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_else(|| TRACE.with_borrow(|trace| trace.now))
}

/// Lets time pass without simulating it. Every node must be down.
pub(crate) fn skip(time: Duration) {
    TRACE.with_borrow_mut(|trace| trace.skipped += time);
}

/// Time since the start as clocks and buyers see it, with what was skipped.
pub(crate) fn passed() -> Duration {
    now() + TRACE.with_borrow(|trace| trace.skipped)
}

/// Adds a line.
pub(crate) fn log(what: fmt::Arguments<'_>) {
    let at = now().as_micros();
    TRACE.with_borrow_mut(|trace| {
        let line = format!("{at} {what}\n");
        trace.hash.write(line.as_bytes());
        trace.lines += 1;
        if trace.keeps {
            trace.text.push_str(&line);
        }
    });
}

/// Ends the trace. Returns its hash, the number of its lines, and its text if it was kept.
pub(crate) fn end() -> (u64, u64, String) {
    let trace = TRACE.take();
    (trace.hash.finish(), trace.lines, trace.text)
}

/// The first line at which two traces differ, with its number.
#[must_use]
pub fn difference(one: &str, two: &str) -> Option<String> {
    if one == two {
        return None;
    }
    let at = one.lines().zip(two.lines()).position(|(one, two)| one != two);
    let at = at.unwrap_or_else(|| one.lines().count().min(two.lines().count()));
    let line = |text: &str| text.lines().nth(at).unwrap_or("nothing").to_owned();
    Some(format!("line {at}: {}\nline {at}: {}\n", line(one), line(two)))
}
