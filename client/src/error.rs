//! The five errors of a call, and the refund that a refused confirm names.

use holdfast_api::{Problem, ProblemType, RefundRecord, URN_PREFIX};
use thiserror::Error;

/// Why a call failed. The variant says whether the request had an effect.
#[derive(Debug, Error)]
pub enum ClientError {
    /// A definite refusal: no attempt of this call had an effect, and none will.
    #[error("{0}")]
    Refused(Box<Problem>),
    /// The request was sent, and it may or may not have taken effect. Make the same call again with the same idempotency key to find out.
    #[error("the outcome is unknown: {detail}")]
    Unknown {
        /// The request's idempotency key, if it has one.
        key: Option<String>,
        /// The cluster time, in milliseconds, from which the unanswered attempts can no longer take effect. `None` if there is no such
        /// deadline.
        until_ms: Option<u64>,
        /// The last failure.
        detail: String,
    },
    /// No node could serve the call. No attempt had an effect, and none will. A later call may succeed. After `rate-limited`, the
    /// problem's `retry_after_ms` says when.
    #[error("nothing was done: {detail}")]
    Unavailable {
        /// The last problem that a node answered, if any.
        problem: Option<Box<Problem>>,
        /// The last failure.
        detail: String,
    },
    /// The answer does not follow the contract. A request that changes something may have taken effect.
    #[error("the answer breaks the contract: {detail}")]
    Protocol {
        /// What is wrong with it.
        detail: String,
    },
    /// The call is invalid. Nothing was sent.
    #[error("{detail}")]
    Usage {
        /// What is wrong with it.
        detail: String,
    },
}

/// Why [`Orders::settle`](crate::Orders::settle) or [`Orders::honour`](crate::Orders::honour) has failed.
#[derive(Debug, Error)]
#[error("{error}")]
#[non_exhaustive]
pub struct ConfirmError {
    /// The error that a plain confirm returns.
    pub error: ClientError,
    /// The refund that is due: of the refused payment, or of the order to honour.
    pub refund: Option<Box<RefundRecord>>,
}

impl From<ConfirmError> for ClientError {
    fn from(failed: ConfirmError) -> Self {
        failed.error
    }
}

impl ClientError {
    /// The problem that a node answered, if the error has one.
    pub fn problem(&self) -> Option<&Problem> {
        match self {
            Self::Refused(problem) | Self::Unavailable { problem: Some(problem), .. } => Some(problem),
            _ => None,
        }
    }

    /// The name of its problem's type, such as `sold-out` or `seat-taken`, also if this build does not know the type.
    pub fn code(&self) -> Option<&str> {
        self.problem().and_then(|problem| problem.urn.strip_prefix(URN_PREFIX))
    }

    /// Whether the payment of a refused confirm has bought nothing. Its [record](crate::Refunds) says what to refund. After any other error
    /// the order may have been confirmed.
    pub fn refund_required(&self) -> bool {
        matches!(self, Self::Refused(problem) if problem.refund_required == Some(true))
    }

    /// Whether a confirm was refused because the same payment confirmed the order earlier, and the order has since been replaced or
    /// cancelled. Do not refund the payment, and do not confirm again.
    pub fn is_payment_settled(&self) -> bool {
        matches!(self, Self::Refused(problem) if problem.refund_required == Some(false))
    }

    /// Whether a cancel was refused only because the order is older than the cluster's cancel window.
    pub fn is_too_old(&self) -> bool {
        matches!(self, Self::Refused(problem)
            if problem.kind() == Some(ProblemType::UnknownOrder) && problem.pointer.as_deref() == Some("/any_age"))
    }

    /// Whether the call certainly had no effect and will have none.
    pub fn certainly_no_effect(&self) -> bool {
        match self {
            Self::Refused(_) | Self::Unavailable { .. } | Self::Usage { .. } => true,
            Self::Unknown { .. } | Self::Protocol { .. } => false,
        }
    }
}
