//! Proof that a peer knows the cluster secret: HMAC-SHA-256 over the whole handshake. It covers the random challenges of both sides, so
//! that a recorded proof cannot be replayed. With TLS it also covers the exporter value, which is unique to the TLS connection, and so
//! authenticates every frame after the handshake.
//!
//! Any caller gets a proof, against which it can test guessed secrets offline. So the secret must be random.

use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};

/// The key with which this node authenticates itself, and the one that it also accepts during a rotation.
#[derive(Debug)]
pub(crate) struct ClusterKeys {
    pub(crate) own: ClusterKey,
    pub(crate) other: Option<ClusterKey>,
    /// False if the cluster has no secret. Anybody can then compute a valid HMAC.
    pub(crate) is_secret: bool,
}

impl ClusterKeys {
    pub(crate) fn new(name: &str, secret: &str, other: Option<&str>) -> Self {
        Self { own: ClusterKey::new(name, secret), other: other.map(|other| ClusterKey::new(name, other)), is_secret: !secret.is_empty() }
    }

    /// Which of the accepted keys produces the HMAC `proof` for `label` and `parts`. `None` if neither does.
    pub(crate) fn maker_of(&self, label: &[u8], parts: &[&[u8]], proof: &[u8; 32]) -> Option<&ClusterKey> {
        std::iter::once(&self.own).chain(&self.other).find(|key| key.verify(label, parts, proof))
    }
}

/// A key made of the cluster's name and secret. Its `Debug` output hides it.
#[derive(Clone)]
pub(crate) struct ClusterKey(Hmac<Sha256>);

impl std::fmt::Debug for ClusterKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ClusterKey(…)")
    }
}

impl ClusterKey {
    /// Derives the key. The cluster's name is an input, so that a cluster with another name and the same secret is refused.
    #[allow(clippy::expect_used)]
    pub(crate) fn new(name: &str, secret: &str) -> Self {
        let key = Self(Hmac::new_from_slice(secret.as_bytes()).expect("HMAC takes keys of any length"));
        let named = key.prove(b"name", &[name.as_bytes()]);
        Self(Hmac::new_from_slice(&named).expect("HMAC takes keys of any length"))
    }

    /// The HMAC over `label`, which names what the HMAC is for, and `parts`. The lengths are included, so that bytes cannot move from one
    /// part to the next.
    pub(crate) fn prove(&self, label: &[u8], parts: &[&[u8]]) -> [u8; 32] {
        self.mac(label, parts).finalize().into_bytes().into()
    }

    /// Whether `proof` is what [`prove`](Self::prove) returns, compared in constant time.
    pub(crate) fn verify(&self, label: &[u8], parts: &[&[u8]], proof: &[u8; 32]) -> bool {
        self.mac(label, parts).verify_slice(proof).is_ok()
    }

    fn mac(&self, label: &[u8], parts: &[&[u8]]) -> Hmac<Sha256> {
        let mut mac = self.0.clone();
        for part in std::iter::once(&label).chain(parts) {
            mac.update(&(part.len() as u64).to_le_bytes());
            mac.update(part);
        }
        mac
    }
}

/// The first half of SHA-256: the id of a cluster.
pub(crate) fn sha256_128(bytes: &[u8]) -> u128 {
    let mut half = [0; 16];
    half.copy_from_slice(&Sha256::digest(bytes)[..16]);
    u128::from_be_bytes(half)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proof_holds_for_its_key_label_and_parts_only() {
        let key = ClusterKey::new("shop", "one");
        let proof = key.prove(b"client", &[b"ab", b"c"]);
        assert!(key.verify(b"client", &[b"ab", b"c"], &proof));
        assert!(!key.verify(b"server", &[b"ab", b"c"], &proof));
        assert!(!key.verify(b"client", &[b"a", b"bc"], &proof));
        assert!(!ClusterKey::new("shop", "two").verify(b"client", &[b"ab", b"c"], &proof));
        assert!(!ClusterKey::new("other", "one").verify(b"client", &[b"ab", b"c"], &proof));
    }
}
