//! Checks the signature of a round of drand. The client chooses rounds too, so [`Round`] itself is a part of the contract.

pub use holdfast_api::drand::{FORMAT, Round, SHORTHAND};
use holdfast_api::hex;
use sha2::{Digest as _, Sha256};

/// Whether `number` is the round's signature. Takes a few milliseconds.
pub fn is_signature(round: Round, number: &str) -> bool {
    let message: [u8; 32] = Sha256::digest(u64::from(round.number()).to_be_bytes()).into();
    FORMAT.allows(number) && hex::decode::<48>(number).is_some_and(|signature| is_signed(&message, &signature))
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
        let signs = |round: u32, number: &str| is_signature(Round::named(&format!("drand:quicknet:{round}")).unwrap(), number);
        for (round, number) in PUBLISHED {
            assert!(signs(round, number) && !signs(round + 1, number), "{round}");
            // The first bits are flags: compressed, infinite, and the sign.
            let flipped = (0..8).map(|bit| {
                let mut bytes = hex::decode::<48>(number).unwrap();
                bytes[0] ^= 1 << bit;
                hex::encode(&bytes)
            });
            for wrong in flipped.chain([number.to_uppercase(), format!("{:0<96}", "c"), String::new()]) {
                assert!(!signs(round, &wrong), "{wrong}");
            }
        }
    }
}
