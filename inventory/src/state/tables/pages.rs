//! A map from order id to record. Most ids arrive in ascending order, so each page of records is a sorted list, and most writes touch the
//! last page.
//!
//! Clones of the map share its pages, and a write copies only the page that it changes. Like
//! [`GradualMap`](super::gradual_map::GradualMap), the map keeps the sum of its records' hashes.
//!
//! Snapshots store the pages exactly as they are in memory. So the rules for starting, splitting and removing a page are part of the
//! snapshot format.

use std::collections::VecDeque;
use std::hint::select_unpredictable;

use super::Shared;
use crate::state::hashing::{StateHash, record_hash};
use crate::state::limits::{PAGE_RECORDS, STEPS_AHEAD};
use crate::state::prefetch::append;
use crate::{LogIndex, OrderRef, Secret};

/// An [`OrderRef`] packed into eight bytes: 48 bits of log index and 16 bits of position. It has the same sort order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(in crate::state) struct Packed(pub(in crate::state) u64);

impl Packed {
    /// Packs an order's id. `None` if its log index exceeds 48 bits, which no real log reaches.
    pub(in crate::state) fn try_new(order: OrderRef) -> Option<Self> {
        (order.index.0 < 1 << 48).then(|| Self(order.index.0 << 16 | u64::from(order.position)))
    }

    pub(in crate::state) fn order(self) -> OrderRef {
        OrderRef { index: LogIndex(self.0 >> 16), position: (self.0 & 0xffff) as u16 }
    }
}

type Page<V> = Vec<(Packed, V)>;

/// Where a record is: the index of its page, and its index within that page.
type Spot = (usize, usize);

/// One hint for each value of [`hint_of`].
const HINTS: usize = 256;

/// A map from order to record.
#[derive(Clone)]
pub(in crate::state) struct Pages<V> {
    /// The pages in ascending order. Each has a key: an order id that is not above the first id in the page. No page is empty. This is a
    /// deque because pages are mostly added and removed near the ends.
    by_first: VecDeque<(Packed, Shared<Page<V>>)>,
    /// Where some orders were when they were fetched. A look-up checks its hint, so an outdated one changes no result.
    hints: Vec<(Packed, Spot)>,
    len: usize,
    sum: u128,
    secret: Secret,
}

impl<V: Clone + StateHash> Pages<V> {
    pub(in crate::state) fn new(secret: Secret) -> Self {
        Self { by_first: VecDeque::new(), hints: Vec::new(), len: 0, sum: 0, secret }
    }

    pub(in crate::state) fn len(&self) -> usize {
        self.len
    }

    pub(in crate::state) fn sum(&self) -> u128 {
        self.sum
    }

    #[inline]
    pub(in crate::state) fn get(&self, at: Packed) -> Option<&V> {
        self.find(at).map(|(number, place)| &self.by_first[number].1[place].1)
    }

