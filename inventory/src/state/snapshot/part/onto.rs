//! Writes the parts of a snapshot.

use serde::Serialize;

#[allow(clippy::wildcard_imports, reason = "it writes every kind of part")]
use super::*;
use crate::fast_codec::Onto;
use crate::state::limits::SNAPSHOT_PART_BYTES;
use crate::state::snapshot::bytes;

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

    pub(in crate::state) fn clock_stops(&mut self, part: &ClockStopPart) {
        self.by_serde(CLOCK_STOPS, part);
    }

    pub(in crate::state) fn refunds_begin(&mut self, begin: LogIndex) {
        self.by_serde(REFUNDS_BEGIN, &begin);
    }

    pub(in crate::state) fn restores(&mut self, part: &RestoresPart) {
        self.by_serde(RESTORES, part);
    }

    pub(in crate::state) fn remedy(&mut self, part: &RemedyPart) {
        self.by_serde(REMEDY, part);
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

    pub(in crate::state) fn payments_from(&mut self, index: LogIndex) {
        self.by_serde(PAYMENTS_FROM, &index);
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

    pub(in crate::state) fn marks(&mut self, first: Packed, records: &[(Packed, Marks)]) {
        self.page(MARKS, first.0, records);
    }

    pub(in crate::state) fn exchanges(&mut self, first: Packed, records: &[(Packed, Arc<Pending>)]) {
        self.page(PENDING, first.0, records);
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
        for (_, hold) in records {
            hold.prefetch();
        }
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
