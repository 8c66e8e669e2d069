//! One connection: reads answers, and reconnects when it is lost.

use std::future::{Future as _, poll_fn};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::Instant;

use tokio::io::{AsyncRead as _, ReadBuf};
use tokio::time::{Sleep, sleep, sleep_until};

use super::answer::{Parsed, parse};
use super::limits::{ANSWER_WITHIN, MAX_ANSWER_BYTES};
use super::link::{Incoming, Outgoing, connect};
use super::worker::Worker;

/// An event on a connection.
enum Next {
    /// An answer arrived and was counted.
    Answered,
    /// An answer arrived, and the server closes the connection.
    Ended,
    /// The connection is lost or unusable.
    Lost { is_invalid: bool },
}

/// Runs the connection for as long as requests may be sent or wait for answers.
pub(super) async fn run(worker: Rc<Worker>, connection: usize, read: Incoming) {
    let mut reader = Reader { worker: &worker, connection, read, part: Vec::new(), needed: 0, alarm: Box::pin(sleep(ANSWER_WITHIN)) };
    loop {
        match poll_fn(|cx| reader.poll_next(cx)).await {
            Next::Answered => {
                worker.send_next(connection);
                continue;
            }
            Next::Ended => worker.disconnected(connection, false),
            Next::Lost { is_invalid } => worker.disconnected(connection, is_invalid),
        }
        let Some((read, write)) = reconnect(&worker, connection).await else { return };
        worker.connected(connection, write);
        (reader.read, reader.part, reader.needed) = (read, Vec::new(), 0);
        worker.send_next(connection);
    }
}

async fn reconnect(worker: &Worker, connection: usize) -> Option<(Incoming, Outgoing)> {
    while let Some(pause) = worker.connect_pause() {
        if let Ok(stream) = connect(&worker.connections[connection].target).await {
            return Some(stream);
        }
        worker.note_unreachable(connection);
        sleep(pause).await;
    }
    None
}

struct Reader<'a> {
    worker: &'a Worker,
    connection: usize,
    read: Incoming,
    /// The incomplete answer received so far.
    part: Vec<u8>,
    /// `part` is not parsed again before it has this many bytes.
    needed: usize,
    /// The timer that detects an overdue response. It is reset only when it fires, because resetting it for each request would cost more
    /// than the rest of reading a response.
    alarm: Pin<Box<Sleep>>,
}

impl Reader<'_> {
    fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Next> {
        loop {
            let worker = self.worker;
            let mut shared = worker.read.borrow_mut();
            let mut buffer = ReadBuf::new(&mut shared);
            match Pin::new(&mut self.read).poll_read(cx, &mut buffer) {
                Poll::Pending => {
                    drop(shared);
                    ready!(self.poll_alarm(cx));
                    return Poll::Ready(Next::Lost { is_invalid: false });
                }
                Poll::Ready(Ok(())) if !buffer.filled().is_empty() => {
                    if let Some(next) = self.take(buffer.filled()) {
                        return Poll::Ready(next);
                    }
                }
                Poll::Ready(_) => return Poll::Ready(Next::Lost { is_invalid: false }),
            }
        }
    }

    /// Becomes ready when the request in flight has had no response for `ANSWER_WITHIN`.
    fn poll_alarm(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        loop {
            ready!(self.alarm.as_mut().poll(cx));
            let now = Instant::now();
            let deadline = self.worker.began(self.connection).unwrap_or(now) + ANSWER_WITHIN;
            if deadline <= now {
                return Poll::Ready(());
            }
            self.alarm.set(sleep_until(deadline.into()));
        }
    }

    /// Parses newly received bytes. Returns `None` while the response is incomplete.
    fn take(&mut self, bytes: &[u8]) -> Option<Next> {
        if self.part.is_empty() {
            return match parse(bytes) {
                Parsed::Partial(needed) => {
                    self.part.extend_from_slice(bytes);
                    self.needed = needed.unwrap_or(0);
                    None
                }
                parsed => Some(self.judge(&parsed)),
            };
        }
        self.part.extend_from_slice(bytes);
        if self.part.len() < self.needed && self.part.len() < MAX_ANSWER_BYTES {
            return None;
        }
        let part = std::mem::take(&mut self.part);
        match parse(&part) {
            Parsed::Partial(needed) => {
                self.needed = needed.unwrap_or(0);
                self.part = part;
                None
            }
            parsed => Some(self.judge(&parsed)),
        }
    }

    fn judge(&mut self, parsed: &Parsed<'_>) -> Next {
        match parsed {
            // Count a response only if a request is in flight. An unrequested response, as when a node refuses the connection, is invalid.
            Parsed::Complete(answer) if self.worker.began(self.connection).is_some() => {
                self.worker.finish_request(self.connection, Some(*answer), false);
                if answer.closes { Next::Ended } else { Next::Answered }
            }
            _ => Next::Lost { is_invalid: true },
        }
    }
}
