//! Hashes of requests. They need only the cluster's secret, so a node can hash a request without locking the state.

use super::hashing::{Domain, Keyed};
use crate::order::units_of;
use crate::planted::planted;
use crate::{
    BuyerHash, Fingerprint, KeyHash, OrderLine, OrderLines, OrderOption, OrderOptions, OrderRef, PlaceRef, Receipt, RefundId, Secret, codec,
};

/// Computes hashes keyed with a cluster's secret, which never changes after the bootstrap.
#[derive(Clone, Copy, Debug)]
pub struct Hashes(Secret);

impl Hashes {
    /// Creates the hasher for the cluster that has this secret.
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

    /// Fingerprint of an order request: a hash that tells a retry from a different request with the same idempotency key. The sequence of
    /// the lines matters, because a retry sends the same body.
    pub fn fingerprint(&self, buyer: &str, lines: &[OrderLine], confirm: bool) -> Fingerprint {
        Fingerprint(self.request(buyer, lines, confirm).narrow())
    }

    /// Fingerprint of an order request with options. With no options it equals the fingerprint of the plain order.
    #[inline]
    pub fn fingerprint_with(&self, buyer: &str, lines: &[OrderLine], confirm: bool, options: &OrderOptions) -> Fingerprint {
        let mut hash = self.request(buyer, lines, confirm);
        for option in options.iter() {
            #[allow(clippy::match_wildcard_for_single_variants, reason = "a new option needs no arm")]
            match option {
                OrderOption::HoldTtl(ttl) => hash.u64(1).u64(ttl.0),
                OrderOption::Reference(text) => hash.u64(2).bytes(text.as_bytes()),
                OrderOption::Metadata(text) => hash.u64(3).bytes(text.as_bytes()),
                // These options are left out: a retry is the same order regardless of its sender and its token.
                OrderOption::By(_)
                | OrderOption::Presale(_)
                | OrderOption::CartBegan(_)
                | OrderOption::HouseSeats(_)
                | OrderOption::Audited(_)
                | OrderOption::PaidWith(_)
                | OrderOption::OfBoxOffice
                | OrderOption::Sums(_)
                | OrderOption::BooksRead(_)
                | OrderOption::Exchange(_)
                | OrderOption::BuyerRead(_)
                | OrderOption::Pending(_)
                | OrderOption::Was(_)
                | OrderOption::Entered(_) => &mut hash,
                OrderOption::Former(_) => {
                    planted!(HashReadAt => _ = hash.u64(0).bytes(&codec::encode(option)));
                    &mut hash
                }
                later => hash.u64(0).bytes(&codec::encode(later)),
            };
        }
        Fingerprint(hash.narrow())
    }

    /// Fingerprint of the id of a payment.
    pub fn payment(&self, id: &str) -> Fingerprint {
        self.payment_of_bytes(id.as_bytes())
    }

    /// Fingerprint of the payment id among these options.
    #[inline]
    pub(super) fn payment_in(&self, options: &OrderOptions) -> Option<Fingerprint> {
        options.inline_payment().map(|id| self.payment_of_bytes(id.as_bytes()))
    }

    fn payment_of_bytes(&self, id: &[u8]) -> Fingerprint {
        Fingerprint(Keyed::new(&self.0, Domain::Payment).bytes(id).narrow())
    }

    /// The id of the refund of a whole payment that was made for `order`. Without a payment, the id of a record that moves no money.
    pub fn refund_of_payment(&self, order: OrderRef, payment: Option<Fingerprint>) -> RefundId {
        let mut hash = Keyed::new(&self.0, Domain::Refund);
        let id = RefundId(hash.u64(0).u64(order.index.0).u64(order.position.into()).u64(payment.map_or(0, |payment| payment.0)).wide());
        if payment.is_some() { id.payable() } else { id.unpaid() }
    }

    /// The id of the refund of the `returned` units, after which the order has the lines `left`. Other SKUs than the returned ones do not
    /// count, so their returns may be repeated in any order after a restore.
    pub fn refund_of_part(&self, order: OrderRef, returned: &[OrderLine], left: &[OrderLine]) -> RefundId {
        let (mut hash, mut sorted) = (Keyed::new(&self.0, Domain::Refund), OrderLines::from(returned));
        sorted.sort_unstable();
        hash.u64(1).u64(order.index.0).u64(order.position.into()).lines(&sorted);
        for line in &sorted {
            hash.u64(units_of(left, line.sku).into());
        }
        RefundId(hash.wide()).payable()
    }

    /// The id of the refund that is due because `order` is exchanged for less.
    pub fn refund_of_exchange(&self, order: OrderRef) -> RefundId {
        self.refund_of(2, order)
    }

    /// The id of the refund that is due because the payment for `order` came after its goods were given up.
    pub fn refund_of_surplus(&self, order: OrderRef) -> RefundId {
        self.refund_of(3, order)
    }

    fn refund_of(&self, cause: u64, order: OrderRef) -> RefundId {
        RefundId(Keyed::new(&self.0, Domain::Refund).u64(cause).u64(order.index.0).u64(order.position.into()).wide()).payable()
    }

