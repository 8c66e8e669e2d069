//! Order pages: the events of one entry, split so that a page stays within 4 KiB.
//!
//! Body of a page, integers little-endian: the entry's stamp (8), then each event as length (4) and its encoding. An event that alone is
//! larger than a page gets a page of its own.

use std::io;

use holdfast_inventory::{Event, EventKind, LogIndex, OrderRef, SkuId, Stamp, StatusAt, codec};

use super::key_set::{Key, KeyList};
use super::keys::{
    Later, Put, StatusV1, audit_key, later_key, log_position_of, of_buyer, of_reference, page_key, refund_key, sku_key, status_key,
    with_log_position,
};
use super::log_position::{LogPosition, after};
use super::seats::are_only_seats;
use crate::disk::frame::{FRAME_BYTES, close, damaged, unseal};
use crate::limits::{MAX_VALUE_BYTES, PAGE_BYTES};

/// Bytes of a page's stamp.
const STAMP_BYTES: usize = 8;

/// The events of a purchase take a little more than this on average.
const USUAL_EVENT_BYTES: usize = 48;

/// A decoded page: events of one entry, from the log position `first` on.
pub(crate) struct Page {
    pub(crate) first: LogPosition,
    pub(crate) stamp: Stamp,
    pub(crate) events: Vec<Event>,
}

impl Page {
    /// Decodes a page as it is stored, so it may still have the texts of erased orders. Readers call `OrderCore::page`, which removes them.
    pub(crate) fn read_raw(key: &[u8], value: &[u8]) -> io::Result<Self> {
        let first = log_position_of(key)?;
        let (stamp, encoded) = split(key, value)?;
        let mut events = Vec::with_capacity(encoded.len());
        for event in encoded {
            events.push(decode(event)?);
        }
        Ok(Self { first, stamp, events })
    }

    /// Like [`read_raw`](Self::read_raw), for only the event at `position`. A list reads each order's payment from another page, and would
    /// otherwise spend most of its time on the hundred other events there.
    pub(crate) fn read_raw_event(key: &[u8], value: &[u8], position: u16) -> io::Result<Option<(Event, Stamp)>> {
        let (stamp, encoded) = split(key, value)?;
        // Positions ascend, so the event is at most this far into the page.
        let farthest = usize::from(position.saturating_sub(log_position_of(key)?.1));
        for event in encoded.into_iter().take(farthest + 1).rev() {
            let event = decode(event)?;
            if event.position == position {
                return Ok(Some((event, stamp)));
            }
        }
        Ok(None)
    }

    /// Encodes the page as the value to store in the database.
    pub(crate) fn value(&self) -> Vec<u8> {
        let mut draft = Draft::new(self.first.0, self.stamp);
        self.events.iter().for_each(|event| draft.push(event));
        close(&page_key(self.first), &mut draft.value);
        draft.value
    }

    /// The index in `events` of the event at the log position `log_position`.
    pub(crate) fn number_of(&self, log_position: LogPosition) -> Option<usize> {
        self.events.binary_search_by_key(&log_position, |event| (self.first.0, event.position)).ok()
    }
}

/// The stamp of a stored page, and the encoding of each of its events.
fn split<'a>(key: &[u8], value: &'a [u8]) -> io::Result<(Stamp, Vec<&'a [u8]>)> {
    let (stamp, mut rest) = unseal(key, value)?.split_first_chunk::<STAMP_BYTES>().ok_or_else(|| damaged("a page is too short"))?;
    let mut events = Vec::with_capacity(rest.len() / USUAL_EVENT_BYTES);
    while let Some((length, after)) = rest.split_first_chunk::<4>() {
        let length = u32::from_le_bytes(*length) as usize;
        let (event, after) = after.split_at_checked(length).ok_or_else(|| damaged("a page ends within an event"))?;
        events.push(event);
        rest = after;
    }
    if rest.is_empty() { Ok((Stamp(u64::from_le_bytes(*stamp)), events)) } else { Err(damaged("bytes follow a page's events")) }
}

