//! The reasons for refusing a request, which have a fixed order of precedence.
//!
//! The serialized layout is frozen: append variants, but never add a field.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::{BeaconFormat, MapRefusal, Millis, PlaceRef, SaleRefusal, SeatRefusal, SkuId, Stamp, Status, Version};

/// Why a buyer's request was refused. If several reasons apply, the one with the lowest [`precedence`](Refusal::precedence) is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Refusal {
    /// The idempotency key was already used for a different request.
    KeyReused,
    /// The request has missed its deadline: the log entry's stamp is at or after the request's `apply_before`.
    TooLate,
    /// A capacity limit is reached: the state cannot remember more orders or partial returns, or the log entry cannot process more
    /// requests.
    Capacity {
        /// True if the buyer's limit was reached, false if the cluster's.
        of_buyer: bool,
    },
    /// No such SKU.
    UnknownSku {
        /// The SKU id that the request named.
        sku: SkuId,
    },
    /// The sale has not begun.
    NotOpen {
        /// The SKU that is not open yet.
        sku: SkuId,
        /// When the sale begins.
        opens_at: Stamp,
    },
    /// The sale is over or stopped.
    Closed {
        /// The SKU that is closed.
        sku: SkuId,
    },
    /// The order would exceed the limit per buyer.
    BuyerLimit {
        /// The SKU whose limit would be exceeded.
        sku: SkuId,
        /// Maximum number of units per buyer.
        limit: u32,
        /// Units that the buyer has, held and confirmed.
        bought: u32,
    },
    /// A temporary refusal. Either the units are in other nodes' slices, and a refill of this node's slice takes milliseconds. Or this log
    /// entry has already done the most seat searching that one entry may do.
    Refilling {
        /// The SKU whose units or seats are temporarily unavailable.
        sku: SkuId,
    },
    /// Fewer units are left than requested.
    InsufficientStock {
        /// The SKU that has too few units.
        sku: SkuId,
        /// Units in pool and slices.
        available: u64,
    },
    /// Pool and slices are empty, or no seat is free for the whole journey.
    SoldOut {
        /// The SKU that is sold out.
        sku: SkuId,
        /// True if no unit is held either. Otherwise a held unit may come back on sale.
        is_final: bool,
    },
    /// No such order, or it is too old to change.
    UnknownOrder,
    /// The order's status does not allow the request.
    OrderState {
        /// The order's status.
        status: Status,
    },
    /// A confirm or extension came after the hold had ended.
    HoldExpired {
        /// True if the buyer may have paid, so that the caller must refund the payment.
        refund_required: bool,
    },
    /// The order asks for a longer hold than a SKU allows.
    HoldTooLong {
        /// The SKU whose limit the hold exceeds.
        sku: SkuId,
        /// The SKU's longest hold. Zero if the SKU allows no holds.
        most: Millis,
    },
    /// The copy of the order in the request ([`Content`](crate::Content)) is outdated: part of the order was returned after the node had
    /// read it. If the state has forgotten the order, this means only that units may have been returned since. Read the order again and
    /// retry.
    OrderChanged,
    /// The order has fewer units left than the request returns.
    MoreThanLeft {
        /// The SKU of which too many units are returned.
        sku: SkuId,
        /// Units of that SKU that the order still has.
        left: u32,
    },
    /// Buyers wait in the SKU's waiting line, and an order from outside the line may not bypass them. Also given if the units are reserved
    /// for a draw, even one that nobody has joined yet.
    InLine {
        /// The SKU that has the waiting line.
        sku: SkuId,
        /// Number of waiting places.
        waiting: u32,
    },
    /// The SKU has no waiting line, or its line has ended.
    NoLine {
        /// The SKU that the request named.
        sku: SkuId,
    },
    /// The waiting line, or the whole cluster, has reached its maximum number of places.
    LineFull {
        /// The SKU that has the waiting line.
        sku: SkuId,
    },
    /// A request to join a waiting line asks for zero units, or for more than the line allows.
    TooManyUnits {
        /// The SKU that has the waiting line.
        sku: SkuId,
        /// Maximum number of units that one place in this line may ask for.
        most: u32,
    },
    /// The buyer already has a place in this waiting line that is still waiting, or whose order is held or confirmed. That place differs
    /// from the request in its quantity, its chosen goods or its `confirm` flag.
    OtherPlace {
        /// The buyer's existing place.
        place: PlaceRef,
    },
    /// The waiting line has no such place.
    UnknownPlace,
    /// The buyer cannot give up the place in the waiting line, because the place has already got its order.
    PlaceServed {
        /// The place that was served.
        place: PlaceRef,
    },
    /// A different payment has already confirmed the order. The caller must refund the new payment.
    OtherPayment,
    /// The buyer has joined this waiting line too often, and has used up the tickets (positions in the line) that one buyer may get.
    TicketsUsed {
        /// The SKU that has the waiting line.
        sku: SkuId,
        /// Maximum number of tickets per buyer.
        most: u32,
    },
    /// The place in the waiting line cannot be changed: it has ended without an order.
    PlaceOver {
        /// The place that has ended.
        place: PlaceRef,
    },
    /// An order, or a buyer's choice of goods in a waiting line, names a sale. Only the SKUs under a sale can be bought.
    NotGoods {
        /// The sale that was named instead of goods.
        sku: SkuId,
    },
    /// A request to join a waiting line chooses a SKU that is not under the sale that has the line.
    NotAChoice {
        /// The SKU that was chosen.
        sku: SkuId,
        /// The SKU that has the waiting line.
        sale: SkuId,
    },
    /// A request to join the waiting line of a sale does not say which of the sale's SKUs the buyer wants.
    NoChoice {
        /// The sale that has the waiting line.
        sku: SkuId,
    },
    /// The order would raise the SKU's held and confirmed units above the limit of its presale, `Presale::up_to`.
    PresaleFull {
        /// The SKU that has the presale.
        sku: SkuId,
        /// When the SKU opens for everybody.
        opens_at: Stamp,
    },
    /// The order's buyer was erased, so the order can only be cancelled in full. A partial return needs the buyer's name, because its
    /// idempotency key is hashed with that name.
    Erased,
    /// The seats that an order asks for cannot be assigned, or the seats that it gives back cannot be returned.
    Seats {
        /// The SKU that has the seat map. If there is no map, the SKU of the order line.
        sku: SkuId,
        /// What is wrong with the seats.
        why: SeatRefusal,
    },
    /// Another order has replaced this one and taken over its goods.
    Replaced,
    /// The order to replace is the offer of a waiting line, and the new order goes beyond it, or its buyer was removed.
    /// Below level 14, no offer can be replaced.
    Offered,
    /// The request asks to keep returned units off sale (a write-off). That is not possible for the seats of a train, or for a SKU in a
    /// sale that has no stock limit of its own.
    NoWriteOff {
        /// The SKU of the order line.
        sku: SkuId,
    },
    /// A replacement asks to keep off sale the units that the old order has and the new order lacks, but there are no such units.
    NothingGivenUp,
    /// The buyer was removed from the waiting line, and may not join it.
    Removed {
        /// The place that was removed.
        place: PlaceRef,
        /// False if the buyer may join again once the draw has closed.
        for_good: bool,
    },
    /// New choices of a place drop or move one that is not finally sold out.
    ChoiceStays {
        /// The place.
        place: PlaceRef,
        /// The choice.
        sku: SkuId,
    },
}

