//! Reads and sets single options in the list of an order.

use super::list::List;
use super::{Author, OrderOption, OrderOptions, Passes};
use crate::{
    ChainPayments, Fingerprint, InlineText, LogIndex, Millis, OrderRef, RefundDue, Request, SeatPreference, Seated, SkuId, Stamp, Status,
};

impl OrderOptions {
    /// Builds a list from the three options that [`Level::L1_SHOPS`](crate::Level::L1_SHOPS) serialized as fields.
    pub fn of_order(hold_ttl: Option<Millis>, reference: Option<&str>, metadata: Option<&str>) -> Self {
        Self::of_texts(hold_ttl, reference.map(InlineText::from), metadata.map(InlineText::from))
    }

    /// Like [`of_order`](Self::of_order), for texts that are converted already.
    #[inline]
    pub(crate) fn of_texts(hold_ttl: Option<Millis>, reference: Option<InlineText>, metadata: Option<InlineText>) -> Self {
        match (hold_ttl, reference, metadata) {
            // The list of a usual purchase is built in one step, because each `set` moves the options before it.
            (None, Some(reference), Some(metadata)) => {
                Self(List::Two([OrderOption::Reference(reference), OrderOption::Metadata(metadata)]))
            }
            (hold_ttl, reference, metadata) => {
                let mut options = Self::NONE;
                options.extend(hold_ttl.map(OrderOption::HoldTtl));
                options.extend(reference.map(OrderOption::Reference));
                options.extend(metadata.map(OrderOption::Metadata));
                options
            }
        }
    }

    /// See [`OrderOption::HoldTtl`].
    pub fn hold_ttl(&self) -> Option<Millis> {
        self.iter().find_map(|option| if let OrderOption::HoldTtl(ttl) = option { Some(*ttl) } else { None })
    }

    /// See [`OrderOption::Reference`].
    pub fn reference(&self) -> Option<&str> {
        self.inline_reference().map(|text| &**text)
    }

    /// The same, without a validation of its UTF-8.
    #[inline]
    pub(crate) fn inline_reference(&self) -> Option<&InlineText> {
        self.iter().find_map(|option| if let OrderOption::Reference(text) = option { Some(text) } else { None })
    }

    /// See [`OrderOption::Metadata`].
    pub fn metadata(&self) -> Option<&str> {
        self.inline_metadata().map(|text| &**text)
    }

    /// The same, without a validation of its UTF-8.
    #[inline]
    pub(crate) fn inline_metadata(&self) -> Option<&InlineText> {
        self.iter().find_map(|option| if let OrderOption::Metadata(text) = option { Some(text) } else { None })
    }

    /// See [`OrderOption::Payment`].
    pub fn payment(&self) -> Option<&str> {
        self.inline_payment().map(|text| &**text)
    }

    /// The same, without a validation of its UTF-8.
    #[inline]
    pub(crate) fn inline_payment(&self) -> Option<&InlineText> {
        self.iter().find_map(|option| if let OrderOption::Payment(text) = option { Some(text) } else { None })
    }

    /// See [`OrderOption::PaymentHash`].
    pub fn payment_hash(&self) -> Option<Fingerprint> {
        self.iter().find_map(|option| if let OrderOption::PaymentHash(hash) = option { Some(*hash) } else { None })
    }

    /// See [`OrderOption::By`].
    pub fn author(&self) -> &Author {
        self.iter().find_map(|option| if let OrderOption::By(author) = option { Some(author) } else { None }).unwrap_or(&Author::Shop)
    }

    /// See [`OrderOption::Presale`].
    pub fn presale(&self) -> Option<&str> {
        self.iter().find_map(|option| if let OrderOption::Presale(name) = option { Some(&**name) } else { None })
    }

    /// See [`OrderOption::Choices`]. Empty without that option.
    pub fn choices(&self) -> &[SkuId] {
        self.iter().find_map(|option| if let OrderOption::Choices(goods) = option { Some(&**goods) } else { None }).unwrap_or_default()
    }

    /// See [`OrderOption::InPresale`].
    pub fn joined_presale(&self) -> Option<&str> {
        self.iter().find_map(|option| if let OrderOption::InPresale(name) = option { Some(&**name) } else { None })
    }

    /// See [`OrderOption::Tag`].
    pub fn tag(&self) -> Option<&str> {
        self.iter().find_map(|option| if let OrderOption::Tag(text) = option { Some(&**text) } else { None })
    }

    /// See [`OrderOption::Forgotten`].
    pub fn forgotten(&self) -> Option<(LogIndex, Status)> {
        self.iter().find_map(|option| if let OrderOption::Forgotten { read_at, status } = *option { Some((read_at, status)) } else { None })
    }

    /// See [`OrderOption::HistoryRead`].
    pub fn history_read(&self) -> Option<(LogIndex, Status)> {
        self.iter()
            .find_map(|option| if let OrderOption::HistoryRead { read_at, status } = *option { Some((read_at, status)) } else { None })
    }

