//! The stores' writers as tasks of the simulated node, instead of threads.
//!
//! A sync takes simulated time before it is done. Jobs that arrive meanwhile are written together with the next sync, as with threads.

use std::io;
use std::sync::{Arc, Condvar, LockResult, MutexGuard, WaitTimeoutResult};
use std::thread::JoinHandle;
use std::time::Duration;

use tokio::sync::Notify;

use super::disk::MemoryDisk;
use super::files;
use super::planted::{self, Planted};
use crate::disk::queue::Drained;
use crate::limits::{LOG_BATCH_BYTES, ORDER_GATHER_MS};
use crate::log::core::{Job, LogCore, Resume};
use crate::log::supply::{Maker, Supply};
use crate::log::writer::Writer;
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::page_writer::{pack_slice, write_all, write_round};

/// A `Condvar` that also wakes a task.
#[derive(Default)]
pub(crate) struct Bell {
    threads: Condvar,
    task: Notify,
}

impl Bell {
    pub(crate) fn new() -> Self {
        Self::default()
    }

    pub(crate) fn notify_one(&self) {
        self.threads.notify_one();
        self.task.notify_one();
    }

    pub(crate) fn notify_all(&self) {
        self.notify_one();
    }

    pub(crate) fn wait<'a, T>(&self, guard: MutexGuard<'a, T>) -> LockResult<MutexGuard<'a, T>> {
        self.threads.wait(guard)
    }

    pub(crate) fn wait_timeout<'a, T>(
        &self,
        guard: MutexGuard<'a, T>,
        limit: Duration,
    ) -> LockResult<(MutexGuard<'a, T>, WaitTimeoutResult)> {
        self.threads.wait_timeout(guard, limit)
    }

    async fn rung(&self) {
        self.task.notified().await;
    }
}

/// Starts the writer of a Raft log. There is no thread to join.
#[allow(clippy::unnecessary_wraps, reason = "the signature of the other one")]
pub(crate) fn start_log_writer(core: &Arc<LogCore>, resume: Resume) -> io::Result<Option<JoinHandle<()>>> {
    let core = Arc::clone(core);
    tokio::spawn(async move {
        if let Err(error) = write_log(&core, resume).await {
            core.poison.raise("the Raft log's writer stopped", &error);
        }
    });
    Ok(None)
}

async fn write_log(core: &LogCore, resume: Resume) -> io::Result<()> {
    let mut maker = Maker::new(&core.dir, core.segment_bytes.most, Arc::clone(&core.syncer));
    let (made, taken) = std::sync::mpsc::sync_channel(1);
    let serve = move |request| match maker.serve(request)? {
        Some(segment) => made.send(segment).map_err(io::Error::other),
        None => Ok(()),
    };
    let supply = Supply::new(resume.ready, Box::new(serve), taken);
    let mut writer = Writer::new(core, supply, &resume.position, resume.seen)?;
    loop {
        match core.queue.drain(LOG_BATCH_BYTES, false) {
            Drained::Items(jobs) => {
                let jobs: Vec<Job> = jobs.into_iter().map(spoil).collect();
                let took = files::at(&core.dir, |disk| disk.draw_sync_time()).unwrap_or_default();
                tokio::time::sleep(took).await;
                if jobs.iter().any(|job| matches!(job, Job::Vote { .. })) {
                    files::at(&core.dir, MemoryDisk::expect_vote);
                }
                let last = core.image().entries().next_back().map(|(index, _)| index);
                if jobs.iter().any(|job| matches!(job, Job::Purge { upto, .. } if last.is_some_and(|last| last < *upto))) {
                    files::at(&core.dir, MemoryDisk::expect_purge);
                }
                writer.write(jobs);
            }
            Drained::Idle => core.queue.filled.rung().await,
            Drained::Closed => break,
        }
    }
    writer.finish();
    Ok(())
}

/// If a planted bug says so, reports an append or a vote as durable now, before it is written. Otherwise returns the job unchanged.
fn spoil(job: Job) -> Job {
    match job {
        Job::Append { records, generation, committed, done } if planted::is(Planted::EntriesUnsynced) => {
            done(Ok(()));
            Job::Append { records, generation, committed, done: Box::new(drop) }
        }
        Job::Vote { vote, done } if planted::is(Planted::VoteUnsynced) => {
            done(Ok(()));
            Job::Vote { vote, done: Box::new(drop) }
        }
        job => job,
    }
}

/// Starts the writer of an order log as a task. It also seals history into volumes, which has its own thread in a real node. There is no
/// thread to join.
#[allow(clippy::unnecessary_wraps, reason = "the signature of the other one")]
pub(crate) fn start_order_workers(core: &Arc<OrderCore>) -> io::Result<Vec<JoinHandle<()>>> {
    let core = Arc::clone(core);
    tokio::spawn(async move {
        let (gathering, mut waited, mut is_busy) = (Duration::from_millis(ORDER_GATHER_MS), Duration::ZERO, false);
        while !core.memtable().is_closed && core.poison.reason().is_none() {
            if !is_busy && !core.memtable().is_dirty() {
                core.filled.rung().await;
            }
            tokio::time::sleep(gathering).await;
            if core.memtable().is_closed {
                break;
            }
            waited += gathering;
            if core.memtable().is_due(waited, &core.form) {
                waited = Duration::ZERO;
                core.poison_on_failure(write_all(&core)).ok();
            }
            is_busy = core.poison_on_failure(pack_slice(&core)).unwrap_or_default();
            is_busy |= seal(&core);
            if !is_busy {
                core.patrol();
            }
        }
    });
    Ok(Vec::new())
}

/// Takes a step of sealing, and returns whether there is more to do. A node survives a failed sync of a file that the catalog does not name
/// yet. So that does not count as one of the planned failures, which end the node.
fn seal(core: &OrderCore) -> bool {
    let planned = files::at(&core.dir, |disk| disk.failing_syncs()).unwrap_or_default();
    core.seal().unwrap_or_else(|_| {
        if core.poison.reason().is_none() {
            files::at(&core.dir, |disk| disk.fail_syncs(planned));
        }
        true
    })
}

/// Writes the order log's oldest unwritten items, and syncs them if a caller waits for that. A simulation has only one thread, so it
/// calls this wherever a real node would block until the writer's thread has done so.
pub(crate) fn round(core: &OrderCore) {
    core.poison_on_failure(write_round(core)).ok();
}
