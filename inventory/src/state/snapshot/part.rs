//! The parts of a snapshot. Each is prefixed with its length.
//!
//! A snapshot is the bytes `MAGIC`, the format version, and then these parts: one `Head` with the state's small fields; the shard counts of
//! the hash maps; SKUs; pages of idempotency keys, buyers and adjustments; pages of orders, holds, payments, erased orders, their buyers,
//! and presales; chunks of deadlines; waiting lines; seats; halts; imports; one end with checksums. The order is fixed, so equal logs give equal bytes.
//! Pages and chunks are written as they are in memory, without sorting or lookups. The order of their records is part of the state, because
//! it determines the bytes of later snapshots.
//!
//! The first byte of a part is its kind. Records have hand-written serialization ([`SnapshotBytes`]), and the few other values use serde. A
//! changed layout gets a new kind, and the old kind stays readable.

use std::sync::Arc;

use serde::Serialize;

use super::bytes::{self, SnapshotBytes, read_all};
use super::singles::{Head, Latest, Raised, Shards, Sums};
use crate::codec::{self, CodecError};
use crate::plain::{Onto, Rest};
use crate::state::Sku;
use crate::state::imports::{Imported, ImportsEnd};
use crate::state::limits::SNAPSHOT_PART_BYTES;
use crate::state::lines::written::LinePart;
use crate::state::maps::written::SeatPart;
use crate::state::pauses::HaltPart;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{Adjustment, Buyer, Hold, KeyEntry, OrderRecord, PartEntry};
use crate::state::tables::slots::Slots;
use crate::{
    AcceptedGaps, BuyerHash, Fingerprint, HistoryBegin, KeyHash, MemberRecords, Millis, Monitor, MoreParams, MoreSettings, Policy, SkuId,
    SkuOptions,
};

/// First bytes of every snapshot.
pub(in crate::state) const MAGIC: [u8; 4] = *b"HFIS";

/// The size in bytes of the length prefix before each part.
pub(in crate::state) const LENGTH_BYTES: usize = 8;

/// Version of the format below [`Level::L1_SHOPS`](crate::Level::L1_SHOPS).
pub(in crate::state) const VERSION: u16 = 3;

/// Version of the format from `Level::L1_SHOPS` on. It adds the part [`Raised`], which holds the cluster's level, after the shard counts.
/// It also adds a longer form of the SKUs, and the idempotency keys of partial returns. Higher levels only add kinds of parts, and need no
/// new version: an older build refuses the level in [`Raised`].
pub(in crate::state) const VERSION_WITH_LEVEL: u16 = 4;

// The first byte of a part, which says its kind. The values 2, 3, 5 and 7 to 10 belonged to version 2 of the format.
const HEAD: u8 = 0;
const SKUS: u8 = 1;
const ADJUSTMENTS: u8 = 4;
const HELD: u8 = 6;
const END: u8 = 11;
const SHARDS: u8 = 12;
const RAISED: u8 = 13;
const SKUS_WITH_MORE: u8 = 14;
const MEMBER_RECORDS: u8 = 15;
const POLICY: u8 = 16;
const LINE: u8 = 17;
const GAPS: u8 = 18;
const SKUS_WITH_OPTIONS: u8 = 19;
const YEARS: u8 = 20;
const RETIRED: u8 = 21;
const SEATS: u8 = 22;
const MORE_PARAMS: u8 = 23;
const SHORT: u8 = 24;
const HISTORY_BEGIN: u8 = 25;
const MONITORS: u8 = 26;
const HALT: u8 = 27;
const IMPORTS_END: u8 = 28;
const KEYS: u8 = 128;
const BUYERS: u8 = 129;
const ORDERS: u8 = 130;
const HOLDS_DUE: u8 = 131;
const KEYS_DUE: u8 = 132;
const ORDERS_DUE: u8 = 133;
const ADJUSTMENTS_DUE: u8 = 134;
const RETURN_KEYS: u8 = 135;
const RETURN_KEYS_DUE: u8 = 136;
const PAYMENTS: u8 = 137;
const ERASED: u8 = 138;
const ERASED_BUYERS: u8 = 139;
const PRESALES: u8 = 140;
const IMPORTS: u8 = 141;

