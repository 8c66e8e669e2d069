//! The options that change what is sold: replacing an order, selling house seats, and keeping a return off sale.

use serde::{Deserialize, Serialize};

use super::{OrderOption, OrderOptions};
use crate::{Content, Lines, LogIndex, NodeId, Order, OrderRef, Seated, Seats, Stamp, Status, Who};

/// Most [changes](OrderOptions::is_change) that one entry judges. Each may write 71 events, and any other request four.
pub const MAX_CHANGES: usize = 128;

/// An order that is to be replaced, as a node has read it. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Former {
    /// The buyer's name.
    pub buyer: Box<str>,
    /// SKUs and units.
    #[serde(deserialize_with = "crate::cautious::list")]
    pub lines: Lines,
    /// The seats of these lines.
    pub seats: Seats,
    /// Stamp of acceptance.
    pub created: Stamp,
    /// Node that admitted it.
    pub node: NodeId,
    /// For a replacement at any age: the fields of [`OrderOption::Forgotten`].
    pub forgotten: Option<(LogIndex, Status)>,
}

impl Former {
    /// The option for this order.
    pub fn option(order: &Order, seats: &[Seated], forgotten: Option<(LogIndex, Status)>) -> OrderOption {
        let Order { buyer, lines, created, node, .. } = order;
        let former = Self { buyer: (**buyer).into(), lines: lines.clone(), seats: seats.into(), created: *created, node: *node, forgotten };
        OrderOption::Former(former.into())
    }

    /// The content and the options that a release or a cancel of the order would have.
    pub(crate) fn as_step(&self) -> (Content<'_>, OrderOptions) {
        let mut options: OrderOptions =
            self.forgotten.map(|(read_at, status)| OrderOption::Forgotten { read_at, status }).into_iter().collect();
        options.set_seats(&self.seats);
        (Content { buyer: (&*self.buyer).into(), lines: self.lines.clone(), created: self.created, node: self.node }, options)
    }
}

impl OrderOption {
    /// Whether it links an order to the one before or after it in its chain.
    pub fn is_link(&self) -> bool {
        matches!(self, Self::Replaces(_) | Self::ReplacedBy(_))
    }
}

impl OrderOptions {
    /// Whether they replace an order, take house seats or keep a return off sale.
    #[inline]
    pub fn is_change(&self) -> bool {
        self.iter()
            .any(|option| matches!(option, OrderOption::Replaces(_) | OrderOption::Former(_) | OrderOption::House | OrderOption::WriteOff))
    }

    /// See [`OrderOption::Replaces`].
    pub fn replaces(&self) -> Option<OrderRef> {
        self.iter().find_map(|option| if let OrderOption::Replaces(order) = option { Some(*order) } else { None })
    }

    /// See [`OrderOption::Former`].
    pub fn former(&self) -> Option<&Former> {
        self.iter().find_map(|option| if let OrderOption::Former(former) = option { Some(&**former) } else { None })
    }

    /// See [`OrderOption::ReplacedBy`].
    pub fn replaced_by(&self) -> Option<OrderRef> {
        self.iter().find_map(|option| if let OrderOption::ReplacedBy(order) = option { Some(*order) } else { None })
    }

    /// See [`OrderOption::House`].
    pub fn is_house(&self) -> bool {
        self.iter().any(|option| *option == OrderOption::House)
    }

    /// See [`OrderOption::WriteOff`].
    pub fn writes_off(&self) -> bool {
        self.iter().any(|option| *option == OrderOption::WriteOff)
    }

    /// See [`OrderOption::NewestOrder`].
    pub fn newest_order(&self) -> Option<OrderRef> {
        self.iter().find_map(|option| if let OrderOption::NewestOrder(order) = option { Some(*order) } else { None })
    }

    /// See [`OrderOption::CartBegan`].
    pub fn cart_began(&self) -> Option<Stamp> {
        self.iter().find_map(|option| if let OrderOption::CartBegan(stamp) = option { Some(*stamp) } else { None })
    }

    /// See [`OrderOption::Audited`].
    pub fn audited(&self) -> Option<&Who> {
        self.iter().find_map(|option| if let OrderOption::Audited(who) = option { Some(who) } else { None })
    }
}
