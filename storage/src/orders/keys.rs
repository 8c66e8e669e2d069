//! Keys of the order log: a letter and big-endian integers.
//!
//! | key | value |
//! |---|---|
//! | `E` index position | a page: the entry's stamp and its events from that position on |
//! | `S` index position index position | statuses that changed since acceptance, of a group of orders that begins at the first place; the second place is the newest change among them |
//! | `K` sku index position | empty: the page at this place accepts an order with this SKU |
//! | `L` index position index position | a list of such marks, of pages of one region; the places are those of its first and last page |
//! | `B` buyer index position | empty: a chain of this buyer's orders begins at this place, and the state has forgotten it |
//! | `P` index position index position | empty: the event at the second place returned a part of the order at the first |
//! | `N` index position index position | empty: the event at the second place added options to the order at the first |
//! | `R` hash index position | empty: the order at this place has a reference with this hash |
//! | `O` index position | empty: the event at this place is an act of an operator |
//! | `M` `T` | last entry whose pages are all written |
//! | `M` `G` | missing ranges |
//! | `M` `S` | numbers of SKUs at their ends |
//! | `M` `C` | the entry up to which no text of an erased order is in the database |
//!
//! A round of the writer writes in the order of keys. A key that leads to a page has a letter behind `E`: else a crash could leave the key
//! without its page. A key with a text of an order, or with a hash of one, must end with the place of that order, and `scrub` must drop it.

use holdfast_inventory::{BuyerHash, LogIndex, OrderRef, SkuId, codec};

use super::engine::Slice;
use super::place::Place;
use crate::disk::frame::{damaged, seal};
use crate::limits::STATUS_GROUP;

/// A key and its value, to be written.
pub(crate) type Put = (Vec<u8>, Slice);

pub(crate) const THROUGH_KEY: &[u8] = b"MT";
pub(crate) const MISSING_KEY: &[u8] = b"MG";
pub(crate) const SKU_COUNTS_KEY: &[u8] = b"MS";
pub(crate) const SCRUBBED_KEY: &[u8] = b"MC";

const PLACE_BYTES: usize = 10;
/// Length of a key with one place, such as a page has.
const PAGE_KEY_BYTES: usize = 1 + PLACE_BYTES;
/// Length of a key with two places, such as a list of marks has.
const LIST_KEY_BYTES: usize = 1 + 2 * PLACE_BYTES;

/// The item that says that the database has no text of an order that was erased up to `index`.
pub(crate) fn scrubbed_item(index: LogIndex) -> Put {
    (SCRUBBED_KEY.to_vec(), seal(SCRUBBED_KEY, &[&codec::encode(&index)])[..].into())
}

pub(crate) fn page_key(place: Place) -> Vec<u8> {
    key(b'E', &[], place)
}

/// The key of an item with statuses of the group that begins with `group`.
pub(crate) fn statuses_key(group: OrderRef, newest: Place) -> Vec<u8> {
    let mut key = statuses_from(group);
    push_place(&mut key, newest);
    key
}

/// Where the items of a group begin and end.
pub(crate) fn statuses_range(group: OrderRef) -> (Vec<u8>, Vec<u8>) {
    (statuses_from(group), statuses_from(next_group(group)))
}

/// The first order after a group.
fn next_group(group: OrderRef) -> OrderRef {
    match group.position.checked_add(STATUS_GROUP) {
        Some(position) => OrderRef { position, ..group },
        None => OrderRef { index: LogIndex(group.index.0.saturating_add(1)), position: 0 },
    }
}

/// Where all items begin and end.
pub(crate) const ALL_ITEMS: (&[u8], &[u8]) = (b"A", b"z");

/// Where all heads of forgotten buyers' chains begin and end.
pub(crate) const ALL_BUYERS: (&[u8], &[u8]) = (b"B", b"C");

/// Where all pages begin and end.
pub(crate) const ALL_PAGES: (&[u8], &[u8]) = (b"E", b"F");

/// Where all single marks begin and end.
pub(crate) const ALL_SINGLE_MARKS: (&[u8], &[u8]) = (b"K", b"L");

/// Where all lists of marks begin and end.
pub(crate) const ALL_MARK_LISTS: (&[u8], &[u8]) = (b"L", b"M");

/// Where all items with statuses begin and end.
pub(crate) const ALL_STATUSES: (&[u8], &[u8]) = (b"S", b"T");

/// Where all partial returns begin and end.
pub(crate) const ALL_REDUCTIONS: (&[u8], &[u8]) = (b"P", b"Q");

/// Where all later options of orders begin and end.
pub(crate) const ALL_OPTIONS: (&[u8], &[u8]) = (b"N", b"O");

/// Where all references begin and end.
pub(crate) const ALL_REFERENCES: (&[u8], &[u8]) = (b"R", b"S");

/// Where all acts begin and end.
pub(crate) const ALL_ACTS: (&[u8], &[u8]) = (b"O", b"P");

