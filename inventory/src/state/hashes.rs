//! Hashes of requests. They need only the cluster's secret, so a node can hash a request without locking the state.

use super::hashing::{Domain, Keyed};
use crate::{BuyerHash, Fingerprint, KeyHash, Line, Lines, Note, OrderRef, OrderWith, PlaceRef, Receipt, Secret};

/// Hashes under a cluster's secret, which never changes after the bootstrap.
#[derive(Clone, Copy, Debug)]
pub struct Hashes(Secret);

impl Hashes {
    /// The hashes of the cluster with this secret.
    pub fn new(secret: Secret) -> Self {
        Self(secret)
    }

    /// Hash of an idempotency key in the scope of its caller and buyer.
    pub fn key(&self, caller: &str, buyer: &str, key: &str) -> KeyHash {
        KeyHash(Keyed::new(&self.0, Domain::Key).bytes(caller.as_bytes()).bytes(buyer.as_bytes()).bytes(key.as_bytes()).wide())
    }

    /// Hash of a buyer's name.
    pub fn buyer(&self, buyer: &str) -> BuyerHash {
        BuyerHash(Keyed::new(&self.0, Domain::Buyer).bytes(buyer.as_bytes()).wide())
    }

    /// Fingerprint of an order request. Lines count in the buyer's order: a retry sends the same body.
    pub fn fingerprint(&self, buyer: &str, lines: &[Line], confirm: bool) -> Fingerprint {
        Fingerprint(self.request(buyer, lines, confirm).narrow())
    }

    /// Fingerprint of an order on terms of its own. Without any it is that of the plain order.
    pub fn fingerprint_with(&self, ask: &OrderWith<'_>) -> Fingerprint {
        let OrderWith { order, hold_ttl, note: Note { reference, metadata } } = ask;
        let mut hash = self.request(&order.buyer, &order.lines, order.confirm);
        if let Some(ttl) = hold_ttl {
            hash.u64(1).u64(ttl.0);
        }
        for (mark, text) in [(2, reference), (3, metadata)] {
            if let Some(text) = text {
                hash.u64(mark).bytes(text.as_bytes());
            }
        }
        Fingerprint(hash.narrow())
    }

    /// Hash of the idempotency key of a partial return, in the scope of its caller and buyer.
    pub fn part_key(&self, caller: &str, buyer: &str, key: &str) -> KeyHash {
        KeyHash(Keyed::new(&self.0, Domain::PartKey).bytes(caller.as_bytes()).bytes(buyer.as_bytes()).bytes(key.as_bytes()).wide())
    }

    /// Fingerprint of a partial return. `cancels` tells a confirmed order from a held one. The order of the lines does not count.
    pub fn part_fingerprint(&self, order: OrderRef, cancels: bool, lines: &[Line]) -> Fingerprint {
        let mut sorted = Lines::from(lines);
        sorted.sort_unstable();
        let mut hash = Keyed::new(&self.0, Domain::Part);
        hash.u64(order.index.0).u64(order.position.into()).u64(cancels.into()).lines(&sorted);
        Fingerprint(hash.narrow())
    }

    /// The key of the order that a place gets. So the record of the key leads from the place to its order.
    pub fn place_key(&self, place: PlaceRef) -> KeyHash {
        KeyHash(Keyed::new(&self.0, Domain::PlaceKey).u64(place.sku.0.into()).u64(place.ticket.0.into()).wide())
    }

    /// The receipt of a buyer's place.
    pub fn receipt(&self, place: PlaceRef, buyer: &str) -> Receipt {
        let mut hash = Keyed::new(&self.0, Domain::Receipt);
        Receipt(hash.u64(place.sku.0.into()).u64(place.ticket.0.into()).bytes(buyer.as_bytes()).wide().to_le_bytes())
    }

    #[inline]
    fn request(&self, buyer: &str, lines: &[Line], confirm: bool) -> Keyed {
        let mut hash = Keyed::new(&self.0, Domain::Request);
        hash.bytes(buyer.as_bytes()).lines(lines).u64(u64::from(confirm));
        hash
    }
}

/// Hash of a [`Note::reference`], for the index of the order log. It needs no secret: whoever finds texts of equal hash only slows down the
/// search for these texts.
pub fn reference_hash(text: &str) -> u64 {
    Keyed::new(&Secret([0; 16]), Domain::Reference).bytes(text.as_bytes()).narrow()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Inventory, LogIndex, Millis, OrderRequest, SkuId, Stamp};

    #[test]
    fn they_are_the_hashes_of_the_state() {
        let state = Inventory::new();
        let hashes = Hashes::new(*state.secret());
        let lines = [Line { sku: SkuId(3), units: 2 }];
        assert_eq!(hashes.key("c", "b", "k"), state.key_hash("c", "b", "k"));
        assert_eq!(hashes.buyer("b"), state.buyer_hash("b"));
        assert_eq!(hashes.fingerprint("b", &lines, true), state.fingerprint("b", &lines, true));
    }

    #[test]
    fn each_term_of_an_order_changes_its_fingerprint() {
        let order = OrderRequest {
            caller: "".into(),
            key: "k".into(),
            buyer: "ann".into(),
            lines: [Line { sku: SkuId(3), units: 2 }].into_iter().collect(),
            confirm: false,
            apply_before: Stamp(9),
        };
        let hashes = Hashes::new(Secret([3; 16]));
        let of = |hold_ttl, reference: Option<&'static str>, metadata: Option<&'static str>| {
            let note = Note { reference: reference.map(Into::into), metadata: metadata.map(Into::into) };
            hashes.fingerprint_with(&OrderWith { order: order.clone(), hold_ttl, note })
        };
        assert_eq!(of(None, None, None), hashes.fingerprint("ann", &order.lines, false));
        let ttl = Some(Millis(5));
        let all = [
            of(None, None, None),
            of(ttl, None, None),
            of(None, Some("a"), None),
            of(None, None, Some("a")),
            of(ttl, Some("a"), Some("b")),
        ];
        let different: std::collections::BTreeSet<_> = all.into_iter().collect();
        assert_eq!(different.len(), all.len());
    }

    #[test]
    fn the_order_of_the_lines_of_a_partial_return_does_not_count() {
        let hashes = Hashes::new(Secret([3; 16]));
        let order = OrderRef { index: LogIndex(7), position: 1 };
        let [one, two] = [(3, 2), (1, 4)].map(|(sku, units)| Line { sku: SkuId(sku), units });
        assert_eq!(hashes.part_fingerprint(order, true, &[one, two]), hashes.part_fingerprint(order, true, &[two, one]));
        assert_ne!(hashes.part_fingerprint(order, true, &[one]), hashes.part_fingerprint(order, false, &[one]));
    }
}