    /// See [`OrderOption::Until`]: the time, and when the chain began.
    pub fn until(&self) -> Option<(Stamp, Stamp)> {
        self.iter().find_map(|option| if let OrderOption::Until { until, began } = *option { Some((until, began)) } else { None })
    }

    /// See [`OrderOption::Honour`].
    pub fn honour(&self) -> Option<Passes> {
        self.iter().find_map(|option| if let OrderOption::Honour(passes) = option { Some(*passes) } else { None })
    }

    /// See [`OrderOption::Payments`].
    pub fn payments(&self) -> Option<&ChainPayments> {
        self.iter().find_map(|option| if let OrderOption::Payments(payments) = option { Some(&**payments) } else { None })
    }

    /// See [`OrderOption::Refund`].
    pub fn refund(&self) -> Option<&RefundDue> {
        self.iter().find_map(|option| if let OrderOption::Refund(refund) = option { Some(&**refund) } else { None })
    }

    /// See [`OrderOption::ForCallOff`].
    pub fn for_call_off(&self) -> Option<LogIndex> {
        self.iter().find_map(|option| if let OrderOption::ForCallOff(decided) = option { Some(*decided) } else { None })
    }

    /// See [`OrderOption::Repeats`].
    pub fn repeats(&self) -> Option<Option<OrderRef>> {
        self.iter().find_map(|option| if let OrderOption::Repeats(event) = option { Some(*event) } else { None })
    }

    /// Whether a catch-up repeats an event of its backup. An erasure does not stop that: the restore has applied it ahead of its turn.
    pub fn repeats_event(&self) -> bool {
        self.repeats().flatten().is_some()
    }

    /// See [`OrderOption::Was`].
    #[inline]
    pub fn was(&self) -> Option<OrderRef> {
        self.iter().find_map(|option| if let OrderOption::Was(order) = option { Some(*order) } else { None })
    }

    /// Whether a catch-up brings this order back. It was accepted before, so only stock, seats and a call-off can stop it.
    pub(crate) fn is_brought_back(&self) -> bool {
        self.was().is_some() && self.repeats().is_some()
    }

    /// Whether the list has this option, with this value.
    pub fn has(&self, option: &OrderOption) -> bool {
        self.iter().any(|other| other == option)
    }

    /// See [`OrderOption::SeatPreferences`]. Empty without that option.
    #[inline]
    pub fn seat_preferences(&self) -> &[SeatPreference] {
        self.iter().find_map(|option| if let OrderOption::SeatPreferences(all) = option { Some(&**all) } else { None }).unwrap_or_default()
    }

    /// See [`OrderOption::Seats`]. Empty without that option.
    #[inline]
    pub fn seats(&self) -> &[Seated] {
        self.iter().find_map(|option| if let OrderOption::Seats(all) = option { Some(&**all) } else { None }).unwrap_or_default()
    }

    /// See [`OrderOption::SeatsBack`]. Empty without that option.
    pub fn seats_back(&self) -> &[Seated] {
        self.iter().find_map(|option| if let OrderOption::SeatsBack(all) = option { Some(&**all) } else { None }).unwrap_or_default()
    }

    /// Sets [`OrderOption::SeatPreferences`], unless `preferences` is empty. They are sorted by SKU, so the caller's order does not matter.
    pub fn set_seat_preferences(&mut self, preferences: impl IntoIterator<Item = SeatPreference>) {
        let mut preferences: Vec<SeatPreference> = preferences.into_iter().collect();
        preferences.sort_by_key(|preference| preference.sku);
        if !preferences.is_empty() {
            self.set(OrderOption::SeatPreferences(preferences));
        }
    }

    /// Sets [`OrderOption::Seats`], unless there are no seats.
    pub fn set_seats(&mut self, seats: &[Seated]) {
        if !seats.is_empty() {
            self.set(OrderOption::Seats(seats.into()));
        }
    }

    /// The options of a request that history copies and stores with the order.
    pub(crate) fn kept_of_request(&self) -> impl Iterator<Item = &OrderOption> + Clone {
        self.iter().filter(|option| option.is_noted())
    }

    /// Whether `request` may have these options.
    pub(crate) fn fit(&self, request: &Request<'_>) -> bool {
        let is_beside_other = |option: &OrderOption| match option {
            OrderOption::Payment(_) => self.entered().is_some(),
            OrderOption::Audited(_) => self.honour().is_some(),
            OrderOption::Former(_) | OrderOption::HouseSeats(_) => self.pending().is_some() && matches!(request, Request::Confirm(_)),
            OrderOption::Was(_) | OrderOption::Repeats(_) | OrderOption::SettlesPlace if self.is_brought_back() => {
                matches!(request, Request::Order(_))
            }
            OrderOption::Was(_) => self.is_import(),
            OrderOption::SeatPreferences(_) => self.honour().is_some() && self.repeats().is_some(),
            _ => false,
        };
        self.is_well_formed() && self.iter().all(|option| option.fits(request) || is_beside_other(option))
    }
}
