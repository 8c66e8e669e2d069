//! The one thread that writes the log. Jobs that arrive during a sync form the next group, and one sync covers all of them.
//!
//! Order of a group: its jobs in the order they came, in one write; one sync; then every completion. So a completion with `Ok` means that
//! its job and all before it are durable. Truncations and purges are records like any other, and nothing is rewritten. Segments whose
//! entries are all purged are removed once the purge is durable.
//!
//! Writes go through the page cache. `O_DIRECT` would save a tenth of the processor time of an append, but no latency, and would be a
//! second way to write.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use bytes::Bytes;

use super::appender::Appender;
use super::core::{Job, LogCore, Resume};
use super::group::{Edit, Group};
use super::record::{Completion, LogRecord, Renewal};
use super::recovery::Position;
use super::seen::LogSeen;
use super::supply::{Maker, Supply, supply};
use crate::CpuTime;
use crate::disk::abort;
use crate::disk::queue::Drained;
use crate::limits::LOG_BATCH_BYTES;
use crate::planted::{self, Planted};

/// Processor time of the log's writer in this process.
pub static LOG_TIME: CpuTime = CpuTime::zero();

/// Runs until the queue is closed and empty. A panic poisons the log, so that nobody waits for a writer that is gone.
pub(crate) fn run_until_closed(core: &LogCore, resume: Resume) {
    let error = match catch_unwind(AssertUnwindSafe(|| run(core, resume))) {
        Ok(Ok(())) => return,
        Ok(Err(error)) => error,
        Err(_) => io::Error::other("it panicked"),
    };
    core.poison.raise("the Raft log's writer stopped", &error);
    core.queue.close();
    while let Drained::Items(jobs) = core.queue.drain(LOG_BATCH_BYTES, false) {
        for job in jobs {
            if let Job::Append { done, .. }
            | Job::Vote { done, .. }
            | Job::Barrier { done }
            | Job::Renew { done, .. }
            | Job::Rewrite { done } = job
            {
                done(core.poison.check());
            }
        }
    }
}

fn run(core: &LogCore, resume: Resume) -> io::Result<()> {
    let (supply, work) = supply(resume.ready);
    std::thread::scope(|scope| {
        std::thread::Builder::new().name("log-segments".into()).spawn_scoped(scope, || {
            let maker = Maker::new(&core.dir, core.segment_bytes.most, Arc::clone(&core.syncer));
            if let Err(error) = work.run(maker) {
                core.poison.raise("the Raft log's segments could not be created or removed", &error);
            }
        })?;
        let mut writer = Writer::new(core, supply, &resume.position, resume.seen)?;
        while let Drained::Items(jobs) = core.queue.drain(LOG_BATCH_BYTES, true) {
            let _timed = LOG_TIME.start();
            writer.write(jobs);
        }
        writer.finish();
        Ok(())
    })
}

/// Collects queued jobs into a group of records, and writes each group with one write and one sync.
pub(crate) struct Writer<'a> {
    core: &'a LogCore,
    appender: Appender<'a>,
    group: Group,
    /// The group's last entry: the log's count of truncations when it was appended (its generation), and its index.
    written: Option<(u64, u64)>,
    /// Completions to call after the sync.
    waiting: Vec<Completion>,
}

impl<'a> Writer<'a> {
    /// Continues where recovery ended.
    pub(crate) fn new(core: &'a LogCore, supply: Supply, position: &Position, seen: LogSeen) -> io::Result<Self> {
        let appender = Appender::new(core, supply, position, seen)?;
        Ok(Self { core, appender, group: Group::default(), written: None, waiting: Vec::new() })
    }

    /// Writes and syncs the jobs, then calls their completions.
    pub(crate) fn write(&mut self, jobs: Vec<Job>) {
        let result = self.take_all(jobs).and_then(|()| self.flush());
        if let Err(error) = &result {
            // The kernel may have dropped the written pages, so the sync is never retried.
            self.core.poison.raise("the Raft log could not be written", error);
        }
        abort::point(abort::Point::LogComplete);
        for done in self.waiting.drain(..) {
            done(result.as_ref().copied().map_err(copy_of));
        }
    }

