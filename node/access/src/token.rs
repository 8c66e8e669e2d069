//! The two JSON parts of a buyer's token, a JSON Web Token (RFC 7519). The keyring checks the signature between reading them.
//!
//! The header never chooses how the signature is checked: HS256 is the only way (RFC 8725, section 3.1).

use holdfast_api::limits::MAX_NAME_BYTES;
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::Refused;
use crate::limits::{MAX_TOKEN_LIFE, TOKEN_MAY_BEGIN_IN};
use crate::proof::decode_part;

/// The audience that a token may name.
const AUDIENCE: &str = "holdfast";

#[derive(Deserialize)]
struct Head {
    alg: String,
    kid: Option<String>,
    /// Extensions that a reader must understand. There are none.
    crit: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct Claims {
    sub: Option<String>,
    /// Seconds since 1970, which may have a fraction.
    exp: Option<f64>,
    nbf: Option<f64>,
    aud: Option<Audience>,
    standing: Option<u32>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Audience {
    One(String),
    Several(Vec<String>),
}

/// The name of the key that says to have signed the token.
pub(crate) fn signer(head: &str) -> Result<String, Refused> {
    let head: Head = read(head)?;
    if head.alg != "HS256" {
        return Err(Refused::Algorithm);
    }
    if head.crit.is_some() {
        return Err(Refused::Malformed);
    }
    head.kid.ok_or(Refused::NoKeyName)
}

/// The buyer and the standing that a shop has signed, if the token is valid at `now_ms`.
pub(crate) fn buyer(claims: &str, now_ms: u64) -> Result<(String, Option<u32>), Refused> {
    let claims: Claims = read(claims).map_err(|_| Refused::ClaimType)?;
    let now = now_ms as f64 / 1_000.0;
    let ends = claims.exp.ok_or(Refused::NoExpiry)?;
    if ends <= now {
        return Err(Refused::Expired);
    }
    if ends > now + MAX_TOKEN_LIFE.as_secs_f64() {
        return Err(Refused::TooLong);
    }
    if claims.nbf.is_some_and(|begins| begins > now + TOKEN_MAY_BEGIN_IN.as_secs_f64()) {
        return Err(Refused::NotYet);
    }
    let is_for_us = match &claims.aud {
        None => true,
        Some(Audience::One(name)) => name == AUDIENCE,
        Some(Audience::Several(names)) => names.iter().any(|name| name == AUDIENCE),
    };
    if !is_for_us {
        return Err(Refused::Audience);
    }
    let buyer = claims.sub.filter(|name| is_buyer(name)).ok_or(Refused::NoBuyer)?;
    Ok((buyer, claims.standing))
}

/// Whether an order can have this buyer.
pub(crate) fn is_buyer(name: &str) -> bool {
    (1..=MAX_NAME_BYTES).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_graphic())
}

fn read<T: DeserializeOwned>(part: &str) -> Result<T, Refused> {
    let json = decode_part(part).ok_or(Refused::Malformed)?;
    serde_json::from_slice(&json).map_err(|_| Refused::Malformed)
}
