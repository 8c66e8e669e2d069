//! The public record of one waiting line. For each ticket it has a [`Mark`], which says what happened to the ticket and who caused that. It
//! also maps orders to tickets: the orders that the line created, and those that winners got in exchange for them.
//!
//! That mapping is needed although an order's idempotency key also identifies its place, because the key is forgotten while the order can
//! still be cancelled. The record is empty below [`Level::L6_SAFEGUARDS`].

use std::sync::Arc;

use super::by_ticket::{ByTicket, BytePage};
use super::watch::Watch;
use crate::planted::planted;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::hashing::{Domain, Keyed};
use crate::state::limits::PAGE_PLACES;
use crate::state::tables::records::Phase;
use crate::{Author, Fate, Level, Mark, Millis, OrderLine, OrderRef, Party, PlaceFlags, PlaceRef, Secret, SkuId, Ticket, codec};

/// A chunk of orders with their tickets, sorted by order and never empty. Clones of the state share it.
pub(super) type Offers = Arc<Vec<(OrderRef, Ticket)>>;

#[derive(Clone)]
pub(super) struct Record {
    marks: ByTicket,
    /// Empty below level 16.
    flags: ByTicket,
    offers: Vec<Offers>,
    pub(super) shortest_offer: Option<Millis>,
    /// Number of places that were removed from the line. Derived from `marks`, which says what happened to each ticket.
    pub(super) removed: u32,
    /// Units of orders that staff have entered past the line.
    pub(super) passed: u64,
    /// How often buyers and shops have changed the choices of a place.
    pub(super) choices_changed: u64,
    /// None until a draw is frozen, and below level 14.
    pub(super) watch: Option<Watch>,
    /// Sum of the hashes of all entries in `marks`, `flags` and `offers`, for the digest.
    sum: u128,
    secret: Secret,
}

impl Record {
    pub(super) fn new(secret: Secret) -> Self {
        Self {
            marks: ByTicket::default(),
            flags: ByTicket::default(),
            offers: Vec::new(),
            shortest_offer: None,
            removed: 0,
            passed: 0,
            choices_changed: 0,
            watch: None,
            sum: 0,
            secret,
        }
    }

    /// Adds the record to the hash. An empty record leaves the hash unchanged.
    pub(super) fn hash_into(&self, hash: &mut Keyed) {
        if self.sum != 0 || self.shortest_offer.is_some() {
            hash.u128(self.sum).u64(self.shortest_offer.map_or(0, |time| time.0));
        }
        if let Some(watch) = &self.watch {
            hash.bytes(&codec::encode(watch));
        }
        if self.passed > 0 {
            hash.u64(self.passed);
        }
        if self.choices_changed > 0 {
            hash.u64(0).u64(self.choices_changed);
        }
    }

    pub(super) fn mark(&self, ticket: Ticket) -> Mark {
        Mark::of_byte(self.marks.get(ticket))
    }

    pub(super) fn flags(&self, ticket: Ticket) -> PlaceFlags {
        PlaceFlags::of_byte(self.flags.get(ticket))
    }

    pub(super) fn set_flags(&mut self, ticket: Ticket, flags: PlaceFlags) {
        let (before, byte) = (self.flags.get(ticket), flags.byte());
        if before != byte {
            // No mark has the top bit, so the hashes differ from those of marks.
            let hash = |byte: u8| if byte == 0 { 0 } else { self.hash_mark(ticket, byte | 0x80) };
            self.sum = self.sum.wrapping_sub(hash(before)).wrapping_add(hash(byte));
            self.flags.set(ticket, byte);
        }
    }

    pub(super) fn flag_pages(&self) -> impl Iterator<Item = (Ticket, &BytePage)> {
        self.flags.pages()
    }

    /// Like [`push_marks`](Self::push_marks), for a page of flags.
    pub(super) fn push_flags(&mut self, first: Ticket, page: &[u8], places: u32) -> bool {
        let mut flags = (first.0..=u32::MAX).map(Ticket).zip(page).filter(|(_, byte)| **byte != 0);
        flags.all(|(ticket, &byte)| {
            let is_valid = ticket.0 < places && PlaceFlags::of_byte(byte).byte() == byte;
            if is_valid {
                self.set_flags(ticket, PlaceFlags::of_byte(byte));
            }
            is_valid
        })
    }

    /// Records the order that the line created for a ticket. `hold` is how long the order is held, or None if it is confirmed at once.
    pub(super) fn offer(&mut self, order: OrderRef, ticket: Ticket, hold: Option<Millis>) {
        self.push_offer(order, ticket);
        self.shortest_offer = self.shortest_offer.into_iter().chain(hold).min();
        self.set(ticket, self.mark(ticket).with(Some(if hold.is_some() { Fate::Held } else { Fate::Paid }), None));
    }

    pub(super) fn mark_pages(&self) -> impl Iterator<Item = (Ticket, &BytePage)> {
        self.marks.pages()
    }

    pub(super) fn offers(&self) -> &[Offers] {
        &self.offers
    }

    /// Loads a page of marks (the public records of tickets, one byte each) from a snapshot, starting at ticket `first`. `places` is the
    /// number of places in the line. Returns false if a mark is malformed or its ticket does not exist.
    pub(super) fn push_marks(&mut self, first: Ticket, page: &[u8], places: u32) -> bool {
        let mut marks = (first.0..=u32::MAX).map(Ticket).zip(page).filter(|(_, byte)| **byte != 0);
        marks.all(|(ticket, &byte)| {
            let is_valid = ticket.0 < places && Mark::of_byte(byte).byte() == byte;
            if is_valid {
                self.set(ticket, Mark::of_byte(byte));
            }
            is_valid
        })
    }