/// A decoded part of a snapshot.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::state) enum Part {
    Head(Box<Head>),
    Shards(Shards),
    Skus(Vec<Sku>),
    Keys(Vec<(KeyHash, KeyEntry)>),
    Buyers(Vec<(BuyerHash, Buyer)>),
    Adjustments(Vec<(KeyHash, Adjustment)>),
    Orders(Packed, Vec<(Packed, OrderRecord)>),
    Held(Packed, Vec<(Packed, Hold)>),
    HoldsDue(u64, Vec<Packed>),
    KeysDue(u64, Vec<KeyHash>),
    OrdersDue(u64, Vec<Packed>),
    AdjustmentsDue(u64, Vec<KeyHash>),
    End(Sums),
    Raised(Raised),
    SkusWithMore(Vec<Sku>),
    ReturnKeys(Vec<(KeyHash, PartEntry)>),
    ReturnKeysDue(u64, Vec<KeyHash>),
    MemberRecords(MemberRecords),
    Policy(Policy),
    Line(LinePart),
    Gaps(AcceptedGaps),
    SkusWithOptions(Vec<Sku>),
    Payments(Packed, Vec<(Packed, Fingerprint)>),
    Years(Slots, Latest),
    Retired(Vec<SkuId>),
    Erased(Packed, Vec<(Packed, ())>),
    Seats(SeatPart),
    ErasedBuyers(Packed, Vec<(Packed, BuyerHash)>),
    Presales(Packed, Vec<(Packed, Fingerprint)>),
    MoreParams(MoreParams),
    Short(Vec<SkuId>),
    HistoryBegin(HistoryBegin),
    Monitors(Vec<Monitor>),
    Halt(HaltPart),
    Imports(Vec<(KeyHash, Imported)>),
    ImportsEnd(ImportsEnd),
}

/// Appends parts to a buffer, each prefixed with its length.
pub(in crate::state) struct PartsOnto<'a>(pub(in crate::state) &'a mut Vec<u8>);

