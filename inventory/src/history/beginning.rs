//! Why an order began.

use crate::{BY_THE_LINE, Entered, KeyHash, NodeId, OrderOptions, OrderRef};

/// Why an order began.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(test, derive(PartialEq))]
pub enum Beginning {
    /// It is the first order of its chain of replacements.
    New(Origin),
    /// It took the place of this order, which ended in the same step.
    Replacement(OrderRef, Origin),
}

/// The way by which an order came in.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(test, derive(PartialEq))]
pub enum Origin {
    /// A shop or a buyer placed it.
    Shop,
    /// A waiting line made it, or it replaced an offer of that line.
    WaitingLine,
    /// Staff sold it.
    BoxOffice,
    /// Staff imported it from another system, under this [id](Entered::import).
    Import(KeyHash),
}

impl Beginning {
    /// `node` is the order's [node](crate::Order::node). `options` include the annotation of its acceptance.
    pub fn of(node: NodeId, options: &OrderOptions) -> Self {
        let origin = Origin::of(node, options);
        options.replaces().map_or(Self::New(origin), |old| Self::Replacement(old, origin))
    }
}

impl Origin {
    /// The part of [`Beginning::of`] that a replacement does not change.
    pub fn of(node: NodeId, options: &OrderOptions) -> Self {
        match options.entered() {
            Some(Entered { import: Some(id), .. }) => Self::Import(*id),
            Some(Entered { import: None, .. }) => Self::BoxOffice,
            None if node == BY_THE_LINE => Self::WaitingLine,
            None => Self::Shop,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{LogIndex, OrderOption};

    #[test]
    fn an_order_of_any_origin_may_be_a_replacement() {
        let old = OrderRef { index: LogIndex(7), position: 0 };
        let entered = |import| OrderOptions::from(OrderOption::from(Entered { import, ..Entered::default() }));
        for (node, mut options, origin) in [
            (NodeId(1), OrderOptions::NONE, Origin::Shop),
            (BY_THE_LINE, OrderOptions::NONE, Origin::WaitingLine),
            (NodeId(1), entered(None), Origin::BoxOffice),
            (NodeId(1), entered(Some(KeyHash(5))), Origin::Import(KeyHash(5))),
        ] {
            assert_eq!(Beginning::of(node, &options), Beginning::New(origin));
            options.set(OrderOption::Replaces(old));
            assert_eq!(Beginning::of(node, &options), Beginning::Replacement(old, origin));
        }
    }
}
