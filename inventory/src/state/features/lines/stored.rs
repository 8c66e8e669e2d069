//! Waiting lines in snapshots, in the digest and in a restore.
//!
//! In a snapshot each line has its `Head` (terms, counters and draw), its chosen goods, its pages of places, its chunks
//! of set-aside ranks and its public record. Everything else is derived from these. A state without lines writes nothing here.
//!
//! A part names only its SKU. The lines of a SKU are written by number, so the part belongs to the last one whose head was read.

use std::iter::repeat;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::LineTable;
use super::arrivals::ArrivalPage;
use super::aside::{Chunk, QueueKey};
use super::by_ticket::BytePage;
use super::choices::Choice;
use super::exchanges::ExchangesPart;
use super::line::{Head, WaitingLine};
use super::phase::LinePhase;
use super::picks::{MOST_NUMBERS, Picks, narrow_page};
use super::places::{Page, PicksPage};
use super::record::Offers;
use super::serve::Searches;
use super::watch::Watch;
use crate::planted::planted;
use crate::state::hashing::{Keyed, StateHash, record_hash};
use crate::state::{Inventory, Sku};
use crate::{Level, LineId, MAX_LINES_OF_SKU, Millis, Mode, Notice, SkuId, Ticket, is_notice_text, is_presale_name};

/// A part of a snapshot with data of one waiting line. The serialized layout is frozen: append variants, but never add fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) enum LinePart {
    Head(SkuId, Box<Head>),
    Places(SkuId, Arc<Page>),
    /// A chunk of set-aside ranks. The `u8` is the quantity that these places ask for.
    Aside(SkuId, u8, Chunk),
    /// A page of marks: the public records of what happened to tickets, one byte each. The `Ticket` is the first ticket of the page.
    Marks(SkuId, Ticket, BytePage),
    Offers(SkuId, Offers),
    ShortestOffer(SkuId, Millis),
    /// The goods that the places in a sale's line have chosen. This part comes before the line's places in the snapshot.
    Choices(SkuId, Vec<Choice>),
    /// Like [`Places`](Self::Places), for the line of a sale: it also has the choices of each place.
    PlacesWith(SkuId, Arc<Page>, #[serde(with = "narrow_page")] PicksPage),
    /// Like [`Aside`](Self::Aside), for the line of a sale. The first `u8` is the number that the line has given to the requested goods,
    /// and the second is the quantity.
    AsideFor(SkuId, u8, u8, Chunk),
    Exchanges(SkuId, ExchangesPart),
    /// The units that staff have entered past the line.
    Passed(SkuId, u64),
    Changes(SkuId, Box<Watch>),
    /// The times and tags of a page of joins. The `Ticket` is the first ticket of the page.
    Arrivals(SkuId, Ticket, Arc<ArrivalPage>),
    Notice(SkuId, Notice),
    ChoicesChanged(SkuId, u64),
    /// Like [`Head`](Self::Head), for a line that has a number or a phase.
    HeadWith(SkuId, u8, Box<(Head, LinePhase)>),
    /// Like [`PlacesWith`](Self::PlacesWith), for choices that do not fit its bytes.
    PlacesWithAny(SkuId, Arc<Page>, PicksPage),
    /// Like [`AsideFor`](Self::AsideFor), for a number that does not fit its byte.
    AsideForAny(SkuId, u16, u8, Chunk),
    /// Like [`Marks`](Self::Marks), for the flags of places.
    Flags(SkuId, Ticket, BytePage),
}

impl LineTable {
    /// All snapshot parts of all lines, in the order of writing. The parts share their large contents with the lines instead of copying
    /// them.
    pub(in crate::state) fn parts(&self) -> impl Iterator<Item = LinePart> {
        self.by_id.iter().flat_map(|(&LineId { sku, number }, line)| {
            let head = if line.has_phase() {
                LinePart::HeadWith(sku, number, Box::new((line.head.clone(), line.phase.clone())))
            } else {
                LinePart::Head(sku, Box::new(line.head.clone()))
            };
            let choices = (!line.choices.is_empty()).then(|| LinePart::Choices(sku, line.choices.clone()));
            let places = line.places.pages().iter().cloned().enumerate().map(move |(at, page)| match line.places.picks(at) {
                None => LinePart::Places(sku, page),
                Some(picks) if picks.iter().all(|picks| picks.narrow().is_some()) => LinePart::PlacesWith(sku, page, Arc::clone(picks)),
                Some(picks) => LinePart::PlacesWithAny(sku, page, Arc::clone(picks)),
            });
            let mut aside = line.aside.chunks();
            planted!(ForgetAside => aside.by_ref().for_each(drop));
            let aside = aside.map(move |((choice, quantity), chunk)| match u8::try_from(choice) {
                Ok(0) => LinePart::Aside(sku, quantity, Arc::clone(chunk)),
                Ok(choice) => LinePart::AsideFor(sku, choice, quantity, Arc::clone(chunk)),
                Err(_) => LinePart::AsideForAny(sku, choice, quantity, Arc::clone(chunk)),
            });
            let marks = line.record.mark_pages().map(move |(first, page)| LinePart::Marks(sku, first, Arc::clone(page)));
            let offers = line.record.offers().iter().map(move |offers| LinePart::Offers(sku, Arc::clone(offers)));
            let record = marks.chain(offers).chain(line.record.shortest_offer.map(|time| LinePart::ShortestOffer(sku, time)));
            let record = record.chain(line.exchanges.parts().into_iter().map(move |part| LinePart::Exchanges(sku, part)));
            let record = record.chain(line.record.watch.clone().map(|watch| LinePart::Changes(sku, Box::new(watch))));
            let record = record.chain((line.record.passed > 0).then_some(LinePart::Passed(sku, line.record.passed)));
            let record =
                record.chain((line.record.choices_changed > 0).then_some(LinePart::ChoicesChanged(sku, line.record.choices_changed)));
            let arrivals = line.places.arrivals.pages().map(move |(first, page)| LinePart::Arrivals(sku, first, Arc::clone(page)));
            let record = record.chain(arrivals).chain(line.notice.clone().map(|notice| LinePart::Notice(sku, notice)));
            let record = record.chain(line.record.flag_pages().map(move |(first, page)| LinePart::Flags(sku, first, Arc::clone(page))));
            [head].into_iter().chain(choices).chain(places).chain(aside).chain(record)
        })
    }