    /// Adds the jobs to the group that is written next. Goes through all jobs even after a failure, so that each job's callback is called.
    fn take_all(&mut self, jobs: Vec<Job>) -> io::Result<()> {
        let mut result = self.core.poison.check();
        for job in jobs {
            let taken = self.take(job, result.is_ok());
            result = result.and(taken);
        }
        result
    }

    fn take(&mut self, job: Job, is_writing: bool) -> io::Result<()> {
        match job {
            Job::Append { records, generation, committed, done } => {
                self.wait(done, Planted::AcknowledgeBeforeSync);
                if is_writing { self.add(&records, generation, committed) } else { Ok(()) }
            }
            Job::Renew { step, done } if is_writing => self.renew(step, done),
            Job::Rewrite { done } if is_writing => {
                let _watched = self.core.watchdog.watch();
                done(self.appender.rewrite());
                Ok(())
            }
            Job::Barrier { done } | Job::Renew { done, .. } | Job::Rewrite { done } => {
                self.waiting.push(done);
                Ok(())
            }
            Job::Vote { vote, done } => {
                abort::point(abort::Point::Vote);
                self.wait(done, Planted::VoteBeforeSync);
                self.group.add_edit(Edit::Vote(vote));
                Ok(())
            }
            Job::Truncate { last_kept } => {
                if !planted::is(Planted::TruncationNotWritten) {
                    self.group.add_edit(Edit::Truncate { next: last_kept.map(|kept| kept + 1) });
                }
                Ok(())
            }
            Job::Purge { upto, marker } => {
                self.group.add_edit(Edit::Purge { upto, marker });
                Ok(())
            }
        }
    }

    /// Takes one step of physically removing purged records from the files. The earlier jobs are written first, so that a purge among them
    /// removes its segments before the step.
    fn renew(&mut self, step: Renewal, done: Completion) -> io::Result<()> {
        let flushed = self.flush();
        let _watched = self.core.watchdog.watch();
        let taken = match (flushed, step) {
            (Ok(()), Renewal::StopReuse) => self.appender.stop_reuse(),
            (Ok(()), Renewal::BeginSegment) => self.appender.begin_segment(),
            (Ok(()), Renewal::Reuse) => return self.appender.reuse(done),
            (failed, _) => failed,
        };
        self.waiting.push(done);
        taken
    }

    /// Schedules `done` to be called after the sync. If the deliberate bug `hasty` is switched on, calls `done` at once.
    fn wait(&mut self, done: Completion, hasty: Planted) {
        if planted::is(hasty) { done(Ok(())) } else { self.waiting.push(done) }
    }

    /// Adds entries to the next write, followed by the mark of the last committed entry. The mark must come last, because a node cannot
    /// start from a log that ends before its committed mark.
    fn add(&mut self, records: &[LogRecord], generation: u64, committed: Option<Bytes>) -> io::Result<()> {
        for record in records {
            if self.group.padded_bytes() >= LOG_BATCH_BYTES as u64 {
                self.flush()?;
            }
            self.group.add_entry(record);
            self.written = Some((generation, record.index));
        }
        if let Some(committed) = committed {
            self.group.add_edit(Edit::Committed(committed));
        }
        Ok(())
    }

    /// Writes and syncs the gathered group.
    fn flush(&mut self) -> io::Result<()> {
        let group = std::mem::take(&mut self.group);
        if group.is_empty() {
            return Ok(());
        }
        let _watched = self.core.watchdog.watch();
        self.appender.append(group)?;
        if let Some((generation, index)) = self.written.take() {
            self.core.tail().mark_written(generation, index);
        }
        Ok(())
    }

    /// Writes the newest mark of the last committed entry when the log is closed, so that a cleanly stopped node continues from that entry.
    pub(crate) fn finish(&mut self) {
        if self.core.poison.reason().is_some() {
            return;
        }
        let committed = self.core.tail().take_new_committed();
        if let Some(committed) = committed {
            self.group.add_edit(Edit::Committed(committed));
        }
        if let Err(error) = self.flush() {
            self.core.poison.raise("the Raft log could not be closed", &error);
        }
    }
}

/// Copies an error, because `io::Error` cannot be cloned and every callback that waits for a failed sync needs one.
fn copy_of(error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), error.to_string())
}
