//! Every refusal and error of the contract, with its status, whether a retry may help, and whether the request had no effect.

use std::fmt;

/// Start of every problem's `type`.
pub const URN_PREFIX: &str = "urn:holdfast:problem:";

/// Type of a problem, as of release 0.2.0. Names and statuses never change. [`ProblemKind`](crate::ProblemKind) has the later ones too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ProblemType {
    /// No node has a unit to sell.
    SoldOut,
    /// Some units are left, but fewer than the order asks for.
    InsufficientStock,
    /// The order would exceed the limit per buyer.
    BuyerLimit,
    /// The sale has not started.
    NotOpen,
    /// The sale is over, or an operator stopped it.
    Closed,
    /// The hold expired before the order was confirmed or extended.
    HoldExpired,
    /// The order's status does not allow the step.
    OrderState,
    /// The order has fewer units left than the request returns.
    MoreThanLeft,
    /// Another SKU has this name.
    SkuExists,
    /// Fewer units are free than the adjustment would remove.
    AdjustmentRefused,
    /// Orders have units of the SKU, so it cannot be removed.
    SkuInUse,
    /// A member is down, or runs a build that is too old for the new level.
    OlderMember,
    /// The member was removed, or its place in the cluster does not allow the change.
    MemberState,
    /// The vote of another member is changing.
    VotesChanging,
    /// The change could leave the cluster without a majority, or without a part of its history.
    QuorumAtRisk,
    /// Two voters would be left, of which neither may fail.
    NoSpareVoter,
    /// No voter can take the leadership over now.
    NoNextLeader,
    /// The node has no access secret, or another one than the cluster.
    NoAccessSecret,
    /// A key with another role has this name.
    KeyExists,
    /// An earlier request with this key has no answer yet.
    KeyInProgress,
    /// The request violates the contract.
    Malformed,
    /// The call requires an `Idempotency-Key`.
    IdempotencyKeyRequired,
    /// The SKU does not exist.
    UnknownSku,
    /// The order does not exist, or it is too old to change.
    UnknownOrder,
    /// The member does not exist, and never did.
    UnknownMember,
    /// The key does not exist.
    UnknownKey,
    /// The path does not exist on this listener.
    NotFound,
    /// The path does not support the method.
    MethodNotAllowed,
    /// The settings changed after the caller read them.
    VersionStale,
    /// A change of settings requires `If-Match`.
    IfMatchRequired,
    /// The body exceeds the size limit.
    TooLarge,
    /// The headers do not declare a plain JSON body.
    NotJson,
    /// An earlier request with different content used this key.
    IdempotencyKeyReused,
    /// The signature is not valid.
    SignatureInvalid,
    /// The call needs a valid key or token.
    Unauthorized,
    /// The caller's key or token does not allow the call.
    Forbidden,
    /// The caller exceeds its request rate.
    RateLimited,
    /// The buyer's earlier request has no answer yet.
    OneAtATime,
    /// The cluster has no leader.
    NoLeader,
    /// A queue is full, or the request expired before it was processed.
    Overloaded,
    /// The node is shutting down, or an operator has drained it.
    Draining,
    /// Units are being moved to this node.
    Refilling,
    /// The node cannot confirm that its data is current.
    Stale,
    /// A capacity of the cluster or of the buyer has no room, or disks or memory are nearly full.
    Capacity,
    /// It is not known yet whether the request took effect.
    OutcomeUnknown,
    /// A page of another site may have sent the request.
    ForeignOrigin,
    /// Buyers wait in the queue for the SKU.
    InLine,
    /// The queue does not allow this change.
    LineFixed,
    /// The queue is full.
    LineFull,
    /// The buyer's place does not allow the request.
    PlaceState,
    /// The SKU has no queue.
    NoLine,
    /// No such place.
    UnknownPlace,
    /// A defect of the node, logged with the request id.
    Internal,
}

/// The fixed properties of a type.
pub(crate) struct Facts {
    pub(crate) urn: &'static str,
    pub(crate) status: u16,
    pub(crate) retry: Retry,
    pub(crate) effect: Effect,
    pub(crate) title: &'static str,
}

/// Whether the same request may succeed a little later.
#[derive(PartialEq, Eq)]
pub(crate) enum Retry {
    Helps,
    Futile,
}

/// The effect of the refused request.
#[derive(PartialEq, Eq)]
pub(crate) enum Effect {
    None,
    Unknown,
}

