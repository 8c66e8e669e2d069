//! Delivers the Desk's answers to the handlers that wait for them.

use std::sync::{Arc, Mutex};

use holdfast_inventory::desk::Answer;
use holdfast_node_http::port::Answered;
use holdfast_node_process::locks::locked;
use tokio::sync::oneshot;

/// Where the answer to a request goes.
#[derive(Debug)]
pub(crate) enum Waiter {
    /// The handler of a single request.
    One(oneshot::Sender<Answered>),
    /// One request of a batch call, with its position in that call. The call's handler is woken once, by the last answer.
    OfMany(usize, Arc<Many>),
}

impl Waiter {
    /// Delivers the answer. If the client has disconnected, the answer is dropped, and the request stays in effect.
    pub(crate) fn answer(self, answer: Answered) {
        match self {
            Waiter::One(sender) => drop(sender.send(answer)),
            Waiter::OfMany(index, many) => many.put(index, answer),
        }
    }
}

/// Collects the answers of a batch call.
#[derive(Debug)]
pub(crate) struct Many {
    inner: Mutex<ManyInner>,
}

#[derive(Debug)]
struct ManyInner {
    answers: Vec<Answered>,
    missing: usize,
    done: Option<oneshot::Sender<Vec<Answered>>>,
}

impl Many {
    /// Collects `count` answers, at least 1. Each position must have exactly one [`Waiter`].
    pub(crate) fn new(count: usize) -> (Arc<Self>, oneshot::Receiver<Vec<Answered>>) {
        let (done, receiver) = oneshot::channel();
        let inner = ManyInner { answers: vec![Answered::from(Answer::OutcomeUnknown); count], missing: count, done: Some(done) };
        (Arc::new(Self { inner: Mutex::new(inner) }), receiver)
    }

    fn put(&self, index: usize, answer: Answered) {
        let mut inner = locked(&self.inner);
        inner.answers[index] = answer;
        inner.missing -= 1;
        if inner.missing == 0
            && let Some(done) = inner.done.take()
        {
            drop(done.send(std::mem::take(&mut inner.answers)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_batch_is_answered_once_and_in_order() {
        let (many, receiver) = Many::new(2);
        Waiter::OfMany(1, Arc::clone(&many)).answer(Answer::Draining.into());
        Waiter::OfMany(0, many).answer(Answer::Stale.into());
        assert_eq!(receiver.await.expect("answered"), [Answer::Stale, Answer::Draining].map(Answered::from));
    }
}
