//! Keys of the order log. Each key is a letter, which names its kind, followed by big-endian integers. `orders/mod.rs` explains the
//! terms.
//!
//! | key | value |
//! |---|---|
//! | `E` index position | a page: the entry's stamp and its events from that position on |
//! | `S` index position index position | changed statuses of the order group at the first log position, up to a change at the second |
//! | `K` sku index position | empty: the page at this log position accepts an order with this SKU |
//! | `L` index position index position | a list of such marks within one region, named by its first and its last page |
//! | `B` buyer index position | empty: a chain of this buyer's orders begins at this log position, and the state has forgotten it |
//! | `P` index position index position | empty: the event at the second log position returned a part of the order at the first |
//! | `N` index position index position | empty: the event at the second log position added options to the order at the first, or is a refund of it |
//! | `R` hash index position | empty: the order at this log position has a reference with this hash |
//! | `O` index position | empty: the event at this log position is an audit entry |
//! | `M` `T` | last entry whose pages are all written |
//! | `M` `G` | missing ranges |
//! | `M` `S` | the number of SKUs at the end of each missing range |
//! | `M` `C` | the entry up to which no text of an erased order is in the database |
//!
//! From level 11 on, new items whose keys begin with one of `E K N O P Q T U` are stored in packs, and no `S` item is written. These keys are
//! added:
//!
//! | key | value |
//! |---|---|
//! | `p` key | a pack, whose last item has this key |
//! | `T` index position index position status | empty: the event at the second log position gave this status to the order at the first |
//! | `Q` index position | empty, from level 15 on: the event at this log position is the record of a refund |
//! | `U` run key | empty: a key of `B` or `R`, in a run. From level 16 on, a database has those of `N`, `P` and `T` there too |
//! | `F` run piece | a piece of the filter of a run |
//! | `M` `I` | the pages whose keys are all stored, and the number of runs |
//! | `M` `L` | from level 12 on: the ranges that other layers have lost, and that `MG` already includes |
//! | `M` `B` | from level 12 on: the first entry that is not dropped |
//!
//! Below level 11, the writer stores the items of one round (one write of many entries) in key order. So a key that points to a page must
//! begin with a letter after `E`, or a crash could leave the key without its page. A key that contains a text of an order, or a hash of
//! one, must end with the log position of that order, and sealing must drop it if the order is erased.

use holdfast_inventory::{BuyerHash, LogIndex, OrderRef, SkuId, StatusAt, codec, reference_hash};
use serde::{Deserialize, Serialize};

use super::key_set::Key;
use super::log_position::{LogPosition, Span};
use crate::disk::frame::{damaged, seal};
use crate::limits::STATUS_GROUP;
use crate::orders::engine::Slice;

/// A key and its value, to be written.
pub(crate) type Put = (Vec<u8>, Slice);

/// The latest status of an order, and the log position of the event that set it. The position keeps an older event from replacing the
/// status of a newer one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StatusV1 {
    pub(crate) at: LogPosition,
    pub(crate) status: StatusAt,
}

pub(crate) const THROUGH_KEY: &[u8] = b"MT";
pub(crate) const MISSING_KEY: &[u8] = b"MG";
pub(crate) const SKU_COUNTS_KEY: &[u8] = b"MS";
pub(crate) const SCRUBBED_KEY: &[u8] = b"MC";
pub(crate) const BEGIN_KEY: &[u8] = b"MB";
pub(crate) const LOSSES_KEY: &[u8] = b"ML";
pub(crate) const INDEXED_KEY: &[u8] = b"MI";

/// Length of the prefix that a key gets when it is stored in a run (see `runs.rs`): the letter `U` and the run's number.
pub(crate) const RUN_BYTES: usize = 5;

const LOG_POSITION_BYTES: usize = 10;
/// Length of a key with one log position, such as the key of a page.
const PAGE_KEY_BYTES: usize = 1 + LOG_POSITION_BYTES;
/// Length of a key with two log positions, such as the key of a list of marks.
const LIST_KEY_BYTES: usize = 1 + 2 * LOG_POSITION_BYTES;

/// Encodes a metadata item, whose key begins with `M`.
pub(crate) fn meta_item(key: &[u8], body: &impl Serialize) -> Put {
    (key.to_vec(), seal(key, &[&codec::encode(body)]).into())
}

/// Whether keys that begin with this key's letter are stored in packs.
pub(crate) fn is_packed(key: &[u8]) -> bool {
    matches!(key, [b'E' | b'K' | b'N' | b'O' | b'P' | b'Q' | b'T', ..])
}

