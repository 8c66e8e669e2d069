//! A map from order to record. Most orders arrive in rising order, so a page of records is a sorted list, and most writes touch the last page.
//!
//! Clones share pages like the shards of [`GradualMap`](super::gradual_map::GradualMap), and the map keeps the sum of its records' hashes
//! too.

use std::collections::BTreeMap;

use super::Shared;
use crate::state::hashing::{StateHash, record_hash};
use crate::state::limits::PAGE_RECORDS;
use crate::state::write_ahead::append;
use crate::{LogIndex, OrderRef, Secret};

/// An [`OrderRef`] in eight bytes: 48 bits of index, 16 of position. Sorts like it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(in crate::state) struct Packed(pub(in crate::state) u64);

impl Packed {
    /// Packs an order; `None` if its index exceeds 48 bits, as no log's does.
    pub(in crate::state) fn try_new(order: OrderRef) -> Option<Self> {
        (order.index.0 < 1 << 48).then(|| Self(order.index.0 << 16 | u64::from(order.position)))
    }

    pub(in crate::state) fn order(self) -> OrderRef {
        OrderRef { index: LogIndex(self.0 >> 16), position: (self.0 & 0xffff) as u16 }
    }
}

type Page<V> = Vec<(Packed, V)>;

/// A map from order to record.
#[derive(Clone)]
pub(in crate::state) struct Pages<V> {
    by_first: BTreeMap<Packed, Shared<Page<V>>>,
    len: usize,
    sum: u128,
    secret: Secret,
}

impl<V: Clone + StateHash> Pages<V> {
    pub(in crate::state) fn new(secret: Secret) -> Self {
        Self { by_first: BTreeMap::new(), len: 0, sum: 0, secret }
    }

    pub(in crate::state) fn len(&self) -> usize {
        self.len
    }

    pub(in crate::state) fn sum(&self) -> u128 {
        self.sum
    }

    pub(in crate::state) fn get(&self, at: Packed) -> Option<&V> {
        let (_, page) = self.by_first.range(..=at).next_back()?;
        let place = place(page, at).ok()?;
        Some(&page[place].1)
    }

    /// Appends a record.
    ///
    /// # Panics
    /// If it is not later than all other records: ids only grow.
    pub(in crate::state) fn push(&mut self, at: Packed, value: V) {
        self.sum = self.sum.wrapping_add(self.hash(at, &value));
        self.len += 1;
        if let Some(mut last) = self.by_first.last_entry()
            && last.get().len() < PAGE_RECORDS
        {
            let page = Shared::make_mut(last.get_mut());
            assert!(page.last().is_none_or(|&(before, _)| before < at), "order ids only grow");
            append(page, (at, value));
            return;
        }
        assert!(self.by_first.last_key_value().is_none_or(|(&before, _)| before < at), "order ids only grow");
        let mut page = Page::with_capacity(PAGE_RECORDS);
        page.push((at, value));
        self.by_first.insert(at, Shared::new(page));
    }

    /// Adds a record among the others, or replaces the one of the same order.
    pub(in crate::state) fn insert(&mut self, at: Packed, value: V) {
        self.remove(at);
        self.sum = self.sum.wrapping_add(self.hash(at, &value));
        self.len += 1;
        // An order before all pages joins the first one.
        let key = self.by_first.range(..=at).next_back().or_else(|| self.by_first.first_key_value()).map_or(at, |(first, _)| *first);
        let mut shared = self.by_first.remove(&key).unwrap_or_default();
        let page = Shared::make_mut(&mut shared);
        page.insert(page.partition_point(|(other, _)| *other < at), (at, value));
        if page.len() > PAGE_RECORDS {
            let later = page.split_off(page.len() / 2);
            page.shrink_to_fit();
            self.by_first.insert(later[0].0, Shared::new(later));
        }
        self.by_first.insert(key.min(at), shared);
    }

    /// Changes a record; false if there is none.
    pub(in crate::state) fn update(&mut self, at: Packed, change: impl FnOnce(&mut V)) -> bool {
        let Some((_, page)) = self.by_first.range_mut(..=at).next_back() else { return false };
        let Ok(place) = place(page, at) else { return false };
        let value = &mut Shared::make_mut(page)[place].1;
        let before = value.clone();
        change(value);
        let after = value.clone();
        self.sum = self.sum.wrapping_sub(self.hash(at, &before)).wrapping_add(self.hash(at, &after));
        true
    }

    /// Changes every record, in order.
    pub(in crate::state) fn update_all(&mut self, mut change: impl FnMut(Packed, &mut V)) {
        self.sum = 0;
        for (at, value) in self.by_first.values_mut().flat_map(|page| Shared::make_mut(page).iter_mut()) {
            change(*at, value);
            self.sum = self.sum.wrapping_add(hash(&self.secret, *at, value));
        }
    }

