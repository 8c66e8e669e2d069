//! The requests of all buyers, and the answer to each attempt.

use std::borrow::Cow;
use std::collections::BTreeMap;

use holdfast_inventory::{
    Answer, Author, BuyerRequest, ChangePlace, Choices, Content, Former, Hashes, Join, KeyHash, LogIndex, Millis, MonotonicTime,
    OrderLines, OrderOption, OrderOptions, OrderRef, OrderRequest, Part, PlaceChange, PlaceRef, Refusal, Request, SeatPreference, SkuId,
    Stamp, Transition,
};

use super::tally::Operation;

/// What a buyer wants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Wish {
    /// An order under a key.
    Order { key: String, buyer: String, lines: OrderLines, terms: Terms },
    /// A step in the life of an order that a buyer knows of.
    Step { step: Operation, order: OrderRef },
    /// Some units of an order go back, under a key of their own. The lines are sorted, so that equal returns are equal wishes.
    Part { key: String, order: OrderRef, cancels: bool, lines: OrderLines, seats: Vec<SeatPreference>, writes_off: bool },
    /// A place in a line, or no longer.
    Line(LineWish),
}

/// What a buyer wants of a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum LineWish {
    Join {
        sku: SkuId,
        buyer: String,
        /// Empty if the SKU is meant itself.
        choices: Choices,
        quantity: u32,
        confirm: bool,
    },
    Leave(PlaceRef),
    /// `is_own`: the buyer asks, not the shop.
    Change {
        place: PlaceRef,
        change: PlaceChange,
        is_own: bool,
    },
}

impl LineWish {
    /// The goods that a join would take, best first.
    pub(super) fn goods(&self) -> &[SkuId] {
        match self {
            Self::Join { sku, choices, .. } if choices.is_empty() => std::slice::from_ref(sku),
            Self::Join { choices, .. } => choices,
            Self::Leave(_) | Self::Change { .. } => &[],
        }
    }

    pub(super) fn sku(&self) -> SkuId {
        let (Self::Join { sku, .. } | Self::Leave(PlaceRef { sku, .. }) | Self::Change { place: PlaceRef { sku, .. }, .. }) = self;
        *sku
    }
}

/// What an order asks for beside its lines.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Terms {
    pub(super) confirm: bool,
    pub(super) options: OrderOptions,
}

impl Terms {
    /// Of an order that is not held.
    pub(super) fn at_once() -> Self {
        Self { confirm: true, ..Self::default() }
    }
}

impl Wish {
    /// The terms of an order.
    pub(super) fn terms(&self) -> Option<&Terms> {
        if let Wish::Order { terms, .. } = self { Some(terms) } else { None }
    }

    /// The order that it changes or replaces.
    pub(super) fn order(&self) -> Option<OrderRef> {
        match self {
            Wish::Order { terms, .. } => terms.options.replaces(),
            Wish::Line(_) => None,
            Wish::Step { order, .. } | Wish::Part { order, .. } => Some(*order),
        }
    }

    /// What it says of seats.
    pub(super) fn seats(&self) -> &[SeatPreference] {
        match self {
            Wish::Order { terms, .. } => terms.options.seat_preferences(),
            Wish::Part { seats, .. } => seats,
            Wish::Step { .. } | Wish::Line(_) => &[],
        }
    }
}

/// One call at one node.
#[derive(Clone, Debug)]
pub(super) struct Attempt {
    pub(super) wish: Wish,
    /// The order that it changes, as its node knew it.
    pub(super) content: Option<Content<'static>>,
    /// What it says beside its wish: its payment, its author, its presale, or the seats of its order.
    pub(super) options: OrderOptions,
    pub(super) node: usize,
    /// The last entry that its Desk had been told of.
    pub(super) known: LogIndex,
    /// Life of the node's process that was called.
    pub(super) life: u64,
    pub(super) invoked: MonotonicTime,
    /// What the leader would have stamped then, if there was one.
    pub(super) stamp: Option<Stamp>,
    /// By its node's reckoning it must be answered by then, unless it was proposed.
    pub(super) deadline: MonotonicTime,
    /// No two attempts have the same: so an entry of the log tells whose attempt it carries.
    pub(super) apply_before: Stamp,
    pub(super) answer: Option<(MonotonicTime, Answer)>,
    /// Its process died before it answered.
    pub(super) is_lost: bool,
}