    /// Appends orders with their tickets from a snapshot. `places` is the number of places in the line. Returns false if the orders are not
    /// ascending or a ticket does not exist.
    pub(super) fn push_offers(&mut self, offers: &[(OrderRef, Ticket)], places: u32) -> bool {
        offers.iter().all(|&(order, ticket)| {
            let follows = self.offers.last().and_then(|chunk| chunk.last()).is_none_or(|(last, _)| *last < order);
            self.push_offer(order, ticket);
            follows && ticket.0 < places
        })
    }

    fn ticket_of(&self, order: OrderRef) -> Option<Ticket> {
        let chunk = self.offers.get(self.offers.partition_point(|chunk| chunk[0].0 <= order).checked_sub(1)?)?;
        chunk.binary_search_by_key(&order, |(order, _)| *order).ok().map(|at| chunk[at].1)
    }

    fn set(&mut self, ticket: Ticket, mark: Mark) {
        let (before, byte) = (self.marks.get(ticket), mark.byte());
        if before != byte {
            self.sum = self.sum.wrapping_sub(self.hash_mark(ticket, before)).wrapping_add(self.hash_mark(ticket, byte));
            self.marks.set(ticket, byte);
            let is_removed = |mark: Mark| u32::from(mark.fate == Some(Fate::Removed));
            self.removed = self.removed + is_removed(mark) - is_removed(Mark::of_byte(before));
        }
    }

    /// Records that `order` belongs to `ticket`. The order must be newer than all orders in the record.
    pub(super) fn push_offer(&mut self, order: OrderRef, ticket: Ticket) {
        let hash = Keyed::new(&self.secret, Domain::Record).u64(order.index.0).u64(order.position.into()).u64(ticket.0.into()).wide();
        self.sum = self.sum.wrapping_add(hash);
        match self.offers.last_mut() {
            Some(chunk) if chunk.len() < PAGE_PLACES => Arc::make_mut(chunk).push((order, ticket)),
            _ => self.offers.push(Arc::new(vec![(order, ticket)])),
        }
    }

    fn hash_mark(&self, ticket: Ticket, byte: u8) -> u128 {
        if byte == 0 { 0 } else { Keyed::new(&self.secret, Domain::Record).u64(u64::from(ticket.0) << 8 | u64::from(byte)).wide() }
    }
}

impl Inventory {
    /// If a waiting line created the order, records its new status (`phase`) in the public record of its ticket. The entry must also mark
    /// the line's SKU as changed (`touch`), so that the digest covers the record.
    pub(in crate::state) fn note_phase_of_offer(&mut self, order: OrderRef, lines: &[OrderLine], phase: Phase) {
        let Some(place) = self.place_of_offer(order, lines) else { return };
        let fate = match phase {
            Phase::Held => Fate::Held,
            Phase::Confirmed => Fate::Paid,
            Phase::Expired => Fate::Expired,
            Phase::Released | Phase::Cancelled => Fate::Returned,
        };
        self.change_mark(place, |mark| mark.with(Some(fate), None));
    }

    /// If a waiting line created the order, notes in the public record of its ticket who has just returned the order or a part of it.
    pub(in crate::state) fn note_return_of_offer(&mut self, order: OrderRef, lines: &[OrderLine], by: &Author) {
        let place = self.place_of_offer(order, lines);
        self.watch_returned(lines, place.map(PlaceRef::line), by);
        if let Some(place) = place {
            let by = Some(by.into());
            self.change_mark(place, |mark| if mark.fate == Some(Fate::Returned) { Mark { by, ..mark } } else { mark.changed(by) });
        }
    }

    /// Counts units that staff have entered past those lines of the SKU that had a claim to them.
    pub(in crate::state::features) fn note_passed(&mut self, cx: &mut EntryContext, sku: SkuId, units: u32) {
        let passed = self.live_lines(sku).filter(|line| line.places.waiting() > 0 || self.keeps_units(line, self.clock));
        for id in passed.map(|line| line.id).collect::<Vec<_>>() {
            self.change_line(cx, id, |line| line.record.passed = line.record.passed.saturating_add(units.into()));
        }
    }

    /// Changes a place's `Mark`, the public record of what happened to its ticket. Has no effect below `Level::L6_SAFEGUARDS`. The entry
    /// must also mark the line's SKU as changed (`touch`), so that the digest covers the change.
    pub(super) fn change_mark(&mut self, place: PlaceRef, change: impl FnOnce(Mark) -> Mark) {
        if self.level < Level::LINE_RECORD {
            return;
        }
        self.lines.change(place.line(), |line| {
            let mut mark = change(line.record.mark(place.in_line()));
            planted!(BlameTheBuyer => mark.by = mark.by.and(Some(Party::Buyer)));
            line.record.set(place.in_line(), mark);
        });
    }

    pub(super) fn place_of_offer(&self, order: OrderRef, lines: &[OrderLine]) -> Option<PlaceRef> {
        if self.lines.by_id.is_empty() {
            return None;
        }
        lines
            .iter()
            .flat_map(|goods| self.lines.of(self.top(goods.sku)))
            .find_map(|line| Some(line.id.place(line.record.ticket_of(order)?)))
    }
}
