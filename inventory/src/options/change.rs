//! The order options for *changes*: replacing an order, selling blocked (house) seats, and keeping returned units off sale.

use serde::{Deserialize, Serialize};

use super::{OrderOption, OrderOptions};
use crate::{Content, LogIndex, NodeId, Order, OrderLines, OrderRef, Seated, Seats, Stamp, Status, Who};

/// Maximum number of [changes](OrderOptions::is_change) that one entry processes. The limit exists because a change may write 72
/// events, whereas any other request writes at most four.
pub const MAX_CHANGES: usize = 128;

/// The content of an order that is to be replaced, as the proposing node has read it. The serialized layout is frozen: never add a
/// field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Former {
    /// The buyer's name.
    pub buyer: Box<str>,
    /// SKUs and units.
    pub lines: OrderLines,
    /// The seats of the order's lines.
    pub seats: Seats,
    /// Stamp of acceptance.
    pub created: Stamp,
    /// The node that admitted the order.
    pub node: NodeId,
    /// Set if the state may have forgotten the order: the index that the node had applied before it read the order, and the status that it
    /// read. These are the fields of [`OrderOption::Forgotten`].
    pub forgotten: Option<(LogIndex, Status)>,
}

impl Former {
    /// Builds the option that describes `order` as the order to replace.
    pub fn option(order: &Order, seats: &[Seated], forgotten: Option<(LogIndex, Status)>) -> OrderOption {
        let Order { buyer, lines, created, node, .. } = order;
        let former = Self { buyer: (**buyer).into(), lines: lines.clone(), seats: seats.into(), created: *created, node: *node, forgotten };
        OrderOption::Former(former.into())
    }

    /// The content and options that a request to release or cancel this order would carry.
    pub(crate) fn as_step(&self) -> (Content<'_>, OrderOptions) {
        let mut options: OrderOptions =
            self.forgotten.map(|(read_at, status)| OrderOption::Forgotten { read_at, status }).into_iter().collect();
        options.set_seats(&self.seats);
        (Content { buyer: (&*self.buyer).into(), lines: self.lines.clone(), created: self.created, node: self.node }, options)
    }
}

impl OrderOption {
    /// Whether this option links an order to the one that it replaces or that replaced it.
    pub fn is_link(&self) -> bool {
        matches!(self, Self::Replaces(_) | Self::ReplacedBy(_))
    }
}

impl OrderOptions {
    /// Whether these options replace an order, take house seats, keep returned units off sale, let staff enter, honour or take back an
    /// order, or belong to a catch-up.
    #[inline]
    pub fn is_change(&self) -> bool {
        use OrderOption::{Entered, Former, Honour, House, HouseSeats, Pending, Repeats, Replaces, TakeBack, WriteOff};
        self.iter().any(|option| {
            matches!(
                option,
                Replaces(_) | Former(_) | House | HouseSeats(_) | WriteOff | Entered(_) | TakeBack(_) | Honour(_) | Pending(_) | Repeats(_)
            )
        })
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

    /// See [`OrderOption::HouseSeats`]. Empty without that option.
    pub fn house_seats(&self) -> &[Seated] {
        self.iter().find_map(|option| if let OrderOption::HouseSeats(seats) = option { Some(&**seats) } else { None }).unwrap_or_default()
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
