//! The requests that buyers send: order directly, join the waiting line, or fetch their offer.

use std::sync::Arc;

use holdfast_api::{Place, ProblemType, paths};
use serde::Deserialize;

use super::crowd::Errand;
use crate::bench::answer::Answer;
use crate::bench::request::{self, Names};

/// Orders one unit directly. The result is `true` if the order was accepted, and `false` if the SKU was sold out.
pub(super) struct Press {
    pub(super) names: Names,
    pub(super) sku: Arc<str>,
}

impl Errand for Press {
    type Got = bool;

    fn write(&self, out: &mut Vec<u8>, host: &str, buyer: u32) {
        request::order(out, host, &self.names, buyer.into(), &self.sku);
    }

    fn read(&self, answer: &Answer<'_>) -> Option<bool> {
        (answer.is_success() || answer.problem() == Some(ProblemType::SoldOut)).then_some(answer.is_success())
    }
}

/// Joins the line at `path`.
pub(super) struct Join {
    pub(super) names: Names,
    pub(super) path: String,
}

/// The id and ticket of the place that a buyer got by joining the line.
#[derive(Deserialize)]
pub(super) struct Joined {
    pub(super) id: Box<str>,
    pub(super) ticket: u32,
}

impl Errand for Join {
    type Got = Joined;

    fn write(&self, out: &mut Vec<u8>, host: &str, buyer: u32) {
        let (path, body) = (&self.path, format!(r#"{{"buyer":"{}"}}"#, self.names.buyer(buyer.into())));
        let head =
            format!("POST {path} HTTP/1.1\r\nHost: {host}\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n", body.len());
        out.extend_from_slice(head.as_bytes());
        out.extend_from_slice(body.as_bytes());
    }

    fn read(&self, answer: &Answer<'_>) -> Option<Joined> {
        serde_json::from_slice(answer.body).ok()
    }
}

/// Polls each of these place ids until the place has an order.
pub(super) struct Fetch(pub(super) Vec<Box<str>>);

impl Errand for Fetch {
    type Got = ();

    fn write(&self, out: &mut Vec<u8>, host: &str, buyer: u32) {
        request::bare(out, host, "GET", &format!("{}?wait_ms=2000", paths::fill(paths::PLACE, &self.0[buyer as usize])));
    }

    fn read(&self, answer: &Answer<'_>) -> Option<()> {
        serde_json::from_slice::<Place>(answer.body).ok()?.order.map(drop)
    }
}