    /// Makes the line of `part` keep none of the places that it loads from now on.
    pub(in crate::state) fn only_count_places(&mut self, part: &LinePart) {
        if let LinePart::Places(sku, _) | LinePart::PlacesWith(sku, ..) | LinePart::PlacesWithAny(sku, ..) = part {
            self.fill(*sku, |line| line.places.only_counts = true);
        }
    }

    /// Drops the indexes of buyers' names from a snapshot's clone of the lines. Snapshots do not store these indexes, and while the clone
    /// shares them with the live state, a join has to copy the part that it changes.
    pub(in crate::state) fn give_up_names(&mut self) {
        self.by_id.values_mut().for_each(|line| Arc::make_mut(line).places.give_up_names());
    }

    pub(in crate::state) fn hash_into(&self, sku: SkuId, hash: &mut Keyed) {
        self.of(sku).for_each(|line| line.hash_into(hash));
    }

    /// Changes the line of a SKU that a snapshot is filling.
    fn fill<R>(&mut self, sku: SkuId, change: impl FnOnce(&mut WaitingLine) -> R) -> Option<R> {
        let id = self.of(sku).next_back()?.id;
        self.change(id, change)
    }
}

impl Inventory {
    /// Sum of the hashes of all waiting lines, for a snapshot's checksum. Zero if there is no line.
    pub(in crate::state) fn lines_sum(&self) -> u128 {
        let hashes = self.lines.by_id.iter().map(|(id, line)| record_hash(self.secret(), |hash| _ = hash.u64(id.sku.0.into()), &**line));
        hashes.fold(0, u128::wrapping_add)
    }

