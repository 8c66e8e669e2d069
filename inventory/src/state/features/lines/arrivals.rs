//! When each ticket of a waiting line was issued, and the tag of its join, from level 14 on. No rule reads them: they let a merchant find bots.
//!
//! Tickets of the same second share one entry, and a page without tags stores none. So in a rush an untagged place costs less than a byte.

use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::line::WaitingLine;
use super::phase::LineName;
use crate::state::Inventory;
use crate::state::hashing::{Domain, Keyed};
use crate::state::limits::PAGE_PLACES;
use crate::{MAX_TAG_BYTES, PlaceRef, PlaceStatus, Secret, Stamp, Ticket};

const _: () = assert!(PAGE_PLACES * MAX_TAG_BYTES <= u16::MAX as usize);

/// The places of a line at one moment, which can be read without the state's lock.
pub struct TaggedPlaces(Arc<WaitingLine>);

/// The joins of [`PAGE_PLACES`] tickets. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct ArrivalPage {
    /// The first ticket of each second, with that second in Unix time.
    seconds: Vec<(Ticket, u32)>,
    /// All tags, concatenated.
    tags: String,
    /// The offset in `tags` at which each ticket's tag ends, up to the last ticket that got one.
    ends: Vec<u16>,
}

#[derive(Clone)]
pub(super) struct Arrivals {
    pages: Vec<Arc<ArrivalPage>>,
    /// Sum of the hashes of all seconds and tags.
    sum: u128,
    secret: Secret,
}

impl TaggedPlaces {
    /// The tag and the status of each place that has a tag, unless its buyer is barred.
    pub fn iter(&self) -> impl Iterator<Item = (&str, PlaceStatus)> + Clone {
        let places = &self.0.places;
        (0..places.len()).map(Ticket).filter_map(move |ticket| {
            let (tag, (buyer, claim)) = (places.arrivals.tag(ticket)?, places.get(ticket)?);
            let latest = if claim.status.is_waiting() { claim } else { places.get(places.find(buyer)?)?.1 };
            (!latest.bars_buyer()).then_some((tag, claim.status))
        })
    }
}

impl ArrivalPage {
    fn range(&self, at: usize) -> Option<Range<usize>> {
        let end = usize::from(*self.ends.get(at)?);
        Some(at.checked_sub(1).map_or(0, |before| usize::from(self.ends[before]))..end)
    }

    fn tag(&self, at: usize) -> Option<&str> {
        self.tags.get(self.range(at)?)
    }

    fn end(&self) -> u16 {
        u16::try_from(self.tags.len()).unwrap_or(u16::MAX)
    }
}

impl Arrivals {
    pub(super) fn new(secret: Secret) -> Self {
        Self { pages: Vec::new(), sum: 0, secret }
    }

    pub(super) fn sum(&self) -> u128 {
        self.sum
    }

    /// Records the join of the newest ticket.
    pub(super) fn push(&mut self, ticket: Ticket, clock: Stamp, tag: Option<&str>) {
        let ((number, at), second) = (position(ticket), u32::try_from(clock.0 / 1_000).unwrap_or(u32::MAX));
        if self.pages.len() <= number {
            // Cloning the full page drops its spare capacity. The tickets from below level 14 share one empty page.
            if let Some(full) = self.pages.last_mut() {
                *full = Arc::new(ArrivalPage::clone(full));
            }
            self.pages.resize(number + 1, Arc::default());
        }
        if self.pages[number].seconds.last().is_none_or(|(_, last)| *last != second) {
            Arc::make_mut(&mut self.pages[number]).seconds.push((ticket, second));
            self.sum = self.sum.wrapping_add(self.hash(ticket, second, ""));
        }
        if let Some(tag) = tag {
            let page = Arc::make_mut(&mut self.pages[number]);
            page.ends.resize(at, page.end());
            page.tags.push_str(tag);
            page.ends.push(page.end());
            self.sum = self.sum.wrapping_add(self.hash(ticket, 0, tag));
        }
    }

