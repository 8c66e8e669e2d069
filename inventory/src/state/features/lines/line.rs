//! One waiting line: its draw, its front (the next rank to get a turn) and its pace (the rate limit for serving).

use serde::{Deserialize, Serialize};

use super::aside::{Aside, QueueKey};
use super::choices::Choice;
use super::exchanges::Exchanges;
use super::phase::LinePhase;
use super::places::{Claim, Places};
use super::record::Record;
use crate::planted::planted;
use crate::state::hashing::{Keyed, StateHash};
use crate::state::limits::PACE_CREDIT;
use crate::{
    DrawSecret, Drawn, EMPTY_ROLL, LineId, LineOrder, LineTerms, Millis, Notice, Rank, Receipt, Secret, Shuffle, Stamp, Ticket, codec,
    next_roll,
};

const NANOS_PER_MILLI: u128 = 1_000_000;

/// The fields that exist once per waiting line, as opposed to once per place. The serialized layout is frozen and hashed: never add a
/// field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Head {
    pub(super) terms: LineTerms,
    pub(super) secret: DrawSecret,
    pub(super) joined: u32,
    pub(super) served: u32,
    pub(super) front: Rank,
    pub(super) roll: [u8; 32],
    /// The number of tickets that take part in the draw. None until the draw has closed to new tickets.
    pub(super) frozen: Option<u32>,
    pub(super) drawn: Option<Drawn>,
    pub(super) ended: bool,
    /// Cluster time before which nobody is served, in nanoseconds. Milliseconds are too coarse for a line that serves more than 1,000
    /// places a second.
    next_turn_ns: u128,
    /// The time from which the line can close its draw or serve a place. Only `LineTable` sets this field, so that its index of lines by
    /// this time stays correct.
    pub(super) due: Option<Stamp>,
}

impl Head {
    pub(super) fn new(terms: LineTerms, secret: DrawSecret) -> Self {
        let (front, roll) = (Rank(0), EMPTY_ROLL);
        Self { terms, secret, joined: 0, served: 0, front, roll, frozen: None, drawn: None, ended: false, next_turn_ns: 0, due: None }
    }

    /// The order in which tickets are served. None while the draw is pending.
    pub(super) fn turns(&self) -> Option<Shuffle> {
        match self.terms.order {
            LineOrder::Arrival => Some(Shuffle::default()),
            LineOrder::Draw { .. } | LineOrder::DrawWithFormat { .. } => Some(Shuffle::new(self.drawn.as_ref()?.seed, self.frozen?)),
        }
    }

    /// When the draw closes to new tickets. None if there is no draw, if it has already closed, or if the line has ended.
    pub(super) fn freezes_at(&self) -> Option<Stamp> {
        self.terms.order.draw_at().filter(|_| self.frozen.is_none() && !self.ended)
    }

    /// Counts a served place. If the line limits how many places it serves per second, also computes the earliest time of the next turn.
    pub(super) fn count_served(&mut self, clock: Stamp) {
        self.served = self.served.saturating_add(1);
        if let Some(pace) = self.terms.per_second {
            self.pause_until(Stamp(clock.0.saturating_sub(PACE_CREDIT.0)));
            self.next_turn_ns = self.next_turn_ns.saturating_add((1_000 * NANOS_PER_MILLI).div_ceil(pace.into()));
        }
    }

    /// The first stamp at which the pace allows a turn.
    pub(super) fn next_turn(&self) -> Option<Stamp> {
        self.next_turn_ns.div_ceil(NANOS_PER_MILLI).try_into().ok().map(Stamp)
    }

    pub(super) fn set_pace_back(&mut self, by: Millis) {
        self.next_turn_ns = self.next_turn_ns.saturating_sub(u128::from(by.0) * NANOS_PER_MILLI);
    }

    pub(super) fn pause_until(&mut self, until: Stamp) {
        self.next_turn_ns = self.next_turn_ns.max(u128::from(until.0) * NANOS_PER_MILLI);
    }
}

#[derive(Clone)]
pub(super) struct WaitingLine {
    pub(super) id: LineId,
    pub(super) head: Head,
    pub(super) phase: LinePhase,
    /// The goods that places have chosen. Empty unless the line belongs to a sale.
    pub(super) choices: Vec<Choice>,
    pub(super) places: Places,
    pub(super) aside: Aside,
    pub(super) record: Record,
    pub(super) notice: Option<Notice>,
    pub(super) exchanges: Exchanges,
    /// The order in which tickets are served, cached from [`Head::turns`]. None while the draw is pending.
    pub(super) turns: Option<Shuffle>,
}

impl StateHash for WaitingLine {
    fn hash_into(&self, hash: &mut Keyed) {
        let Self { id, head, phase, choices, places, aside, record, notice, exchanges, turns: _ } = self;
        hash.bytes(&codec::encode(head)).u128(places.sum()).u128(aside.sum());
        record.hash_into(hash);
        exchanges.hash_into(hash);
        if let Some(notice) = notice {
            hash.bytes(&codec::encode(notice));
        }
        if !choices.is_empty() {
            hash.bytes(&codec::encode(choices));
        }
        if self.has_phase() {
            hash.u64(id.number.into()).bytes(&codec::encode(phase));
        }
    }
}

impl WaitingLine {
    /// Creates a line that has no places yet.
    pub(super) fn new(id: LineId, head: Head, phase: LinePhase, secret: Secret) -> Self {
        let (places, aside, record) = (Places::new(secret), Aside::new(secret), Record::new(secret));
        Self {
            id,
            turns: head.turns(),
            head,
            phase,
            choices: Vec::new(),
            places,
            aside,
            record,
            notice: None,
            exchanges: Exchanges::new(secret),
        }
    }

    pub(super) fn push(&mut self, buyer: &str, claim: Claim, receipt: Receipt) {
        self.places.push(buyer, claim);
        self.head.joined += 1;
        if self.head.frozen.is_none() {
            self.head.roll = next_roll(&self.head.roll, receipt);
        }
    }

    /// Picks the place whose turn is next: the first of a queue of set-aside places, or without one the rank at the front of the line.
    pub(super) fn take_turn(&mut self, queue: Option<QueueKey>) -> Option<(Rank, Ticket)> {
        let turns = self.turns.as_ref()?;
        let (aside, front) = (queue.and_then(|queue| self.aside.pop(queue)), &mut self.head.front);
        let rank = aside.or_else(|| (front.0 < self.places.len()).then(|| std::mem::replace(front, Rank(front.0 + 1))))?;
        planted!(ServeByTicket => return Some((rank, Ticket(rank.0))));
        Some((rank, turns.ticket(rank)))
    }
}
