//! Rounds of drand's network quicknet as the beacon of a draw.
//!
//! A round has exactly one valid BLS signature, which nobody knows before its time. That signature is the draw's number. To the state and to
//! older verifiers it is an ordinary number in the format `hex:96`, so it needs no level. A beacon with another format is not checked.

use std::fmt;

use holdfast_api::{BeaconFormat, LineBoard, Time, hex};
use sha2::{Digest as _, Sha256};

/// The beacon that asks for a round to be chosen.
pub const SHORTHAND: &str = "drand";
/// The spelling of a signature.
pub const FORMAT: BeaconFormat = BeaconFormat::Hex(96);

const PREFIX: &str = "drand:quicknet:";
const CHAIN_HASH: &str = "52db9ba70e0cc0f6eaf7803dd07447a1f5477735fd3f661792ba94600c84e971";
const FIRST_ROUND_MS: u64 = 1_692_803_367_000;
const PERIOD_MS: u64 = 3_000;
/// The time to publish the frozen board. It also covers a cluster clock that is behind.
const MARGIN_MS: u64 = 600_000;

/// A round of quicknet. As text it is a beacon, such as `drand:quicknet:1000`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Round(u32);

impl Round {
    /// The first round that is at least ten minutes after `draw_at`.
    pub fn for_draw(draw_at: Time) -> Self {
        let before = draw_at.0.saturating_add(MARGIN_MS).saturating_sub(FIRST_ROUND_MS).div_ceil(PERIOD_MS);
        Self(u32::try_from(before + 1).unwrap_or(u32::MAX))
    }

    /// The round that the text of a beacon names.
    pub fn named(beacon: &str) -> Option<Self> {
        beacon.strip_prefix(PREFIX)?.parse().ok().map(Self)
    }

    /// The round that decides this board's draw.
    pub fn of(board: &LineBoard) -> Option<Self> {
        Self::named(board.board.draw.as_ref()?.beacon.as_deref()?).filter(|_| board.beacon_format == Some(FORMAT))
    }

    /// When drand publishes the round.
    pub fn time(self) -> Time {
        Time(FIRST_ROUND_MS + PERIOD_MS * u64::from(self.0.saturating_sub(1)))
    }

    /// The round's path at a relay, in version 1 of drand's HTTP API, which all relays have.
    pub fn path(self) -> String {
        format!("/{CHAIN_HASH}/public/{}", self.0)
    }

    /// Whether `number` is the round's signature. Takes a few milliseconds.
    pub fn has_signature(self, number: &str) -> bool {
        let message: [u8; 32] = Sha256::digest(u64::from(self.0).to_be_bytes()).into();
        FORMAT.allows(number) && hex::decode::<48>(number).is_some_and(|signature| is_signed(&message, &signature))
    }
}

#[cfg(feature = "bls")]
fn is_signed(message: &[u8], signature: &[u8]) -> bool {
    use blst::BLST_ERROR;
    use blst::min_sig::{PublicKey, Signature};

    const PUBLIC_KEY: &str = "83cf0f2896adee7eb8b5f01fcad3912212c437e0073e911fb90022d3e760183c8c4b450b6a0a6c3ac6a5776a2d106451\
                              0d1fec758c921cc22b0e17e63aaf4bcb5ed66304de9cf809bd274ca73bab4af5a6e9c76a4bc09e76eae8991ef5ece45a";
    const CIPHERSUITE: &[u8] = b"BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_NUL_";

    let key = hex::decode::<96>(PUBLIC_KEY).and_then(|bytes| PublicKey::uncompress(&bytes).ok());
    let Some((key, signature)) = key.zip(Signature::uncompress(signature).ok()) else { return false };
    // Without the check of the subgroup, a round would have many signatures to choose from.
    signature.verify(true, message, CIPHERSUITE, &[], &key, true) == BLST_ERROR::BLST_SUCCESS
}

#[cfg(not(feature = "bls"))]
fn is_signed(_message: &[u8], _signature: &[u8]) -> bool {
    false
}

impl fmt::Display for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PREFIX}{}", self.0)
    }
}

#[cfg(all(test, feature = "bls"))]
mod tests {
    use super::*;

    const PUBLISHED: [(u32, &str); 4] = [
        (123, "b75c69d0b72a5d906e854e808ba7e2accb1542ac355ae486d591aa9d43765482e26cd02df835d3546d23c4b13e0dfc92"),
        (1_000, "b44679b9a59af2ec876b1a6b1ad52ea9b1615fc3982b19576350f93447cb1125e342b73a8dd2bacbe47e4b6b63ed5e39"),
        (657_413, "b713718a38ae728dfd477991af2822e08d2f305e47718cef9f7848ce4050e7be41076862b98fad56e91a6b85b89cd97b"),
        (32_285_085, "81dbce51d584d90d618547f4b50391d53ace6f6b9aeb8fb67e1879427af9d0310ac0ec6f519271d9a313ee84b378d416"),
    ];

    #[test]
    fn a_round_has_one_signature_in_one_spelling() {
        for (round, number) in PUBLISHED {
            assert!(Round(round).has_signature(number) && !Round(round + 1).has_signature(number), "{round}");
            // The first bits are flags: compressed, infinite, and the sign.
            let flipped = (0..8).map(|bit| {
                let mut bytes = hex::decode::<48>(number).unwrap();
                bytes[0] ^= 1 << bit;
                hex::encode(&bytes)
            });
            for wrong in flipped.chain([number.to_uppercase(), format!("{:0<96}", "c"), String::new()]) {
                assert!(!Round(round).has_signature(&wrong), "{wrong}");
            }
        }
    }

    #[test]
    fn a_draw_gets_the_first_round_after_ten_minutes() {
        assert_eq!(Round::named("drand:quicknet:1000").map(Round::time), Some(Time(1_692_806_364_000)));
        let rounds = [0, 1_692_805_761_001, 1_692_805_764_000, 1_692_805_764_001, u64::MAX].map(|at| Round::for_draw(Time(at)).0);
        assert_eq!(rounds, [1, 1_000, 1_000, 1_001, u32::MAX]);
    }
}