fn decode(event: &[u8]) -> io::Result<Event> {
    codec::decode_event(event).map_err(|error| damaged(&format!("an event in a page: {error}")))
}

/// The items that events add to the log.
#[derive(Default)]
pub(crate) struct Puts {
    pub(crate) pages: Vec<Put>,
    /// The index keys for buyers that the replicated state forgot, partial returns, options, references and audit entries.
    pub(crate) keys: Vec<Key>,
    /// For each page, the sorted SKUs of the orders that the page accepts.
    pub(crate) marks: Vec<(LogPosition, Vec<SkuId>)>,
    /// Statuses that changed, in order.
    pub(crate) statuses: Vec<(OrderRef, StatusV1)>,
}

impl Puts {
    /// Removes and returns all index keys, sorted, including one key for each status change.
    pub(crate) fn take_keys(&mut self) -> KeyList {
        let mut keys = std::mem::take(&mut self.keys);
        keys.reserve_exact(self.statuses.len());
        keys.extend(self.statuses.drain(..).map(|(order, status)| status_key(order, status)));
        KeyList::of_scattered(&keys)
    }

    /// The pages, and the keys as items without a value.
    #[cfg(test)]
    pub(crate) fn items(&self) -> Vec<Put> {
        self.pages.iter().cloned().chain(self.keys.iter().map(|key| (key.to_vec(), crate::orders::engine::Slice::default()))).collect()
    }
}

/// The items that the events of an entry add to the log.
pub(crate) fn puts_of(index: LogIndex, stamp: Stamp, events: &[Event]) -> Puts {
    // Few events add more than one key, even with those of statuses.
    let mut puts = Puts { keys: Vec::with_capacity(events.len()), statuses: Vec::with_capacity(events.len()), ..Puts::default() };
    if events.is_empty() {
        return puts;
    }
    let mut page = Draft::new(index, stamp);
    for (at, event) in events.iter().enumerate() {
        let before = page.value.len();
        page.push(event);
        if page.value.len() > FRAME_BYTES + PAGE_BYTES && page.begin < at {
            page.finish(before, &events[..at], &mut puts);
        }
    }
    page.finish(page.value.len(), events, &mut puts);
    puts
}

/// A page being filled with the events from `begin` on.
struct Draft {
    index: LogIndex,
    stamp: Stamp,
    begin: usize,
    /// The encoded page: space reserved for the version and the checksum, then the timestamp and the events.
    value: Vec<u8>,
}

impl Draft {
    fn new(index: LogIndex, stamp: Stamp) -> Self {
        let mut value = Vec::with_capacity(MAX_VALUE_BYTES);
        value.extend_from_slice(&[0; FRAME_BYTES]);
        value.extend_from_slice(&stamp.0.to_le_bytes());
        Self { index, stamp, begin: 0, value }
    }

    fn push(&mut self, event: &Event) {
        let at = self.value.len();
        self.value.extend_from_slice(&[0; 4]);
        codec::encode_event_onto(event, &mut self.value);
        // An event is far below 4 GiB: the API limits its texts.
        let length = u32::try_from(self.value.len() - at - 4).unwrap_or(u32::MAX);
        self.value[at..at + 4].copy_from_slice(&length.to_le_bytes());
    }

    /// Completes a page from the first `bytes` of the value, and adds it to `puts`. Those bytes hold `events[begin..]`; if that is empty,
    /// nothing is added. The remaining bytes start the next page.
    fn finish(&mut self, bytes: usize, events: &[Event], puts: &mut Puts) {
        let Some(first) = events.get(self.begin) else { return };
        let log_position = (self.index, first.position);
        let key = page_key(log_position);
        close(&key, &mut self.value[..bytes]);
        puts.pages.push((key, self.value[..bytes].into()));
        derive(log_position, self.stamp, &events[self.begin..], puts);
        self.begin = events.len();
        self.value.drain(FRAME_BYTES + STAMP_BYTES..bytes);
    }
}

