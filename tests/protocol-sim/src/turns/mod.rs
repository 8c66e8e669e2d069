//! An independent record of the lines: a plain list of places, in an order that the client's shuffle gives. After every entry it checks who
//! was served, and who was not.

mod claims;
mod erased;
mod exchanges;
mod guards;
mod losers;
mod serving;

use std::collections::BTreeMap;

use holdfast_client::draw::Shuffle;
use holdfast_inventory::{
    Applied, BatchApplied, BatchResult, BuyerErasure, Command, CommandOutcome, EMPTY_ROLL, EventKind, Fate, Hashes, Inventory, LineCommand,
    LineTerms, LogIndex, Mark, OperatorCommand, OrderRef, Outcome, Party, PlaceChange, PlaceRef, Refusal, SkuId, Stamp, Ticket, draw_seed,
    next_roll,
};

use self::claims::Claim;
use self::guards::{Times, party};
use super::history::{History, LineWish, Wish};
use super::offers::Shop;
use super::sold::values_at;
use super::tally::{Seen, Tally};
use super::violation::{Checked, hold};

/// All lines.
#[derive(Debug, Default)]
pub(super) struct Turns {
    lines: BTreeMap<SkuId, Queue>,
    /// Whether the line of a SKU had a draw to come, from each entry on that changed this.
    pending: BTreeMap<SkuId, Vec<(LogIndex, bool)>>,
    /// What the changes of this entry have found.
    claims: Vec<Claim>,
}

#[derive(Debug)]
struct Queue {
    terms: LineTerms,
    secret: [u8; 32],
    /// The beacon's number.
    number: Option<Box<str>>,
    places: Vec<Spot>,
    /// The tickets of the draw by rank, once they are known.
    drawn: Option<Vec<usize>>,
    ended: bool,
    /// Its pace or a full cluster excuse free units before this.
    rests_until: Stamp,
    /// Every number of waiting places that it had.
    waited: Vec<(LogIndex, usize)>,
    /// As of the entry before.
    times: Option<Times>,
}

#[derive(Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "separate facts, each checked by itself")]
struct Spot {
    buyer: String,
    /// Quantity, and whether to confirm at once.
    wants: (u32, bool),
    /// The goods that it would take, best first.
    choices: Vec<SkuId>,
    /// Those that it was served.
    got: Option<SkuId>,
    /// It was told that it has lost.
    was_final: bool,
    joined: Stamp,
    /// The attempt that last made it wait.
    attempt: usize,
    waits: bool,
    served: bool,
    is_aside: bool,
    lowered: Option<u32>,
    /// Removed or passed over: its buyer cannot return to it.
    is_over: bool,
    /// It is no longer its buyer's.
    is_erased: bool,
    /// Its order, if the public record follows that.
    offer: Option<OrderRef>,
    mark: Mark,
    exchanged_by: Option<Party>,
    exchanged_for: Option<SkuId>,
}

impl Turns {
    /// Whether so many waited at an entry: before, in or after it.
    pub(super) fn had_waiting(&self, sku: SkuId, waiting: u32, index: LogIndex) -> bool {
        let counts = self.lines.get(&sku).map_or(&[][..], |line| values_at(&line.waited, index, |(at, _)| *at));
        waiting > 0 && counts.iter().any(|(_, count)| *count == waiting as usize)
    }

    /// Whether a draw was to come before or after an entry.
    pub(super) fn had_draw_to_come(&self, sku: SkuId, index: LogIndex) -> bool {
        self.pending.get(&sku).is_some_and(|pending| values_at(pending, index, |(at, _)| *at).iter().any(|(_, was)| *was))
    }

    /// Whether somebody waited before, in and after an entry.
    pub(super) fn has_waited_throughout(&self, sku: SkuId, index: LogIndex) -> bool {
        self.lines.get(&sku).is_some_and(|line| values_at(&line.waited, index, |(at, _)| *at).iter().all(|(_, count)| *count > 0))
    }

    /// The units of these goods for which buyers wait who joined before `now`.
    pub(super) fn demand(&self, sku: SkuId, goods: SkuId, now: Stamp) -> u64 {
        let waiting = self.lines.get(&sku).into_iter().flat_map(|line| &line.places).filter(|spot| spot.waits && spot.joined < now);
        waiting.filter(|spot| spot.choices.contains(&goods)).map(|spot| u64::from(spot.wants.0)).sum()
    }

    /// Whether the SKU ever had a line, and if so whether that runs.
    pub(super) fn runs(&self, sku: SkuId) -> Option<bool> {
        self.lines.get(&sku).map(|line| !line.ended)
    }

    /// The orders that an entry gave to places, each with the attempt that joined.
    pub(super) fn makers(&self, applied: &Applied) -> impl Iterator<Item = (OrderRef, usize)> {
        served(applied).filter_map(|(place, order)| Some((order, self.spot(place)?.attempt)))
    }

