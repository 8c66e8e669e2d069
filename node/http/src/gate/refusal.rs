//! Why the gate refuses a request. No message contains any part of the credential.

use holdfast_api::ProblemType;
use holdfast_node_access::{BadSignature, Identity, Refused, Role};

use crate::port::Unavailable;
use crate::reply::Reply;
use crate::reply::problem::of_unavailable;
use crate::spec::Permission;

/// Why a request is refused.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Refusal {
    /// The call needs a key.
    NoKey(Permission),
    /// The key or token is not valid.
    Credential(Refused),
    /// The signature is not valid.
    Signature(BadSignature),
    /// The token's standing is below the minimum of a SKU.
    Standing,
    /// The caller's role may not make the call. Holds the required permission, and a description of the caller's credential.
    Role(Permission, &'static str),
    /// The request needs a shop's key. The text describes what was requested.
    ShopsOnly(&'static str),
    /// The request is for an entered order, which needs a key of the role merchant, door or operator.
    StaffOnly,
    /// The request goes beyond what door staff may do. The text says how.
    NotAtDoor(&'static str),
    /// A buyer tries to list another buyer's orders, or to place an order in another buyer's name.
    OtherBuyer,
    /// A buyer accesses another buyer's order. The response is the same as for an unknown order.
    OthersOrder,
    /// No majority has confirmed lately that this node's policy is current.
    NoReadIndex,
    /// Other nodes may serve the request, but this one listens off loopback. The text says what the operator must do.
    AwaitsKeys(&'static str),
}

impl Refusal {
    /// The refusal for a caller that lacks the permission `may`.
    pub(super) fn of(identity: &Identity, may: Permission) -> Self {
        match identity {
            Identity::Nobody => Self::NoKey(may),
            Identity::Buyer { .. } => Self::Role(may, "a buyer's token"),
            Identity::Key { role: Role::Shop, .. } => Self::Role(may, "a shop's key"),
            Identity::Key { role: Role::Viewer, .. } => Self::Role(may, "a viewer's key"),
            Identity::Key { role: Role::Merchant, .. } => Self::Role(may, "a merchant's key"),
            Identity::Key { role: Role::Door, .. } => Self::Role(may, "a door key"),
            Identity::Key { role: Role::Backup, .. } => Self::Role(may, "a key for backups"),
            Identity::Key { .. } => Self::Role(may, "an operator's key"),
        }
    }

    /// The label under which the metric `access_refusals` counts this refusal.
    pub(super) fn label(self) -> &'static str {
        match self {
            Self::NoKey(_) => "no-key",
            Self::Credential(_) => "invalid-key",
            Self::Role(..) | Self::ShopsOnly(_) | Self::StaffOnly | Self::NotAtDoor(_) => "role",
            Self::OtherBuyer | Self::OthersOrder => "other-buyer",
            Self::Signature(_) => "signature",
            Self::Standing => "standing",
            Self::NoReadIndex | Self::AwaitsKeys(_) => "stale",
        }
    }

    /// Describes the refusal for an operator who is trying out mode `observe`.
    pub(super) fn reason(self) -> String {
        match self {
            Self::NoKey(_) => "no key".to_owned(),
            Self::Credential(refused) => refused.to_string(),
            Self::Signature(bad) => bad.to_string(),
            Self::Standing => "a SKU asks for a higher standing".to_owned(),
            Self::Role(_, has) => format!("{has} does not allow it"),
            Self::ShopsOnly(what) => format!("{what} needs a shop's key"),
            Self::StaffOnly => "an entered order needs the key of a merchant, door staff or an operator".to_owned(),
            Self::NotAtDoor(_) => "a door key does not allow it".to_owned(),
            Self::OtherBuyer | Self::OthersOrder => "a buyer's token, and the order of another buyer".to_owned(),
            Self::NoReadIndex => "no proof that the policy is current".to_owned(),
            Self::AwaitsKeys(why) => why.to_owned(),
        }
    }

    /// The problem to send to the caller.
    pub(crate) fn reply(self) -> Reply {
        match self {
            Self::NoKey(may) => {
                let detail =
                    format!("This call is for {}. Send the key or token in the header Authorization, after \"Bearer \".", may.callers());
                Reply::new(ProblemType::Unauthorized, detail)
            }
            Self::Credential(refused) if refused.is_nodes_fault() => Reply::new(ProblemType::Stale, refused.to_string()),
            Self::Credential(refused) => Reply::new(ProblemType::Unauthorized, refused.to_string()),
            Self::Signature(bad) => Reply::new(ProblemType::SignatureInvalid, bad.to_string()),
            Self::Standing => {
                Reply::new(ProblemType::Forbidden, "A SKU of the order asks for a higher standing than the buyer's token has.")
            }
            Self::Role(may, has) => {
                Reply::new(ProblemType::Forbidden, format!("This call is for {}. The request has {has}.", may.callers()))
            }
            Self::ShopsOnly(what) => {
                Reply::new(ProblemType::Forbidden, format!("{what} needs a shop's key. Let the shop's server send this request."))
            }
            Self::StaffOnly => Reply::new(
                ProblemType::Forbidden,
                "Only staff may override a rule, import an order, or name a payment while placing it. A shop names the payment in its \
                 confirm. In a cluster that asks for no keys, staff send the order to the admin listener.",
            ),
            Self::NotAtDoor(detail) => Reply::new(ProblemType::Forbidden, detail),
            Self::OtherBuyer => {
                Reply::new(ProblemType::Forbidden, "The token is that of another buyer. A buyer places and sees only orders of their own.")
            }
            Self::OthersOrder => Reply::unknown_order(),
            Self::AwaitsKeys(why) => Reply::new(ProblemType::Stale, format!("Not ready: {why}.")),
            Self::NoReadIndex => of_unavailable(Unavailable::Stale),
        }
    }
}