impl Refusal {
    /// The refusal's precedence: if several reasons apply, the one with the lowest number is given. The exception is a replacement, for
    /// which the old order is checked before the new order's lines.
    pub fn precedence(&self) -> u8 {
        match self {
            Refusal::KeyReused | Refusal::OtherPlace { .. } | Refusal::Removed { .. } => 0,
            Refusal::TooLate => 1,
            Refusal::Capacity { .. } => 2,
            Refusal::UnknownSku { .. }
            | Refusal::NoLine { .. }
            | Refusal::TooManyUnits { .. }
            | Refusal::NotGoods { .. }
            | Refusal::NotAChoice { .. }
            | Refusal::NoChoice { .. } => 3,
            Refusal::NotOpen { .. } => 4,
            Refusal::Closed { .. } => 5,
            Refusal::BuyerLimit { .. } => 6,
            Refusal::InLine { .. } | Refusal::LineFull { .. } | Refusal::TicketsUsed { .. } => 7,
            Refusal::Refilling { .. } => 8,
            Refusal::InsufficientStock { .. } => 9,
            Refusal::SoldOut { .. } => 10,
            // These rank after `InsufficientStock` and `SoldOut`. `PresaleFull` points the buyer to the general opening, but a sold-out SKU
            // has nothing left to sell then, so "sold out" is the more useful reason.
            Refusal::PresaleFull { .. } | Refusal::HoldTooLong { .. } => 11,
            Refusal::UnknownOrder | Refusal::UnknownPlace => 12,
            Refusal::OrderChanged => 13,
            Refusal::OrderState { .. }
            | Refusal::PlaceServed { .. }
            | Refusal::PlaceOver { .. }
            | Refusal::ChoiceStays { .. }
            | Refusal::OtherPayment
            | Refusal::Replaced
            | Refusal::Offered => 14,
            Refusal::HoldExpired { .. } => 15,
            Refusal::Erased => 16,
            Refusal::MoreThanLeft { .. } => 17,
            Refusal::NoWriteOff { .. } | Refusal::NothingGivenUp => 18,
            Refusal::Seats { why, .. } => why.precedence(),
        }
    }
}

