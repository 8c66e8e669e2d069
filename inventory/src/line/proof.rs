//! Derives the seed of a draw from public data. Third-party programs recompute these bytes, so they must never change.
//!
//! The hash of the secret is published before the first join, so the shop cannot choose a secret that suits the roll. The roll is
//! frozen before the beacon's number is published, so even someone who knows the secret cannot influence the seed by joining.

use sha2::{Digest, Sha256};

use crate::Receipt;

/// The initial value of a line's roll hash, the hash chain over all receipts, before anybody has joined.
pub const EMPTY_ROLL: [u8; 32] = [0; 32];

/// Computes the commitment to a draw's secret, which is published before the first join: `SHA-256(secret)`.
pub fn draw_commitment(secret: &[u8; 32]) -> [u8; 32] {
    Sha256::digest(secret).into()
}

/// Appends a receipt to the hash chain over a line's receipts: `SHA-256(roll ‖ receipt)`.
pub fn next_roll(roll: &[u8; 32], receipt: Receipt) -> [u8; 32] {
    Sha256::new_with_prefix(roll).chain_update(receipt.0).finalize().into()
}

/// Computes the seed that determines a draw's serving order: `SHA-256("holdfast line 1" ‖ secret ‖ roll ‖ number)`. `number` is the
/// beacon's public number, and is empty without a beacon.
pub fn draw_seed(secret: &[u8; 32], roll: &[u8; 32], number: &str) -> [u8; 32] {
    Sha256::new_with_prefix("holdfast line 1").chain_update(secret).chain_update(roll).chain_update(number).finalize().into()
}
