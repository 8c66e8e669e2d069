//! One caller's token bucket, and what is left in it.

use holdfast_api::{OrderRate, headers};
use http::{HeaderMap, HeaderValue};

use super::Salt;
use super::debts::TICKS_PER_MS;
use crate::digits::put_number;

/// Whose orders a token bucket counts. Do not change the discriminants: they are hashed into the bucket ids that nodes exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Counted {
    Buyer = 0,
    Address = 1,
    Key = 2,
    /// Counts the uses of one puzzle's solution. An order that carries the solution is charged to this bucket instead of its buyer's.
    Solution = 3,
}

/// The token bucket of one buyer, IP address or API key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bucket {
    pub(super) id: u64,
    counted: Counted,
    rate: OrderRate,
}

/// What is left in a bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Allowance {
    pub(crate) counted: Counted,
    pub(crate) rate: OrderRate,
    /// Orders that the caller may place now.
    pub(crate) left: u32,
    /// Time until `left` grows by one.
    pub(crate) more_in_ms: u32,
}

/// The two parameters of a `RateLimit` or `RateLimit-Policy` header: each a one-letter name and a value.
type Parameters = [(u8, u32); 2];

impl Counted {
    /// The name of this rate limit, as problems, headers and metrics show it.
    pub(crate) fn rule(self) -> &'static str {
        match self {
            Self::Buyer | Self::Solution => "buyer",
            Self::Address => "address",
            Self::Key => "key",
        }
    }
}

impl Bucket {
    /// Creates the handle of the bucket for `whose`, such as a buyer or an IP address. `rate` is hashed into the bucket's id, so every
    /// caller starts with a new, full bucket when an operator changes the limit.
    pub(crate) fn new(salt: Salt, counted: Counted, rate: OrderRate, whose: &[u8]) -> Self {
        let id = salt.hash(&[&[counted as u8], &rate.orders.to_le_bytes(), &rate.seconds.to_le_bytes(), whose]);
        Self { id, counted, rate }
    }

    /// The cost of one order: the time that the bucket needs to regain one token, in ticks of 100 ns.
    pub(super) fn cost(self) -> u64 {
        (u64::from(self.rate.seconds) * 1_000 * TICKS_PER_MS / u64::from(self.rate.orders.max(1))).max(1)
    }

    /// Computes what is left in the bucket from `debt`, the time until it is full again, in ticks of 100 ns. Orders at other nodes count
    /// too, so `debt` can exceed the refill time of an empty bucket.
    pub(super) fn allowance(self, debt: u64) -> Allowance {
        let cost = self.cost();
        let size = cost * u64::from(self.rate.orders);
        let left = size.saturating_sub(debt) / cost;
        let more_in_ms = (debt + (left + 1) * cost - size).div_ceil(TICKS_PER_MS);
        let [left, more_in_ms] = [left, more_in_ms].map(|number| u32::try_from(number).unwrap_or(u32::MAX));
        Allowance { counted: self.counted, rate: self.rate, left, more_in_ms }
    }
}

impl Allowance {
    /// The allowance with the fewest orders left. Among equals, the one with the longest wait.
    pub(crate) fn tightest(all: impl Iterator<Item = Self>) -> Option<Self> {
        all.min_by_key(|allowance| (allowance.left, u32::MAX - allowance.more_in_ms))
    }

    /// Appends `RateLimit` and `RateLimit-Policy`, each with a line break before it.
    pub(crate) fn write_head(self, out: &mut Vec<u8>) {
        for (name, parameters) in self.fields() {
            for part in ["\r\n", name, ": "] {
                out.extend_from_slice(part.as_bytes());
            }
            self.write_value(parameters, out);
        }
    }

    /// Sets the headers `RateLimit` and `RateLimit-Policy`, with the same values that [`write_head`](Self::write_head) writes.
    pub(crate) fn set_headers(self, headers: &mut HeaderMap) {
        for (name, parameters) in self.fields() {
            let mut value = Vec::new();
            self.write_value(parameters, &mut value);
            if let Ok(value) = HeaderValue::try_from(value) {
                headers.insert(name, value);
            }
        }
    }

    fn fields(self) -> [(&'static str, Parameters); 2] {
        [
            (headers::RATE_LIMIT, [(b'r', self.left), (b't', self.more_in_ms.div_ceil(1_000))]),
            (headers::RATE_LIMIT_POLICY, [(b'q', self.rate.orders), (b'w', self.rate.seconds)]),
        ]
    }

    fn write_value(self, parameters: Parameters, out: &mut Vec<u8>) {
        out.push(b'"');
        out.extend_from_slice(self.counted.rule().as_bytes());
        out.push(b'"');
        for (name, number) in parameters {
            out.extend_from_slice(&[b';', name, b'=']);
            put_number(out, number.into());
        }
    }
}
