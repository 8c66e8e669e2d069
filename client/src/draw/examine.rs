//! Checks a draw like the [`Verifier`], and also reads the public record of how each ticket ended. Correct ranks alone would not show that
//! an operator removed a place, for example. Does no IO.

use std::collections::BTreeMap;

use holdfast_api::{BeaconFormat, LineBoard, Party, RollPage, TicketFate, TicketRecord};
use serde::Serialize;
use thiserror::Error;

use super::{Flaw, Shuffle, Verified, Verifier, changes};

/// Why a draw does not pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum Objection {
    /// The order of serving does not follow from the public data.
    #[error(transparent)]
    Flaw(#[from] Flaw),
    /// The beacon's number is not written in its announced format. Each spelling of a number gives different ranks, so an operator could
    /// otherwise choose among several results.
    #[error("the number is not spelled in the format of its beacon")]
    Misspelled,
    /// The beacon's format differs from the format on the board that was saved before the draw.
    #[error("the format of the beacon differs from the saved board")]
    FormatChanged,
    /// An offer was held for less time than promised. By letting offers expire quickly, an operator could pass the units on to a favoured
    /// buyer further back.
    #[error("an offer was held for a shorter time than the saved board promises")]
    OfferShortened,
    /// The public record of this ticket's fate contradicts the roll, or appears twice.
    #[error("the record of ticket {0} contradicts the roll")]
    Record(u32),
}

/// A draw that was recomputed from its public data and found correct, and the outcomes of its tickets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Examined {
    /// The verified draw and its winners.
    #[serde(flatten)]
    pub verified: Verified,
    /// The format that fixes how the beacon's number is spelled; `None` if the board, or the saved board compared with it, has no format.
    pub beacon_format: Option<BeaconFormat>,
    /// The shortest time for which an offer was held, in milliseconds.
    pub shortest_offer_ms: Option<u64>,
    /// How the offers ended. The counts add up to the number of winners.
    pub offers: Vec<FateCount>,
    /// The places that got no order although their turn came, counted by reason. The counts add up to `verified.passed_over`. The fate is
    /// `unknown` where the public record gives no reason.
    pub passes: Vec<FateCount>,
    /// The tickets in which a shop or an operator intervened, by ending or changing the place or its offer. Includes tickets whose turn has
    /// not come.
    pub interventions: Vec<TicketRecord>,
    /// The tickets whose order was exchanged. Such a ticket is also in `interventions` if the exchange freed a unit that went to a later
    /// rank.
    pub exchanges: Vec<TicketRecord>,
    /// What has changed since the freeze: [`LineBoard::changes`], and the differences from a saved board.
    pub changes: BTreeMap<String, u64>,
}

/// How many tickets share a fate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct FateCount {
    /// The fate.
    pub fate: TicketFate,
    /// Who caused it.
    pub by: Option<Party>,
    /// Number of tickets.
    pub tickets: usize,
}

type Counts = BTreeMap<(TicketFate, Option<Party>), usize>;

/// A check of a draw and its record, in progress. Pass every page of the roll to `read`, in order, and then call `finish`.
#[derive(Clone, Debug)]
pub struct Examiner {
    verifier: Verifier,
    board: LineBoard,
    offers: Counts,
    passes: Counts,
    interventions: Vec<TicketRecord>,
    exchanges: Vec<TicketRecord>,
}

impl Examiner {
    /// Starts the check: verifies the board's secret and seed, and the spelling of the beacon's number.
    pub fn new(board: &LineBoard) -> Result<Self, Objection> {
        let verifier = Verifier::new(&board.board)?;
        let number = board.board.draw.as_ref().and_then(|draw| draw.number.as_deref());
        if board.beacon_format.is_some_and(|format| !format.allows(number.unwrap_or_default())) {
            return Err(Objection::Misspelled);
        }
        let (offers, passes, interventions, exchanges) = Default::default();
        Ok(Self { verifier, board: board.clone(), offers, passes, interventions, exchanges })
    }

    /// The mapping between tickets and ranks that follows from the board's seed.
    pub fn shuffle(&self) -> &Shuffle {
        self.verifier.shuffle()
    }

    /// Checks that the line has kept the terms of `saved`, a board from after `draw_at` and before the beacon's number was known.
    pub fn compare(&mut self, saved: &LineBoard) -> Result<(), Objection> {
        self.verifier.compare(&saved.board)?;
        if saved.beacon_format.is_some_and(|format| Some(format) != self.board.beacon_format) {
            return Err(Objection::FormatChanged);
        }
        // Report the format only if the saved board has it, because only that proves that the format was fixed before the beacon's number
        // was known. Boards saved by release 0.2.0 have no format.
        self.board.beacon_format = saved.beacon_format;
        self.board.changes = Some(changes::since(saved, &self.board));
        match self.board.shortest_offer_ms.zip(saved.board.offer_ttl_ms) {
            Some((shortest, promised)) if shortest < promised => Err(Objection::OfferShortened),
            _ => Ok(()),
        }
    }

    /// Checks the next page of the roll, and counts the fates of its tickets.
    pub fn read(&mut self, RollPage { roll, record, .. }: &RollPage) -> Result<(), Objection> {
        self.verifier.read(roll)?;
        let mut next = u64::from(roll.from);
        for told in record {
            let is_on_page = (next..u64::from(roll.from) + roll.receipts.len() as u64).contains(&told.ticket.into());
            let is_served = roll.served.contains(&told.ticket);
            if !is_on_page || told.fate != TicketFate::Unknown && told.fate.has_order() != is_served {
                return Err(Objection::Record(told.ticket));
            }
            next = u64::from(told.ticket) + 1;
            if is_served {
                *self.offers.entry((told.fate, told.by)).or_default() += 1;
            } else if told.fate != TicketFate::Waiting && self.shuffle().rank(told.ticket) < self.board.board.front {
                *self.passes.entry((told.fate, told.by)).or_default() += 1;
            }
            self.interventions.extend(told.is_intervention().then_some(*told));
            self.exchanges.extend(told.exchanged_by.map(|_| *told));
        }
        Ok(())
    }

    /// Checks the hash chain of all receipts, and returns the result.
    pub fn finish(self) -> Result<Examined, Objection> {
        let verified = self.verifier.finish()?;
        Ok(Examined {
            beacon_format: self.board.beacon_format,
            shortest_offer_ms: self.board.shortest_offer_ms,
            offers: filled(self.offers, verified.winners.len(), TicketFate::Served),
            passes: filled(self.passes, verified.passed_over, TicketFate::Unknown),
            interventions: self.interventions,
            exchanges: self.exchanges,
            changes: self.board.changes.unwrap_or_default(),
            verified,
        })
    }
}

/// Converts `counts` to a list that adds up to `total`. Tickets that the public record does not mention are counted under the fate `rest`.
fn filled(mut counts: Counts, total: usize, rest: TicketFate) -> Vec<FateCount> {
    if let lacking @ 1.. = total.saturating_sub(counts.values().sum()) {
        *counts.entry((rest, None)).or_default() += lacking;
    }
    counts.into_iter().map(|((fate, by), tickets)| FateCount { fate, by, tickets }).collect()
}
