//! The replicated level: a version number that fixes which formats a cluster may write and which rules `apply` follows.
//!
//! Three things make it necessary: a restart replays old entries with new code, replicas of two builds apply the same entries, and an old
//! build stops at an entry that it cannot decode. So every new command, request, event, outcome, snapshot section and changed rule belongs
//! to a level. Each level includes the earlier ones. Until the cluster reaches a level, the behaviour of `apply`, the digest and all stored
//! bytes are the same as in the builds that do not know that level.
//!
//! The level starts at 0 and never falls. [`Command::RaiseLevel`](crate::Command::RaiseLevel) raises it. The leader proposes that
//! command when every member offers the new level. From then on, peers and the data directory refuse older builds. No node serves below
//! [`Level::PREVIOUS`], so the rules of lower levels only replay stored entries and read stored data.

mod rules;

use std::fmt;

use serde::{Deserialize, Serialize};

/// A version of the cluster's formats and rules. The constants up to [`Level::NEWEST`] describe what each level adds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Level(pub u16);

impl Level {
    /// The initial level: the formats and rules of version 0.1.0.
    pub const L0_FIRST_RELEASE: Self = Self(0);

    /// From this level on, the state forgets how many units a buyer has bought, once the time `buyer_retention` has passed since the
    /// buyer's last idempotency key expired. It keeps the counts that a SKU with a buyer limit needs. The number of remembered stock
    /// adjustments gets its own limit instead of `max_skus`.
    ///
    /// Orders may have their own hold time, a reference and metadata, and can be returned in parts. SKUs can be removed, have a longest
    /// hold time, and take any visible text as name. Titles and idempotency keys may be longer.
    pub const L1_SHOPS: Self = Self(1);

    /// Members join, are drained, get or lose their vote, and are removed. The state has a [member record](crate::MemberRecords) for each,
    /// with its weight. [`Command::RaiseWithMembers`](crate::Command::RaiseWithMembers) raises the level to this one. That command carries
    /// the first records, because the state does not know the disk ids of the existing members.
    pub const L2_MEMBERS: Self = Self(2);

    /// Operators set an [access policy](crate::Policy), and the audit log records their commands.
    pub const L3_ACCESS: Self = Self(3);

    /// A SKU may have a [waiting line](crate::LineTerms), which serves its buyers in the order of arrival or of a draw.
    pub const L4_LINES: Self = Self(4);

    /// Every unfinished membership change can be reverted, and an operator can accept a gap in history that no node can fill.
    pub const L5_REPAIRS: Self = Self(5);

    /// An order keeps the id of its payment, and history records who ends an order. Nobody can bypass a waiting line or manipulate a draw
    /// without leaving a trace. One buyer may use only a share of the capacity for partial returns and for tickets in a waiting line.
    pub const L6_SAFEGUARDS: Self = Self(6);

    /// A SKU may be a sale, whose capacity, buyer limit, opening hours and waiting line apply to the SKUs under it. A SKU may have
    /// [presales](crate::Presale).
    pub const L7_SALES: Self = Self(7);

    /// The [policy](crate::Policy) may have API keys with the role `merchant`, which an older build would refuse. The rules of `apply` do
    /// not change.
    pub const L8_MERCHANTS: Self = Self(8);

    /// A confirmed order can be cancelled [at any age](crate::OrderOption::Forgotten). Operators [change parameters](crate::ParamsPatch),
    /// retire SKUs and [erase buyers](crate::Erasure). The policy may have API keys that allow only backups, and the state records the
    /// newest backup. Nodes with a cluster secret refuse unencrypted connections from their peers.
    pub const L9_YEARS: Self = Self(9);

    /// A SKU may have a [seating plan](crate::Plan) and, if it is a train, a list of stops. Its orders get seats, and operators can block
    /// seats.
    pub const L10_SEATS: Self = Self(10);

