//! The optional fields of an order, of its status changes and partial returns, and of its events.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{BuyerRead, Entered, ExchangeBooks, MAX_BUYER_READ, Optional, Options, Passes, TakeBack};
use crate::{
    Amounts, ChainPayments, ChangePlace, Choices, Fingerprint, Former, InlineText, Level, LogIndex, MAX_CHOICES, MAX_REFUND_ITEMS,
    MAX_TAG_BYTES, MAX_WHO_BYTES, Millis, OrderLine, OrderRef, OrderRequest, PaymentMethod, PlaceChange, PricedLine, RefundDue, Request,
    SeatPreference, Seats, Stamp, Status, Sums, Who, is_presale_name,
};

/// Longest [`OrderOption::Reference`], in characters.
pub const MAX_REFERENCE_CHARS: usize = 200;

/// Longest [`OrderOption::Metadata`], in bytes.
pub const MAX_METADATA_BYTES: usize = 1 << 10;

/// Longest [`OrderOption::Payment`], in bytes.
pub const MAX_PAYMENT_BYTES: usize = 255;

/// An optional field of a request. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OrderOption {
    /// How long an order is held, at most [`Settings::longest_hold`](crate::Settings::longest_hold) of each of its SKUs. Zero confirms
    /// the order at once. Never used together with [`OrderRequest::confirm`](crate::OrderRequest::confirm).
    HoldTtl(Millis),
    /// The caller's own reference for an order, by which the order can be looked up.
    Reference(InlineText),
    /// JSON text that the caller notes on an order.
    Metadata(InlineText),
    /// The id of the payment that confirms an order. An order keeps the first payment id that it gets.
    Payment(InlineText),
    /// Who returns units, or gives up a place in a waiting line.
    By(Author),
    /// The name of the presale to which the buyer is entitled. It has no effect unless a presale of this name is running. If one is,
    /// history records the name from [`Level::L12_CHAINS`] on.
    Presale(Arc<str>),
    /// The goods for which a buyer joins the line of a sale: 1 to [`MAX_CHOICES`], each once.
    Choices(Choices),
    /// Lets a full or partial cancel work however old the order is. If the state has forgotten the order, `apply` trusts `status` and
    /// the order content in the request.
    Forgotten {
        /// An index that the node had applied *before* it read the order. The node's order log had reached this index, and had no gap
        /// after the order.
        read_at: LogIndex,
        /// The order's status as the node read it.
        status: Status,
    },
    /// The seats or journeys that an order's lines ask for, or the seats that a partial return gives back. Never empty.
    SeatPreferences(Vec<SeatPreference>),
    /// The seats of an order. A request that carries the order's content must carry its seats too.
    ///
    /// Each event of an order with seats is followed by an `Annotated` event with this option, which replaces the order's earlier list of
    /// seats. The list is empty if a partial return has left only order lines without seats.
    Seats(Seats),
    /// The seats that a partial return gave back. Appears only in the `Annotated` event that follows the event of that return.
    SeatsBack(Seats),
    /// Replaces [`Payment`](Self::Payment) in the confirm of an erased order, so that the payment id is not logged again.
    PaymentHash(Fingerprint),
    /// The order that this one replaces. The old order ends atomically with the acceptance of the new one. The request also needs
    /// [`Former`](Self::Former), unless it is a retry.
    Replaces(OrderRef),
    /// The content of the [replaced](Self::Replaces) order, as a node has read it. It may differ in a retry, so the request's
    /// fingerprint excludes it.
    Former(Arc<Former>),
    /// The order that has replaced this one. Appears only in the `Annotated` event that follows the replaced order's last event.
    ReplacedBy(OrderRef),
    /// The order takes the blocked (house) seats that it names. Allowed only in an order that is confirmed at once.
    House,
    /// The units that the buyer gives up by a cancel, or by the replacement of a confirmed order, do not go back on sale.
    WriteOff,
    /// In the confirm of a replaced order: the newest order in its chain of replacements, as a node has read it. If the newest order is
    /// confirmed, and the replaced order has no payment yet, the replaced order records the payment of this confirm.
    NewestOrder(OrderRef),
    /// In a replacement with [`HoldTtl`](Self::HoldTtl): when the first order in its chain of replacements was accepted. The maximum
    /// hold time counts from then. The request's fingerprint excludes this option.
    CartBegan(Stamp),
    /// The name under which the audit log records a sale at the box office, a sale of house seats or a write-off. The request's
    /// fingerprint excludes this option.
    Audited(Who),
    /// Staff enter this confirmed order, which may also bring its [`Payment`](Self::Payment). The request's fingerprint excludes this
    /// option, because a node adds it to a merchant's order only from [`Level::L13_JOURNALS`] on.
    Entered(Arc<Entered>),
    /// This cancel takes an imported order back. The request also needs [`Forgotten`](Self::Forgotten).
    TakeBack(Arc<TakeBack>),
    /// The order was taken back. Appears only in the `Annotated` event that follows its cancel, or in an `Amended` event if it had been
    /// cancelled before.
    TakenBack,
    /// In the confirm of a cancelled order: the list of a call-off has its refund, but no payment. The order records that of this confirm.
    InCallOff,
    /// In a join: the text by which the shop groups places, such as a hash of the buyer's network.
    Tag(Arc<str>),
    /// In an extension: the hold lasts at least until this time.
    Until {
        /// The time.
        until: Stamp,
        /// When the first order in its chain of replacements was accepted. The longest hold counts from then.
        began: Stamp,
    },
    /// A late confirm accepts other seats if its own are taken.
    Reseat,
    /// The order has got other seats. Appears only in the `Annotated` event that follows its late confirm.
    Reseated,
    /// In a confirm: the node has read the order's history, with its records of refunds. Its fields are those of
    /// [`Forgotten`](Self::Forgotten). The confirm is refused as outdated if the order may have changed since.
    HistoryRead {
        /// An index that the node had applied before the read.
        read_at: LogIndex,
        /// The order's status as the node read it.
        status: Status,
    },
    /// Staff confirm an expired order of any age, and override these rules. The request also needs a [`Payment`](Self::Payment) and
    /// [`HistoryRead`](Self::HistoryRead).
    Honour(Passes),
    /// In a cancel: the payments that its refund record names. Required from [`Level::REFUND_RECORDS`] on.
    Payments(Arc<ChainPayments>),
    /// This confirm only writes the record of a refund. The request also needs [`HistoryRead`](Self::HistoryRead).
    Refund(Arc<RefundDue>),
    /// An entered order settles its buyer's waiting place whole, whatever goods of that sale it has.
    SettlesPlace,
    /// In a cancel, or the replacement of a confirmed order: the order's house seats, as a node has read them. Those that the buyer gives
    /// up are blocked again. A retry may lack it, so the request's fingerprint excludes it.
    HouseSeats(Seats),
    /// This release or cancel carries out the [decision](crate::Decision) of a call-off that was made in this entry. It is refused as
    /// outdated if that decision no longer holds.
    ForCallOff(LogIndex),
    /// What was paid: in a confirm, or in an order that is confirmed at once.
    Paid(Arc<Amounts>),
    /// The value of the lines of an exchange. Never empty.
    Value(Arc<[PricedLine]>),
    /// How staff were paid for the order, or for the first one of its chain. The request's fingerprint excludes this option and the next.
    PaidWith(PaymentMethod),
    /// The box office has sold an earlier order of this one's chain.
    OfBoxOffice,
    /// Staff have named the payment of this [`Honour`](Self::Honour).
    Honoured,
    /// The sums of the record that this request writes. The request's fingerprint excludes this option and the next four.
    Sums(Arc<Sums>),
    /// In a cancel or an exchange: the node had applied this index before it read the chain's last record. The request is refused as
    /// outdated if the order may have got another since. An exchange without [`Exchange`](Self::Exchange) has it if the node saw the order
    /// unpaid, and is then outdated if the order is paid.
    BooksRead(LogIndex),
    /// In the exchange of a paid order: its chain's payments, and the record that is due.
    Exchange(Arc<ExchangeBooks>),
    /// Staff name a payment, and the node has searched the buyer's orders for it. The request is refused as outdated if they may have
    /// changed since.
    BuyerRead(Arc<BuyerRead>),
    /// This hold replaces that paid order once it is confirmed. The order request also needs [`Replaces`](Self::Replaces), which history
    /// gets only with the confirm. Both requests need [`Former`](Self::Former).
    Pending(OrderRef),
    /// The units that a [pending](Self::Pending) exchange has taken, of goods and of sales. Appears only in the `Annotated` event that
    /// follows its acceptance.
    Reserved(Arc<[OrderLine]>),
    /// A join is for the line of this presale.
    InPresale(Arc<str>),
    /// In a join: the buyer stays on the waiting list that follows the line.
    Stay,
    /// A [catch-up](crate::catch_up) makes this request. It names the event that the request repeats, if the backup has that.
    Repeats(Option<OrderRef>),
    /// The position that the order had before a restore lost it. The order keeps the id that is made from it.
    Was(OrderRef),
}

