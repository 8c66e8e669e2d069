//! Public ids of orders and of places in waiting lines, authenticated with a MAC.
//!
//! An order's id has sixteen bytes, big-endian: epoch (2), log index (6), position (2), and the first six bytes of SipHash-2-4-128
//! under the replicated secret. It is printed as 26 characters of Crockford's base 32, lower case. Finding an order takes one look-up
//! and no index. A mistyped or guessed id is rejected as malformed instead of naming somebody else's order. The drawback is the length
//! of 26 characters.
//!
//! A place's id also has sixteen bytes: SKU (4), ticket (4), a keyed hash of the buyer (3) and a MAC (5). A cluster that was restored from
//! a backup issues the ticket numbers that it has lost again, to other buyers. The buyer's hash prevents an old id from accessing the new
//! owner's place.

use std::hash::Hasher;

use siphasher::sip128::{Hasher128, SipHasher24};

use crate::{Epoch, LogIndex, OrderRef, PlaceRef, Secret, SkuId, Ticket};

/// Length of the public id of an order or a place, in characters.
pub const TOKEN_CHARS: usize = 26;

const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
/// Maps each ASCII byte to its base 32 digit, if it is one.
const DIGITS: [Option<u8>; 256] = {
    let (mut digits, mut digit) = ([None; 256], 0);
    while digit < 32 {
        digits[ALPHABET[digit as usize] as usize] = Some(digit);
        digit += 1;
    }
    digits
};
const MAX_INDEX: u64 = (1 << 48) - 1;
const PLACE_MAC_BITS: u32 = 40;

/// Builds the public id of `order`, with the cluster's `epoch` and a MAC under `secret`.
pub fn seal(secret: &Secret, epoch: Epoch, order: OrderRef) -> String {
    debug_assert!(order.index.0 <= MAX_INDEX, "a log index fits 48 bits");
    let plain = (u128::from(epoch.0) << 112) | (u128::from(order.index.0) << 64) | (u128::from(order.position) << 48);
    spell(plain | u128::from(mac(secret, plain)))
}

/// Decodes an order's public id. `None` if [`seal`] did not make it under this secret.
#[allow(clippy::cast_possible_truncation)] // Cuts each part out of the wide number.
pub fn unseal(secret: &Secret, token: &str) -> Option<(Epoch, OrderRef)> {
    let value = read(token)?;
    let plain = value >> 48 << 48;
    if u128::from(mac(secret, plain)) != value & u128::from(MAX_INDEX) {
        return None;
    }
    let epoch = Epoch((value >> 112) as u16);
    let index = LogIndex((value >> 64) as u64 & MAX_INDEX);
    Some((epoch, OrderRef { index, position: (value >> 48) as u16 }))
}

/// Builds the public id of a buyer's place in a waiting line.
pub fn seal_place(secret: &Secret, place: PlaceRef, buyer: &str) -> String {
    let number = u64::from(place.sku.0) << 32 | u64::from(place.ticket.0);
    spell(with_place_mac(secret, u128::from(number) << 64 | u128::from(keyed(secret, b"buyer", buyer.as_bytes()))))
}

/// Reads the id of a place. `None` if [`seal_place`] did not make it under this secret. This function does not check the buyer's hash in
/// the id; [`Inventory::place_by_id`](crate::Inventory::place_by_id) does.
#[allow(clippy::cast_possible_truncation)] // Cuts each part out of the wide number.
pub fn unseal_place(secret: &Secret, token: &str) -> Option<PlaceRef> {
    let value = read(token).filter(|value| with_place_mac(secret, *value) == *value)?;
    Some(PlaceRef { sku: SkuId((value >> 96) as u32), ticket: Ticket((value >> 64) as u32) })
}

/// Replaces the lowest `PLACE_MAC_BITS` bits of `value` with the MAC of its other bits.
fn with_place_mac(secret: &Secret, value: u128) -> u128 {
    let plain = value >> PLACE_MAC_BITS << PLACE_MAC_BITS;
    plain | u128::from(keyed(secret, b"place", &plain.to_be_bytes()) >> (u64::BITS - PLACE_MAC_BITS))
}

fn spell(mut value: u128) -> String {
    let mut text = [0_u8; TOKEN_CHARS];
    for slot in text.iter_mut().rev() {
        *slot = ALPHABET[(value & 31) as usize];
        value >>= 5;
    }
    // The alphabet is ASCII.
    std::str::from_utf8(&text).unwrap_or_default().to_owned()
}

fn read(token: &str) -> Option<u128> {
    if token.len() != TOKEN_CHARS {
        return None;
    }
    let mut value = 0_u128;
    for (at, byte) in token.bytes().enumerate() {
        let digit = DIGITS[usize::from(byte)]?;
        // 26 characters hold 130 bits: the first may use only three of its five.
        if at == 0 && digit > 7 {
            return None;
        }
        value = (value << 5) | u128::from(digit);
    }
    Some(value)
}

fn mac(secret: &Secret, plain: u128) -> u64 {
    keyed(secret, b"order", &plain.to_be_bytes()) & MAX_INDEX
}

fn keyed(secret: &Secret, purpose: &[u8], bytes: &[u8]) -> u64 {
    let mut hasher = SipHasher24::new_with_key(&secret.0);
    hasher.write(purpose);
    hasher.write(bytes);
    hasher.finish128().h1
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: Secret = Secret([7; 16]);

    #[test]
    fn a_token_reads_back() {
        let order = OrderRef { index: LogIndex(123_456_789), position: 4_242 };
        let token = seal(&SECRET, Epoch(3), order);
        assert_eq!(token.len(), TOKEN_CHARS);
        assert_eq!(unseal(&SECRET, &token), Some((Epoch(3), order)));
    }

    #[test]
    fn every_single_character_change_is_malformed() {
        let token = seal(&SECRET, Epoch(1), OrderRef { index: LogIndex(99), position: 1 });
        for at in 0..TOKEN_CHARS {
            for other in ALPHABET {
                let mut bytes = token.clone().into_bytes();
                if bytes[at] == *other {
                    continue;
                }
                bytes[at] = *other;
                let changed = String::from_utf8(bytes).expect("ascii");
                assert_eq!(unseal(&SECRET, &changed), None, "{changed}");
            }
        }
    }

    #[test]
    fn another_secret_reads_nothing() {
        let token = seal(&SECRET, Epoch(1), OrderRef { index: LogIndex(99), position: 1 });
        assert_eq!(unseal(&Secret([8; 16]), &token), None);
        assert_eq!(unseal(&SECRET, ""), None);
        assert_eq!(unseal(&SECRET, &token.to_uppercase()), None);
    }
}