    /// An [erased order](crate::BuyerErasure) keeps its payment and its cancel window, and its units count towards the buyer's limits until
    /// it is cancelled. Before a SKU opens, a late confirm must stay within the limits of the presale in which its order was placed.
    /// Operators can change [the capacities](crate::MoreParams) for seat plans, seat maps and erased orders.
    ///
    /// An order can [replace](crate::OrderOption::Replaces) another or take blocked seats, and a cancel can keep its units off sale. An
    /// order that cannot get adjacent seats gets seats as close together as possible. Operators can [set a stock](crate::SetStock) to an
    /// absolute number, and remove seating plans.
    pub const L11_CHANGES: Self = Self(11);

    /// A replaced order [records a late payment](crate::OrderOption::NewestOrder), a replacement can
    /// [hold for longer](crate::OrderOption::CartBegan), and the audit log [names](crate::OrderOption::Audited) who sold at the box office
    /// or kept returned units off sale. When an order that came from a waiting line is replaced, the buyer's place refers to the new order.
    ///
    /// No order can be exchanged for goods that are past their own closing time, and buyers who wait in a line only for such goods do not
    /// block orders from outside the line. If a replacement is refused, the available units that the refusal reports include those that the
    /// old order would free. A reported shortfall of stock stops late confirms.
    ///
    /// A SKU may have a waiting line before its presales have ended. Presale orders bypass the line, and history records an order's
    /// presale.
    pub const L12_CHAINS: Self = Self(12);

    /// The order log writes a journal, so that a power cut loses no history, and each volume names its cluster and its range. The
    /// audit entry of a drop of history [names the SKUs](crate::OperatorCommand::DropHistoryWith) whose orders the operator agreed to lose.
    ///
    /// The state has [monitors](crate::Monitor). A log file of a backup names the state that it continues, and the audit log has restores.
    ///
    /// A sale can be [paused or called off](crate::Halt), and [put off](crate::OperatorCommand::Postpone). Buyers can be
    /// [barred](crate::OperatorCommand::Bar) from a line, and a removed buyer cannot join the same draw again. Staff can
    /// [enter](crate::Entered) orders that pass rules of a sale. The record of an order has its payment.
    pub const L13_JOURNALS: Self = Self(13);

    /// The state remembers [which cancels belong to a call-off](crate::Inventory::is_in_call_off), and such an order
    /// [records a late payment](crate::OrderOption::InCallOff). Goods that are called off cannot be retired while orders have them, and
    /// buyers who wait only for such goods block nobody. Opening a SKU that was closed during its halt ends only that close.
    ///
    /// A line keeps the turns of those who wait for paused goods, and a presale may get back the time of a pause. Putting a sale off leaves
    /// past times alone. An entered order settles its buyer's place in a line. An imported order can be taken back, and its SKUs keep their
    /// buyers' counts until they sell. The digest covers the names and settings of all SKUs.
    ///
    /// A winner can replace her offer. The best seats of a hall do not strand seats on both sides.
    ///
    /// A line keeps the time and the [tag](crate::OrderOption::Tag) of each join, and a [notice](crate::Notice). A served buyer can be barred.
    pub const L14_REMEDIES: Self = Self(14);

    /// An [outage](crate::OutageReport) stops the clock of every hold, and a postponement that of every offer. A shop can extend a hold
    /// [until a time](crate::OrderOption::Until). A late confirm passes buyers who wait for other goods, and can get
    /// [other seats](crate::OrderOption::Reseat). Staff can [honour](crate::OrderOption::Honour) an expired order.
    ///
    /// History has a [record](crate::RefundDue) of each refund. An opening can [end only a close](crate::OperatorCommand::EndClose).
    ///
    /// A waiting buyer can [change her choices](crate::PlaceChange::Choose). An entered order takes only its own units from her place.
    pub const L15_PAYMENTS: Self = Self(15);

    /// The formats and rules of release 0.9.0.
    pub const L16_DEFAULTS: Self = Self(16);

    /// The newest level that this build knows.
    pub const NEWEST: Self = Self::L16_DEFAULTS;

    /// The level of the previous release, at which a cluster serves while an upgrade lasts. No node serves at a lower one.
    pub const PREVIOUS: Self = Self::L15_PAYMENTS;

    /// Whether this build can apply entries and read snapshots of this level.
    pub fn is_known(self) -> bool {
        self <= Self::NEWEST
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
