//! Refusals: values with a fixed order of precedence.
//!
//! The serialized layout is frozen: append variants, but never add a field.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::{BeaconFormat, MapRefusal, Millis, PlaceRef, SaleRefusal, SeatRefusal, SkuId, Stamp, Status, Version};

/// Why a buyer's request was refused. Of several reasons the one with the lowest [`precedence`](Refusal::precedence) is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Refusal {
    /// The key belongs to a different order.
    KeyReused,
    /// The entry's stamp is at or after `apply_before`.
    TooLate,
    /// The bound on remembered orders is reached.
    Capacity {
        /// Whether it is the buyer's bound; else the cluster's.
        of_buyer: bool,
    },
    /// No such SKU.
    UnknownSku {
        /// The requested number.
        sku: SkuId,
    },
    /// The sale has not begun.
    NotOpen {
        /// The SKU.
        sku: SkuId,
        /// When the sale begins.
        opens_at: Stamp,
    },
    /// The sale is over or stopped.
    Closed {
        /// The SKU.
        sku: SkuId,
    },
    /// The order would exceed the limit per buyer.
    BuyerLimit {
        /// The SKU.
        sku: SkuId,
        /// The limit.
        limit: u32,
        /// Units that the buyer has, held and confirmed.
        bought: u32,
    },
    /// Enough units exist, but other nodes have them. A refill takes milliseconds. Or the entry has scanned all the seats that it may.
    Refilling {
        /// The SKU.
        sku: SkuId,
    },
    /// Fewer units are left than requested.
    InsufficientStock {
        /// The SKU.
        sku: SkuId,
        /// Units in pool and slices.
        available: u64,
    },
    /// Pool and slices are empty, or no seat is free for the whole journey.
    SoldOut {
        /// The SKU.
        sku: SkuId,
        /// Whether no unit is held either. A held unit may come back.
        is_final: bool,
    },
    /// No such order, or it is too old to change.
    UnknownOrder,
    /// The order's status does not allow it.
    OrderState {
        /// The order's status.
        status: Status,
    },
    /// A confirm or extension came after the hold had ended.
    HoldExpired {
        /// The buyer may have paid, so the caller must refund.
        refund_required: bool,
    },
    /// The order asks for a longer hold than a SKU allows.
    HoldTooLong {
        /// The SKU.
        sku: SkuId,
        /// Its longest hold. Zero: it holds no units at all.
        most: Millis,
    },
    /// A part of the order was returned after the request's [`Content`](crate::Content) had been read. Of a forgotten order it says only that
    /// units may have been returned since. Read the order again and repeat.
    OrderChanged,
    /// The order has fewer units left than the request returns.
    MoreThanLeft {
        /// The SKU.
        sku: SkuId,
        /// Its units in the order.
        left: u32,
    },
    /// Buyers wait in the SKU's line, and nobody buys past them. Or its units are kept for a draw, which nobody may have joined yet.
    InLine {
        /// The SKU.
        sku: SkuId,
        /// Number of waiting places.
        waiting: u32,
    },
    /// The SKU has no line, or it has ended.
    NoLine {
        /// The SKU.
        sku: SkuId,
    },
    /// The line, or the cluster, has all the places that it may have.
    LineFull {
        /// The SKU.
        sku: SkuId,
    },
    /// A join asks for no unit, or for more than the line allows.
    TooManyUnits {
        /// The SKU.
        sku: SkuId,
        /// Most units of one place.
        most: u32,
    },
    /// The buyer has a live place that asks for something else.
    OtherPlace {
        /// The place.
        place: PlaceRef,
    },
    /// No such place.
    UnknownPlace,
    /// The place cannot be left: it has got its order.
    PlaceServed {
        /// The place.
        place: PlaceRef,
    },
    /// Another payment has confirmed the order. The caller must refund this one.
    OtherPayment,
    /// The buyer has had all the tickets that one buyer gets of this line.
    TicketsUsed {
        /// The SKU.
        sku: SkuId,
        /// One buyer's share.
        most: u32,
    },
    /// The place cannot be changed: it has ended without an order.
    PlaceOver {
        /// The place.
        place: PlaceRef,
    },
    /// An order or a choice names a sale. Only the goods under it can be bought.
    NotGoods {
        /// The sale.
        sku: SkuId,
    },
    /// A choice does not lie under the SKU of the line.
    NotAChoice {
        /// The choice.
        sku: SkuId,
        /// The SKU of the line.
        sale: SkuId,
    },
    /// A join of a sale names no choice.
    NoChoice {
        /// The sale.
        sku: SkuId,
    },
    /// The order would exceed the ceiling of its presale.
    PresaleFull {
        /// The SKU that has the presale.
        sku: SkuId,
        /// When it opens for everybody.
        opens_at: Stamp,
    },
    /// The order's buyer was erased, so it can only be cancelled whole: the key of a partial return depends on the name.
    Erased,
    /// The order does not get its seats, or cannot return them.
    Seats {
        /// The SKU that has the map; without one, that of the line.
        sku: SkuId,
        /// The reason.
        why: SeatRefusal,
    },
    /// Another order has replaced this one, and has its goods.
    Replaced,
    /// A line has offered the order to replace, and it is not confirmed yet.
    Offered,
    /// The units of a train, and of goods without a limit, cannot be kept off sale.
    NoWriteOff {
        /// The SKU of the line.
        sku: SkuId,
    },
    /// A replacement is to keep off sale what it gives up, and gives up nothing.
    NothingGivenUp,
}

