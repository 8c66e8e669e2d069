//! The places of one waiting line, by ticket. A place occupies its buyer's name, two bytes for the name's offset, and one byte for
//! everything else. In the line of a sale, its choices take ten more bytes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::arrivals::Arrivals;
use super::by_ticket::ByTicket;
use super::names::Names;
use super::picks::{Numbers, Picks};
use crate::state::hashing::{Domain, Keyed};
use crate::state::limits::{FREED_PLACES, PAGE_PLACES};
use crate::{Level, MAX_BUYER_BYTES, MAX_NAME_BYTES, MAX_PLACE_UNITS, PlaceStatus, Secret, Ticket, codec};

/// Longest name of a place's buyer, in bytes.
pub(super) fn longest_buyer(level: Level) -> usize {
    if level >= Level::LONG_BUYER_NAMES { MAX_BUYER_BYTES } else { MAX_NAME_BYTES }
}

/// What a place asks for, and its status: all of a place except the buyer's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Claim {
    /// The number of units that the place asks for, from 1 to [`MAX_PLACE_UNITS`].
    pub(super) quantity: u8,
    pub(super) confirm: bool,
    pub(super) status: PlaceStatus,
    /// Whether the place is served and its buyer is barred. Its byte has this as an eighth status.
    pub(super) is_barred_winner: bool,
    pub(super) picks: Picks,
}

impl Claim {
    pub(super) fn bars_buyer(self) -> bool {
        self.is_barred_winner || self.status == PlaceStatus::Barred
    }

    fn byte(self) -> u8 {
        let status = if self.is_barred_winner { 7 } else { self.status as u8 };
        status << 5 | u8::from(self.confirm) << 4 | (self.quantity - 1)
    }

    fn of_byte(byte: u8) -> Option<Self> {
        use PlaceStatus::{Aside, Barred, Gone, Left, OverLimit, Served, Waiting};
        let status = *[Waiting, Aside, Served, Left, Gone, OverLimit, Barred, Served].get(usize::from(byte >> 5))?;
        Some(Self { quantity: (byte & 15) + 1, confirm: byte & 16 != 0, status, is_barred_winner: byte >> 5 == 7, picks: Picks::NONE })
    }
}

/// Up to [`PAGE_PLACES`] places. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Page {
    /// The buyers' names of all places in this page, concatenated. They have their own `Arc`, so that serving a place while a snapshot
    /// shares the page does not copy them.
    names: Arc<String>,
    /// The offset in `names` at which each name ends, modulo 65,536. The offsets wrap around only in a page of long names.
    ends: Vec<u16>,
    claims: Vec<u8>,
    /// How many offsets in `ends` have wrapped around. Derived from `ends`.
    #[serde(skip)]
    beyond: u16,
}

const _: () = assert!(PAGE_PLACES * MAX_BUYER_BYTES <= 2 * u16::MAX as usize);

impl Page {
    fn get(&self, at: usize) -> Option<(&str, Claim)> {
        let end =
            |at: usize| Some(usize::from(*self.ends.get(at)?) + (usize::from(at + usize::from(self.beyond) >= self.ends.len()) << 16));
        let begin = at.checked_sub(1).map_or(Some(0), end)?;
        Some((self.names.get(begin..end(at)?)?, Claim::of_byte(*self.claims.get(at)?)?))
    }

    /// Iterates over the places of a page that was read from a snapshot. Unlike `get`, this does not need the field `beyond`, which
    /// snapshots do not store. Yields None for a malformed place.
    fn written_places(&self) -> impl Iterator<Item = Option<(&str, Claim)>> {
        let (mut rest, mut begin) = (self.names.as_str(), 0);
        self.ends.iter().enumerate().map(move |(at, &end)| {
            let (name, later) = rest.split_at_checked(end.wrapping_sub(begin).into())?;
            (rest, begin) = (later, end);
            Some((name, Claim::of_byte(*self.claims.get(at)?)?))
        })
    }