/// Whether the key holds the hash of a buyer or a reference. Such keys are stored in separate sorted sequences of packs (see `runs.rs`).
pub(crate) fn is_hashed(key: &[u8]) -> bool {
    matches!(key, [b'B' | b'R', ..])
}

/// Whether a database may have this kind of key in runs: a hashed key, or one about a change of an earlier order.
pub(crate) fn fits_run(key: &[u8]) -> bool {
    matches!(key, [b'B' | b'N' | b'P' | b'R' | b'T', ..])
}

/// Whether the writer keeps this kind of key in memory for a while before it packs it (see `open_keys.rs`). That applies to hashed keys,
/// and to all packed keys except those of pages.
pub(crate) fn is_open(key: &[u8]) -> bool {
    is_hashed(key) || (is_packed(key) && !key.starts_with(ALL_PAGES.0))
}

/// Returns false if the pages of `span` certainly make no key in `from..to`. All keys of the range must begin with the same letter.
/// `has_topic` says whether a Bloom filter has the buyer, reference, SKU or older order that the range is about.
pub(crate) fn may_be_in(span: &Span, from: &[u8], to: &[u8], has_topic: impl Fn() -> bool) -> bool {
    let meets_span_behind = |prefix: usize| {
        from[prefix..] < bytes_of(span.end)[..] && (to.get(..prefix) != from.get(..prefix) || to[prefix..] > bytes_of(span.start)[..])
    };
    match (from, entry_of_order(from)) {
        ([b'E' | b'O' | b'Q', ..], _) => meets_span_behind(1),
        ([b'K', _, _, _, _, ..], _) => meets_span_behind(5) && has_topic(),
        (_, Some(entry)) if entry >= span.start.0.0 => entry <= span.end.0.0,
        (_, entry) => (entry.is_some() || is_hashed(from)) && has_topic(),
    }
}

/// Extracts the index of the entry that accepted the order from the key of a status, a partial return or an option. None for other keys.
pub(crate) fn entry_of_order(key: &[u8]) -> Option<u64> {
    let [b'N' | b'P' | b'T', rest @ ..] = key else { return None };
    rest.first_chunk().copied().map(u64::from_be_bytes)
}

pub(crate) fn pack_key(last: &[u8]) -> Vec<u8> {
    [ALL_PACKS.0, last].concat()
}

pub(crate) fn run_key(run: u32, key: &[u8]) -> Key {
    Key::joined(&[ALL_RUNS.0, &run.to_be_bytes(), key])
}

pub(crate) fn filter_key(run: u32, piece: u32) -> Vec<u8> {
    [ALL_FILTERS.0, &run.to_be_bytes(), &piece.to_be_bytes()].concat()
}

/// The first bytes of the hash in a key of a buyer or of a reference.
pub(crate) fn hash_in(key: &[u8]) -> Option<u64> {
    key.get(1..)?.first_chunk().copied().map(u64::from_be_bytes)
}

/// The key of one change of an order's status. The new status is part of the key, so two items with the same key always mean the same.
pub(crate) fn status_key(order: OrderRef, change: StatusV1) -> Key {
    let mut key = Key::joined(&[ALL_CHANGES.0, &bytes_of((order.index, order.position)), &bytes_of(change.at)]);
    key.append(|room| codec::encode_into(&change.status, room));
    key
}

pub(crate) fn status_in(key: &[u8]) -> std::io::Result<(OrderRef, StatusV1)> {
    let (log_positions, status) = key.split_at_checked(LIST_KEY_BYTES).ok_or_else(|| damaged("the key of a status has a wrong length"))?;
    let status = codec::decode(status).map_err(|error| damaged(&format!("an order's status: {error}")))?;
    later_in(log_positions).map(|(order, at)| (order, StatusV1 { at, status }))
}

/// The key range of the status changes (`T` keys) of the group of neighbouring orders whose first order is `group`.
pub(crate) fn changes_range(group: OrderRef) -> (Vec<u8>, Vec<u8>) {
    [group, next_group(group)].map(|order| key(b'T', &[], (order.index, order.position))).into()
}

pub(crate) fn page_key(log_position: LogPosition) -> Vec<u8> {
    key(b'E', &[], log_position)
}

/// The key of an `S` item, which holds statuses of the group of neighbouring orders whose first order is `group`. `newest` is the log
/// position of the newest status change in the item.
pub(crate) fn statuses_key(group: OrderRef, newest: LogPosition) -> Vec<u8> {
    with_log_position(&statuses_from(group), newest).to_vec()
}

