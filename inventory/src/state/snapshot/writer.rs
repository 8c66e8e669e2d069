//! Writes the state as bytes, chunk by chunk. Taking a snapshot only clones pointers; writing reads the clone while `apply` goes on.

use super::part::{MAGIC, PartsOnto, VERSION, VERSION_WITH_LEVEL};
use super::singles::{Head, Raised, ReturnKeys, Shards, Sums};
use crate::planted::planted;
use crate::state::features::lines::stored::LinePart;
use crate::state::features::seats::stored::PendingSeatPart;
use crate::state::limits::SNAPSHOT_CHUNK_BYTES;
use crate::state::tables::deadlines::Deadlines;
use crate::state::tables::pages::Packed;
use crate::state::{Inventory, Session};
use crate::{HistoryBegin, Level, LogIndex};

/// Identifies a snapshot part that is still to be written, and where in the state its data is.
enum PendingPart {
    Head,
    Shards,
    Raised,
    MemberRecords,
    Policy,
    Gaps,
    Years,
    MoreParams,
    HistoryBegin(HistoryBegin),
    PaymentsFrom(LogIndex),
    Monitors,
    Skus(usize),
    Keys(usize),
    Buyers(usize),
    Adjustments(usize),
    Orders(Packed),
    Held(Packed),
    Payments(Packed),
    Erased(Packed),
    ErasedBuyers(Packed),
    Presales(Packed),
    Marks(Packed),
    Exchanges(Packed),
    RefundsBegin(LogIndex),
    ClockStops,
    HoldsDue(u64, usize),
    KeysDue(u64, usize),
    OrdersDue(u64, usize),
    AdjustmentsDue(u64, usize),
    ReturnKeys(usize),
    ReturnKeysDue(u64, usize),
    Line(LinePart),
    Seats(PendingSeatPart),
    Halts,
    Remedies,
    Imports(usize),
    ImportsEnd,
    Restores(Option<Packed>),
    End,
}

/// What a reader needs, besides the records, to rebuild the hash maps.
#[derive(Clone, Copy)]
struct Maps {
    shards: Shards,
    return_keys: ReturnKeys,
}

/// The bytes of a snapshot in chunks of 64 KiB; the last one may be shorter. Equal logs give equal bytes.
pub struct SnapshotChunks {
    /// The cloned state, without the index shards of its hash maps. Snapshots do not store those. If this clone still shared them, `apply`
    /// would have to copy a shard before changing it.
    pub(super) state: Inventory,
    maps: Maps,
    pending: std::vec::IntoIter<PendingPart>,
    buffer: Vec<u8>,
}

impl Inventory {
    /// Takes a snapshot of the current state. This call only copies one pointer per shard and page; each chunk is serialized when it is
    /// requested. While the snapshot exists, records that later entries change are in memory twice.
    pub fn snapshot(&self) -> SnapshotChunks {
        self.clone().into_snapshot()
    }

    /// Like [`Inventory::snapshot`], but consumes the state.
    pub fn into_snapshot(mut self) -> SnapshotChunks {
        let mut buffer = MAGIC.to_vec();
        let version = if self.level >= Level::LEVEL_IS_STORED { VERSION_WITH_LEVEL } else { VERSION };
        buffer.extend(version.to_le_bytes());
        let [keys, buyers, parts] = self.ledger.give_up_places();
        let shards = Shards { keys, buyers, adjustments: self.adjustments.give_up_places() };
        let return_keys = ReturnKeys { sum: self.ledger.parts().sum(), shards: parts };
        self.lines.give_up_names();
        let pending = self.pending().into_iter();
        SnapshotChunks { state: self, maps: Maps { shards, return_keys }, pending, buffer }
    }

