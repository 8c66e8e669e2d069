//! The stage before apply: hashes the orders of a large entry on another thread, while the entry is synced and replicated. When committed
//! entries are replayed from the log, it hashes the following entries while the current one is applied.
//!
//! This stage changes neither the results nor the sequence of entries. If hashing has not begun when an entry is due, apply hashes the
//! entry itself, so apply never waits for a free thread. Entries are hashed in parallel, so this stage does not limit the rate of a node.
//!
//! There is no stage after apply. Answering a batch reads the state, so it could not run while the next entry is applied, and a response
//! must not be sent before its events are in the order log.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use holdfast_inventory::{BatchHashes, Inventory, Secret, codec};
use holdfast_storage::CpuTime;
use openraft::EntryPayload;

use crate::types::{LogEntry, LogId};
use crate::{blocking, limits};

/// The processor time that this process has spent on hashing the orders of entries before they are applied.
pub static HASH_TIME: CpuTime = CpuTime::zero();

/// The jobs that hash the orders of log entries before those are applied. Clones share the jobs.
#[derive(Clone, Default)]
pub(crate) struct Ahead(Arc<Mutex<Jobs>>);

#[derive(Default)]
struct Jobs {
    /// The secret key with which orders are hashed. `None` until the cluster's bootstrap command has been applied.
    secret: Option<Secret>,
    /// The jobs by log index. The job of a truncated entry stays until that index is appended again or applied.
    by_index: BTreeMap<u64, (LogId, Arc<Mutex<Job>>)>,
}

/// The hashing of one entry. The hashing thread holds the job's lock while it works, so locking the job waits for the result.
enum Job {
    Waiting(Secret, Bytes),
    Ended(Option<BatchHashes>),
}

impl Ahead {
    /// Takes the hash key from `state`, and uses it for all later entries.
    pub(crate) fn follow(&self, state: &Inventory) {
        locked(&self.0).secret = state.is_bootstrapped().then(|| *state.secret());
    }

    /// Begins to hash the entry on another thread, if it is a large batch and fewer than `limits::AHEAD_ENTRIES` jobs exist.
    pub(crate) fn start(&self, entry: &LogEntry) {
        if let Some(job) = self.add(entry) {
            tokio::spawn(blocking(move || run(&job)));
        }
    }

    /// The hashes of the entry that is applied next. Waits if a thread is computing them.
    pub(crate) fn take(&self, entry: LogId) -> Option<BatchHashes> {
        let job = {
            let jobs = &mut locked(&self.0).by_index;
            let job = jobs.remove(&entry.index());
            jobs.retain(|index, _| *index > entry.index());
            job.filter(|(id, _)| *id == entry)?.1
        };
        let state = std::mem::replace(&mut *locked(&job), Job::Ended(None));
        match state {
            Job::Waiting(..) => None,
            Job::Ended(hashes) => hashes,
        }
    }

    fn add(&self, entry: &LogEntry) -> Option<Arc<Mutex<Job>>> {
        let EntryPayload::Normal(payload) = &entry.payload else { return None };
        if payload.0.len() < limits::AHEAD_BYTES || !codec::is_batch(&payload.0) {
            return None;
        }
        let (mut jobs, index) = (locked(&self.0), entry.log_id.index());
        if jobs.by_index.len() >= limits::AHEAD_ENTRIES || jobs.by_index.get(&index).is_some_and(|(id, _)| *id == entry.log_id) {
            return None;
        }
        let job = Arc::new(Mutex::new(Job::Waiting(jobs.secret?, payload.0.clone())));
        jobs.by_index.insert(index, (entry.log_id, Arc::clone(&job)));
        Some(job)
    }
}

