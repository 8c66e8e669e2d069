//! An index from a buyer's name to the buyer's latest ticket, in about ten bytes per buyer. It stores only a *tag* (a 32-bit hash) of each
//! name, so the caller must compare the full name.
//!
//! The index grows by splitting one shard at a time (linear hashing), so no log entry has to rehash all places. It is derived from the
//! places, so it is neither in snapshots nor in the digest.

use crate::Ticket;
use crate::state::limits::SHARD_RECORDS;
use crate::state::tables::shard::{Shard, Tagged};

#[derive(Clone)]
pub(super) struct Names {
    /// The low bits of a tag (the 32-bit hash of a name) select the shard. Within a shard, entries are sorted by the high bits.
    shards: Vec<Shard>,
    len: usize,
}

impl Default for Names {
    fn default() -> Self {
        Self { shards: vec![Shard::default()], len: 0 }
    }
}

impl Names {
    pub(super) fn find(&self, tag: u32, has_name: impl Fn(Ticket) -> bool) -> Option<Ticket> {
        self.shards[self.shard_of(tag)].find(tag, |number| has_name(Ticket(number))).map(Ticket)
    }

    /// Stores a buyer's new ticket, which replaces the `earlier` one. `tag` is the 32-bit hash of the buyer's name.
    pub(super) fn insert(&mut self, tag: u32, ticket: Ticket, earlier: Option<Ticket>) {
        let at = self.shard_of(tag);
        match earlier {
            Some(earlier) => self.shards[at].remove(Tagged { tag, number: earlier.0 }),
            None => self.len += 1,
        }
        self.shards[at].insert(Tagged { tag, number: ticket.0 });
        if self.len > self.shards.len() * SHARD_RECORDS {
            self.split_next();
        }
    }

    /// Removes a buyer from the index. `ticket` must be the buyer's latest ticket.
    pub(super) fn remove(&mut self, tag: u32, ticket: Ticket) {
        let at = self.shard_of(tag);
        self.shards[at].remove(Tagged { tag, number: ticket.0 });
        self.len -= 1;
    }

    /// Frees the memory of about this many names. Nothing may be looked up afterwards.
    pub(super) fn free(&mut self, names: usize) {
        self.shards.truncate(self.shards.len().saturating_sub(names.div_ceil(SHARD_RECORDS)));
    }

    fn split_next(&mut self) {
        let bit = 1 << self.shards.len().ilog2();
        let at = self.shards.len() - bit;
        let (stay, go) = self.shards[at].split(|tag| tag as usize & bit == 0);
        self.shards[at] = stay;
        self.shards.push(go);
    }

    fn shard_of(&self, tag: u32) -> usize {
        let all = self.shards.len().next_power_of_two();
        let at = tag as usize & (all - 1);
        if at < self.shards.len() { at } else { at - all / 2 }
    }
}