    fn pending(&self) -> Vec<PendingPart> {
        let mut pending = vec![PendingPart::Head, PendingPart::Shards];
        pending.extend((self.level >= Level::LEVEL_IS_STORED).then_some(PendingPart::Raised));
        pending.extend((self.level >= Level::MEMBER_RECORDS).then_some(PendingPart::MemberRecords));
        pending.extend((self.policy.version > 0).then_some(PendingPart::Policy));
        pending.extend((!self.gaps.is_empty()).then_some(PendingPart::Gaps));
        pending.extend((self.level >= Level::CANCEL_AT_ANY_AGE).then_some(PendingPart::Years));
        pending.extend(self.more_params.if_changed().map(|_| PendingPart::MoreParams));
        pending.extend(self.history_begin.map(PendingPart::HistoryBegin));
        pending.extend(self.erased.payments_from().map(PendingPart::PaymentsFrom));
        pending.extend((!self.monitors.is_empty()).then_some(PendingPart::Monitors));
        pending.extend(self.refunds_begin.map(PendingPart::RefundsBegin));
        pending.extend((0..self.skus.chunks()).map(PendingPart::Skus));
        pending.extend((0..self.ledger.keys().pages()).map(PendingPart::Keys));
        pending.extend((0..self.ledger.buyers().pages()).map(PendingPart::Buyers));
        pending.extend((0..self.adjustments.pages()).map(PendingPart::Adjustments));
        pending.extend(self.ledger.orders().page_keys().map(PendingPart::Orders));
        pending.extend(self.ledger.pending().page_keys().map(PendingPart::Exchanges));
        pending.extend(self.ledger.held().page_keys().map(PendingPart::Held));
        pending.extend(self.ledger.payments().page_keys().map(PendingPart::Payments));
        pending.extend(self.erased.pages().page_keys().map(PendingPart::Erased));
        pending.extend(self.ledger.erased_buyers().page_keys().map(PendingPart::ErasedBuyers));
        pending.extend(self.ledger.presales().page_keys().map(PendingPart::Presales));
        pending.extend(self.ledger.marks().page_keys().map(PendingPart::Marks));
        pending.extend(chunks_of(self.ledger.hold_deadlines()).map(|(bucket, at)| PendingPart::HoldsDue(bucket, at)));
        pending.extend(chunks_of(self.ledger.key_deadlines()).map(|(bucket, at)| PendingPart::KeysDue(bucket, at)));
        pending.extend(chunks_of(self.ledger.order_deadlines()).map(|(bucket, at)| PendingPart::OrdersDue(bucket, at)));
        pending.extend(chunks_of(&self.adjustment_deadlines).map(|(bucket, at)| PendingPart::AdjustmentsDue(bucket, at)));
        pending.extend((0..self.ledger.parts().pages()).map(PendingPart::ReturnKeys));
        pending.extend(chunks_of(self.ledger.part_deadlines()).map(|(bucket, at)| PendingPart::ReturnKeysDue(bucket, at)));
        pending.extend(self.lines.parts().map(PendingPart::Line));
        pending.extend(self.pending_seat_parts().map(PendingPart::Seats));
        pending.extend([PendingPart::Halts, PendingPart::ClockStops, PendingPart::Remedies]);
        pending.extend((0..self.imports.pages()).map(PendingPart::Imports));
        pending.extend((!self.imports.is_empty()).then_some(PendingPart::ImportsEnd));
        pending.extend(self.restores.part_keys().map(PendingPart::Restores));
        pending.push(PendingPart::End);
        pending
    }

    fn write_part(&self, next_part: PendingPart, maps: Maps, parts: &mut PartsOnto<'_>) {
        planted!(ForgetKeysInSnapshot if matches!(next_part, PendingPart::Keys(_)) => return parts.keys(&[]));
        match next_part {
            PendingPart::Head => parts.head(&self.head()),
            PendingPart::Shards => parts.shards(maps.shards),
            PendingPart::Raised => {
                let timeline = self.timeline.marks().collect();
                parts.raised(&Raised { level: self.level, timeline, return_keys: maps.return_keys });
            }
            PendingPart::MemberRecords => parts.member_records(&self.member_records),
            PendingPart::Policy => parts.policy(&self.policy),
            PendingPart::Gaps => parts.gaps(&self.gaps),
            PendingPart::Years => parts.years(&self.slots, self.latest),
            PendingPart::MoreParams => parts.more_params(self.more_params),
            PendingPart::HistoryBegin(begin) => parts.history_begin(begin),
            PendingPart::PaymentsFrom(index) => parts.payments_from(index),
            PendingPart::Monitors => parts.monitors(&self.monitors),
            PendingPart::Skus(at) if self.level >= Level::OPTION_LISTS => parts.skus_with_options(all(self.skus.chunk(at))),
            PendingPart::Skus(at) if self.level >= Level::LEVEL_IS_STORED => parts.skus_with_more(all(self.skus.chunk(at))),
            PendingPart::Skus(at) => parts.skus(all(self.skus.chunk(at))),
            PendingPart::Keys(at) => parts.keys(self.ledger.keys().page(at)),
            PendingPart::Buyers(at) => parts.buyers(self.ledger.buyers().page(at)),
            PendingPart::Adjustments(at) => parts.adjustments(self.adjustments.page(at)),
            PendingPart::Orders(first) => parts.orders(first, all(self.ledger.orders().page(first))),
            PendingPart::Held(first) => parts.held(first, all(self.ledger.held().page(first))),
            PendingPart::Payments(first) => parts.payments(first, all(self.ledger.payments().page(first))),
            PendingPart::Erased(first) => parts.erased(first, all(self.erased.pages().page(first))),
            PendingPart::ErasedBuyers(first) => parts.erased_buyers(first, all(self.ledger.erased_buyers().page(first))),
            PendingPart::Presales(first) => parts.presales(first, all(self.ledger.presales().page(first))),
            PendingPart::Exchanges(first) => parts.exchanges(first, all(self.ledger.pending().page(first))),
            PendingPart::Marks(first) => parts.marks(first, all(self.ledger.marks().page(first))),
            PendingPart::RefundsBegin(begin) => parts.refunds_begin(begin),
            PendingPart::ClockStops => self.pauses.clock_stop_parts().for_each(|part| parts.clock_stops(&part)),
            PendingPart::HoldsDue(bucket, at) => parts.holds_due(bucket, all(self.ledger.hold_deadlines().chunk(bucket, at))),
            PendingPart::KeysDue(bucket, at) => parts.keys_due(bucket, all(self.ledger.key_deadlines().chunk(bucket, at))),
            PendingPart::OrdersDue(bucket, at) => parts.orders_due(bucket, all(self.ledger.order_deadlines().chunk(bucket, at))),
            PendingPart::AdjustmentsDue(bucket, at) => parts.adjustments_due(bucket, all(self.adjustment_deadlines.chunk(bucket, at))),
            PendingPart::ReturnKeys(at) => parts.return_keys(self.ledger.parts().page(at)),
            PendingPart::ReturnKeysDue(bucket, at) => parts.return_keys_due(bucket, all(self.ledger.part_deadlines().chunk(bucket, at))),
            PendingPart::Line(part) => parts.line(&part),
            PendingPart::Seats(next_part) => self.seat_part(&next_part).iter().for_each(|part| parts.seats(part)),
            PendingPart::Halts => self.halt_parts().for_each(|part| parts.halt(&part)),
            PendingPart::Remedies => self.remedies.parts().for_each(|part| parts.remedy(&part)),
            PendingPart::Imports(at) => parts.imports(self.imports.page(at)),
            PendingPart::ImportsEnd => parts.imports_end(&self.imports.end()),
            PendingPart::Restores(page) => parts.restores(&self.restores.part(page)),
            PendingPart::End => parts.end(&self.sums()),
        }
    }

