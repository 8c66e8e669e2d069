//! A seat plan: rows of seats, their names, and the bit that each seat has in a seat map.
//!
//! Rows are packed into 64-bit words in order. A row that does not fit into the rest of a word starts the next word, so the search for
//! adjacent seats never crosses a word boundary.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use siphasher::sip::SipHasher13;
use thiserror::Error;

use super::{Label, MAX_PLAN_BYTES, MAX_PLAN_SEATS, MAX_ROW_SEATS, PlanId, SEAT_BYTES, Seat, check_seat_name};
use crate::planted::planted;
use crate::{Command, NameError, OperatorCommand, codec};

/// A row of a seat plan: consecutive seats that count as side by side. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    /// The row's name. Several rows may share a name, such as the two sides of an aisle.
    pub name: Box<str>,
    /// The names of its 1 to [`MAX_ROW_SEATS`] seats, in their order. The full name of a seat is `ROW-SEAT`.
    pub seats: Vec<Box<str>>,
    /// The coordinates at which pages draw each seat. May be empty.
    pub at: Vec<[i32; 2]>,
}

/// A validated seat plan, with its rows ordered best first. A plan never changes.
pub struct Plan {
    id: PlanId,
    rows: Arc<[Row]>,
    labels: Arc<[Label]>,
    written_bytes: usize,
    /// The number of the first seat of each row, followed by the total number of seats.
    firsts: Vec<u32>,
    words: Vec<Word>,
    /// An index of seats by the hash of their full name, sorted by hash.
    names: Vec<(u64, Seat)>,
}

/// Describes which seats the bits of one 64-bit word of a seat map represent.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Word {
    /// The number of the seat that the word's lowest bit represents.
    pub(crate) first: u32,
    /// A mask of the bits that represent seats. They are always the lowest bits.
    pub(crate) seats: u64,
    /// A mask of the seats whose neighbour in the next bit is in the same row.
    pub(crate) joined: u64,
}

/// Why a seat plan is invalid, and where.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub struct PlanError {
    /// Index of the invalid row, from 0.
    pub row: Option<usize>,
    /// Index of the invalid seat within that row, from 0.
    pub seat: Option<usize>,
    /// Index of the invalid label, from 0.
    pub label: Option<usize>,
    /// What is wrong.
    pub fault: PlanFault,
}

/// What is wrong with a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum PlanFault {
    /// The plan has no rows.
    #[error("a plan needs at least one row")]
    NoRows,
    /// A row is empty or too long.
    #[error("a row has 1 to {MAX_ROW_SEATS} seats")]
    RowLength,
    /// The name of a row or a seat is invalid.
    #[error("the name {0}")]
    Name(NameError),
    /// A row has positions for only some of its seats, or too many.
    #[error("a row has one position for each seat, or none")]
    Positions,
    /// Two seats have the same full name.
    #[error("an earlier seat has the same full name")]
    SameName,
    /// A label is for a row that the plan lacks.
    #[error("the plan has no such row")]
    UnknownRow,
    /// The plan exceeds [`MAX_PLAN_SEATS`] or [`MAX_PLAN_BYTES`].
    #[error("the plan is too large: it may have 65,536 seats, and 1 MB of names and positions")]
    TooLarge,
}

impl fmt::Display for PlanError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.row, self.seat, self.label) {
            (Some(row), Some(seat), _) => write!(f, "rows[{row}].seats[{seat}]: {}", self.fault),
            (Some(row), None, _) => write!(f, "rows[{row}]: {}", self.fault),
            (None, _, Some(label)) => write!(f, "labels[{label}]: {}", self.fault),
            (None, _, None) => self.fault.fmt(f),
        }
    }
}

impl Plan {
    /// Validates the rows and indexes their seat names.
    pub fn new(rows: impl Into<Arc<[Row]>>) -> Result<Self, PlanError> {
        Self::labelled(rows.into(), Arc::new([]))
    }

