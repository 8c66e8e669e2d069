//! Removes erased texts from the Raft log and the snapshots of a running node. No entry and no vote is rewritten: the files are replaced.
//!
//! 1. The Raft log stops reusing old files, and removes the spare files that it kept for reuse.
//! 2. The Raft log continues in a new file.
//! 3. Two snapshots are made after that point, so that a start still has one to fall back on. They replace the older snapshots. In an idle
//!    cluster, each of the two waits for the leader's next tick.
//! 4. The log is purged up to that point, once no member is catching up from before it. That removes its old files.
//! 5. When all removals are durable, the node notes which erasures they cover.
//! 6. From level 12 on, the order log scrubs itself of the same erasures. This step comes last, because only now does every restart know
//!    these erasures, and so remove their texts from the pages that it fetches from a peer.
//!
//! These steps are called a *cleaning*. A restart begins again with step 1. Snapshots slow a busy node, so the next cleaning waits for
//! [`clean_every_ms`](crate::SnapshotPolicy::clean_every_ms), or for a restart.

use std::io;
use std::sync::PoisonError;
use std::sync::atomic::Ordering;
use std::time::Duration;

use holdfast_inventory::LogIndex;
use holdfast_storage::{CleaningNote, DataDir, Renewal, set_aside_in};
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::limits::{CLEAN_QUIET_MOST_MS, CLEAN_QUIET_MS};
use crate::store::cleanliness::up_to_date;
use crate::store::replica::Replica;
use crate::store::stores::last_purged;
use crate::system::blocking::blocking;

/// What the removal of erased texts needs openraft to do next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Need {
    Snapshot,
    /// A purge of the log up to this number of entries, counted from the first entry that the log ever had.
    Purge(u64),
}

#[derive(Clone, Copy)]
enum Step {
    Clean,
    /// A cleaning has been due `since` that moment. It waits until erasures pause, so that it covers a whole series of them. `last` is the
    /// log index of the latest erasure, which this node noticed at `seen`.
    Due {
        since: Instant,
        last: LogIndex,
        seen: Instant,
    },
    /// The log has stopped reusing files. This cleaning covers only the erasures up to `through`, because a request that read the texts
    /// before a later erasure may not be logged yet.
    NotReusing {
        through: LogIndex,
    },
    /// The log continues in a new file. The erasures up to `through` are covered once the first `entries` entries are purged.
    Renewed {
        through: LogIndex,
        entries: u64,
    },
}

/// Carries out a cleaning, step by step: removes erased texts from the Raft log and the snapshots.
pub(crate) struct Cleaner {
    data: DataDir,
    replica: Replica,
    step: Step,
    /// When this process last began a cleaning.
    began: Option<Instant>,
}

impl Cleaner {
    pub(crate) fn open(data: DataDir, replica: Replica) -> Self {
        replica.cleaning.set_note(data.cleaning());
        replica.cleaning.has_set_aside.store(!set_aside_in(data.path()).is_empty(), Ordering::Relaxed);
        Self { data, replica, step: Step::Clean, began: None }
    }

    /// Takes the next step if it is due. Call it about once a second. A fault of the disk stops the node.
    pub(crate) async fn advance(&mut self) -> Option<Need> {
        let need = self.try_advance().await.unwrap_or_else(|error| {
            self.replica.alarm.fault(format!("cannot remove erased texts from the Raft log: {error}"));
            None
        });
        self.replica.cleaning.wants_snapshot.store(need == Some(Need::Snapshot), Ordering::Relaxed);
        need
    }

    async fn try_advance(&mut self) -> io::Result<Option<Need>> {
        let last = self.replica.inventory.read().unwrap_or_else(PoisonError::into_inner).last_erasure();
        let Some(erasure) = last.map(|last| last.index) else { return Ok(None) };
        let (data, cleaning) = (self.data.clone(), &self.replica.cleaning);
        cleaning.has_set_aside.store(!blocking(move || set_aside_in(data.path())).await?.is_empty(), Ordering::Relaxed);
        let note = up_to_date(cleaning.note(), cleaning.orders_through(self.replica.orders.scrubbed_index()), last);
        self.save(note).await?;
        if note.log <= erasure && self.replica.orders.scrubbed_index() < note.log {
            let erased = self.replica.inventory.read().unwrap_or_else(PoisonError::into_inner).erased().clone();
            self.replica.orders.request_scrub(&erased, note.log);
        }
        let now = Instant::now();
        self.step = match self.step {
            Step::Clean if note.log < erasure => Step::Due { since: now, last: erasure, seen: now },
            Step::Due { since, last, seen } => {
                let seen = if last == erasure { seen } else { now };
                if self.may_begin(since, seen) {
                    self.began = Some(now);
                    self.renew(Renewal::StopReuse).await?;
                    Step::NotReusing { through: erasure }
                } else {
                    Step::Due { since, last: erasure, seen }
                }
            }
            Step::NotReusing { through } => {
                self.renew(Renewal::BeginSegment).await?;
                let log = self.replica.log.store();
                let logged = log.bounds().last.map_or(0, |(last, _)| last + 1).max(last_purged(log).0);
                Step::Renewed { through, entries: logged.max(through.0) }
            }
            step => step,
        };
        let Step::Renewed { through, entries } = self.step else { return Ok(None) };
        if self.replica.snapshots.fallback().is_none_or(|older| older.index < entries) {
            let (applied, newest) = (self.replica.progress.borrow().0, self.replica.snapshots.newest().map_or(0, |newest| newest.index));
            return Ok((applied >= entries && applied > newest).then_some(Need::Snapshot));
        }
        if last_purged(self.replica.log.store()).0 < entries {
            return Ok(Some(Need::Purge(entries)));
        }
        self.finish(CleaningNote { log: through, ..note }).await.map(|()| None)
    }

    fn may_begin(&self, due_since: Instant, last_seen: Instant) -> bool {
        let is_over = |since: Instant, ms| since.elapsed() >= Duration::from_millis(ms);
        let is_quiet = is_over(last_seen, CLEAN_QUIET_MS) || is_over(due_since, CLEAN_QUIET_MOST_MS);
        is_quiet && self.began.is_none_or(|began| is_over(began, self.replica.policy.clean_every_ms))
    }

    async fn finish(&mut self, note: CleaningNote) -> io::Result<()> {
        self.renew(Renewal::Reuse).await?;
        let snapshots = self.replica.snapshots.clone();
        blocking(move || snapshots.sync_removals()).await??;
        self.save(note).await?;
        self.step = Step::Clean;
        tracing::info!(index = note.log.0, "the Raft log and the snapshots have no text that was erased up to this index");
        Ok(())
    }

    async fn renew(&self, step: Renewal) -> io::Result<()> {
        let (done, taken) = oneshot::channel();
        // The send fails only if the node has stopped waiting.
        self.replica.log.store().renew(step, Box::new(move |result| drop(done.send(result))));
        taken.await.unwrap_or_else(|_| Err(io::Error::other("the writer of the Raft log has stopped")))
    }

    async fn save(&self, note: CleaningNote) -> io::Result<()> {
        if note != self.replica.cleaning.note() {
            let data = self.data.clone();
            blocking(move || data.set_cleaning(&note)).await?.map_err(io::Error::other)?;
            self.replica.cleaning.set_note(note);
        }
        Ok(())
    }
}
