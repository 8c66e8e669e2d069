//! An independent record of the log, built from outcomes and events only. After every entry it is compared with the state: orders,
//! units, keys, and sessions that may still apply.

use std::collections::BTreeMap;

use holdfast_inventory::{
    AdjustStock, Applied, BatchResult, Command, CommandOutcome, EventKind, Inventory, KeyHash, LogIndex, NodeId, OrderRef, Outcome, Params,
    SessionId, SessionOpened, SkuId, Stamp, Status, Transitioned,
};

use super::changes::{Changes, Credit};
use super::history::{History, Wish};
use super::offers::Offers;
use super::outages::Outages;
use super::parts::Returned;
use super::postponements::Postponements;
use super::refunds::Refunds;
use super::sales::{shape, sums};
use super::seats::Maps;
use super::sold::{Sold, values_at};
use super::tally::{Seen, Tally};
use super::turns::Turns;
use super::violation::{Checked, hold};
use super::years::{Years, retiring};

/// Units of one SKU after a part of an entry.
#[derive(Clone, Copy, Debug)]
pub(super) struct Numbers {
    pub(super) index: LogIndex,
    pub(super) stock: u64,
    pub(super) held: u64,
    pub(super) confirmed: u64,
}

impl Numbers {
    pub(super) fn available(&self) -> u64 {
        self.stock.saturating_sub(self.held + self.confirmed)
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Track {
    node: NodeId,
    pub(super) open: bool,
    last_seq: u64,
}

/// The attempts behind the events of one entry.
#[derive(Debug, Default)]
pub(super) struct Makers {
    orders: BTreeMap<OrderRef, usize>,
    /// Partial returns, and what they did.
    pub(super) parts: Vec<(Transitioned, usize)>,
}

/// The account.
#[derive(Debug)]
pub(super) struct Ledger {
    pub(super) orders: BTreeMap<OrderRef, Sold>,
    /// Keys that the state must still know.
    pub(super) owners: BTreeMap<KeyHash, OrderRef>,
    /// The entries that forgot the keys of orders.
    pub(super) forgotten: BTreeMap<OrderRef, LogIndex>,
    pub(super) numbers: Vec<Vec<Numbers>>,
    /// Units of a SKU that a buyer had after each entry that changed them.
    pub(super) bought: BTreeMap<(String, SkuId), Vec<(LogIndex, u32)>>,
    /// What apply said to each attempt, and where.
    pub(super) judged: BTreeMap<usize, Vec<(LogIndex, Outcome)>>,
    pub(super) offers: Offers,
    pub(super) refunds: Refunds,
    outages: Outages,
    postponements: Postponements,
    /// The partial returns under each key.
    pub(super) returned: BTreeMap<KeyHash, Vec<Returned>>,
    /// Stamp of every entry.
    pub(super) stamps: Vec<Stamp>,
    /// How many orders counted towards the bound on remembered ones after every entry.
    pub(super) remembered: Vec<u64>,
    pub(super) sessions: BTreeMap<SessionId, Track>,
    pub(super) turns: Turns,
    pub(super) years: Years,
    pub(super) maps: Maps,
    pub(super) changes: Changes,
    adjusted: BTreeMap<Box<str>, Stamp>,
    last_order: Option<OrderRef>,
    /// Buyers whose units this entry changed, and what they have now.
    pub(super) recounted: Vec<(String, SkuId, u32)>,
}

impl Ledger {
    /// Begins with the state that the world was founded with.
    pub(super) fn new(head: &Inventory) -> Self {
        let index = head.last_index();
        let mut ledger = Self {
            refunds: Refunds::default(),
            outages: Outages::new(head),
            postponements: Postponements::default(),
            offers: Offers::default(),
            returned: BTreeMap::new(),
            orders: BTreeMap::new(),
            owners: BTreeMap::new(),
            forgotten: BTreeMap::new(),
            numbers: Vec::new(),
            bought: BTreeMap::new(),
            judged: BTreeMap::new(),
            stamps: vec![head.clock(); usize::try_from(index.0).unwrap_or_default()],
            remembered: vec![0; usize::try_from(index.0).unwrap_or_default()],
            sessions: BTreeMap::new(),
            adjusted: BTreeMap::new(),
            turns: Turns::default(),
            years: Years::new(head),
            maps: Maps::new(head),
            changes: Changes::new(head),
            last_order: None,
            recounted: Vec::new(),
        };
        ledger.note_offers(head);
        ledger
    }

    pub(super) fn stamp(&self, index: LogIndex) -> Option<Stamp> {
        self.stamps.get(usize::try_from(index.0).ok()?.checked_sub(1)?).copied()
    }

    /// Every value that a SKU's numbers had at an entry, before, in and after it.
    pub(super) fn numbers_at(&self, sku: SkuId, index: LogIndex) -> &[Numbers] {
        self.numbers.get(sku.0 as usize).map_or(&[], |numbers| values_at(numbers, index, |numbers| numbers.index))
    }

    pub(super) fn numbers_now(&self, sku: SkuId) -> Numbers {
        let numbers = &self.numbers[sku.0 as usize];
        numbers[numbers.len() - 1]
    }

    /// The orders that owned a key at an entry, before, in and after it.
    pub(super) fn owners_at(&self, key: KeyHash, index: LogIndex) -> impl Iterator<Item = &Sold> {
        let lasted = move |order: &OrderRef| self.forgotten.get(order).is_none_or(|forgotten| *forgotten >= index);
        let owned = move |(order, sold): &(&OrderRef, &Sold)| sold.key == key && order.index <= index && lasted(order);
        self.orders.iter().filter(owned).map(|(_, sold)| sold)
    }

    /// Takes an entry that was applied to the state `head`.
    pub(super) fn note(
        &mut self,
        command: Option<(Stamp, &Command<'_>)>,
        applied: &Applied,
        head: &Inventory,
        history: &History,
        tally: &mut Tally,
    ) -> Checked {
        self.note_time(command, applied)?;
        self.outages.note(applied, (&self.postponements, self.offers.before(applied.index)), &mut self.orders, tally);
        self.note_session(applied, head, tally)?;
        let mut makers = Makers::default();
        if let Some((_, command)) = command {
            if let CommandOutcome::Sku(result) = applied.outcome {
                self.note_offers(head);
                self.postponements.note(applied, &self.offers, &mut self.orders);
                match retiring::retired_by(command) {
                    Some(sku) => retiring::judge(sku, result, self, head, tally)?,
                    None if crate::remedies::judge(command, result, self, head)? => {}
                    None => shape::judge(command, result, self, head, tally)?,
                }
            }
            self.turns.note(command, applied, (head, self.offers.at(applied.index)), history, tally)?;
            makers.orders.extend(self.turns.makers(applied));
        }
        if let Some((_, Command::Batch(batch))) = command
            && let CommandOutcome::Batch(taken) = &applied.outcome
            && let BatchResult::Judged(outcomes) = &taken.result
        {
            for (request, outcome) in batch.requests.iter().zip(&outcomes.outcomes) {
                let attempt = history.attempt_of(request);
                self.note_outcome(attempt, applied, outcome, history, &mut makers)?;
                if let Some(attempt) = attempt {
                    self.was_worth_an_entry(&history.attempts[attempt], applied.index, tally)?;
                }
            }
        }
        if let Some((_, Command::AdjustStock(adjust))) = command {
            self.note_adjustment(adjust, applied, head.params())?;
        }
        for (_, attempt) in &makers.parts {
            self.note_part(*attempt, applied, head.params().idempotency_ttl, history)?;
        }
        let mut rooms = Vec::from_iter(self.rooms_for_claims());
        for (at, event) in applied.events.iter().enumerate() {
            if let EventKind::Accepted { order, .. } = &event.kind {
                hold!(IdsGrow, order.at.index == applied.index && order.at.position == event.position, "{order:?} in {}", applied.index);
            }
            self.note_event(&event.kind, applied, head, history, &makers, tally)?;
            self.note_seats(at, applied, head, (history, &makers), tally)?;
            rooms.extend(self.rooms_for_claims());
        }
        self.judge_claims(&rooms, applied, history, tally)?;
        self.compare_seats(command.map(|(_, command)| command), applied, head)?;
        sums::compare(self.offers.at(applied.index), applied, head)?;
        self.compare(applied, head, history, tally)?;
        self.note_years(command.map(|(_, command)| command), applied, head, tally)?;
        self.note_changes(command.map(|(_, command)| command), applied, (head, history), tally)?;
        self.remembered.push(self.remembered(head));
        Ok(())
    }

    fn note_time(&mut self, command: Option<(Stamp, &Command<'_>)>, applied: &Applied) -> Checked {
        let before = self.stamps.last().copied().unwrap_or_default();
        let expected = command.map_or(before, |(stamp, _)| stamp.max(before));
        hold!(LogTime, applied.stamp == expected, "entry {} has the stamp {} and not {expected}", applied.index, applied.stamp);
        self.stamps.push(applied.stamp);
        Ok(())
    }

    fn note_session(&mut self, applied: &Applied, head: &Inventory, tally: &mut Tally) -> Checked {
        match &applied.outcome {
            CommandOutcome::SessionOpened(SessionOpened::Opened { node, session, fresh: true, .. }) => {
                self.sessions.values_mut().filter(|track| track.node == *node).for_each(|track| track.open = false);
                self.sessions.insert(*session, Track { node: *node, open: true, last_seq: 0 });
            }
            CommandOutcome::SessionClosed { session, .. } => {
                if let Some(track) = self.sessions.get_mut(session) {
                    track.open = false;
                }
            }
            CommandOutcome::MembersSet => {
                self.sessions.values_mut().for_each(|track| track.open &= head.members().contains(&track.node));
            }
            CommandOutcome::Batch(batch) => match &batch.result {
                BatchResult::Judged(_) => {
                    let track = self.sessions.get_mut(&batch.session);
                    hold!(Fencing, track.is_some(), "entry {} applies a batch of {}, which never opened", applied.index, batch.session);
                    let Some(track) = track else { return Ok(()) };
                    hold!(Fencing, track.open, "entry {} applies a batch of {}, which is closed", applied.index, batch.session);
                    let last = std::mem::replace(&mut track.last_seq, batch.seq.0);
                    hold!(
                        Fencing,
                        batch.seq.0 == last + 1,
                        "entry {}: batch {} of {} after {last}",
                        applied.index,
                        batch.seq,
                        batch.session
                    );
                }
                BatchResult::Repeated(_) => tally.saw(Seen::RepeatedBatch),
                BatchResult::Outdated => tally.saw(Seen::OutdatedBatch),
                BatchResult::Closed => tally.saw(Seen::ClosedBatch),
                BatchResult::Gap => {}
            },
            _ => {}
        }
        Ok(())
    }

    fn note_outcome(
        &mut self,
        attempt: Option<usize>,
        applied: &Applied,
        outcome: &Outcome,
        history: &History,
        makers: &mut Makers,
    ) -> Checked {
        let Some(attempt) = attempt else {
            hold!(NoPhantom, matches!(outcome, Outcome::Returned { .. }), "entry {} carries what nobody asked: {outcome:?}", applied.index);
            return Ok(());
        };
        let has_effect = match outcome {
            Outcome::Accepted { order, .. } => {
                makers.orders.insert(*order, attempt);
                true
            }
            Outcome::Transitioned(step) => {
                if step.changed && matches!(history.attempts[attempt].wish, Wish::Part { .. }) {
                    makers.parts.push((*step, attempt));
                }
                step.changed
            }
            Outcome::Placed { changed, .. } => *changed,
            _ => false,
        };
        if has_effect {
            let asked = &history.attempts[attempt];
            hold!(
                NoPhantom,
                applied.stamp < asked.apply_before,
                "attempt {attempt} applies at {} and was to by {}",
                applied.stamp,
                asked.apply_before
            );
            hold!(NoPhantom, !asked.is_without_effect(), "attempt {attempt} was told {:?} and applies at {}", asked.answer, applied.index);
        }
        self.judged.entry(attempt).or_default().push((applied.index, *outcome));
        Ok(())
    }

    fn note_adjustment(&mut self, adjust: &AdjustStock, applied: &Applied, params: &Params) -> Checked {
        let CommandOutcome::Sku(Ok(done)) = &applied.outcome else { return Ok(()) };
        if done.replayed {
            return Ok(());
        }
        if let Some(made) = self.adjusted.insert(adjust.key.clone(), applied.stamp) {
            let may_be_new = made + params.idempotency_ttl <= applied.stamp;
            hold!(KeysKept, may_be_new, "the adjustment {} of {made} is made again at {}", adjust.key, applied.stamp);
        }
        Ok(())
    }

    /// Takes the settings of all SKUs, and the stock of new ones.
    fn note_offers(&mut self, head: &Inventory) {
        self.offers.note(head);
        let known = self.numbers.len();
        let new = head.skus().filter(|sku| sku.id.0 as usize >= known);
        self.numbers.extend(new.map(|sku| vec![Numbers { index: head.last_index(), stock: sku.stock, held: 0, confirmed: 0 }]));
    }

    fn note_event(
        &mut self,
        event: &EventKind,
        applied: &Applied,
        head: &Inventory,
        history: &History,
        makers: &Makers,
        tally: &mut Tally,
    ) -> Checked {
        match event {
            EventKind::Accepted { order, status } => {
                let Some(&attempt) = makers.orders.get(&order.at) else {
                    hold!(NoPhantom, false, "{order:?} is nobody's");
                    return Ok(());
                };
                hold!(IdsGrow, self.last_order.is_none_or(|last| last < order.at), "{} after {:?}", order.at, self.last_order);
                self.last_order = Some(order.at);
                let sold = Sold::new(order, *status, attempt, head.slot_of(order.at));
                super::life::is_as_asked(&sold, *status, &history.attempts[attempt], self.turns.lowered(attempt), history)?;
                super::life::is_noted(order.at, &history.attempts[attempt], &applied.events)?;
                if let Some(before) = self.owners.insert(order.key, order.at) {
                    let kept = self.orders[&before].key_kept_until(applied.index, head.params());
                    hold!(OneOrderPerKey, kept <= applied.stamp, "the key of {before} owns {} too, at {}", order.at, applied.stamp);
                    self.forgotten.insert(before, applied.index);
                }
                let credit = self.credit(&history.attempts[attempt], applied.index);
                self.count(applied, head, (None, *status), &sold.buyer, (&sold.lines, &credit))?;
                self.was_on_sale(order.at, &sold, (history.attempts[attempt].options.presale(), &credit), applied, tally)?;
                self.orders.insert(order.at, sold);
                Ok(())
            }
            EventKind::Changed { order, status, .. } => {
                let Some(mut sold) = self.orders.remove(order) else {
                    hold!(NoPhantom, false, "{order} changes and was never accepted");
                    return Ok(());
                };
                super::life::is_an_arrow(*order, &sold, *status, applied.stamp, head, tally)?;
                makers.end_whole(*order, &sold, *status, history, tally)?;
                self.count(applied, head, (Some(sold.status()), *status), &sold.buyer, (sold.lines_now(), &Credit::default()))?;
                if sold.status() == Status::Expired {
                    self.could_return(*order, &sold, history.attempts[sold.attempt].options.presale(), head, tally)?;
                }
                sold.change(applied.index, applied.stamp, *status, head.params());
                self.orders.insert(*order, sold);
                Ok(())
            }
            EventKind::Adjusted { sku, delta, .. } => {
                let last = self.numbers_now(*sku);
                let stock = last.stock.checked_add_signed(*delta);
                hold!(Conservation, stock.is_some(), "{sku} loses more than it has");
                self.numbers[sku.0 as usize].push(Numbers { index: applied.index, stock: stock.unwrap_or_default(), ..last });
                Ok(())
            }
            EventKind::Reduced { .. } => self.reduce(event, applied, head, history, makers, tally),
            EventKind::SoldOut { .. }
            | EventKind::BackInStock { .. }
            | EventKind::BuyerForgotten { .. }
            | EventKind::Noted { .. }
            | EventKind::Annotated { .. }
            | EventKind::Amended { .. }
            | EventKind::Restocked { .. }
            | EventKind::Served { .. }
            | EventKind::Drawn { .. }
            | EventKind::PresaleDrawn { .. }
            | EventKind::Blocked { .. }
            | EventKind::RefundDue(_)
            | EventKind::RefundWithSums(_)
            | EventKind::Acted(_) => Ok(()),
        }
    }
}
