//! The hashes of a batch's orders. They are computed first, so that the records of later orders can be prefetched.

use super::Hashes;
use crate::{BuyerHash, Fingerprint, KeyHash, Request, Secret};

/// The hashes used to look up an order request and to recognize its retries: those of its idempotency key, of its buyer's name and of what
/// it asks for. All are zero for other kinds of request.
#[derive(Clone, Copy, Debug)]
pub(super) struct RequestHashes {
    pub(super) key: KeyHash,
    pub(super) buyer: BuyerHash,
    pub(super) fingerprint: Fingerprint,
}

pub(super) fn hash_all(secret: Secret, requests: &[Request<'_>]) -> Vec<RequestHashes> {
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
