//! Keys and tokens, as an operator and a shop make them.

use std::net::SocketAddr;
use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use hyper::Method;
use serde_json::{Value, json};
use sha2::Sha256;

use crate::command_line::{holdfast, succeed};
use crate::http::{self, Call};
use crate::limits::{TOKEN_LIFE, TOOL_WITHIN};

/// The access secret, beside the configuration.
pub const SECRET_FILE: &str = "access.secret";

/// The keys of a cluster in mode `keys`.
#[derive(Clone, Debug)]
pub struct Keys {
    /// For calls to admin listeners.
    pub operator: String,
    /// For calls to api listeners. Signs the tokens of buyers.
    pub shop: String,
}

impl Keys {
    /// Creates them with the access secret in `dir`, and changes the cluster to mode `keys`.
    pub async fn require(program: impl AsRef<Path>, dir: &Path, admin: SocketAddr) -> Result<Keys> {
        let root = root(program, dir).await?;
        let keys =
            Keys { operator: create(admin, &root, "operator", "operator").await?, shop: create(admin, &root, "shop", "shop").await? };
        set_mode(admin, &keys.operator, "keys").await.map(|_| keys)
    }
}

/// The key that the access secret in `dir` gives.
pub async fn root(program: impl AsRef<Path>, dir: &Path) -> Result<String> {
    Ok(succeed(holdfast(program, &["key", "root", "--secret-file", SECRET_FILE]).current_dir(dir), TOOL_WITHIN).await?.trim().to_owned())
}

/// Creates a key with the key `by`.
pub async fn create(admin: SocketAddr, by: &str, name: &str, role: &str) -> Result<String> {
    let call = Call::post("/v1/access/keys", &json!({ "name": name, "role": role })).key(by);
    http::call(admin, &call).await?.expect(201)?["key"].as_str().map(str::to_owned).context("no key in the answer")
}

/// Sets the mode with the key `by`, and returns the answer.
pub async fn set_mode(admin: SocketAddr, by: &str, mode: &str) -> Result<Value> {
    http::call(admin, &Call::new(Method::PATCH, "/v1/access").json(&json!({ "mode": mode })).key(by)).await?.expect(200)
}

/// The token that a shop signs for a buyer, as the manual describes it. `None` if `shop_key` is no key.
pub fn token(shop_key: &str, buyer: &str) -> Option<String> {
    signed_token(shop_key, json!({ "sub": buyer }))
}

/// The same for a buyer who is entitled to the presale of a sale.
pub fn entitling_token(shop_key: &str, buyer: &str, sale: &str, presale: &str) -> Option<String> {
    signed_token(shop_key, json!({ "sub": buyer, "presale": presale, "presale_of": sale }))
}

fn signed_token(shop_key: &str, mut claims: Value) -> Option<String> {
    let (name, secret) = shop_key.rsplit_once('.')?;
    claims["exp"] = (SystemTime::now() + TOKEN_LIFE).duration_since(UNIX_EPOCH).ok()?.as_secs().into();
    let parts = [json!({ "alg": "HS256", "kid": name }), claims];
    let signed = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let signature = Hmac::<Sha256>::new_from_slice(secret.as_bytes()).ok()?.chain_update(&signed).finalize().into_bytes();
    Some(format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature)))
}
