//! The places that were set aside because too few units were free at their turn, stored by rank (position in the serving order).
//!
//! There is one queue for each choice (a SKU that places can ask for) and quantity. So the earliest rank for which enough units are free is
//! found without a search. A place is in the queues of all its choices. Entries are removed lazily: a place stays in a queue until it is
//! popped, even if it has left, lowered its quantity or received another choice.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::state::hashing::{Domain, Keyed};
use crate::state::limits::PAGE_PLACES;
use crate::{Rank, Secret};

/// A piece of a queue: ranks in ascending order, never empty. Clones of the state share it.
pub(super) type Chunk = Arc<VecDeque<Rank>>;

/// The key of a queue: the number that the waiting line has given to the requested SKU (its *choice*), and the requested quantity.
pub(super) type QueueKey = (u16, u8);

#[derive(Clone)]
pub(super) struct Aside {
    /// The ranks of the set-aside places, in one queue for each requested SKU and quantity. Empty queues are removed.
    queues: BTreeMap<QueueKey, VecDeque<Chunk>>,
    /// Sum of the hashes of all entries in the queues, for the digest.
    sum: u128,
    secret: Secret,
}

impl Aside {
    pub(super) fn new(secret: Secret) -> Self {
        Self { queues: BTreeMap::new(), sum: 0, secret }
    }

    pub(super) fn sum(&self) -> u128 {
        self.sum
    }

    pub(super) fn push(&mut self, queue_key: QueueKey, rank: Rank) {
        self.sum = self.sum.wrapping_add(self.hash(queue_key, rank));
        let queue = self.queues.entry(queue_key).or_default();
        match queue.back_mut() {
            Some(chunk) if chunk.len() < PAGE_PLACES => Arc::make_mut(chunk).push_back(rank),
            _ => queue.push_back(Arc::new([rank].into())),
        }
    }

    /// Inserts a rank at its sorted position. Unlike `push`, this accepts a rank that is earlier than others in the queue.
    pub(super) fn insert(&mut self, queue_key: QueueKey, rank: Rank) {
        let hash = self.hash(queue_key, rank);
        let queue = self.queues.entry(queue_key).or_default();
        let at = queue.partition_point(|chunk| chunk.back() < Some(&rank));
        let Some(chunk) = queue.get_mut(at).map(Arc::make_mut) else { return self.push(queue_key, rank) };
        // A place that waits again may not have been popped yet.
        let Err(position) = chunk.binary_search(&rank) else { return };
        chunk.insert(position, rank);
        if chunk.len() > PAGE_PLACES {
            let later = chunk.split_off(PAGE_PLACES / 2);
            queue.insert(at + 1, Arc::new(later));
        }
        self.sum = self.sum.wrapping_add(hash);
    }

    pub(super) fn first(&self, queue_key: QueueKey) -> Option<Rank> {
        self.queues.get(&queue_key)?.front()?.front().copied()
    }

    /// The key and the first rank of each queue, sorted by key.
    pub(super) fn firsts(&self) -> impl Iterator<Item = (QueueKey, Rank)> {
        self.queues.iter().filter_map(|(queue_key, queue)| Some((*queue_key, *queue.front()?.front()?)))
    }

    /// Removes and returns the first rank of a queue.
    pub(super) fn pop(&mut self, queue_key: QueueKey) -> Option<Rank> {
        let queue = self.queues.get_mut(&queue_key)?;
        let chunk = Arc::make_mut(queue.front_mut()?);
        let rank = chunk.pop_front()?;
        if chunk.is_empty() {
            queue.pop_front();
        }
        if queue.is_empty() {
            self.queues.remove(&queue_key);
        }
        self.sum = self.sum.wrapping_sub(self.hash(queue_key, rank));
        Some(rank)
    }

    /// The ranks before `rank` in the queues that `is_wanted` accepts.
    pub(super) fn before(&self, rank: Rank, is_wanted: impl Fn(QueueKey) -> bool) -> impl Iterator<Item = Rank> {
        let queues = self.queues.iter().filter(move |(queue_key, _)| is_wanted(**queue_key));
        queues.flat_map(move |(_, queue)| queue.iter().flat_map(|chunk| chunk.iter().copied()).take_while(move |other| *other < rank))
    }

    /// The chunks of all queues, each with the key of its queue. Sorted by that key, and then by rank.
    pub(super) fn chunks(&self) -> impl Iterator<Item = (QueueKey, &Chunk)> {
        self.queues.iter().flat_map(|(queue_key, queue)| queue.iter().map(|chunk| (*queue_key, chunk)))
    }

    /// Appends a chunk of ranks from a snapshot to a queue. Returns false if the chunk is empty or its ranks are out of order.
    pub(super) fn push_chunk(&mut self, queue_key: QueueKey, chunk: Chunk) -> bool {
        self.sum = chunk.iter().fold(self.sum, |sum, rank| sum.wrapping_add(self.hash(queue_key, *rank)));
        let queue = self.queues.entry(queue_key).or_default();
        let follows = queue.back().and_then(|last| last.back()) < chunk.front() && chunk.iter().is_sorted();
        queue.push_back(chunk);
        follows
    }

    fn hash(&self, (choice, quantity): QueueKey, rank: Rank) -> u128 {
        Keyed::new(&self.secret, Domain::Record).u64(u64::from(choice) << 40 | u64::from(rank.0) << 8 | u64::from(quantity)).wide()
    }
}