impl Refusal {
    /// Rank in the order of precedence. Of several reasons the lowest is given, but a replacement judges its old order before its lines.
    pub fn precedence(&self) -> u8 {
        match self {
            Refusal::KeyReused | Refusal::OtherPlace { .. } => 0,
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
            // Behind the units: a sold-out sale has nothing left for its opening.
            Refusal::PresaleFull { .. } | Refusal::HoldTooLong { .. } => 11,
            Refusal::UnknownOrder | Refusal::UnknownPlace => 12,
            Refusal::OrderChanged => 13,
            Refusal::OrderState { .. }
            | Refusal::PlaceServed { .. }
            | Refusal::PlaceOver { .. }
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

/// Why an operator's command on a SKU was refused. Of several reasons the earliest variant is given, but `Capacity` before `KeyReused`.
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
    /// The key belongs to another adjustment.
    #[error("the key belongs to another adjustment")]
    KeyReused,
    /// The pool has fewer units than the adjustment removes.
    #[error("only {takeable} units are free")]
    AdjustmentRefused {
        /// Units in the pool.
        takeable: u64,
    },
    /// The bound on remembered adjustments is reached.
    #[error("too many adjustments were made lately")]
    Capacity,
    /// The SKU cannot be removed, or enter or leave a sale: orders have units of it.
    #[error("orders have {held} held and {confirmed} confirmed units of it")]
    InUse {
        /// Units of held orders.
        held: u64,
        /// Units of confirmed orders.
        confirmed: u64,
    },
    /// The SKU has no line, or it has ended.
    #[error("it has no line")]
    NoLine,
    /// The command would change what buyers rely on: the order or a quantity after the first join, a draw, an end.
    #[error("the line is fixed")]
    LineFixed,
    /// A number was entered for a line of arrival, or for one that draws itself.
    #[error("the line names no beacon")]
    NoBeacon,
    /// A number was entered while buyers can still join the draw.
    #[error("the draw has not closed yet")]
    DrawEarly {
        /// When it closes.
        at: Stamp,
    },
    /// Nobody could join a new draw in time.
    #[error("the time of the draw has passed")]
    DrawPast,
    /// The SKU cannot be removed: places wait in its line.
    #[error("{waiting} places wait in its line")]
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
    /// Offers would be held for a shorter time, and the draw has closed.
    #[error("the time of offers cannot fall once the draw has closed")]
    OfferShortened,
    /// The number is not spelled in the format of its beacon.
    #[error("the number is not in the format {format}")]
    Misspelled {
        /// The format.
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
    /// The command would break a rule of maps.
    #[error(transparent)]
    Map(#[from] MapRefusal),
    /// The stock is not the one that the caller has seen.
    #[error("the stock has changed since it was read: it is {stock} now")]
    StockStale {
        /// The current stock.
        stock: u64,
    },
}
