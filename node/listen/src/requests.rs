//! Reads the requests of a connection, one after the other.
//!
//! All connections of a thread read into one shared buffer, and a request is parsed at once. So a waiting connection keeps no buffer, and
//! one that waits for an answer keeps only the parsed request.

use std::cell::RefCell;
use std::future::poll_fn;
use std::task::{Context, Poll};

use axum::body::Body;
use bytes::{Buf, BytesMut};
use http::{Method, Response};
use tokio::io::ReadBuf;
use tokio::time::Instant;

use crate::kinds::Stream;
use crate::limits::FAST_PATH_BYTES;
use crate::memory::Claim;
use crate::plain::{self, PlainRequest};
use crate::signal::SignalReceiver;
use crate::waits::{WaitEnd, Waits};
use crate::{FastPath, ListenConfig, Parsed, activity};

/// The next event of a connection.
pub(crate) enum Next<T> {
    /// A request of the fast path.
    Fast(T),
    /// A request for the ordinary handlers.
    Plain(Box<PlainRequest>),
    End(End),
}

/// How the loop ended.
#[derive(Debug)]
pub(crate) enum End {
    /// The connection is closed.
    Closed,
    /// The next request must be refused, because there is no memory for it.
    MemoryFull,
    /// hyper must continue.
    HandOver(HandOver),
}

/// What hyper needs to continue a connection.
#[derive(Debug)]
pub(crate) struct HandOver {
    /// Bytes that were read but not processed.
    pub(crate) bytes: Vec<u8>,
    /// When they started to arrive.
    pub(crate) begun: Instant,
    /// The answer to the first request in `bytes`, if a handler has given it already.
    pub(crate) answer: Option<Box<Response<Body>>>,
}

thread_local! {
    static READ: RefCell<Box<[u8]>> = RefCell::new(vec![0; FAST_PATH_BYTES].into());
}

/// The requests of a connection.
pub(crate) struct Requests<'a, F> {
    fast: &'a F,
    config: &'a ListenConfig,
    /// Bytes that were read but not processed: an incomplete request, or the next requests of a client that does not wait for answers.
    /// Removing the first request does not move the others.
    rest: BytesMut,
    /// Whether `rest` has not been parsed yet.
    rest_is_new: bool,
    /// When the first bytes of an incomplete request arrived.
    begun: Option<Instant>,
    /// The memory of `rest` and of the request in progress.
    claim: Claim,
    waits: Waits<'a>,
}

impl<'a, F: FastPath> Requests<'a, F> {
    pub(crate) fn new(fast: &'a F, config: &'a ListenConfig, finish: &'a mut SignalReceiver) -> Self {
        Self {
            fast,
            config,
            rest: BytesMut::new(),
            rest_is_new: false,
            begun: None,
            claim: config.memory.claim(),
            waits: Waits::new(config, finish),
        }
    }

    /// Waits for the next request.
    pub(crate) async fn next<T: Stream>(&mut self, stream: &mut T) -> Next<F::Request> {
        poll_fn(|cx| self.poll_next(stream, cx)).await
    }

    /// Notes that a request has its answer. Returns whether that answer is the last one, because the listener shuts down or dismisses its
    /// clients.
    pub(crate) fn answered(&mut self) -> bool {
        self.claim.shrink(self.rest.len());
        self.waits.answered() || self.config.dismissal.ends_connection()
    }

    /// Whether the client has sent more than the current request.
    pub(crate) fn is_pipelined(&self) -> bool {
        !self.rest.is_empty()
    }

    /// Hands the connection over to hyper, which must send `answer`.
    ///
    /// hyper wants to read a request before it sends an answer, so it gets a stand-in for the one that was answered.
    pub(crate) fn hand_over_answered(&mut self, method: &Method, is_last: bool, answer: Response<Body>) -> End {
        let close = if is_last { "connection: close\r\n" } else { "" };
        let mut bytes = format!("{method} / HTTP/1.1\r\n{close}\r\n").into_bytes();
        bytes.extend_from_slice(&std::mem::take(&mut self.rest));
        End::HandOver(HandOver { bytes, begun: Instant::now(), answer: Some(Box::new(answer)) })
    }

