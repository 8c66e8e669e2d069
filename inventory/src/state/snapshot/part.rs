//! The parts of a snapshot. Each is prefixed with its length.
//!
//! A snapshot is the bytes `MAGIC`, the format version, and then these parts: one `Head` with the state's small fields; the shard counts of
//! the hash maps; SKUs; pages of idempotency keys, buyers and adjustments; pages of orders, pending exchanges, holds, payments, erased
//! orders, their buyers, presales and marks; chunks of deadlines; waiting lines; seats; halts; outages and postponements; remedies; imports;
//! restores; one end with checksums.
//!
//! The order is fixed, so equal logs give equal bytes.
//! Pages and chunks are written as they are in memory, without sorting or lookups. The order of their records is part of the state, because
//! it determines the bytes of later snapshots.
//!
//! The first byte of a part is its kind. Records have hand-written serialization ([`SnapshotBytes`]), and the few other values use serde. A
//! changed layout gets a new kind, and the old kind stays readable.

mod onto;

use std::sync::Arc;

pub(in crate::state) use self::onto::PartsOnto;
use super::bytes::{SnapshotBytes, read_all};
use super::singles::{Head, Latest, Raised, Shards, Sums};
use crate::codec::{self, CodecError};
use crate::fast_codec::Rest;
use crate::state::Sku;
use crate::state::features::imports::{Imported, ImportsEnd};
use crate::state::features::lines::stored::LinePart;
use crate::state::features::pauses::{ClockStopPart, HaltPart};
use crate::state::features::remedies::RemedyPart;
use crate::state::features::seats::stored::SeatPart;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{Adjustment, Buyer, Hold, KeyEntry, Marks, OrderRecord, PartEntry, Pending};
use crate::state::tables::restores::RestoresPart;
use crate::state::tables::slots::Slots;
use crate::{
    AcceptedGaps, BuyerHash, Fingerprint, HistoryBegin, KeyHash, LogIndex, MemberRecords, Millis, Monitor, MoreParams, MoreSettings,
    Policy, SkuId, SkuOptions,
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
const REMEDY: u8 = 29;
const CLOCK_STOPS: u8 = 30;
const REFUNDS_BEGIN: u8 = 31;
const RESTORES: u8 = 32;
const PAYMENTS_FROM: u8 = 33;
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
const MARKS: u8 = 142;
const PENDING: u8 = 143;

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
    Remedy(RemedyPart),
    Imports(Vec<(KeyHash, Imported)>),
    ImportsEnd(ImportsEnd),
    ClockStops(ClockStopPart),
    RefundsBegin(LogIndex),
    Restores(RestoresPart),
    PaymentsFrom(LogIndex),
    Marks(Packed, Vec<(Packed, Marks)>),
    Pending(Packed, Vec<(Packed, Arc<Pending>)>),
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
            REMEDY => Self::Remedy(codec::decode(rest)?),
            HALT => Self::Halt(codec::decode(rest)?),
            CLOCK_STOPS => Self::ClockStops(codec::decode(rest)?),
            REFUNDS_BEGIN => Self::RefundsBegin(codec::decode(rest)?),
            RESTORES => Self::Restores(codec::decode(rest)?),
            PAYMENTS_FROM => Self::PaymentsFrom(codec::decode(rest)?),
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
            MARKS => Self::Marks(Packed::read(rest)?, read_all(rest)?),
            PENDING => Self::Pending(Packed::read(rest)?, read_all(rest)?),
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
    sku.removed = removed;
    sku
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
