//! Spreads blocking work over several threads. A simulation has one thread, and does the same work in order.

/// Runs `other` on a thread of its own and `own` on this one. Passes a panic of either on.
#[cfg(not(feature = "simulation"))]
pub(crate) fn both<A: Send, B>(other: impl FnOnce() -> A + Send, own: impl FnOnce() -> B) -> (A, B) {
    std::thread::scope(|scope| {
        let other = scope.spawn(other);
        let own = own();
        (other.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)), own)
    })
}

#[cfg(feature = "simulation")]
pub(crate) fn both<A: Send, B>(other: impl FnOnce() -> A + Send, own: impl FnOnce() -> B) -> (A, B) {
    (other(), own())
}

/// Passes the `items` to `take`, while another thread produces up to `most` of them in advance. Items that were produced but that `take`
/// does not consume are lost.
#[cfg(not(feature = "simulation"))]
pub(crate) fn ahead<T: Send, R>(
    mut items: impl Iterator<Item = T> + Send,
    most: usize,
    take: impl FnOnce(&mut dyn Iterator<Item = T>) -> R,
) -> R {
    let (made, taken) = std::sync::mpsc::sync_channel(most);
    both(move || items.all(|item| made.send(item).is_ok()), move || take(&mut taken.into_iter())).1
}

#[cfg(feature = "simulation")]
pub(crate) fn ahead<T: Send, R>(
    mut items: impl Iterator<Item = T> + Send,
    _: usize,
    take: impl FnOnce(&mut dyn Iterator<Item = T>) -> R,
) -> R {
    take(&mut items)
}

#[cfg(all(test, not(feature = "simulation")))]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[test]
    fn both_run_at_the_same_time() {
        let met = Barrier::new(2);
        assert_eq!(both(|| (met.wait(), 1).1, || (met.wait(), 2).1), (1, 2));
    }

    #[test]
    fn items_come_in_order_and_only_a_few_are_made_in_vain() {
        assert!(ahead(0..100, 4, |items| items.eq(0..100)));
        let mut endless = 0..;
        assert_eq!(ahead(&mut endless, 4, |items| items.nth(9)), Some(9));
        assert!(endless.start <= 10 + 4 + 1, "{endless:?}");
    }
}