impl PartsOnto<'_> {
    pub(in crate::state) fn head(&mut self, head: &Head) {
        self.by_serde(HEAD, head);
    }

    pub(in crate::state) fn shards(&mut self, shards: Shards) {
        self.by_serde(SHARDS, &shards);
    }

    pub(in crate::state) fn raised(&mut self, raised: &Raised) {
        self.by_serde(RAISED, raised);
    }

    pub(in crate::state) fn member_records(&mut self, member_records: &MemberRecords) {
        self.by_serde(MEMBER_RECORDS, member_records);
    }

    pub(in crate::state) fn policy(&mut self, policy: &Policy) {
        self.by_serde(POLICY, policy);
    }

    pub(in crate::state) fn gaps(&mut self, gaps: &AcceptedGaps) {
        self.by_serde(GAPS, gaps);
    }

    pub(in crate::state) fn years(&mut self, slots: &Slots, latest: Latest) {
        self.by_serde(YEARS, &(slots, latest));
    }

    pub(in crate::state) fn more_params(&mut self, more: MoreParams) {
        self.by_serde(MORE_PARAMS, &more);
    }

    pub(in crate::state) fn monitors(&mut self, monitors: &[Monitor]) {
        self.by_serde(MONITORS, &monitors);
    }

    pub(in crate::state) fn halt(&mut self, part: &HaltPart) {
        self.by_serde(HALT, part);
    }

    pub(in crate::state) fn imports(&mut self, records: &[(KeyHash, Imported)]) {
        self.list(IMPORTS, records);
    }

    pub(in crate::state) fn imports_end(&mut self, end: &ImportsEnd) {
        self.by_serde(IMPORTS_END, end);
    }

    pub(in crate::state) fn history_begin(&mut self, begin: HistoryBegin) {
        self.by_serde(HISTORY_BEGIN, &begin);
    }

    pub(in crate::state) fn line(&mut self, part: &LinePart) {
        self.by_serde(LINE, part);
    }

    pub(in crate::state) fn seats(&mut self, part: &SeatPart) {
        self.by_serde(SEATS, part);
    }

    pub(in crate::state) fn skus(&mut self, skus: &[Sku]) {
        self.by_serde(SKUS, skus);
    }

    /// Writes SKUs together with their option `max_hold_ttl` and their flag `removed`, both of which [`PartsOnto::skus`] skips.
    pub(in crate::state) fn skus_with_more(&mut self, skus: &[Sku]) {
        let skus: Vec<(&Sku, Option<Millis>, bool)> =
            skus.iter().map(|sku| (sku, sku.settings.options.max_hold_ttl(), sku.removed)).collect();
        self.by_serde(SKUS_WITH_MORE, &skus);
    }

    /// Writes SKUs with all their options. Further parts list the ids of the SKUs that are retired or have a shortfall, if there are any.
    pub(in crate::state) fn skus_with_options(&mut self, skus: &[Sku]) {
        let skus: Vec<(&Sku, &SkuOptions, bool)> = skus.iter().map(|sku| (sku, &sku.settings.options, sku.removed)).collect();
        self.by_serde(SKUS_WITH_OPTIONS, &skus);
        let retired: Vec<SkuId> = skus.iter().filter(|(sku, ..)| sku.retired).map(|(sku, ..)| sku.id).collect();
        if !retired.is_empty() {
            self.by_serde(RETIRED, &retired);
        }
        let short: Vec<SkuId> = skus.iter().filter(|(sku, ..)| sku.is_short).map(|(sku, ..)| sku.id).collect();
        if !short.is_empty() {
            self.by_serde(SHORT, &short);
        }
    }

    pub(in crate::state) fn erased(&mut self, first: Packed, orders: &[(Packed, ())]) {
        self.page(ERASED, first.0, orders);
    }

    pub(in crate::state) fn erased_buyers(&mut self, first: Packed, records: &[(Packed, BuyerHash)]) {
        self.page(ERASED_BUYERS, first.0, records);
    }

    pub(in crate::state) fn presales(&mut self, first: Packed, records: &[(Packed, Fingerprint)]) {
        self.page(PRESALES, first.0, records);
    }

    pub(in crate::state) fn payments(&mut self, first: Packed, records: &[(Packed, Fingerprint)]) {
        self.page(PAYMENTS, first.0, records);
    }

    pub(in crate::state) fn keys(&mut self, records: &[(KeyHash, KeyEntry)]) {
        self.list(KEYS, records);
    }

    pub(in crate::state) fn buyers(&mut self, records: &[(BuyerHash, Buyer)]) {
        self.list(BUYERS, records);
    }

    pub(in crate::state) fn adjustments(&mut self, records: &[(KeyHash, Adjustment)]) {
        self.counted(ADJUSTMENTS, None, records, |onto, key| onto.wide(key.0));
    }

    pub(in crate::state) fn orders(&mut self, first: Packed, records: &[(Packed, OrderRecord)]) {
        self.page(ORDERS, first.0, records);
    }

    pub(in crate::state) fn held(&mut self, first: Packed, records: &[(Packed, Hold)]) {
        self.counted(HELD, Some(first), records, |onto, order| onto.number(order.0));
    }

    pub(in crate::state) fn holds_due(&mut self, bucket: u64, entries: &[Packed]) {
        self.page(HOLDS_DUE, bucket, entries);
    }

    pub(in crate::state) fn keys_due(&mut self, bucket: u64, entries: &[KeyHash]) {
        self.page(KEYS_DUE, bucket, entries);
    }

    pub(in crate::state) fn orders_due(&mut self, bucket: u64, entries: &[Packed]) {
        self.page(ORDERS_DUE, bucket, entries);
    }

    pub(in crate::state) fn adjustments_due(&mut self, bucket: u64, entries: &[KeyHash]) {
        self.page(ADJUSTMENTS_DUE, bucket, entries);
    }

    pub(in crate::state) fn return_keys(&mut self, records: &[(KeyHash, PartEntry)]) {
        self.list(RETURN_KEYS, records);
    }

    pub(in crate::state) fn return_keys_due(&mut self, bucket: u64, entries: &[KeyHash]) {
        self.page(RETURN_KEYS_DUE, bucket, entries);
    }

    pub(in crate::state) fn end(&mut self, sums: &Sums) {
        self.by_serde(END, sums);
    }

    fn by_serde<T: Serialize + ?Sized>(&mut self, kind: u8, value: &T) {
        self.behind_its_length(|bytes| {
            bytes.push(kind);
            codec::encode_onto(value, bytes);
        });
    }

    /// Writes a list of records, split into parts of bounded length. A page of buyers with thousands of SKUs each is too long for one part.
    fn list<T: SnapshotBytes>(&mut self, kind: u8, records: &[T]) {
        let mut records = records.iter().peekable();
        while records.peek().is_some() {
            self.behind_its_length(|bytes| {
                let begin = bytes.len();
                bytes.push(kind);
                while bytes.len() - begin < SNAPSHOT_PART_BYTES
                    && let Some(record) = records.next()
                {
                    record.write(&mut Onto(bytes));
                }
            });
        }
    }

    /// Writes a page of records or a chunk of deadlines as one part. Both have a bounded size, so the part cannot get too long. `at` is the
    /// page's first order id, or the chunk's time bucket.
    fn page<T: SnapshotBytes>(&mut self, kind: u8, at: u64, records: &[T]) {
        self.behind_its_length(|bytes| {
            bytes.push(kind);
            bytes.extend_from_slice(&at.to_le_bytes());
            bytes::write_all(records, bytes);
        });
    }

    /// Writes a page of records as one part, prefixed with their count. Unlike `page`, this writes its header as variable-length integers.
    fn counted<K, T: SnapshotBytes>(&mut self, kind: u8, first: Option<Packed>, records: &[(K, T)], write_key: fn(&mut Onto<'_>, &K)) {
        self.behind_its_length(|bytes| {
            bytes.push(kind);
            let mut onto = Onto(bytes);
            if let Some(first) = first {
                onto.number(first.0);
            }
            onto.number(records.len() as u64);
            for (key, record) in records {
                write_key(&mut onto, key);
                record.write(&mut onto);
            }
        });
    }

    /// Writes a part, prefixed with its length. The length has eight bytes, so it cannot overflow.
    fn behind_its_length(&mut self, write: impl FnOnce(&mut Vec<u8>)) {
        let begin = self.0.len();
        self.0.extend([0; LENGTH_BYTES]);
        write(self.0);
        let (length, part) = self.0[begin..].split_at_mut(LENGTH_BYTES);
        length.copy_from_slice(&(part.len() as u64).to_le_bytes());
    }
}

