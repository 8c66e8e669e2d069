//! The requests that are served without parsing them into the types of hyper.
//!
//! A request of the fast path costs neither a header map nor a boxed future, and the connection keeps only the parsed request until the
//! answer. At 1,024 connections this raises the rate of orders by 40 %.
//!
//! A [`FastPath`] accepts only requests that are clearly valid. All others go unchanged to the ordinary handlers, so only those deal with
//! unusual or invalid input.

use std::future::Future;

use crate::Throttled;

/// The requests that are served without the ordinary handlers.
pub trait FastPath: Clone + Send + Sync + 'static {
    /// A parsed request.
    type Request: Send;
    /// The answer to a request.
    type Answer: Send;

    /// Parses the request at the start of `bytes`. Passes its headers to [`begin_request`](crate::begin_request), and must have no other
    /// side effects: a request that is not accepted is parsed again.
    fn parse(&self, bytes: &[u8]) -> Parsed<Self::Request>;

    /// Processes a request. Runs to its end even if the client has disconnected, which shows only when the answer is written. It is dropped
    /// only if a shutdown reaches the drain timeout.
    fn answer(&self, request: Self::Request) -> impl Future<Output = Self::Answer> + Send;

    /// Whether the answer asks its client to slow down. A connection with several such answers in a row may be paused.
    fn throttled(&self, answer: &Self::Answer) -> Option<Throttled>;

    /// Appends the whole answer, head and body, with `connection: close` if `last`.
    fn write(&self, answer: Self::Answer, last: bool, out: &mut Vec<u8>);
}

/// Result of parsing the start of a request.
#[derive(Debug, PartialEq, Eq)]
pub enum Parsed<T> {
    /// The bytes may be the start of an acceptable request.
    Incomplete,
    /// Another part of the node must serve the request.
    NotFast,
    /// An acceptable request, and its length in bytes.
    Complete(T, usize),
}

impl<T> Parsed<T> {
    /// Length of the accepted request.
    pub fn bytes(&self) -> usize {
        match self {
            Self::Complete(_, end) => *end,
            Self::Incomplete | Self::NotFast => 0,
        }
    }

    /// Converts the accepted request.
    pub fn map<U>(self, convert: impl FnOnce(T) -> U) -> Parsed<U> {
        match self {
            Self::Incomplete => Parsed::Incomplete,
            Self::NotFast => Parsed::NotFast,
            Self::Complete(request, end) => Parsed::Complete(convert(request), end),
        }
    }
}

/// A fast path that accepts nothing.
#[derive(Clone, Copy, Debug)]
pub struct NoFastPath;

impl FastPath for NoFastPath {
    type Request = std::convert::Infallible;
    type Answer = std::convert::Infallible;

    fn parse(&self, _: &[u8]) -> Parsed<Self::Request> {
        Parsed::NotFast
    }

    async fn answer(&self, request: Self::Request) -> Self::Answer {
        request
    }

    fn throttled(&self, answer: &Self::Answer) -> Option<Throttled> {
        match *answer {}
    }

    fn write(&self, answer: Self::Answer, _: bool, _: &mut Vec<u8>) {
        match answer {}
    }
}