/// The first order of the group in the key of an item with statuses.
pub(crate) fn group_in(key: &[u8]) -> std::io::Result<OrderRef> {
    match key.len() {
        LIST_KEY_BYTES => place_of(&key[..=PLACE_BYTES]).map(|(index, position)| OrderRef { index, position }),
        _ => Err(damaged("the key of a status has a wrong length")),
    }
}

/// Whether it is the key of a single order's status. Directories of format version 1 have such items, and builds before the release raised
/// the version without changing them.
pub(crate) fn is_of_version_1(key: &[u8]) -> bool {
    key.len() == PAGE_KEY_BYTES
}

/// The key from which on the groups are stored that begin with `order` or a later one.
fn statuses_from(order: OrderRef) -> Vec<u8> {
    key(b'S', &[], (order.index, order.position))
}

/// A kind of event about an earlier order, and the letter of its keys.
#[derive(Clone, Copy)]
#[repr(u8)]
pub(crate) enum Later {
    Reduction = b'P',
    Options = b'N',
}

/// The key of the event at `at`, which is about an earlier order.
pub(crate) fn later_key(kind: Later, order: OrderRef, at: Place) -> Vec<u8> {
    let mut key = later_from(kind, order);
    push_place(&mut key, at);
    key
}

/// Where the later events of a group of orders begin and end.
pub(crate) fn later_range(kind: Later, group: OrderRef) -> (Vec<u8>, Vec<u8>) {
    (later_from(kind, group), later_from(kind, next_group(group)))
}

fn later_from(kind: Later, order: OrderRef) -> Vec<u8> {
    key(kind as u8, &[], (order.index, order.position))
}

/// The order in the key of a later event, and the place of the event.
pub(crate) fn later_in(key: &[u8]) -> std::io::Result<(OrderRef, Place)> {
    match key.len() {
        LIST_KEY_BYTES => {
            let (index, position) = place_of(&key[..=PLACE_BYTES])?;
            Ok((OrderRef { index, position }, place_of(key)?))
        }
        _ => Err(damaged("the key of a partial return or an option has a wrong length")),
    }
}

/// The key of an order with a reference of this hash.
pub(crate) fn reference_key(hash: u64, order: Place) -> Vec<u8> {
    key(b'R', &hash.to_be_bytes(), order)
}

/// The key of the event at `at`, which is an act of an operator.
pub(crate) fn act_key(at: Place) -> Vec<u8> {
    key(b'O', &[], at)
}

pub(crate) fn sku_key(sku: SkuId, place: Place) -> Vec<u8> {
    key(b'K', &sku.0.to_be_bytes(), place)
}

/// The SKU in the key of a single mark.
pub(crate) fn sku_of(key: &[u8]) -> std::io::Result<SkuId> {
    match key {
        [b'K', s0, s1, s2, s3, place @ ..] if place.len() == PLACE_BYTES => Ok(SkuId(u32::from_be_bytes([*s0, *s1, *s2, *s3]))),
        _ => Err(damaged("the key of a SKU's mark has a wrong length")),
    }
}

pub(crate) fn mark_list_key(first: Place, last: Place) -> Vec<u8> {
    let mut key = mark_lists_from(first);
    push_place(&mut key, last);
    key
}

/// The place of a page.
pub(crate) fn page_begins(key: &[u8]) -> std::io::Result<Place> {
    match key.len() {
        PAGE_KEY_BYTES => place_of(key),
        _ => Err(damaged("the key of a page has a wrong length")),
    }
}

/// The place of a list's first page.
pub(crate) fn list_begins(key: &[u8]) -> std::io::Result<Place> {
    match key.len() {
        LIST_KEY_BYTES => place_of(&key[..=PLACE_BYTES]),
        _ => Err(damaged("the key of a list of marks has a wrong length")),
    }
}

/// Where the lists of marks begin whose first page is at `first` or later.
pub(crate) fn mark_lists_from(first: Place) -> Vec<u8> {
    key(b'L', &[], first)
}

pub(crate) fn buyer_key(buyer: BuyerHash, place: Place) -> Vec<u8> {
    key(b'B', &buyer.0.to_be_bytes(), place)
}

fn key(tag: u8, scope: &[u8], place: Place) -> Vec<u8> {
    let mut key = Vec::with_capacity(1 + scope.len() + PLACE_BYTES);
    key.push(tag);
    key.extend_from_slice(scope);
    push_place(&mut key, place);
    key
}

fn push_place(key: &mut Vec<u8>, place: Place) {
    key.extend_from_slice(&place.0.0.to_be_bytes());
    key.extend_from_slice(&place.1.to_be_bytes());
}

/// The place at the end of a key.
pub(crate) fn place_of(key: &[u8]) -> std::io::Result<Place> {
    let Some([i0, i1, i2, i3, i4, i5, i6, i7, p0, p1]) = key.last_chunk::<PLACE_BYTES>() else {
        return Err(damaged("a key of the order log is too short"));
    };
    Ok((LogIndex(u64::from_be_bytes([*i0, *i1, *i2, *i3, *i4, *i5, *i6, *i7])), u16::from_be_bytes([*p0, *p1])))
}
