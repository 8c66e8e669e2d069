//! Why a change of the policy is refused.

use holdfast_api::ProblemType;
use holdfast_api::limits::{MAX_BUYER_BYTES, MAX_PUZZLE_BITS, MAX_RATE_ORDERS, MAX_RATE_SECONDS, MAX_STANDING_SKUS};
use thiserror::Error;

use crate::Role;
use crate::key_name::BadName;
use crate::limits::{MAX_GRACE, MAX_KEYS, MAX_REFUSED_BUYERS, MAX_REFUSED_BYTES};

/// Why a change of the policy is refused. The texts are for people.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[allow(missing_docs, reason = "the message of each variant explains it")]
pub enum PolicyRefusal {
    #[error("This node has no access secret. Make one with `holdfast access init`, and name it in `access.secret_file` on every node.")]
    NoSecret,
    #[error("This node has another access secret than the cluster. Copy the file from another node.")]
    OtherSecret,
    #[error("This node has an access secret that was replaced, and such a one is never taken again. Ask a node that has a new one.")]
    ReplacedSecret,
    #[error("This node always asks for keys. Only a node that listens on loopback, and has no `access.required`, can serve without them.")]
    KeysRequired,
    #[error("The name is not valid: {0}.")]
    Name(#[from] BadName),
    #[error("\"root\" is the name of the keys that `holdfast key root` makes. Choose another one.")]
    Reserved,
    #[error("{name} has a key with the role {role}. Choose another name, or revoke that key first.")]
    Exists { name: String, role: Role },
    #[error("No key is called {name}. `holdfast key list` shows all keys.")]
    Unknown { name: String },
    #[error("The cluster has {MAX_KEYS} keys, which is the most.")]
    TooManyKeys,
    #[error("A replaced key may stay valid for {} days at most.", MAX_GRACE.as_secs() / 86_400)]
    Grace,
    #[error("A buyer's id has 1 to {MAX_BUYER_BYTES} visible ASCII characters.")]
    Buyer,
    #[error("At most {MAX_REFUSED_BUYERS} buyers can be refused.")]
    TooManyBuyers,
    #[error("The ids of the refused buyers may have {MAX_REFUSED_BYTES} bytes together.")]
    TooManyBuyerBytes,
    #[error("A rate has 1 to {MAX_RATE_ORDERS} orders in 1 to {MAX_RATE_SECONDS} seconds.")]
    Rate { at: &'static str },
    #[error("A puzzle has 1 to {MAX_PUZZLE_BITS} bits.")]
    Puzzle,
    #[error("At most {MAX_STANDING_SKUS} SKUs may ask for a standing.")]
    TooManyStandings,
}

impl PolicyRefusal {
    /// The problem type of the answer.
    pub fn kind(&self) -> ProblemType {
        match self {
            Self::NoSecret | Self::OtherSecret | Self::ReplacedSecret => ProblemType::NoAccessSecret,
            Self::Exists { .. } => ProblemType::KeyExists,
            Self::Unknown { .. } => ProblemType::UnknownKey,
            _ => ProblemType::Malformed,
        }
    }

    /// The part of the request that is wrong.
    pub fn pointer(&self) -> Option<&'static str> {
        match self {
            Self::Name(_) | Self::Reserved => Some("/name"),
            Self::KeysRequired => Some("/mode"),
            Self::Grace => Some("/grace_ms"),
            Self::Buyer | Self::TooManyBuyers | Self::TooManyBuyerBytes => Some("/refuse_buyers"),
            Self::Rate { at } => Some(at),
            Self::Puzzle => Some("/puzzle_bits"),
            Self::TooManyStandings => Some("/standing"),
            Self::TooManyKeys => Some(""),
            Self::NoSecret | Self::OtherSecret | Self::ReplacedSecret | Self::Exists { .. } | Self::Unknown { .. } => None,
        }
    }
}
