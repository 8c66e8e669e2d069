//! The interface of the order log: appends the events of every applied entry, and finds orders by log position, SKU and buyer.
//!
//! An entry is encoded into memory and readable at once. The writer's thread gathers entries and writes them in small batches. Nothing is
//! synced until a caller needs it ([`OrderLog::sync_through`]): until then the Raft log has the entries.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::JoinHandle;
use std::time::Duration;

use holdfast_inventory::{ErasedOrders, Event, LogIndex, OrderRef, Stamp};

use crate::disk::frame::is_damage;
use crate::disk::lock::DirLock;
use crate::limits::{CLOSED_DATABASES, CRASHED_JOURNALS, ORDER_UNWRITTEN_BYTES, SEAL_LOOK_MS};
use crate::orders::format::form::Form;
use crate::orders::format::keys::{ALL_PAGES, log_position_of, page_key};
use crate::orders::format::log_position::{END, LogPosition, Missing};
use crate::orders::format::masking::masked_events;
use crate::orders::format::pages::puts_of;
use crate::orders::layers::health::{describe, is_marked};
use crate::orders::read::audit_log::StoredAuditEntry;
use crate::orders::read::listing::{ListPage, Query};
use crate::orders::read::order_history::StoredOrderHistory;
use crate::orders::read::order_reader::StoredOrder;
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::page_writer::write_all;
use crate::orders::upkeep::backfill::PageBlock;
use crate::orders::upkeep::worker::start_order_workers;
use crate::{Disk, OpenError};

/// The order log. A cheap handle; dropping the last one writes all gathered items and ends its threads.
#[derive(Clone)]
pub struct OrderLog {
    handle: Arc<Handle>,
}

struct Handle {
    core: Arc<OrderCore>,
    workers: Vec<JoinHandle<()>>,
}

impl OrderLog {
    pub(crate) fn open(dir: &Path, disk: &Disk, form: Form, lock: Arc<DirLock>) -> Result<Self, OpenError> {
        let core = Arc::new(OrderCore::open(dir, disk, form, lock)?);
        // A node that always crashes before its sealer gets to work must not collect journals.
        while core.layers().waiting().filter(|closed| closed.items.is_none()).count() > CRASHED_JOURNALS && core.seal().unwrap_or(false) {}
        if core.layers().journal.is_some() {
            // Nothing is at risk, so the sealer need not compete with the start: take back the call that the level has made.
            core.form.pause_sealer(Duration::ZERO);
        }
        let workers = start_order_workers(&core).map_err(OpenError::io(dir))?;
        Ok(Self { handle: Arc::new(Handle { core, workers }) })
    }

    /// A log without background threads, for tests that run the writer's steps themselves.
    #[cfg(test)]
    pub(crate) fn of(core: &Arc<OrderCore>) -> Self {
        Self { handle: Arc::new(Handle { core: Arc::clone(core), workers: Vec::new() }) }
    }

    /// Adds the events of one applied entry. Call it for **every** entry, in order, even for one without events. They are readable when
    /// this returns. An entry that is already there, as in a replay after a restart, is skipped. A gap before the entry is recorded as
    /// missing. Never waits: a caller that may be faster than the disk calls [`wait_for_room`](Self::wait_for_room) first.
    pub fn append(&self, index: LogIndex, stamp: Stamp, events: &[Event]) -> io::Result<()> {
        let core = &self.handle.core;
        core.poison.check()?;
        let events = match &*core.memtable() {
            memtable if memtable.appended >= Some(index) => return Ok(()),
            memtable if index < memtable.begin => &[],
            _ => events,
        };
        let mut puts = puts_of(index, stamp, &masked_events(events, &core.erased()));
        let keys = puts.take_keys();
        let mut memtable = core.memtable();
        let was_clean = !memtable.is_dirty();
        memtable.miss_before(index);
        memtable.put_all(puts, keys);
        memtable.appended = Some(index);
        if memtable.end_round_above(core.form.sizes.full_round_bytes) || was_clean || memtable.is_sync_due() {
            core.filled.notify_one();
        }
        Ok(())
    }

    /// Bytes that wait in memory to be written.
    pub fn unwritten_bytes(&self) -> usize {
        self.handle.core.memtable().unwritten_bytes()
    }

    /// Whether the items that wait in memory to be written are within their size limit.
    pub fn has_room(&self) -> bool {
        self.handle.core.memtable().has_room()
    }

    /// Blocks until [`has_room`](Self::has_room), or until the log has failed.
    pub fn wait_for_room(&self) -> io::Result<()> {
        self.handle.core.wait_for_room(ORDER_UNWRITTEN_BYTES).map(drop)
    }

