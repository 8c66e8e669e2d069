//! Loads a state from the bytes of a snapshot, which may arrive in chunks of any size. The state is validated before it is returned: no key
//! occurs twice, the checksums match, each SKU's units add up to its stock, each sale is the sum of its SKUs, and the held units and seats
//! match the holds.

use std::collections::BTreeMap;
use std::sync::Arc;

use thiserror::Error;

use super::part::{LENGTH_BYTES, MAGIC, Part, VERSION, VERSION_WITH_LEVEL};
use super::singles::{Head, Raised, ReturnKeys, Shards, Sums};
use super::thinning::Thinning;
use crate::codec::{CodecError, MAX_DECODED_BYTES};
use crate::state::ledger::Ledger;
use crate::state::tables::gradual_map::GradualMap;
use crate::state::tables::pages::Packed;
use crate::state::tables::sku_table::SkuTable;
use crate::state::tables::timeline::Timeline;
use crate::state::{Founding, Inventory, Sku};
use crate::{Level, Monitor, OrderLine, SkuId};

/// Why a snapshot could not be loaded.
#[derive(Debug, Error)]
pub enum SnapshotError {
    /// The bytes are not those of a snapshot, or some are missing.
    #[error("the snapshot is damaged: {0}")]
    Damaged(&'static str),
    /// A part does not decode.
    #[error("the snapshot is damaged: {0}")]
    Malformed(#[from] CodecError),
    /// The snapshot has a format version that this build does not know.
    #[error("snapshot format version {0} is not known to this build")]
    Version(u16),
    /// The snapshot is from a cluster at a higher level than this build supports.
    #[error("the snapshot is of level {0}, and this build knows levels up to {newest}: start a newer build", newest = Level::NEWEST)]
    Level(Level),
}

/// Reads what [`Inventory::snapshot`] wrote.
#[derive(Default)]
pub struct SnapshotReader {
    buffer: Vec<u8>,
    /// Whether the magic bytes and the format version have been checked.
    has_begun: bool,
    state: Option<Box<Inventory>>,
    shards: Option<Shards>,
    /// Shard count and checksum of the hash map of partial returns. Present only in snapshots from `Level::L1_SHOPS` on.
    return_keys: Option<ReturnKeys>,
    end: Option<Sums>,
    /// Set if the snapshot is only checked.
    thinning: Option<Box<Thinning>>,
}

/// One of the final jobs of loading a snapshot. The jobs share no data, so they can run in parallel. Each returns whether its table is
/// valid.
pub type SnapshotJob<'a> = Box<dyn FnOnce() -> bool + Send + 'a>;

const PREFIX_BYTES: usize = MAGIC.len() + size_of::<u16>();

impl SnapshotReader {
    /// Creates a reader that has received no bytes yet.
    pub fn new() -> Self {
        Self::default()
    }

    pub(super) fn thinned_by(thinning: Thinning) -> Self {
        Self { thinning: Some(Box::new(thinning)), ..Self::default() }
    }

    /// Reads the next bytes. Buffers at most one unfinished part. Discard the reader after an error.
    pub fn push(&mut self, chunk: &[u8]) -> Result<(), SnapshotError> {
        self.buffer.extend_from_slice(chunk);
        let mut at = self.read_prefix()?;
        if !self.has_begun {
            return Ok(());
        }
        while let Some((length, rest)) = self.buffer[at..].split_first_chunk::<LENGTH_BYTES>() {
            let length = usize::try_from(u64::from_le_bytes(*length)).unwrap_or(usize::MAX);
            if length > MAX_DECODED_BYTES {
                return Err(SnapshotError::Damaged("a part is too long"));
            }
            let Some(part) = rest.get(..length) else { break };
            let mut part = Part::read(part)?;
            if let (Some(thinning), Some(state)) = (&mut self.thinning, &mut self.state) {
                thinning.thin(&mut part, state);
            }
            at += LENGTH_BYTES + length;
            self.take(part)?;
        }
        self.buffer.drain(..at);
        Ok(())
    }

    /// Validates and returns the loaded state. Fails if the snapshot is incomplete or inconsistent.
    pub fn finish(self) -> Result<Inventory, SnapshotError> {
        self.finish_with(|jobs| jobs.map(|job| job()))
    }

    /// Like [`finish`](Self::finish), but the caller's `run` executes the jobs that hash and index the records, on any threads. These jobs
    /// are half of the work of loading a snapshot.
    pub fn finish_with(self, run: impl FnOnce([SnapshotJob<'_>; 3]) -> [bool; 3]) -> Result<Inventory, SnapshotError> {
        let (Some(mut state), Some(shards), Some(end), true) = (self.state, self.shards, self.end, self.buffer.is_empty()) else {
            return Err(SnapshotError::Damaged("it is incomplete"));
        };
        let removed = self.thinning.unwrap_or_default();
        let has_parts = self.return_keys.is_none_or(|keys| {
            state.ledger.index_parts(keys.shards) && state.ledger.parts().sum().wrapping_add(removed.return_keys) == keys.sum
        });
        let placed = run(state.jobs(&shards)) == [true; 3] && !removed.has_duplicate;
        if state.sums() != end || !state.restores.is_whole() {
            return Err(SnapshotError::Damaged("records are missing or changed"));
        }
        if !placed || !has_parts || !state.imports.is_indexed() || state.ledger.buyer_cursor() >= state.ledger.buyers().shards() {
            return Err(SnapshotError::Damaged("a key occurs twice, or the number of shards is impossible"));
        }
        if state.level >= Level::MEMBER_RECORDS && state.member_records.is_empty() {
            return Err(SnapshotError::Damaged("the member records are missing"));
        }
        if state.level >= Level::CANCEL_AT_ANY_AGE && !state.slots.are_kept() {
            return Err(SnapshotError::Damaged("the slots of cancels are missing"));
        }
        let may_have_units = |sku: &Sku| !sku.removed || sku.stock == 0 || sku.retired && sku.held == 0 && sku.slices.is_empty();
        if !state.skus.records().all(|sku| sku.is_conserved() && may_have_units(sku)) {
            return Err(SnapshotError::Damaged("the units of a SKU do not add up"));
        }
        if !state.note_sales() {
            return Err(SnapshotError::Damaged("a sale differs from the SKUs under it"));
        }
        if !state.holds_add_up(&removed.held_units) {
            return Err(SnapshotError::Damaged("a SKU's held units differ from its holds"));
        }
        if !state.note_maps() {
            return Err(SnapshotError::Damaged("a map of seats differs from its SKU or its holds"));
        }
        if !state.note_waiting() {
            return Err(SnapshotError::Damaged("a line does not fit its SKU"));
        }
        state.note_slices();
        Ok(*state)
    }

    fn read_prefix(&mut self) -> Result<usize, SnapshotError> {
        if self.has_begun || self.buffer.len() < PREFIX_BYTES {
            return Ok(0);
        }
        let version = u16::from_le_bytes([self.buffer[4], self.buffer[5]]);
        if self.buffer[..MAGIC.len()] != MAGIC {
            return Err(SnapshotError::Damaged("it does not start like a snapshot"));
        }
        if ![VERSION, VERSION_WITH_LEVEL].contains(&version) {
            return Err(SnapshotError::Version(version));
        }
        self.has_begun = true;
        Ok(PREFIX_BYTES)
    }

    fn take(&mut self, part: Part) -> Result<(), SnapshotError> {
        let part = match (part, &self.state, &self.end) {
            (Part::Head(head), None, None) => {
                self.state = Some(Box::new(Inventory::unfilled(*head)));
                return Ok(());
            }
            (Part::End(sums), Some(_), None) => {
                self.end = Some(sums);
                return Ok(());
            }
            (Part::Shards(shards), Some(_), None) if self.shards.is_none() => {
                self.shards = Some(shards);
                return Ok(());
            }
            (Part::Raised(Raised { level, .. }), _, _) if !level.is_known() => return Err(SnapshotError::Level(level)),
            (part, _, None) => part,
            (_, _, Some(_)) => return Err(SnapshotError::Damaged("bytes follow its end")),
        };
        if let Part::Raised(Raised { return_keys, .. }) = &part {
            self.return_keys = Some(*return_keys);
        }
        if self.state.as_mut().is_some_and(|state| state.fill(part)) {
            Ok(())
        } else {
            Err(SnapshotError::Damaged("a part is out of order"))
        }
    }
}

impl Inventory {
    fn unfilled(head: Head) -> Self {
        let secret = head.secret;
        let mut state = Self {
            last_index: head.last_index,
            clock: head.clock,
            digest: head.digest,
            epoch: head.epoch,
            is_bootstrapped: head.is_bootstrapped,
            members: head.members.into(),
            skus: SkuTable::new(secret),
            ledger: Ledger::unfilled(secret, head.keyless, head.buyer_cursor),
            adjustments: GradualMap::unfilled(secret),
            ..Self::founded(Founding { params: head.params, secret })
        };
        head.sessions.into_iter().for_each(|session| state.sessions.insert(session));
        state
    }

    /// Loads a part into the state. Returns false if the part is invalid, out of order, or not allowed at the snapshot's level.
    fn fill(&mut self, part: Part) -> bool {
        match part {
            Part::MemberRecords(member_records)
                if self.level >= Level::MEMBER_RECORDS && self.member_records.is_empty() && !member_records.is_empty() =>
            {
                self.member_records = Arc::new(member_records);
                true
            }
            Part::Policy(policy) if self.level >= Level::ACCESS_POLICY && self.policy.version == 0 && policy.version > 0 => {
                self.policy = policy;
                true
            }
            Part::Gaps(gaps) if self.level >= Level::ACCEPTED_GAPS && self.gaps.is_empty() && !gaps.is_empty() => {
                self.gaps = Arc::new(gaps);
                true
            }
            Part::Years(slots, latest) if self.level >= Level::CANCEL_AT_ANY_AGE && !self.slots.are_kept() => {
                (self.slots, self.latest) = (slots, latest);
                true
            }
            Part::MoreParams(more) => {
                let before = std::mem::replace(&mut self.more_params, more);
                self.level >= Level::MORE_PARAMS && before.if_changed().is_none() && more.if_changed().is_some()
            }
            Part::HistoryBegin(begin) if self.level >= Level::DROP_HISTORY && self.erased.is_empty() => {
                self.history_begin = Some(begin);
                self.erased.drop_before(begin.index);
                true
            }
            Part::PaymentsFrom(index) => self.level >= Level::DROPS_KEEP_PAYMENTS && self.erased.fill_payments_from(index),
            Part::Monitors(monitors) if self.level >= Level::MONITORS && self.monitors.is_empty() && !monitors.is_empty() => {
                self.monitors = monitors.into();
                Monitor::are_valid(&self.monitors)
            }
            Part::HistoryBegin(_)
            | Part::Monitors(_)
            | Part::Head(_)
            | Part::Years(..)
            | Part::End(_)
            | Part::Shards(_)
            | Part::MemberRecords(_)
            | Part::Policy(_)
            | Part::Gaps(_) => false,
            Part::Raised(Raised { level, timeline, return_keys: _ }) => {
                let timeline =
                    Timeline::from_marks(timeline).filter(|_| self.level == Level::L0_FIRST_RELEASE && level >= Level::LEVEL_IS_STORED);
                self.level = level;
                self.ledger.expect_parts(self.founding.secret);
                timeline.map(|timeline| self.timeline = timeline).is_some()
            }
            Part::Skus(skus) => skus.into_iter().all(|sku| self.skus.push(sku)),
            Part::Seats(part) => self.fill_seats(part),
            Part::Line(part) => self.fill_line(part),
            Part::Adjustments(records) => self.adjustments.push_page(records),
            Part::AdjustmentsDue(bucket, entries) => self.adjustment_deadlines.push_chunk(bucket, entries),
            Part::SkusWithMore(_) | Part::ReturnKeys(_) | Part::ReturnKeysDue(..) if self.level < Level::LEVEL_IS_STORED => false,
            Part::SkusWithOptions(_) if self.level < Level::OPTION_LISTS => false,
            Part::Payments(..) if self.level < Level::PAYMENT_IDS => false,
            Part::Retired(_) if self.level < Level::RETIRING => false,
            Part::Erased(..) if self.level < Level::ERASURE => false,
            Part::ErasedBuyers(..) if self.level < Level::ERASED_ORDERS_STAY => false,
            Part::Presales(..) if self.level < Level::HOLDS_KEEP_PRESALE => false,
            Part::Marks(..) if self.level < Level::RESEATING => false,
            Part::Pending(..) if self.level < Level::PENDING_EXCHANGES => false,
            Part::Imports(_) | Part::ImportsEnd(_) if self.level < Level::ENTERED_ORDERS => false,
            Part::Imports(records) => self.imports.push_page(self.founding.secret, records),
            Part::ImportsEnd(end) => self.imports.finish(&end),
            Part::Halt(part) => self.fill_halt(part),
            Part::ClockStops(part) => self.level >= Level::OUTAGES && self.pauses.fill_clock_stops(part),
            Part::RefundsBegin(begin) => self.level >= Level::REFUND_RECORDS && self.refunds_begin.replace(begin).is_none(),
            Part::Restores(part) => self.level >= Level::CATCH_UPS && Arc::make_mut(&mut self.restores).fill(part),
            Part::Remedy(part) => self.level >= part.level() && self.remedies.fill(part),
            Part::Short(skus) => self.level >= Level::SHORTFALLS && skus.into_iter().all(|sku| self.skus.mark_short(sku)),
            Part::Retired(skus) => skus.into_iter().all(|sku| self.skus.mark_retired(sku)),
            Part::Erased(first, orders) => self.erased.push_page(first, orders),
            Part::SkusWithMore(skus) | Part::SkusWithOptions(skus) => skus.into_iter().all(|sku| self.skus.push(sku)),
            Part::Keys(_)
            | Part::Buyers(_)
            | Part::Orders(..)
            | Part::Held(..)
            | Part::HoldsDue(..)
            | Part::KeysDue(..)
            | Part::OrdersDue(..)
            | Part::Marks(..)
            | Part::Pending(..)
            | Part::ErasedBuyers(..)
            | Part::Presales(..)
            | Part::Payments(..)
            | Part::ReturnKeys(_)
            | Part::ReturnKeysDue(..) => self.ledger.fill(part),
        }
    }

    /// The jobs that hash and index the large tables once all parts are read.
    fn jobs<'a>(&'a mut self, shards: &'a Shards) -> [SnapshotJob<'a>; 3] {
        let ([keys, buyers, orders], adjustments) = (self.ledger.jobs(shards), &mut self.adjustments);
        [keys, buyers, Box::new(move || orders() && adjustments.place_all(shards.adjustments))]
    }

    /// Whether each SKU's count of held units equals the sum over all held orders. Otherwise an ending hold would return units that the SKU
    /// does not count as held. `removed` has the units of further holds.
    fn holds_add_up(&self, removed: &BTreeMap<SkuId, u64>) -> bool {
        let mut held = BTreeMap::<SkuId, u64>::new();
        let mut add = |lines: &[OrderLine], times: u64| {
            for line in lines {
                let units = held.entry(line.sku).or_default();
                *units = units.saturating_add(times.saturating_mul(line.units.into()));
            }
        };
        let mut exchanges = 0;
        for (at, hold) in self.ledger.held().records_from(Packed(0)) {
            let pending = self.ledger.pending().get(*at);
            exchanges += usize::from(pending.is_some());
            match pending {
                Some(pending) => add(&pending.units, 1),
                None => add(&self.with_implied(&hold.order.lines), 1),
            }
        }
        for (&sku, &units) in removed {
            add(&self.with_implied(&[OrderLine { sku, units: 1 }]), units);
        }
        self.skus.iter().all(|sku| sku.held == held.remove(&sku.id).unwrap_or(0))
            && held.is_empty()
            && exchanges == self.ledger.pending().len()
    }

    /// Rebuilds each session's set of SKUs that it has slices of. Snapshots do not store these sets, because they follow from the SKUs.
    fn note_slices(&mut self) {
        let skus = self.skus.clone();
        for sku in skus.iter() {
            for slice in &sku.slices {
                self.sessions.note_slice(slice.session, sku.id, true);
            }
        }
    }
}

// Compile-time check that a state which one thread has loaded can be shared with other threads.
const _: fn() = || {
    fn shared<T: Send + Sync + 'static>() {}
    shared::<Arc<Inventory>>();
};
