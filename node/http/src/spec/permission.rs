//! The roles: what each of them may do.

use holdfast_node_access::{Identity, Role};

/// Who may make a call. Operators may make every call that does not need a buyer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Permission {
    /// Everybody may call, even without an API key.
    Anyone,
    /// Viewers may call.
    Read,
    /// Viewers and API keys with the role `backup` may call.
    ReadCluster,
    /// Viewers and merchants may call.
    ReadSales,
    /// Viewers, merchants and door staff may call.
    Browse,
    /// Shops, viewers and merchants may call. Buyers may call for their own orders.
    ReadOrders,
    /// Shops, viewers and merchants may call.
    ReadRefunds,
    /// Like `ReadOrders`, and door staff may call too. `gate/door.rs` restricts their searches.
    FindOrders,
    /// Shops may call. Buyers may call for their own orders.
    Order,
    /// Shops may call. Buyers may call for their own orders. Merchants and door staff may only place orders that are confirmed at once.
    Place,
    /// Merchants and door staff may call.
    Enter,
    /// Shops and merchants may call. Buyers may call for their own orders.
    Release,
    /// Shops may call. Buyers may not, because a buyer must never declare an order paid.
    Sell,
    /// Shops and merchants may call.
    Cancel,
    /// Merchants may call.
    Manage,
    /// API keys with the role `backup` may call.
    Backup,
    /// Only operators may call.
    Operate,
    /// Only buyers may call. They need a token even in the modes `open` and `observe`, because the call reads the buyer's id from it.
    Buyer,
}

impl Permission {
    /// Whether `identity` may make the call. `gate/buyers.rs` further restricts what a buyer may request.
    pub(crate) fn allows(self, identity: &Identity) -> bool {
        self == Self::Anyone
            || match identity {
                Identity::Buyer { .. } => self.allows_buyers(),
                Identity::Key { role: Role::Shop, .. } => {
                    matches!(
                        self,
                        Self::ReadOrders
                            | Self::ReadRefunds
                            | Self::FindOrders
                            | Self::Order
                            | Self::Place
                            | Self::Release
                            | Self::Sell
                            | Self::Cancel
                    )
                }
                Identity::Key { role: Role::Viewer, .. } => {
                    matches!(
                        self,
                        Self::Read
                            | Self::ReadCluster
                            | Self::ReadSales
                            | Self::Browse
                            | Self::ReadOrders
                            | Self::ReadRefunds
                            | Self::FindOrders
                    )
                }
                Identity::Key { role: Role::Merchant, .. } => {
                    matches!(
                        self,
                        Self::ReadSales
                            | Self::Browse
                            | Self::ReadOrders
                            | Self::ReadRefunds
                            | Self::FindOrders
                            | Self::Place
                            | Self::Release
                            | Self::Cancel
                            | Self::Enter
                            | Self::Manage
                    )
                }
                Identity::Key { role: Role::Door, .. } => matches!(self, Self::Browse | Self::FindOrders | Self::Place | Self::Enter),
                Identity::Key { role: Role::Backup, .. } => matches!(self, Self::Backup | Self::ReadCluster),
                Identity::Key { role: Role::Operator, .. } => self != Self::Buyer,
                Identity::Nobody | Identity::Key { .. } => false,
            }
    }

    /// Whether a buyer's token may make the call.
    pub(crate) fn allows_buyers(self) -> bool {
        matches!(self, Self::ReadOrders | Self::FindOrders | Self::Order | Self::Place | Self::Release | Self::Buyer)
    }

    /// Describes who may make the call, for messages and the manual.
    pub(crate) fn callers(self) -> &'static str {
        match self {
            Self::Anyone => "everybody",
            Self::Read => "viewers and operators",
            Self::ReadCluster => "viewers, operators and the role backup",
            Self::ReadSales => "viewers, merchants and operators",
            Self::Browse => "viewers, merchants, door staff and operators",
            Self::ReadOrders => "shops, viewers, merchants and operators, and buyers for their own orders",
            Self::ReadRefunds => "shops, viewers, merchants and operators",
            Self::FindOrders => "shops, viewers, merchants, door staff and operators, and buyers for their own orders",
            Self::Order => "shops and operators, and buyers for their own orders",
            Self::Place => "shops and operators, buyers for their own orders, and merchants and door staff with confirm",
            Self::Enter => "merchants, door staff and operators",
            Self::Release => "shops, merchants and operators, and buyers for their own orders",
            Self::Sell => "shops and operators",
            Self::Cancel => "shops, merchants and operators",
            Self::Manage => "merchants and operators",
            Self::Backup => "operators and the role backup",
            Self::Operate => "operators",
            Self::Buyer => "buyers with a token",
        }
    }
}
