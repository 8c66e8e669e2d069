//! Spreads the blocking work of a start over several threads. A simulation has one thread, and does the same work in order.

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

#[cfg(all(test, not(feature = "simulation")))]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[test]
    fn both_run_at_the_same_time() {
        let met = Barrier::new(2);
        assert_eq!(both(|| (met.wait(), 1).1, || (met.wait(), 2).1), (1, 2));
    }
}