impl ProblemType {
    /// Every type, in the order of the reference table.
    pub const ALL: [Self; 53] = [
        Self::SoldOut,
        Self::InsufficientStock,
        Self::BuyerLimit,
        Self::NotOpen,
        Self::Closed,
        Self::HoldExpired,
        Self::OrderState,
        Self::MoreThanLeft,
        Self::SkuExists,
        Self::AdjustmentRefused,
        Self::SkuInUse,
        Self::OlderMember,
        Self::MemberState,
        Self::VotesChanging,
        Self::QuorumAtRisk,
        Self::NoSpareVoter,
        Self::NoNextLeader,
        Self::NoAccessSecret,
        Self::KeyExists,
        Self::KeyInProgress,
        Self::Malformed,
        Self::IdempotencyKeyRequired,
        Self::UnknownSku,
        Self::UnknownOrder,
        Self::UnknownMember,
        Self::UnknownKey,
        Self::NotFound,
        Self::MethodNotAllowed,
        Self::VersionStale,
        Self::IfMatchRequired,
        Self::TooLarge,
        Self::NotJson,
        Self::IdempotencyKeyReused,
        Self::SignatureInvalid,
        Self::Unauthorized,
        Self::Forbidden,
        Self::RateLimited,
        Self::OneAtATime,
        Self::NoLeader,
        Self::Overloaded,
        Self::Draining,
        Self::Refilling,
        Self::Stale,
        Self::Capacity,
        Self::OutcomeUnknown,
        Self::ForeignOrigin,
        Self::InLine,
        Self::LineFixed,
        Self::LineFull,
        Self::PlaceState,
        Self::NoLine,
        Self::UnknownPlace,
        Self::Internal,
    ];