    pub(super) fn erase_tag(&mut self, ticket: Ticket) {
        let Some(tag) = self.tag(ticket) else { return };
        self.sum = self.sum.wrapping_sub(self.hash(ticket, 0, tag));
        let (number, at) = position(ticket);
        let page = Arc::make_mut(&mut self.pages[number]);
        let (range, before) = (page.range(at).unwrap_or_default(), page.end());
        page.tags.replace_range(range, "");
        let length = before - page.end();
        page.ends.iter_mut().skip(at).for_each(|end| *end -= length);
    }

    /// The pages that have a join, each with its first ticket.
    pub(super) fn pages(&self) -> impl Iterator<Item = (Ticket, &Arc<ArrivalPage>)> {
        (0..).step_by(PAGE_PLACES).map(Ticket).zip(&self.pages).filter(|(_, page)| !page.seconds.is_empty())
    }

    /// Appends a page from a snapshot to a line with so many `places`, or with `only_counts` just hashes it. False if it is malformed.
    pub(super) fn push_page(&mut self, first: Ticket, page: Arc<ArrivalPage>, places: u32, only_counts: bool) -> bool {
        let (number, offset) = position(first);
        let is_valid = offset == 0
            && first.0 < places
            && number >= self.pages.len()
            && !page.seconds.is_empty()
            && page.ends.len() <= PAGE_PLACES.min((places - first.0) as usize)
            && page.ends.last().map_or(0, |end| usize::from(*end)) == page.tags.len()
            && (0..page.ends.len()).all(|at| page.tag(at).is_some_and(|tag| tag.len() <= MAX_TAG_BYTES));
        if is_valid {
            let tags = (first.0..places).zip((0..PAGE_PLACES).map_while(|at| page.tag(at))).filter(|(_, tag)| !tag.is_empty());
            let seconds = page.seconds.iter().map(|&(ticket, second)| self.hash(ticket, second, ""));
            self.sum = tags.map(|(ticket, tag)| self.hash(Ticket(ticket), 0, tag)).chain(seconds).fold(self.sum, u128::wrapping_add);
            self.pages.resize(number, Arc::default());
            self.pages.push(if only_counts { Arc::default() } else { page });
        }
        is_valid
    }

    /// Frees all but the first `pages` of a discarded line.
    pub(super) fn truncate(&mut self, pages: usize) {
        self.pages.truncate(pages);
    }

    fn tag(&self, ticket: Ticket) -> Option<&str> {
        let (number, at) = position(ticket);
        self.pages.get(number)?.tag(at).filter(|tag| !tag.is_empty())
    }

    fn hash(&self, ticket: Ticket, second: u32, tag: &str) -> u128 {
        Keyed::new(&self.secret, Domain::Record).u64(ticket.0.into()).u64(second.into()).bytes(tag.as_bytes()).wide()
    }
}

/// The number of a ticket's page, and its position there.
fn position(ticket: Ticket) -> (usize, usize) {
    (ticket.0 as usize / PAGE_PLACES, ticket.0 as usize % PAGE_PLACES)
}

impl Inventory {
    /// The tag of a place. It must never reach a buyer or the public.
    pub fn tag(&self, at: PlaceRef) -> Option<&str> {
        self.lines.get(at.line())?.places.arrivals.tag(at.in_line())
    }

    /// When a place got its ticket, rounded down to a second. None if that was below level 14.
    pub fn joined_at(&self, at: PlaceRef) -> Option<Stamp> {
        let line = self.lines.get(at.line()).filter(|line| at.in_line().0 < line.places.len())?;
        let seconds = &line.places.arrivals.pages.get(position(at.in_line()).0)?.seconds;
        let (_, second) = seconds[..seconds.partition_point(|(first, _)| *first <= at.in_line())].last()?;
        Some(Stamp(u64::from(*second) * 1_000))
    }

    /// The places of a line, unless it has ended. This copies none of them.
    pub fn tagged_places(&self, line: impl LineName) -> Option<TaggedPlaces> {
        self.lines.by_id.get(&line.id(self)?).filter(|line| !line.head.ended).cloned().map(TaggedPlaces)
    }
}