    #[allow(clippy::cast_possible_truncation)] // See `ends`.
    fn push(&mut self, buyer: &str, claim: Claim) {
        let names = Arc::make_mut(&mut self.names);
        names.push_str(buyer);
        self.ends.push(names.len() as u16);
        self.beyond += u16::from(names.len() > usize::from(u16::MAX));
        self.claims.push(claim.byte());
        if self.ends.len() == PAGE_PLACES {
            // The page is full. Cloning its buffers drops their spare capacity.
            *self = Self { names: Arc::new(names.clone()), ends: self.ends.clone(), claims: self.claims.clone(), beyond: self.beyond };
        }
    }
}

/// The goods that each place of one [`Page`] has chosen.
pub(super) type PicksPage = Arc<Vec<Picks>>;

#[derive(Clone)]
pub(super) struct Places {
    pages: Vec<Arc<Page>>,
    /// The goods that each place has chosen, in pages parallel to `pages`. Empty unless the waiting line belongs to a sale.
    picks: Vec<PicksPage>,
    pub(super) arrivals: Arrivals,
    names: Names,
    /// For each ticket, how many earlier tickets its buyer has, capped at 255. Derived from the pages.
    earlier: ByTicket,
    len: u32,
    /// The number of waiting places, indexed by the number of the SKU that they ask for, and then by their quantity minus one.
    demand: Vec<[u32; MAX_PLACE_UNITS as usize]>,
    /// The number of waiting places that have chosen both of two goods, by their numbers. Derived from the pages.
    pairs: BTreeMap<(u16, u16), u32>,
    /// For each number, the others with which it has a count above zero in `pairs`.
    beside: Vec<Numbers>,
    waiting: u32,
    /// How many of the waiting places are set aside.
    aside: u32,
    /// Sum of the hashes of all places.
    sum: u128,
    /// Whether new places are only counted and hashed, because a snapshot is being checked.
    pub(super) only_counts: bool,
    secret: Secret,
}

impl Places {
    pub(super) fn new(secret: Secret) -> Self {
        let (names, earlier) = (Names::default(), ByTicket::default());
        Self {
            pages: Vec::new(),
            picks: Vec::new(),
            arrivals: Arrivals::new(secret),
            names,
            earlier,
            len: 0,
            demand: Vec::new(),
            pairs: BTreeMap::new(),
            beside: Vec::new(),
            waiting: 0,
            aside: 0,
            sum: 0,
            only_counts: false,
            secret,
        }
    }

    pub(super) fn len(&self) -> u32 {
        self.len
    }

    pub(super) fn sum(&self) -> u128 {
        self.sum.wrapping_add(self.arrivals.sum())
    }

    pub(super) fn pages(&self) -> &[Arc<Page>] {
        &self.pages
    }

    pub(super) fn picks(&self, page: usize) -> Option<&PicksPage> {
        self.picks.get(page)
    }

    pub(super) fn waiting(&self) -> u32 {
        self.waiting
    }

    pub(super) fn waiting_for(&self, choice: u16) -> u32 {
        self.demand.get(usize::from(choice)).map_or(0, |demand| demand.iter().sum())
    }

    /// The units that all waiting places with this choice ask for.
    pub(super) fn units_for(&self, choice: u16) -> u64 {
        self.demand.get(usize::from(choice)).into_iter().flatten().zip(1_u64..).map(|(places, units)| u64::from(*places) * units).sum()
    }

    /// The choices that some waiting place has beside this one.
    pub(super) fn chosen_beside(&self, choice: u16) -> Numbers {
        self.beside.get(usize::from(choice)).copied().unwrap_or_default()
    }

    pub(super) fn aside(&self) -> u32 {
        self.aside
    }

    /// Whether `free` units of the SKU with the number `choice` are enough for at least one place that waits for that SKU.
    pub(super) fn any_fits(&self, choice: u16, free: u64) -> bool {
        self.demand.get(usize::from(choice)).is_some_and(|demand| (1..=free).zip(demand).any(|(_, waiting)| *waiting > 0))
    }