    /// Like [`new`](Self::new), for a plan with labels: texts that pages show with it. Labels need
    /// [`Level::L11_CHANGES`](crate::Level::L11_CHANGES).
    pub fn labelled(rows: Arc<[Row]>, labels: Arc<[Label]>) -> Result<Self, PlanError> {
        let of_all = |fault| PlanError { row: None, seat: None, label: None, fault };
        if rows.is_empty() {
            return Err(of_all(PlanFault::NoRows));
        }
        rows.iter().enumerate().try_for_each(|(at, row)| row.check(at))?;
        let named: BTreeSet<&str> = rows.iter().filter(|_| !labels.is_empty()).map(|row| &*row.name).collect();
        for (at, label) in labels.iter().enumerate() {
            label.check(|row| named.contains(row)).map_err(|fault| PlanError { label: Some(at), ..of_all(fault) })?;
        }
        let ((firsts, words), written) = (pack(&rows), written(&rows, &labels));
        if rows.iter().map(|row| row.seats.len()).sum::<usize>() > MAX_PLAN_SEATS || written.len() > MAX_PLAN_BYTES {
            return Err(of_all(PlanFault::TooLarge));
        }
        let plan = Self { id: PlanId::of(&written), names: index(&rows), written_bytes: written.len(), rows, labels, firsts, words };
        match plan.first_namesake().and_then(|seat| plan.row_of(seat)) {
            Some((row, seat)) => Err(PlanError { row: Some(row), seat: Some(seat), ..of_all(PlanFault::SameName) }),
            None => Ok(plan),
        }
    }

    /// Creates the tombstone of a removed plan, which has its id but no seats.
    pub(crate) fn removed(id: PlanId) -> Self {
        Self { id, rows: Arc::new([]), labels: Arc::new([]), written_bytes: 0, firsts: vec![0], words: Vec::new(), names: Vec::new() }
    }

    /// Whether this is the tombstone of a removed plan, which has no seats.
    pub fn is_removed(&self) -> bool {
        self.rows.is_empty()
    }

    /// The plan's id: a hash of its rows and labels.
    pub fn id(&self) -> PlanId {
        self.id
    }

    /// The plan's rows, best first.
    pub fn rows(&self) -> &Arc<[Row]> {
        &self.rows
    }

    /// The texts that pages show with the plan.
    pub fn labels(&self) -> &Arc<[Label]> {
        &self.labels
    }

    /// The total number of seats in all rows.
    pub fn seat_count(&self) -> u32 {
        self.firsts.last().copied().unwrap_or(0)
    }

    /// The number of 64-bit words that the plan's seats take. A seat map has that many for each leg, and at most
    /// [`MAX_MAP_WORDS`](super::MAX_MAP_WORDS) in all.
    pub fn word_count(&self) -> usize {
        self.words.len()
    }

    /// The full name of a seat.
    pub fn name(&self, seat: Seat) -> Option<String> {
        self.row_of(seat).map(|(row, at)| [&*self.rows[row].name, &self.rows[row].seats[at]].join("-"))
    }

    /// The seat with this full name.
    pub fn find(&self, name: &str) -> Option<Seat> {
        let hash = name_hash(name);
        let alike = self.names[self.names.partition_point(|(other, _)| *other < hash)..].iter().take_while(|(other, _)| *other == hash);
        alike.map(|(_, seat)| *seat).find(|seat| self.name(*seat).as_deref() == Some(name))
    }

    /// The index of a seat's row, and the seat's position in that row, both from 0.
    pub fn row_of(&self, seat: Seat) -> Option<(usize, usize)> {
        let row = self.firsts.partition_point(|first| *first <= seat.0) - 1;
        (row < self.rows.len()).then(|| (row, (seat.0 - self.firsts[row]) as usize))
    }

