//! Why an operator's command would break the rules of sales.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::{SkuId, Stamp};

/// The cases of [`SkuRefusal::Sale`](crate::SkuRefusal::Sale). The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum SaleRefusal {
    /// The SKU that the command names as the sale is not a sale.
    #[error("only a sale can have SKUs under it")]
    NotASale {
        /// The SKU that was named as the sale.
        sku: SkuId,
    },
    /// A sale would contain itself, directly or through another sale.
    #[error("a sale cannot lie in itself, or in a sale under it")]
    Circle,
    /// A sale would be moved into or out of another sale.
    #[error("a sale stays where it was created")]
    SaleMoves,
    /// A path would have more than [`MAX_PATH`](crate::MAX_PATH) SKUs.
    #[error("a sale that lies in another sale can have only goods under it")]
    TooDeep,
    /// The top sale would have too many SKUs under it.
    #[error("a sale has at most {most} SKUs under it{}", if *most == crate::MAX_LINE_SKUS { " while it has a queue" } else { "" })]
    TooManySkus {
        /// The maximum number of SKUs, which is lower while the sale has a waiting line.
        most: u16,
    },
    /// The command would set a hold time or `late_confirm` on a sale. Only goods have these settings.
    #[error("hold times and late_confirm belong to the goods of a sale")]
    HoldOfSale,
    /// Goods would become a sale.
    #[error("goods cannot become a sale")]
    KindFixed,
    /// The sale cannot be removed while it still has SKUs under it.
    #[error("{skus} SKUs lie under the sale")]
    NotEmpty {
        /// Number of SKUs under the sale, at any depth.
        skus: u16,
    },
    /// The command would move goods into a sale while they have a running waiting line of their own.
    #[error("goods with a queue of their own cannot enter a sale")]
    HasLine,
    /// A SKU would leave a sale, or be removed, while that sale's line runs.
    #[error("no SKU leaves a sale while its queue runs")]
    LineRuns,
    /// The command would give a waiting line to a SKU that is in a sale. Only the top sale can have one.
    #[error("only the top sale can have a queue")]
    LineInSale,
    /// A SKU in a sale would have a presale.
    #[error("only the top sale can have presales")]
    PresaleInSale,
    /// A presale would not begin before the SKU's opening.
    #[error("each presale must begin before the opening")]
    PresaleWithoutOpening,
    /// A line would begin before the presales have ended.
    #[error("a queue cannot be set before all presales have ended")]
    PresaleBeforeLine {
        /// When the last presale ends.
        until: Stamp,
    },
    /// The command would extend the presales while a waiting line is running. From [`Level::L12_CHAINS`](crate::Level::L12_CHAINS) on, this
    /// applies only once somebody has joined the line.
    #[error("no presale can run beside a queue")]
    PresaleWithLine,
    /// A sale that is called off would be paused or resumed.
    #[error("it is called off")]
    CalledOff,
    /// The state already keeps [`MAX_PAUSES`](crate::MAX_PAUSES) pauses of the SKU for holds that are still live.
    #[error("it was paused too often")]
    TooManyPauses,
    /// A sale would be put off to a time that has passed, or that is before its opening.
    #[error("the new opening is not later")]
    NotLater {
        /// The later of the present opening and the cluster time.
        than: Stamp,
    },
    /// The orders of a SKU would be decided on, although it is not called off itself.
    #[error("it is not called off")]
    NotCalledOff,
    /// The SKU has no presale of the name that a new line gives.
    #[error("it has no such presale")]
    UnknownPresale,
    /// A presale would be removed although nobody has ended its line.
    #[error("the presale has a queue")]
    PresaleHasLine,
    /// The goods of a presale, or the ranking of a line, name a SKU that is not under the sale.
    #[error("a listed SKU is not under the sale")]
    NotUnder {
        /// The SKU that was listed.
        sku: SkuId,
    },
    /// The SKU has had [`MAX_LINES_OF_SKU`](crate::MAX_LINES_OF_SKU) lines.
    #[error("it has had too many queues")]
    TooManyLines,
}
