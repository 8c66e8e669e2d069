//! The roles: what each of them may do.

use holdfast_node_access::{Identity, Role};

/// Who may make a call. Operators may make every call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Permission {
    /// Everybody, without a key.
    Anyone,
    /// Viewers.
    Read,
    /// Shops, viewers, and buyers for their own orders.
    ReadOrders,
    /// Shops, and buyers for their own orders.
    Order,
    /// Shops. That something is paid is the shop's word, never the buyer's.
    Sell,
    /// Operators only.
    Operate,
}

impl Permission {
    /// Whether `identity` may make the call. `buyers.rs` says what a buyer may do within it.
    pub(crate) fn allows(self, identity: &Identity) -> bool {
        match identity {
            Identity::Nobody => self == Self::Anyone,
            Identity::Buyer { .. } => matches!(self, Self::Anyone | Self::ReadOrders | Self::Order),
            Identity::Key { role: Role::Shop, .. } => matches!(self, Self::Anyone | Self::ReadOrders | Self::Order | Self::Sell),
            Identity::Key { role: Role::Viewer, .. } => matches!(self, Self::Anyone | Self::Read | Self::ReadOrders),
            Identity::Key { role: Role::Operator, .. } => true,
        }
    }

    /// Who may make the call, for people.
    pub(crate) fn callers(self) -> &'static str {
        match self {
            Self::Anyone => "everybody",
            Self::Read => "viewers and operators",
            Self::ReadOrders => "shops, viewers and operators, and buyers for their own orders",
            Self::Order => "shops and operators, and buyers for their own orders",
            Self::Sell => "shops and operators",
            Self::Operate => "operators",
        }
    }
}