/// Adds the index data for the events of the page at `first` to `puts`: index keys, status changes, and the SKUs of accepted orders. Does
/// not add the page itself.
pub(crate) fn derive(first: LogPosition, stamp: Stamp, events: &[Event], puts: &mut Puts) {
    let mut skus: Vec<SkuId> = Vec::new();
    for event in events {
        match &event.kind {
            EventKind::Accepted { order, .. } => {
                for line in &order.lines {
                    if skus.last() != Some(&line.sku) {
                        skus.push(line.sku);
                    }
                }
            }
            EventKind::Changed { order, status, .. } => {
                let status = StatusAt { status: *status, since: stamp };
                puts.statuses.push((*order, StatusV1 { at: (first.0, event.position), status }));
            }
            EventKind::BuyerForgotten { buyer, latest } => {
                puts.keys.push(with_log_position(&of_buyer(*buyer), (latest.index, latest.position)));
            }
            EventKind::Noted { order, reference, .. } => puts.keys.extend(by_reference(*order, reference.as_deref())),
            EventKind::Annotated { order, options } | EventKind::Amended { order, options, .. } => {
                let at = (first.0, event.position);
                puts.keys.extend(by_reference(*order, options.reference()));
                if matches!(event.kind, EventKind::Amended { .. }) || !(follows_acceptance(*order, at) || are_only_seats(options)) {
                    puts.keys.push(later_key(Later::Options, *order, at));
                }
            }
            EventKind::Reduced { order, .. } => {
                puts.keys.push(later_key(Later::Reduction, *order, (first.0, event.position)));
            }
            EventKind::Acted(_) => puts.keys.push(audit_key((first.0, event.position))),
            EventKind::RefundDue(refund) | EventKind::RefundWithSums(refund) => {
                let at = (first.0, event.position);
                puts.keys.extend([later_key(Later::Options, refund.order, at), refund_key(at)]);
            }
            EventKind::Adjusted { .. }
            | EventKind::Restocked { .. }
            | EventKind::SoldOut { .. }
            | EventKind::BackInStock { .. }
            | EventKind::Served { .. }
            | EventKind::Blocked { .. }
            | EventKind::Drawn { .. }
            | EventKind::PresaleDrawn { .. } => {}
        }
    }
    skus.sort_unstable();
    skus.dedup();
    if !skus.is_empty() {
        puts.marks.push((first, skus));
    }
}

/// All index keys of a page, unsorted, with one key for each status change and each SKU.
pub(crate) fn keys_of(page: &Page) -> impl Iterator<Item = Key> + use<> {
    let (mut puts, first) = (Puts::default(), page.first);
    derive(first, page.stamp, &page.events, &mut puts);
    let statuses = puts.statuses.into_iter().map(|(order, status)| status_key(order, status));
    let marks = puts.marks.into_iter().flat_map(|(_, skus)| skus).map(move |sku| Key::joined(&[&sku_key(sku, first)]));
    puts.keys.into_iter().chain(statuses).chain(marks)
}

/// Whether the event at `log_position` is directly after the acceptance of `order`.
fn follows_acceptance(order: OrderRef, log_position: LogPosition) -> bool {
    after((order.index, order.position)) == log_position
}