    /// Takes an entry that was applied to the state `head`.
    pub(super) fn note(
        &mut self,
        command: &Command<'_>,
        applied: &Applied,
        (head, shop): (&Inventory, Shop<'_>),
        history: &History,
        tally: &mut Tally,
    ) -> Checked {
        self.note_fates(applied, tally);
        match (command, &applied.outcome) {
            (Command::Line(command), CommandOutcome::Sku(Ok(_))) => self.note_command(command, applied.stamp)?,
            (Command::RemoveSku { sku, .. }, CommandOutcome::Sku(Ok(_))) => {
                let waiting = self.lines.get(sku).map_or(0, Queue::waiting);
                hold!(LineGuarded, waiting == 0, "{sku} is removed while {waiting} wait");
                self.note_command(&LineCommand::End { sku: *sku }, applied.stamp)?;
            }
            (Command::Operate(command), outcome) => match (&**command, outcome) {
                (OperatorCommand::RetireSku { sku, .. }, CommandOutcome::Sku(Ok(_))) => {
                    self.note_command(&LineCommand::End { sku: *sku }, applied.stamp)?;
                }
                (
                    OperatorCommand::Erase(erasure) | OperatorCommand::EraseBuyer(BuyerErasure { erasure, .. }),
                    CommandOutcome::Upkeep(Ok(_)),
                ) => self.note_erased(&erasure.places, head, tally)?,
                _ => {}
            },
            (Command::Batch(batch), CommandOutcome::Batch(BatchApplied { result: BatchResult::Judged(judged), .. })) => {
                for (request, outcome) in batch.requests.iter().zip(&judged.outcomes) {
                    if let (Some(old), Outcome::Accepted { order, .. }) = (request.options().replaces(), outcome) {
                        self.note_replaced(old, (request, *order), shop, tally);
                    }
                    if self.is_return_to_line(request, shop) {
                        self.note_return(*outcome, request.options().author());
                    }
                    let Some(attempt) = history.attempt_of(request) else { continue };
                    let asked = (attempt, &history.attempts[attempt].wish, party(request.options().author()));
                    self.note_outcome(asked, *outcome, applied, shop, tally)?;
                }
            }
            _ => {}
        }
        for (id, line) in &mut self.lines {
            if let Some(sku) = head.sku(*id) {
                line.note_draw(*id, applied, head, tally)?;
                line.note_passed_over(sku, shop, head, tally)?;
                line.note_served(*id, shop, applied, head, tally)?;
                line.compare(sku, shop, head)?;
                line.compare_exchanges(*id, applied, head)?;
                line.compare_guarded(sku, shop, head)?;
                line.compare_losers(sku, shop, head, tally)?;
            }
            line.count(applied.index);
            let pending = self.pending.entry(*id).or_default();
            if pending.last().is_none_or(|(_, was)| *was != line.is_pending()) {
                pending.push((applied.index, line.is_pending()));
            }
        }
        Ok(())
    }

    fn spot(&self, place: PlaceRef) -> Option<&Spot> {
        self.lines.get(&place.sku)?.places.get(place.ticket.0 as usize)
    }

    fn note_command(&mut self, command: &LineCommand, stamp: Stamp) -> Checked {
        match (command, self.lines.get_mut(&command.sku())) {
            (LineCommand::Set { terms, .. }, Some(line)) if line.terms.order == terms.order && !line.ended => line.terms = terms.clone(),
            (LineCommand::Set { sku, terms, secret }, line) => {
                hold!(
                    FairDraw,
                    line.is_none_or(|line| line.waited.iter().all(|(_, waiting)| *waiting == 0)),
                    "the order of {sku} changes after a join"
                );
                self.lines.insert(*sku, Queue::new(terms.clone(), secret.0));
            }
            (LineCommand::Draw { sku, number }, Some(line)) => {
                let is_first = line.number.get_or_insert_with(|| number.clone()) == number;
                hold!(FairDraw, line.terms.order.format().is_none() || number.len() == 1, "{sku} takes {number}, which is not one digit");
                hold!(
                    FairDraw,
                    is_first && line.terms.order.draw_at() <= Some(stamp),
                    "{sku} takes the number {number} at {stamp}: {line:?}"
                );
            }
            (LineCommand::End { .. }, Some(line)) => (line.ended, line.places) = (true, Vec::new()),
            _ => {}
        }
        Ok(())
    }

    fn note_outcome(
        &mut self,
        (attempt, wish, by): (usize, &Wish, Party),
        outcome: Outcome,
        &Applied { index, stamp, .. }: &Applied,
        shop: Shop<'_>,
        tally: &mut Tally,
    ) -> Checked {
        if let Wish::Order { lines, terms, .. } = wish
            && terms.options.is_change()
        {
            self.note_claims((attempt, outcome), lines, stamp, shop);
        }
        match (wish, outcome) {
            (Wish::Order { lines, terms, .. }, Outcome::Accepted { order, .. }) if !terms.options.is_change() => {
                let is_kept = |line: &Queue| line.has_waiting(shop, stamp) || line.keeps_units(stamp);
                let mut judged = shop.implied(lines).into_iter().filter(|units| !shop.is_in_presales(units.sku, stamp));
                let passed = judged.find(|units| self.lines.get(&units.sku).is_some_and(is_kept));
                hold!(InTurn, passed.is_none(), "{order} buys {passed:?} past the line");
            }
            (Wish::Order { .. }, Outcome::Refused(Refusal::InLine { sku, waiting: 0 })) => {
                hold!(HonestRefusal, self.lines.get(&sku).is_some_and(Queue::is_pending), "{sku} has no draw to come");
            }
            (Wish::Line(wish), Outcome::Placed { place, changed }) => {
                let line = self.lines.get_mut(&place.sku).filter(|line| !line.ended && wish.sku() == place.sku);
                hold!(OnePlace, line.is_some(), "{wish:?} gets {place:?}");
                let Some(line) = line else { return Ok(()) };
                let ticket = place.ticket.0 as usize;
                if let LineWish::Join { buyer, quantity, confirm, .. } = wish {
                    let is_beyond = ticket == line.places.len() && line.is_share_used(buyer);
                    hold!(Bounded, !is_beyond, "{buyer} gets {place:?} beyond a share");
                    let are_goods = wish.goods().iter().all(|choice| shop.goods_of(place.sku).any(|goods| goods == *choice));
                    hold!(SaleShape, are_goods, "{wish:?} gets {place:?}");
                    let (buyer, wants, choices) = (buyer.clone(), (*quantity, *confirm), wish.goods().to_vec());
                    let spot = Spot { buyer, wants, choices, joined: stamp, attempt, waits: true, ..Spot::default() };
                    line.note_join(ticket, changed, spot)?;
                } else if let LineWish::Change { place: asked, change, .. } = wish {
                    hold!(OnePlace, *asked == place, "{wish:?} comes to {outcome:?}");
                    line.note_change(ticket, *change, by, changed, tally)?;
                } else {
                    let waited = line.places.get_mut(ticket).filter(|spot| !spot.served).map(|spot| std::mem::take(&mut spot.waits));
                    hold!(OnePlace, *wish == LineWish::Leave(place) && waited == Some(changed), "{wish:?} comes to {outcome:?}");
                    if changed {
                        (line.places[ticket].mark.fate, line.places[ticket].mark.by) = (Some(Fate::Left), Some(by));
                    }
                }
                line.count(index);
            }
            (Wish::Line(wish), Outcome::Refused(refusal)) => {
                hold!(HonestRefusal, self.is_true(wish, refusal, stamp), "{wish:?} hears {refusal:?}");
            }
            _ => {}
        }
        Ok(())
    }

    /// Judges the refusals that only lines give.
    fn is_true(&self, wish: &LineWish, refusal: Refusal, stamp: Stamp) -> bool {
        let line = self.lines.get(&wish.sku()).filter(|line| !line.ended);
        match (wish, refusal) {
            (_, Refusal::NoLine { .. }) => line.is_none(),
            (_, Refusal::LineFull { .. }) => line.is_some_and(|line| line.places.len() >= line.terms.max_places as usize),
            (LineWish::Join { quantity, .. }, Refusal::TooManyUnits { most, .. }) => {
                *quantity > most && line.is_some_and(|line| line.terms.max_quantity == most)
            }
            (LineWish::Join { buyer, quantity, confirm, .. }, Refusal::OtherPlace { place }) => self.spot(place).is_some_and(|spot| {
                let is_other = spot.wants != (*quantity, *confirm) || spot.choices != wish.goods();
                spot.buyer == *buyer && (spot.waits || spot.served) && is_other
            }),
            (LineWish::Join { buyer, .. }, Refusal::Removed { place, for_good: false }) => {
                let is_in_draw = line.is_some_and(|line| line.terms.order.draw_at().is_some_and(|at| stamp < at));
                is_in_draw && self.spot(place).is_some_and(|spot| spot.buyer == *buyer && spot.mark.fate == Some(Fate::Removed))
            }
            // The verdict judges these, with the settings.
            (LineWish::Join { .. }, Refusal::NotGoods { .. } | Refusal::NotAChoice { .. } | Refusal::NoChoice { .. }) => true,
            (LineWish::Join { buyer, .. }, Refusal::TicketsUsed { .. }) => line.is_some_and(|line| line.is_share_used(buyer)),
            (LineWish::Leave(place) | LineWish::Change { place, .. }, Refusal::UnknownPlace) => self.spot(*place).is_none(),
            (LineWish::Leave(place) | LineWish::Change { place, .. }, Refusal::PlaceServed { .. }) => {
                self.spot(*place).is_some_and(|spot| spot.served)
            }
            (LineWish::Change { place, .. }, Refusal::PlaceOver { .. }) => {
                self.spot(*place).is_some_and(|spot| !spot.waits && !spot.served)
            }
            (LineWish::Change { place, change: PlaceChange::Lower(to), .. }, Refusal::TooManyUnits { most, .. }) => {
                *to > most && self.spot(*place).is_some_and(|spot| spot.wants.0 == most)
            }
            _ => matches!(refusal, Refusal::TooLate | Refusal::UnknownSku { .. } | Refusal::Closed { .. } | Refusal::BuyerLimit { .. }),
        }
    }
}

impl Queue {
    fn new(terms: LineTerms, secret: [u8; 32]) -> Self {
        let drawn = terms.order.draw_at().is_none().then(Vec::new);
        Self {
            terms,
            secret,
            number: None,
            places: Vec::new(),
            drawn,
            ended: false,
            rests_until: Stamp(0),
            waited: Vec::new(),
            times: None,
        }
    }