    fn head(&self) -> Head {
        Head {
            last_index: self.last_index,
            clock: self.clock,
            digest: self.digest,
            epoch: self.epoch,
            is_bootstrapped: self.is_bootstrapped,
            params: self.params().clone(),
            secret: *self.secret(),
            members: self.members.to_vec(),
            sessions: self.sessions.iter().map(Session::clone).collect(),
            keyless: self.ledger.keyless(),
            buyer_cursor: self.ledger.buyer_cursor(),
        }
    }

    /// The checksum of the orders, plus those of the newer tables that are keyed by order. Empty tables add zero, so a state that does not
    /// use them has the same checksum as in older releases.
    pub(in crate::state) fn orders_sum(&self) -> u128 {
        let later = [
            self.ledger.payments().sum(),
            self.erased.pages().sum(),
            self.ledger.erased_buyers().sum(),
            self.ledger.presales().sum(),
            self.ledger.marks().sum(),
            self.ledger.pending().sum(),
        ];
        later.into_iter().fold(self.ledger.orders().sum(), u128::wrapping_add)
    }

    pub(in crate::state) fn sums(&self) -> Sums {
        let keys = [self.ledger.key_deadlines(), &self.adjustment_deadlines, self.ledger.part_deadlines()];
        let due =
            self.ledger.hold_deadlines().len() + self.ledger.order_deadlines().len() + keys.iter().map(|keys| keys.len()).sum::<u64>();
        let keys = self.ledger.keys().sum();
        planted!(ForgetKeysInSnapshot => let keys = 0);
        Sums {
            skus: self.skus.numbers().into(),
            keys,
            buyers: self.ledger.buyers().sum().wrapping_add(self.lines_sum()),
            adjustments: self.adjustments.sum(),
            orders: self.orders_sum(),
            held: self.ledger.held().sum().wrapping_add(self.seats_sum()),
            deadlines: due,
        }
    }
}

impl Iterator for SnapshotChunks {
    type Item = Vec<u8>;

    fn next(&mut self) -> Option<Vec<u8>> {
        while self.buffer.len() < SNAPSHOT_CHUNK_BYTES {
            let Some(next_part) = self.pending.next() else { break };
            self.state.write_part(next_part, self.maps, &mut PartsOnto(&mut self.buffer));
        }
        if self.buffer.is_empty() {
            return None;
        }
        let rest = self.buffer.split_off(self.buffer.len().min(SNAPSHOT_CHUNK_BYTES));
        Some(std::mem::replace(&mut self.buffer, rest))
    }
}

fn chunks_of<T: Copy>(deadlines: &Deadlines<T>) -> impl Iterator<Item = (u64, usize)> {
    deadlines.bucket_keys().flat_map(|(bucket, chunks)| (0..chunks).map(move |at| (bucket, at)))
}

fn all<T>(page: Option<&[T]>) -> &[T] {
    page.unwrap_or_default()
}