    pub(super) fn get(&self, ticket: Ticket) -> Option<(&str, Claim)> {
        let (page, at) = (ticket.0 as usize / PAGE_PLACES, ticket.0 as usize % PAGE_PLACES);
        let (buyer, claim) = self.pages.get(page)?.get(at)?;
        Some((buyer, Claim { picks: self.picks.get(page).and_then(|picks| picks.get(at)).copied().unwrap_or_default(), ..claim }))
    }

    /// The buyer's latest ticket.
    pub(super) fn find(&self, buyer: &str) -> Option<Ticket> {
        self.find_tagged(self.tag(buyer), buyer)
    }

    /// How many tickets the buyer of `ticket` has had, up to and including that one.
    pub(super) fn tickets_up_to(&self, ticket: Ticket) -> u32 {
        u32::from(self.earlier.get(ticket)) + 1
    }

    /// How many tickets a buyer has had. None if they are too many to count without a search.
    pub(super) fn count_of(&self, buyer: &str) -> Option<usize> {
        let Some(latest) = self.find(buyer) else { return Some(0) };
        self.earlier.get(latest).checked_add(1).map(usize::from)
    }

    /// All tickets of a buyer. Scans backwards from the buyer's latest ticket until it has found them all.
    pub(super) fn tickets_of(&self, buyer: &str) -> BTreeSet<Ticket> {
        let back = self.find(buyer).into_iter().flat_map(|latest| (0..=latest.0).rev().map(Ticket));
        let own = back.filter(|ticket| self.get(*ticket).is_some_and(|(name, _)| name == buyer));
        own.take(self.count_of(buyer).unwrap_or(usize::MAX)).collect()
    }

    /// Replaces the buyer's name on one place. No other place may have the new name. The caller must rename all tickets of that buyer.
    pub(super) fn rename(&mut self, ticket: Ticket, name: &str) {
        let Some((buyer, claim)) = self.get(ticket) else { return };
        let sum = self.sum.wrapping_sub(self.hash(ticket, buyer, claim)).wrapping_add(self.hash(ticket, name, claim));
        let tag = self.tag(buyer);
        if self.find_tagged(tag, buyer) == Some(ticket) {
            self.names.remove(tag, ticket);
        }
        self.sum = sum;
        self.names.insert(self.tag(name), ticket, None);
        if self.earlier.get(ticket) > 0 {
            self.earlier.set(ticket, 0);
        }
        let (page, at) = (ticket.0 as usize / PAGE_PLACES, ticket.0 as usize % PAGE_PLACES);
        let mut renamed = Page::default();
        for (other, (buyer, claim)) in (0..PAGE_PLACES).map_while(|other| self.pages[page].get(other)).enumerate() {
            renamed.push(if other == at { name } else { buyer }, claim);
        }
        self.pages[page] = Arc::new(renamed);
    }

    /// Gives the next ticket to a buyer. The buyer's name must be at most [`MAX_BUYER_BYTES`] bytes long.
    pub(super) fn push(&mut self, buyer: &str, claim: Claim) {
        let ticket = Ticket(self.len);
        self.len += 1;
        self.sum = self.sum.wrapping_add(self.hash(ticket, buyer, claim));
        self.count(claim, 1);
        if self.only_counts {
            return;
        }
        let tag = self.tag(buyer);
        let latest = self.find_tagged(tag, buyer);
        self.names.insert(tag, ticket, latest);
        if let Some(latest) = latest {
            self.earlier.set(ticket, self.earlier.get(latest).saturating_add(1));
        }
        let page = ticket.0 as usize / PAGE_PLACES;
        self.pages.resize_with(page + 1, Arc::default);
        Arc::make_mut(&mut self.pages[page]).push(buyer, claim);
        if claim.picks != Picks::NONE {
            self.picks.resize_with(page + 1, Arc::default);
            Arc::make_mut(&mut self.picks[page]).push(claim.picks);
        }
    }