    /// Blocks until every entry up to `index` was appended and is durable.
    pub fn sync_through(&self, index: LogIndex) -> io::Result<()> {
        let core = &self.handle.core;
        let mut memtable = core.memtable();
        while memtable.durable < Some(index) {
            core.poison.check()?;
            memtable.sync_wanted = memtable.sync_wanted.max(Some(index));
            core.filled.notify_one();
            memtable = core.wait_for_progress(memtable);
        }
        Ok(())
    }

    /// Last entry that is durable with all before it, except missing ranges. The Raft log may be purged up to here.
    pub fn durable_index(&self) -> Option<LogIndex> {
        self.handle.core.memtable().durable
    }

    /// The last entry that was appended, or that an installed snapshot skipped.
    pub fn appended_index(&self) -> Option<LogIndex> {
        self.handle.core.memtable().appended
    }

    /// The last entry of which the log has any page. After a crash in the middle of a write, this may be later than the [last
    /// appended](Self::appended_index) entry.
    pub fn reached_index(&self) -> io::Result<Option<LogIndex>> {
        let last = self.mark_if_damaged(self.handle.core.last_in(ALL_PAGES.0, &page_key(END)))?;
        Ok(last.map(|(key, _)| log_position_of(&key)).transpose()?.map(|(index, _)| index).max(self.appended_index()))
    }

    /// Whether the database was found damaged, set aside and replaced by an empty one. Then everything before the next append is missing.
    pub fn was_reset(&self) -> bool {
        self.handle.core.was_reset
    }

    /// One order with its latest status; none if it is not in the log, in a missing range, or dropped. To recognize a dropped order, check
    /// [`begin`](Self::begin) afterwards.
    pub fn order(&self, order: OrderRef) -> io::Result<Option<StoredOrder>> {
        self.order_at(order, END)
    }

    /// Like [`order`](Self::order), with the lines that the order had after the event at `log_position`. For readers of history.
    pub fn order_at(&self, order: OrderRef, log_position: LogPosition) -> io::Result<Option<StoredOrder>> {
        self.read(|core| core.order(order, log_position))
    }

    /// The events of an order, without those in missing ranges. None if the order itself is not in the log.
    pub fn order_history(&self, order: OrderRef) -> io::Result<Option<StoredOrderHistory>> {
        self.read(|core| if order.index < core.begin().0 { Ok(None) } else { core.order_history(order) })
    }

    /// Lists orders, newest first. The work per call is bounded, so a call may return fewer orders than requested, or no order, together
    /// with a cursor. Returns `None` if a page is missing that could hold an order of this list, or a status that the query needs.
    pub fn list(&self, query: &Query) -> io::Result<Option<ListPage>> {
        self.read(|core| core.list(query))
    }

    /// Lists the audit entries before the Raft entry `before`, newest first. More may follow even if fewer than `limit` are returned; only
    /// an empty result marks the end. None if the history directly before `before` is missing, because it could hold audit entries. The
    /// ranges in `lost` are skipped.
    pub fn audit_entries(&self, before: Option<LogIndex>, limit: usize, lost: &[Missing]) -> io::Result<Option<Vec<StoredAuditEntry>>> {
        self.read(|core| core.audit_entries(before, limit, lost))
    }

    /// Events from the log position `from` on, in order, up to `max_bytes` of pages, but at least one page if there is one. Stops before a
    /// missing range. Skips dropped history: check [`begin`](Self::begin) afterwards.
    pub fn events(&self, from: LogPosition, max_bytes: usize) -> io::Result<Vec<(LogIndex, Stamp, Event)>> {
        self.read(|core| core.events(from, max_bytes))
    }

    /// The events of one entry, positions ascending; none if any part of the entry is missing, dropped or not appended.
    pub fn events_of(&self, index: LogIndex) -> io::Result<Option<Vec<Event>>> {
        if self.appended_index() < Some(index) { Ok(None) } else { self.read(|core| core.events_of(index)) }
    }

    /// Checks every item, and that lists by SKU find each order. `InvalidData` if something is damaged. For the inspection of a stopped
    /// node.
    pub fn check(&self) -> io::Result<()> {
        self.handle.core.check_all()
    }

    /// Records that a snapshot of the state at `index` was installed. The entries after the last appended one and up to `index` are durably
    /// recorded as missing. Changes nothing if the log already reaches `index`. A starting node calls this too, with the snapshot from
    /// which it loads its state. Blocks for a sync.
    pub fn jump_to(&self, index: LogIndex) -> io::Result<()> {
        let mut memtable = self.handle.core.memtable();
        if memtable.appended < Some(index) {
            memtable.miss_before(LogIndex(index.0.saturating_add(1)));
            memtable.appended = Some(index);
        }
        drop(memtable);
        self.sync_through(index)
    }

