//! Keyed hashes, for the keys of hash maps and for the digest.
//!
//! Every value that a client chooses is hashed with the replicated secret before it becomes a key of a hash map. So an attacker cannot
//! choose values that all fall into one shard of that map.
//!
//! Numbers are hashed little-endian, texts with their length.

use super::sip::Sip;
use crate::{BuyerHash, Content, Fingerprint, Order, OrderLine, Seated, Seats, Secret};

/// A value that replicas compare by hash.
pub(super) trait StateHash {
    /// Adds everything that replicas must agree on.
    fn hash_into(&self, hash: &mut Keyed);
}

impl StateHash for Seats {
    fn hash_into(&self, hash: &mut Keyed) {
        hash.seats(self);
    }
}

impl StateHash for Fingerprint {
    fn hash_into(&self, hash: &mut Keyed) {
        hash.u64(self.0);
    }
}

impl StateHash for BuyerHash {
    fn hash_into(&self, hash: &mut Keyed) {
        hash.u128(self.0);
    }
}

/// The purpose of a hash. Equal bytes hash differently in different domains.
#[derive(Clone, Copy, Debug)]
pub(super) enum Domain {
    Buyer = 1,
    Key = 2,
    Request = 3,
    Content = 4,
    SkuName = 5,
    AdjustmentKey = 6,
    Adjustment = 7,
    Record = 8,
    Entry = 9,
    State = 10,
    PartKey = 11,
    Part = 12,
    Reference = 13,
    PlaceKey = 14,
    Receipt = 15,
    Payment = 16,
    PartShare = 17,
    Slot = 18,
    Block = 19,
    Presale = 20,
    SetStock = 21,
    Import = 22,
    Refund = 23,
}

/// A hasher that is keyed with the cluster's secret.
pub(super) struct Keyed(Sip);

impl Keyed {
    #[inline]
    pub(super) fn new(secret: &Secret, domain: Domain) -> Self {
        Self(Sip::new(secret, domain as u8))
    }

    #[inline]
    pub(super) fn u64(&mut self, value: u64) -> &mut Self {
        self.0.word(value);
        self
    }

    #[inline]
    #[allow(clippy::cast_possible_truncation, reason = "the two halves")]
    pub(super) fn u128(&mut self, value: u128) -> &mut Self {
        self.u64(value as u64).u64((value >> 64) as u64)
    }

    #[inline]
    pub(super) fn bytes(&mut self, bytes: &[u8]) -> &mut Self {
        self.u64(bytes.len() as u64).0.bytes(bytes);
        self
    }

    #[inline]
    pub(super) fn lines(&mut self, lines: &[OrderLine]) -> &mut Self {
        self.u64(lines.len() as u64);
        for line in lines {
            self.u64(u64::from(line.sku.0) << 32 | u64::from(line.units));
        }
        self
    }

    /// Adds an order's seats to the hash. An order without seats leaves the hash unchanged.
    #[inline]
    pub(super) fn seats(&mut self, seats: &[Seated]) -> &mut Self {
        for Seated { sku, map, journey, seats } in seats {
            self.u64(u64::from(sku.0) << 32 | u64::from(map.0)).0.bytes(&[journey.from, journey.to]);
            self.u64(seats.len() as u64);
            for seat in seats {
                self.0.bytes(&seat.0.to_le_bytes());
            }
        }
        self
    }

    #[inline]
    pub(super) fn wide(&self) -> u128 {
        self.0.wide()
    }

    #[inline]
    pub(super) fn narrow(&self) -> u64 {
        self.0.narrow()
    }
}

/// Hashes a record's key and then the record. Each table keeps the sum of these hashes over all its records.
#[inline]
pub(super) fn record_hash(secret: &Secret, hash_key: impl FnOnce(&mut Keyed), record: &impl StateHash) -> u128 {
    let mut hash = Keyed::new(secret, Domain::Record);
    hash_key(&mut hash);
    record.hash_into(&mut hash);
    hash.wide()
}

/// Fingerprint of an accepted order's *content* (its buyer, lines, creation time and node) and of its seats. The state keeps this hash
/// after it has dropped the content, to verify the content that later commands carry.
pub(super) fn order_fingerprint(secret: &Secret, order: &Order, seats: &[Seated]) -> u64 {
    content_hash(secret, order.buyer.as_bytes(), &order.lines, order.created.0, order.node.0, seats)
}

/// Like `order_fingerprint`, for an order's content that a node has read from its order log and put into a command.
pub(super) fn content_fingerprint(secret: &Secret, content: &Content<'_>, seats: &[Seated]) -> u64 {
    content_hash(secret, content.buyer.as_bytes(), &content.lines, content.created.0, content.node.0, seats)
}

fn content_hash(secret: &Secret, buyer: &[u8], lines: &[OrderLine], created: u64, node: u64, seats: &[Seated]) -> u64 {
    Keyed::new(secret, Domain::Content).bytes(buyer).lines(lines).u64(created).u64(node).seats(seats).narrow()
}

#[cfg(test)]
mod tests {
    use siphasher::sip128::SipHasher13;

    use super::*;

    #[test]
    fn a_hash_is_that_of_domain_numbers_and_texts_with_their_lengths() {
        let secret = Secret([7; 16]);
        let text: Vec<u8> = (0..=255).cycle().take(576).collect();
        for cut in (0..20).chain([text.len()]) {
            let mut hash = Keyed::new(&secret, Domain::Key);
            hash.bytes(&text[..cut]).u64(9).u128(u128::MAX / 7).bytes(b"end");
            let mut plain = vec![Domain::Key as u8];
            plain.extend((cut as u64).to_le_bytes());
            plain.extend(&text[..cut]);
            plain.extend(9_u64.to_le_bytes());
            plain.extend((u128::MAX / 7).to_le_bytes());
            plain.extend(3_u64.to_le_bytes());
            plain.extend(b"end");
            assert_eq!(hash.wide(), SipHasher13::new_with_key(&secret.0).hash(&plain).as_u128(), "cut at {cut}");
        }
    }
}