    pub(super) fn set(&mut self, ticket: Ticket, claim: Claim) {
        let Some((buyer, before)) = self.get(ticket) else { return };
        self.sum = self.sum.wrapping_sub(self.hash(ticket, buyer, before)).wrapping_add(self.hash(ticket, buyer, claim));
        self.count(before, -1);
        self.count(claim, 1);
        let (page, at) = (ticket.0 as usize / PAGE_PLACES, ticket.0 as usize % PAGE_PLACES);
        Arc::make_mut(&mut self.pages[page]).claims[at] = claim.byte();
        if claim.picks != before.picks {
            Arc::make_mut(&mut self.picks[page])[at] = claim.picks;
        }
    }

    /// Appends the places of a page from a snapshot. `picks` yields the chosen goods of each place. Returns false if a place is malformed.
    pub(super) fn push_page(&mut self, page: &Page, mut picks: impl Iterator<Item = Picks>, level: Level) -> bool {
        let is_allowed = |(buyer, claim): &(&str, Claim)| {
            let bars_from = if claim.is_barred_winner { Level::WINNERS_CAN_BE_BARRED } else { Level::BARS };
            buyer.len() <= longest_buyer(level) && (!claim.bars_buyer() || level >= bars_from)
        };
        let mut places = page.written_places().map(|place| place.filter(is_allowed));
        places.all(|place| place.zip(picks.next()).map(|((buyer, claim), picks)| self.push(buyer, Claim { picks, ..claim })).is_some())
    }

    /// Drops the index of names to save memory. Afterwards [`find`](Self::find) always returns None.
    pub(super) fn give_up_names(&mut self) {
        self.names = Names::default();
    }

    /// Frees a bounded part of the memory of discarded places. Returns the rest, or None once all is freed.
    pub(super) fn free_some(mut self) -> Option<Self> {
        self.pages.truncate(self.pages.len().saturating_sub(FREED_PLACES / PAGE_PLACES));
        self.picks.truncate(self.pages.len());
        self.arrivals.truncate(self.pages.len());
        self.names.free(FREED_PLACES);
        (!self.pages.is_empty()).then_some(self)
    }

    fn count(&mut self, claim: Claim, by: i32) {
        if !claim.status.is_waiting() {
            return;
        }
        let add = |count: &mut u32| *count = count.wrapping_add_signed(by);
        add(&mut self.waiting);
        if claim.status == PlaceStatus::Aside {
            add(&mut self.aside);
        }
        for (at, one) in claim.picks.numbers().enumerate() {
            self.demand.resize(self.demand.len().max(usize::from(one) + 1), [0; _]);
            self.beside.resize(self.demand.len(), Numbers::default());
            add(&mut self.demand[usize::from(one)][usize::from(claim.quantity - 1)]);
            for other in claim.picks.numbers().take(at) {
                let places = self.pairs.entry((one.min(other), one.max(other))).or_default();
                add(places);
                self.beside[usize::from(one)].set(other, *places > 0);
                self.beside[usize::from(other)].set(one, *places > 0);
            }
        }
    }

    fn find_tagged(&self, tag: u32, buyer: &str) -> Option<Ticket> {
        self.names.find(tag, |ticket| self.get(ticket).is_some_and(|(name, _)| name == buyer))
    }

    fn tag(&self, buyer: &str) -> u32 {
        (Keyed::new(&self.secret, Domain::Buyer).bytes(buyer.as_bytes()).narrow() >> 32) as u32
    }

    fn hash(&self, ticket: Ticket, buyer: &str, claim: Claim) -> u128 {
        let mut hash = Keyed::new(&self.secret, Domain::Record);
        hash.u64(u64::from(ticket.0) << 8 | u64::from(claim.byte())).bytes(buyer.as_bytes());
        match claim.picks.narrow() {
            _ if claim.picks == Picks::NONE => &mut hash,
            Some(bytes) => hash.u64(u32::from_le_bytes(bytes).into()),
            None => hash.bytes(&codec::encode(&claim.picks)),
        };
        hash.wide()
    }
}

#[cfg(test)]
mod tests;