impl Part {
    /// Decodes a part. `bytes` must not include the length prefix.
    pub(in crate::state) fn read(bytes: &[u8]) -> Result<Self, CodecError> {
        let Some((&kind, rest)) = bytes.split_first() else { return Err(CodecError::Malformed("an empty part".into())) };
        Ok(match kind {
            HEAD => Self::Head(codec::decode(rest)?),
            SHARDS => Self::Shards(codec::decode(rest)?),
            SKUS => Self::Skus(codec::decode(rest)?),
            END => Self::End(codec::decode(rest)?),
            RAISED => Self::Raised(codec::decode(rest)?),
            MEMBER_RECORDS => Self::MemberRecords(codec::decode(rest)?),
            GAPS => Self::Gaps(codec::decode(rest)?),
            POLICY => Self::Policy(codec::decode(rest)?),
            YEARS => codec::decode(rest).map(|(slots, latest)| Self::Years(slots, latest))?,
            MORE_PARAMS => Self::MoreParams(codec::decode(rest)?),
            HISTORY_BEGIN => Self::HistoryBegin(codec::decode(rest)?),
            MONITORS => Self::Monitors(codec::decode(rest)?),
            HALT => Self::Halt(codec::decode(rest)?),
            IMPORTS_END => Self::ImportsEnd(codec::decode(rest)?),
            RETIRED => Self::Retired(codec::decode(rest)?),
            SHORT => Self::Short(codec::decode(rest)?),
            SEATS => Self::Seats(codec::decode(rest)?),
            LINE => Self::Line(codec::decode(rest)?),
            SKUS_WITH_MORE => Self::SkusWithMore(codec::decode::<Vec<_>>(rest)?.into_iter().map(with_more).collect()),
            SKUS_WITH_OPTIONS => Self::SkusWithOptions(codec::decode::<Vec<_>>(rest)?.into_iter().map(with_options).collect()),
            _ => Self::read_records(kind, &mut Rest(rest))
                .ok_or_else(|| CodecError::Malformed("records are cut off, or of an unknown kind".into()))?,
        })
    }