    pub(in crate::state) fn remove(&mut self, at: Packed) -> Option<V> {
        let (&first, page) = self.by_first.range_mut(..=at).next_back()?;
        let place = place(page, at).ok()?;
        let (_, value) = Shared::make_mut(page).remove(place);
        if page.is_empty() {
            self.by_first.remove(&first);
        }
        self.len -= 1;
        self.sum = self.sum.wrapping_sub(self.hash(at, &value));
        Some(value)
    }

    pub(in crate::state) fn values(&self) -> impl Iterator<Item = &V> {
        self.by_first.values().flat_map(|page| page.iter().map(|(_, value)| value))
    }

    /// The key of each page: its first order.
    pub(in crate::state) fn page_keys(&self) -> impl Iterator<Item = Packed> {
        self.by_first.keys().copied()
    }

    pub(in crate::state) fn page(&self, first: Packed) -> Option<&[(Packed, V)]> {
        self.by_first.get(&first).map(|page| page.as_slice())
    }

    /// Appends a page of a snapshot; false if it is empty or out of order. Discard the map then.
    pub(in crate::state) fn push_page(&mut self, first: Packed, records: Page<V>) -> bool {
        self.sum = self.sum.wrapping_add(self.sum_of(&records));
        self.push_page_unsummed(first, records)
    }

    /// Computes the sum anew.
    pub(in crate::state) fn add_up(&mut self) {
        self.sum = self.by_first.values().fold(0, |sum: u128, page| sum.wrapping_add(self.sum_of(page)));
    }

    fn sum_of(&self, records: &[(Packed, V)]) -> u128 {
        records.iter().fold(0, |sum: u128, (at, value)| sum.wrapping_add(self.hash(*at, value)))
    }

    /// Like [`push_page`](Self::push_page), but the sum is wrong until [`add_up`](Self::add_up).
    pub(in crate::state) fn push_page_unsummed(&mut self, first: Packed, records: Page<V>) -> bool {
        let after_last = self.by_first.last_key_value().and_then(|(_, page)| page.last()).is_none_or(|&(last, _)| last < first);
        let sorted = records.windows(2).all(|pair| pair[0].0 < pair[1].0);
        if !after_last || !sorted || records.first().is_none_or(|&(at, _)| at < first) {
            return false;
        }
        self.len += records.len();
        self.by_first.insert(first, Shared::new(records));
        true
    }

    fn hash(&self, at: Packed, value: &V) -> u128 {
        hash(&self.secret, at, value)
    }
}

fn hash<V: StateHash>(secret: &Secret, at: Packed, value: &V) -> u128 {
    record_hash(secret, |hash| _ = hash.u64(at.0), value)
}

fn place<V>(page: &[(Packed, V)], at: Packed) -> Result<usize, usize> {
    page.binary_search_by_key(&at, |&(at, _)| at)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: Secret = Secret([1; 16]);

    #[test]
    fn records_are_found_changed_and_removed_across_pages() {
        let mut pages = Pages::new(SECRET);
        let count = PAGE_RECORDS as u64 * 3 + 5;
        (0..count).for_each(|n| pages.push(Packed(n * 2), n));
        assert!(pages.update(Packed(600), |n| *n = 9));
        assert!(!pages.update(Packed(601), |n| *n = 9));
        assert_eq!((pages.get(Packed(600)), pages.get(Packed(602)), pages.get(Packed(603))), (Some(&9), Some(&301), None));
        (0..count).for_each(|n| assert!(pages.remove(Packed(n * 2)).is_some()));
        assert_eq!((pages.len(), pages.sum(), pages.page_keys().count()), (0, 0, 0));
    }

    #[test]
    fn a_packed_order_reads_back() {
        let order = OrderRef { index: LogIndex((1 << 48) - 1), position: 65_535 };
        assert_eq!(Packed::try_new(order).map(Packed::order), Some(order));
        assert_eq!(Packed::try_new(OrderRef { index: LogIndex(1 << 48), position: 0 }), None);
    }

    #[test]
    fn records_that_arrive_in_any_order_are_found_and_pages_stay_bounded() {
        let (mut pages, mut plain) = (Pages::new(Secret([1; 16])), BTreeMap::new());
        for step in 0..5_000_u64 {
            let at = Packed((step * 7_919 + 2_000) % 3_001);
            if step % 5 == 4 {
                assert_eq!(pages.remove(at), plain.remove(&at));
            } else {
                pages.insert(at, step);
                plain.insert(at, step);
            }
        }
        assert!((0..3_001).map(Packed).all(|at| pages.get(at) == plain.get(&at)));
        let mut read = Pages::new(Secret([1; 16]));
        assert!(pages.by_first.iter().all(|(first, page)| page.len() <= PAGE_RECORDS && read.push_page(*first, page.to_vec())));
        assert_eq!((read.len(), read.sum()), (plain.len(), pages.sum()));
    }
}