    /// The `type` of the body: `urn:holdfast:problem:sold-out`.
    pub const fn urn(self) -> &'static str {
        self.facts().urn
    }

    /// The last part of the URN, such as `sold-out`. Metrics use it as a label.
    pub fn name(self) -> &'static str {
        &self.urn()[URN_PREFIX.len()..]
    }

    /// The type with this URN; `None` if this build does not know it.
    pub fn from_urn(urn: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|known| known.urn() == urn)
    }

    /// The HTTP status.
    pub const fn status(self) -> u16 {
        self.facts().status
    }

    /// The `title` of the body, the same for every problem of the type.
    pub const fn title(self) -> &'static str {
        self.facts().title
    }

    /// Whether the same request with the same key may succeed a little later.
    ///
    /// False if success depends on a person, on the sale's opening time, or on the end of other buyers' holds.
    pub fn retry_may_help(self) -> bool {
        self.facts().retry == Retry::Helps
    }

    /// Whether the request certainly had no effect and will have none. Otherwise its outcome is unknown: repeat it with the same key to
    /// find out.
    pub fn certainly_no_effect(self) -> bool {
        self.facts().effect == Effect::None
    }

    #[rustfmt::skip]
    pub(crate) const fn facts(self) -> Facts {
        use Effect::{None, Unknown};
        use Retry::{Futile, Helps};
        const fn facts(urn: &'static str, status: u16, retry: Retry, effect: Effect, title: &'static str) -> Facts {
            Facts { urn, status, retry, effect, title }
        }
        match self {
            Self::SoldOut => facts("urn:holdfast:problem:sold-out", 409, Futile, None, "Sold out"),
            Self::InsufficientStock => facts("urn:holdfast:problem:insufficient-stock", 409, Futile, None, "Not enough units left"),
            Self::BuyerLimit => facts("urn:holdfast:problem:buyer-limit", 409, Futile, None, "The limit per buyer is reached"),
            Self::NotOpen => facts("urn:holdfast:problem:not-open", 409, Futile, None, "The sale has not started"),
            Self::Closed => facts("urn:holdfast:problem:closed", 409, Futile, None, "The sale is closed"),
            Self::HoldExpired => facts("urn:holdfast:problem:hold-expired", 409, Futile, None, "The hold has expired"),
            Self::OrderState => facts("urn:holdfast:problem:order-state", 409, Futile, None, "The order's status does not allow this"),
            Self::MoreThanLeft => facts("urn:holdfast:problem:more-than-left", 409, Futile, None, "The order has fewer units left"),
            Self::SkuExists => facts("urn:holdfast:problem:sku-exists", 409, Futile, None, "The SKU already exists"),
            Self::AdjustmentRefused => facts("urn:holdfast:problem:adjustment-refused", 409, Futile, None, "Not enough free units to remove"),
            Self::SkuInUse => facts("urn:holdfast:problem:sku-in-use", 409, Futile, None, "Orders have units of the SKU"),
            Self::OlderMember => facts("urn:holdfast:problem:older-member", 409, Futile, None, "A member runs an older build"),
            Self::MemberState => facts("urn:holdfast:problem:member-state", 409, Futile, None, "The member's state does not allow this"),
            Self::VotesChanging => facts("urn:holdfast:problem:votes-changing", 409, Futile, None, "Another change of votes is not complete"),
            Self::QuorumAtRisk => facts("urn:holdfast:problem:quorum-at-risk", 409, Futile, None, "The cluster could not complete the change"),
            Self::NoSpareVoter => facts("urn:holdfast:problem:no-spare-voter", 409, Futile, None, "Only two voters would be left"),
            Self::NoNextLeader => facts("urn:holdfast:problem:no-next-leader", 409, Futile, None, "No voter can lead now"),
            Self::NoAccessSecret => facts("urn:holdfast:problem:no-access-secret", 409, Futile, None, "The node lacks the access secret"),
            Self::KeyExists => facts("urn:holdfast:problem:key-exists", 409, Futile, None, "Another key has this name"),
            // The earlier request may still create the key's order.
            Self::KeyInProgress => facts("urn:holdfast:problem:key-in-progress", 409, Helps, Unknown, "An earlier request with this key is still running"),
            Self::Malformed => facts("urn:holdfast:problem:malformed", 400, Futile, None, "The request is malformed"),
            Self::IdempotencyKeyRequired => facts("urn:holdfast:problem:idempotency-key-required", 400, Futile, None, "An Idempotency-Key is required"),
            Self::UnknownSku => facts("urn:holdfast:problem:unknown-sku", 404, Futile, None, "No such SKU"),
            Self::UnknownOrder => facts("urn:holdfast:problem:unknown-order", 404, Futile, None, "No such order"),
            Self::UnknownMember => facts("urn:holdfast:problem:unknown-member", 404, Futile, None, "No such member"),
            Self::UnknownKey => facts("urn:holdfast:problem:unknown-key", 404, Futile, None, "No such key"),
            Self::NotFound => facts("urn:holdfast:problem:not-found", 404, Futile, None, "No such path"),
            Self::MethodNotAllowed => facts("urn:holdfast:problem:method-not-allowed", 405, Futile, None, "The path does not support this method"),
            Self::VersionStale => facts("urn:holdfast:problem:version-stale", 412, Futile, None, "The settings have changed"),
            Self::IfMatchRequired => facts("urn:holdfast:problem:if-match-required", 428, Futile, None, "If-Match is required"),
            Self::TooLarge => facts("urn:holdfast:problem:too-large", 413, Futile, None, "The body is too large"),
            Self::NotJson => facts("urn:holdfast:problem:not-json", 415, Futile, None, "The body must be JSON"),
            Self::IdempotencyKeyReused => facts("urn:holdfast:problem:idempotency-key-reused", 422, Futile, None, "The key was used for a different request"),
            Self::SignatureInvalid => facts("urn:holdfast:problem:signature-invalid", 401, Futile, None, "The signature is not valid"),
            Self::Unauthorized => facts("urn:holdfast:problem:unauthorized", 401, Futile, None, "A valid key is required"),
            Self::Forbidden => facts("urn:holdfast:problem:forbidden", 403, Futile, None, "Not allowed"),
            Self::RateLimited => facts("urn:holdfast:problem:rate-limited", 429, Helps, None, "Too many requests"),
            Self::OneAtATime => facts("urn:holdfast:problem:one-at-a-time", 429, Helps, None, "The buyer's earlier request is still running"),
            Self::NoLeader => facts("urn:holdfast:problem:no-leader", 503, Helps, None, "The cluster has no leader"),
            Self::Overloaded => facts("urn:holdfast:problem:overloaded", 503, Helps, None, "The node is overloaded"),
            Self::Draining => facts("urn:holdfast:problem:draining", 503, Helps, None, "The node is shutting down"),
            Self::Refilling => facts("urn:holdfast:problem:refilling", 503, Helps, None, "Units are being moved to this node"),
            Self::Stale => facts("urn:holdfast:problem:stale", 503, Helps, None, "The node cannot confirm that its data is current"),
            Self::Capacity => facts("urn:holdfast:problem:capacity", 503, Helps, None, "No room for more orders"),
            Self::OutcomeUnknown => facts("urn:holdfast:problem:outcome-unknown", 503, Helps, Unknown, "The outcome is unknown"),
            Self::ForeignOrigin => facts("urn:holdfast:problem:foreign-origin", 403, Futile, None, "A page of another site may have sent the request"),
            Self::InLine => facts("urn:holdfast:problem:in-line", 409, Futile, None, "Buyers wait in the queue for the SKU"),
            Self::LineFixed => facts("urn:holdfast:problem:line-fixed", 409, Futile, None, "The queue does not allow this change"),
            Self::LineFull => facts("urn:holdfast:problem:line-full", 409, Futile, None, "The queue is full"),
            Self::PlaceState => facts("urn:holdfast:problem:place-state", 409, Futile, None, "The buyer's place does not allow this"),
            Self::NoLine => facts("urn:holdfast:problem:no-line", 404, Futile, None, "The SKU has no queue"),
            Self::UnknownPlace => facts("urn:holdfast:problem:unknown-place", 404, Futile, None, "No such place"),
            Self::Internal => facts("urn:holdfast:problem:internal", 500, Helps, Unknown, "Internal error"),
        }
    }
}