impl Attempt {
    /// Whether it keeps what it returns off sale.
    pub(super) fn writes_off(&self) -> bool {
        let of_order = self.wish.terms().is_some_and(|terms| terms.options.writes_off());
        of_order || self.options.writes_off() || matches!(self.wish, Wish::Part { writes_off: true, .. })
    }

    /// Whether it replaces an order, takes house seats or keeps a return off sale.
    pub(super) fn is_change(&self) -> bool {
        self.writes_off() || self.wish.terms().is_some_and(|terms| terms.options.is_change())
    }

    /// Whether it asks for a plain hold in place of an order of a line.
    pub(super) fn changes_offer(&self) -> bool {
        self.wish.terms().is_some_and(|terms| !terms.confirm && terms.options.hold_ttl().is_none())
            && self.content.as_ref().is_some_and(|content| content.node == holdfast_inventory::BY_THE_LINE)
    }

    /// Whether the buyer was told that this attempt certainly has no effect.
    pub(super) fn is_without_effect(&self) -> bool {
        self.answer.is_some_and(|(_, answer)| match answer {
            Answer::Accepted { .. }
            | Answer::Replayed { .. }
            | Answer::Transitioned { .. }
            | Answer::Placed { .. }
            | Answer::OutcomeUnknown => false,
            Answer::Refused { .. } | Answer::KeyInProgress | Answer::Overloaded | Answer::Draining | Answer::Stale | Answer::NoLeader => {
                true
            }
        })
    }
}

/// All attempts of a run.
#[derive(Debug)]
pub(super) struct History {
    pub(super) attempts: Vec<Attempt>,
    by_apply_before: BTreeMap<Stamp, usize>,
    hashes: Hashes,
}

impl History {
    pub(super) fn new(hashes: Hashes) -> Self {
        Self { attempts: Vec::new(), by_apply_before: BTreeMap::new(), hashes }
    }

    /// Notes an attempt before it is made. `time` is what its node believes the cluster time to be; its deadline is counted as
    /// the Desk counts it, its `apply_before` is the wanted one or the next that is free.
    pub(super) fn begin(&mut self, wish: Wish, at: (usize, u64), now: MonotonicTime, time: Stamp, wanted: Stamp, ttl: Millis) -> usize {
        let attempt = self.attempts.len();
        let mut apply_before = wanted;
        while self.by_apply_before.contains_key(&apply_before) {
            apply_before.0 += 1;
        }
        self.by_apply_before.insert(apply_before, attempt);
        let deadline = now.after((apply_before - time).min(ttl));
        let (node, life) = at;
        self.attempts.push(Attempt {
            wish,
            content: None,
            options: OrderOptions::NONE,
            node,
            known: LogIndex(0),
            life,
            invoked: now,
            stamp: None,
            deadline,
            apply_before,
            answer: None,
            is_lost: false,
        });
        attempt
    }

    /// The attempt that a request in the log belongs to.
    pub(super) fn attempt_of(&self, request: &Request<'_>) -> Option<usize> {
        self.by_apply_before.get(&request.apply_before()?).copied()
    }

    /// Attempts that nobody has answered at a process.
    pub(super) fn open_at(&self, node: usize, life: u64) -> Vec<usize> {
        let open = |attempt: &Attempt| attempt.node == node && attempt.life == life && attempt.answer.is_none() && !attempt.is_lost;
        (0..self.attempts.len()).filter(|&at| open(&self.attempts[at])).collect()
    }