/// The options of a request or an event.
pub type OrderOptions = Options<OrderOption>;

/// Who makes a request. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Author {
    /// The shop's server. This is also the default if a request names no author.
    Shop,
    /// The buyer, with a token.
    Buyer,
    /// An operator.
    Operator(Who),
}

/// The fixed properties of one variant of [`OrderOption`], whatever value it carries.
struct Traits {
    /// See [`Optional::rank`].
    rank: u8,
    /// See [`Optional::level`].
    level: Level,
    /// See [`OrderOption::is_kept`].
    is_kept: bool,
    /// See [`OrderOption::is_personal`].
    is_personal: bool,
}

impl OrderOption {
    /// Returns the fixed properties of this option's variant. The match has no catch-all, so a new option does not compile without its row.
    #[inline]
    fn traits(&self) -> Traits {
        match self {
            Self::HoldTtl(_) => Traits { rank: 0, level: Level::ORDER_OPTIONS, is_kept: false, is_personal: false },
            Self::Reference(_) => Traits { rank: 1, level: Level::ORDER_OPTIONS, is_kept: true, is_personal: true },
            Self::Metadata(_) => Traits { rank: 2, level: Level::ORDER_OPTIONS, is_kept: true, is_personal: true },
            Self::Payment(_) => Traits { rank: 3, level: Level::PAYMENT_IDS, is_kept: true, is_personal: true },
            Self::By(_) => Traits { rank: 4, level: Level::REQUEST_AUTHORS, is_kept: false, is_personal: false },
            Self::Presale(_) => Traits { rank: 5, level: Level::PRESALES, is_kept: false, is_personal: false },
            Self::Choices(_) => Traits { rank: 6, level: Level::SALES, is_kept: false, is_personal: false },
            Self::Forgotten { read_at: _, status: _ } => {
                Traits { rank: 7, level: Level::CANCEL_AT_ANY_AGE, is_kept: false, is_personal: false }
            }
            Self::SeatPreferences(_) => Traits { rank: 8, level: Level::SEATS, is_kept: false, is_personal: false },
            Self::Seats(_) => Traits { rank: 9, level: Level::SEATS, is_kept: true, is_personal: false },
            Self::SeatsBack(_) => Traits { rank: 10, level: Level::SEATS, is_kept: false, is_personal: false },
            Self::PaymentHash(_) => Traits { rank: 11, level: Level::ERASED_ORDERS_STAY, is_kept: false, is_personal: true },
            Self::Replaces(_) => Traits { rank: 12, level: Level::REPLACEMENTS, is_kept: true, is_personal: false },
            Self::Former(_) => Traits { rank: 13, level: Level::REPLACEMENTS, is_kept: false, is_personal: true },
            Self::ReplacedBy(_) => Traits { rank: 14, level: Level::REPLACEMENTS, is_kept: true, is_personal: false },
            Self::House => Traits { rank: 15, level: Level::REPLACEMENTS, is_kept: false, is_personal: false },
            Self::WriteOff => Traits { rank: 16, level: Level::REPLACEMENTS, is_kept: false, is_personal: false },
            Self::NewestOrder(_) => Traits { rank: 17, level: Level::REPLACED_TAKES_PAYMENT, is_kept: false, is_personal: false },
            Self::CartBegan(_) => Traits { rank: 18, level: Level::CARTS_HOLD_LONGER, is_kept: false, is_personal: false },
            Self::Audited(_) => Traits { rank: 19, level: Level::AUDITED_REQUESTS, is_kept: false, is_personal: false },
            Self::Entered(_) => Traits { rank: 20, level: Level::ENTERED_ORDERS, is_kept: true, is_personal: false },
            Self::TakeBack(_) => Traits { rank: 21, level: Level::TAKE_BACK, is_kept: false, is_personal: false },
            Self::TakenBack => Traits { rank: 22, level: Level::TAKE_BACK, is_kept: true, is_personal: false },
            Self::InCallOff => Traits { rank: 23, level: Level::CALL_OFFS_ARE_REMEMBERED, is_kept: false, is_personal: false },
            Self::Tag(_) => Traits { rank: 24, level: Level::JOIN_TAGS, is_kept: false, is_personal: true },
            Self::Until { .. } => Traits { rank: 25, level: Level::EXTEND_UNTIL, is_kept: false, is_personal: false },
            Self::Reseat => Traits { rank: 26, level: Level::RESEATING, is_kept: false, is_personal: false },
            Self::Reseated => Traits { rank: 27, level: Level::RESEATING, is_kept: true, is_personal: false },
            Self::HistoryRead { .. } => Traits { rank: 28, level: Level::REFUND_RECORDS, is_kept: false, is_personal: false },
            Self::Honour(_) => Traits { rank: 29, level: Level::HONOURING, is_kept: false, is_personal: false },
            Self::Payments(_) => Traits { rank: 30, level: Level::REFUND_RECORDS, is_kept: false, is_personal: true },
            Self::Refund(_) => Traits { rank: 31, level: Level::REFUND_RECORDS, is_kept: false, is_personal: true },
            Self::SettlesPlace => Traits { rank: 32, level: Level::ENTERED_LOWERS_PLACE, is_kept: false, is_personal: false },
            Self::HouseSeats(_) => Traits { rank: 33, level: Level::HOUSE_SEATS_RETURN, is_kept: false, is_personal: false },
            Self::ForCallOff(_) => Traits { rank: 34, level: Level::CALL_OFFS_FINISH, is_kept: false, is_personal: false },
            Self::Paid(_) => Traits { rank: 35, level: Level::BOOKS, is_kept: true, is_personal: false },
            Self::Value(_) => Traits { rank: 36, level: Level::BOOKS, is_kept: true, is_personal: false },
            Self::PaidWith(_) => Traits { rank: 37, level: Level::BOOKS, is_kept: true, is_personal: false },
            Self::OfBoxOffice => Traits { rank: 38, level: Level::BOOKS, is_kept: true, is_personal: false },
            Self::Honoured => Traits { rank: 39, level: Level::BOOKS, is_kept: true, is_personal: false },
            Self::Sums(_) => Traits { rank: 40, level: Level::BOOKS, is_kept: false, is_personal: false },
            Self::BooksRead(_) => Traits { rank: 41, level: Level::BOOKS, is_kept: false, is_personal: false },
            Self::Exchange(_) => Traits { rank: 42, level: Level::BOOKS, is_kept: false, is_personal: true },
            Self::BuyerRead(_) => Traits { rank: 43, level: Level::BOOKS, is_kept: false, is_personal: false },
            Self::Pending(_) => Traits { rank: 44, level: Level::PENDING_EXCHANGES, is_kept: true, is_personal: false },
            Self::Reserved(_) => Traits { rank: 45, level: Level::PENDING_EXCHANGES, is_kept: true, is_personal: false },
            Self::InPresale(_) => Traits { rank: 46, level: Level::LINES_OF_PHASES, is_kept: false, is_personal: false },
            Self::Stay => Traits { rank: 47, level: Level::LINES_OF_PHASES, is_kept: false, is_personal: false },
            Self::Repeats(_) => Traits { rank: 48, level: Level::CATCH_UPS, is_kept: true, is_personal: false },
            Self::Was(_) => Traits { rank: 49, level: Level::CATCH_UPS, is_kept: false, is_personal: false },
        }
    }
}