impl fmt::Display for ProblemType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// A second copy of the contract's table, so that an accidental change of a status fails the test.
    const CONTRACT: &[(u16, &[&str])] = &[
        (409, &["sold-out", "insufficient-stock", "buyer-limit", "not-open", "closed", "hold-expired"]),
        (409, &["order-state", "more-than-left", "sku-exists", "adjustment-refused", "sku-in-use", "key-in-progress", "older-member"]),
        (409, &["member-state", "votes-changing", "quorum-at-risk", "no-spare-voter", "no-next-leader", "no-access-secret", "key-exists"]),
        (400, &["malformed", "idempotency-key-required"]),
        (404, &["unknown-sku", "unknown-order", "unknown-member", "unknown-key", "not-found"]),
        (409, &["in-line", "line-fixed", "line-full", "place-state"]),
        (404, &["no-line", "unknown-place"]),
        (405, &["method-not-allowed"]),
        (412, &["version-stale"]),
        (428, &["if-match-required"]),
        (413, &["too-large"]),
        (415, &["not-json"]),
        (422, &["idempotency-key-reused"]),
        (401, &["signature-invalid", "unauthorized"]),
        (403, &["forbidden", "foreign-origin"]),
        (429, &["rate-limited", "one-at-a-time"]),
        (503, &["no-leader", "overloaded", "draining", "refilling", "stale", "capacity", "outcome-unknown"]),
        (500, &["internal"]),
    ];

    #[test]
    fn names_and_statuses_are_the_contracts() {
        let contract: BTreeSet<_> = CONTRACT.iter().flat_map(|(status, names)| names.iter().map(|name| (*name, *status))).collect();
        let built: BTreeSet<_> = ProblemType::ALL.into_iter().map(|known| (known.name(), known.status())).collect();
        assert_eq!(contract, built);
        assert_eq!(built.len(), ProblemType::ALL.len(), "each type once");
    }

    #[test]
    fn every_type_is_found_by_its_urn() {
        for known in ProblemType::ALL {
            assert!(known.urn().starts_with(URN_PREFIX), "{known:?}");
            assert_eq!(ProblemType::from_urn(known.urn()), Some(known));
            assert_eq!(ProblemType::from_urn(known.name()), None);
        }
        assert_eq!(ProblemType::from_urn("about:blank"), None);
    }

    #[test]
    fn all_lists_every_type_in_order() {
        for (place, known) in ProblemType::ALL.into_iter().enumerate() {
            assert_eq!(known as usize, place, "{known:?}");
        }
        assert_eq!(ProblemType::Internal as usize + 1, ProblemType::ALL.len(), "Internal stays the last variant");
    }

    #[test]
    fn only_busy_statuses_invite_a_retry() {
        for known in ProblemType::ALL {
            let invites = matches!(known.status(), 429 | 500 | 503) || known == ProblemType::KeyInProgress;
            assert_eq!(known.retry_may_help(), invites, "{known:?}");
        }
    }

    #[test]
    fn only_three_types_leave_the_fate_open() {
        let open: Vec<_> = ProblemType::ALL.into_iter().filter(|known| !known.certainly_no_effect()).collect();
        assert_eq!(open, [ProblemType::KeyInProgress, ProblemType::OutcomeUnknown, ProblemType::Internal]);
    }
}
