//! The catch-up of a restored cluster: its state, and the calls that bring back what happened after the backup.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Time;

/// A restored cluster that sells nothing until an operator ends its catch-up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct CatchUp {
    /// The time of the backup. The cluster lacks the shop's payments and refunds since then.
    pub payments_since: Time,
    /// The backups whose later entries are not repeated yet, oldest first.
    pub pending: Vec<LaterEntries>,
    /// Those whose later entries were repeated.
    pub repeated: Vec<LaterEntries>,
    /// What the operator does next.
    pub next: String,
}

/// The entries that a backup has after the point that was restored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct LaterEntries {
    /// The cluster that was backed up.
    pub cluster_id: String,
    /// The last log index that was restored.
    pub index: u64,
    /// The last log index that the backup has.
    pub through: u64,
    /// The digest of the state at `index`: 32 hexadecimal digits.
    pub digest: String,
}

/// Body of `POST /v1/catch-up/payments`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ShopPayments {
    /// At most 100, which are taken in sequence. Sort all payments by `order`, and put those that were refunded whole last in each order.
    pub payments: Vec<ShopPayment>,
    /// Take them although a backup's later entries are not marked as repeated. Entries that are repeated afterwards may return units twice.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ignore_pending: bool,
}

/// A payment that the shop has taken or refunded since the backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ShopPayment {
    /// The id of the order that it was made for.
    pub order: String,
    /// The payment's id, as in a confirm.
    pub payment: String,
    /// The buyer. Needed if the backup lacks the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub buyer: Option<String>,
    /// The reference of an order that the backup lacks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The paid order that was exchanged for this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// The goods that were paid for. Needed if the backup lacks the order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<ShopLine>,
    /// What was paid beyond the amounts of the lines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fee: Option<u64>,
    /// Whether the shop has refunded all that was left of the payment.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refunded: bool,
    /// The refunds of some of its units, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub returns: Vec<ShopReturn>,
}

/// Units of one SKU that were paid for, or refunded.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ShopLine {
    /// The SKU's name.
    pub sku: String,
    /// Number of units.
    pub quantity: u32,
    /// The names of their seats. Needed if the SKU has a plan, unless the backup has the order with these seats.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub seats: Vec<String>,
    /// The stop where the journey begins. Only for a train.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The stop where the journey ends. Only for a train.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// What was paid for these units, as in a confirm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<u64>,
}

/// A refund of some units.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ShopReturn {
    /// The id of the refund's record, or the idempotency key of one of its parts. Without a record, any id that only this refund has.
    pub refund: String,
    /// The units.
    pub lines: Vec<ShopLine>,
}

/// Body of `POST /v1/catch-up/steps`. `holdfast catch-up run` makes it from a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct LaterSteps {
    /// The `digest` of the backup's entry in `catch_up` of `GET /v1/cluster`.
    pub digest: String,
    /// At most 100 steps in the program's own format, in Base64.
    pub steps: String,
    /// Whether the backup counts as repeated after these steps.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub last: bool,
}

impl LaterSteps {
    /// A request with these encoded steps.
    pub fn new(digest: String, steps: &[u8], last: bool) -> Self {
        Self { digest, steps: STANDARD.encode(steps), last }
    }

    /// The encoded steps; none if they are not Base64.
    pub fn bytes(&self) -> Option<Vec<u8>> {
        STANDARD.decode(&self.steps).ok()
    }
}

/// Answer to `POST /v1/catch-up/payments` and `POST /v1/catch-up/steps`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct CatchUpResults {
    /// One for each payment or step of the request.
    pub results: Vec<CatchUpResult>,
}

/// What became of one payment or step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct CatchUpResult {
    /// Whether the cluster has it now.
    pub result: CatchUpOutcome,
    /// The order that it failed for. Absent for an operator's change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// Why it failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}

/// Whether a cluster has a payment or a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CatchUpOutcome {
    /// This request has brought it back.
    Done,
    /// The cluster had it already, or needs nothing of it.
    Known,
    /// It cannot be brought back. A person must look at it.
    Failed,
}

/// Body of `POST /v1/catch-up/end`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct EndCatchUp {
    /// End it although a backup's later entries are not repeated. Their units are then sold again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub discard_later: bool,
}

/// Answer to `POST /v1/catch-up/end`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct CatchUpEnded {
    /// False if the cluster was not catching up.
    pub ended: bool,
}

/// What an operator does next with a cluster that lacks the shop's payments since this time, and maybe the later entries of a backup.
pub fn next_step_of_catch_up(payments_since: Time, has_pending: bool) -> String {
    let folder = if has_pending { " BACKUP" } else { "" };
    format!(
        "put the shop's payments and refunds since {payments_since} into a file, run `holdfast catch-up run{folder} --payments FILE \
         --apply`, and then `holdfast catch-up end`"
    )
}
