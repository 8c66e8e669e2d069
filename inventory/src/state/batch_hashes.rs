//! The hashes of a batch's orders. They need no state, so another thread can compute them while the entry is not yet committed.

use super::Hashes;
use crate::{BuyerHash, Command, Fingerprint, KeyHash, Request, Secret};

/// The hashes of the orders in one entry, for [`Inventory::apply_hashed`](super::Inventory::apply_hashed).
#[derive(Debug)]
pub struct BatchHashes {
    secret: Secret,
    of_requests: Vec<RequestHashes>,
}

/// The hashes used to look up an order request and to recognize its retries: those of its idempotency key, of its buyer's name and of what
/// it asks for. All are zero for other kinds of request.
#[derive(Clone, Copy, Debug)]
pub(super) struct RequestHashes {
    pub(super) key: KeyHash,
    pub(super) buyer: BuyerHash,
    pub(super) fingerprint: Fingerprint,
}

impl BatchHashes {
    /// Hashes the orders of a batch. None for any other command.
    pub fn of(secret: Secret, command: &Command<'_>) -> Option<Self> {
        let Command::Batch(batch) = command else { return None };
        Some(Self { secret, of_requests: hash_all(secret, &batch.requests) })
    }

    /// Returns the hashes of `requests`. Reuses the precomputed ones in `ahead` if they have the same secret and cover all requests.
    pub(super) fn or_new(ahead: Option<Self>, secret: Secret, requests: &[Request<'_>]) -> Vec<RequestHashes> {
        let fitting = ahead.filter(|ahead| ahead.secret == secret && ahead.of_requests.len() >= requests.len());
        fitting.map_or_else(|| hash_all(secret, requests), |ahead| ahead.of_requests)
    }
}

fn hash_all(secret: Secret, requests: &[Request<'_>]) -> Vec<RequestHashes> {
    let hashes = Hashes::new(secret);
    let of_request = |request: &Request<'_>| match request.bare() {
        Request::Order(order_request) => RequestHashes {
            key: hashes.key(&order_request.caller, &order_request.buyer, &order_request.key),
            buyer: hashes.buyer(&order_request.buyer),
            fingerprint: hashes.fingerprint_with(&order_request.buyer, &order_request.lines, order_request.confirm, request.options()),
        },
        _ => RequestHashes { key: KeyHash(0), buyer: BuyerHash(0), fingerprint: Fingerprint(0) },
    };
    requests.iter().map(of_request).collect()
}