    pub(super) fn key(&self, buyer: &str, key: &str) -> KeyHash {
        self.hashes.key("", buyer, key)
    }

    /// The key of an attempt at a partial return.
    pub(super) fn part_key(&self, attempt: &Attempt) -> Option<KeyHash> {
        let (Wish::Part { key, .. }, Some(content)) = (&attempt.wish, &attempt.content) else { return None };
        Some(self.hashes.part_key("", &content.buyer, key))
    }

    /// What the Desk is handed.
    pub(super) fn ask(&self, attempt: usize) -> BuyerRequest {
        let Attempt { wish, content, options, apply_before, .. } = &self.attempts[attempt];
        let step = |order: &OrderRef| Transition { order: *order, content: content.clone(), apply_before: *apply_before };
        let request = match wish {
            Wish::Order { key, buyer, lines, terms } => {
                let order = OrderRequest {
                    caller: Cow::Borrowed(""),
                    key: Cow::Owned(key.clone()),
                    buyer: Cow::Owned(buyer.clone()),
                    lines: lines.clone(),
                    confirm: terms.confirm,
                    apply_before: *apply_before,
                };
                Request::Order(order).with(terms.options.clone())
            }
            Wish::Step { step: Operation::Release, order } => Request::Release(step(order)),
            Wish::Step { step: Operation::Cancel, order } => Request::Cancel(step(order)),
            Wish::Step { step: Operation::Extend, order } => Request::Extend(step(order)),
            Wish::Step { order, .. } => Request::Confirm(step(order)),
            &Wish::Line(LineWish::Join { sku, ref buyer, ref choices, quantity, confirm }) => {
                let request = Request::Join(Join { sku, buyer: buyer.clone().into(), quantity, confirm, apply_before: *apply_before });
                if choices.is_empty() { request } else { request.with(OrderOption::Choices(choices.clone()).into()) }
            }
            Wish::Line(LineWish::Leave(place)) => Request::Leave { place: *place, apply_before: *apply_before },
            &Wish::Line(LineWish::Change { place, change, is_own }) => {
                let request = Request::ChangePlace(ChangePlace { place, change, apply_before: *apply_before });
                if is_own { request.with(OrderOption::By(Author::Buyer).into()) } else { request }
            }
            Wish::Part { key, order, cancels, lines, .. } => {
                let (caller, key, lines) = (Cow::Borrowed(""), Cow::Owned(key.clone()), lines.clone());
                let part = Box::new(Part { step: step(order), caller, key, lines });
                if *cancels { Request::CancelPart(part) } else { Request::ReleasePart(part) }
            }
        };
        let mut options: OrderOptions = request.options().iter().chain(options.iter()).cloned().collect();
        options.set_seat_preferences(wish.seats().to_vec());
        options.extend(self.attempts[attempt].writes_off().then_some(OrderOption::WriteOff));
        // A replacement has all that its node has read in one option.
        if let (Wish::Order { .. }, Some(Content { buyer, lines, created, node })) = (wish, content.clone()) {
            let former =
                Former { buyer: buyer.into(), lines, seats: options.seats().into(), created, node, forgotten: options.forgotten() };
            options = options.only(|option| !matches!(option, OrderOption::Seats(_) | OrderOption::Forgotten { .. }));
            options.set(OrderOption::Former(former.into()));
        }
        BuyerRequest::new(request.with(options), &self.hashes)
    }
}

/// Whether the same key may be tried again with hope.
pub(super) fn is_worth_repeating(answer: &Answer) -> bool {
    match answer {
        Answer::Accepted { .. } | Answer::Replayed { .. } | Answer::Transitioned { .. } | Answer::Placed { .. } => false,
        Answer::Refused { refusal, .. } => {
            matches!(refusal, Refusal::TooLate | Refusal::Capacity { .. } | Refusal::Refilling { .. } | Refusal::OrderChanged)
        }
        _ => true,
    }
}