    fn waiting(&self) -> usize {
        self.places.iter().filter(|spot| spot.waits).count()
    }

    fn count(&mut self, index: LogIndex) {
        self.waited.push((index, self.waiting()));
    }

    fn note_join(&mut self, ticket: usize, changed: bool, new: Spot) -> Checked {
        let latest = self.places.iter().rposition(|spot| spot.buyer == new.buyer && !spot.is_erased);
        if ticket == self.places.len() {
            hold!(OnePlace, changed && latest.is_none_or(|latest| !self.places[latest].waits), "{new:?} waits with {latest:?} already");
            hold!(Bounded, ticket < self.terms.max_places as usize, "ticket {ticket} is given under {:?}", self.terms);
            self.places.push(new);
            return Ok(());
        }
        hold!(OnePlace, latest == Some(ticket), "{new:?} gets ticket {ticket} and has {latest:?}");
        let old = &mut self.places[ticket];
        let is_same = old.wants == new.wants && old.choices == new.choices;
        hold!(OnePlace, changed != (old.waits || old.served) && (changed || is_same), "{new:?} finds {old:?}");
        hold!(OnePlace, !old.is_over, "{new:?} returns to {old:?}");
        if changed {
            if let Some(by) = old.mark.by.filter(|_| !is_same) {
                old.note_changer(by);
            }
            *old = Spot { joined: old.joined, mark: Mark { changed_by: old.mark.changed_by, ..Mark::default() }, ..new };
        }
        Ok(())
    }