/// The key range of the `S` items, which store statuses below level 11, for the group of neighbouring orders whose first order is `group`.
pub(crate) fn statuses_range(group: OrderRef) -> (Vec<u8>, Vec<u8>) {
    (statuses_from(group), statuses_from(next_group(group)))
}

/// The first order of the next group. A group is the orders in `STATUS_GROUP` consecutive positions of one entry.
fn next_group(group: OrderRef) -> OrderRef {
    match group.position.checked_add(STATUS_GROUP) {
        Some(position) => OrderRef { position, ..group },
        None => OrderRef { index: LogIndex(group.index.0.saturating_add(1)), position: 0 },
    }
}

/// The key range of all items.
pub(crate) const ALL_ITEMS: (&[u8], &[u8]) = (b"A", b"z");

/// The key range of the index of buyers that the replicated state has forgotten. Each key names the buyer's latest order at that time.
pub(crate) const ALL_BUYERS: (&[u8], &[u8]) = (b"B", b"C");

/// The key range of all pages.
pub(crate) const ALL_PAGES: (&[u8], &[u8]) = (b"E", b"F");

/// The key range of the SKU marks that are stored as one key each. A mark says that a page has an order of a SKU.
pub(crate) const ALL_SINGLE_MARKS: (&[u8], &[u8]) = (b"K", b"L");

/// The key range of the items that store many SKU marks as one list. A mark says that a page has an order of a SKU.
pub(crate) const ALL_MARK_LISTS: (&[u8], &[u8]) = (b"L", b"M");

/// The key range of the items that store statuses below level 11. Each holds statuses of a group of neighbouring orders.
pub(crate) const ALL_STATUSES: (&[u8], &[u8]) = (b"S", b"T");

/// The key range of the status changes that are stored as one key each, as they are from level 11 on.
pub(crate) const ALL_CHANGES: (&[u8], &[u8]) = (b"T", b"U");

/// The key range of all runs, which hold the hashed keys of buyers and references (see `runs.rs`).
pub(crate) const ALL_RUNS: (&[u8], &[u8]) = (b"U", b"V");

/// The key range of the Bloom filters of all runs.
pub(crate) const ALL_FILTERS: (&[u8], &[u8]) = (b"F", b"G");

/// The key range of all packs.
pub(crate) const ALL_PACKS: (&[u8], &[u8]) = (b"p", b"q");

/// The key range of the index of partial returns.
pub(crate) const ALL_REDUCTIONS: (&[u8], &[u8]) = (b"P", b"Q");

/// The key range of the index of options that were added to orders after their acceptance.
pub(crate) const ALL_OPTIONS: (&[u8], &[u8]) = (b"N", b"O");

/// The key range of the index of references.
pub(crate) const ALL_REFERENCES: (&[u8], &[u8]) = (b"R", b"S");

/// The key range of the index of audit entries.
pub(crate) const ALL_AUDIT_ENTRIES: (&[u8], &[u8]) = (b"O", b"P");
/// The key range of the index of refunds.
pub(crate) const ALL_REFUNDS: (&[u8], &[u8]) = (b"Q", b"R");

/// Decodes the key of an `S` item, which holds statuses of a group of neighbouring orders. Returns the first order of that group.
pub(crate) fn group_in(key: &[u8]) -> std::io::Result<OrderRef> {
    match key.len() {
        LIST_KEY_BYTES => log_position_of(&key[..=LOG_POSITION_BYTES]).map(|(index, position)| OrderRef { index, position }),
        _ => Err(damaged("the key of a status has a wrong length")),
    }
}

/// Whether `key` belongs to a status item of format version 1, which held the status of a single order. Builds before the first release
/// raised the directory's version without converting these items.
pub(crate) fn is_of_version_1(key: &[u8]) -> bool {
    key.len() == PAGE_KEY_BYTES
}

/// The lower bound of the keys of the `S` items (stored statuses) whose group of orders begins at or after `order`.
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

/// The index key that leads from `order` to a later event about it, which is at the log position `at`.
pub(crate) fn later_key(kind: Later, order: OrderRef, at: LogPosition) -> Key {
    Key::joined(&[&[kind as u8], &bytes_of((order.index, order.position)), &bytes_of(at)])
}

/// The key range that indexes the partial returns or the added options, as `kind` says, of the group of neighbouring orders whose first
/// order is `group`.
pub(crate) fn later_range(kind: Later, group: OrderRef) -> (Vec<u8>, Vec<u8>) {
    (later_from(kind, group), later_from(kind, next_group(group)))
}

fn later_from(kind: Later, order: OrderRef) -> Vec<u8> {
    key(kind as u8, &[], (order.index, order.position))
}