    /// Hash of an imported order's id in the shop `source`.
    pub fn import(&self, source: &str, id: &str) -> KeyHash {
        KeyHash(Keyed::new(&self.0, Domain::Import).bytes(source.as_bytes()).bytes(id.as_bytes()).wide())
    }

    /// Fingerprint of the name of a presale.
    pub(super) fn presale(&self, name: &str) -> Fingerprint {
        Fingerprint(Keyed::new(&self.0, Domain::Presale).bytes(name.as_bytes()).narrow())
    }

    /// The table key of record `number` in a buyer's share of partial returns. Each partial return made with a buyer's token occupies one
    /// such record, which limits how many the buyer can make.
    pub(super) fn part_share(&self, buyer: &str, number: u32) -> KeyHash {
        KeyHash(Keyed::new(&self.0, Domain::PartShare).bytes(buyer.as_bytes()).u64(number.into()).wide())
    }

    /// Hash of the idempotency key of a partial return, in the scope of its caller and buyer.
    pub fn part_key(&self, caller: &str, buyer: &str, key: &str) -> KeyHash {
        KeyHash(Keyed::new(&self.0, Domain::PartKey).bytes(caller.as_bytes()).bytes(buyer.as_bytes()).bytes(key.as_bytes()).wide())
    }

    /// Fingerprint of a partial return. `cancels` is true for a confirmed order and false for a held one. The sequence of the lines does
    /// not matter.
    pub fn part_fingerprint(&self, order: OrderRef, cancels: bool, lines: &[OrderLine]) -> Fingerprint {
        self.part_fingerprint_with(order, cancels, lines, &OrderOptions::NONE)
    }

    /// Fingerprint of a partial return with options. Only two options affect it: the named seats, and whether the units stay off sale.
    pub fn part_fingerprint_with(&self, order: OrderRef, cancels: bool, lines: &[OrderLine], options: &OrderOptions) -> Fingerprint {
        let mut sorted = OrderLines::from(lines);
        sorted.sort_unstable();
        let mut hash = Keyed::new(&self.0, Domain::Part);
        hash.u64(order.index.0).u64(order.position.into()).u64(cancels.into()).lines(&sorted);
        for preference in options.seat_preferences() {
            hash.bytes(&codec::encode(preference));
        }
        if options.writes_off() {
            hash.bytes(&[]);
        }
        Fingerprint(hash.narrow())
    }

    /// The idempotency key of the order that a waiting line creates for a place. Looking up this key finds the place's order.
    pub fn place_key(&self, place: PlaceRef) -> KeyHash {
        KeyHash(Keyed::new(&self.0, Domain::PlaceKey).u64(place.sku.0.into()).u64(place.ticket.0.into()).wide())
    }

    /// The receipt of a buyer's place.
    pub fn receipt(&self, place: PlaceRef, buyer: &str) -> Receipt {
        let mut hash = Keyed::new(&self.0, Domain::Receipt);
        Receipt(hash.u64(place.sku.0.into()).u64(place.ticket.0.into()).bytes(buyer.as_bytes()).wide().to_le_bytes())
    }

    #[inline]
    fn request(&self, buyer: &str, lines: &[OrderLine], confirm: bool) -> Keyed {
        let mut hash = Keyed::new(&self.0, Domain::Request);
        hash.bytes(buyer.as_bytes()).lines(lines).u64(u64::from(confirm));
        hash
    }
}

/// Hash of a [`OrderOption::Reference`], for the index of the order log. It needs no secret: an attacker who finds colliding texts only
/// slows down searches for those texts.
pub fn reference_hash(text: &str) -> u64 {
    Keyed::new(&Secret([0; 16]), Domain::Reference).bytes(text.as_bytes()).narrow()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Inventory, LogIndex, Millis, SkuId};

    #[test]
    fn they_are_the_hashes_of_the_state() {
        let state = Inventory::new();
        let hashes = Hashes::new(*state.secret());
        let lines = [OrderLine { sku: SkuId(3), units: 2 }];
        assert_eq!(hashes.key("c", "b", "k"), state.key_hash("c", "b", "k"));
        assert_eq!(hashes.buyer("b"), state.buyer_hash("b"));
        assert_eq!(hashes.fingerprint("b", &lines, true), state.fingerprint("b", &lines, true));
    }

    #[test]
    fn each_term_of_an_order_changes_its_fingerprint() {
        let lines = [OrderLine { sku: SkuId(3), units: 2 }];
        let hashes = Hashes::new(Secret([3; 16]));
        let of =
            |ttl, reference, metadata| hashes.fingerprint_with("ann", &lines, false, &OrderOptions::of_order(ttl, reference, metadata));
        assert_eq!(of(None, None, None), hashes.fingerprint("ann", &lines, false));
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
        let [one, two] = [(3, 2), (1, 4)].map(|(sku, units)| OrderLine { sku: SkuId(sku), units });
        assert_eq!(hashes.part_fingerprint(order, true, &[one, two]), hashes.part_fingerprint(order, true, &[two, one]));
        assert_ne!(hashes.part_fingerprint(order, true, &[one]), hashes.part_fingerprint(order, false, &[one]));
    }
}