    /// Loads into the processor's cache the memory that looking up these orders will read: at most [`STEPS_AHEAD`]. For each order, yields
    /// the tail of its page, starting at the order's record. If it has none, the tail starts at a nearby record, or is empty.
    pub(in crate::state) fn fetch(&self, orders: &[Packed]) -> impl Iterator<Item = &[(Packed, V)]> + use<'_, V> {
        self.locate(orders).into_iter().take(orders.len()).map(move |spot| self.tail(spot))
    }

    /// Like [`fetch`](Self::fetch), and keeps hints, so that the next look-ups of these orders need no search.
    pub(in crate::state) fn fetch_with_hints(&mut self, orders: &[Packed]) -> impl Iterator<Item = &[(Packed, V)]> + use<'_, V> {
        let spots = self.locate(orders);
        self.hints.resize(HINTS, (Packed(0), (0, 0)));
        for (at, spot) in orders.iter().zip(spots) {
            self.hints[hint_of(*at)] = (*at, spot);
        }
        let pages: &Self = self;
        spots.into_iter().take(orders.len()).map(move |spot| pages.tail(spot))
    }

    /// Each step of a binary search is a cache miss. This function interleaves the steps of all searches, so that their misses overlap.
    fn locate(&self, orders: &[Packed]) -> [Spot; STEPS_AHEAD] {
        let mut spots: [Spot; STEPS_AHEAD] = [(0, 0); STEPS_AHEAD];
        let mut count = self.by_first.len();
        while count > 1 {
            for (at, (number, _)) in orders.iter().zip(&mut spots) {
                let middle = *number + count / 2;
                *number = select_unpredictable(self.by_first[middle].0 <= *at, middle, *number);
            }
            count -= count / 2;
        }
        let no_page: &[(Packed, V)] = &[];
        // For each order: its page, and how many records from its spot on are still candidates.
        let mut searches = [(no_page, 0_usize); STEPS_AHEAD];
        for (search, spot) in searches.iter_mut().zip(spots).take(orders.len()) {
            let page = self.tail(spot);
            *search = (page, page.len());
            count = count.max(page.len());
        }
        while count > 1 {
            for ((at, (_, first)), (page, left)) in orders.iter().zip(&mut spots).zip(&mut searches) {
                let middle = *first + *left / 2;
                *first = select_unpredictable(page[middle].0 <= *at, middle, *first);
                *left -= *left / 2;
            }
            count -= count / 2;
        }
        spots
    }

    #[inline]
    fn tail(&self, (number, first): Spot) -> &[(Packed, V)] {
        self.by_first.get(number).map_or(&[][..], |(_, page)| &page[first..])
    }

    /// Appends a record.
    ///
    /// # Panics
    /// If `at` is not greater than the ids of all other records. Order ids only grow.
    pub(in crate::state) fn push(&mut self, at: Packed, value: V) {
        self.sum = self.sum.wrapping_add(self.hash(at, &value));
        self.len += 1;
        if let Some((_, last)) = self.by_first.back_mut()
            && last.len() < PAGE_RECORDS
        {
            let page = Shared::make_mut(last);
            assert!(page.last().is_none_or(|&(before, _)| before < at), "order ids only grow");
            append(page, (at, value));
            return;
        }
        assert!(self.by_first.back().is_none_or(|&(before, _)| before < at), "order ids only grow");
        let mut page = Page::with_capacity(PAGE_RECORDS);
        page.push((at, value));
        self.by_first.push_back((at, Shared::new(page)));
    }

    /// Inserts a record at its sorted position, or replaces the record of the same order.
    pub(in crate::state) fn insert(&mut self, at: Packed, value: V) {
        if self.by_first.is_empty() {
            self.by_first.push_back((at, Shared::default()));
        }
        // An order id that is below the keys of all pages goes into the first page.
        let number = self.number_of(at).unwrap_or(0);
        let Err(place) = place(&self.by_first[number].1, at) else {
            self.remove(at);
            return self.insert(at, value);
        };
        self.sum = self.sum.wrapping_add(self.hash(at, &value));
        self.len += 1;
        let (first, page) = &mut self.by_first[number];
        *first = at.min(*first);
        let page = Shared::make_mut(page);
        if page.len() == page.capacity() {
            // Limit the growth: the usual doubling would give a page that is about to split twice the capacity it can ever use.
            page.reserve_exact(page.len().clamp(1, (PAGE_RECORDS + 1).saturating_sub(page.len()).max(1)) + 1);
        }
        page.insert(place, (at, value));
        if page.len() > PAGE_RECORDS {
            let later = page.split_off(page.len() / 2);
            // Clone to release the spare capacity. With `shrink_to_fit`, the allocator might keep the half-used block.
            *page = page.clone();
            self.by_first.insert(number + 1, (later[0].0, Shared::new(later)));
        }
    }

    /// Changes a record; false if there is none.
    #[inline]
    pub(in crate::state) fn update(&mut self, at: Packed, change: impl FnOnce(&mut V)) -> bool {
        let Some((number, place)) = self.find(at) else { return false };
        let value = &mut Shared::make_mut(&mut self.by_first[number].1)[place].1;
        let before = hash(&self.secret, at, value);
        change(value);
        self.sum = self.sum.wrapping_sub(before).wrapping_add(hash(&self.secret, at, value));
        true
    }

    /// Changes every record, in order.
    pub(in crate::state) fn update_all(&mut self, mut change: impl FnMut(Packed, &mut V)) {
        self.sum = 0;
        for (at, value) in self.by_first.iter_mut().flat_map(|(_, page)| Shared::make_mut(page).iter_mut()) {
            change(*at, value);
            self.sum = self.sum.wrapping_add(hash(&self.secret, *at, value));
        }
    }

    pub(in crate::state) fn remove(&mut self, at: Packed) -> Option<V> {
        let (number, place) = self.find(at)?;
        let page = Shared::make_mut(&mut self.by_first[number].1);
        // Not `Vec::remove`: above 2 KB, glibc moves memory with `rep movsb`, which is very slow if source and target overlap closely.
        let last = page.pop()?;
        let (_, value) = page[place..].iter_mut().rev().fold(last, |later, record| std::mem::replace(record, later));
        if page.is_empty() {
            self.by_first.remove(number);
        }
        self.len -= 1;
        self.sum = self.sum.wrapping_sub(self.hash(at, &value));
        Some(value)
    }

    pub(in crate::state) fn values(&self) -> impl Iterator<Item = &V> {
        self.by_first.iter().flat_map(|(_, page)| page.iter().map(|(_, value)| value))
    }

    /// The records from the order `from` on, ascending.
    pub(in crate::state) fn records_from(&self, from: Packed) -> impl Iterator<Item = &(Packed, V)> {
        self.by_first.range(self.number_of(from).unwrap_or(0)..).flat_map(|(_, page)| page.iter()).skip_while(move |(at, _)| *at < from)
    }

    /// The key of each page, by which `page` finds it: an order id that is not above the first id in that page.
    pub(in crate::state) fn page_keys(&self) -> impl Iterator<Item = Packed> {
        self.by_first.iter().map(|(first, _)| *first)
    }

    pub(in crate::state) fn page(&self, first: Packed) -> Option<&[(Packed, V)]> {
        let (key, page) = &self.by_first[self.number_of(first)?];
        (*key == first).then_some(page.as_slice())
    }

    /// Appends a page from a snapshot. Returns false if the page is empty or out of order; the map must then be discarded.
    pub(in crate::state) fn push_page(&mut self, first: Packed, records: Page<V>) -> bool {
        self.sum = self.sum.wrapping_add(self.sum_of(&records));
        self.push_page_unsummed(first, records)
    }

    /// Recomputes the sum of the hashes of all records.
    pub(in crate::state) fn add_up(&mut self) {
        self.sum = self.by_first.iter().fold(0, |sum: u128, (_, page)| sum.wrapping_add(self.sum_of(page)));
    }

    fn sum_of(&self, records: &[(Packed, V)]) -> u128 {
        records.iter().fold(0, |sum: u128, (at, value)| sum.wrapping_add(self.hash(*at, value)))
    }

    /// Like [`push_page`](Self::push_page), but does not hash the records. The map's sum of hashes is wrong until [`add_up`](Self::add_up)
    /// is called.
    pub(in crate::state) fn push_page_unsummed(&mut self, first: Packed, records: Page<V>) -> bool {
        let after_last = self.by_first.back().and_then(|(_, page)| page.last()).is_none_or(|&(last, _)| last < first);
        let sorted = records.windows(2).all(|pair| pair[0].0 < pair[1].0);
        if !after_last || !sorted || records.first().is_none_or(|&(at, _)| at < first) {
            return false;
        }
        self.len += records.len();
        self.by_first.push_back((first, Shared::new(records)));
        true
    }

    /// Finds an order's record.
    #[inline]
    fn find(&self, at: Packed) -> Option<Spot> {
        self.find_by_hint(at).or_else(|| self.find_in_page(self.number_of(at)?, at))
    }

    #[inline]
    fn find_by_hint(&self, at: Packed) -> Option<Spot> {
        let &(_, (number, hinted)) = self.hints.get(hint_of(at)).filter(|(order, _)| *order == at)?;
        let is_there = self.by_first.get(number)?.1.get(hinted).is_some_and(|(order, _)| *order == at);
        if is_there { Some((number, hinted)) } else { self.find_in_page(number, at) }
    }

    #[inline]
    fn find_in_page(&self, number: usize, at: Packed) -> Option<Spot> {
        Some((number, place(&self.by_first[number].1, at).ok()?))
    }

    /// The index of the page that would contain the order `at`: the last page whose key is not above `at`.
    #[inline]
    fn number_of(&self, at: Packed) -> Option<usize> {
        self.by_first.partition_point(|(first, _)| *first <= at).checked_sub(1)
    }

    pub(in crate::state) fn hash(&self, at: Packed, value: &V) -> u128 {
        hash(&self.secret, at, value)
    }
}