    fn poll_next<T: Stream>(&mut self, stream: &mut T, cx: &mut Context<'_>) -> Poll<Next<F::Request>> {
        if std::mem::take(&mut self.rest_is_new)
            && let Some(next) = self.parse_rest()
        {
            return Poll::Ready(next);
        }
        loop {
            let next = READ.with_borrow_mut(|shared| {
                let mut read = ReadBuf::new(shared);
                match std::pin::Pin::new(&mut *stream).poll_read(cx, &mut read) {
                    Poll::Pending => Poll::Pending,
                    Poll::Ready(Ok(())) => Poll::Ready(self.parse_read(read.filled())),
                    Poll::Ready(Err(error)) => {
                        tracing::debug!(%error, "a connection ended early");
                        Poll::Ready(Some(Next::End(End::Closed)))
                    }
                }
            });
            match next {
                Poll::Ready(Some(next)) => return Poll::Ready(next),
                Poll::Ready(None) => {}
                Poll::Pending => {
                    return self.waits.poll(self.begun, &self.rest, cx).map(|why| Next::End(self.end(why)));
                }
            }
        }
    }

    fn parse_read(&mut self, read: &[u8]) -> Option<Next<F::Request>> {
        if read.is_empty() {
            // The client closed its sending side. hyper answers if that was in the middle of a request.
            return Some(Next::End(if self.rest.is_empty() { End::Closed } else { self.hand_over() }));
        }
        if !self.rest.is_empty() {
            self.rest.extend_from_slice(read);
            return self.parse_rest();
        }
        let parsed = self.parse(read);
        self.rest.extend_from_slice(&read[parsed.bytes()..]);
        self.next_of(parsed)
    }

    /// Parses the unprocessed bytes.
    fn parse_rest(&mut self) -> Option<Next<F::Request>> {
        let parsed = self.parse(&self.rest);
        self.rest.advance(parsed.bytes());
        if self.rest.is_empty() {
            // A waiting connection keeps no buffer.
            self.rest = BytesMut::new();
        }
        self.next_of(parsed)
    }

    fn parse(&self, bytes: &[u8]) -> Parsed<Next<F::Request>> {
        let parsed = match self.fast.parse(bytes) {
            Parsed::Incomplete if bytes.len() < FAST_PATH_BYTES => Parsed::Incomplete,
            Parsed::Incomplete | Parsed::NotFast => plain::read(bytes, self.config).map(Next::Plain),
            fast @ Parsed::Complete(..) => fast.map(Next::Fast),
        };
        if self.waits.is_first_request() && parsed.bytes() > 0 {
            activity::note_first_request(bytes);
        }
        parsed
    }

    /// Continues after a parse. `rest` has the bytes after the parsed request, or all of them if there is none.
    fn next_of(&mut self, parsed: Parsed<Next<F::Request>>) -> Option<Next<F::Request>> {
        match parsed {
            // hyper counts these bytes when it reads them again.
            Parsed::NotFast => Some(Next::End(self.hand_over())),
            _ if self.claim.resize(parsed.bytes() + self.rest.len()).is_err() => Some(Next::End(End::MemoryFull)),
            Parsed::Complete(next, _) => {
                self.rest_is_new = !self.rest.is_empty();
                self.begun = None;
                Some(next)
            }
            Parsed::Incomplete => {
                self.begun.get_or_insert_with(Instant::now);
                None
            }
        }
    }

    fn end(&mut self, why: WaitEnd) -> End {
        match why {
            // The request is incomplete: hyper waits for the rest, with its own timeouts, and answers it.
            WaitEnd::TimedOut | WaitEnd::Stopping if !self.rest.is_empty() => self.hand_over(),
            WaitEnd::TimedOut | WaitEnd::Stopping => End::Closed,
        }
    }

    fn hand_over(&mut self) -> End {
        let bytes = std::mem::take(&mut self.rest).into();
        End::HandOver(HandOver { bytes, begun: self.begun.unwrap_or_else(Instant::now), answer: None })
    }
}