    /// The log command that adds this plan to a cluster.
    pub fn command(&self) -> Command<'static> {
        Command::Operate(Box::new(self.addition()))
    }

    /// The operator's command that adds this plan. Only a plan with labels needs a level above
    /// [`Level::L10_SEATS`](crate::Level::L10_SEATS).
    pub fn addition(&self) -> OperatorCommand {
        let (rows, labels) = (Arc::clone(&self.rows), Arc::clone(&self.labels));
        if labels.is_empty() { OperatorCommand::AddPlan(rows) } else { OperatorCommand::AddLabelledPlan { rows, labels } }
    }

    /// The size that is charged against the cluster's limit for plans. It is equal on all replicas, unlike the real memory use.
    pub(crate) fn bytes(&self) -> usize {
        self.written_bytes + self.names.len() * SEAT_BYTES
    }

    pub(crate) fn words(&self) -> &[Word] {
        &self.words
    }

    /// Locates a seat in a seat map: returns the index of its 64-bit word, and a mask with its bit in that word.
    pub(crate) fn bit(&self, seat: Seat) -> Option<(usize, u64)> {
        let word = self.words.partition_point(|word| word.first <= seat.0) - 1;
        (seat.0 < self.seat_count()).then(|| (word, 1 << (seat.0 - self.words[word].first)))
    }

    /// The first seat that has the full name of an earlier one.
    fn first_namesake(&self) -> Option<Seat> {
        let namesake = |alike: &[(u64, Seat)]| {
            let repeats = |at: &usize| alike[..*at].iter().any(|(_, earlier)| self.name(*earlier) == self.name(alike[*at].1));
            (1..alike.len()).find(repeats).map(|at| alike[at].1)
        };
        self.names.chunk_by(|one, next| one.0 == next.0).filter_map(namesake).min()
    }
}

impl PartialEq for Plan {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

impl Eq for Plan {}

impl fmt::Debug for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Plan({}, {} seats)", self.id, self.seat_count())
    }
}

impl Row {
    fn check(&self, row: usize) -> Result<(), PlanError> {
        let error = |seat, fault| PlanError { row: Some(row), seat, label: None, fault };
        check_seat_name(&self.name).map_err(|why| error(None, PlanFault::Name(why)))?;
        if !(1..=MAX_ROW_SEATS).contains(&self.seats.len()) {
            return Err(error(None, PlanFault::RowLength));
        }
        if !self.at.is_empty() && self.at.len() != self.seats.len() {
            return Err(error(None, PlanFault::Positions));
        }
        self.seats.iter().enumerate().try_for_each(|(at, seat)| check_seat_name(seat).map_err(|why| error(Some(at), PlanFault::Name(why))))
    }
}

/// The bytes that are hashed for a plan's id. For a plan without labels they are the same as in release 0.3.0, so its id is unchanged.
pub(crate) fn written(rows: &[Row], labels: &[Label]) -> Vec<u8> {
    if labels.is_empty() { codec::encode(&rows) } else { codec::encode(&(rows, labels)) }
}

/// Packs validated rows into 64-bit words. Returns the first seat of each row followed by the seat count, and the words.
fn pack(rows: &[Row]) -> (Vec<u32>, Vec<Word>) {
    let (mut firsts, mut words, mut first) = (vec![0], Vec::<Word>::new(), 0_u32);
    for row in rows {
        let seats = u64::MAX >> (MAX_ROW_SEATS - row.seats.len());
        let joined = seats >> 1;
        planted!(JoinOverAisle => let joined = seats);
        match words.last_mut().filter(|word| word.seats.count_zeros() >= seats.count_ones()) {
            Some(word) => {
                let used = word.seats.count_ones();
                word.seats |= seats << used;
                word.joined |= joined << used;
            }
            None => words.push(Word { first, seats, joined }),
        }
        first = first.saturating_add(seats.count_ones());
        firsts.push(first);
    }
    (firsts, words)
}

fn index(rows: &[Row]) -> Vec<(u64, Seat)> {
    let mut full = String::new();
    let hashes = rows.iter().flat_map(|row| row.seats.iter().map(|seat| [&*row.name, "-", seat])).map(|parts| {
        full.clear();
        full.extend(parts);
        name_hash(&full)
    });
    let mut names: Vec<_> = hashes.zip((0..).map(Seat)).collect();
    names.sort_unstable();
    names
}

/// The hash needs no secret key against collision attacks, because only operators add plans.
fn name_hash(name: &str) -> u64 {
    SipHasher13::new().hash(name.as_bytes())
}