    fn read_records(kind: u8, rest: &mut Rest<'_>) -> Option<Self> {
        Some(match kind {
            KEYS => Self::Keys(read_all(rest)?),
            BUYERS => Self::Buyers(read_all(rest)?),
            ADJUSTMENTS => Self::Adjustments(read_counted(rest, |rest| rest.wide().map(KeyHash))?),
            ORDERS => Self::Orders(Packed::read(rest)?, read_all(rest)?),
            PAYMENTS => Self::Payments(Packed::read(rest)?, read_all(rest)?),
            ERASED => Self::Erased(Packed::read(rest)?, read_all(rest)?),
            ERASED_BUYERS => Self::ErasedBuyers(Packed::read(rest)?, read_all(rest)?),
            PRESALES => Self::Presales(Packed::read(rest)?, read_all(rest)?),
            HELD => Self::Held(Packed(rest.number()?), read_counted(rest, |rest| rest.number().map(Packed))?),
            HOLDS_DUE => Self::HoldsDue(rest.chunk().map(u64::from_le_bytes)?, read_all(rest)?),
            KEYS_DUE => Self::KeysDue(rest.chunk().map(u64::from_le_bytes)?, read_all(rest)?),
            ORDERS_DUE => Self::OrdersDue(rest.chunk().map(u64::from_le_bytes)?, read_all(rest)?),
            ADJUSTMENTS_DUE => Self::AdjustmentsDue(rest.chunk().map(u64::from_le_bytes)?, read_all(rest)?),
            IMPORTS => Self::Imports(read_all(rest)?),
            RETURN_KEYS => Self::ReturnKeys(read_all(rest)?),
            RETURN_KEYS_DUE => Self::ReturnKeysDue(rest.chunk().map(u64::from_le_bytes)?, read_all(rest)?),
            _ => return None,
        })
    }
}

fn with_more((sku, max_hold_ttl, removed): (Sku, Option<Millis>, bool)) -> Sku {
    with_options((sku, MoreSettings { max_hold_ttl: max_hold_ttl.map(Some) }.into(), removed))
}

fn with_options((mut sku, options, removed): (Sku, SkuOptions, bool)) -> Sku {
    Arc::make_mut(&mut sku.settings).options = options;
    Sku { removed, ..sku }
}

/// Reads the records that [`PartsOnto::counted`] wrote. None if they are malformed, or if bytes are left over after them.
fn read_counted<K, T: SnapshotBytes>(rest: &mut Rest<'_>, read_key: fn(&mut Rest<'_>) -> Option<K>) -> Option<Vec<(K, T)>> {
    let mut records = Vec::new();
    for _ in 0..rest.number()? {
        records.push((read_key(rest)?, T::read(rest)?));
    }
    rest.0.is_empty().then_some(records)
}

#[cfg(test)]
mod tests;