impl Optional for OrderOption {
    fn rank(&self) -> u8 {
        self.traits().rank
    }

    fn level(&self) -> Level {
        self.traits().level
    }

    fn is_in_bounds(&self) -> bool {
        match self {
            Self::Reference(text) => !text.is_empty() && (text.len() <= MAX_REFERENCE_CHARS || text.chars().count() <= MAX_REFERENCE_CHARS),
            Self::Metadata(text) => (1..=MAX_METADATA_BYTES).contains(&text.len()),
            Self::Payment(text) => (1..=MAX_PAYMENT_BYTES).contains(&text.len()),
            Self::By(Author::Operator(who)) | Self::Audited(who) => who.as_str().len() <= MAX_WHO_BYTES,
            Self::Tag(text) => (1..=MAX_TAG_BYTES).contains(&text.len()),
            Self::Presale(name) | Self::InPresale(name) => is_presale_name(name),
            Self::Choices(goods) => {
                (1..=MAX_CHOICES).contains(&goods.len()) && (1..goods.len()).all(|at| !goods[..at].contains(&goods[at]))
            }
            Self::SeatPreferences(preferences) => !preferences.is_empty(),
            Self::HouseSeats(seats) => !seats.is_empty(),
            Self::Entered(entered) => entered.is_in_bounds(),
            Self::TakeBack(back) => back.is_in_bounds(),
            Self::Honour(passes) => *passes | Passes::ALL == Passes::ALL,
            Self::Payments(payments) => payments.is_in_bounds(),
            Self::Refund(refund) => refund.is_in_bounds(),
            Self::Paid(paid) => paid.is_in_bounds(),
            Self::Value(lines) => !lines.is_empty() && PricedLine::are_in_bounds(lines),
            Self::Sums(sums) => sums.is_in_bounds(),
            Self::Exchange(books) => books.payments.is_in_bounds() && books.refund.as_ref().is_none_or(RefundDue::is_in_bounds),
            Self::BuyerRead(read) => read.orders.len() <= MAX_BUYER_READ,
            Self::Reserved(lines) => lines.len() <= MAX_REFUND_ITEMS,
            Self::HoldTtl(_)
            | Self::Until { .. }
            | Self::Reseat
            | Self::Reseated
            | Self::HistoryRead { .. }
            | Self::SettlesPlace
            | Self::ForCallOff(_)
            | Self::PaidWith(_)
            | Self::OfBoxOffice
            | Self::Honoured
            | Self::BooksRead(_)
            | Self::Pending(_)
            | Self::Stay
            | Self::Repeats(_)
            | Self::Was(_)
            | Self::By(_)
            | Self::Forgotten { .. }
            | Self::Seats(_)
            | Self::InCallOff
            | Self::SeatsBack(_)
            | Self::PaymentHash(_)
            | Self::Replaces(_)
            | Self::Former(_)
            | Self::ReplacedBy(_)
            | Self::House
            | Self::WriteOff
            | Self::TakenBack
            | Self::NewestOrder(_)
            | Self::CartBegan(_) => true,
        }
    }
}