/// Decodes a key that links an order to a later event about it. Returns the order, and the log position of the event.
pub(crate) fn later_in(key: &[u8]) -> std::io::Result<(OrderRef, LogPosition)> {
    match key.len() {
        LIST_KEY_BYTES => {
            let (index, position) = log_position_of(&key[..=LOG_POSITION_BYTES])?;
            Ok((OrderRef { index, position }, log_position_of(key)?))
        }
        _ => Err(damaged("the key of a partial return or an option has a wrong length")),
    }
}

/// The key prefix of the orders with this reference. The log position of an order completes the key.
pub(crate) fn of_reference(text: &str) -> Key {
    Key::joined(&[ALL_REFERENCES.0, &reference_hash(text).to_be_bytes()])
}

/// The index key of the audit entry at the log position `at`.
pub(crate) fn audit_key(at: LogPosition) -> Key {
    with_log_position(ALL_AUDIT_ENTRIES.0, at)
}

/// The index key of the refund at the log position `at`.
pub(crate) fn refund_key(at: LogPosition) -> Key {
    with_log_position(ALL_REFUNDS.0, at)
}

pub(crate) fn sku_key(sku: SkuId, log_position: LogPosition) -> Vec<u8> {
    key(b'K', &sku.0.to_be_bytes(), log_position)
}

/// Decodes the SKU from a key made by `sku_key`.
pub(crate) fn sku_of(key: &[u8]) -> std::io::Result<SkuId> {
    match key {
        [b'K', s0, s1, s2, s3, log_position @ ..] if log_position.len() == LOG_POSITION_BYTES => {
            Ok(SkuId(u32::from_be_bytes([*s0, *s1, *s2, *s3])))
        }
        _ => Err(damaged("the key of a SKU's mark has a wrong length")),
    }
}

pub(crate) fn mark_list_key(first: LogPosition, last: LogPosition) -> Vec<u8> {
    with_log_position(&mark_lists_from(first), last).to_vec()
}

/// Decodes the key of a page into the log position of its first event.
pub(crate) fn page_begins(key: &[u8]) -> std::io::Result<LogPosition> {
    match key.len() {
        PAGE_KEY_BYTES => log_position_of(key),
        _ => Err(damaged("the key of a page has a wrong length")),
    }
}

/// Decodes the key of a list of SKU marks (see `marks.rs`) into the log position of the first page that the list covers.
pub(crate) fn list_begins(key: &[u8]) -> std::io::Result<LogPosition> {
    match key.len() {
        LIST_KEY_BYTES => log_position_of(&key[..=LOG_POSITION_BYTES]),
        _ => Err(damaged("the key of a list of marks has a wrong length")),
    }
}

/// The lower bound of the keys of the lists of SKU marks (see `marks.rs`) whose first page is at or after `first`.
pub(crate) fn mark_lists_from(first: LogPosition) -> Vec<u8> {
    key(b'L', &[], first)
}

/// The key prefix under which this buyer is indexed each time that the replicated state forgets the buyer. The log position of the buyer's
/// latest order at that time completes the key.
pub(crate) fn of_buyer(buyer: BuyerHash) -> Key {
    Key::joined(&[ALL_BUYERS.0, &buyer.0.to_be_bytes()])
}

#[inline]
pub(crate) fn with_log_position(prefix: &[u8], log_position: LogPosition) -> Key {
    Key::joined(&[prefix, &bytes_of(log_position)])
}

fn key(tag: u8, scope: &[u8], log_position: LogPosition) -> Vec<u8> {
    [&[tag], scope, &bytes_of(log_position)].concat()
}

pub(crate) fn bytes_of(log_position: LogPosition) -> [u8; LOG_POSITION_BYTES] {
    let mut bytes = [0; LOG_POSITION_BYTES];
    bytes[..8].copy_from_slice(&log_position.0.0.to_be_bytes());
    bytes[8..].copy_from_slice(&log_position.1.to_be_bytes());
    bytes
}

/// Decodes the log position at the end of a key.
pub(crate) fn log_position_of(key: &[u8]) -> std::io::Result<LogPosition> {
    let Some([i0, i1, i2, i3, i4, i5, i6, i7, p0, p1]) = key.last_chunk::<LOG_POSITION_BYTES>() else {
        return Err(damaged("a key of the order log is too short"));
    };
    Ok((LogIndex(u64::from_be_bytes([*i0, *i1, *i2, *i3, *i4, *i5, *i6, *i7])), u16::from_be_bytes([*p0, *p1])))
}
