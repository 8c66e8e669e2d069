//! Checks the links between replaced orders and their replacements, using only the order log.
//!
//! One step ends the old order and accepts the new one. So the two events in which the orders name each other are in one log entry, and no
//! event of another replacement lies between them.

use holdfast_inventory::{EventKind, OrderRef, Status};

/// Validates that each replaced order and its replacement name each other, and counts these pairs.
#[derive(Debug, Default)]
pub(super) struct Links {
    /// The order that the last event released or cancelled.
    ended: Option<OrderRef>,
    /// A replaced order and its replacement, until the replacement's event names the replaced order too.
    open: Option<(OrderRef, OrderRef)>,
    count: u64,
}

impl Links {
    /// Processes the next event of the order log. The error text completes a sentence that the caller begins.
    pub(super) fn follow(&mut self, event: &EventKind) -> Result<(), &'static str> {
        let ended = self.ended.take();
        match event {
            EventKind::Changed { order, status: Status::Released | Status::Cancelled, .. } => self.ended = Some(*order),
            EventKind::Annotated { order, options } => {
                if let Some(new) = options.replaced_by() {
                    self.count()?;
                    ended.filter(|ended| ended == order).ok_or("an order is replaced, and does not end")?;
                    self.open = Some((*order, new));
                }
                if let Some(old) = options.replaces() {
                    self.open.take().filter(|link| *link == (old, *order)).ok_or("an order replaces one that does not name it")?;
                    self.count += 1;
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// The number of replaced orders so far.
    pub(super) fn count(&self) -> Result<u64, &'static str> {
        self.open.map_or(Ok(self.count), |_| Err("an order is replaced by one that does not name it"))
    }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::{LogIndex, OrderOption};

    use super::*;

    #[test]
    fn a_link_needs_an_ended_order_and_both_its_halves() {
        let [old, new, other] = [0, 1, 2].map(|position| OrderRef { index: LogIndex(7), position });
        let end = EventKind::Changed { order: old, status: Status::Cancelled, content: None };
        let note = |order, option: OrderOption| EventKind::Annotated { order, options: option.into() };
        let (forwards, backwards) = (note(old, OrderOption::ReplacedBy(new)), note(new, OrderOption::Replaces(old)));
        let count = |events: &[&EventKind]| {
            let mut links = Links::default();
            events.iter().try_for_each(|event| links.follow(event)).and_then(|()| links.count()).ok()
        };
        assert_eq!(count(&[&end, &forwards, &backwards]), Some(1));
        assert_eq!(count(&[&end, &forwards]), None);
        assert_eq!(count(&[&end, &backwards]), None);
        assert_eq!(count(&[&forwards, &backwards]), None);
        assert_eq!(count(&[&end, &forwards, &note(other, OrderOption::Replaces(old))]), None);
        assert_eq!(count(&[&end, &forwards, &backwards, &note(other, OrderOption::Replaces(old))]), None);
    }
}
