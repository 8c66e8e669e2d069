//! The ranks whose turn came when too few units were free: one queue for each quantity, so that the earliest rank that fits is found
//! without a search. A place that leaves or lowers its quantity stays in its old queue until it is looked at.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::state::hashing::{Domain, Keyed};
use crate::state::limits::PAGE_PLACES;
use crate::{Rank, Secret};

/// Rising ranks; never empty. Clones of the state share it.
pub(super) type Chunk = Arc<VecDeque<Rank>>;

#[derive(Clone)]
pub(super) struct Aside {
    by_quantity: BTreeMap<u8, VecDeque<Chunk>>,
    /// Sum of the hashes of all entries.
    sum: u128,
    secret: Secret,
}

impl Aside {
    pub(super) fn new(secret: Secret) -> Self {
        Self { by_quantity: BTreeMap::new(), sum: 0, secret }
    }

    pub(super) fn sum(&self) -> u128 {
        self.sum
    }

    pub(super) fn push(&mut self, quantity: u8, rank: Rank) {
        self.sum = self.sum.wrapping_add(self.hash(quantity, rank));
        let queue = self.by_quantity.entry(quantity).or_default();
        match queue.back_mut() {
            Some(chunk) if chunk.len() < PAGE_PLACES => Arc::make_mut(chunk).push_back(rank),
            _ => queue.push_back(Arc::new([rank].into())),
        }
    }

    /// Adds a rank that may be earlier than others of its quantity.
    pub(super) fn insert(&mut self, quantity: u8, rank: Rank) {
        let hash = self.hash(quantity, rank);
        let queue = self.by_quantity.entry(quantity).or_default();
        let at = queue.partition_point(|chunk| chunk.back() < Some(&rank));
        let Some(chunk) = queue.get_mut(at).map(Arc::make_mut) else { return self.push(quantity, rank) };
        chunk.insert(chunk.partition_point(|earlier| *earlier < rank), rank);
        if chunk.len() > PAGE_PLACES {
            let later = chunk.split_off(PAGE_PLACES / 2);
            queue.insert(at + 1, Arc::new(later));
        }
        self.sum = self.sum.wrapping_add(hash);
    }

    /// Takes the earliest rank for which `free` units are enough.
    pub(super) fn pop(&mut self, free: u64) -> Option<Rank> {
        let fitting = self.by_quantity.iter().filter(|(quantity, _)| u64::from(**quantity) <= free);
        let (rank, quantity) = fitting.filter_map(|(quantity, queue)| Some((*queue.front()?.front()?, *quantity))).min()?;
        let queue = self.by_quantity.get_mut(&quantity)?;
        let chunk = Arc::make_mut(queue.front_mut()?);
        chunk.pop_front();
        if chunk.is_empty() {
            queue.pop_front();
        }
        self.sum = self.sum.wrapping_sub(self.hash(quantity, rank));
        Some(rank)
    }

    /// All chunks in order, each with its quantity.
    pub(super) fn chunks(&self) -> impl Iterator<Item = (u8, &Chunk)> {
        self.by_quantity.iter().flat_map(|(quantity, queue)| queue.iter().map(|chunk| (*quantity, chunk)))
    }

    /// Appends a chunk of a snapshot; false if it is empty or out of order.
    pub(super) fn push_chunk(&mut self, quantity: u8, chunk: Chunk) -> bool {
        self.sum = chunk.iter().fold(self.sum, |sum, rank| sum.wrapping_add(self.hash(quantity, *rank)));
        let queue = self.by_quantity.entry(quantity).or_default();
        let follows = queue.back().and_then(|last| last.back()) < chunk.front() && chunk.iter().is_sorted();
        queue.push_back(chunk);
        follows
    }

    fn hash(&self, quantity: u8, rank: Rank) -> u128 {
        Keyed::new(&self.secret, Domain::Record).u64(u64::from(rank.0) << 8 | u64::from(quantity)).wide()
    }
}
