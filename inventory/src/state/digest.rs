//! The rolling digest, by which replicas are compared. Each entry adds its results to the digest. At a fixed interval of entries (the
//! parameter `state_hash_every`), the hash of the whole state is added too. So two replicas that ever differ in an outcome, a SKU's unit
//! counts or a record have different digests. From [`Level::L14_REMEDIES`] on, that also holds for a SKU's name and settings.
//!
//! Nodes of different builds compare digests, so a build may hash additional data only together with a new kind of command.

use super::Inventory;
use super::entry::EntryContext;
use super::hashing::{Domain, Keyed, StateHash};
use super::limits::COMPARED_SKUS;
use crate::{BatchResult, CommandOutcome, EventKind, Level, OrderOption, SkuId, codec, fast_codec};

/// Typical encoded size of a batch's result, excluding its outcomes. Used to preallocate a buffer.
const BATCH_BYTES: usize = 32;

/// Upper estimate of the encoded size of a typical outcome. Used to preallocate a buffer.
const OUTCOME_BYTES: usize = 24;

/// Upper estimate of the encoded size of a typical `Annotated` event, which carries an order's options. Used to preallocate a buffer.
const EVENT_BYTES: usize = 256;

impl Inventory {
    pub(super) fn chain_digest(&mut self, cx: &EntryContext, outcome: &CommandOutcome, touched: &[SkuId]) {
        let mut hash = Keyed::new(self.secret(), Domain::Entry);
        hash.u128(self.digest).u64(cx.index.0).u64(cx.clock.0).u64(cx.events.len() as u64);
        hash_outcome(&mut hash, outcome);
        let mut buffer = Vec::new();
        for event in &cx.events {
            hash_event(&mut hash, &event.kind, &mut buffer);
        }
        for &id in touched {
            if let Some(sku) = self.skus.record(id) {
                sku.hash_into(&mut hash);
                if sku.waiting.is_some() {
                    self.lines.hash_into(id, &mut hash);
                }
                self.hash_map(id, &mut hash);
                if matches!(outcome, CommandOutcome::Sku(_)) {
                    hash.bytes(&codec::encode(&*sku.settings));
                    if self.level >= Level::OPTION_LISTS {
                        hash.bytes(&codec::encode(&sku.settings.options));
                    } else if self.level >= Level::LONGEST_HOLD {
                        hash.bytes(&codec::encode(&sku.settings.options.max_hold_ttl()));
                    }
                }
            }
        }
        if self.level >= Level::MEMBER_RECORDS && matches!(outcome, CommandOutcome::MembersSet | CommandOutcome::Member(_)) {
            hash.bytes(&codec::encode(&*self.member_records));
        }
        if matches!(outcome, CommandOutcome::Policy(_)) {
            hash.u64(self.policy.version).bytes(&self.policy.bytes);
        }
        if matches!(outcome, CommandOutcome::Upkeep(_)) {
            hash.bytes(&codec::encode(&(self.params(), self.latest))).u128(self.erased.pages().sum());
            self.hash_seats(&mut hash);
            self.hash_if_set(&mut hash);
        }
        self.digest = hash.wide();
        if cx.index.0.is_multiple_of(self.params().state_hash_every.max(1)) {
            self.digest = self.state_hash(touched);
        }
    }

    /// Hash of the digest so far and of the whole state.
    fn state_hash(&self, touched: &[SkuId]) -> u128 {
        let mut hash = Keyed::new(self.secret(), Domain::State);
        hash.u128(self.digest).u128(self.ledger.keys().sum()).u128(self.orders_sum()).u128(self.ledger.held().sum());
        hash.u128(self.ledger.buyers().sum())
            .u128(self.adjustments.sum())
            .u64(self.ledger.keyless())
            .u64(self.ledger.buyer_cursor() as u64);
        self.sessions.hash_into(&mut hash);
        hash.u64(self.members.len() as u64);
        for member in self.members.iter() {
            hash.u64(member.0);
        }
        hash.bytes(&codec::encode(self.params()));
        if self.level >= Level::LEVEL_IS_STORED {
            hash.u64(self.level.0.into());
            self.timeline.hash_into(&mut hash);
            hash.u128(self.ledger.parts().sum());
        }
        if self.level >= Level::MEMBER_RECORDS {
            hash.bytes(&codec::encode(&*self.member_records));
        }
        if self.policy.version > 0 {
            hash.u64(self.policy.version).bytes(&self.policy.bytes);
        }
        if !self.gaps.is_empty() {
            hash.bytes(&codec::encode(&*self.gaps));
        }
        if self.level >= Level::CANCEL_AT_ANY_AGE {
            hash.bytes(&codec::encode(&(&self.slots, self.latest)));
        }
        self.hash_seats(&mut hash);
        self.hash_if_set(&mut hash);
        self.pauses.hash_into(&mut hash);
        if let Some(begin) = self.refunds_begin {
            hash.u64(begin.0);
        }
        self.imports.hash_into(&mut hash);
        self.remedies.hash_into(&mut hash);
        if self.level >= Level::DIGEST_COVERS_SETTINGS {
            self.hash_settings(&mut hash, touched);
        }
        hash.wide()
    }