    /// Notes that `skus` SKUs had been created up to the entry `at`. A SKU created later has no orders in the ranges that are missing now,
    /// so its lists need not wait for those ranges.
    pub fn count_skus(&self, at: LogIndex, skus: u32) {
        self.handle.core.memtable().count_skus(at, skus);
        self.handle.core.filled.notify_one();
    }

    /// Ranges to fetch from a peer, oldest first.
    pub fn missing(&self) -> Vec<Missing> {
        self.handle.core.memtable().missing.clone()
    }

    /// Pages of the range `from..=through` for a peer that lacks them: up to `max_bytes`, but at least one. None if this node lacks `from`
    /// itself, or has not applied `through` yet; then the peer asks another node.
    pub fn pages(&self, from: LogPosition, through: LogIndex, max_bytes: usize) -> io::Result<Option<PageBlock>> {
        self.read(|core| core.pages(from, through, max_bytes, &core.erased()))
    }

    /// Like [`pages`](Self::pages), with the erased set of the state at `through`. For a backup, whose history must agree with its state
    /// even if more is erased while it is made. Fails once the sealer has applied such a later erasure to the files.
    pub fn pages_masked_by(
        &self,
        erased: &ErasedOrders,
        from: LogPosition,
        through: LogIndex,
        max_bytes: usize,
    ) -> io::Result<Option<PageBlock>> {
        let block = self.read(|core| core.pages(from, through, max_bytes, erased))?;
        if self.core().layers().masked_by > erased.version() {
            return Err(io::Error::other("a buyer was erased from history while it was copied"));
        }
        Ok(block)
    }

    /// Blocks while so many databases wait to be sealed into volumes that the open one cannot be closed, and can only grow. Meant for a
    /// caller that writes history faster than a sale does.
    pub fn wait_for_sealer(&self) {
        let core = self.core();
        while core.layers().waiting().count() >= CLOSED_DATABASES && core.seal_error().is_none() && core.form.may_seal() {
            std::thread::sleep(Duration::from_millis(SEAL_LOOK_MS));
        }
    }

    /// Tells the log how many bytes of its disk the node needs for itself. Sealing leaves them free.
    pub fn keep_free(&self, bytes: u64) {
        self.core().reserve_bytes.store(bytes, Ordering::Relaxed);
    }

    /// Whether all history is in volumes or has a journal. Otherwise a power cut can destroy a part of it.
    pub fn is_journaled(&self) -> bool {
        let layers = self.core().layers();
        layers.journal.is_some() && layers.waiting().all(|closed| closed.journal.is_some())
    }

    /// Adds a peer's block of pages at the start of a [`missing`](Self::missing) range, which shrinks. The block is checked before any of
    /// it is kept. `InvalidInput` if it fits no missing range, `InvalidData` if it is damaged.
    pub fn install(&self, block: &PageBlock) -> io::Result<()> {
        self.handle.core.install(block)
    }

    /// Splits a [`missing`](Self::missing) range in two before entry `at`, for a peer that has only the part from `at` on. Returns whether
    /// the range was split, which fails if the number of ranges is at its limit.
    pub fn divide(&self, range: Missing, at: LogIndex) -> bool {
        self.handle.core.memtable().divide(range, at)
    }

    /// Passes on the result of a read, and records its error. [Damage](is_damage) only raises an alarm. Any other error makes the store
    /// fail permanently (poisons it).
    pub(crate) fn mark_if_damaged<T>(&self, read: io::Result<T>) -> io::Result<T> {
        match &read {
            Err(error) if !is_damage(error) => self.handle.core.poison.raise("the order log could not be read", error),
            Err(error) if !is_marked(error) => drop(self.handle.core.stray_damage.set(error.to_string())),
            _ => {}
        }
        read
    }

    /// What an operator should look at: damage that is not repaired yet, and why history cannot be sealed.
    pub fn alarms(&self) -> Vec<String> {
        let (core, layers) = (&self.handle.core, self.handle.core.layers());
        let remedy = if core.form.may_seal() {
            "reads of it fail until this node has that history again; `holdfast status` says what to do"
        } else {
            "reads of it fail; this node repairs it when the level has risen"
        };
        let damaged = layers.health().filter_map(|(layer, health)| Some(describe(&layer.name(), health.damage()?, &health.lost())));
        let mut alarms: Vec<String> = damaged.map(|damage| format!("{damage}: {remedy}")).collect();
        alarms.extend(
            core.stray_damage.get().map(|error| format!("a read found history damaged ({error}): check this node with `verify --data`")),
        );
        alarms.extend(core.seal_error().map(|error| format!("history cannot be sealed or scrubbed: {error}")));
        alarms
    }

