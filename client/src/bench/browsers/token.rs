//! Signs buyers' tokens, as a shop does.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use holdfast_api::Credential;
use serde_json::json;
use sha2::Sha256;

use crate::ClientError;

pub(super) struct Signer {
    /// The first part of every token.
    head: String,
    secret: Hmac<Sha256>,
}

impl Signer {
    pub(super) fn new(key: &Credential) -> Result<Self, ClientError> {
        let unusable = || ClientError::Usage { detail: "the shop's key is incomplete: copy it again".to_owned() };
        let (name, secret) = key.reveal().rsplit_once('.').ok_or_else(unusable)?;
        let head = URL_SAFE_NO_PAD.encode(json!({ "alg": "HS256", "kid": name }).to_string());
        Ok(Self { head, secret: Hmac::new_from_slice(secret.as_bytes()).map_err(|_| unusable())? })
    }

    /// The value of the header `Authorization` for `buyer`.
    pub(super) fn bearer(&self, buyer: &str, expires_ms: u64) -> String {
        let claims = json!({ "sub": buyer, "exp": expires_ms / 1_000 });
        let signed = format!("{}.{}", self.head, URL_SAFE_NO_PAD.encode(claims.to_string()));
        let signature = self.secret.clone().chain_update(&signed).finalize().into_bytes();
        format!("Bearer {signed}.{}", URL_SAFE_NO_PAD.encode(signature))
    }
}
