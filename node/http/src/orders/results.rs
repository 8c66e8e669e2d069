//! Writes the answer to a batch: an order or a problem for each of its items.

use std::sync::Arc;

use axum::response::Response;
use bytes::{BufMut, BytesMut};
use holdfast_inventory::Stamp;
use http::{HeaderValue, StatusCode};

use super::order_json::OrderView;
use super::postponed::{Postponed, put_problem};
use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, direct, json_bytes};

/// The results so far.
pub(super) struct Results {
    body: BytesMut,
    /// The byte offsets in `body` at which problems are inserted later, while the response is streamed.
    holes: Vec<usize>,
    /// The earliest cluster time among the results that have one. It becomes the header `Holdfast-Stamp`.
    stamp: Option<Stamp>,
}

impl Results {
    pub(super) fn new(items: usize) -> Self {
        let mut body = BytesMut::with_capacity(32 + items * OrderView::USUAL_BYTES);
        body.put_slice(b"{\"results\":[");
        Self { body, holes: Vec::new(), stamp: None }
    }

    pub(super) fn order<P: Port>(&mut self, app: &App<P>, view: &OrderView<'_>, stamp: Stamp, says_replayed: bool) {
        self.begin(Some(stamp));
        self.body.put_slice(b"{\"order\":");
        view.write(&mut self.body, &view.names(app));
        if says_replayed {
            self.body.put_slice(b",\"replayed\":true");
        }
        self.body.put_u8(b'}');
    }

    pub(super) fn problem<P: Port>(&mut self, app: &App<P>, reply: Reply) {
        self.begin(reply.stamp);
        put_problem(app, reply, &mut self.body);
    }

    /// Leaves a place in the response for a problem that is generated later, while the response is streamed. Never call this for the first
    /// result: the body would still end in `[`, so the next result would get no comma.
    pub(super) fn hole(&mut self, outline: &Reply) {
        self.begin(outline.stamp);
        self.holes.push(self.body.len());
    }

    fn begin(&mut self, stamp: Option<Stamp>) {
        if self.body.last() != Some(&b'[') {
            self.body.put_u8(b',');
        }
        self.stamp = self.stamp.into_iter().chain(stamp).min();
    }

    /// Builds the response. `postponed` generates the problems that are inserted at the offsets in `holes`.
    pub(super) fn finish<P: Port>(mut self, app: &Arc<App<P>>, postponed: Option<Postponed>) -> Response {
        self.body.put_slice(b"]}");
        let body = self.body.freeze();
        let mut response = json_bytes(StatusCode::OK, body.clone());
        direct::mark(response.headers_mut());
        if let Some(postponed) = postponed.filter(|_| !self.holes.is_empty()) {
            *response.body_mut() = postponed.fill(Arc::clone(app), body, self.holes);
        }
        if let Some(stamp) = self.stamp {
            response.headers_mut().insert(holdfast_api::headers::HOLDFAST_STAMP, HeaderValue::from(stamp.0));
        }
        response
    }
}
