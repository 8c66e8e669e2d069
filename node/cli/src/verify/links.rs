//! Checks the links between a running node's orders: a replaced order and its replacement must name each other.

use std::collections::HashMap;

use holdfast_client::api::{OrderInfo, OrderStatus};

/// Checks `replaces` and `replaced_by` in a list of orders. The list is newest first, so a replacement precedes the order it replaced.
#[derive(Default)]
pub(super) struct Links {
    /// Maps the id of each replaced order that is still to come in the list to the id of its replacement.
    successors: HashMap<String, String>,
    /// The first wrong link, in words.
    fault: Option<String>,
    /// An error message for the first replaced order whose replacement is not in the list.
    missing: Option<String>,
}

impl Links {
    pub(super) fn add(&mut self, order: &OrderInfo) {
        let (id, has_ended) = (&order.id, matches!(order.status, OrderStatus::Released | OrderStatus::Cancelled));
        match (self.successors.remove(id), &order.replaced_by) {
            (Some(new), named) if Some(&new) != named.as_ref() => {
                self.note(format!("the order {new} replaces {id}, which does not name it"));
            }
            (_, Some(new)) if !has_ended => self.note(format!("the order {id} is {}, although {new} has replaced it", order.status)),
            (None, Some(new)) => _ = self.missing.get_or_insert(format!("the order {id} is replaced by {new}, which does not name it")),
            _ => {}
        }
        // A pending exchange has replaced nothing.
        if let Some(old) = order.replaces.as_ref().filter(|_| !order.pending_exchange)
            && let Some(other) = self.successors.insert(old.clone(), id.clone())
        {
            self.note(format!("the orders {id} and {other} both replace {old}"));
        }
    }

    fn note(&mut self, fault: String) {
        self.fault.get_or_insert(fault);
    }

    /// Describes the first broken link, if there is one. A missing replacement is no error if history has gaps.
    pub(super) fn fault(self, has_gaps: bool) -> Option<String> {
        self.fault.or(self.missing.filter(|_| !has_gaps))
    }
}

#[cfg(test)]
mod tests {
    use OrderStatus::{Cancelled, Confirmed};
    use holdfast_client::api::Time;

    use super::*;

    fn fault(orders: &[(&str, OrderStatus, &str, &str)], has_gaps: bool) -> Option<String> {
        let (mut links, link) = (Links::default(), |id: &str| (!id.is_empty()).then(|| id.to_owned()));
        for (id, status, replaces, replaced_by) in orders {
            let mut order = OrderInfo::new((*id).into(), *status, "ann".into(), Vec::new(), Time(0), 1, 7);
            (order.replaces, order.replaced_by) = (link(replaces), link(replaced_by));
            links.add(&order);
        }
        links.fault(has_gaps)
    }

    #[test]
    fn a_replaced_order_has_ended_and_has_one_successor_that_names_it() {
        let (new, old) = (("b", Confirmed, "a", ""), ("a", Cancelled, "", "b"));
        assert_eq!([fault(&[new, old], false), fault(&[new], false), fault(&[old], true)], [None, None, None]);
        assert!(fault(&[old], false).unwrap().contains("a is replaced by b, which does not"));
        assert!(fault(&[new, ("a", Cancelled, "", "")], true).unwrap().contains("b replaces a, which does not"));
        assert!(fault(&[new, ("a", Confirmed, "", "b")], true).unwrap().contains("a is confirmed, although"));
        assert!(fault(&[("c", Confirmed, "a", ""), new, old], true).unwrap().contains("both replace a"));
    }
}
