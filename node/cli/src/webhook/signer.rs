//! Signatures by the Standard Webhooks specification, scheme `v1`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use thiserror::Error;

use super::limits::SECRET_BYTES;

const MAKE_ONE: &str = "make one with: echo whsec_$(openssl rand -base64 32)";

/// Why a file of secrets is refused.
#[derive(Debug, Error)]
pub(super) enum SecretsError {
    #[error("line {number} is not whsec_ and {least} to {most} bytes in Base64; {MAKE_ONE}", least = SECRET_BYTES.start(), most = SECRET_BYTES.end())]
    Malformed { number: u64 },
    #[error("the file has no secret; {MAKE_ONE}")]
    Empty,
}

/// Signs each event with every configured secret, so that a receiver can rotate its secret without downtime.
pub(super) struct Signer(Vec<Hmac<Sha256>>);

impl Signer {
    /// Reads one secret from each line. An error never quotes the text.
    pub(super) fn new(text: &str) -> Result<Self, SecretsError> {
        let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim).zip(1..).filter(|(line, _)| !line.is_empty());
        let keys: Vec<_> = lines.map(|(line, number)| key(line).ok_or(SecretsError::Malformed { number })).collect::<Result<_, _>>()?;
        if keys.is_empty() { Err(SecretsError::Empty) } else { Ok(Self(keys)) }
    }

    /// The value of `webhook-signature`.
    pub(super) fn sign(&self, id: &str, seconds: u64, body: &[u8]) -> String {
        let sign = |key: &Hmac<Sha256>| {
            let signature = key.clone().chain_update(format!("{id}.{seconds}.")).chain_update(body).finalize();
            format!("v1,{}", STANDARD.encode(signature.into_bytes()))
        };
        self.0.iter().map(sign).collect::<Vec<_>>().join(" ")
    }
}

fn key(line: &str) -> Option<Hmac<Sha256>> {
    let secret = STANDARD.decode(line.strip_prefix("whsec_").unwrap_or(line)).ok().filter(|secret| SECRET_BYTES.contains(&secret.len()))?;
    Hmac::new_from_slice(&secret).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected signatures were computed with the Python library of Standard Webhooks.
    #[test]
    fn each_secret_signs_id_time_and_body() {
        let signer = Signer::new(&format!("whsec_{}\r\n\n{}\n", STANDARD.encode([1; 32]), STANDARD.encode([2; 24]))).unwrap();
        assert_eq!(
            signer.sign("7-0", 1_800_000_000, b"{}"),
            "v1,DmwedJaRI3uSCi1exg7hcy5SRI/dmZM/QCsUL+R2IFk= v1,x0ZINlzU3v9z37P4Mv6u4MULwXDZ7kJXRIpCOoOzjMM="
        );
    }

    #[test]
    fn a_bad_secret_is_refused_without_showing_it() {
        for text in ["", "whsec_c2hvcnQ=", "c2hvcnQ is no Base64"] {
            let error = Signer::new(text).err().unwrap().to_string();
            assert!(error.contains("openssl") && !error.contains("c2hvcnQ"), "{error}");
        }
    }
}