    /// The entry draws if and only if the time or the number has come, and among those who joined in time.
    fn note_draw(&mut self, sku: SkuId, applied: &Applied, head: &Inventory, tally: &mut Tally) -> Checked {
        let Some(at) = self.terms.order.draw_at().filter(|at| *at <= applied.stamp && !self.ended) else { return Ok(()) };
        let told = applied.events.iter().find_map(|event| match event.kind {
            EventKind::Drawn { sku: of, count, seed } if of == sku => Some((count, seed)),
            _ => None,
        });
        let is_due = self.drawn.is_none() && (self.number.is_some() || self.terms.order.beacon().is_none());
        let own = is_due.then(|| self.draw(sku, at, Hashes::new(*head.secret())));
        hold!(FairDraw, told == own, "{sku} is drawn as {told:?} and not as {own:?}");
        if own.is_some_and(|(count, _)| count > 1) {
            tally.saw(Seen::Drawn);
        }
        Ok(())
    }

    /// Gives the number of tickets in the draw, and its seed.
    fn draw(&mut self, sku: SkuId, at: Stamp, hashes: Hashes) -> (u32, [u8; 32]) {
        let in_time = (0..).map(Ticket).zip(&self.places).filter(|(_, spot)| spot.joined < at);
        let receipts: Vec<_> = in_time.map(|(ticket, spot)| hashes.receipt(PlaceRef { sku, ticket }, &spot.buyer)).collect();
        let count = u32::try_from(receipts.len()).unwrap_or_default();
        let roll = receipts.into_iter().fold(EMPTY_ROLL, |roll, receipt| next_roll(&roll, receipt));
        let seed = draw_seed(&self.secret, &roll, self.number.as_deref().unwrap_or_default());
        let shuffle = Shuffle::new(seed, count);
        self.drawn = Some((0..count).map(|rank| shuffle.ticket(rank) as usize).collect());
        (count, seed)
    }
}

fn served(applied: &Applied) -> impl Iterator<Item = (PlaceRef, OrderRef)> {
    applied
        .events
        .iter()
        .filter_map(|event| if let EventKind::Served { place, order, .. } = event.kind { Some((place, order)) } else { None })
}