fn by_reference(order: OrderRef, reference: Option<&str>) -> Option<Key> {
    reference.map(|text| with_log_position(&of_reference(text), (order.index, order.position)))
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::{
        Amounts, Entered, Journey, KeyHash, MAX_AMOUNT, MAX_BLOCK_SEATS, MAX_METADATA_BYTES, MAX_PARTY, MAX_REFERENCE_CHARS, OrderOption,
        OrderOptions, Passes, PaymentMethod, PricedLine, Seat, Seated,
    };
    use proptest::prelude::*;

    use super::*;

    fn event((position, bytes): (u16, usize)) -> Event {
        let kind = EventKind::Adjusted { sku: SkuId(1), delta: 1, stock: 2, reason: "x".repeat(bytes).into(), reference: None };
        Event { position, kind }
    }

    #[test]
    fn later_options_have_the_key_that_they_always_had() {
        let order = OrderRef { index: LogIndex(258), position: 1 };
        let event = Event { position: 2, kind: EventKind::annotated(order, OrderOption::Payment("pay-1".into()).into()) };
        let items = puts_of(LogIndex(300), Stamp(7), &[event]).items();
        assert_eq!(items[1].0, *b"N\0\0\0\0\0\0\x01\x02\0\x01\0\0\0\0\0\0\x01\x2c\0\x02");
    }

    #[test]
    fn the_largest_events_of_seats_fit_a_value_that_the_engine_syncs() {
        let (sku, last) = (SkuId(u32::MAX), Seat(65_535));
        let line = Seated { sku, map: sku, journey: Journey::HALL, seats: (0..MAX_PARTY).map(|_| last).collect() };
        let mut options = OrderOptions::of_order(None, Some(&"🎫".repeat(MAX_REFERENCE_CHARS)), Some(&"x".repeat(MAX_METADATA_BYTES)));
        options.set_seats(&vec![line; 16]);
        let entered = Entered { passes: Passes::ALL, placed_at: Some(Stamp(u64::MAX)), import: Some(KeyHash(u128::MAX)), adds_units: true };
        options.extend([OrderOption::Payment("p".repeat(255).into()), entered.into()]);
        let priced = [PricedLine { sku, units: 1_000, amount: MAX_AMOUNT }; 16];
        let paid = Amounts { amount: MAX_AMOUNT, lines: priced.into_iter().collect() };
        options.extend([OrderOption::Paid(paid.into()), OrderOption::Value(priced.into()), OrderOption::PaidWith(PaymentMethod::Cash)]);
        let annotated = EventKind::annotated(OrderRef { index: LogIndex(u64::MAX), position: 1 }, options);
        for kind in [annotated, EventKind::Blocked { sku, seats: vec![last; MAX_BLOCK_SEATS], blocked: true }] {
            let (_, page) = &puts_of(LogIndex(9), Stamp(7), &[Event { position: 2, kind }]).pages[0];
            assert!(page.len() <= MAX_VALUE_BYTES, "{} bytes", page.len());
        }
    }

    proptest! {
        #[test]
        fn pages_hold_all_events_in_order_and_as_many_as_fit(texts in prop::collection::vec(prop_oneof![0..90_usize, 0..5_000_usize], 0..200)) {
            let events: Vec<Event> = (0..).zip(texts).map(event).collect();
            let pages = puts_of(LogIndex(9), Stamp(7), &events);
            let mut read = Vec::new();
            let mut room = 0;
            for (key, value) in &pages.pages {
                let page = Page::read_raw(key, value).unwrap();
                prop_assert_eq!((page.first, page.stamp), ((LogIndex(9), page.events[0].position), Stamp(7)));
                prop_assert!(room < 4 + codec::encode(&page.events[0]).len(), "it had room on the page before");
                prop_assert!(value.len() <= FRAME_BYTES + PAGE_BYTES || page.events.len() == 1, "{} bytes", value.len());
                room = (FRAME_BYTES + PAGE_BYTES).saturating_sub(value.len());
                for event in &page.events {
                    prop_assert_eq!(Page::read_raw_event(key, value, event.position).unwrap(), Some((event.clone(), Stamp(7))));
                }
                prop_assert_eq!(Page::read_raw_event(key, value, 200).unwrap(), None);
                read.extend(page.events);
            }
            prop_assert_eq!(read, events);
        }
    }
}
