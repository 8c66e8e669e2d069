//! Keys and tokens, made as the manual describes them.

use std::path::PathBuf;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::json;
use sha2::Sha256;

use crate::limits::EPOCH;

/// What `simulated.secret` has. It guards nothing.
const SECRET: [u8; 32] = [7; 32];

/// When the root key and all tokens end, since 1970: later than any wrong clock shows.
const END: Duration = EPOCH.saturating_add(Duration::from_hours(20));

/// The file with the access secret of the simulated nodes.
pub(super) fn secret_file() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("src/keys/simulated.secret")
}

/// The key that `holdfast key root` makes. Nodes without an access secret do not look at it.
pub(crate) fn root_key() -> String {
    signed(&SECRET, &format!("root.{}", END.as_secs()))
}

/// The token that the shop with this key signs for a buyer, who may be entitled to a presale.
pub(crate) fn token(key: &str, buyer: &str, presale: Option<&str>) -> String {
    let (name, secret) = key.rsplit_once('.').unwrap_or_default();
    let mut parts = [json!({ "alg": "HS256", "kid": name }), json!({ "sub": buyer, "exp": END.as_secs() })];
    if let Some(presale) = presale {
        parts[1]["presale"] = presale.into();
    }
    signed(secret.as_bytes(), &parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join("."))
}

fn signed(secret: &[u8], text: &str) -> String {
    let mac = Hmac::<Sha256>::new_from_slice(secret).expect("HMAC takes keys of any length").chain_update(text);
    format!("{text}.{}", URL_SAFE_NO_PAD.encode(mac.finalize().into_bytes()))
}