fn hash<V: StateHash>(secret: &Secret, at: Packed, value: &V) -> u128 {
    record_hash(secret, |hash| _ = hash.u64(at.0), value)
}

/// The index of an order's hint, by Fibonacci hashing.
#[inline]
fn hint_of(at: Packed) -> usize {
    at.0.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_be_bytes()[0].into()
}

#[inline]
fn place<V>(page: &[(Packed, V)], at: Packed) -> Result<usize, usize> {
    page.binary_search_by_key(&at, |&(at, _)| at)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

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
    fn outdated_hints_change_no_result() {
        let (mut pages, mut plain) = (Pages::<u64>::new(SECRET), BTreeMap::<Packed, u64>::new());
        assert!(pages.fetch_with_hints(&[Packed(0), Packed(7)]).all(<[_]>::is_empty));
        // The map fills in scattered order and empties in ascending order, so pages split and disappear between a hint and its use.
        for round in 0..128_u64 {
            let is_filling = round < 64;
            let stride = if is_filling { 611 } else { 1 };
            let orders: Vec<Packed> = (0..32).map(|n| Packed((round * 32 + n) * stride % 2_048)).collect();
            for (at, rest) in orders.iter().zip(pages.fetch_with_hints(&orders)) {
                assert_eq!(rest.first().filter(|(found, _)| found == at).map(|(_, value)| value), plain.get(at));
            }
            for at in orders {
                assert_eq!(pages.get(at), plain.get(&at));
                if is_filling {
                    pages.insert(at, round);
                    plain.insert(at, round);
                } else {
                    assert_eq!(pages.remove(at), plain.remove(&at));
                }
                assert_eq!(pages.get(at), plain.get(&at));
            }
        }
        assert_eq!((pages.len(), pages.sum()), (0, 0));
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
        let fetched = |at: &Packed| pages.fetch(&[*at]).next().map(|rest| rest[0]);
        assert!(plain.iter().all(|(at, value)| fetched(at) == Some((*at, *value))));
        let mut read = Pages::new(Secret([1; 16]));
        assert!(pages.by_first.iter().all(|(first, page)| page.len() <= PAGE_RECORDS && read.push_page(*first, page.to_vec())));
        assert_eq!((read.len(), read.sum()), (plain.len(), pages.sum()));
    }
}
