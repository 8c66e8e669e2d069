//! HMAC-SHA-256, and its text form: base64url without padding.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::digest::CtOutput;
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

/// Bytes of a proof, and of the access secret.
pub(crate) const PROOF_BYTES: usize = 32;

/// A proof. `==` takes the same time wherever two proofs differ.
pub(crate) type Proof = CtOutput<Hmac<Sha256>>;

/// Makes proofs with one secret.
#[derive(Clone)]
pub(crate) struct Prover(Hmac<Sha256>);

impl Prover {
    #[expect(clippy::expect_used, reason = "the length of the secret does not matter")]
    pub(crate) fn new(secret: &[u8]) -> Self {
        Self(Hmac::new_from_slice(secret).expect("HMAC takes keys of any length"))
    }

    pub(crate) fn prove(&self, text: &[u8]) -> Proof {
        let mut mac = self.0.clone();
        mac.update(text);
        mac.finalize()
    }
}

impl fmt::Debug for Prover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Prover(…)")
    }
}

/// The text form of a proof.
pub(crate) fn encode(proof: &Proof) -> String {
    URL_SAFE_NO_PAD.encode(proof.as_bytes())
}

/// Reads a proof. `None` if the text is none; each proof has one text only.
pub(crate) fn decode(text: &str) -> Option<Proof> {
    // The decoder asks for room for whole groups of three bytes.
    let mut bytes = [0; PROOF_BYTES + 1];
    let length = URL_SAFE_NO_PAD.decode_slice(text, &mut bytes).ok()?;
    let bytes: [u8; PROOF_BYTES] = bytes.get(..length)?.try_into().ok()?;
    Some(Proof::new(bytes.into()))
}

/// Reads a part of a token.
pub(crate) fn decode_part(text: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(text).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hex(bytes: &[u8]) -> String {
        bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]).filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
    }

    /// Test cases 1, 2, 3 and 6 of RFC 4231.
    #[test]
    fn proofs_are_those_of_the_standard() {
        for (key, text, proof) in [
            (&[0x0b; 20][..], &b"Hi There"[..], "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7"),
            (b"Jefe", b"what do ya want for nothing?", "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843"),
            (&[0xaa; 20], &[0xdd; 50], "773ea91e36800e46854db8ebd09181a72959098b3ef8c122d9635514ced565fe"),
            (
                &[0xaa; 131],
                b"Test Using Larger Than Block-Size Key - Hash Key First",
                "60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54",
            ),
        ] {
            assert_eq!(hex(Prover::new(key).prove(text).as_bytes()), proof);
        }
    }

    #[test]
    fn a_proof_has_one_text() {
        let proof = Prover::new(b"Jefe").prove(b"x");
        let text = encode(&proof);
        assert_eq!(text.len(), 43);
        assert!(decode(&text).is_some_and(|read| read == proof));
        // The last character carries two bits that belong to no byte.
        let last = text.as_bytes()[42];
        let twins =
            (b'0'..=b'z').filter(|byte| *byte != last && decode(&format!("{}{}", &text[..42], char::from(*byte))) == Some(proof.clone()));
        assert_eq!(twins.count(), 0);
        for bad in ["", &text[..42], &format!("{text}A"), &format!("{text}="), &text.replace(&text[3..4], "+")] {
            assert!(decode(bad).is_none(), "{bad}");
        }
    }
}