    pub(crate) fn core(&self) -> &OrderCore {
        &self.handle.core
    }

    /// Why the store has failed; none while it works.
    pub fn poisoned(&self) -> Option<String> {
        self.handle.core.poison.reason().map(str::to_owned)
    }

    /// Calls `alarm` with the reason when the store fails, or at once if it has. The node must stop then.
    pub fn on_poison(&self, alarm: Box<dyn FnOnce(&str) + Send>) {
        self.handle.core.poison.on_raise(alarm);
    }

    /// Bytes that the order log takes on disk, for the metrics.
    pub fn size_on_disk(&self) -> io::Result<u64> {
        self.handle.core.layers().size_on_disk()
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        let mut memtable = self.core.memtable();
        if self.workers.is_empty() && !cfg!(feature = "simulation") {
            return;
        }
        memtable.is_closed = true;
        self.core.filled.notify_one();
        self.core.form.wake_sealer();
        if cfg!(feature = "simulation") {
            // There is no thread to wait for. The writes fail if the simulated process was killed.
            drop(memtable);
            if self.core.poison.check().and_then(|()| write_all(&self.core)).and_then(|()| self.core.packer().sync()).is_ok() {
                self.core.stop_cleanly();
            }
            return;
        }
        while memtable.workers > 0 && self.core.poison.reason().is_none() {
            memtable = self.core.wait_for_progress(memtable);
        }
        drop(memtable);
        if self.core.poison.reason().is_some() {
            #[allow(clippy::mem_forget, reason = "the writer may never return from the disk, nor sled, which flushes when it is dropped")]
            std::mem::forget(Arc::clone(&self.core));
            return;
        }
        if self.workers.drain(..).any(|worker| worker.join().is_err()) {
            tracing::error!("a thread of the order log panicked");
        } else {
            self.core.stop_cleanly();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::DataSync;
    use crate::orders::engine::{Batch, Engine};
    use crate::orders::format::keys::THROUGH_KEY;

    fn open(root: &Path) -> OrderLog {
        OrderLog::open(&root.join("orders"), &Disk::default(), Form::default(), Arc::new(DirLock::take(root).unwrap())).unwrap()
    }

    #[test]
    fn a_damaged_database_is_set_aside_and_everything_is_missing() {
        let root = tempfile::tempdir().unwrap();
        open(root.path()).append(LogIndex(1), Stamp(1), &[]).unwrap();
        let engine = Engine::open(&root.path().join("orders"), Arc::new(DataSync)).unwrap();
        let mut batch = Batch::default();
        batch.put(THROUGH_KEY, b"nonsense".into());
        engine.apply(batch).unwrap();
        engine.sync().unwrap();
        drop(engine);
        let log = open(root.path());
        assert!(log.was_reset() && log.appended_index().is_none());
        assert!(root.path().join("orders.damaged-1").exists());
        log.jump_to(LogIndex(9)).unwrap();
        let all = Missing { from: (LogIndex(0), 0), through: LogIndex(9) };
        assert_eq!(log.missing(), [all]);
        assert!(!log.divide(all, LogIndex(0)) && !log.divide(all, LogIndex(10)) && log.divide(all, LogIndex(4)));
        assert_eq!(log.missing(), [Missing { through: LogIndex(3), ..all }, Missing { from: (LogIndex(4), 0), ..all }]);
    }

    #[test]
    fn a_database_with_statuses_of_a_build_before_the_release_is_refused_and_stays() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("orders");
        let engine = Engine::open(&dir, Arc::new(DataSync)).unwrap();
        let mut batch = Batch::default();
        // The key has a letter and one log position, whereas current status keys have two positions.
        batch.put(b"S\0\0\0\0\0\0\0\x07\0\x01", b"a status".into());
        engine.apply(batch).unwrap();
        engine.sync().unwrap();
        drop(engine);
        let opened = OrderLog::open(&dir, &Disk::default(), Form::default(), Arc::new(DirLock::take(root.path()).unwrap()));
        let error = opened.map(drop).unwrap_err();
        assert!(matches!(&error, OpenError::Version { path, version: 1 } if *path == dir), "{error}");
        assert!(dir.exists() && !root.path().join("orders.damaged-1").exists());
    }
}