/// Why an operator's command on a SKU was refused. If several reasons apply, the variant that is declared first is given, except that
/// `Capacity` takes precedence over `KeyReused`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum SkuRefusal {
    /// The bootstrap has not been applied yet.
    #[error("the cluster is not founded yet")]
    NotBootstrapped,
    /// The name is taken.
    #[error("the name is taken")]
    Exists,
    /// No such SKU.
    #[error("there is no such SKU")]
    Unknown,
    /// A bound of [`Params`](crate::Params) is reached, or a value is out of bounds.
    #[error("a value is out of bounds, or there are too many SKUs")]
    OutOfBounds,
    /// The settings changed since the caller saw them.
    #[error("the settings have changed since they were read: their version is {version} now")]
    VersionStale {
        /// The current version.
        version: Version,
    },
    /// The idempotency key was already used for a different adjustment.
    #[error("the key belongs to another adjustment")]
    KeyReused,
    /// The command would remove more units than are free.
    #[error("only {takeable} units are free")]
    AdjustmentRefused {
        /// Units that can be removed: the pool for `AdjustStock`, the pool plus all slices for `SetStock`.
        takeable: u64,
    },
    /// The state already remembers the maximum number of stock adjustments, which it keeps to recognise retries.
    #[error("too many adjustments were made lately")]
    Capacity,
    /// The SKU cannot be removed, or enter or leave a sale, because it has held or confirmed units.
    #[error("orders have {held} held and {confirmed} confirmed units of it")]
    InUse {
        /// Units of held orders.
        held: u64,
        /// Units of confirmed orders.
        confirmed: u64,
    },
    /// The SKU has no waiting line, or its line has ended.
    #[error("it has no queue")]
    NoLine,
    /// The command would change something about a waiting line that buyers rely on. Once a buyer has joined, the order of serving cannot
    /// change, the maximum quantity cannot be lowered, and an ended line cannot be set up again. A completed draw cannot change either.
    #[error("the queue is fixed")]
    LineFixed,
    /// A beacon number was entered for a first-come, first-served line, or for a draw without a beacon.
    #[error("the raffle names no beacon")]
    NoBeacon,
    /// The beacon's number, which decides the draw, was entered while buyers can still join the draw.
    #[error("the raffle has not closed yet")]
    DrawEarly {
        /// When the draw closes.
        at: Stamp,
    },
    /// The time of the new draw has passed, so nobody could join it.
    #[error("the time of the draw has passed")]
    DrawPast,
    /// The SKU cannot be removed: places wait in its line.
    #[error("{waiting} places wait in its queue")]
    BuyersWait {
        /// Number of waiting places.
        waiting: u32,
    },
    /// The sale would close before its line is drawn, so that nobody could be served.
    #[error("the sale would close before its draw")]
    DrawAfterClose {
        /// When the draw closes.
        draw_at: Stamp,
        /// When the sale closes.
        closes_at: Stamp,
    },
    /// The command would shorten the hold time of offers after the draw has closed.
    #[error("the time of offers cannot fall once the raffle has closed")]
    OfferShortened,
    /// The number that was entered for a draw is not written in the format that the draw's beacon requires.
    #[error("the number is not in the format {format}")]
    Misspelled {
        /// The format that the beacon requires.
        format: BeaconFormat,
    },
    /// The command would break a rule of sales.
    #[error(transparent)]
    Sale(#[from] SaleRefusal),
    /// The SKU cannot be retired: neither it nor a sale above it is stopped or past its closing time.
    #[error("it is not closed")]
    NotClosed,
    /// The SKU cannot be retired: orders hold units of it.
    #[error("orders hold {held} units of it")]
    HasHolds {
        /// Units of held orders.
        held: u64,
    },
    /// The command would break a rule of seat maps.
    #[error(transparent)]
    Map(#[from] MapRefusal),
    /// The stock has changed since the caller read it: it differs from `SetStock::if_stock`.
    #[error("the stock has changed since it was read: it is {stock} now")]
    StockStale {
        /// The current stock.
        stock: u64,
    },
}