/// Hashes the job's entry. A decoding error is ignored here, because apply decodes the entry again and reports the error.
fn run(job: &Mutex<Job>) {
    let mut job = locked(job);
    let Job::Waiting(secret, entry) = &*job else { return };
    let _timed = HASH_TIME.start();
    let hashes = codec::read_entry(entry).ok().and_then(|(_, command)| BatchHashes::of(*secret, &command));
    *job = Job::Ended(hashes);
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::*;
    use openraft::vote::RaftLeaderId;

    use super::*;
    use crate::types::{Payload, to_state_entry};

    fn batch(term: u64, index: u64, orders: usize) -> LogEntry {
        let order = |number| {
            let (key, buyer) = (format!("key-{term}-{number:030}").into(), format!("buyer-{number}").into());
            let lines = [Line { sku: SkuId(0), units: 1 }].into_iter().collect();
            Request::Order(OrderRequest { caller: "".into(), key, buyer, lines, confirm: false, apply_before: Stamp(u64::MAX) })
        };
        let batch = Command::Batch(Batch { session: SessionId(3), seq: Seq(1), requests: (0..orders).map(order).collect() });
        let payload = Payload(codec::stamp_entry(Stamp(1_000), &codec::encode(&batch)));
        LogEntry { log_id: LogId::new(RaftLeaderId::new(term, 1), index), payload: EntryPayload::Normal(payload) }
    }

    fn large(term: u64, index: u64) -> LogEntry {
        batch(term, index, limits::AHEAD_BYTES / 32)
    }

    #[test]
    fn only_large_batches_are_hashed_ahead_once_each_and_a_bounded_number() {
        let ahead = Ahead::default();
        assert!(ahead.add(&large(1, 1)).is_none(), "there is no secret yet");
        ahead.follow(&opened());
        assert!(ahead.add(&batch(1, 1, 1)).is_none());
        let added = |term| (1..=2 * limits::AHEAD_ENTRIES as u64).filter_map(|index| ahead.add(&large(term, index))).count();
        assert_eq!((added(1), added(1)), (limits::AHEAD_ENTRIES, 0));
        assert!(ahead.take(large(1, 3).log_id).is_none(), "no thread has begun");
        assert_eq!(locked(&ahead.0).by_index.len(), limits::AHEAD_ENTRIES - 3);
    }

    #[test]
    fn an_entry_never_gets_the_hashes_of_the_one_that_it_replaced() {
        let ahead = Ahead::default();
        ahead.follow(&opened());
        run(&ahead.add(&large(1, 9)).unwrap());
        assert!(ahead.take(large(2, 9).log_id).is_none());
    }

    #[test]
    fn hashes_from_ahead_change_no_result_even_under_another_secret() {
        let (state, ahead, entry) = (opened(), Ahead::default(), large(1, 9));
        ahead.follow(&state);
        run(&ahead.add(&entry).unwrap());
        let change = to_state_entry(&entry).unwrap();
        let Entry::Command(_, command) = &change else { panic!("a batch is a command") };
        let after = |hashes: Option<BatchHashes>| {
            let mut state = state.clone();
            let applied = state.apply_hashed(LogIndex(10), &change, hashes);
            assert!(!applied.events.is_empty(), "{:?}", applied.outcome);
            (applied.events, state.snapshot().collect::<Vec<_>>())
        };
        let expected = after(None);
        assert_eq!(after(Some(ahead.take(entry.log_id).unwrap())), expected);
        assert_eq!(after(BatchHashes::of(Secret([99; 16]), command)), expected);
    }

    /// A bootstrapped state with one SKU, in which node 1 has opened the session with id 3.
    fn opened() -> Inventory {
        let mut state = Inventory::new();
        let commands = [
            Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([5; 16]) }),
            Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) }),
            Command::CreateSku(CreateSku { name: SkuName::new("tee").unwrap(), stock: 100, settings: SettingsPatch::default() }),
        ];
        state.apply(LogIndex(1), &Entry::Members(vec![NodeId(1)].into()));
        for (index, command) in (2..).zip(commands) {
            state.apply(LogIndex(index), &Entry::Command(Stamp(1_000), command));
        }
        state
    }
}