    /// Hashes the settings of the SKUs that are selling, and those of all others in turns. They are read anew, because a running sum would
    /// hide a setting that has changed by itself.
    fn hash_settings(&self, hash: &mut Keyed, touched: &[SkuId]) {
        let turns = self.skus.numbers().div_ceil(COMPARED_SKUS).max(1);
        let turn = self.last_index.0 / self.params().state_hash_every.max(1) % u64::from(turns);
        let in_turn = (u32::try_from(turn).unwrap_or(0) * COMPARED_SKUS..self.skus.numbers()).map(SkuId);
        let ids = in_turn.take(COMPARED_SKUS as usize).chain(touched.iter().copied().take(COMPARED_SKUS as usize));
        for sku in ids.filter_map(|id| self.skus.record(id)) {
            hash.u128(self.skus.settings_hash(sku));
        }
    }

    /// Hashes the optional parts of the state: the start of history, the parameters that were added after the first release, the
    /// monitors and the restores. They leave the digest unchanged until they are set.
    fn hash_if_set(&self, hash: &mut Keyed) {
        if let Some(begin) = self.history_begin {
            hash.bytes(&codec::encode(&begin));
        }
        if let Some(more) = self.more_params.if_changed() {
            hash.bytes(&codec::encode(&more));
        }
        if !self.monitors.is_empty() {
            hash.bytes(&codec::encode(&*self.monitors));
        }
        self.restores.hash_into(hash);
    }
}

fn hash_outcome(hash: &mut Keyed, outcome: &CommandOutcome) {
    match outcome {
        CommandOutcome::Done => hash.u64(0),
        CommandOutcome::MembersSet => hash.u64(1),
        CommandOutcome::SessionOpened(opened) => hash.u64(2).bytes(&codec::encode(opened)),
        CommandOutcome::SessionClosed { session, was_open, .. } => hash.u64(3).u64(session.0).u64(u64::from(*was_open)),
        CommandOutcome::Batch(batch) => {
            hash.u64(4).u64(batch.session.0).u64(batch.seq.0);
            match &batch.result {
                BatchResult::Judged(outcomes) => {
                    let mut bytes = Vec::with_capacity(BATCH_BYTES + OUTCOME_BYTES * outcomes.outcomes.len());
                    fast_codec::event::write_outcomes(outcomes, &mut bytes);
                    hash.u64(0).bytes(&bytes)
                }
                BatchResult::Repeated(_) => hash.u64(1),
                BatchResult::Outdated => hash.u64(2),
                BatchResult::Gap => hash.u64(3),
                BatchResult::Closed => hash.u64(4),
            }
        }
        CommandOutcome::Sku(result) => hash.u64(5).bytes(&codec::encode(result)),
        CommandOutcome::Member(result) => hash.u64(6).bytes(&codec::encode(result)),
        CommandOutcome::Policy(result) => hash.u64(7).bytes(&codec::encode(result)),
        CommandOutcome::Upkeep(result) => hash.u64(8).bytes(&codec::encode(result)),
    };
}

/// Adds an event to the digest. For an accepted order the id is enough, because the order's record in the state has a fingerprint (a hash)
/// of its buyer, lines and seats.
fn hash_event(hash: &mut Keyed, kind: &EventKind, buffer: &mut Vec<u8>) {
    match kind {
        EventKind::Accepted { order, .. } => hash.u64(0).u64(order.at.index.0).u64(u64::from(order.at.position)),
        EventKind::Changed { order, status, .. } => {
            hash.u64(1).u64(order.index.0).u64(u64::from(order.position)).bytes(status.word().as_bytes())
        }
        EventKind::Adjusted { sku, delta, .. } => hash.u64(2).u64(u64::from(sku.0)).u64(delta.cast_unsigned()),
        EventKind::SoldOut { sku } => hash.u64(3).u64(u64::from(sku.0)),
        EventKind::BackInStock { sku } => hash.u64(4).u64(u64::from(sku.0)),
        EventKind::BuyerForgotten { buyer, latest } => hash.u64(5).u128(buyer.0).u64(latest.index.0).u64(u64::from(latest.position)),
        // No record in the state holds the data of these events, so the digest covers their whole encoding.
        EventKind::Noted { .. } => hash.u64(6).bytes(encoded(kind, buffer)),
        EventKind::Acted(_) => hash.u64(8).bytes(encoded(kind, buffer)),
        EventKind::Served { .. } | EventKind::Drawn { .. } | EventKind::PresaleDrawn { .. } => hash.u64(9).bytes(encoded(kind, buffer)),
        // The seats need no hashing here: the order's fingerprint covers them, and the map's hash covers which seats are taken.
        EventKind::Annotated { order, options } if options.iter().all(|option| matches!(option, OrderOption::Seats(_))) => {
            hash.u64(12).u64(order.index.0).u64(u64::from(order.position))
        }
        EventKind::Annotated { .. } | EventKind::Amended { .. } | EventKind::Restocked { .. } => hash.u64(10).bytes(encoded(kind, buffer)),
        EventKind::Blocked { .. } => hash.u64(11).bytes(encoded(kind, buffer)),
        EventKind::RefundDue(_) | EventKind::RefundWithSums(_) => hash.u64(13).bytes(encoded(kind, buffer)),
        EventKind::Reduced { order, returned, left, .. } => {
            hash.u64(7).u64(order.index.0).u64(u64::from(order.position)).lines(returned).lines(left)
        }
    };
}

fn encoded<'a>(kind: &EventKind, buffer: &'a mut Vec<u8>) -> &'a [u8] {
    buffer.clear();
    buffer.reserve(EVENT_BYTES);
    fast_codec::event::write_kind(kind, buffer);
    buffer
}
