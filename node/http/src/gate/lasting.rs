//! Event streams last for hours, and keys do not. So the right to a stream is checked again while it is open.
//!
//! A stream that ends so is opened again by its client, with the id of the last event, and then refused or not.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::{Arc, Mutex};

use holdfast_api::ProblemType;
use holdfast_node_process::locks::locked;
use http::HeaderValue;
use tokio::time::sleep;

use super::Caller;
use super::caller::Who;
use crate::limits::{MAX_STREAMS_OF_BUYER, STREAM_CHECK};
use crate::port::Port;
use crate::reply::Reply;
use crate::spec::Call;

/// How many streams each buyer has open with tokens.
pub(super) type Streams = Arc<Mutex<HashMap<String, usize>>>;

/// A stream that counts for its buyer until this is dropped.
pub(crate) struct BuyersStream {
    streams: Streams,
    buyer: String,
}

impl Drop for BuyersStream {
    fn drop(&mut self) {
        if let Entry::Occupied(mut open) = locked(&self.streams).entry(std::mem::take(&mut self.buyer)) {
            *open.get_mut() -= 1;
            if *open.get() == 0 {
                open.remove();
            }
        }
    }
}

impl<P: Port> Caller<P> {
    /// Counts a new stream of a token, so that one buyer cannot take the places of all.
    pub(crate) fn count_stream(&self) -> Result<Option<BuyersStream>, Reply> {
        let Some(buyer) = self.token_of().filter(|_| self.is_enforced()) else { return Ok(None) };
        let mut streams = locked(&self.gate.streams);
        let open = streams.entry(buyer.to_owned()).or_default();
        if *open >= MAX_STREAMS_OF_BUYER {
            let detail = format!("This buyer has {MAX_STREAMS_OF_BUYER} event streams open at this node. Close one, and repeat.");
            return Err(Reply::new(ProblemType::Overloaded, detail));
        }
        *open += 1;
        Ok(Some(BuyersStream { streams: Arc::clone(&self.gate.streams), buyer: buyer.to_owned() }))
    }

    /// Returns when the request that opened a stream would be refused. In mode `open` it only waits for another policy.
    pub(crate) async fn until_refused(self, call: &'static Call, authorization: Option<HeaderValue>) {
        let mut policies = self.port.policy_changes();
        loop {
            policies.borrow_and_update();
            let Ok(now) = self.gate.admit(call, authorization.as_ref().map(HeaderValue::as_bytes)) else { return };
            let may_expire = !matches!(now.who, Who::Open);
            tokio::select! {
                biased;
                changed = policies.changed() => if changed.is_err() { return },
                () = sleep(STREAM_CHECK), if may_expire => {}
            }
        }
    }
}