impl OrderOption {
    /// Whether history stores this option with the order. The state does not: a kilobyte for each of ten million orders would not fit
    /// in memory.
    pub fn is_kept(&self) -> bool {
        self.traits().is_kept
    }

    /// Whether erasing a buyer removes this option from history.
    pub(crate) fn is_personal(&self) -> bool {
        self.traits().is_personal
    }

    /// Whether history copies this option from the request. That is so for all options that history stores, except for `Seats`, which
    /// `apply` supplies.
    pub(crate) fn is_noted(&self) -> bool {
        self.is_kept() && !matches!(self, Self::Seats(_))
    }

    pub(super) fn fits(&self, request: &Request<'_>) -> bool {
        match self {
            Self::HoldTtl(_) => matches!(request, Request::Order(order) if !order.confirm),
            Self::Reference(_)
            | Self::Metadata(_)
            | Self::Presale(_)
            | Self::Replaces(_)
            | Self::Former(_)
            | Self::CartBegan(_)
            | Self::Value(_)
            | Self::PaidWith(_)
            | Self::OfBoxOffice => {
                matches!(request, Request::Order(_))
            }
            Self::House | Self::Entered(_) | Self::SettlesPlace => matches!(request, Request::Order(order) if order.confirm),
            Self::WriteOff | Self::HouseSeats(_) | Self::Audited(_) => {
                matches!(request, Request::Cancel(_) | Request::CancelPart(_) | Request::Order(OrderRequest { confirm: true, .. }))
            }
            Self::Choices(_) => matches!(request, Request::Join(_) | Request::ChangePlace(ChangePlace { change: PlaceChange::Choose, .. })),
            Self::Tag(_) | Self::InPresale(_) | Self::Stay => matches!(request, Request::Join(_)),
            Self::Until { .. } => matches!(request, Request::Extend(_)),
            Self::Payment(_)
            | Self::PaymentHash(_)
            | Self::NewestOrder(_)
            | Self::InCallOff
            | Self::Reseat
            | Self::HistoryRead { .. }
            | Self::Honour(_)
            | Self::Honoured
            | Self::Refund(_) => matches!(request, Request::Confirm(_)),
            Self::Forgotten { .. } | Self::Payments(_) => matches!(request, Request::Cancel(_) | Request::CancelPart(_)),
            Self::SeatPreferences(_) => matches!(request, Request::Order(_) | Request::ReleasePart(_) | Request::CancelPart(_)),
            Self::Seats(_) | Self::Repeats(_) => matches!(
                request,
                Request::Confirm(_)
                    | Request::Release(_)
                    | Request::Cancel(_)
                    | Request::Extend(_)
                    | Request::ReleasePart(_)
                    | Request::CancelPart(_)
            ),
            Self::ForCallOff(_) => matches!(request, Request::Release(_) | Request::Cancel(_) | Request::CancelPart(_)),
            Self::TakeBack(_) => matches!(request, Request::Cancel(_)),
            Self::Paid(_) | Self::BuyerRead(_) => {
                matches!(request, Request::Confirm(_) | Request::Order(OrderRequest { confirm: true, .. }))
            }
            Self::Pending(_) => matches!(request, Request::Confirm(_) | Request::Order(OrderRequest { confirm: false, .. })),
            Self::Exchange(_) => matches!(request, Request::Confirm(_) | Request::Order(_)),
            Self::Sums(_) | Self::BooksRead(_) => {
                matches!(request, Request::Confirm(_) | Request::Order(_) | Request::Cancel(_) | Request::CancelPart(_))
            }
            Self::SeatsBack(_) | Self::ReplacedBy(_) | Self::TakenBack | Self::Reseated | Self::Reserved(_) | Self::Was(_) => false,
            Self::By(_) => true,
        }
    }
}