    /// Loads a snapshot part into its line. Returns false if the part is invalid or out of order.
    pub(in crate::state) fn fill_line(&mut self, part: LinePart) -> bool {
        let level = self.level;
        let is_sale = |sku| self.skus.get(sku).is_some_and(Sku::is_sale);
        match part {
            LinePart::HeadWith(..) | LinePart::PlacesWithAny(..) | LinePart::AsideForAny(..) | LinePart::Flags(..)
                if level < Level::LINES_OF_PHASES =>
            {
                false
            }
            LinePart::Head(sku, head) => self.fill_head(LineId { sku, number: 0 }, *head, LinePhase::default()),
            LinePart::HeadWith(sku, number, both) => {
                let (head, phase) = *both;
                self.fill_head(LineId { sku, number }, head, phase)
            }
            LinePart::Places(sku, _) | LinePart::Aside(sku, ..) if is_sale(sku) => false,
            LinePart::Choices(sku, _) if !is_sale(sku) => false,
            LinePart::Places(sku, page) => {
                self.lines.fill(sku, |line| line.places.push_page(&page, repeat(Picks::NONE), level)) == Some(true)
            }
            LinePart::Aside(sku, quantity, chunk) => self.lines.fill(sku, |line| line.aside.push_chunk((0, quantity), chunk)) == Some(true),
            LinePart::Choices(sku, choices) => {
                choices.len() <= MOST_NUMBERS
                    && self.lines.fill(sku, |line| std::mem::replace(&mut line.choices, choices).is_empty()) == Some(true)
            }
            LinePart::PlacesWith(sku, page, picks) | LinePart::PlacesWithAny(sku, page, picks) => {
                let push = |line: &mut WaitingLine| {
                    !line.choices.is_empty()
                        && picks.iter().all(|picks| picks.is_valid(line.choices.len()))
                        && line.places.push_page(&page, picks.iter().copied(), level)
                };
                self.lines.fill(sku, push) == Some(true)
            }
            LinePart::AsideFor(sku, choice, quantity, chunk) => self.fill_aside(sku, (choice.into(), quantity), chunk),
            LinePart::AsideForAny(sku, choice, quantity, chunk) => self.fill_aside(sku, (choice, quantity), chunk),
            LinePart::Flags(sku, first, page) => {
                self.lines.fill(sku, |line| line.record.push_flags(first, &page, line.places.len())) == Some(true)
            }
            LinePart::Marks(..) | LinePart::Offers(..) | LinePart::ShortestOffer(..) if level < Level::LINE_RECORD => false,
            LinePart::Marks(sku, first, page) => {
                self.lines.fill(sku, |line| line.record.push_marks(first, &page, line.places.len())) == Some(true)
            }
            LinePart::Offers(sku, offers) => self.lines.fill(sku, |line| line.record.push_offers(&offers, line.places.len())) == Some(true),
            LinePart::Arrivals(..) if level < Level::JOIN_TAGS => false,
            LinePart::Notice(..) if level < Level::LINE_NOTICES => false,
            LinePart::Arrivals(sku, first, page) => {
                let push =
                    |WaitingLine { places, .. }: &mut WaitingLine| places.arrivals.push_page(first, page, places.len(), places.only_counts);
                self.lines.fill(sku, push) == Some(true)
            }
            LinePart::Notice(sku, notice) => {
                is_notice_text(&notice.text) && self.lines.fill(sku, |line| line.notice.replace(notice)) == Some(None)
            }
            LinePart::Exchanges(sku, part) => {
                level >= Level::PLACES_FOLLOW_EXCHANGES
                    && self.lines.fill(sku, |line| line.exchanges.push_part(part, line.places.len())) == Some(true)
            }
            LinePart::Changes(sku, watch) => {
                level >= Level::DRAWS_ARE_WATCHED && self.lines.fill(sku, |line| line.record.watch.replace(*watch)) == Some(None)
            }
            LinePart::ChoicesChanged(sku, count) => {
                level >= Level::CHOICES_CHANGE
                    && self.lines.fill(sku, |line| std::mem::replace(&mut line.record.choices_changed, count)) == Some(0)
            }
            LinePart::Passed(sku, units) => {
                level >= Level::ENTERED_ORDERS && self.lines.fill(sku, |line| std::mem::replace(&mut line.record.passed, units)) == Some(0)
            }
            LinePart::ShortestOffer(sku, time) => self.lines.fill(sku, |line| line.record.shortest_offer.replace(time)) == Some(None),
        }
    }

    fn fill_head(&mut self, id: LineId, head: Head, phase: LinePhase) -> bool {
        let presale = phase.presale.as_deref();
        let is_valid = self.level >= head.terms.level()
            && head.terms.is_in_bounds(self.params())
            && phase.terms.is_in_bounds(&head.terms, presale.is_some())
            && presale.is_none_or(|name| is_presale_name(name) && id.number > 0)
            && id.number < MAX_LINES_OF_SKU
            && self.lines.of(id.sku).all(|earlier| earlier.id < id && earlier.presale() != presale);
        self.lines.due.extend(head.due.map(|at| (at, id)));
        let line = WaitingLine::new(id, head, phase, *self.secret());
        is_valid && self.lines.by_id.insert(id, Arc::new(line)).is_none()
    }

    fn fill_aside(&mut self, sku: SkuId, queue_key: QueueKey, chunk: Chunk) -> bool {
        self.lines.fill(sku, |line| line.choice(queue_key.0).is_some() && line.aside.push_chunk(queue_key, chunk)) == Some(true)
    }

    /// Sets each SKU's count of waiting places after a snapshot was loaded, because snapshots do not store it. Returns false if a line is
    /// invalid, for example if its SKU is missing or not pooled, or a choice is not of its sale.
    pub(in crate::state) fn note_waiting(&mut self) -> bool {
        let is_sound = |line: &Arc<WaitingLine>| {
            let (id, may_be_sale) = (line.id.sku, self.level >= Level::BEST_THAT_IS_LEFT);
            let is_own =
                |choice: &Choice| self.skus.get(choice.sku).is_some_and(|sku| may_be_sale || !sku.is_sale()) && self.top(choice.sku) == id;
            let is_small = self.under(id).count() <= usize::from(self.most_skus_with_line());
            (line.head.ended || is_small && self.top(id) == id) && line.choices.iter().all(is_own)
        };
        if !self.lines.by_id.values().all(is_sound) {
            return false;
        }
        self.lines.by_id.keys().all(|id| {
            let pooled = self.skus.get_mut(id.sku).filter(|sku| sku.mode == Mode::Pooled);
            pooled.map(|sku| sku.waiting = self.lines.waiting(id.sku)).is_some()
        })
    }

    /// After the cluster clock was set back by `by`, moves the next turn that each line's rate limit allows back too, and recomputes when
    /// each line has work to do. Use it only in a restore.
    pub(in crate::state) fn set_lines_back(&mut self, by: Millis) {
        for id in self.lines.by_id.keys().copied().collect::<Vec<_>>() {
            self.lines.change(id, |line| line.head.set_pace_back(by));
            self.schedule(id, self.clock, &mut Searches::new());
        }
    }
}
